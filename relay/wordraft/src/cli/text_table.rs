//! Tables for a terminal, aligned by display width.

use super::failure::Failure;
use super::output::{Output, first_columns, printable};
use unicode_width::UnicodeWidthStr as _;

/// Longer words are truncated.
pub const WORD_COLUMNS_MAX: usize = 40;

/// The alignment of a column.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Align {
    Left,
    /// Left, and truncated: for words and names of any length.
    Word,
    Right,
}

/// Rows under a head, each column as wide as it has to be.
pub struct TextTable {
    head: Vec<(String, Align)>,
    rows: Vec<Vec<String>>,
}

impl TextTable {
    pub fn new<'a>(head: impl IntoIterator<Item = (&'a str, Align)>) -> TextTable {
        let head = head.into_iter().map(|(name, align)| (printable(name), align));
        TextTable { head: head.collect(), rows: Vec::new() }
    }

    pub fn row(&mut self, cells: impl IntoIterator<Item = String>) {
        let shown = |(cell, (_, align)): (String, &(_, Align))| match align {
            Align::Word => first_columns(&printable(&cell), WORD_COLUMNS_MAX),
            Align::Left | Align::Right => printable(&cell),
        };
        self.rows.push(cells.into_iter().zip(&self.head).map(shown).collect());
    }

    /// Prints `empty` instead if there are no rows.
    pub fn write(&self, empty: &str, output: &mut Output) -> Result<(), Failure> {
        if self.rows.is_empty() {
            return output.line(empty);
        }
        let widths: Vec<usize> = (0..self.head.len())
            .map(|column| {
                let cells = self.rows.iter().map(|row| row[column].width());
                cells.chain([self.head[column].0.width()]).max().unwrap_or_default()
            })
            .collect();
        let head: Vec<&str> = self.head.iter().map(|(name, _)| name.as_str()).collect();
        let head = output.bold(self.laid_out(&head, &widths));
        output.line(head)?;
        for row in &self.rows {
            let cells: Vec<&str> = row.iter().map(String::as_str).collect();
            output.line(self.laid_out(&cells, &widths))?;
        }
        Ok(())
    }

    fn laid_out(&self, cells: &[&str], widths: &[usize]) -> String {
        let mut line = String::new();
        for ((cell, width), (_, align)) in cells.iter().zip(widths).zip(&self.head) {
            let gap = " ".repeat(width.saturating_sub(cell.width()));
            match align {
                Align::Left | Align::Word => line.extend([*cell, &gap]),
                Align::Right => line.extend([&gap, *cell]),
            }
            line.push_str("  ");
        }
        line.truncate(line.trim_end().len());
        line
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn columns_line_up_whatever_the_script() {
        let mut table = TextTable::new([("word", Align::Left), ("count", Align::Right)]);
        table.row(["中国".to_owned(), "7".to_owned()]);
        table.row(["a".to_owned(), "1,000".to_owned()]);
        let widths = [4, 5];
        let lines: Vec<String> = (table.rows.iter())
            .map(|row| table.laid_out(&row.iter().map(String::as_str).collect::<Vec<_>>(), &widths))
            .collect();
        assert_eq!(lines, ["中国      7", "a     1,000"]);
    }

    #[test]
    fn one_long_word_does_not_make_every_row_long() {
        let mut table = TextTable::new([("word", Align::Word), ("id", Align::Left)]);
        table.row(["a".repeat(40), "b".repeat(41)]);
        table.row(["a".repeat(41), "b".to_owned()]);
        assert_eq!(table.rows[0], ["a".repeat(40), "b".repeat(41)]);
        assert_eq!(table.rows[1], ["a".repeat(39) + "…", "b".to_owned()]);
    }
}

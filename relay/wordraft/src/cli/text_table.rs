//! Tables for a terminal, aligned by display width.

use super::failure::Failure;
use super::output::{Output, first_columns, printable};
use std::fmt::Display;
use unicode_width::UnicodeWidthStr as _;

/// Longer words are truncated.
pub const WORD_COLUMNS_MAX: usize = 40;

/// A value under the name of its column. The first row decides the names and the alignment.
pub struct Cell<'a> {
    column: &'a str,
    is_right_aligned: bool,
    text: String,
}

pub fn left(column: &str, value: impl Display) -> Cell<'_> {
    Cell { column, is_right_aligned: false, text: printable(&value.to_string()) }
}

pub fn right(column: &str, value: impl Display) -> Cell<'_> {
    Cell { is_right_aligned: true, ..left(column, value) }
}

/// Left-aligned, and truncated: for words and names of any length.
pub fn word<'a>(column: &'a str, word: &str) -> Cell<'a> {
    Cell { column, is_right_aligned: false, text: first_columns(&printable(word), WORD_COLUMNS_MAX) }
}

pub fn or_dash(value: Option<impl Display>) -> String {
    value.map_or_else(|| "-".to_owned(), |value| value.to_string())
}

/// Prints `empty` instead if there are no rows.
pub fn write<'a>(
    rows: impl Iterator<Item = impl Into<Vec<Cell<'a>>>>,
    empty: &str,
    output: &mut Output,
) -> Result<(), Failure> {
    let lines = laid_out(rows.map(Into::into).collect());
    let [head, lines @ ..] = lines.as_slice() else { return output.line(empty) };
    output.line(output.bold(head))?;
    lines.iter().try_for_each(|line| output.line(line))
}

/// The head and the rows, each column as wide as it has to be.
fn laid_out(mut rows: Vec<Vec<Cell<'_>>>) -> Vec<String> {
    let Some(first) = rows.first() else { return Vec::new() };
    rows.insert(0, first.iter().map(|cell| Cell { text: printable(cell.column), ..*cell }).collect());
    let widest = |column: usize| rows.iter().map(|row| row[column].text.width()).max().unwrap_or_default();
    let widths: Vec<usize> = (0..rows[0].len()).map(widest).collect();
    let line = |row: &Vec<Cell<'_>>| {
        let cells = row.iter().zip(&rows[0]).zip(&widths).map(|((Cell { text, .. }, head), width)| {
            let gap = " ".repeat(width - text.width());
            if head.is_right_aligned { format!("{gap}{text}  ") } else { format!("{text}{gap}  ") }
        });
        cells.collect::<String>().trim_end().to_owned()
    };
    rows.iter().map(line).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn columns_line_up_whatever_the_script() {
        let row = |text, count| vec![left("word", text), right("count", count)];
        let lines = laid_out(vec![row("中国", "7"), row("a", "1,000")]);
        assert_eq!(lines, ["word  count", "中国      7", "a     1,000"]);
    }

    #[test]
    fn one_long_word_does_not_make_every_row_long() {
        assert_eq!(word("word", &"a".repeat(40)).text, "a".repeat(40));
        assert_eq!(word("word", &"a".repeat(41)).text, "a".repeat(39) + "…");
        assert_eq!(left("id", "b".repeat(41)).text, "b".repeat(41));
    }
}

//! Prints the report of a question. All its text may come from users, and is escaped here.

use super::failure::Failure;
use super::output::{Output, first_columns, last_columns, printable};
use super::size::thousands;
use super::text_table;
use questions::Work;
use questions::concordance::LineView;
use questions::report::Block;
use tables::{Cell, Sheet};
use unicode_width::UnicodeWidthStr as _;

/// Longer names of texts are truncated in a concordance.
const NAME_COLUMNS_MAX: usize = 20;

pub fn write(report: Vec<Block<'_>>, output: &mut Output) -> Result<(), Failure> {
    report.into_iter().try_for_each(|block| match block {
        Block::Line(text) => output.line(printable(&text)),
        Block::Heading(text) => output.line(output.bold(printable(&text))),
        Block::Note(text) => output.line(output.dim(printable(&text))),
        Block::Gap => output.line(""),
        Block::Table(sheet, decimals) => write_table(sheet, &decimals, output),
        Block::Concordance(lines) => {
            let with_names = lines.windows(2).any(|two| two[0].document != two[1].document);
            for [name, left, hit, right] in
                laid_out(lines, with_names, output.columns().unwrap_or(usize::MAX))
            {
                output.line(format!("{}{left}{}{right}", output.dim(name), output.bold(hit)))?;
            }
            Ok(())
        }
    })
}

/// Says who has done the work. A program that reads the report gets no such line.
pub fn write_work(work: Option<&Work>, output: &mut Output) -> Result<(), Failure> {
    let Some(work) = work.filter(|_| output.is_terminal()) else { return Ok(()) };
    let details = if work.counted_by.is_empty() { "" } else { ". --json has the part of each" };
    write(vec![Block::Note(work.summary() + details)], output)
}

fn write_table(sheet: Sheet<'_>, decimals: &[usize], output: &mut Output) -> Result<(), Failure> {
    let shown = |(column, (cell, &decimals)): (usize, (Cell, &usize))| {
        let name = sheet.head[column];
        let is_text = matches!(cell, Cell::Text(_));
        let text = match cell {
            Cell::Text(text) | Cell::Before(text) => text,
            Cell::Number(number) if decimals == 0 => thousands(number.round() as u64),
            Cell::Number(number) => format!("{number:.decimals$}"),
            Cell::Empty => "-".to_owned(),
        };
        match column {
            0 => text_table::word(name, &text),
            _ if is_text => text_table::left(name, text),
            _ => text_table::right(name, text),
        }
    };
    let row = |row: Vec<Cell>| row.into_iter().zip(decimals).enumerate().map(shown).collect::<Vec<_>>();
    text_table::write(sheet.rows.into_iter().map(row), "", output)
}

/// Fits name, left context, hit and right context into `columns`, with the hits aligned.
fn laid_out(lines: &[LineView], with_names: bool, columns: usize) -> Vec<[String; 4]> {
    let lines = lines.iter().map(|line| {
        let [left, hit, right] = line.on_one_line().map(|text| printable(&text));
        let name =
            if with_names { first_columns(&printable(&line.name), NAME_COLUMNS_MAX) } else { String::new() };
        [name, left, hit, right]
    });
    let lines: Vec<[String; 4]> = lines.collect();
    let widest = |part: usize| lines.iter().map(|line| line[part].width()).max().unwrap_or_default();
    let name_columns = widest(0) + if with_names { 2 } else { 0 };
    let for_sides = columns.saturating_sub(name_columns + widest(2).min(columns / 3));
    let left_columns = widest(1).min(for_sides / 2);
    let laid_out = lines.into_iter().map(|[name, left, hit, right]| {
        let left = last_columns(&left, left_columns);
        let hit = first_columns(&hit, columns / 3);
        let rest = columns.saturating_sub(name_columns + left_columns + hit.width());
        [
            format!("{name}{}", " ".repeat(name_columns - name.width())),
            format!("{}{left}", " ".repeat(left_columns.saturating_sub(left.width()))),
            hit,
            first_columns(&right, rest),
        ]
    });
    laid_out.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn line(left: &str, hit: &str, right: &str) -> LineView {
        let [document, name] = ["a", "long name of a text.txt"].map(str::to_owned);
        let [left, hit, right] = [left, hit, right].map(str::to_owned);
        LineView { document, name, left, hit, right, ..LineView::default() }
    }

    #[test]
    fn hits_are_aligned_in_any_context() {
        let lines = [
            line("the deep\n  ", "sea", " and more of it"),
            line("中国的", "Sea", ""),
            line("", "sea", "\x1b[1m"),
        ];
        let emoji = ["with all my ❤\u{fe0f}❤\u{fe0f}❤\u{fe0f} ", "❤\u{fe0f}❤\u{fe0f}", " ❤\u{fe0f}❤\u{fe0f}"];
        let emoji = [line(emoji[0], emoji[1], emoji[2])];
        let shown =
            |columns| laid_out(&lines, false, columns).iter().map(|line| line.concat()).collect::<Vec<_>>();
        assert_eq!(
            shown(usize::MAX),
            ["the deep sea and more of it", "   中国的Sea", "         sea\\u{1b}[1m"]
        );
        assert_eq!(shown(16), ["…deep sea and m…", "中国的Sea", "      sea\\u{1b}…"]);
        for columns in 0..60 {
            assert!(shown(columns).iter().all(|line| line.width() <= columns.max(1)), "{columns}");
            assert!(laid_out(&emoji, false, columns)[0].concat().width() <= columns.max(1), "{columns}");
        }
        let named = laid_out(&lines[..1], true, 40);
        assert_eq!(named[0][0], "long name of a text…  ");
    }
}

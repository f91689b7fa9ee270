//! Hits below each other, with what stands around them to their sides.

use super::super::failure::Failure;
use super::super::output::{Output, first_columns, last_columns, printable};
use super::super::size::{counted, thousands};
use super::nowhere;
use server::api::{LineList, LineView};
use unicode_width::UnicodeWidthStr as _;

/// Columns of the name of a text; a longer one is shown cut.
const NAME_COLUMNS_MAX: usize = 20;

pub fn write(list: &LineList, output: &mut Output) -> Result<(), Failure> {
    let columns = output.columns().unwrap_or(usize::MAX);
    let has_several = list.lines.windows(2).any(|two| two[0].document != two[1].document);
    for line in laid_out(&list.lines, has_several, columns) {
        let [name, left, hit, right] = line;
        output.line(format!("{}{left}{}{right}", output.dim(name), output.bold(hit)))?;
    }
    let shown = list.lines.len() as u64;
    let first = match shown {
        1 => "the first".to_owned(),
        _ => format!("the first {}", thousands(shown)),
    };
    let summary = match list.hits {
        _ if shown == 0 => nowhere(&list.phrase),
        Some(hits) if hits > shown => format!("{first} of {} hits; --limit N shows more", thousands(hits)),
        None if list.cursor.is_some() => {
            format!("{first} {}; --limit N shows more", if shown == 1 { "hit" } else { "hits" })
        }
        _ => counted(shown, "hit"),
    };
    output.line(output.dim(summary))
}

/// The name of the text, what stands to the left, the hit, and what stands to the right.
fn laid_out(lines: &[LineView], with_names: bool, columns: usize) -> Vec<[String; 4]> {
    let lines = lines.iter().map(|line| {
        let [left, hit, right] =
            [&line.left, &line.hit, &line.right].map(|text| printable(&on_one_line(text)));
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
        let (left, hit) = (last_columns(&left, left_columns), first_columns(&hit, columns / 3));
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

/// All white space alike, as on a printed page.
pub fn on_one_line(text: &str) -> String {
    let mut line = String::with_capacity(text.len());
    for letter in text.chars() {
        match letter.is_whitespace() {
            true if line.ends_with(' ') => {}
            true => line.push(' '),
            false => line.push(letter),
        }
    }
    line
}

#[cfg(test)]
mod tests {
    use super::*;

    fn line(left: &str, hit: &str, right: &str) -> LineView {
        let [document, name] = ["a", "long name of a text.txt"].map(str::to_owned);
        let [left, hit, right] = [left, hit, right].map(str::to_owned);
        LineView::new(document, name, 0, ::search::ConcordanceLine { left, hit, right })
    }

    #[test]
    fn hits_are_below_each_other_whatever_stands_around_them() {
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

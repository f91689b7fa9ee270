//! An article of Factiva: the title, its length, date, source and copyright, the body, and its number.

use super::lines::{HEAD_LINES_MAX, id_in, is_copyright, is_date, is_length};
use super::{Article, TEXT};
use crate::readers::transcript::is_time;
use crate::readers::turns::ends_sentence;

/// In the name of a source. A longer line is the body.
const HEAD_WORDS_MAX: usize = 7;
/// With "full article plus indexing", a code precedes each part.
const CODES: [(&str, &str); 13] = [
    ("HD", "title"),
    ("BY", "byline"),
    ("SE", "section"),
    ("WC", "length"),
    ("PD", "date"),
    ("SN", "source"),
    ("LA", "language"),
    ("CY", "copyright"),
    ("LP TD", TEXT),
    ("NS", "subject"),
    ("RE", "region"),
    ("ART", "graphic"),
    ("AN CLM CO CR CT CX ED ET GC IN IPC IPD NGC PG PUB RF SC VOL", "other"),
];

/// `None` if the lines are only the summary of the search.
pub fn article<'a>(lines: &[&'a str], is_first: bool) -> Option<Article<'a>> {
    let id = lines.last().and_then(|line| id_in(line));
    let lines = &lines[..lines.len() - usize::from(id.is_some())];
    let has_code = |column| lines.iter().any(|line| coded(line).is_some_and(|(own, _)| own == column));

    let mut article = if has_code("title") && has_code("length") {
        with_codes(lines)
    } else if let Some(length) = lines.windows(2).position(|pair| is_length(pair[0]) && is_date(pair[1])) {
        without_codes(lines, length, is_first)
    } else {
        Article::without_header(lines, id.is_none())?
    };
    article.add("accession number", id.unwrap_or_default());
    Some(article)
}

/// A code has a cell of its own, or a tab after it.
fn coded(line: &str) -> Option<(&'static str, &str)> {
    let (code, value) = line.split_once(['\t', '\u{A0}']).unwrap_or((line, ""));
    let (_, column) =
        CODES.iter().find(|(codes, _)| code.len() <= 3 && codes.split(' ').any(|known| known == code))?;
    Some((column, value.trim()))
}

fn with_codes<'a>(lines: &[&'a str]) -> Article<'a> {
    let mut article = Article::default();
    let mut column = "other";
    for line in lines {
        let value;
        (column, value) = coded(line).unwrap_or((column, line));
        article.add(column, value);
    }
    article
}

fn without_codes<'a>(lines: &[&'a str], length: usize, is_first: bool) -> Article<'a> {
    let mut article = Article::default();

    // A section may precede the title and a byline follow it, and both are shorter. The first article may follow a table of contents.
    let above = &lines[if is_first { length.saturating_sub(2) } else { 0 }..length];
    let is_byline = |line: &str| ["By ", "Von ", "Par ", "Por "].iter().any(|word| line.starts_with(word));
    if let Some(title) = (0..above.len()).max_by_key(|at| (!is_byline(above[*at]), above[*at].len())) {
        article.add_all("section", &above[..if is_first { 0 } else { title }]);
        article.add("title", above[title]);
        article.add_all("byline", &above[title + 1..]);
    }
    article.add("length", lines[length]);
    article.add("date", lines[length + 1]);

    let has_time =
        lines.get(length + 2).is_some_and(|line| is_time(line.split(' ').next().unwrap_or_default()));
    let below = &lines[length + 2 + usize::from(has_time)..];
    article.add("source", below.first().unwrap_or(&""));

    // Without a copyright line, the source, its code and the language are certain.
    let is_in_head = |line: &&&str| {
        is_copyright(line) || line.split(' ').count() <= HEAD_WORDS_MAX && !ends_sentence(line)
    };
    let copyright =
        below.iter().take(HEAD_LINES_MAX).skip(1).take_while(is_in_head).position(|line| is_copyright(line));
    let copyright = copyright.map(|at| at + 1);
    let head = copyright.unwrap_or(below.len().min(3));
    if head > 1 {
        article.add("language", below[head - 1]);
    }
    article.add_all(TEXT, &below[head + usize::from(copyright.is_some())..]);
    article
}

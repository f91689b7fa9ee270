//! An article of Nexis: the title, source and date, then fields such as `Byline:`, the body, and further fields.

use super::lines::{HEAD_LINES_MAX, is_body, is_copyright, is_date, is_length};
use super::{Article, TEXT, Vendor};
use crate::readers::transcript::may_be_title;
use crate::readers::turns::ends_sentence;

/// The names of the fields above the body in English, French, German and Dutch, each with its column.
const ABOVE: [(&str, &str); 6] = [
    ("headline titre überschrift kop", "title"),
    ("byline auteur autor", "byline"),
    ("section rubrique rubrik sectie", "section"),
    ("length longueur länge laenge lengte", "length"),
    ("dateline origine-depeche", "dateline"),
    ("highlight encart", "highlight"),
];
const BELOW: [(&str, &str); 8] = [
    ("load-date date-chargement update", "load date"),
    ("language langue sprache taal", "language"),
    ("subject sujet thema", "subject"),
    ("publication-type pub-type type-publication publikationstyp", "publication type"),
    ("document-type type-document dokumententyp", "document type"),
    ("graphic graphique grafik", "graphic"),
    ("geographic localisation-geo country", "region"),
    (
        "classification url journal-code zeitungs-code industry organization company person ticker state city",
        "other",
    ),
];
/// The oldest exports have one of these lines before the body.
const BODY_MARKS: [&str; 4] = ["BODY:", "TEXT:", "TEXTE:", "TEKST:"];
/// A title with its subtitles. More words are a body.
const TITLE_WORDS_MAX: usize = 60;
/// The most lines between two marks below the body. A list of subjects can be long.
const FIELD_LINES_MAX: usize = 15;

/// The column and the value of a line. Nexis Uni also has headings without a colon.
fn field<'a>(known: &[(&str, &'static str)], line: &'a str) -> Option<(&'static str, &'a str)> {
    let heading = || matches!(line, "Graphic" | "Classification").then_some((line, ""));
    let (name, value) = line.split_once(':').or_else(heading).filter(|(name, _)| name.len() < 30)?;
    let name = name.trim_end().to_lowercase();
    let (_, column) = known.iter().find(|(names, _)| names.split(' ').any(|known| known == name))?;
    Some((column, value.trim()))
}

/// `None` if the lines are only a cover page.
pub fn article<'a>(vendor: Vendor, lines: &[&'a str], is_first: bool) -> Option<Article<'a>> {
    let after_fields = end_of_head(vendor, lines);
    let body_mark = match vendor {
        Vendor::NexisUni => lines.iter().position(|line| is_body(line)),
        // After a sentence, such a line is part of the body.
        _ => after_fields.and_then(|start| {
            let mut head = lines[start..].iter().take_while(|line| !ends_sentence(line));
            Some(start + head.position(|line| BODY_MARKS.contains(line))?)
        }),
    };
    let Some(head_end) = body_mark.or(after_fields) else {
        return Article::without_header(lines, is_first);
    };

    let head = &lines[..head_end];
    let first_field = head.iter().position(|line| field(&ABOVE, line).is_some()).unwrap_or(head.len());
    let (mut titles, fields) = head.split_at(first_field);
    let rest = &lines[head_end + usize::from(body_mark.is_some())..];
    let (mut body, below) = rest.split_at(body_length(vendor, rest));
    if body.is_empty() && vendor == Vendor::Nexis {
        (titles, body) = titles.split_at(start_of_early_body(titles, fields));
    }

    let mut article = Article::default();
    let has_title =
        fields.iter().any(|line| field(&ABOVE, line).is_some_and(|(column, _)| column == "title"));
    add_titles(vendor, titles, is_first, if has_title { "other" } else { "title" }, &mut article);
    add_fields(&ABOVE, fields, &mut article);
    article.add_all(TEXT, body);
    add_fields(&BELOW, below, &mut article);
    Some(article)
}

/// The head ends with the fields around the length. Some articles have no length, and some only a date.
fn end_of_head(vendor: Vendor, lines: &[&str]) -> Option<usize> {
    // A body may begin with `Headline:` too, but not in capitals.
    let is_in_capitals =
        |line: &&str| !line.split(':').next().unwrap_or_default().contains(char::is_lowercase);
    let is_field = |line: &&str| {
        field(&ABOVE, line).is_some_and(|(column, _)| column != "title" || is_in_capitals(line))
    };
    let top = if vendor == Vendor::Nexis { &lines[..lines.len().min(HEAD_LINES_MAX)] } else { &[] };
    let length = lines.iter().position(|line| is_length(line));
    let last = length
        .or_else(|| top.iter().position(|line| is_field(line) && is_in_capitals(line)))
        .or_else(|| date_in(top))?;
    Some(last + 1 + lines[last + 1..].iter().copied().take_while(is_field).count())
}

/// The source comes first, and may have a year in its name.
fn date_in(lines: &[&str]) -> Option<usize> {
    Some(lines.iter().skip(1).position(|line| is_date(line))? + 1)
}

/// Some agencies have the body before all fields. The stated length tells it from a long title.
fn start_of_early_body(titles: &[&str], fields: &[&str]) -> usize {
    let Some(date) = date_in(titles) else { return titles.len() };
    let has_title = titles.len() > date + 2 && may_be_title(titles[date + 1]);
    let start = date + 1 + usize::from(has_title);

    let digits = |line: &&str| line.chars().filter(char::is_ascii_digit).collect::<String>();
    let stated =
        fields.iter().find(|line| is_length(line)).and_then(|line| digits(line).parse::<usize>().ok());
    let words: usize = titles[start..].iter().map(|line| line.split_whitespace().count()).sum();
    let is_body = stated.map_or(!titles[start..].iter().all(|line| may_be_title(line)), |stated| {
        2 * words > stated || words > TITLE_WORDS_MAX
    });
    if is_body { start } else { titles.len() }
}

/// Splits `July 9, 2004 Friday, Final Edition`.
fn date_and_edition(line: &str) -> (&str, &str) {
    let word = line.to_ascii_lowercase().find("edition");
    let parts = word.and_then(|at| Some(line.split_at(line[..at].rfind(',')?)));
    let parts = parts.filter(|(date, _)| is_date(date));
    parts.map_or((line, ""), |(date, edition)| (date.trim_end_matches(','), edition[1..].trim()))
}

fn add_titles<'a>(
    vendor: Vendor,
    lines: &[&'a str],
    is_first: bool,
    column: &'static str,
    article: &mut Article<'a>,
) {
    // A cover page has dates too, and so may a title.
    let date = match vendor {
        Vendor::NexisUni => lines.iter().rposition(|line| is_date(line)),
        _ => date_in(lines),
    };
    let Some(date) = date.filter(|at| *at > 0) else { return article.add_all(column, lines) };
    let (day, edition) = date_and_edition(lines[date]);
    article.add("date", day);
    if !edition.is_empty() {
        article.add("edition", edition);
    }
    article.add("source", lines[date - 1]);

    let before = &lines[..date - 1];
    let title = match vendor {
        Vendor::NexisUni if is_first => &before[before.len().saturating_sub(1)..],
        Vendor::NexisUni => before,
        _ => &lines[date + 1..],
    };
    for line in title {
        article.add(if line.ends_with(" Edition") { "edition" } else { column }, line);
    }
}

fn add_fields<'a>(known: &[(&str, &'static str)], lines: &[&'a str], article: &mut Article<'a>) {
    let mut column = "other";
    for line in lines {
        let value;
        (column, value) =
            field(known, line).unwrap_or((if is_copyright(line) { "copyright" } else { column }, line));
        article.add(column, value);
    }
}

/// An article may have lines such as `Subject:` and `Update:` too. Nexis Uni has a heading before its fields, and Nexis has capitals.
fn body_length(vendor: Vendor, lines: &[&str]) -> usize {
    let begins_fields = |line: &&str| match vendor {
        Vendor::NexisUni => matches!(*line, "Graphic" | "Classification") || line.starts_with("Load-Date:"),
        _ => field(&BELOW, line).is_some_and(|(column, value)| {
            let is_capitals = !line.split(':').next().unwrap_or_default().contains(char::is_lowercase);
            is_capitals && (column != "load date" || is_date(value))
        }),
    };

    let mut length = lines.len();
    for (at, line) in lines.iter().enumerate().rev() {
        if length - at > FIELD_LINES_MAX {
            break;
        }
        if begins_fields(line) {
            length = at;
        }
    }
    length
}

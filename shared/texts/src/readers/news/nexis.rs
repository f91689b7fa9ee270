//! An article of Nexis: the title, source and date, then fields such as `Byline:`, the body, and further fields.

use super::lines::{is_body, is_copyright, is_date, is_length};
use super::{Article, Vendor};

/// The names of the fields above the body in English, French and German, each with its column.
const ABOVE: [(&str, &str); 5] = [
    ("byline auteur autor", "byline"),
    ("section rubrique rubrik", "section"),
    ("length longueur länge", "length"),
    ("dateline origine-depeche", "dateline"),
    ("highlight encart", "highlight"),
];
const BELOW: [(&str, &str); 8] = [
    ("load-date date-chargement update", "load date"),
    ("language langue sprache", "language"),
    ("subject sujet thema", "subject"),
    ("publication-type type-publication publikationstyp", "publication type"),
    ("document-type type-document dokumententyp", "document type"),
    ("graphic graphique grafik", "graphic"),
    ("geographic localisation-geo country", "region"),
    (
        "classification url journal-code zeitungs-code industry organization company person ticker state city",
        "other",
    ),
];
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
    let body_mark = lines.iter().position(|line| is_body(line)).filter(|_| vendor == Vendor::NexisUni);
    let length = lines.iter().position(|line| is_length(line));
    let after_fields =
        length.map(|at| at + 1 + lines[at + 1..].iter().take_while(|it| field(&ABOVE, it).is_some()).count());
    let Some(head_end) = body_mark.or(after_fields) else { return Article::without_header(lines, is_first) };

    let mut article = Article::default();
    let head = &lines[..head_end];
    let first_field = head.iter().position(|line| field(&ABOVE, line).is_some()).unwrap_or(head.len());
    add_titles(vendor, &head[..first_field], is_first, &mut article);
    add_fields(&ABOVE, &head[first_field..], &mut article);

    let rest = &lines[head_end + usize::from(body_mark.is_some())..];
    let (body, below) = rest.split_at(body_length(vendor, rest));
    article.add_all(super::TEXT, body);
    add_fields(&BELOW, below, &mut article);
    Some(article)
}

fn add_titles<'a>(vendor: Vendor, lines: &[&'a str], is_first: bool, article: &mut Article<'a>) {
    // A cover page has dates too, and so may a title.
    let date = match vendor {
        Vendor::NexisUni => lines.iter().rposition(|line| is_date(line)),
        _ => lines.iter().skip(1).position(|line| is_date(line)).map(|at| at + 1),
    };
    let Some(date) = date.filter(|at| *at > 0) else { return article.add_all("title", lines) };
    article.add("date", lines[date]);
    article.add("source", lines[date - 1]);

    let before = &lines[..date - 1];
    let title = match vendor {
        Vendor::NexisUni if is_first => &before[before.len().saturating_sub(1)..],
        Vendor::NexisUni => before,
        _ => &lines[date + 1..],
    };
    for line in title {
        article.add(if line.ends_with(" Edition") { "edition" } else { "title" }, line);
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

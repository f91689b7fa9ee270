//! Recognises the exports of bibliographic databases, whose lines begin with tags.

use crate::input::has_extension;

/// Databases put their name, the date or a record's number before the first record.
const PREFACE_BYTES_MAX: usize = 300;
/// The lines by which a dialect is recognised. They reach past a long list of authors.
const FIRST_LINES: usize = 60;
/// PsycNet writes words such as `DESCRIPTORS`.
const TAG_BYTES_MAX: usize = 20;
/// Word turns a hyphen between spaces into a dash.
const DASHES: [char; 2] = ['-', '–'];

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Dialect {
    /// `AB  - text`
    Ris,
    /// `AB - text`. Elsewhere, `IL - 6` at the start of a line is no tag.
    NarrowRis,
    /// PubMed's `PMID- 123`
    Medline,
    /// `AB text`
    WebOfScience,
    /// `%X text`
    EndNote,
    /// `abstract = {text},`
    BibTex,
    /// Web of Science's tags as the header of a table.
    TabSeparated,
}

impl Dialect {
    pub fn of(name: &str, head: &str) -> Option<Dialect> {
        if head.starts_with("PT\tAU\t") {
            return Some(Dialect::TabSeparated);
        }

        let is_bib = has_extension(name, "bib bibtex");
        let mut lines = crate::input::bytes::filled_lines(head);
        let mut preface_bytes = 0;
        while let Some(line) = lines.next() {
            if entry_type(line).is_some() {
                return (is_bib || has_only_entries(head)).then_some(Dialect::BibTex);
            }
            let dialects =
                [Dialect::Ris, Dialect::NarrowRis, Dialect::Medline, Dialect::WebOfScience, Dialect::EndNote];
            let first_lines = || std::iter::once(line).chain(lines.clone()).take(FIRST_LINES);
            let begins_record =
                |dialect: &Dialect| dialect.split(line).is_some() && dialect.is_record(first_lines());
            if let Some(dialect) = dialects.into_iter().find(begins_record) {
                return Some(dialect);
            }

            preface_bytes += if is_bib || line.starts_with('%') { 0 } else { line.len() };
            if preface_bytes > PREFACE_BYTES_MAX {
                break;
            }
        }
        None
    }

    /// Whether lines that begin with a tag are a record. It has the dialect's own tag, though not always first. Most lines up to
    /// that have tags, unless they are indented to continue a value, and so has a line next to it.
    fn is_record<'a>(self, lines: impl Iterator<Item = &'a str>) -> bool {
        let tags: Vec<_> =
            lines.filter(|line| !line.starts_with([' ', '\t'])).map(|line| self.split(line)).collect();
        let Some(own) = tags.iter().position(|it| it.is_some_and(|(tag, value)| self.is_own(tag, value)))
        else {
            return false;
        };
        let tagged = tags.iter().take(own + 2).flatten().count();
        // A handout may explain the tags. In a record, `TY` has a code such as `JOUR`, and `%0` a name such as `Book`.
        let value = tags[own].map_or("", |(_, value)| value);
        let is_type = !value.starts_with(char::is_lowercase)
            && (self == Dialect::EndNote || !value.contains(char::is_lowercase));
        (own == 0 || is_type) && tagged > 1 && 2 * tagged > own + 2
    }

    /// Whether only this dialect has such a line. `PT session notes` is no record.
    fn is_own(self, tag: &str, value: &str) -> bool {
        match (self, tag) {
            (Dialect::Ris | Dialect::NarrowRis, "TY") | (Dialect::EndNote, "%0") => true,
            (Dialect::WebOfScience, "PT") => value.len() == 1,
            (Dialect::Medline, "PMID") => value.parse::<u64>().is_ok(),
            (Dialect::Medline, "OWN") => value == "ERIC",
            _ => false,
        }
    }

    /// The tag of which a record has only one, so that a second begins the next record.
    pub fn single_tag(self) -> &'static str {
        match self {
            Dialect::Ris | Dialect::NarrowRis => "TY",
            Dialect::Medline => "PMID",
            Dialect::EndNote => "%0",
            Dialect::WebOfScience | Dialect::TabSeparated | Dialect::BibTex => "PT",
        }
    }

    /// The tag and the value of a line, unless it continues the value before it.
    pub fn split(self, line: &str) -> Option<(&str, &str)> {
        let is_letter = |byte: &u8| byte.is_ascii_uppercase() || byte.is_ascii_digit();
        let length = match (self, line.as_bytes()) {
            (Dialect::EndNote, [b'%', sign, ..]) if sign.is_ascii_graphic() => 2,
            (Dialect::EndNote, _) => return None,
            (_, bytes) if bytes.first()?.is_ascii_uppercase() => {
                bytes.iter().take_while(|byte| is_letter(byte)).count()
            }
            _ => return None,
        };
        let (tag, rest) = line.split_at(length);
        let spaces = rest.chars().take_while(|letter| letter.is_whitespace()).count();
        let value = match self {
            Dialect::Ris if (2..=TAG_BYTES_MAX).contains(&length) && spaces > 1 => {
                rest.trim_start().strip_prefix(DASHES)?
            }
            Dialect::NarrowRis if length == 2 && spaces > 0 => rest.trim_start().strip_prefix(DASHES)?,
            Dialect::Medline if length <= 4 => rest.trim_start().strip_prefix(DASHES)?,
            Dialect::WebOfScience | Dialect::EndNote if length == 2 => rest,
            _ => return None,
        };
        let is_separated = value.is_empty() || value.starts_with(char::is_whitespace);
        is_separated.then(|| (tag, value.trim()))
    }
}

/// Whether nearly all of a text is inside BibTeX's braces. A README that only shows how to cite it is not.
fn has_only_entries(head: &str) -> bool {
    let mut depth: usize = 0;
    let mut outside_bytes = 0;
    for line in crate::input::bytes::filled_lines(head) {
        if depth == 0 && entry_type(line).is_none() && !line.starts_with('%') {
            outside_bytes += line.len();
        }
        depth = (depth + line.matches('{').count()).saturating_sub(line.matches('}').count());
    }
    head.contains('=') && head.contains('{') && outside_bytes <= PREFACE_BYTES_MAX.min(head.len() / 4)
}

/// The `article` of a line that begins with `@article{`.
pub fn entry_type(line: &str) -> Option<&str> {
    let rest = line.trim_start().strip_prefix('@')?;
    let (kind, rest) = rest.split_at(rest.bytes().take_while(u8::is_ascii_alphabetic).count());
    // Texinfo and the decorators of programming languages have no key and comma.
    let body = rest.trim_start().strip_prefix(['{', '('])?;
    let is_special =
        ["string", "comment", "preamble"].iter().any(|special| kind.eq_ignore_ascii_case(special));
    let key = body.split_once(',').map_or(body, |(key, _)| key);
    (!kind.is_empty() && (is_special || !key.contains(['}', ')', '=', '"']))).then_some(kind)
}

//! Recognises the exports of bibliographic databases, whose lines begin with tags.

use crate::input::has_extension;

/// Databases put their name, the date or a record's number before the first record.
const PREFACE_BYTES_MAX: usize = 300;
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
            if let Some(dialect) = dialects.into_iter().find(|dialect| dialect.begins_file(line)) {
                return lines.next().and_then(|line| dialect.split(line)).map(|_| dialect);
            }

            preface_bytes += if is_bib || line.starts_with('%') { 0 } else { line.len() };
            if preface_bytes > PREFACE_BYTES_MAX {
                break;
            }
        }
        None
    }

    /// `PT session notes` is no record.
    fn begins_file(self, line: &str) -> bool {
        let Some((_, value)) = self.split(line).filter(|(tag, _)| *tag == self.first_tag()) else {
            return false;
        };
        match self {
            Dialect::WebOfScience => value.len() == 1,
            Dialect::Medline => value.parse::<u64>().is_ok(),
            Dialect::Ris
            | Dialect::NarrowRis
            | Dialect::EndNote
            | Dialect::BibTex
            | Dialect::TabSeparated => true,
        }
    }

    /// The tag that begins a record.
    pub fn first_tag(self) -> &'static str {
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
            Dialect::Ris if length == 2 && spaces > 1 => rest.trim_start().strip_prefix(DASHES)?,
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

//! Takes the fields of a text from the names of its file and folders.

use crate::Fields;
use std::fmt;
use std::str::FromStr;

/// The field that is found by its form, wherever the other parts end.
const YEAR: &str = "year";
const SKIP: &str = "*";

/// The separators between the parts of a name. The first kind that occurs is used, so `Jane Austen - Emma` has two parts.
const SEPARATORS: [&[&str]; 5] =
    [&[" - ", " – ", " — "], &["_", "(", ")", "[", "]"], &[","], &[" "], &["-", "."]];

/// Names the parts of file names: `author year` for `Birch 1901.txt`, or `genre/author *` to use the folder and skip a part.
#[derive(Clone, Debug)]
pub struct NamePattern(Vec<Vec<String>>);

impl FromStr for NamePattern {
    type Err = String;

    fn from_str(text: &str) -> Result<NamePattern, String> {
        let names = |part: &str| -> Vec<String> {
            let names = part.split(|letter: char| !letter.is_alphanumeric() && letter != '*');
            names.filter(|name| !name.is_empty()).map(str::to_owned).collect()
        };
        let pattern = NamePattern(text.split('/').map(names).collect());
        if pattern.names().next().is_none() || text.contains('=') {
            return Err("name the parts of the file names, such as 'author year'".to_owned());
        }
        Ok(pattern)
    }
}

/// Writes it in a form that can be parsed again.
impl fmt::Display for NamePattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let levels: Vec<String> = self.0.iter().map(|names| names.join(" ")).collect();
        f.write_str(&levels.join("/"))
    }
}

impl NamePattern {
    /// The names of the fields.
    pub fn names(&self) -> impl Iterator<Item = &String> {
        self.0.iter().flatten().filter(|name| *name != SKIP)
    }

    /// The fields of a path, if it matches.
    pub fn fields(&self, path: &str) -> Option<Fields> {
        let mut components = without_extension(path).rsplit(std::path::is_separator);
        let mut fields = Fields::new();
        for names in self.0.iter().rev() {
            let text = components.next()?;
            match names.iter().position(|name| name.eq_ignore_ascii_case(YEAR)) {
                None => assign(names, text, &mut fields)?,
                Some(at) => {
                    let [before, year, after] =
                        years(text).find(|[before, ..]| at == 0 || !trim(before).is_empty())?;
                    fields.insert(names[at].clone(), year.to_owned());
                    assign(&names[..at], before, &mut fields)?;
                    assign(&names[at + 1..], after, &mut fields)?;
                }
            }
        }
        Some(fields)
    }
}

fn without_extension(path: &str) -> &str {
    let is_extension = |end: &str| {
        end.len() <= 8
            && end.bytes().all(|it| it.is_ascii_alphanumeric())
            && end.starts_with(char::is_alphabetic)
    };
    match path.rsplit_once('.') {
        Some((inner, "gz" | "bz2" | "xz" | "zst")) => without_extension(inner),
        Some((stem, end)) if is_extension(end) => stem,
        _ => path,
    }
}

/// Splits a name at each number of four digits, then of three. A month and day after it are dropped.
fn years(text: &str) -> impl Iterator<Item = [&str; 3]> {
    let digits = |text: &str| text.bytes().take_while(u8::is_ascii_digit).count();
    let starts = text
        .char_indices()
        .map(|(at, _)| at)
        .filter(|at| !text[..*at].ends_with(|it: char| it.is_ascii_digit()));
    [4, 3].into_iter().flat_map(move |length| {
        starts.clone().filter(move |at| digits(&text[*at..]) == length).map(move |at| {
            let mut after = &text[at + length..];
            while let Some(rest) = after.strip_prefix('-').filter(|rest| digits(rest) == 2) {
                after = &rest[2..];
            }
            [&text[..at], &text[at..at + length], after]
        })
    })
}

/// Gives each name one part of the text, and the last name the rest.
fn assign(names: &[String], text: &str, fields: &mut Fields) -> Option<()> {
    let (Some((name, others)), text) = (names.split_first(), trim(text)) else { return Some(()) };
    let first = |kind: &&[&str]| {
        kind.iter().filter_map(|it| text.split_once(it)).min_by_key(|(value, _)| value.len())
    };
    let (value, rest) =
        SEPARATORS.iter().find_map(first).filter(|_| !others.is_empty()).unwrap_or((text, ""));
    if name != SKIP {
        fields.insert(name.clone(), Some(trim(value).replace('_', " ")).filter(|value| !value.is_empty())?);
    }
    assign(others, rest, fields)
}

fn trim(text: &str) -> &str {
    text.trim_matches(|letter: char| letter.is_whitespace() || "_-–—,.()[]".contains(letter))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_split_as_people_write_them() {
        for (pattern, path, expected) in [
            ("author year", "talks/Birch 1901.txt", "author=Birch year=1901"),
            ("author year", "Van_der_Berg_1901_draft.txt.gz", "author=Van der Berg year=1901"),
            ("year author title", "1815_Austen_Emma.docx", "author=Austen title=Emma year=1815"),
            (
                "author - title (year)",
                "Austen, Jane - Mansfield Park (1814).epub",
                "author=Austen, Jane title=Mansfield Park year=1814",
            ),
            ("year author", "1961-01-20-Ødegård.pdf", "author=Ødegård year=1961"),
            ("title year", "1984 (1949).txt", "title=1984 year=1949"),
            ("genre/author *", "all/short stories/Poe Ligeia.txt", "author=Poe genre=short stories"),
            ("author/", "Poe/Ligeia.txt", "author=Poe"),
            ("author year", "notes.txt", ""),
            ("author year", "1901.txt", ""),
            ("genre/author", "Poe.txt", ""),
        ] {
            let fields = pattern.parse::<NamePattern>().unwrap().fields(path).unwrap_or_default();
            let fields: Vec<_> = fields.iter().map(|(name, value)| format!("{name}={value}")).collect();
            assert_eq!(fields.join(" "), expected, "{path}");
        }
    }

    #[test]
    fn a_pattern_needs_names_without_values() {
        for pattern in ["", "* *", "author=Poe"] {
            assert!(pattern.parse::<NamePattern>().unwrap_err().contains("'author year'"));
        }
    }
}

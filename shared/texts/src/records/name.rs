//! How users name a column or a sheet.

use crate::input::has_extension;
use std::fmt;
use unicode_normalization::UnicodeNormalization as _;

/// A survey's question can be a paragraph.
const BYTES_MAX: usize = 2 << 10;

/// Whether the extension is that of a table in a text file.
pub fn is_table(file: &str) -> bool {
    is_delimited(file) || has_extension(file, "json jsonl ndjson")
}

/// Whether the extension is that of CSV or TSV.
pub fn is_delimited(file: &str) -> bool {
    has_extension(file, "csv tsv tab")
}

/// A name, or a number from 1. Case, line breaks and the form of accents do not matter.
#[derive(Clone)]
pub struct Name {
    typed: String,
    key: String,
}

impl Name {
    pub fn new(typed: &str) -> Name {
        Name { typed: typed.trim().to_owned(), key: key_of(typed) }
    }

    pub fn is(&self, name: &str) -> bool {
        let is_simple = name.bytes().all(|byte| byte.is_ascii_graphic());
        if is_simple { name.eq_ignore_ascii_case(&self.key) } else { key_of(name) == self.key }
    }

    /// Whether it is the end of a path such as `post.text`. With a leading dot, it must be the whole path.
    pub fn ends(&self, path: &str) -> bool {
        self.is(path)
            || path.match_indices('.').any(|(at, _)| self.is(&path[at + 1..]))
            || self.key.starts_with('.') && self.is(&format!(".{path}"))
    }

    /// Narrows matching columns to those that are spelt exactly as typed, if there are any: `Text` is not `text` in a table with both.
    pub fn prefer_exact(&self, names: &[String], found: &mut Vec<usize>) {
        let is_exact =
            |at: &usize| names[*at].rsplit('.').zip(self.typed.rsplit('.')).all(|(key, typed)| key == typed);
        if found.len() > 1 && found.iter().any(is_exact) {
            found.retain(is_exact);
        }
    }

    /// Whether it is a path with this key in it.
    pub fn passes(&self, key: &str) -> bool {
        self.key.split('.').any(|own| own.eq_ignore_ascii_case(key))
    }

    /// The position from 0, if it is a number.
    pub fn index(&self) -> Option<usize> {
        self.key.parse::<usize>().ok()?.checked_sub(1)
    }

    /// The columns with this name, or else with this label, or else the one with this number.
    pub fn select(&self, names: &[String], labels: &[String]) -> Vec<usize> {
        let among = |names: &[String]| {
            let mut found: Vec<usize> = (0..names.len()).filter(|at| self.is(&names[*at])).collect();
            self.prefer_exact(names, &mut found);
            Some(found).filter(|found| !found.is_empty())
        };
        let by_number = || Vec::from_iter(self.index().filter(|at| *at < names.len()));
        among(names).or_else(|| among(labels)).unwrap_or_else(by_number)
    }
}

impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.typed)
    }
}

fn key_of(name: &str) -> String {
    let name = shortened(name.trim_start_matches('\u{FEFF}')).replace('’', "'");
    name.split_whitespace().collect::<Vec<_>>().join(" ").nfc().flat_map(char::to_lowercase).collect()
}

pub fn shortened(name: &str) -> &str {
    let name = name.trim();
    &name[..name.floor_char_boundary(BYTES_MAX)]
}

//! Finds the texts that the rows of a table of fields are about.

use base::paths::{are_alike, last_part};
use std::collections::{BTreeMap, BTreeSet};

/// The names of texts, as people write them in a spreadsheet: in any case, with or without folders and extension.
pub struct NameIndex {
    /// By the last part of each name, and by that without its extension: the whole name and its position.
    names: BTreeMap<String, Vec<(String, usize)>>,
    compose: fn(&str) -> String,
}

/// `speeches/1861.txt` without `.txt`.
fn stem(name: &str) -> &str {
    let is_extension = |end: &str| {
        (1..=5).contains(&end.len()) && end.starts_with(|first: char| first.is_ascii_alphabetic())
    };
    name.rsplit_once('.').filter(|(_, end)| is_extension(end)).map_or(name, |(stem, _)| stem)
}

impl NameIndex {
    /// `compose` converts to NFC, since macOS writes the accents of file names in another form. The page has no tables for that.
    pub fn new<'a>(names: impl Iterator<Item = &'a str>, compose: fn(&str) -> String) -> NameIndex {
        let mut index = NameIndex { names: BTreeMap::new(), compose };
        for (at, name) in names.enumerate() {
            let name = index.key(name);
            let mut forms = vec![name.as_str(), stem(&name)];
            forms.dedup();
            forms.into_iter().for_each(|form| {
                index.names.entry(last_part(form).to_owned()).or_default().push((form.to_owned(), at))
            });
        }
        index
    }

    fn key(&self, name: &str) -> String {
        (self.compose)(name)
            .to_lowercase()
            .replace('\\', "/")
            .split_whitespace()
            .collect::<Vec<_>>()
            .join(" ")
    }

    /// The positions of the texts that a cell names. They have the same name, or there are none.
    pub fn find(&self, cell: &str) -> Vec<usize> {
        let key = self.key(cell);
        let candidates = self.names.get(last_part(&key)).into_iter().flatten();
        let mut found: Vec<&(String, usize)> = candidates.filter(|(name, _)| are_alike(name, &key)).collect();
        // The cell has all of a name, and perhaps more folders.
        if let Some(longest) =
            found.iter().map(|(name, _)| name.len()).filter(|bytes| *bytes <= key.len()).max()
        {
            found.retain(|(name, _)| name.len() == longest);
        }
        let is_one = found.iter().all(|(name, _)| *name == found[0].0);
        found.into_iter().filter(|_| is_one).map(|(_, at)| *at).collect()
    }

    /// For an index of cells: whether any may name this text. It sifts texts that are too many for an index of their own.
    pub fn may_name(&self, text: &str) -> bool {
        let name = self.key(text);
        [&name, stem(&name)].into_iter().any(|form| self.names.contains_key(last_part(form)))
    }

    /// How many texts these cells name. Ratings from 1 to 5 name only five.
    pub fn count<'a>(&self, cells: impl Iterator<Item = &'a str>) -> usize {
        cells.filter_map(|cell| self.find(cell).first().copied()).collect::<BTreeSet<_>>().len()
    }

    /// The same for a column.
    pub fn matches(&self, rows: &[Vec<String>], column: usize) -> usize {
        self.count(rows.iter().filter_map(|row| row.get(column)).map(String::as_str))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cell_names_a_text_in_any_case_with_or_without_folders_and_extension() {
        let names =
            ["talks/1861-Lincoln.txt", "a/notes.txt", "b/notes.txt", "Mr. Pike  speaks", "1861-Lincoln.txt"];
        let index = NameIndex::new(names.into_iter(), str::to_owned);
        assert_eq!([index.find("1861-lincoln"), index.find("C:\\all\\talks\\1861-LINCOLN.TXT")], [[4], [0]]);
        assert_eq!(index.count(["a/notes", "A/notes.txt", "b/notes"].into_iter()), 2);
        assert_eq!([index.find("b/notes"), index.find("mr. pike speaks")], [[2], [3]]);
        assert!(["notes.txt", "Lincoln", "", "Mr"].iter().all(|cell| index.find(cell).is_empty()));
    }
}

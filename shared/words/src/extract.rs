//! Some words from the counts of a text's pieces, and how they add up to the frequencies of those words in the text.

use crate::{EdgeMerger, Mode, Partial, Table, TableWriter, UNICODE_VERSION, hyphenated_words, is_pair};
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// Like a [`Partial`], but its table may have only the words that were asked for. It is validated when it is read.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Extract {
    edges: Bytes,
    total: u64,
    table: Bytes,
}

impl Extract {
    /// `edges` are from [`Partial::encode_edges`], or empty for a whole text. `total` is the number of words between them.
    pub fn new(edges: Bytes, total: u64, table: Bytes) -> Extract {
        Extract { edges, total, table }
    }

    /// Keeps only some words, and no [pairs](is_pair). Returns `None` if it is invalid.
    pub fn filter(self, keeps: impl Fn(&[u8]) -> bool) -> Option<Extract> {
        let table = Table::decode(&self.table).ok()?;
        let mut writer = TableWriter::like(&table);
        let mut entries = table.entries();
        while let Some(entry) = entries.next_entry() {
            if !is_pair(entry.word) && keeps(entry.word) {
                writer.push(entry.word, entry.count);
            }
        }
        Some(Extract { table: writer.finish(0, 0).0.into(), ..self })
    }
}

/// The frequencies of some words in a text. A word that is hyphenated at a line end is two, until it is [rejoined](Self::rejoin).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TextWords {
    /// The number of all words in the text.
    pub total: u64,
    /// It may have further entries, whose counts mean nothing.
    pub table: Table,
    is_joined: bool,
}

impl TextWords {
    /// Joins the extracts of all pieces of a text, in order. Returns `None` if one is invalid.
    pub fn of(mode: Mode, extracts: &[Extract]) -> Option<TextWords> {
        let decode = |extract: &Extract| {
            Table::decode(&extract.table)
                .ok()
                .filter(|table| table.mode() == mode && table.unicode() == UNICODE_VERSION)
        };
        if let [whole] = extracts
            && whole.edges.is_empty()
        {
            return Some(TextWords { total: whole.total, table: decode(whole)?, is_joined: false });
        }

        let mut merger = EdgeMerger::new(mode);
        let mut tables = Vec::new();
        let mut total = 0u64;
        for (number, extract) in (0..).zip(extracts) {
            let (_, edges, _) =
                Partial::decode_edges(&extract.edges).ok().filter(|decoded| decoded.0 == mode)?;
            merger.add(number, edges).ok()?;
            tables.push(decode(extract)?);
            total = total.checked_add(extract.total)?;
        }

        let joints = merger.finish_part(Vec::new());
        total = total
            .checked_add(joints.iter().filter(|(word, _)| !is_pair(word)).map(|(_, count)| count).sum())?;
        let is_joined = extracts.len() > 1 || !hyphenated_words(&joints).is_empty();
        tables.push(joints);
        Some(TextWords { total, table: Table::merge(mode, &tables), is_joined })
    }

    /// The words that [`Self::rejoin`] needs to know about, if each extract has its pairs and the words that they form.
    pub fn doubtful_words(&self) -> Vec<Vec<u8>> {
        if !self.is_joined {
            return Vec::new();
        }
        let cut = hyphenated_words(&self.table);
        let mut doubtful: BTreeSet<&[u8]> = cut.wholes().collect();
        let mut entries = self.table.entries();
        while !doubtful.is_empty()
            && let Some(entry) = entries.next_entry()
        {
            doubtful.remove(entry.word);
        }
        doubtful.into_iter().map(<[u8]>::to_vec).collect()
    }

    /// Rejoins hyphenated words, as a count does. `attested` has the [doubtful words](Self::doubtful_words) that occur in the text.
    pub fn rejoin(self, mut attested: BTreeSet<Vec<u8>>) -> TextWords {
        let cut = hyphenated_words(&self.table);
        if cut.is_empty() {
            return self;
        }

        attested.append(&mut cut.attested_in(&self.table));
        let changes = cut.changes(&attested);
        let total = changes.values().fold(self.total, |total, change| total.saturating_add_signed(*change));
        TextWords { total, table: crate::hyphens::corrected(&self.table, &changes), is_joined: false }
    }
}

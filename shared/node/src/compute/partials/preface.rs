//! A word table is a partial after a *preface*, which repeats its hyphenated words if they are few. Every lookup needs those, and
//! would otherwise read and verify the table's first segment too.
//!
//! ```text
//! word-table = digest preface-bytes preface partial
//! ```

use super::{FIRST_READ_BYTES, HEAD_BYTES, Pairs, PartialReader, head, header, with_header};
use crate::block::BlockName;
use crate::compute::{Blocks, ComputeError};
use bytes::Bytes;
use words::{Table, is_pair};

/// A preface is at most this long, with its digest.
const PREFACE_BYTES_MAX: usize = 1 << 10;

/// The longest encoding of a pair's length and count, or of the list's length.
const NUMBERS_BYTES_MAX: usize = 12;

/// Makes a word table of the `partial` that stores `table`.
pub(in crate::compute) fn with_preface(table: &Table, partial: &[u8]) -> Bytes {
    with_header(&few_pairs(table), partial)
}

fn few_pairs(table: &Table) -> Option<Pairs> {
    let mut pairs = Pairs::new();
    let mut bytes = HEAD_BYTES + NUMBERS_BYTES_MAX;
    let mut entries = table.entries();
    // Pairs begin with a control character.
    while let Some(entry) = entries.next_entry().filter(|entry| entry.word < b" ".as_slice()) {
        if !is_pair(entry.word) {
            continue;
        }
        bytes += entry.word.len() + NUMBERS_BYTES_MAX;
        if bytes > PREFACE_BYTES_MAX {
            return None;
        }
        pairs.push((entry.word.to_vec(), entry.count));
    }
    Some(pairs)
}

impl PartialReader {
    /// Reads the preface and the header of a word table.
    pub fn open_table(name: BlockName, blocks: &mut dyn Blocks) -> Result<PartialReader, ComputeError> {
        let missing = || ComputeError::InputMissing(name);
        let first = blocks.read_part(name, 0, PREFACE_BYTES_MAX + FIRST_READ_BYTES)?;
        let (digest, end) = head(&first).ok_or_else(missing)?;
        let listed_pairs =
            first.get(HEAD_BYTES..end).and_then(|bytes| header(digest, bytes)).ok_or_else(missing)?;

        let reader = PartialReader::open_at(name, end, first.slice(end..), blocks)?;
        Ok(PartialReader { listed_pairs, ..reader })
    }

    /// The stored partial, without a preface.
    pub fn partial(&self, blocks: &mut dyn Blocks) -> Result<Bytes, ComputeError> {
        let mut stored = blocks.read(self.name)?;
        Ok(stored.split_off(self.partial_at.min(stored.len())))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::compute::partials::store;
    use crate::compute::server::word_tables::InMemory;
    use base::ids::Hash;
    use words::Mode;

    #[test]
    fn a_word_table_has_the_same_pairs_and_words_as_its_partial() {
        let name = BlockName::Receipt(Hash::of(b""));
        for pairs in 0..60 {
            let words = (0..9000).map(|number| format!("w{number}"));
            let entries = (0..pairs).map(|number| format!("\nfirst\nsecond{number}")).chain(words);
            let table = Table::of_counts(Mode::Words, entries.map(|word| (word, u64::MAX >> 20)).collect());
            let (partial, _) = store(&table, Vec::new());
            let plain = PartialReader::open(name, &mut InMemory(&partial)).unwrap();

            let stored = with_preface(&table, &partial);
            let blocks = &mut InMemory(&stored);
            let reader = PartialReader::open_table(name, blocks).unwrap();
            assert_eq!(reader.listed_pairs.is_some(), pairs <= 36, "{pairs} pairs");
            assert!(reader.partial_at <= PREFACE_BYTES_MAX);
            assert_eq!(reader.pairs(blocks).unwrap(), plain.pairs(&mut InMemory(&partial)).unwrap());
            assert_eq!(reader.partial(blocks).unwrap(), partial);

            let mut found = 0;
            let mut wanted = table.iter().map(|(word, _)| word).step_by(97).collect::<Vec<_>>();
            wanted.push(b"x".to_vec());
            reader.look_up(&mut wanted.iter().map(Vec::as_slice), &mut |_, _| found += 1, blocks).unwrap();
            assert_eq!(found, wanted.len() - 1);
        }
    }

    #[test]
    fn a_table_with_a_damaged_preface_is_missing() {
        let name = BlockName::Receipt(Hash::of(b""));
        let table = Table::of_counts(Mode::Words, vec![("\nre\nad", 1), ("read", 2)]);
        let mut stored = with_preface(&table, &store(&table, Vec::new()).0).to_vec();
        stored[HEAD_BYTES + 5] ^= 1;
        assert!(PartialReader::open_table(name, &mut InMemory(&stored.into())).is_err());
    }
}

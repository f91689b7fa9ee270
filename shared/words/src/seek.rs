//! Finds a word in an encoded table without reconstructing the words before it.

use super::codec::{self, DecodeError, Decoder, EncodedEntry};

/// The offset of a table's first entry.
pub const TABLE_HEADER_BYTES: usize = codec::HEADER_BYTES;

/// Where a word is, or would be.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Sought {
    /// 0 if the word is absent.
    pub count: u64,
    /// The offset of the first entry that is not before the word, or else of the end of the entries.
    pub at: usize,
    /// An offset from which a reader, or a search for a later word, can start.
    pub restart: usize,
}

/// Searches consecutive entries of a table, the first of which is stored in full.
pub fn seek(entries: &[u8], word: &[u8]) -> Result<Sought, DecodeError> {
    let mut at = 0;
    let mut restart = 0;
    // The bytes that the previous entry shares with the word.
    let mut matched = 0;

    loop {
        // Most entries have three numbers of one byte, and are skipped.
        while let Some(&[suffix @ 1..0x80, shared @ ..0x80]) = entries.get(at..at + 2)
            && usize::from(shared) > matched
            && let Some(..0x80) = entries.get(at + 2 + usize::from(suffix))
        {
            at += 3 + usize::from(suffix);
        }

        let absent = Sought { count: 0, at, restart };
        if at == entries.len() {
            return Ok(absent);
        }
        let mut decoder = Decoder::new(&entries[at..]);
        let Some(EncodedEntry { suffix, shared, count, .. }) = decoder.entry()? else { return Ok(absent) };
        at = entries.len() - decoder.rest().len();
        // It also has the byte that put the previous entry before the word.
        if shared > matched {
            continue;
        }

        let rest = &word[shared..];
        let common = suffix.iter().zip(rest).take_while(|(one, other)| one == other).count();
        match suffix.get(common).cmp(&rest.get(common)) {
            std::cmp::Ordering::Greater => return Ok(absent),
            std::cmp::Ordering::Equal => return Ok(Sought { count, ..absent }),
            std::cmp::Ordering::Less => matched = shared + common,
        }
        if shared == 0 {
            restart = absent.at;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Mode, Table};
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn a_search_agrees_with_reading_every_entry(
            counts in prop::collection::btree_map("[abc]{1,6}", 1..300u64, 0..400),
            word in "[abc]{0,6}",
        ) {
            let table = Table::of_counts(Mode::Ascii, counts.clone().into_iter().collect());
            let entries = &table.as_bytes()[TABLE_HEADER_BYTES..];
            let sought = seek(entries, word.as_bytes()).unwrap();
            prop_assert_eq!(sought.count, counts.get(&word).copied().unwrap_or(0));
            prop_assert_eq!(seek(&entries[sought.restart..], word.as_bytes()).unwrap().count, sought.count);

            let mut cursor = table.entries();
            while let Some(entry) = cursor.next_entry() {
                prop_assert_eq!(entry.word < word.as_bytes(), (entry.offset as usize) < TABLE_HEADER_BYTES + sought.at);
            }
        }
    }
}

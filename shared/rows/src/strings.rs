//! Many short strings without an allocation for each.

use crate::Malformed;
use crate::varint::{Reader, Writer};
use foldhash::fast::FixedState;
use hashbrown::HashTable;
use std::hash::BuildHasher as _;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Strings {
    text: String,
    ends: Vec<usize>,
}

impl Strings {
    pub fn len(&self) -> usize {
        self.ends.len()
    }

    pub fn is_empty(&self) -> bool {
        self.ends.is_empty()
    }

    /// Of all strings together.
    pub fn bytes(&self) -> usize {
        self.text.len()
    }

    #[inline]
    pub fn get(&self, index: usize) -> &str {
        let start = index.checked_sub(1).map_or(0, |before| self.ends[before]);
        &self.text[start..self.ends[index]]
    }

    pub fn iter(&self) -> impl ExactSizeIterator<Item = &str> {
        (0..self.len()).map(|index| self.get(index))
    }

    /// Returns its index.
    pub fn push(&mut self, string: &str) -> u32 {
        self.text.push_str(string);
        self.ends.push(self.text.len());
        self.ends.len() as u32 - 1
    }

    pub(crate) fn write(&self, out: &mut Writer) {
        out.list(&self.iter().map(|string| string.len() as u32).collect::<Vec<_>>());
        out.bytes(self.text.as_bytes());
    }

    pub(crate) fn read(reader: &mut Reader<'_>) -> Result<Strings, Malformed> {
        let lengths = reader.list()?;
        let text = reader.text()?;
        let mut ends = Vec::with_capacity(lengths.len());
        let mut end = 0usize;
        for length in lengths {
            end = end
                .checked_add(length as usize)
                .filter(|end| text.is_char_boundary(*end))
                .ok_or(Malformed)?;
            ends.push(end);
        }
        Ok(Strings { text: text.to_owned(), ends })
    }
}

/// Gives equal strings the same index.
#[derive(Clone, Debug, Default)]
pub struct Dictionary {
    pub strings: Strings,
    indexes: HashTable<u32>,
}

impl Dictionary {
    /// Returns the string's index, and whether it is new.
    #[inline]
    pub fn enter(&mut self, string: &str) -> (u32, bool) {
        let Dictionary { strings, indexes } = self;
        let hash = |string: &str| FixedState::default().hash_one(string);
        let key = hash(string);
        if let Some(index) = indexes.find(key, |index| strings.get(*index as usize) == string) {
            return (*index, false);
        }

        let index = strings.push(string);
        indexes.insert_unique(key, index, |index| hash(strings.get(*index as usize)));
        (index, true)
    }
}

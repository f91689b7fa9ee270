//! How many words texts have as searches find them, which never changes, so it is remembered. A count has fewer where a hyphen cuts
//! words at the end of a line.

use super::each::lock;
use base::ids::Hash;
use base::limits;
use node::state_machine::Document;
use std::collections::HashMap;
use std::sync::{LazyLock, Mutex};
use words::Mode;

static KNOWN: LazyLock<Mutex<HashMap<Key, u64>>> = LazyLock::new(Mutex::default);

/// What a text has in it, and what is a word there.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Key(Hash, Mode);

impl Key {
    pub fn new(text: &Document, mode: Mode) -> Key {
        let hashes: Vec<u8> = text.blocks.iter().flat_map(|block| *block.hash.as_bytes()).collect();
        Key(Hash::of(&hashes), mode)
    }

    pub fn words(&self) -> Option<u64> {
        lock(&KNOWN).get(self).copied()
    }

    pub fn remember(self, words: u64) {
        let mut known = lock(&KNOWN);
        if known.len() >= limits::SIZES_KNOWN_MAX {
            known.clear();
        }
        known.insert(self, words);
    }
}

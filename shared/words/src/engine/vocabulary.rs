//! A hash table for words of any length, backed by one byte arena.
//!
//! A standard map would allocate for each word. Hash order never affects a table, because the output is sorted.

use super::keys::AHEAD;
use super::simd::Simd;
use crate::codec::load_le;
use std::collections::BTreeMap;

/// Marks an empty slot.
const NONE: u32 = u32::MAX;
const EMPTY: Slot = Slot { hash: 0, index: NONE };
const INITIAL_SLOTS: usize = 64;

/// A probe sequence of this length suggests hash flooding.
const PROBES_MAX: usize = 512;

#[derive(Clone, Copy, Debug)]
struct Counted {
    start: usize,
    bytes: u32,
    hash: u32,
    count: u64,
}

/// Storing the hash in the slot avoids nearly all failed word comparisons.
#[derive(Clone, Copy, Debug)]
struct Slot {
    hash: u32,
    index: u32,
}

/// Open addressing with linear probing; at most three quarters of the slots are taken.
#[derive(Debug)]
pub struct Vocabulary {
    arena: Vec<u8>,
    words: Vec<Counted>,
    slots: Vec<Slot>,
    /// 0 until hash flooding is suspected.
    seed: u64,
    /// Words that exceed the probe limit even after reseeding.
    overflow: BTreeMap<Vec<u8>, u32>,
}

enum Probe {
    Known(u32),
    Slot(usize),
    Overflow,
}

impl Vocabulary {
    pub fn new() -> Vocabulary {
        let slots = vec![EMPTY; INITIAL_SLOTS];
        Vocabulary { arena: Vec::new(), words: Vec::new(), slots, seed: 0, overflow: BTreeMap::new() }
    }

    /// Counts each of the words once, prefetching their slots.
    #[inline(always)]
    pub fn add_all<'a, S: Simd>(&mut self, simd: S, mut words: impl Iterator<Item = &'a [u8]>) {
        let mut ahead = [(&[][..], 0); AHEAD];
        loop {
            let (mut count, seed) = (0, self.seed);
            for (place, word) in ahead.iter_mut().zip(&mut words) {
                *place = (word, hash(word, seed));
                simd.prefetch(&self.slots, self.home(place.1));
                count += 1;
            }
            // A slot leads to an entry, and that to the bytes. Loading each level for all words overlaps the cache misses.
            for (_, hash) in &ahead[..count] {
                simd.prefetch(&self.words, self.slots[self.home(*hash)].index as usize);
            }
            for (_, hash) in &ahead[..count] {
                let entry = self.words.get(self.slots[self.home(*hash)].index as usize);
                simd.prefetch(&self.arena, entry.map_or(0, |entry| entry.start));
            }
            for &(word, hash) in &ahead[..count] {
                match self.seed == seed {
                    true => _ = self.add_hashed(word, hash, 1),
                    false => self.add(word, 1),
                }
            }
            if count < AHEAD {
                return;
            }
        }
    }

    pub fn add(&mut self, word: &[u8], count: u64) {
        self.add_hashed(word, hash(word, self.seed), count);
    }

    /// Counts a word once and returns its id. Ids start at 0, in order of first occurrence.
    pub fn number(&mut self, word: &[u8]) -> u32 {
        self.add_hashed(word, hash(word, self.seed), 1)
    }

    fn add_hashed(&mut self, word: &[u8], hash: u32, count: u64) -> u32 {
        match self.place(word, hash) {
            Probe::Known(index) => {
                self.words[index as usize].count += count;
                index
            }
            Probe::Overflow if self.seed == 0 => {
                self.seed = blake3::hash(&self.arena)
                    .as_bytes()
                    .first_chunk()
                    .map_or(1, |b| u64::from_le_bytes(*b) | 1);
                self.hash_all();
                self.place_all(self.slots.len());
                self.add_hashed(word, self::hash(word, self.seed), count)
            }
            place => {
                let bytes = u32::try_from(word.len()).expect("a word is shorter than an open edge may grow");
                assert!(
                    self.words.len() < NONE as usize,
                    "a table counts less than four billion different words"
                );
                let index = self.words.len() as u32;
                match place {
                    Probe::Slot(slot) => self.slots[slot] = Slot { hash, index },
                    Probe::Known(_) | Probe::Overflow => _ = self.overflow.insert(word.to_vec(), index),
                }
                self.words.push(Counted { start: self.arena.len(), bytes, hash, count });
                self.arena.extend_from_slice(word);
                if self.words.len() * 4 > self.slots.len() * 3 {
                    self.place_all(self.slots.len() * 2);
                }
                index
            }
        }
    }

    fn place(&self, word: &[u8], hash: u32) -> Probe {
        let home = self.home(hash);
        for at in home..home + PROBES_MAX {
            let slot = at & (self.slots.len() - 1);
            let known = self.slots[slot];
            if known.index == NONE {
                return Probe::Slot(slot);
            }
            if known.hash == hash && self.bytes_of(self.words[known.index as usize]) == word {
                return Probe::Known(known.index);
            }
        }
        self.overflow.get(word).map_or(Probe::Overflow, |index| Probe::Known(*index))
    }

    pub fn count(&self, word: &[u8]) -> u64 {
        match self.place(word, hash(word, self.seed)) {
            Probe::Known(index) => self.words[index as usize].count,
            Probe::Slot(_) | Probe::Overflow => 0,
        }
    }

    pub fn count_mut(&mut self, word: &[u8]) -> Option<&mut u64> {
        match self.place(word, hash(word, self.seed)) {
            Probe::Known(index) => Some(&mut self.words[index as usize].count),
            Probe::Slot(_) | Probe::Overflow => None,
        }
    }

    /// Takes over the counts of the words that both tables have.
    pub fn take_shared(&mut self, other: &mut Vocabulary) {
        for word in other.words.iter_mut().filter(|word| word.count > 0) {
            let bytes = &other.arena[word.start..word.start + word.bytes as usize];
            let hash = if self.seed == other.seed { word.hash } else { hash(bytes, self.seed) };
            if let Probe::Known(index) = self.place(bytes, hash) {
                self.words[index as usize].count += std::mem::take(&mut word.count);
            }
        }
    }

    fn hash_all(&mut self) {
        for word in &mut self.words {
            let bytes = &self.arena[word.start..word.start + word.bytes as usize];
            word.hash = hash(bytes, self.seed);
        }
    }

    /// Rebuilds the slots. The words are distinct, so they need not be compared.
    fn place_all(&mut self, slots: usize) {
        self.slots = vec![EMPTY; slots];
        self.overflow.clear();
        for (index, word) in (0..).zip(&self.words) {
            let home = self.home(word.hash);
            let mut places = (home..home + PROBES_MAX).map(|at| at & (slots - 1));
            match places.find(|slot| self.slots[*slot].index == NONE) {
                Some(slot) => self.slots[slot] = Slot { hash: word.hash, index },
                None => _ = self.overflow.insert(self.bytes_of(*word).to_vec(), index),
            }
        }
    }

    pub fn memory_bytes(&self) -> usize {
        self.arena.len() + size_of_val(self.words.as_slice()) + size_of_val(self.slots.as_slice())
    }

    fn home(&self, hash: u32) -> usize {
        hash as usize & (self.slots.len() - 1)
    }

    fn bytes_of(&self, word: Counted) -> &[u8] {
        &self.arena[word.start..word.start + word.bytes as usize]
    }

    pub fn for_each(&self, mut each: impl FnMut(&[u8], u64)) {
        self.words.iter().for_each(|word| each(self.bytes_of(*word), word.count));
    }

    /// Visits the words with mutable counts, which may be set to 0.
    pub fn counts_mut(&mut self, mut each: impl FnMut(&[u8], &mut u64)) {
        for word in &mut self.words {
            each(&self.arena[word.start..word.start + word.bytes as usize], &mut word.count);
        }
    }

    /// Sorts the words in byte order and drops the slots. Afterwards, words can only be read by index.
    pub fn sorted(mut self) -> Vocabulary {
        let arena = &self.arena;
        let bytes_of = |word: &Counted| &arena[word.start..word.start + word.bytes as usize];
        self.words.sort_unstable_by(|a, b| bytes_of(a).cmp(bytes_of(b)));
        self.slots = Vec::new();
        self
    }

    pub fn len(&self) -> usize {
        self.words.len()
    }

    /// Returns how many words sort before this one. The vocabulary must be sorted.
    pub fn number_before(&self, word: &[u8]) -> usize {
        self.words.partition_point(|known| self.bytes_of(*known) < word)
    }

    pub fn iter(&self, places: std::ops::Range<usize>) -> impl Iterator<Item = (&[u8], u64)> {
        self.words[places].iter().map(|word| (self.bytes_of(*word), word.count))
    }
}

const MULTIPLIER: u64 = 0x9e37_79b9_7f4a_7c15;

/// A multiplication whose halves are folded together.
#[inline(always)]
pub fn fold(state: u64, bytes: u64) -> u64 {
    let product = u128::from(state ^ bytes) * u128::from(MULTIPLIER);
    (product as u64) ^ (product >> 64) as u64
}

pub fn hash(word: &[u8], seed: u64) -> u32 {
    let (eights, rest) = word.as_chunks::<8>();
    let mut state = fold(MULTIPLIER ^ seed, word.len() as u64);
    for eight in eights {
        state = fold(state, u64::from_le_bytes(*eight));
    }
    state = fold(state, load_le(rest) as u64);
    (state ^ (state >> 32)) as u32
}

/// Generates distinct words that collide under seed 0.
#[cfg(test)]
pub fn colliding_word(number: u64) -> Vec<u8> {
    let first = number.wrapping_mul(MULTIPLIER) | 1;
    let state = fold(fold(MULTIPLIER, 17), first);
    [&first.to_le_bytes()[..], &(state ^ 1).to_le_bytes(), b"z"].concat()
}

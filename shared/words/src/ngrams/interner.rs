//! Interns words as dense integer ids, so that n-grams have a fixed size.

use crate::engine::{AHEAD, InstructionSet, Job, Keys, Simd, Vocabulary, bytes, key_of};

#[derive(Debug)]
pub struct Interner {
    /// Maps short words to their id plus one, since 0 means absent.
    short: Keys<[u64; 2]>,
    long: Vocabulary,
    long_numbers: Vec<u32>,
    arena: Vec<u8>,
    /// Where each word ends in the arena.
    ends: Vec<usize>,
}

/// A pending lookup: the key of a short word, or `[0, id + 1]` for a long one.
#[derive(Clone, Copy, Debug)]
pub struct Pending([u64; 2]);

impl Interner {
    pub fn new() -> Interner {
        let (short, long) = (Keys::new(), Vocabulary::new());
        Interner { short, long, long_numbers: Vec::new(), arena: Vec::new(), ends: Vec::new() }
    }

    /// Starts a lookup. Short words are resolved later, in batches, so that their slots can be prefetched.
    #[inline(always)]
    pub fn prepare(&mut self, word: &[u8]) -> Pending {
        Pending(key_of(word).unwrap_or_else(|| [0, u64::from(self.of_long(word)) + 1]))
    }

    /// Returns the id plus one.
    #[inline(always)]
    fn of_short(&mut self, key: [u64; 2]) -> u64 {
        let new = self.ends.len() as u64 + 1;
        let next = self.short.get_or_add(key, new);
        if next == new {
            self.add(bytes(&(u128::from(key[1]) << 64 | u128::from(key[0])).to_le_bytes()));
        }
        next
    }

    fn of_long(&mut self, word: &[u8]) -> u32 {
        let known = self.long.number(word) as usize;
        if known == self.long_numbers.len() {
            let number = self.add(word);
            self.long_numbers.push(number);
        }
        self.long_numbers[known]
    }

    fn add(&mut self, word: &[u8]) -> u32 {
        assert!(self.ends.len() < u32::MAX as usize, "a text has less than four billion different words");
        self.arena.extend_from_slice(word);
        self.ends.push(self.arena.len());
        self.ends.len() as u32 - 1
    }

    /// Resolves pending lookups and appends their ids.
    pub fn resolve(&mut self, words: &[Pending], numbers: &mut Vec<u32>) {
        InstructionSet::best().run(Resolve { words, known: self, numbers });
    }

    /// Returns all words, concatenated.
    pub fn text(&self) -> &[u8] {
        &self.arena
    }

    pub fn len(&self) -> usize {
        self.ends.len()
    }

    #[inline(always)]
    pub fn word(&self, number: u32) -> &[u8] {
        let number = number as usize;
        let start = if number == 0 { 0 } else { self.ends[number - 1] };
        &self.arena[start..self.ends[number]]
    }

    pub fn memory_bytes(&self) -> usize {
        self.short.memory_bytes() + self.long.memory_bytes() + self.arena.len() + size_of_val(&*self.ends)
    }
}

struct Resolve<'a> {
    words: &'a [Pending],
    known: &'a mut Interner,
    numbers: &'a mut Vec<u32>,
}

impl Job for Resolve<'_> {
    type Output = ();

    #[inline(always)]
    fn run<S: Simd>(self, simd: S) {
        let Resolve { words, known, numbers } = self;
        for words in words.chunks(AHEAD) {
            words.iter().for_each(|word| known.short.prefetch(simd, word.0));
            for &Pending(key) in words {
                let next = match key {
                    [0, next] => next,
                    key => known.of_short(key),
                };
                numbers.push(next as u32 - 1);
            }
        }
    }
}

//! Interns words as dense integer ids, so that n-grams have a fixed size.

use crate::codec::load_le;
use crate::engine::{AHEAD, InstructionSet, Job, Keys, Simd, Vocabulary, bytes, ones};
use std::cmp::Ordering;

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

impl Interner {
    pub fn new() -> Interner {
        let (short, long) = (Keys::new(), Vocabulary::new());
        Interner { short, long, long_numbers: Vec::new(), arena: Vec::new(), ends: Vec::new() }
    }

    /// Returns the number that stands for a word without a key: its id plus one.
    pub fn number(&mut self, word: &[u8]) -> u64 {
        u64::from(self.of_long(word)) + 1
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

    /// Appends the ids of the words.
    pub fn resolve(&mut self, words: &[[u64; 2]], numbers: &mut Vec<u32>) {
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
    words: &'a [[u64; 2]],
    known: &'a mut Interner,
    numbers: &'a mut Vec<u32>,
}

impl Job for Resolve<'_> {
    type Output = ();

    #[inline(always)]
    fn run<S: Simd>(self, simd: S) {
        let Resolve { words, known, numbers } = self;
        let start = numbers.len();
        numbers.resize(start + words.len(), 0);
        words.iter().take(AHEAD).for_each(|key| known.short.prefetch(simd, *key));
        for (index, numbers) in numbers[start..].chunks_mut(AHEAD).enumerate() {
            let (words, mut missed) = (&words[index * AHEAD..], 0);
            // First the words in their home slots, without a branch.
            for (at, number) in numbers.iter_mut().enumerate() {
                known.short.prefetch(simd, words[(at + AHEAD).min(words.len() - 1)]);
                *number = (known.short.at_home(words[at]) as u32).wrapping_sub(1);
                missed |= u64::from(*number == u32::MAX) << at;
            }
            for at in ones(missed).map(|at| at as usize) {
                let next = match words[at] {
                    [0, next] => next,
                    key => known.of_short(key),
                };
                numbers[at] = next as u32 - 1;
            }
        }
    }
}

/// The rank in byte order of every word in several interners. With ranks, n-grams can be compared as integers.
#[derive(Debug)]
pub struct Order {
    last: RankTable,
    /// The ranks of non-final words, which are followed by a space. They differ only if words contain control characters.
    inner: Option<RankTable>,
}

#[derive(Debug)]
struct RankTable {
    /// The interner and id of the word at each rank.
    words: Vec<(u32, u32)>,
    /// The rank, by interner and id.
    of: Vec<Vec<u32>>,
}

impl Order {
    pub fn of(lists: &[Interner]) -> Order {
        let has_control = lists.iter().any(|list| list.text().iter().any(|byte| *byte < b' '));
        let with_space = |one: &[u8], other: &[u8]| one.iter().chain(b" ").cmp(other.iter().chain(b" "));
        let inner = has_control.then(|| RankTable::of(lists, b' ', with_space));
        Order { last: RankTable::of(lists, 0, <[u8]>::cmp), inner }
    }

    pub fn len(&self) -> usize {
        self.last.words.len()
    }

    /// Returns one interner's maps from id to rank: for non-final words, and for final ones.
    pub fn ranks(&self, list: usize) -> [&[u32]; 2] {
        [self.inner.as_ref().unwrap_or(&self.last), &self.last].map(|ranks| ranks.of[list].as_slice())
    }

    pub fn word<'a>(&self, lists: &'a [Interner], rank: u32, is_last: bool) -> &'a [u8] {
        let ranks = self.inner.as_ref().filter(|_| !is_last).unwrap_or(&self.last);
        let (list, number) = ranks.words[rank as usize];
        lists[list as usize].word(number)
    }
}

impl RankTable {
    /// `end` is the terminator that is compared when one word is a prefix of another.
    fn of(lists: &[Interner], end: u8, order: fn(&[u8], &[u8]) -> Ordering) -> RankTable {
        let text = |(list, number): (u32, u32)| lists[list as usize].word(number);
        // Few words are longer than this prefix.
        let beginning = |word: (u32, u32)| {
            let text = text(word);
            let prefix = load_le(&text[..text.len().min(16)])
                | u128::from(end).checked_shl(8 * text.len().min(16) as u32).unwrap_or(0);
            (prefix.swap_bytes(), word)
        };
        let all =
            (0..).zip(lists).flat_map(|(list, words)| (0..words.len() as u32).map(move |at| (list, at)));
        let mut sorted: Vec<(u128, (u32, u32))> = all.map(beginning).collect();
        sorted.sort_unstable_by(|a, b| a.0.cmp(&b.0).then_with(|| order(text(a.1), text(b.1))));
        let mut of: Vec<Vec<u32>> = lists.iter().map(|words| vec![0; words.len()]).collect();
        let mut words: Vec<(u32, u32)> = Vec::with_capacity(sorted.len());
        for same in sorted.chunk_by(|a, b| a.0 == b.0 && text(a.1) == text(b.1)) {
            same.iter()
                .for_each(|(_, (list, number))| of[*list as usize][*number as usize] = words.len() as u32);
            words.push(same[0].1);
        }
        RankTable { words, of }
    }
}

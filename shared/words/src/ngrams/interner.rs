//! Interns words as dense integer ids, so that n-grams have a fixed size.

use super::local::PACKED_TEXT;
use crate::codec::load_le;
use crate::engine::{
    INITIAL_FACTOR, InstructionSet, Job, Key as _, Keys, Pool, Simd, Task, Vocabulary, bytes, ones,
};
use std::cmp::Ordering;

/// The entries of the cache. They take half a megabyte.
const CACHE_MAX: usize = 1 << 17;

#[derive(Debug)]
pub struct Interner {
    /// Maps short words to their id plus one, since 0 means absent.
    short: Keys<[u64; 2]>,
    /// The id plus one of the latest word with each hash. `short` spreads frequent words over too many pages of memory.
    cache: Vec<u32>,
    /// The key for each id plus one. Frequent words come early, and thus lie together.
    keys: Vec<[u64; 2]>,
    long: Vocabulary,
    long_numbers: Vec<u32>,
    arena: Vec<u8>,
    /// Where each word ends in the arena.
    ends: Vec<usize>,
}

impl Interner {
    pub fn new() -> Interner {
        let (short, cache, keys, long) = (Keys::new(), vec![0], vec![[0; 2]], Vocabulary::new());
        Interner { short, cache, keys, long, long_numbers: Vec::new(), arena: Vec::new(), ends: Vec::new() }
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
            self.keys.push(key);
            self.add(bytes(&(u128::from(key[1]) << 64 | u128::from(key[0])).to_le_bytes()));
        }
        next
    }

    fn of_long(&mut self, word: &[u8]) -> u32 {
        let known = self.long.number(word) as usize;
        if known == self.long_numbers.len() {
            let number = self.add(word);
            self.keys.push([0, u64::from(number) + 1]);
            self.long_numbers.push(number);
        }
        self.long_numbers[known]
    }

    fn add(&mut self, word: &[u8]) -> u32 {
        assert!(self.ends.len() < PACKED_TEXT as usize, "a text has less than four billion different words");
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

    /// A list of different words, which takes no more.
    pub fn of_list<'a>(words: impl Iterator<Item = &'a [u8]>) -> Interner {
        let mut list = Interner::new();
        words.for_each(|word| _ = list.add(word));
        list
    }

    /// A word with all that follow it, and its own length.
    #[inline(always)]
    pub fn text_from(&self, number: u32) -> (&[u8], usize) {
        let length = self.word(number).len();
        (&self.arena[self.ends[number as usize] - length..], length)
    }

    pub fn memory_bytes(&self) -> usize {
        let lists = size_of_val(&*self.cache) + size_of_val(&*self.keys) + size_of_val(&*self.ends);
        self.short.memory_bytes() + self.long.memory_bytes() + self.arena.len() + lists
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
        if known.cache.len() < CACHE_MAX.min(4 * known.len()) {
            known.cache = vec![0; CACHE_MAX.min((8 * known.len()).next_power_of_two())];
        }
        let last = known.cache.len() - 1;
        let home =
            |key: &[u64; 2]| (key.hash(INITIAL_FACTOR) >> (u64::BITS - CACHE_MAX.ilog2())) as usize & last;
        // Each step has its own loop without a branch, so that its cache misses overlap.
        for (words, numbers) in words.chunks(64).zip(numbers[start..].chunks_mut(64)) {
            let (cache, keys, mut missed) = (&known.cache[..=last], &known.keys[..], 0);
            for (number, key) in numbers.iter_mut().zip(words) {
                *number = cache[home(key)];
                simd.prefetch(keys, *number as usize);
            }
            for (number, key) in numbers.iter_mut().zip(words).rev() {
                missed = missed << 1 | u64::from(!keys[*number as usize].is(*key));
                *number = number.wrapping_sub(1);
            }
            ones(missed).for_each(|at| known.short.prefetch(simd, words[at as usize]));
            for at in ones(missed).map(|at| at as usize) {
                let next = match words[at] {
                    [0, next] => next,
                    key => known.of_short(key),
                };
                (known.cache[home(&words[at])], numbers[at]) = (next as u32, next as u32 - 1);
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
        Order::with(lists, &sort)
    }

    /// Sorts in about one task per interner.
    pub fn on_pool(lists: &[Interner], pool: Pool<'_>) -> Order {
        Order::with(lists, &|words, tie| pool(sorting_tasks(words, tie, lists.len())))
    }

    fn with(lists: &[Interner], sort: Sort<'_>) -> Order {
        let has_control = lists.iter().any(|list| list.text().iter().any(|byte| *byte < b' '));
        let with_space = |one: &[u8], other: &[u8]| one.iter().chain(b" ").cmp(other.iter().chain(b" "));
        let inner = has_control.then(|| RankTable::of(lists, b' ', with_space, sort));
        Order { last: RankTable::of(lists, 0, <[u8]>::cmp, sort), inner }
    }

    pub fn len(&self) -> usize {
        self.last.words.len()
    }

    pub fn has_inner_ranks(&self) -> bool {
        self.inner.is_some()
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

/// A word's first 16 bytes, its length up to 17, and its interner and id.
type Unranked = (u128, u8, (u32, u32));
type Compare<'a> = &'a (dyn Fn(&Unranked, &Unranked) -> Ordering + Sync);
type Sort<'a> = &'a dyn Fn(&mut [Unranked], Compare<'_>);

/// `tie` compares words with the same first bytes.
#[inline(always)]
fn compare(one: &Unranked, other: &Unranked, tie: Compare<'_>) -> Ordering {
    if one.0 == other.0 { tie(one, other) } else { one.0.cmp(&other.0) }
}

fn sort(words: &mut [Unranked], tie: Compare<'_>) {
    words.sort_unstable_by(|one, other| compare(one, other, tie));
}

/// Splits the words into ranges, and returns a task that sorts each.
fn sorting_tasks<'a>(words: &'a mut [Unranked], tie: Compare<'a>, tasks: usize) -> Vec<Task<'a>> {
    if tasks < 2 || words.len() < 2 {
        return vec![Box::new(move || sort(words, tie))];
    }
    let (low, _, high) = words.select_nth_unstable_by(words.len() / 2, |one, other| compare(one, other, tie));
    [low, high].into_iter().flat_map(|half| sorting_tasks(half, tie, tasks / 2)).collect()
}

impl RankTable {
    /// `end` is the terminator that is compared when one word is a prefix of another.
    fn of(lists: &[Interner], end: u8, order: fn(&[u8], &[u8]) -> Ordering, sort: Sort<'_>) -> RankTable {
        let text = |(list, number): (u32, u32)| lists[list as usize].word(number);
        let unranked = |word: (u32, u32)| {
            let text = text(word);
            let prefix = load_le(&text[..text.len().min(16)])
                | u128::from(end).checked_shl(8 * text.len().min(16) as u32).unwrap_or(0);
            (prefix.swap_bytes(), text.len().min(17) as u8, word)
        };
        let tie = |a: &Unranked, b: &Unranked| {
            if a.1 == b.1 && a.1 <= 16 { Ordering::Equal } else { order(text(a.2), text(b.2)) }
        };
        let mut sorted = Vec::with_capacity(lists.iter().map(Interner::len).sum());
        for (list, words) in (0..).zip(lists) {
            sorted.extend((0..words.len() as u32).map(|at| unranked((list, at))));
        }
        sort(&mut sorted, &tie);
        let mut of: Vec<Vec<u32>> = lists.iter().map(|words| vec![0; words.len()]).collect();
        let mut words: Vec<(u32, u32)> = Vec::with_capacity(sorted.len());
        for same in sorted.chunk_by(|a, b| compare(a, b, &tie).is_eq()) {
            same.iter()
                .for_each(|(.., (list, number))| of[*list as usize][*number as usize] = words.len() as u32);
            words.push(same[0].2);
        }
        RankTable { words, of }
    }
}

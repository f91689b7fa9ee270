//! Numbers that are in the order of the words: then sequences can be compared as numbers, too.

use super::interner::Interner;
use std::cmp::Ordering;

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
    fn of(lists: &[Interner], end: u8, order: impl Fn(&[u8], &[u8]) -> Ordering) -> RankTable {
        let text = |(list, number): (u32, u32)| lists[list as usize].word(number);
        // Most words differ in their first letters.
        let beginning = |word: (u32, u32)| {
            let text = text(word);
            let mut first = [0; 8];
            first.iter_mut().zip(text).for_each(|(to, byte)| *to = *byte);
            if let Some(behind) = first.get_mut(text.len()) {
                *behind = end;
            }
            (u64::from_be_bytes(first), word)
        };
        let all =
            (0..).zip(lists).flat_map(|(list, words)| (0..words.len() as u32).map(move |at| (list, at)));
        let mut sorted: Vec<(u64, (u32, u32))> = all.map(beginning).collect();
        sorted.sort_unstable_by(|a, b| a.0.cmp(&b.0).then_with(|| order(text(a.1), text(b.1))));
        let mut of: Vec<Vec<u32>> = lists.iter().map(|words| vec![0; words.len()]).collect();
        let mut words: Vec<(u32, u32)> = Vec::with_capacity(sorted.len());
        for (_, word) in sorted {
            if words.last().is_none_or(|last| text(*last) != text(word)) {
                words.push(word);
            }
            of[word.0 as usize][word.1 as usize] = words.len() as u32 - 1;
        }
        RankTable { words, of }
    }
}

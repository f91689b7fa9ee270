//! Chinese and Japanese word segmentation: finds the cheapest way to split a run into dictionary words, by dynamic
//! programming. Frequent words cost less.
//!
//! The dictionary, its costs and the Katakana rule are ICU's (`CjkBreakEngine` in `dictbe.cpp`, ICU 78), so the
//! results match those of browsers and most other programs.

use super::bigrams::Bigrams;
use icu_collections::char16trie::{Char16TrieIterator, TrieResult};
use icu_provider::prelude::*;
use icu_segmenter::provider::{Baked, SegmenterDictionaryAutoV1};
use std::borrow::Cow;
use std::sync::atomic::{AtomicU64, Ordering};

const DICTIONARY: &DataMarkerAttributes = DataMarkerAttributes::from_str_or_panic("cjdict");

/// No word of the dictionary is longer.
const WORD_LETTERS_MAX: usize = 20;
/// The cost of a character that is not in the dictionary.
const UNKNOWN_COST: u32 = 255;
/// The cost of a Katakana run, by length. Such runs spell loanwords, which the dictionary may lack.
const KATAKANA_COSTS: [u32; 9] = [8192, 984, 408, 240, 204, 252, 300, 372, 480];
/// Longer runs are several words.
const KATAKANA_LETTERS_MAX: usize = 19;

type Trie = Char16TrieIterator<'static>;

pub struct Ideographs {
    dictionary: Trie,
    /// The trie state after each of the [`LETTERS`]. The root has the most branches, so this saves the slowest step.
    beginnings: Vec<Beginning>,
    /// A direct-mapped cache. Each slot packs two characters and their [`Pair`].
    pairs: Vec<AtomicU64>,
    bigrams: Bigrams,
}

#[derive(Clone)]
struct Beginning {
    /// The cost of the character as a word by itself.
    cost: u32,
    words: Trie,
}

/// The result of looking up a two-character prefix. Most prefixes recur often, and few lead to longer words.
enum Pair {
    More,
    Nothing,
    /// A word with this cost, and no longer ones.
    Word(u32),
}

const PAIRS_LOG2: u32 = 16;

/// Kana and nearly all modern ideographs.
const LETTERS: std::ops::RangeInclusive<char> = '\u{3040}'..='\u{9fff}';

/// A position in a run, with the cheapest path to it.
#[derive(Clone, Copy)]
struct Position {
    /// The character at this position, and its byte offset.
    letter: char,
    start: usize,
    cost: u32,
    /// The start of the preceding word and the end of the following one.
    from: usize,
    to: usize,
}

/// Most runs fit in a stack array of this size.
const INLINE_POSITIONS: usize = 24;

impl Ideographs {
    pub fn new() -> Ideographs {
        let request = DataRequest {
            id: DataIdentifierBorrowed::for_marker_attributes(DICTIONARY),
            ..Default::default()
        };
        let loaded: Result<DataResponse<SegmenterDictionaryAutoV1>, DataError> = Baked.load(request);
        let data = loaded.ok().and_then(|response| response.payload.get_static());
        let trie = &data.expect("it is compiled in").trie_data;
        let (dictionary, bigrams) = (Trie::new(trie), Bigrams::new(&trie.to_vec()));
        let beginnings = LETTERS.map(|letter| Beginning::new(&dictionary, letter)).collect();
        let pairs = (0..1 << PAIRS_LOG2).map(|_| AtomicU64::new(0)).collect();
        Ideographs { dictionary, beginnings, pairs, bigrams }
    }

    /// Whether there is a word boundary between two plain ideographs or kana, whatever the context.
    pub fn breaks_between(&self, before: char, after: char) -> bool {
        let (Ok(one), Ok(other)) = (u16::try_from(before as u32), u16::try_from(after as u32)) else {
            return false;
        };
        !(self.bigrams.has(one, other) || is_katakana(before) && is_katakana(after))
    }

    /// Calls `word` with each word of a run of ideographs and kana.
    pub fn split<'a>(&self, run: &'a str, word: &mut impl FnMut(&'a str)) {
        let end = Position { letter: ' ', start: run.len(), cost: u32::MAX, from: 0, to: 0 };
        let (mut few, mut many) = ([end; INLINE_POSITIONS], Vec::new());
        let letters = run.chars().count();
        let positions = match few.get_mut(..=letters) {
            Some(positions) => positions,
            None => {
                many.resize(letters + 1, end);
                &mut many
            }
        };
        for (place, (start, letter)) in positions.iter_mut().zip(run.char_indices()) {
            (place.letter, place.start) = (letter, start);
        }
        positions[0].cost = 0;
        let mut after_katakana = false;
        for from in 0..letters {
            self.extend_paths(&mut positions[from..], from, after_katakana);
            after_katakana = is_katakana(positions[from].letter);
        }
        let mut at = letters;
        while at > 0 {
            let from = positions[at].from;
            positions[from].to = at;
            at = from;
        }
        while at < letters {
            let to = positions[at].to;
            word(&run[positions[at].start..positions[to].start]);
            at = to;
        }
    }

    /// Extends the best path with every word that can start at the slice's first position, whose index in the run is
    /// `from`.
    fn extend_paths(&self, positions: &mut [Position], from: usize, after_katakana: bool) {
        let Position { letter: first, cost, .. } = positions[0];
        positions[1].reach(from, cost + self.beginning(first).cost);
        if positions.len() > 2 {
            match self.pair(first, positions[1].letter) {
                Pair::More => self.take_longer(positions, from),
                Pair::Nothing => {}
                Pair::Word(more) => positions[2].reach(from, cost + more),
            }
        }
        if is_katakana(first) && !after_katakana {
            let letters = positions[..positions.len() - 1].iter();
            let letters = letters.take_while(|place| is_katakana(place.letter)).count();
            if letters <= KATAKANA_LETTERS_MAX {
                positions[letters].reach(from, cost + KATAKANA_COSTS[letters.min(KATAKANA_COSTS.len() - 1)]);
            }
        }
    }

    fn take_longer(&self, positions: &mut [Position], from: usize) {
        let Position { letter: first, cost, .. } = positions[0];
        let mut words = self.beginning(first).words.clone();
        for length in 2..positions.len().min(WORD_LETTERS_MAX + 1) {
            let result = words.next(positions[length - 1].letter);
            if let TrieResult::FinalValue(more) | TrieResult::Intermediate(more) = result {
                positions[length].reach(from, cost + more.unsigned_abs());
            }
            if matches!(result, TrieResult::FinalValue(_) | TrieResult::NoMatch) {
                break;
            }
        }
    }

    fn beginning(&self, letter: char) -> Cow<'_, Beginning> {
        let known = (letter as usize).checked_sub(*LETTERS.start() as usize);
        match known.and_then(|at| self.beginnings.get(at)) {
            Some(known) => Cow::Borrowed(known),
            None => Cow::Owned(Beginning::new(&self.dictionary, letter)),
        }
    }

    fn pair(&self, first: char, second: char) -> Pair {
        let (Ok(one), Ok(other)) = (u16::try_from(first as u32), u16::try_from(second as u32)) else {
            return Pair::More;
        };
        let letters = u32::from(one) << 16 | u32::from(other);
        let place = &self.pairs[(letters.wrapping_mul(0x9e37_79b9) >> (32 - PAIRS_LOG2)) as usize];
        let known = place.load(Ordering::Relaxed);
        if (known >> 32) as u32 == letters {
            return Pair::from_bits(known as u32);
        }
        let pair = match self.beginning(first).words.clone().next(second) {
            TrieResult::NoMatch => Pair::Nothing,
            TrieResult::FinalValue(cost) => Pair::Word(cost.unsigned_abs()),
            TrieResult::NoValue | TrieResult::Intermediate(_) => Pair::More,
        };
        place.store(u64::from(letters) << 32 | u64::from(pair.to_bits()), Ordering::Relaxed);
        pair
    }
}

impl Beginning {
    fn new(dictionary: &Trie, letter: char) -> Beginning {
        let mut words = dictionary.clone();
        let cost = match words.next(letter) {
            TrieResult::FinalValue(cost) | TrieResult::Intermediate(cost) => cost.unsigned_abs(),
            TrieResult::NoValue | TrieResult::NoMatch => UNKNOWN_COST,
        };
        Beginning { cost, words }
    }
}

impl Pair {
    fn from_bits(bits: u32) -> Pair {
        match bits {
            0 => Pair::More,
            1 => Pair::Nothing,
            more => Pair::Word(more - 2),
        }
    }

    fn to_bits(&self) -> u32 {
        match self {
            Pair::More => 0,
            Pair::Nothing => 1,
            Pair::Word(cost) => cost + 2,
        }
    }
}

impl Position {
    fn reach(&mut self, from: usize, cost: u32) {
        if cost < self.cost {
            (self.cost, self.from) = (cost, from);
        }
    }
}

const fn is_katakana(letter: char) -> bool {
    matches!(letter, '\u{30a1}'..='\u{30fa}' | '\u{30fc}'..='\u{30fe}' | '\u{ff66}'..='\u{ff9f}')
}

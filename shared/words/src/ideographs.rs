//! Chinese and Japanese word segmentation: finds the cheapest way to split a run into dictionary words, by dynamic
//! programming. Frequent words cost less.
//!
//! The dictionary, its costs and the Katakana rule are ICU's (`CjkBreakEngine` in `dictbe.cpp`, ICU 78), so the
//! results match those of browsers and most other programs.

mod bigrams;
mod dictionary;
mod icu_trie;

pub use bigrams::Bigrams;
use dictionary::{Dictionary, Prefix};

/// No word of the dictionary is longer.
const WORD_LETTERS_MAX: usize = 20;
/// The cost of a character that is not in the dictionary.
const UNKNOWN_COST: u32 = 255;
/// The cost of a Katakana run, by length. Such runs spell loanwords, which the dictionary may lack.
const KATAKANA_COSTS: [u32; 9] = [8192, 984, 408, 240, 204, 252, 300, 372, 480];
/// Longer runs are several words.
const KATAKANA_LETTERS_MAX: usize = 19;

pub struct Ideographs {
    dictionary: Dictionary,
    pub bigrams: Bigrams,
}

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
const INLINE_POSITIONS: usize = 16;

impl Ideographs {
    pub fn new(trie: &[u16]) -> Ideographs {
        let (dictionary, bigrams) = Dictionary::load(trie);
        Ideographs { dictionary, bigrams }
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
        let mut prefix = self.dictionary.prefix(first);
        positions[1].reach(from, cost + prefix.and_then(Prefix::cost).unwrap_or(UNKNOWN_COST));
        for length in 2..positions.len().min(WORD_LETTERS_MAX + 1) {
            prefix = prefix.and_then(|prefix| prefix.followed_by(positions[length - 1].letter));
            let Some(prefix) = prefix else { break };
            positions[length].reach(from, prefix.cost().map_or(u32::MAX, |more| cost + more));
        }
        if is_katakana(first) && !after_katakana {
            let letters = positions[..positions.len() - 1].iter();
            let letters = letters.take_while(|place| is_katakana(place.letter)).count();
            if letters <= KATAKANA_LETTERS_MAX {
                positions[letters].reach(from, cost + KATAKANA_COSTS[letters.min(KATAKANA_COSTS.len() - 1)]);
            }
        }
    }
}

impl Position {
    fn reach(&mut self, from: usize, cost: u32) {
        self.from = std::hint::select_unpredictable(cost < self.cost, from, self.from);
        self.cost = self.cost.min(cost);
    }
}

const fn is_katakana(letter: char) -> bool {
    matches!(letter, '\u{30a1}'..='\u{30fa}' | '\u{30fc}'..='\u{30fe}' | '\u{ff66}'..='\u{ff9f}')
}

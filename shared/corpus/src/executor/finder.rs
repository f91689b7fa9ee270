//! Looks for some words or phrases in each text, and counts all of them.

use super::counting::Counts;
use super::units::{Units, hash_of_phrase};
use crate::tasks::{Frequencies, Pick, Terms};
use base::RECORD_BOUNDARY;
use rows::{ROW_END, Texts};
use std::sync::OnceLock;
use words::{Mode, Tokenizer, WordCounts, WordMap};

/// A word that marks the end of each row among the hashes of their words. Rows that have it themselves are read one by one.
const MARK: &[u8] = b"zqxjkvwq\n";

/// The hashes of so many rows stay in the cache.
const HASHED_ROWS: usize = 256;

type Take<'a> = &'a mut dyn FnMut(Frequencies<'_>);

/// Some rows as one text.
#[derive(Default)]
pub struct Joined {
    pub text: Vec<u8>,
    /// Where each row begins.
    pub starts: Vec<usize>,
}

impl Joined {
    /// `after` follows the end of each row.
    pub fn fill(&mut self, texts: &Texts<'_>, picks: &[Pick], after: &[u8]) {
        self.text.clear();
        self.starts.clear();
        for pick in picks {
            self.starts.push(self.text.len());
            self.text.extend_from_slice(texts.row(pick.position as usize));
            self.text.extend_from_slice(ROW_END);
            self.text.extend_from_slice(after);
        }
    }
}

/// An index of the words that a task looks for. Each different word has a *number*, from 1.
pub struct Wanted {
    mode: Mode,
    length: u8,
    numbers: WordMap,
    /// By number: where the terms of that word begin in `terms`. One more entry marks the end of the last.
    starts: Vec<u32>,
    terms: Vec<u32>,
    /// The numbers by the hashes of the words, which is faster. It is `None` if a word has no hash of its own.
    hashed: OnceLock<Option<Hashed>>,
}

impl Wanted {
    pub fn new(mode: Mode, length: u8, words: &Terms) -> Wanted {
        let mut numbers = WordMap::default();
        let mut numbered = Vec::with_capacity(words.len());
        for (word, term) in words.iter() {
            let mut number = numbers.count(word);
            if number == 0 {
                number = numbers.len() as u64 + 1;
                numbers.add(word, number);
            }
            numbered.push((number as u32, term));
        }
        numbered.sort_unstable();

        // The number 0 stands for all other words, which have no terms.
        let mut starts = vec![0, 0];
        for of_word in numbered.chunk_by(|one, next| one.0 == next.0) {
            starts.push(starts[starts.len() - 1] + of_word.len() as u32);
        }
        let terms = numbered.into_iter().map(|(_, term)| term).collect();
        Wanted { mode, length, numbers, starts, terms, hashed: OnceLock::new() }
    }

    /// The number of a word, or 0 if it is not wanted.
    #[inline]
    pub fn number(&self, word: &[u8]) -> u32 {
        self.numbers.count(word) as u32
    }

    fn hashed(&self) -> Option<&Hashed> {
        self.hashed.get_or_init(|| Hashed::of(self)).as_ref()
    }

    #[inline]
    fn terms_of(&self, number: usize) -> &[u32] {
        &self.terms[self.starts[number] as usize..self.starts[number + 1] as usize]
    }
}

/// A table with open addressing. The number 0 is a free slot.
struct Hashed {
    slots: Vec<(u64, u32)>,
    mark: u64,
}

impl Hashed {
    /// Few words that are not wanted should meet a slot that is in use.
    const SLOTS_MIN: usize = 2048;

    fn of(wanted: &Wanted) -> Option<Hashed> {
        let tokenizer = &mut Tokenizer::new(wanted.mode);
        let [mark] = tokenizer.hashes(MARK)[..] else { return None };
        let mut entries = vec![(mark, u32::MAX)];
        let mut are_whole = true;
        wanted.numbers.for_each(|unit, number| {
            let mut words: Vec<Vec<u8>> = Vec::new();
            tokenizer.for_each(unit, |word| words.push(word.to_vec()));
            are_whole &= words.len() == usize::from(wanted.length) && words.join(&b' ') == unit;
            entries.push((hash_of_phrase(&tokenizer.hashes(unit)), number as u32));
        });

        let slots = vec![(0, 0); (4 * entries.len()).max(Hashed::SLOTS_MIN).next_power_of_two()];
        let mut table = Hashed { slots, mark };
        for (hash, number) in entries {
            let at = table.slot_of(hash);
            are_whole &= table.slots[at].1 == 0;
            table.slots[at] = (hash, number);
        }
        are_whole.then_some(table)
    }

    /// The slot that has this hash, or else a free one.
    #[inline]
    fn slot_of(&self, hash: u64) -> usize {
        let last = self.slots.len() - 1;
        let mut at = hash as usize & last;
        while self.slots[at].1 != 0 && self.slots[at].0 != hash {
            at = (at + 1) & last;
        }
        at
    }

    /// Lists the positions of the hashes whose slots are in use. Whether a word is wanted cannot be predicted, so this has no branch for it.
    fn find_candidates(&self, hashes: &[u64], candidates: &mut Vec<u32>) {
        let last = self.slots.len() - 1;
        let mut found = 0;
        candidates.resize(hashes.len(), 0);
        for (hash, position) in hashes.iter().zip(0..) {
            candidates[found] = position;
            found += usize::from(self.slots[*hash as usize & last].1 != 0);
        }
        candidates.truncate(found);
    }

    /// Turns the hashes of words into those of phrases. The marks stay.
    fn phrases_of(&self, words: &[u64], length: usize) -> Vec<u64> {
        let mut phrases = Vec::with_capacity(words.len());
        for row in words.split_inclusive(|hash| *hash == self.mark) {
            phrases.extend(row[..row.len() - 1].windows(length).map(hash_of_phrase));
            phrases.push(self.mark);
        }
        phrases
    }
}

/// The figures of the text that is being read.
struct Hits {
    words: u64,
    /// By term.
    times: Vec<u64>,
    /// Its first `found` entries are the terms that the text has. It has one entry to spare.
    hits: Vec<(u32, u64)>,
    found: usize,
}

impl Hits {
    /// Whether the text has had the term cannot be predicted either.
    #[inline]
    fn add(&mut self, terms: &[u32], times: u64) {
        for term in terms {
            let known = &mut self.times[*term as usize];
            self.hits[self.found].0 = *term;
            self.found += usize::from(*known == 0);
            *known += times;
        }
    }
}

/// Reads one text after another, on one thread.
pub struct Finder {
    units: Units,
    joined: Joined,
    candidates: Vec<u32>,
    text: Hits,
}

impl Finder {
    pub fn new(wanted: &Wanted) -> Finder {
        let terms = wanted.terms.iter().max().map_or(0, |last| *last as usize + 1);
        Finder {
            units: Units::new(wanted.mode, wanted.length),
            joined: Joined::default(),
            candidates: Vec::new(),
            text: Hits { words: 0, times: vec![0; terms], hits: vec![(0, 0); terms + 1], found: 0 },
        }
    }

    /// Adds the words or phrases that begin in `own`.
    pub fn add_text(&mut self, wanted: &Wanted, own: &[u8], following: &[u8]) {
        let Finder { units, candidates, text, .. } = self;
        let Some(table) = wanted.hashed() else {
            return units.for_each(own, following, |unit| {
                text.words += 1;
                text.add(wanted.terms_of(wanted.numbers.count(unit) as usize), 1);
            });
        };

        let hashes = units.hashes(own, following);
        text.words += hashes.len() as u64;
        table.find_candidates(&hashes, candidates);
        for hash in candidates.iter().map(|at| hashes[*at as usize]).filter(|hash| *hash != table.mark) {
            text.add(wanted.terms_of(table.slots[table.slot_of(hash)].1 as usize), 1);
        }
    }

    /// Adds a text of `total` words that has been counted.
    pub fn add_counts(&mut self, wanted: &Wanted, total: u64, counts: &Counts) {
        self.text.words += total;
        counts
            .look_up(&wanted.numbers, |number, times| self.text.add(wanted.terms_of(number as usize), times));
    }

    /// Adds a text of `total` words, given the number of each wanted one.
    #[inline]
    pub fn add_numbers(&mut self, wanted: &Wanted, total: u64, numbers: &[u32]) {
        self.text.words += total;
        numbers.iter().for_each(|number| self.text.add(wanted.terms_of(*number as usize), 1));
    }

    /// Passes on what has been added, and begins another text. Returns the number of its words.
    #[inline]
    pub fn end(&mut self, pick: Pick, take: &mut (impl FnMut(Frequencies<'_>) + ?Sized)) -> u64 {
        let text = &mut self.text;
        let hits = &mut text.hits[..std::mem::take(&mut text.found)];
        for (term, times) in hits.iter_mut() {
            *times = std::mem::take(&mut text.times[*term as usize]);
        }
        let words = std::mem::take(&mut text.words);
        take(Frequencies { pick, words, hits });
        words
    }

    /// Reads rows as a search does.
    pub fn search_rows(&mut self, wanted: &Wanted, texts: &Texts<'_>, picks: &[Pick], take: Take<'_>) {
        for picks in picks.chunks(HASHED_ROWS) {
            if self.search_hashes(wanted, texts, picks, take) {
                continue;
            }
            for pick in picks {
                self.add_text(wanted, texts.row(pick.position as usize), b"");
                self.end(*pick, take);
            }
        }
    }

    /// Returns false, and takes no row, if hashes cannot tell the words, the rows or their records apart.
    fn search_hashes(&mut self, wanted: &Wanted, texts: &Texts<'_>, picks: &[Pick], take: Take<'_>) -> bool {
        let Some(table) = wanted.hashed() else { return false };
        self.joined.fill(texts, picks, MARK);
        let mut hashes = self.units.tokenizer.hashes(&self.joined.text);
        if hashes.iter().filter(|hash| **hash == table.mark).count() != picks.len() {
            return false;
        }
        if wanted.length > 1 {
            if self.joined.text.iter().filter(|byte| **byte == RECORD_BOUNDARY).count() != picks.len() {
                return false;
            }
            hashes = table.phrases_of(&hashes, wanted.length.into());
        }

        let mut candidates = std::mem::take(&mut self.candidates);
        table.find_candidates(&hashes, &mut candidates);
        let mut picks = picks.iter();
        let mut first = 0;
        for position in &candidates {
            let hash = hashes[*position as usize];
            if hash != table.mark {
                self.text.add(wanted.terms_of(table.slots[table.slot_of(hash)].1 as usize), 1);
            } else if let Some(pick) = picks.next() {
                self.text.words = (position - std::mem::replace(&mut first, position + 1)).into();
                self.end(*pick, take);
            }
        }
        self.candidates = candidates;
        true
    }

    /// Reads rows as a count does, which rejoins hyphenated words outside phrases.
    pub fn count_rows(&mut self, wanted: &Wanted, texts: &Texts<'_>, picks: &[Pick], take: Take<'_>) {
        let is_rejoined =
            |pick: &Pick| wanted.length == 1 && texts.hyphenated.binary_search(&pick.position).is_ok();
        let (hyphenated, plain): (Vec<Pick>, Vec<Pick>) = picks.iter().copied().partition(is_rejoined);
        self.search_rows(wanted, texts, &plain, take);

        for pick in hyphenated {
            let counts = Counts::Hashed(WordCounts::of_text(wanted.mode, texts.row(pick.position as usize)));
            self.add_counts(wanted, counts.total(), &counts);
            self.end(pick, take);
        }
    }
}

//! Looks for some words in each row, and counts all its words.

use super::Pick;
use super::task::Wanted;
use rows::{ROW_END, Texts};
use words::{Mode, Tokenizer, WordCounts, WordMap};

/// A word that marks the end of each row among the hashes of their words. Rows that have it themselves are read word by word.
const MARK: &[u8] = b"zqxjkvwq\n";

/// The hashes of so many rows stay in the cache.
const STRETCH_ROWS: usize = 256;

/// Some rows as one text.
#[derive(Default)]
pub struct Stretch {
    pub text: Vec<u8>,
    /// Of each row.
    pub starts: Vec<usize>,
}

impl Stretch {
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

/// Takes a row, its number of words, and the hits of each term that it has.
type TakeRow<'a> = &'a mut dyn FnMut(Pick, u32, &[(u32, u32)]);

pub struct WordFinder {
    mode: Mode,
    tokenizer: Tokenizer,
    /// The number of each word's list in `terms`, from 1.
    numbers: WordMap,
    terms: Vec<Vec<u32>>,
    /// The same by the hashes of the words, which is faster. `None` if a word has no hash of its own.
    hashed: Option<Hashed>,
    stretch: Stretch,
    row: RowHits,
}

/// A table with open addressing. The number 0 is a free slot.
struct Hashed {
    slots: Vec<(u64, u32)>,
    mark: u64,
    /// The positions of the hashes whose slots are in use.
    candidates: Vec<u32>,
}

impl Hashed {
    /// Few words that are not wanted should meet a slot that is in use.
    const SLOTS_MIN: usize = 2048;

    fn of(tokenizer: &mut Tokenizer, numbers: &WordMap) -> Option<Hashed> {
        let [mark] = tokenizer.hashes(MARK)[..] else { return None };
        let mut words = vec![(mark, u32::MAX)];
        let mut are_whole = true;
        numbers.for_each(|word, number| {
            let mut tokens = 0;
            tokenizer.for_each(word, |token| tokens += if token == word { 1 } else { 2 });
            are_whole &= tokens == 1;
            words.extend(tokenizer.hashes(word).first().map(|hash| (*hash, number as u32)));
        });

        let mut table = Hashed {
            slots: vec![(0, 0); (4 * words.len()).max(Hashed::SLOTS_MIN).next_power_of_two()],
            mark,
            candidates: Vec::new(),
        };
        for (hash, number) in words {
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

    /// Whether a word is wanted cannot be predicted, so this has no branch for it.
    fn find_candidates(&mut self, hashes: &[u64]) {
        let last = self.slots.len() - 1;
        let mut found = 0;
        self.candidates.resize(hashes.len(), 0);
        for (hash, position) in hashes.iter().zip(0..) {
            self.candidates[found] = position;
            found += usize::from(self.slots[*hash as usize & last].1 != 0);
        }
        self.candidates.truncate(found);
    }
}

struct RowHits {
    words: u32,
    /// By term.
    times: Vec<u32>,
    /// Its first `found` entries are the terms that the row has. It has one entry to spare.
    hits: Vec<(u32, u32)>,
    found: usize,
}

impl RowHits {
    /// Whether the row has had the term cannot be predicted either.
    #[inline]
    fn add(&mut self, terms: &[u32], times: u32) {
        for term in terms {
            let known = &mut self.times[*term as usize];
            self.hits[self.found].0 = *term;
            self.found += usize::from(*known == 0);
            *known += times;
        }
    }

    fn end(&mut self, pick: Pick, take: TakeRow<'_>) {
        let hits = &mut self.hits[..std::mem::take(&mut self.found)];
        for (term, times) in hits.iter_mut() {
            *times = std::mem::take(&mut self.times[*term as usize]);
        }
        take(pick, std::mem::take(&mut self.words), hits);
    }
}

impl WordFinder {
    pub fn new(mode: Mode, wanted: &[Wanted]) -> WordFinder {
        let mut numbers = WordMap::default();
        let mut terms = vec![Vec::new()];
        for (word, term) in wanted.iter().filter(|(word, _)| !word.is_empty()) {
            if numbers.count(word) == 0 {
                numbers.add(word, terms.len() as u64);
                terms.push(Vec::new());
            }
            terms[numbers.count(word) as usize].push(*term);
        }

        let mut tokenizer = Tokenizer::new(mode);
        let hashed = Hashed::of(&mut tokenizer, &numbers);
        let number = wanted.iter().map(|(_, term)| *term as usize + 1).max().unwrap_or(0);
        let row = RowHits { words: 0, times: vec![0; number], hits: vec![(0, 0); number + 1], found: 0 };
        WordFinder { mode, tokenizer, numbers, terms, hashed, stretch: Stretch::default(), row }
    }

    /// Reads the rows as a search does.
    pub fn search(&mut self, texts: &Texts<'_>, picks: &[Pick], take: TakeRow<'_>) {
        for picks in picks.chunks(STRETCH_ROWS) {
            if self.search_hashes(texts, picks, take) {
                continue;
            }
            let WordFinder { tokenizer, numbers, terms, row, .. } = self;
            for pick in picks {
                tokenizer.for_each(texts.row(pick.position as usize), |word| {
                    row.words += 1;
                    row.add(&terms[numbers.count(word) as usize], 1);
                });
                row.end(*pick, take);
            }
        }
    }

    /// Returns false, and takes no row, if hashes cannot tell the words or the rows apart.
    fn search_hashes(&mut self, texts: &Texts<'_>, picks: &[Pick], take: TakeRow<'_>) -> bool {
        let Some(table) = &mut self.hashed else { return false };
        self.stretch.fill(texts, picks, MARK);
        let hashes = self.tokenizer.hashes(&self.stretch.text);
        if hashes.iter().filter(|hash| **hash == table.mark).count() != picks.len() {
            return false;
        }

        table.find_candidates(&hashes);
        let mut picks = picks.iter();
        let mut first = 0;
        for position in &table.candidates {
            let hash = hashes[*position as usize];
            if hash != table.mark {
                self.row.add(&self.terms[table.slots[table.slot_of(hash)].1 as usize], 1);
            } else if let Some(pick) = picks.next() {
                self.row.words = position - std::mem::replace(&mut first, position + 1);
                self.row.end(*pick, take);
            }
        }
        true
    }

    /// Reads them as a count does, which rejoins hyphenated words.
    pub fn count(&mut self, texts: &Texts<'_>, picks: &[Pick], take: TakeRow<'_>) {
        let is_hyphenated = |pick: &Pick| texts.hyphenated.binary_search(&pick.position).is_ok();
        let (hyphenated, plain): (Vec<Pick>, Vec<Pick>) = picks.iter().copied().partition(is_hyphenated);
        self.search(texts, &plain, take);

        for pick in hyphenated {
            WordCounts::of_text(self.mode, texts.row(pick.position as usize)).for_each(|word, times| {
                self.row.words += times as u32;
                self.row.add(&self.terms[self.numbers.count(word) as usize], times as u32);
            });
            self.row.end(pick, take);
        }
    }
}

//! Finds wanted words and phrases among the ids of a row.

use super::matching_ids;
use crate::executor::finder::Wanted;
use crate::storage::row_tables::{JoinedRun, RUN_BREAK, RunId};
use crate::tasks::Terms;
use search::Query;
use words::Lexicon;

/// Searching a run for up to this many ids is faster than looking up every id in it.
const FEW_IDS: usize = 4;

/// Finding up to this many words in a run is faster than looking up every word of the run.
const FOUND_WORDS_MAX: usize = 2_000;

/// A value for each id of the lexicon.
pub struct ByLexiconId {
    values: Vec<u32>,
    /// The ids whose value is not 0.
    marked: Vec<u32>,
}

impl From<Vec<u32>> for ByLexiconId {
    fn from(values: Vec<u32>) -> ByLexiconId {
        let marked = (0..).zip(&values).filter(|(_, value)| **value != 0).map(|(id, _)| id).collect();
        ByLexiconId { values, marked }
    }
}

/// A value for each id of a run. With room for all ids, a lookup needs no check of its bounds.
struct ByRunId {
    values: Box<[u32; RUN_BREAK as usize + 1]>,
    /// The ids whose value is not 0, if they are few.
    few: Option<Vec<RunId>>,
}

impl ByRunId {
    fn of(run: &JoinedRun, all: &ByLexiconId) -> ByRunId {
        let mut values = vec![0; usize::from(RUN_BREAK) + 1];
        let mut few = None;
        if all.marked.len() <= FOUND_WORDS_MAX {
            let marked: Vec<RunId> = all.marked.iter().filter_map(|id| run.find(*id)).collect();
            for own in marked.iter().map(|own| usize::from(*own)) {
                values[own] = all.values[run.ids[own] as usize];
            }
            few = Some(marked).filter(|marked| marked.len() <= FEW_IDS);
        } else {
            values.iter_mut().zip(&run.ids).for_each(|(value, id)| *value = all.values[*id as usize]);
        }
        ByRunId { values: values.try_into().expect("it has that length"), few }
    }

    #[inline]
    fn get(&self, id: RunId) -> u32 {
        self.values[usize::from(id)]
    }
}

/// Tells where some phrases may end, by the *shift-and* algorithm. Each word of each phrase has a bit, and so has each id that fits it.
pub struct Sieve<Bits> {
    bits: Bits,
    /// The bits of the phrases' first words.
    firsts: u32,
    lasts: u32,
}

impl Sieve<ByLexiconId> {
    /// `None` if the queries have more words than there are bits. A neighbour is not checked.
    pub fn of_queries(lexicon: &Lexicon, queries: &[Query]) -> Option<Self> {
        let mut sieve = Sieve { bits: vec![0; lexicon.len()], firsts: 0, lasts: 0 };
        let mut bits = (0..u32::BITS).map(|bit| 1 << bit);
        for query in queries {
            let mut words = query.each_word().into_iter();
            for phrase in query.plain_words() {
                for (position, word) in words.by_ref().take(phrase.len()).enumerate() {
                    let bit = bits.next()?;
                    matching_ids(lexicon, &word).into_iter().for_each(|id| sieve.bits[id as usize] |= bit);
                    sieve.firsts |= if position == 0 { bit } else { 0 };
                    sieve.lasts |= if position + 1 == phrase.len() { bit } else { 0 };
                }
            }
        }
        Some(Sieve { bits: sieve.bits.into(), firsts: sieve.firsts, lasts: sieve.lasts })
    }

    /// The phrases share their bits, so mixtures of them pass too.
    fn of_phrases(lexicon: &Lexicon, phrases: &Terms, length: u8) -> Self {
        let mut bits = vec![0; lexicon.len()];
        for (phrase, _) in phrases.iter() {
            let words = || phrase.split(|byte| *byte == b' ');
            // A word can begin with a space that carries a combining mark.
            if words().count() != usize::from(length) {
                bits.fill(u32::MAX);
                break;
            }
            for (id, position) in words().map(|word| lexicon.find(word)).zip(0..) {
                id.into_iter().for_each(|id| bits[id as usize] |= 1 << position);
            }
        }
        Sieve { bits: bits.into(), firsts: 1, lasts: 1 << (length - 1) }
    }

    pub fn of_run(&self, run: &JoinedRun) -> RunSieve {
        RunSieve(Sieve { bits: ByRunId::of(run, &self.bits), firsts: self.firsts, lasts: self.lasts })
    }
}

pub struct RunSieve(Sieve<ByRunId>);

impl RunSieve {
    /// For each id, whether a phrase may end with it.
    #[inline]
    fn ends(&self, ids: &[RunId]) -> impl Iterator<Item = bool> {
        let Sieve { bits, firsts, lasts } = &self.0;
        let mut begun = 0;
        ids.iter().map(move |id| {
            begun = (begun << 1 | firsts) & bits.get(*id);
            begun & lasts != 0
        })
    }

    /// The ids without which no row passes, if they are few.
    pub fn few_ids(&self) -> Option<&[RunId]> {
        self.0.bits.few.as_deref()
    }

    #[inline]
    pub fn passes(&self, ids: &[RunId]) -> bool {
        self.ends(ids).any(|is_end| is_end)
    }
}

/// What is wanted, by the ids of the lexicon.
pub enum Marks<'a> {
    /// The number of each word, or 0.
    Words(ByLexiconId),
    Phrases {
        sieve: Sieve<ByLexiconId>,
        lexicon: &'a Lexicon,
        wanted: &'a Wanted,
        length: usize,
    },
}

impl<'a> Marks<'a> {
    pub fn new(lexicon: &'a Lexicon, wanted: &'a Wanted, terms: &Terms, length: u8) -> Marks<'a> {
        if length > 1 {
            let sieve = Sieve::of_phrases(lexicon, terms, length);
            return Marks::Phrases { sieve, lexicon, wanted, length: length.into() };
        }

        let mut numbers = vec![0; lexicon.len()];
        for (word, _) in terms.iter() {
            lexicon.find(word).into_iter().for_each(|id| numbers[id as usize] = wanted.number(word));
        }
        Marks::Words(numbers.into())
    }

    pub fn reader(&self, run: &'a JoinedRun) -> Reader<'a> {
        let sought = match self {
            Marks::Words(numbers) => Sought::Words(ByRunId::of(run, numbers)),
            &Marks::Phrases { ref sieve, lexicon, wanted, length } => Sought::Phrases(Phrases {
                sieve: sieve.of_run(run),
                run,
                lexicon,
                wanted,
                length,
                letters: Vec::new(),
            }),
        };
        Reader { sought, found: Vec::new() }
    }
}

/// Reads the rows of one run.
pub struct Reader<'a> {
    sought: Sought<'a>,
    found: Vec<u32>,
}

enum Sought<'a> {
    Words(ByRunId),
    Phrases(Phrases<'a>),
}

struct Phrases<'a> {
    sieve: RunSieve,
    run: &'a JoinedRun,
    lexicon: &'a Lexicon,
    wanted: &'a Wanted,
    length: usize,
    letters: Vec<u8>,
}

impl Reader<'_> {
    /// The ids without which a row has nothing, if they are few.
    pub fn few_ids(&self) -> Option<&[RunId]> {
        match &self.sought {
            Sought::Words(numbers) => numbers.few.as_deref(),
            Sought::Phrases(phrases) => phrases.sieve.few_ids(),
        }
    }

    /// The [number](Wanted::number) of each wanted word or phrase in a row.
    #[inline]
    pub fn numbers(&mut self, ids: &[RunId]) -> &[u32] {
        let found = &mut self.found;
        if found.len() < ids.len() {
            found.resize(ids.len(), 0);
        }

        let len = match &mut self.sought {
            Sought::Words(numbers) => keep_marked(ids.iter().map(|id| numbers.get(*id)), found),
            Sought::Phrases(phrases) => phrases.find(ids, found),
        };
        &found[..len]
    }
}

impl Phrases<'_> {
    fn find(&mut self, ids: &[RunId], found: &mut [u32]) -> usize {
        let ends = self.sieve.ends(ids).zip(1..).map(|(is_end, end)| u32::from(is_end) * end);
        let candidates = keep_marked(ends, found);

        let mut len = 0;
        for candidate in 0..candidates {
            self.letters.clear();
            for id in &ids[..found[candidate] as usize][found[candidate] as usize - self.length..] {
                self.letters.extend_from_slice(self.lexicon.word(self.run.ids[usize::from(*id)]));
                self.letters.push(b' ');
            }
            found[len] = self.wanted.number(&self.letters[..self.letters.len() - 1]);
            len += usize::from(found[len] != 0);
        }
        len
    }
}

/// Copies the values that are not 0, and returns their number. Which those are cannot be predicted, so this has no branch for it.
#[inline]
fn keep_marked(values: impl Iterator<Item = u32>, kept: &mut [u32]) -> usize {
    let mut len = 0;
    for value in values {
        kept[len] = value;
        len += usize::from(value != 0);
    }
    len
}

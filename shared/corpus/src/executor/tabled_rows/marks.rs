//! Finds wanted words and phrases among the ids of a row.

use super::matching_ids;
use crate::executor::finder::Wanted;
use crate::storage::row_tables::{JoinedRun, RUN_BREAK, RunId};
use crate::tasks::Terms;
use search::Query;
use words::Lexicon;

/// Up to this many ids are compared with many of a row's at once, which is several times faster than looking those up.
const FEW_IDS: usize = 4;

/// A value for each id of a run. With room for all ids, a lookup needs no check of its bounds.
struct ByRunId {
    values: Box<[u32; RUN_BREAK as usize + 1]>,
    /// The ids whose value is not 0, if they are few.
    few: Option<Vec<RunId>>,
}

impl ByRunId {
    fn of(run: &JoinedRun, by_lexicon_id: &[u32]) -> ByRunId {
        let mut values = vec![0; usize::from(RUN_BREAK) + 1];
        values.iter_mut().zip(&run.ids).for_each(|(value, id)| *value = by_lexicon_id[*id as usize]);

        let marked = (0..run.ids.len() as RunId).filter(|id| values[usize::from(*id)] != 0);
        let few = Some(Vec::from_iter(marked.take(FEW_IDS + 1))).filter(|few| few.len() <= FEW_IDS);
        ByRunId { values: values.try_into().expect("it has that length"), few }
    }

    #[inline]
    fn get(&self, id: RunId) -> u32 {
        self.values[usize::from(id)]
    }

    /// False if all these ids have the value 0.
    #[inline]
    fn may_be_in(&self, ids: &[RunId]) -> bool {
        self.few.as_ref().is_none_or(|few| few.iter().any(|id| ids.contains(id)))
    }
}

/// Tells where some phrases may end, by the *shift-and* algorithm. Each word of each phrase has a bit, and so has each id that fits it.
pub struct Sieve<Bits> {
    bits: Bits,
    /// The bits of the phrases' first words.
    firsts: u32,
    lasts: u32,
}

impl Sieve<Vec<u32>> {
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
        Some(sieve)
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
        Sieve { bits, firsts: 1, lasts: 1 << (length - 1) }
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

    #[inline]
    pub fn passes(&self, ids: &[RunId]) -> bool {
        self.0.bits.may_be_in(ids) && self.ends(ids).any(|is_end| is_end)
    }
}

/// What is wanted, by the ids of the lexicon.
pub enum Marks<'a> {
    /// The number of each word, or 0.
    Words(Vec<u32>),
    Phrases {
        sieve: Sieve<Vec<u32>>,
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
        Marks::Words(numbers)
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
    /// The [number](Wanted::number) of each wanted word or phrase in a row.
    #[inline]
    pub fn numbers(&mut self, ids: &[RunId]) -> &[u32] {
        let found = &mut self.found;
        if found.len() < ids.len() {
            found.resize(ids.len(), 0);
        }

        let len = match &mut self.sought {
            Sought::Words(numbers) if !numbers.may_be_in(ids) => 0,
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

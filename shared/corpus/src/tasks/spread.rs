//! Tasks that look some words up in each text, and keep a few figures for each word, however many texts there are.

use super::{Frequencies, Kind, Needs, Task, Terms, Words};
use crate::Texts;
use measures::{Comparison, DispersionAccumulator, Part};
use serde::{Deserialize, Serialize};

/// One text makes a keyword if the rest of its group has less than this share of the group's excess over the other groups.
const EXCESS_SHARE_MIN: f64 = 0.25;

/// The range and dispersion of words.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Spread {
    terms: Terms,
    /// The number of words in all texts.
    total: u64,
    /// The frequency of each term in all texts.
    counts: Vec<u64>,
}

/// The result of a [`Spread`].
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Spreads {
    /// The number of texts that have words.
    pub texts: u64,
    /// By term.
    pub words: Vec<DispersionAccumulator>,
}

impl Spread {
    /// Starts without terms, for texts that have `total` words.
    pub fn new(total: u64) -> Spread {
        Spread { total, ..Spread::default() }
    }

    /// Adds a term that stands for these words, which occur `count` times together.
    pub fn add<'a>(&mut self, words: impl IntoIterator<Item = &'a [u8]>, count: u64) {
        for word in words {
            self.terms.push(word, self.counts.len() as u32);
        }
        self.counts.push(count);
    }
}

impl Task for Spread {
    type Findings = Spreads;
    type Output = Spreads;
    const KIND: Kind = Kind::Spread;

    fn needs(&self) -> Needs<'_> {
        Needs { words: Words::Counted(&self.terms), ..Needs::NOTHING }
    }

    fn begin(&self) -> Spreads {
        let of = |hits: &u64| DispersionAccumulator::of(Part { words: self.total, hits: *hits });
        Spreads { texts: 0, words: self.counts.iter().map(of).collect() }
    }

    #[inline]
    fn tally(&self, Frequencies { words, hits, .. }: Frequencies<'_>, spreads: &mut Spreads) {
        spreads.texts += u64::from(words > 0);
        for &(term, hits) in hits {
            spreads.words[term as usize].add(Part { words, hits });
        }
    }

    fn join(&self, all: &mut Spreads, more: Spreads) {
        all.texts += more.texts;
        all.words.iter_mut().zip(more.words).for_each(|(own, more)| own.join(more));
    }

    fn finish(&self, spreads: Spreads, _: &Texts) -> Spreads {
        spreads
    }
}

/// In how many texts of its class each keyword occurs. G2 is as high for the hero of one novel as for a word that all of them use.
#[derive(Debug, Serialize, Deserialize)]
pub struct Ranges {
    terms: Terms,
    /// Sorted by class and term. Many classes can share a keyword, and a text must not visit each of them.
    keywords: Vec<(ClassKeyword, u32)>,
}

/// A keyword of one class.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct ClassKeyword {
    /// The class that it sets apart.
    pub class: u32,
    /// Its term.
    pub term: u32,
    /// Its figures in that class.
    pub here: Part,
    /// Its figures in the other classes.
    pub there: Part,
}

/// What [`Ranges`] finds for one keyword.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub struct Range {
    /// The number of texts in its class that have it.
    pub texts: u64,
    /// The index of the last text that accounts for the keyword by itself.
    pub due_to: Option<u32>,
}

impl Ranges {
    /// The result has an entry for each of these keywords, in their order.
    pub fn new(terms: Terms, keywords: Vec<ClassKeyword>) -> Ranges {
        let mut keywords: Vec<(ClassKeyword, u32)> = keywords.into_iter().zip(0..).collect();
        keywords.sort_unstable_by_key(|(keyword, _)| (keyword.class, keyword.term));
        Ranges { terms, keywords }
    }
}

impl Task for Ranges {
    type Findings = Vec<Range>;
    type Output = Vec<Range>;
    const KIND: Kind = Kind::Ranges;

    fn needs(&self) -> Needs<'_> {
        Needs { words: Words::Counted(&self.terms), ..Needs::NOTHING }
    }

    fn begin(&self) -> Vec<Range> {
        vec![Range::default(); self.keywords.len()]
    }

    #[inline]
    fn tally(&self, Frequencies { pick, words, hits }: Frequencies<'_>, ranges: &mut Vec<Range>) {
        for &(term, hits) in hits {
            let found =
                self.keywords.binary_search_by_key(&(pick.class, term), |(it, _)| (it.class, it.term));
            let Ok(at) = found else { continue };
            let (ClassKeyword { here, there, .. }, number) = self.keywords[at];

            let range = &mut ranges[number as usize];
            range.texts += 1;
            let all = Comparison {
                here: here.hits,
                there: there.hits,
                words_here: here.words,
                words_there: there.words,
            };
            if is_due_to(&all, Part { words, hits }) {
                range.due_to = range.due_to.max(Some(pick.index));
            }
        }
    }

    fn join(&self, all: &mut Vec<Range>, more: Vec<Range>) {
        for (own, more) in all.iter_mut().zip(more) {
            *own = Range { texts: own.texts + more.texts, due_to: own.due_to.max(more.due_to) };
        }
    }

    fn finish(&self, ranges: Vec<Range>, _: &Texts) -> Vec<Range> {
        ranges
    }
}

/// Whether a keyword would hardly set its group apart without this text.
fn is_due_to(all: &Comparison, text: Part) -> bool {
    let rate = |count: u64, words: u64| count as f64 / words.max(1) as f64;
    let elsewhere = rate(all.there, all.words_there);
    let in_the_rest = rate(all.here.saturating_sub(text.hits), all.words_here.saturating_sub(text.words));
    in_the_rest - elsewhere < EXCESS_SHARE_MIN * (rate(all.here, all.words_here) - elsewhere)
}

/// The number of all words, and the frequency of each term, in all texts together.
#[derive(Debug, Serialize, Deserialize)]
pub struct Sums {
    terms: Terms,
    len: usize,
}

impl Sums {
    /// `len` is the number of terms.
    pub fn new(terms: Terms, len: usize) -> Sums {
        Sums { terms, len }
    }
}

impl Task for Sums {
    type Findings = (u64, Vec<u64>);
    type Output = (u64, Vec<u64>);
    const KIND: Kind = Kind::Sums;

    fn needs(&self) -> Needs<'_> {
        Needs { words: Words::Counted(&self.terms), ..Needs::NOTHING }
    }

    fn begin(&self) -> (u64, Vec<u64>) {
        (0, vec![0; self.len])
    }

    fn tally(&self, text: Frequencies<'_>, (total, sums): &mut (u64, Vec<u64>)) {
        *total += text.words;
        for &(term, hits) in text.hits {
            sums[term as usize] += hits;
        }
    }

    fn join(&self, (total, sums): &mut (u64, Vec<u64>), more: (u64, Vec<u64>)) {
        *total += more.0;
        sums.iter_mut().zip(more.1).for_each(|(sum, more)| *sum += more);
    }

    fn finish(&self, sums: (u64, Vec<u64>), _: &Texts) -> (u64, Vec<u64>) {
        sums
    }
}

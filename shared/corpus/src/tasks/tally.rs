//! How often each text has some words or phrases, as a search finds them.

use super::{Frequencies, Kind, NO_CONTEXT, Needs, Stretch, Task, Terms, Words};
use crate::patterns::Pattern;
use crate::{Classes, Corpus, Error, Texts};
use search::{HitPositions, for_each_hit_of_any};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::OnceLock;

/// When a tally also counts all words of each text. That takes several times as long as most searches.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Measure {
    /// The question needs the sizes.
    Always,
    /// It may not need them, so short texts are measured only [on request](Tallied::sizes).
    OnRequest,
    /// It does not need them.
    Never,
}

/// The texts in which a tally notes where the hits are.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Places {
    /// None.
    Nowhere,
    /// The texts that are no rows of a table.
    OutsideTables,
    /// All of them.
    Everywhere,
}

/// Counts the hits of some terms in each text.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Tally {
    terms: u32,
    words: Terms,
    /// The patterns whose hits a word list tells, each with its term.
    single_words: Vec<(Pattern, u32)>,
    searches: Vec<Pattern>,
    /// The terms that need searches, each with the number of those.
    searched_terms: Vec<(u32, usize)>,
    measure: Measure,
    places: Places,
}

/// The shares of texts in any order. A figure that is too large for one entry has several.
#[derive(Default, Serialize, Deserialize)]
pub struct Shares {
    /// The index of a text, and a number of its words.
    sizes: Vec<(u32, u32)>,
    /// A term, the index of a text, and a number of hits.
    hits: Vec<(u32, u32, u32)>,
    places: BTreeMap<u32, HitPositions>,
}

/// The result of a [`Tally`]. Texts are named by their indexes.
#[derive(Debug)]
pub struct Tallied {
    /// By term: the texts that have hits, in order, each with their number.
    pub hits: Vec<Vec<(usize, u64)>>,
    /// Where the hits of all terms are in each text, if that was asked for.
    pub places: BTreeMap<u32, HitPositions>,
    sizes: OnceLock<Vec<u64>>,
}

impl Tally {
    /// Starts without terms.
    pub fn new(measure: Measure) -> Tally {
        Tally {
            terms: 0,
            words: Terms::default(),
            single_words: Vec::new(),
            searches: Vec::new(),
            searched_terms: Vec::new(),
            measure,
            places: Places::Nowhere,
        }
    }

    /// Also notes the places of hits. Call this before adding terms.
    pub fn with_places(self, places: Places) -> Tally {
        Tally { places, ..self }
    }

    /// Adds a term that stands for these entries of the word list. All such terms together take one pass.
    pub fn add_words<'a>(&mut self, words: impl IntoIterator<Item = &'a [u8]>) {
        for word in words {
            self.words.push(word, self.terms);
        }
        self.terms += 1;
    }

    /// Adds a term that stands for the hits of any of these patterns. Each takes a search of its own.
    pub fn add_search(&mut self, mut patterns: Vec<Pattern>) {
        if matches!(&patterns[..], [pattern] if pattern.is_one_word) && self.places == Places::Nowhere {
            self.single_words.push((patterns.remove(0), self.terms));
        } else {
            self.searched_terms.push((self.terms, patterns.len()));
            self.searches.append(&mut patterns);
        }
        self.terms += 1;
    }

    fn has_sizes(&self, texts: &Texts) -> bool {
        let is_enough = self.measure == Measure::OnRequest && !texts.has_rows();
        self.measure == Measure::Always || is_enough || !self.words.is_empty()
    }
}

/// Splits a figure into shares that fit an entry.
#[inline]
fn for_each_share(mut figure: u64, mut each: impl FnMut(u32)) {
    while figure > 0 {
        let share = u32::try_from(figure).unwrap_or(u32::MAX);
        each(share);
        figure -= u64::from(share);
    }
}

impl Task for Tally {
    type Findings = Shares;
    type Output = Tallied;
    const KIND: Kind = Kind::Tally;
    const NAMES_TEXTS: bool = true;

    fn needs(&self) -> Needs<'_> {
        let words =
            Words::Searched { terms: &self.words, patterns: &self.single_words, measure: self.measure };
        Needs { searches: &self.searches, words, ..Needs::NOTHING }
    }

    fn begin(&self) -> Shares {
        Shares::default()
    }

    fn search(&self, stretch: &Stretch<'_>, shares: &mut Shares) -> Result<(), Error> {
        let mut rest = stretch.queries;
        for &(term, searches) in &self.searched_terms {
            let queries = rest.split_off(..searches).unwrap_or_default();
            let has_places = match self.places {
                Places::Nowhere => false,
                Places::OutsideTables => stretch.starts.is_none(),
                Places::Everywhere => true,
            };
            if !has_places {
                stretch.count_hits(queries, &mut |pick, hits| {
                    self.tally(Frequencies { pick, words: 0, hits: &[(term, hits)] }, shares);
                })?;
                continue;
            }

            stretch.checkpoint()?;
            for_each_hit_of_any(queries, stretch.segment, NO_CONTEXT, |hit| {
                let (pick, at) = stretch.locate(hit.position());
                shares.places.entry(pick.index).or_default().add_hit(at);
                match shares.hits.last_mut() {
                    Some((known, text, hits))
                        if *known == term && *text == pick.index && *hits < u32::MAX =>
                    {
                        *hits += 1
                    }
                    _ => shares.hits.push((term, pick.index, 1)),
                }
            });
        }
        Ok(())
    }

    #[inline]
    fn tally(&self, Frequencies { pick, words, hits }: Frequencies<'_>, shares: &mut Shares) {
        for_each_share(words, |words| shares.sizes.push((pick.index, words)));
        for &(term, hits) in hits {
            for_each_share(hits, |hits| shares.hits.push((term, pick.index, hits)));
        }
    }

    fn join(&self, all: &mut Shares, mut more: Shares) {
        all.sizes.append(&mut more.sizes);
        all.hits.append(&mut more.hits);
        for (text, places) in more.places {
            all.places.entry(text).or_default().join(places);
        }
    }

    fn renumber(&self, mut shares: Shares, index: u32) -> Shares {
        shares.sizes.iter_mut().for_each(|(text, _)| *text = index);
        shares.hits.iter_mut().for_each(|(_, text, _)| *text = index);
        shares.places = shares.places.into_values().map(|places| (index, places)).collect();
        shares
    }

    fn bytes(&self, shares: &Shares) -> usize {
        size_of_val(shares.sizes.as_slice())
            + size_of_val(shares.hits.as_slice())
            + shares.places.len() * crate::WORD_BYTES
    }

    fn finish(&self, shares: Shares, texts: &Texts) -> Tallied {
        let mut hits = vec![Vec::new(); self.terms as usize];
        for (term, text, times) in shares.hits {
            hits[term as usize].push((text as usize, u64::from(times)));
        }
        for of_term in &mut hits {
            // The shares are in long runs, which a stable sort only has to merge.
            of_term.sort_by_key(|(text, _)| *text);
            of_term.dedup_by(|(text, times), (earlier, sum)| {
                *sum += if text == earlier { *times } else { 0 };
                text == earlier
            });
        }

        let mut sizes = OnceLock::new();
        if self.has_sizes(texts) {
            let mut sums = vec![0; texts.len()];
            for (text, words) in shares.sizes {
                sums[text as usize] += u64::from(words);
            }
            sizes = sums.into();
        }
        Tallied { hits, places: shares.places, sizes }
    }
}

impl Tallied {
    /// Takes hits, and the number of words in each text, that are known without a search.
    pub fn new(hits: Vec<Vec<(usize, u64)>>, sizes: Vec<u64>) -> Tallied {
        Tallied { hits, places: BTreeMap::new(), sizes: sizes.into() }
    }

    /// The number of words in each text. Unless the tally has measured them, this takes another pass.
    pub fn sizes(&self, corpus: &Corpus<'_>) -> Result<&[u64], Error> {
        if let Some(sizes) = self.sizes.get() {
            return Ok(sizes);
        }
        let measured = corpus.run(&Tally::new(Measure::Always))?.sizes.into_inner().unwrap_or_default();
        Ok(self.sizes.get_or_init(|| measured))
    }

    /// The hits of a term in each class.
    pub fn sums(&self, term: usize, classes: &Classes) -> Vec<u64> {
        classes.sums(self.hits[term].iter().copied())
    }
}

//! The frequencies of words in each text, from word tables.

use super::{Holder, Probe, Run, decode, invalid};
use crate::budget::Pace;
use crate::corpus::{Searched, check_memory, check_vocabulary, fits_memory};
use crate::syntax::PortableQuery;
use crate::{Corpus, Error, Text};
use search::Query;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use words::{Extract, Mode, Table, TextWords};

/// A word with its count, in a table of few words.
const ENTRY_BYTES: u64 = 12;

/// A longer list would be larger than most tables, and each task gets a copy.
const LISTED_WORDS_MAX: usize = 20_000;

/// Estimates for one run: of the words that match a pattern, and of all words.
const MATCHES_BYTES: u64 = 16 << 10;
const TABLE_BYTES: u64 = 1 << 20;

/// [`Lookup::sum`] merges at least this many tables at once.
const MERGED_TABLES: usize = 256;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Lookup {
    /// Sorted. `None` stands for all words.
    words: Option<Vec<Vec<u8>>>,
    /// Further words, which match one of these.
    patterns: Vec<PortableQuery>,
    /// Whether a word that is hyphenated at a line end is one, as in counts, or two, as in searches.
    rejoins: bool,
}

type SearchedTexts<H> = Vec<(Text, Searched<H>)>;

type Findings = Vec<(Run, Vec<Extract>)>;

/// What a lookup has found in one text.
pub(crate) struct Looked {
    pub text: usize,
    pub bytes: u64,
    pub words: TextWords,
}

impl Lookup {
    /// All words, as they are counted.
    pub fn all() -> Lookup {
        Lookup { words: None, patterns: Vec::new(), rejoins: true }
    }

    /// Some words, as they are counted.
    pub fn counted(words: Vec<Vec<u8>>) -> Lookup {
        if words.len() > LISTED_WORDS_MAX {
            return Lookup::all();
        }
        Lookup { rejoins: true, ..Lookup::searched(words, Vec::new()) }
    }

    /// Some words, as searches find them.
    pub fn searched(mut words: Vec<Vec<u8>>, patterns: Vec<PortableQuery>) -> Lookup {
        words.sort_unstable();
        words.dedup();
        Lookup { words: Some(words), patterns, rejoins: false }
    }

    pub(super) fn answer<H: Holder>(
        &self,
        mode: Mode,
        runs: &[Run],
        holder: &mut H,
    ) -> Result<Findings, H::Error> {
        let patterns: Vec<Query> =
            self.patterns.iter().map(|pattern| pattern.parse(mode)).collect::<Result<_, _>>()?;
        let words = self.words.as_deref();
        let is_wanted = |word: &[u8]| {
            let is_listed =
                words.is_none_or(|words| words.binary_search_by(|other| other.as_slice().cmp(word)).is_ok());
            is_listed || patterns.iter().any(|pattern| pattern.matches_word(word))
        };

        let mut findings = Findings::new();
        for (index, run) in runs.iter().enumerate() {
            let extracts = if patterns.is_empty() {
                holder.extracts(index, words, self.rejoins)?
            } else {
                let all = holder.extracts(index, None, false)?;
                let pace = Pace::new(holder.budget());
                let filter = |extract: Extract| extract.filter(|word| pace.step().is_ok() && is_wanted(word));
                all.and_then(|all| all.into_iter().map(filter).collect())
            };
            holder.budget().checkpoint()?;
            findings.push((run.clone(), extracts.ok_or_else(invalid)?));
        }
        Ok(findings)
    }

    /// Calls `each` for every text that is not empty, in any order. Returns false, perhaps after some calls, if the corpus has to be
    /// scanned instead.
    pub fn for_each<C: Corpus>(
        &self,
        corpus: &C,
        mode: Mode,
        each: &mut dyn FnMut(Looked) -> Result<(), Error>,
    ) -> Result<bool, C::Error> {
        let Some(texts) = corpus.texts() else { return Ok(false) };
        let mut doubtful = BTreeSet::new();
        let mut waiting = BTreeMap::new();
        let mut held = 0;
        let is_complete = self.ask(corpus, mode, (0..texts.len()).collect(), &mut |looked| {
            if !self.rejoins {
                return each(looked);
            }
            let words = if self.words.is_some() { looked.words.doubtful_words() } else { Vec::new() };
            if words.is_empty() {
                return each(Looked { words: looked.words.rejoin(BTreeSet::new()), ..looked });
            }
            held += 2 * looked.words.table.as_bytes().len();
            if fits_memory::<C>(held) {
                corpus.budget().reserve(held)?;
                doubtful.extend(words);
                waiting.insert(looked.text, looked);
            }
            Ok(())
        })?;
        let is_complete = is_complete && fits_memory::<C>(held);
        if !is_complete || waiting.is_empty() {
            return Ok(is_complete);
        }

        // A word that is hyphenated in one run may be whole in another.
        let second = Lookup::searched(doubtful.into_iter().collect(), Vec::new());
        second.ask(corpus, mode, waiting.keys().copied().collect(), &mut |attested| {
            let looked = waiting.remove(&attested.text).ok_or_else(invalid)?;
            let attested = attested.words.table.iter().map(|(word, _)| word).collect();
            each(Looked { words: looked.words.rejoin(attested), ..looked })
        })
    }

    /// Each text with its size, and the `hits` in its table. `None` if the corpus has to be scanned instead.
    pub fn searched_texts<C: Corpus, H: Default>(
        &self,
        corpus: &C,
        hits: impl Fn(&Table) -> Result<H, Error>,
    ) -> Result<Option<SearchedTexts<H>>, C::Error> {
        let texts = corpus.texts().unwrap_or_default().iter();
        let mut texts: SearchedTexts<H> = texts.map(|text| (text.clone(), Searched::default())).collect();
        let is_complete = self.for_each(corpus, corpus.mode(), &mut |Looked { text, bytes, words }| {
            texts[text].1 = Searched { hits: hits(&words.table)?, bytes, words: words.total };
            Ok(())
        })?;
        Ok(is_complete.then_some(texts))
    }

    /// The number of words in all texts, and the sum of their tables. `None` if the corpus has to be scanned instead.
    pub fn sum<C: Corpus>(&self, corpus: &C, mode: Mode) -> Result<Option<(u64, Table)>, C::Error> {
        let mut total = 0;
        let mut tables = Vec::new();
        let mut bytes = 0;
        let is_complete = self.for_each(corpus, mode, &mut |Looked { words, .. }| {
            total += words.total;
            bytes += words.table.as_bytes().len();
            tables.push(words.table);
            // The first table has the sum so far, which is not worth rewriting for less than its size.
            let is_due = tables.len() >= MERGED_TABLES || !fits_memory::<C>(4 * bytes);
            if is_due && bytes >= 2 * tables[0].as_bytes().len() {
                tables = vec![Table::merge(mode, &tables)];
                bytes = tables[0].as_bytes().len();
            }
            check_memory(corpus, bytes)
        })?;

        let table = Table::merge(mode, &tables);
        // A scan decides whether so many words fit into memory.
        Ok((is_complete && check_vocabulary(table.totals().unique).is_ok()).then_some((total, table)))
    }

    fn ask<C: Corpus>(
        &self,
        corpus: &C,
        mode: Mode,
        texts: Vec<usize>,
        each: &mut dyn FnMut(Looked) -> Result<(), Error>,
    ) -> Result<bool, C::Error> {
        let listed_bytes = self.words.as_ref().map_or(TABLE_BYTES, |words| words.len() as u64 * ENTRY_BYTES);
        let findings_bytes = listed_bytes + self.patterns.len() as u64 * MATCHES_BYTES;
        let order = Probe::Lookup(self.clone()).order(mode, texts, findings_bytes);

        let mut unfinished = BTreeMap::new();
        let mut outcome = Ok(true);
        let is_complete = corpus.survey(&order, &mut |findings| {
            outcome = join(mode, findings, &mut unfinished, &mut |looked| {
                corpus.budget().checkpoint()?;
                each(looked)
            });
            if matches!(outcome, Ok(true)) { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        })?;
        Ok(outcome? && is_complete)
    }
}

/// Passes on the texts that end in these findings. Returns false if anything is invalid.
fn join(
    mode: Mode,
    findings: &[&[u8]],
    unfinished: &mut BTreeMap<usize, Vec<Extract>>,
    each: &mut dyn FnMut(Looked) -> Result<(), Error>,
) -> Result<bool, Error> {
    let Some(all) = findings.iter().map(|bytes| decode(bytes)).collect::<Option<Vec<Findings>>>() else {
        return Ok(false);
    };
    let mut runs: Findings = all.into_iter().flatten().collect();
    runs.sort_unstable_by_key(|(run, _)| (run.text, run.bytes.start));

    for (run, mut more) in runs {
        unfinished.entry(run.text).or_default().append(&mut more);
        if run.is_last
            && let Some(extracts) = unfinished.remove(&run.text)
        {
            let Some(words) = TextWords::of(mode, &extracts) else { return Ok(false) };
            each(Looked { text: run.text, bytes: run.bytes.end, words })?;
        }
    }
    Ok(true)
}

//! The frequencies of words in each stored text, from the word tables that its holders keep.

use super::answering::{Probe, decode, encode, invalid};
use crate::patterns::Pattern;
use crate::storage::{Holder, Holders, Order, Pieces, Run};
use crate::tasks::{Measure, Terms, Words};
use crate::{Budget, Corpus, Error, Pace};
use search::Query;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use words::{Extract, Mode, TextWords};

/// A word with its count, in a table of few words.
const ENTRY_BYTES: u64 = 12;

/// A longer list would be larger than most tables, and each holder gets a copy.
const LISTED_WORDS_MAX: usize = 20_000;

/// Estimates for one run: of the words that match a pattern, and of all words.
const MATCHES_BYTES: u64 = 16 << 10;
const TABLE_BYTES: u64 = 1 << 20;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Lookup {
    /// Sorted. `None` stands for all words.
    words: Option<Vec<Vec<u8>>>,
    /// Further words, which match one of these.
    patterns: Vec<Pattern>,
    /// Whether a word that is hyphenated at a line end is one, as in counts, or two, as in searches.
    rejoins: bool,
}

type Findings = Vec<(Run, Vec<Extract>)>;

/// Takes the index of a text, and its words.
type Each<'a> = &'a mut dyn FnMut(u32, TextWords) -> Result<(), Error>;

impl Lookup {
    /// What has to be looked up for a task, if anything. `single_words` are its parsed patterns.
    pub fn of(words: Words<'_>, single_words: &[(Query, u32)]) -> Option<Lookup> {
        let listed = |terms: &Terms| terms.iter().map(|(word, _)| word.to_vec()).collect::<Vec<_>>();
        match words {
            Words::Nothing => None,
            Words::Searched { terms, patterns: [], measure: Measure::Never } if terms.is_empty() => None,
            Words::Searched { terms, patterns, .. } => {
                let mut words = listed(terms);
                let mut with_wildcards = Vec::new();
                for ((pattern, _), (query, _)) in patterns.iter().zip(single_words) {
                    match query.plain_words().concat().into_iter().collect() {
                        Some(mut plain) => words.append(&mut plain),
                        None => with_wildcards.push(pattern.clone()),
                    }
                }
                Some(Lookup::searched(words, with_wildcards))
            }
            Words::Counted(terms) if terms.len() <= LISTED_WORDS_MAX => {
                Some(Lookup { rejoins: true, ..Lookup::searched(listed(terms), Vec::new()) })
            }
            Words::Counted(_) | Words::All => {
                Some(Lookup { words: None, patterns: Vec::new(), rejoins: true })
            }
        }
    }

    fn searched(mut words: Vec<Vec<u8>>, patterns: Vec<Pattern>) -> Lookup {
        words.sort_unstable();
        words.dedup();
        Lookup { words: Some(words), patterns, rejoins: false }
    }

    /// The holder's part.
    pub fn answer(
        &self,
        mode: Mode,
        runs: &[Run],
        holder: &mut dyn Holder,
        budget: &dyn Budget,
    ) -> Result<Findings, Error> {
        let patterns: Vec<Query> = self.patterns.iter().map(|it| it.query(mode)).collect::<Result<_, _>>()?;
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
                let pace = Pace::new(budget);
                let filter = |extract: Extract| extract.filter(|word| pace.step().is_ok() && is_wanted(word));
                all.and_then(|all| all.into_iter().map(filter).collect())
            };
            budget.checkpoint()?;
            findings.push((run.clone(), extracts.ok_or_else(invalid)?));
        }
        Ok(findings)
    }

    /// Calls `each` for every one of these texts that is not empty, in any order. Returns false, perhaps after some calls, if the holders
    /// have not finished.
    pub fn for_each(
        &self,
        corpus: &Corpus<'_>,
        holders: &dyn Holders,
        texts: &[(usize, u32)],
        each: Each<'_>,
    ) -> Result<bool, Error> {
        let mut doubtful = BTreeSet::new();
        let mut waiting = BTreeMap::new();
        let mut held = 0;
        let is_complete = self.ask(corpus, holders, texts.to_vec(), &mut |index, words| {
            if !self.rejoins {
                return each(index, words);
            }
            let own = if self.words.is_some() { words.doubtful_words() } else { Vec::new() };
            if own.is_empty() {
                return each(index, words.rejoin(BTreeSet::new()));
            }

            held += 2 * words.table.as_bytes().len();
            if corpus.fits_memory(held) {
                corpus.budget().reserve(held)?;
                doubtful.extend(own);
                waiting.insert(index, words);
            }
            Ok(())
        })?;
        let is_complete = is_complete && corpus.fits_memory(held);
        if !is_complete || waiting.is_empty() {
            return Ok(is_complete);
        }

        // A word that is hyphenated in one run may be whole in another.
        let second = Lookup::searched(doubtful.into_iter().collect(), Vec::new());
        let texts = texts.iter().copied().filter(|(_, index)| waiting.contains_key(index)).collect();
        second.ask(corpus, holders, texts, &mut |index, attested| {
            let words = waiting.remove(&index).ok_or_else(invalid)?;
            each(index, words.rejoin(attested.table.iter().map(|(word, _)| word).collect()))
        })
    }

    fn ask(
        &self,
        corpus: &Corpus<'_>,
        holders: &dyn Holders,
        texts: Vec<(usize, u32)>,
        each: Each<'_>,
    ) -> Result<bool, Error> {
        let listed_bytes = self.words.as_ref().map_or(TABLE_BYTES, |words| words.len() as u64 * ENTRY_BYTES);
        let order = Order {
            mode: corpus.mode(),
            probe: encode(&Probe::Lookup(self.clone())),
            reads_tables: true,
            pieces: Pieces::Texts { texts, page_start: None },
            findings_bytes: listed_bytes + self.patterns.len() as u64 * MATCHES_BYTES,
        };

        let mut unfinished = BTreeMap::new();
        let mut outcome = Ok(true);
        let is_complete = holders.survey(&order, &mut |findings| {
            outcome = join(order.mode, findings, &mut unfinished, &mut |index, words| {
                corpus.budget().checkpoint()?;
                each(index, words)
            });
            if outcome == Ok(true) { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        })?;
        Ok(outcome? && is_complete)
    }
}

/// Passes on the texts that end in these findings. Returns false if anything is invalid.
fn join(
    mode: Mode,
    findings: &[&[u8]],
    unfinished: &mut BTreeMap<u32, Vec<Extract>>,
    each: Each<'_>,
) -> Result<bool, Error> {
    let Some(all) = findings.iter().map(|bytes| decode(bytes)).collect::<Option<Vec<Findings>>>() else {
        return Ok(false);
    };
    let mut runs: Findings = all.into_iter().flatten().collect();
    runs.sort_unstable_by_key(|(run, _)| (run.number, run.bytes.start));

    for (run, mut more) in runs {
        unfinished.entry(run.number).or_default().append(&mut more);
        if run.is_last
            && let Some(extracts) = unfinished.remove(&run.number)
        {
            let Some(words) = TextWords::of(mode, &extracts) else { return Ok(false) };
            each(run.number, words)?;
        }
    }
    Ok(true)
}

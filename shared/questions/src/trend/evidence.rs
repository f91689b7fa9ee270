//! Turns the texts of a trend into independent pieces of evidence, and tests each word on them.

use super::permutation::{self, Effect};
use super::{Searched, Unit};
use crate::Error;
use crate::chance::copies;
use crate::chance::strata::Strata;
use corpus::{NONE, Texts};
use measures::Part;
use std::borrow::Cow;
use std::collections::BTreeMap;

pub struct Evidence<'a> {
    all: &'a Searched<'a>,
    is_ordered: bool,
    steps: usize,
    /// The step of each text, or [`NONE`] if it does not count.
    step_of: Vec<u32>,
    /// The parts that count with an earlier part of their text, each with the index of that.
    joined: BTreeMap<usize, usize>,
    /// For mentions: the texts regardless of their lengths.
    unmeasured: Option<Strata>,
    /// The texts by their numbers of words, once a test has needed those.
    measured: Option<Strata>,
}

impl<'a> Evidence<'a> {
    /// `compared` has the indexes of the texts in each step or group.
    pub fn new(all: &'a Searched<'a>, compared: &[&[usize]], is_ordered: bool) -> Evidence<'a> {
        let mut step_of = copies::leave_out(all.texts, compared, is_ordered);
        let joined = join_parts(all.texts, compared, &mut step_of);

        let steps = compared.len();
        let mut evidence =
            Evidence { all, is_ordered, steps, step_of, joined, unmeasured: None, measured: None };
        if all.unit == Unit::Texts {
            evidence.unmeasured = Some(evidence.stratify(vec![1; all.texts.len()]));
        }
        evidence
    }

    /// Returns the effect of a term, if it is significant. `shown` has the figures of the table for each step.
    pub fn test(&mut self, term: usize, shown: &[Part]) -> Result<Option<Effect>, Error> {
        let hits = &self.all.tallied.hits[term];
        let corpus = self.all.corpus;
        let is_ordered = self.is_ordered;
        let test = |strata: &Strata, hits: &[(usize, u64)]| {
            permutation::test(strata, hits, shown, is_ordered, corpus.budget())
        };

        // The share of mentions has to differ, and the lengths must not explain that. Only the second test needs all words of the rows.
        if let Some(strata) = &self.unmeasured {
            let mentions: Vec<_> = hits.iter().map(|(text, _)| (*text, 1)).collect();
            if test(strata, &self.of_wholes(&mentions))?.is_none() {
                return Ok(None);
            }
        }

        let strata = match self.measured.take() {
            Some(strata) => strata,
            None => self.stratify(self.all.tallied.sizes(corpus)?.to_vec()),
        };
        let hits = self.of_wholes(hits);
        test(self.measured.insert(strata), &hits)
    }

    fn stratify(&self, mut lengths: Vec<u64>) -> Strata {
        for (part, first) in &self.joined {
            lengths[*first] += lengths[*part];
        }
        Strata::new(self.steps, self.step_of.clone(), lengths)
    }

    /// Adds up the hits of the parts that count as one text.
    fn of_wholes<'h>(&self, hits: &'h [(usize, u64)]) -> Cow<'h, [(usize, u64)]> {
        if self.joined.is_empty() {
            return hits.into();
        }
        let mut sums = BTreeMap::new();
        for (text, hits) in hits {
            *sums.entry(*self.joined.get(text).unwrap_or(text)).or_default() += hits;
        }
        sums.into_iter().collect()
    }
}

/// The chapters of a novel are not independent, so the first in each step stands for the others. Returns those, each with the first.
fn join_parts(all: &Texts, steps: &[&[usize]], step_of: &mut [u32]) -> BTreeMap<usize, usize> {
    let mut joined = BTreeMap::new();
    if !all.are_parts() {
        return joined;
    }

    let whole = |index: usize| all.part(index).map(|part| part.whole);
    for texts in steps {
        let counted: Vec<usize> = texts.iter().copied().filter(|text| step_of[*text] != NONE).collect();
        for parts in counted.chunk_by(|one, next| whole(*one) == whole(*next)) {
            for part in &parts[1..] {
                joined.insert(*part, parts[0]);
                step_of[*part] = NONE;
            }
        }
    }
    joined
}

//! A job builds on a finished count of most of its texts, the *base*. Reducers merge that table like one more partial.

use crate::block::BlockName;
use crate::data::tasks::Base;
use crate::state_machine::{Job, JobResult, JobState, State};
use base::ids::DocumentId;
use std::collections::BTreeMap;
use words::WordRange;

/// Comparing the texts of two jobs takes time, so only the largest results are tried.
const TRIES_MAX: usize = 16;

/// The finished count that covers most of a job's `bytes`, and at least half. `positions` has the job's texts.
pub(super) fn base_for<'a>(
    state: &'a State,
    job: &Job,
    positions: &BTreeMap<DocumentId, u32>,
    bytes: u64,
) -> Option<&'a Job> {
    let has_repeated_texts = positions.len() < job.documents.len();
    if job.options.verify > 1 || has_repeated_texts || !job.is_whole() {
        return None;
    }

    let mut candidates = Vec::new();
    for other in state.jobs.values() {
        let JobState::Done(result) = &other.state else { continue };
        let totals = result.summary.totals;
        let is_alike = (other.kind, other.options.mode) == (job.kind, job.options.mode) && other.is_whole();
        let may_fit = (bytes / 2..=bytes).contains(&totals.bytes)
            && other.documents.iter().take(1).all(|id| positions.contains_key(id));
        if is_alike
            && may_fit
            && totals.unique > 0
            && !result.ranges.is_empty()
            && Base::is_trusted(state, other)
        {
            candidates.push(((totals.bytes, other.options.verify, other.submitted_at), other));
        }
    }

    for _ in 0..TRIES_MAX {
        let best = (0..candidates.len()).max_by_key(|at| candidates[*at].0)?;
        let (_, other) = candidates.swap_remove(best);
        if is_part(state, other, positions) {
            return Some(other);
        }
    }
    None
}

/// Whether it has counted only these texts, each once, and not earlier ones with the same ids.
fn is_part(state: &State, job: &Job, positions: &BTreeMap<DocumentId, u32>) -> bool {
    let mut seen = vec![false; positions.len()];
    let is_once = |id: &DocumentId| {
        let is_same = state.documents.get(id).is_some_and(|text| text.added_at <= job.submitted_at);
        is_same && positions.get(id).is_some_and(|at| !std::mem::replace(&mut seen[*at as usize], true))
    };
    job.totals().count() == job.documents.len() && job.documents.iter().all(is_once)
}

impl Base {
    /// A member that was caught may have spoilt any unverified count from before.
    pub(crate) fn is_trusted(state: &State, job: &Job) -> bool {
        job.options.verify > 1 || !state.quarantined.has_caught_since(job.submitted_at)
    }

    /// The blocks of its table that a range needs, with their indexes.
    pub(super) fn blocks_for(&self, range: &WordRange) -> Vec<(u32, BlockName)> {
        let mut blocks = Vec::new();
        let mut index = 0;
        for part in self.result.parts().take_while(|part| !range.is_behind(part.from)) {
            if part.from <= range.from.as_slice() {
                blocks.clear();
            }
            for block in part.blocks {
                blocks.push((index, BlockName::of_ref(block)));
                index += 1;
            }
        }
        blocks
    }

    /// Adds what the reducers do not know: the sizes of its texts, and who counted them.
    pub(super) fn complete(&self, result: &mut JobResult) {
        result.summary.totals.bytes += self.result.summary.totals.bytes;
        result.summary.totals.lines += self.result.summary.totals.lines;
        for (position, totals) in &self.texts {
            result.documents[*position as usize] = *totals;
        }

        for earlier in &self.result.workers {
            match result.workers.binary_search_by_key(&earlier.node, |share| share.node) {
                Ok(at) => {
                    result.workers[at].bytes += earlier.bytes;
                    result.workers[at].tasks += earlier.tasks;
                }
                Err(at) => result.workers.insert(at, earlier.clone()),
            }
        }
    }
}

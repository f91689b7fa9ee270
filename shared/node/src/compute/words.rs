//! Words by themselves.

use super::plan::{Counted, Join, Plan, Run};
use base::limits;
use words::{CountError, EdgeMerger, Mode, Partial, Table, ThreadCounter};

pub(super) struct WordPlan;

impl Plan for WordPlan {
    fn task_bytes_max(&self) -> u64 {
        limits::TASK_BYTES
    }

    fn mark(&self) -> Vec<u8> {
        Vec::new()
    }

    fn run(&self, mode: Mode) -> Box<dyn Run> {
        Box::new(Stretch::new(mode, limits::COUNTING_BYTES_MAX))
    }

    fn join(&self, mode: Mode) -> Box<dyn Join> {
        Box::new(Joint { mode, seam: EdgeMerger::new(mode), partials: 0 })
    }
}

/// Counts words in bounded memory: above `bytes_max`, the counter spills into a much smaller sorted table. Spilling
/// costs time but does not change the partial.
pub(super) struct Stretch {
    mode: Mode,
    bytes_max: usize,
    lane: ThreadCounter,
    seam: EdgeMerger,
    pieces: u64,
    before: Vec<Partial>,
}

impl Stretch {
    pub fn new(mode: Mode, bytes_max: usize) -> Stretch {
        let (lane, seam) = (ThreadCounter::new(mode), EdgeMerger::new(mode));
        Stretch { mode, bytes_max, lane, seam, pieces: 0, before: Vec::new() }
    }

    fn end(&mut self) {
        let lane = std::mem::replace(&mut self.lane, ThreadCounter::new(self.mode));
        let seam = std::mem::replace(&mut self.seam, EdgeMerger::new(self.mode));
        self.before.push(seam.into_partial(vec![lane]));
        self.pieces = 0;
    }

    pub fn into_partial(mut self) -> Result<Partial, CountError> {
        self.end();
        match <[Partial; 1]>::try_from(self.before) {
            Ok([only]) => Ok(only),
            Err(runs) => Partial::join_all(self.mode, runs),
        }
    }
}

impl Run for Stretch {
    fn count(&mut self, piece: &[u8]) -> Result<(), CountError> {
        if self.lane.memory_bytes() > self.bytes_max {
            self.end();
        }
        let counted = self.lane.count(piece).and_then(|edges| self.seam.add(self.pieces, edges));
        self.pieces += 1;
        counted
    }

    fn finish(self: Box<Self>) -> Result<Counted, CountError> {
        let partial = self.into_partial()?;
        Ok(Counted { edges: partial.encode_edges(), table: partial.into_table() })
    }
}

struct Joint {
    mode: Mode,
    seam: EdgeMerger,
    partials: u64,
}

impl Join for Joint {
    fn add(&mut self, edges: &[u8]) -> Option<Result<(), CountError>> {
        match Partial::decode_edges(edges) {
            Ok((mode, edges, [])) if mode == self.mode => {
                self.partials += 1;
                Some(self.seam.add(self.partials - 1, edges))
            }
            _ => None,
        }
    }

    fn finish(self: Box<Self>) -> Result<Table, CountError> {
        Ok(self.seam.finish_part(Vec::new()))
    }
}

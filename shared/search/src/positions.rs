//! Hit positions for a dispersion plot. Positions are kept in buckets that widen as needed, which bounds memory use.

use crate::hits::for_each_hit;
use crate::query::Query;
use crate::segment::{Segment, Span};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::ops::ControlFlow;

/// The number of distinct positions in a plot.
const POSITIONS: u64 = 1000;
/// Buckets are finer than the plot, because the length of the text is known only at its end.
const BUCKETS_MAX: usize = 8 * POSITIONS as usize;

/// The number of hits in a text, and their approximate positions.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HitPositions {
    /// The exact number of hits.
    pub hits: u64,
    /// The buckets that contain a hit. Each covers `1 << step` bytes.
    buckets: BTreeSet<u64>,
    step: u32,
}

impl HitPositions {
    /// Searches one segment.
    pub fn of(query: &Query, segment: &Segment) -> HitPositions {
        let mut found = HitPositions::default();
        for_each_hit(query, segment, Span { left: 0, right: 0 }, |hit| {
            found.hits += 1;
            found.insert(hit.position());
            ControlFlow::Continue(())
        });
        found
    }

    /// Adds the results of other segments of the same text.
    pub fn join(&mut self, other: HitPositions) {
        self.hits += other.hits;
        // Otherwise the positions would depend on how the text was divided.
        while self.step < other.step.min(u64::BITS - 1) {
            self.widen();
        }
        other.buckets.iter().for_each(|bucket| self.insert(bucket << other.step));
    }

    /// Returns up to 1,000 ascending positions, as fractions from 0 to 1 of a text of length `bytes`.
    pub fn positions(&self, bytes: u64) -> Vec<f64> {
        let share =
            |bucket: &u64| ((bucket << self.step) as f64 / bytes.max(1) as f64 * POSITIONS as f64) as u64;
        let positions: BTreeSet<u64> = self.buckets.iter().map(share).collect();
        positions.into_iter().map(|position| position as f64 / POSITIONS as f64).collect()
    }

    /// Adds a hit at this offset.
    pub fn add_hit(&mut self, position: u64) {
        self.hits += 1;
        self.insert(position);
    }

    fn insert(&mut self, position: u64) {
        self.buckets.insert(position >> self.step);
        while self.buckets.len() > BUCKETS_MAX {
            self.widen();
        }
    }

    fn widen(&mut self) {
        self.step += 1;
        self.buckets = self.buckets.iter().map(|bucket| bucket >> 1).collect();
    }
}

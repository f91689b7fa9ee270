//! A random sample of hits that depends on nothing but its seed and the texts.
//!
//! A text's index may be unknown while it is searched. Each text therefore keeps enough candidates for a whole sample, in a random
//! order. The hits are drawn afterwards, and each text supplies as many as fell to it.

use crate::{
    Concordance, ConcordanceLine, ConcordanceRequest, Query, Segment, SortKey, Span, for_each_hit_of_any,
};
use base::ids::Hash;
use base::rng::Rng;
use std::collections::{BTreeMap, BTreeSet};

/// The size and the seed of a sample.
#[derive(Clone, Copy, Debug)]
pub struct Sampling {
    /// The number of hits to draw.
    pub size: usize,
    /// Another seed gives another sample.
    pub seed: u64,
}

/// The hits of one text that may be drawn.
#[derive(Debug, Default)]
pub struct Candidates {
    /// The number of all its hits.
    pub hits: u64,
    lines: BTreeMap<Hash, (SortKey, ConcordanceLine)>,
}

impl Sampling {
    /// Takes its two fields.
    pub fn new(size: usize, seed: u64) -> Sampling {
        Sampling { size, seed }
    }

    /// Searches one segment of a text. Returns by how many lines its candidates have grown.
    pub fn search(
        self,
        queries: &[Query],
        segment: &Segment,
        request: &ConcordanceRequest,
        text: &mut Candidates,
    ) -> usize {
        let before = text.lines.len();
        for_each_hit_of_any(queries, segment, Span { left: request.width, right: request.width }, |hit| {
            text.hits += 1;
            let rank = Hash::of([self.seed, hit.position()].map(u64::to_le_bytes).as_flattened());
            if text.lines.len() < self.size
                || text.lines.last_key_value().is_some_and(|(last, _)| rank < *last)
            {
                text.lines
                    .insert(rank, (SortKey::of(&hit, 0, request.sort, [None; 2]), ConcordanceLine::of(&hit)));
            }
            if text.lines.len() > self.size {
                text.lines.pop_last();
            }
        });
        text.lines.len() - before
    }

    /// The numbers of the hits that [`Sampling::draw`] takes of this many, by Floyd's algorithm.
    pub fn drawn(self, hits: u64) -> BTreeSet<u64> {
        let mut rng = Rng::from_u64(self.seed);
        let mut drawn = BTreeSet::new();
        for last in hits.saturating_sub(self.size as u64)..hits {
            if !drawn.insert(rng.below(last + 1)) {
                drawn.insert(last);
            }
        }
        drawn
    }

    /// Returns a page of the sample. Each hit has the same chance to be in it.
    pub fn draw(self, texts: Vec<Candidates>, request: &ConcordanceRequest) -> Concordance {
        let drawn = self.drawn(texts.iter().map(|text| text.hits).sum());
        let mut sample = Concordance { hits: drawn.len() as u64, lines: BTreeMap::new() };
        let mut first = 0;
        for (text, Candidates { hits, lines }) in texts.into_iter().enumerate() {
            let share = drawn.range(first..first + hits).count();
            sample
                .lines
                .extend(lines.into_values().take(share).map(|(key, line)| (SortKey { text, ..key }, line)));
            first += hits;
        }

        sample.lines.retain(|key, _| request.after.as_ref().is_none_or(|after| after < key));
        sample.cut(request.limit);
        sample
    }
}

//! Only for wordraft's own crates. Any release may change or remove these items.

use crate::{Concordance, ConcordanceRequest, HitPositions, Query, Sampling, Segment, SortKey};
use std::collections::BTreeSet;

/// A complete text, without a copy.
pub fn whole(text: Vec<u8>) -> Segment {
    Segment::whole(text)
}

/// Gives the buffer of [`whole`] back.
pub fn into_text(segment: Segment) -> Vec<u8> {
    segment.into_text()
}

/// Searches a segment that has several texts. `locate` turns an offset in it into the index of a text, and an offset in that.
pub fn add_lines(
    lines: &mut Concordance,
    query: &Query,
    segment: &Segment,
    request: &ConcordanceRequest,
    locate: &dyn Fn(u64) -> (usize, u64),
) {
    lines.search(query, segment, request, locate);
}

/// The key of the last line, if the page is full.
pub fn last_key<'a>(lines: &'a Concordance, request: &ConcordanceRequest) -> Option<&'a SortKey> {
    lines.lines.keys().next_back().filter(|_| lines.len() >= request.limit)
}

/// Gives the texts other indexes, and keeps the lines of the requested page.
pub fn renumbered(
    lines: Concordance,
    index: &dyn Fn(usize) -> usize,
    request: &ConcordanceRequest,
) -> Concordance {
    let mut page = Concordance { hits: lines.hits, ..Concordance::default() };
    for (key, line) in lines.lines {
        let key = SortKey { text: index(key.text), ..key };
        if request.after.as_ref().is_none_or(|after| *after < key) {
            page.lines.insert(key, line);
        }
    }
    page.cut(request.limit);
    page
}

/// Adds a hit at this offset.
pub fn add_position(positions: &mut HitPositions, at: u64) {
    positions.hits += 1;
    positions.insert(at);
}

/// The numbers of the hits that [`Sampling::draw`] takes of this many.
pub fn drawn(sampling: Sampling, hits: u64) -> BTreeSet<u64> {
    sampling.drawn(hits)
}

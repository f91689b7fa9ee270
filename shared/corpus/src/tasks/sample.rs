//! A random sample of hits.

use super::{Measure, Tally};
use crate::executor::scan_for;
use crate::patterns::Pattern;
use crate::{Classes, Corpus, Error, ErrorKind, NONE, ROW_BYTES};
use parking_lot::Mutex;
use search::{Candidates, Concordance, ConcordanceRequest, Sampling, Segment, Span};
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};

impl Corpus<'_> {
    /// Returns a page of a sample of the hits of any of these patterns, and the number of all their hits.
    pub fn sample(
        &self,
        patterns: Vec<Pattern>,
        request: &ConcordanceRequest,
        sampling: Sampling,
    ) -> Result<(Concordance, u64), Error> {
        let queries: Vec<_> = patterns.iter().map(|it| it.query(self.mode())).collect::<Result<_, _>>()?;
        let scan = scan_for(self.mode(), &queries, Span { left: request.width, right: request.width });

        // Only the texts that are drawn need lines, and their numbers of hits tell which those are. A stream is read only once.
        let mut candidates = BTreeMap::<usize, Candidates>::new();
        let mut drawn = None;
        if self.store().is_some() {
            let mut tally = Tally::new(Measure::Never);
            tally.add_search(patterns);
            let hits = self.run(&tally)?.hits.remove(0);
            drawn = Some(drawn_texts(&hits, sampling, self.texts()?.len()));
            for (text, hits) in hits {
                candidates.entry(text).or_default().hits = hits;
            }
        }

        let held = AtomicUsize::new(0);
        let add = |text: &Mutex<Candidates>, segment: &Segment| {
            let more = sampling.search(&queries, segment, request, &mut text.lock()) * ROW_BYTES;
            let bytes = held.fetch_add(more, Relaxed) + more;
            if !self.fits_memory(bytes) {
                return Err(ErrorKind::TooLarge
                    .error("this sample needs too much memory", "draw fewer hits, or select fewer texts"));
            }
            self.budget().reserve(bytes)
        };
        candidates
            .extend(self.read(&scan, drawn.as_ref(), &Mutex::default, &add, &|text| Ok(text.into_inner()))?);

        let hits = candidates.values().map(|text| text.hits).sum();
        let indexes: Vec<usize> = candidates.keys().copied().collect();
        let whole_sample = ConcordanceRequest { limit: usize::MAX, after: None, ..request.clone() };
        let sample = sampling.draw(candidates.into_values().collect(), &whole_sample);
        Ok((sample.renumbered(&|text| indexes[text], request), hits))
    }
}

/// One class with the texts whose hits are drawn.
fn drawn_texts(hits: &[(usize, u64)], sampling: Sampling, texts: usize) -> Classes {
    let drawn = sampling.drawn(hits.iter().map(|(_, hits)| hits).sum());
    let mut classes = Classes { of_texts: vec![NONE; texts], len: 1 };
    let mut first = 0;
    for (text, hits) in hits {
        if drawn.range(first..first + hits).next().is_some() {
            classes.of_texts[*text] = 0;
        }
        first += hits;
    }
    classes
}

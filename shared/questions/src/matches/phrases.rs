//! Counts the different phrases that a search finds.

use super::variants::Counted;
use crate::survey::{Aim, Search};
use crate::syntax::PortableQuery;
use crate::{Corpus, Scan};
use parking_lot::Mutex;
use search::{Query, Segment, Span, for_each_hit};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::ops::ControlFlow;

/// `* *` would find as many as the texts have words.
const PHRASES_MAX: usize = 20_000;

#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct PhraseCounts(BTreeMap<Vec<u8>, u64>);

impl PhraseCounts {
    /// `None` if there are too many.
    pub(super) fn of<C: Corpus>(corpus: &C, query: PortableQuery) -> Result<Option<Vec<Counted>>, C::Error> {
        let scan = Scan::new(query.parse(corpus.mode())?, 0, 0);
        let search = Search { queries: vec![query], aim: Aim::Phrases };
        let mut all = match search.run(corpus, (0, 0))? {
            Some(found) => found.phrases,
            None => PhraseCounts::scan(corpus, &scan)?,
        };
        all.join(search.in_rows(corpus)?.phrases);
        Ok((!all.are_too_many()).then(|| all.0.into_iter().collect()))
    }

    fn scan<C: Corpus>(corpus: &C, scan: &Scan) -> Result<PhraseCounts, C::Error> {
        let all = Mutex::new(PhraseCounts::default());
        let add = |text: &Mutex<PhraseCounts>, segment: &Segment| {
            let mut found = PhraseCounts::default();
            found.search(&scan.query, segment);
            text.lock().join(found);
            Ok(())
        };
        let end = |text: Mutex<PhraseCounts>| {
            all.lock().join(text.into_inner());
            Ok(())
        };
        corpus.scan(scan, |_| Mutex::default(), add, end)?;
        Ok(all.into_inner())
    }

    fn are_too_many(&self) -> bool {
        self.0.len() > PHRASES_MAX
    }

    pub fn search(&mut self, query: &Query, segment: &Segment) {
        for_each_hit(query, segment, Span { left: 0, right: 0 }, |hit| {
            if self.are_too_many() {
                return ControlFlow::Break(());
            }
            *self.0.entry(hit.words().collect::<Vec<_>>().join(&b' ')).or_default() += 1;
            ControlFlow::Continue(())
        });
    }

    pub fn join(&mut self, other: PhraseCounts) {
        for (phrase, count) in other.0 {
            if self.are_too_many() {
                return;
            }
            *self.0.entry(phrase).or_default() += count;
        }
    }
}

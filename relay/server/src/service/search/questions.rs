//! What is asked about words in stored texts.

use super::super::sides::is_count_of;
use super::super::table::StoredTable;
use super::super::{ServiceResult, Whole};
use super::each::lock;
use super::sizes::Key;
use super::{Beside, uncut};
use crate::driver::NodeHandle;
use base::limits;
use node::api::{ErrorCode, RequestError};
use node::state_machine::{Document, JobKind, JobResult, JobState};
use search::{
    Collocates, Concordance, ConcordanceLine, ConcordanceRequest, Counter, HitPositions, Query, Segment,
    Sizes, Sort, SortKey, Span,
};
use std::collections::BTreeSet;
use std::ops::ControlFlow;
use std::sync::{Arc, Mutex};
use words::Mode;

/// A page of a concordance.
pub struct FoundLines {
    /// `None`: not all was looked at.
    pub hits: Option<u64>,
    pub lines: Vec<(SortKey, ConcordanceLine)>,
}

impl NodeHandle {
    /// Where a phrase stands. In the order of the texts, it stops when it has as many lines as are wanted.
    pub async fn find_lines(
        &self,
        texts: &[Document],
        query: Query,
        wanted: ConcordanceRequest,
    ) -> ServiceResult<FoundLines> {
        let start = match &wanted.after {
            Some(after) if wanted.sort == Sort::Text => (after.text, after.at),
            _ => (0, 0),
        };
        let reach = Span { left: wanted.width, right: wanted.width };
        let (searched, asked) = (query.clone(), wanted.clone());
        let ask = move |text: usize, stretch: &Segment| Ok(Concordance::of(&searched, text, stretch, &asked));
        let mut found = Concordance::default();
        let is_whole = self
            .search(texts, start, (&query, reach), ask, |_, lines| {
                found.join(lines, &wanted);
                match wanted.sort == Sort::Text && found.len() >= wanted.limit {
                    true => ControlFlow::Break(()),
                    false => ControlFlow::Continue(()),
                }
            })
            .await?;
        let hits = Some(found.hits).filter(|_| is_whole && start == (0, 0));
        Ok(FoundLines { hits, lines: found.into_lines().collect() })
    }

    /// Of each text where a phrase is in it, and how many words there are.
    pub async fn spread(&self, texts: &[Document], query: Query) -> ServiceResult<Vec<(HitPositions, u64)>> {
        let (searched, sizes) = (query.clone(), Sizes::new(query.mode()));
        let keys: Vec<Key> = texts.iter().map(|text| Key::new(text, query.mode())).collect();
        let known: Vec<Option<u64>> = keys.iter().map(Key::words).collect();
        let mut found: Vec<(HitPositions, u64)> =
            known.iter().map(|words| (HitPositions::default(), words.unwrap_or_default())).collect();
        let ask = move |text: usize, stretch: &Segment| {
            let words = if known[text].is_some() { Ok(0) } else { sizes.words(stretch) };
            Ok((HitPositions::of(&searched, stretch), words.map_err(uncut)?))
        };
        let reach = Span { left: 0, right: 0 };
        self.search(texts, (0, 0), (&query, reach), ask, |text, (marks, words)| {
            found[text].0.join(marks);
            found[text].1 += words;
            ControlFlow::Continue(())
        })
        .await?;
        keys.into_iter().zip(&found).for_each(|(key, (_, words))| key.remember(*words));
        Ok(found)
    }

    /// The words that stand beside a phrase at least `min` times. How often each comes at all is read from a count of the same texts if
    /// there is one; else they are counted here.
    pub async fn beside(
        &self,
        texts: &[Document],
        query: Query,
        window: Span,
        min: u64,
    ) -> ServiceResult<Beside> {
        let counted = self.count_of(texts, query.mode()).await?;
        let (mode, counts) = (query.mode(), counted.is_none());
        let (found, whole) = (Arc::new(Mutex::new(Vec::<Collocates>::new())), Arc::new(Whole::new(mode)));
        let (searched, idle, joined) = (query.clone(), found.clone(), whole.clone());
        let search = move |counter: &Option<Counter>, stretch: &Segment| {
            // Whoever begins takes one, and brings it back.
            let mut mine = lock(&idle).pop().unwrap_or_default();
            mine.search(&searched, stretch, window);
            check_number(&mine)?;
            lock(&idle).push(mine);
            counter.as_ref().map_or(Ok(()), |counter| check_memory(counter.add(stretch).map_err(uncut)?))
        };
        // Each text by itself: a word that is cut in one does not stand elsewhere in another.
        let join = move |counter: Option<Counter>| {
            counter.map_or(Ok(()), |counter| check_memory(joined.add(counter.into_words())))
        };
        let begin = move || counts.then(|| Counter::new(mode));
        self.for_each_text(texts, (query, window), begin, search, join).await?;
        let summed = tokio::task::spawn_blocking(move || {
            let mut all = Collocates::default();
            for one in std::mem::take(&mut *lock(&found)) {
                all.join(one);
                check_number(&all)?;
            }
            let mut beside = Beside::new(all, min);
            if counts {
                beside.count_all(&whole.take());
            }
            Ok::<_, RequestError>(beside)
        });
        let mut beside = summed.await.map_err(super::ended_early)??;
        if let Some(result) = counted {
            beside.total = result.summary.totals.total;
            let first = beside.words.first().map(|(word, ..)| word.clone()).unwrap_or_default();
            let table = StoredTable::new(self, &result);
            table.for_each_from(&first, 0, |entry| beside.count(entry.word, entry.count)).await?;
        }
        Ok(beside)
    }

    /// A finished count of exactly these texts.
    pub(super) async fn count_of(&self, texts: &[Document], mode: Mode) -> ServiceResult<Option<JobResult>> {
        let texts: BTreeSet<_> = texts.iter().map(|text| text.id).collect();
        let jobs = self.jobs().await?.into_iter();
        let mut results = jobs.filter_map(|job| {
            let is_same = is_count_of(&job, &texts, (mode, JobKind::Words));
            match job.state {
                JobState::Done(result) if is_same => Some(*result),
                _ => None,
            }
        });
        Ok(results.next())
    }
}

fn check_number(found: &Collocates) -> ServiceResult<()> {
    if found.are_too_many() {
        let max = limits::COLLOCATES_MAX;
        return Err(too_large(
            format!("more than {max} different words stand beside it"),
            "search for a rarer word, or look at fewer words to its sides",
        ));
    }
    Ok(())
}

/// Of words that are counted for one question.
pub fn check_memory(bytes: usize) -> ServiceResult<()> {
    match bytes > limits::SEARCH_COUNT_BYTES_MAX {
        true => Err(too_large(
            "these texts have too many different words to be counted for one question".to_owned(),
            "count them first, in the same mode, and ask about one text at a time",
        )),
        false => Ok(()),
    }
}

fn too_large(message: String, hint: &str) -> RequestError {
    RequestError { code: ErrorCode::TooLarge, message, hint: hint.to_owned() }
}

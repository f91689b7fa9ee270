//! Compares finished counts, word by word, out of their stored tables.

use super::beside::{beside, slices};
use super::sides::Pair;
use super::table::StoredTable;
use super::words::result_of;
use super::{Hidden, ServiceResult, unexpected_reply};
use crate::driver::NodeHandle;
use futures_util::future::{try_join, try_join_all};
use measures::{ComparedTexts, Comparison, ComparisonReport, ExplainedWord, Keyword, Keywords};
use node::api::{ErrorCode, RequestError};
use node::state_machine::JobResult;
use std::ops::ControlFlow;
use tokio::task::spawn_blocking;
use words::{Entry, as_counted};

impl NodeHandle {
    /// The words that are typical of each side: up to `top`, of those that come `min` times in one of them.
    pub async fn compare(
        &self,
        pair: &Pair,
        min: u64,
        top: usize,
        hidden: &Hidden,
    ) -> ServiceResult<ComparisonReport> {
        let results = pair.results()?;
        let totals = results.map(|result| result.summary.totals);
        let words = totals.map(|totals| totals.total);
        let parts = slices(results).into_iter().map(|range| {
            let (node, jobs, hidden) = (self.clone(), pair.jobs.clone(), hidden.clone());
            // Reading many words takes a thread of its own.
            spawn_blocking(move || -> ServiceResult<_> {
                let mut typical = Keywords::new(words, min, top);
                let results = [result_of(&jobs[0])?, result_of(&jobs[1])?];
                beside(&node, results, &range, |word, counts| {
                    if !hidden.hides(word) {
                        typical.offer(counts, || word.to_vec());
                    }
                })?;
                Ok(typical.finish())
            })
        });
        let mut typical = Keywords::new(words, min, top);
        for found in try_join_all(parts).await.map_err(|_| unexpected_reply())? {
            for Keyword { word, comparison } in found?.into_iter().flatten() {
                typical.offer([comparison.here, comparison.there], || word);
            }
        }
        let text = |side: usize| ComparedTexts {
            name: pair.names[side].clone(),
            total: words[side],
            unique: totals[side].unique,
            job: Some(pair.jobs[side].id),
        };
        Ok(ComparisonReport::new(pair.mode(), [text(0), text(1)], typical.finish()))
    }

    /// How the figures of one word are computed.
    pub async fn explain(&self, pair: &Pair, word: &str) -> ServiceResult<ExplainedWord> {
        let [a, b] = pair.results()?;
        let word = as_counted(pair.mode(), word);
        let count = |result| self.count_in(result, &word);
        let (here, there) = try_join(count(a), count(b)).await?;
        let word = String::from_utf8_lossy(&word);
        if here.max(there) == 0 {
            return Err(RequestError {
                code: ErrorCode::NotFound,
                message: format!("\"{word}\" is in neither text"),
                hint: "the table lists the words".to_owned(),
            });
        }
        let [words_here, words_there] = [a, b].map(|result| result.summary.totals.total);
        Ok(ExplainedWord::new(&word, &Comparison { here, there, words_here, words_there }))
    }

    async fn count_in(&self, result: &JobResult, word: &[u8]) -> ServiceResult<u64> {
        let mut count = 0;
        let find = |entry: Entry<'_>| {
            if entry.word == word {
                count = entry.count;
            }
            if entry.word < word { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        };
        StoredTable::new(self, result).for_each_from(word, 0, find).await?;
        Ok(count)
    }
}

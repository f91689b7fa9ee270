//! How words are spread over texts.

use super::super::{Frequencies, ServiceResult};
use super::each::{all_words, lock};
use super::questions::check_memory;
use super::{ended_early, uncut};
use crate::driver::NodeHandle;
use futures_util::future::try_join_all;
use node::state_machine::Job;
use search::Counter;
use std::sync::{Arc, Mutex};

impl NodeHandle {
    /// Looks words of a count up in each of its texts, which is counted by itself for that.
    pub async fn look_up(&self, job: &Job, words: Frequencies) -> ServiceResult<Frequencies> {
        if job.documents.len() == 1 {
            return Ok(words.of_one_text());
        }
        let texts = try_join_all(job.documents.iter().map(|id| self.document(*id))).await?;
        let mode = job.options.mode;
        let words = Arc::new(Mutex::new(words));
        let told = words.clone();
        let add = move |counter: Counter| {
            let table = counter.into_table();
            lock(&told).add(&table);
            Ok(())
        };
        let count = |counter: &Counter, stretch: &_| check_memory(counter.add(stretch).map_err(uncut)?);
        self.for_each_text(&texts, all_words(mode), move || Counter::new(mode), count, add).await?;
        let words = Arc::into_inner(words).and_then(|words| words.into_inner().ok());
        words.ok_or_else(|| ended_early("somebody still looks words up"))
    }
}

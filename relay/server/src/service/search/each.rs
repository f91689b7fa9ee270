//! Makes something of each text by itself.

use super::{ServiceResult, ended_early};
use crate::driver::NodeHandle;
use futures_util::future::try_join_all;
use node::state_machine::Document;
use search::{Query, Segment, Span};
use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio::task::spawn_blocking;
use words::Mode;

impl NodeHandle {
    /// For each text, `add` gets all of its stretches, on several threads and in any order, with what `begin` has made for it, and
    /// `end` what has become of that.
    pub(super) async fn for_each_text<S: Send + Sync + 'static, T: Send + 'static>(
        &self,
        texts: &[Document],
        (query, reach): (Query, Span),
        begin: impl Fn() -> S + Send + Sync + 'static,
        add: impl Fn(&S, &Segment) -> ServiceResult<()> + Send + Sync + 'static,
        end: impl Fn(S) -> ServiceResult<T> + Send + Sync + 'static,
    ) -> ServiceResult<Vec<T>> {
        let begun: Arc<Mutex<BTreeMap<usize, Arc<S>>>> = Arc::default();
        let (asked, end) = (begun.clone(), Arc::new(end));
        let ask = move |text, stretch: &Segment| {
            let made = lock(&asked).entry(text).or_insert_with(|| Arc::new(begin())).clone();
            add(&made, stretch)
        };
        // All threads are done with this text.
        let close = |text| {
            let (made, end) = (lock(&begun).remove(&text).and_then(Arc::into_inner), end.clone());
            spawn_blocking(move || end(made.ok_or_else(|| ended_early("somebody still reads a text"))?))
        };
        let (mut ended, mut last) = (Vec::new(), None);
        self.search(texts, (0, 0), (&query, reach), ask, |text, ()| {
            let before = last.replace(text).filter(|before| *before != text);
            ended.extend(before.map(close));
            ControlFlow::Continue(())
        })
        .await?;
        ended.extend(last.map(close));
        try_join_all(ended).await.map_err(ended_early)?.into_iter().collect()
    }
}

/// No word in particular, and nothing beside it.
pub fn all_words(mode: Mode) -> (Query, Span) {
    (Query::any_word(mode), Span { left: 0, right: 0 })
}

pub fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

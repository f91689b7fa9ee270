//! The cluster's stored texts and counts as a [`Corpus`].
//!
//! Questions are synchronous and CPU-bound, so each runs on a blocking thread, which waits for the node when it needs a block.

use super::ServiceResult;
use super::chosen::{AllFields, Chosen, Stored, choose_within, no_field};
use super::sides::is_count_of;
use super::table::{self, BLOCKS_AHEAD, result_of};
use crate::budget::{self, Interest, QuestionBudget, Queue};
use crate::driver::{NodeHandle, cores};
use base::ids::{DocumentId, Hash, JobId};
use base::limits;
use bytes::Bytes;
use futures_util::future::{OptionFuture, join_all};
use futures_util::stream::{self, BoxStream, StreamExt as _, TryStreamExt as _};
use node::api::{ErrorCode, RequestError};
use node::authorship;
use node::sources::own_fields;
use node::state_machine::{BlockRef, Document, Job, JobKind};
use parking_lot::Mutex;
use questions::fields::value_of;
use questions::survey::{Order, Take};
use questions::{Budget, Corpus, Count, ErrorKind, Scan, Text};
use search::{Segment, Segmenter};
use std::collections::HashMap;
use std::ops::ControlFlow;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, LazyLock};
use words::{Entry, Mode, Totals};

/// A node accepts only [`limits::REQUESTS_WAITING_MAX`] requests, and a job can have more texts.
const LOOKUPS_AT_ONCE: usize = 512;

/// A scan requests small blocks together, up to this size.
const BATCH_BYTES: u32 = 128 << 10;
/// Added to the size of each piece, so that all scans of a room stay below [`limits::STORE_OPERATIONS_MAX`].
const PIECE_COST: u32 = 4 << 10;

/// The number of words in a text, by content and mode.
static SIZES: LazyLock<Mutex<HashMap<(Hash, Mode), u64>>> = LazyLock::new(Mutex::default);

/// Why a question about stored texts failed.
#[derive(Debug)]
pub struct CorpusError(pub RequestError);

type Result<T> = std::result::Result<T, CorpusError>;

impl From<RequestError> for CorpusError {
    fn from(error: RequestError) -> CorpusError {
        CorpusError(error)
    }
}

impl From<questions::Error> for CorpusError {
    fn from(error: questions::Error) -> CorpusError {
        let code = match error.kind {
            ErrorKind::Invalid => ErrorCode::BadRequest,
            ErrorKind::NotFound => ErrorCode::NotFound,
            ErrorKind::TooLarge => ErrorCode::TooLarge,
        };
        RequestError { code, message: error.message, hint: error.hint.to_owned() }.into()
    }
}

fn aborted(why: impl std::fmt::Display) -> RequestError {
    super::defect(format!("the search ended early: {why}"))
}

/// Access to a node from the threads of a question.
#[derive(Clone)]
pub struct Blocking {
    pub(crate) node: NodeHandle,
    budget: Arc<QuestionBudget>,
}

/// A question that has left its queue.
pub(crate) struct Admitted {
    cluster: Blocking,
    interest: Interest,
}

impl Admitted {
    pub async fn wait(node: NodeHandle, queue: Queue) -> Admitted {
        let (budget, interest) = budget::PROCESS.admit(node.room(), queue).await;
        Admitted { cluster: Blocking { node, budget: Arc::new(budget) }, interest }
    }

    /// Runs `work` on a blocking thread, when it is its turn. If the future is dropped, the work fails at its next checkpoint.
    pub async fn run<T: Send + 'static, E: From<RequestError> + Send + 'static>(
        self,
        work: impl FnOnce(Blocking) -> std::result::Result<T, E> + Send + 'static,
    ) -> std::result::Result<T, E> {
        let Admitted { cluster, interest: _interest } = self;
        let work = move || {
            cluster.checkpoint()?;
            work(cluster)
        };
        tokio::task::spawn_blocking(work).await.map_err(aborted)?
    }
}

impl Blocking {
    /// Waits in a queue, and then [runs](Admitted::run) `work`.
    pub(crate) async fn run<T: Send + 'static, E: From<RequestError> + Send + 'static>(
        node: NodeHandle,
        queue: Queue,
        work: impl FnOnce(Blocking) -> std::result::Result<T, E> + Send + 'static,
    ) -> std::result::Result<T, E> {
        Admitted::wait(node, queue).await.run(work).await
    }

    pub(crate) fn budget(&self) -> &dyn Budget {
        &*self.budget
    }

    pub(crate) fn wait<T>(&self, call: impl Future<Output = T>) -> ServiceResult<T> {
        self.budget.wait(call).map_err(aborted)
    }

    pub(crate) fn checkpoint(&self) -> ServiceResult<()> {
        self.budget.checkpoint().map_err(aborted)
    }

    pub(crate) fn reserve(&self, bytes: usize) -> ServiceResult<()> {
        self.budget.reserve(bytes).map_err(aborted)
    }
}

/// Runs `work` for each item on a separate thread, and returns the results in order.
fn in_parallel<I: Send, T: Send>(
    items: impl IntoIterator<Item = I>,
    work: &(impl Fn(I) -> Result<T> + Sync),
) -> Result<Vec<T>> {
    std::thread::scope(|scope| {
        let threads: Vec<_> = items.into_iter().map(|item| scope.spawn(move || work(item))).collect();
        threads.into_iter().map(|thread| thread.join().map_err(|_| aborted("a thread panicked"))?).collect()
    })
}

/// The texts and word rules of a question.
pub struct Selected {
    pub mode: Mode,
    pub documents: Vec<Document>,
    /// Of all texts in the room.
    fields: Arc<AllFields>,
    /// Their count, if the question needs one.
    pub job: Option<Arc<Job>>,
    /// What was left out.
    pub warnings: Vec<String>,
}

impl Selected {
    /// Replaces names by [`authorship::labels`], and sorts the texts by those.
    pub fn label(&mut self) {
        let labels = authorship::labels(self.documents.iter(), &self.fields);
        if !labels.is_empty() {
            for text in &mut self.documents {
                labels.get(&text.id).inspect(|label| text.name.clone_from(label));
            }
            self.documents.sort_by_cached_key(|text| super::sort_key(&text.name));
        }
    }
}

impl Blocking {
    /// The texts that `which` selects.
    pub(crate) fn select(&self, which: &str, mode: Mode) -> ServiceResult<Selected> {
        let which = self.wait(self.node.texts_of_job(which))?;
        let catalogue = self.wait(self.node.catalogue())??;
        let mode = self.wait(self.node.mode_in_use(mode))??;

        let fields = catalogue.fields.clone();
        let Chosen { texts, warnings } =
            choose_within(&catalogue.texts, &fields, &which, Stored::Once, &|| self.checkpoint())?;
        Ok(Selected { mode, documents: texts, fields, job: None, warnings })
    }
}

impl NodeHandle {
    /// The texts of a finished count.
    pub(crate) async fn select_counted(&self, job: JobId) -> ServiceResult<Selected> {
        let job = Arc::new(self.job(job).await?);
        result_of(&job)?;

        // The count of a single text says all about it, and outlives it.
        let documents =
            if job.documents.len() > 1 { self.documents_by_id(&job.documents).await? } else { Vec::new() };
        Ok(Selected {
            mode: job.options.mode,
            documents,
            fields: Arc::default(),
            job: Some(job),
            warnings: Vec::new(),
        })
    }

    /// The newest finished count of exactly these texts.
    pub(crate) async fn count_of(&self, texts: &Selected) -> ServiceResult<Option<Arc<Job>>> {
        if texts.job.is_some() {
            return Ok(texts.job.clone());
        }

        let ids = texts.documents.iter().map(|text| text.id).collect();
        let mut jobs = self.jobs().await?;
        jobs.retain(|job| is_count_of(job, &ids, (texts.mode, JobKind::Words)) && result_of(job).is_ok());
        Ok(jobs.into_iter().max_by_key(|job| (job.submitted_at, job.id)).map(Arc::new))
    }

    /// A job's id stands for its texts, whose ids might not fit into a URL. Anything else is returned unchanged.
    async fn texts_of_job(&self, which: &str) -> String {
        match OptionFuture::from(which.trim().parse().ok().map(|id| self.job(id))).await {
            Some(Ok(job)) => job.documents.iter().map(ToString::to_string).collect::<Vec<_>>().join(","),
            _ => which.to_owned(),
        }
    }

    async fn documents_by_id(&self, ids: &[DocumentId]) -> ServiceResult<Vec<Document>> {
        let ids = stream::iter(ids.iter().copied());
        ids.map(|id| self.document(id)).buffered(LOOKUPS_AT_ONCE).try_collect().await
    }
}

pub struct StoredCorpus {
    cluster: Blocking,
    selected: Selected,
    texts: Vec<Text>,
    /// Of a scan.
    threads: usize,
    has_scanned: AtomicBool,
}

impl StoredCorpus {
    pub fn new(cluster: Blocking, selected: Selected) -> StoredCorpus {
        let texts = selected.documents.iter().map(|Document { id, name, .. }| {
            let fields = Arc::new(own_fields(selected.fields.get(id)));
            Text { id: id.to_string(), name: name.clone(), fields }
        });
        // One of the threads is usually waiting for a block.
        let threads = cores() + 1;
        StoredCorpus {
            cluster,
            texts: texts.collect(),
            selected,
            threads,
            has_scanned: AtomicBool::new(false),
        }
    }

    /// Each thread of a scan holds words or texts of its own. A question that runs out of memory therefore starts over with fewer, so
    /// that a machine with more cores refuses no more.
    pub fn answer<T>(mut self, ask: impl Fn(&StoredCorpus) -> Result<T>) -> Result<T> {
        loop {
            let answer = ask(&self);
            let is_too_large =
                matches!(&answer, Err(CorpusError(error)) if error.code == ErrorCode::TooLarge);
            if !is_too_large || self.threads == 1 || !self.has_scanned.load(Relaxed) {
                return answer;
            }
            self.threads = self.threads.div_ceil(4);
        }
    }

    fn size_key(&self, text: usize) -> (Hash, Mode) {
        let blocks = self.selected.documents[text].blocks.iter();
        (Hash::of(&blocks.flat_map(|block| *block.hash.as_bytes()).collect::<Vec<_>>()), self.mode())
    }

    /// Streams the blocks from a text and byte on. It starts one block early, for the left context of a hit.
    fn pieces(&self, (first, at): (usize, u64)) -> BoxStream<'_, Result<Piece<Bytes>>> {
        let mut pieces = Vec::new();
        for (text, document) in self.selected.documents.iter().enumerate().skip(first) {
            let (mut offset, last) = (0, document.blocks.len().saturating_sub(1));
            for index in 0..=last {
                let block = document.blocks.get(index).copied();
                pieces.push(Piece { text, offset, block, is_last: index == last });
                offset += block.map_or(0, |block| u64::from(block.bytes));
            }
        }
        let begun = pieces.partition_point(|piece| piece.text == first && piece.offset <= at);
        let read = move |Piece { text, offset, block, is_last }: Piece<BlockRef>| async move {
            let block = OptionFuture::from(block.map(|block| self.cluster.node.read_block(block))).await;
            Ok(Piece { text, offset, block: block.transpose()?, is_last })
        };
        let batches = batches(&pieces[begun.saturating_sub(2)..]);
        let batches = stream::iter(batches).map(move |batch| join_all(batch.into_iter().map(read)));
        batches.buffered(BLOCKS_AHEAD).flat_map(stream::iter).boxed()
    }
}

/// Groups pieces that are requested together: one large block, or many small ones.
fn batches(pieces: &[Piece<BlockRef>]) -> Vec<Vec<Piece<BlockRef>>> {
    let mut filled = 0;
    let batches = pieces.chunk_by(|piece, _| {
        filled += PIECE_COST + piece.block.map_or(0, |block| block.bytes);
        filled = if filled < BATCH_BYTES { filled } else { 0 };
        filled > 0
    });
    batches.map(<[_]>::to_vec).collect()
}

#[derive(Clone)]
struct Piece<B> {
    text: usize,
    offset: u64,
    /// `None` if the text is empty.
    block: Option<B>,
    is_last: bool,
}

impl Corpus for StoredCorpus {
    type Error = CorpusError;
    type Count = StoredCount;
    const LIMITS_MEMORY: bool = true;

    fn mode(&self) -> Mode {
        self.selected.mode
    }

    fn budget(&self) -> &dyn Budget {
        self.cluster.budget()
    }

    fn texts(&self) -> Option<&[Text]> {
        Some(&self.texts)
    }

    /// Threads take segments in turn, across texts. The last thread to release a text's state ends that text.
    fn scan<S: Send + Sync, T: Send>(
        &self,
        scan: &Scan,
        begin: impl Fn(Option<usize>) -> S + Sync,
        add: impl Fn(&S, &Segment) -> std::result::Result<(), questions::Error> + Sync,
        end: impl Fn(S) -> std::result::Result<T, questions::Error> + Sync,
    ) -> Result<Vec<(Text, T)>> {
        let source = Mutex::new((self.pieces(scan.start), None));
        let next = || -> Result<_> {
            let (pieces, current) = &mut *source.lock();
            while !scan.stop.load(Relaxed)
                && let Some(piece) = self.cluster.wait(pieces.next())?
            {
                let Piece { text, offset, block, is_last } = piece?;
                let block = block.unwrap_or_default();
                let (state, segmenter) = current.get_or_insert_with(|| {
                    (Arc::new(begin(Some(text))), Segmenter::from_position(&scan.query, scan.span, offset))
                });
                if is_last {
                    let last = current
                        .take()
                        .map(|(state, rest)| rest.finish_with(&block).map(|segment| (text, state, segment)));
                    return Ok(last.transpose().map_err(questions::Error::from)?);
                }
                if let Some(segment) = segmenter.push(&block).map_err(questions::Error::from)? {
                    return Ok(Some((text, state.clone(), segment)));
                }
            }
            Ok(None)
        };

        let work = || -> Result<_> {
            let mut results = Vec::new();
            while let Some((text, state, segment)) = next()? {
                // Stop before releasing the state, or another thread could end an incomplete text.
                add(&state, &segment).inspect_err(|_| scan.stop.store(true, Relaxed))?;
                if let Some(state) = Arc::into_inner(state).filter(|_| !scan.stop.load(Relaxed)) {
                    results.push((text, end(state)?));
                }
            }
            Ok(results)
        };

        self.has_scanned.store(true, Relaxed);
        let results =
            in_parallel(0..self.threads, &|_| work().inspect_err(|_| scan.stop.store(true, Relaxed)))?;
        let mut results: Vec<_> = results.into_iter().flatten().collect();
        results.sort_unstable_by_key(|(text, _)| *text);
        Ok(results.into_iter().map(|(text, result)| (self.texts[text].clone(), result)).collect())
    }

    fn survey(&self, order: &Order, take: Take<'_>) -> Result<bool> {
        Ok(super::survey::survey(&self.cluster, &self.selected.documents, order, take)?)
    }

    fn field(&self, name: &str) -> Result<Vec<Option<String>>> {
        let values: Vec<_> = self.texts.iter().map(|text| value_of(&text.fields, name).cloned()).collect();
        if !values.is_empty() && values.iter().all(Option::is_none) {
            let message = format!("none of these texts has the field \"{name}\"");
            return Err(no_field(self.selected.fields.values(), &message).into());
        }
        Ok(values)
    }

    fn values_everywhere(&self, name: &str) -> Vec<String> {
        self.selected.fields.values().filter_map(|fields| value_of(fields, name).cloned()).collect()
    }

    fn bytes(&self) -> Option<u64> {
        Some(self.selected.documents.iter().map(|text| text.bytes).sum())
    }

    fn finished_count(&self) -> Result<Option<StoredCount>> {
        let job = self.cluster.wait(self.cluster.node.count_of(&self.selected))??;
        job.map(|job| StoredCount::new(&self.cluster, job)).transpose()
    }

    fn cached_size(&self, text: usize) -> Option<u64> {
        let key = self.size_key(text);
        SIZES.lock().get(&key).copied()
    }

    fn cache_size(&self, text: usize, words: u64) {
        let (key, mut sizes) = (self.size_key(text), SIZES.lock());
        if sizes.len() >= limits::SIZES_KNOWN_MAX {
            sizes.clear();
        }
        sizes.insert(key, words);
    }
}

/// The word list of a finished job.
pub struct StoredCount {
    cluster: Blocking,
    job: Arc<Job>,
    totals: Totals,
}

impl StoredCount {
    pub fn new(cluster: &Blocking, job: Arc<Job>) -> Result<StoredCount> {
        Ok(StoredCount { cluster: cluster.clone(), totals: result_of(&job)?.summary.totals, job })
    }
}

impl Count for StoredCount {
    type Error = CorpusError;

    fn mode(&self) -> Mode {
        self.job.options.mode
    }

    fn totals(&self) -> Totals {
        self.totals
    }

    fn job(&self) -> Option<JobId> {
        Some(self.job.id)
    }

    fn for_each_from(
        &self,
        word: &[u8],
        offset: u64,
        visit: impl FnMut(Entry<'_>) -> ControlFlow<()>,
    ) -> Result<()> {
        Ok(table::for_each_from(&self.cluster, result_of(&self.job)?, word, offset, visit)?)
    }

    fn join<S: Send>(
        &self,
        other: &StoredCount,
        begin: impl Fn() -> S + Sync,
        visit: impl Fn(&mut S, &[u8], [u64; 2]) + Sync,
    ) -> Result<Vec<S>> {
        let results = [result_of(&self.job)?, result_of(&other.job)?];
        in_parallel(table::slices(results), &|range| {
            let mut state = begin();
            table::join(&self.cluster, results, &range, |word, counts| visit(&mut state, word, counts))?;
            Ok(state)
        })
    }
}

//! The cluster as the [`Source`] of a question's texts and counts.
//!
//! Questions are synchronous and CPU-bound, so each runs on a blocking thread, which waits for the node when it needs a block.

use super::ServiceResult;
use super::table::{self, BLOCKS_AHEAD};
use crate::budget::{self, Interest, QuestionBudget, Queue};
use crate::driver::{NodeHandle, cores};
use base::ids::{DocumentId, JobId};
use bytes::Bytes;
use futures_util::future::{OptionFuture, join_all};
use futures_util::stream::{self, StreamExt as _, TryStreamExt as _};
use node::api::{ErrorCode, Reply, Request, RequestError};
use node::state_machine::{BlockRef, Document, Job};
use node::wire::session::Kind;
use questions::survey::{Order, Take};
use questions::{Budget, Count};
use std::ops::ControlFlow;
use std::sync::Arc;
use stored::survey::{Asker, survey, survey_rows};
use stored::tables::Tables;
use stored::{CorpusError, Selected, Source, result_of};
use words::{Entry, Mode, Totals};

/// A node accepts only [`base::limits::REQUESTS_WAITING_MAX`] requests, and a job can have more texts.
const LOOKUPS_AT_ONCE: usize = 512;

/// A scan requests small blocks together, up to this size.
const BATCH_BYTES: u32 = 128 << 10;
/// Added to the size of each block, so that all scans of a room stay below [`base::limits::STORE_OPERATIONS_MAX`].
const BLOCK_COST: u32 = 4 << 10;

type Result<T> = std::result::Result<T, CorpusError>;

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

impl Blocking {
    /// The texts that `which` selects.
    pub(crate) fn select(&self, which: &str, mode: Mode) -> ServiceResult<Selected> {
        let job = self.wait(OptionFuture::from(which.trim().parse().ok().map(|id| self.node.job(id))))?;
        let catalogue = self.wait(self.node.catalogue())??;
        let selected =
            catalogue.select(which, job.and_then(|job| job.ok()).as_ref(), mode, &|| self.checkpoint())?;
        selected.check_tables().map(|()| selected)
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
        let texts = Selected::of(documents, job.options.mode);
        Ok(Selected { job: Some(job), ..texts })
    }

    /// The newest finished count of exactly these texts.
    pub(crate) async fn count_of(&self, texts: &Selected) -> ServiceResult<Option<Arc<Job>>> {
        if texts.job.is_some() || texts.has_rows() {
            return Ok(texts.job.clone());
        }
        Ok(texts.newest_count(&self.intact_jobs().await?).cloned().map(Arc::new))
    }

    async fn documents_by_id(&self, ids: &[DocumentId]) -> ServiceResult<Vec<Document>> {
        let ids = stream::iter(ids.iter().copied());
        ids.map(|id| self.document(id)).buffered(LOOKUPS_AT_ONCE).try_collect().await
    }
}

impl Asker for Blocking {
    fn ask(&self, survey: Request, findings_bytes: usize) -> ServiceResult<Reply> {
        self.reserve(findings_bytes)?;
        self.wait(self.node.request(survey))?
    }
}

impl Source for Blocking {
    type Count = StoredCount;

    fn budget(&self) -> &dyn Budget {
        &*self.budget
    }

    /// One of them is usually waiting for a block.
    fn threads(&self) -> usize {
        cores() + 1
    }

    fn on_threads<T: Send>(&self, threads: usize, work: impl Fn() -> Result<T> + Sync) -> Result<Vec<T>> {
        in_parallel(0..threads, &|_| work())
    }

    fn read(&self, blocks: Vec<BlockRef>) -> impl Iterator<Item = ServiceResult<Bytes>> + Send {
        let read =
            |batch: Vec<BlockRef>| join_all(batch.into_iter().map(|block| self.node.read_block(block)));
        let mut blocks = stream::iter(stored::batches(&blocks, BATCH_BYTES, BLOCK_COST))
            .map(read)
            .buffered(BLOCKS_AHEAD)
            .flat_map(stream::iter)
            .boxed();
        std::iter::from_fn(move || self.wait(blocks.next()).unwrap_or_else(|ended| Some(Err(ended))))
    }

    fn survey(&self, texts: &[Document], order: &Order, take: Take<'_>) -> Result<bool> {
        Ok(survey(self, texts, order, take)?)
    }

    /// The nodes of one machine share its cores, and have nothing to gain from sending each other findings.
    fn surveys_rows(&self) -> bool {
        let Ok(Ok(cluster)) = self.wait(self.node.cluster()) else { return false };
        let servers = || cluster.members.iter().filter(|member| member.online && member.kind == Kind::Server);
        let own =
            servers().find(|member| member.node == cluster.node).and_then(|member| member.machine.as_ref());
        servers()
            .any(|member| member.node != cluster.node && (own.is_none() || member.machine.as_ref() != own))
    }

    fn survey_rows(&self, tables: &Tables, order: &Order, take: Take<'_>) -> Result<bool> {
        Ok(survey_rows(self, tables, order, take)?)
    }

    fn finished_count(&self, texts: &Selected) -> Result<Option<StoredCount>> {
        let job = self.wait(self.node.count_of(texts))??;
        job.map(|job| StoredCount::new(self, job)).transpose()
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

    /// Notes that the result has lost a block, if that is why it could not be read.
    fn check<T>(&self, read: ServiceResult<T>) -> ServiceResult<T> {
        if read.as_ref().is_err_and(|error| error.code == ErrorCode::NotFound) {
            self.cluster.node.damaged_results.insert(self.job.id);
        }
        read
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
        Ok(self.check(table::for_each_from(&self.cluster, result_of(&self.job)?, word, offset, visit))?)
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
            let read =
                table::join(&self.cluster, results, &range, |word, counts| visit(&mut state, word, counts));
            other.check(self.check(read))?;
            Ok(state)
        })
    }
}

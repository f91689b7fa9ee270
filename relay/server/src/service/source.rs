//! The cluster as the [`Source`] of a question's texts and counts.
//!
//! Questions are synchronous and CPU-bound, so each runs on a blocking thread, which waits for the node when it needs a block.

use super::ServiceResult;
use super::table::{self, BLOCKS_AHEAD, StoredTable};
use crate::budget::{self, Interest, QuestionBudget, Queue};
use crate::driver::{NodeHandle, cores};
use base::ids::JobId;
use bytes::Bytes;
use corpus::storage::RowTables;
use corpus::{Budget, Count, Error, Join};
use futures_util::future::join_all;
use futures_util::stream::{self, StreamExt as _};
use node::api::{ErrorCode, Reply, Request, RequestError};
use node::state_machine::{BlockRef, Job};
use node::wire::session::Kind;
use questions::Answerer;
use std::ops::ControlFlow;
use std::sync::Arc;
use stored::survey::Asker;
use stored::{Source, result_of};
use words::{Entry, Mode, Summary, Totals};

/// A scan requests small blocks together, up to this size.
const BATCH_BYTES: u32 = 128 << 10;
/// Added to the size of each block, so that all scans of a room stay below [`base::limits::STORE_OPERATIONS_MAX`].
const BLOCK_COST: u32 = 4 << 10;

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
        work: impl FnOnce(Blocking) -> Result<T, E> + Send + 'static,
    ) -> Result<T, E> {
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
        work: impl FnOnce(Blocking) -> Result<T, E> + Send + 'static,
    ) -> Result<T, E> {
        Admitted::wait(node, queue).await.run(work).await
    }

    /// The same question, with another handle of its node.
    pub(crate) fn with_node(&self, node: &NodeHandle) -> Blocking {
        Blocking { node: node.clone(), budget: self.budget.clone() }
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
    work: &(impl Fn(I) -> Result<T, Error> + Sync),
) -> Result<Vec<T>, Error> {
    std::thread::scope(|scope| {
        let threads: Vec<_> = items.into_iter().map(|item| scope.spawn(move || work(item))).collect();
        let panicked = |_| Error::of_storage(aborted("a thread panicked"));
        threads.into_iter().map(|thread| thread.join().map_err(panicked)?).collect()
    })
}

impl Asker for Blocking {
    fn ask(&self, survey: Request, findings_bytes: usize) -> ServiceResult<Reply> {
        self.reserve(findings_bytes)?;
        self.wait(self.node.request(survey))?
    }

    fn has_other_machines(&self) -> bool {
        let Ok(Ok(cluster)) = self.wait(self.node.cluster()) else { return false };
        let servers = || cluster.members.iter().filter(|member| member.online && member.kind == Kind::Server);
        let own =
            servers().find(|member| member.node == cluster.node).and_then(|member| member.machine.as_ref());
        servers()
            .any(|member| member.node != cluster.node && (own.is_none() || member.machine.as_ref() != own))
    }
}

impl Source for Blocking {
    type Result = StoredCount;

    fn budget(&self) -> &dyn Budget {
        &*self.budget
    }

    fn answerer(&self) -> Option<Answerer> {
        let profile = self.node.profile();
        Some(Answerer { node: self.node.id(), name: profile.name, is_relay: profile.observer })
    }

    /// One of them is usually waiting for a block.
    fn threads(&self) -> usize {
        cores() + 1
    }

    fn on_threads(&self, threads: usize, work: &(dyn Fn() -> Result<(), Error> + Sync)) -> Result<(), Error> {
        in_parallel(0..threads, &|_| work()).map(drop)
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

    fn asker(&self) -> Option<&dyn Asker> {
        Some(self)
    }

    fn row_tables(&self, mode: Mode) -> Option<Arc<RowTables>> {
        self.node.row_tables(mode)
    }

    fn want_row_tables(&self, mode: Mode, groups: Vec<Vec<BlockRef>>) {
        // An observer would have to fetch all the rows about which it can ask their holders.
        if !(self.node.profile().observer && self.has_other_machines()) {
            self.node.want_row_tables(mode, groups);
        }
    }

    fn jobs(&self) -> ServiceResult<Vec<Job>> {
        self.wait(self.node.intact_jobs())?
    }

    fn result(&self, job: &Arc<Job>) -> ServiceResult<StoredCount> {
        Ok(StoredCount { cluster: self.clone(), totals: result_of(job)?.summary.totals, job: job.clone() })
    }
}

/// The word list of a finished job.
pub struct StoredCount {
    cluster: Blocking,
    job: Arc<Job>,
    totals: Totals,
}

impl StoredCount {
    /// Notes that the result has lost a block, if that is why it could not be read.
    fn check<T>(&self, read: ServiceResult<T>) -> ServiceResult<T> {
        if read.as_ref().is_err_and(|error| error.code == ErrorCode::NotFound) {
            self.cluster.node.damaged_results.insert(self.job.id);
        }
        read
    }
}

impl Count for StoredCount {
    fn mode(&self) -> Mode {
        self.job.options.mode
    }

    fn totals(&self) -> Totals {
        self.totals
    }

    fn job(&self) -> Option<JobId> {
        Some(self.job.id)
    }

    fn summary(&self) -> Result<Option<Summary>, Error> {
        let read = result_of(&self.job).and_then(|result| {
            self.cluster.wait(StoredTable::new(&self.cluster.node, result).summary(usize::MAX))?
        });
        self.check(read).map(Some).map_err(Error::of_storage)
    }

    fn for_each_from(
        &self,
        word: &[u8],
        offset: u64,
        visit: &mut dyn FnMut(Entry<'_>) -> ControlFlow<()>,
    ) -> Result<(), Error> {
        let read = result_of(&self.job)
            .and_then(|result| table::for_each_from(&self.cluster, result, word, offset, visit));
        self.check(read).map_err(Error::of_storage)
    }
}

impl Join for StoredCount {
    fn join<S: Send>(
        &self,
        other: &StoredCount,
        begin: impl Fn() -> S + Sync,
        visit: impl Fn(&mut S, &[u8], [u64; 2]) + Sync,
    ) -> Result<Vec<S>, Error> {
        let [own, others] = [self, other].map(|count| result_of(&count.job).map_err(Error::of_storage));
        let results = [own?, others?];
        in_parallel(table::slices(results), &|range| {
            let mut state = begin();
            let read =
                table::join(&self.cluster, results, &range, |word, counts| visit(&mut state, word, counts));
            other.check(self.check(read)).map_err(Error::of_storage)?;
            Ok(state)
        })
    }
}

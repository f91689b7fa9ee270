//! Keeps the word tables of a room's rows in memory. They are a cache, which a task fills after a question has lacked them.
//!
//! The task drops each run as soon as one of its blocks leaves the room, so no deleted word stays.
//! It drops all runs when the questions stop or the node ends.

use super::hold::{next_loss, stored_blocks};
use super::{Blocking, ServiceResult};
use crate::budget::Queue;
use crate::driver::NodeHandle;
use base::ids::Hash;
use base::limits;
use corpus::storage::{RowTables, RunBuilder, RunTable};
use node::state_machine::BlockRef;
use parking_lot::Mutex;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use stored::{Source as _, digest_of};
use tokio::sync::{Notify, Semaphore, SemaphorePermit};
use tokio::time::{Instant, timeout_at};
use words::Mode;

/// One permit for each byte that the word tables of this process may have.
static MEMORY: Semaphore = Semaphore::const_new(limits::ROW_TABLES_BYTES_MAX);

/// The size of the word tables of all rooms.
pub(crate) fn row_table_bytes() -> u64 {
    (limits::ROW_TABLES_BYTES_MAX - MEMORY.available_permits()) as u64
}

/// The blocks with the texts of a group.
type Group = Vec<BlockRef>;

#[derive(Debug, Default)]
pub struct RowTableCache {
    state: Mutex<State>,
    is_wanted: Notify,
}

#[derive(Debug, Default)]
struct State {
    ready: BTreeMap<Mode, Arc<RowTables>>,
    /// What the latest question in each mode has lacked.
    wanted: BTreeMap<Mode, Vec<Group>>,
    /// `None` while no task runs.
    used_at: Option<Instant>,
}

impl NodeHandle {
    pub(super) fn row_tables(&self, mode: Mode) -> Option<Arc<RowTables>> {
        let mut state = self.catalogue_cache.row_tables.state.lock();
        let tables = state.ready.get(&mode).cloned()?;
        state.used_at = Some(Instant::now());
        Some(tables)
    }

    pub(super) fn want_row_tables(&self, mode: Mode, groups: Vec<Group>) {
        let cache = &self.catalogue_cache.row_tables;
        let mut state = cache.state.lock();
        state.wanted.insert(mode, groups);
        cache.is_wanted.notify_one();
        if state.used_at.replace(Instant::now()).is_none() {
            tokio::spawn(Keeper { node: self.for_background(), shelves: BTreeMap::new() }.run());
        }
    }
}

struct Keeper {
    node: NodeHandle,
    shelves: BTreeMap<Mode, Shelf>,
}

/// The runs of one mode.
#[derive(Default)]
struct Shelf {
    runs: Vec<Run>,
    /// The keys of the groups that no run can take.
    unfit: BTreeSet<Hash>,
    /// Whether questions have yet to be given these runs.
    has_changed: bool,
}

struct Run {
    table: Arc<RunTable>,
    blocks: Vec<BlockRef>,
    _memory: SemaphorePermit<'static>,
}

impl Keeper {
    async fn run(mut self) {
        let cache = self.node.catalogue_cache.clone();
        let cache = &cache.row_tables;
        let mut events = self.node.events();
        loop {
            let end = cache.state.lock().used_at.unwrap_or_else(Instant::now) + limits::ROW_TABLES_KEPT_FOR;
            let goes_on = tokio::select! {
                () = cache.is_wanted.notified() => true,
                has_node = next_loss(&mut events) => has_node,
                _ = self.node.ended() => false,
                () = tokio::time::sleep_until(end) => {
                    cache.state.lock().used_at.is_some_and(|at| at.elapsed() < limits::ROW_TABLES_KEPT_FOR)
                }
            };

            // One look at the texts covers all changes up to now.
            events = events.resubscribe();
            if !goes_on || self.update().await.is_err() {
                return *cache.state.lock() = State::default();
            }
        }
    }

    async fn update(&mut self) -> ServiceResult<()> {
        let cache = self.node.catalogue_cache.clone();
        let wanted = std::mem::take(&mut cache.row_tables.state.lock().wanted);
        let stored = stored_blocks(&self.node).await?;
        let is_stored = |blocks: &[BlockRef]| blocks.iter().all(|block| stored.contains(&block.hash));

        for (mode, shelf) in &mut self.shelves {
            if shelf.runs.extract_if(.., |run| !is_stored(&run.blocks)).count() > 0 {
                cache.row_tables.state.lock().ready.remove(mode);
                shelf.has_changed = true;
            }
        }

        let end = Instant::now() + limits::ROW_TABLES_BUILT_FOR;
        for (mode, groups) in wanted {
            let shelf = self.shelves.entry(mode).or_default();
            let mut known: BTreeSet<Hash> = shelf.runs.iter().flat_map(|run| run.table.groups()).collect();
            known.extend(&shelf.unfit);
            let lacking =
                groups.into_iter().filter(|group| is_stored(group) && known.insert(digest_of(group)));
            timeout_at(end, shelf.add(&self.node, mode, lacking.collect())).await.unwrap_or(Ok(()))?;
        }

        for (&mode, shelf) in self.shelves.iter_mut().filter(|(_, shelf)| shelf.has_changed) {
            let runs = shelf.runs.iter().map(|run| run.table.clone()).collect();
            let join = move |_| ServiceResult::Ok(RowTables::new(mode, runs));
            let tables = Blocking::run(self.node.clone(), Queue::Questions, join).await?;
            cache.row_tables.state.lock().ready.insert(mode, Arc::new(tables));
            shelf.has_changed = false;
        }
        Ok(())
    }
}

impl Shelf {
    /// Makes runs of these groups, for as long as there is memory. Each waits for its turn like a question.
    async fn add(&mut self, node: &NodeHandle, mode: Mode, mut groups: VecDeque<Group>) -> ServiceResult<()> {
        while !groups.is_empty() && MEMORY.available_permits() >= RunTable::USUAL_BYTES {
            let next: Vec<Group> = groups.iter().take(RunTable::GROUPS_MAX).cloned().collect();
            let run = Blocking::run(node.clone(), Queue::Questions, move |it| Ok(build(&it, mode, &next)));
            let built: ServiceResult<_> = run.await?;
            let table = match built {
                Ok(Some(table)) => table,
                Ok(None) => {
                    self.unfit.extend(groups.pop_front().as_deref().map(digest_of));
                    continue;
                }
                // A block has been deleted, or its holders are away. The next question asks again for those that it needs.
                Err(_) => break,
            };

            let blocks = groups.drain(..table.groups().count()).flatten().collect();
            let Ok(memory) = MEMORY.try_acquire_many(u32::try_from(table.bytes()).unwrap_or(u32::MAX)) else {
                break;
            };
            self.runs.push(Run { table: Arc::new(table), blocks, _memory: memory });
            self.has_changed = true;
        }
        Ok(())
    }
}

/// A run of the first of these groups, or `None` if the very first does not fit.
fn build(cluster: &Blocking, mode: Mode, groups: &[Group]) -> ServiceResult<Option<RunTable>> {
    let mut builder = RunBuilder::new(mode);
    let mut blocks = cluster.read(groups.concat());
    for group in groups {
        let pieces = blocks.by_ref().take(group.len()).collect::<ServiceResult<_>>()?;
        if !builder.add(digest_of(group), &stored::joined(pieces)) {
            break;
        }
    }
    Ok(builder.finish())
}

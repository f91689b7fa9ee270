//! Pure functions that match waiting tasks with workers, preferring cached results and local data.

use super::run::{Run, Running};
use super::slow;
use super::speeds::{self, SHARED_LINK, Speed};
use crate::data::blocks::holdings::HolderMap;
use crate::data::blocks::placement::{self, Rank};
use crate::wire::peer::Manifest;
use base::collections::set_of;
use base::ids::NodeId;
use base::time::Time;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// Each choice considers only this many tasks from the front of the queue.
const TASKS_COMPARED: usize = 64;

/// It also stops after tasks with this many blocks.
const BLOCKS_COMPARED: u32 = 4096;

/// A member that may be given work.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct WorkerSlots {
    pub rank: Rank,
    /// Members of one failure domain may return the same wrong result.
    pub domain: u64,
    pub threads: u32,
    /// The number of unanswered tasks.
    pub load: u32,
    /// It has timed out, and gets no more tasks until it answers.
    pub stuck: bool,
    /// An untrusted member gets no tasks, but still serves blocks.
    pub is_trusted: bool,
    /// A full member gets only the tasks that others cannot take.
    pub is_full: bool,
    pub is_invited: bool,
    /// See [`is_entrusted`](crate::data::secrecy::is_entrusted).
    pub is_entrusted: bool,
    /// How fast it has fetched text.
    pub link: Option<Speed>,
}

pub(super) type Workers = BTreeMap<NodeId, WorkerSlots>;

impl WorkerSlots {
    /// There is one more slot than threads, so that fetching overlaps with counting.
    pub fn free_slots(&self) -> u32 {
        if self.stuck || !self.is_trusted { 0 } else { (self.threads + 1).saturating_sub(self.load) }
    }

    /// Tabs and invited members are often on one wireless network.
    pub fn shares_link(&self) -> bool {
        self.is_invited || self.rank != Rank::Server
    }

    pub fn is_idle(&self) -> bool {
        self.free_slots() > 0 && self.load < self.threads
    }
}

/// Chooses the job's next counting task and its worker.
pub(super) fn choose(run: &Run, map: &HolderMap, workers: &Workers, now: Time) -> Option<(u32, NodeId)> {
    if let Some(planned) = as_planned(run, map, workers, now) {
        return Some(planned);
    }

    let (mut elsewhere, mut compared) = (None, 0);
    let ready = |task: &&u32| run.states[**task as usize].not_before <= now;
    for &task in run.waiting.iter().filter(ready).take(TASKS_COMPARED) {
        if compared >= BLOCKS_COMPARED {
            break;
        }
        let Some(local) = local_blocks(run, map, workers, task) else { continue };
        let blocks = run.slice(task).map_or(0, |slice| slice.blocks.len() as u32);
        let best = worthwhile(run, map, workers, &local, task)
            .into_iter()
            .max_by_key(|(node, worker)| suitability(run, map, &local, task, **node, worker));
        compared += blocks;
        let Some((node, worker)) = best else { continue };
        let needs_no_transfer =
            is_cached(run, map, task, *node) || local.get(node).is_some_and(|held| *held == blocks);
        if needs_no_transfer {
            return Some((task, *node));
        }
        // Fetching blocks can cost more than counting them, so it pays only for a worker that would otherwise do nothing.
        if elsewhere.is_none() && worker.is_idle() {
            elsewhere = Some((task, *node));
        }
    }
    elsewhere
}

/// A task whose planned worker has a free slot, unless another member has the result already.
fn as_planned(run: &Run, map: &HolderMap, workers: &Workers, now: Time) -> Option<(u32, NodeId)> {
    for &task in run.waiting.iter().take(TASKS_COMPARED * workers.len()) {
        let Some((node, worker)) = expected_worker(run, map, workers, task) else { continue };
        if worker.free_slots() > 0
            && run.states[task as usize].not_before <= now
            && local_blocks(run, map, workers, task).is_some()
        {
            return Some((task, node));
        }
    }
    None
}

/// The member for which a task waits, if it is able to take it.
fn expected_worker<'a>(
    run: &Run,
    map: &HolderMap,
    workers: &'a Workers,
    task: u32,
) -> Option<(NodeId, &'a WorkerSlots)> {
    let planned = run
        .planned_worker(task)
        .filter(|_| run.has_shortcuts() && run.states[task as usize].avoid.is_none())?;
    let node = holder_of_partial(run, map, workers, task).filter(|_| !run.is_part(task)).unwrap_or(planned);
    let worker =
        workers.get(&node).filter(|worker| run.admits(worker) && !worker.stuck && !worker.is_full)?;
    Some((node, worker))
}

/// Whether a member should take a task that waits for another: it has nothing else to do, and its partial would be in time.
fn may_take_over(run: &Run, task: u32, worker: &WorkerSlots, expected: &WorkerSlots) -> bool {
    let bytes = run.slice(task).map_or(0, |slice| speeds::expected_partial_bytes(run.job.kind, slice.bytes));
    let is_in_time =
        bytes <= speeds::FREE_BYTES / 2 || run.arrives_in_time(worker.link.unwrap_or(SHARED_LINK), bytes);
    worker.is_idle() && (is_in_time || !worker.shares_link() || expected.shares_link())
}

/// The workers with a free slot that hold as much of the task as any other, or to which it pays to move it.
fn worthwhile<'a>(
    run: &Run,
    map: &HolderMap,
    workers: &'a Workers,
    local: &BTreeMap<NodeId, u32>,
    task: u32,
) -> Vec<(&'a NodeId, &'a WorkerSlots)> {
    let mut all: Vec<_> = candidates(run, workers, task, &|_| true).collect();
    let held = |node: &NodeId| local.get(node).copied().unwrap_or_default();
    let able = all.iter().filter(|(_, worker)| !worker.stuck && !worker.is_full);
    let held_max = able.map(|(node, _)| held(node)).max().unwrap_or_default();

    let gains = |node: NodeId, worker| {
        is_cached(run, map, task, node)
            || run.gains_by_moving(lacking_bytes(run, task, held(&node)), worker, workers)
    };
    if let Some((_, expected)) = expected_worker(run, map, workers, task) {
        all.retain(|(_, worker)| may_take_over(run, task, worker, expected));
    }
    all.retain(|(node, worker)| {
        worker.free_slots() > 0 && (held(node) >= held_max || gains(**node, *worker))
    });
    all
}

/// About how much text a member lacks if it holds this many of the task's blocks.
fn lacking_bytes(run: &Run, task: u32, held: u32) -> u64 {
    run.slice(task).map_or(0, |slice| slice.bytes - slice.bytes * u64::from(held) / slice.blocks.len() as u64)
}

/// About how much text a member has to fetch for the task.
pub(super) fn bytes_to_fetch(run: &Run, map: &HolderMap, task: u32, node: NodeId) -> u64 {
    let Some(slice) = run.slice(task).filter(|_| !is_cached(run, map, task, node)) else { return 0 };
    let held = slice
        .places
        .iter()
        .filter(|(document, index)| map.holds(node, Manifest::Document(*document), *index));
    lacking_bytes(run, task, held.count() as u32)
}

/// Chooses an idle holder of a running task's text, and the time at which it should repeat the task.
pub(super) fn repeater(
    run: &Run,
    map: &HolderMap,
    workers: &Workers,
    running: &Running,
    now: Time,
) -> Option<(Time, NodeId)> {
    // Holders that fail at once would use up the failures that the task is allowed.
    if run.states[running.task as usize].avoid.is_some() {
        return None;
    }

    let first = workers.get(&running.node)?;
    // Servers on one machine would take the processor from each other.
    let is_apart = |worker: &WorkerSlots| worker.domain != first.domain || first.shares_link();
    let places = &run.slice(running.task)?.places;
    let holds_all =
        |node: NodeId| places.iter().all(|(text, index)| map.holds(node, Manifest::Document(*text), *index));
    candidates(run, workers, running.task, &|_| true)
        .filter(|(_, worker)| worker.is_idle() && !worker.is_full && is_apart(worker))
        .filter(|(node, _)| is_cached(run, map, running.task, **node) || holds_all(**node))
        .filter_map(|(node, worker)| Some((run.late_at(running, *node, now)?, worker.rank, *node)))
        .min()
        .map(|(at, _, node)| (at, node))
}

/// Chooses a worker for a backup attempt at a straggling task.
pub(super) fn second(run: &Run, map: &HolderMap, workers: &Workers, task: u32) -> Option<NodeId> {
    let local = local_blocks(run, map, workers, task)?;
    candidates(run, workers, task, &|_| true)
        .filter(|(_, worker)| worker.is_idle())
        .max_by_key(|(node, worker)| suitability(run, map, &local, task, **node, worker))
        .map(|(node, _)| *node)
}

/// Chooses a reducer with fewer than `at_once` ranges, preferring free space, few ranges and many local partials. Jobs
/// with several ranges are too large for tabs, and go to servers if there are any. Invited members merge only if no other can.
pub(super) fn reducer(
    run: &Run,
    map: &HolderMap,
    workers: &Workers,
    task: u32,
    at_once: u32,
) -> Option<NodeId> {
    // A verified range needs different members. If all servers have had their turn, tabs must do.
    let is_available = |node: NodeId| {
        let is_running = || run.running.values().any(|running| running.task == task && running.node == node);
        !run.states[task as usize].votes.has_voted(node) && (run.verify() == 1 || !is_running())
    };
    let able = || {
        workers.iter().filter(|(node, worker)| run.admits(worker) && !worker.stuck && is_available(**node))
    };
    let failed = run.states[task as usize].avoid;
    let spares_invited =
        able().any(|(node, worker)| !worker.is_invited && !worker.is_full && Some(*node) != failed);
    let may_merge = |worker: &WorkerSlots| !(spares_invited && worker.is_invited);
    let has_servers = able().any(|(_, worker)| worker.rank == Rank::Server && may_merge(worker));
    let is_for_servers = run.reduction.ranges().len() > 1 && has_servers;
    let fits = |worker: &WorkerSlots| may_merge(worker) && (!is_for_servers || worker.rank == Rank::Server);

    let mut ranges: BTreeMap<NodeId, u32> = BTreeMap::new();
    for running in run.running.values().filter(|running| run.range_of(running.task).is_some()) {
        *ranges.entry(running.node).or_default() += 1;
    }
    let load = |node: &NodeId| ranges.get(node).copied().unwrap_or_default();
    let mut bytes: BTreeMap<NodeId, u64> = BTreeMap::new();
    for (slice, state) in run.cut.slices.iter().zip(&run.states) {
        for holder in &state.holders {
            *bytes.entry(*holder).or_default() += slice.bytes;
        }
    }
    let range = run.reduction.ranges().get(run.range_of(task)?)?;
    let base_block = run
        .cut
        .base
        .as_ref()
        .and_then(|base| Some((Manifest::Table(base.job), base.blocks_for(range).first()?.0)));
    let holds_base = |node: NodeId| base_block.is_some_and(|(table, index)| map.holds(node, table, index));

    let mut able: Vec<_> =
        candidates(run, workers, task, &fits).filter(|(_, worker)| !worker.stuck).collect();
    // Without excerpts, each further reducer fetches all partials.
    let fetches_all = run.cut.workers.is_some() && !(run.has_shortcuts() && has_servers);
    if fetches_all
        && run.reducers.len() > run.verify()
        && able.iter().any(|(node, _)| run.reducers.contains(node))
        && failed.is_none()
    {
        able.retain(|(node, _)| run.reducers.contains(node));
    }
    able.into_iter()
        .filter(|(node, _)| load(node) < at_once)
        .max_by_key(|(node, worker)| {
            let held = bytes.get(node).copied().unwrap_or_default();
            let is_visible = worker.rank != Rank::HiddenTab;
            let is_near = run.has_shortcuts() && !worker.shares_link();
            (
                !worker.is_full,
                is_visible,
                is_near,
                holds_base(**node),
                Reverse(load(node)),
                held,
                Reverse(worker.rank),
                Reverse(**node),
            )
        })
        .map(|(node, _)| *node)
}

/// The workers that `fits` accepts and that are not running the task and have not voted on it. Where possible, excludes
/// the last one that failed and, in verified jobs, the failure domains already used.
fn candidates<'a>(
    run: &Run,
    workers: &'a Workers,
    task: u32,
    fits: &dyn Fn(&WorkerSlots) -> bool,
) -> impl Iterator<Item = (&'a NodeId, &'a WorkerSlots)> + use<'a> {
    let state = &run.states[task as usize];
    let busy = run.running.values().filter(|running| running.task == task).map(|running| running.node);
    let busy: BTreeSet<NodeId> = busy.collect();
    let is_free = |node: &NodeId| !busy.contains(node) && !state.votes.has_voted(*node);
    // A part that its tab does not count goes to a member whose result needs no check.
    let fits = |worker: &WorkerSlots| fits(worker) && (worker.is_entrusted || !run.is_part(task));
    let mut free: Vec<(&NodeId, &WorkerSlots)> =
        workers.iter().filter(|(node, worker)| run.admits(worker) && is_free(node) && fits(worker)).collect();
    // The worker that failed is still better than none.
    if let Some(avoid) = state.avoid
        && free.iter().any(|(node, worker)| **node != avoid && !worker.stuck)
    {
        free.retain(|(node, _)| **node != avoid);
    }
    // Two members on one faulty machine could agree on the same wrong result.
    if run.verify() > 1 {
        let domains = busy.iter().filter_map(|node| workers.get(node)).map(|worker| worker.domain);
        let used = set_of(domains.chain(state.votes.domains()));
        if free.iter().any(|(_, worker)| !worker.stuck && !used.contains(&worker.domain)) {
            free.retain(|(_, worker)| !used.contains(&worker.domain));
        }
    }
    free.into_iter()
}

/// Counts each member's blocks of the task. `None`: a block is unavailable.
fn local_blocks(run: &Run, map: &HolderMap, workers: &Workers, task: u32) -> Option<BTreeMap<NodeId, u32>> {
    let slice = run.slice(task)?;
    let mut local = BTreeMap::new();
    for &(document, index) in &slice.places {
        let mut is_here = false;
        for node in map.holders(Manifest::Document(document), index).filter(|node| workers.contains_key(node))
        {
            *local.entry(node).or_insert(0) += 1;
            is_here = true;
        }
        if !is_here {
            return holder_of_partial(run, map, workers, task).map(|_| local);
        }
    }
    Some(local)
}

/// Finds a member with a cached partial, which makes the input blocks unnecessary.
fn holder_of_partial(run: &Run, map: &HolderMap, workers: &Workers, task: u32) -> Option<NodeId> {
    let is_admitted = |node: &NodeId| workers.get(node).is_some_and(|worker| run.admits(worker));
    map.holders(Manifest::Partials(run.job.id), task).find(is_admitted)
}

fn is_cached(run: &Run, map: &HolderMap, task: u32, node: NodeId) -> bool {
    map.holds(node, Manifest::Partials(run.job.id), task)
}

/// Ranks a worker, higher is better: cached result, free space, local blocks, not a hidden tab, free slots. Rendezvous
/// hashing breaks ties, so that a repeated task goes to the same worker.
fn suitability(
    run: &Run,
    map: &HolderMap,
    local: &BTreeMap<NodeId, u32>,
    task: u32,
    node: NodeId,
    worker: &WorkerSlots,
) -> impl Ord + use<> {
    let blocks = local.get(&node).copied().unwrap_or_default();
    let key = run.slice(task).map(|slice| placement::weight(slice.key, node));
    let is_cached = is_cached(run, map, task, node);
    (
        run.job.is_slow().then(|| slow::turn(run, task, node, worker.rank, is_cached)),
        is_cached,
        !worker.is_full,
        blocks,
        worker.rank != Rank::HiddenTab,
        worker.free_slots(),
        key,
    )
}

//! Estimates when each member will have finished its share of a job, and gives more text to the holder that finishes it first.

use super::Scheduler;
use super::balancing::{self, MOVABLE_TASKS_MAX, PlannedTask, Share};
use super::speeds::{self, SHARED_LINK, Speed};
use crate::compute::server::IS_BUILT_IN;
use crate::context::Context;
use crate::data::blocks::holdings::HolderMap;
use crate::data::blocks::placement::Rank;
use crate::data::tasks::{DOCUMENT_COST, bytes_of};
use crate::state_machine::{Document, JobKind};
use crate::wire::peer::Manifest;
use base::ids::NodeId;
use base::limits;
use base::time::Duration;
use std::cmp::Reverse;
use std::ops::Range;

/// Merging a text's word table is about this many times as fast as counting the text.
const TABLE_GAIN: u64 = 3;

/// Leading many members through a job takes about as long as counting this percentage of it.
const LEADING_PERCENT: u64 = 2;

#[derive(Debug)]
pub(super) struct Loads {
    /// Sorted by id. Never empty.
    members: Vec<Load>,
    /// The threads that the job can rely on.
    pub threads: u64,
    /// An equal share of the job for each of them, in bytes.
    share: u64,
    kind: JobKind,
    /// The partials that have to cross the link that tabs and invited members share.
    link_time: Duration,
    /// The first tasks that are runs of chunks.
    movable: Vec<PlannedTask>,
}

#[derive(Debug)]
struct Load {
    node: NodeId,
    share: Share,
    /// Set if its partials have to reach a server over the shared link.
    link: Option<Speed>,
    is_voter: bool,
    /// It is full, late or may be frozen.
    is_last_resort: bool,
}

impl Loads {
    pub fn new(context: &Context<'_>, scheduler: &Scheduler, kind: JobKind, cost: u64) -> Loads {
        let workers = scheduler.workers(context);
        let servers = workers.values().filter(|worker| !worker.shares_link()).count();
        let has_servers = servers > 0;
        let leading_cost = if servers > limits::COPIES { cost * LEADING_PERCENT / 100 } else { 0 };

        let mut members = Vec::new();
        for (&node, worker) in workers.iter().filter(|(_, worker)| worker.is_trusted) {
            members.push(Load {
                node,
                share: Share {
                    bytes: if node == context.me { leading_cost } else { 0 },
                    threads: worker.threads.into(),
                    slowness: scheduler.processors.slowness(node, context.now),
                },
                link: (has_servers && worker.shares_link()).then(|| worker.link.unwrap_or(SHARED_LINK)),
                is_voter: context.membership.is_voter(node),
                is_last_resort: worker.stuck
                    || worker.is_full
                    || has_servers && worker.rank == Rank::HiddenTab,
            });
        }
        if members.is_empty() {
            members.push(Load {
                node: context.me,
                share: Share { bytes: 0, threads: 1, slowness: 1 },
                link: None,
                is_voter: true,
                is_last_resort: true,
            });
        }

        let reliable = members.iter().filter(|member| member.link.is_none());
        let threads = reliable.map(|member| member.share.threads).sum::<u64>().max(1);
        Loads {
            members,
            threads,
            share: cost / threads,
            kind,
            link_time: Duration::ZERO,
            movable: Vec::new(),
        }
    }

    pub fn len(&self) -> usize {
        self.members.len()
    }

    pub fn node(&self, member: usize) -> NodeId {
        self.members[member].node
    }

    /// Smaller tasks have more partials in all. Among many servers, those would take longer to cross the relay than is gained.
    pub fn task_bytes_min(&self, job_bytes: u64) -> u64 {
        let mut bytes = limits::CHUNK_BYTES as u64;
        let servers = self.members.iter().filter(|member| member.link.is_none()).count();
        // The sum of both times is lowest where a gigabit link needs twice as long for all partials as a thread needs for one task.
        let is_too_small =
            |bytes: u64| job_bytes / bytes * speeds::expected_partial_bytes(self.kind, bytes) > bytes * 5 / 2;
        while self.kind == JobKind::Words && servers > limits::COPIES && is_too_small(bytes) {
            bytes += bytes / 4;
        }
        bytes
    }

    /// Whether every member that the job relies on has the whole text.
    pub fn all_hold(&self, map: &HolderMap, text: &Document) -> bool {
        let holds = |member: &Load| {
            (0..text.blocks.len() as u32)
                .all(|chunk| map.holds(member.node, Manifest::Document(text.id), chunk))
        };
        self.members.iter().filter(|member| member.link.is_none()).all(holds)
    }

    /// Adds a run of chunks to the load of a member, and returns its index. `keeper` has the run's word table.
    pub fn assign(
        &mut self,
        map: &HolderMap,
        text: &Document,
        run: Range<usize>,
        keeper: Option<NodeId>,
    ) -> usize {
        let bytes = bytes_of(&text.blocks[run.clone()]);
        let cost = bytes + DOCUMENT_COST;
        let mut held = vec![0usize; self.members.len()];
        for chunk in run {
            for node in map.holders(Manifest::Document(text.id), chunk as u32) {
                if let Ok(member) = self.members.binary_search_by_key(&node, |member| member.node) {
                    held[member] += 1;
                }
            }
        }

        let partial_bytes = speeds::expected_partial_bytes(self.kind, bytes);
        let rank = |at: &usize| {
            let member = &self.members[*at];
            let load = member.share.load_with(cost / 2);
            let counting = speeds::usual(self.kind).time_for(member.share.load_with(cost));
            let finish = counting
                + member.link.map_or(Duration::ZERO, |link| self.link_time + link.time_for(partial_bytes));
            let has_table = keeper == Some(member.node) && load <= self.share * TABLE_GAIN;
            // Voters hold more than the others, so they are kept free for what only they can count.
            let is_scarce = !member.is_voter && member.link.is_none() && load <= self.share;
            (!member.is_last_resort, held[*at], has_table, is_scarce, Reverse(finish))
        };
        let is_unknown = held.iter().all(|chunks| *chunks == 0);
        let holders = (0..held.len()).filter(|at| held[*at] > 0 || is_unknown && self.members[*at].is_voter);
        let best = holders.max_by_key(rank).unwrap_or(0);

        if IS_BUILT_IN && text.blocks.len() > 1 && self.movable.len() < MOVABLE_TASKS_MAX {
            let stays = is_unknown || self.members[best].link.is_some() || keeper == Some(self.node(best));
            let holders = if stays { Vec::new() } else { self.reliable_holders(&held, held[best]) };
            self.movable.push(PlannedTask { bytes: cost, worker: best, holders });
        }

        let member = &mut self.members[best];
        member.share.bytes += cost;
        self.link_time += member.link.map_or(Duration::ZERO, |link| link.time_for(partial_bytes));
        best
    }

    /// The members that the job relies on, and that hold at least this many chunks of a task.
    fn reliable_holders(&self, held: &[usize], chunks_min: usize) -> Vec<usize> {
        let mut holders = Vec::new();
        for (at, member) in self.members.iter().enumerate() {
            if held[at] >= chunks_min && member.link.is_none() && !member.is_last_resort {
                holders.push(at);
            }
        }
        holders
    }

    /// Revises the `workers` of the runs, once all texts are assigned.
    pub fn balance(&mut self, workers: &mut [NodeId]) {
        if !IS_BUILT_IN {
            return;
        }
        let mut shares: Vec<Share> = self.members.iter().map(|member| member.share).collect();
        balancing::balance(&mut shares, &mut self.movable);
        for (worker, task) in workers.iter_mut().zip(&self.movable) {
            *worker = self.node(task.worker);
        }
    }
}

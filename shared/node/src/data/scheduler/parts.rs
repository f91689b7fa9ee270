//! Sends each tab its small part of a job, text and all, and has a trusted member check that of an invited one.
//!
//! A part is a task like any other, so a holder can count it from its blocks. That happens if the tab is late, fails or has left.

use super::run::Run;
use super::{Scheduler, share_of};
use crate::compute::{Function, List, TaskOutput, task_key};
use crate::context::Context;
use crate::contract::{BlockName, Ticket};
use crate::data::blocks::holdings::HolderMap;
use crate::data::blocks::placement::Rank;
use crate::data::blocks::{Blocks, User};
use crate::data::secrecy;
use crate::data::tasks::PARTS_BYTES_MAX;
use crate::state_machine::Job;
use crate::state_machine::migrate::levels;
use crate::wire::peer::{Attempt, Manifest, TaskMessage};
use base::ids::NodeId;
use base::time::{Duration, Time};
use bytes::Bytes;

/// A job that has counted everything else waits this long for a part, and then a holder repeats it.
pub(super) const PART_TIME_MAX: Duration = Duration::from_millis(150);

/// A smaller job ends before a tab has heard of it. The simulator's texts and tasks are smaller, and so is this limit there.
const JOB_BYTES_MIN: u64 = 20_000;

/// After two consecutive late parts, a tab gets none for a pause that doubles each time. They would pile up on a slow link.
const PAUSE_MIN: Duration = Duration::from_secs(2);
const PAUSE_MAX: Duration = Duration::from_secs(30);

#[derive(Debug)]
pub(super) struct LateTab {
    tab: NodeId,
    pause: Duration,
    since: Time,
}

/// The parts that wait for the leader to read their blocks.
#[derive(Debug, Default)]
pub(super) struct Dispatches {
    pub attempts: Vec<Attempt>,
    blocks: Vec<(BlockName, Progress)>,
}

#[derive(Debug)]
enum Progress {
    Fetching(Ticket),
    Reading,
    /// `None` if it cannot be had.
    Done(Option<Bytes>),
}

impl Scheduler {
    /// The tabs that get a part of a new job, which has this much to count.
    pub(super) fn idle_tabs(&self, context: &Context<'_>, job: &Job, bytes: u64) -> Vec<NodeId> {
        let is_tiny = bytes < JOB_BYTES_MIN.min(context.config.task_bytes);
        if is_tiny || job.options.verify > 1 || context.state.programs.level() < levels::IDENTITIES {
            return Vec::new();
        }
        let mut tabs: Vec<_> = self.workers(context).into_iter().collect();
        tabs.retain(|(_, worker)| worker.rank == Rank::Tab && worker.is_idle() && !worker.is_full);
        for late in self.late_tabs.iter().filter(|late| context.now < late.since + late.pause) {
            tabs.retain(|(node, _)| *node != late.tab);
        }
        if tabs.iter().any(|(_, tab)| !tab.is_entrusted)
            && !secrecy::are_shared(context.machine, &job.documents)
        {
            tabs.retain(|(_, tab)| tab.is_entrusted);
        }
        tabs.into_iter().map(|(node, _)| node).collect()
    }

    /// Reads the blocks of new parts, and sends those that it has read.
    pub fn dispatch(&mut self, context: &mut Context<'_>, blocks: &mut Blocks, map: &HolderMap) {
        for attempt in std::mem::take(&mut self.dispatches.attempts) {
            let run = self.runs.get(&attempt.job).filter(|run| run.running.contains_key(&attempt.number));
            let Some(slice) = run.and_then(|run| run.slice(attempt.task)) else { continue };

            let mut read = Vec::new();
            for (block, (text, index)) in slice.blocks.iter().zip(&slice.places) {
                let holders = || map.holders(Manifest::Document(*text), *index).collect();
                read.push(self.dispatches.read(context, blocks, BlockName::of_ref(block), &holders));
            }
            match read.into_iter().collect::<Option<Vec<Option<Bytes>>>>() {
                Some(read) => self.send_part(context, attempt, read.into_iter().collect()),
                None => self.dispatches.attempts.push(attempt),
            }
        }
        if self.dispatches.attempts.is_empty() {
            self.dispatches.blocks.clear();
        }
    }

    fn send_part(&mut self, context: &Context<'_>, attempt: Attempt, blocks: Option<Vec<Bytes>>) {
        let Some(run) = self.runs.get_mut(&attempt.job) else { return };
        let Some(running) = run.running.get_mut(&attempt.number) else { return };
        running.since = context.now;
        let node = running.node;

        // Long rows can leave a part empty, or make it large.
        let picked = run.slice(attempt.task).and_then(|slice| slice.part()?.picked(blocks?).ok());
        let Some(part) =
            picked.filter(|part| (1..=PARTS_BYTES_MAX as usize * 2).contains(&part.picked_bytes()))
        else {
            run.leave_to_holders(attempt, node);
            return self.wake();
        };

        let list = List::of_part(&part);
        let (kind, mode) = (run.job.kind, run.job.options.mode);
        let function = Function::CountPack { kind, mode, key: list.key(task_key(kind, mode, [])) };
        let assignment = TaskMessage::AssignRows {
            attempt,
            function,
            list: list.0,
            inputs: Vec::new(),
            sources: Vec::new(),
        };
        self.order(context, node, assignment);
    }

    /// Handles the end of a fetch. Ignores unknown tickets.
    pub fn part_fetched(&mut self, context: &mut Context<'_>, blocks: &mut Blocks, ticket: Ticket) {
        for (name, progress) in &mut self.dispatches.blocks {
            if matches!(progress, Progress::Fetching(own) if *own == ticket) {
                *progress = start_reading(context, blocks, *name);
            }
        }
    }

    pub fn part_read(&mut self, name: BlockName, bytes: Option<Bytes>) {
        if let Some((_, progress)) = self.dispatches.blocks.iter_mut().find(|(known, _)| *known == name) {
            *progress = Progress::Done(bytes);
        }
    }

    /// Learns from the first answer about a part whether its tab was late.
    pub(super) fn note_late_tabs(&mut self, context: &Context<'_>, from: NodeId, message: &TaskMessage) {
        let TaskMessage::Finished { attempt, .. } = message else { return };
        let Some(run) = self.runs.get(&attempt.job) else { return };
        let Some(tab) = run.slice(attempt.task).and_then(|slice| slice.tab) else { return };
        if !run.running.values().any(|running| running.task == attempt.task && running.node == tab) {
            return;
        }

        let earlier = self.late_tabs.iter().find(|late| late.tab == tab).map(|late| late.pause);
        self.late_tabs.retain(|late| late.tab != tab && context.is_online(late.tab));
        if from != tab {
            let pause = earlier.map_or(Duration::ZERO, |pause| (pause * 2).clamp(PAUSE_MIN, PAUSE_MAX));
            self.late_tabs.push(LateTab { tab, pause, since: context.now });
        }
    }

    /// Returns whether this is an invited tab's answer about its part. That is never used: if a trusted member then finds the same,
    /// the tab gets the credit. Otherwise every pupil could spoil every count.
    pub(super) fn sets_aside(&mut self, context: &Context<'_>, from: NodeId, message: &TaskMessage) -> bool {
        let (TaskMessage::Finished { attempt, .. } | TaskMessage::Failed { attempt, .. }) = message else {
            return false;
        };
        let Some(run) = self.runs.get_mut(&attempt.job) else { return false };
        if !run.is_part(attempt.task) || secrecy::is_entrusted(context, from) {
            return false;
        }

        let running = run.running.get(&attempt.number);
        if running.is_some_and(|running| running.node == from && running.task == attempt.task) {
            if let TaskMessage::Finished { output: TaskOutput::Counted { digest, .. }, .. } = message {
                run.states[attempt.task as usize].claim = Some((*digest, share_of(context, from)));
            }
            run.leave_to_holders(*attempt, from);
            self.wake();
        }
        true
    }
}

impl Run {
    fn leave_to_holders(&mut self, attempt: Attempt, tab: NodeId) {
        self.revoke(attempt.number);
        self.states[attempt.task as usize].avoid = Some(tab);
    }
}

impl Dispatches {
    /// `None` while the block is on its way.
    fn read(
        &mut self,
        context: &mut Context<'_>,
        blocks: &mut Blocks,
        name: BlockName,
        holders: &dyn Fn() -> Vec<NodeId>,
    ) -> Option<Option<Bytes>> {
        if self.blocks.iter().all(|(known, _)| *known != name) {
            // A tab that leads would have a whole chunk cross its link.
            let progress = if blocks.inventory.contains(name) || !context.is_own_server(context.me) {
                start_reading(context, blocks, name)
            } else {
                let ticket = context.tickets.next();
                blocks.fetch(context, name, &holders(), User::Keeper(ticket));
                Progress::Fetching(ticket)
            };
            self.blocks.push((name, progress));
        }

        match &self.blocks.iter().find(|(known, _)| *known == name)?.1 {
            Progress::Done(bytes) => Some(bytes.clone()),
            Progress::Fetching(_) | Progress::Reading => None,
        }
    }
}

fn start_reading(context: &mut Context<'_>, blocks: &mut Blocks, name: BlockName) -> Progress {
    if !blocks.inventory.contains(name) {
        return Progress::Done(None);
    }
    blocks.read_for_part(context, name);
    Progress::Reading
}

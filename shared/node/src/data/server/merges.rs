//! Fetches the [excerpts] for this member's merges.

use super::calls::{Answer, Call, Calls};
use crate::compute::server::Work;
use crate::compute::server::excerpts::{self, Fetched};
use crate::context::Context;
use crate::contract::{BlockName, ComputeTask, Ticket};
use base::ids::NodeId;
use std::collections::BTreeMap;

#[derive(Debug, Default)]
pub(super) struct Merges {
    /// By the ticket of the task.
    open: BTreeMap<Ticket, Merge>,
    steps: Vec<(Ticket, Step)>,
}

#[derive(Debug)]
struct Merge {
    task: ComputeTask,
    fetched: Vec<Fetched>,
    /// The open calls, each with its index in `fetched`.
    calls: BTreeMap<Ticket, usize>,
    has_asked: bool,
}

#[derive(Debug)]
pub(super) enum Step {
    Run(Work),
    GiveUp,
}

impl Merges {
    pub fn begin(
        &mut self,
        context: &mut Context<'_>,
        calls: &mut Calls,
        task: ComputeTask,
        holders: Vec<(BlockName, NodeId)>,
    ) {
        let Some(fetched) = excerpts::orders(&task, &holders.into_iter().collect()) else {
            return self.give_up(task.ticket);
        };
        let mut merge = Merge { task, fetched, calls: BTreeMap::new(), has_asked: false };
        for (at, Fetched { holder, order, .. }) in merge.fetched.iter().enumerate() {
            merge.calls.insert(calls.make(context, *holder, &Call::Excerpt(order.clone())), at);
        }
        self.open.insert(merge.task.ticket, merge);
    }

    /// Asks the holders which of their partials have these words. One such round settles all doubts.
    pub fn ask_about(
        &mut self,
        context: &mut Context<'_>,
        calls: &mut Calls,
        task: Ticket,
        words: &[Vec<u8>],
    ) {
        let Some(merge) = self.open.get_mut(&task).filter(|merge| !merge.has_asked) else {
            return self.give_up(task);
        };
        merge.has_asked = true;
        for (at, Fetched { holder, order, .. }) in merge.fetched.iter().enumerate() {
            if !order.partials.is_empty() {
                merge.calls.insert(
                    calls.make(context, *holder, &Call::Attest(order.partials.clone(), words.to_vec())),
                    at,
                );
            }
        }
    }

    /// Ignores unknown tickets.
    pub fn answered(&mut self, call: Ticket, answer: &Answer) {
        let asked = self.open.values_mut().find_map(|merge| Some((merge.calls.remove(&call)?, merge)));
        let Some((at, merge)) = asked else { return };
        let task = merge.task.ticket;
        let Ok(answer) = answer.clone() else { return self.give_up(task) };

        if merge.has_asked {
            merge.fetched[at].attested = Some(answer);
        } else {
            merge.fetched[at].excerpts = Some(answer);
        }
        if merge.calls.is_empty() {
            self.steps.push((task, Step::Run(Work::Merge(merge.task.clone(), merge.fetched.clone()))));
        }
    }

    pub fn has(&self, task: Ticket) -> bool {
        self.open.contains_key(&task)
    }

    pub fn end(&mut self, task: Ticket) {
        self.open.remove(&task);
    }

    pub fn give_up(&mut self, task: Ticket) {
        self.end(task);
        self.steps.push((task, Step::GiveUp));
    }

    pub fn take_steps(&mut self) -> Vec<(Ticket, Step)> {
        std::mem::take(&mut self.steps)
    }
}

//! Members that go away in the middle of their work, with or without a word, and texts that go with them.

use super::Scheduler;
use super::run::Run;
use crate::api::{Event, Happening, What};
use crate::config::Mutation;
use crate::context::Context;
use crate::data::blocks::holdings::HolderMap;
use crate::data::incomplete::Search;
use crate::data::tasks::Slice;
use crate::state_machine::Command;
use crate::wire::peer::Manifest;
use base::ids::NodeId;

impl Scheduler {
    /// Requeues the member's running tasks, and the finished ones whose only partial it held.
    pub fn peer_left(&mut self, context: &mut Context<'_>, node: NodeId) {
        if context.config.broken(Mutation::NoReassignment) {
            return;
        }
        for run in self.runs.values_mut() {
            let lost: Vec<u32> = (run.running.iter())
                .filter(|(_, running)| running.node == node)
                .map(|(number, _)| *number)
                .collect();
            let mut tasks = lost.into_iter().filter_map(|number| run.take_back(number)).count() as u32;
            if run.committing.is_none() {
                tasks += (0..run.counting_tasks()).filter(|task| run.lose_holder(*task, Some(node))).count()
                    as u32;
            }
            if tasks > 0 {
                run.reassigned += tasks;
                self.awake = true;
                let what = What::TasksReassigned { job: run.job.id, node, tasks };
                context.event(Event::Happened(Happening { at: context.now, what }));
            }
        }
    }

    /// Fails the jobs that need lost blocks, unless a cached partial covers them.
    pub fn give_up_lost(&mut self, context: &mut Context<'_>, map: &HolderMap, search: &Search) {
        if !search.any_lost() {
            return;
        }
        let lost_text = |run: &Run| {
            let is_counted = |task| {
                let mut holders = map.holders(Manifest::Partials(run.job.id), task);
                holders.any(|node| context.is_online(node))
            };
            let slices = run.waiting.iter().filter_map(|task| Some((*task, run.slice(*task)?)));
            let is_lost = |(task, slice): &(u32, &Slice)| {
                search.is_lost(slice.document, slice.first, slice.blocks.len()) && !is_counted(*task)
            };
            slices.filter(|_| run.committing.is_none()).find(is_lost).map(|(_, slice)| slice.document)
        };
        let over: Vec<_> = self.runs.iter().filter_map(|(id, run)| Some((*id, lost_text(run)?))).collect();
        for (id, document) in over {
            let name = context.state.documents.get(&document).map_or("", |document| &document.name);
            let reason = format!(
                "parts of the text \"{name}\" are lost: no member has them any more. Add it again, or delete it"
            );
            self.end(context, id, Command::FailJob { id, reason });
        }
    }

    /// Treats unresponsive members as disconnected. Only the leader detects them, so it also cancels the reducers that
    /// would wait for their partials.
    pub(super) fn give_up_mute(&mut self, context: &mut Context<'_>) {
        self.given_up.retain(|node| context.unresponsive.contains(node));
        for node in context.unresponsive {
            if context.is_online(*node) && self.given_up.insert(*node) {
                self.peer_left(context, *node);
                let shaken =
                    self.runs.values_mut().filter(|run| run.committing.is_none() && !run.is_counted());
                let over: Vec<_> = shaken.map(|run| (run.job.id, run.end_reducing())).collect();
                over.into_iter().for_each(|(id, attempts)| self.cancel(context, id, attempts));
            }
        }
    }
}

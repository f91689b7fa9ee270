//! A task on a shared link is finished only when its partial has reached the leader. Until then an idle holder may repeat it, so
//! that no merge waits for a slow or frozen phone. The partial crosses that link once, however many reducers need it.

use super::Scheduler;
use crate::compute::TaskOutput;
use crate::compute::server::IS_BUILT_IN;
use crate::context::Context;
use crate::contract::{BlockName, Ticket};
use crate::data::blocks::{Blocks, User};
use crate::wire::peer::{Attempt, Manifest};
use base::ids::{Hash, NodeId};
use base::limits;

#[derive(Debug)]
pub(super) struct Collection {
    from: NodeId,
    attempt: Attempt,
    output: TaskOutput,
    partial: Hash,
    /// Set once the fetch has begun.
    ticket: Option<Ticket>,
}

impl Scheduler {
    /// Returns whether the answer has to wait for its partial.
    pub(super) fn collects(
        &mut self,
        context: &Context<'_>,
        from: NodeId,
        attempt: Attempt,
        output: &TaskOutput,
    ) -> bool {
        let (TaskOutput::Counted { digest, partial_bytes, .. }
        | TaskOutput::CountedPack { digest, partial_bytes, .. }) = *output
        else {
            return false;
        };
        if !IS_BUILT_IN || context.is_own_server(from) || !context.is_own_server(context.me) {
            return false;
        }
        let Some(run) = self.runs.get_mut(&attempt.job).filter(|run| run.has_shortcuts()) else {
            return false;
        };

        let is_known = self.collections.iter().any(|known| known.attempt == attempt);
        let running = run
            .running
            .get_mut(&attempt.number)
            .filter(|running| running.node == from && running.task == attempt.task);
        // If the attempt was overtaken or revoked, the answer is dropped.
        if let Some(running) = running
            && !is_known
        {
            // The time of a small transfer is mostly latency.
            if (limits::FETCH_BYTES_MIN as u64..=limits::PARTIAL_BYTES_MAX as u64).contains(&partial_bytes) {
                running.fetches += partial_bytes;
            }
            self.collections.push(Collection {
                from,
                attempt,
                output: output.clone(),
                partial: digest,
                ticket: None,
            });
        }
        true
    }

    /// Starts new fetches, and ends those of attempts that are over.
    pub fn collect(&mut self, context: &mut Context<'_>, blocks: &mut Blocks) {
        if !IS_BUILT_IN {
            return;
        }
        self.collections.retain_mut(|Collection { from, attempt, partial, ticket, .. }| {
            let name = BlockName::Partial(*partial);
            let is_running =
                self.runs.get(&attempt.job).is_some_and(|run| run.running.contains_key(&attempt.number));
            match *ticket {
                None if is_running => {
                    let user = User::Keeper(*ticket.insert(context.tickets.next()));
                    blocks.fetch(context, name, &[*from], user);
                }
                Some(ticket) if !is_running => blocks.release(context, &[name].into(), User::Keeper(ticket)),
                _ => {}
            }
            is_running
        });
    }

    /// Handles the end of a fetch. Ignores unknown tickets. After a failure, the reducers try to fetch the partial themselves.
    pub fn collected(&mut self, context: &mut Context<'_>, blocks: &mut Blocks, ticket: Ticket) {
        let Some(at) = self.collections.iter().position(|known| IS_BUILT_IN && known.ticket == Some(ticket))
        else {
            return;
        };
        let Collection { from, attempt, output, partial, .. } = self.collections.remove(at);
        self.finished(context, from, attempt, output);

        let name = BlockName::Partial(partial);
        let state = self.runs.get_mut(&attempt.job).and_then(|run| run.states.get_mut(attempt.task as usize));
        if let Some(state) = state
            && state.partial == Some(partial)
            && blocks.inventory.contains(name)
            && state.holders.remove(&from)
        {
            state.holders.insert(context.me);
            blocks.claim(context, name, Manifest::Partials(attempt.job));
        }
    }
}

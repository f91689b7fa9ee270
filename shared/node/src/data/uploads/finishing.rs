//! The end of an upload during which the voters have changed. Its earlier chunks get copies on the new voters before the text is
//! committed: the leader's count of copies does not see them, so the machines that hold them could be wiped. If no voter can
//! take a copy, the text is committed anyway, and the leader reports and repairs that.

use super::{Upload, Uploads};
use crate::context::Context;
use crate::contract::{RequestId, Ticket};
use crate::data::blocks::placement;
use crate::data::blocks::replication::Replication;
use crate::errors;
use crate::state_machine::Origin;
use crate::wire::peer::{BlockRefusal, Manifest};
use base::ids::{NodeId, UploadId};
use base::time::Time;
use std::collections::BTreeSet;

#[derive(Debug)]
pub(super) struct Finishing {
    replication: Replication,
    pub origin: Option<Origin>,
    /// The requests to finish the upload.
    pub waiting: Vec<RequestId>,
}

/// A request to finish an upload while writes are held, or before the state is converted. The voters often change meanwhile, so its copies are checked afterwards.
#[derive(Debug)]
pub(super) struct Held {
    pub request: RequestId,
    pub upload: UploadId,
    pub origin: Option<Origin>,
    pub until: Time,
}

impl Finishing {
    pub fn deadline(&self) -> Option<Time> {
        self.replication.deadline()
    }
}

impl Upload {
    /// Orders the copies that are missing, if there are any. The request is then answered later.
    pub(super) fn waits_for_copies(
        &mut self,
        context: &mut Context<'_>,
        id: RequestId,
        origin: &Option<Origin>,
    ) -> bool {
        if let Some(finishing) = &mut self.finishing {
            finishing.waiting.push(id);
            return true;
        }
        // A holder that is offline may have restarted, and deleted its copy.
        let is_thin = |holders: &[NodeId]| {
            let lacks = |voters: &BTreeSet<NodeId>| {
                holders.iter().filter(|holder| voters.contains(holder) && context.is_online(**holder)).count()
                    < placement::copies_on(voters.len())
            };
            lacks(&context.membership.voters) || lacks(&context.membership.outgoing)
        };
        let thin = self.stored.values().filter(|stored| is_thin(&stored.holders));
        let blocks = thin.map(|stored| (stored.block.hash, stored.holders.clone()));
        let mut replication =
            Replication::new(Manifest::Document(self.document), blocks, self.proofs.clone());
        replication.pump(context);
        if !replication.is_idle() {
            self.finishing = Some(Finishing { replication, origin: origin.clone(), waiting: vec![id] });
        }
        self.finishing.is_some()
    }
}

impl Uploads {
    /// The gossip's timer is enough for the timeouts.
    pub(super) fn release_held(&mut self, context: &mut Context<'_>) {
        for held in std::mem::take(&mut self.held) {
            let is_held = context.holds_writes || !context.machine.serves_texts();
            if is_held && context.now < held.until {
                self.held.push(held);
            } else if context.holds_writes {
                context.reply(held.request, Err(errors::writes_held("")));
            } else if is_held {
                context.reply(held.request, Err(errors::not_converted()));
            } else if let Some(reply) =
                self.finish(context, held.request, held.upload, held.origin).transpose()
            {
                context.reply(held.request, reply);
            }
        }
    }

    /// Handles the answer to an order for a copy. Ignores unknown tickets.
    pub(super) fn copy_answered(
        &mut self,
        context: &mut Context<'_>,
        from: NodeId,
        ticket: Ticket,
        result: &Result<(), BlockRefusal>,
    ) {
        for upload in self.uploads.values_mut() {
            if upload.finishing.as_mut().is_some_and(|it| it.replication.answered(from, ticket, result)) {
                // An upload that makes progress is not idle.
                upload.fed_at = if result.is_ok() { context.now } else { upload.fed_at };
                return self.advance_finishing(context);
            }
        }
    }

    pub(super) fn advance_finishing(&mut self, context: &mut Context<'_>) {
        let mut done = Vec::new();
        for (id, upload) in &mut self.uploads {
            let Some(Finishing { replication, .. }) = &mut upload.finishing else { continue };
            replication.expire(context);
            replication.pump(context);
            done.extend(replication.is_idle().then_some(*id));
            self.wake = None;
        }
        done.into_iter().for_each(|id| self.end_finishing(context, id));
    }

    /// Commits the text for the requests that wait.
    pub(super) fn end_finishing(&mut self, context: &mut Context<'_>, upload: UploadId) {
        let finishing = self.uploads.get_mut(&upload).and_then(|upload| upload.finishing.take());
        let Some(Finishing { origin, waiting, .. }) = finishing else { return };
        for request in waiting {
            self.commit(context, upload, origin.clone(), request);
        }
        self.forget_if_committed(context, upload);
    }
}

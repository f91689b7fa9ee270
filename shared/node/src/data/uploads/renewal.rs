//! Claims an upload's chunks again at members that may have restarted. They have forgotten the claims, and would soon delete the chunks as
//! [leftovers](crate::data::blocks::leftovers). A text is committed only after every holder that is online has confirmed.

use super::{Upload, Uploads};
use crate::context::Context;
use crate::contract::{RequestId, Ticket};
use crate::state_machine::Origin;
use crate::wire::peer::{BlockMessage, Manifest, PeerMessage};
use base::ids::NodeId;
use base::time::{Duration, Time};

const IN_FLIGHT_MAX: usize = 256;

const RETRY_DELAY: Duration = Duration::from_secs(1);

/// After this many attempts, the member no longer counts as a holder.
const ATTEMPTS_MAX: u32 = 10;

#[derive(Debug, Default)]
pub(super) struct Renewal {
    /// Holders, and the positions of their chunks.
    queued: Vec<(NodeId, u32)>,
    asked: Vec<Claim>,
    /// Requests to finish the upload.
    pub waiting: Vec<RequestId>,
    pub origin: Option<Origin>,
}

#[derive(Debug)]
struct Claim {
    holder: NodeId,
    position: u32,
    ticket: Ticket,
    attempts: u32,
    due: Time,
}

impl Renewal {
    pub fn is_done(&self) -> bool {
        self.queued.is_empty() && self.asked.is_empty()
    }

    pub fn deadline(&self) -> Option<Time> {
        let can_ask = !self.queued.is_empty() && self.asked.len() < IN_FLIGHT_MAX;
        let can_finish = self.is_done() && !self.waiting.is_empty();
        if can_ask || can_finish { Some(Time::ZERO) } else { self.asked.iter().map(|claim| claim.due).min() }
    }
}

impl Upload {
    /// Queues the claims of a chunk at `peer`, or else at all its holders.
    pub(super) fn renew(&mut self, position: u32, peer: Option<NodeId>) {
        let Some(stored) = self.stored.get(&position) else { return };
        for &holder in &stored.holders {
            if peer.is_none_or(|peer| peer == holder) {
                self.renewal.queued.push((holder, position));
            }
        }
    }

    fn send_claims(&mut self, context: &mut Context<'_>) {
        let Renewal { queued, asked, .. } = &mut self.renewal;
        // A member that is offline is asked when it returns.
        asked.retain(|claim| context.is_online(claim.holder));
        while asked.len() < IN_FLIGHT_MAX
            && let Some((holder, position)) = queued.pop()
        {
            if holder != context.me && context.is_online(holder) {
                asked.push(Claim {
                    holder,
                    position,
                    ticket: context.tickets.next(),
                    attempts: 0,
                    due: context.now,
                });
            }
        }

        let now = context.now;
        let mut silent = None;
        for claim in asked.iter_mut().filter(|claim| claim.due <= now) {
            claim.attempts += 1;
            claim.due = now + context.config.timeout_scale().of(RETRY_DELAY);
            if claim.attempts > ATTEMPTS_MAX {
                silent = Some(claim.holder);
            }
            let hash = self.stored[&claim.position].block.hash;
            let manifest = Manifest::Document(self.document);
            let copy = BlockMessage::copy(claim.ticket, hash, manifest, Vec::new(), &self.proofs);
            context.control(claim.holder, &PeerMessage::Block(copy));
        }

        if let Some(silent) = silent {
            queued.retain(|(holder, _)| *holder != silent);
            asked.retain(|claim| claim.holder != silent);
            for stored in self.stored.values_mut() {
                stored.holders.retain(|holder| *holder != silent);
            }
            self.send_claims(context);
        }
    }
}

impl Uploads {
    /// `peer` has connected, so it may have restarted. `None`: any member may have, while this node was suspended.
    pub fn renew_claims(&mut self, peer: Option<NodeId>) {
        for upload in self.uploads.values_mut() {
            let last = upload.stored.keys().next_back().copied().unwrap_or_default();
            for position in 0..=last {
                upload.renew(position, peer);
            }
            for chunk in upload.under_way.values_mut() {
                chunk.needs_renewal = true;
            }
            // The copies that it has ordered may be gone, too.
            if let Some(finishing) = upload.finishing.take() {
                upload.renewal.waiting.extend(finishing.waiting);
                upload.renewal.origin = finishing.origin;
            }
        }
    }

    /// Handles a holder's answer. Ignores unknown tickets.
    pub(super) fn renewal_answered(&mut self, ticket: Ticket, is_held: bool) {
        for upload in self.uploads.values_mut() {
            let Some(at) = upload.renewal.asked.iter().position(|claim| claim.ticket == ticket) else {
                continue;
            };
            let claim = upload.renewal.asked.swap_remove(at);
            if !is_held && let Some(stored) = upload.stored.get_mut(&claim.position) {
                stored.holders.retain(|holder| *holder != claim.holder);
            }
            self.wake = None;
        }
    }

    pub(super) fn advance_renewals(&mut self, context: &mut Context<'_>) {
        let mut finishing = Vec::new();
        for (id, upload) in &mut self.uploads {
            upload.send_claims(context);
            while upload.renewal.is_done()
                && let Some(request) = upload.renewal.waiting.pop()
            {
                finishing.push((request, *id, upload.renewal.origin.clone()));
            }
        }

        for (request, upload, origin) in finishing {
            if let Some(reply) = self.finish(context, request, upload, origin).transpose() {
                context.reply(request, reply);
            }
        }
    }
}

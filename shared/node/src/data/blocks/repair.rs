//! Re-replication: the leader finds under-replicated blocks and orders new copies.

use super::backlog::{Backlog, PAGE_INTERVAL};
use super::holdings::{self, HolderMap};
use super::{Blocks, User, placement};
use crate::context::Context;
use crate::contract::{BlockName, Ticket};
use crate::wire::peer::{BlockMessage, BlockRefusal, Manifest, PeerMessage};
use base::ids::{Hash, NodeId};
use base::limits;
use base::time::{Duration, Time};
use placement::Place;
use raft::Membership;
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// Gives a briefly disconnected member time to return with its blocks.
const GRACE: Duration = Duration::from_secs(2);

const RETRY_DELAY: Duration = Duration::from_secs(5);

/// A member whose copy timed out gets no orders for this long, so that it cannot hold up the repair.
const UNFIT_FOR: Duration = Duration::from_secs(30);

#[derive(Debug, Default)]
pub(crate) struct Repair {
    due: Option<Time>,
    backlog: Backlog,
    queue: VecDeque<UnderReplicated>,
    orders: BTreeMap<Ticket, Order>,
    /// Members that timed out, and until when they are skipped.
    unfit: BTreeMap<NodeId, Time>,
    /// Another scan is needed, because copies were refused or timed out.
    again: bool,
    /// The voters of both halves of the configuration at the last tick.
    voters: [BTreeSet<NodeId>; 2],
    /// The full members at the last tick.
    full: BTreeSet<NodeId>,
    /// The members whose disks were stalled then.
    stalled: BTreeSet<NodeId>,
}

#[derive(Clone, Copy, Debug)]
struct UnderReplicated {
    manifest: Manifest,
    index: u32,
    hash: Hash,
}

#[derive(Clone, Copy, Debug)]
struct Order {
    block: UnderReplicated,
    to: NodeId,
    until: Time,
}

impl Repair {
    /// Called when the members change, which may affect any block.
    pub fn schedule_full_scan(&mut self, now: Time) {
        self.backlog.add_all();
        self.due.get_or_insert(now + GRACE);
    }

    /// Called when a manifest is new or its holders change.
    pub fn schedule_scan(&mut self, manifest: Manifest, now: Time) {
        self.backlog.add(manifest);
        self.due.get_or_insert(now + GRACE);
    }

    pub fn tick(&mut self, context: &mut Context<'_>, blocks: &mut Blocks, map: &mut HolderMap) {
        self.drop_late(context);
        self.notice_members(context);
        if !self.queue.is_empty() {
            self.order(context, blocks, map);
        }
        let is_due = self.due.is_some_and(|due| due <= context.now);
        if is_due && self.queue.is_empty() {
            self.scan(context, map);
            self.due = (!self.backlog.is_empty()).then(|| context.now + PAGE_INTERVAL);
            self.order(context, blocks, map);
        }
        if self.again && self.queue.is_empty() && self.orders.is_empty() {
            self.again = false;
            self.backlog.add_all();
            self.due.get_or_insert(context.now + RETRY_DELAY);
        }
    }

    /// Rescans when the voters, the full members or the stalled ones change, since placement depends on them.
    fn notice_members(&mut self, context: &Context<'_>) {
        let Membership { voters, outgoing, .. } = context.membership;
        if [voters, outgoing] != self.voters.each_ref() {
            self.voters = [voters.clone(), outgoing.clone()];
            self.schedule_full_scan(context.now);
        }
        if (context.full, context.stalled) != (&self.full, &self.stalled) {
            self.full.clone_from(context.full);
            self.stalled.clone_from(context.stalled);
            self.schedule_full_scan(context.now);
        }
    }

    fn drop_late(&mut self, context: &Context<'_>) {
        let now = context.now;
        if self.unfit.extract_if(.., |_, until| *until <= now).count() > 0 {
            self.schedule_full_scan(now);
        }
        let is_lost = |_: &Ticket, order: &mut Order| order.until <= now || !context.is_online(order.to);
        for (_, order) in self.orders.extract_if(.., is_lost) {
            self.again = true;
            if order.until <= now {
                self.unfit.insert(order.to, now + UNFIT_FOR);
            }
        }
    }

    fn scan(&mut self, context: &Context<'_>, map: &HolderMap) {
        let all = placement::places(context);
        let (keepers, copies) = placement::keepers(context);
        for manifest in self.backlog.take(context.machine) {
            let names = holdings::blocks_of(context.machine, manifest);
            for (index, name) in (0..).zip(names) {
                let BlockName::Content(hash) = name else { continue };
                let holding = online_holders(&keepers, map, manifest, index);
                if placement::is_enough(&keepers, &holding, copies)
                    || online_holders(&all, map, manifest, index).is_empty()
                {
                    continue;
                }
                if self.queue.len() >= limits::REPAIRS_QUEUED_MAX {
                    self.again = true;
                    return;
                }
                self.queue.push_back(UnderReplicated { manifest, index, hash });
            }
        }
    }

    fn order(&mut self, context: &mut Context<'_>, blocks: &mut Blocks, map: &HolderMap) {
        let all = placement::places(context);
        let (keepers, copies) = placement::keepers(context);
        while self.orders.len() < limits::REPAIRS_IN_FLIGHT_MAX
            && let Some(block) = self.queue.pop_front()
        {
            let UnderReplicated { manifest, index, hash } = block;
            let sources = online_holders(&all, map, manifest, index);
            if sources.is_empty() {
                continue;
            }
            let holding = online_holders(&keepers, map, manifest, index);
            let mut fit = keepers.clone();
            fit.retain(|place| holding.contains(&place.node) || !self.unfit.contains_key(&place.node));
            let first =
                holdings::refs_of(context.machine, manifest).get(placement::first_of_run(index) as usize);
            let key =
                first.filter(|_| matches!(manifest, Manifest::Document(_))).map_or(hash, |first| first.hash);
            for to in placement::choose(key, &fit, &holding, copies) {
                let ticket = context.tickets.next();
                self.orders.insert(ticket, Order { block, to, until: context.now + limits::COPY_TIMEOUT });
                if to == context.me {
                    blocks.fetch(context, BlockName::Content(hash), &sources, User::Keeper(ticket));
                } else {
                    let copy = BlockMessage::Copy { ticket, hash, manifest, sources: sources.clone() };
                    context.control(to, &PeerMessage::Block(copy));
                }
            }
        }
    }

    /// Handles the response to a copy order. Ignores unknown tickets.
    pub fn answered(
        &mut self,
        from: NodeId,
        ticket: Ticket,
        result: &Result<(), BlockRefusal>,
        map: &mut HolderMap,
    ) {
        let Some(order) = self.orders.get(&ticket).copied().filter(|order| order.to == from) else { return };
        self.orders.remove(&ticket);
        match result {
            Ok(()) => map.add(from, order.block.manifest, order.block.index),
            // Its status will show when it accepts blocks again.
            Err(BlockRefusal::Full | BlockRefusal::Failed(_)) => {}
            Err(_) => self.again = true,
        }
    }

    pub fn is_copying(&self) -> bool {
        !self.orders.is_empty()
    }

    pub fn deadline(&self) -> Option<Time> {
        let due = self.due.filter(|_| self.queue.is_empty());
        self.orders.values().map(|order| order.until).chain(self.unfit.values().copied()).chain(due).min()
    }
}

fn online_holders(places: &[Place], map: &HolderMap, manifest: Manifest, index: u32) -> Vec<NodeId> {
    map.holders(manifest, index).filter(|node| places.iter().any(|place| place.node == *node)).collect()
}

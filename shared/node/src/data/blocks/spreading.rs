//! The leader gives *working copies* to members that do not vote, so that they can count without fetching.
//!
//! No promise depends on these copies. They are made only while the cluster is idle, and are [evicted](super::eviction) first.

use super::backlog::{Backlog, PAGE_INTERVAL};
use super::holdings::HolderMap;
use super::placement::{self, Place, Rank};
use crate::context::Context;
use crate::contract::Ticket;
use crate::data::secrecy;
use crate::state_machine::{BlockRef, Document, JobState};
use crate::steps;
use crate::wire::peer::{BlockMessage, BlockRefusal, Manifest, PeerMessage};
use base::ids::{DocumentId, NodeId};
use base::limits;
use base::time::{Duration, Time};
use std::collections::BTreeMap;

/// How often the members are looked at, and how long the cluster must have been idle.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// A member that has declined a copy, or did not fetch it in time, gets none for this long.
const DECLINED_FOR: Duration = Duration::from_secs(10 * 60);

const ROUND_BLOCKS_MAX: usize = 64;

/// How copies are sent over a kind of link.
struct Pace {
    /// How long a member must have been connected.
    stay_min: Duration,
    /// A run of chunks goes to those that do not vote among this many of its best members.
    places: usize,
    /// A round of copies ends after this size.
    round_bytes: u64,
    /// The pause after a round is this many times as long as the round …
    pause_factor: u32,
    /// … and at least this long.
    pause_min: Duration,
}

/// Each server holds three times its share of the text. With less, chance often leaves some with nothing to count.
const FOR_SERVERS: Pace = Pace {
    stay_min: Duration::ZERO,
    places: 3,
    round_bytes: 8 << 20,
    pause_factor: 1,
    pause_min: PAGE_INTERVAL,
};

/// A class's link is busiest while the pupils join, and many of them leave soon.
const FOR_GUESTS: Pace = Pace {
    stay_min: Duration::from_secs(120),
    places: 1,
    round_bytes: 256 << 10,
    pause_factor: 9,
    pause_min: Duration::from_secs(3),
};

#[derive(Debug, Default)]
pub(crate) struct Spreading {
    /// For servers with the room's secret, and for all other members.
    lanes: [Lane; 2],
    /// From when each connected member may get copies.
    eligible_at: BTreeMap<NodeId, Time>,
    check_at: Time,
}

#[derive(Debug, Default)]
struct Lane {
    places: Vec<Place>,
    backlog: Backlog,
    queue: Vec<Wanted>,
    round: Vec<(Ticket, Wanted)>,
    round_at: Time,
    not_before: Time,
}

#[derive(Clone, Copy, Debug)]
struct Wanted {
    manifest: Manifest,
    index: u32,
    block: BlockRef,
    to: NodeId,
}

impl Spreading {
    pub fn text_added(&mut self, text: DocumentId, now: Time) {
        for lane in self.lanes.iter_mut().filter(|lane| lane.has_targets()) {
            lane.backlog.add(Manifest::Document(text));
            lane.not_before = lane.not_before.max(now + CHECK_INTERVAL);
        }
    }

    pub fn tick(&mut self, context: &mut Context<'_>, map: &HolderMap, is_repairing: bool) {
        if self.check_at <= context.now {
            self.check_at = context.now + CHECK_INTERVAL / 2;
            self.notice_members(context);
        }

        for (lane, pace) in self.lanes.iter_mut().zip([FOR_SERVERS, FOR_GUESTS]) {
            if lane.deadline().is_none_or(|due| context.now < due) {
                continue;
            }
            for (_, late) in lane.round.drain(..) {
                self.eligible_at.insert(late.to, context.now + DECLINED_FOR);
                lane.queue.clear();
            }
            if is_repairing || context.state.jobs.values().any(|job| job.state == JobState::Running) {
                lane.not_before = context.now + CHECK_INTERVAL;
            } else if lane.queue.is_empty() {
                lane.scan(context, map, &pace);
            } else {
                lane.order(context, map, &pace);
            }
        }
    }

    /// The leader's heartbeats are enough of a timer for this.
    fn notice_members(&mut self, context: &Context<'_>) {
        self.eligible_at.retain(|node, _| context.is_online(*node));
        let mut places = [Vec::new(), Vec::new()];
        for place in placement::places(context) {
            let is_guest = !context.is_own_server(place.node);
            let pace = if is_guest { FOR_GUESTS } else { FOR_SERVERS };
            let has_stayed =
                *self.eligible_at.entry(place.node).or_insert(context.now + pace.stay_min) <= context.now;
            if has_stayed && !place.is_full && place.rank != Rank::HiddenTab {
                places[usize::from(is_guest)].push(Place { rank: Rank::Server, ..place });
            }
        }

        for (lane, places) in self.lanes.iter_mut().zip(places) {
            if lane.places != places {
                lane.places = places;
                lane.queue.clear();
                lane.backlog.add_all();
                lane.not_before = lane.not_before.max(context.now + CHECK_INTERVAL);
            }
        }
    }

    /// Handles the response to an offer. Ignores unknown tickets.
    pub fn answered(
        &mut self,
        from: NodeId,
        ticket: Ticket,
        result: &Result<(), BlockRefusal>,
        map: &mut HolderMap,
        now: Time,
    ) {
        for (lane, pace) in self.lanes.iter_mut().zip([FOR_SERVERS, FOR_GUESTS]) {
            let Some(at) = lane.round.iter().position(|(open, copy)| *open == ticket && copy.to == from)
            else {
                continue;
            };
            let (_, copy) = lane.round.swap_remove(at);
            match result {
                Ok(()) => map.add(from, copy.manifest, copy.index),
                // Its text was deleted, or its holders have left, after which all texts are looked at again.
                Err(BlockRefusal::NoSource) => {}
                Err(_) => _ = self.eligible_at.insert(from, now + DECLINED_FOR),
            }
            let pause = (now.since(lane.round_at) * pace.pause_factor).max(pace.pause_min);
            lane.not_before = lane.not_before.max(now + pause);
        }
    }

    pub fn deadline(&self) -> Option<Time> {
        self.lanes.iter().filter_map(Lane::deadline).min()
    }
}

impl Lane {
    fn has_targets(&self) -> bool {
        self.places.iter().any(|place| !place.is_voter())
    }

    fn deadline(&self) -> Option<Time> {
        if !self.round.is_empty() {
            return Some(self.round_at + limits::COPY_TIMEOUT);
        }
        let has_work = !self.queue.is_empty() || !self.backlog.is_empty() && self.has_targets();
        has_work.then_some(self.not_before)
    }

    fn scan(&mut self, context: &Context<'_>, map: &HolderMap, pace: &Pace) {
        self.not_before = context.now + PAGE_INTERVAL;
        for manifest in self.backlog.take(context.machine) {
            steps::step();
            let Manifest::Document(id) = manifest else { continue };
            // A text that expires was stored for one count, and a private hand-in is not for guests.
            let is_worth_copies =
                |text: &&Document| text.expires_at.is_none() && secrecy::is_shared(context.machine, text);
            let Some(text) = context.state.documents.get(&id).filter(is_worth_copies) else { continue };
            if self.queue.len() < limits::REPAIRS_QUEUED_MAX {
                self.enqueue(text, map, pace);
            } else {
                self.backlog.add(manifest);
            }
        }
    }

    fn enqueue(&mut self, text: &Document, map: &HolderMap, pace: &Pace) {
        let manifest = Manifest::Document(text.id);
        let mut best = Vec::new();
        for (index, &block) in (0..).zip(&text.blocks) {
            if placement::first_of_run(index) == index {
                best.clear();
            }
            // Tabs come and go, and each change would move copies. One is all that a shared link can use.
            let is_held = || {
                self.places.iter().any(|place| !place.is_voter() && map.holds(place.node, manifest, index))
            };
            if pace.places == 1 && is_held() {
                continue;
            }
            if best.is_empty() {
                best = placement::ranked(
                    text.blocks[placement::first_of_run(index) as usize].hash,
                    &self.places,
                );
                best.truncate(pace.places);
            }
            for place in
                best.iter().filter(|place| !place.is_voter() && !map.holds(place.node, manifest, index))
            {
                self.queue.push(Wanted { manifest, index, block, to: place.node });
            }
        }
    }

    fn order(&mut self, context: &mut Context<'_>, map: &HolderMap, pace: &Pace) {
        self.round_at = context.now;
        self.not_before = context.now + PAGE_INTERVAL;
        let mut bytes = 0;
        while bytes < pace.round_bytes
            && self.round.len() < ROUND_BLOCKS_MAX
            && let Some(copy) = self.queue.pop()
        {
            let Wanted { manifest, index, block, to } = copy;
            let sources: Vec<NodeId> =
                map.holders(manifest, index).filter(|node| context.membership.is_voter(*node)).collect();
            if sources.is_empty() || !context.peers.contains_key(&to) {
                continue;
            }
            let ticket = context.tickets.next();
            context.control(
                to,
                &PeerMessage::Block(BlockMessage::Offer { ticket, hash: block.hash, manifest, sources }),
            );
            self.round.push((ticket, copy));
            bytes += u64::from(block.bytes);
        }
    }
}

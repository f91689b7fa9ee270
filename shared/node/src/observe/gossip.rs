//! Status dissemination: members report to the leader, which passes that on in its [bulletin](super::bulletin).

use super::bulletin::{Bulletin, Publisher};
use super::clocks::Clocks;
use super::lag::Lags;
use super::names::is_observer;
use super::stalls::Stalls;
use super::votes::VoteRecord;
use super::{lost_entries, timeline};
use crate::api::Event;
use crate::consensus::Consensus;
use crate::context::{Env, Observing};
use crate::contract::Ready;
use crate::data::DataPlane;
use crate::membership::leader::LeaderDuties;
use crate::wire::peer::{
    Gossip as Message, JobProgress, LostEntries, MachineStatus, MachineView, NodeStatus, PeerMessage,
    Redundancy,
};
use base::ids::NodeId;
use base::limits;
use base::time::Time;
use std::collections::BTreeMap;

#[derive(Debug, Default)]
pub(crate) struct Gossip {
    pub statuses: BTreeMap<NodeId, NodeStatus>,
    pub machines: BTreeMap<NodeId, MachineView>,
    clocks: Clocks,
    pub stalls: Stalls,
    pub lags: Lags,
    pub disk_free: Option<u64>,
    pub votes: VoteRecord,
    reported: Option<Reported>,
    publisher: Publisher,
    progress_sent: Vec<JobProgress>,
    lost_sent: Option<(Vec<(NodeId, LostEntries)>, Time)>,
    due: Option<Time>,
}

/// The status that this node last sent to a leader.
#[derive(Debug)]
struct Reported {
    leader: NodeId,
    status: NodeStatus,
    at: Time,
}

impl Gossip {
    pub fn clock_difference(&self) -> u64 {
        let differences = self.machines.values().map(|machine| machine.clock_ahead_seconds.unsigned_abs());
        differences.max().unwrap_or_default()
    }

    pub fn message(&mut self, env: &mut Observing<'_>, from: NodeId, message: Message, ready: &mut Ready) {
        let is_from_leader = env.leader == Some(from);
        match message {
            Message::Status(status) => self.remember(env, from, status, ready),
            Message::Statuses(statuses) if is_from_leader => {
                for (node, status) in statuses.into_iter().take(limits::ROOM_MEMBERS_MAX) {
                    self.remember(env, node, status, ready);
                }
            }
            Message::Progress(progress) if is_from_leader => ready.events.push(Event::Progress(progress)),
            Message::LostEntries(lost) if is_from_leader => lost_entries::heard(env, lost, ready),
            Message::Votes(votes) if is_from_leader => self.votes.heard(votes),
            Message::Machine(MachineStatus { time, disk_free }) => {
                if env.leader == Some(env.me) && env.peers.contains_key(&from) {
                    self.clocks.read(env, from, time);
                    self.machines.entry(from).or_default().disk_free = disk_free;
                }
            }
            Message::Machines(machines) if is_from_leader => {
                self.machines.clear();
                self.machines.extend(machines.into_iter().take(limits::ROOM_MEMBERS_MAX));
                self.note_wrong_clocks(env);
            }
            Message::Redundancy(redundancy) if is_from_leader => env.health().redundancy = redundancy,
            Message::DiskStalled => self.stalls.heard(from, env.now),
            // From a former leader.
            Message::Statuses(_)
            | Message::Progress(_)
            | Message::Machines(_)
            | Message::LostEntries(_)
            | Message::Redundancy(_)
            | Message::Votes(_) => {}
            // The node answers these itself.
            Message::Ask(_) | Message::Answer(..) => {}
        }
    }

    /// The last changes may have been lost with the previous connection.
    pub fn connected(&mut self) {
        self.publisher = Publisher::default();
    }

    /// A member may return with a corrected clock before the next update. It would then be passed over for one whose clock has
    /// not been measured yet.
    pub fn peer_left(&mut self, env: &mut Observing<'_>, node: NodeId) {
        if env.health().wrong_clocks.remove(&node) {
            self.machines.remove(&node);
            self.clocks.forget(node);
        }
    }

    /// Stores a peer's status. Ignores reports about this node and about unknown nodes.
    fn remember(&mut self, env: &mut Observing<'_>, node: NodeId, status: NodeStatus, ready: &mut Ready) {
        if node != env.me && (env.is_online(node) || env.membership.contains(node)) {
            // The first status is the baseline: earlier damage is not reported.
            let before = self.statuses.insert(node, status).unwrap_or(status);
            timeline::report_store_changes(env, node, before.store, status.store, ready);
            note_full(env, node, &status);
        }
    }

    /// Sends changes at a limited rate, and repeats an unchanged status periodically. Returns whether the view may have changed.
    pub fn advance(
        &mut self,
        env: &mut Observing<'_>,
        consensus: &Consensus,
        data: &DataPlane,
        duties: &LeaderDuties,
        ready: &mut Ready,
    ) -> bool {
        if self.due.is_some_and(|due| due > env.now) {
            return false;
        }
        self.due = Some(env.now + env.config.gossip_interval);
        let own = own_status(env, consensus, data);
        let before = self.statuses.insert(env.me, own).unwrap_or_default();
        timeline::report_store_changes(env, env.me, before.store, own.store, ready);
        note_full(env, env.me, &own);
        self.statuses.retain(|node, _| env.is_online(*node) || env.membership.contains(*node));
        env.health().full.retain(|node| self.statuses.contains_key(node));
        let silence_max = env.config.timeout_scale().of(limits::UNRESPONSIVE_AFTER);
        let is_unresponsive = |heard_at| env.now.since(heard_at) >= silence_max;
        let peers = consensus.status().peers.iter();
        env.health().unresponsive =
            peers.filter(|(_, peer)| is_unresponsive(peer.heard_at)).map(|(node, _)| *node).collect();

        let waiting_since = data.waiting_since().into_iter().chain(consensus.status().writing_since).min();
        let has_news = self.stalls.update(env, waiting_since, ready) | self.lags.update(env, &self.statuses);
        let health = env.health();
        health.unresponsive.extend(&health.avoided);

        self.send_progress(env, data, ready);
        self.update_machines(env);
        if env.leader == Some(env.me) {
            // The last leader's count stands until this one has its own.
            let copies = data.copies().or(env.health.redundancy.copies.as_ref()).cloned();
            let status = consensus.raft.status();
            let (behind, next_voters) = (duties.behind(env, &status), duties.next_voters(env, &status));
            let mut joined = duties.joined(env, &status, &next_voters);
            // A count from before a server's return says nothing about the copies that it has missed.
            if copies.is_some() && env.machine.has_blocks() {
                let before = &env.health.redundancy.joined;
                joined.retain(|node| {
                    is_observer(env, *node) || data.has_counted(*node).unwrap_or(before.contains(node))
                });
            }
            env.health().redundancy = Redundancy { behind, next_voters, joined, copies };
        }
        self.send_lost_entries(env, ready);
        // Members ignore the report until they have heard from the new leader.
        if consensus.status().ready
            && let Some(votes) = self.votes.take_unsent(env)
        {
            broadcast(env, Message::Votes(votes), ready);
        }

        let has_sent = match env.leader {
            Some(leader) if leader == env.me => self.publisher.publish(env, self.bulletin(env), ready),
            Some(leader) => self.report(env, leader, own, ready),
            None => false,
        };
        has_sent || has_news
    }

    fn bulletin(&self, env: &Env) -> Bulletin {
        Bulletin {
            statuses: self.statuses.iter().map(|(node, status)| (*node, *status)).collect(),
            machines: self.machines.iter().map(|(node, machine)| (*node, *machine)).collect(),
            redundancy: env.health.redundancy.clone(),
        }
    }

    fn report(&mut self, env: &Env, leader: NodeId, status: NodeStatus, ready: &mut Ready) -> bool {
        let is_current = |last: &Reported| {
            last.leader == leader
                && last.status == status
                && env.now.since(last.at) < env.config.gossip_idle_interval
        };
        if self.reported.as_ref().is_some_and(is_current) {
            return false;
        }

        ready.control(leader, &PeerMessage::Gossip(Message::Status(status)));
        let own = MachineStatus { time: env.now, disk_free: self.own_disk_free() };
        ready.control(leader, &PeerMessage::Gossip(Message::Machine(own)));
        self.reported = Some(Reported { leader, status, at: env.now });
        true
    }

    /// Updates the local free disk space and, on the leader, all clock skews.
    fn update_machines(&mut self, env: &mut Observing<'_>) {
        if env.leader == Some(env.me) {
            let skews = self.clocks.skews(env);
            self.machines.retain(|node, _| *node == env.me || env.peers.contains_key(node));
            self.machines.entry(env.me).or_default();
            for (node, machine) in &mut self.machines {
                // The last leader's finding stands until this one has enough readings.
                let skew = skews.iter().find(|(measured, _)| measured == node);
                machine.clock_ahead_seconds =
                    skew.map_or(machine.clock_ahead_seconds, |(_, seconds)| *seconds);
            }
            self.note_wrong_clocks(env);
        } else {
            self.clocks = Clocks::default();
        }
        self.machines.entry(env.me).or_default().disk_free = self.own_disk_free();
    }

    fn note_wrong_clocks(&self, env: &mut Observing<'_>) {
        let wrong = self.machines.iter().filter(|(_, machine)| machine.clock_ahead_seconds != 0);
        env.health().wrong_clocks = wrong.map(|(node, _)| *node).collect();
    }

    fn own_disk_free(&self) -> Option<u64> {
        // Round down by up to a few percent, or every write would trigger an update.
        self.disk_free.map(|free| free & !((free >> 6).next_power_of_two() - 1))
    }

    fn send_progress(&mut self, env: &Env, data: &DataPlane, ready: &mut Ready) {
        let progress = if env.leader == Some(env.me) { data.progress() } else { Vec::new() };
        if progress == self.progress_sent {
            return;
        }
        if env.leader == Some(env.me) {
            broadcast(env, Message::Progress(progress.clone()), ready);
            ready.events.push(Event::Progress(progress.clone()));
        }
        self.progress_sent = progress;
    }

    /// Broadcasts losses when they change, and periodically for members that join later.
    fn send_lost_entries(&mut self, env: &mut Observing<'_>, ready: &mut Ready) {
        lost_entries::forget(env);
        if env.leader != Some(env.me) {
            return;
        }
        let lost: Vec<_> = env.health.lost_entries.iter().map(|(node, lost)| (*node, *lost)).collect();
        let idle = env.config.gossip_idle_interval;
        let was_sent = |(sent, at): &(Vec<_>, Time)| *sent == lost && env.now.since(*at) < idle;
        if !lost.is_empty() && !self.lost_sent.as_ref().is_some_and(was_sent) {
            broadcast(env, Message::LostEntries(lost.clone()), ready);
            self.lost_sent = Some((lost, env.now));
        }
    }

    pub fn deadline(&self) -> Option<Time> {
        self.due
    }
}

pub(crate) fn own_status(env: &Env, consensus: &Consensus, data: &DataPlane) -> NodeStatus {
    let status = consensus.status();
    NodeStatus {
        term: status.term.get(),
        last: status.last.index.get(),
        commit: status.commit.get(),
        applied: status.delivered.get(),
        digest: env.machine.digest(),
        threads: env.profile.threads,
        hidden: env.profile.hidden,
        ..data.load()
    }
}

pub(crate) fn note_full(env: &mut Observing<'_>, node: NodeId, status: &NodeStatus) {
    if status.store.is_full() {
        env.health().full.insert(node);
    } else {
        env.health().full.remove(&node);
    }
}

/// Sends a message to all peers, or to those that support the level that it `needs`.
fn broadcast(env: &Env, message: Message, ready: &mut Ready) {
    let message = PeerMessage::Gossip(message);
    for peer in env.peers.keys().copied() {
        ready.control(peer, &message);
    }
}

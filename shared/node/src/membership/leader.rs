//! The leader's periodic duties: the autopilot, member records, protocol upgrades, the block list and expiry.

use super::autopilot::{Candidate, Facts, Link, decide, second_voter};
use super::leader_rank;
use super::leaving::Leavers;
use super::second_disk::SecondDisk;
use super::upgrade::LevelUpgrade;
use crate::compute::server::IS_BUILT_IN;
use crate::consensus::Consensus;
use crate::context::{Acting, Env};
use crate::contract::{Ready, RelayNotice};
use crate::program::Level;
use crate::state_machine::{Command, MemberRecord};
use crate::wire::session::{Eligibility, Profile};
use base::ids::{Kind, NodeId};
use base::time::{Duration, Time};
use raft::{Index, PeerState, PeerStatus, Status, Term};
use std::collections::{BTreeMap, BTreeSet};

/// A record that has not been applied is proposed again after this time.
const SUBMIT_AGAIN_AFTER: Duration = Duration::from_secs(3);

/// A removal request expires after this time unless it is repeated.
const UNWANTED_FOR: Duration = Duration::from_secs(5);

/// The minimum interval between commands that expire keys and sessions.
const KEY_EXPIRY_INTERVAL: Duration = Duration::from_millis(100);

/// Clients wait for the conversion, so that does not follow the autopilot's pace.
const CONVERSION_INTERVAL: Duration = Duration::from_millis(10);

/// A voter is behind if it lacks an entry that was committed this long ago. A number of entries would depend on the load.
const BEHIND_AFTER: Duration = Duration::from_secs(2);

/// Between two heartbeats to an idle learner.
const LEARNER_HEARTBEAT_INTERVAL: Duration = Duration::from_secs(1);

#[derive(Debug, Default)]
pub(crate) struct LeaderDuties {
    /// The term in which this node leads.
    term: Option<Term>,
    candidates: BTreeMap<NodeId, Candidate>,
    unwanted: BTreeMap<NodeId, Time>,
    pub leavers: Leavers,
    /// Pending commands about members, and when they were proposed.
    submitted: Vec<(Command, Time)>,
    /// Since when each record has had no matching member.
    orphaned: BTreeMap<NodeId, Time>,
    level_upgrade: LevelUpgrade,
    second_disk: SecondDisk,
    /// The cluster's level, including a proposed upgrade.
    level: Level,
    due: Option<Time>,
    /// No membership change was in progress at the last run.
    was_settled: bool,
    expiry_due: Time,
    /// When to expire keys and sessions next.
    keys_due: Option<Time>,
    keys_not_before: Time,
    /// The commit index at least [`BEHIND_AFTER`] ago, and a later one with its time.
    old_commit: Index,
    recent_commit: (Index, Time),
}

impl LeaderDuties {
    pub fn remove(&mut self, now: Time, node: NodeId) {
        self.unwanted.insert(node, now + UNWANTED_FOR);
        self.due = Some(now);
    }

    /// A member is about to stop.
    pub fn leaves(&mut self, now: Time, node: NodeId) {
        self.leavers.add(now, node);
        self.due = Some(now);
    }

    /// Schedules an immediate run, for example after a node joined or left.
    pub fn run_soon(&mut self, now: Time) {
        if self.term.is_some() {
            self.due = Some(now);
        }
    }

    pub fn deadline(&self) -> Option<Time> {
        self.due.into_iter().chain(self.keys_due).min()
    }

    pub fn advance(&mut self, env: &mut Acting<'_>, consensus: &mut Consensus) {
        if env.leader != Some(env.me) {
            *self = LeaderDuties::default();
            return;
        }
        if self.term != Some(env.term) {
            // Observations are not replicated, so a new leader detects failures from scratch.
            *self = LeaderDuties { term: Some(env.term), due: Some(env.now), ..LeaderDuties::default() };
            self.recent_commit.0 = consensus.status().commit;
        }
        self.expire_keys(env);
        let is_settled = consensus.status().is_settled();
        if !std::mem::replace(&mut self.was_settled, is_settled) && is_settled {
            // The next change or a handover may have been waiting for this one.
            self.due = Some(env.now);
        }
        if self.due.is_none_or(|due| due > env.now) {
            return;
        }
        self.due = Some(env.now + env.config.autopilot.interval);
        if env.leaving && self.leavers.hand_over(env, consensus) {
            return;
        }
        self.unwanted.retain(|_, until| *until > env.now);
        // This runs first, so that no node is admitted that lacks a level about to be reached.
        self.keep_records(env);
        self.observe(env, consensus.status());
        if env.now.since(self.recent_commit.1) >= BEHIND_AFTER {
            self.old_commit =
                std::mem::replace(&mut self.recent_commit, (consensus.status().commit, env.now)).0;
        }
        let second_disk = self.second_disk.update(env, consensus.status(), &self.candidates);
        consensus.raft.set_required_learner(second_disk);
        consensus.raft.set_learner_heartbeat_interval(learner_heartbeat_interval(env));
        self.adjust_membership(env, consensus);
        self.expire(env);
    }

    /// The voters that could not help to commit an entry now.
    pub fn behind(&self, env: &Env, status: &Status) -> BTreeSet<NodeId> {
        let is_behind = |voter: &NodeId| {
            let lacks_entries = |peer: &PeerStatus| peer.matched < self.old_commit || peer.loss.is_some();
            env.health.unresponsive.contains(voter) || status.peers.get(voter).is_some_and(lacks_entries)
        };
        status.membership.all_voters().into_iter().filter(is_behind).collect()
    }

    /// What the autopilot will decide once all learners have caught up, and offline voters have stayed away.
    pub fn next_voters(&self, env: &Env, status: &Status) -> BTreeSet<NodeId> {
        if !status.is_settled() {
            return BTreeSet::new();
        }
        let mut candidates = self.candidates.clone();
        for candidate in candidates.values_mut() {
            (candidate.caught_up_since, candidate.incomplete) = (Some(env.now), false);
        }
        let (settings, none) = (&env.config.autopilot, &BTreeSet::new());
        let later = Facts {
            now: env.now + settings.dead_voter_after.max(settings.stable_after),
            leader: env.me,
            membership: &status.membership,
            candidates: &candidates,
            unwanted: none,
            leaving: none,
        };
        decide(&later, &env.config).map(|change| change.voters).unwrap_or_default()
    }

    /// The servers that have caught up, and that the autopilot will not give a vote by itself.
    pub fn joined(&self, env: &Env, status: &Status, next_voters: &BTreeSet<NodeId>) -> BTreeSet<NodeId> {
        if !status.is_settled() {
            return BTreeSet::new();
        }
        let has_log = |node: NodeId| {
            let is_current = |peer: &PeerStatus| {
                peer.state == PeerState::Replicate && peer.matched >= self.old_commit && peer.loss.is_none()
            };
            node == env.me || env.is_online(node) && status.peers.get(&node).is_some_and(is_current)
        };
        let servers = self.candidates.iter().filter(|(_, candidate)| candidate.kind == Kind::Server);
        let awaits_vote = |node: &NodeId| next_voters.contains(node) && !status.membership.is_voter(*node);
        servers.map(|(node, _)| *node).filter(|node| has_log(*node) && !awaits_vote(node)).collect()
    }

    fn observe(&mut self, env: &Env, status: &Status) {
        let connected = env.peers.keys().copied().chain([env.me]);
        // A node that does not support the cluster's level could not read the log.
        self.level = self.level.max(env.machine.state().programs.level()).max(Level::FLOOR);
        let speaks =
            |node: &NodeId| env.profile_of(*node).is_some_and(|profile| profile.program.speaks(self.level));
        let connected = connected.filter(speaks);
        let nodes: BTreeSet<NodeId> = status.membership.members().into_iter().chain(connected).collect();
        let before = std::mem::take(&mut self.candidates);
        for node in nodes {
            let seen = observe_candidate(node, before.get(&node), env, status);
            self.candidates.insert(node, seen);
        }
    }

    fn adjust_membership(&mut self, env: &mut Acting<'_>, consensus: &mut Consensus) {
        let status = consensus.status();
        let mut leaving = self.leavers.update(env, status);
        let policies = &env.machine.state().policies;
        leaving.extend(status.membership.voters.iter().filter(|node| policies.excludes(**node)));
        let hands_over = leaving.contains(&env.me);
        if !status.ready || !status.is_settled() || status.transferring.is_some() {
            return;
        }
        if hands_over && self.leavers.hand_over(env, consensus) {
            return;
        }
        let status = consensus.status();
        let blocked = policies.blocked().map(|(node, _)| node);
        let unwanted = self.unwanted.keys().copied().chain(blocked).collect();
        let facts = Facts {
            now: env.now,
            leader: env.me,
            membership: &status.membership,
            candidates: &self.candidates,
            unwanted: &unwanted,
            leaving: &leaving,
        };
        if let Some(better) = self.better_leader(env, status) {
            let _not_now = consensus.raft.transfer(env.now, better);
            return;
        }
        let mut change = decide(&facts, &env.config);
        if IS_BUILT_IN && change.is_none() && env.holds_writes {
            change = second_voter(&facts, &env.config);
        }
        if let Some(change) = change {
            // On failure, the next run tries again.
            let _not_now = consensus.raft.change_membership(env.now, change);
        }
    }

    /// Finds a successor if the leader is a hidden tab, whose timers the browser throttles, or if its disk has stalled.
    fn better_leader(&self, env: &Env, status: &Status) -> Option<NodeId> {
        let settings = &env.config.autopilot;
        let is_hidden = |node: NodeId| {
            let since = self.candidates.get(&node).and_then(|candidate| candidate.hidden_since);
            since.is_some_and(|since| env.now.since(since) >= settings.hidden_after)
        };
        let fit = |node: NodeId| {
            let Some(candidate) = self.candidates.get(&node) else { return false };
            matches!(candidate.link, Link::Online { since } if env.now.since(since) >= settings.stable_after)
                && candidate.caught_up_since.is_some()
                && candidate.hidden_since.is_none()
                && !env.health.stalled.contains(&node)
        };
        if !is_hidden(env.me) && !env.health.stalled.contains(&env.me) {
            return None;
        }
        let voters = status.membership.voters.iter().copied();
        voters.filter(|voter| fit(*voter)).min_by_key(|node| (leader_rank(env, *node), *node))
    }

    /// Proposes updates to the member records, and retries them until they are applied.
    fn keep_records(&mut self, env: &mut Acting<'_>) {
        let state = env.machine.state();
        let profiles = || env.peers.iter().map(|(node, profile)| (*node, profile));
        let known = || profiles().chain([(env.me, &env.profile)]);
        // An observer stores nothing that could be missing.
        let records = known()
            .filter(|(_, profile)| !profile.observer)
            .map(|(node, profile)| (node, record_of(profile)))
            .filter(|(node, record)| state.members.get(node) != Some(record))
            .map(|(node, record)| Command::SetMember { node, record });
        let programs = known()
            .filter(|(node, profile)| state.programs.get(*node) != Some(&profile.program))
            .map(|(node, profile)| Command::SetProgram { node, program: profile.program.clone() });
        let mut wanted: Vec<Command> = records.chain(programs).collect();
        wanted.extend(self.forgettable(env).into_iter().map(|node| Command::ForgetMember { node }));
        if let Some(level) = self.level_upgrade.update(env) {
            self.level = level;
            wanted.push(Command::RaiseLevel { level });
        }
        if let Some(command @ Command::Convert { .. }) = env.machine.next_conversion() {
            wanted.push(command);
            self.due = Some(env.now + CONVERSION_INTERVAL);
        }
        self.submitted
            .retain(|(command, at)| wanted.contains(command) && env.now.since(*at) < SUBMIT_AGAIN_AFTER);
        wanted.retain(|command| self.submitted.iter().all(|(submitted, _)| submitted != command));
        for command in wanted {
            self.submitted.push((command.clone(), env.now));
            env.submit(command);
        }
    }

    fn forgettable(&mut self, env: &Env) -> Vec<NodeId> {
        let orphans: BTreeSet<NodeId> = (env.machine.state().members.keys())
            .filter(|node| !env.membership.contains(**node) && !env.is_online(**node))
            .copied()
            .collect();
        self.orphaned.retain(|node, _| orphans.contains(node));
        for node in &orphans {
            self.orphaned.entry(*node).or_insert(env.now);
        }
        (self.orphaned.iter())
            .filter(|(node, since)| {
                // A member cannot escape quarantine by staying offline.
                let is_over = env.now.since(**since) >= env.config.forget_after;
                let is_quarantined = env.machine.state().quarantined.contains(**node);
                self.unwanted.contains_key(*node) || (is_over && !is_quarantined)
            })
            .map(|(node, _)| *node)
            .collect()
    }

    fn expire_keys(&mut self, env: &mut Acting<'_>) {
        let state = env.machine.state();
        let end = state.keys.next_end().into_iter().chain(state.sessions.next_end()).min();
        let end = end.map(|end| env.clock.own(end, env.now));
        self.keys_due = end.map(|end| end.max(self.keys_not_before));
        if self.keys_due.is_some_and(|due| due <= env.now) {
            self.keys_not_before = env.now + KEY_EXPIRY_INTERVAL;
            self.keys_due = Some(self.keys_not_before);
            env.submit(Command::ExpireKeys);
        }
    }

    fn expire(&mut self, env: &mut Acting<'_>) {
        if self.expiry_due > env.now {
            return;
        }
        self.expiry_due = env.now + env.config.expiry_interval;
        let (now, indexes) = (env.stamp(), env.machine.indexes());
        let trash = env.machine.catalogue().expired(now);
        if indexes.expired(now).chain(indexes.old_tombstones(now)).chain(trash).next().is_some() {
            env.submit(Command::Expire);
        }
    }
}

/// Before a promotion, the autopilot has to notice at once if a learner stops answering.
fn learner_heartbeat_interval(env: &Env) -> Duration {
    let plans_promotion =
        env.health.redundancy.next_voters.iter().any(|node| !env.membership.is_voter(*node));
    if plans_promotion { Duration::ZERO } else { LEARNER_HEARTBEAT_INTERVAL }
}

/// Builds the leader's view of a node, keeping the timestamps from `before`.
fn observe_candidate(node: NodeId, before: Option<&Candidate>, env: &Env, status: &Status) -> Candidate {
    let now = env.now;
    let profile = env.profile_of(node);
    let peer = status.peers.get(&node);
    let hears = node == env.me || peer.is_some_and(|peer| peer.active);
    // An unresponsive voter, such as a frozen tab, counts as offline.
    let is_unresponsive = status.membership.is_voter(node) && !hears;
    let link = match (before.map(|before| before.link), profile.is_some() && !is_unresponsive) {
        (Some(link @ Link::Online { .. }), true) | (Some(link @ Link::Offline { .. }), false) => link,
        (_, true) => Link::Online { since: now },
        (_, false) => Link::Offline { since: now },
    };
    let caught_up = hears && peer.is_none_or(|peer| has_caught_up(peer, env, status));
    let hidden = profile.is_some_and(|profile| profile.hidden);
    let remembered = || env.machine.state().members.get(&node).map(|record| record.kind);
    let kind = profile.map(|profile| profile.kind).or_else(remembered).unwrap_or(Kind::Tab);
    Candidate {
        kind,
        machine: env.machine_of(node),
        durable: match (profile, before) {
            (Some(profile), _) => profile.durable,
            (None, Some(before)) => before.durable,
            // Never seen by this leader. Servers have a disk, and so do all voters if the leader has one.
            (None, None) => kind == Kind::Server || env.profile.durable,
        },
        returned: profile.is_some_and(|profile| profile.returned),
        observer: profile.is_some_and(|profile| profile.observer),
        policy: env.machine.state().policies.get(node),
        eligibility: (profile.map(|profile| profile.eligibility))
            .or(before.map(|before| before.eligibility))
            .unwrap_or(Eligibility::AtOnce),
        present_since: env.present_since.get(&node).copied(),
        incomplete: peer.is_some_and(|peer| peer.loss.is_some()),
        link,
        caught_up_since: since(caught_up, before.and_then(|before| before.caught_up_since), now),
        hidden_since: since(hidden, before.and_then(|before| before.hidden_since), now),
    }
}

fn since(holds: bool, before: Option<Time>, now: Time) -> Option<Time> {
    holds.then(|| before.unwrap_or(now))
}

fn has_caught_up(peer: &PeerStatus, env: &Env, status: &Status) -> bool {
    let lag = status.last.index.get().saturating_sub(peer.matched.get());
    let is_close = peer.matched > Index::ZERO && lag <= env.config.autopilot.lag_max;
    peer.state == PeerState::Replicate && is_close && peer.loss.is_none()
}

fn record_of(profile: &Profile) -> MemberRecord {
    MemberRecord {
        name: profile.name.clone(),
        kind: profile.kind,
        http: profile.http.clone(),
        domain: profile.domain,
    }
}

/// The block list that this leader last sent to the relay, which disconnects and rejects the nodes on it.
#[derive(Debug, Default)]
pub(crate) struct Blocking(Option<BTreeSet<NodeId>>);

impl Blocking {
    /// Sends the list again, in case the relay was restarted.
    pub fn resend(&mut self) {
        self.0 = None;
    }

    pub fn update(&mut self, env: &Env, ready: &mut Ready) {
        if env.leader != Some(env.me) {
            self.0 = None;
            return;
        }
        // A voter is blocked only once its demotion is committed, which may need its vote.
        let is_needed = |node: &NodeId| env.membership.is_voter(*node) || env.settled.is_voter(*node);
        let blocked = || {
            let blocked = env.machine.state().policies.blocked().map(|(node, _)| node);
            blocked.filter(|node| !is_needed(node) && *node != env.me)
        };
        if self.0.as_ref().is_none_or(|sent| !sent.iter().copied().eq(blocked())) {
            let blocked: BTreeSet<NodeId> = blocked().collect();
            ready.to_relay.push(RelayNotice::Block(blocked.clone()));
            self.0 = Some(blocked);
        }
    }
}

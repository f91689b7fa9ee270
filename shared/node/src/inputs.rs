//! Dispatches each input to the component that handles it.

use super::api::Event;
use super::contract::{Input, Ready, RelayNotice};
use super::membership::bootstrap::BootstrapError;
use super::membership::{leaving, transfer};
use super::observe::{names, timeline};
use super::proposals::at_leader::Requester;
use super::{Node, permissions};
use crate::program::Level;
use crate::safety::Joining;
use crate::state_machine::{Outcome, StateMachine};
use crate::wire::peer::{Ask, Gossip, PeerMessage, Proposal, Verdict};
use crate::wire::session::{Frame, Peer, Presence, Profile, Welcome};
use base::ids::{ClusterId, Kind, NodeId};
use base::limits;
use base::time::Duration;
use raft::{Index, Priority};
use std::collections::BTreeMap;

impl Node {
    pub(super) fn take(&mut self, input: Input, ready: &mut Ready) {
        match input {
            Input::Connected(welcome) => self.connected(welcome, ready),
            Input::Founded => {
                self.bootstrap.recorded();
                self.state_changed(ready);
            }
            Input::Disconnected => self.disconnected(ready),
            Input::Presence(presence) => self.presence(presence, ready),
            Input::Frames(frames) => {
                frames.into_iter().for_each(|(from, frame)| self.frame(from, frame, ready));
            }
            Input::Requests(requests) => {
                requests.into_iter().for_each(|(id, request)| self.request(id, request, ready));
            }
            Input::Abandoned { id } => self.abandoned(id),
            Input::Persisted(sequence) => self.consensus.persisted(self.env.now, sequence),
            Input::Block { ticket, result } => {
                self.data.block_done(&mut self.env.context(ready), ticket, result);
            }
            Input::Computed { ticket, result } => {
                self.data.computed(&mut self.env.context(ready), ticket, result);
            }
            Input::Profile(profile) => self.profile(profile, ready),
            Input::Disk { free } => {
                self.gossip.disk_free = Some(free);
                self.data.set_disk_free(free);
            }
            Input::Leaving(leaving) => {
                self.leaving(leaving);
                self.membership_requests.announce_leaving(&self.env, ready);
            }
            Input::Deadline => {}
            Input::Woke => self.woke(),
            Input::Succeeded { cluster, by } => self.taken_over(cluster, by, ready),
            Input::Reserved => self.env.reservation.confirmed(),
            Input::FramesLost(node) => self.frames_lost(node),
        }
    }

    fn connected(&mut self, mut welcome: Welcome, ready: &mut Ready) {
        self.view_publisher.touch();
        welcome.follows = self.bootstrap.member_to_follow(&welcome);
        let bootstrap = self.bootstrap.welcome(&welcome, &mut self.env.acting(), &mut self.consensus, ready);
        if let Err(error) = bootstrap {
            self.refuse(error);
            return;
        }
        self.connected = true;
        self.env.reservation.welcome(welcome.reserved);
        self.blocking.resend();
        self.gossip.connected();
        self.proposals.connected(&self.env);
        self.refused = None;
        let before = self.peers_before_disconnect.take();
        // Peers found on the first connection are not reported as having joined.
        let is_first = before.is_none();
        self.env.peers.extend(before.into_iter().flatten());
        let mut present: BTreeMap<NodeId, Profile> = BTreeMap::new();
        present.extend(welcome.present.into_iter().map(|peer| (peer.node, peer.profile)));
        present.remove(&self.env.me);
        let gone: Vec<NodeId> =
            self.env.peers.keys().filter(|node| !present.contains_key(node)).copied().collect();
        for node in gone {
            self.left(node, ready);
        }
        for (node, profile) in present {
            let is_known = self.env.peers.remove(&node).is_some();
            self.joined(node, profile, !is_first && !is_known, ready);
        }
        if let Some(by) = welcome.follows {
            self.taken_over(welcome.cluster, by, ready);
        }
        self.state_changed(ready);
    }

    /// Stays out of a room to which the relay should not have admitted this node, and records why.
    fn refuse(&mut self, error: BootstrapError) {
        self.connected = false;
        self.env.peers.clear();
        self.env.present_since.clear();
        self.refused = Some(error.to_string());
    }

    /// Does not report the peers to Raft as lost: this node is the one cut off, and campaigning would be disruptive.
    fn disconnected(&mut self, ready: &mut Ready) {
        self.connected = false;
        self.view_publisher.touch();
        self.bootstrap.disconnected(self.env.reservation.is_reserved() && self.env.profile.durable);
        self.takeover.reset();
        let peers = std::mem::take(&mut self.env.peers);
        self.proposals.disconnected(&self.env);
        for peer in peers.keys() {
            self.data.peer_left(&mut self.env.context(ready), *peer);
        }
        self.peers_before_disconnect.get_or_insert_default().extend(peers);
        self.state_changed(ready);
    }

    fn presence(&mut self, presence: Presence, ready: &mut Ready) {
        match presence {
            Presence::Joined(Peer { node, .. }) | Presence::Changed(Peer { node, .. })
                if node == self.env.me => {}
            Presence::Joined(Peer { node, profile }) => {
                self.frames_lost(node);
                self.joined(node, profile, true, ready);
            }
            Presence::Changed(Peer { node, profile }) => self.joined(node, profile, true, ready),
            Presence::Left(node) => self.left(node, ready),
        }
    }

    /// Without this news, Raft would wait for as long as a very slow link could take.
    fn frames_lost(&mut self, node: NodeId) {
        if self.env.peers.contains_key(&node) {
            self.consensus.peer_back(self.env.now, node);
        }
    }

    fn joined(&mut self, node: NodeId, profile: Profile, should_report: bool, ready: &mut Ready) {
        let is_new = !self.env.peers.contains_key(&node);
        if is_new && self.env.peers.len() >= limits::ROOM_MEMBERS_MAX {
            return;
        }
        self.view_publisher.touch();
        self.duties.run_soon(self.env.now);
        self.env.peers.insert(node, within_limits(profile));
        self.env.present_since.entry(node).or_insert(self.env.now);
        if !is_new {
            return;
        }
        self.consensus.peer_back(self.env.now, node);
        self.data.peer_joined(&mut self.env.context(ready), node);
        if should_report {
            self.timeline.joined(&self.env, node, ready);
        }
    }

    fn left(&mut self, node: NodeId, ready: &mut Ready) {
        let name = names::name_of(&self.env, node);
        let Some(profile) = self.env.peers.remove(&node) else { return };
        self.env.present_since.remove(&node);
        self.view_publisher.touch();
        self.duties.run_soon(self.env.now);
        if !profile.observer {
            self.timeline.left(&self.env, node, name, ready);
        }
        self.consensus.raft.peer_lost(self.env.now, node);
        self.proposals.peer_left(node, self.env.now);
        self.gossip.peer_left(&mut self.env.observing(), node);
        self.data.peer_left(&mut self.env.context(ready), node);
    }

    /// Handles a peer's frame. Invalid frames are counted and dropped.
    fn frame(&mut self, from: NodeId, frame: Frame, ready: &mut Ready) {
        let is_outsider = from == self.env.me || !self.bootstrap.is_confirmed() || self.refused.is_some();
        let Some(message) = PeerMessage::from_frame(&frame).ok().filter(|_| !is_outsider) else {
            self.frames_ignored += 1;
            return;
        };
        match message {
            // Stale, duplicate and reordered messages are normal, so Raft's rejections are ignored.
            PeerMessage::Raft(message) if leaving::refuses(&self.env, &message) => {}
            PeerMessage::Raft(message) if permissions::is_forged(&self.env, from, &message) => {
                self.frames_ignored += 1;
            }
            PeerMessage::Raft(message) => {
                self.gossip.votes.see(&self.env, self.consensus.raft.role(), from, &message);
                self.timeline.see(&self.env, &message);
                let _refused = self.consensus.step(self.env.now, from, message);
            }
            PeerMessage::Proposal(proposal) => self.proposal(from, proposal),
            PeerMessage::Block(message) => {
                self.data.block_message(&mut self.env.context(ready), from, message, frame.bulk);
            }
            PeerMessage::Task(message) => {
                self.data.task_message(&mut self.env.context(ready), from, message);
            }
            PeerMessage::Gossip(Gossip::Ask(ticket)) => {
                let answer = PeerMessage::Gossip(Gossip::Answer(ticket, self.own_view()));
                ready.control(from, &answer);
            }
            PeerMessage::Gossip(Gossip::Answer(ticket, view)) => {
                self.inquiries.answered(&self.env, from, ticket, view);
            }
            PeerMessage::Gossip(message) => {
                self.view_publisher.touch();
                self.gossip.message(&mut self.env.observing(), from, message, ready);
            }
        }
    }

    fn proposal(&mut self, from: NodeId, proposal: Proposal) {
        match proposal {
            Proposal::Ask(asks) => {
                asks.into_iter().for_each(|(ticket, ask)| self.asked(Requester { node: from, ticket }, ask));
            }
            Proposal::Answer(verdicts) => {
                for (ticket, verdict) in verdicts {
                    self.proposals.receive_verdict(from, ticket, verdict, self.env.now);
                }
            }
            Proposal::MayLeave => self.membership_requests.released(from),
            Proposal::Transfer { .. } | Proposal::RemoveMember { .. }
                if !permissions::manages(&self.env, from) =>
            {
                self.frames_ignored += 1;
            }
            Proposal::Transfer { .. } | Proposal::RemoveMember { .. } | Proposal::Leave => {
                transfer::carry_out(proposal, from, &self.env, &mut self.consensus, &mut self.duties);
            }
        }
    }

    fn asked(&mut self, requester: Requester, ask: Ask) {
        // A disconnected peer's permissions are unknown. It retries when it reconnects.
        if let Some(command) = ask.command()
            && (!command.is_for_members() || self.env.profile_of(requester.node).is_none())
        {
            self.frames_ignored += 1;
            return;
        }
        if let Err(rejection) = permissions::check(&self.env, requester.node, &ask) {
            let verdict = Verdict::Applied { index: self.env.applied, outcome: Outcome::Rejected(rejection) };
            return self.env.forwarding.answer(requester, verdict);
        }

        let taken = self.leader_requests.take(&mut self.env.acting(), &mut self.consensus, requester, ask);
        if let Err(error) = taken {
            self.env.forwarding.answer(requester, Verdict::Failed(error));
        }
    }

    fn profile(&mut self, profile: Profile, ready: &mut Ready) {
        let Profile { level, votes, ref voters, .. } = self.env.profile;
        let voters = voters.clone();
        self.env.profile = within_limits(Profile { level, votes, voters, ..profile });
        self.duties.run_soon(self.env.now);
        self.view_publisher.touch();
        ready.to_relay.push(RelayNotice::Profile(self.env.profile.clone()));
    }

    /// Restarts timeouts after a suspension, during which this node could not receive responses.
    fn woke(&mut self) {
        self.view_publisher.touch();
        self.consensus.raft.woke(self.env.now);
        self.data.woke(self.env.now);
        self.takeover.reset();
    }

    /// The room has a new cluster, founded by `by`: this node founds or joins it, and keeps the texts that it holds. Its own cluster was
    /// lost, or was empty and gives way to an older one.
    fn taken_over(&mut self, cluster: ClusterId, by: NodeId, ready: &mut Ready) {
        // The relay repeats the message if the connection may have been lost before it arrived.
        if self.cluster() == Some(cluster) {
            return;
        }
        self.view_publisher.touch();
        let begun = self.takeover.decided(cluster, by, &mut self.env.acting(), &mut self.consensus, ready);
        if let Err(error) = begun {
            self.halted = true;
            ready.events.push(Event::Fatal(error.to_string()));
            return;
        }
        // A snapshot in progress belongs to the former log.
        self.env.machine.abandon_snapshot();
        if by != self.env.me {
            // The page still shows the former state until the new one arrives, but reads are not answered from it.
            self.env.applied = Index::ZERO;
        }
        self.bootstrap.taken_over(cluster);
        (self.joining, self.env.health.redundancy) = (Some(Joining::Vote), Default::default());
        self.is_new |= self.env.machine.state().is_unused();
        if by != self.env.me && self.env.machine.state().is_unused() {
            self.env.machine = StateMachine::default();
            // Their chunks have only as many copies as the empty cluster needed, which may be one.
            self.data.drop_uploads(&mut self.env.context(ready));
            self.proposals.give_up_texts(self.env.now);
            self.edits.give_up_texts(&mut self.proposals, self.env.now);
            self.env.profile.level = Level::FIRST;
            ready.to_relay.push(RelayNotice::Profile(self.env.profile.clone()));
        } else {
            timeline::taken_over(&self.env, by, ready);
        }
        self.state_changed(ready);
    }

    pub(super) fn leaving(&mut self, leaving: bool) {
        self.env.leaving = leaving;
        self.env.leaving_for_good &= leaving;
        self.duties.run_soon(self.env.now);
    }

    /// A diskless node should lead only if no voter has a disk, and one with a wrong clock only if no other can.
    pub(super) fn priority(&self) -> Priority {
        let env = &self.env;
        let has_disk = |voter: &NodeId| env.peers.get(voter).is_some_and(|peer| peer.durable);
        let is_outranked = !env.profile.durable && env.membership.voters.iter().any(has_disk);
        let is_faulty = env.health.wrong_clocks.contains(&env.me) || env.health.stalled.contains(&env.me);
        if env.leaving || is_outranked || is_faulty { Priority::Reluctant } else { priority_of(&env.profile) }
    }

    /// A tab's node shares its thread with the tab's storage, so it pauses while it stores a text on a busy machine. Waiting for it
    /// costs little: if the tab is closed, the relay says so at once.
    pub(super) fn election_timeout_floor(&self) -> Duration {
        const TAB_PAUSE_MAX: Duration = Duration::from_secs(1);

        let leader = self.env.leader.and_then(|leader| self.env.peers.get(&leader));
        if leader.is_some_and(|leader| leader.kind == Kind::Tab) { TAB_PAUSE_MAX } else { Duration::ZERO }
    }
}

/// Prefers servers to tabs, and visible tabs to hidden ones, whose timers the browser throttles.
pub(super) fn priority_of(profile: &Profile) -> Priority {
    match (profile.kind, profile.hidden) {
        (Kind::Server, _) => Priority::Preferred,
        (Kind::Tab, false) => Priority::Normal,
        (Kind::Tab, true) => Priority::Reluctant,
    }
}

/// Truncates a profile to the limits of the replicated state.
pub(super) fn within_limits(mut profile: Profile) -> Profile {
    cut(&mut profile.name, limits::MEMBER_NAME_BYTES_MAX);
    cut(&mut profile.program.version, limits::PROGRAM_VERSION_BYTES_MAX);
    cut(&mut profile.host, limits::HOST_NAME_BYTES_MAX);
    profile.http = profile.http.filter(|http| http.len() <= limits::ADDRESS_BYTES_MAX);
    profile.address = profile.address.filter(|address| address.len() <= limits::ADDRESS_BYTES_MAX);
    profile
}

fn cut(text: &mut String, bytes_max: usize) {
    text.truncate(text.floor_char_boundary(bytes_max));
}

//! Infers what members did from the messages that they sent.
//!
//! A response shows how its sender handled the latest request from that peer. A member that asks for votes is a candidate, and
//! one that sends entries or heartbeats leads.

use super::{Effect, Incident, Packet, Report};
use crate::observer::{Cause, Disk, ENTRIES_MAX};
use crate::{Content, Entry, MemberId, Micros, Observation, Process, Role, Trace, Tracer};
use base::ids::NodeId;
use std::collections::BTreeMap;

/// Equal requests within this time are one broadcast.
const BROADCAST: Micros = 20_000;

/// A leader that sends nothing for this long, five heartbeats, is no longer shown as one.
const SILENCE: Micros = 300_000;

/// The same for a sole voter, whose idle learners get one heartbeat a second.
const SILENCE_OF_SOLE_VOTER: Micros = 1_500_000;

enum Event<'a> {
    Sent(usize),
    Delivered(usize),
    FaultBegins(&'a Incident),
    FaultEnds(&'a Incident),
}

/// A kind of request, with its response. A slow member can have several kinds to answer.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Exchange {
    PreVote,
    Vote,
    Append,
    Heartbeat,
}

impl Exchange {
    fn of(content: &Content) -> Exchange {
        match content {
            Content::PreVote | Content::PreVoteResponse { .. } => Exchange::PreVote,
            Content::Vote | Content::VoteResponse { .. } => Exchange::Vote,
            Content::Append(..) | Content::Accepted | Content::Rejected => Exchange::Append,
            _ => Exchange::Heartbeat,
        }
    }
}

struct Inferred {
    node: NodeId,
    role: Role,
    leader: Option<NodeId>,
    commit: u64,
    disk: Disk,
    matched: BTreeMap<NodeId, u64>,
    /// The latest request of each kind from each peer: its packet, and its message in the trace.
    requests: BTreeMap<(NodeId, Exchange), (usize, usize)>,
    /// The first packet of its latest broadcast.
    broadcast: Option<usize>,
    sent_at: Micros,
}

struct Inference<'a> {
    report: &'a Report,
    /// The incidents that have begun and not ended. A member can have several.
    active: Vec<&'a Incident>,
    start: Micros,
    tracer: Tracer,
    members: Vec<Inferred>,
    /// Each packet's message in the trace.
    messages: BTreeMap<usize, usize>,
}

/// The trace of the report's members. `has_heartbeats`: the report has all of them, so a leader's silence means something.
pub fn trace(report: &Report, incidents: &[Incident], has_heartbeats: bool) -> Trace {
    let mut events = Vec::new();
    for fault in incidents {
        events.extend([(fault.since, Event::FaultBegins(fault)), (fault.until, Event::FaultEnds(fault))]);
    }
    for (number, packet) in report.packets.iter().enumerate() {
        events.push((packet.at, Event::Sent(number)));
        events.extend(packet.delay.map(|delay| (packet.at + delay, Event::Delivered(number))));
    }
    events.retain(|(at, _)| *at <= report.now);
    events.sort_by_key(|(at, _)| *at);

    let mut inference = Inference::new(report, events.first().map_or(report.now, |(at, _)| *at));
    for (at, event) in events {
        if has_heartbeats {
            inference.notice_silence(at, true);
        }
        match event {
            Event::Sent(number) => inference.sent(number),
            Event::Delivered(number) => inference.delivered(at, number),
            Event::FaultBegins(fault) => inference.fault(at, fault, true),
            Event::FaultEnds(fault) => inference.fault(at, fault, false),
        };
    }
    // Without all heartbeats, it is not known when a leader that has been replaced fell silent.
    let leaders = inference.members.iter().filter(|member| member.role == Role::Leader).count();
    inference.notice_silence(report.now, has_heartbeats || leaders == 1);
    inference.tracer.into_trace()
}

impl<'a> Inference<'a> {
    fn new(report: &'a Report, start: Micros) -> Inference<'a> {
        let (mut tracer, mut members) = (Tracer::default(), Vec::new());
        for member in &report.members {
            tracer.add(member.node, || member.name.clone());
            let (leader, commit, disk, matched, requests, broadcast, sent_at) = Default::default();
            let (node, role) = (member.node, Role::Follower);
            members.push(Inferred {
                node,
                role,
                leader,
                commit,
                disk,
                matched,
                requests,
                broadcast,
                sent_at,
            });
        }
        tracer.note(0, &[], "start", "The relay is watching the members' messages.".to_owned());
        Inference { report, active: Vec::new(), start, tracer, members, messages: BTreeMap::new() }
    }

    fn member(&self, node: NodeId) -> Option<MemberId> {
        self.members.iter().position(|member| member.node == node)
    }

    fn name(&self, member: MemberId) -> &str {
        &self.report.members[member].name
    }

    fn sent(&mut self, number: usize) -> Option<()> {
        let packet = &self.report.packets[number];
        let (from, to, at) = (self.member(packet.from)?, self.member(packet.to)?, packet.at - self.start);
        self.members[from].sent_at = packet.at;
        match packet.content {
            Content::PreVote | Content::Vote | Content::Append(..) | Content::Heartbeat => {
                self.asks(from, number)
            }
            Content::TimeoutNow => {}
            _ => self.responds(from, to, packet),
        }
        let message = self.tracer.send([from, to], &packet.content, [at, at + packet.delay.unwrap_or(0)]);
        if packet.delay.is_none() {
            self.tracer.lose(message, at);
        }
        self.messages.insert(number, message);
        Some(())
    }

    fn asks(&mut self, member: MemberId, number: usize) {
        let (packets, state) = (&self.report.packets, &mut self.members[member]);
        let packet = &packets[number];
        let is_same = |first: &Packet| {
            (first.term, &first.content, &first.entries) == (packet.term, &packet.content, &packet.entries)
                && first.to != packet.to
                && packet.at.saturating_sub(first.at) < BROADCAST
        };
        if state.broadcast.is_some_and(|first| is_same(&packets[first])) {
            return;
        }
        state.broadcast = Some(number);
        let was = state.role;
        (state.role, state.leader, state.disk.term) = match packet.content {
            // A pre-vote names the next term.
            Content::PreVote => (Role::PreCandidate, None, packet.term.saturating_sub(1)),
            Content::Vote => (Role::Candidate, None, packet.term),
            _ => (Role::Leader, Some(state.node), packet.term),
        };
        if state.role != was {
            state.matched.clear();
        }
        state.commit = state.commit.max(packet.index);
        state.append(packet.entries.iter().map(|(index, term, label)| Entry::labelled(*index, *term, label)));
        // Without the election in view, nothing can be said about how it won.
        let is_silent = state.role == Role::Leader && !matches!(was, Role::Candidate | Role::Leader);
        self.observe(packet.at, member, None, Some((packet.to, packet.content.clone())), is_silent);
    }

    fn responds(&mut self, member: MemberId, peer: MemberId, packet: &Packet) {
        let request = self.members[member].requests.get(&(packet.to, Exchange::of(&packet.content)));
        let Some(&(request, message)) = request else { return };
        let (request, leaders_log) = (&self.report.packets[request], self.members[peer].disk.log.clone());
        let state = &mut self.members[member];
        let follows =
            matches!(packet.content, Content::Accepted | Content::Rejected | Content::HeartbeatResponse);
        if follows
            || packet.term > state.disk.term
            || packet.content == (Content::VoteResponse { granted: true })
        {
            (state.role, state.leader) = (Role::Follower, follows.then_some(packet.to));
        }
        state.disk.term = packet.term;
        // A heartbeat's commit index never exceeds what its receiver has.
        let has = if packet.content == Content::HeartbeatResponse { request.index } else { packet.index };
        state.append(leaders_log.iter().filter(|entry| entry.index <= has).cloned());
        state.commit = state.commit.max(request.index.min(has));
        let cause = (Cause::Message(packet.to, request.content.clone()), message);
        self.observe(packet.at, member, Some(cause), Some((packet.to, packet.content.clone())), false);
    }

    fn delivered(&mut self, at: Micros, number: usize) -> Option<()> {
        let (packet, message) = (&self.report.packets[number], *self.messages.get(&number)?);
        let member = self.member(packet.to)?;
        let state = &mut self.members[member];
        match packet.content {
            Content::PreVote | Content::Vote | Content::Append(..) | Content::Heartbeat => {
                state.requests.insert((packet.from, Exchange::of(&packet.content)), (number, message));
                return Some(());
            }
            Content::Accepted if self.report.members.iter().any(|it| it.node == packet.from && it.votes) => {
                state.matched.insert(packet.from, packet.index);
            }
            _ => {}
        }
        // A member that has sent nothing yet is in no known state.
        state.broadcast?;
        let cause = (Cause::Message(packet.from, packet.content.clone()), message);
        self.observe(at, member, Some(cause), None, false);
        Some(())
    }

    fn observe(
        &mut self,
        at: Micros,
        member: MemberId,
        cause: Option<(Cause, usize)>,
        sent: Option<(NodeId, Content)>,
        is_silent: bool,
    ) {
        let (state, (cause, message)) = (&self.members[member], cause.unzip());
        let observation = Observation {
            causes: cause.into_iter().collect(),
            sent: sent.into_iter().collect(),
            answers: Vec::new(),
            disk: state.disk.clone(),
            role: if state.role == Role::Follower && !self.report.members[member].votes {
                Role::Learner
            } else {
                state.role
            },
            leader: state.leader,
            commit: state.commit,
            saved: state.disk.log.last().map_or(0, |entry| entry.index),
            is_disk_stalled: false,
            voters: self.report.members.iter().filter(|member| member.votes).count(),
            matched: state.matched.iter().map(|(node, index)| (*node, *index)).collect(),
            timeout: None,
        };
        let is_new = self.tracer.trace().members[member].state().process == Process::Unknown;
        let is_election = matches!(
            observation.sent[..],
            [(
                _,
                Content::PreVote
                    | Content::Vote
                    | Content::PreVoteResponse { .. }
                    | Content::VoteResponse { .. }
            )]
        );
        if is_silent || (is_new && !is_election) {
            self.tracer.introduce(at - self.start, member, &observation);
        } else {
            self.tracer.observe(at - self.start, member, &observation, message.as_slice());
        }
        // An observation marks its member as running.
        if let Some(process) = self.halt(member) {
            self.tracer.amend(member, |state| state.process = process);
        }
    }

    fn notice_silence(&mut self, now: Micros, is_news: bool) {
        let voters = self.report.members.iter().filter(|member| member.votes).count();
        let silence = if voters > 1 { SILENCE } else { SILENCE_OF_SOLE_VOTER };

        for member in 0..self.members.len() {
            let state = &mut self.members[member];
            if state.role == Role::Leader && now > state.sent_at + silence {
                (state.role, state.leader) = (Role::Follower, None);
                let last = self.tracer.trace().steps.last().map_or(0, |step| step.at);
                let at = (state.sent_at + silence - self.start).max(last);
                let text = format!("{} has stopped sending heartbeats.", self.name(member));
                if is_news {
                    self.tracer.note(at, &[member], "no heartbeats", text);
                }
                self.observe(at + self.start, member, None, None, true);
            }
        }
    }

    fn effects(&self, member: MemberId) -> impl Iterator<Item = Effect> {
        self.active.iter().filter(move |it| it.node == self.members[member].node).map(|it| it.effect)
    }

    /// Why the member is not running, if it is not.
    fn halt(&self, member: MemberId) -> Option<Process> {
        let has = |effect| self.effects(member).any(|it| it == effect);
        has(Effect::Away).then_some(Process::Away).or(has(Effect::Frozen).then_some(Process::Frozen))
    }

    fn fault(&mut self, at: Micros, fault: &'a Incident, begins: bool) -> Option<()> {
        let member = self.member(fault.node)?;
        self.active.retain(|it| *it != fault);
        self.active.extend(begins.then_some(fault));
        let (caption, text) = sentence(self.name(member), fault, begins);
        self.tracer.note(at - self.start, &[member], caption, text);
        let is_cut = self.effects(member).any(|it| matches!(it, Effect::Cut | Effect::Mute));
        let is_slow = self.effects(member).any(|it| matches!(it, Effect::Slow(_)));
        let (others, halt) =
            ((0..self.members.len()).filter(|other| is_cut && *other != member), self.halt(member));
        self.tracer.amend(member, |state| {
            (state.cut_from, state.is_slow) = (others.collect(), is_slow);
            // The state of a member that returns is unknown until it sends something.
            let otherwise =
                if state.process == Process::Running { Process::Running } else { Process::Unknown };
            state.process = halt.unwrap_or(otherwise);
        });
        Some(())
    }
}

/// The caption and the text for the beginning or the end of an incident.
fn sentence(name: &str, incident: &Incident, begins: bool) -> (&'static str, String) {
    let (caption, text) = match (begins, incident.effect) {
        (true, Effect::Cut) => ("cut", format!("{name} is cut off from all others.")),
        (true, Effect::Mute) => ("cut", format!("The messages of {name} are lost.")),
        (true, Effect::Slow(delay)) => {
            ("slow", format!("Messages to and from {name} now take {} ms.", delay / 1_000))
        }
        (true, Effect::Frozen) => {
            ("frozen", format!("{name} is frozen: it stays connected, but sends nothing."))
        }
        (true, Effect::Away) => {
            ("away", format!("{name} is away: the relay has reported it as disconnected."))
        }
        (false, Effect::Frozen) => ("thaw", format!("{name} is no longer frozen.")),
        (false, Effect::Away) if incident.by.is_some() => ("back", format!("{name} may connect again.")),
        (false, Effect::Away) => ("back", format!("{name} is back.")),
        (false, _) => ("heal", format!("The network of {name} is back to normal.")),
    };
    let cause = incident.by.as_ref().filter(|_| begins).map(|by| format!(" Caused by {by}."));
    (caption, text + &cause.unwrap_or_default())
}

impl Inferred {
    /// Adds the entries that it lacks, in place of any that conflict.
    fn append(&mut self, entries: impl Iterator<Item = Entry>) {
        let has =
            |entry: &Entry| self.disk.log.iter().any(|it| (it.index, it.term) == (entry.index, entry.term));
        let first = self.disk.log.first().map_or(0, |entry| entry.index);
        let new: Vec<Entry> = entries.skip_while(|entry| entry.index < first || has(entry)).collect();
        let Some(from) = new.first().map(|entry| entry.index) else { return };
        let mut log: Vec<Entry> =
            self.disk.log.iter().filter(|entry| entry.index < from).cloned().chain(new).collect();
        self.disk.log = log.split_off(log.len().saturating_sub(ENTRIES_MAX)).into();
    }
}

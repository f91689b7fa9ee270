//! Renders a node's inputs and outputs as a readable transcript, for replays and the simulator.

use crate::api::{Event, Request};
use crate::state_machine::Stamped;
use crate::wire::peer::{BlockMessage, Gossip, PeerMessage};
use crate::wire::session::{Frame, Peer, Presence, Profile};
use crate::{
    BlockOp, BlockOutcome, DeadlineReason, Input, Inspection, Outgoing, PersistOp, Ready, RequestId,
    friendly_name,
};
use base::ids::NodeId;
use base::limits;
use raft::{AppendOutcome, Entry, Payload, Role, StorageOp};
use std::collections::BTreeMap;
use std::fmt::{self, Write as _};

/// `Debug` output is truncated to this many characters.
const SHORT_CHARS: usize = 160;

/// The category of a line, for filtering.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Topic {
    Raft,
    Members,
    Requests,
    Blocks,
    Tasks,
    Gossip,
    Time,
}

impl Topic {
    pub const ALL: [Topic; 7] = [
        Topic::Raft,
        Topic::Members,
        Topic::Requests,
        Topic::Blocks,
        Topic::Tasks,
        Topic::Gossip,
        Topic::Time,
    ];

    pub const fn as_str(self) -> &'static str {
        match self {
            Topic::Raft => "raft",
            Topic::Members => "members",
            Topic::Requests => "requests",
            Topic::Blocks => "blocks",
            Topic::Tasks => "tasks",
            Topic::Gossip => "gossip",
            Topic::Time => "time",
        }
    }
}

/// One line of a transcript.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TranscriptLine {
    pub topic: Topic,
    /// Frequent and rarely interesting, like a heartbeat.
    pub is_routine: bool,
    pub text: String,
}

fn notable(topic: Topic, text: impl Into<String>) -> TranscriptLine {
    TranscriptLine { topic, is_routine: false, text: text.into() }
}

fn routine(topic: Topic, text: impl Into<String>) -> TranscriptLine {
    TranscriptLine { topic, is_routine: true, text: text.into() }
}

impl TranscriptLine {
    fn map(self, text: impl FnOnce(String) -> String) -> TranscriptLine {
        TranscriptLine { text: text(self.text), ..self }
    }

    fn and(self, next: TranscriptLine) -> TranscriptLine {
        let topic = if self.is_routine { next.topic } else { self.topic };
        let is_routine = self.is_routine && next.is_routine;
        TranscriptLine { topic, is_routine, text: format!("{}; {}", self.text, next.text) }
    }
}

/// Describes one node's inputs and outputs. It learns member names from the profiles that it sees.
#[derive(Debug, Default)]
pub struct Transcriber {
    names: BTreeMap<NodeId, String>,
    /// Names by the id prefix that `Debug` prints.
    starts: BTreeMap<String, String>,
    standing: Option<RaftState>,
}

#[derive(Clone, Debug, PartialEq)]
struct RaftState {
    role: Role,
    term: raft::Term,
    leader: Option<NodeId>,
    commit: raft::Index,
}

impl Transcriber {
    pub fn meet(&mut self, node: NodeId, profile: &Profile) {
        if !profile.name.is_empty() {
            let name: String = profile.name.chars().take(limits::MEMBER_NAME_BYTES_MAX).collect();
            self.starts.insert(format!("{node:?}"), name.clone());
            self.names.insert(node, name);
        }
    }

    pub fn name(&self, node: NodeId) -> String {
        self.names.get(&node).cloned().unwrap_or_else(|| friendly_name(node))
    }

    fn list(&self, nodes: impl IntoIterator<Item = NodeId>) -> String {
        let names: Vec<String> = nodes.into_iter().map(|node| self.name(node)).collect();
        if names.is_empty() { "none".to_owned() } else { names.join(", ") }
    }

    /// Describes an input.
    pub fn input(&mut self, input: &Input) -> TranscriptLine {
        let described = self.describe_input(input);
        described.map(|text| self.with_names(&text))
    }

    /// Describes an output. A message to several peers becomes one line.
    pub fn output(&self, ready: &Ready) -> Vec<TranscriptLine> {
        self.describe_output(ready)
            .into_iter()
            .map(|described| described.map(|text| self.with_names(&text)))
            .collect()
    }

    /// Describes the node's Raft state, if it has changed.
    pub fn standing(&mut self, seen: &Inspection) -> Option<TranscriptLine> {
        let raft::Status { role, term, leader, commit, .. } = seen.raft;
        let now = RaftState { role, term, leader, commit };
        let before = self.standing.replace(now.clone());
        if before.as_ref() == Some(&now) {
            return None;
        }
        let leads =
            leader.map_or_else(|| "no leader".to_owned(), |leader| format!("{} leads", self.name(leader)));
        let text = format!("== {} in term {term}, {leads}, commit index {commit}", role_name(role));
        let only_commit = before.is_some_and(|before| RaftState { commit, ..before } == now);
        Some(TranscriptLine { topic: Topic::Raft, is_routine: only_commit, text })
    }

    /// Replaces the id prefixes in `Debug` output with names.
    fn with_names(&self, text: &str) -> String {
        let is_border = |c: char| !c.is_ascii_alphanumeric();
        let mut described = String::with_capacity(text.len());
        for piece in text.split_inclusive(is_border) {
            let word = piece.trim_end_matches(is_border);
            described.push_str(self.starts.get(word).map_or(word, String::as_str));
            described.push_str(&piece[word.len()..]);
        }
        described
    }

    fn describe_input(&mut self, input: &Input) -> TranscriptLine {
        match input {
            Input::Connected(welcome) => {
                welcome.present.iter().for_each(|peer| self.meet(peer.node, &peer.profile));
                let present = self.list(welcome.present.iter().map(|peer| peer.node));
                let role = if welcome.founder { "founds" } else { "joins" };
                notable(Topic::Members, format!("{role} cluster {}; present: {present}", welcome.cluster))
            }
            Input::Founded => notable(Topic::Members, "the room belongs to this cluster"),
            Input::Reserved => notable(Topic::Members, "the room is reserved for this cluster"),
            Input::FramesLost(node) => notable(Topic::Members, format!("frames for {node} were dropped")),
            Input::Disconnected => notable(Topic::Members, "disconnected from the relay"),
            Input::Presence(presence) => self.presence(presence),
            Input::Frames(frames) => {
                let described = frames.iter().map(|(from, frame)| {
                    self.frame(frame).map(|text| format!("<- {}: {text}", self.name(*from)))
                });
                described.reduce(TranscriptLine::and).unwrap_or_else(|| routine(Topic::Raft, "no frames"))
            }
            Input::Requests(requests) => {
                let texts: Vec<String> =
                    requests.iter().map(|(id, request)| request_text(*id, request)).collect();
                notable(Topic::Requests, texts.join("; "))
            }
            Input::Abandoned { id } => notable(Topic::Requests, format!("request {} is abandoned", id.0)),
            Input::Persisted(sequence) => routine(Topic::Raft, format!("write {} is durable", sequence.0)),
            Input::Block { result, .. } => {
                let outcome = match result {
                    Ok(BlockOutcome::Stored) => "stored".to_owned(),
                    Ok(BlockOutcome::Data { bytes, total }) => format!("{} of {total} bytes", bytes.len()),
                    Err(error) => error.to_string(),
                };
                notable(Topic::Blocks, format!("block store: {outcome}"))
            }
            Input::Computed { result, .. } => {
                notable(Topic::Tasks, format!("task result: {}", short(result)))
            }
            Input::Profile(profile) => notable(Topic::Members, format!("own profile: {}", short(profile))),
            Input::Leaving(true) => notable(Topic::Members, "prepares to leave"),
            Input::Leaving(false) => notable(Topic::Members, "is no longer leaving"),
            Input::Deadline => routine(Topic::Time, "timer expired"),
            Input::Woke => notable(Topic::Time, "resumes after a pause"),
            Input::Disk { free } => routine(Topic::Blocks, format!("{free} bytes are free on the disk")),
            Input::Succeeded { cluster, by } => {
                let text =
                    format!("cluster {cluster}, founded by {}, replaces the previous one", self.name(*by));
                notable(Topic::Members, text)
            }
        }
    }

    fn presence(&mut self, presence: &Presence) -> TranscriptLine {
        let text = match presence {
            Presence::Joined(Peer { node, profile }) => {
                self.meet(*node, profile);
                format!("{} connected", self.name(*node))
            }
            Presence::Changed(Peer { node, profile }) => {
                let before = self.name(*node);
                self.meet(*node, profile);
                format!("{before} is now {}", short(profile))
            }
            Presence::Left(node) => format!("{} disconnected", self.name(*node)),
        };
        notable(Topic::Members, text)
    }

    fn frame(&self, frame: &Frame) -> TranscriptLine {
        match PeerMessage::from_frame(frame) {
            Err(error) => notable(Topic::Members, format!("a frame of {} bytes: {error}", frame.bytes())),
            Ok(PeerMessage::Raft(message)) => raft_message(&message),
            Ok(PeerMessage::Proposal(proposal)) => notable(Topic::Requests, short(&proposal)),
            Ok(PeerMessage::Block(BlockMessage::Heard { .. })) => {
                routine(Topic::Blocks, "acknowledges the list of blocks")
            }
            Ok(PeerMessage::Block(message)) => {
                let bulk =
                    if frame.bulk.is_empty() { "" } else { &format!(" and {} bytes", frame.bulk.len()) };
                notable(Topic::Blocks, short(&message) + bulk)
            }
            Ok(PeerMessage::Task(message)) => notable(Topic::Tasks, short(&message)),
            Ok(PeerMessage::Gossip(message)) => {
                let text = match message {
                    Gossip::Status(_) => "its status",
                    Gossip::Statuses(_) => "the status of all members",
                    Gossip::Progress(_) => "progress of jobs",
                    Gossip::Machine(_) => "its clock and disk",
                    Gossip::Machines(_) => "all clocks and disks",
                    Gossip::Ask(_) => "asks how this node sees the cluster",
                    Gossip::Answer(..) => "how it sees the cluster",
                    Gossip::Votes(_) => "who voted for it",
                    Gossip::Redundancy(_) => "which logs and copies are complete",
                    Gossip::LostEntries(_) => "members that have lost log entries",
                    Gossip::DiskStalled => "its disk does not answer",
                };
                routine(Topic::Gossip, text)
            }
        }
    }

    fn describe_output(&self, ready: &Ready) -> Vec<TranscriptLine> {
        let Ready {
            send_now,
            persist,
            send_after_persist,
            to_relay,
            blocks,
            compute,
            call_off,
            replies,
            events,
            deadline,
        } = ready;
        let mut described = self.sent(send_now, "->");
        let writes = persist.iter().flat_map(|persist| &persist.operations);
        described.extend(
            writes.map(|operation| notable(Topic::Raft, format!("writes {}", self.written(operation)))),
        );
        described
            .extend(self.sent(send_after_persist, if persist.is_some() { "-> once written," } else { "->" }));
        described.extend(
            to_relay
                .iter()
                .map(|notice| notable(Topic::Members, format!("notifies the relay: {}", short(notice)))),
        );
        described.extend(blocks.iter().map(block_operation));
        described
            .extend(compute.iter().map(|task| notable(Topic::Tasks, format!("starts task {}", short(task)))));
        let called_off = call_off.iter();
        described.extend(called_off.map(|task| notable(Topic::Tasks, format!("cancels task {}", task.0))));
        described.extend(replies.iter().map(|(id, result)| {
            notable(Topic::Requests, format!("answers request {}: {}", id.0, short(result)))
        }));
        described.extend(events.iter().map(event));
        described.extend(
            deadline
                .iter()
                .filter(|deadline| deadline.reason != DeadlineReason::Gossip)
                .map(|deadline| routine(Topic::Time, format!("sets a timer for {:?}", deadline.reason))),
        );
        described
    }

    fn written(&self, operation: &PersistOp) -> String {
        match operation {
            PersistOp::Cluster(cluster) => format!("that it belongs to cluster {cluster}"),
            PersistOp::Raft(StorageOp::HardState(state)) => match state.vote {
                Some(vote) => format!("term {} and its vote for {}", state.term, self.name(vote)),
                None => format!("term {}", state.term),
            },
            PersistOp::Raft(StorageOp::Append(entries)) => entry_list(entries),
            PersistOp::Raft(StorageOp::Snapshot(snapshot)) => {
                format!("the leader's snapshot up to {}", snapshot.meta.last)
            }
            PersistOp::Raft(StorageOp::CompactTo { snapshot, .. }) => {
                format!("a snapshot up to {}", snapshot.meta.last)
            }
        }
    }

    fn sent(&self, messages: &[Outgoing], arrow: &str) -> Vec<TranscriptLine> {
        let mut described: Vec<(TranscriptLine, Vec<NodeId>)> = Vec::new();
        for Outgoing { to, class: _, frame } in messages {
            let line = self.frame(frame);
            match described.iter_mut().find(|(known, _)| *known == line) {
                Some((_, receivers)) => receivers.push(*to),
                None => described.push((line, vec![*to])),
            }
        }
        let line = |(described, to): (TranscriptLine, Vec<NodeId>)| {
            described.map(|text| format!("{arrow} {}: {text}", self.list(to)))
        };
        described.into_iter().map(line).collect()
    }
}

fn role_name(role: Role) -> &'static str {
    match role {
        Role::Follower => "follower",
        Role::PreCandidate => "pre-candidate",
        Role::Candidate => "candidate",
        Role::Leader => "leader",
        Role::Learner => "learner",
    }
}

fn raft_message(message: &raft::Message) -> TranscriptLine {
    use raft::Message;
    let text = match message {
        Message::Heartbeat { term, commit, .. } => {
            return routine(Topic::Raft, format!("heartbeat of term {term}, commit {commit}"));
        }
        Message::HeartbeatResponse { term, .. } => {
            return routine(Topic::Raft, format!("heartbeat response, term {term}"));
        }
        Message::PreVote { term, last, .. } => {
            format!("requests a pre-vote for term {term}, last entry {last}")
        }
        Message::Vote { term, last, .. } => format!("requests a vote in term {term}, last entry {last}"),
        Message::VoteResponse { term, granted, .. } => {
            format!("{} in term {term}", if *granted { "grants its vote" } else { "refuses its vote" })
        }
        Message::Append { term, previous, entries, commit, .. } => {
            format!("append in term {term} after {previous}: {}; commit {commit}", entry_list(entries))
        }
        Message::AppendResponse { outcome: AppendOutcome::Accepted { matched }, .. } => {
            format!("log matches up to {matched}")
        }
        Message::AppendResponse { outcome: AppendOutcome::Rejected { previous, hint }, .. } => {
            format!("log does not match at {previous}; retry from {hint}")
        }
        other => short(other),
    };
    notable(Topic::Raft, text)
}

fn entry_list(entries: &[Entry]) -> String {
    match entries {
        [] => "nothing".to_owned(),
        [one] => entry(one),
        [first, .., last] => format!("{} to {}, {} entries", entry(first), last.position(), entries.len()),
    }
}

fn entry(entry: &Entry) -> String {
    let says = match &entry.payload {
        Payload::Noop => "no-op".to_owned(),
        Payload::Membership(membership) => short(membership),
        Payload::Command(bytes) => match Stamped::decode(bytes) {
            Ok(stamped) => short(&stamped.command),
            Err(error) => error.to_string(),
        },
    };
    format!("{} ({says})", entry.position())
}

fn block_operation(operation: &BlockOp) -> TranscriptLine {
    let text = match operation {
        BlockOp::Put { name, bytes, .. } => format!("stores {name:?}, {} bytes", bytes.len()),
        BlockOp::Get { name, offset, .. } => format!("reads {name:?} from offset {offset}"),
        BlockOp::Delete { names } => format!("deletes {} blocks", names.len()),
    };
    notable(Topic::Blocks, text)
}

fn event(event: &Event) -> TranscriptLine {
    match event {
        Event::Cluster(_) => routine(Topic::Gossip, "shows the cluster"),
        Event::Progress(_) => routine(Topic::Gossip, "shows progress"),
        Event::Happened(happening) => notable(Topic::Members, format!("reports: {}", short(&happening.what))),
        other => notable(Topic::Requests, format!("reports: {}", short(other))),
    }
}

fn request_text(id: RequestId, request: &Request) -> String {
    format!("request {}: {}", id.0, short(request))
}

/// Truncated `Debug` output. Formatting stops at the limit, so large values are cheap.
fn short(value: &impl fmt::Debug) -> String {
    struct Cut {
        text: String,
        chars_left: usize,
    }
    impl fmt::Write for Cut {
        fn write_str(&mut self, part: &str) -> fmt::Result {
            for c in part.chars() {
                self.chars_left = self.chars_left.checked_sub(1).ok_or(fmt::Error)?;
                self.text.push(c);
            }
            Ok(())
        }
    }
    let mut cut = Cut { text: String::new(), chars_left: SHORT_CHARS };
    if write!(cut, "{value:?}").is_err() {
        cut.text.push('…');
    }
    cut.text
}

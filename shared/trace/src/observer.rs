//! Follows one node, and keeps what concerns Raft and clients.

use crate::content::{ClientRequest, Content, Entry};
use base::ids::NodeId;
use base::time::{Duration, Time};
use node::wire::session::Presence;
use node::{Input, Node, PersistOp, PersistSequence, Ready, RequestId};
use raft::{Role, StorageOp};
use std::collections::BTreeMap;
use std::rc::Rc;

/// How much of the end of a log is kept.
pub(crate) const ENTRIES_MAX: usize = 32;

/// A leader steps down if a write takes this long.
const STALL: Duration = Duration::from_secs(3);

#[derive(Debug, Default)]
pub struct Observer {
    disk: Disk,
    requests: BTreeMap<RequestId, ClientRequest>,
    /// The first index of each pending write of entries.
    writing: BTreeMap<PersistSequence, u64>,
    /// Those of the input that the node is handling.
    causes: Vec<Cause>,
}

/// A member's persistent state, including pending writes.
#[derive(Clone, Debug, Default)]
pub(crate) struct Disk {
    pub term: u64,
    pub log: Rc<[Entry]>,
}

#[derive(Debug)]
pub(crate) enum Cause {
    Message(NodeId, Content),
    Request(ClientRequest),
    /// The relay reports that this member has disconnected.
    Left(NodeId),
}

/// One input, and its effects.
#[derive(Debug)]
pub struct Observation {
    pub(crate) causes: Vec<Cause>,
    /// Includes the messages that wait for a write.
    pub(crate) sent: Vec<(NodeId, Content)>,
    pub(crate) answers: Vec<String>,
    pub(crate) disk: Disk,
    pub(crate) role: Role,
    pub(crate) leader: Option<NodeId>,
    pub(crate) commit: u64,
    pub(crate) saved: u64,
    pub(crate) is_disk_stalled: bool,
    pub(crate) voters: usize,
    pub(crate) matched: Vec<(NodeId, u64)>,
    /// The time until the election timer expires.
    pub(crate) timeout: Option<Duration>,
}

impl Disk {
    pub fn of(stored: &raft::Stored) -> Disk {
        let mut disk = Disk { term: stored.hard_state.term.get(), log: Rc::default() };
        disk.append(&stored.entries);
        disk
    }

    fn append(&mut self, entries: &[raft::Entry]) {
        let Some(first) = entries.first().map(|entry| entry.index.get()) else { return };
        let mut log: Vec<Entry> = self.log.iter().filter(|entry| entry.index < first).cloned().collect();
        for entry in &entries[entries.len().saturating_sub(ENTRIES_MAX)..] {
            log.push(Entry::of(entry, &log));
        }
        self.log = log.split_off(log.len().saturating_sub(ENTRIES_MAX)).into();
    }
}

impl Observer {
    /// For a process that starts from `stored`.
    pub fn new(stored: &raft::Stored) -> Observer {
        Observer { disk: Disk::of(stored), ..Observer::default() }
    }

    /// Call this before the node handles the input.
    pub fn input(&mut self, input: &Input) {
        match input {
            Input::Frames(frames) => self.causes.extend(
                frames.iter().filter_map(|(from, frame)| Some(Cause::Message(*from, Content::of(frame)?))),
            ),
            Input::Requests(requests) => {
                for (id, request) in requests {
                    let Some(request) = ClientRequest::of(request) else { continue };
                    self.requests.insert(*id, request.clone());
                    self.causes.push(Cause::Request(request));
                }
            }
            Input::Persisted(done) => self.writing.retain(|sequence, _| sequence > done),
            Input::Abandoned { id } => drop(self.requests.remove(id)),
            Input::Presence(Presence::Left(node)) => self.causes.push(Cause::Left(*node)),
            _ => {}
        }
    }

    /// Call this afterwards. `now` is the time by the node's clock.
    pub fn output(&mut self, node: &Node, ready: &Ready, now: Time) -> Observation {
        let writes = ready
            .persist
            .iter()
            .flat_map(|persist| persist.operations.iter().map(|it| (persist.sequence, it)));
        for (sequence, operation) in writes {
            match operation {
                PersistOp::Raft(StorageOp::Append(entries)) => {
                    self.writing.extend(entries.first().map(|entry| (sequence, entry.index.get())));
                    self.disk.append(entries);
                }
                PersistOp::Raft(StorageOp::Snapshot(_)) => self.disk.log = Rc::default(),
                PersistOp::Raft(StorageOp::HardState(_) | StorageOp::CompactTo { .. })
                | PersistOp::Cluster(_) => {}
            }
        }
        let raft = node.raft().status();
        self.disk.term = raft.term.get();
        let sent = ready.send_now.iter().chain(&ready.send_after_persist);
        let answer = |(id, result): &_| Some(self.requests.remove(id)?.answer(result));
        let peers = raft.peers.iter().filter(|(node, _)| raft.membership.is_voter(**node));
        Observation {
            answers: ready.replies.iter().filter_map(answer).collect(),
            causes: std::mem::take(&mut self.causes),
            sent: sent.filter_map(|outgoing| Some((outgoing.to, Content::of(&outgoing.frame)?))).collect(),
            disk: self.disk.clone(),
            role: raft.role,
            leader: raft.leader,
            commit: raft.commit.get(),
            saved: self.writing.values().min().map_or(raft.last.index.get(), |first| first - 1),
            is_disk_stalled: raft.writing_since.is_some_and(|since| now.since(since) >= STALL),
            voters: raft.membership.voters.len(),
            matched: peers.map(|(node, peer)| (*node, peer.matched.get())).collect(),
            timeout: node.raft().deadline().filter(|_| !raft.is_leader()).map(|deadline| deadline.since(now)),
        }
    }
}

//! A live room, as its relay sees it: the last minute of Raft's messages, without keys or values.
//!
//! The relay has one clock, and also sees the messages that a fault drops. Members therefore need not record anything. In
//! return, their states are only inferred from what they send.

mod inference;
#[cfg(test)]
mod tests;

pub use broker::timed_faults::{Effect, Incident};
pub use inference::trace;

use crate::content::Entry;
use crate::{Content, Micros};
use base::codec;
use base::ids::NodeId;
use node::wire::peer::PeerMessage;
use node::wire::session::Frame;
use raft::{AppendOutcome, Message};
use serde::{Deserialize, Serialize};

/// A page that was loaded before its relay was upgraded notices a change of this.
const VERSION: u8 = 1;

/// How far back a report goes.
pub const WINDOW: Micros = 60_000_000;

/// Of a larger batch, only the last entries are kept.
const ENTRIES_MAX: usize = 8;

/// The relay's answer to the lab's page. Times are those of the relay's clock.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Report {
    pub now: Micros,
    /// Voters first.
    pub members: Vec<RoomMember>,
    pub packets: Vec<Packet>,
    /// Those that are active, or have ended within the window.
    pub faults: Vec<TimedFault>,
    /// How many students have chosen each answer of the lesson that was asked for.
    pub predictions: Vec<u32>,
    pub may_break: bool,
    /// The token with which students watch and predict. `None` if the room has no secret.
    pub student_token: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RoomMember {
    pub node: NodeId,
    pub name: String,
    pub votes: bool,
}

/// A fault of all of one member's links, which ends by itself.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct TimedFault {
    pub node: NodeId,
    /// The delay of each message. `None`: they are all lost.
    pub delay: Option<Micros>,
    pub since: Micros,
    pub until: Micros,
}

impl TimedFault {
    /// The form of an injected fault for pages that do not ask for incidents.
    pub fn of(incident: &Incident) -> Option<TimedFault> {
        let Incident { node, effect, since, until, .. } = *incident;
        let delay = if let Effect::Slow(delay) = effect { Some(delay) } else { None };
        incident.by.as_ref().map(|_| TimedFault { node, delay, since, until })
    }
}

/// The summary of one Raft message.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Packet {
    pub at: Micros,
    pub from: NodeId,
    pub to: NodeId,
    /// `None` if a fault has dropped it.
    pub delay: Option<Micros>,
    term: u64,
    content: Content,
    /// A leader's commit index, or the index that a follower acknowledges.
    index: u64,
    /// The index, term and label of each entry.
    entries: Vec<(u64, u64, String)>,
}

impl Report {
    pub fn encode(&self) -> Vec<u8> {
        codec::encode(VERSION, self)
    }

    pub fn encode_with(&self, incidents: &[Incident]) -> Vec<u8> {
        codec::encode(VERSION, &(self, incidents))
    }

    /// Reads what [`Report::encode_with`] wrote. Returns `None` for a report of another version.
    pub fn decode(bytes: &[u8]) -> Option<(Report, Vec<Incident>)> {
        codec::decode(VERSION, bytes, usize::MAX).ok()
    }
}

impl Packet {
    /// Returns `None` for other frames. The caller sets the time and the delay.
    pub fn of([from, to]: [NodeId; 2], frame: &Frame) -> Option<Packet> {
        let PeerMessage::Raft(message) = PeerMessage::from_frame(frame).ok()? else { return None };
        let summary = |entry| {
            let entry = Entry::of(entry, &[]);
            (entry.index, entry.term, if entry.is_write() { "key".to_owned() } else { entry.label })
        };
        let (index, entries): (_, Vec<_>) = match &message {
            Message::Append { commit, entries, .. } => (
                commit.get(),
                entries[entries.len().saturating_sub(ENTRIES_MAX)..].iter().map(summary).collect(),
            ),
            Message::Heartbeat { commit, .. } => (commit.get(), Vec::new()),
            Message::AppendResponse { outcome: AppendOutcome::Accepted { matched }, .. } => {
                (matched.get(), Vec::new())
            }
            Message::Snapshot { .. } | Message::SnapshotResponse { .. } => return None,
            _ => (0, Vec::new()),
        };
        let content = match Content::of_raft(&message) {
            Content::Append(_, count) => {
                Content::Append(entries.first().map(|(.., label)| label.clone()), count)
            }
            content => content,
        };
        Some(Packet { at: 0, from, to, delay: None, term: message.term().get(), content, index, entries })
    }

    pub fn is_heartbeat(&self) -> bool {
        matches!(self.content, Content::Heartbeat | Content::HeartbeatResponse)
    }
}

//! The contract between a [`Node`](super::Node) and its driver: one [`Input`] in, one complete [`Ready`] out.
//!
//! A driver carries a `Ready` out in the order of its fields and decides nothing: it branches on no term, no role and no
//! message. It destructures `Ready` without `..`, so that a new field does not compile until every driver handles it.

use super::api::{Event, Reply, Request, RequestError};
use crate::compute::{Function, TaskOutput};
use base::ids::{ClusterId, NodeId};
#[cfg(doc)]
use base::limits;
use raft::Position;

use crate::wire::session::{Class, ClientFrame, Frame, Presence, Profile, RelayFrame, Welcome};
use base::time::Time;
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

pub use crate::block::{BlockError, BlockName};
pub use crate::compute::ComputeError;
pub use crate::wire::peer::Ticket;
pub use store::PersistOp;

/// An event that the driver passes to the node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Input {
    /// The relay admitted this node.
    Connected(Welcome),
    /// The relay has assigned the room to the cluster that this node founded.
    Founded,
    /// The connection to the relay was lost; the driver is already reconnecting.
    Disconnected,
    Presence(Presence),
    /// Frames from peers, batched so that they share one write and one message per peer. The driver bounds the size.
    Frames(Vec<(NodeId, Frame)>),
    /// Requests from local clients, batched in the same way.
    Requests(Vec<(RequestId, Request)>),
    /// The client no longer waits for a reply.
    Abandoned {
        id: RequestId,
    },
    /// The writes of this persist, and of all before it, are durable.
    Persisted(PersistSequence),
    Block {
        ticket: Ticket,
        result: Result<BlockOutcome, BlockError>,
    },
    Computed {
        ticket: Ticket,
        result: Result<TaskOutput, ComputeError>,
    },
    /// This node's profile changed: it was renamed, hidden or shown.
    Profile(Profile),
    /// Whether this node may stop at any moment (closing, freezing, shutting down). A leader hands over immediately.
    Leaving(bool),
    /// `Ready::deadline` has passed. Early or repeated calls are harmless.
    Deadline,
    /// The machine, process or page was suspended for more than [`limits::SUSPENSION_MIN`]. Must precede the inputs that
    /// were queued in the meantime.
    Woke,
    /// The relay has given the room to a new cluster, which `by` founds from its copy of the state.
    Succeeded {
        cluster: ClusterId,
        by: NodeId,
    },
    /// The free disk space in bytes, for display only.
    Disk {
        free: u64,
    },
    /// The relay has reserved the room for this node's cluster, which may now store data.
    Reserved,
    /// The driver has dropped frames for this member, and its queue has room again.
    FramesLost(NodeId),
}

impl Input {
    pub fn frame(from: NodeId, frame: Frame) -> Input {
        Input::Frames(vec![(from, frame)])
    }

    /// `None` for the frames that open or close a connection or list relays, which are the driver's business.
    pub fn from_relay(frame: RelayFrame) -> Option<Input> {
        match frame {
            RelayFrame::Welcome(welcome) => Some(Input::Connected(welcome)),
            RelayFrame::Deliver { from, frame } => Some(Input::frame(from, frame)),
            RelayFrame::Presence(presence) => Some(Input::Presence(presence)),
            RelayFrame::Founded => Some(Input::Founded),
            RelayFrame::Succeeded { cluster, by } => Some(Input::Succeeded { cluster, by }),
            RelayFrame::Reserved => Some(Input::Reserved),
            RelayFrame::Challenge { .. }
            | RelayFrame::Refused(_)
            | RelayFrame::Relays(_)
            | RelayFrame::Revoked(_) => None,
        }
    }

    pub fn request(id: RequestId, request: Request) -> Input {
        Input::Requests(vec![(id, request)])
    }
}

/// Matches a local client's request with its reply.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct RequestId(pub u64);

/// Numbers the persists of one run of a node, from 1.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct PersistSequence(pub u64);

/// Everything a driver has to do about one input, in this order.
#[derive(Debug, Default, Serialize)]
#[must_use]
pub struct Ready {
    /// Messages that depend on no pending write.
    pub send_now: Vec<Outgoing>,
    /// Make these writes durable, in order, then answer [`Input::Persisted`]. Several persists may share one sync.
    pub persist: Option<Persist>,
    /// Send these once `persist` of the same `Ready` is durable, or immediately if it is `None`.
    pub send_after_persist: Vec<Outgoing>,
    pub to_relay: Vec<RelayNotice>,
    pub blocks: Vec<BlockOp>,
    /// Tasks for the compute pool. Never run them on the node's thread.
    pub compute: Vec<ComputeTask>,
    /// Tasks to cancel. The pool stops them when it can, and still answers each.
    pub call_off: Vec<Ticket>,
    pub replies: Vec<(RequestId, Result<Reply, RequestError>)>,
    pub events: Vec<Event>,
    /// When to send [`Input::Deadline`]. Replaces the previous deadline.
    pub deadline: Option<Deadline>,
}

impl Ready {
    /// Clears all fields, keeping their allocations.
    pub fn clear(&mut self) {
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
        } = self;
        send_now.clear();
        *persist = None;
        send_after_persist.clear();
        to_relay.clear();
        blocks.clear();
        compute.clear();
        call_off.clear();
        replies.clear();
        events.clear();
        *deadline = None;
    }
}

#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Outgoing {
    pub to: NodeId,
    pub class: Class,
    pub frame: Frame,
}

#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Persist {
    pub sequence: PersistSequence,
    pub operations: Vec<PersistOp>,
}

#[derive(Clone, Debug, PartialEq, Serialize)]
pub enum RelayNotice {
    Founded,
    Profile(Profile),
    /// Most voters of an in-memory cluster are lost. This node offers to found a successor with the id `cluster`.
    Succeed {
        former: ClusterId,
        cluster: ClusterId,
        voters: BTreeSet<NodeId>,
        /// The end of this node's log. The relay prefers the most up-to-date candidate.
        last: Position,
    },
    /// The cluster is about to store something for the first time: answered with [`Input::Reserved`].
    Reserve,
    /// The complete set of blocked nodes.
    Block(BTreeSet<NodeId>),
}

impl From<RelayNotice> for ClientFrame {
    fn from(notice: RelayNotice) -> ClientFrame {
        match notice {
            RelayNotice::Founded => ClientFrame::Founded,
            RelayNotice::Profile(profile) => ClientFrame::Profile(profile),
            RelayNotice::Succeed { former, cluster, voters, last } => {
                ClientFrame::Succeed { former, cluster, voters, last }
            }
            RelayNotice::Reserve => ClientFrame::Reserve,
            RelayNotice::Block(nodes) => ClientFrame::Block(nodes),
        }
    }
}

/// The space that a write may use.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum Allowance {
    Normal,
    /// The block replaces one that has deleted rows.
    Overdraft,
}

impl Allowance {
    /// The bytes by which the write may exceed the store's limit.
    pub fn extra_bytes(self) -> u64 {
        match self {
            Allowance::Normal => 0,
            Allowance::Overdraft => base::limits::OVERDRAFT_BYTES,
        }
    }

    /// The bytes of its disk that the write has to leave free.
    pub fn spare_bytes(self) -> u64 {
        base::limits::DISK_SPARE_BYTES - self.extra_bytes()
    }
}

/// An operation on the block store, which is separate from the log so that bulk writes never delay a vote. Puts and
/// deletes take effect in order.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub enum BlockOp {
    /// Answered when durable. Content that does not match the name fails with [`BlockError::Damaged`].
    Put {
        ticket: Ticket,
        name: BlockName,
        bytes: Bytes,
        allowance: Allowance,
    },
    /// Reads up to `bytes_max` bytes at `offset`. A read from offset 0 verifies the whole block first.
    Get {
        ticket: Ticket,
        name: BlockName,
        offset: u64,
        bytes_max: u32,
    },
    Delete {
        names: Vec<BlockName>,
    },
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum BlockOutcome {
    Stored,
    Data { bytes: Bytes, total: u64 },
}

/// Runs a [`Function`] over local blocks. The pool stores the output before it answers.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct ComputeTask {
    pub ticket: Ticket,
    pub function: Function,
    pub inputs: Vec<BlockName>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Deadline {
    pub at: Time,
    pub reason: DeadlineReason,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub enum DeadlineReason {
    Raft,
    Autopilot,
    Scheduler,
    Blocks,
    Request,
    Gossip,
}

/// The persistent state that a driver loads at startup.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Stored {
    pub cluster: Option<ClusterId>,
    pub raft: raft::Stored,
    /// Blocks and their lengths.
    pub blocks: BTreeMap<BlockName, u64>,
}

//! The session protocol between a node and its relay.
//!
//! The relay opens with [`RelayFrame::Challenge`]. A node of another version cannot decode it, and learns from its first byte which
//! side has to be upgraded. The node answers with [`ClientFrame::Hello`], and the relay with
//! [`RelayFrame::Welcome`] or [`RelayFrame::Refused`]. The node then sends [`ClientFrame::Send`] and updates about itself.
//! The relay sends [`RelayFrame::Deliver`] with the authenticated sender, presence updates, and one [`RelayFrame::Founded`]
//! to a founder.
//!
//! An idle node repeats its [`ClientFrame::Profile`] every [`limits::KEEP_ALIVE_INTERVAL`], because browsers answer pings
//! even for frozen pages; a frozen node is shown as hidden. The close frame repeats a refusal as text, so that nodes of any
//! version can show the reason.

use super::SESSION_VERSION;
use super::identity::{Nonce, Proof, PublicKey};
use super::invitation::{Credential, Permission};
use super::lineage::LinkId;
use super::minute::Minute;
use super::pieces::Joined;
use crate::program::{Level, Program};
use base::codec::{DecodeError, decode, encode};
use base::ids::{ClusterId, NodeId};
use base::limits;
use base::time::Time;
use bytes::Bytes;
use raft::Position;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

pub use base::ids::Kind;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum ClientFrame {
    Hello(Hello),
    Send {
        to: NodeId,
        class: Class,
        frame: Frame,
    },
    /// The founder has persisted the cluster, so the founding is final.
    Founded,
    /// The node's profile has changed.
    Profile(Profile),
    /// Offers a takeover: most voters of an in-memory cluster have left, and this node can found a successor with this id
    /// from its own state. The relay answers with [`RelayFrame::Succeeded`], or not at all.
    Succeed {
        former: ClusterId,
        cluster: ClusterId,
        voters: BTreeSet<NodeId>,
        /// The end of its log. The most up-to-date candidate is preferred.
        last: Position,
    },
    /// The cluster is about to store its first data. The relay answers with [`RelayFrame::Reserved`] once it has recorded the
    /// room's owner, which it may defer.
    Reserve,
    /// From a leader: the complete block list. The relay refuses these members with [`Refusal::Blocked`].
    Block(BTreeSet<NodeId>),
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Hello {
    pub public_key: PublicKey,
    pub proof: Proof,
    /// Required if the room has a secret.
    pub token: Option<Credential>,
    pub claim: Claim,
    pub profile: Profile,
    pub attempt: Attempt,
}

/// Orders the connections of one node, so that all relays agree on which is the current one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Attempt {
    /// When the node's process started.
    pub run: Time,
    /// Counts the connections of that process.
    pub number: u32,
}

impl Attempt {
    /// The state of a process that started at `run`, and has not connected yet.
    pub fn of_run(run: Time) -> Attempt {
        Attempt { run, number: 0 }
    }

    /// Counts a new connection, and returns it.
    pub fn advance(&mut self) -> Attempt {
        self.number = self.number.saturating_add(1);
        *self
    }
}

/// What a node's store says about the cluster it belongs to.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Claim {
    Member(ClusterId),
    /// An empty store. Should the room have no cluster yet, this node founds one under the proposed id.
    Fresh {
        proposed: ClusterId,
    },
    /// Like `Member`, but also takes the room over from the former cluster, unless a majority of that cluster's voters is
    /// connected.
    Successor {
        cluster: ClusterId,
        former: ClusterId,
        voters: BTreeSet<NodeId>,
    },
}

/// What members know about each other: a node's claims, which are unverified and on which safety never depends, and the relay's
/// [`Statement`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Profile {
    pub name: String,
    pub kind: Kind,
    /// The HTTP address of this node, if any.
    pub http: Option<String>,
    /// Counting threads or workers.
    pub threads: u16,
    /// A background tab, or one with a low battery, which should not be relied on.
    pub hidden: bool,
    /// Members in one failure domain die together: one machine's relay process, or one browser.
    pub domain: u64,
    /// Whether its log and blocks are on disk. If not, it loses them on restart and rejoins with a new id.
    pub durable: bool,
    /// A tab that found its earlier log. This suggests that it is not in a private window, whose storage looks the same but
    /// is deleted on closing; the window may also just have stayed open.
    pub returned: bool,
    /// It only answers clients, for a relay without nodes: it keeps no copies, counts nothing and never votes.
    pub observer: bool,
    /// It votes in its cluster, as far as it knows.
    pub votes: bool,
    /// All voters of its cluster, as far as it knows. Only the relay uses this.
    pub voters: BTreeSet<NodeId>,
    /// As leader, it sends [`ClientFrame::Reserve`] before its cluster stores anything. Every member does, so this is always true.
    pub reserves: bool,
    pub program: Program,
    /// The level that its cluster has reached, as far as it knows.
    pub level: Level,
    /// The name of a server's machine; empty for tabs, and where it is not known.
    pub host: String,
    /// See [`Statement`].
    pub permission: Permission,
    /// See [`Statement`]. A node can ask for [`Eligibility::AtOnce`].
    pub eligibility: Eligibility,
    /// See [`Statement`].
    pub address: Option<String>,
}

/// The part of a [`Profile`] that the relay has established itself. It replaces whatever the node claims.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Statement {
    /// What the node's link permits.
    pub permission: Permission,
    /// The most that its link allows.
    pub eligibility: Eligibility,
    /// The source IP address of a server's connection.
    pub address: Option<String>,
}

impl Profile {
    pub fn statement(&self) -> Statement {
        Statement {
            permission: self.permission,
            eligibility: self.eligibility,
            address: self.address.clone(),
        }
    }

    /// These claims, with the relay's statement.
    pub fn with(self, Statement { permission, eligibility, address }: Statement) -> Profile {
        Profile { permission, eligibility, address, ..self }
    }

    /// Creates the profile of a durable node that runs this program with one thread.
    pub fn new(name: impl Into<String>, kind: Kind) -> Profile {
        Profile {
            name: name.into(),
            kind,
            http: None,
            threads: 1,
            hidden: false,
            domain: 0,
            durable: true,
            returned: false,
            observer: false,
            votes: false,
            voters: BTreeSet::new(),
            reserves: true,
            program: Program::this(),
            level: Level::FIRST,
            host: String::new(),
            permission: Permission::Manage,
            eligibility: Eligibility::AtOnce,
            address: None,
        }
    }
}

/// Whether a member may become a voter.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub enum Eligibility {
    /// It joined by invitation.
    Never,
    /// It has the room's secret. A tab, or a server after the fifth, has to prove reliable first.
    AfterTrial,
    /// An operator chose it as a voter, or the room is reachable only from this machine.
    AtOnce,
}

impl Eligibility {
    /// `shown` is the member's credential, or `None` for the relay's own user, who needs none. `is_named`: an operator chose it as a voter.
    pub fn of(shown: Option<&Credential>, is_named: bool) -> Eligibility {
        match shown {
            Some(Credential::Invitation(_)) => Eligibility::Never,
            Some(Credential::Member(_)) if !is_named => Eligibility::AfterTrial,
            Some(Credential::Member(_)) | None => Eligibility::AtOnce,
        }
    }
}

/// Whether a frame may be dropped when its receiver is slow.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Class {
    /// Sent before bulk, and never dropped while the connection is open.
    Control,
    /// Dropped first; the sender retries.
    Bulk,
}

/// A message between members: a postcard head, and a payload that is forwarded without copying or parsing.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Frame {
    pub head: Bytes,
    pub bulk: Bytes,
}

impl Frame {
    pub fn bytes(&self) -> usize {
        self.head.len() + self.bulk.len()
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum RelayFrame {
    Challenge {
        nonce: Nonce,
    },
    Welcome(Welcome),
    /// Answers [`ClientFrame::Founded`], once it is recorded.
    Founded,
    Refused(Refusal),
    Deliver {
        from: NodeId,
        frame: Frame,
    },
    Presence(Presence),
    /// The room now belongs to this successor cluster, which `by` founds or belongs to. All connected nodes switch to it.
    Succeeded {
        cluster: ClusterId,
        by: NodeId,
    },
    /// Broadcast: the room is now reserved for its cluster, which may start storing data.
    Reserved,
    /// The addresses of all relays, as `http://HOST:PORT`. Sent after the welcome if there are several, and whenever they change.
    Relays(Vec<String>),
    /// All revoked invitations of the room, for a server with its own HTTP API. Sent after the welcome, and after each revocation.
    Revoked(Vec<LinkId>),
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Welcome {
    pub node: NodeId,
    pub cluster: ClusterId,
    /// This node founds the cluster, under the id that it proposed.
    pub founder: bool,
    /// Whether the room is reserved for this cluster. If not, the cluster can lose it until it stores data.
    pub reserved: bool,
    /// The node's own cluster is empty or lost. It joins `cluster` through this member, as after [`RelayFrame::Succeeded`], before it
    /// sends or answers anything.
    pub follows: Option<NodeId>,
    /// The other nodes connected to the room.
    pub present: Vec<Peer>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Peer {
    pub node: NodeId,
    pub profile: Profile,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Presence {
    /// Frames reach this member from now on, and earlier ones may not have. It is repeated after each loss that a relay knows of.
    Joined(Peer),
    Changed(Peer),
    Left(NodeId),
}

/// Why a relay closes a connection. `Display` says what to do about it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum Refusal {
    #[error(
        "the relay speaks protocol version {relay}, this node version {node}: update the older of the two"
    )]
    Version { relay: u8, node: u8 },
    #[error("the room requires its secret: use the whole link, with the part after #")]
    SecretNeeded,
    #[error("the room's secret is wrong: copy the whole link again")]
    WrongSecret,
    #[error("the proof of identity is invalid")]
    BadProof,
    #[error("this identity is connected already: stop the other node, or use another data directory")]
    AlreadyConnected,
    #[error(
        "this node's data belongs to cluster {node}, the room to cluster {room}: use another room or another data directory"
    )]
    OtherCluster { node: ClusterId, room: ClusterId },
    #[error("the room is being founded, or its relay waits for other relays: try again in a moment")]
    Founding,
    #[error("the relay cannot save the room's owner: its disk may be full, see its log")]
    NotRecorded,
    #[error("the room is full ({members_max} members)")]
    RoomFull { members_max: u32 },
    #[error("the relay has too many rooms ({rooms_max})")]
    TooManyRooms { rooms_max: u32 },
    #[error("malformed or unexpected frame: {reason}")]
    Protocol { reason: String },
    #[error("this connection was closed because it reads too slowly")]
    TooSlow,
    #[error("the relay is shutting down")]
    ShuttingDown,
    #[error("{}", outdated(*room, program))]
    Level { room: Level, program: Program },
    #[error(
        "the room's cluster {room} has its majority, and needs no successor: start this node with another data directory to join that cluster; the current directory is kept"
    )]
    NotLost { room: ClusterId },
    #[error("this link is view-only: to join, ask for a link to contribute")]
    OnlyWatches,
    #[error("this link expired on {}: ask for a new one", until.in_words())]
    Expired { until: Minute },
    #[error(
        "the members that have this room's texts in memory are offline: the relay waits a few minutes for them"
    )]
    Deserted,
    #[error(
        "this identity belongs to the member {name:?}, which is connected: stop the other node, or use another data directory"
    )]
    InUse { name: String },
    #[error(
        "the room has a new cluster, {room}, which has stored nothing: it is given back once a majority of this node's cluster asks for it; start its other members, too"
    )]
    Outnumbered { room: ClusterId },
    #[error("a manager of this room has removed this member: ask them if that was a mistake")]
    Blocked,
    #[error("a manager of this room has revoked this link: ask for a new one")]
    Revoked,
}

fn outdated(room: Level, program: &Program) -> String {
    let Program { from, to, .. } = program;
    if room > *to {
        format!(
            "the room's cluster is at level {room}, this program speaks up to {to}: upgrade it, or reload the page"
        )
    } else {
        format!(
            "the room's cluster is at level {room}, this program speaks from {from} on: update the others first"
        )
    }
}

impl Refusal {
    /// Whether a newer program would be accepted.
    pub fn is_for_old_nodes(&self) -> bool {
        match self {
            Refusal::Version { relay, node } => relay > node,
            Refusal::Level { room, program } => *room > program.to,
            _ => false,
        }
    }

    /// Whether trying again with the same store and link can succeed.
    pub fn is_temporary(&self) -> bool {
        matches!(
            self,
            Refusal::AlreadyConnected
                | Refusal::InUse { .. }
                | Refusal::Founding
                | Refusal::Deserted
                | Refusal::Outnumbered { .. }
                | Refusal::NotRecorded
                | Refusal::RoomFull { .. }
                | Refusal::TooManyRooms { .. }
                | Refusal::TooSlow
                | Refusal::ShuttingDown
        )
    }
}

/// A session frame that may carry a peer frame.
pub trait Carrier {
    fn carried(&mut self) -> Option<&mut Frame>;

    fn encode(&self) -> Vec<u8>;
}

/// Implements the codec.
macro_rules! coded {
    ($name:ident, $carrier:ident) => {
        impl Carrier for $name {
            fn carried(&mut self) -> Option<&mut Frame> {
                match self {
                    $name::$carrier { frame, .. } => Some(frame),
                    _ => None,
                }
            }

            fn encode(&self) -> Vec<u8> {
                $name::encode(self)
            }
        }

        impl $name {
            pub fn encode(&self) -> Vec<u8> {
                encode(SESSION_VERSION, self)
            }

            pub fn decode(bytes: &[u8]) -> Result<$name, DecodeError> {
                decode(SESSION_VERSION, bytes, limits::SOCKET_MESSAGE_BYTES_MAX)
            }

            /// Decodes a frame that was reassembled from pieces.
            pub fn join(Joined { envelope, frame }: Joined) -> Result<$name, DecodeError> {
                let mut whole = $name::decode(&envelope)?;
                *whole.carried().ok_or(DecodeError::Malformed)? = frame;
                Ok(whole)
            }
        }
    };
}

coded!(ClientFrame, Send);
coded!(RelayFrame, Deliver);

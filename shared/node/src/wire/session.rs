//! Frames between a node and its relay.
//!
//! The node names the newest version that it speaks in the address of the socket; one that names none speaks version 2. The relay
//! speaks first: [`RelayFrame::Challenge`], in the version that both use from then on. The node answers with [`ClientFrame::Hello`], the relay with
//! [`RelayFrame::Welcome`] or [`RelayFrame::Refused`]. From then on the node sends [`ClientFrame::Send`] and notices about itself,
//! the relay [`RelayFrame::Deliver`] with the sender stamped on, presence, and once to a founder [`RelayFrame::Founded`].
//!
//! A node that has nothing to say repeats its [`ClientFrame::Profile`] every [`limits::SIGN_OF_LIFE_INTERVAL`]: browsers answer pings
//! for pages that are frozen, and such a node is shown as hidden. A refusal is also the text of the close frame that follows it,
//! so that nodes of any version can tell people why.

use super::identity::{Nonce, Proof, PublicKey};
use super::invitation::{Credential, Permission};
use super::minute::Minute;
use super::pieces::Joined;
use super::{SESSION_VERSION, session2, session3};
use crate::program::{Level, Program};
use base::codec::{DecodeError, decode, encode};
use base::ids::{ClusterId, NodeId};
use base::limits;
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
    /// The founder's store now holds the cluster: the room is founded for good.
    Founded,
    /// What others should know about this node has changed.
    Profile(Profile),
    /// Most of these voters are gone, and the cluster was in their memory: this node could found it anew under this id, with what
    /// it knows. The relay answers with [`RelayFrame::Succeeded`], or not at all.
    Succeed {
        former: ClusterId,
        cluster: ClusterId,
        voters: BTreeSet<NodeId>,
        /// Where its log ends: who knows most goes first.
        last: Position,
    },
    /// The cluster is about to store something for the first time. The relay answers with [`RelayFrame::Reserved`] once it has recorded
    /// whose the room is, or not yet.
    Reserve,
    /// From a leader: these members are kept out, and no others. The relay refuses them with [`Refusal::Blocked`].
    Block(BTreeSet<NodeId>),
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Hello {
    pub public_key: PublicKey,
    pub proof: Proof,
    /// Needed where the room has a secret.
    pub token: Option<Credential>,
    pub claim: Claim,
    pub profile: Profile,
}

/// What a node's store says about the cluster it belongs to.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Claim {
    Member(ClusterId),
    /// An empty store. Should the room have no cluster yet, this node founds one under the proposed id.
    Fresh {
        proposed: ClusterId,
    },
    /// The same as `Member`; and a room that is still the former cluster's is this one's from now on, unless a majority of the
    /// voters that one had is there.
    Successor {
        cluster: ClusterId,
        former: ClusterId,
        voters: BTreeSet<NodeId>,
    },
}

/// What a node tells about itself. Nothing here is proven; none of it decides about safety.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Profile {
    pub name: String,
    pub kind: Kind,
    /// Where this node answers HTTP, if it does.
    pub http: Option<String>,
    /// Counting threads or workers.
    pub threads: u16,
    /// A tab that nobody looks at, or one whose battery is low: it had better not be relied on.
    pub hidden: bool,
    /// Members in one failure domain die together: one machine's relay process, or one browser.
    pub domain: u64,
    /// It keeps its log and blocks on a disk. Otherwise they are gone with its process, and it comes back as somebody else.
    pub durable: bool,
    /// A tab that has found its log from before: its disk is no private window's, which looks the same and ends with the window;
    /// or the window was open all the time.
    pub returned: bool,
    /// It only answers clients, for a relay without nodes: it keeps no copies, counts nothing and never votes.
    pub observer: bool,
    /// It votes in its cluster, as far as it knows.
    pub votes: bool,
    /// All who vote there, itself included, as far as it knows. Nobody but the relay needs them.
    pub voters: BTreeSet<NodeId>,
    /// Should it lead, it sends [`ClientFrame::Reserve`] before its cluster stores anything.
    pub reserves: bool,
    pub program: Program,
    /// The level that its cluster has reached, as far as it knows.
    pub level: Level,
    /// The name of a server's machine; empty for tabs, and where it is not known.
    pub host: String,
    /// What the link allows that let the node in. The relay fills it in, whatever the node says.
    pub permission: Permission,
    /// The relay lowers it to what the link allows that the node came with.
    pub eligibility: Eligibility,
    /// The IP address that a server's connection to the relay comes from. The relay fills it in, whatever the node says.
    pub address: Option<String>,
}

impl Profile {
    /// With a disk, this program, one thread, and nothing else to tell.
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
            reserves: false,
            program: Program::this(),
            level: Level::FIRST,
            host: String::new(),
            permission: Permission::Manage,
            eligibility: Eligibility::AtOnce,
            address: None,
        }
    }
}

/// Whether a member may get a vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub enum Eligibility {
    /// It joined by invitation.
    Never,
    /// It has the room's secret, and has to prove reliable first.
    AfterTrial,
    /// An operator chose it as a voter, or nobody but this machine reaches the room.
    AtOnce,
}

impl Eligibility {
    /// Of a member that was let in by `shown`, which is `None` where the room has no secret. `is_named`: an operator wants it to vote.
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
    /// Passes before bulk and is never dropped while the connection lives.
    Control,
    /// Dropped first; its sender asks again.
    Bulk,
}

/// What one member sends another: a postcard head, and bytes that nobody on the way has to copy or parse.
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
    /// The room belongs to this cluster from now on, which `by` founds anew, or is a member of. Everybody who is connected goes with
    /// it.
    Succeeded {
        cluster: ClusterId,
        by: NodeId,
    },
    /// To everybody in the room: it is kept for their cluster from now on, which may store something.
    Reserved,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Welcome {
    pub node: NodeId,
    pub cluster: ClusterId,
    /// This node starts the cluster: its proposal was taken.
    pub founder: bool,
    /// The room is kept for this cluster. Otherwise it may lose the room as long as it has stored nothing.
    pub reserved: bool,
    /// Everybody else who is connected to the room.
    pub present: Vec<Peer>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Peer {
    pub node: NodeId,
    pub profile: Profile,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Presence {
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
    #[error("another node is creating the room: try again in a moment")]
    Founding,
    #[error("the relay cannot save the room's owner: its disk may be full, see its log")]
    NotRecorded,
    #[error("the room is full ({members_max} members)")]
    RoomFull { members_max: u32 },
    #[error("the relay has too many rooms ({rooms_max})")]
    TooManyRooms { rooms_max: u32 },
    #[error("malformed or unexpected frame: {reason}")]
    Protocol { reason: String },
    #[error("this connection reads too slowly and was cut")]
    TooSlow,
    #[error("the relay is shutting down")]
    ShuttingDown,
    #[error("{}", outdated(*room, program))]
    Level { room: Level, program: Program },
    #[error(
        "the room's cluster {room} has its majority, and needs no successor: start this node with another data directory, and it joins it; what this one has stays there"
    )]
    NotLost { room: ClusterId },
    #[error("this link is view-only: to join, ask for a link to contribute")]
    OnlyWatches,
    #[error("this link expired on {}: ask for a new one", until.in_words())]
    Expired { until: Minute },
    #[error(
        "the members that have this room's texts in memory are away: the relay waits some minutes for them"
    )]
    Deserted,
    /// Version 3 and earlier have [`Refusal::AlreadyConnected`] instead.
    #[error(
        "this identity is that of the member {name:?}, which is connected: stop the other node, or use another data directory"
    )]
    InUse { name: String },
    #[error(
        "the room has a new cluster, {room}, which has stored nothing: it is given back once a majority of this node's cluster asks for it; start its other members, too"
    )]
    Outnumbered { room: ClusterId },
    #[error("a manager of this room has removed this member: ask them if that was a mistake")]
    Blocked,
}

fn outdated(room: Level, program: &Program) -> String {
    let Program { from, to, .. } = program;
    if room > *to {
        format!(
            "the room's cluster is at level {room}, this program speaks up to {to}: update it, or reload the page (see --level-max)"
        )
    } else {
        format!(
            "the room's cluster is at level {room}, this program speaks from {from} on: update the others first"
        )
    }
}

impl Refusal {
    /// Whether a newer program would be let in.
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

/// A frame of the session that may have one between members in it.
pub trait Carrier {
    fn carried(&mut self) -> Option<&mut Frame>;

    /// For somebody who speaks `version`.
    fn encode_as(&self, version: u8) -> Vec<u8>;
}

/// Both sides write the newest version that both speak, and read every one.
macro_rules! coded {
    ($name:ident, $carrier:ident) => {
        impl Carrier for $name {
            fn carried(&mut self) -> Option<&mut Frame> {
                match self {
                    $name::$carrier { frame, .. } => Some(frame),
                    _ => None,
                }
            }

            fn encode_as(&self, version: u8) -> Vec<u8> {
                $name::encode_as(self, version)
            }
        }

        impl $name {
            pub fn encode(&self) -> Vec<u8> {
                encode(SESSION_VERSION, self)
            }

            /// For somebody who speaks `version`.
            pub fn encode_as(&self, version: u8) -> Vec<u8> {
                match version {
                    session2::VERSION => encode(version, &session2::$name::from(self.clone())),
                    session3::VERSION => encode(version, &session3::$name::from(self.clone())),
                    _ => self.encode(),
                }
            }

            pub fn decode(bytes: &[u8]) -> Result<$name, DecodeError> {
                let bytes_max = limits::SOCKET_MESSAGE_BYTES_MAX;
                match bytes.first() {
                    Some(&session2::VERSION) => {
                        decode::<session2::$name>(session2::VERSION, bytes, bytes_max).map($name::from)
                    }
                    Some(&session3::VERSION) => {
                        decode::<session3::$name>(session3::VERSION, bytes, bytes_max).map($name::from)
                    }
                    _ => decode(SESSION_VERSION, bytes, bytes_max),
                }
            }

            /// A frame that came in pieces.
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

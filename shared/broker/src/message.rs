//! The messages between two linked relays. A link is ordered and reliable, except that it drops bulk frames when it is slow.

use crate::ledger::{Report, RoomLinks};
use crate::takeover::Candidate;
use base::codec::{DecodeError, decode, encode};
use base::ids::{ClusterId, NodeId, RelayId, RoomName};
use base::limits;
use base::time::Time;
use serde::{Deserialize, Serialize};
use session::frames::{Attempt, Carrier, Class, Frame, Profile};
use session::identity::{Nonce, Proof, PublicKey};
use session::pieces::Joined;
use std::collections::BTreeSet;

/// Version of the messages between relays. They contain the session's [`Profile`], so a change there changes this, too.
pub const MESH_VERSION: u8 = 1;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Message {
    /// A frame from a member of the sender to a member of the receiver. It is never forwarded.
    Carry { room: RoomName, from: NodeId, to: NodeId, class: Class, frame: Frame },
    /// A member has connected to the sender, or has changed. If nothing has, the sender has dropped frames for it.
    Here { room: RoomName, node: NodeId, seat: Box<Seat> },
    /// A member's connection to the sender has ended. `is_silent`: it timed out, so its machine may only be suspended.
    Gone { room: RoomName, node: NodeId, is_silent: bool },
    /// What has changed in the sender's records. The first one on a link follows the sender's members, and is complete.
    Report(Report),
    /// A member of another cluster has asked for a room that is not reserved.
    Asks { room: RoomName, node: NodeId, cluster: ClusterId, is_server: bool },
    /// The members that are kept out of a room. The latest list wins.
    Blocked { room: RoomName, at: Time, nodes: BTreeSet<NodeId> },
    /// A member offers to take over a cluster that has lost most of its voters.
    Candidate { room: RoomName, node: NodeId, candidate: Candidate },
    /// All that the sender knows about a room's invitations. See [`Broker::share_links`](crate::Broker::share_links).
    Links { room: RoomName, links: RoomLinks },
}

/// A member's place at a relay.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Seat {
    /// The room's cluster, as that relay knows it. Relays that disagree about it carry no frames for each other.
    pub cluster: ClusterId,
    pub attempt: Attempt,
    pub profile: Profile,
    /// Its browser answers pings, but the node has stopped sending.
    pub frozen: bool,
    /// It is joining the room's new cluster, and has not confirmed this yet.
    pub follows: bool,
    /// The driver verifies this before it passes a seat from another relay to the broker.
    pub evidence: Option<Evidence>,
}

impl Seat {
    /// The profile as other members see it.
    pub(crate) fn shown(&self) -> Profile {
        let hidden = self.profile.hidden || self.frozen;
        Profile { hidden, voters: BTreeSet::new(), ..self.profile.clone() }
    }
}

/// Proves to other relays that a member has connected to a certain relay: it signed a challenge that is derived from that relay's id.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Evidence {
    pub public_key: PublicKey,
    pub salt: [u8; 32],
    pub proof: Proof,
}

impl Evidence {
    /// The challenge that `relay` sends to a member. `salt` is random.
    pub fn challenge(relay: RelayId, salt: &[u8; 32]) -> Nonce {
        let input = [b"wordraft challenge 1".as_slice(), relay.as_bytes(), salt].concat();
        *base::ids::Hash::of(&input).as_bytes()
    }

    pub fn proves(&self, relay: RelayId, room: &RoomName, node: NodeId) -> bool {
        let challenge = Evidence::challenge(relay, &self.salt);
        self.public_key.id() == node && self.public_key.verify(room, &challenge, &self.proof)
    }
}

impl Message {
    pub fn decode(bytes: &[u8]) -> Result<Message, DecodeError> {
        decode(MESH_VERSION, bytes, limits::SOCKET_MESSAGE_BYTES_MAX)
    }

    /// Decodes a message that was reassembled from pieces.
    pub fn join(Joined { envelope, frame }: Joined) -> Result<Message, DecodeError> {
        let mut whole = Message::decode(&envelope)?;
        *whole.carried().ok_or(DecodeError::Malformed)? = frame;
        Ok(whole)
    }
}

impl Carrier for Message {
    fn carried(&mut self) -> Option<&mut Frame> {
        match self {
            Message::Carry { frame, .. } => Some(frame),
            _ => None,
        }
    }

    fn encode(&self) -> Vec<u8> {
        encode(MESH_VERSION, self)
    }
}

//! JSON types for rooms, their invitations and their join codes.

use base::ids::NodeId;
use base::time::Time;
use serde::{Deserialize, Serialize};

/// The path of a relay's rooms.
pub const ROOMS_PATH: &str = "/api/v1/rooms";

/// The length of a room's name, in characters.
pub const ROOM_TITLE_MAX: usize = 80;

/// A room.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct RoomView {
    /// The id in its links.
    pub room: String,
    /// The name that it was given, or else its id.
    pub name: String,
    /// `null` for the main room, and for rooms that only their members store.
    pub kept: Option<KeptView>,
    /// What endangers this kept room, as a sentence. For the main room, what endangers the worst kept room.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub warning: Option<String>,
}

/// What a relay knows about a kept room without waking it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct KeptView {
    /// When it was created.
    pub created_at: Time,
    /// When it was last used.
    pub used_at: Time,
    /// The number of its texts and rows that count, as of its last use.
    pub texts: u64,
    /// Their size.
    pub bytes: u64,
    /// Whether its node is running.
    pub awake: bool,
}

/// The rooms that the relays keep.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct RoomList {
    /// The most recently used comes first.
    pub rooms: Vec<RoomView>,
    /// How many there may be. 0 if this server creates none.
    pub rooms_max: usize,
}

/// The request for a room.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct NewRoom {
    /// One line of up to 80 characters.
    #[cfg_attr(feature = "schema", schema(example = "Class 7b"))]
    pub name: String,
}

/// The invitations that a link can give.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct InvitationList {
    /// The parts of links after `#`, the weakest first. Empty on a node that has joined without the secret.
    pub invitations: Vec<String>,
}

/// The request to revoke an invitation.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct Revocation {
    /// The part of its link after `#`, without `&ca=…`.
    pub invitation: String,
}

/// The invitation with which a member has joined.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct MemberLink {
    /// Whether blocking the member revokes an invitation. It does not if the member has joined with the secret, or if its
    /// invitation is revoked already.
    pub invited: bool,
    /// The other members that have joined with this invitation, or with one that was derived from it.
    pub shared_with: Vec<LinkHolder>,
    /// Whether the link of this request would end too.
    pub ends_own_link: bool,
}

/// A member that has joined by invitation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct LinkHolder {
    /// The member's id.
    pub node: NodeId,
    /// The member's name.
    pub name: String,
}

/// Those who have joined a room by an invitation that still works, whether or not they are members now.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct GuestList {
    /// By name.
    pub guests: Vec<LinkHolder>,
}

impl MemberLink {
    /// Says who else loses access if the member called `name` is removed, unless no other member does.
    pub fn warning(&self, name: &str) -> Option<String> {
        let names: Vec<&str> = self.shared_with.iter().map(|holder| holder.name.as_str()).collect();
        let others = match (names.join(", "), self.ends_own_link) {
            (names, false) if names.is_empty() => return None,
            (names, true) if names.is_empty() => "you".to_owned(),
            (names, true) => format!("{names} and you"),
            (names, false) => names,
        };
        Some(format!("Removing {name} revokes the link with which it joined. That also locks out {others}."))
    }
}

/// A room's join code.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct JoinCode {
    /// Eight letters, such as `BCDF-GHJK`. `null` while the door is closed.
    pub code: Option<String>,
    /// When it expires.
    pub until: Option<Time>,
}

/// The request to join a room.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct JoinRequest {
    /// In any case, with or without the hyphen.
    #[cfg_attr(feature = "schema", schema(example = "BCDF-GHJK"))]
    pub code: String,
}

/// The room that a join code opens.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct Joined {
    /// Its id.
    pub room: String,
    /// An invitation to contribute. `null` if the code is that of a round.
    pub invitation: Option<String>,
    /// The token of the round whose code it is.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hand_in: Option<String>,
}

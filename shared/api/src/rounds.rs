//! JSON types for rounds, in which pupils hand in texts that they cannot read from each other.

use base::ids::DocumentId;
use base::time::Time;
use serde::{Deserialize, Serialize};
use session::lineage::Lineage;
use std::fmt;

/// The field that has the name of a text's round.
pub const ROUND_FIELD: &str = "round";

/// The rounds of one room.
pub const ROUNDS_MAX: u32 = 200;

/// The size of a file that is handed in, and of its text.
pub const HAND_IN_BYTES_MAX: u64 = 32 << 20;

/// What pupils can do in a round.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub enum RoundState {
    /// Add, read and correct their own text.
    Open,
    /// Read their own text.
    Closed,
    /// Read all texts of the round.
    Revealed,
}

/// A round, as those who manage the room see it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct RoundView {
    /// Its number, from 1.
    pub round: u32,
    /// The value of its texts' field `round`.
    pub name: String,
    /// Whether pupils can hand in, or read each other's texts.
    pub state: RoundState,
    /// The token for pupils. Their link is `/join#TOKEN`.
    pub token: String,
    /// A join code that gives the token, while the round and the room's door are open.
    pub code: Option<String>,
}

/// The rounds of a room.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct RoundList {
    /// The latest comes first.
    pub rounds: Vec<RoundView>,
}

/// The pupils who have a round's form open, and have not handed in yet.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct WriterList {
    /// The names that they have typed.
    pub names: Vec<String>,
    /// The number of those who have typed none yet.
    pub unnamed: u32,
}

/// The request for a round.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct NewRound {
    /// One line of up to 60 characters, unlike the names of the room's other rounds.
    #[cfg_attr(feature = "schema", schema(example = "My holidays"))]
    pub name: String,
}

/// The request to close, reveal or reopen a round.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct RoundChange {
    /// The round's new state.
    pub state: RoundState,
}

/// A round, as a pupil sees it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct HandInView {
    /// The round's name.
    pub name: String,
    /// Whether the pupil can hand in, or read the other texts.
    pub state: RoundState,
    /// The text that was handed in with the same `wordraft-client-key`, under the name in `wordraft-client`.
    pub own: Option<HandedIn>,
    /// The other texts of a revealed round. Empty until then.
    pub others: Vec<HandedIn>,
}

/// A text of a round.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct HandedIn {
    /// It changes with each correction.
    pub id: DocumentId,
    /// The title that the pupil gave it.
    pub title: String,
    /// The name that the pupil typed.
    pub author: String,
    /// When it was handed in, or last corrected.
    pub added_at: Time,
}

/// Opens one round, and nothing else. It is no [invitation](crate::InvitationList), so every other route and the socket refuse it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HandInToken {
    pub room: String,
    pub round: u32,
    /// When it expires, in seconds since 1970, or 0.
    pub until: u64,
    /// That of the invitation which has asked for the token. Revoking it ends the token too.
    pub lineage: Lineage,
    /// Proves that a relay has made the rest.
    pub tag: String,
}

const TOKEN_PREFIX: &str = "hand-in.";

impl HandInToken {
    /// Reads `hand-in.ROOM.ROUND.UNTIL.TAG`, in which `-LINEAGE` may follow the time.
    pub fn parse(text: &str) -> Option<HandInToken> {
        let (rest, tag) = text.strip_prefix(TOKEN_PREFIX)?.rsplit_once('.')?;
        let (rest, until) = rest.rsplit_once('.')?;
        let (until, lineage) = until.split_once('-').unwrap_or((until, ""));
        let (room, round) = rest.rsplit_once('.')?;
        let room: base::ids::RoomName = room.parse().ok()?;
        Some(HandInToken {
            room: room.to_string(),
            round: round.parse().ok()?,
            until: until.parse().ok()?,
            lineage: Lineage::from_text(lineage)?,
            tag: tag.to_owned(),
        })
    }
}

impl fmt::Display for HandInToken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let HandInToken { room, round, until, lineage, tag } = self;
        let dash = if lineage.is_empty() { "" } else { "-" };
        write!(f, "{TOKEN_PREFIX}{room}.{round}.{until}{dash}{lineage}.{tag}")
    }
}

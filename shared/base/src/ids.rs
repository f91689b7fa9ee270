//! Identifiers. Each is a separate type, so that a job id cannot be passed where a document id is expected.

use crate::digits::{base32, from_base32, from_hex, hex};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::cmp::Ordering;
use std::fmt;
use std::str::FromStr;

/// The error returned when a string is not a valid identifier.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("\"{text}\" is not a {kind}: expected {expected}")]
pub struct ParseIdError {
    /// The input, truncated if it is long.
    pub text: String,
    /// The kind of identifier, such as "node id".
    pub kind: &'static str,
    /// A description of the valid format.
    pub expected: &'static str,
}

/// Serializes a type as a string in human-readable formats (JSON), and as bytes in binary ones (postcard).
macro_rules! text_in_json {
    ($name:ident, $bytes:ty) => {
        impl Serialize for $name {
            fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                if serializer.is_human_readable() {
                    serializer.collect_str(self)
                } else {
                    self.0.serialize(serializer)
                }
            }
        }

        impl<'de> Deserialize<'de> for $name {
            fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                if deserializer.is_human_readable() {
                    String::deserialize(deserializer)?.parse().map_err(serde::de::Error::custom)
                } else {
                    <$bytes>::deserialize(deserializer).map(Self)
                }
            }
        }
    };
}

/// Sorts like the bytes. Ids are the keys of most maps, and comparing arrays would call `memcmp` at each step.
fn sort_key(&[high @ .., ninth, tenth]: &[u8; 10]) -> (u64, u8, u8) {
    (u64::from_be_bytes(high), ninth, tenth)
}

/// A random 80-bit identifier, written as 16 characters of base 32.
macro_rules! short_id {
    ($(#[$doc:meta])* $name:ident, $kind:literal) => {
        $(#[$doc])*
        #[derive(Clone, Copy, PartialEq, Eq, Hash)]
        #[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
        #[cfg_attr(feature = "schema", schema(value_type = String, pattern = "^[a-z2-7]{16}$"))]
        pub struct $name([u8; 10]);

        impl $name {
            /// Creates an id from its raw bytes.
            pub const fn from_bytes(bytes: [u8; 10]) -> Self {
                Self(bytes)
            }

            /// Returns the raw bytes.
            pub const fn as_bytes(&self) -> &[u8; 10] {
                &self.0
            }

            /// Generates a random id.
            pub fn random(rng: &mut crate::rng::Rng) -> Self {
                Self(rng.bytes())
            }
        }

        impl Ord for $name {
            fn cmp(&self, other: &Self) -> Ordering {
                sort_key(&self.0).cmp(&sort_key(&other.0))
            }
        }

        impl PartialOrd for $name {
            fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
                Some(self.cmp(other))
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.pad(&base32(&self.0))
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.pad(&base32(&self.0[..5]))
            }
        }

        text_in_json!($name, [u8; 10]);

        impl FromStr for $name {
            type Err = ParseIdError;

            fn from_str(text: &str) -> Result<Self, ParseIdError> {
                from_base32(text).map(Self).ok_or_else(|| ParseIdError {
                    text: text.chars().take(40).collect(),
                    kind: $kind,
                    expected: "16 letters and digits 2 to 7",
                })
            }
        }
    };
}

short_id! {
    /// Identifies a member: the first 10 bytes of the BLAKE3 hash of its Ed25519 public key.
    NodeId, "node id"
}
short_id! {
    /// Identifies a cluster. Chosen at random by the founding node. A store belongs to one cluster permanently.
    ClusterId, "cluster id"
}
short_id! {
    /// Identifies a relay: the first 10 bytes of the BLAKE3 hash of its Ed25519 public key.
    RelayId, "relay id"
}
short_id! {
    /// Identifies a stored text.
    DocumentId, "document id"
}
short_id! {
    /// Identifies a counting job.
    JobId, "job id"
}
short_id! {
    /// Identifies an upload in progress.
    UploadId, "upload id"
}

/// A BLAKE3 hash that identifies a block or the inputs of a task.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Hash([u8; 32]);

text_in_json!(Hash, [u8; 32]);

impl Hash {
    /// Hashes `bytes`.
    pub fn of(bytes: &[u8]) -> Hash {
        Hash(*blake3::hash(bytes).as_bytes())
    }

    /// Wraps an existing digest.
    pub const fn from_bytes(bytes: [u8; 32]) -> Hash {
        Hash(bytes)
    }

    /// Returns the raw digest.
    pub const fn as_bytes(&self) -> &[u8; 32] {
        &self.0
    }
}

impl fmt::Display for Hash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&hex(&self.0))
    }
}

impl fmt::Debug for Hash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&hex(&self.0[..4]))
    }
}

impl FromStr for Hash {
    type Err = ParseIdError;

    fn from_str(text: &str) -> Result<Hash, ParseIdError> {
        from_hex(text).map(Hash).ok_or_else(|| ParseIdError {
            text: text.chars().take(80).collect(),
            kind: "BLAKE3 hash",
            expected: "64 hexadecimal digits in lower case",
        })
    }
}

/// A room name as it appears in links: 1 to 64 characters from `a-z`, `0-9` and `-`. The default is `lobby`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct RoomName(String);

impl RoomName {
    /// Returns the name as a string.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl Default for RoomName {
    fn default() -> RoomName {
        RoomName("lobby".to_owned())
    }
}

impl fmt::Display for RoomName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.0)
    }
}

impl FromStr for RoomName {
    type Err = ParseIdError;

    fn from_str(text: &str) -> Result<RoomName, ParseIdError> {
        let fits = (1..=crate::limits::ROOM_NAME_BYTES_MAX).contains(&text.len())
            && text.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-'));
        if !fits {
            return Err(ParseIdError {
                text: text.chars().take(80).collect(),
                kind: "room name",
                expected: "1 to 64 of the letters a to z, digits and hyphens",
            });
        }
        Ok(RoomName(text.to_owned()))
    }
}

impl<'de> Deserialize<'de> for RoomName {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<RoomName, D::Error> {
        String::deserialize(deserializer)?.parse().map_err(serde::de::Error::custom)
    }
}

/// Where a member runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub enum Kind {
    /// A browser tab.
    Tab,
    /// A native process.
    Server,
}

impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Kind::Tab => "tab",
            Kind::Server => "server",
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_sort_like_their_bytes() {
        let all = (0..1 << 10).map(|bits: u16| std::array::from_fn(|at| 200 * (bits >> at & 1) as u8));
        let mut ids: Vec<NodeId> = all.map(NodeId::from_bytes).collect();
        ids.sort();
        assert!(ids.is_sorted_by(|one, next| one < next && one.as_bytes() < next.as_bytes()));
    }

    #[test]
    fn ids_round_trip_in_either_case() {
        let id = NodeId::from_bytes(*b"0123456789");
        let text = id.to_string();
        assert_eq!(text.len(), 16);
        assert_eq!(text.parse::<NodeId>(), Ok(id));
        assert_eq!(text.to_uppercase().parse::<NodeId>(), Ok(id));
        assert!("".parse::<NodeId>().is_err());
        assert!("not an id at all".parse::<NodeId>().is_err());
    }

    #[test]
    fn room_names_are_bounded_and_plain() {
        assert!("lobby".parse::<RoomName>().is_ok());
        assert!("a".repeat(64).parse::<RoomName>().is_ok());
        for wrong in ["", "Lobby", "a b", "a/b", "é", &"a".repeat(65)] {
            assert!(wrong.parse::<RoomName>().is_err(), "{wrong:?}");
        }
    }
}

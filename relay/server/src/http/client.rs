//! Identifies a client by two optional headers: a display name, and a key that proves who it is.

use super::error::{ApiError, ApiResult};
use api::client::KEY_HEADER;
use axum::http::{HeaderMap, HeaderName};
use base::ids::{Hash, NodeId};
use base::limits;
use node::state_machine::Author;
use percent_encoding::percent_decode_str;

/// The display name, percent-encoded because header values are ASCII.
pub const NAME_HEADER: HeaderName = HeaderName::from_static("wordraft-client");

/// A shorter one could be guessed.
const KEY_BYTES_MIN: usize = 16;

/// A client that has identified itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Client {
    pub author: Author,
    /// It sent a key, so no other client can impersonate it.
    pub is_proven: bool,
}

impl Client {
    /// `None` for an anonymous client, whose changes are attributed to `through`, the member that serves it.
    pub fn read(headers: &HeaderMap, through: NodeId) -> ApiResult<Option<Client>> {
        let text = |name: &HeaderName| headers.get(name).map(|value| value.to_str().unwrap_or_default());
        let (name, key) = (text(&NAME_HEADER), text(&KEY_HEADER));
        if name.is_none() && key.is_none() {
            return Ok(None);
        }
        let refusal = |message: &str| {
            ApiError::bad_request(message).hint("see \"Access\" in the manual of the HTTP API")
        };
        let name = percent_decode_str(name.unwrap_or("a client")).decode_utf8_lossy().into_owned();
        if name.is_empty() || name.len() > limits::MEMBER_NAME_BYTES_MAX || name.chars().any(char::is_control)
        {
            return Err(refusal("the header wordraft-client must be a name without line breaks"));
        }
        let id = match key {
            None => through,
            Some(key) if key.len() < KEY_BYTES_MIN => {
                return Err(refusal("the header wordraft-client-key must have at least 16 characters"));
            }
            Some(key) => id_of(key),
        };
        Ok(Some(Client { author: Author { id, name }, is_proven: key.is_some() }))
    }

    pub fn proven_id(&self) -> Option<NodeId> {
        self.is_proven.then_some(self.author.id)
    }

    /// Who it is in a round of hand-ins, if it has a key. No key leads to that id directly.
    pub fn in_round(self, round: u32) -> Option<Author> {
        let id = id_in(&format!("pupil in round {round}: {}", self.author.id));
        self.is_proven.then_some(Author { id, ..self.author })
    }
}

/// Derives an id from the key. A collision with a member's id is as unlikely as one between two members.
fn id_of(key: &str) -> NodeId {
    id_in(&format!("client of the HTTP API: {key}"))
}

fn id_in(text: &str) -> NodeId {
    let hash = Hash::of(text.as_bytes());
    let mut id = [0; 10];
    id.copy_from_slice(&hash.as_bytes()[..10]);
    NodeId::from_bytes(id)
}

#[cfg(test)]
mod tests {
    use super::*;

    const MEMBER: NodeId = NodeId::from_bytes([1; 10]);

    fn read(headers: &[(&HeaderName, &str)]) -> ApiResult<Option<Client>> {
        let headers = headers.iter().map(|(name, value)| ((*name).clone(), value.parse().unwrap())).collect();
        Client::read(&headers, MEMBER)
    }

    #[test]
    fn a_client_has_a_name_and_proves_its_identity_by_its_key() {
        assert_eq!(read(&[]).unwrap(), None);
        let named = read(&[(&NAME_HEADER, "Zo%C3%AB")]).unwrap().unwrap();
        assert_eq!((named.author.id, named.author.name.as_str(), named.is_proven), (MEMBER, "Zoë", false));
        let key = "0123456789abcdef";
        let proven = read(&[(&NAME_HEADER, "Ada"), (&KEY_HEADER, key)]).unwrap().unwrap();
        let renamed = read(&[(&KEY_HEADER, key)]).unwrap().unwrap();
        assert!(proven.is_proven && proven.author.id == renamed.author.id && proven.author.id != MEMBER);
        for bad in [(&KEY_HEADER, "short"), (&NAME_HEADER, ""), (&NAME_HEADER, "two%0Alines")] {
            assert!(read(&[bad]).is_err(), "{bad:?}");
        }
    }
}

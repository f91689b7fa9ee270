//! Join codes. `docs/rooms.md` states the odds of guessing one.

use base::ids::{Hash, RoomName};
use base::time::{Duration, Time};
use node::wire::identity::RoomToken;
use node::wire::lineage::{Lineage, Validity};
use node::wire::minute::Minute;
use serde::{Deserialize, Serialize};

/// No vowels, so that a code is no word, and no digits, which need another keyboard on a phone (RFC 8628, 6.1).
const LETTERS: &[u8; 20] = b"BCDFGHJKLMNPQRSTVWXZ";

const CODE_LETTERS: usize = 8;

const CODE_LIFETIME: Duration = Duration::from_hours(1);

/// Of the invitation that a code gives.
const LINK_LIFETIME: Duration = Duration::from_hours(30 * 24);

/// Whether a room has a code. The greater of two is the later one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Door {
    changed_at: Time,
    /// When the invitations that it gives expire. `None`: it is closed.
    links_until: Option<Time>,
    /// The lineage of the link that has opened it. Its invitations are derived from that link, and end with it.
    #[serde(default, skip_serializing_if = "Lineage::is_empty")]
    opened_by: Lineage,
}

impl Door {
    /// The door follows the `former` one even if that has come from a relay whose clock is ahead.
    pub fn closed(former: Option<Door>, now: Time) -> Door {
        let after = former.map_or(Time::ZERO, |former| former.changed_at + Duration::from_millis(1));
        Door { changed_at: now.max(after), links_until: None, opened_by: Lineage::default() }
    }

    /// Its invitations do not outlast the `link` that opens it, unless that is the secret.
    pub fn opened(former: Option<Door>, link: Option<Validity>, now: Time) -> Door {
        let limit = link.and_then(|link| link.until).map(Minute::time);
        let links_until = limit.into_iter().chain([now + LINK_LIFETIME]).min();
        let opened_by = link.map(|link| link.lineage).unwrap_or_default();
        Door { links_until, opened_by, ..Door::closed(former, now) }
    }

    pub fn opened_by(self) -> Lineage {
        self.opened_by
    }

    /// `None` once it is closed, or has expired.
    pub fn open_until(self, now: Time) -> Option<Time> {
        Some(self.links_until?.min(self.changed_at + CODE_LIFETIME)).filter(|until| now < *until)
    }

    /// Whether its invitations would outlast a link that expires at `limit`. Such a link must not learn the code.
    pub fn outlasts(self, limit: Option<Time>) -> bool {
        limit.is_some() && self.links_until > limit
    }

    pub fn links_until(self) -> Option<Minute> {
        Minute::from_time(self.links_until?)
    }

    pub(crate) fn is_forgotten(self, now: Time) -> bool {
        now.since(self.changed_at) > 24 * CODE_LIFETIME
    }

    /// It follows from the secret, so no relay stores or sends it, and a new secret revokes it.
    pub fn code(self, token: Option<&RoomToken>, room: &RoomName, now: Time) -> Option<String> {
        self.code_for(&format!("join code {room}"), token, now)
    }

    /// The code that leads to a round of hand-ins. It reveals no other code.
    pub fn round_code(
        self,
        token: Option<&RoomToken>,
        room: &RoomName,
        round: u32,
        now: Time,
    ) -> Option<String> {
        self.code_for(&format!("round code {room} {round}"), token, now)
    }

    fn code_for(self, purpose: &str, token: Option<&RoomToken>, now: Time) -> Option<String> {
        self.open_until(now)?;
        let message = format!("{purpose} {}", self.changed_at.as_millis());
        let tag = token.map_or(message.clone(), |token| token.tag(message.as_bytes()).to_text());
        let hash = Hash::of(tag.as_bytes());
        let letter =
            |bytes: &[u8; 4]| char::from(LETTERS[u32::from_le_bytes(*bytes) as usize % LETTERS.len()]);
        normalised_code(&hash.as_bytes().as_chunks().0.iter().map(letter).collect::<String>())
    }
}

/// A code as it is shown. `None` if this cannot be one.
pub fn normalised_code(typed: &str) -> Option<String> {
    let mut code = typed.replace(|letter: char| !letter.is_alphanumeric(), "").to_uppercase();
    let is_valid = code.len() == CODE_LETTERS && code.bytes().all(|letter| LETTERS.contains(&letter));
    if !is_valid {
        return None;
    }

    code.insert(CODE_LETTERS / 2, '-');
    Some(code)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_code_depends_on_the_secret_the_room_and_the_opening_and_expires() {
        let now = Time::from_millis(1 << 40);
        let code = |door: Door, secret, room: &str| {
            door.code(Some(&RoomToken::member(secret)), &room.parse().unwrap(), now)
        };
        let door = Door::opened(None, None, now);
        let first = code(door, "a", "one").unwrap();
        assert_eq!(normalised_code(&first.to_lowercase().replace('-', " – ")), Some(first.clone()));
        for other in [
            code(door, "b", "one"),
            code(door, "a", "two"),
            code(Door::opened(Some(door), None, now), "a", "one"),
        ] {
            assert_ne!(other.unwrap(), first);
        }
        let an_hour_ago = Time::from_millis(now.as_millis() - 3_600_001);
        let id = node::wire::lineage::LinkId([1; 5]);
        let expired = Validity { id, lineage: Lineage::root(id), until: Minute::from_time(an_hour_ago) };
        for over in [
            Door::closed(Some(door), now),
            Door { changed_at: an_hour_ago, ..door },
            Door::opened(None, Some(expired), now),
        ] {
            assert_eq!(code(over, "a", "one"), None);
        }
    }
}

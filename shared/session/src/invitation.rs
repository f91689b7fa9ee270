//! Invitations: links that permit viewing, reading, contributing or managing, with an optional expiry time.
//!
//! An invitation carries an authentication tag keyed by the room's secret, so a relay can verify it without storing anything.
//! Its holder cannot recover the secret, or change the room, permission, expiry time or [`Lineage`].

use super::identity::{RoomToken, is_same};
use super::lineage::{Lineage, LinkId, Validity};
use super::minute::Minute;
use base::ids::RoomName;
use base::time::Time;
use serde::{Deserialize, Serialize};
use std::cmp::Ordering;
use std::fmt;

/// What a link permits in a room. The variants are in wire order; [`Permission::BY_ACCESS`] sorts them by increasing access.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub enum Permission {
    /// See results and statistics, but nothing from which a text could be reconstructed.
    View,
    /// Everything.
    Manage,
    /// Add texts, run counts, ask questions, and delete one's own additions.
    Contribute,
    /// Read the texts and ask any question, but change nothing.
    Read,
}

const TAG_BYTES: usize = 12;

/// The length of the checksum after the tag, which distinguishes an invitation from a user-chosen secret.
const CHECK_BYTES: usize = 3;

/// The length of the tag and the checksum in base 32.
const SEAL_CHARACTERS: usize = 24;

/// Written as `watch.KEY`, `read.KEY`, `contribute.KEY` or `join.KEY`, or with an expiry time as `watch.20270131T1800Z.KEY`.
/// `KEY` consists of the lineage, the tag and the checksum.
#[derive(Clone, PartialEq, Eq)]
pub struct Invitation {
    permission: Permission,
    /// `None` is valid until it is revoked, or the room's secret changes.
    until: Option<Minute>,
    /// It is empty in the invitations of releases up to 0.5.0.
    lineage: Lineage,
    tag: [u8; TAG_BYTES],
}

/// What a client presents to authenticate. The room's secret itself is never sent.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "EncodedCredential", into = "EncodedCredential")]
pub enum Credential {
    Member(RoomToken),
    Invitation(Invitation),
}

/// An invitation without a lineage has a separate variant, which the relays and nodes of release 0.5.0 understand.
#[derive(Serialize, Deserialize)]
enum EncodedCredential {
    Member(RoomToken),
    Plain(Permission, Option<Minute>, [u8; TAG_BYTES]),
    WithLineage(Permission, Option<Minute>, [u8; TAG_BYTES], Lineage),
}

/// Why a credential was rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Denial {
    Wrong,
    Expired(Minute),
}

impl Permission {
    pub const BY_ACCESS: [Permission; 4] =
        [Permission::View, Permission::Read, Permission::Contribute, Permission::Manage];

    /// Returns the prefix in a link. `join` predates contributors, and grants full access.
    const fn word(self) -> &'static str {
        match self {
            Permission::View => "watch",
            Permission::Read => "read",
            Permission::Contribute => "contribute",
            Permission::Manage => "join",
        }
    }
}

impl Ord for Permission {
    fn cmp(&self, other: &Permission) -> Ordering {
        let place =
            |wanted: &Permission| Permission::BY_ACCESS.iter().position(|permission| permission == wanted);
        place(self).cmp(&place(other))
    }
}

impl PartialOrd for Permission {
    fn partial_cmp(&self, other: &Permission) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Invitation {
    /// Makes an invitation whose `lineage` ends in a new random id. `token` is the room's own token.
    pub fn issue(
        token: &RoomToken,
        room: &RoomName,
        permission: Permission,
        until: Option<Minute>,
        lineage: Lineage,
    ) -> Invitation {
        Invitation { permission, until, lineage, tag: tag(token, room, permission, until, lineage) }
    }

    /// Makes an invitation as releases up to 0.5.0 did, for tests. Users get theirs from [`Invitation::issue`].
    pub fn new(
        token: &RoomToken,
        room: &RoomName,
        permission: Permission,
        until: Option<Minute>,
    ) -> Invitation {
        Invitation::issue(token, room, permission, until, Lineage::default())
    }

    /// An invitation without a lineage gets its id from its tag, so that it can be revoked too.
    pub fn validity(&self) -> Validity {
        let until = self.until;
        if let Some(id) = self.lineage.ids().last() {
            return Validity { id, lineage: self.lineage, until };
        }
        let hash = blake3::derive_key("wordraft 2027 id of an invitation", &self.tag);
        let id = LinkId(std::array::from_fn(|index| hash[index]));
        Validity { id, lineage: Lineage::root(id), until }
    }

    pub fn permission(&self) -> Permission {
        self.permission
    }

    pub fn until(&self) -> Option<Minute> {
        self.until
    }

    pub fn from_text(text: &str) -> Option<Invitation> {
        let (allowed, key) = text.rsplit_once('.')?;
        let (word, until) = match allowed.split_once('.') {
            Some((word, until)) => (word, Some(Minute::from_text(until)?)),
            None => (allowed, None),
        };
        let permission = Permission::BY_ACCESS.into_iter().find(|permission| permission.word() == word)?;

        let (lineage, seal) = key.split_at_checked(key.len().checked_sub(SEAL_CHARACTERS)?)?;
        let lineage = Lineage::from_text(lineage)?;
        let seal: [u8; TAG_BYTES + CHECK_BYTES] = base::digits::from_base32(seal)?;
        let (tag, check) = seal.split_at_checked(TAG_BYTES)?;
        let invitation = Invitation { permission, until, lineage, tag: tag.try_into().ok()? };
        (check == invitation.check()).then_some(invitation)
    }

    fn check(&self) -> [u8; CHECK_BYTES] {
        let text = [terms(self.permission, self.until, self.lineage).as_bytes(), &self.tag].concat();
        let hash = blake3::hash(&text);
        [0, 1, 2].map(|index| hash.as_bytes()[index])
    }
}

fn allowed(permission: Permission, until: Option<Minute>) -> String {
    let end = until.map_or(String::new(), |until| format!(".{until}"));
    format!("{}{end}", permission.word())
}

/// The text that the tag and the checksum protect.
fn terms(permission: Permission, until: Option<Minute>, lineage: Lineage) -> String {
    let allowed = allowed(permission, until);
    if lineage.is_empty() { allowed } else { format!("{allowed}/{lineage}") }
}

fn tag(
    token: &RoomToken,
    room: &RoomName,
    permission: Permission,
    until: Option<Minute>,
    lineage: Lineage,
) -> [u8; TAG_BYTES] {
    let key = blake3::derive_key("wordraft 2026 room token: invitations", token.to_text().as_bytes());
    let hash = blake3::keyed_hash(&key, format!("{room}/{}", terms(permission, until, lineage)).as_bytes());
    let mut tag = [0; TAG_BYTES];
    tag.copy_from_slice(&hash.as_bytes()[..TAG_BYTES]);
    tag
}

/// The form used in links and in `Authorization: Bearer`.
impl fmt::Display for Invitation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let seal = base::digits::base32(&[&self.tag[..], &self.check()].concat());
        write!(f, "{}.{}{seal}", allowed(self.permission, self.until), self.lineage)
    }
}

/// Redacts the tag.
impl fmt::Debug for Invitation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Invitation({})", terms(self.permission, self.until, self.lineage))
    }
}

impl Credential {
    /// Returns the claimed permission, without verifying it.
    pub fn permission(&self) -> Permission {
        match self {
            Credential::Member(_) => Permission::Manage,
            Credential::Invitation(invitation) => invitation.permission,
        }
    }

    /// Returns what ends an invitation, without verifying it. The secret is never revoked, and does not expire.
    pub fn validity(&self) -> Option<Validity> {
        match self {
            Credential::Member(_) => None,
            Credential::Invitation(invitation) => Some(invitation.validity()),
        }
    }

    /// Formats the credential for `Authorization: Bearer`.
    pub fn to_text(&self) -> String {
        match self {
            Credential::Member(token) => token.to_text(),
            Credential::Invitation(invitation) => invitation.to_string(),
        }
    }

    pub fn from_text(text: &str) -> Option<Credential> {
        let invitation = || Invitation::from_text(text).map(Credential::Invitation);
        RoomToken::from_text(text).map(Credential::Member).or_else(invitation)
    }
}

impl From<Credential> for EncodedCredential {
    fn from(credential: Credential) -> EncodedCredential {
        match credential {
            Credential::Member(token) => EncodedCredential::Member(token),
            Credential::Invitation(Invitation { permission, until, lineage, tag }) if lineage.is_empty() => {
                EncodedCredential::Plain(permission, until, tag)
            }
            Credential::Invitation(Invitation { permission, until, lineage, tag }) => {
                EncodedCredential::WithLineage(permission, until, tag, lineage)
            }
        }
    }
}

impl From<EncodedCredential> for Credential {
    fn from(encoded: EncodedCredential) -> Credential {
        match encoded {
            EncodedCredential::Member(token) => Credential::Member(token),
            EncodedCredential::Plain(permission, until, tag) => {
                Credential::Invitation(Invitation { permission, until, lineage: Lineage::default(), tag })
            }
            EncodedCredential::WithLineage(permission, until, tag, lineage) => {
                Credential::Invitation(Invitation { permission, until, lineage, tag })
            }
        }
    }
}

impl RoomToken {
    /// Verifies a credential for this token's room at time `now`, and returns its permission. Only the relays know whether it is
    /// revoked.
    pub fn permission_of(
        &self,
        shown: &Credential,
        room: &RoomName,
        now: Time,
    ) -> Result<Permission, Denial> {
        match shown {
            Credential::Member(token) if self.admits(token) => Ok(Permission::Manage),
            Credential::Member(_) => Err(Denial::Wrong),
            Credential::Invitation(Invitation { permission, until, lineage, tag: theirs }) => {
                let ours = tag(self, room, *permission, *until, *lineage);
                if !is_same(&ours, theirs) {
                    return Err(Denial::Wrong);
                }
                until
                    .filter(|until| until.time() <= now)
                    .map_or(Ok(*permission), |until| Err(Denial::Expired(until)))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: Time = Time::from_millis(1_800_000_000_000);

    fn token() -> RoomToken {
        RoomToken::member("correct horse")
    }

    const PARENT: LinkId = LinkId([1; 5]);
    const CHILD: LinkId = LinkId([2; 5]);

    fn all() -> impl Iterator<Item = Invitation> {
        let derived = Lineage::root(PARENT).child(CHILD).unwrap();
        let mut all = Vec::new();
        for permission in Permission::BY_ACCESS {
            for until in [None, Minute::from_text("20270131T1800Z"), Some(Minute::LAST)] {
                for lineage in [Lineage::default(), Lineage::root(PARENT), Lineage::root(CHILD), derived] {
                    all.push(Invitation::issue(&token(), &RoomName::default(), permission, until, lineage));
                }
            }
        }
        all.into_iter()
    }

    fn permission(invitation: Invitation, room: &str, now: Time) -> Result<Permission, Denial> {
        token().permission_of(&Credential::Invitation(invitation), &room.parse().unwrap(), now)
    }

    #[test]
    fn an_invitation_grants_its_permission_until_it_expires() {
        for invitation in all() {
            let text = invitation.to_string();
            assert_eq!(
                Credential::from_text(&text),
                Some(Credential::Invitation(invitation.clone())),
                "{text}"
            );
            assert!(text.starts_with(invitation.permission.word()));
            assert_eq!(permission(invitation.clone(), "lobby", NOW), Ok(invitation.permission), "{text}");
            let Some(until) = invitation.until else { continue };
            let just_before = Time::from_micros(until.time().as_micros() - 1);
            assert_eq!(permission(invitation.clone(), "lobby", just_before), Ok(invitation.permission));
            assert_eq!(permission(invitation, "lobby", until.time()), Err(Denial::Expired(until)));
        }
    }

    #[test]
    fn nothing_in_it_can_be_changed() {
        for one in all() {
            assert_eq!(permission(one.clone(), "attic", NOW), Err(Denial::Wrong), "another room");
            for other in all().filter(|other| *other != one) {
                let forged = Invitation { tag: one.tag, ..other };
                assert_eq!(permission(forged, "lobby", NOW), Err(Denial::Wrong));
            }
            let other_secret = RoomToken::member("correct horsf");
            let shown = Credential::Invitation(one);
            assert_eq!(other_secret.permission_of(&shown, &RoomName::default(), NOW), Err(Denial::Wrong));
        }
    }

    #[test]
    fn a_credential_survives_its_encoding_and_one_without_a_lineage_keeps_its_released_bytes() {
        for invitation in all() {
            let credential = Credential::Invitation(invitation.clone());
            let bytes = base::codec::encode(0, &credential);
            assert_eq!(base::codec::decode(0, &bytes, bytes.len()), Ok(credential));

            let released = (1_u8, invitation.permission, invitation.until, invitation.tag);
            assert_eq!(bytes == base::codec::encode(0, &released), invitation.lineage.is_empty());
        }
    }

    #[test]
    fn invitations_without_a_lineage_have_different_ids() {
        let released: Vec<Validity> =
            all().filter(|invitation| invitation.lineage.is_empty()).map(|it| it.validity()).collect();
        let ids: std::collections::BTreeSet<LinkId> = released.iter().map(|link| link.id).collect();
        assert_eq!(ids.len(), released.len());
        assert!(released.iter().all(|link| link.lineage == Lineage::root(link.id)));
    }

    #[test]
    fn a_chosen_secret_is_not_taken_for_an_invitation() {
        let whole = Invitation::new(&token(), &RoomName::default(), Permission::View, None).to_string();
        let (_, key) = whole.split_once('.').unwrap();
        let other = if key.starts_with('a') { "b" } else { "a" };
        let mistyped = format!("watch.{other}{}", &key[1..]);
        for secret in [
            "watch",
            "watch.",
            "join.me.at.the.pub",
            "watch.correcthorsebatterystaple",
            "watch.aaaaaaaaaaaaaaaaaaaaaaaa",
            &mistyped,
            &whole[..whole.len() - 1],
            &format!("Watch.{key}"),
            &format!("join.{key}"),
            &format!("watch..{key}"),
            &format!("watch.{PARENT}{key}"),
            &format!("watch.é{key}"),
            key,
        ] {
            assert_eq!(Invitation::from_text(secret), None, "{secret}");
        }
    }
}

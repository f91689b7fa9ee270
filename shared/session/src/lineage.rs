//! The ids by which invitations are revoked.
//!
//! An invitation carries its own id and those of all invitations from which it was derived. A relay therefore stores nothing about
//! the links that it gives out, and revoking one id ends all links that descend from it.

use super::minute::Minute;
use base::digits::{base32, from_base32};
use base::time::Time;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::fmt;

const ID_BYTES: usize = 5;

/// The length of an id in base 32.
const ID_CHARACTERS: usize = 8;

/// The random id of an invitation. It is no secret: the invitation's tag prevents forgery.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct LinkId(pub [u8; ID_BYTES]);

/// The ids of an invitation's ancestors, followed by its own. The secret has the empty lineage.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "Vec<LinkId>", into = "Vec<LinkId>")]
pub struct Lineage([Option<LinkId>; Lineage::IDS_MAX]);

/// The reason why an invitation cannot be the parent of another.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("this link was derived from too many others to give further links")]
pub struct LineageTooLong;

/// The conditions that end an invitation: the revocation of an id in its lineage, or its expiry. They are no credential.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Validity {
    /// The invitation's own id, which is the last of its lineage.
    pub id: LinkId,
    pub lineage: Lineage,
    /// No derived invitation lasts longer.
    pub until: Option<Minute>,
}

impl Lineage {
    /// Each id makes a link eight characters longer, and a link has to fit a QR code.
    pub const IDS_MAX: usize = 8;

    /// Returns the lineage of a new invitation that is derived from this one.
    pub fn child(mut self, id: LinkId) -> Result<Lineage, LineageTooLong> {
        let free = self.0.iter_mut().find(|place| place.is_none()).ok_or(LineageTooLong)?;
        *free = Some(id);
        Ok(self)
    }

    /// Returns the lineage of an invitation that is made from the secret.
    pub fn root(id: LinkId) -> Lineage {
        let mut lineage = Lineage::default();
        lineage.0[0] = Some(id);
        lineage
    }

    pub fn ids(self) -> impl Iterator<Item = LinkId> {
        self.0.into_iter().flatten()
    }

    pub fn contains(self, id: LinkId) -> bool {
        self.0.contains(&Some(id))
    }

    pub fn is_empty(&self) -> bool {
        self.0[0].is_none()
    }

    /// Reads what [`fmt::Display`] writes.
    pub fn from_text(mut text: &str) -> Option<Lineage> {
        let mut lineage = Lineage::default();
        while !text.is_empty() {
            let (id, rest) = text.split_at_checked(ID_CHARACTERS)?;
            lineage = lineage.child(LinkId(from_base32(id)?)).ok()?;
            text = rest;
        }
        Some(lineage)
    }
}

impl Validity {
    /// Returns the time of the expiry, if that has passed.
    pub fn expired(&self, now: Time) -> Option<Minute> {
        self.until.filter(|until| until.time() <= now)
    }
}

impl TryFrom<Vec<LinkId>> for Lineage {
    type Error = LineageTooLong;

    fn try_from(ids: Vec<LinkId>) -> Result<Lineage, LineageTooLong> {
        ids.into_iter().try_fold(Lineage::default(), Lineage::child)
    }
}

impl From<Lineage> for Vec<LinkId> {
    fn from(lineage: Lineage) -> Vec<LinkId> {
        lineage.ids().collect()
    }
}

impl fmt::Display for Lineage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.ids().try_for_each(|id| id.fmt(f))
    }
}

impl fmt::Display for LinkId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&base32(&self.0))
    }
}

/// An id is a string in JSON, so that it can be the key of a map.
impl Serialize for LinkId {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if serializer.is_human_readable() {
            serializer.collect_str(self)
        } else {
            self.0.serialize(serializer)
        }
    }
}

impl<'de> Deserialize<'de> for LinkId {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<LinkId, D::Error> {
        if !deserializer.is_human_readable() {
            return Deserialize::deserialize(deserializer).map(LinkId);
        }
        let text = String::deserialize(deserializer)?;
        from_base32(&text).map(LinkId).ok_or_else(|| serde::de::Error::custom("the id of a link is invalid"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lineage_has_a_limit_in_every_form() {
        let id = LinkId([7; 5]);
        let longest = Lineage::try_from(vec![id; Lineage::IDS_MAX]).unwrap();
        assert_eq!(Lineage::from_text(&longest.to_string()), Some(longest));

        assert_eq!(longest.child(id), Err(LineageTooLong));
        assert_eq!(Lineage::try_from(vec![id; Lineage::IDS_MAX + 1]), Err(LineageTooLong));
        assert_eq!(Lineage::from_text(&format!("{longest}{id}")), None);
    }
}

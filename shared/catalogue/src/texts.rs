//! What the catalogue needs from the state machine, which keeps the texts' names, blocks and values.

use crate::Values;
use base::codec;
use base::ids::{DocumentId, Hash, NodeId};
use base::paths::last_part;
use base::time::Time;
use serde::{Deserialize, Serialize};

/// A stored text.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct Text<'a> {
    pub id: DocumentId,
    pub name: &'a str,
    /// Equal texts have equal digests.
    pub content: Hash,
    pub bytes: u64,
    /// The number of its words between spaces, if that was recorded. The digests in commits do not cover it.
    #[serde(skip)]
    pub words: Option<u64>,
    pub added_at: Time,
    pub is_temporary: bool,
    /// Who added it, if the cluster recorded that.
    pub by: Option<Person<'a>>,
    pub values: &'a Values,
}

/// A member or an HTTP client.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct Person<'a> {
    pub id: NodeId,
    pub name: &'a str,
}

/// Finds texts without going over all. Different names can share a key, so whoever uses one compares the texts afterwards.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct IndexKey(u64);

impl IndexKey {
    pub(crate) fn of_name(name: &str) -> IndexKey {
        IndexKey(digest(&name))
    }

    /// Copies may differ in their leading folders.
    pub(crate) fn of_copy(name: &str, content: Hash) -> IndexKey {
        IndexKey(digest(&(last_part(name), content)))
    }

    /// All keys under which a text must be found.
    pub fn all(name: &str, content: Hash) -> [IndexKey; 2] {
        [IndexKey::of_name(name), IndexKey::of_copy(name, content)]
    }
}

pub(crate) fn digest(value: &impl Serialize) -> u64 {
    let hash = Hash::of(&codec::encode(0, value));
    u64::from_le_bytes(std::array::from_fn(|at| hash.as_bytes()[at]))
}

pub trait Texts {
    /// It may be in the trash.
    fn text(&self, id: DocumentId) -> Option<Text<'_>>;

    /// Up to `limit` texts outside the trash that have this key, in the order of their ids.
    fn indexed(&self, key: IndexKey, limit: usize) -> Vec<DocumentId>;

    /// Up to `limit` texts outside the trash, in the order of their ids.
    fn ids_after(&self, after: Option<DocumentId>, limit: usize) -> Vec<DocumentId>;

    /// How other texts spell this field's name, which is not case-sensitive.
    fn spelling(&self, field: &str) -> Option<&str>;

    /// Whether a running count reads the text.
    fn is_in_use(&self, id: DocumentId) -> bool;
}

/// None of these can fail, because a commit is checked first.
pub trait TextsMut: Texts {
    fn set_values(&mut self, id: DocumentId, values: Values);

    fn rename(&mut self, id: DocumentId, name: &str);

    /// Says that the [identity](crate::Catalogue::identity) of a text may have changed.
    fn touch(&mut self, id: DocumentId);

    /// Makes a text look deleted to everything but the catalogue and the blocks.
    fn hide(&mut self, id: DocumentId);

    fn show(&mut self, id: DocumentId);

    /// Deletes a hidden text for good.
    fn erase(&mut self, id: DocumentId);
}

//! Fields, and which of them pass from one version of a text to the next.

use crate::FIELDS_MAX;
use crate::texts::digest;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The values of a text's fields, by name.
pub type Values = BTreeMap<String, String>;

pub type Fields = BTreeMap<String, Field>;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Field {
    pub value: String,
    pub origin: Origin,
}

impl Field {
    /// Whether a person has removed a value that was read.
    pub fn is_cleared(&self) -> bool {
        self.value.is_empty() && matches!(self.origin, Origin::Corrected(_))
    }

    /// Whether it has this value, or had it before a person's correction.
    pub(crate) fn is_or_was(&self, value: &str) -> bool {
        self.value == value || self.origin == Origin::Corrected(digest(&value))
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Origin {
    /// From a file's name or folder, or from the options of its project. Reading the file again gives it again.
    Read,
    /// A person has set it.
    Typed,
    /// An earlier release has stored it, or it comes from a room's download.
    Unknown,
    /// A person has set or cleared it in place of a read value with this digest. That holds until another value is read.
    Corrected(u64),
}

impl Origin {
    /// Gives all these values this origin.
    pub fn of(self, values: Values) -> Fields {
        let mut fields = Fields::new();
        for (name, value) in values {
            fields.insert(name, Field { value, origin: self });
        }
        fields
    }
}

pub(crate) fn is_same_name(one: &str, other: &str) -> bool {
    one == other || one.to_lowercase() == other.to_lowercase()
}

pub(crate) fn named<'a, V>(fields: &'a BTreeMap<String, V>, name: &str) -> Option<&'a V> {
    fields.iter().find(|(known, _)| is_same_name(known, name)).map(|(_, value)| value)
}

/// Whether a field has different values in the two.
pub(crate) fn contradict(one: &Fields, other: &Fields) -> bool {
    let differs = |(name, field): (&String, &Field)| {
        !field.value.is_empty() && named(other, name).is_some_and(|theirs| theirs.value != field.value)
    };
    one.iter().any(differs)
}

/// What a new version keeps of the fields that nobody is known to have typed.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Inheritance {
    /// Whether those that were read still hold.
    pub keeps_read: bool,
    /// Whether a value of unknown origin that differs from a newly read one must be a person's correction.
    pub unknown_is_correction: bool,
}

/// The fields of a new version.
#[derive(Debug, Default)]
pub(crate) struct Inherited {
    pub fields: Fields,
    /// The names of those that were passed on although their origin is unknown.
    pub guessed: Vec<String>,
    /// The names of those for which it had no space, or which may not be its own.
    pub left_behind: Vec<String>,
}

impl Inherited {
    /// Leaves all `earlier` fields behind.
    pub fn nothing(own: &Fields, earlier: &Fields) -> Inherited {
        let mut fields = own.clone();
        fields.retain(|_, field| !field.value.is_empty());
        let lost = earlier.iter().filter(|(name, field)| !field.is_cleared() && named(own, name).is_none());
        Inherited { fields, guessed: Vec::new(), left_behind: lost.map(|(name, _)| name.clone()).collect() }
    }

    fn values(&self) -> usize {
        self.fields.values().filter(|field| !field.value.is_empty()).count()
    }
}

impl Inheritance {
    /// Whether an `earlier` value is a person's, and the `new` one is no later statement.
    fn prevails(self, earlier: &Field, new: &Field) -> bool {
        match earlier.origin {
            _ if matches!(new.origin, Origin::Typed | Origin::Corrected(_)) => false,
            Origin::Typed => true,
            Origin::Corrected(read) => new.origin != Origin::Read || digest(&new.value) == read,
            Origin::Unknown => self.unknown_is_correction,
            Origin::Read => false,
        }
    }

    /// An empty value among the `own` fields of the new version removes the field.
    pub fn apply(self, own: &Fields, earlier: &Fields) -> Inherited {
        let mut heir = Inherited { fields: own.clone(), ..Inherited::default() };
        for (name, field) in earlier {
            if let Some((_, new)) = heir.fields.iter_mut().find(|(known, _)| is_same_name(known, name)) {
                if self.prevails(field, new) {
                    new.clone_from(field);
                }
            } else if field.origin == Origin::Read && !self.keeps_read {
                continue;
            } else if !field.value.is_empty() && heir.values() >= FIELDS_MAX {
                heir.left_behind.push(name.clone());
            } else {
                if field.origin == Origin::Unknown {
                    heir.guessed.push(name.clone());
                }
                heir.fields.insert(name.clone(), field.clone());
            }
        }

        heir.fields.retain(|_, field| !field.value.is_empty() || field.is_cleared());
        heir
    }
}

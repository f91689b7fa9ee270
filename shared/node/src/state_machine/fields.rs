//! User-defined metadata of texts, such as author or year.

use super::sums::{Fingerprint, Sums};
use crate::steps::Map;
use base::ids::DocumentId;
use base::limits::DOCUMENT_NAME_BYTES_MAX;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use words::lowercase_of;

/// The maximum number of fields per text.
pub const FIELDS_MAX: usize = catalogue::FIELDS_MAX;
pub const FIELD_NAME_BYTES_MAX: usize = base::limits::FIELD_NAME_BYTES_MAX;
pub const FIELD_VALUE_BYTES_MAX: usize = base::limits::FIELD_VALUE_BYTES_MAX;

/// One text's fields, by name.
pub type TextFields = BTreeMap<String, String>;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Fields {
    texts: Map<DocumentId, TextFields>,
}

impl Fields {
    pub fn all(&self) -> &Map<DocumentId, TextFields> {
        &self.texts
    }

    pub fn of(&self, text: DocumentId) -> TextFields {
        self.texts.get(&text).cloned().unwrap_or_default()
    }

    /// A text's fields after these changes. An empty value removes a field.
    pub(super) fn with_changes(&self, id: DocumentId, changes: &TextFields) -> TextFields {
        let mut fields = self.of(id);
        merge_fields(&mut fields, changes);
        fields.retain(|_, value| !value.is_empty());
        fields
    }

    /// Returns the former ones.
    pub(super) fn replace(&mut self, id: DocumentId, fields: TextFields, sums: &mut Sums) -> TextFields {
        let former = self.texts.remove(&id);
        if let Some(former) = &former {
            sums.remove(Fingerprint::of("fields", &id, former));
        }
        if !fields.is_empty() {
            sums.add(Fingerprint::of("fields", &id, &fields));
            self.texts.insert(id, fields);
        }
        former.unwrap_or_default()
    }

    pub(super) fn restore(&self, sums: &mut Sums) {
        self.texts.iter().for_each(|(id, fields)| sums.add(Fingerprint::of("fields", id, fields)));
    }
}

pub(super) fn merge_fields(fields: &mut TextFields, changes: &TextFields) {
    fields.retain(|known, _| !changes.keys().any(|name| is_same(name, known)));
    fields.extend(changes.clone());
}

/// Field names are case-insensitive.
fn is_same(one: &str, other: &str) -> bool {
    one.chars().map(lowercase_of).eq(other.chars().map(lowercase_of))
}

/// Validates a text's new name. The error is a message for the user.
pub(crate) fn check_name(name: &str) -> Result<(), String> {
    if name.trim().is_empty() {
        Err("a text's name cannot be empty: enter a name".to_owned())
    } else if name.len() > DOCUMENT_NAME_BYTES_MAX {
        Err(format!("a text's name has at most {DOCUMENT_NAME_BYTES_MAX} bytes: shorten it"))
    } else if name.chars().any(char::is_control) {
        Err("a text's name cannot contain control characters: write one line of text".to_owned())
    } else {
        Ok(())
    }
}

/// Validates names and values. The error is a message for the user.
pub fn check_fields(fields: &TextFields) -> Result<(), String> {
    if fields.len() > FIELDS_MAX {
        return Err(format!("a text has at most {FIELDS_MAX} fields: leave some out"));
    }
    for (name, value) in fields {
        if name.trim().is_empty() || name.trim() != name || name.chars().any(char::is_control) {
            return Err(format!(
                "\"{}\" cannot be the name of a field: write one line of text, without spaces around it",
                name.escape_debug()
            ));
        }
        if name.len() > FIELD_NAME_BYTES_MAX || value.len() > FIELD_VALUE_BYTES_MAX {
            return Err(format!(
                "the name of a field has at most {FIELD_NAME_BYTES_MAX} bytes and its value {FIELD_VALUE_BYTES_MAX}: shorten \"{}\"",
                name.escape_debug()
            ));
        }
        if value.chars().any(char::is_control) {
            return Err(format!(
                "the value of \"{name}\" has control characters in it: write one line of text"
            ));
        }
    }
    Ok(())
}

//! Uploads a file together with its fields and its source.

use super::{Client, Transport, Upload};
use crate::{AddedFile, Error, Replace};
use std::collections::BTreeMap;

type TextFields = BTreeMap<String, String>;

/// What a client knows of a file.
pub struct Details {
    pub replace: Option<Replace>,
    /// Whether it counts beside the stored texts of which it may be a version. Otherwise the relay refuses it.
    pub keep_both: bool,
    /// The digest of its absolute path.
    pub source: Option<String>,
    /// Its size, if that is known.
    pub bytes: Option<u64>,
    /// Those that a person has given.
    pub fields: TextFields,
    /// Those that follow from its path.
    pub path_fields: TextFields,
    /// The pattern that takes fields from the names of the texts in an archive.
    pub name_fields: Option<String>,
}

impl<T: Transport> Client<T> {
    /// Stores a file's texts with their fields, and replaces their other versions, in one request.
    pub async fn store(&self, mut file: Upload<'_>, details: &Details) -> Result<AddedFile, Error> {
        file.parameters.extend(details.parameters());
        self.upload(file).await
    }
}

impl Details {
    fn parameters(&self) -> Vec<(&'static str, String)> {
        let json = |fields: &TextFields| serde_json::to_string(fields).expect("it has only strings");
        let mut parameters = vec![("path_fields", json(&self.path_fields))];
        if self.keep_both {
            parameters.push(("keep_both", true.to_string()));
        }
        if !self.fields.is_empty() {
            parameters.push(("fields", json(&self.fields)));
        }
        parameters.extend(self.replace.map(|replace| ("replace", replace.as_str().to_owned())));
        parameters.extend(self.bytes.map(|bytes| ("bytes", bytes.to_string())));
        parameters.extend(self.source.clone().map(|source| ("source", source)));
        parameters.extend(self.name_fields.clone().map(|pattern| ("name_fields", pattern)));
        parameters
    }
}

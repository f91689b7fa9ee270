//! What an HTTP request says of a file. Only a server reads fields from paths.

use super::upload::About;
use catalogue::{Fields, Placement, Rights, Upload};
use local::NamePattern;
use node::state_machine::{Retention, TextFields};
use uploads::{Extracted, Part, Placing, tidy};

/// A file, and how it is stored.
pub struct NewFile {
    pub name: String,
    pub retention: Retention,
    pub placing: Placing,
    /// The fields that the client has read from the file's path. `None` if it reads none, from the names in an archive either.
    pub path_fields: Option<TextFields>,
    pub name_fields: Option<NamePattern>,
    /// The file's size, if the client has stated it.
    pub bytes: Option<u64>,
}

impl NewFile {
    /// Describes a file of which neither the path nor the size is known.
    pub fn new(name: String, retention: Retention, placing: Placing) -> NewFile {
        NewFile { name, retention, placing, path_fields: None, name_fields: None, bytes: None }
    }

    /// Adds what the request says of one of the file's texts.
    pub(super) fn complete(&self, part: Part) -> Part {
        // The size of an archive says little about one of its texts.
        let bytes = self.bytes.filter(|_| !part.is_inner());
        Part { bytes, path_fields: self.path_fields_of(&part), ..part }
    }

    fn path_fields_of(&self, part: &Part) -> TextFields {
        let mut fields = self.path_fields.clone().unwrap_or_default();
        if part.is_inner() && self.path_fields.is_some() {
            fields.extend(texts::partition_fields(&part.name));
        }

        // The pattern is meant for the names inside an archive, not for its own.
        if let Some(pattern) = self.name_fields.as_ref().filter(|_| part.is_inner()) {
            fields.retain(|name, _| pattern.names().all(|other| other != name));
            fields.extend(pattern.fields(&part.name).unwrap_or_default());
        }
        tidy(fields)
    }

    /// While a text is being read, it is described only by its size and by whose it is.
    pub(super) fn about_unread(&self, part: &Part) -> About {
        let upload = Upload { bytes: part.bytes, ..Upload::new(Placement::ALONE, Fields::new()) };
        About { origin: None, details: self.details(upload) }
    }

    /// `read` is `None` if the text's bytes are stored unchanged.
    pub(super) fn about(&self, part: &Part, read: Option<&Extracted>) -> About {
        let origin = read.map(|read| read.origin.clone());
        About { origin, details: self.details(self.placing.upload(part, read)) }
    }

    /// Temporary texts replace nothing, and make no way for themselves.
    fn details(&self, upload: Upload) -> Option<(Upload, Rights)> {
        let is_needed = self.retention == Retention::Keep
            || !upload.fields.is_empty()
            || upload.labels.is_some()
            || upload.table.is_some()
            || upload.word_list.is_some();
        is_needed.then_some((upload, self.placing.rights))
    }
}

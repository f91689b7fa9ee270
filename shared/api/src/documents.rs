//! The JSON types for stored texts.

use base::ids::DocumentId;
use base::time::Time;
use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::Value;
use std::collections::BTreeMap;
use words::CountReport;

type TextFields = BTreeMap<String, String>;

/// In a selection, this name stands for the label of the table from which a text or a row was read.
pub use questions::selection::TABLE_CONDITION;

/// A stored text. Times are in microseconds since the Unix epoch.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct DocumentView {
    /// The text's id.
    pub id: DocumentId,
    /// The name given at upload. Names need not be unique.
    pub name: String,
    /// The size of the stored text, which may differ from that of its source file.
    pub bytes: u64,
    /// The number of blocks that the text is split into, for storage and counting.
    pub chunks: u64,
    /// When the text was added.
    pub added_at: Time,
    /// The name of the member that added it, at that time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub added_by: Option<String>,
    /// When the text expires, or `null` if it is stored permanently.
    pub expires_at: Option<Time>,
    /// The type of the source file, such as `Word document`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kind: Option<String>,
    /// The source encoding, for plain text that is not ASCII.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub encoding: Option<String>,
    /// Whether the encoding was guessed from the content.
    #[serde(default, skip_serializing_if = "is_false")]
    pub encoding_guessed: bool,
    /// User-defined fields, such as `"author": "Jane Austen"`.
    #[cfg_attr(feature = "schema", schema(value_type = BTreeMap<String, String>))]
    #[serde(default)]
    pub fields: TextFields,
    /// Present if some chunks are not on any connected member.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub incomplete: Option<MissingChunks>,
    /// The name of the list, if this is a list of lemmas or frequencies.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub word_list: Option<String>,
    /// The table and the column that it was read from.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub table: Option<String>,
    /// The id of the current version, if this is an earlier one. Questions leave it out, unless they name its id.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replaced_by: Option<DocumentId>,
    /// Present if this is a table that stands for its rows: the number of those that count. Its id selects, describes or deletes them all.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rows: Option<u64>,
}

/// A request to make texts the current versions of their sources.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct CurrentVersions {
    /// The ids of new texts, or of earlier versions to restore. Name all rows of a new table, since it is replaced as a whole.
    pub documents: Vec<DocumentId>,
}

/// The other versions of texts that were made current.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct OtherVersions {
    /// Those that no longer count.
    pub replaced: Vec<DocumentId>,
    /// Those that still count: they may have another source, or this link may not change them.
    pub kept: Vec<DocumentId>,
    /// The number of rows that a new version of their table has replaced. They are not listed.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub replaced_rows: usize,
    /// The number of its rows that still count beside a new one of the same name.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub kept_rows: usize,
}

/// The parts of a text that are unavailable.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct MissingChunks {
    /// The number of chunks that no connected member has.
    pub missing: u32,
    /// How many of the missing chunks are permanently lost.
    pub lost: u32,
    /// The names of some offline members that have the remaining chunks.
    pub members: Vec<String>,
}

/// A request to rename a text.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct Renaming {
    /// The new name: one line of at most 1,024 bytes.
    pub name: String,
}

/// A request to set fields of texts.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct Description {
    /// The texts to update, each with its fields.
    pub texts: Vec<DescribedText>,
}

/// A text, and the fields to set on it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct DescribedText {
    /// The text's name or id.
    pub text: String,
    /// The fields to set; all others are kept. An empty value removes a field.
    #[cfg_attr(feature = "schema", schema(value_type = BTreeMap<String, String>))]
    #[serde(deserialize_with = "as_written")]
    pub fields: TextFields,
}

/// Reads fields from a JSON object.
pub fn parse_fields(json: &str) -> Result<TextFields, serde_json::Error> {
    as_written(serde_json::from_str::<Value>(json)?)
}

/// Also accepts numbers, such as years, and `null` for an empty value.
fn as_written<'de, D: Deserializer<'de>>(fields: D) -> Result<TextFields, D::Error> {
    let written = |(name, value): (String, Value)| match value {
        Value::String(text) => Ok((name, text)),
        Value::Number(number) => Ok((name, number.to_string())),
        Value::Null => Ok((name, String::new())),
        _ => Err(D::Error::custom(format!("the value of \"{name}\" must be a string or a number"))),
    };
    BTreeMap::<String, Value>::deserialize(fields)?.into_iter().map(written).collect()
}

/// The response to setting fields.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct Described {
    /// The number of texts updated.
    pub described: usize,
}

/// A request to delete texts.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct Deletion {
    /// Selections: ids, names, or conditions such as `year<1815`. `*` selects all texts.
    pub documents: Vec<String>,
    /// Keep the results of the jobs that counted them. They still show their words.
    #[serde(default)]
    pub keep_results: bool,
}

/// The response to a deletion.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct Deleted {
    /// The texts and rows, with their earlier versions. A whole table stands for its rows.
    pub removed: Vec<DocumentId>,
    /// The number of deleted texts and rows.
    pub texts: u64,
    /// What the conditions have left out.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

/// The texts of a room.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct DocumentList {
    /// The stored texts.
    pub documents: Vec<DocumentView>,
    /// With `offset` or `limit`: the number of entries on all pages.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub total: Option<u64>,
    /// What `copies=false` has left out.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

/// A document that was just stored.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct AddedDocument {
    #[serde(flatten)]
    pub document: DocumentView,
    /// Warnings about content that is missing or may be wrong.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<String>,
    /// Whether the room had this text already, and has kept that one. Only with `replace`.
    #[serde(default, skip_serializing_if = "is_false")]
    pub unchanged: bool,
}

/// The response to an upload: the file's text, or the first of several.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct AddedFile {
    #[serde(flatten)]
    pub first: AddedDocument,
    /// All texts and tables of an archive. A table stands for its rows.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub documents: Vec<AddedDocument>,
    /// Files in an archive that cannot be read.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub refused: Vec<RefusedFile>,
    /// What became of the texts' other versions. Only with `replace`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub versions: Option<OtherVersions>,
    /// The number of texts that the upload has moved to the trash. Only in a project.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub trashed: usize,
}

/// Which stored texts an upload takes the place of.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum Replace {
    /// That with its `source`, or else the one of which it may be a version, or else the one with its name.
    Name,
    /// Only that with its `source`, and not if its fields contradict the given ones.
    File,
    /// Those of the same file of the room's project.
    Project,
}

impl Replace {
    pub fn as_str(self) -> &'static str {
        match self {
            Replace::Name => "name",
            Replace::File => "file",
            Replace::Project => "project",
        }
    }
}

/// A stored text or table of which an upload may be a version.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct Candidate {
    /// Its id.
    pub id: DocumentId,
    /// Its name.
    pub name: String,
    /// The name of the uploaded text, which may be one of several in an archive.
    pub upload: String,
    /// Whether `replace=name` would replace it.
    pub can_replace: bool,
}

/// A file in an archive that cannot be read.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct RefusedFile {
    /// The file's name.
    pub name: String,
    /// Why it cannot be read.
    pub message: String,
    /// How to fix the problem.
    pub hint: String,
}

/// The response to uploading and counting a file in one request.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct CountedFile {
    #[serde(flatten)]
    pub report: CountReport,
    /// Files in an archive that cannot be read, and are not counted.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub refused: Vec<RefusedFile>,
}

fn is_false(flag: &bool) -> bool {
    !flag
}

fn is_zero(number: &usize) -> bool {
    *number == 0
}

impl OtherVersions {
    /// The versions of single texts.
    pub fn of_texts(replaced: Vec<DocumentId>, kept: Vec<DocumentId>) -> OtherVersions {
        OtherVersions { replaced, kept, ..OtherVersions::default() }
    }

    pub fn append(&mut self, mut other: OtherVersions) {
        self.replaced_rows += other.replaced_rows;
        self.kept_rows += other.kept_rows;
        self.replaced.append(&mut other.replaced);
        self.kept.append(&mut other.kept);
    }
}

/// What to tell people about the fields of an earlier version: those that were passed on by a guess, and those that were not.
pub fn notes_on_fields(guessed: &[String], left_behind: &[String]) -> Vec<String> {
    let mut notes = Vec::new();
    if !guessed.is_empty() {
        notes.push(format!(
            "it has these fields from its earlier version; check that they still hold: {}",
            guessed.join(", ")
        ));
    }
    if !left_behind.is_empty() {
        notes.push(format!("these fields were not passed on to it: {}", left_behind.join(", ")));
    }
    notes
}

impl AddedFile {
    pub fn into_documents(self) -> Vec<AddedDocument> {
        if self.documents.is_empty() { vec![self.first] } else { self.documents }
    }
}

/// The progress of an upload
#[derive(Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct Received {
    /// Bytes received so far. The next part may start at this offset or earlier
    pub received: u64,
}

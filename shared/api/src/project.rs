//! The JSON types with which a program keeps a room equal to a folder.

use base::ids::{DocumentId, Hash};
use serde::{Deserialize, Serialize};

/// What a room knows of its folder.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct ProjectView {
    /// `null` if the room follows none.
    pub folder: Option<FolderView>,
    /// A page of the files that have texts in the room or in its trash, sorted by path.
    pub files: Vec<FileView>,
    /// Leads to the next page, if there is one.
    pub cursor: Option<String>,
}

/// The folder that a room follows.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct FolderView {
    /// A digest of its absolute path.
    #[cfg_attr(feature = "schema", schema(value_type = String, pattern = "^[0-9a-f]{64}$"))]
    pub path: Hash,
    /// A digest of its computer's name.
    #[cfg_attr(feature = "schema", schema(value_type = String, pattern = "^[0-9a-f]{64}$"))]
    pub computer: Hash,
    /// How its files are read, as on the command line.
    pub options: Vec<String>,
}

/// A file of a project.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct FileView {
    /// The name under which it was uploaded.
    pub path: String,
    /// The digest of its bytes. `null` if an earlier release has stored it.
    #[cfg_attr(feature = "schema", schema(value_type = Option<String>))]
    pub digest: Option<Hash>,
    /// The digest of the options with which it was read.
    #[cfg_attr(feature = "schema", schema(value_type = Option<String>))]
    pub options: Option<Hash>,
    /// Whether the room has all its texts. Otherwise it must be uploaded again.
    pub complete: bool,
    /// Whether its texts are in the trash.
    pub missing: bool,
}

/// What has happened to a project's folder. The parts are applied in this order.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ProjectChange {
    /// Makes the room follow this folder.
    pub folder: Option<FolderView>,
    /// Files that have new paths. They move at once, so two can swap their names.
    #[serde(default)]
    pub moved: Vec<MovedFile>,
    /// The paths of files that are gone. Their texts go to the trash.
    #[serde(default)]
    pub missing: Vec<String>,
    /// The paths of files that are back.
    #[serde(default)]
    pub returned: Vec<String>,
    /// Files whose texts the room has already.
    #[serde(default)]
    pub adopted: Vec<AdoptedFile>,
}

/// A file that was renamed.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct MovedFile {
    /// Its former path.
    pub from: String,
    /// Its new path.
    pub to: String,
    /// The digest that the room lists for it. With it, a request can safely be repeated.
    #[serde(default)]
    #[cfg_attr(feature = "schema", schema(value_type = Option<String>))]
    pub digest: Option<Hash>,
}

/// A file with its stored texts.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct AdoptedFile {
    /// Its path.
    pub path: String,
    /// The digest of its bytes.
    #[cfg_attr(feature = "schema", schema(value_type = String, pattern = "^[0-9a-f]{64}$"))]
    pub digest: Hash,
    /// The digest of the options with which it was read.
    #[cfg_attr(feature = "schema", schema(value_type = String, pattern = "^[0-9a-f]{64}$"))]
    pub options: Hash,
    /// All its texts.
    pub documents: Vec<DocumentId>,
}

/// The response to a change of a project.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct ProjectChanged {
    /// The number of texts that were moved to the trash.
    pub trashed: usize,
}

/// What a project cannot decide by itself.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct DoubtList {
    /// The number of all open doubts. The others are listed once these have been answered.
    pub total: usize,
    /// Some of the open doubts.
    pub doubts: Vec<DoubtView>,
}

/// A question of a project, to be answered with yes or no.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct DoubtView {
    /// The id by which it is answered.
    pub id: DocumentId,
    /// What it is about.
    pub kind: DoubtReason,
    /// The question, in sentences for people.
    pub question: String,
    /// The name of the missing text, or of the table that does not count yet.
    pub name: String,
    /// The new files that may continue the missing one, the likeliest first, or the table that would be replaced.
    pub candidates: Vec<DoubtCandidate>,
}

/// What a project asks about.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum DoubtReason {
    /// Is a new file the next version of a missing one, which has typed fields?
    MissingFile,
    /// Does a new table replace the one that has many of its rows? Otherwise both count.
    SecondExport,
    /// Should all rows of a deleted table count again, now that its file has changed?
    DeletedTable,
}

/// A stored text or table that a doubt is about.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct DoubtCandidate {
    /// The id of the text or table.
    pub id: DocumentId,
    /// The name of the text or table.
    pub name: String,
}

/// The answer to a doubt.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct DoubtAnswer {
    /// The id of the doubt.
    pub id: DocumentId,
    /// Whether the answer to its question is yes.
    pub yes: bool,
    /// The new version of a missing file. It may be any text of the project, and is needed unless there is one candidate.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub successor: Option<DocumentId>,
}

/// The response to an answer.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct DoubtAnswered {
    /// The number of doubts that were settled.
    pub answered: usize,
    /// Which typed fields could not be passed on.
    pub notes: Vec<String>,
}

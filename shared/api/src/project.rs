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

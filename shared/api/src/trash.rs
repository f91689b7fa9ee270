//! The JSON types for the trash, which has the texts that the program has removed by itself.

use base::ids::DocumentId;
use base::time::Time;
use serde::{Deserialize, Serialize};

/// A page of the trash.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct TrashList {
    /// The number of days after which a text is erased.
    pub days: u16,
    /// The number of texts on all pages.
    pub total: usize,
    /// The latest comes first.
    pub texts: Vec<TrashedView>,
    /// Leads to the next page, if there is one.
    pub cursor: Option<String>,
}

/// A text in the trash.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct TrashedView {
    /// Its id, which it keeps if it is restored.
    pub id: DocumentId,
    /// Its name.
    pub name: String,
    /// Its size.
    pub bytes: u64,
    /// When it was added to the room.
    pub added_at: Time,
    /// When it was moved to the trash.
    pub removed_at: Time,
    /// Why it was.
    pub reason: TrashReason,
    /// Whether it has a later version.
    pub earlier_version: bool,
}

/// Why a text is in the trash.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum TrashReason {
    /// Its file is no longer in the project's folder.
    FileMissing,
    /// Its archive or table no longer has it.
    LeftFile,
    /// Another file was renamed to its file's name.
    Overwritten,
    /// Its file has more than five later versions.
    OldVersion,
}

impl TrashReason {
    /// For people.
    pub fn as_str(self) -> &'static str {
        match self {
            TrashReason::FileMissing => "its file is gone",
            TrashReason::LeftFile => "its file no longer has it",
            TrashReason::Overwritten => "its file was overwritten",
            TrashReason::OldVersion => "it is an old version",
        }
    }
}

/// A request to change the trash.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct TrashChange {
    /// Texts that are to count again, with their fields and versions.
    #[serde(default)]
    pub restore: Vec<DocumentId>,
    /// Texts to erase for good.
    #[serde(default)]
    pub erase: Vec<DocumentId>,
    /// After how many days texts are erased from now on. With 0, the room has no trash.
    #[cfg_attr(feature = "schema", schema(maximum = 3650))]
    pub days: Option<u16>,
}

/// The response to a change of the trash.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct TrashChanged {
    /// The texts that are back, with their versions.
    pub restored: Vec<DocumentId>,
    /// The texts that were erased.
    pub erased: Vec<DocumentId>,
}

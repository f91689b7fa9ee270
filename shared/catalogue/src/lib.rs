//! What a room's texts are: their sources, versions and copies, the origins of their fields, rounds of hand-ins, and the trash.
//! See `docs/decisions/0017-sources-and-versions.md`.
//!
//! A change takes three steps:
//!
//! 1. A client asks for an [`Edit`], or describes an [`Upload`].
//! 2. Its node's [`Planner`] turns that into one [`Commit`] and a [`Report`].
//! 3. Every member applies the commit, unless something that the planner has read has changed since. The node then plans again.
//!
//! The planner, with the rules of [`identity`], may change with any release, whereas applying a commit is part of the log's format.
//!
//! Readers get the result as the [`Identity`] of each text.
//!
//! The crate knows nothing of blocks, jobs or Raft. The state machine keeps the texts themselves, and lends them as [`Texts`].

mod commit;
mod copies;
pub mod doubts;
mod edit;
mod fields;
pub mod identity;
pub mod migrate;
mod plan;
pub mod project;
mod query;
mod records;
mod relations;
mod state;
mod table;
mod tables;
#[cfg(test)]
mod tests;
mod texts;
mod withdrawal;

pub use commit::{Commit, Step};
pub use edit::{
    Container, DownloadedHandIn, Edit, Fate, Move, Placement, Refusal, Report, Rights, Upload,
    file_in_download,
};
pub use fields::{Field, Fields, Origin, Values};
pub use plan::{Plan, Planner};
pub use query::{Answer, HandIn, Query, TrashPage, TrashedText};
pub use records::{
    Entry, File, Folder, Member, Place, Pupil, Reading, Round, RoundKey, RoundState, Source, SourceId, Why,
};
pub use relations::{CopySet, HandedIn, Identity, Relations, TableOrigin};
pub use state::{Catalogue, Settings};
pub use table::Table;
pub use tables::{Home, Resemblance, StoredTable, TableVersion};
pub use texts::{IndexKey, Person, Text, Texts, TextsMut};

/// The field that has the name of a hand-in's round.
pub const ROUND: &str = "round";
/// The field that tells the essays of one name apart.
pub const AUTHOR: &str = "author";

/// The name under which a project adds its texts.
pub const FOLDER: &str = "the project's folder";

/// The fields of one text.
pub const FIELDS_MAX: usize = 256;

/// The rounds of one room.
pub const ROUNDS_MAX: u32 = 200;

/// The characters in the name that a person gives a round.
pub const ROUND_NAME_MAX: usize = 60;

/// How long a new room keeps its trash.
pub const TRASH_DAYS_DEFAULT: u16 = 30;
pub const TRASH_DAYS_MAX: u16 = 3650;

/// The earlier versions of a project's file. Programs that save every few seconds would otherwise fill the room.
pub const EARLIER_VERSIONS_MAX: usize = 5;

/// The texts or files in one edit, in one answer, or in one step of a conversion or an expiry. It keeps commands small and quick.
pub const BATCH_MAX: usize = 256;

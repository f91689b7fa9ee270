//! How a text is related to others, apart from its versions. The order of fields is part of the snapshot format.

use crate::records::{Member, Place, SourceId};
use crate::{Catalogue, TextsMut};
use base::ids::DocumentId;
use rows::labels::Label;
use rows::{CopiedRows, RowSet};
use serde::{Deserialize, Serialize};

/// Most texts have none of this, and no record.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Relations {
    pub copies: Option<CopySet>,
    pub table: Option<TableOrigin>,
    /// The rows of this table that are copies of rows in other tables.
    pub copied_rows: Vec<CopiedRows>,
    /// Whether an earlier release has stored it, and it has yet to be [compared](crate::migrate::Comparison) with the room's tables.
    pub is_uncompared: bool,
    /// The rows of this table that large deletions have taken, and that its blocks still have. Each set has the stamp of an edit.
    pub deleted_rows: Vec<(u64, RowSet)>,
    /// The members of a project's file that contain it. It stays in the room while one of them cannot be read.
    pub members: Vec<Member>,
}

/// Names a set of equal texts, of which a question uses one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct CopySet(pub u64);

/// The table from which a text was read. The text is a whole column, or a row that an earlier release has stored on its own.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TableOrigin {
    pub label: Label,
    /// Whether the import of that table was interrupted.
    pub is_incomplete: bool,
    /// The row of a stored table of which the text is a copy.
    pub row: Option<DocumentId>,
}

/// All that a reader must know of a text besides its name, its blocks and its fields. It is decided when the text is written.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Identity {
    /// The current version, if this text is an earlier one.
    pub replaced_by: Option<DocumentId>,
    pub copies: Option<CopySet>,
    pub table: Option<TableOrigin>,
    pub hand_in: Option<HandedIn>,
    /// Whether a project keeps it equal to a file.
    pub is_in_project: bool,
    /// The names of the project's tables that have many of this one's rows, and do not count yet.
    pub waiting_tables: Vec<String>,
}

/// Where a text was handed in.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HandedIn {
    pub round: u32,
    /// Tells pupils of one name apart. The pupil who handed in first has the lower number.
    pub pupil: u64,
    /// Until its round is revealed, only managers see the text.
    pub is_revealed: bool,
}

impl Catalogue {
    /// `None` if nothing is to be said of the text.
    pub fn identity(&self, text: DocumentId) -> Option<Identity> {
        let mut identity = Identity::default();
        if let Some(relations) = self.relations.get(&text) {
            identity.copies = relations.copies;
            identity.table.clone_from(&relations.table);
        }

        if let Some(entry) = self.entries.get(&text) {
            identity.replaced_by = self.current_version(text).filter(|current| *current != text);
            if let Place::HandIn { round, .. } = self.sources[&entry.source].place {
                let is_revealed = !self.is_unrevealed(text);
                identity.hand_in = Some(HandedIn { round, pupil: entry.source.0, is_revealed });
            }
            identity.is_in_project = self.place_of(text).path().is_some();
            if entry.table.is_some() {
                let beside = self.waiting_tables().filter(|(_, table)| table.rival == Some(text));
                identity.waiting_tables = beside.map(|(_, table)| table.name.clone()).collect();
            }
        }
        (identity != Identity::default()).then_some(identity)
    }

    pub(crate) fn label_of(&self, text: DocumentId) -> Option<&Label> {
        Some(&self.relations.get(&text)?.table.as_ref()?.label)
    }

    pub fn copied_rows(&self, table: DocumentId) -> &[CopiedRows] {
        self.relations.get(&table).map_or(&[], |relations| &relations.copied_rows)
    }

    pub(crate) fn members_of(&self, text: DocumentId) -> &[Member] {
        self.relations.get(&text).map_or(&[], |relations| &relations.members)
    }

    pub(crate) fn set_members(&mut self, text: DocumentId, members: &[Member]) {
        self.change_relations(text, &|relations| relations.members = members.to_vec());
    }

    pub(crate) fn relate(
        &mut self,
        text: DocumentId,
        texts: &mut dyn TextsMut,
        change: &dyn Fn(&mut Relations),
    ) {
        self.change_relations(text, change);
        texts.touch(text);
    }

    /// Like [`Catalogue::relate`], for a change that leaves the text's identity as it is.
    pub(crate) fn change_relations(&mut self, text: DocumentId, change: &dyn Fn(&mut Relations)) {
        let mut relations = self.relations.remove(&text).unwrap_or_default();
        change(&mut relations);
        if relations != Relations::default() {
            self.relations.insert(text, relations);
        }
    }

    /// Must be called when a source has other versions or another place.
    pub(crate) fn source_changed(&self, source: SourceId, texts: &mut dyn TextsMut) {
        if !self.has_identities() {
            return self.derive_fields(source, texts);
        }
        for version in self.live_versions(&self.sources[&source]) {
            texts.touch(version);
        }
    }
}

/// Whether two texts are both from one table, or both from none.
pub(crate) fn have_same_table(one: Option<&Label>, other: Option<&Label>) -> bool {
    match (one, other) {
        (Some(one), Some(other)) => one.may_be_one_table(other),
        _ => one == other,
    }
}

//! Up to level 7, readers learnt a text's version, round and table from reserved fields. Digests of that level cover these fields, so
//! its entries are still applied with them.
//!
//! - The reserved fields of a text are derived from its source.
//! - A command that sets such a field changes the catalogue accordingly.
//!
//! Rows that were stored one by one have no entries, unless they belong to a project.

use super::Conversion;
use crate::records::{Place, SourceId};
use crate::texts::digest;
use crate::{Catalogue, Origin, Text, Texts, TextsMut, Values};
use base::collections::set_of;
use base::ids::DocumentId;
use std::collections::BTreeMap;

/// The table and column from which a text was read.
pub const TABLE: &str = "[wordraft] table";
/// On a table's first row, until all rows are stored.
pub const IMPORTING: &str = "[wordraft] importing";
/// The id of the next version.
pub const REPLACED_BY: &str = "[wordraft] replaced by";
/// The round and the source of a hand-in.
pub const HAND_IN: &str = "[wordraft] hand-in";

pub fn is_own_field(name: &str) -> bool {
    name != TABLE && name != IMPORTING && !is_derived(name)
}

/// Whether the catalogue has written a field.
pub fn is_derived(name: &str) -> bool {
    name == REPLACED_BY || name == HAND_IN
}

pub(super) fn has_table(values: &Values) -> bool {
    values.contains_key(TABLE) || values.contains_key(IMPORTING)
}

/// Whether it may be a row that is named after one of its cells.
pub fn is_named_after_field(name: &str, values: &Values) -> bool {
    let is_name =
        |cell: &String| name.strip_prefix(cell).is_some_and(|rest| rest.is_empty() || rest.starts_with(" ("));
    values.values().any(is_name)
}

impl Catalogue {
    /// Brings the reserved fields of a source's versions up to date.
    pub(crate) fn derive_fields(&self, id: SourceId, texts: &mut dyn TextsMut) {
        let source = &self.sources[&id];
        let versions = self.live_versions(source);
        for (at, version) in versions.iter().enumerate() {
            let Some(known) = texts.text(*version).map(|text| text.values) else { continue };
            let mut values = known.clone();
            values.retain(|name, _| !is_derived(name));
            if let Some(next) = versions.get(at + 1) {
                values.insert(REPLACED_BY.to_owned(), next.to_string());
            }
            if let Place::HandIn { round, .. } = source.place {
                values.insert(HAND_IN.to_owned(), format!("{round} {}", id.0));
            }

            if values != *known {
                texts.set_values(*version, values);
            }
        }
    }

    /// Whether a command's `changes` to a text's fields concern the catalogue. Otherwise the text is a row.
    pub fn records(&self, text: &Text<'_>, changes: &Values) -> bool {
        self.entries.contains_key(&text.id) || !has_table(text.values) && !has_table(changes)
    }

    /// Follows a command that has set these fields of texts that it [records](Catalogue::records). They had the `former` values.
    pub(crate) fn reserved_fields_were_set(
        &mut self,
        changed: &BTreeMap<DocumentId, Values>,
        former: &BTreeMap<DocumentId, Values>,
        texts: &mut dyn TextsMut,
    ) {
        let mut touched = Vec::new();
        for (id, changes) in changed {
            // An entry without its successor would let an earlier version count again.
            if self.settings.conversion != Conversion::Complete {
                self.convert_text(*id, texts);
            }
            touched.extend(self.versions_of(*id));
            let Some(values) = texts.text(*id).map(|text| text.values) else { continue };
            let origins = &mut self.entry_mut(*id).origins;
            for name in changes.keys().filter(|name| is_own_field(name)) {
                let origin = match (origins.get(name), former.get(id).and_then(|values| values.get(name))) {
                    (Some(Origin::Read), Some(read)) => Origin::Corrected(digest(read)),
                    (Some(Origin::Corrected(read)), _) => Origin::Corrected(*read),
                    _ => Origin::Typed,
                };
                origins.insert(name.clone(), origin);
            }
            origins.retain(|name, _| values.contains_key(name));
        }

        // To restore a version, a program clears its successor, and makes it the successor of the current one.
        let successors = || changed.iter().filter_map(|(id, changes)| Some((*id, changes.get(REPLACED_BY)?)));
        for (id, _) in successors().filter(|(_, successor)| successor.is_empty()) {
            self.separate(id);
        }
        for (id, successor) in successors() {
            let Some(successor) = self.live_text(successor, texts) else { continue };
            if !self.versions_of(id).contains(&successor)
                && !matches!(self.place_of(successor), Place::HandIn { .. })
            {
                // The command has named no later version, which may be someone else's.
                self.separate(id);
                self.join(id, successor, texts);
            }
        }

        let sources = set_of(touched.into_iter().map(|text| self.enter(text)));
        for source in sources {
            self.derive_fields(source, texts);
        }
    }

    pub(super) fn live_text(&self, id: &str, texts: &dyn Texts) -> Option<DocumentId> {
        id.parse().ok().filter(|id| texts.text(*id).is_some() && self.why_trashed(*id).is_none())
    }

    /// Makes `old` an earlier version of whatever `successor` has become.
    pub(super) fn join(&mut self, old: DocumentId, successor: DocumentId, texts: &dyn Texts) {
        // A text without an entry may have a successor of its own, which is not converted yet.
        let mut chain = vec![old, successor];
        while let Some(last) = chain.last().filter(|last| !self.entries.contains_key(last))
            && let Some(next) = texts.text(*last).and_then(|text| text.values.get(REPLACED_BY))
            && let Some(next) = self.live_text(next, texts).filter(|next| !chain.contains(next))
        {
            chain.push(next);
        }

        for pair in chain.windows(2) {
            let versions = self.versions_of(pair[1]);
            if let Some(current) = versions.last().filter(|_| !versions.contains(&pair[0])) {
                self.supersede(pair[0], *current);
            }
        }
    }
}

//! Describes a room's tables to [`catalogue::identity`], which decides which of them a file replaces.

use super::Tables;
use super::import::{NewTable, have_same_columns};
use base::ids::Hash;
use base::paths::are_alike;
use catalogue::identity::{Intent, Rival, Subject, Verdict, decide};
use catalogue::{Origin, Place, Placement};
use node::authorship::AUTHOR;
use questions::fields::{is_same_field, value_of};
use rows::{Likeness, Table};
use std::cell::LazyCell;

impl NewTable {
    /// The stored table of which this new one is a copy: it has the same rows, and the same name or the same file.
    pub(super) fn original<'a>(&self, tables: &'a Tables, rows: &dyn Fn() -> Likeness) -> Option<&'a Table> {
        let file = if let Placement::File { file, .. } = self.placement { file } else { None };
        let content = LazyCell::new(|| rows().content);
        let contradicts = |table: &Table| {
            let mut given = self.fields.iter().filter(|(_, field)| field.origin != Origin::Read);
            given
                .any(|(name, field)| value_of(&table.fields, name).is_some_and(|known| *known != field.value))
        };

        let all = tables.stored.iter().zip(tables.rows.tables().iter().map(|source| &source.table));
        let mut originals = all.filter(|(stored, table)| {
            (are_alike(&stored.text.name, &self.name) || file.is_some() && stored.listed.place.file() == file)
                && have_same_columns(stored, &self.label, &self.text_columns)
                && !contradicts(table)
                && Likeness::of(table.digests()).content == *content
        });
        originals.next().map(|(_, table)| table)
    }

    /// `rows` is `None` until the whole file has been read.
    pub(super) fn verdict(
        &self,
        tables: &Tables,
        (file, intent): (Option<Hash>, Intent),
        rows: Option<&dyn Fn() -> Likeness>,
    ) -> Verdict {
        // The first table of a room is not hashed.
        let own = rows.filter(|_| !tables.stored.is_empty()).map(|rows| rows());

        let mut rivals = Vec::new();
        let mut retired = Vec::new();
        let mut has_counting_source = false;
        for (stored, source) in tables.stored.iter().zip(tables.rows.tables()) {
            if self.download.as_ref().is_some_and(|download| download.arrived.contains(&stored.text.id)) {
                continue;
            }

            let place = &stored.listed.place;
            let has_other_author = self.fields.iter().any(|(name, given)| {
                is_same_field(name, AUTHOR)
                    && value_of(&source.table.fields, name).is_some_and(|known| *known != given.value)
            });
            // The sheet and the column are part of a source, so only its rows can connect a table with another column to this one.
            let has_same_columns = have_same_columns(stored, &self.label, &self.text_columns);
            let their_file = place.file().filter(|_| has_same_columns);
            let may_have_source = file.is_some() && their_file == file
                || has_same_columns && are_alike(&stored.text.name, &self.name);
            if stored.text.expires_at.is_some() || has_other_author || !may_have_source && own.is_none() {
                continue;
            }

            let digests = source.table.digests();
            if digests.is_empty() {
                retired.push(stored.text.id);
            } else {
                has_counting_source |= may_have_source;
            }

            let theirs = Likeness::of(digests);
            let is_original =
                self.download.as_ref().is_some_and(|download| download.original == stored.text.id);
            let shares_rows = is_original || own.as_ref().is_some_and(|own| own.shares_rows_with(&theirs));
            if !may_have_source && !shares_rows {
                continue;
            }

            rivals.push(Rival {
                id: stored.text.id,
                subject: Subject {
                    name: &stored.text.name,
                    file: their_file,
                    content: Some(theirs.content),
                    is_short: false,
                    fields: Origin::Unknown.of(source.table.fields.clone()),
                },
                added_at: stored.text.added_at,
                may_replace: matches!(place, Place::Loose | Place::File(_))
                    && self.rights.cover_member(stored.text.by.as_ref().map(|by| by.id)),
                shares_rows,
            });
        }

        // A copy that was replaced has only earlier versions. It must not compete with its successor.
        if has_counting_source {
            rivals.retain(|rival| !retired.contains(&rival.id));
        }

        let content = own.map(|own| own.content);
        let new = Subject { name: &self.name, file, content, is_short: false, fields: self.fields.clone() };
        decide(&new, intent, &rivals)
    }
}

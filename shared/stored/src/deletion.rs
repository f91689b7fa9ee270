//! Resolves what a deletion reaches, on one list of the room's texts. A text or a row goes with all its earlier versions.

use crate::chosen::{Chosen, Stored};
use crate::tables::EDITED_ROWS_MAX;
use crate::{Catalogue, ServiceResult};
use base::ids::DocumentId;
use corpus::storage::Standing;
use node::state_machine::Document;
use rows::{Retired, RowSet};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Debug, Default)]
pub struct Plan {
    /// Earlier versions of texts and rows. They go first, since they would count again without their successors.
    pub earlier: Vec<DocumentId>,
    /// Current texts and rows, and whole tables.
    pub current: Vec<DocumentId>,
    /// The rows of the tables that lose more than [`EDITED_ROWS_MAX`], and that were not named themselves.
    pub rows: Vec<RowSet>,
    /// The texts and tables that it changes, all of which the client must be allowed to change.
    pub changed: Vec<Document>,
    pub report: api::Deleted,
}

impl Catalogue {
    /// Fails if any of the selections is unclear, or selects nothing.
    pub fn deletion(&self, selections: &[String]) -> ServiceResult<Plan> {
        let (mut chosen, named_tables) = self.choose_to_change(selections, Stored::AsChosen)?;
        let mut deletion = Plan::default();
        deletion.report.warnings = std::mem::take(&mut chosen.warnings);

        let named: BTreeSet<DocumentId> = chosen.texts.iter().map(|text| text.id).collect();
        let is_doomed = |id: &DocumentId| {
            named.contains(id) || self.identities.replaced_by(*id).is_some_and(|id| named.contains(&id))
        };
        for text in self.texts.iter().filter(|text| is_doomed(&text.id)).chain(&chosen.unreadable) {
            let list = if self.identities.is_earlier(text.id) {
                &mut deletion.earlier
            } else {
                &mut deletion.current
            };
            list.push(text.id);
            deletion.changed.push(text.clone());
        }
        deletion.report.removed = [&deletion.earlier[..], &deletion.current].concat();
        deletion.report.texts = deletion.report.removed.len() as u64;

        self.add_rows(&mut deletion, &chosen, &named_tables);
        Ok(deletion)
    }

    fn add_rows(&self, deletion: &mut Plan, chosen: &Chosen, named_tables: &BTreeSet<DocumentId>) {
        let list = &self.tables.rows;
        let doomed = self.with_earlier_rows(chosen);
        let is_listed = |id: &&DocumentId| list.find(**id).is_some();
        let is_current = |id: &DocumentId| {
            list.find(*id).is_some_and(|slot| list.standings()[slot as usize] == Standing::Current)
        };

        for (number, table) in self.tables.stored.iter().enumerate() {
            let id = table.text.id;
            let rows: Vec<DocumentId> = doomed.range(rows::rows_of(id)).copied().collect();
            if rows.is_empty() && !named_tables.contains(&id) {
                continue;
            }

            // A table stays as long as it has rows in the trash, unless it was named itself.
            let source = &list.tables()[number].table;
            let stored = source.rows().filter(|row| source.retirement(*row) != Some(Retired::Deleted));
            let is_whole = named_tables.contains(&id) || stored.count() == rows.len();

            deletion.changed.push(table.text.clone());
            deletion.report.texts += rows.iter().filter(is_listed).count() as u64;
            if is_whole {
                deletion.report.removed.push(id);
            } else {
                deletion.report.removed.extend(rows.iter().filter(is_listed));
            }

            // Another import may add rows before the commit, and only a table that was named takes those with it.
            if named_tables.contains(&id) {
                deletion.current.push(id);
            } else if rows.len() > EDITED_ROWS_MAX {
                deletion.rows.push(RowSet::new(id, &rows));
            } else {
                let (current, earlier): (Vec<_>, Vec<_>) = rows.into_iter().partition(is_current);
                deletion.current.extend(current);
                deletion.earlier.extend(earlier);
            }
        }
    }

    /// The chosen rows, and all earlier versions of those that are current. These may be in the trash, or in another table.
    fn with_earlier_rows(&self, chosen: &Chosen) -> BTreeSet<DocumentId> {
        let list = &self.tables.rows;
        let mut predecessors = BTreeMap::<DocumentId, Vec<DocumentId>>::new();
        for table in list.tables().iter().map(|source| &source.table) {
            for (row, how) in table.retired() {
                if let Retired::Replaced(successor) | Retired::Trashed { successor: Some(successor), .. } =
                    how
                {
                    predecessors.entry(successor).or_default().push(table.id_of(row));
                }
            }
        }

        let mut doomed: Vec<DocumentId> = chosen.slots().map(|slot| list.id(slot)).collect();
        let current = chosen.slots().filter(|slot| list.standings()[*slot as usize] == Standing::Current);
        let mut successors: Vec<DocumentId> = current.map(|slot| list.id(slot)).collect();
        while let Some(successor) = successors.pop() {
            let earlier = predecessors.remove(&successor).unwrap_or_default();
            doomed.extend(&earlier);
            successors.extend(earlier);
        }
        doomed.into_iter().collect()
    }
}

//! Stores rows one by one, as earlier releases did. Once all are stored, they get their fields and replace the table's earlier rows.
//!
//! This serves clusters below the level of row groups, tables of which such rows are stored already, and a room's download.

use super::ServiceResult;
use super::files::{NewFile, StoredFile, StoredText};
use super::placing::{Placing, Target};
use crate::driver::NodeHandle;
use crate::intake::Extraction;
use api::OtherVersions;
use base::ids::DocumentId;
use catalogue::identity::Intent;
use catalogue::reserved::is_derived;
use catalogue::{Answer, BATCH_MAX, Edit, Query, Reading, Rights};
use node::sources::{IMPORTING, Import, REPLACED_BY, Sources, TABLE, TableNames, own_fields};
use node::state_machine::{Document, FIELDS_MAX, Retention, TextFields, check_fields};
use std::collections::{BTreeMap, BTreeSet};
use stored::Catalogue;
use stored::chosen::AllFields;
use stored::names::some_of;

/// The tables of a file of which a column is read.
pub(super) struct Tables {
    /// `None` below the level that records them.
    names: Option<TableNames>,
    /// Whether they are kept, and have a text for each row.
    have_rows: bool,
}

impl Tables {
    pub fn of(file: &NewFile, extraction: &Extraction) -> Option<Tables> {
        let column = extraction.options.column.as_ref()?;
        let names = TableNames::new(&file.name, extraction.sheet.as_deref(), &column.name);
        Some(Tables { names: Some(names), have_rows: file.retention == Retention::Keep && column.by_row })
    }

    fn import(&self) -> Option<Import> {
        self.names.as_ref().filter(|_| self.have_rows).map(|names| Import::new(names.first().to_owned(), 0))
    }
}

/// Leaves out the columns that do not fit the limits of fields, and notes that on the first row.
fn fit_columns(rows: &mut [&mut StoredText]) {
    let (mut columns, mut unfit) = (Vec::new(), BTreeMap::new());
    for (name, value) in rows.iter().flat_map(|text| &text.fields) {
        if let Err(why) = check_fields(&TextFields::from([(name.clone(), value.clone())])) {
            unfit.entry(name.clone()).or_insert(why);
        }
        if !columns.contains(name) {
            columns.push(name.clone());
        }
    }
    columns.retain(|name| !unfit.contains_key(name));
    let too_many = columns.split_off(FIELDS_MAX.min(columns.len()));
    rows.iter_mut().for_each(|text| text.fields.retain(|(name, _)| columns.contains(name)));

    let Some(first) = rows.first_mut() else { return };
    for (name, why) in unfit {
        first.notes.push(format!("the column \"{name}\" was left out of the fields: {why}"));
    }
    if !too_many.is_empty() {
        let names = some_of(too_many.iter().map(String::as_str));
        first
            .notes
            .push(format!("a text has at most {FIELDS_MAX} fields; these columns were left out: {names}"));
    }
}

/// The fields to set. A row's table gives way to those of the user.
fn fields_of_rows(file: &mut StoredFile, placing: &Placing, mut tables: Option<Tables>) -> AllFields {
    let mut rows: Vec<&mut StoredText> = file.texts.iter_mut().filter(|text| text.row.is_some()).collect();
    // The rows of a download have fitted already, each in its own table.
    if tables.is_some() {
        fit_columns(&mut rows);
    }

    let mut all = AllFields::new();
    for text in rows {
        let given = text.row.iter().flat_map(|part| placing.given_fields(part)).collect::<TextFields>();
        text.fields.retain(|(name, _)| {
            !is_derived(name) && !given.keys().any(|other| other.to_lowercase() == name.to_lowercase())
        });
        text.fields.extend(given.into_iter().filter(|(_, value)| !value.is_empty()));

        let mut fields: TextFields = text.fields.iter().cloned().collect();
        let table = tables
            .as_mut()
            .and_then(|tables| tables.names.as_mut())
            .map(|names| names.of(&text.document.name));
        if let Some(table) = table.filter(|_| fields.len() < FIELDS_MAX) {
            fields.insert(TABLE.to_owned(), table);
        }
        if !fields.is_empty() {
            all.insert(text.document.id, fields);
        }
    }
    all
}

fn member(text: &Document) -> Option<base::ids::NodeId> {
    text.by.as_ref().map(|by| by.id)
}

impl NodeHandle {
    /// Marks the `first` text as the start of a table. A new cluster has reached its level once it has stored that.
    pub(super) async fn begin_rows(
        &self,
        first: DocumentId,
        tables: &mut Option<Tables>,
    ) -> ServiceResult<()> {
        let Some(tables) = tables else { return Ok(()) };
        let Some(import) = tables.import() else { return Ok(()) };
        self.set_fields([(first, [(IMPORTING.to_owned(), import.to_string())].into())].into()).await
    }

    pub(super) async fn describe_rows(
        &self,
        file: &NewFile,
        taken: &mut StoredFile,
        tables: Option<Tables>,
    ) -> ServiceResult<()> {
        let rows: BTreeSet<DocumentId> =
            taken.texts.iter().filter(|text| text.row.is_some()).map(|text| text.document.id).collect();
        if rows.is_empty() {
            return Ok(());
        }

        let import = tables.as_ref().and_then(Tables::import);
        let fields = fields_of_rows(taken, &file.placing, tables);
        match import {
            Some(import) => self.complete_import(&import, &taken.texts[0].document, &rows, fields).await?,
            None => self.set_fields(fields).await?,
        }

        let rights = file.placing.rights;
        let versions = match &file.placing.target {
            Target::File { intent: Intent::Add(_), .. } => return Ok(()),
            Target::File { intent: Intent::Replace | Intent::ReplaceThis(_), .. } => {
                self.replace_rows(&rows, rights).await?
            }
            Target::File { intent: Intent::Follow(_), .. } => {
                let versions = self.replace_rows(&rows, rights).await?;
                self.keep_originals(taken, &rows, None, rights).await?;
                versions
            }
            Target::Project(reading) => self.replace_rows_of_file(reading, taken, &rows).await?,
        };
        taken.versions.get_or_insert_default().append(versions);
        Ok(())
    }

    /// The marks go last. This import also completes an earlier one that was interrupted.
    async fn complete_import(
        &self,
        import: &Import,
        row: &Document,
        own: &BTreeSet<DocumentId>,
        mut fields: AllFields,
    ) -> ServiceResult<()> {
        let catalogue = self.catalogue().await?;
        let sources = catalogue.sources();
        let mut last = AllFields::new();
        let mut leftovers = BTreeSet::new();
        for (first, earlier) in sources.imports().iter().filter(|(_, it)| it.is_of(&import.table)) {
            let mut unmarked = fields.remove(&first.id).unwrap_or_default();
            unmarked.insert(IMPORTING.to_owned(), String::new());
            last.insert(first.id, unmarked);

            // The file may have changed since.
            if !own.contains(&first.id) && member(first) == member(row) {
                let rows =
                    catalogue.texts.iter().filter(|text| sources.is_certainly_imported(text, first, earlier));
                let rows = rows.filter(|text| !own.contains(&text.id) && member(text) == member(row));
                leftovers.extend(rows.map(|text| text.id));
            }
        }
        self.set_fields(fields).await?;

        let (marked, others): (Vec<_>, Vec<_>) =
            leftovers.into_iter().partition(|id| last.remove(id).is_some());
        self.delete_each(others, false).await?;
        self.delete_each(marked, false).await?;
        self.set_fields(last).await
    }

    /// See [`Sources::make_current`].
    pub(super) async fn replace_rows(
        &self,
        rows: &BTreeSet<DocumentId>,
        rights: Rights,
    ) -> ServiceResult<OtherVersions> {
        let catalogue = self.catalogue().await?;
        let plan = catalogue.sources().make_current(rows, &|text| rights.cover_member(member(text)));
        self.set_fields(plan.changes).await?;
        Ok(OtherVersions { replaced: plan.replaced, kept: plan.kept })
    }

    /// Takes back the `new` rows that only repeat stored ones, which get their fields. `among` limits those.
    async fn keep_originals(
        &self,
        taken: &mut StoredFile,
        new: &BTreeSet<DocumentId>,
        among: Option<&BTreeSet<DocumentId>>,
        rights: Rights,
    ) -> ServiceResult<()> {
        let catalogue = self.catalogue().await?;
        let sources = catalogue.sources();
        let replaced = sources.replaced();
        let is_old = |text: &&Document| {
            !new.contains(&text.id)
                && !replaced.contains_key(&text.id)
                && among.is_none_or(|among| among.contains(&text.id))
        };
        let old = catalogue
            .texts
            .iter()
            .filter(is_old)
            .filter(|text| text.expires_at.is_none() && rights.cover_member(member(text)));
        let originals = sources.copies_of(&old.map(|text| text.id).collect());

        let mut fields = AllFields::new();
        let mut repeated = Vec::new();
        for text in taken.texts.iter_mut().filter(|text| new.contains(&text.document.id)) {
            let Some(original) = originals.get(&text.document.id).and_then(|id| catalogue.text(*id)) else {
                continue;
            };
            // Otherwise, two uploads that run at once could each give up their row for the other's.
            if original.blocks != text.document.blocks || original.added_at >= text.document.added_at {
                continue;
            }

            let mut missing = own_fields(catalogue.fields.get(&text.document.id));
            let known = catalogue.fields.get(&original.id);
            missing.retain(|name, value| known.and_then(|known| known.get(name)) != Some(value));
            if missing.len() + known.map_or(0, TextFields::len) > FIELDS_MAX {
                continue;
            }
            if !missing.is_empty() {
                fields.insert(original.id, missing);
            }
            repeated.push(text.document.id);
            text.document = original.clone();
            text.is_unchanged = true;
        }
        self.set_fields(fields).await?;
        self.delete_each(repeated, false).await
    }

    /// Only the rows of this file take part. Those that it no longer has are left for [`Edit::FinishFile`].
    async fn replace_rows_of_file(
        &self,
        reading: &Reading,
        taken: &mut StoredFile,
        new: &BTreeSet<DocumentId>,
    ) -> ServiceResult<OtherVersions> {
        let Answer::Texts(known) = self.read_catalogue(Query::TextsOfFile(reading.path.clone())).await?
        else {
            return Err(super::unexpected_reply());
        };
        let catalogue = self.catalogue().await?;
        let old = earlier_rows(&catalogue, known, new);
        let (changes, replaced) = pair_rows(&catalogue, &old, new);
        self.set_fields(changes).await?;
        self.keep_originals(taken, new, Some(&old), Rights::All).await?;

        let rows: Vec<DocumentId> =
            taken.texts.iter().filter(|text| text.row.is_some()).map(|text| text.document.id).collect();
        for texts in rows.chunks(BATCH_MAX) {
            taken.trashed += self
                .edit(Edit::Adopt { reading: reading.clone(), texts: texts.to_vec() }, Rights::All)
                .await?
                .trashed;
        }
        Ok(OtherVersions { replaced, kept: Vec::new() })
    }
}

/// The `known` texts of a project's file, and the rows of an earlier import by the same client that were never adopted.
fn earlier_rows(
    catalogue: &Catalogue,
    known: Vec<DocumentId>,
    new: &BTreeSet<DocumentId>,
) -> BTreeSet<DocumentId> {
    let table_of = |id: &DocumentId| catalogue.fields.get(id)?.get(TABLE);
    let tables: BTreeSet<&String> = new.iter().filter_map(table_of).collect();
    let author = new.first().and_then(|id| catalogue.text(*id)).map(|row| &row.by);
    let strays = catalogue.texts.iter().filter(|text| {
        Some(&text.by) == author && table_of(&text.id).is_some_and(|table| tables.contains(table))
    });
    known.into_iter().chain(strays.map(|text| text.id)).filter(|id| !new.contains(id)).collect()
}

/// The fields that make `new` rows the successors of `old` ones, and those of the old that they replace.
fn pair_rows(
    catalogue: &Catalogue,
    old: &BTreeSet<DocumentId>,
    new: &BTreeSet<DocumentId>,
) -> (AllFields, Vec<DocumentId>) {
    let mut fields = AllFields::new();
    fields.extend(old.union(new).filter_map(|id| Some((*id, catalogue.fields.get(id)?.clone()))));

    // The file may have been renamed, and its table with it.
    let tables: BTreeSet<String> = new.iter().filter_map(|id| fields.get(id)?.get(TABLE).cloned()).collect();
    if let Some(table) = tables.first().filter(|_| tables.len() == 1) {
        for id in old {
            fields.entry(*id).or_default().insert(TABLE.to_owned(), table.clone());
        }
    }

    let texts = old.union(new).filter_map(|id| catalogue.text(*id));
    let mut plan = Sources::new(texts, &fields).make_current(new, &|_| true);

    // A row that was removed is given some other row as its successor, of which it is no version.
    let is_version = |id: &DocumentId, changes: &TextFields| {
        let successor = changes.get(REPLACED_BY).and_then(|id| catalogue.text(id.parse().ok()?));
        let is_alike = |(row, next): (&Document, &Document)| {
            row.name == next.name || row.blocks == next.blocks || old.len() == 1 && new.len() == 1
        };
        catalogue.text(*id).zip(successor).is_none_or(is_alike)
    };
    plan.changes.retain(|id, changes| is_version(id, changes));
    plan.replaced.retain(|id| plan.changes.contains_key(id));
    (plan.changes, plan.replaced)
}

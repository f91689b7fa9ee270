//! Releases up to 0.5.0 have stored the rows of some tables one by one. These stay ordinary texts, until their table is imported again.

use crate::Catalogue;
use crate::chosen::AllFields;
use crate::names_of;
use crate::tables::{NewTable, StoredTable};
use base::ids::DocumentId;
use base::paths::{are_alike, last_part};
use catalogue::identity::{Candidate, Doubt, Evidence, InDoubt, Intent};
use catalogue::migrate::is_named_after_field;
use catalogue::{Placement, Rights};
use corpus::storage::{RowList, SourceTable};
use node::identities::Identities;
use node::state_machine::migrate::FIRST_LABELLING_READER;
use node::state_machine::{Document, Retention};
use questions::fields::{is_same_field, value_of};
use rows::labels::Label;
use rows::{Columns, Digest, Row, Table, Tally};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The single rows of which a new table may be the next version.
pub(crate) struct SingleRows<'a> {
    catalogue: &'a Catalogue,
    /// With their earlier versions.
    texts: Vec<&'a Document>,
}

/// Whether a row's `own` label may mean the table with this `label` and `name`. Release 0.3.0 recorded only the file.
fn may_mean(own: &Label, label: &Label, name: &str) -> bool {
    own.may_be_one_table(label) || own.column.is_none() && are_alike(&own.file, name)
}

impl<'a> SingleRows<'a> {
    /// `None` if there are none, or if the client wants to keep them. The `groups` have the new rows.
    pub fn of(catalogue: &'a Catalogue, new: &NewTable, groups: &[Arc<Columns>]) -> Option<SingleRows<'a>> {
        let keeps_both = matches!(
            new.placement,
            Placement::File {
                intent: Intent::Add(InDoubt::KeepBoth) | Intent::Follow(InDoubt::KeepBoth),
                ..
            }
        );
        if keeps_both || new.retention != Retention::Keep || new.download.is_some() {
            return None;
        }

        let names: BTreeSet<&str> = groups.iter().flat_map(|group| group.names.values.iter()).collect();
        let is_row = |text: &&Document| match catalogue.identities.table(text.id) {
            // A whole column has the name of its file.
            Some(origin) => {
                origin.row.is_none()
                    && !are_alike(&text.name, &new.name)
                    && may_mean(&origin.label, &new.label, &new.name)
            }
            // That release recorded nothing at all of a row that is named after a cell.
            None => {
                text.origin.as_ref().is_some_and(|origin| origin.reader < FIRST_LABELLING_READER)
                    && names.contains(text.name.as_str())
                    && catalogue
                        .fields
                        .get(&text.id)
                        .is_some_and(|fields| is_named_after_field(&text.name, fields))
            }
        };
        let texts = catalogue.texts.iter().filter(|text| text.expires_at.is_none()).filter(is_row).collect();
        Some(SingleRows { catalogue, texts }).filter(|rows| rows.current().next().is_some())
    }

    fn current(&self) -> impl Iterator<Item = &'a Document> {
        self.texts.iter().copied().filter(|text| !self.catalogue.identities.is_earlier(text.id))
    }

    /// Their file is not known, so only a project or a user's word lets a table replace them.
    pub fn doubt(&self, new: &NewTable) -> Option<Doubt> {
        let may_replace = new.rights == Rights::All;
        let is_asked_for =
            !matches!(new.placement, Placement::File { intent: Intent::Add(_) | Intent::Follow(_), .. });
        let first = self.current().next().filter(|_| !(is_asked_for && may_replace))?;
        let candidate =
            Candidate { id: first.id, name: new.name.clone(), evidence: Evidence::SameName, may_replace };
        Some(Doubt { name: new.name.clone(), candidates: vec![candidate] })
    }

    pub fn ids(&self) -> Vec<DocumentId> {
        self.texts.iter().map(|text| text.id).collect()
    }

    /// Passes on the fields that the file has no column for. A row is known by a text or a name that is unique in both versions.
    pub fn pass_on_fields(&self, table: &mut Table, new: &NewTable, tally: &mut Tally) {
        let redundant =
            self.catalogue.identities.redundant(&self.texts, &self.catalogue.fields, &BTreeSet::new());
        let texts: Vec<&Document> = self.current().filter(|text| !redundant.contains(&text.id)).collect();
        let rows = table.current_rows();

        let old_texts = unique(texts.iter().filter_map(|text| Some((digest_of(text)?, text.id))));
        let old_names = unique(texts.iter().map(|text| (text.name.clone(), text.id)));
        let new_texts = unique(rows.iter().map(|row| (table.digest(*row).text, *row)));
        let new_names = unique(rows.iter().filter_map(|row| Some((table.own_name(*row)?.to_owned(), *row))));
        let row_of = |text: &Document| -> Option<Row> {
            let by_text = digest_of(text)
                .filter(|digest| old_texts.contains_key(digest))
                .and_then(|digest| new_texts.get(&digest));
            by_text
                .or_else(|| new_names.get(&text.name).filter(|_| old_names.contains_key(&text.name)))
                .copied()
        };

        let mut given = table.names_in_use(|group| &group.cells);
        given.extend(new.fields.keys().chain(&new.text_columns).cloned());
        for text in &texts {
            let fields = self.catalogue.fields.get(&text.id).into_iter().flatten();
            for (name, value) in
                fields.filter(|(name, _)| !given.iter().any(|known| is_same_field(known, name)))
            {
                match row_of(text) {
                    Some(row) => table.set_typed(row, name, value),
                    None => *tally.left_behind.entry(name.clone()).or_default() += 1,
                }
            }
        }
        tally.trashed += texts.len();
    }
}

/// `None` for a text that is longer than a row can be.
fn digest_of(text: &Document) -> Option<u64> {
    let [block] = &text.blocks[..] else { return None };
    Some(Digest::of_text(block.hash))
}

/// The pairs whose keys occur once.
fn unique<K: Ord, V>(pairs: impl Iterator<Item = (K, V)>) -> BTreeMap<K, V> {
    let mut all = BTreeMap::new();
    for (key, value) in pairs {
        all.entry(key).and_modify(|known| *known = None).or_insert(Some(value));
    }
    all.into_iter().filter_map(|(key, value)| Some((key, value?))).collect()
}

/// Those of the `singles` that equal a stored row, each with that row. So it is after a room's download was added to that room.
pub(super) fn equal_rows(
    singles: &[&Document],
    (fields, identities): (&AllFields, &Identities),
    (stored, sources): (&[StoredTable], &[SourceTable]),
) -> BTreeMap<DocumentId, DocumentId> {
    let mut found = BTreeMap::new();
    if singles.is_empty() {
        return found;
    }

    let list = RowList::new(sources.to_vec());
    let names = names_of(singles.iter().copied());
    for slot in list.with_ends(&singles.iter().map(|text| last_part(&text.name)).collect::<Vec<_>>()) {
        let (table, row) = list.row(slot);
        let name = table.name_of(row);
        let cells = table.fields_of(row);
        let label = stored[list.table_of(slot)].label();

        let is_equal = |text: &&Document| {
            let mut own = fields.get(&text.id).into_iter().flatten();
            digest_of(text) == Some(table.digest(row).text)
                && are_alike(&text.name, &name)
                && identities.table(text.id).is_some_and(|origin| may_mean(&origin.label, label, &table.name))
                && own.all(|(name, value)| value_of(&cells, name).is_none_or(|cell| cell == value))
        };
        found.extend(
            names
                .with_end(&name)
                .map(|named| named.value)
                .filter(is_equal)
                .map(|text| (text.id, table.id_of(row))),
        );
    }
    found
}

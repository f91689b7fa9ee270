//! Says what each alternative of a selection stands for, among the texts of a room or in files.
//!
//! An id comes first, then a whole name, then the end of a path, and then conditions. A table's name comes after those of texts and rows.

use super::{Condition, Named, Names, RoomFields, Selection, UsedFields};
use crate::fields::normalised;
use crate::storage::{RowList, Slot, Standing};
use crate::{Budget, Error, Fields};
use base::ids::DocumentId;
use base::paths::last_part;
use std::collections::BTreeSet;

/// What a condition calls the label of the table that a text was read from.
pub const TABLE_CONDITION: &str = "[wordraft] table";

/// All that can be selected from.
pub trait Inventory {
    /// The texts that are not rows.
    fn texts(&self) -> Vec<Entry<'_>>;

    /// The tables. The first ones are those of [`Inventory::rows`], and any others cannot be read.
    fn tables(&self) -> Vec<Entry<'_>>;

    /// The rows of the tables.
    fn rows(&self) -> &RowList;

    /// Whether a row can be selected by its name.
    fn names_rows(&self) -> bool {
        true
    }

    /// What has this id. Files have none.
    fn find(&self, _id: DocumentId) -> Option<Member> {
        None
    }

    /// Whether both are known to have the same text.
    fn have_same_content(&self, _one: Member, _other: Member) -> bool {
        false
    }

    /// Fails if conditions cannot be tested for this purpose.
    fn check_conditions(&self, _purpose: Purpose) -> Result<(), Error> {
        Ok(())
    }

    /// The error for a name that nothing has. `nearest` is a similar one.
    fn no_text(&self, message: String, nearest: Option<&str>) -> Error;

    /// The error for a field that no text has.
    fn no_field(&self, message: String) -> Error;
}

/// A text or a table of an [`Inventory`].
pub struct Entry<'a> {
    /// The name that answers show.
    pub name: &'a str,
    /// The path of its file, if it is not stored.
    pub path: Option<&'a str>,
    /// The fields of a text.
    pub fields: Option<&'a Fields>,
    /// The label of a table, or of the table that a text was read from.
    pub label: Option<String>,
    /// Whether a warning about values that cannot be compared counts this text. No question is about an earlier version.
    pub counts: bool,
}

/// Something that can be selected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Member {
    /// A position in [`Inventory::texts`].
    Text(usize),
    /// A row.
    Row(Slot),
    /// A position in [`Inventory::tables`].
    Table(usize),
}

/// What a selection is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// A question or a list.
    Reading,
    /// A change cannot be undone, so its selection must leave no doubt.
    Change,
}

/// What one alternative stands for.
pub enum Choice<'a> {
    /// It is an id.
    Id(Member),
    /// It is the name of these.
    Name(&'a str, Vec<Member>),
    /// It is `*`.
    All,
    /// It has conditions.
    Met {
        /// The positions of the texts that meet them.
        texts: Vec<usize>,
        /// Whether the row in each slot does.
        rows: Vec<bool>,
    },
}

/// What is learnt while selecting.
#[derive(Default)]
pub struct Remarks {
    /// What the conditions have guessed, or could not compare.
    pub warnings: Vec<String>,
    /// The fields that they compare, which decide what "the others" are.
    pub used_fields: UsedFields,
}

/// Passes what each alternative stands for to `take`. Fails if one is neither a name nor a condition on known fields.
pub fn select(
    inventory: &dyn Inventory,
    selection: &Selection,
    purpose: Purpose,
    budget: &dyn Budget,
    take: &mut dyn FnMut(Choice<'_>) -> Result<(), Error>,
) -> Result<Remarks, Error> {
    let selecting =
        Selecting { inventory, texts: inventory.texts(), tables: inventory.tables(), purpose, budget };
    let rows = named_rows(inventory, selection);
    let of_rows =
        rows.iter().map(|(slot, name, path)| Named { name, path: Some(path), value: Member::Row(*slot) });
    let are_copies = |one, other| inventory.have_same_content(one, other);
    let names = Names::new(named(&selecting.texts, Member::Text).chain(of_rows), are_copies);
    let table_names = Names::new(named(&selecting.tables, Member::Table), are_copies);
    let is_text =
        |name: &str| names.is_known(name) || table_names.is_known(name) || name.parse::<DocumentId>().is_ok();

    let mut remarks = Remarks::default();
    for term in selection.terms(&is_text) {
        budget.checkpoint()?;
        let name = term.name.as_str();
        let id = name.parse().ok().and_then(|id| inventory.find(id));
        if let Some(member) = id {
            take(Choice::Id(member))?;
        }

        let mut called = names.exactly(name);
        if id.is_none() && called.is_empty() && !term.is_all() {
            called = names.by_end(name)?;
            if called.is_empty() {
                called = table_names.exactly(name);
            }
            if called.is_empty() {
                called = table_names.by_end(name)?;
            }
        }

        if id.is_some() || !called.is_empty() {
            take(Choice::Name(name, called))?;
        } else if term.is_all() {
            take(Choice::All)?;
        } else if let Some(conditions) = term.conditions {
            take(selecting.matching(conditions, &mut remarks)?)?;
        } else {
            return Err(inventory.no_text(format!("there is no text called \"{name}\""), names.nearest(name)));
        }
    }

    let mut seen = BTreeSet::new();
    remarks.warnings.retain(|warning| seen.insert(warning.clone()));
    Ok(remarks)
}

fn named<'a>(
    entries: &'a [Entry<'_>],
    member: fn(usize) -> Member,
) -> impl Iterator<Item = Named<'a, Member>> {
    entries.iter().enumerate().map(move |(at, entry)| Named {
        name: entry.name,
        path: entry.path,
        value: member(at),
    })
}

/// The rows that a selection may name, with their names and paths. Naming all rows would take far longer.
fn named_rows(inventory: &dyn Inventory, selection: &Selection) -> Vec<(Slot, String, String)> {
    let list = inventory.rows();
    if list.is_empty() || !inventory.names_rows() {
        return Vec::new();
    }
    let ends: Vec<String> =
        selection.possible_names().iter().map(|name| normalised(last_part(name))).collect();
    let ends: Vec<&str> = ends.iter().map(String::as_str).collect();
    list.with_ends(&ends).into_iter().map(|slot| (slot, list.name(slot), list.shown_id(slot))).collect()
}

struct Selecting<'a> {
    inventory: &'a dyn Inventory,
    texts: Vec<Entry<'a>>,
    tables: Vec<Entry<'a>>,
    purpose: Purpose,
    budget: &'a dyn Budget,
}

impl Selecting<'_> {
    /// The texts and rows that meet all conditions.
    fn matching(&self, conditions: Vec<Condition>, remarks: &mut Remarks) -> Result<Choice<'static>, Error> {
        self.inventory.check_conditions(self.purpose)?;
        let list = self.inventory.rows();
        let nothing = Fields::new();
        let label_of = |entry: &Entry<'_>| {
            Fields::from_iter(entry.label.clone().map(|it| (TABLE_CONDITION.to_owned(), it)))
        };
        let text_labels: Vec<Fields> = self.texts.iter().map(label_of).collect();
        let table_labels: Vec<Fields> = self.tables[..list.tables().len()].iter().map(label_of).collect();

        let labels = table_labels.iter().chain(&text_labels).filter(|label| !label.is_empty());
        let everywhere: Vec<&Fields> =
            self.texts.iter().filter_map(|text| text.fields).chain(labels).collect();
        let all = RoomFields { texts: &everywhere, rows: Some(list) };
        let used = conditions.iter().map(|condition| all.field_of(condition));
        remarks.used_fields.add(used.filter(|name| *name != TABLE_CONDITION).map(str::to_owned).collect());

        let mut texts: Vec<usize> = (0..self.texts.len()).collect();
        let mut rows: Vec<bool> =
            list.standings().iter().map(|standing| *standing != Standing::Gone).collect();
        for mut condition in conditions {
            self.budget.checkpoint()?;
            if self.purpose == Purpose::Change {
                condition = condition.for_change(all)?;
            }

            // A field that no text has is probably misspelt.
            let name = all.field_of(&condition);
            if !all.has(name) {
                return Err(self.inventory.no_field(format!("no text has the field \"{name}\"")));
            }

            // The label of a table is tested like a field, once for all its rows.
            let is_of_tables = name == TABLE_CONDITION;
            let fields_of = |text: &usize| {
                if is_of_tables { &text_labels[*text] } else { self.texts[*text].fields.unwrap_or(&nothing) }
            };
            let mut own: Vec<&Fields> = texts.iter().map(fields_of).collect();
            if is_of_tables {
                own.extend(&table_labels);
            }
            let tested = if is_of_tables { &mut [] } else { &mut *rows };
            let counts = |at: usize| texts.get(at).is_some_and(|text| self.texts[*text].counts);

            let mut met = all.test(&condition, (&own, &counts), tested, &mut remarks.warnings)?.into_iter();
            texts.retain(|_| met.next() == Some(true));
            for (table, _) in met.enumerate().filter(|(_, is_met)| !is_met) {
                rows[list.slots_of_table(table)].fill(false);
            }
        }
        Ok(Choice::Met { texts, rows })
    }
}

//! The rows of all tables, numbered in the order in which they are stored.

use super::{copies, order, repeated};
use crate::Text;
use crate::fields::{is_same_field, normalised};
use base::ids::{DocumentId, Hash};
use base::paths::last_part;
use base::time::Time;
use parking_lot::Mutex;
use rows::{Column, Columns, Dictionary, Digest, Retired, Row, Table};
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::{Arc, OnceLock};

/// The columns that are kept for the next question.
const KEPT_COLUMNS: usize = 8;

/// The number of a row in a [`RowList`].
pub type Slot = u32;

/// A table, and what is known of its file.
#[derive(Clone, Debug)]
pub struct SourceTable {
    /// Its rows.
    pub table: Table,
    /// The headers of the columns that have become its texts.
    pub text_columns: Vec<String>,
    /// Of two copies of a row, the later one counts.
    pub added_at: Time,
    /// Set for a file that is not stored. Its rows then have paths or names for ids.
    pub path: Option<String>,
}

/// What a row is to a reader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Standing {
    /// Questions are about it.
    Current,
    /// It is listed, and counts if it is named by its id.
    EarlierVersion,
    /// It is deleted, or in the trash.
    Gone,
}

/// How much of a table a reader is shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shown {
    /// Its rows and their earlier versions.
    All,
    /// The rows that count.
    CurrentRows,
    /// The rows that count, without their names and fields.
    Texts,
}

impl Shown {
    fn standing(self, standing: Standing) -> Standing {
        if self == Shown::All || standing == Standing::Current { standing } else { Standing::Gone }
    }
}

/// The rows of some tables.
#[derive(Debug, Default)]
pub struct RowList {
    tables: Vec<SourceTable>,
    groups: Vec<GroupPlace>,
    standings: Vec<Standing>,
    order: OnceLock<Vec<Slot>>,
    copies: OnceLock<Vec<copies::Copy>>,
    repeated: OnceLock<Vec<bool>>,
    fingerprints: OnceLock<Vec<u64>>,
    columns: Mutex<Vec<(String, Arc<Column>)>>,
}

#[derive(Clone, Copy, Debug)]
struct GroupPlace {
    table: usize,
    /// The number of the group in its table.
    group: usize,
    first: usize,
}

impl RowList {
    /// Numbers the rows of these tables.
    pub fn new(tables: Vec<SourceTable>) -> RowList {
        let mut groups = Vec::new();
        let mut rows = 0;
        for (table, source) in tables.iter().enumerate() {
            for (group, stored) in source.table.groups.iter().enumerate() {
                groups.push(GroupPlace { table, group, first: rows });
                rows += stored.columns.len();
            }
        }

        let mut list = RowList { tables, groups, ..RowList::default() };
        let mut standings = vec![Standing::Current; rows];
        for (group, place) in list.groups.iter().enumerate() {
            for (position, how) in &list.columns(group).retired {
                standings[place.first + *position as usize] = list.standing_of(place.table, *how);
            }
        }
        list.standings = standings;
        list
    }

    fn standing_of(&self, table: usize, how: Retired) -> Standing {
        let Retired::Replaced(successor) = how else { return Standing::Gone };
        if rows::rows_of(self.tables[table].table.id).contains(&successor) {
            return Standing::EarlierVersion;
        }

        // The deletion of a row in another table has not reached this one's blocks.
        let is_there = self
            .locate(successor)
            .is_some_and(|(table, row)| self.tables[table].table.retirement(row) != Some(Retired::Deleted));
        if is_there { Standing::EarlierVersion } else { Standing::Current }
    }

    /// Only the tables for which `shows` gives an answer, and only so much of each.
    pub fn restricted(&self, shows: &dyn Fn(usize) -> Option<Shown>) -> RowList {
        let mut tables = Vec::new();
        let mut standings = Vec::new();
        for (number, source) in self.tables.iter().enumerate() {
            let Some(shown) = shows(number) else { continue };
            let mut source = source.clone();
            if shown == Shown::Texts {
                source.table.fields.clear();
                source.text_columns.clear();
            }

            let mut rest = &self.standings[self.slots_of_table(number)];
            for group in &mut source.table.groups {
                let own = rest.split_off(..group.columns.len()).expect("each row has a standing");
                restrict(&mut group.columns, own, shown);
                standings.extend(own.iter().map(|standing| shown.standing(*standing)));
            }
            tables.push(source);
        }
        RowList { standings, ..RowList::new(tables) }
    }

    /// The number of slots.
    pub fn len(&self) -> usize {
        self.standings.len()
    }

    /// Whether there are no slots.
    pub fn is_empty(&self) -> bool {
        self.standings.is_empty()
    }

    /// In the order of their slots.
    pub fn tables(&self) -> &[SourceTable] {
        &self.tables
    }

    /// By slot.
    pub fn standings(&self) -> &[Standing] {
        &self.standings
    }

    /// The number of groups in all tables.
    pub fn groups(&self) -> usize {
        self.groups.len()
    }

    /// The number of a group's table, and its own number in that.
    pub fn place_of(&self, group: usize) -> (usize, usize) {
        (self.groups[group].table, self.groups[group].group)
    }

    /// All that a group has, apart from its texts.
    pub fn columns(&self, group: usize) -> &Columns {
        let (table, group) = self.place_of(group);
        &self.tables[table].table.groups[group].columns
    }

    /// Changes with the id, the text, the name or a field of any selected row, but not with their division into groups.
    pub fn digest(&self, selected: &[bool]) -> u64 {
        const ODD: u64 = 0x9e37_79b9_7f4a_7c15;
        let mut sum = 0u64;
        for (number, place) in self.groups.iter().enumerate() {
            let table = &self.tables[place.table].table;
            let group = &table.groups[place.group];
            let first =
                Digest::of_text(Hash::of(table.id.as_bytes())).wrapping_add(group.record.first.into());

            let slots = self.slots_of(number);
            let rows = self.fingerprints()[slots.clone()].iter().zip(&selected[slots]);
            for ((fingerprint, is_selected), offset) in rows.zip(&group.columns.offsets) {
                let both = fingerprint ^ first.wrapping_add((*offset).into()).wrapping_mul(ODD);
                sum = sum.wrapping_add((both ^ both >> 32).wrapping_mul(ODD * u64::from(*is_selected)));
            }
        }
        sum
    }

    /// Changes with the text, the name or a field of any selected row, but not with its id. Saved answers store it.
    pub fn fingerprint(&self, selected: &[bool]) -> u64 {
        let rows = self.fingerprints().iter().zip(selected);
        rows.fold(0, |sum, (own, is_selected)| sum.wrapping_add(own * u64::from(*is_selected)))
    }

    /// By slot.
    fn fingerprints(&self) -> &[u64] {
        self.fingerprints.get_or_init(|| {
            let mut all = Vec::with_capacity(self.len());
            self.groups.iter().for_each(|place| self.add_fingerprints(place, &mut all));
            all
        })
    }

    fn add_fingerprints(&self, place: &GroupPlace, all: &mut Vec<u64>) {
        let of = |parts: &[&str]| Digest::of_text(Hash::of(parts.join("\0").as_bytes()));
        let table = &self.tables[place.table].table;
        let group = &table.groups[place.group];
        let file = of(&[&table.name]);
        let of_table =
            table.fields.iter().fold(0u64, |sum, (name, value)| sum.wrapping_add(of(&[name, value])));
        let digests = |name: &str, column: &Column| {
            column.values.iter().map(|value| of(&[name, value])).collect::<Vec<u64>>()
        };
        let typed: Vec<_> =
            group.columns.typed.iter().map(|(name, column)| (column, digests(name, column))).collect();

        for (row, &Digest { text, cells }) in group.columns.digests.iter().enumerate() {
            let name = group.columns.names.get(row);
            let name = name.map_or(file.wrapping_add(group.number(row).into()), |name| of(&[name]));
            let typed = typed
                .iter()
                .filter_map(|(column, digests)| Some(digests[column.code(row).checked_sub(1)? as usize]));
            let fields = typed.fold(cells.wrapping_add(of_table), u64::wrapping_add);
            // The product ties a row's fields and name to its text.
            all.push((text | 1).wrapping_mul(name.rotate_left(17) ^ fields).wrapping_add(text));
        }
    }

    /// The slots of a group's rows.
    pub fn slots_of(&self, group: usize) -> Range<usize> {
        self.groups[group].first..self.groups.get(group + 1).map_or(self.len(), |next| next.first)
    }

    /// The slots of a table's rows.
    pub fn slots_of_table(&self, table: usize) -> Range<usize> {
        let start = |table: usize| {
            let group = self.groups.partition_point(|group| group.table < table);
            self.groups.get(group).map_or(self.len(), |group| group.first)
        };
        start(table)..start(table + 1)
    }

    /// The number of a row's group.
    pub fn group_of(&self, slot: Slot) -> usize {
        self.groups.partition_point(|group| group.first <= slot as usize) - 1
    }

    /// The number of a row's table.
    pub fn table_of(&self, slot: Slot) -> usize {
        self.groups[self.group_of(slot)].table
    }

    /// A row in its table.
    pub fn row(&self, slot: Slot) -> (&Table, Row) {
        let GroupPlace { table, group, first } = self.groups[self.group_of(slot)];
        (&self.tables[table].table, Row { group: group as u32, position: slot - first as u32 })
    }

    fn locate(&self, id: DocumentId) -> Option<(usize, Row)> {
        self.tables.iter().enumerate().find_map(|(number, source)| Some((number, source.table.find(id)?)))
    }

    /// The slot of a row of this table.
    pub fn slot_of(&self, table: usize, row: Row) -> Slot {
        let first_group = self.groups.partition_point(|group| group.table < table);
        self.groups[first_group + row.group as usize].first as u32 + row.position
    }

    /// The row with this id, unless it is gone.
    pub fn find(&self, id: DocumentId) -> Option<Slot> {
        let slot = self.locate(id).map(|(table, row)| self.slot_of(table, row));
        slot.filter(|slot| self.standings[*slot as usize] != Standing::Gone)
    }

    /// A row's id.
    pub fn id(&self, slot: Slot) -> DocumentId {
        let (table, row) = self.row(slot);
        table.id_of(row)
    }

    /// The size of a row's text.
    pub fn length(&self, slot: Slot) -> u32 {
        let (table, row) = self.row(slot);
        table.columns(row).lengths[row.position as usize]
    }

    /// The size of the selected rows' texts.
    pub fn bytes(&self, selected: &[bool]) -> u64 {
        let of_group = |group: usize| {
            let rows = self.columns(group).lengths.iter().zip(&selected[self.slots_of(group)]);
            rows.map(|(length, is_selected)| u64::from(length * u32::from(*is_selected))).sum::<u64>()
        };
        (0..self.groups()).map(of_group).sum()
    }

    /// A row's name.
    pub fn name(&self, slot: Slot) -> String {
        let (table, row) = self.row(slot);
        table.name_of(row)
    }

    pub(crate) fn shown_id(&self, slot: Slot) -> String {
        let (table, row) = self.row(slot);
        match (&self.tables[self.table_of(slot)].path, table.own_name(row)) {
            (None, _) => table.id_of(row).to_string(),
            (Some(_), Some(name)) => name.to_owned(),
            (Some(path), None) => format!("{path}, row {}", table.number(row)),
        }
    }

    /// A row as an answer shows it.
    pub fn text(&self, slot: Slot) -> Text {
        let (table, row) = self.row(slot);
        Text {
            id: self.shown_id(slot),
            name: table.name_of(row),
            fields: Arc::new(table.fields_of(row)),
            bytes: self.length(slot).into(),
            ..Text::default()
        }
    }

    /// A table as an answer shows it in place of its rows.
    pub(crate) fn table_text(&self, table: usize) -> Text {
        let SourceTable { table, path, .. } = &self.tables[table];
        let id = path.clone().unwrap_or_else(|| table.id.to_string());
        Text { id, name: table.name.clone(), fields: Arc::new(table.fields.clone()), ..Text::default() }
    }

    pub(super) fn sort_key(&self, slot: Slot) -> order::Key {
        (search::collation::name_key(&self.name(slot)), Some(self.id(slot)))
    }

    /// The rows that are not gone, by name.
    pub fn order(&self) -> &[Slot] {
        self.order.get_or_init(|| order::by_name(self))
    }

    /// The rows that are not gone and whose names end with one of these parts of a path.
    pub fn with_ends(&self, ends: &[&str]) -> Vec<Slot> {
        let mut numbers: BTreeMap<&str, Vec<u32>> = BTreeMap::new();
        for (file, number) in ends.iter().filter_map(|end| end.rsplit_once(", row ")) {
            numbers.entry(file).or_default().extend(number.parse::<u32>());
        }
        numbers.values_mut().for_each(|numbers| numbers.sort_unstable());
        let mut ends = ends.to_vec();
        ends.sort_unstable();

        let mut found = Vec::new();
        for place in &self.groups {
            let table = &self.tables[place.table].table;
            let group = &table.groups[place.group];
            let file = last_part(&table.name);
            let numbers = numbers.get(file).or(numbers.get(normalised(file).as_str()));
            if numbers.is_none() && group.columns.names.codes.is_empty() {
                continue;
            }
            let is_wanted = |position: &usize| match group.columns.names.get(*position) {
                Some(name) if name.is_ascii() => ends.binary_search(&last_part(name)).is_ok(),
                Some(name) => [last_part(name), &normalised(last_part(name))]
                    .iter()
                    .any(|end| ends.binary_search(end).is_ok()),
                None => {
                    numbers.is_some_and(|numbers| numbers.binary_search(&group.number(*position)).is_ok())
                }
            };
            found.extend(
                (0..group.columns.len()).filter(is_wanted).map(|position| (place.first + position) as Slot),
            );
        }
        found.retain(|slot| self.standings[*slot as usize] != Standing::Gone);
        found
    }

    /// Unselects the rows of which a copy in another table is selected too, except the `named` ones. Returns their number.
    pub fn drop_copies(&self, selected: &mut [bool], named: &dyn Fn(Slot) -> bool) -> usize {
        let mut dropped = 0;
        for set in self.sets_of_copies() {
            let slots = || set.iter().map(|copy| copy.slot);
            let mut has_one = slots().any(|slot| selected[slot as usize] && named(slot));
            for slot in slots().filter(|slot| !named(*slot)) {
                let is_selected = &mut selected[slot as usize];
                if *is_selected && std::mem::replace(&mut has_one, true) {
                    *is_selected = false;
                    dropped += 1;
                }
            }
        }
        dropped
    }

    /// Selects all copies of the selected rows.
    pub fn add_copies(&self, selected: &mut [bool]) {
        for set in self.sets_of_copies() {
            if set.iter().any(|copy| selected[copy.slot as usize]) {
                set.iter().for_each(|copy| selected[copy.slot as usize] = true);
            }
        }
    }

    /// Each set of equal rows in several tables.
    pub fn copies(&self) -> impl Iterator<Item = impl Iterator<Item = Slot>> {
        self.sets_of_copies().map(|set| set.iter().map(|copy| copy.slot))
    }

    fn sets_of_copies(&self) -> impl Iterator<Item = &[copies::Copy]> {
        self.copies
            .get_or_init(|| copies::find(self))
            .chunk_by(|one, next| one.original == next.original)
            .filter(|set| set.len() > 1)
    }

    /// By slot: whether another row has the same text.
    pub(crate) fn repeated(&self) -> &[bool] {
        self.repeated.get_or_init(|| repeated::find(self))
    }

    /// The names of all fields, some of them several times.
    pub fn field_names(&self) -> impl Iterator<Item = &String> {
        let of_groups = (0..self.groups()).map(|group| self.columns(group));
        let of_groups =
            of_groups.flat_map(|columns| columns.cells.iter().chain(&columns.typed)).map(|(name, _)| name);
        of_groups.chain(self.tables.iter().flat_map(|source| source.table.fields.keys()))
    }

    /// The values of a field by slot, unless no row has it. Its dictionary may have values that no row has.
    pub fn column(&self, name: &str) -> Option<Arc<Column>> {
        if !self.field_names().any(|known| is_same_field(known, name)) {
            return None;
        }
        if let Some((_, column)) = self.columns.lock().iter().find(|(known, _)| is_same_field(known, name)) {
            return Some(column.clone());
        }

        let column = Arc::new(self.read_column(name));
        let mut kept = self.columns.lock();
        kept.insert(0, (name.to_owned(), column.clone()));
        kept.truncate(KEPT_COLUMNS);
        Some(column)
    }

    /// As in [`Columns::fields`], a field of the table overrides a cell, and a typed field overrides both.
    fn read_column(&self, name: &str) -> Column {
        let mut dictionary = Dictionary::default();
        let mut code_of = |value: &str| if value.is_empty() { 0 } else { dictionary.enter(value).0 + 1 };
        let mut codes = vec![0; self.len()];

        for (group, place) in self.groups.iter().enumerate() {
            let codes = &mut codes[self.slots_of(group)];
            let Columns { cells, typed, .. } = self.columns(group);
            let of_table = crate::fields::value_of(&self.tables[place.table].table.fields, name);
            let cells = if let Some(value) = of_table {
                codes.fill(code_of(value));
                &[]
            } else {
                cells.as_slice()
            };

            for (_, column) in cells.iter().chain(typed).filter(|(known, _)| is_same_field(known, name)) {
                let translated: Vec<u32> = column.values.iter().map(&mut code_of).collect();
                for (code, own) in codes.iter_mut().zip(&column.codes).filter(|(_, own)| **own > 0) {
                    *code = translated[*own as usize - 1];
                }
            }
        }

        for (code, _) in codes.iter_mut().zip(&self.standings).filter(|(_, it)| **it == Standing::Gone) {
            *code = 0;
        }
        Column { values: dictionary.strings, codes }
    }
}

/// Erases the names and fields that are not shown, also from the dictionaries, from which hints and warnings quote.
fn restrict(columns: &mut Arc<Columns>, standings: &[Standing], shown: Shown) {
    let is_unchanged = match shown {
        Shown::All => true,
        Shown::CurrentRows => !standings.contains(&Standing::EarlierVersion),
        Shown::Texts => false,
    };
    if is_unchanged {
        return;
    }

    let Columns { names, cells, typed, .. } = Arc::make_mut(columns);
    if shown == Shown::Texts {
        *names = Column::default();
        cells.clear();
        typed.clear();
        return;
    }

    let of_current = |column: &Column| {
        let rows = standings.iter().enumerate();
        Column::of(rows.map(|(row, standing)| column.get(row).filter(|_| *standing == Standing::Current)))
    };
    *names = of_current(names);
    for fields in [cells, typed] {
        fields.retain_mut(|(_, column)| {
            *column = of_current(column);
            column.has_values()
        });
    }
}

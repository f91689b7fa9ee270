//! A table in memory, without its texts.

use crate::{Columns, GroupRecord, Retired, RowEdit, Values, is_in_table, row_id, serial_of};
use base::ids::DocumentId;
use std::collections::BTreeMap;
use std::sync::Arc;

#[derive(Clone, Debug)]
pub struct Table {
    pub id: DocumentId,
    /// That of its file. A row without a name is called after it.
    pub name: String,
    /// Those that all its rows have.
    pub fields: Values,
    pub groups: Vec<Group>,
    pub last_serial: u32,
}

#[derive(Clone, Debug)]
pub struct Group {
    pub record: GroupRecord,
    /// Shared with the cache of decoded blocks until they are changed.
    pub columns: Arc<Columns>,
    /// Whether the columns differ from those in its blocks.
    pub is_changed: bool,
}

/// A row of a table, by the index of its group and its position there.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Row {
    pub group: u32,
    pub position: u32,
}

impl Group {
    pub fn columns_mut(&mut self) -> &mut Columns {
        self.is_changed = true;
        Arc::make_mut(&mut self.columns)
    }

    #[inline]
    pub fn number(&self, position: usize) -> u32 {
        self.columns.numbers[position].wrapping_add_signed(self.record.shift)
    }
}

impl Table {
    pub fn new(id: DocumentId, name: String) -> Table {
        Table { id, name, fields: Values::new(), groups: Vec::new(), last_serial: 0 }
    }

    /// Gives the rows of a new group the next serials.
    pub fn push(&mut self, record: GroupRecord, columns: Arc<Columns>) {
        let record = GroupRecord { first: self.last_serial + 1, ..record };
        self.last_serial += columns.len() as u32;
        self.groups.push(Group { record, columns, is_changed: true });
    }

    /// All rows, whether they count or not.
    pub fn rows(&self) -> impl Iterator<Item = Row> {
        let of_group = |(group, stored): (u32, &Group)| {
            (0..stored.columns.len() as u32).map(move |position| Row { group, position })
        };
        (0..).zip(&self.groups).flat_map(of_group)
    }

    /// The rows that do not count, with the reason.
    pub fn retired(&self) -> impl Iterator<Item = (Row, Retired)> {
        (0..).zip(&self.groups).flat_map(|(group, stored)| {
            stored.columns.retired.iter().map(move |(&position, how)| (Row { group, position }, *how))
        })
    }

    #[inline]
    pub fn columns(&self, row: Row) -> &Columns {
        &self.groups[row.group as usize].columns
    }

    #[inline]
    pub fn id_of(&self, row: Row) -> DocumentId {
        let group = &self.groups[row.group as usize];
        row_id(self.id, group.record.first.wrapping_add(group.columns.offsets[row.position as usize]))
    }

    /// It may be deleted, or in the trash.
    pub fn find(&self, id: DocumentId) -> Option<Row> {
        if !is_in_table(self.id, id) {
            return None;
        }
        let serial = serial_of(self.id, id);
        let group = self.groups.partition_point(|group| group.record.first <= serial).checked_sub(1)?;
        let position = self.groups[group].columns.position_of(serial - self.groups[group].record.first)?;
        Some(Row { group: group as u32, position: position as u32 })
    }

    /// The name that it has from a cell, or from a person.
    pub fn own_name(&self, row: Row) -> Option<&str> {
        self.columns(row).names.get(row.position as usize)
    }

    pub fn number(&self, row: Row) -> u32 {
        self.groups[row.group as usize].number(row.position as usize)
    }

    pub fn name_of(&self, row: Row) -> String {
        self.own_name(row).map_or_else(|| format!("{}, row {}", self.name, self.number(row)), str::to_owned)
    }

    pub fn fields_of(&self, row: Row) -> Values {
        self.columns(row).fields(row.position as usize, &self.fields)
    }

    pub fn retirement(&self, row: Row) -> Option<Retired> {
        self.columns(row).retirement(row.position as usize)
    }

    /// `None` lets it count again.
    pub fn retire(&mut self, row: Row, how: Option<Retired>) {
        if self.retirement(row) == how {
            return;
        }
        let retired = &mut self.groups[row.group as usize].columns_mut().retired;
        match how {
            Some(how) => retired.insert(row.position, how),
            None => retired.remove(&row.position),
        };
    }

    pub fn set_typed(&mut self, row: Row, name: &str, value: &str) {
        self.groups[row.group as usize].columns_mut().set_typed(row.position as usize, name, value);
    }

    /// Applies the edits that are not in its blocks yet.
    pub fn fold(&mut self, edits: &[(DocumentId, RowEdit)]) {
        let mut deleted = BTreeMap::new();
        for (id, edit) in edits {
            let Some(row) = self.find(*id) else { continue };
            if edit.is_deleted {
                deleted.insert(*id, self.retirement(row));
                self.retire(row, Some(Retired::Deleted));
                continue;
            }

            if let Some(name) = &edit.name {
                self.groups[row.group as usize].columns_mut().names.set(row.position as usize, Some(name));
            }
            for (name, value) in &edit.fields {
                self.set_typed(row, name, value);
            }
        }
        self.pass_back(&deleted);
    }

    /// A row whose successor is `deleted` takes that one's place. If that was the current version, the row counts again.
    fn pass_back(&mut self, deleted: &BTreeMap<DocumentId, Option<Retired>>) {
        if deleted.is_empty() {
            return;
        }
        for (row, how) in self.retired().collect::<Vec<_>>() {
            let mut place = Some(how);
            for _ in 0..deleted.len() {
                let Some(Retired::Replaced(successor)) = place else { break };
                let Some(theirs) = deleted.get(&successor) else { break };
                place = *theirs;
            }
            // A deletion reaches no further than the row that was named.
            if how != Retired::Deleted && place != Some(Retired::Deleted) {
                self.retire(row, place);
            }
        }
    }

    /// Lets an earlier version count in place of the current one. Returns that, if it is in this table.
    pub fn restore(&mut self, row: Row) -> Option<Row> {
        let mut current = row;
        for _ in 0..=self.last_serial {
            let Some(Retired::Replaced(successor)) = self.retirement(current) else { break };
            let Some(next) = self.find(successor) else { break };
            current = next;
        }

        let is_replaced = current != row && self.retirement(current).is_none();
        self.retire(row, None);
        if is_replaced {
            self.retire(current, Some(Retired::Replaced(self.id_of(row))));
        }
        Some(current).filter(|_| is_replaced)
    }

    /// Gives rows new places in the file. `number` is `None` for one that has none, whose number does not matter.
    pub(crate) fn renumber(&mut self, number: impl Fn(Row) -> Option<u32>) {
        for (group, stored) in (0..).zip(&mut self.groups) {
            let wanted: Vec<Option<u32>> =
                (0..stored.columns.len() as u32).map(|position| number(Row { group, position })).collect();
            let mut shifts = (wanted.iter().zip(&stored.columns.numbers))
                .filter_map(|(wanted, known)| Some(wanted.as_ref()?.wrapping_sub(*known).cast_signed()));
            let Some(shift) = shifts.next() else { continue };
            if shifts.all(|other| other == shift) {
                stored.record.shift = shift;
                continue;
            }

            let numbers = wanted.iter().enumerate().map(|(at, wanted)| wanted.unwrap_or(stored.number(at))).collect();
            stored.columns_mut().numbers = numbers;
            stored.record.shift = 0;
        }
    }
}

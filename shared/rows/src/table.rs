//! A table in memory, without its texts.

use crate::columns::is_same_name;
use crate::{
    Column, Columns, CopiedRows, Digest, GroupRecord, Retired, RowEdit, Values, is_in_table, row_id,
    serial_of,
};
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
    /// Sorted by their serials.
    pub copies: Vec<CopiedRows>,
    /// The rows that people have deleted, and that the file of its project still has.
    pub withdrawn: Vec<Digest>,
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
        Table {
            id,
            name,
            fields: Values::new(),
            groups: Vec::new(),
            last_serial: 0,
            copies: Vec::new(),
            withdrawn: Vec::new(),
        }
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
        self.own_name(row).map_or_else(|| numbered_name(&self.name, self.number(row)), str::to_owned)
    }

    pub fn fields_of(&self, row: Row) -> Values {
        self.columns(row).fields(row.position as usize, &self.fields)
    }

    pub fn digest(&self, row: Row) -> Digest {
        self.columns(row).digests[row.position as usize]
    }

    /// The rows that count, in the order of the file.
    pub fn current_rows(&self) -> Vec<Row> {
        let mut rows: Vec<Row> = self.rows().filter(|row| self.retirement(*row).is_none()).collect();
        rows.sort_by_key(|row| self.number(*row));
        rows
    }

    /// The digests of the [`Table::current_rows`].
    pub fn digests(&self) -> Vec<Digest> {
        self.current_rows().into_iter().map(|row| self.digest(row)).collect()
    }

    fn serial(&self, row: Row) -> u32 {
        serial_of(self.id, self.id_of(row))
    }

    /// The table and the serial of the row of which this one is a copy, or else its own.
    fn original(&self, row: Row) -> (DocumentId, u32) {
        let serial = self.serial(row);
        match self.copies.get(self.copies.partition_point(|run| run.first + run.rows <= serial)) {
            Some(run) if run.first <= serial => (run.table, run.original + serial - run.first),
            _ => (self.id, serial),
        }
    }

    /// Records that some of its rows are copies of rows of the `other` table. Each pair has its own row first.
    pub fn add_copies(&mut self, other: &Table, pairs: impl IntoIterator<Item = [Row; 2]>) {
        let mut copies = self.copies.clone();
        for [own, theirs] in pairs {
            let (table, original) = other.original(theirs);
            if table != self.id && self.original(own).0 == self.id {
                copies.push(CopiedRows { first: self.serial(own), rows: 1, table, original });
            }
        }
        self.copies = CopiedRows::joined(copies);
    }

    /// Notes the current rows that these edits delete, so that they stay out when the file is read again. Must precede [`Table::fold`].
    pub fn withdraw(&mut self, edits: &[(DocumentId, RowEdit)]) {
        for (id, _) in edits.iter().filter(|(_, edit)| edit.is_deleted) {
            if let Some(row) = self.find(*id).filter(|row| self.retirement(*row).is_none()) {
                self.withdrawn.push(self.digest(row));
            }
        }
    }

    /// The names of the columns in which a row that counts has a value, among those that `of` chooses in each group.
    ///
    /// A column that only earlier versions have may have been removed for privacy.
    pub fn names_in_use(&self, of: fn(&Columns) -> &[(String, Column)]) -> Vec<String> {
        let mut names = Vec::new();
        for columns in self.groups.iter().map(|group| &*group.columns) {
            for (name, column) in of(columns) {
                let is_in_use = |row: usize| column.code(row) > 0 && columns.retirement(row).is_none();
                if !names.contains(name) && (0..columns.len()).any(is_in_use) {
                    names.push(name.clone());
                }
            }
        }
        names
    }

    /// The cell as the file has it, unless a typed value overrides it.
    pub fn cell(&self, row: Row, header: &str) -> Option<&str> {
        let (_, column) = self.columns(row).cells.iter().find(|(known, _)| known == header)?;
        column.get(row.position as usize)
    }

    /// Includes the empty values of cleared fields.
    pub fn typed_fields(&self, row: Row) -> Values {
        self.columns(row).typed_fields(row.position as usize)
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

    /// Lets the table's own value of a field apply to all rows.
    pub fn forget_typed(&mut self, name: &str) {
        for group in &mut self.groups {
            if group.columns.typed.iter().any(|(known, _)| is_same_name(known, name)) {
                let columns = group.columns_mut();
                columns.typed.retain(|(known, _)| !is_same_name(known, name));
                columns.overridden.forget(name);
            }
        }
    }

    /// Takes rows out of the trash. One that was overwritten becomes the earliest version of what has taken its place.
    pub fn recover(&mut self, rows: &[Row]) {
        let mut predecessors = self.predecessors();
        for &row in rows {
            let Some(Retired::Trashed { successor, .. }) = self.retirement(row) else { continue };
            if successor.is_none() {
                self.retire(row, None);
                continue;
            }

            let overwriter = |row: &Row| match self.retirement(*row) {
                Some(Retired::Trashed { successor, .. }) => self.find(successor?),
                _ => None,
            };
            let latest = self.end_of(row, overwriter);
            let is_listed = matches!(self.retirement(latest), None | Some(Retired::Replaced(_)));
            let earliest = self.end_of(latest, |row| predecessors.get(&self.id_of(*row)).copied());

            let successor = if is_listed { self.id_of(earliest) } else { self.id };
            self.retire(row, Some(Retired::Replaced(successor)));
            predecessors.insert(successor, row);
        }
    }

    /// Applies the edits that are not in its blocks yet. Returns whether an earlier version counts again.
    pub fn fold(&mut self, edits: &[(DocumentId, RowEdit)]) -> bool {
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
        !deleted.is_empty() && self.pass_back(&deleted)
    }

    /// A row whose successor is `deleted` takes that one's place. If that was the current version, the row counts again.
    fn pass_back(&mut self, deleted: &BTreeMap<DocumentId, Option<Retired>>) -> bool {
        let mut has_revived = false;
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
                has_revived |= place.is_none();
            }
        }
        has_revived
    }

    /// Deletes those of the `replaced` rows that say nothing which their successors do not. Returns the others.
    pub fn drop_repeated(&mut self, mut replaced: Vec<DocumentId>) -> Vec<DocumentId> {
        let predecessors = self.predecessors();
        replaced.retain(|id| {
            let Some(row) = self.find(*id) else { return true };
            let successor = self.successor(row).and_then(|successor| self.find(successor));
            let is_repeated = successor.is_some_and(|successor| {
                self.digest(row) == self.digest(successor)
                    && self.own_name(row) == self.own_name(successor)
                    && self.typed_fields(row) == self.typed_fields(successor)
            });
            let stays = !is_repeated || predecessors.contains_key(id);
            if !stays {
                self.retire(row, Some(Retired::Deleted));
            }
            stays
        });
        replaced
    }

    /// Lets earlier versions count in place of the current ones. Returns those of them that are in this table.
    pub fn restore(&mut self, rows: &[Row]) -> Vec<Row> {
        self.revive(rows, true)
    }

    /// Lets retired rows count again, each as the latest of its versions. Those stay one chain, since the deletion of a row with two
    /// predecessors would revive both.
    pub(crate) fn revive(&mut self, rows: &[Row], replaces_current: bool) -> Vec<Row> {
        let mut predecessors = self.predecessors();
        let mut replaced = Vec::new();
        for &row in rows {
            let id = self.id_of(row);
            let latest = self.latest_version(row);
            let successor = self.successor(row);
            self.retire(row, None);
            let Some(successor) = successor else { continue };

            predecessors.remove(&successor);
            if let Some(predecessor) = predecessors.remove(&id) {
                self.retire(predecessor, Some(Retired::Replaced(successor)));
                predecessors.insert(successor, predecessor);
            }

            let has_left = self.retirement(latest) == Some(Retired::Replaced(self.id));
            let is_replaced = replaces_current && latest != row && self.retirement(latest).is_none();
            if has_left || is_replaced {
                self.retire(latest, Some(Retired::Replaced(id)));
                predecessors.insert(id, latest);
            }
            if is_replaced {
                replaced.push(latest);
            }
        }
        replaced
    }

    /// The row that has replaced this one. It may be in another table.
    fn successor(&self, row: Row) -> Option<DocumentId> {
        let Retired::Replaced(successor) = self.retirement(row)? else { return None };
        Some(successor).filter(|successor| *successor != self.id)
    }

    /// The earlier versions, by their successors.
    fn predecessors(&self) -> BTreeMap<DocumentId, Row> {
        self.retired().filter_map(|(row, _)| Some((self.successor(row)?, row))).collect()
    }

    /// In this table.
    fn latest_version(&self, row: Row) -> Row {
        self.end_of(row, |row| self.find(self.successor(*row)?))
    }

    /// Follows a chain of versions.
    fn end_of(&self, row: Row, next: impl Fn(&Row) -> Option<Row>) -> Row {
        // A faulty writer may have made a cycle.
        std::iter::successors(Some(row), next).take(self.last_serial as usize).last().unwrap_or(row)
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

            let numbers =
                wanted.iter().enumerate().map(|(at, wanted)| wanted.unwrap_or(stored.number(at))).collect();
            stored.columns_mut().numbers = numbers;
            stored.record.shift = 0;
        }
    }
}

/// The name of a row that has none of its own.
pub fn numbered_name(table: &str, number: u32) -> String {
    format!("{table}, row {number}")
}

//! The rules by which release 0.5.0 found the rows that are in several tables, as after a second export.
//!
//! Equal answers in two surveys are no copies. Rows must therefore agree in their names, texts and fields, and their tables must be of the
//! same column, and either have the same file name or agree in most rows.

use base::ids::Hash;
use base::paths::{are_alike, last_part};
use corpus::storage::{RowList, Slot, SourceTable, Standing};
use questions::fields::{is_same_field, value_of};
use rows::{CopiedRows, Digest, Values, serial_of};
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// Fewer rows can agree by chance, as the first answers of two surveys do.
const AGREEING_ROWS_MIN: usize = 4;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Name {
    Number(u32),
    /// A digest of it.
    Own(u64),
}

struct Keyed {
    key: (Digest, Name),
    table: u32,
    slot: Slot,
}

fn have_same_columns(one: &SourceTable, other: &SourceTable) -> bool {
    let [ours, theirs] = [one, other].map(|table| &table.text_columns);
    ours.len() == theirs.len() && ours.iter().zip(theirs).all(|(one, other)| is_same_field(one, other))
}

/// Returns the copies in each table.
pub(super) fn find(list: &RowList) -> Vec<Vec<CopiedRows>> {
    let tables = list.tables();
    let mut rows = keyed_rows(list);
    rows.sort_unstable_by_key(|row| (row.key, Reverse(tables[row.table as usize].added_at), row.slot));
    let sets = || rows.chunk_by(|one, next| one.key == next.key).filter(|set| set.len() > 1);

    let mut sizes = vec![0usize; tables.len()];
    rows.iter().for_each(|row| sizes[row.table as usize] += 1);
    let mut shared: BTreeMap<[u32; 2], usize> = BTreeMap::new();
    for set in sets().filter(|set| matches!(set[0].key.1, Name::Own(_))) {
        for (at, row) in set.iter().enumerate() {
            set[..at].iter().for_each(|newer| *shared.entry([newer.table, row.table]).or_default() += 1);
        }
    }

    let are_one_table = |pair: [u32; 2]| {
        let [one, other] = pair.map(|table| &tables[table as usize]);
        let smaller = sizes[pair[0] as usize].min(sizes[pair[1] as usize]);
        let mostly_agree =
            shared.get(&pair).is_some_and(|shared| *shared >= AGREEING_ROWS_MIN && 2 * shared > smaller);
        pair[0] != pair[1]
            && !contradict(&one.table.fields, &other.table.fields)
            && have_same_columns(one, other)
            && (mostly_agree || are_alike(&one.table.name, &other.table.name))
    };

    let serial = |row: &Keyed| serial_of(tables[row.table as usize].table.id, list.id(row.slot));
    let mut copies = vec![Vec::new(); tables.len()];
    for set in sets() {
        let mut rest: Vec<&Keyed> = set.iter().collect();
        while !rest.is_empty() {
            let mut equal = vec![rest.remove(0)];
            rest.retain(|row| {
                let is_copy = equal.iter().all(|newer| {
                    are_one_table([newer.table, row.table])
                        && !differ_in_typed_fields(list, [newer.slot, row.slot])
                });
                equal.extend(is_copy.then_some(*row));
                !is_copy
            });

            let table = tables[equal[0].table as usize].table.id;
            for row in &equal[1..] {
                copies[row.table as usize].push(CopiedRows {
                    first: serial(row),
                    rows: 1,
                    table,
                    original: serial(equal[0]),
                });
            }
        }
    }
    copies.into_iter().map(CopiedRows::joined).collect()
}

/// Whether a field says that they come from different sources. A group may only be the folder of a file.
fn contradict(one: &Values, other: &Values) -> bool {
    one.iter().any(|(name, own)| name != "group" && value_of(other, name).is_some_and(|theirs| theirs != own))
}

fn differ_in_typed_fields(list: &RowList, slots: [Slot; 2]) -> bool {
    if !slots.iter().any(|slot| has_typed_fields(list, *slot)) {
        return false;
    }
    let [one, other] = slots.map(|slot| list.row(slot)).map(|(table, row)| table.fields_of(row));
    contradict(&one, &other)
}

fn has_typed_fields(list: &RowList, slot: Slot) -> bool {
    let (table, row) = list.row(slot);
    table.columns(row).typed.iter().any(|(_, column)| column.code(row.position as usize) > 0)
}

/// The current rows of the tables that may have copies.
fn keyed_rows(list: &RowList) -> Vec<Keyed> {
    let tables = list.tables();
    let has_names =
        |source: &SourceTable| source.table.groups.iter().any(|group| !group.columns.names.codes.is_empty());
    let may_have_copies = |number: usize| {
        let own = &tables[number];
        let mut others =
            tables.iter().enumerate().filter(|(other, _)| *other != number).map(|(_, other)| other);
        others.any(|other| {
            have_same_columns(own, other)
                && (are_alike(&own.table.name, &other.table.name) || has_names(own) && has_names(other))
        })
    };

    let mut rows = Vec::new();
    for number in (0..tables.len()).filter(|number| may_have_copies(*number)) {
        let table = &tables[number].table;
        let all = table.rows().zip(list.slots_of_table(number));
        for (row, slot) in all.filter(|(_, slot)| list.standings()[*slot] == Standing::Current) {
            let own = table.own_name(row).map(|name| Digest::of_text(Hash::of(last_part(name).as_bytes())));
            let name = own.map_or(Name::Number(table.number(row)), Name::Own);
            let key = (table.columns(row).digests[row.position as usize], name);
            rows.push(Keyed { key, table: number as u32, slot: slot as Slot });
        }
    }
    rows
}

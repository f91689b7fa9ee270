//! Sorts rows by name. Most are named after their numbers, and need no collation.

use super::{RowList, Slot, Standing};
use base::ids::DocumentId;
use search::collation::name_key;

/// Texts with the same name are in the order of their ids.
pub type Key = (Vec<u8>, Option<DocumentId>);

/// Merges two sorted lists. It computes few keys if one of them is short.
pub fn merge(one: Vec<u32>, other: Vec<u32>, key: &dyn Fn(u32) -> Key) -> Vec<u32> {
    let (long, short) = if one.len() >= other.len() { (one, other) } else { (other, one) };
    if short.is_empty() {
        return long;
    }

    let mut merged = Vec::with_capacity(long.len() + short.len());
    let mut rest = long.as_slice();
    for item in short {
        let own = key(item);
        // Doubling steps find a near place as quickly as a far one.
        let mut reach = 1;
        while reach < rest.len() && key(rest[reach - 1]) < own {
            reach *= 2;
        }
        let before = rest[..reach.min(rest.len())].partition_point(|other| key(*other) < own);
        merged.extend_from_slice(&rest[..before]);
        merged.push(item);
        rest = &rest[before..];
    }
    merged.extend_from_slice(rest);
    merged
}

pub fn by_name(list: &RowList) -> Vec<Slot> {
    let prefix = |table: usize| name_key(&format!("{}, row", list.tables()[table].table.name));
    let mut groups: Vec<(Vec<u8>, usize)> =
        (0..list.groups()).map(|group| (prefix(list.place_of(group).0), group)).collect();
    groups.sort();

    let mut numbered = Vec::new();
    let mut named = Vec::new();
    for namesakes in groups.chunk_by(|one, next| one.0 == next.0) {
        let mut rows: Vec<(u32, Slot)> = Vec::new();
        for (_, group) in namesakes {
            let (table, number) = list.place_of(*group);
            let stored = &list.tables()[table].table.groups[number];
            let slots = list.slots_of(*group).enumerate();
            for (position, slot) in slots.filter(|(_, slot)| list.standings()[*slot] != Standing::Gone) {
                match stored.columns.names.get(position) {
                    Some(name) => named.push((name, slot as Slot)),
                    None => rows.push((stored.number(position), slot as Slot)),
                }
            }
        }
        numbered.extend(sorted(list, rows));
    }

    merge(numbered, sorted_names(list, &named), &|slot| list.sort_key(slot))
}

fn sorted_names(list: &RowList, named: &[(&str, Slot)]) -> Vec<Slot> {
    // One buffer for all keys takes half the memory of one for each.
    let mut keys = Vec::new();
    let mut ends = Vec::with_capacity(named.len());
    for (name, _) in named {
        keys.append(&mut name_key(name));
        ends.push(keys.len());
    }
    let starts = [0].iter().chain(&ends);
    let rows = starts.zip(&ends).zip(named).map(|((start, end), (_, slot))| (&keys[*start..*end], *slot));
    sorted(list, rows.collect())
}

fn sorted<K: Ord>(list: &RowList, mut rows: Vec<(K, Slot)>) -> Vec<Slot> {
    rows.sort_by(|one, other| one.0.cmp(&other.0).then_with(|| list.id(one.1).cmp(&list.id(other.1))));
    rows.into_iter().map(|(_, slot)| slot).collect()
}

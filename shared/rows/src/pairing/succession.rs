//! Links the rows that have changed to their later versions, so that they are restored and deleted together.
//!
//! A link passes on no typed value, so it needs no proof.

use super::version::{Key, Marks, Version, for_equal_keys, text_key};
use super::{Leaving, Tally, hash_of};
use crate::{Retired, Row, Table};
use base::ids::DocumentId;

pub struct Succession {
    /// Each old row with the id of the row that takes its place.
    replaced: Vec<(Row, DocumentId)>,
    /// The old rows without a successor.
    gone: Vec<Row>,
    /// The number of all old rows.
    counted: usize,
}

impl Succession {
    /// The rows of `gone` are missing from the file, and those of `arrivals` have not counted before.
    pub fn of([mut gone, mut arrivals]: [Version<'_>; 2], proven: &[[Row; 2]], counted: usize) -> Succession {
        let is_gone = Marks::with(gone.table, gone.rows.iter().copied());
        let is_arrival = Marks::with(arrivals.table, arrivals.rows.iter().copied());
        let mut pairs = proven.to_vec();
        pairs.retain(|[old, new]| is_gone.has(*old) && is_arrival.has(*new));

        let name = |table: &Table, row: Row| table.own_name(row).map(hash_of);
        let number =
            |table: &Table, row: Row| table.own_name(row).is_none().then(|| table.number(row).into());
        let mut remove_paired = |pairs: &[[Row; 2]]| {
            for (side, version) in [&mut gone, &mut arrivals].into_iter().enumerate() {
                version.rows =
                    Marks::with(version.table, pairs.iter().map(|pair| pair[side])).others(&version.rows);
            }
            [(gone.table, gone.rows.clone()), (arrivals.table, arrivals.rows.clone())]
        };

        for (key, is_number) in [(&text_key as Key<'_>, false), (&name, false), (&number, true)] {
            let [(old_table, old), (new_table, new)] = remove_paired(&pairs);
            // Numbers alone say nothing, since every table has a row 2.
            if is_number && old.len() == counted && counted > 1 {
                break;
            }
            for_equal_keys([(old_table, &old), (new_table, &new)], key, &mut |old, new| {
                pairs.extend(old.iter().zip(new).map(|(old, new)| [*old, *new]));
            });
        }

        let [(_, gone), (new_table, _)] = remove_paired(&pairs);
        let replaced = pairs.into_iter().map(|[old, new]| (old, new_table.id_of(new))).collect();
        Succession { replaced, gone, counted }
    }

    /// Lets the old rows go on counting for which `stays` holds, given their successors.
    pub fn spare(&mut self, stays: impl Fn(Row, DocumentId) -> bool) -> Vec<(Row, DocumentId)> {
        self.replaced.extract_if(.., |(row, successor)| stays(*row, *successor)).collect()
    }

    pub fn retire(&self, old: &mut Table, leaving: Leaving, tally: &mut Tally) {
        let may_be_other_table = matches!(leaving, Leaving::UnlessMost) && 2 * self.gone.len() > self.counted;
        let replaced = self.replaced.iter().map(|(row, successor)| (*row, Some(*successor)));
        for (row, successor) in replaced.chain(self.gone.iter().map(|row| (*row, None))) {
            if let Leaving::ToTrash(since) = leaving {
                old.retire(row, Some(Retired::Trashed { since, successor }));
                tally.trashed += 1;
            } else if successor.is_none() && may_be_other_table {
                tally.kept.push(old.id_of(row));
            } else {
                old.retire(row, Some(Retired::Replaced(successor.unwrap_or(old.id))));
                tally.replaced.push(old.id_of(row));
            }
        }
    }
}

/// Makes each row that had left the table an earlier version of the new row as which it is back.
pub fn link_returned(table: &mut Table, pairs: &[[Row; 2]]) {
    for &[old, new] in pairs {
        let successor = table.id_of(new);
        match table.retirement(old) {
            Some(Retired::Replaced(_)) => table.retire(old, Some(Retired::Replaced(successor))),
            Some(Retired::Trashed { since, .. }) => {
                table.retire(old, Some(Retired::Trashed { since, successor: Some(successor) }))
            }
            Some(Retired::Deleted) | None => {}
        }
    }
}

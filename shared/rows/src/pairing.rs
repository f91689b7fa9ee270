//! Makes a table's next version from the rows of a file.
//!
//! A row whose text and cells are unchanged keeps its id, its typed fields and its place in the blocks. The others are appended. Such a row
//! inherits typed fields only if it is certainly the same one: by its name and id, or by its text and all cells that both versions have.

use crate::columns::is_same_name;
use crate::{Columns, Digest, GroupRecord, Malformed, NewGroup, Retired, Row, Table, Texts, TextsWriter};
use base::ids::DocumentId;
use base::time::Time;
use foldhash::fast::FixedState;
use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher as _, Hash};
use std::sync::Arc;

/// What becomes of the rows that a new version lacks.
#[derive(Clone, Copy, Debug)]
pub enum Leaving {
    /// They stay as earlier versions. If they are the majority, the file may be another table, and they go on counting.
    AsVersions,
    /// In a project.
    ToTrash(Time),
}

/// Compares the rows of a file with those of a table, group by group.
#[derive(Debug)]
pub struct Pairing {
    /// The old rows, sorted by their digests. Among equal ones, those that count come first, in the order of the file.
    known: Vec<Known>,
    /// For each row of the file: its number there, and its row in the table unless it is new.
    lines: Vec<(u32, Option<DocumentId>)>,
}

#[derive(Clone, Copy, Debug)]
struct Known {
    digest: Digest,
    id: DocumentId,
    /// In the first of several equal ones: how many rows of the file are equal to them.
    seen: u32,
}

/// The next version of a table.
#[derive(Debug)]
pub struct Paired {
    pub table: Table,
    /// The rows of the file in their order, and whether each was stored already.
    pub rows: Vec<(Row, bool)>,
    pub tally: Tally,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Tally {
    /// The rows that have become earlier versions.
    pub replaced: Vec<DocumentId>,
    /// Those that the file lacks, and that still count.
    pub kept: Vec<DocumentId>,
    pub trashed: usize,
    /// The typed fields that stay with earlier rows, each with the number of those.
    pub left_behind: BTreeMap<String, usize>,
}

fn hash_of(value: impl Hash) -> u64 {
    FixedState::default().hash_one(value)
}

fn digest_of(table: &Table, row: Row) -> Digest {
    table.columns(row).digests[row.position as usize]
}

fn typed_of(table: &Table, row: Row) -> crate::Values {
    table.columns(row).typed_fields(row.position as usize)
}

impl Pairing {
    pub fn new(old: &Table) -> Pairing {
        let mut rows: Vec<Row> =
            old.rows().filter(|row| old.retirement(*row) != Some(Retired::Deleted)).collect();
        rows.sort_by_cached_key(|row| {
            (digest_of(old, *row), old.retirement(*row).is_some(), old.number(*row))
        });
        let known = |row: &Row| Known { digest: digest_of(old, *row), id: old.id_of(*row), seen: 0 };
        Pairing { known: rows.iter().map(known).collect(), lines: Vec::new() }
    }

    /// Takes the file's next group, and returns those of its rows that have to be stored.
    pub fn take(&mut self, group: NewGroup) -> Result<Option<NewGroup>, Malformed> {
        let mut new = Vec::new();
        for (position, (digest, number)) in
            (0..).zip(group.columns.digests.iter().zip(&group.columns.numbers))
        {
            let known = self.claim(*digest);
            self.lines.push((*number, known));
            if known.is_none() {
                new.push(position);
            }
        }
        if new.len() == group.columns.len() {
            return Ok(Some(group));
        }
        if new.is_empty() {
            return Ok(None);
        }

        let texts = Texts::decode(&group.texts)?;
        let mut writer = TextsWriter::default();
        for (offset, position) in (0..).zip(&new) {
            writer.push(offset, texts.row(*position as usize));
        }
        let columns = Columns { offsets: (0..new.len() as u32).collect(), ..group.columns.select(&new) };
        Ok(Some(NewGroup { texts: writer.take(), columns }))
    }

    fn claim(&mut self, digest: Digest) -> Option<DocumentId> {
        let first = self.known.partition_point(|known| known.digest < digest);
        let head = self.known.get_mut(first).filter(|head| head.digest == digest)?;
        head.seen += 1;
        let next = first + head.seen as usize - 1;
        self.known.get(next).filter(|known| known.digest == digest).map(|known| known.id)
    }

    /// The number of rows that the file has had so far.
    pub fn rows(&self) -> usize {
        self.lines.len()
    }

    /// Builds the next version. `table` is the old one as it is now, and `new` are the rows that [`Pairing::take`] has returned.
    pub fn finish(
        &self,
        mut table: Table,
        new: Vec<(GroupRecord, Arc<Columns>)>,
        leaving: Leaving,
    ) -> Paired {
        let counted: Vec<Row> = table.rows().filter(|row| table.retirement(*row).is_none()).collect();
        let old_groups = table.groups.len() as u32;
        for (record, columns) in new {
            table.push(record, columns);
        }

        // A row that was deleted while the file was being read stays deleted.
        let mut appended = table.rows().filter(|row| row.group >= old_groups);
        let mut numbers: Vec<Vec<Option<u32>>> = Vec::new();
        let mut rows = Vec::with_capacity(self.lines.len());
        numbers.extend(
            table.groups.iter().take(old_groups as usize).map(|group| vec![None; group.columns.len()]),
        );
        for (number, known) in &self.lines {
            let row = known.map_or_else(|| appended.next(), |id| table.find(id));
            let Some(row) = row.filter(|row| table.retirement(*row) != Some(Retired::Deleted)) else {
                continue;
            };
            if known.is_some() {
                numbers[row.group as usize][row.position as usize] = Some(*number);
            }
            rows.push((row, known.is_some()));
        }
        drop(appended);

        let number = |row: Row| *numbers.get(row.group as usize)?.get(row.position as usize)?;
        let mut tally = Tally::default();
        self.withdraw_doubtful_fields(&mut table, &number, &mut tally);

        let gone: Vec<Row> = counted.iter().copied().filter(|row| number(*row).is_none()).collect();
        let is_arrival = |(row, is_known): &&(Row, bool)| !is_known || table.retirement(*row).is_some();
        let arrivals: Vec<Row> = rows.iter().filter(is_arrival).map(|(row, _)| *row).collect();
        let new_number = |row: Row| number(row).unwrap_or_else(|| table.number(row));
        let matching = Matching::of((&table, gone), (&table, arrivals.clone()), counted.len(), &new_number);

        table.revive(&arrivals, false);
        for (row, name, value) in matching.inheritance(&table, &table, &mut tally) {
            table.set_typed(row, &name, &value);
        }
        let successors = matching.successors(&table);
        matching.retire(&mut table, successors, leaving, &mut tally);
        table.renumber(number);
        Paired { table, rows, tally }
    }

    /// If one of several equal rows has come or gone, nothing says which. Their typed fields are then cleared, unless they all have the
    /// same. The values are kept under another name, so that a person can decide.
    fn withdraw_doubtful_fields(
        &self,
        table: &mut Table,
        number: &dyn Fn(Row) -> Option<u32>,
        tally: &mut Tally,
    ) {
        let recurs = |equal: &&[Known]| equal.len() > 1 || equal[0].seen > 1;
        for equal in self.known.chunk_by(|one, next| one.digest == next.digest).filter(recurs) {
            let rows = equal.iter().filter_map(|known| table.find(known.id));
            let rows: Vec<Row> = rows.filter(|row| table.retirement(*row).is_none()).collect();
            let seen = equal[0].seen as usize;
            let has_typed = rows.iter().any(|row| !table.columns(*row).typed.is_empty());
            if !has_typed || seen == 0 || seen == rows.len() {
                continue;
            }

            // Rows that are where they were are the same ones, unless a neighbour may have moved up.
            let stays = |row: &Row| number(*row).is_none_or(|number| number == table.number(*row));
            let may_move_up = |pair: &[Row]| {
                number(pair[1]).is_none() && number(pair[0]).map(|it| it + 1) == Some(table.number(pair[1]))
            };
            if rows.iter().all(stays) && !rows.windows(2).any(may_move_up) {
                continue;
            }

            let typed: Vec<crate::Values> = rows.iter().map(|row| typed_of(table, *row)).collect();
            for (row, own) in rows.iter().zip(&typed).filter(|(row, _)| number(**row).is_some()) {
                for (name, value) in own.iter().filter(|(name, _)| !name.ends_with(DOUBTFUL)) {
                    // A row that has come has no typed fields.
                    let differs =
                        seen > rows.len() || typed.iter().any(|other| other.get(name) != Some(value));
                    if !value.is_empty() && differs {
                        table.set_typed(*row, name, "");
                        table.set_typed(*row, &format!("{name}{DOUBTFUL}"), value);
                        *tally.left_behind.entry(name.clone()).or_default() += 1;
                    }
                }
            }
        }
    }

    /// Lets the rows of `new` replace those of another table. Equal ones stay in both, and count once as copies. Returns the typed fields
    /// that the new rows inherit.
    pub fn supersede(old: &mut Table, new: &Table, tally: &mut Tally) -> Vec<(Row, String, String)> {
        let current =
            |table: &Table| table.rows().filter(|row| table.retirement(*row).is_none()).collect::<Vec<_>>();
        let counted = current(old);
        let mut matching =
            Matching::of((old, counted.clone()), (new, current(new)), counted.len(), &|row| new.number(row));

        let inherited = matching.inheritance(old, new, tally);
        matching.pairs.retain(|pair| {
            digest_of(old, pair.old) != digest_of(new, pair.new)
                || old.name_of(pair.old) != new.name_of(pair.new)
        });
        let successors = matching.successors(new);
        matching.retire(old, successors, Leaving::AsVersions, tally);
        inherited
    }
}

/// Ends the name of a typed field that may belong to an equal row.
const DOUBTFUL: &str = " (uncertain)";

/// The header of the cells that tell rows with one name apart.
const ID: &str = "id";

/// `Great` for `Great (2)`.
fn without_number(name: &str) -> Option<&str> {
    let (first, number) = name.strip_suffix(')')?.rsplit_once(" (")?;
    number.parse::<u32>().ok().map(|_| first)
}

/// The names that several rows of a version have had. The second of those rows has the number 2.
fn recurring_names(tables: [&Table; 2]) -> BTreeSet<&str> {
    let groups = tables.into_iter().flat_map(|table| &table.groups);
    groups
        .flat_map(|group| group.columns.names.values.iter())
        .filter_map(|name| name.strip_suffix(" (2)"))
        .collect()
}

/// The old rows that have changed or gone, and the new ones that have taken their places.
struct Matching {
    pairs: Vec<Pair>,
    gone: Vec<Row>,
    arrivals: Vec<Row>,
    /// Otherwise the file may be another table of the same name.
    is_convincing: bool,
}

#[derive(Clone, Copy)]
struct Pair {
    old: Row,
    new: Row,
    is_certain: bool,
}

type Key<'a> = &'a dyn Fn(&Table, Row) -> Option<u64>;

impl Matching {
    /// `counted` is the number of all old rows, and `new_number` gives an arrival's place in the file.
    fn of(
        (old, gone): (&Table, Vec<Row>),
        (new, arrivals): (&Table, Vec<Row>),
        counted: usize,
        new_number: &dyn Fn(Row) -> u32,
    ) -> Matching {
        let mut matching = Matching { pairs: Vec::new(), gone, arrivals, is_convincing: true };
        let headers = |table: &Table, rows: &[Row]| -> BTreeSet<String> {
            let groups =
                rows.chunk_by(|one, next| one.group == next.group).map(|rows| table.columns(rows[0]));
            groups.flat_map(|columns| &columns.cells).map(|(header, _)| header.clone()).collect()
        };
        let shared = &headers(old, &matching.gone) & &headers(new, &matching.arrivals);
        let whole_row = |table: &Table, row: Row| {
            let cells = table.columns(row).cells.iter().filter(|(header, _)| shared.contains(header));
            let values = cells
                .filter_map(|(header, column)| Some(hash_of((header, column.get(row.position as usize)?))));
            Some(hash_of((digest_of(table, row).text, values.fold(0, u64::wrapping_add))))
        };
        let name = |table: &Table, row: Row| table.own_name(row).map(hash_of);
        let text = |table: &Table, row: Row| Some(digest_of(table, row).text);

        // The number after a name that recurs is only a place in the file.
        let recurring = OnceCell::new();
        let recurs = |name: &str| recurring.get_or_init(|| recurring_names([old, new])).contains(name);
        let id_header = shared.iter().find(|header| is_same_name(header, ID));
        let identity = |table: &Table, row: Row| {
            let name = table.own_name(row)?;
            let cells = table.columns(row).cells.iter().find(|(header, _)| Some(header) == id_header);
            let id = cells.and_then(|(_, ids)| ids.get(row.position as usize));
            match without_number(name).filter(|first| recurs(first)).or(Some(name).filter(|_| recurs(name))) {
                Some(name) => id.filter(|id| *id != name).map(|id| hash_of((name, Some(id)))),
                None => Some(hash_of((name, id))),
            }
        };
        let name_and_text = |table: &Table, row: Row| {
            let name = table.own_name(row).filter(|name| !recurs(without_number(name).unwrap_or(name)))?;
            Some(hash_of((name, text(table, row))))
        };

        matching.pair_by([old, new], [&whole_row; 2], true);
        matching.pair_by([old, new], [&identity; 2], true);
        matching.pair_by([old, new], [&name_and_text; 2], true);
        matching.pair_by([old, new], [&text; 2], false);
        matching.pair_by([old, new], [&name; 2], false);

        // A number alone proves nothing, since every table has a row 2.
        if matching.gone.len() < counted || counted == 1 {
            let number =
                |table: &Table, row: Row| table.own_name(row).is_none().then(|| table.number(row).into());
            let arrival =
                |table: &Table, row: Row| table.own_name(row).is_none().then(|| new_number(row).into());
            matching.pair_by([old, new], [&number, &arrival], false);
        }
        matching.is_convincing = 2 * matching.gone.len() <= counted;
        matching
    }

    /// Pairs rows with equal keys in their order. Such a pair is certain only if the key `identifies` a row, and both sides have as many.
    fn pair_by(&mut self, tables: [&Table; 2], keys: [Key<'_>; 2], identifies: bool) {
        if self.gone.is_empty() || self.arrivals.is_empty() {
            return;
        }
        let sorted = |side: usize, rows: &[Row]| {
            let mut keyed: Vec<(u64, Row)> =
                rows.iter().filter_map(|row| Some((keys[side](tables[side], *row)?, *row))).collect();
            keyed.sort_by_key(|(key, _)| *key);
            keyed
        };
        let old = sorted(0, &self.gone);
        let new = sorted(1, &self.arrivals);

        let before = self.pairs.len();
        for equal in old.chunk_by(|one, next| one.0 == next.0) {
            let from = new.partition_point(|(key, _)| *key < equal[0].0);
            let others = &new[from..new.partition_point(|(key, _)| *key <= equal[0].0)];
            let is_certain = identifies && equal.len() == others.len();
            self.pairs.extend(equal.iter().zip(others).map(|(old, new)| Pair {
                old: old.1,
                new: new.1,
                is_certain,
            }));
        }

        let taken = |side: fn(&Pair) -> Row| {
            let mut rows: Vec<Row> = self.pairs[before..].iter().map(side).collect();
            rows.sort_unstable();
            rows
        };
        let old = taken(|pair| pair.old);
        let new = taken(|pair| pair.new);
        self.gone.retain(|row| old.binary_search(row).is_err());
        self.arrivals.retain(|row| new.binary_search(row).is_err());
    }

    /// The typed fields that new rows get. A cell of the new row is a later statement than a correction of the old one.
    fn inheritance(&self, old: &Table, new: &Table, tally: &mut Tally) -> Vec<(Row, String, String)> {
        let mut inherited = Vec::new();
        for pair in self.pairs.iter().filter(|pair| !old.columns(pair.old).typed.is_empty()) {
            for (name, value) in typed_of(old, pair.old) {
                let is_given = new.columns(pair.new).has_cells(&name)
                    || new.fields.keys().any(|given| {
                        is_same_name(given, &name) && old.fields.get(given) != new.fields.get(given)
                    });
                if is_given {
                    continue;
                }
                if pair.is_certain {
                    inherited.push((pair.new, name, value));
                } else if !value.is_empty() {
                    *tally.left_behind.entry(name).or_default() += 1;
                }
            }
        }
        inherited
    }

    fn successors(&self, new: &Table) -> Vec<DocumentId> {
        self.pairs.iter().map(|pair| new.id_of(pair.new)).collect()
    }

    fn retire(&self, old: &mut Table, successors: Vec<DocumentId>, leaving: Leaving, tally: &mut Tally) {
        let replaced = self.pairs.iter().map(|pair| pair.old).zip(successors.into_iter().map(Some));
        for (row, successor) in replaced.chain(self.gone.iter().map(|row| (*row, None))) {
            match leaving {
                Leaving::ToTrash(since) => {
                    old.retire(row, Some(Retired::Trashed { since, successor }));
                    tally.trashed += 1;
                }
                Leaving::AsVersions if successor.is_some() || self.is_convincing => {
                    old.retire(row, Some(Retired::Replaced(successor.unwrap_or(old.id))));
                    tally.replaced.push(old.id_of(row));
                }
                Leaving::AsVersions => tally.kept.push(old.id_of(row)),
            }
        }
    }
}

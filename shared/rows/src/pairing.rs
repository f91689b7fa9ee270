//! Makes a table's next version from the rows of a file.
//!
//! A row whose text and cells are unchanged keeps its id and its place in the blocks. The others are appended. [`proof`] then finds the
//! rows that are certainly the same, [`inheritance`] passes on their typed values, and [`succession`] retires the old rows.

mod headers;
mod inheritance;
mod migrate;
mod proof;
mod succession;
mod version;

use crate::{
    Columns, Digest, GroupRecord, Likeness, Malformed, NewGroup, Retired, Row, Table, Texts, TextsWriter,
};
use base::ids::DocumentId;
use base::time::Time;
use foldhash::fast::FixedState;
use std::collections::BTreeMap;
use std::hash::{BuildHasher as _, Hash};
use std::sync::Arc;
use succession::Succession;
use version::{Marks, Version};

/// What becomes of the rows that a new version lacks.
#[derive(Clone, Copy, Debug)]
pub enum Leaving {
    /// They stay as earlier versions.
    AsVersions,
    /// Another stored table takes their place. If that lacks most of them, they go on counting.
    UnlessMost,
    /// A project moves them to the trash.
    ToTrash(Time),
}

/// Compares the rows of a file with those of a table, group by group.
#[derive(Debug)]
pub struct Pairing {
    /// The old rows, sorted by their digests. Among equal ones, those that count come first, in the order of the file.
    known: Vec<Known>,
    /// For each row of the file: its number there, and its row in the table unless it is new.
    lines: Vec<(u32, Option<DocumentId>)>,
    /// The digest of each row of the file.
    digests: Vec<Digest>,
    /// The old table's withdrawn rows that the file has not had yet, each with its number.
    withdrawn: Bag,
    /// The withdrawn rows that the file has had.
    left_out: Vec<Digest>,
}

/// Digests, some of which may be equal.
#[derive(Debug, Default)]
struct Bag(BTreeMap<Digest, u32>);

impl Bag {
    fn of(digests: &[Digest]) -> Bag {
        let mut bag = Bag::default();
        for digest in digests {
            *bag.0.entry(*digest).or_default() += 1;
        }
        bag
    }

    /// Returns whether it had the digest.
    fn take(&mut self, digest: Digest) -> bool {
        let Some(left @ 1..) = self.0.get_mut(&digest) else { return false };
        *left -= 1;
        true
    }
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
    /// The number of the file's rows that stay out, because they were withdrawn.
    pub left_out: usize,
    /// For each typed field, the number of values that have found no row.
    pub left_behind: BTreeMap<String, usize>,
    /// For each typed field, the number of values whose cells the file has changed.
    pub overwritten: BTreeMap<String, usize>,
}

impl Tally {
    pub fn add(&mut self, mut other: Tally) {
        self.replaced.append(&mut other.replaced);
        self.kept.append(&mut other.kept);
        self.trashed += other.trashed;
        self.left_out += other.left_out;
        for (own, more) in
            [(&mut self.left_behind, other.left_behind), (&mut self.overwritten, other.overwritten)]
        {
            for (name, values) in more {
                *own.entry(name).or_default() += values;
            }
        }
    }
}

fn hash_of(value: impl Hash) -> u64 {
    FixedState::default().hash_one(value)
}

impl Pairing {
    pub fn new(old: &Table) -> Pairing {
        let mut rows: Vec<Row> =
            old.rows().filter(|row| old.retirement(*row) != Some(Retired::Deleted)).collect();
        rows.sort_by_cached_key(|row| (old.digest(*row), old.retirement(*row).is_some(), old.number(*row)));
        let known = |row: &Row| Known { digest: old.digest(*row), id: old.id_of(*row), seen: 0 };
        Pairing {
            known: rows.iter().map(known).collect(),
            lines: Vec::new(),
            digests: Vec::new(),
            withdrawn: Bag::of(&old.withdrawn),
            left_out: Vec::new(),
        }
    }

    /// Takes the file's next group, and returns those of its rows that have to be stored.
    pub fn take(&mut self, group: NewGroup) -> Result<Option<NewGroup>, Malformed> {
        let mut new = Vec::new();
        for (position, (digest, number)) in
            (0..).zip(group.columns.digests.iter().zip(&group.columns.numbers))
        {
            let known = self.claim(*digest);
            if known.is_none() && self.withdrawn.take(*digest) {
                self.left_out.push(*digest);
                continue;
            }

            self.digests.push(*digest);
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

    /// The likeness of the rows that the file has had so far.
    pub fn likeness(&self) -> Likeness {
        Likeness::of(self.digests.clone())
    }

    /// Whether the old table has any of the file's rows, which [`Pairing::take`] has therefore not returned.
    pub fn has_found_rows(&self) -> bool {
        self.lines.iter().any(|(_, known)| known.is_some())
    }

    /// Whether `table` has every text of the file, be it in an earlier version or in the trash.
    pub fn has_only_texts_of(&self, table: &Table) -> bool {
        let rows = table.rows().filter(|row| table.retirement(*row) != Some(Retired::Deleted));
        let mut known: Vec<u64> = rows.map(|row| table.digest(row).text).collect();
        let mut own: Vec<u64> = self.digests.iter().map(|digest| digest.text).collect();
        known.sort_unstable();
        own.sort_unstable();

        // Each row of the table stands for one row of the file.
        let mut known = known.into_iter();
        own.into_iter().all(|text| known.any(|other| other == text))
    }

    /// The pairing of the same file with another table, if that has all its rows.
    pub fn repeated_in(&self, table: &Table) -> Option<Pairing> {
        let mut pairing =
            Pairing { digests: self.digests.clone(), left_out: self.left_out.clone(), ..Pairing::new(table) };
        for ((number, _), digest) in self.lines.iter().zip(&self.digests) {
            let known = pairing.claim(*digest)?;
            pairing.lines.push((*number, Some(known)));
        }
        Some(pairing)
    }

    /// Builds the next version. `table` is the old one as it is now, and `new` are the rows that [`Pairing::take`] has returned.
    pub fn finish(
        &self,
        mut table: Table,
        new: Vec<(GroupRecord, Arc<Columns>)>,
        leaving: Leaving,
    ) -> Paired {
        let old_groups = table.groups.len() as u32;
        let counted = Version::current(&table).rows;
        for (record, columns) in new {
            table.push(record, columns);
        }
        let before = table.clone();
        let rows = self.place_lines(&mut table, old_groups);
        let after = table.clone();

        let old = Version { table: &before, rows: counted };
        let new = Version { table: &after, rows: rows.iter().map(|(row, _)| *row).collect() };
        let gone = Marks::with(&after, new.rows.iter().copied()).others(&old.rows);
        let arrivals = Marks::with(&after, old.rows.iter().copied()).others(&new.rows);

        // Most tables have no typed values, and most versions only add rows. The values that new rows bring are their own.
        let mut tally = Tally::default();
        let mut proven = Vec::new();
        let has_typed =
            before.groups[..old_groups as usize].iter().any(|group| !group.columns.typed.is_empty());
        let departed = if arrivals.is_empty() { Vec::new() } else { inheritance::departed(&before) };
        let may_have_versions = !arrivals.is_empty() && gone.len() + departed.len() > 0;
        if may_have_versions || has_typed && gone.len() + arrivals.len() > 0 {
            let proof = proof::prove(&old, &new, &departed);
            if has_typed {
                inheritance::inherit(&mut table, [&old, &new], &proof, &mut tally);
            }
            proven = proof.pairs;
        }

        table.revive(&arrivals, false);
        let has_returned =
            |[old, new]: &&[Row; 2]| before.retirement(*old).is_some() && new.group >= old_groups;
        let returned: Vec<[Row; 2]> = proven.iter().filter(has_returned).copied().collect();
        succession::link_returned(&mut table, &returned);

        let arrivals = Marks::with(&after, returned.iter().map(|[_, new]| *new)).others(&arrivals);
        let changed = [Version { table: &before, rows: gone }, Version { table: &after, rows: arrivals }];
        Succession::of(changed, &proven, old.rows.len()).retire(&mut table, leaving, &mut tally);
        tally.left_out = self.left_out.len();
        self.forget_withdrawn(&mut table);
        Paired { table, rows, tally }
    }

    /// Keeps only the withdrawn rows that the file still has. These include the rows that were deleted while it was being read.
    fn forget_withdrawn(&self, table: &mut Table) {
        if table.withdrawn.is_empty() {
            return;
        }
        let mut missing = Bag::of(&[&self.digests[..], &self.left_out].concat());
        table.digests().into_iter().for_each(|digest| _ = missing.take(digest));
        table.withdrawn.retain(|digest| missing.take(*digest));
    }

    /// Gives the stored rows their places in the file. Returns the row of each line, and whether it was stored already.
    fn place_lines(&self, table: &mut Table, old_groups: u32) -> Vec<(Row, bool)> {
        let groups = table.groups.iter().take(old_groups as usize);
        let mut numbers: Vec<Vec<Option<u32>>> =
            groups.map(|group| vec![None; group.columns.len()]).collect();
        let mut appended = table.rows().filter(|row| row.group >= old_groups);

        let mut rows = Vec::with_capacity(self.lines.len());
        for (number, known) in &self.lines {
            // A row that was deleted while the file was being read stays deleted.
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

        table.renumber(|row| *numbers.get(row.group as usize)?.get(row.position as usize)?);
        rows
    }

    /// Gives the rows of `table` the typed values of another table, which it replaces. Their own ones stay.
    pub fn inherit(table: &mut Table, old: &Table, tally: &mut Tally) {
        let before = table.clone();
        let [old, new] = [old, &before].map(Version::current);
        inheritance::inherit(table, [&old, &new], &proof::prove(&old, &new, &[]), tally);
    }

    /// Lets the rows of `new` replace those of another table. With [`Leaving::UnlessMost`], equal ones stay in both, and count once.
    pub fn supersede(table: &mut Table, new: &Table, leaving: Leaving, tally: &mut Tally) {
        let before = table.clone();
        let versions = [&before, new].map(Version::current);
        let proven = proof::prove(&versions[0], &versions[1], &[]).pairs;
        let counted = versions[0].rows.len();

        let mut succession = Succession::of(versions, &proven, counted);
        if matches!(leaving, Leaving::UnlessMost) {
            let equal = succession.spare(|old, successor| {
                new.find(successor).is_some_and(|row| {
                    before.digest(old) == new.digest(row) && before.name_of(old) == new.name_of(row)
                })
            });
            table.add_copies(new, equal.into_iter().filter_map(|(old, copy)| Some([old, new.find(copy)?])));
        }
        succession.retire(table, leaving, tally);
    }
}

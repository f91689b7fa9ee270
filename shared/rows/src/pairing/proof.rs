//! Proves which rows of two versions are the same. Only such rows share typed values.
//!
//! Three proofs are tried in turn:
//!
//! 1. The text is unique in both versions.
//! 2. The whole row is equal, apart from running numbers and from columns that one version lacks.
//! 3. A column identifies the row: its values are unique in both versions, and are no running numbers.

use super::headers::Headers;
use super::version::{Key, Marks, Version, for_equal_keys, text_key};
use crate::Row;

pub struct Proof {
    /// Each old row with the new one that it has become. An unchanged row is on both sides.
    pub pairs: Vec<[Row; 2]>,
    /// Sets of equal old rows, each with the new rows that are left of it. Nothing says which is which.
    pub sets: Vec<[Vec<Row>; 2]>,
}

/// Pairs the `old` rows with the `new` ones. `departed` are rows that have left earlier versions, and may be back.
pub fn prove(old: &Version<'_>, new: &Version<'_>, departed: &[Row]) -> Proof {
    let mut prover = Prover { old, new, paired: [old, new].map(|it| Marks::of(it.table)), pairs: Vec::new() };
    prover.pair_unique(&old.rows, &text_key, &|_| true);
    if prover.pairs.len() == new.rows.len() || prover.pairs.len() == old.rows.len() && departed.is_empty() {
        return Proof { pairs: prover.pairs, sets: Vec::new() };
    }

    let headers = Headers::of(old, new, &prover.pairs);
    let mut sets = prover.pair_equal_rows(&headers);
    prover.pair_by_identifiers(&old.rows, &headers);

    // A row that is back must differ from those that have counted meanwhile too.
    if !departed.is_empty() {
        let all = [&old.rows, departed].concat();
        prover.pair_unique(&all, &text_key, &|_| true);
        prover.pair_unique(&all, &|table, row| headers.whole_row(table, row), &|_| true);
        prover.pair_by_identifiers(&all, &headers);
    }

    sets.retain(|sides| {
        sides.iter().zip(&prover.paired).all(|(rows, paired)| !rows.iter().any(|row| paired.has(*row)))
    });
    Proof { pairs: prover.pairs, sets }
}

struct Prover<'a> {
    old: &'a Version<'a>,
    new: &'a Version<'a>,
    /// The old and the new rows that are in `pairs`.
    paired: [Marks; 2],
    pairs: Vec<[Row; 2]>,
}

impl Prover<'_> {
    fn pair(&mut self, [old, new]: [Row; 2]) {
        if !self.paired[0].has(old) && !self.paired[1].has(new) {
            self.paired[0].add(old);
            self.paired[1].add(new);
            self.pairs.push([old, new]);
        }
    }

    /// Pairs the rows whose key occurs once among `old_rows`, and once in the new version.
    fn pair_unique(&mut self, old_rows: &[Row], key: Key<'_>, agree: &dyn Fn([Row; 2]) -> bool) {
        let new = self.new;
        for_equal_keys([(self.old.table, old_rows), (new.table, &new.rows)], key, &mut |old, new| {
            if let ([old], [new]) = (old, new)
                && agree([*old, *new])
            {
                self.pair([*old, *new]);
            }
        });
    }

    /// In a small table, a column can be unique by chance. So all identifiers that both rows have must agree.
    fn pair_by_identifiers(&mut self, old_rows: &[Row], headers: &Headers) {
        let tables = [self.old.table, self.new.table];
        let agree = |[old, new]: [Row; 2]| {
            let cells = |header: &String| tables[0].cell(old, header).zip(tables[1].cell(new, header));
            headers.identifiers.iter().filter_map(cells).all(|(old, new)| old == new)
        };

        for header in &headers.identifiers {
            if self.pairs.len() < self.new.rows.len() {
                self.pair_unique(old_rows, &|table, row| table.cell(row, header).map(super::hash_of), &agree);
            }
        }
    }

    /// Calls `visit` with each set of equal rows that have no partner yet, if both versions have some.
    fn for_open_rows(&self, headers: &Headers, visit: &mut dyn FnMut(&[Row], &[Row])) {
        let old = self.paired[0].others(&self.old.rows);
        let new = self.paired[1].others(&self.new.rows);
        let sides = [(self.old.table, &old[..]), (self.new.table, &new[..])];
        for_equal_keys(sides, &|table, row| headers.whole_row(table, row), visit);
    }

    /// The second proof. It also serves rows that occur several times, such as the answer "yes" without any other cell.
    ///
    /// Returns the sets of equal rows that it could not pair, and that have not grown.
    fn pair_equal_rows(&mut self, headers: &Headers) -> Vec<[Vec<Row>; 2]> {
        let is_unmoved = |pair: &[Row; 2]| self.is_unmoved(*pair, headers);
        let unmoved = self.pairs.iter().filter(|pair| is_unmoved(pair));
        let last_unmoved = unmoved.map(|[old, _]| self.old.table.number(*old)).max();

        let mut pairs = Vec::new();
        let mut sets = Vec::new();
        self.for_open_rows(headers, &mut |old, new| {
            let mut stayed = self.unchanged(old, new);
            let has_lost_none = stayed.len() == old.len();
            // A row that has kept its number is not another one that has moved up, unless numbers are known to have passed on.
            let may_have_moved = stayed.is_empty() || headers.is_renumbered || !headers.has_running_numbers();
            if has_lost_none && old.len() == new.len() {
                pairs.append(&mut stayed);
            } else if may_have_moved && old.len() == new.len() && headers.are_equal(self.new.table, new) {
                pairs.extend(old.iter().zip(new).map(|(old, new)| [*old, *new]));
            } else {
                // If one of the rows is gone, another may have moved up into its place, unless a later row shows that none has moved.
                let is_pinned = |old: Row| has_lost_none || Some(self.old.table.number(old)) < last_unmoved;
                pairs.extend(stayed.into_iter().filter(|pair| is_unmoved(pair) && is_pinned(pair[0])));
                if new.len() <= old.len() {
                    sets.push([old.to_vec(), new.to_vec()]);
                }
            }
        });
        pairs.into_iter().for_each(|pair| self.pair(pair));
        sets
    }

    /// The stored rows that are in both lists.
    fn unchanged(&self, old: &[Row], new: &[Row]) -> Vec<[Row; 2]> {
        if self.old.table.id != self.new.table.id {
            return Vec::new();
        }
        let mut new = new.to_vec();
        new.sort_unstable();
        old.iter().filter(|row| new.binary_search(row).is_ok()).map(|row| [*row; 2]).collect()
    }

    /// Whether a row has kept its running number, or else its place in the file.
    fn is_unmoved(&self, [old, new]: [Row; 2], headers: &Headers) -> bool {
        if headers.has_running_numbers() {
            !headers.is_renumbered
        } else {
            self.old.table.number(old) == self.new.table.number(new)
        }
    }
}

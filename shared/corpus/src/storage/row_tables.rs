//! The word tables of rows: each row as the ids of its words. They take less than half the size of the texts.
//!
//! A table covers a *run* of groups whose words can be told apart by 16 bits. It depends only on their texts, so it serves every
//! selection and every version of a table that still has those groups. See `docs/decisions/0021-row-groups.md`.

use base::ids::Hash;
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;
use words::{BREAK, Lexicon, Mode, WordCounts, WordIds};

/// A word's id within its run.
pub(crate) type RunId = u16;

/// Stands between the records of a row.
pub(crate) const RUN_BREAK: RunId = RunId::MAX;

/// The word table of a run.
#[derive(Debug, Default)]
pub struct RunTable {
    /// The [key](super::Store::group_key) of each group, and the number of its first row.
    groups: Vec<(Hash, u32)>,
    /// The words by id, one after another, and where each ends.
    letters: Vec<u8>,
    word_ends: Vec<u32>,
    ids: Vec<RunId>,
    /// Where each row begins in `ids`, and at last where the last one ends.
    starts: Vec<u32>,
    /// The [hyphenated](rows::Texts::hyphenated) rows as they are counted, in no order.
    rejoined: BTreeMap<u32, Vec<RunId>>,
    has_breaks: bool,
}

/// Makes a [`RunTable`].
pub struct RunBuilder {
    mode: Mode,
    words: WordIds,
    /// Without those of a group that did not fit.
    known_words: usize,
    is_full: bool,
    table: RunTable,
}

impl RunBuilder {
    /// Starts without groups.
    pub fn new(mode: Mode) -> RunBuilder {
        let table = RunTable { starts: vec![0], ..RunTable::default() };
        RunBuilder { mode, words: WordIds::new(mode), known_words: 0, is_full: false, table }
    }

    /// Adds a group, given its encoded texts. Returns false if that needs another run. If even a new run refuses it, it has to be read.
    pub fn add(&mut self, key: Hash, encoded: &[u8]) -> bool {
        let Ok(texts) = rows::Texts::decode(encoded) else { return false };
        if self.is_full || self.table.groups.len() == RunTable::GROUPS_MAX {
            return false;
        }

        let mut ids = Vec::with_capacity(encoded.len() / 4);
        let mut ends = Vec::with_capacity(texts.len());
        for row in 0..texts.len() {
            self.words.add_text(texts.row(row), &mut ids);
            ends.push(ids.len());
        }
        let rejoined: Vec<_> =
            texts.hyphenated.iter().map(|row| self.counted(texts.row(*row as usize))).collect();

        let has_long_word =
            self.words.words().skip(self.known_words).any(|it| it.len() > WordIds::WORD_BYTES_MAX);
        let end = u32::try_from(self.table.ids.len() + ids.len());
        self.is_full = has_long_word || self.words.words().len() > RUN_BREAK.into() || end.is_err();
        if self.is_full {
            return false;
        }

        let table = &mut self.table;
        let first_row = table.starts.len() as u32 - 1;
        table.groups.push((key, first_row));
        table.starts.extend(ends.iter().map(|end| (table.ids.len() + end) as u32));
        table.ids.extend(ids.iter().map(|id| *id as RunId));
        table.has_breaks |= ids.contains(&BREAK);
        table.rejoined.extend(texts.hyphenated.iter().map(|row| first_row + row).zip(rejoined));
        self.known_words = self.words.words().len();
        true
    }

    fn counted(&mut self, row: &[u8]) -> Vec<RunId> {
        let mut ids = Vec::new();
        WordCounts::of_text(self.mode, row).for_each(|word, count| {
            self.words.add_words(std::iter::repeat_n(word, count as usize), &mut ids);
        });
        ids.into_iter().map(|id| id as RunId).collect()
    }

    /// `None` if it has no group.
    pub fn finish(self) -> Option<RunTable> {
        let mut table = self.table;
        for word in self.words.words().take(self.known_words) {
            table.letters.extend_from_slice(word);
            table.word_ends.push(table.letters.len() as u32);
        }
        table.ids.shrink_to_fit();
        (!table.groups.is_empty()).then_some(table)
    }
}

impl RunTable {
    /// An edit costs this many groups at most. Shorter runs would repeat more words.
    pub const GROUPS_MAX: usize = 16;

    /// About the size of a full run.
    pub const USUAL_BYTES: usize = RunTable::GROUPS_MAX * rows::GROUP_BYTES / 2;

    /// The keys of its groups.
    pub fn groups(&self) -> impl Iterator<Item = Hash> {
        self.groups.iter().map(|(key, _)| *key)
    }

    /// About how much memory it takes, with its share of the [`RowTables`].
    pub fn bytes(&self) -> usize {
        const WORD_BYTES: usize = 18;
        let ids = self.ids.len() + self.rejoined.values().map(Vec::len).sum::<usize>();
        let words = self.letters.len() + self.word_ends.len() * WORD_BYTES;
        ids * size_of::<RunId>() + size_of_val(&*self.starts) + words
    }

    fn words(&self) -> impl Iterator<Item = &[u8]> {
        let starts = [0].into_iter().chain(self.word_ends.iter().copied());
        starts.zip(&self.word_ends).map(|(start, end)| &self.letters[start as usize..*end as usize])
    }

    /// The ids of a row. With `rejoins`, they are those of a count.
    #[inline]
    pub(crate) fn row(&self, row: u32, rejoins: bool) -> &[RunId] {
        match self.rejoined.get(&row) {
            Some(ids) if rejoins => ids,
            _ => self.rows(row..row + 1),
        }
    }

    #[inline]
    pub(crate) fn rows(&self, rows: Range<u32>) -> &[RunId] {
        &self.ids[self.starts[rows.start as usize] as usize..self.starts[rows.end as usize] as usize]
    }

    /// Brings scattered rows into the cache. In this loop the misses overlap, which they would not in one that reads each row whole.
    #[inline]
    pub(crate) fn preload(&self, rows: impl Iterator<Item = u32>) {
        let mut sum = 0;
        for row in rows {
            let ids = self.rows(row..row + 1);
            for at in [0, ids.len() / 2, ids.len().wrapping_sub(1)] {
                sum ^= ids.get(at).copied().unwrap_or_default();
            }
        }
        std::hint::black_box(sum);
    }

    /// The positions among these rows of those that may have one of a few ids, in order. Many ids are compared at once, across rows.
    pub(crate) fn rows_with(&self, rows: Range<u32>, wanted: &[RunId]) -> Vec<u32> {
        const BLOCK_IDS: usize = 32;
        let mut found: Vec<u32> =
            self.rejoined.range(rows.clone()).map(|(row, _)| row - rows.start).collect();

        let starts = &self.starts[rows.start as usize..=rows.end as usize];
        let (blocks, rest) = self.rows(rows).as_chunks::<BLOCK_IDS>();
        for id in wanted {
            let mut row = 0;
            let mut mark = |number: usize, block: &[RunId]| {
                for (at, _) in
                    (starts[0] + (number * BLOCK_IDS) as u32..).zip(block).filter(|(_, own)| *own == id)
                {
                    row += starts[row + 1..].iter().take_while(|start| **start <= at).count();
                    found.push(row as u32);
                }
            };
            for (number, block) in blocks.iter().enumerate() {
                if block.iter().fold(false, |any, own| any | (own == id)) {
                    mark(number, block);
                }
            }
            mark(blocks.len(), rest);
        }

        // A stable sort only has to merge the rows of each id.
        found.sort();
        found.dedup();
        found
    }

    /// The number of phrases of this length in a row.
    #[inline]
    pub(crate) fn units(&self, row: &[RunId], length: u8) -> u64 {
        let of_record = |record: &[RunId]| (record.len() as u64).saturating_sub(u64::from(length) - 1);
        if self.has_breaks { row.split(|id| *id == RUN_BREAK).map(of_record).sum() } else { of_record(row) }
    }
}

/// The tables of some runs, with one lexicon for all.
#[derive(Debug)]
pub struct RowTables {
    pub(crate) lexicon: Lexicon,
    pub(crate) runs: Vec<JoinedRun>,
    places: BTreeMap<Hash, Place>,
}

#[derive(Debug)]
pub(crate) struct JoinedRun {
    pub table: Arc<RunTable>,
    /// The id in the lexicon, by the id in the run.
    pub ids: Vec<u32>,
    /// The ids in the run, in the order of those in the lexicon.
    sorted: Vec<RunId>,
}

impl JoinedRun {
    fn new(table: Arc<RunTable>, ids: Vec<u32>) -> JoinedRun {
        let mut sorted: Vec<RunId> = (0..ids.len() as RunId).collect();
        sorted.sort_unstable_by_key(|own| ids[usize::from(*own)]);
        JoinedRun { table, ids, sorted }
    }

    /// The id in the run for one in the lexicon.
    pub fn find(&self, id: u32) -> Option<RunId> {
        let at = self.sorted.binary_search_by_key(&id, |own| self.ids[usize::from(*own)]);
        at.ok().map(|at| self.sorted[at])
    }
}

/// Where a group is.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Place {
    pub run: usize,
    pub first_row: u32,
}

impl RowTables {
    /// Joins the words of these runs.
    pub fn new(mode: Mode, tables: Vec<Arc<RunTable>>) -> RowTables {
        let mut words = WordIds::new(mode);
        let mut runs = Vec::new();
        let mut places = BTreeMap::new();
        for (run, table) in tables.into_iter().enumerate() {
            places.extend(table.groups.iter().map(|&(key, first_row)| (key, Place { run, first_row })));
            let mut ids = Vec::with_capacity(table.word_ends.len());
            words.add_words(table.words(), &mut ids);
            runs.push((table, ids));
        }

        let (lexicon, new_ids) = words.into_lexicon();
        let join = |(table, ids): (_, Vec<u32>)| {
            JoinedRun::new(table, ids.into_iter().map(|id| new_ids[id as usize]).collect())
        };
        RowTables { lexicon, runs: runs.into_iter().map(join).collect(), places }
    }

    /// Whether a group with this key has a table.
    pub fn has(&self, key: Hash) -> bool {
        self.places.contains_key(&key)
    }

    pub(crate) fn place(&self, key: Hash) -> Option<Place> {
        self.places.get(&key).copied()
    }
}

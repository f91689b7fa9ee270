//! A store in memory, with holders that divide its texts anywhere.

use crate::{Corpus, Error};
use base::ids::{DocumentId, Hash, JobId};
use base::time::Time;
use bytes::Bytes;
use corpus::storage::{
    self, Chunk, Holder, Holders, Machine, Order, Pieces, Reads, RowList, RowTables, Run, RunBuilder, Source,
    SourceTable, Store, Take,
};
use corpus::{Content, Open, Text, Texts, Unlimited};
use rows::{Builder, Cell, GroupRecord};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use words::{Extract, Mode, Partial, Table, hyphenated_words, is_pair};

const CHUNK_BYTES: usize = 50;

#[derive(Default)]
pub struct Memory {
    pub mode: Mode,
    /// In the order of their names.
    pub singles: Vec<(Text, String)>,
    pub list: Arc<RowList>,
    pub selected: Vec<bool>,
    pub groups: Vec<Bytes>,
    pub holding: Option<Holding>,
    pub row_tables: Option<RowTables>,
    pub read_groups: AtomicUsize,
    /// The chunks of single texts that the asker has read, and those that holders have.
    pub read: [AtomicUsize; 2],
    pub findings: AtomicUsize,
}

/// How the holders behave.
#[derive(Clone, Copy, Debug)]
pub struct Holding {
    pub run_bytes: usize,
    /// They fail after this many findings.
    pub findings_max: usize,
}

pub struct Row {
    pub name: Option<String>,
    /// By the table's columns. An empty one is left out.
    pub cells: Vec<String>,
    pub text: String,
}

impl Memory {
    /// Makes a table whose groups have about this size, and stores the texts of those.
    pub fn table(
        &mut self,
        id: DocumentId,
        name: &str,
        headers: &[&str],
        rows: &[Row],
        group_bytes: usize,
    ) -> SourceTable {
        let mut builder = Builder::new(str::to_owned);
        builder.group_bytes = group_bytes;
        let columns: Vec<_> = headers.iter().map(|header| builder.column(header)).collect();

        let mut full = Vec::new();
        for (row, number) in rows.iter().zip(2..) {
            let cells = columns.iter().zip(&row.cells).filter(|(_, cell)| !cell.is_empty());
            let cells = cells.map(|(&column, written)| Cell { column, written });
            full.extend(builder.push(row.text.as_bytes(), number, row.name.as_deref(), cells));
        }

        let mut table = rows::Table::new(id, name.to_owned());
        for group in full.into_iter().chain(builder.finish()) {
            table.push(GroupRecord::default(), group.columns.into());
            self.groups.push(group.texts.into());
        }
        SourceTable { table, text_columns: Vec::new(), added_at: Time::ZERO, path: None }
    }
}

impl Memory {
    /// Gives word tables to these runs of groups.
    pub fn make_row_tables<'a>(&mut self, runs: impl Iterator<Item = &'a [usize]>) {
        let run = |groups: &[usize]| {
            let mut builder = RunBuilder::new(self.mode);
            assert!(
                groups.iter().all(|group| builder.add(Hash::of(&self.groups[*group]), &self.groups[*group]))
            );
            Arc::new(builder.finish().unwrap())
        };
        self.row_tables = Some(RowTables::new(self.mode, runs.map(run).collect()));
    }
}

impl Open for Memory {
    type Error = Error;

    fn open<T>(&self, ask: impl FnOnce(&Corpus<'_>) -> Result<T, Error>) -> Result<T, Error> {
        let single = |(text, content): &(Text, String)| {
            let mut whole = Content::default();
            whole.add(0, Hash::of(content.as_bytes()), content.len() as u64);
            Text { bytes: whole.bytes, content: Some(whole).filter(|whole| whole.bytes > 0), ..text.clone() }
        };
        let texts = Texts::new(self.singles.iter().map(single).collect(), &self.list, &self.selected);
        ask(&Corpus::of_store(self, texts, self.mode))
    }
}

impl Machine for Memory {
    fn limits_memory(&self) -> bool {
        true
    }
}

impl Source for Memory {
    fn machine(&self) -> &dyn Machine {
        self
    }
}

impl Store for Memory {
    fn chunks(&self, texts: &[usize], _: u64) -> Reads<'_, Chunk> {
        let chunks = move |text: usize| {
            let content = self.singles[text].1.as_bytes();
            (0..content.len().max(1)).step_by(CHUNK_BYTES).map(move |start| {
                let end = content.len().min(start + CHUNK_BYTES);
                self.read[0].fetch_add(1, Relaxed);
                Ok(Chunk {
                    text,
                    offset: start as u64,
                    bytes: Bytes::copy_from_slice(&content[start..end]),
                    is_last: end == content.len(),
                })
            })
        };
        Box::new(Vec::from(texts).into_iter().flat_map(chunks))
    }

    fn groups(&self, groups: &[usize]) -> Reads<'_, Bytes> {
        self.read_groups.fetch_add(groups.len(), Relaxed);
        Box::new(Vec::from(groups).into_iter().map(|group| Ok(self.groups[group].clone())))
    }

    fn row_tables(&self) -> Option<&RowTables> {
        self.row_tables.as_ref()
    }

    fn group_key(&self, group: usize) -> Option<Hash> {
        Some(Hash::of(&self.groups[group]))
    }

    fn holders(&self) -> Option<&dyn Holders> {
        self.holding.map(|_| self as _)
    }

    fn key(&self) -> Option<JobId> {
        Some(JobId::from_bytes([0; 10]))
    }
}

impl Holders for Memory {
    fn are_faster(&self) -> bool {
        true
    }

    fn survey(&self, order: &Order, take: Take<'_>) -> Result<bool, Error> {
        let Holding { run_bytes, findings_max } = self.holding.unwrap();
        let mut all = Vec::new();
        let mut answer = |run: Run, bytes: &[u8], chunk_bytes: usize| {
            let piece = &mut Piece { memory: self, bytes, chunk_bytes };
            storage::answer(order.mode, &order.probe, &[run], piece, &Unlimited)
                .map(|findings| all.push(findings))
        };
        match &order.pieces {
            Pieces::Texts { texts, .. } => {
                for &(text, number) in texts {
                    let text = self.singles[text].1.as_bytes();
                    for start in (0..text.len()).step_by(run_bytes) {
                        let end = text.len().min(start + run_bytes);
                        let run = Run { number, bytes: start as u64..end as u64, is_last: end == text.len() };
                        answer(run, &text[start..end], CHUNK_BYTES)?;
                    }
                }
            }
            Pieces::Groups(groups) => {
                for &group in groups {
                    let bytes = &self.groups[group];
                    answer(
                        Run { number: group as u32, bytes: 0..bytes.len() as u64, is_last: true },
                        bytes,
                        bytes.len(),
                    )?;
                }
            }
        }

        for some in all.chunks(3) {
            if self.findings.fetch_add(1, Relaxed) >= findings_max {
                return Ok(false);
            }
            if take(&some.iter().rev().map(Vec::as_slice).collect::<Vec<_>>()).is_break() {
                break;
            }
        }
        Ok(true)
    }
}

/// The one run of a holder.
struct Piece<'a> {
    memory: &'a Memory,
    bytes: &'a [u8],
    chunk_bytes: usize,
}

impl Holder for Piece<'_> {
    fn chunk(&mut self, _: usize, number: usize) -> Result<Option<Bytes>, Error> {
        self.memory.read[1].fetch_add(1, Relaxed);
        Ok(self.bytes.chunks(self.chunk_bytes).nth(number).map(Bytes::copy_from_slice))
    }

    fn extracts(
        &mut self,
        _: usize,
        words: Option<&[Vec<u8>]>,
        with_pairs: bool,
    ) -> Result<Option<Vec<Extract>>, Error> {
        let mode = self.memory.mode;
        let partial = Partial::of(mode, self.bytes)?;
        let cut = hyphenated_words(partial.table());
        let is_wanted = |word: &Vec<u8>| {
            words.is_none_or(|words| words.contains(word))
                || with_pairs && (is_pair(word) || cut.wholes().any(|whole| whole == word))
        };
        let total = partial.table().iter().filter(|(word, _)| !is_pair(word)).map(|(_, count)| count).sum();
        let table =
            Table::of_counts(mode, partial.table().iter().filter(|(word, _)| is_wanted(word)).collect());
        Ok(Some(vec![Extract::new(partial.encode_edges().into(), total, table.encode().into())]))
    }
}

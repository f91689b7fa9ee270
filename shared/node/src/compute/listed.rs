//! Tasks that count only some of what their blocks have: rows of a table, or a part of a chunk. Their first input *lists* what.
//!
//! Each row is a text of its own, so no phrase and no hyphenated word reaches into the next.

use super::{Blocks, ComputeError, Found, Plan, Stopwatch, close_pack, impossible};
use crate::block::BlockName;
use base::codec;
use base::ids::Hash;
use bytes::Bytes;
use rows::{Malformed, ROW_END, Texts, retired_offsets};
use serde::{Deserialize, Serialize};
use std::ops::Range;
use words::{Mode, Totals};

/// The first byte of a list of [`CountedRows`].
const ROWS_VERSION: u8 = 1;

/// That of a [`Part`], which members know from level 8 on.
const PART_VERSION: u8 = 2;

/// Which rows of a group a task counts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct CountedRows {
    /// The number of the task's inputs that have the group's texts.
    pub text_blocks: u32,
    /// Those that follow, and have its columns. If there are any, all rows that count are meant, apart from those with the `offsets`.
    pub column_blocks: u32,
    pub offsets: Vec<u32>,
}

/// What a task counts that ends within a block.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Part {
    /// These bytes of consecutive chunks.
    Bytes(Range<u64>),
    /// The rows that begin in these bytes of the first group's texts, and those of all further groups.
    Rows(Vec<CountedRows>, Range<u64>),
    /// What the first has [picked](Part::picked), for a member without the blocks.
    PickedBytes(Bytes),
    PickedRows(Vec<Bytes>),
}

/// The first input of such a task.
#[derive(Clone, Debug)]
pub(crate) struct List(pub Bytes);

impl List {
    pub fn of_rows(groups: &[CountedRows]) -> List {
        List(codec::encode(ROWS_VERSION, &groups).into())
    }

    pub fn of_part(part: &Part) -> List {
        List(codec::encode(PART_VERSION, part).into())
    }

    pub fn name(&self) -> BlockName {
        BlockName::Partial(Hash::of(&self.0))
    }

    /// The cache key of a task with this list, and the blocks with this key.
    pub fn key(&self, blocks: Hash) -> Hash {
        key(blocks, Hash::of(&self.0))
    }

    fn decode(&self) -> Result<Part, ComputeError> {
        let List(bytes) = self;
        let part = if bytes.first() == Some(&ROWS_VERSION) {
            codec::decode(ROWS_VERSION, bytes, bytes.len()).map(|groups| Part::Rows(groups, 0..u64::MAX))
        } else {
            codec::decode(PART_VERSION, bytes, bytes.len())
        };
        part.map_err(|_| ComputeError::Impossible("the list of what a task counts cannot be read".to_owned()))
    }
}

pub(super) fn key(blocks: Hash, list: Hash) -> Hash {
    let both = [*blocks.as_bytes(), *list.as_bytes()];
    Hash::from_bytes(blake3::derive_key("wordraft 2027 rows", both.as_flattened()))
}

/// Returns the task's next block.
type Next<'a> = &'a mut dyn FnMut() -> Result<Bytes, ComputeError>;

/// Takes a row, and whether the job has named it and needs its own totals.
type EachRow<'a> = &'a mut dyn FnMut(&[u8], bool) -> Result<(), ComputeError>;

impl Part {
    /// Takes its text out of its blocks. Counting that gives the same partial.
    pub fn picked(&self, blocks: Vec<Bytes>) -> Result<Part, ComputeError> {
        let mut blocks = blocks.into_iter();
        let next = &mut || blocks.next().ok_or_else(|| malformed(Malformed));
        match self {
            Part::Bytes(range) => {
                let chunk = next()?;
                Ok(Part::PickedBytes(chunk.slice(within(range, 0, chunk.len()))))
            }
            Part::Rows(groups, range) => {
                let mut rows = Vec::new();
                for_each_row(groups, range, next, &mut |row, _| {
                    rows.push(Bytes::copy_from_slice(row));
                    Ok(())
                })?;
                Ok(Part::PickedRows(rows))
            }
            Part::PickedBytes(_) | Part::PickedRows(_) => Ok(self.clone()),
        }
    }

    /// The size of the text that it carries.
    pub fn picked_bytes(&self) -> usize {
        match self {
            Part::Bytes(_) | Part::Rows(..) => 0,
            Part::PickedBytes(text) => text.len(),
            Part::PickedRows(rows) => rows.iter().map(Bytes::len).sum(),
        }
    }
}

/// The share of a range in a chunk of this length that begins at `start`.
fn within(range: &Range<u64>, start: u64, length: usize) -> Range<usize> {
    let clamp = |at: u64| at.saturating_sub(start).min(length as u64) as usize;
    clamp(range.start)..clamp(range.end).max(clamp(range.start))
}

pub(super) fn count(
    plan: Plan,
    mode: Mode,
    list: Hash,
    inputs: &[BlockName],
    blocks: &mut dyn Blocks,
    stopwatch: &mut Stopwatch<'_>,
) -> Result<Found, ComputeError> {
    let part = List(blocks.read(BlockName::Partial(list))?).decode()?;
    let mut chunks = inputs.iter().map(|name| blocks.read(*name));

    let mut pack = plan.pack(mode);
    let mut documents: Vec<Totals> = Vec::new();
    let mut add = |row: &[u8], is_named: bool| {
        let totals = stopwatch.time(|| pack.add(row)).map_err(impossible)?;
        documents.extend(is_named.then_some(totals));
        Ok(())
    };
    match part {
        Part::Bytes(range) => return count_bytes(plan, mode, &range, &mut chunks, stopwatch),
        Part::PickedBytes(text) => {
            return count_bytes(plan, mode, &(0..u64::MAX), &mut std::iter::once(Ok(text)), stopwatch);
        }
        Part::Rows(groups, range) => {
            for_each_row(
                &groups,
                &range,
                &mut || chunks.next().unwrap_or(Err(malformed(Malformed))),
                &mut add,
            )?;
        }
        Part::PickedRows(rows) => rows.iter().try_for_each(|row| add(row, false))?,
    }
    close_pack(plan, mode, pack, documents, stopwatch)
}

fn count_bytes(
    plan: Plan,
    mode: Mode,
    range: &Range<u64>,
    chunks: &mut dyn Iterator<Item = Result<Bytes, ComputeError>>,
    stopwatch: &mut Stopwatch<'_>,
) -> Result<Found, ComputeError> {
    let mut run = plan.run(mode);
    let mut start = 0;
    let mut input_bytes = 0;
    for chunk in chunks {
        let chunk = chunk?;
        let piece = &chunk[within(range, start, chunk.len())];
        stopwatch.time(|| run.count(piece)).map_err(impossible)?;
        start += chunk.len() as u64;
        input_bytes += piece.len() as u64;
    }

    let partial = stopwatch.time(|| run.finish()).map_err(impossible)?;
    Ok(Found { partial, input_bytes, documents: Vec::new() })
}

fn for_each_row(
    groups: &[CountedRows],
    range: &Range<u64>,
    next: Next<'_>,
    each: EachRow<'_>,
) -> Result<(), ComputeError> {
    let mut read = |blocks: u32| {
        let mut bytes = Vec::new();
        for _ in 0..blocks {
            bytes.extend_from_slice(&next()?);
        }
        Ok::<_, ComputeError>(bytes)
    };

    for (number, group) in groups.iter().enumerate() {
        let encoded = read(group.text_blocks)?;
        let texts = Texts::decode(&encoded).map_err(malformed)?;
        if group.column_blocks == 0 {
            for offset in &group.offsets {
                let text = texts.position_of(*offset).map(|position| texts.row(position));
                each(text.ok_or_else(|| ComputeError::Impossible("a row was deleted".to_owned()))?, true)?;
            }
            continue;
        }

        let retired = retired_offsets(&read(group.column_blocks)?).map_err(malformed)?;
        let mut start = 0;
        for (position, offset) in texts.offsets.iter().enumerate() {
            let row = texts.row(position);
            let counts = [&retired, &group.offsets].iter().all(|list| list.binary_search(offset).is_err());
            if counts && (number > 0 || range.contains(&start)) {
                each(row, false)?;
            }
            start += (row.len() + ROW_END.len()) as u64;
        }
    }
    Ok(())
}

fn malformed(error: Malformed) -> ComputeError {
    ComputeError::Impossible(error.to_string())
}

//! Counts rows of a table. Each is a text of its own, so no phrase and no hyphenated word reaches into the next.

use super::{Blocks, ComputeError, Found, Plan, Stopwatch, close_pack, impossible};
use crate::block::BlockName;
use base::codec;
use base::ids::Hash;
use bytes::Bytes;
use rows::{Malformed, Texts, retired_offsets};
use serde::{Deserialize, Serialize};
use words::Mode;

const LIST_VERSION: u8 = 1;

/// Which rows of a group a task counts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct CountedRows {
    /// The number of the task's inputs that have the group's texts.
    pub text_blocks: u32,
    /// Those that follow, and have its columns. If there are any, all rows that count are meant, apart from those with the `offsets`.
    pub column_blocks: u32,
    pub offsets: Vec<u32>,
}

/// The [`CountedRows`] of a task's groups, as the block that is its first input.
#[derive(Clone, Debug)]
pub(crate) struct RowList(pub Bytes);

impl RowList {
    pub fn of(groups: &[CountedRows]) -> RowList {
        RowList(codec::encode(LIST_VERSION, &groups).into())
    }

    pub fn name(&self) -> BlockName {
        BlockName::Partial(Hash::of(&self.0))
    }

    /// The cache key of a task about these rows of the blocks with this key.
    pub fn key(&self, blocks: Hash) -> Hash {
        key(blocks, Hash::of(&self.0))
    }
}

pub(super) fn key(blocks: Hash, list: Hash) -> Hash {
    let both = [*blocks.as_bytes(), *list.as_bytes()];
    Hash::from_bytes(blake3::derive_key("wordraft 2027 rows", both.as_flattened()))
}

pub(super) fn count(
    plan: Plan,
    mode: Mode,
    list: Hash,
    inputs: &[BlockName],
    blocks: &mut dyn Blocks,
    stopwatch: &mut Stopwatch<'_>,
) -> Result<Found, ComputeError> {
    let list = blocks.read(BlockName::Partial(list))?;
    let groups: Vec<CountedRows> = codec::decode(LIST_VERSION, &list, list.len())
        .map_err(|_| ComputeError::Impossible("the list of a task's rows cannot be read".to_owned()))?;

    let mut inputs = inputs.iter();
    let mut read = |number: u32| {
        let mut bytes = Vec::new();
        for name in inputs.by_ref().take(number as usize) {
            bytes.extend_from_slice(&blocks.read(*name)?);
        }
        Ok::<_, ComputeError>(bytes)
    };

    let mut pack = plan.pack(mode);
    let mut documents = Vec::new();
    for group in &groups {
        let encoded = read(group.text_blocks)?;
        let texts = Texts::decode(&encoded).map_err(malformed)?;
        if group.column_blocks == 0 {
            for offset in &group.offsets {
                let text = texts.position_of(*offset).map(|position| texts.row(position));
                let text = text.ok_or_else(|| ComputeError::Impossible("a row was deleted".to_owned()))?;
                documents.push(stopwatch.time(|| pack.add(text)).map_err(impossible)?);
            }
            continue;
        }

        let retired = retired_offsets(&read(group.column_blocks)?).map_err(malformed)?;
        let counts =
            |offset: &u32| [&retired, &group.offsets].iter().all(|list| list.binary_search(offset).is_err());
        let mut counted = (0..texts.len()).filter(|position| counts(&texts.offsets[*position]));
        stopwatch
            .time(|| counted.try_for_each(|position| pack.add(texts.row(position)).map(drop)))
            .map_err(impossible)?;
    }
    close_pack(plan, mode, pack, documents, stopwatch)
}

fn malformed(error: Malformed) -> ComputeError {
    ComputeError::Impossible(error.to_string())
}

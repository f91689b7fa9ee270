//! Counts rows of a table. Each is a text of its own, so no phrase and no hyphenated word reaches into the next.

use super::{Blocks, ComputeError, Found, Plan, Stopwatch, close_pack, impossible};
use crate::block::BlockName;
use crate::internal::CountedRows;
use base::ids::Hash;
use rows::{Malformed, Texts, retired_offsets};
use words::Mode;

/// The cache key of a task about these rows of the blocks with this key.
pub(crate) fn rows_key(blocks: Hash, groups: &[CountedRows]) -> Hash {
    let mut bytes = blocks.as_bytes().to_vec();
    for CountedRows { text_blocks, column_blocks, offsets } in groups {
        for number in [*text_blocks, *column_blocks, offsets.len() as u32].iter().chain(offsets) {
            bytes.extend_from_slice(&number.to_le_bytes());
        }
    }
    Hash::from_bytes(blake3::derive_key("wordraft 2027 rows", &bytes))
}

pub(super) fn count(
    plan: Plan,
    mode: Mode,
    groups: &[CountedRows],
    inputs: &[BlockName],
    blocks: &mut dyn Blocks,
    stopwatch: &mut Stopwatch<'_>,
) -> Result<Found, ComputeError> {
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
    for group in groups {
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

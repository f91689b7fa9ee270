//! Blocks of a text become a partial.

use super::plan::{Counted, plan};
use super::{Blocks, ComputeError, Receipt, TaskOutput, impossible, partials};
use crate::block::BlockName;
use crate::state_machine::JobKind;
use base::ids::Hash;
use base::limits;
use base::time::Time;
use words::Mode;

pub(super) fn count(
    kind: JobKind,
    mode: Mode,
    key: Hash,
    inputs: &[BlockName],
    blocks: &mut dyn Blocks,
    clock: &dyn Fn() -> Time,
) -> Result<TaskOutput, ComputeError> {
    let (mut input_bytes, mut micros) = (0, 0);
    let mut run = plan(kind).run(mode);
    for &name in inputs {
        let mut counted = Ok(());
        blocks.stream(name, &mut |piece| {
            input_bytes += piece.len() as u64;
            let started = clock();
            if counted.is_ok() {
                counted = run.count(piece);
            }
            micros += clock().since(started).as_micros() as u64;
        })?;
        // Report a counting error only after the block has been verified.
        counted.map_err(impossible)?;
    }
    let started = clock();
    let Counted { table, edges } = run.finish().map_err(impossible)?;
    let (partial, landmarks) = partials::store(&table, edges);
    micros += clock().since(started).as_micros() as u64;
    if partial.len() > limits::PARTIAL_BYTES_MAX {
        return Err(ComputeError::Impossible(format!(
            "a partial count takes {} bytes, more than the limit of {}",
            partial.len(),
            limits::PARTIAL_BYTES_MAX
        )));
    }
    let digest = Hash::of(&partial);
    let receipt = Receipt { partial: digest, partial_bytes: partial.len() as u64, input_bytes };
    let sealed = receipt.seal();
    blocks.write_last(vec![(BlockName::Partial(digest), partial), (BlockName::Receipt(key), sealed)])?;
    Ok(receipt.output(micros.max(1), landmarks))
}

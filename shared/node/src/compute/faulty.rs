//! A member that counts wrong on purpose, for tests: it reads a slightly different text, so all that it says is about the
//! right bytes, fits together, and is stored under the right names.

use super::{Blocks, ComputeError, Function, TaskOutput, run};
use crate::block::BlockName;
use base::time::Time;
use bytes::{Bytes, BytesMut};

/// Which lie: members that tell the same agree with each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FaultyCounter(pub u8);

impl FaultyCounter {
    /// Does a task as [`run`] does, and has the letter wrong that it looks for; a table has a word too many.
    pub fn run(
        self,
        function: &Function,
        inputs: &[BlockName],
        blocks: &mut dyn Blocks,
        clock: &dyn Fn() -> Time,
    ) -> Result<TaskOutput, ComputeError> {
        let mut output = run(function, inputs, &mut Misread { lie: self, blocks }, clock)?;
        if let TaskOutput::Reduced(reduced) = &mut output {
            let more = u64::from(self.0) + 1;
            reduced.summary.totals.total += more;
            reduced.documents.iter_mut().take(1).for_each(|document| document.total += more);
            reduced.summary.max.iter_mut().for_each(|word| word.count += more);
        }
        Ok(output)
    }
}

struct Misread<'a> {
    lie: FaultyCounter,
    blocks: &'a mut dyn Blocks,
}

impl Blocks for Misread<'_> {
    fn read(&mut self, name: BlockName) -> Result<Bytes, ComputeError> {
        let bytes = self.blocks.read(name)?;
        if !matches!(name, BlockName::Content(_)) {
            return Ok(bytes);
        }
        let mut misread = BytesMut::from(bytes);
        if let Some(letter) = misread.iter_mut().find(|byte| byte.is_ascii_alphabetic()) {
            *letter = b'a' + (letter.to_ascii_lowercase() - b'a' + 1 + self.lie.0 % 25) % 26;
        }
        Ok(misread.freeze())
    }

    fn read_part(&mut self, name: BlockName, offset: u64, bytes_max: usize) -> Result<Bytes, ComputeError> {
        self.blocks.read_part(name, offset, bytes_max)
    }

    fn write(&mut self, name: BlockName, bytes: Bytes) -> Result<(), ComputeError> {
        self.blocks.write(name, bytes)
    }
}

//! Fault injection for verified counting. The faulty member counts a slightly altered text, so its results are wrong but
//! self-consistent: only a comparison with other members can expose them.

use super::server::{ServerTask, Surveyor};
use super::{Blocks, ComputeError, Function, TaskOutput, run};
use crate::api::Request;
use crate::block::BlockName;
use base::time::Time;
use bytes::{Bytes, BytesMut};

/// Members with the same number produce the same wrong results.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FaultyCounter(pub u8);

impl FaultyCounter {
    /// Like [`run`], but alters one letter of each text block and inflates the totals of a table.
    pub fn run(
        self,
        function: &Function,
        inputs: &[BlockName],
        blocks: &mut dyn Blocks,
        clock: &dyn Fn() -> Time,
    ) -> Result<TaskOutput, ComputeError> {
        let has_picked_text =
            matches!((function, inputs), (Function::CountPack { .. }, [BlockName::Partial(_)]));
        let list = inputs.first().copied().filter(|_| has_picked_text);
        let mut output = run(function, inputs, &mut Misread { lie: self, list, blocks }, clock)?;
        if let TaskOutput::Reduced(reduced) = &mut output {
            let more = u64::from(self.0) + 1;
            reduced.summary.totals.total += more;
            reduced.documents.iter_mut().take(1).for_each(|document| document.total += more);
            reduced.summary.max.iter_mut().for_each(|word| word.count += more);
        }
        Ok(output)
    }

    /// Like [`ServerTask::run`], with the same altered text.
    pub fn run_server_task(
        self,
        task: &ServerTask,
        blocks: &mut dyn Blocks,
        clock: &dyn Fn() -> Time,
        surveyor: Surveyor<'_>,
    ) -> Request {
        task.run(&mut Misread { lie: self, list: None, blocks }, clock, surveyor)
    }
}

struct Misread<'a> {
    lie: FaultyCounter,
    /// The input that has the text of a tab's part, at its end.
    list: Option<BlockName>,
    blocks: &'a mut dyn Blocks,
}

impl Blocks for Misread<'_> {
    fn read(&mut self, name: BlockName) -> Result<Bytes, ComputeError> {
        let bytes = self.blocks.read(name)?;
        let is_list = self.list == Some(name);
        if !matches!(name, BlockName::Content(_)) && !is_list {
            return Ok(bytes);
        }
        let mut misread = BytesMut::from(bytes);
        let mut letters = misread.iter_mut().filter(|byte| byte.is_ascii_alphabetic());
        if let Some(letter) = if is_list { letters.next_back() } else { letters.next() } {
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

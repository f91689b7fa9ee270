//! Two stored tables side by side, in the order of words, with a few blocks of each in memory.

use super::ServiceResult;
use super::table::damaged;
use crate::driver::NodeHandle;
use bytes::Bytes;
use futures_util::stream::BoxStream;
use futures_util::{StreamExt as _, stream};
use node::state_machine::{JobResult, TablePart};
use std::thread::available_parallelism;
use tokio::runtime::Handle;
use words::{DecodeError, Merge, Stream, TableReader, WordRange};

/// Blocks of a table that are on their way while the one before them is read.
const BLOCKS_AHEAD: usize = 4;

/// Ranges of words, about equally many in each, for as many threads as there are processors.
pub fn slices(results: [&JobResult; 2]) -> Vec<WordRange> {
    let ranges = results.map(|result| &result.ranges);
    let larger = if ranges[0].len() > ranges[1].len() { ranges[0] } else { ranges[1] };
    let slices = available_parallelism().map_or(1, usize::from).min(larger.len());
    WordRange::cut_at((1..slices).map(|slice| larger[slice * larger.len() / slices].from.clone()))
}

/// Goes through the words of a range, each with how often it is in both tables. For a thread that may wait.
pub fn beside(
    node: &NodeHandle,
    results: [&JobResult; 2],
    range: &WordRange,
    mut each: impl FnMut(&[u8], [u64; 2]),
) -> ServiceResult<()> {
    let mut streams = Vec::new();
    for (side, result) in results.into_iter().enumerate() {
        let mut words = StoredWords::new(node, result, range, side);
        if words.advance()? {
            streams.push(words);
        }
    }
    let mut merge = Merge::new(streams);
    loop {
        let mut counts = [0; 2];
        let next = merge.next(StoredWords::advance, |words| counts[words.side] = words.count())?;
        let Some((word, _)) = next else { return Ok(()) };
        each(word, counts);
    }
}

/// The words of one table, a block at a time, with some ahead.
struct StoredWords<'a> {
    /// Each with its part of the table, if it begins one.
    blocks: BoxStream<'a, ServiceResult<(Option<TablePart<'a>>, Bytes)>>,
    reader: TableReader,
    range: &'a WordRange,
    side: usize,
}

impl<'a> StoredWords<'a> {
    fn new(
        node: &'a NodeHandle,
        result: &'a JobResult,
        range: &'a WordRange,
        side: usize,
    ) -> StoredWords<'a> {
        let parts = result.parts_from(&range.from, 0).take_while(|part| !range.is_behind(part.from));
        let blocks = parts.flat_map(|part| {
            part.blocks.iter().enumerate().map(move |(at, block)| ((at == 0).then_some(part), *block))
        });
        let read = move |(part, block)| async move { Ok((part, node.read_block(block).await?)) };
        let blocks = stream::iter(blocks).map(read).buffered(BLOCKS_AHEAD).boxed();
        StoredWords { blocks, reader: TableReader::new(), range, side }
    }

    fn advance(&mut self) -> ServiceResult<bool> {
        loop {
            if self.reader.advance().map_err(damaged)? {
                let word = self.reader.entry().word;
                if word >= self.range.from.as_slice() {
                    return Ok(!self.range.is_behind(word));
                }
                continue;
            }
            let next = Handle::current().block_on(self.blocks.next()).transpose()?;
            let begins = next.as_ref().is_none_or(|(part, _)| part.is_some());
            if begins && !self.reader.is_drained() {
                return Err(damaged(DecodeError::Truncated("table")));
            }
            let Some((part, block)) = next else { return Ok(false) };
            if let Some(part) = part {
                self.reader = part.reader();
            }
            self.reader.push(&block);
        }
    }
}

impl Stream for StoredWords<'_> {
    fn word(&self) -> &[u8] {
        self.reader.entry().word
    }

    fn count(&self) -> u64 {
        self.reader.entry().count
    }
}

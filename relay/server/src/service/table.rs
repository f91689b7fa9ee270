//! Reads the word list of a finished job from the cluster, a few blocks at a time: it may be larger than memory.

use super::{Blocking, ServiceResult};
use crate::driver::{NodeHandle, cores};
use bytes::Bytes;
use futures_util::stream::{self, BoxStream, StreamExt as _};
use node::state_machine::{JobResult, TablePart};
use questions::word_list::{Selected, Selection};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use stored::damaged;
use words::{CountedWord, DecodeError, Entry, Merge, Stream, Summary, TableReader, Top, WordRange};

/// The number of blocks to read ahead.
pub const BLOCKS_AHEAD: usize = 4;

/// The table of a result, and the node to get its blocks from.
pub struct StoredTable<'a> {
    node: &'a NodeHandle,
    result: &'a JobResult,
}

impl<'a> StoredTable<'a> {
    pub fn new(node: &'a NodeHandle, result: &'a JobResult) -> StoredTable<'a> {
        StoredTable { node, result }
    }

    /// Visits the entries in byte order. Those before `word`, or before `offset` in the table, may be skipped.
    pub async fn for_each_from(
        &self,
        word: &[u8],
        offset: u64,
        mut visit: impl FnMut(Entry<'_>) -> ControlFlow<()>,
    ) -> ServiceResult<()> {
        for part in self.result.parts_from(word, offset) {
            let mut reader = part.reader();
            for &block in part.blocks {
                reader.push(&self.node.read_block(block).await?);
                while let Some(entry) = reader.next_entry().map_err(damaged)? {
                    if visit(entry).is_break() {
                        return Ok(());
                    }
                }
            }
            if !reader.is_drained() {
                return Err(damaged(DecodeError::Truncated("table")));
            }
        }
        Ok(())
    }

    /// The first `limit` words of a selection.
    pub async fn select(&self, selection: &Selection, limit: u64) -> ServiceResult<Selected> {
        let select = async |selection: &Selection| {
            let mut selector = selection.first(limit as usize);
            self.for_each_from(&selection.prefix, selection.offset(), |entry| selector.offer(entry)).await?;
            Ok(selector.finish())
        };
        if let Some(shortcut) = selection.shortcut()
            && let full @ (_, Some(_)) = select(&shortcut).await?
        {
            return Ok(full);
        }
        select(selection).await
    }

    /// The `limit` most frequent words.
    pub async fn top(&self, limit: usize) -> ServiceResult<Vec<CountedWord>> {
        let mut top = Top::new(limit);
        self.for_each_from(b"", 0, |entry| {
            top.add(entry);
            ControlFlow::Continue(())
        })
        .await?;
        Ok(top.finish())
    }

    /// The result's summary, with at most `top` of its most frequent words. Looks up those that it has truncated or withheld.
    pub async fn summary(&self, top: usize) -> ServiceResult<Summary> {
        let mut summary = self.result.summary.clone();
        summary.top.truncate(top);
        let words = summary.max.iter_mut().chain(&mut summary.min).chain(&mut summary.top);
        let partial: Vec<_> = words.filter(|word| !word.is_whole()).collect();

        let found = self.words_at(partial.iter().map(|word| word.table_offset).collect()).await?;
        for word in partial {
            word.prefix.clone_from(&found[&word.table_offset]);
        }
        Ok(summary)
    }

    /// The words of the entries at these offsets. An entry shares bytes with the one before, so its range is read from the start.
    async fn words_at(&self, mut offsets: BTreeSet<u64>) -> ServiceResult<BTreeMap<u64, Vec<u8>>> {
        let mut found = BTreeMap::new();
        while let Some(&first) = offsets.first() {
            let end =
                self.result.parts().map(|part| part.offset).find(|start| *start > first).unwrap_or(u64::MAX);
            self.for_each_from(b"", first, |entry| {
                if offsets.first() == Some(&entry.offset) {
                    offsets.pop_first();
                    found.insert(entry.offset, entry.word.to_vec());
                }
                let has_more = offsets.first().is_some_and(|next| (entry.offset..end).contains(next));
                if has_more { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
            })
            .await?;

            if offsets.contains(&first) {
                return Err(damaged(DecodeError::Truncated("table")));
            }
        }
        Ok(found)
    }
}

/// Splits the words into one range per core, of about equal size.
pub fn slices(results: [&JobResult; 2]) -> Vec<WordRange> {
    let ranges = results.map(|result| &result.ranges);
    let larger = if ranges[0].len() > ranges[1].len() { ranges[0] } else { ranges[1] };
    let slices = cores().min(larger.len());
    WordRange::cut_at((1..slices).map(|slice| larger[slice * larger.len() / slices].from.clone()))
}

/// Like [`StoredTable::for_each_from`], but it blocks the thread, and so may `visit`.
pub fn for_each_from(
    cluster: &Blocking,
    result: &JobResult,
    word: &[u8],
    offset: u64,
    mut visit: impl FnMut(Entry<'_>) -> ControlFlow<()>,
) -> ServiceResult<()> {
    let range = WordRange { from: word.to_vec(), ..WordRange::default() };
    let mut words = StoredWords::new(cluster, result, &range, offset, 0);
    while words.advance()? && visit(words.reader.entry()).is_continue() {}
    Ok(())
}

/// Visits the words of a range with their frequency in both tables. Blocks the thread.
pub fn join(
    cluster: &Blocking,
    results: [&JobResult; 2],
    range: &WordRange,
    mut each: impl FnMut(&[u8], [u64; 2]),
) -> ServiceResult<()> {
    let mut streams = Vec::new();
    for (side, result) in results.into_iter().enumerate() {
        let mut words = StoredWords::new(cluster, result, range, 0, side);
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

/// Streams the words of one table, with read-ahead.
struct StoredWords<'a> {
    /// The first block of each part of the table comes with that part.
    blocks: BoxStream<'a, ServiceResult<(Option<TablePart<'a>>, Bytes)>>,
    cluster: &'a Blocking,
    reader: TableReader,
    range: &'a WordRange,
    side: usize,
}

impl<'a> StoredWords<'a> {
    fn new(
        cluster: &'a Blocking,
        result: &'a JobResult,
        range: &'a WordRange,
        offset: u64,
        side: usize,
    ) -> Self {
        let parts = result.parts_from(&range.from, offset).take_while(|part| !range.is_behind(part.from));
        let blocks = parts.flat_map(|part| {
            part.blocks.iter().enumerate().map(move |(at, block)| ((at == 0).then_some(part), *block))
        });
        let read = move |(part, block)| async move { Ok((part, cluster.node.read_block(block).await?)) };
        let blocks = stream::iter(blocks).map(read).buffered(BLOCKS_AHEAD).boxed();
        StoredWords { cluster, blocks, reader: TableReader::new(), range, side }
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
            let next = self.cluster.wait(self.blocks.next())?.transpose()?;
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

//! Reads the word list of a finished job from the cluster, a few blocks at a time: it may be larger than memory.

use super::{Blocking, ServiceResult};
use crate::driver::{NodeHandle, cores};
use base::ids::Hash;
use bytes::Bytes;
use futures_util::stream::{self, BoxStream, StreamExt as _};
use node::state_machine::{JobResult, TablePart};
use questions::word_list::{Selected, Selection};
use std::ops::ControlFlow;
use stored::damaged;
use words::{CountedWord, DecodeError, Entry, Merge, Stream, SummaryWord, TableReader, Top, WordRange};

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

    /// Looks up the words that the summary has truncated or withheld.
    pub async fn whole_words(&self, words: &[SummaryWord]) -> ServiceResult<Vec<CountedWord>> {
        let mut whole: Vec<CountedWord> =
            words.iter().map(|word| CountedWord { word: word.prefix.clone(), count: word.count }).collect();

        // In the table's order, each block is read once.
        let mut truncated: Vec<usize> = (0..words.len()).filter(|at| !words[*at].is_whole()).collect();
        truncated.sort_unstable_by_key(|at| words[*at].table_offset);
        let mut latest = None;
        for at in truncated {
            whole[at] = self.word_at(words[at].table_offset, &mut latest).await?;
        }
        Ok(whole)
    }

    /// Reads the entry at an offset. `latest` keeps the block that was read last.
    async fn word_at(&self, offset: u64, latest: &mut Option<(Hash, Bytes)>) -> ServiceResult<CountedWord> {
        /// The reader copies what it is given, and most entries are short.
        const PIECE_BYTES: usize = 4096;

        let mut reader = TableReader::resume_at(offset);
        let mut end = 0;
        for &block in &self.result.table {
            let start = end;
            end += u64::from(block.bytes);
            if end <= offset {
                continue;
            }

            let (_, bytes) = match latest.take() {
                Some(known) if known.0 == block.hash => latest.insert(known),
                _ => latest.insert((block.hash, self.node.read_block(block).await?)),
            };
            let skipped = offset.saturating_sub(start) as usize;
            for piece in bytes.get(skipped..).unwrap_or_default().chunks(PIECE_BYTES) {
                reader.push(piece);
                if let Some(entry) = reader.next_entry().map_err(damaged)? {
                    return Ok(CountedWord { word: entry.word.to_vec(), count: entry.count });
                }
            }
        }
        Err(damaged(DecodeError::Truncated("table")))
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

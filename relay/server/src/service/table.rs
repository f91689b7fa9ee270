//! Reads a result's table out of the cluster, a block at a time.

use super::ServiceResult;
use crate::driver::NodeHandle;
use node::api::{ErrorCode, RequestError};
use node::state_machine::JobResult;
use std::ops::ControlFlow;
use words::{CountedWord, DecodeError, Entry, SummaryWord, TableReader, Top};

/// The table of a result, and the node to get its blocks from.
pub struct StoredTable<'a> {
    node: &'a NodeHandle,
    result: &'a JobResult,
}

impl<'a> StoredTable<'a> {
    pub fn new(node: &'a NodeHandle, result: &'a JobResult) -> StoredTable<'a> {
        StoredTable { node, result }
    }

    /// Goes through the words in the order of their bytes until `visit` has seen enough. Words may be left out that come
    /// before `word`, or before `offset` in the table.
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

    /// The whole of a word that a summary may show cut.
    pub async fn whole_word(&self, word: &SummaryWord) -> ServiceResult<CountedWord> {
        if word.is_whole() {
            return Ok(CountedWord { word: word.prefix.clone(), count: word.count });
        }
        let mut reader = TableReader::resume_at(word.table_offset);
        let mut end = 0;
        for &block in &self.result.table {
            let start = end;
            end += u64::from(block.bytes);
            if end <= word.table_offset {
                continue;
            }
            let bytes = self.node.read_block(block).await?;
            let skipped = word.table_offset.saturating_sub(start) as usize;
            reader.push(bytes.get(skipped..).unwrap_or_default());
            if let Some(entry) = reader.next_entry().map_err(damaged)? {
                return Ok(CountedWord { word: entry.word.to_vec(), count: entry.count });
            }
        }
        Err(damaged(DecodeError::Truncated("table")))
    }
}

/// Blocks are verified by their hashes, so this would be a defect of whoever wrote the table.
pub fn damaged(error: DecodeError) -> RequestError {
    RequestError {
        code: ErrorCode::Internal,
        message: format!("the table of the result cannot be read: {error}"),
        hint: "count the documents again".to_owned(),
    }
}

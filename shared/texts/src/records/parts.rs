//! Reads a column in parts, on several threads.
//!
//! Where a record ends is known only by parsing all before it, so the text is cut at likely ends. A block counts if those before it
//! did, and if it ends with a complete record. Otherwise the reading thread takes over, and reports any error.

use super::{Findings, Name, Records, remember};
use crate::workers::Pending;
use crate::{Refusal, unwrapped};
use std::collections::VecDeque;
use std::io::Read;
use std::sync::Arc;

/// A block and its text fit in a processor's own cache. Tests and fuzzers have short inputs.
pub const BLOCK_BYTES: usize = if cfg!(any(test, fuzzing)) { 64 } else { 256 << 10 };

/// The state of [`Records`] that another thread needs.
pub struct Columns {
    wanted: Name,
    names: Vec<String>,
    selected: Vec<usize>,
}

/// The column's text in a part of a file.
pub struct Part {
    pub text: String,
    findings: Findings,
}

impl Columns {
    pub fn read<T>(&self, bytes: usize, read: impl FnOnce(&mut Records<'_>) -> Option<T>) -> Option<(T, Part)> {
        let mut text = String::with_capacity(bytes);
        let mut records = Records::new(Some(&self.wanted), None, &mut text, None);
        (records.names, records.selected) = (self.names.clone(), self.selected.clone());
        let result = read(&mut records)?;
        let findings = records.findings;
        Some((result, Part { text, findings }))
    }
}

impl Records<'_> {
    /// `None` unless the column has been found, and becomes one text.
    pub fn for_parts(&self) -> Option<Columns> {
        let wanted = self.wanted.filter(|_| self.findings.has_column && self.out.is_one_text())?.clone();
        Some(Columns { wanted, names: self.names.clone(), selected: self.selected.clone() })
    }

    pub fn append(&mut self, Part { text, findings }: Part) -> Result<(), Refusal> {
        findings.notes.into_iter().for_each(|note| self.note(note));
        findings.columns_read.iter().for_each(|name| remember(&mut self.findings.columns_read, name));
        self.findings.cells_with_html += findings.cells_with_html;
        self.out.append(&text)
    }

    /// Reads on in blocks for as long as that works, and leaves the unread bytes in `buffer`, which begins with a record.
    ///
    /// `cut` guesses where the last complete record ends. `parse` reads all of a block or fails, and `take` gets its results in order.
    pub fn read_blocks<T: Send + 'static>(
        &mut self,
        (buffer, text): (&mut Vec<u8>, &mut dyn Read),
        cut: impl Fn(&[u8]) -> Option<usize>,
        parse: impl Fn(&[u8], &mut Records<'_>) -> Option<T> + Send + Sync + 'static,
        mut take: impl FnMut(T),
    ) -> Result<(), Refusal> {
        let Some(columns) = self.for_parts() else { return Ok(()) };
        let (shared, mut pending) = (Arc::new((columns, parse)), Pending::new(self.workers));
        let (mut blocks, mut may_go_on) = (VecDeque::<Arc<Vec<u8>>>::new(), true);
        loop {
            while may_go_on && pending.has_room() {
                buffer.reserve(BLOCK_BYTES);
                let bytes = text.take(BLOCK_BYTES as u64).read_to_end(buffer).map_err(unwrapped)?;
                // A longer record needs a permit, which only the reading thread may wait for.
                may_go_on = bytes == BLOCK_BYTES && buffer.len() <= 8 * BLOCK_BYTES;
                let Some(end) = may_go_on.then(|| cut(buffer)).flatten() else { continue };
                let rest = buffer.split_off(end);
                let (block, shared) = (Arc::new(std::mem::replace(buffer, rest)), shared.clone());
                blocks.push_back(block.clone());
                pending.start(move || shared.0.read(block.len(), |records| shared.1(&block, records)));
            }
            let Some((result, part)) = pending.next() else { break };
            blocks.pop_front();
            take(result);
            self.append(part)?;
        }
        *buffer = blocks.iter().map(|block| &block[..]).chain([&buffer[..]]).collect::<Vec<_>>().concat();
        Ok(())
    }
}

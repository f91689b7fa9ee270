//! Reads a column in parts, on several threads.
//!
//! Where a record ends is known only by parsing all before it, so the text is cut at likely ends. A block counts if those before it
//! did, and if it ends with a complete record. Otherwise the reading thread takes over, and reports any error.

use super::markup::HtmlReader;
use super::{Findings, Name, Records, remember};
use crate::input::Refusal;
use crate::input::workers::Pending;
use std::collections::VecDeque;
use std::io::{self, Read};
use std::sync::Arc;

/// A block and its text fit in a processor's own cache. Tests and fuzzers have short inputs.
pub const BLOCK_BYTES: usize = if cfg!(any(test, fuzzing)) { 64 } else { 256 << 10 };

/// The state of [`Records`] that another thread needs.
pub struct Columns {
    wanted: Name,
    names: Vec<String>,
    selected: Vec<usize>,
    is_chat: bool,
    read_html: HtmlReader,
}

/// The column's text in a part of a file.
pub struct Part {
    text: String,
    findings: Findings,
}

impl Columns {
    pub fn read<T>(
        &self,
        bytes: usize,
        read: impl FnOnce(&mut Records<'_>) -> Option<T>,
    ) -> Option<(T, Part)> {
        let mut text = String::with_capacity(bytes);
        let mut records = Records::new(Some(&self.wanted), None, &mut text, None, self.read_html);
        (records.names, records.selected) = (self.names.clone(), self.selected.clone());
        records.is_chat = self.is_chat;
        let result = read(&mut records)?;
        let findings = records.findings;
        Some((result, Part { text, findings }))
    }
}

impl Records<'_> {
    /// `None` unless the column has been found, and becomes one text.
    pub fn for_parts(&self) -> Option<Columns> {
        let wanted = self.wanted.filter(|_| self.findings.has_column && self.out.is_one_text())?.clone();
        Some(Columns {
            wanted,
            names: self.names.clone(),
            selected: self.selected.clone(),
            is_chat: self.is_chat,
            read_html: self.read_html,
        })
    }

    pub fn append(&mut self, Part { text, findings }: Part) -> Result<(), Refusal> {
        findings.notes.into_iter().for_each(|note| self.note(note));
        findings.columns_read.iter().for_each(|name| remember(&mut self.findings.columns_read, name));
        self.findings.cells_with_html += findings.cells_with_html;
        self.findings.leftovers.append(findings.leftovers);
        self.findings.empty_records += findings.empty_records;
        self.out.append(text)
    }

    /// Reads on in blocks for as long as that works, and leaves the unread bytes in `buffer`, which begins with a record.
    ///
    /// `cut` guesses where the last complete record ends. `parse` reads all of a block or fails, and `take` gets its results in order.
    /// An error of `text` is returned as a value, since a fault in `buffer` comes before it.
    pub fn read_blocks<T: Send + 'static>(
        &mut self,
        (buffer, text): (&mut Vec<u8>, &mut dyn Read),
        cut: impl Fn(&[u8]) -> Option<usize>,
        parse: impl Fn(&[u8], &mut Records<'_>) -> Option<T> + Send + Sync + 'static,
        mut take: impl FnMut(T),
    ) -> Result<Option<io::Error>, Refusal> {
        let Some(columns) = self.for_parts() else { return Ok(None) };
        let mut failure = None;
        let (shared, mut pending) = (Arc::new((columns, parse)), Pending::new(self.workers));
        let (mut blocks, mut spare, mut may_go_on) = (VecDeque::<Arc<Vec<u8>>>::new(), Vec::new(), true);
        loop {
            while may_go_on && pending.has_room() {
                // A used block needs no clearing.
                let mut block = std::mem::take(&mut spare);
                block.resize(buffer.len() + BLOCK_BYTES, 0);
                block[..buffer.len()].copy_from_slice(buffer);
                let bytes = fill(text, &mut block[buffer.len()..])
                    .map_err(|error| failure = Some(error))
                    .unwrap_or(0);
                block.truncate(buffer.len() + bytes);
                // A longer record needs a permit, which only the reading thread may wait for.
                may_go_on = bytes == BLOCK_BYTES && block.len() <= 8 * BLOCK_BYTES;
                *buffer = block.split_off(may_go_on.then(|| cut(&block)).flatten().unwrap_or(0));
                if !block.is_empty() {
                    let (block, shared) = (Arc::new(block), shared.clone());
                    blocks.push_back(block.clone());
                    pending.start(2 * block.len(), move || {
                        shared.0.read(block.len(), |records| shared.1(&block, records))
                    });
                }
            }
            let Some((result, part)) = pending.next() else { break };
            spare = blocks.pop_front().and_then(Arc::into_inner).unwrap_or_default();
            take(result);
            self.append(part)?;
        }
        *buffer = blocks.iter().map(|block| &block[..]).chain([&buffer[..]]).collect::<Vec<_>>().concat();
        Ok(failure)
    }
}

/// Reads until `room` is full or the text has ended.
fn fill(text: &mut dyn Read, room: &mut [u8]) -> io::Result<usize> {
    let mut filled = 0;
    while filled < room.len() {
        match text.read(&mut room[filled..])? {
            0 => break,
            bytes => filled += bytes,
        }
    }
    Ok(filled)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::readers::{delimited, json};
    use crate::records::{Output, Record};
    use crate::{Task, Workers};
    use proptest::prelude::*;
    use std::cell::Cell;

    #[derive(Default)]
    struct Joined(String);

    impl Output for Joined {
        fn record(&mut self, record: &Record<'_>) -> Result<(), Refusal> {
            self.0.record(record)
        }

        fn is_one_text(&self) -> bool {
            true
        }

        fn append(&mut self, cells: String) -> Result<(), Refusal> {
            self.0.push_str(&cells);
            Ok(())
        }
    }

    type Reader = fn(&[u8], &mut Records<'_>) -> Result<(), Refusal>;
    const JSON: Reader = |file, records| json::read_records(file, false, records);
    const CSV: Reader = |file, records| delimited::read(file, records);

    /// Compares reading in parts with reading record by record, and returns the number of tasks. Every `lost`th is dropped.
    fn compare(read: Reader, file: &str, threads: usize, lost: usize) -> usize {
        let (wanted, tasks) = (Name::new("text"), Cell::new(0));
        let spawn = |task: Task| {
            tasks.update(|tasks| tasks + 1);
            if tasks.get() % lost > 0 {
                task();
            }
        };
        let notes = |out: &mut dyn Output| {
            let mut records =
                Records::new(Some(&wanted), None, out, None, crate::readers::html::visible_text);
            records.workers = Workers { threads, spawn: &spawn };
            read(file.as_bytes(), &mut records)
                .map(|()| records.into_findings().notes)
                .map_err(|why| why.to_string())
        };
        let (mut in_parts, mut expected) = (Joined::default(), String::new());
        assert_eq!(notes(&mut in_parts), notes(&mut expected), "{file}");
        assert_eq!(in_parts.0, expected, "{file}");
        tasks.get()
    }

    fn one_of(items: &'static [&str]) -> impl Strategy<Value = &'static str> {
        prop::sample::select(items)
    }

    fn object() -> impl Strategy<Value = String> {
        let pieces = one_of(&[
            "a b",
            "é",
            r"\n",
            r#"\""#,
            r"\\",
            r"\f",
            r"\u000b",
            r"\ud83d",
            r"\ude00",
            r"\u00c3\u00a9",
            "<br>",
            "&amp;",
            "\n{",
        ]);
        let string = prop::collection::vec((pieces, 1..40usize), 0..5).prop_map(|pieces| {
            format!(
                "\"{}\"",
                pieces.iter().map(|(piece, times)| piece.repeat(1 + times / 39 * 50)).collect::<String>()
            )
        });
        let other = one_of(&[
            r#""id": 1.5e3"#,
            r#""n": NaN"#,
            r#""tags": ["a", "b",]"#,
            r#""meta": {"a": {"b": null}}"#,
            r#""s": "\"\u00e9""#,
            r#""id": true"#,
            r#""who": "caf\u00c3\u00a9""#,
            r#""TEXT": "x""#,
            r#""text": ["y"]"#,
            r#""te\u0078t": "z""#,
            r#""replies": [{"text": "r"}]"#,
            r#""a.text": "d""#,
            r#""rows": [["text"], ["w"]]"#,
            r#""type": "message", "ts": "1", "subtype": "channel_join""#,
            r#""senderName": "A", "timestamp": 1, "call_duration": 2"#,
        ]);
        (string, prop::collection::vec(other, 0..3), any::<bool>()).prop_map(|(text, others, is_first)| {
            let mut members: Vec<String> = others.into_iter().map(str::to_owned).collect();
            members.insert(if is_first { 0 } else { members.len() }, format!("\"text\": {text}"));
            format!("{{{}}}", members.join(","))
        })
    }

    proptest! {
        #[test]
        fn json_lines_read_alike_in_parts(
            lines in prop::collection::vec((object(), one_of(&["\n", "\n", "\r\n", ",\n", " ", "\n[[\"text\"]]\n[\"v\"]\n"])), 0..30),
            end in one_of(&["", "", "{\"text\": \"a\", \"b\": x}\n{\"text\": \"c\"}\n", "{\"text"]),
            threads in 0..3usize,
            lost in 2..50usize,
        ) {
            let file: String = lines.iter().flat_map(|(object, end)| [object.as_str(), end]).chain([end]).collect();
            compare(JSON, &file, threads, lost);
        }

        #[test]
        fn tables_read_alike_in_parts(
            rows in prop::collection::vec(one_of(&[
                "1,a\n", "2,\"b, c\"\r\n", "3,\"d\n4,e\n\"\n", "5,\"f \"\"g\"\"\"\n", "6,\"stray\n", "7,h\"\n", "8,i,j\n", "\n", "id,text\n", "9,<br>k\r",
                "text,id\n", "11,NA\n", "12,thÃ©\n",
                "10,\"a longer answer,\nwhich goes on\nover several lines,\nand so over the end of a block\"\n",
            ]), 0..80),
            threads in 0..3usize,
            lost in 2..50usize,
        ) {
            compare(CSV, &format!("id,text\n{}", rows.concat()), threads, lost);
        }
    }

    #[test]
    fn ordinary_files_go_to_the_workers() {
        for (read, file) in [
            (JSON, "{\"text\": \"a\\nb\"}\n".repeat(400)),
            (CSV, format!("id,text\n{}", "1,\"a\nb\"\n".repeat(800))),
        ] {
            assert!(compare(read, &file, 2, usize::MAX) >= file.len() / BLOCK_BYTES - 3);
        }
    }
}

//! Divides one file among several readers, such as the workers of a Dask cluster.

use super::dispatch;
use super::format::{self, Format};
use crate::detection::extraction::Extraction;
use crate::detection::plain::notes_if_plain;
use crate::input::decode::Decoded;
use crate::input::source::Seekable;
use crate::input::{HEAD_BYTES, Kind, Refusal, has_extension};
use crate::readers::json;
use crate::records::{FileTexts, Reader};
use std::cell::Cell;
use std::io::{self, Read};

/// Every share reads this much of the file's beginning. If that is all ASCII, each guesses the encoding from its own bytes.
const BEGINNING_BYTES: usize = 1 << 20;
/// A cut is looked for in pieces of this size.
const SEARCH_BYTES: usize = 64 << 10;
/// How much a cut depends on: the end of a line, its line break, and the start of the next.
const CONTEXT_BYTES: usize = 4;

/// Where a file can be cut without reading it from its start. CSV cannot: a line break may be inside quotes.
#[derive(Clone, Copy, PartialEq)]
enum Division {
    /// Parquet's row groups and Arrow's batches.
    Batches,
    JsonLines,
    Lines,
}

impl Division {
    /// Rows are numbered and transcripts are judged from the start of a file, so each `needs_all` of it.
    fn of(name: &str, head: &[u8], column: Option<&str>, needs_all: bool) -> Option<Division> {
        let is_named = column.is_some_and(|column| column.trim().parse::<usize>().is_err());
        match format::detect(name, head) {
            _ if needs_all => None,
            Format::Text(Kind::Parquet | Kind::Arrow) => Some(Division::Batches),
            Format::Text(Kind::Json) if is_named && has_extension(name, "jsonl ndjson") => {
                // Later shares may lack the column, so the first has to show that it exists.
                let key = format!("\"{}\"", column?.rsplit('.').next()?.trim().to_lowercase());
                (head.starts_with(b"{\"") && crate::input::bytes::lossy(head).to_lowercase().contains(&key))
                    .then_some(Division::JsonLines)
            }
            Format::Text(Kind::Plain) if column.is_none() => {
                notes_if_plain(name, head).map(|_| Division::Lines)
            }
            _ => None,
        }
    }

    /// Whether a share may begin with the last of these bytes.
    fn is_cut(self, context: &[u8]) -> bool {
        match (self, context) {
            (Division::JsonLines, [_, _, b'\n', b'{']) => true,
            // After a hyphen, a word may continue on the next line.
            (Division::Lines, [_, last, b'\n', _]) if *last != b'\r' => ends_word(*last),
            (Division::Lines, [last, b'\r', b'\n', _]) => ends_word(*last),
            _ => false,
        }
    }

    /// The first cut at or after `position`.
    fn cut(self, file: &Seekable, position: u64) -> io::Result<u64> {
        if position == 0 {
            return Ok(0);
        }
        let mut start = position.saturating_sub(CONTEXT_BYTES as u64 - 1);
        while start + CONTEXT_BYTES as u64 <= file.size() {
            let piece = file.range(start, (file.size() - start).min(SEARCH_BYTES as u64) as usize)?;
            if let Some(at) = piece.windows(CONTEXT_BYTES).position(|context| self.is_cut(context)) {
                return Ok(start + (at + CONTEXT_BYTES - 1) as u64);
            }
            start += (piece.len() + 1 - CONTEXT_BYTES) as u64;
        }
        Ok(file.size())
    }
}

/// Whether a line that ends with this byte ends with no kind of hyphen. The last bytes of U+2010, U+2011 and U+00AD are ruled out.
fn ends_word(last: u8) -> bool {
    last.is_ascii_graphic() && last != b'-' || last >= 0x80 && !matches!(last, 0x90 | 0x91 | 0xAD)
}

impl Extraction {
    /// Whether [`Extraction::share`] divides the file that begins with `head`: Parquet, Arrow, JSON Lines or plain text, if it is read as
    /// one text.
    pub fn can_divide(&self, name: &str, head: &[u8]) -> bool {
        let column = self.options.column.as_ref();
        let by_row = column.is_some_and(|column| column.by_row);
        Division::of(name, head, column.map(|column| column.name.as_str()), by_row || self.genre.is_some())
            .is_some()
    }
}

impl Reader<'_> {
    /// The first share of a file that cannot be divided has all of it.
    pub(super) fn share(&mut self, name: &str, file: Seekable) -> Result<(), Refusal> {
        let request = self.request;
        let head = file.range(0, file.size().min(HEAD_BYTES as u64) as usize)?;
        let column = request.column.as_ref().map(ToString::to_string);
        let division =
            Division::of(name, &head, column.as_deref(), request.by_row || request.genre.is_some());
        let range = match division {
            Some(Division::Batches) => return self.input(name, &mut file.at(0)),
            None if request.share.is_first() => return self.input(name, &mut file.at(0)),
            None => 0..0,
            Some(division) => {
                let range = request.share.range(file.size());
                division.cut(&file, range.start)?..division.cut(&file, range.end)?
            }
        };

        // The encoding that the file's beginning shows holds for all shares.
        let mut beginning = Decoded::new(file.at(0), request.encoding, None);
        if !range.is_empty() {
            beginning.peek(BEGINNING_BYTES)?;
        }
        let found = beginning.found().map(|found| found.encoding);
        let encoding = &Cell::new(None);
        let part = file.at(range.start).take(range.end - range.start);
        let text = Decoded::new(part, found, None).reporting_to(encoding).keeping_utf_8();

        let kind = if division == Some(Division::JsonLines) { Kind::Json } else { Kind::Plain };
        let mut output = FileTexts::new(self, name, kind, encoding);
        if range.is_empty() {
            output.use_column();
            output.whole(|_| Ok(Vec::new()))
        } else if kind == Kind::Json {
            output.records(|records| {
                records.only_column(&column.unwrap_or_default());
                json::read_records(text, false, records)
            })
        } else {
            dispatch::unchanged(output, &head, text, None, notes_if_plain(name, &head).unwrap_or_default())
        }
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use crate::{Extraction, Options, ReadEvent, Share, Source, TextColumn, Workers};
    use bytes::Bytes;
    use proptest::prelude::*;
    use std::sync::Arc;

    /// The text of each share.
    pub fn shares(name: &str, file: &[u8], column: Option<&str>, count: u32) -> Vec<String> {
        let column = column.map(|name| TextColumn { name: name.to_owned(), by_row: false });
        let extraction = Extraction::new(Options { encoding: None, column }, None);
        let read = |index| {
            let mut text = Vec::new();
            let source = Source::File(Arc::new(Bytes::copy_from_slice(file)));
            let extraction = extraction.clone().with_share(Share::new(index, count).unwrap());
            extraction.read_source(name, source, Workers::NONE, &mut |event| {
                match event {
                    ReadEvent::Text(piece) => text.extend_from_slice(&piece),
                    ReadEvent::End(about) => assert_eq!(about.notes, []),
                    ReadEvent::Failed(why) => panic!("{why}"),
                    _ => {}
                }
                true
            });
            String::from_utf8(text).unwrap()
        };
        (0..count).map(read).collect()
    }

    proptest! {
        #[test]
        fn shares_add_up_to_the_text_and_divide_no_word(text in "ab( |c|é|\n|\r\n|-\n|-\r\n|\u{AD}\n){0,60}d", count in 1..9u32) {
            let shares = shares("a.txt", text.as_bytes(), None, count);
            prop_assert_eq!(shares.concat(), text);
            for share in shares.iter().filter(|share| !share.is_empty() && !share.ends_with('d')) {
                prop_assert!(share.ends_with('\n') && share.trim_end().ends_with(char::is_alphabetic), "{share:?}");
            }
        }
    }

    #[test]
    fn json_lines_are_divided_and_a_table_with_quotes_is_not() {
        let lines = "{\"text\": \"a\"}\n{\"text\": \"b\"}\n";
        assert_eq!(shares("a.jsonl", lines.as_bytes(), Some("text"), 2), ["a\x0B\n", "b\x0B\n"]);
        let sparse = "{\"text\": \"a\"}\n{\"more\": \"b\"}\n";
        assert_eq!(shares("a.jsonl", sparse.as_bytes(), Some("text"), 2), ["a\x0B\n", ""]);
        assert_eq!(shares("a.csv", b"id,text\n1,\"a\nb,c\"\n", Some("text"), 2), ["a\nb,c\x0B\n", ""]);
    }
}

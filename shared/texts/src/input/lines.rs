//! The lines of a text, for the readers that need only one at a time.

use crate::input::Refusal;
use crate::input::bytes::lossy;
use crate::input::refusal::{record_too_large, unwrapped};
use base::limits;
use std::io::{BufRead as _, BufReader, Read};

const BUFFER_BYTES: usize = 64 << 10;

pub enum Lines<'a> {
    /// UTF-8 with any line ends.
    Stream(&'a mut dyn Read),
    /// What a document's reader has written. Its lines keep the marks of headings and cells.
    Document(&'a str),
}

impl Lines<'_> {
    pub fn for_each(self, mut visit: impl FnMut(&str) -> Result<(), Refusal>) -> Result<(), Refusal> {
        match self {
            Lines::Document(text) => text.split('\n').try_for_each(visit),
            Lines::Stream(text) => for_each_in_stream(text, &mut visit),
        }
    }
}

fn for_each_in_stream(
    text: &mut dyn Read,
    visit: &mut dyn FnMut(&str) -> Result<(), Refusal>,
) -> Result<(), Refusal> {
    let mut text = BufReader::with_capacity(BUFFER_BYTES, text);
    let mut line = Vec::new();
    let mut is_after_return = false;
    loop {
        let piece = text.fill_buf().map_err(unwrapped)?;
        if piece.is_empty() {
            return visit(&lossy(&line));
        }

        let end = memchr::memchr2(b'\n', b'\r', piece);
        line.extend_from_slice(&piece[..end.unwrap_or(piece.len())]);
        if line.len() > limits::TEXT_RECORD_BYTES_MAX {
            return Err(record_too_large("line"));
        }

        let completes_pair = is_after_return && piece[0] == b'\n';
        is_after_return = end.is_some_and(|end| piece[end] == b'\r');
        let taken = end.map_or(piece.len(), |end| end + 1);
        text.consume(taken);
        if end.is_some() && !completes_pair {
            // Files that were joined have a byte order mark in the middle.
            visit(lossy(&line).trim_start_matches('\u{FEFF}'))?;
            line.clear();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_end_alike_on_every_system() {
        let mut lines = Vec::new();
        let mut text = b"a\r".chain(&b"\n\r\nb\rc\n\nd"[..]);
        let collect = |line: &str| {
            lines.push(line.to_owned());
            Ok(())
        };
        Lines::Stream(&mut text).for_each(collect).unwrap();
        assert_eq!(lines, ["a", "", "b", "c", "", "d"]);
    }
}

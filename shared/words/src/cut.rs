//! Safe cuts and chunking. A cut is safe if counting the two sides separately gives the same words as counting the whole.

use super::engine::{CharacterCounts, InstructionSet, scan};
use super::hyphens::may_continue;
use super::mode::Mode;
use super::unicode::wide_space;
use base::limits;
use bytes::{Bytes, BytesMut};
use std::borrow::Cow;

/// The bytes at which the `ascii` mode splits; all of them are white space of Unicode too.
pub(super) const fn is_ascii_space(byte: u8) -> bool {
    matches!(byte, 0x09..=0x0D | 0x20)
}

/// Whether the position between two bytes is a safe cut in *every* mode.
///
/// UAX #29 always breaks after LF (WB3a), and no rule joins a space to an ASCII letter or digit. These bytes are
/// whole characters even in invalid UTF-8. A space alone is not enough: a combining mark would attach to it.
pub(super) const fn is_cut_in_every_mode(before: u8, after: u8) -> bool {
    before == b'\n' || (before == b' ' && after.is_ascii_alphanumeric())
}

/// Stands in for the byte after the end of the input. It never creates a cut.
const UNKNOWN: u8 = 0;

/// In the mode `words` a cut depends on this many bytes before the line feed.
pub(super) const LOOK_BACK: usize = 2;

/// Whether there is a safe cut just before `text[at]`; `at` may be `text.len()`. The modes that split only at
/// whitespace can cut after any ASCII whitespace. A cut that depends on bytes outside `text` is not reported.
pub fn is_cut(mode: Mode, text: &[u8], at: usize) -> bool {
    let Some((&before, line)) = text[..at].split_last() else { return false };
    match mode {
        Mode::Unicode => is_cut_in_every_mode(before, text.get(at).copied().unwrap_or(UNKNOWN)),
        Mode::Words | Mode::WordsWith(_) => {
            is_cut_in_every_mode(before, text.get(at).copied().unwrap_or(UNKNOWN))
                && (before != b'\n' || !may_continue(line))
        }
        Mode::Whitespace | Mode::Ascii => is_ascii_space(before),
    }
}

/// Returns the first safe cut of a piece. Its end qualifies if it is safe whatever follows.
pub(super) fn first_cut(mode: Mode, piece: &[u8]) -> Option<usize> {
    (1..=piece.len()).find(|&at| is_cut(mode, piece, at))
}

/// The last safe cut of a piece for this mode.
pub(super) fn last_cut(mode: Mode, piece: &[u8]) -> Option<usize> {
    (1..=piece.len()).rfind(|&at| is_cut(mode, piece, at))
}

/// Returns the end of a text's first chunk: the first cut at or after `target` that is safe in every mode, or `max`
/// if there is none. Returns `None` if more input is needed.
pub fn safe_cut(text: &[u8], target: usize, max: usize) -> Option<usize> {
    safe_cut_from(text, target.max(1), target, max)
}

/// Like [`safe_cut`], but skips the positions before `from`, which were already checked.
fn safe_cut_from(text: &[u8], from: usize, target: usize, max: usize) -> Option<usize> {
    let known = text.len().min(max);
    (from.max(target).max(1)..=known)
        .find(|&at| is_cut_in_every_mode(text[at - 1], text.get(at).copied().unwrap_or(UNKNOWN)))
        .or((text.len() >= max).then_some(max))
}

/// Splits a stream into chunks. The boundaries depend only on the text, not on how it arrives.
///
/// Feed it with [`push`](Chunker::push), drain it with [`next_chunk`](Chunker::next_chunk), and end with
/// [`finish`](Chunker::finish). It buffers less than one chunk plus the last push.
#[derive(Debug)]
pub struct Chunker {
    buffer: BytesMut,
    looked_at: usize,
    target: usize,
    max: usize,
    length: LengthCounter,
}

impl Default for Chunker {
    fn default() -> Chunker {
        Chunker::new()
    }
}

impl Chunker {
    /// Creates a chunker with the chunk size of stored documents.
    pub fn new() -> Chunker {
        Chunker::with_sizes(limits::CHUNK_BYTES, limits::CHUNK_BYTES_MAX)
    }

    /// Creates a chunker with custom sizes in bytes. `target` is raised to at least 1, and `max` to at least `target`.
    pub fn with_sizes(target: usize, max: usize) -> Chunker {
        let target = target.max(1);
        let length = LengthCounter::default();
        Chunker { buffer: BytesMut::new(), looked_at: 0, target, max: max.max(target), length }
    }

    /// Appends the next bytes of the text.
    pub fn push(&mut self, bytes: &[u8]) {
        self.buffer.extend_from_slice(bytes);
        self.length.add(bytes);
    }

    /// Returns the number of whitespace-separated words so far, which is what word processors report.
    pub fn words_by_space(&self) -> u64 {
        self.length.words()
    }

    /// Returns the number of characters so far.
    pub fn characters(&self) -> CharacterCounts {
        self.length.characters + scan(InstructionSet::best(), &self.length.cut).1
    }

    /// Returns the next chunk, or `None` if more input is needed.
    pub fn next_chunk(&mut self) -> Option<Bytes> {
        match safe_cut_from(&self.buffer, self.looked_at, self.target, self.max) {
            Some(at) => {
                self.looked_at = 0;
                Some(self.buffer.split_to(at).freeze())
            }
            None => {
                // The last position is checked again once the next byte is known.
                self.looked_at = self.buffer.len();
                None
            }
        }
    }

    /// Returns the rest of the text, if any. Call this after draining `next_chunk`.
    pub fn finish(&mut self) -> Option<Bytes> {
        self.looked_at = 0;
        self.next_chunk().or_else(|| (!self.buffer.is_empty()).then(|| self.buffer.split().freeze()))
    }
}

/// Counts whitespace-separated words and characters in a text that arrives in pieces.
#[derive(Debug, Default)]
struct LengthCounter {
    words: u64,
    characters: CharacterCounts,
    is_within: bool,
    /// The end of the previous piece, if [`cut_off`] held it back.
    cut: Vec<u8>,
}

impl LengthCounter {
    fn add(&mut self, piece: &[u8]) {
        let joined = match std::mem::take(&mut self.cut) {
            cut if cut.is_empty() => Cow::Borrowed(piece),
            cut => Cow::Owned([&cut, piece].concat()),
        };
        let (text, cut) = joined.split_at(joined.len() - cut_off(&joined));
        self.cut = cut.to_vec();
        if text.is_empty() {
            return;
        }
        let space_at = |at: usize| if is_ascii_space(text[at]) { 1 } else { wide_space(&text[at..]) };
        let (words, characters) = scan(InstructionSet::best(), text);
        // A word that continues from the previous piece was counted there.
        self.words += words - u64::from(self.is_within && space_at(0) == 0);
        self.characters = self.characters + characters;
        self.is_within = !(1..=text.len().min(3)).any(|bytes| space_at(text.len() - bytes) == bytes);
    }

    /// Returns the total, assuming that the text ends here.
    fn words(&self) -> u64 {
        self.words + u64::from(!self.is_within && !self.cut.is_empty())
    }
}

/// Returns how many trailing bytes could start a multi-byte whitespace character or a byte order mark.
fn cut_off(text: &[u8]) -> usize {
    match text {
        [.., 0xc2 | 0xe1..=0xe3 | 0xef] => 1,
        [.., 0xe1, 0x9a] | [.., 0xe2, 0x80..=0x81] | [.., 0xe3, 0x80] | [.., 0xef, 0xbb] => 2,
        _ => 0,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Mode, reference};

    #[test]
    fn counting_pieces_equals_counting_the_whole() {
        let fragments =
            reference::FRAGMENTS.iter().flat_map(|fragment| [*fragment, b" a\xe2\x80", b"\x80b\xe3\x80"]);
        let text = [fragments.collect::<Vec<_>>().concat(), b"plain words ".repeat(1000)].concat();
        let expected = reference::words(Mode::Whitespace, &text).len() as u64;
        for bytes in [1, 2, 3, 7, 5000, text.len()] {
            let mut words = LengthCounter::default();
            text.chunks(bytes).for_each(|piece| words.add(piece));
            assert_eq!(words.words(), expected, "pieces of {bytes} bytes");
        }
    }
}

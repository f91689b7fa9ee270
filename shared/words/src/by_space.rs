//! Words as word processors count them: what stands between white space.

use super::cut::is_ascii_space;
use super::unicode::wide_space;
use std::borrow::Cow;

/// Counts whitespace-separated words, as word processors do, in a text that arrives in pieces. Keeps only the total.
#[derive(Debug, Default)]
pub(super) struct WhitespaceCounter {
    words: u64,
    is_within: bool,
    /// The end of the previous piece, if it could start a multi-byte whitespace character.
    cut: Vec<u8>,
}

/// The block size of the ASCII fast path.
const PART_BYTES: usize = 4096;

impl WhitespaceCounter {
    pub fn add(&mut self, piece: &[u8]) {
        let joined = match std::mem::take(&mut self.cut) {
            cut if cut.is_empty() => Cow::Borrowed(piece),
            cut => Cow::Owned([&cut, piece].concat()),
        };
        let (text, cut) = joined.split_at(joined.len() - cut_off(&joined));
        let mut at = 0;
        while at < text.len() {
            let part = &text[at..text.len().min(at + PART_BYTES)];
            if let ([first, ..], [.., last], true) = (part, part, part.is_ascii()) {
                self.words += u64::from(!self.is_within && !is_ascii_space(*first));
                let begins = |two: &&[u8]| is_ascii_space(two[0]) & !is_ascii_space(two[1]);
                self.words += part.windows(2).filter(begins).count() as u64;
                self.is_within = !is_ascii_space(*last);
                at += part.len();
                continue;
            }
            let end = at + part.len();
            while at < end {
                let space = if is_ascii_space(text[at]) { 1 } else { wide_space(&text[at..]) };
                self.words += u64::from(!self.is_within && space == 0);
                self.is_within = space == 0;
                at += space.max(1);
            }
        }
        self.cut = cut.to_vec();
    }

    /// Returns the total, assuming that the text ends here.
    pub fn words(&self) -> u64 {
        self.words + u64::from(!self.is_within && !self.cut.is_empty())
    }
}

/// Returns how many trailing bytes could start a multi-byte whitespace character.
fn cut_off(text: &[u8]) -> usize {
    match text {
        [.., 0xc2 | 0xe1..=0xe3] => 1,
        [.., 0xe1, 0x9a] | [.., 0xe2, 0x80..=0x81] | [.., 0xe3, 0x80] => 2,
        _ => 0,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Mode, reference};

    #[test]
    fn pieces_come_to_what_the_whole_does() {
        let fragments =
            reference::FRAGMENTS.iter().flat_map(|fragment| [*fragment, b" a\xe2\x80", b"\x80b\xe3\x80"]);
        let text = [fragments.collect::<Vec<_>>().concat(), b"plain words ".repeat(1000)].concat();
        let expected = reference::words(Mode::Whitespace, &text).len() as u64;
        for bytes in [1, 2, 3, 7, 5000, text.len()] {
            let mut words = WhitespaceCounter::default();
            text.chunks(bytes).for_each(|piece| words.add(piece));
            assert_eq!(words.words(), expected, "pieces of {bytes} bytes");
        }
    }
}

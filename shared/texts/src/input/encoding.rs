//! Chooses the encoding of a text, and converts its bytes to UTF-8.
//!
//! A byte order mark decides first, then the user, then the file's declaration. If none of them states an encoding, `chardetng` guesses it.

use crate::input::bytes::count_if;
use crate::input::{Fraction, Refusal, Remark};
use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::{Decoder, Encoding, UTF_8};
use std::fmt;

/// How many bytes a guess examines, starting with the first that is not ASCII.
pub const WINDOW_BYTES: usize = 64 << 10;

/// How many earlier bytes [`guess_encoding`] and [`continues_utf_8`] need: the longest incomplete character.
pub const CONTEXT_BYTES: usize = 3;

pub(crate) const ESCAPE: u8 = 0x1B;

/// The share of control characters from which a text with NULs is refused. UTF-16 that is read as bytes has about twice as many.
const CONTROLS_MAX: Fraction = Fraction(1, 4);

/// A text's encoding, and how it was determined.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DetectedEncoding {
    /// The encoding used to decode the text.
    pub encoding: &'static Encoding,
    /// The evidence for it.
    pub by: Evidence,
    /// Whether some bytes are not valid in this encoding.
    pub has_errors: bool,
}

/// The evidence for an encoding.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Evidence {
    /// The caller specified it, or the file has a byte order mark.
    Told,
    /// An XML declaration, an HTML `meta` element or a mail header names it.
    Declared,
    /// The bytes that were examined are valid UTF-8.
    Form,
    /// It is a statistical guess.
    Guess,
}

impl DetectedEncoding {
    pub(crate) const UTF_8: DetectedEncoding = DetectedEncoding::new(UTF_8, Evidence::Form);

    const fn new(encoding: &'static Encoding, by: Evidence) -> DetectedEncoding {
        DetectedEncoding { encoding, by, has_errors: false }
    }

    /// Whether the user should check the words.
    pub fn is_doubtful(&self) -> bool {
        self.by == Evidence::Guess || self.has_errors
    }

    /// The warning about the bytes that could not be decoded, if there are any.
    pub fn remark(&self) -> Option<Remark> {
        self.has_errors.then_some(Remark::Undecodable { encoding: self.encoding.name() })
    }
}

impl fmt::Display for DetectedEncoding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let guessed = if self.by == Evidence::Guess { ", guessed" } else { "" };
        write!(f, "{}{guessed}", self.encoding.name())
    }
}

/// Whether a declaration names ASCII. That says nothing about the other bytes which such a file has, although browsers take it for
/// windows-1252.
pub(crate) fn names_ascii(label: &[u8]) -> bool {
    ["us-ascii", "ascii", "ansi_x3.4-1968"].iter().any(|name| label.eq_ignore_ascii_case(name.as_bytes()))
}

/// The encoding that is stated for the text that begins with `head`: by its byte order mark, the user or the format.
pub fn stated(
    head: &[u8],
    specified: Option<&'static Encoding>,
    declared: Option<&'static Encoding>,
) -> Option<DetectedEncoding> {
    let told = Encoding::for_bom(head).map(|(encoding, _)| encoding).or(specified);
    let told = told.map(|encoding| DetectedEncoding::new(encoding, Evidence::Told));
    told.or(declared.map(|encoding| DetectedEncoding::new(encoding, Evidence::Declared)))
}

/// Whether these bytes mean the same in every encoding that can be guessed: they are ASCII, and have no escape.
pub fn is_neutral(bytes: &[u8]) -> bool {
    // The loop has no early exit, so that the compiler can vectorise it.
    !bytes.iter().fold(false, |found, byte| found | !byte.is_ascii() | (*byte == ESCAPE))
}

/// The position in `piece` at which its text leaves ASCII. `before` has the bytes that precede the piece.
///
/// ISO-2022-JP does so with an escape and `$`, and all its bytes look like ASCII. Other escapes, such as a log's colours, say nothing.
pub fn end_of_ascii(before: &[u8], piece: &[u8]) -> Option<usize> {
    let ascii = &piece[..Encoding::ascii_valid_up_to(piece)];
    let follows_escape = |at: usize| ascii[..at].last().or(before.last()) == Some(&ESCAPE);
    let japanese = memchr::memchr_iter(b'$', ascii).find(|at| follows_escape(*at));
    japanese.or((ascii.len() < piece.len()).then_some(ascii.len()))
}

/// Guesses an encoding from `window`: the [`WINDOW_BYTES`] from a text's [`end_of_ascii`], or all that are left.
///
/// `before` has the bytes that precede the window, which show whether it begins within a word.
pub fn guess_encoding(before: &[u8], window: &[u8]) -> DetectedEncoding {
    let is_last = window.len() < WINDOW_BYTES;
    // The detector would answer UTF-8 too, but takes hundreds of times as long.
    if !window.is_ascii() && is_utf_8(window, is_last) {
        return DetectedEncoding::UTF_8;
    }

    let mut detector = EncodingDetector::new(Iso2022JpDetection::Allow);
    detector.feed(before, false);
    detector.feed(window, is_last);
    let encoding = detector.guess(None, Utf8Detection::Allow);
    DetectedEncoding::new(encoding, if encoding == UTF_8 { Evidence::Form } else { Evidence::Guess })
}

/// Whether a piece of a text is valid UTF-8. `before` has the [`CONTEXT_BYTES`] that precede it, since a character can span two pieces.
pub fn continues_utf_8(before: &[u8], piece: &[u8], is_last: bool) -> bool {
    let is_continuation = |byte: &u8| byte & 0xC0 == 0x80;
    let start = before.iter().rposition(|byte| !is_continuation(byte)).unwrap_or(before.len());
    let (end, rest) =
        piece.split_at(piece.iter().take(CONTEXT_BYTES).take_while(|it| is_continuation(it)).count());

    let spanning = [&before[start..], end].concat();
    is_utf_8(&spanning, is_last || !rest.is_empty()) && is_utf_8(rest, is_last)
}

/// Unless the bytes are the last of their text, they may end within a character.
fn is_utf_8(bytes: &[u8], is_last: bool) -> bool {
    simdutf8::compat::from_utf8(bytes).err().is_none_or(|error| !is_last && error.error_len().is_none())
}

/// Refuses a text whose beginning is full of NULs. UTF-16 without a byte order mark would otherwise be counted letter by letter.
pub fn check_nuls(head: &[u8], specified: Option<&'static Encoding>) -> Result<(), Refusal> {
    if memchr::memchr(0, head).is_none() {
        return Ok(());
    }

    let (text, ..) = specified.unwrap_or(UTF_8).decode(head);
    // Outside the Latin script, only the spaces of UTF-16 have a NUL. Its letters have another control character.
    let controls = count_if(text.as_bytes(), |byte| byte < b' ' && !(b'\t'..=b'\r').contains(&byte));
    if text.contains('\0') && CONTROLS_MAX.is_reached(controls, text.chars().count()) {
        return Err(Refusal::FullOfNuls);
    }
    Ok(())
}

/// Converts the pieces of a text to UTF-8, in order.
pub struct Transcoder {
    found: DetectedEncoding,
    decoder: Decoder,
}

impl Transcoder {
    /// Starts at the beginning of a character, after any byte order mark.
    pub fn new(found: DetectedEncoding) -> Transcoder {
        Transcoder { found, decoder: found.encoding.new_decoder_without_bom_handling() }
    }

    /// Replaces `text` with the characters that end in `piece`. Invalid bytes become U+FFFD.
    pub fn decode(&mut self, piece: &[u8], is_last: bool, text: &mut Vec<u8>) {
        text.resize(self.decoder.max_utf8_buffer_length(piece.len()).expect("a piece is short"), 0);
        let (_, _, written, has_errors) = self.decoder.decode_to_utf8(piece, text, is_last);
        text.truncate(written);
        self.found.has_errors |= has_errors;
    }

    /// The encoding, and whether the pieces so far had errors.
    pub fn found(&self) -> DetectedEncoding {
        self.found
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    /// Mostly valid UTF-8, since random bytes hardly ever are.
    fn damaged_text() -> impl Strategy<Value = Vec<u8>> {
        ("[aé字🙂]{0,6}", any::<Option<(usize, u8)>>()).prop_map(|(text, damage)| {
            let mut bytes = text.into_bytes();
            if let Some((at, byte)) = damage {
                bytes.insert(at % (bytes.len() + 1), byte);
            }
            bytes
        })
    }

    proptest! {
        #[test]
        fn pieces_are_valid_if_and_only_if_their_text_is(text in damaged_text(), piece_bytes in 1..8usize) {
            let is_valid = |start: usize| {
                let end = text.len().min(start + piece_bytes);
                continues_utf_8(&text[start.saturating_sub(CONTEXT_BYTES)..start], &text[start..end], end == text.len())
            };
            prop_assert_eq!((0..text.len()).step_by(piece_bytes).all(is_valid), str::from_utf8(&text).is_ok());
        }

        #[test]
        fn a_guess_is_the_detectors_answer_for_the_whole_text(text in damaged_text()) {
            let text = [b"plain", &text[..]].concat();
            let mut detector = EncodingDetector::new(Iso2022JpDetection::Allow);
            detector.feed(&text, true);

            let (before, window) = text.split_at(Encoding::ascii_valid_up_to(&text));
            let found = guess_encoding(&before[before.len() - CONTEXT_BYTES..], window);
            prop_assume!(!before.contains(&0x1B));
            prop_assert_eq!(found.encoding, detector.guess(None, Utf8Detection::Allow));
        }
    }
}

//! Rules out most texts without parsing their lines. It runs on every plain file, and folders have thousands.

use crate::readers::turns::LABEL_BYTES_MAX;

/// The first labels are enough.
const LABELS_SEEN: usize = 64;
/// The last byte of the wide colon.
const WIDE_COLON_END: u8 = 0x9A;
/// Two speakers have two turns each at least, or four if their names have no colon.
const REPEATS_MIN: usize = 2;
const BARE_REPEATS_MIN: usize = 6;

#[derive(Default)]
struct Labels<'a> {
    seen: Vec<&'a [u8]>,
    repeats: usize,
}

impl<'a> Labels<'a> {
    fn add(&mut self, label: &'a [u8]) {
        if self.seen.contains(&label) {
            self.repeats += 1;
        } else if self.seen.len() < LABELS_SEEN {
            self.seen.push(label);
        }
    }
}

/// Whether a text has a time, or labels that recur. Of a text that goes on, any two labels are enough.
pub fn has_signs(text: &str, is_whole: bool) -> bool {
    let bytes = text.as_bytes();
    let mut labels = Labels::default();
    for at in memchr::memchr3_iter(b':', b'\t', WIDE_COLON_END, bytes) {
        if bytes[at] == b':' && is_in_time(bytes, at) {
            return true;
        }
        if let Some(label) = label_before(bytes, at) {
            labels.add(label);
        }
    }
    if labels.repeats >= REPEATS_MIN || !is_whole && labels.seen.len() + labels.repeats >= 2 {
        return true;
    }

    // Names without a colon need questions, or more turns than a short text has.
    let may_ask = memchr::memchr(b'?', bytes).is_some() || !text.is_ascii();
    (may_ask || !is_whole) && bare_repeats(text) >= if is_whole { BARE_REPEATS_MIN } else { 1 }
}

/// Whether the colon at `at` is that of `0:03`. In `Gen1:10`, it is not.
pub fn is_in_time(text: &[u8], at: usize) -> bool {
    if !matches!(text[at + 1..], [b'0'..=b'9', b'0'..=b'9', ..]) {
        return false;
    }
    let digits = text[..at].iter().rev().take(4).take_while(|byte| byte.is_ascii_digit()).count();
    digits > 0 && !text[..at - digits].last().is_some_and(u8::is_ascii_alphabetic)
}

/// The start of the line up to a colon or tab, if it could be a name.
fn label_before(text: &[u8], at: usize) -> Option<&[u8]> {
    let is_end = text[at] != b':' || text.get(at + 1).is_none_or(|next| !next.is_ascii_alphanumeric());
    let before = text.get(at.saturating_sub(LABEL_BYTES_MAX + 2)..at).filter(|_| is_end)?;
    let start =
        memchr::memrchr2(b'\n', b'\r', before).map(|end| end + 1).or((before.len() == at).then_some(0))?;
    match before[start..].trim_ascii_start() {
        [] | [b'[', b'a'..=b'z', ..] => None,
        label @ [b'a'..=b'z', ..] if label.contains(&b' ') => None,
        // A paragraph's number may come first.
        label @ [b'0'..=b'9', ..] => label.splitn(2, |byte| *byte == b'\t').nth(1),
        label => Some(label),
    }
}

/// How often a short line recurs. The `Q.` and `A.` of a deposition count three times, since four turns are enough there.
fn bare_repeats(text: &str) -> usize {
    let mut names = Labels::default();
    let mut letters = Labels::default();
    for line in crate::input::bytes::filled_lines(text).map(|line| line.as_bytes().trim_ascii()) {
        match line {
            [b'Q' | b'A', b'.' | b' ', b' ' | b'\t', ..] => letters.add(&line[..1]),
            [b'A'..=b'Z' | 0x80.., .., last]
                if line.len() <= LABEL_BYTES_MAX && !last.is_ascii_punctuation() =>
            {
                names.add(line)
            }
            _ => {}
        }
    }
    names.repeats + 3 * letters.repeats
}

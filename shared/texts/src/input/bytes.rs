//! Quick searches and conversions for bytes whose encoding may not be known yet.

use std::borrow::Cow;

pub fn has(text: &[u8], wanted: &[u8]) -> bool {
    // Small letters other than j are the most frequent. A real substring search takes longer to prepare than this to finish.
    let rare = wanted.iter().position(|byte| !matches!(byte, b'a'..=b'i' | b'k'..=b'z' | b' ')).unwrap_or(0);
    memchr::memchr_iter(wanted[rare], text).any(|at| at >= rare && text[at - rare..].starts_with(wanted))
}

/// Counts in bytes and without an early exit, so that the compiler can vectorise it.
pub fn count_if(text: &[u8], is_wanted: impl Fn(u8) -> bool) -> usize {
    let count =
        |part: &[u8]| part.iter().fold(0u8, |count, byte| count.wrapping_add(u8::from(is_wanted(*byte))));
    text.chunks(224).map(|part| usize::from(count(part))).sum()
}

pub fn count<'a>(bytes: impl Iterator<Item = &'a u8>, wanted: u8) -> usize {
    bytes.filter(|byte| **byte == wanted).count()
}

pub fn has_start(text: &[u8], start: &[u8]) -> bool {
    text.get(..start.len()).is_some_and(|own| own.eq_ignore_ascii_case(start))
}

/// Drops the byte order mark and the zero bytes of UTF-16, so that ASCII can be compared in any encoding.
pub fn narrowed(head: &[u8]) -> Cow<'_, [u8]> {
    let text = strip_bom(head);
    if memchr::memchr3(0, 0xFE, 0xFF, text).is_none() {
        return text.into();
    }
    text.iter().copied().filter(|byte| !matches!(byte, 0 | 0xFE | 0xFF)).collect()
}

/// [`String::from_utf8_lossy`], but many times as fast on valid text.
pub fn lossy(text: &[u8]) -> Cow<'_, str> {
    simdutf8::basic::from_utf8(text).map_or_else(|_| String::from_utf8_lossy(text), Cow::Borrowed)
}

/// Decodes UTF-8, converting CRLF and the lone CR of classic Mac OS to LF.
pub fn normalize_newlines(text: &[u8]) -> Cow<'_, str> {
    let (has_returns, text) = (memchr::memchr(b'\r', text).is_some(), lossy(text));
    if has_returns { text.replace("\r\n", "\n").replace('\r', "\n").into() } else { text }
}

/// The lines that are not blank, with any kind of line end.
pub fn filled_lines(text: &str) -> impl Iterator<Item = &str> + Clone {
    let (mut start, ends) = (0, memchr::memchr2_iter(b'\n', b'\r', text.as_bytes()).chain([text.len()]));
    ends.map(move |end| &text[std::mem::replace(&mut start, end + 1)..end])
        .filter(|line| !line.trim_start().is_empty())
}

fn strip_bom(head: &[u8]) -> &[u8] {
    head.strip_prefix(b"\xEF\xBB\xBF").unwrap_or(head)
}

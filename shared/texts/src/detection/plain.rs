//! Finds the files that need no reader. The page runs this without loading the readers.

use super::checks;
use super::format::{self, Format};
use crate::input::bytes::{count_if, lossy};
use crate::input::{Kind, Remark, has_extension};
use crate::readers::gutenberg::mentions_gutenberg;
use crate::readers::{chats, json};
use crate::records;
use encoding_rs::Encoding;

/// Returns the warnings that follow from a file's name alone.
pub fn notes_on(name: &str) -> Vec<Remark> {
    Vec::from_iter(plain_note(name, &[]))
}

pub fn plain_note(name: &str, head: &[u8]) -> Option<Remark> {
    if records::is_table(name) || json::assignment_bytes(head) > 0 {
        Some(Remark::Table)
    } else if !has_extension(name, "log") && chats::is_log(&lossy(head)) {
        Some(Remark::Chat)
    } else {
        format::other_markup(name, head).map(|name| Remark::Markup { name })
    }
}

/// Whether a file needs no extraction, provided that it is valid UTF-8. `head` is its first [`HEAD_BYTES`](crate::HEAD_BYTES).
///
/// [`read`](crate::read) passes such a file on unchanged, without a warning.
pub fn is_plain(name: &str, head: &[u8]) -> bool {
    notes_if_plain(name, head).is_some_and(|notes| notes.is_empty())
}

/// Like [`is_plain`], but also accepts the files that [`read`](crate::read) passes on unchanged with a warning, and returns their warnings.
pub fn notes_if_plain(name: &str, head: &[u8]) -> Option<Vec<Remark>> {
    let is_unchanged = format::detect(name, head) == Format::Text(Kind::Plain)
        && Encoding::for_bom(head).is_none()
        && count_if(head, |byte| (byte < b'\t') | (byte == 0x1B)) == 0
        && !records::is_table(name)
        && !mentions_gutenberg(head)
        && checks::has_words(head);
    let note = is_unchanged.then(|| plain_note(name, head))?;
    format::layout(name, head, note.is_some()).is_none().then(|| Vec::from_iter(note))
}

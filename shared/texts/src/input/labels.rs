//! What is left out of a transcript's text, kept so that a wrong guess loses nothing.
//!
//! Rooms store the encoding: DEFLATE of each label's distance in lines from the one before, a space, the label, and a NUL.

use base::headings::Heading;
use flate2::Compression;
use flate2::read::{DeflateDecoder, DeflateEncoder};
use std::io::Read as _;

/// Before compression, which adds at most a few bytes to each block.
const LABELS_BYTES_MAX: usize = base::limits::LABELS_BYTES_MAX - 1024;

/// The speakers' labels, the title and the stage directions of a transcript, each with the line before which it stood.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Labels {
    entries: String,
    last_line: usize,
    is_cut: bool,
}

impl Labels {
    pub(crate) fn push(&mut self, line: usize, label: &str) {
        if self.is_cut {
            return;
        }
        let entry = format!("{} {}\0", line - self.last_line, label.replace('\0', " "));
        self.is_cut = self.entries.len() + entry.len() > LABELS_BYTES_MAX;
        if !self.is_cut {
            self.entries += &entry;
            self.last_line = line;
        }
    }

    /// Whether there were too many to keep all.
    pub(crate) fn is_cut(&self) -> bool {
        self.is_cut
    }

    /// The form in which they are stored.
    pub fn encode(&self) -> Vec<u8> {
        let mut encoded = Vec::new();
        let mut encoder = DeflateEncoder::new(self.entries.as_bytes(), Compression::default());
        encoder.read_to_end(&mut encoded).expect("it reads from memory");
        encoded
    }

    /// `None` if they are damaged.
    pub fn decode(encoded: &[u8]) -> Option<Labels> {
        let mut entries = String::new();
        DeflateDecoder::new(encoded).take(LABELS_BYTES_MAX as u64).read_to_string(&mut entries).ok()?;

        let mut labels = Labels::default();
        for entry in entries.split_terminator('\0') {
            let (distance, label) = entry.split_once(' ')?;
            labels.push(labels.last_line.checked_add(distance.parse().ok()?)?, label);
        }
        Some(labels)
    }

    /// Each label, after the number of lines that precede it in the text.
    pub fn lines(&self) -> Vec<(usize, String)> {
        let mut line = 0;
        let mut lines = Vec::new();
        for (distance, label) in self.entries() {
            line += distance;
            lines.push((line, label.to_owned()));
        }
        lines
    }

    /// The reverse of [`Labels::lines`].
    pub fn of_lines(lines: &[(usize, String)]) -> Labels {
        let mut labels = Labels::default();
        for (line, label) in lines {
            labels.push(labels.last_line.max(*line), label);
        }
        labels
    }

    /// Each label, after its distance in lines from the one before.
    fn entries(&self) -> impl Iterator<Item = (usize, &str)> {
        let entries = self.entries.split_terminator('\0').filter_map(|entry| entry.split_once(' '));
        entries.map(|(distance, label)| (distance.parse().expect("`push` has written a number"), label))
    }

    /// Puts `encoded` labels back into the text that they were left out of. `None` if they are damaged.
    pub fn restore(encoded: &[u8], text: &[u8]) -> Option<Vec<u8>> {
        Some(Labels::decode(encoded)?.insert_into(text))
    }

    pub(crate) fn insert_into(&self, text: &[u8]) -> Vec<u8> {
        let mut whole = Vec::with_capacity(text.len() + self.entries.len());
        let mut rest = text;
        for (lines, label) in self.entries() {
            let mut ends = memchr::memchr_iter(b'\n', rest).map(|end| end + 1);
            let mut at = lines.checked_sub(1).map_or(0, |last| ends.nth(last).unwrap_or(rest.len()));

            // A heading's mark has to stay at the start of its line.
            if let Some(heading) = Heading::read(&rest[at..]).filter(|_| !label.ends_with('\n')) {
                at += 1 + heading.level + usize::from(heading.is_chapter);
            }
            whole.extend_from_slice(&rest[..at]);
            whole.extend_from_slice(label.as_bytes());
            rest = &rest[at..];
        }
        whole.extend_from_slice(rest);
        whole
    }
}

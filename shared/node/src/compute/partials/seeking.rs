//! Reads single words or one range from a stored partial, and verifies only the segments that it touches.

use super::{Pairs, PartialReader, Source as _};
use crate::compute::{Blocks, ComputeError};
use base::ids::Hash;
use base::limits::PARTIAL_SEGMENT_BYTES;
use bytes::Bytes;
use std::ops::Range;
use words::{Sought, Stream as _, TABLE_HEADER_BYTES, WordRange, is_pair, seek};

/// The verified segments that were read last.
#[derive(Default)]
struct Window {
    /// The offset of `bytes` in the table.
    start: usize,
    bytes: Vec<u8>,
}

impl PartialReader {
    /// Calls `found` with each of the `wanted` words that occurs, and its count. They must be sorted.
    pub fn look_up<'a>(
        &self,
        wanted: &mut dyn Iterator<Item = &'a [u8]>,
        found: &mut dyn FnMut(&'a [u8], u64),
        blocks: &mut dyn Blocks,
    ) -> Result<(), ComputeError> {
        let mut window = Window::default();
        let mut restart = 0;
        for word in wanted {
            let sought = self.seek(word, restart, &mut window, blocks)?;
            restart = sought.restart;
            if sought.count > 0 {
                found(word, sought.count);
            }
        }
        Ok(())
    }

    /// The encoded entries of a range, after a few earlier ones that are needed to decode them.
    pub fn entries(&self, range: &WordRange, blocks: &mut dyn Blocks) -> Result<Bytes, ComputeError> {
        let mut window = Window::default();
        let start = self.seek(&range.from, 0, &mut window, blocks)?.restart;
        let end = match &range.to {
            Some(to) => self.seek(to, start, &mut Window::default(), blocks)?.at,
            None => usize::MAX,
        };
        self.read(start..end, &mut window, blocks).map(Bytes::copy_from_slice)
    }

    /// The whole encoded table.
    pub fn table(&self, blocks: &mut dyn Blocks) -> Result<Bytes, ComputeError> {
        let mut window = Window::default();
        self.read(0..usize::MAX, &mut window, blocks)?;
        Ok(window.bytes.into())
    }

    /// The entries for words that are hyphenated at a line end.
    pub fn pairs(&self, blocks: &mut dyn Blocks) -> Result<Pairs, ComputeError> {
        if let Some(pairs) = &self.listed_pairs {
            return Ok(pairs.clone());
        }

        let control_characters = WordRange { from: Vec::new(), to: Some(b" ".to_vec()) };
        let mut words = self.words(0, &control_characters);
        let mut pairs = Vec::new();
        while words.advance(&control_characters, blocks)? {
            if is_pair(words.word()) {
                pairs.push((words.word().to_vec(), words.count()));
            }
        }
        Ok(pairs)
    }

    /// Searches between the landmarks around a word, but not before `restart`. The offsets are those of the table.
    fn seek(
        &self,
        word: &[u8],
        restart: usize,
        window: &mut Window,
        blocks: &mut dyn Blocks,
    ) -> Result<Sought, ComputeError> {
        let mut around = restart.max(TABLE_HEADER_BYTES)..usize::MAX;
        let segments = self.segments.iter().skip(restart / PARTIAL_SEGMENT_BYTES);
        for landmark in segments.filter_map(|segment| segment.landmark.as_ref()) {
            if landmark.word.as_slice() > word {
                around.end = landmark.offset as usize;
                break;
            }
            around.start = around.start.max(landmark.offset as usize);
        }
        let before = self.landmarks.partition_point(|landmark| landmark.word.as_slice() <= word);
        if let Some(nearer) = self.landmarks[..before].last() {
            around.start = around.start.max(nearer.offset as usize).min(around.end);
        }

        // Few of these entries are in the next segment, so that one is read only if the search gets there.
        let segment_end = (around.start + 1).next_multiple_of(PARTIAL_SEGMENT_BYTES);
        let near = self.read(around.start..around.end.min(segment_end), window, blocks)?;
        let mut sought = match seek(near, word) {
            Ok(sought) if sought.at < near.len() => sought,
            Ok(_) | Err(_) => {
                let entries = self.read(around.clone(), window, blocks)?;
                seek(entries, word).map_err(|_| ComputeError::InputMissing(self.name))?
            }
        };
        sought.at += around.start;
        sought.restart += around.start;
        Ok(sought)
    }

    /// Moves the window forward over a part of the table, which may extend beyond its end.
    fn read<'a>(
        &self,
        part: Range<usize>,
        window: &'a mut Window,
        blocks: &mut dyn Blocks,
    ) -> Result<&'a [u8], ComputeError> {
        let missing = ComputeError::InputMissing(self.name);
        let skipped = part.start % PARTIAL_SEGMENT_BYTES;
        let start = part.start - skipped;
        window.bytes.drain(..window.bytes.len().min(start - window.start));
        window.start = start;

        let unread = (start + window.bytes.len()).div_ceil(PARTIAL_SEGMENT_BYTES);
        for number in unread..part.end.div_ceil(PARTIAL_SEGMENT_BYTES).min(self.segments.len()) {
            let at = self.table_at + (number * PARTIAL_SEGMENT_BYTES) as u64;
            let segment = blocks.read_part(self.name, at, PARTIAL_SEGMENT_BYTES)?;
            if Hash::of(&segment) != self.segments[number].hash {
                return Err(missing);
            }
            window.bytes.extend_from_slice(&segment);
        }
        window.bytes.get(skipped..window.bytes.len().min(part.end.saturating_sub(start))).ok_or(missing)
    }
}

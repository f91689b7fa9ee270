//! A first-fit allocator for the extents of the data file.

use std::collections::BTreeMap;
use std::ops::Range;

/// Extents are page-aligned, so that writing one needs no read-modify-write.
const PAGE_BYTES: u64 = 4096;

/// The free list of a file that grows on demand.
#[derive(Debug, Default)]
pub(super) struct Space {
    /// Free extents, as offset and length. No two are adjacent, and none reaches `end`.
    free: BTreeMap<u64, u64>,
    /// Extents that may still contain deleted data, as far as they are free.
    unerased: Vec<Range<u64>>,
    end: u64,
}

impl Space {
    /// Marks an extent as used. Call this in offset order; returns false if it overlaps an earlier one.
    pub fn claim(&mut self, start: u64, bytes: u64) -> bool {
        let Some(end) = start.checked_add(pages(bytes)) else { return false };
        let is_free = start >= self.end;
        if is_free {
            if start > self.end {
                self.free.insert(self.end, start - self.end);
                self.unerased.push(self.end..start);
            }
            self.end = end;
        }
        is_free
    }

    /// Allocates the first extent that fits, and returns its offset.
    pub fn take(&mut self, bytes: u64) -> u64 {
        let bytes = pages(bytes);
        let Some((&start, &length)) = self.free.iter().find(|(_, length)| **length >= bytes) else {
            self.end += bytes;
            return self.end - bytes;
        };
        self.free.remove(&start);
        if length > bytes {
            self.free.insert(start + bytes, length - bytes);
        }
        start
    }

    /// Frees an extent.
    pub fn give_back(&mut self, mut start: u64, bytes: u64) {
        let mut end = start + pages(bytes);
        self.unerased.push(start..end);
        if let Some(after) = self.free.remove(&end) {
            end += after;
        }
        if let Some((&before, &length)) = self.free.range(..start).next_back()
            && before + length == start
        {
            self.free.remove(&before);
            start = before;
        }
        match end == self.end {
            true => self.end = start,
            false => _ = self.free.insert(start, end - start),
        }
    }

    pub fn has_unerased(&self) -> bool {
        !self.unerased.is_empty()
    }

    /// Returns free space that may contain deleted data, up to `bytes_max` in all. It counts as erased from now on.
    pub fn take_unerased(&mut self, mut bytes_max: u64) -> Vec<Range<u64>> {
        let mut taken = Vec::new();
        while bytes_max > 0
            && let Some(range) = self.unerased.pop()
        {
            // Parts of it may have been allocated again, or cut off.
            let Some((&free, &length)) = self.free.range(..range.end).next_back() else { continue };
            let end = range.end.min(free + length);
            let start = range.start.max(free).max(end.saturating_sub(bytes_max));
            if start < end {
                taken.push(start..end);
                bytes_max -= end - start;
                self.unerased.push(range.start..start);
            }
        }
        taken
    }

    /// An erasure has failed.
    pub fn return_unerased(&mut self, ranges: Vec<Range<u64>>) {
        self.unerased.extend(ranges);
    }

    /// How long the file has to be.
    pub fn end(&self) -> u64 {
        self.end
    }
}

/// Rounds up to whole pages. Even an empty block takes one.
pub(super) fn pages(bytes: u64) -> u64 {
    bytes.max(1).next_multiple_of(PAGE_BYTES)
}

#[cfg(test)]
mod tests {
    use super::*;
    use base::rng::Rng;

    #[test]
    fn parts_never_overlap_and_all_that_is_given_back_is_used_again() {
        let mut rng = Rng::from_u64(1);
        let mut space = Space::default();
        let mut taken: Vec<(u64, u64)> = Vec::new();
        for _ in 0..5000 {
            if rng.below(2) == 0 && !taken.is_empty() {
                let (start, bytes) = taken.swap_remove(rng.below(taken.len() as u64) as usize);
                space.give_back(start, bytes);
            } else {
                let bytes = rng.below(5 * PAGE_BYTES);
                let start = space.take(bytes);
                let is_apart =
                    |other: &(u64, u64)| start >= other.0 + pages(other.1) || other.0 >= start + pages(bytes);
                assert!(taken.iter().all(is_apart));
                taken.push((start, bytes));
            }
            let mut sorted = taken.clone();
            sorted.sort();
            let mut again = Space::default();
            assert!(sorted.iter().all(|(start, bytes)| again.claim(*start, *bytes)));
            assert_eq!((&again.free, again.end), (&space.free, space.end));
        }
        taken.into_iter().for_each(|(start, bytes)| space.give_back(start, bytes));
        assert_eq!((space.free.len(), space.end), (0, 0));
    }

    #[test]
    fn overlaps_are_detected() {
        let mut space = Space::default();
        assert!(space.claim(0, PAGE_BYTES + 1));
        assert!(!space.claim(PAGE_BYTES, 1));
        assert!(!space.claim(u64::MAX, 1));
        assert!(space.claim(4 * PAGE_BYTES, 1));
        assert_eq!((space.take(2 * PAGE_BYTES), space.end()), (2 * PAGE_BYTES, 5 * PAGE_BYTES));
    }
}

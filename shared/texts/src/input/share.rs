//! A part of a file, for one of several readers.

use std::num::NonZeroU32;
use std::ops::Range;

/// One of several parts of a file that have about the same size. Together, they have each of its words once.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Share {
    index: u32,
    count: NonZeroU32,
}

impl Share {
    /// The whole file.
    pub const ALL: Share = Share { index: 0, count: NonZeroU32::MIN };

    /// `None` unless `index`, which counts from 0, is less than `count`.
    pub fn new(index: u32, count: u32) -> Option<Share> {
        (index < count).then_some(Share { index, count: NonZeroU32::new(count)? })
    }

    pub(crate) fn is_first(self) -> bool {
        self.index == 0
    }

    /// It has the records that begin in this range of a file.
    pub(crate) fn range(self, file_bytes: u64) -> Range<u64> {
        let start =
            |index: u32| (u128::from(file_bytes) * u128::from(index) / u128::from(self.count.get())) as u64;
        start(self.index)..start(self.index + 1)
    }
}

impl Default for Share {
    fn default() -> Share {
        Share::ALL
    }
}

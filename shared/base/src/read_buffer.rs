//! A buffer for reading texts that are counted at once.

use std::ops::{Deref, DerefMut};

/// The size of one read: small enough to still be in the CPU cache when it is counted.
pub const READ_BYTES: usize = 128 << 10;

/// A page-aligned buffer. Large allocations start 16 bytes into a page, which makes copying from the page cache 4.5
/// times slower on Zen 3: 0.16 s instead of 0.035 for 400 MB.
#[derive(Debug)]
#[repr(align(4096))]
pub struct ReadBuffer([u8; READ_BYTES]);

impl ReadBuffer {
    /// Allocates a buffer of zeros.
    pub fn new() -> Box<ReadBuffer> {
        Box::new(ReadBuffer([0; READ_BYTES]))
    }
}

impl Deref for ReadBuffer {
    type Target = [u8; READ_BYTES];

    fn deref(&self) -> &[u8; READ_BYTES] {
        &self.0
    }
}

impl DerefMut for ReadBuffer {
    fn deref_mut(&mut self) -> &mut [u8; READ_BYTES] {
        &mut self.0
    }
}

//! Memory for what is read from a file at a time.

use std::ops::{Deref, DerefMut};

/// So little that it is still near when it is counted.
pub const READ_BYTES: usize = 128 << 10;

/// It begins where a page does. Large allocations begin 16 bytes behind that, and there a Zen 3 processor takes 4.5 times as long to
/// copy from the page cache: 0.16 s instead of 0.035 for 400 MB.
#[derive(Debug)]
#[repr(align(4096))]
pub struct ReadBuffer([u8; READ_BYTES]);

impl ReadBuffer {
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

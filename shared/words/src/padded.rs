//! The current word of a reader or writer, followed by zeros.
//!
//! The length of the next word is unpredictable, so each branch on it costs more than copying the word. With padding, short words
//! are copied, compared and hashed in blocks of one size.

use super::codec::load_le;

/// Enough for nearly all phrases of three words.
pub const BLOCK_BYTES: usize = 32;

/// The first bytes of a word, padded with zeros.
pub type Block = [u8; BLOCK_BYTES];

#[derive(Clone, Debug)]
pub struct PaddedWord {
    /// At least a block of zeros follows the word.
    buffer: Vec<u8>,
    length: usize,
}

/// The two halves of a word's first block, as little-endian numbers.
#[inline(always)]
pub fn halves_of(word: &[u8]) -> [u128; 2] {
    let (first, second) = word[..word.len().min(BLOCK_BYTES)].split_at(word.len().min(BLOCK_BYTES / 2));
    [load_le(first), load_le(second)]
}

/// The same for a word that is the first `length` bytes of a block.
#[inline(always)]
pub fn halves_in(block: &Block, length: usize) -> [u128; 2] {
    const MASKS: [Block; 2] = [[u8::MAX; BLOCK_BYTES], [0; BLOCK_BYTES]];
    let (masks, _) = MASKS.as_flattened()[BLOCK_BYTES - length..][..BLOCK_BYTES].as_chunks();
    let (halves, _) = block.as_chunks();
    [0, 1].map(|half| u128::from_le_bytes(halves[half]) & u128::from_le_bytes(masks[half]))
}

impl PaddedWord {
    pub fn new() -> PaddedWord {
        PaddedWord { buffer: vec![0; 2 * BLOCK_BYTES], length: 0 }
    }

    #[inline(always)]
    pub fn bytes(&self) -> &[u8] {
        &self.buffer[..self.length]
    }

    #[inline(always)]
    pub fn block_at(&self, offset: usize) -> &Block {
        self.buffer[offset..].first_chunk().expect("a word is padded")
    }

    /// Like [`halves_of`].
    #[inline(always)]
    pub fn halves(&self) -> [u128; 2] {
        let (halves, _) = self.block_at(0).as_chunks();
        [u128::from_le_bytes(halves[0]), u128::from_le_bytes(halves[1])]
    }

    /// Sets a word that is no longer than a block.
    #[inline(always)]
    pub fn set_short(&mut self, [first, second]: [u128; 2], length: usize) {
        self.buffer[..2 * BLOCK_BYTES]
            .copy_from_slice([first.to_le_bytes(), second.to_le_bytes(), [0; 16], [0; 16]].as_flattened());
        self.length = length;
    }

    /// Keeps `shared` bytes, and appends the first `added` ones of `source`. It is faster if `source` has a whole block.
    #[inline(always)]
    pub fn replace_end(&mut self, shared: usize, source: &[u8], added: usize) {
        self.length = shared + added;
        match source.first_chunk::<BLOCK_BYTES>() {
            Some(block) if self.length <= BLOCK_BYTES => {
                self.buffer[shared..][..BLOCK_BYTES].copy_from_slice(block)
            }
            _ => self.copy_exactly(shared, &source[..added]),
        }
        self.buffer[self.length..][..BLOCK_BYTES].fill(0);
    }

    #[inline(never)]
    fn copy_exactly(&mut self, shared: usize, suffix: &[u8]) {
        self.buffer.resize(self.buffer.len().max(self.length + BLOCK_BYTES), 0);
        self.buffer[shared..self.length].copy_from_slice(suffix);
    }
}

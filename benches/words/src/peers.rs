//! What one would write in Rust today: a hash map, and the tokenizer of the standard library or of
//! `unicode-segmentation`. One thread, and memory for the table and one block of text.

use hashbrown::HashMap;
use std::io::{self, Read};
use unicode_segmentation::UnicodeSegmentation as _;

const BLOCK_BYTES: usize = 1 << 20;

/// Words of the mode `ascii`.
pub fn ascii(input: impl Read) -> io::Result<HashMap<Vec<u8>, u64>> {
    let mut table = HashMap::new();
    for_blocks(input, |block| {
        block.make_ascii_lowercase();
        for word in block.split(is_white).filter(|word| !word.is_empty()) {
            match table.get_mut(word) {
                Some(count) => *count += 1,
                None => drop(table.insert(word.to_vec(), 1)),
            }
        }
    })?;
    Ok(table)
}

/// Words of the mode `unicode`.
pub fn unicode(input: impl Read) -> io::Result<HashMap<String, u64>> {
    let mut table = HashMap::new();
    for_blocks(input, |block| {
        for word in String::from_utf8_lossy(block).unicode_words() {
            let word = word.to_lowercase();
            match table.get_mut(&word) {
                Some(count) => *count += 1,
                None => drop(table.insert(word, 1)),
            }
        }
    })?;
    Ok(table)
}

fn is_white(byte: &u8) -> bool {
    matches!(byte, b'\t'..=b'\r' | b' ')
}

/// Blocks end after a line feed, which ends a word in both modes, or with the text.
fn for_blocks(mut input: impl Read, mut count: impl FnMut(&mut [u8])) -> io::Result<()> {
    let mut buffer = vec![0; BLOCK_BYTES];
    let mut filled = 0;
    loop {
        if filled == buffer.len() {
            buffer.resize(2 * filled, 0);
        }
        let read = input.read(&mut buffer[filled..])?;
        filled += read;
        if read == 0 {
            count(&mut buffer[..filled]);
            return Ok(());
        }
        let end =
            buffer[..filled].iter().rposition(|byte| *byte == b'\n').map_or(0, |line_feed| line_feed + 1);
        count(&mut buffer[..end]);
        buffer.copy_within(end..filled, 0);
        filled -= end;
    }
}

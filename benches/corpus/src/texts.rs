//! A corpus of any size, half of it in the folder `a` and half in `b`.
//!
//! It begins with English dictionaries. A longer corpus continues with pieces of them in random order, some words each: so phrases come
//! again about as often as in real texts of that size, where copies would have no new ones. Nothing but letters and digits is in it,
//! with a space between words: every program then finds the same words with its fastest tokeniser.

use anyhow::ensure;
use others::packages::Packages;
use std::fs;
use std::path::Path;

/// The least number of texts, and the largest of them.
const TEXTS_MIN: usize = 10;
const TEXT_BYTES_MAX: usize = 2_500_000;

const PIECE_WORDS: std::ops::Range<usize> = 4..13;

pub fn make(folder: &Path, bytes: usize, packages: &Path) -> anyhow::Result<()> {
    let source = plain(&Packages::new(packages.to_owned())?.english()?);
    ensure!(!source.is_empty(), "there is no text");
    write(folder, bytes, &source)
}

pub fn write(folder: &Path, bytes: usize, source: &str) -> anyhow::Result<()> {
    let _not_there = fs::remove_dir_all(folder);
    let words: Vec<&str> = source.split(' ').collect();
    let text_bytes = (bytes / TEXTS_MIN).min(TEXT_BYTES_MAX);
    let (mut next, mut random) = (0, 1);
    for (number, side) in (0..bytes / text_bytes.max(1)).zip(["a", "b"].into_iter().cycle()) {
        let mut text = String::with_capacity(text_bytes + 256);
        while text.len() < text_bytes {
            let (from, count) = match next < words.len() {
                true => (next, 1),
                false => (
                    below(words.len(), &mut random),
                    PIECE_WORDS.start + below(PIECE_WORDS.len(), &mut random),
                ),
            };
            next += 1;
            for word in words.iter().skip(from).take(count) {
                text.push_str(word);
                text.push(' ');
            }
        }
        text.pop();
        fs::create_dir_all(folder.join(side))?;
        fs::write(folder.join(side).join(format!("{number:04}.txt")), text)?;
    }
    Ok(())
}

/// Only letters and digits, with a space between words.
fn plain(text: &[u8]) -> String {
    let words = text.split(|byte| !byte.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
    words.map(String::from_utf8_lossy).collect::<Vec<_>>().join(" ")
}

/// The same numbers in every run (Knuth's MMIX generator).
fn below(end: usize, state: &mut u64) -> usize {
    *state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
    ((u128::from(*state) * end as u128) >> 64) as usize
}

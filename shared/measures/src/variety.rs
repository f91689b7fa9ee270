//! Vocabulary richness: the standardised and moving-average type-token ratios (STTR and MATTR).
//!
//! The plain ratio falls as a text grows. Averaging over blocks or windows of a fixed length makes texts of different
//! lengths comparable.

mod recent;

use crate::figures::{number, ratio};
use recent::Recent;
use std::num::NonZeroU64;

/// The length of a block or window in words.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Window(NonZeroU64);

impl Window {
    /// Returns `None` if `words` is 0.
    pub fn new(words: u64) -> Option<Window> {
        NonZeroU64::new(words).map(Window)
    }

    /// Returns the length in words.
    pub fn words(self) -> u64 {
        self.0.get()
    }
}

/// Computes STTR and MATTR in one pass. Feed it word hashes in text order with [`Extend`]. Memory use is proportional
/// to the window.
#[derive(Clone, Debug)]
pub struct Variety {
    window: u64,
    words: u64,
    recent: Recent,
    /// Distinct words, summed over the windows that start at each word, including those truncated by the end of the text.
    in_all: u64,
    /// Distinct words, summed over complete, consecutive blocks.
    in_blocks: u64,
    in_block: u64,
    /// The number of words in the current block.
    place: u64,
}

impl Variety {
    /// Starts an empty text.
    pub fn new(window: Window) -> Variety {
        let (window, recent) = (window.words(), Recent::new());
        Variety { window, words: 0, recent, in_all: 0, in_blocks: 0, in_block: 0, place: 0 }
    }

    /// Returns the mean type-token ratio of complete, consecutive blocks (STTR), or `None` if the text is shorter than one.
    pub fn standardised_ttr(&self) -> Option<f64> {
        self.blocks().map(|(different, blocks)| ratio(different, blocks * self.window))
    }

    /// Returns the mean type-token ratio of all sliding windows (MATTR), or `None` if the text is shorter than one.
    pub fn moving_ttr(&self) -> Option<f64> {
        self.windows().map(|(different, windows)| ratio(different, windows * self.window))
    }

    /// Returns both formulas with the values filled in.
    pub fn explain(&self) -> Vec<String> {
        let explained = |name: &str, each: &str, found: Option<(u64, u64)>| {
            let (different, all) = found?;
            let value = number(ratio(different, all * self.window));
            let [different, all, window] = [different, all, self.window].map(|count| number(count as f64));
            Some(format!(
                "{name} = {different} different words in {all} {each} / ({all} × {window}) = {value}"
            ))
        };
        let both = [
            explained("standardised TTR", "blocks", self.blocks()),
            explained("moving-average TTR", "windows", self.windows()),
        ];
        both.into_iter().flatten().collect()
    }

    fn blocks(&self) -> Option<(u64, u64)> {
        Some((self.in_blocks, self.words / self.window)).filter(|(_, blocks)| *blocks > 0)
    }

    fn windows(&self) -> Option<(u64, u64)> {
        // Windows that start here or later are truncated.
        let end = (self.words + 1).checked_sub(self.window).filter(|windows| *windows > 0)?;
        let cut: u64 = (end..self.words)
            .filter(|at| self.recent.is_latest(*at, self.words))
            .map(|at| at + 1 - end)
            .sum();
        Some((self.in_all - cut, end))
    }
}

impl Extend<u64> for Variety {
    fn extend<I: IntoIterator<Item = u64>>(&mut self, words: I) {
        const BATCH: usize = 256;
        let (mut words, mut batch, mut distances) = (words.into_iter().fuse(), [0; BATCH], [0; BATCH]);
        loop {
            // A batch ends with its block.
            let wanted = (self.window - self.place).min(BATCH as u64) as usize;
            let mut taken = 0usize;
            for (slot, word) in batch[..wanted].iter_mut().zip(&mut words) {
                (*slot, taken) = (word, taken + 1);
            }
            if taken == 0 {
                return;
            }
            self.recent.reserve(self.words, taken.saturating_add(words.size_hint().0), self.window);
            self.recent.add(self.words, &batch[..taken], &mut distances);
            for &since in &distances[..taken] {
                self.words += 1;
                // The word is new in every window that contains it and starts after its previous occurrence.
                self.in_all += since.min(self.window).min(self.words);
                self.in_block += u64::from(since > self.place);
                self.place += 1;
            }
            if self.place == self.window {
                self.in_blocks += std::mem::take(&mut self.in_block);
                self.place = 0;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    fn read(words: &[u64], window: u64) -> Variety {
        let mut variety = Variety::new(Window::new(window).unwrap());
        variety.extend(words.iter().copied());
        variety
    }

    /// "the cat saw the dog and the dog saw a bird near the old tree and the cat ran to a tree"
    const TEXT: [u64; 22] = [1, 2, 3, 1, 4, 5, 1, 4, 3, 6, 7, 8, 1, 9, 10, 5, 1, 2, 11, 12, 6, 10];

    #[test]
    fn blocks_and_windows_have_the_values_of_the_literature() {
        let variety = read(&TEXT, 10);
        assert_eq!(variety.standardised_ttr(), Some(0.75));
        assert_eq!(variety.moving_ttr().map(|ttr| (ttr * 1e4).round()), Some(8154.0));
        assert_eq!(
            variety.explain(),
            [
                "standardised TTR = 15 different words in 2 blocks / (2 × 10) = 0.75",
                "moving-average TTR = 106 different words in 13 windows / (13 × 10) = 0.81538",
            ]
        );
    }

    #[test]
    fn a_text_shorter_than_a_block_has_none() {
        let variety = read(&TEXT, 23);
        assert_eq!((variety.standardised_ttr(), variety.moving_ttr()), (None, None));
        assert!(variety.explain().is_empty());
        let whole = read(&TEXT, 22);
        assert_eq!((whole.standardised_ttr(), whole.moving_ttr()), (Some(12.0 / 22.0), Some(12.0 / 22.0)));
    }

    #[test]
    fn each_window_counts_as_if_it_were_looked_at_by_itself() {
        let mut number = 1u64;
        let mut next = |of: u64| {
            number = number.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
            (number >> 33) % of
        };
        for different in [1, 3, 40, 2000] {
            let words: Vec<u64> = (0..3000).map(|_| next(different)).collect();
            for window in [1, 7, 64, 2999, 3000] {
                let count = |words: &[u64]| words.iter().collect::<BTreeSet<_>>().len() as u64;
                let all: Vec<u64> = words.windows(window).map(count).collect();
                let blocks: Vec<u64> = words.chunks_exact(window).map(count).collect();
                let variety = read(&words, window as u64);
                assert_eq!(variety.windows(), Some((all.iter().sum(), all.len() as u64)), "{window}");
                assert_eq!(variety.blocks(), Some((blocks.iter().sum(), blocks.len() as u64)), "{window}");
            }
        }
    }
}

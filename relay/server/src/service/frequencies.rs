//! In how many texts words are, and how evenly.

use measures::{DispersionAccumulator, Part};
use std::collections::HashMap;
use words::{Entry, Mode, Table};

/// Words that are looked up in each text.
#[derive(Debug)]
pub struct Frequencies {
    pub mode: Mode,
    /// All words of the texts.
    pub total: u64,
    /// Texts that have words.
    pub texts: u64,
    /// In the order in which they are shown.
    pub shown: Vec<(Vec<u8>, DispersionAccumulator)>,
    places: HashMap<Vec<u8>, usize>,
}

impl Frequencies {
    /// Each word comes with how often it is in all texts, which have `total` words.
    pub fn new(mode: Mode, total: u64, words: Vec<(Vec<u8>, u64)>) -> Frequencies {
        let places = words.iter().enumerate().map(|(place, (word, _))| (word.clone(), place)).collect();
        let gathered = |(word, hits)| (word, DispersionAccumulator::of(Part { words: total, hits }));
        Frequencies { mode, total, texts: 0, shown: words.into_iter().map(gathered).collect(), places }
    }

    pub fn add(&mut self, text: &Table) {
        let words = text.totals().total;
        self.texts += u64::from(words > 0);
        let mut entries = text.entries();
        while let Some(Entry { word, count: hits, .. }) = entries.next_entry() {
            if let Some(place) = self.places.get(word) {
                self.shown[*place].1.add(Part { words, hits });
            }
        }
    }

    /// There is one text alone, of which all is known.
    pub fn of_one_text(mut self) -> Frequencies {
        self.texts = 1;
        self.shown.iter_mut().for_each(|(_, found)| found.add(found.all()));
        self
    }
}

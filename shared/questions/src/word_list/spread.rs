//! The range and dispersion of words. They need each text's counts, and the totals of all texts before those.

use crate::corpus::{Spool, check_memory, count_each};
use crate::row_groups::{self, Task};
use crate::survey::Lookup;
use crate::{Corpus, Error, ErrorKind, MergedCounts};
use measures::{DispersionAccumulator, Part};
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::io::{self, BufReader, BufWriter, Read as _, Seek as _, Write as _};
use words::{Mode, SINGLE_THREAD, Table, Unsorted, WordCounts, WordMap};

const BUFFER_BYTES: usize = 256 << 10;

/// Some words, which are looked up in each text.
#[derive(Default)]
pub struct Spread {
    /// The number of texts that have words.
    pub texts: u64,
    pub words: Vec<DispersionAccumulator>,
    /// The index of each word, from 1.
    rows: WordMap,
}

impl Spread {
    /// `all` has the figures of all texts together.
    pub fn push(&mut self, word: &[u8], all: Part) {
        self.words.push(DispersionAccumulator::of(all));
        self.rows.add(word, self.words.len() as u64);
    }

    /// Adds all texts and rows. `forms` is as for [`Spread::add_forms`].
    pub fn add_all<C: Corpus>(
        &mut self,
        corpus: &C,
        mode: Mode,
        forms: Option<&WordMap>,
    ) -> Result<(), C::Error> {
        let has_only_rows = corpus.rows().is_some_and(|rows| rows.other_texts() == 0);
        let is_added = has_only_rows || self.look_up(corpus, mode, forms)?;
        let own = std::mem::take(&mut self.rows);
        let numbers = forms.unwrap_or(&own);
        if !is_added {
            let spread = Mutex::new(&mut *self);
            count_each(corpus, mode, |counts, words| {
                let counts = counts.unsorted();
                spread.lock().add_forms(words, &counts, numbers);
                Ok(())
            })?;
        }
        if corpus.rows().is_none() {
            return Ok(());
        }

        let mut words = Vec::new();
        numbers.for_each(|word, number| words.push((word.to_vec(), number as u32 - 1)));
        // Filling a map in another's order would crowd its first slots.
        words.sort_unstable();
        let task = Task::Spread { words, all: self.words.iter().map(DispersionAccumulator::all).collect() };
        let findings = row_groups::run(corpus, &task, None)?;
        self.texts += findings.texts;
        self.words.iter_mut().zip(findings.spread).for_each(|(word, of_rows)| word.join(of_rows));
        Ok(())
    }

    /// Adds the texts that are not rows, from their word tables. `forms` is as for [`Spread::add_forms`]. Returns false, and adds nothing, if the corpus
    /// has to be scanned instead.
    pub fn look_up<C: Corpus>(
        &mut self,
        corpus: &C,
        mode: Mode,
        forms: Option<&WordMap>,
    ) -> Result<bool, C::Error> {
        if corpus.texts().is_none() {
            return Ok(false);
        }
        let rows = forms.unwrap_or(&self.rows);
        let mut wanted = Vec::new();
        rows.for_each(|word, _| wanted.push(word.to_vec()));

        let mut texts = 0;
        let mut words = self.words.clone();
        let is_complete = Lookup::counted(wanted).for_each(corpus, mode, &mut |looked| {
            texts += u64::from(looked.words.total > 0);
            let mut sums = BTreeMap::new();
            let mut entries = looked.words.table.entries();
            while let Some(entry) = entries.next_entry() {
                if let Some(row) = rows.count(entry.word).checked_sub(1) {
                    *sums.entry(row as usize).or_default() += entry.count;
                }
            }
            for (row, hits) in sums {
                words[row].add(Part { words: looked.words.total, hits });
            }
            Ok(())
        })?;

        if is_complete {
            self.texts = texts;
            self.words = words;
        }
        Ok(is_complete)
    }

    pub fn add_text(&mut self, words: u64, counts: &Unsorted) {
        self.texts += u64::from(words > 0);
        counts.look_up(&self.rows, |row, hits| self.words[row as usize - 1].add(Part { words, hits }));
    }

    /// Adds a text. `rows` has the index, from 1, of the word that each form belongs to.
    pub fn add_forms(&mut self, words: u64, counts: &Unsorted, rows: &WordMap) {
        self.texts += u64::from(words > 0);
        let mut sums = BTreeMap::new();
        counts.look_up(rows, |row, hits| *sums.entry(row as usize - 1).or_default() += hits);
        sums.into_iter().for_each(|(row, hits)| self.words[row].add(Part { words, hits }));
    }

    /// Adds a text, given the frequency of each word in it.
    pub fn add_hits(&mut self, words: u64, hits: &[u64]) {
        self.texts += u64::from(words > 0);
        let found = self.words.iter_mut().zip(hits).filter(|(_, hits)| **hits > 0);
        found.for_each(|(word, &hits)| word.add(Part { words, hits }));
    }

    pub fn add_only_text(&mut self, words: u64) {
        self.texts = u64::from(words > 0);
        self.words.iter_mut().for_each(|word| word.add(word.all()));
    }
}

/// The counts of each text, kept in the corpus's spool. Standard input can be read only once, and documents take long to read.
pub struct Kept {
    spool: BufWriter<Box<dyn Spool>>,
    /// The numbers of words and of spooled bytes.
    texts: Vec<(u64, usize)>,
}

impl Kept {
    /// Counts the texts. Unless several have words, the table says all about them, and nothing is kept.
    pub fn count<C: Corpus>(corpus: &C) -> Result<(Table, Option<Kept>), C::Error> {
        let merged = MergedCounts::new(corpus.mode());
        let first = Mutex::new(None);
        let kept = Mutex::new(Kept {
            spool: BufWriter::with_capacity(BUFFER_BYTES, corpus.spool()),
            texts: Vec::new(),
        });
        let keep = |counts: WordCounts, words| {
            let Unsorted(bytes) = counts.unsorted();
            check_memory(corpus, merged.add(counts))?;
            let mut kept = kept.lock();
            kept.texts.push((words, bytes.len()));
            kept.spool.write_all(&bytes).map_err(spool_failure)
        };
        count_each(corpus, corpus.mode(), |counts, words| {
            let mut first = first.lock();
            match *first {
                _ if words == 0 => Ok(()),
                None => {
                    *first = Some((counts, words));
                    Ok(())
                }
                Some(_) => {
                    drop(first);
                    keep(counts, words)
                }
            }
        })?;
        let (counts, words) = first.into_inner().unwrap_or_else(|| (WordCounts::empty(corpus.mode()), 0));
        if kept.lock().texts.is_empty() {
            return Ok((counts.into_table(SINGLE_THREAD), None));
        }
        keep(counts, words)?;
        Ok((merged.take().into_table(SINGLE_THREAD), Some(kept.into_inner())))
    }

    pub fn add_to(self, spread: &mut Spread) -> Result<(), Error> {
        let mut spool = self.spool.into_inner().map_err(|error| spool_failure(error.into_error()))?;
        spool.rewind().map_err(spool_failure)?;
        let mut spool = BufReader::with_capacity(BUFFER_BYTES, spool);
        let mut counts = Unsorted::default();
        for (words, bytes) in self.texts {
            counts.0.resize(bytes, 0);
            spool.read_exact(&mut counts.0).map_err(spool_failure)?;
            spread.add_text(words, &counts);
        }
        Ok(())
    }
}

fn spool_failure(error: io::Error) -> Error {
    let hint = "a word list needs up to twice the size of the texts. Set TMPDIR to use another folder";
    ErrorKind::TooLarge.error(format!("a temporary file failed: {error}"), hint)
}

//! Counts n-grams locally, in two passes to bound memory. The first partitions the n-grams and spills them to a
//! temporary file; the second counts one partition at a time per thread.

mod spill;

use crate::pieces::{Claim, Pieces};
use crate::{Error, Files, Input, Text, at_once, count, on_threads};
use parking_lot::Mutex;
use questions::Hidden;
use spill::Spill;
use words::{
    CountReport, Mode, NgramEdgeMerger, NgramLength, NgramPartitions, NgramStats, NgramThreadCounter,
    Overview, Table, Totals,
};

/// Further blocks go to a temporary file. Wasm has no files.
const MEMORY_BYTES: usize = if cfg!(target_family = "wasm") { usize::MAX } else { 64 << 20 };

/// Bytes of text per partition, so that its distinct n-grams fit in the CPU cache.
const PART_BYTES: u64 = 256 << 10;
const PARTS_MAX: u64 = 1024;

const BLOCK_BYTES: usize = 4 << 10;

/// The partitioned n-grams of all texts.
pub struct Ngrams {
    found: NgramPartitions,
    spill: Spill,
    parts: usize,
    counters: usize,
    threads: usize,
    mode: Mode,
    length: NgramLength,
    /// With the numbers that the counters know them by.
    texts: Vec<Text<u32>>,
    tables: Option<Vec<String>>,
}

impl Files {
    /// Collects the n-grams, which [`Ngrams`] then counts.
    pub fn ngrams(&self, length: NgramLength) -> Result<Ngrams, Error> {
        let bytes: Option<u64> = self.inputs.iter().map(Input::size).sum();
        let parts = bytes.map_or(PARTS_MAX, |bytes| bytes.div_ceil(PART_BYTES).clamp(1, PARTS_MAX));
        let (parts, mode) = (parts.next_power_of_two() as usize, self.settings.mode);
        let (counters, spill) = (
            Mutex::new(CounterPool { idle: Vec::new(), made: 0, texts: 0 }),
            Spill::new(parts, MEMORY_BYTES),
        );
        let collect = |input: &Input, pieces: &Pieces, threads| {
            let (text, mut taken) =
                counters.lock().take(threads, || NgramThreadCounter::new(mode, length, parts));
            let counted = collect_text(input, pieces, &mut taken, &spill, self);
            counters.lock().idle.extend(taken);
            counted.map(|()| text)
        };
        let texts = self.for_each_text(collect, |text| text)?;
        let mut counters = counters.into_inner().idle;
        counters.sort_unstable_by_key(|(number, _)| *number);
        counters.iter_mut().try_for_each(|counter| spill.put(counter, 0))?;
        let (numbers, count): (Vec<u32>, _) = (texts.iter().map(|text| text.value).collect(), counters.len());
        let counters = counters.into_iter().map(|(_, counter)| counter).collect();
        let found = NgramPartitions::on_pool(counters, &numbers, &at_once);
        Ok(Ngrams {
            found,
            spill,
            parts,
            counters: count,
            threads: self.threads,
            mode,
            length,
            texts,
            tables: self.table_names(),
        })
    }
}

impl Ngrams {
    /// Whether no text could be read.
    pub fn is_empty(&self) -> bool {
        self.texts.is_empty()
    }

    /// The totals, and the `top` most frequent n-grams that are not hidden.
    pub fn report(&self, top: usize, hidden: &Hidden) -> Result<CountReport, Error> {
        let (overview, totals) = self.overview(top, hidden)?;
        let report = count::report(self.mode, &overview, &self.texts, totals.into_iter());
        Ok(count::of_tables(report, self.tables.clone()).of_ngrams(Some(self.length.get())))
    }

    fn overview(&self, top: usize, hidden: &Hidden) -> Result<(Overview, Vec<Totals>), Error> {
        let mut looked_at = top;
        loop {
            let (mut overview, documents) =
                self.found.overview(self.count_partitions(looked_at, u64::MAX)?, looked_at);
            let are_all = overview.top.len() < looked_at;
            overview.top.retain(|phrase| !hidden.hides(&phrase.word));
            if are_all || overview.top.len() >= top {
                overview.top.truncate(top);
                return Ok((overview, documents));
            }
            looked_at *= 16;
        }
    }

    /// All n-grams that occur at least `min` times, most frequent first.
    pub fn by_count(&self, min: u64) -> Result<impl Iterator<Item = (Vec<u8>, u64)>, Error> {
        Ok(self.found.by_count(self.count_partitions(0, min)?))
    }

    /// All n-grams in byte order. Unlike a report, tables can be merged.
    pub fn table(&self) -> Result<Table, Error> {
        Ok(self.found.table(self.count_partitions(0, 1)?, self.mode))
    }

    fn count_partitions(&self, top: usize, all_from: u64) -> Result<NgramStats, Error> {
        let parts = Mutex::new(0..self.parts);
        let count_partitions = |_| {
            let mut seen = NgramStats::new(top, all_from);
            let mut next = || {
                let part = parts.lock().next()?;
                Some(self.spill.blocks(part, self.counters))
            };
            self.found.count_partitions(&mut next, &mut seen);
            seen
        };
        let mut shares = on_threads(0..self.threads.min(self.parts), count_partitions).into_iter();
        let mut seen = shares.next().expect("there is a thread, and a partition");
        shares.for_each(|share| seen.absorb(share));
        self.spill.check().map(|()| seen)
    }
}

/// A pool of numbered per-thread counters.
struct CounterPool {
    idle: Vec<(usize, NgramThreadCounter)>,
    made: usize,
    texts: u32,
}

impl CounterPool {
    /// Takes `count` counters for the next text, and returns them with the text's number.
    fn take(
        &mut self,
        count: usize,
        new: impl Fn() -> NgramThreadCounter,
    ) -> (u32, Vec<(usize, NgramThreadCounter)>) {
        let text = self.texts;
        self.texts += 1;
        let mut taken = self.idle.split_off(self.idle.len().saturating_sub(count));
        while taken.len() < count {
            taken.push((self.made, new()));
            self.made += 1;
        }
        taken.iter_mut().for_each(|(_, counter)| counter.begin(text));
        (text, taken)
    }
}

/// Runs one thread per counter.
fn collect_text(
    input: &Input,
    pieces: &Pieces,
    counters: &mut [(usize, NgramThreadCounter)],
    spill: &Spill,
    files: &Files,
) -> Result<(), Error> {
    let merger = Mutex::new(NgramEdgeMerger::default());
    let uncountable = |error| Error::uncountable(input.name(), error);
    let count = |counter: &mut (usize, NgramThreadCounter)| {
        files.for_each_piece(input, pieces, Claim::SINGLE, |index, bytes| {
            let edges = counter.1.count(bytes).map_err(uncountable)?;
            merger.lock().add(index, edges, &mut counter.1).map_err(uncountable)?;
            spill.put(counter, BLOCK_BYTES)
        })
    };
    on_threads(&mut *counters, count).into_iter().collect::<Result<(), _>>()?;
    merger.into_inner().close(&mut counters[0].1).map_err(uncountable)
}

#[cfg(test)]
mod tests {
    use super::*;
    use words::{ByCount, NgramCounter};

    fn collect(inputs: Vec<Input>, length: NgramLength, threads: usize) -> Ngrams {
        let settings = crate::Settings { threads: threads.try_into().ok(), ..Default::default() };
        Files::new(inputs, settings).ngrams(length).unwrap()
    }

    #[test]
    fn ngrams_do_not_depend_on_threads_or_on_the_split_into_texts() {
        let text: String =
            (0..700_000u32).map(|n| format!("w{:x} and\n", n.wrapping_mul(n) % 50_021)).collect();
        assert!(text.len() > 4 << 20, "all threads count it");
        let texts =
            [text.as_bytes(), b"one two", b"three", b"", b"w0 and w1 and", &text.as_bytes()[..300_000]];
        let directory = tempfile::tempdir().unwrap();
        let input = |(number, text): (usize, &&[u8])| {
            let path = directory.path().join(number.to_string());
            std::fs::write(&path, text).unwrap();
            Input::file(path)
        };
        let inputs: Vec<Input> = texts.iter().enumerate().map(input).collect();
        let length = NgramLength::new(3).unwrap();
        let tables = texts.map(|text| {
            let mut sequences = NgramCounter::new(Mode::Words, length, usize::MAX);
            sequences.count(text).unwrap();
            sequences.close().unwrap()
        });
        let expected = Table::merge(Mode::Words, &tables);
        let by_count = ByCount::of(&mut expected.entries());
        for threads in [1, 3] {
            let phrases = collect(inputs.clone(), length, threads);
            let (overview, documents) = phrases.overview(5, &Hidden::default()).unwrap();
            assert_eq!(phrases.table().unwrap(), expected);
            assert_eq!(overview, Overview::of(&expected, 5));
            assert_eq!(documents, tables.each_ref().map(Table::totals));
            let mut hidden = Hidden::default();
            hidden.add(Mode::Words, b"and");
            let (shown, _) = phrases.overview(5, &hidden).unwrap();
            let others = by_count.iter().filter(|(phrase, _)| !hidden.hides(phrase)).take(5);
            assert!(shown.top.iter().map(|phrase| (&phrase.word[..], phrase.count)).eq(others));
            let frequent = by_count.iter().take_while(|(_, count)| *count >= 2);
            assert!(
                phrases.by_count(2).unwrap().eq(frequent.map(|(phrase, count)| (phrase.to_vec(), count)))
            );
        }
    }

    #[test]
    fn no_readable_text_gives_an_empty_table() {
        let phrases =
            collect(vec![Input::bytes("a.png", &b"\x89PNG\r\n\x1A\n"[..])], NgramLength::new(3).unwrap(), 2);
        assert_eq!(phrases.table().unwrap(), Table::empty(Mode::Words));
    }

    #[test]
    fn phrases_continue_across_the_first_byte_of_a_legacy_encoding() {
        let text = ["one two three ".repeat(400_000).as_bytes(), b"caf\xe9 \xe0 la carte"].concat();
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), &text).unwrap();
        let phrases = collect(vec![Input::file(file.path().to_owned())], NgramLength::new(2).unwrap(), 2);
        let (overview, _) = phrases.overview(1, &Hidden::default()).unwrap();
        assert_eq!((overview.totals.total, overview.top[0].count), (1_200_003, 400_000));
    }
}

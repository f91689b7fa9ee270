//! Counting in this process, on all cores, without a cluster.

use super::failure::Failure;
use super::input::Input;
use super::pieces::{Claim, Pieces};
use super::reading::Reading;
use super::texts::{self, InputResults};
use indicatif::ProgressBar;
use node::storage::ReadBuffer;
use parking_lot::Mutex;
use questions::MergedCounts;
use std::num::NonZeroUsize;
use words::{EdgeMerger, Mode, Overview, Sums, Table, Task, ThreadCounter, Totals};

/// Inputs up to this size are counted on one thread each, in parallel.
const SMALL_BYTES: u64 = 4 << 20;

/// The totals of one text.
pub struct Counted {
    pub totals: Totals,
    pub sums: Sums,
}

/// The words of all inputs together.
#[derive(Debug)]
pub enum Words {
    /// Only what a report needs.
    Overview(Box<Overview>),
    Table(Table),
}

/// Returns the combined words of all inputs, and each text's totals. A word never spans two texts. If `top` is set, only an
/// overview with that many words is built, which avoids the full table.
pub fn count(
    mode: Mode,
    top: Option<usize>,
    inputs: &[Input],
    reading: &Reading,
    threads: NonZeroUsize,
    progress: &ProgressBar,
) -> Result<(Words, Vec<InputResults<Counted>>), Failure> {
    let whole = MergedCounts::new(mode);
    let per_input = for_each(inputs, threads, |input, threads| {
        let find = |pieces: &Pieces, threads| {
            let mut counters: Vec<ThreadCounter> = (0..threads).map(|_| ThreadCounter::new(mode)).collect();
            Ok(count_text(EdgeMerger::new(mode), input, pieces, &mut counters, progress)?
                .find(&at_once, counters))
        };
        texts::for_each(input, reading, threads, find, |found| {
            let counted = Counted { totals: found.totals(&at_once), sums: found.sums() };
            whole.add(found);
            counted
        })
    })?;
    let found = whole.take();
    let words = match top {
        Some(top) => Words::Overview(Box::new(found.overview(top, &at_once))),
        None => Words::Table(found.into_table(&at_once)),
    };
    Ok((words, per_input))
}

/// Runs each task on its own thread.
fn at_once(tasks: Vec<Task<'_>>) {
    std::thread::scope(|scope| {
        let mut tasks = tasks.into_iter();
        let own = tasks.next();
        tasks.for_each(|task| _ = scope.spawn(task));
        own.into_iter().for_each(|task| task());
    });
}

/// Computes totals only, without a frequency table.
pub fn sums(
    mode: Mode,
    inputs: &[Input],
    reading: &Reading,
    threads: NonZeroUsize,
    progress: &ProgressBar,
) -> Result<Vec<InputResults<Sums>>, Failure> {
    for_each(inputs, threads, |input, threads| {
        let count = |pieces: &Pieces, threads| {
            let mut counters: Vec<ThreadCounter> =
                (0..threads).map(|_| ThreadCounter::of_sums(mode)).collect();
            Ok(count_text(EdgeMerger::of_sums(mode), input, pieces, &mut counters, progress)?.sums(&counters))
        };
        texts::for_each(input, reading, threads, count, |sums| sums)
    })
}

/// Counts the small inputs in parallel, then each large one on all threads. Returns the results in input order.
pub fn for_each<T: Send>(
    inputs: &[Input],
    threads: NonZeroUsize,
    count: impl Fn(&Input, usize) -> Result<T, Failure> + Sync,
) -> Result<Vec<T>, Failure> {
    let is_small = |input: &Input| input.bytes().is_some_and(|bytes| bytes <= SMALL_BYTES);
    let (small, large): (Vec<_>, Vec<_>) = inputs.iter().enumerate().partition(|(_, input)| is_small(input));
    let small = Mutex::new(small.into_iter());
    let next_small = || small.lock().next();
    let take_small = || {
        let mut counted = Vec::new();
        while let Some((at, input)) = next_small() {
            let result = count(input, 1);
            if result.is_err() {
                small.lock().by_ref().for_each(drop);
            }
            counted.push((at, result?));
        }
        Ok::<_, Failure>(counted)
    };
    let mut counted = std::thread::scope(|scope| {
        let others: Vec<_> = (1..threads.get()).map(|_| scope.spawn(take_small)).collect();
        let mut counted = take_small()?;
        for other in others {
            counted.extend(other.join().expect("counting does not panic")?);
        }
        Ok::<_, Failure>(counted)
    })?;
    for (at, input) in large {
        counted.push((at, count(input, threads.get())?));
    }
    counted.sort_unstable_by_key(|(at, _)| *at);
    Ok(counted.into_iter().map(|(_, counted)| counted).collect())
}

fn count_text(
    merger: EdgeMerger,
    input: &Input,
    pieces: &Pieces,
    counters: &mut [ThreadCounter],
    progress: &ProgressBar,
) -> Result<EdgeMerger, Failure> {
    let text = SharedCount { input, pieces, merger: Mutex::new(merger), progress, threads: counters.len() };
    match counters {
        [counter] => text.count(counter)?,
        counters => std::thread::scope(|scope| {
            let threads: Vec<_> =
                counters.iter_mut().map(|counter| scope.spawn(|| text.count(counter))).collect();
            threads.into_iter().try_for_each(|thread| thread.join().expect("counting does not panic"))
        })?,
    }
    if !pieces.were_utf_8() {
        // Pieces are missing, so the merger cannot finish. The caller reads the file again in another encoding.
        return Err(Failure::failed(format!("{} is not UTF-8", input.name())));
    }
    Ok(text.merger.into_inner())
}

/// The state shared by the threads that count one text.
struct SharedCount<'a> {
    input: &'a Input,
    pieces: &'a Pieces,
    merger: Mutex<EdgeMerger>,
    progress: &'a ProgressBar,
    threads: usize,
}

impl SharedCount<'_> {
    /// Counts pieces until none are left. An error stops the other threads too.
    fn count(&self, counter: &mut ThreadCounter) -> Result<(), Failure> {
        let (mut claim, mut buffer) = (Claim::new(self.threads), ReadBuffer::new());
        loop {
            let counted = self.count_next(counter, &mut claim, &mut buffer);
            if !matches!(counted, Ok(true)) {
                self.pieces.end();
                return counted.map(drop);
            }
        }
    }

    /// Whether there was another piece.
    fn count_next(
        &self,
        counter: &mut ThreadCounter,
        claim: &mut Claim,
        buffer: &mut ReadBuffer,
    ) -> Result<bool, Failure> {
        let next =
            self.pieces.next_in(claim, buffer).map_err(|error| Failure::input(self.input.name(), &error))?;
        let Some((index, bytes)) = next else { return Ok(false) };
        self.progress.inc(bytes.len() as u64);
        let edges = counter.count(bytes);
        let mut merger = self.merger.lock();
        (edges.and_then(|edges| merger.add(index, edges)))
            .map_err(|error| Failure::failed(format!("{} cannot be counted: {error}", self.input.name())))?;
        Ok(true)
    }
}

/// The value of `--threads`, or one thread per core.
pub fn threads(option: Option<NonZeroUsize>) -> NonZeroUsize {
    option.or_else(|| std::thread::available_parallelism().ok()).unwrap_or(NonZeroUsize::MIN)
}

#[cfg(test)]
mod tests {
    use super::*;
    use base::limits::OPEN_EDGE_BYTES_MAX;
    use node::storage::READ_BYTES;
    use words::count_all;

    fn count_texts(mode: Mode, texts: &[&[u8]], threads: usize) -> Table {
        let directory = tempfile::tempdir().unwrap();
        let inputs: Vec<Input> = (texts.iter().enumerate())
            .map(|(number, text)| {
                let path = directory.path().join(number.to_string());
                std::fs::write(&path, text).unwrap();
                Input::new(path)
            })
            .collect();
        let (threads, progress) = (NonZeroUsize::new(threads).unwrap(), ProgressBar::hidden());
        let reading = Reading::default();
        let (table, per_input) = count(mode, None, &inputs, &reading, threads, &progress).unwrap();
        let Words::Table(table) = table else { panic!("a table was wanted") };
        let (words, _) = count(mode, Some(3), &inputs, &reading, threads, &progress).unwrap();
        let expected = Overview::of(&table, 3);
        match words {
            Words::Overview(overview) => assert_eq!(*overview, expected),
            Words::Table(_) => panic!("a report was wanted"),
        }
        let sums = sums(mode, &inputs, &reading, threads, &progress).unwrap();
        for ((text, counted), sums) in texts.iter().zip(&per_input).zip(&sums) {
            let totals = count_all(mode, [text]).unwrap().totals();
            assert_eq!(counted.made[0].made.totals, totals);
            let Totals { total, bytes, lines, .. } = totals;
            assert_eq!(sums.made[0].made, Sums { bytes, lines, total, ..Sums::default() });
        }
        table
    }

    #[test]
    fn many_threads_count_what_one_counts() {
        let text = "Ein TextResult, naïvely cut anywhere; e.g. here\u{2028}or 3,4 there\r\n".repeat(100_000);
        for mode in Mode::ALL {
            let whole = count_all(mode, [text.as_bytes()]).unwrap();
            for threads in [1, 2, 7] {
                assert_eq!(count_texts(mode, &[text.as_bytes()], threads), whole, "{mode} on {threads}");
            }
        }
    }

    #[test]
    fn a_text_that_cannot_be_counted_ends_the_count() {
        let text = tempfile::NamedTempFile::new().unwrap();
        text.as_file().set_len(OPEN_EDGE_BYTES_MAX as u64 + 16 * READ_BYTES as u64).unwrap();
        let input = Input::new(text.path().to_owned());
        let (ended, has_ended) = std::sync::mpsc::channel();
        std::thread::spawn(move || {
            let (reading, threads) = (Reading::default(), NonZeroUsize::new(2).unwrap());
            let counted = count(Mode::Whitespace, None, &[input], &reading, threads, &ProgressBar::hidden());
            ended.send(counted.map(drop)).unwrap();
        });
        let counted = has_ended.recv_timeout(std::time::Duration::from_secs(60)).expect("the count ends");
        assert!(counted.unwrap_err().to_string().contains("cannot be counted"));
    }

    #[test]
    fn a_word_ends_with_its_file() {
        let table = count_texts(Mode::Unicode, &[b"some", b"thing", b""], 2);
        assert_eq!((table.totals().total, table.totals().unique, table.totals().bytes), (2, 2, 9));
    }

    #[test]
    fn a_word_longer_than_many_pieces_is_one_word() {
        let word = vec![b'x'; 5 * READ_BYTES + 1];
        for mode in Mode::ALL {
            let totals = count_texts(mode, &[&word], 3).totals();
            assert_eq!((totals.total, totals.bytes), (1, word.len() as u64), "{mode}");
        }
    }
}

//! Counts words on all cores.

use crate::pieces::{Claim, Pieces};
use crate::{Error, Files, Input, Text, at_once, on_threads};
use corpus::MergedCounts;
use parking_lot::Mutex;
use questions::Hidden;
use words::{
    CountReport, CountedWord, EdgeMerger, Mode, Overview, ReportDocument, Sums, Table, ThreadCounter, Top,
    Totals, WordCounts,
};

/// The words of all texts together. A word never spans two texts.
pub struct Counts {
    /// Every word with its frequency.
    pub table: Table,
    texts: Vec<Text<Counted>>,
    /// See [`Files::table_names`].
    tables: Option<Vec<String>>,
}

struct Counted {
    totals: Totals,
    sums: Sums,
}

impl Counts {
    pub(crate) fn of_table(table: Table) -> Counts {
        Counts { table, texts: Vec::new(), tables: None }
    }

    /// The totals, and the `top` most frequent words that are not hidden.
    pub fn report(&self, top: usize, hidden: &Hidden) -> CountReport {
        let mut overview = Overview::of(&self.table, top);
        if !hidden.is_empty() {
            overview.top = self.top(top, hidden);
        }
        of_tables(word_report(self.table.mode(), &overview, &self.texts), self.tables.clone())
    }

    /// The `limit` most frequent words that are not hidden.
    pub fn top(&self, limit: usize, hidden: &Hidden) -> Vec<CountedWord> {
        most_frequent(&self.table, limit, hidden)
    }

    /// Whether no text could be read.
    pub fn is_empty(&self) -> bool {
        self.texts.is_empty()
    }
}

pub(crate) fn most_frequent(table: &Table, limit: usize, hidden: &Hidden) -> Vec<CountedWord> {
    let mut top = Top::new(limit);
    let mut entries = table.entries();
    while let Some(entry) = entries.next_entry() {
        if !hidden.hides(entry.word) {
            top.add(entry);
        }
    }
    top.finish()
}

impl Files {
    /// Counts every word.
    pub fn count(&self) -> Result<Counts, Error> {
        let (words, texts) = self.count_words(true)?;
        Ok(Counts { table: words.into_table(&at_once), texts, tables: self.table_names() })
    }

    /// Counts the texts as parts of one. Merge the tables of all parts, then call [`Table::rejoin_hyphenated`].
    pub fn count_parts(&self) -> Result<Table, Error> {
        Ok(self.count_words(false)?.0.into_table(&at_once))
    }

    /// The same as [`Counts::report`], but faster, because it does not sort all words.
    pub fn report(&self, top: usize) -> Result<CountReport, Error> {
        let (words, texts) = self.count_words(true)?;
        Ok(of_tables(
            word_report(self.settings.mode, &words.overview(top, &at_once), &texts),
            self.table_names(),
        ))
    }

    /// The names of the files, if they are read by rows. A report names those, and not each row.
    pub(crate) fn table_names(&self) -> Option<Vec<String>> {
        self.reads_rows().then(|| self.inputs.iter().map(|input| input.name().to_owned()).collect())
    }

    /// Counts only the words, lines and bytes of each text, which is as fast as reading it.
    pub fn sums(&self) -> Result<Vec<Text<Sums>>, Error> {
        let mode = self.settings.mode;
        let count = |input: &Input, pieces: &Pieces, threads| {
            let mut counters: Vec<_> = (0..threads).map(|_| ThreadCounter::of_sums(mode)).collect();
            Ok(count_text(EdgeMerger::of_sums(mode), input, pieces, &mut counters, self)?.sums(&counters))
        };
        self.for_each_text(count, |sums| sums)
    }

    fn count_words(&self, are_whole: bool) -> Result<(WordCounts, Vec<Text<Counted>>), Error> {
        let mode = self.settings.mode;
        let whole = MergedCounts::new(mode);
        let find = if are_whole { EdgeMerger::find } else { EdgeMerger::find_part };
        let count = |input: &Input, pieces: &Pieces, threads| {
            if are_whole && let Some(text) = pieces.take_if_short() {
                self.advance(&text)?;
                return Ok(WordCounts::of_text(mode, &text));
            }
            let mut counters: Vec<_> = (0..threads).map(|_| ThreadCounter::new(mode)).collect();
            Ok(find(
                count_text(EdgeMerger::new(mode), input, pieces, &mut counters, self)?,
                &at_once,
                counters,
            ))
        };
        let texts = self.for_each_text(count, |words| {
            let counted = Counted { totals: words.totals(&at_once), sums: words.sums() };
            whole.add(words);
            counted
        })?;
        Ok((whole.take(), texts))
    }
}

/// Builds a report, with each text's totals if there are several.
pub(crate) fn report<T>(
    mode: Mode,
    overview: &Overview,
    texts: &[Text<T>],
    totals: impl Iterator<Item = Totals>,
) -> CountReport {
    let document = |(text, totals): (&Text<T>, Totals)| {
        ReportDocument::new(text.path.clone(), Some(text.name.clone()), totals)
    };
    let per_document = texts.iter().filter(|_| texts.len() > 1).zip(totals).map(document).collect();
    let paths = texts.iter().map(|text| text.path.clone()).collect();
    CountReport { per_document, ..CountReport::of(mode, paths, overview) }
}

pub(crate) fn of_tables(report: CountReport, tables: Option<Vec<String>>) -> CountReport {
    match tables {
        Some(documents) => CountReport { documents, per_document: Vec::new(), ..report },
        None => report,
    }
}

fn word_report(mode: Mode, overview: &Overview, texts: &[Text<Counted>]) -> CountReport {
    let sums = || texts.iter().map(|text| text.value.sums);
    let mut report = report(mode, overview, texts, texts.iter().map(|text| text.value.totals));
    report.total_by_space = mode.is_words().then(|| sums().map(|sums| sums.by_space).sum());
    report.with_characters(sums().map(|sums| mode.is_words().then_some(sums.characters)))
}

fn count_text(
    merger: EdgeMerger,
    input: &Input,
    pieces: &Pieces,
    counters: &mut [ThreadCounter],
    files: &Files,
) -> Result<EdgeMerger, Error> {
    let (merger, threads) = (Mutex::new(merger), counters.len());
    let count = |counter: &mut ThreadCounter| {
        files.for_each_piece(input, pieces, Claim::new(threads), |index, bytes| {
            let merged = counter.count(bytes).and_then(|edges| merger.lock().add(index, edges));
            merged.map_err(|error| Error::uncountable(input.name(), error))
        })
    };
    on_threads(counters, count).into_iter().collect::<Result<(), _>>()?;
    Ok(merger.into_inner())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{ErrorKind, Settings};
    use base::limits::OPEN_EDGE_BYTES_MAX;
    use base::read_buffer::READ_BYTES;
    use std::num::NonZeroUsize;
    use std::ops::ControlFlow;
    use texts::HEAD_BYTES;
    use words::count_all;

    fn count_texts(mode: Mode, texts: &[&[u8]], threads: usize) -> Table {
        let directory = tempfile::tempdir().unwrap();
        let inputs: Vec<Input> = (texts.iter().enumerate())
            .map(|(number, text)| {
                let path = directory.path().join(number.to_string());
                std::fs::write(&path, text).unwrap();
                Input::file(path)
            })
            .collect();
        let files =
            Files::new(inputs, Settings { mode, threads: NonZeroUsize::new(threads), ..Settings::default() });
        let counts = files.count().unwrap();
        assert_eq!(files.report(3).unwrap(), counts.report(3, &Hidden::default()));
        for ((text, counted), sums) in texts.iter().zip(&counts.texts).zip(files.sums().unwrap()) {
            let totals = count_all(mode, [text]).unwrap().totals();
            assert_eq!(counted.value.totals, totals);
            let Totals { total, bytes, lines, .. } = totals;
            assert_eq!(sums.value, Sums { bytes, lines, total, ..Sums::default() });
        }
        counts.table
    }

    #[test]
    fn counts_do_not_depend_on_the_number_of_threads() {
        let text = "Ein Text, naïvely cut anywhere; e.g. here\u{2028}or 3,4 there\r\n".repeat(100_000);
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
        std::fs::write(text.path(), [b'x'; HEAD_BYTES]).unwrap();
        text.as_file().set_len(OPEN_EDGE_BYTES_MAX as u64 + 16 * READ_BYTES as u64).unwrap();
        let input = Input::file(text.path().to_owned());
        let (ended, has_ended) = std::sync::mpsc::channel();
        std::thread::spawn(move || {
            let settings =
                Settings { mode: Mode::Whitespace, threads: NonZeroUsize::new(2), ..Settings::default() };
            ended.send(Files::new(vec![input], settings).count().map(drop)).unwrap();
        });
        let counted = has_ended.recv_timeout(std::time::Duration::from_secs(60)).expect("the count ends");
        assert!(counted.unwrap_err().to_string().contains("cannot be counted"));
    }

    #[test]
    fn progress_can_cancel_a_count() {
        let inputs = vec![Input::bytes("page.html", "<p>word".repeat(READ_BYTES))];
        let files = Files::new(inputs, Settings::default()).with_progress(|_| ControlFlow::Break(()));
        assert_eq!(files.count().map(drop).unwrap_err().kind, ErrorKind::Cancelled);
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

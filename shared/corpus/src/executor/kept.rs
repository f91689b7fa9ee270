//! The counts of each text of a stream, which take the place of word tables. Standard input can be read only once, and documents take
//! long to read.

use super::answering::{decode, encode};
use super::counting::Counts;
use crate::storage::{Machine, Spool};
use crate::tasks::{Pick, TableSum};
use crate::{Corpus, Error, ErrorKind};
use parking_lot::Mutex;
use std::io::{self, Read as _, Seek as _, SeekFrom, Write as _};
use words::{SINGLE_THREAD, Unsorted};

/// The words of a longer text are sorted before they are kept. That takes little time beside counting them, and a third of the space.
const UNSORTED_BYTES_MAX: u64 = 4 << 20;

pub struct Kept {
    /// With the number of bytes in it.
    spool: Mutex<(Box<dyn Spool>, u64)>,
    /// By the index of the text.
    pub(super) entries: Vec<Entry>,
}

/// Where the counts of a text are in the spool.
#[derive(Clone, Copy)]
pub struct Entry {
    offset: u64,
    bytes: usize,
    /// The number of the text's words, if they are unsorted. A table says that itself.
    unsorted_total: Option<u64>,
}

impl Kept {
    pub(super) fn new(machine: &dyn Machine) -> Kept {
        Kept { spool: Mutex::new((machine.spool(), 0)), entries: Vec::new() }
    }

    pub(super) fn put(&self, corpus: &Corpus<'_>, counts: Counts) -> Result<Entry, Error> {
        let total = counts.total();
        let (encoded, unsorted_total) = match counts {
            Counts::Hashed(counts) if corpus.limits_memory() || counts.sums().bytes > UNSORTED_BYTES_MAX => {
                (encode(&TableSum::from(counts.into_table(SINGLE_THREAD))), None)
            }
            Counts::Hashed(counts) => (counts.unsorted().0, Some(total)),
            Counts::Unsorted(counts, _) => (counts.0, Some(total)),
            Counts::Sorted(sum) => (encode(&sum), None),
        };

        let mut spool = self.spool.lock();
        let offset = spool.1;
        spool.0.write_all(&encoded).map_err(failure)?;
        spool.1 += encoded.len() as u64;
        drop(spool);

        corpus.check_memory(offset as usize + encoded.len())?;
        Ok(Entry { offset, bytes: encoded.len(), unsorted_total })
    }

    fn get(&self, index: usize) -> io::Result<Counts> {
        let Entry { offset, bytes, unsorted_total } = self.entries[index];
        let mut encoded = vec![0; bytes];
        let mut spool = self.spool.lock();
        spool.0.seek(SeekFrom::Start(offset))?;
        spool.0.read_exact(&mut encoded)?;
        drop(spool);

        match unsorted_total {
            Some(total) => Ok(Counts::Unsorted(Unsorted(encoded), total)),
            None => decode(&encoded).map(Counts::Sorted).ok_or_else(|| io::ErrorKind::InvalidData.into()),
        }
    }

    pub(super) fn for_each(
        &self,
        machine: &dyn Machine,
        threads: usize,
        picks: Vec<Pick>,
        each: &(dyn Fn(Pick, Counts) -> Result<(), Error> + Sync),
    ) -> Result<(), Error> {
        let threads = threads.min(picks.len());
        let picks = Mutex::new(picks.into_iter());
        let next = || picks.lock().next();
        machine.on_threads(threads, &|| {
            while let Some(pick) = next() {
                machine.budget().checkpoint()?;
                each(pick, self.get(pick.index as usize).map_err(failure)?)?;
            }
            Ok(())
        })
    }
}

fn failure(error: io::Error) -> Error {
    let hint = "a word list needs up to twice the size of the texts. Set TMPDIR to use another folder";
    ErrorKind::TooLarge.error(format!("a temporary file failed: {error}"), hint)
}

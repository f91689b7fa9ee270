//! What a [`Corpus`](crate::Corpus) needs of the place where its texts are. No question imports this module.
//!
//! A [`Store`] knows its texts in advance: a room, or tables in memory. A [`Stream`] finds them while it reads: files, whose archives and
//! mailboxes have any number of texts, and which may be pipes.

mod copies;
mod holders;
mod numbering;
mod order;
mod recent;
mod repeated;
mod row_list;
pub(crate) mod row_tables;

pub use crate::executor::answering::answer;
pub use holders::{Holder, Holders, Order, Pieces, Run, Take};
pub use numbering::{Item, Numbering};
pub use recent::RecentLists;
pub use row_list::{RowList, Shown, Slot, SourceTable, Standing};
pub use row_tables::{RowTables, RunBuilder, RunTable};

use crate::{Budget, Count, Error, ErrorKind, Scan, Text, Unlimited};
use base::ids::{Hash, JobId};
use bytes::Bytes;
use search::Segment;
use std::io::{Read, Seek, Write};
use std::sync::Arc;

/// The process in which a question runs. By default, the question has it to itself, with one thread.
pub trait Machine: Sync {
    /// The time and memory of the question.
    fn budget(&self) -> &dyn Budget {
        &Unlimited
    }

    /// Whether questions must stay within memory limits, because others use the same process.
    fn limits_memory(&self) -> bool {
        false
    }

    /// How many threads a pass over the texts uses.
    fn threads(&self) -> usize {
        1
    }

    /// Runs `work` once on each of this many threads.
    fn on_threads(
        &self,
        _threads: usize,
        work: &(dyn Fn() -> Result<(), Error> + Sync),
    ) -> Result<(), Error> {
        work()
    }

    /// Room for data that grows with the size of the texts.
    fn spool(&self) -> Box<dyn Spool> {
        Box::new(std::io::Cursor::new(Vec::new()))
    }
}

/// A temporary file, or memory.
pub trait Spool: Read + Write + Seek + Send {}

impl<T: Read + Write + Seek + Send> Spool for T {}

/// What a [`Store`] and a [`Stream`] have in common.
pub trait Source: Sync {
    /// Where the question runs.
    fn machine(&self) -> &dyn Machine;

    /// The values of a field among all single texts, also those that are not selected. They can settle how its dates are read.
    fn values_everywhere(&self, _field: &str) -> Vec<String> {
        Vec::new()
    }

    /// The error for a field that none of the selected texts has. Its hint says how such texts get fields.
    fn no_field(&self, message: String) -> Error {
        ErrorKind::NotFound.error(message, "check its spelling")
    }
}

/// Texts that are known in advance. A single text is named by its position in the list that the corpus was made with.
pub trait Store: Source {
    /// The chunks of these single texts, in order. Each text has one at least. Those of the first text may be left out if they end
    /// more than one chunk before the byte `start`.
    fn chunks(&self, texts: &[usize], start: u64) -> Reads<'_, Chunk>;

    /// The encoded texts of these groups of rows, in order.
    fn groups(&self, groups: &[usize]) -> Reads<'_, Bytes>;

    /// The word tables that some of the groups may have.
    fn row_tables(&self) -> Option<&RowTables> {
        None
    }

    /// A digest of a group's texts, by which its word table is found.
    fn group_key(&self, _group: usize) -> Option<Hash> {
        None
    }

    /// The machines that can work on the texts where they are.
    fn holders(&self) -> Option<&dyn Holders> {
        None
    }

    /// A count of exactly these texts, with phrases of this length, if one has finished.
    fn finished_count(&self, _length: u8) -> Result<Option<Arc<dyn Count + Send>>, Error> {
        Ok(None)
    }

    /// What a later request continues an answer by: a digest of the texts and the word rules, or the job that has counted them.
    fn key(&self) -> Option<JobId> {
        None
    }

    /// The word lists that earlier questions have made.
    fn recent_lists(&self) -> Option<&RecentLists> {
        None
    }

    /// The number of words in a single text, if an earlier question has [noted](Store::note_size) it.
    fn known_size(&self, _text: usize) -> Option<u64> {
        None
    }

    /// Offers that number for later questions.
    fn note_size(&self, _text: usize, _words: u64) {}
}

/// What a store reads, perhaps ahead of its use.
pub type Reads<'a, T> = Box<dyn Iterator<Item = Result<T, Error>> + Send + 'a>;

/// Some bytes of a single text, cut anywhere.
pub struct Chunk {
    /// The position of its text in the store.
    pub text: usize,
    /// Where it begins in that text.
    pub offset: u64,
    /// Its content.
    pub bytes: Bytes,
    /// Whether the text ends with it.
    pub is_last: bool,
}

/// Texts that are known only once they have been read.
pub trait Stream: Source {
    /// Reads all texts, and returns them in the order of their names, each with what its visit has [ended](Visit::end) with.
    ///
    /// A file that proves unreadable halfway is left out, and its visit is dropped.
    fn read<'v>(
        &self,
        scan: &Scan,
        begin: &(dyn Fn() -> Box<dyn Visit + 'v> + Sync),
    ) -> Result<Vec<(Text, usize)>, Error>;

    /// About how large the texts are, if that is known in advance.
    fn bytes(&self) -> Option<u64> {
        None
    }

    /// Fails if a second pass would miss texts, as with a pipe.
    fn check_rereadable(&self) -> Result<(), Error> {
        Ok(())
    }
}

/// The work on one text.
pub trait Visit: Send + Sync {
    /// Takes a segment, on any thread and in any order.
    fn add(&self, segment: &Segment) -> Result<(), Error>;

    /// Ends the text, and returns the number under which its result was filed.
    fn end(self: Box<Self>) -> Result<usize, Error>;
}

//! The records of the replicated state. The order of their fields is part of the snapshot format.

use super::fields::Fields;
use super::jobs::JobKind;
use super::key::Version;
use super::keys::Keys;
use super::policies::Policies;
use super::programs::Programs;
use super::quarantine::Quarantined;
use super::sessions::Sessions;
use super::texts::Trashed;
use super::versions::StoredOrigin;
use crate::block::BlockRef;
use crate::steps::Map;
use base::ids::{DocumentId, Hash, JobId, Kind, NodeId};
use base::limits;
use base::time::Time;
use catalogue::Catalogue;
use rows::RowSet;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use words::{CharacterCounts, Mode, Summary, TableReader, Totals};

/// Everything that a snapshot holds.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct State {
    /// The texts outside the trash.
    pub documents: Map<DocumentId, Document>,
    /// Tombstones, kept for [`base::limits::REMOVED_DOCUMENT_AGE_MAX`], so that a delayed duplicate command cannot restore a
    /// document whose blocks are deleted.
    pub removed: Map<DocumentId, Time>,
    pub jobs: Map<JobId, Job>,
    pub members: BTreeMap<NodeId, MemberRecord>,
    /// Members that counted wrong.
    pub quarantined: Quarantined,
    pub keys: Keys,
    pub sessions: Sessions,
    /// The latest timestamp applied.
    pub now: Time,
    pub programs: Programs,
    pub fields: Fields,
    pub policies: Policies,
    pub(crate) trash: Map<DocumentId, Trashed>,
    pub catalogue: Catalogue,
}

impl State {
    /// Whether no text, job, key, saved answer or round has been stored.
    pub fn is_unused(&self) -> bool {
        let State { documents, trash, removed, jobs, keys, catalogue, .. } = self;
        documents.is_empty()
            && trash.is_empty()
            && removed.is_empty()
            && jobs.is_empty()
            && keys.version() == Version::default()
            && catalogue.is_unused()
    }
}

/// A stored text, table, word list or saved answer. Its encoding is in [`migrate`](super::migrate), since earlier levels share it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Document {
    pub id: DocumentId,
    pub name: String,
    pub bytes: u64,
    /// The text, in order.
    pub blocks: Vec<BlockRef>,
    pub added_at: Time,
    pub expires_at: Option<Time>,
    /// `None` if it was stored as raw bytes, or by release 0.1.0.
    pub origin: Option<Origin>,
    /// Who added it. Releases up to 0.2.0 (603609b) did not record that.
    pub by: Option<Author>,
    pub body: Body,
}

/// What a document is. That is decided when it is written, and no new name changes it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Body {
    Text,
    /// The document stands for the table's rows. It has the size of their blocks, but only the catalogue lists those.
    Table,
    /// A list of lemmas or frequencies. Questions do not take it for one of the texts.
    WordList {
        title: String,
    },
    /// The figures of an answer. No list of documents has it, and only those who see all its texts may read it.
    SavedAnswer {
        /// The texts and tables that it is about. It is empty if they were too many, and then only managers read the answer.
        texts: Vec<DocumentId>,
    },
}

impl Document {
    pub const SAMPLE_BYTES: u64 = 16 << 20;

    /// How the hash of the sample's first block begins.
    const SAMPLE_HASH: [u8; 8] = [0x8c, 0x7c, 0x53, 0x9b, 0xa4, 0x45, 0x86, 0xe5];

    /// Whether it is the text that the page generates for a slow count. That is temporary, but every member is to see and count it.
    pub fn is_sample(&self) -> bool {
        let is_its_start = |block: &BlockRef| block.hash.as_bytes().starts_with(&Document::SAMPLE_HASH);
        self.bytes == Document::SAMPLE_BYTES && self.blocks.first().is_some_and(is_its_start)
    }

    pub fn is_table(&self) -> bool {
        self.body == Body::Table
    }

    /// The title, if this is a word list.
    pub fn word_list(&self) -> Option<&str> {
        match &self.body {
            Body::WordList { title } => Some(title),
            Body::Text | Body::Table | Body::SavedAnswer { .. } => None,
        }
    }

    pub fn is_saved_answer(&self) -> bool {
        matches!(self.body, Body::SavedAnswer { .. })
    }

    /// Whether this is a saved answer that names its texts, and all of those are seen.
    pub fn is_answer_about(&self, is_seen: &dyn Fn(DocumentId) -> bool) -> bool {
        let Body::SavedAnswer { texts } = &self.body else { return false };
        !texts.is_empty() && texts.iter().all(|text| is_seen(*text))
    }

    /// Makes it the word list with this title. It gets the name by which the HTTP API lists and selects that list.
    pub(crate) fn into_word_list(self, title: String) -> Document {
        let name = [base::WORD_LIST_PREFIX, &title].concat();
        Document { name, body: Body::WordList { title }, ..self }
    }

    pub(super) fn new(
        at: Time,
        id: DocumentId,
        name: String,
        blocks: Vec<BlockRef>,
        retention: Retention,
        origin: Option<Origin>,
        by: Option<Author>,
    ) -> Document {
        let expires_at = match retention {
            Retention::Keep => None,
            Retention::Transient => Some(at + limits::TRANSIENT_DOCUMENT_AGE_MAX),
        };
        let bytes = blocks.iter().map(|block| u64::from(block.bytes)).sum();
        Document { id, name, bytes, blocks, added_at: at, expires_at, origin, by, body: Body::Text }
    }
}

/// The member or client that made a change.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct Author {
    pub id: NodeId,
    /// Its name at that time.
    pub name: String,
}

/// The file that a text was read from.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "StoredOrigin", into = "StoredOrigin")]
pub struct Origin {
    /// The file type for display, such as "Word document".
    pub kind: String,
    /// Set for plain text that is not ASCII.
    pub encoding: Option<String>,
    /// Whether the encoding was guessed from the content.
    pub is_guess: bool,
    /// The version of the text extractor. A later one may find more text in the same file.
    pub reader: u16,
    /// Whitespace-separated words, as word processors count them. `None` until the upload is complete.
    pub words_by_space: Option<u64>,
    /// `None` until the upload is complete. Releases up to 0.2.0 (603609b) did not count them.
    pub characters: Option<CharacterCounts>,
}

impl Origin {
    /// Adds the counts of the chunker that has seen the whole text.
    pub fn counted_by(self, chunker: &words::Chunker) -> Origin {
        Origin {
            words_by_space: Some(chunker.words_by_space()),
            characters: Some(chunker.characters()),
            ..self
        }
    }

    pub(super) fn is_too_long(&self) -> bool {
        self.kind.len() + self.encoding.as_ref().map_or(0, String::len) > limits::ORIGIN_BYTES_MAX
    }
}

/// How long a document is kept.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Retention {
    Keep,
    /// Until [`base::limits::TRANSIENT_DOCUMENT_AGE_MAX`] after it was added, and then until the next full ten minutes.
    Transient,
}

/// A count. Its encoding is in [`migrate`](super::migrate), since earlier levels share it.
#[derive(Clone, Debug, PartialEq)]
pub struct Job {
    pub id: JobId,
    pub documents: Vec<DocumentId>,
    pub options: JobOptions,
    pub submitted_at: Time,
    pub state: JobState,
    pub kind: JobKind,
    /// Who asked for it. Releases up to 0.2.0 (603609b) did not record that.
    pub by: Option<Author>,
    pub left_out: LeftOut,
}

/// The rows that a job does not count, although it names their tables.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum LeftOut {
    #[default]
    Nothing,
    /// One set for each table that it counts in part.
    Rows(Vec<RowSet>),
    /// The job has ended, and the state would grow with each count if it kept them. Their hash tells a repeated request from another.
    Forgotten(Hash),
}

impl LeftOut {
    pub fn of(rows: Vec<RowSet>) -> LeftOut {
        if rows.is_empty() { LeftOut::Nothing } else { LeftOut::Rows(rows) }
    }

    pub fn sets(&self) -> &[RowSet] {
        match self {
            LeftOut::Rows(sets) => sets,
            LeftOut::Nothing | LeftOut::Forgotten(_) => &[],
        }
    }

    /// What a job keeps of this when it ends.
    pub(super) fn at_end(&self) -> LeftOut {
        match self {
            LeftOut::Rows(sets) => LeftOut::Forgotten(Hash::of(&base::codec::encode(1, sets))),
            LeftOut::Nothing | LeftOut::Forgotten(_) => self.clone(),
        }
    }
}

impl Job {
    /// Whether it counts all rows of the tables that it names.
    pub fn is_whole(&self) -> bool {
        self.left_out == LeftOut::Nothing
    }

    /// Whether this job, which lists the id of `text`, has counted that very text. An id that follows from a client's key is free
    /// again some time after its text was deleted, and a job can outlast that.
    pub fn has_read(&self, text: &Document) -> bool {
        text.added_at <= self.submitted_at
    }

    /// The job as clients see it. The reason for a failure outlasts the text that it quotes, so the state has only that text's id.
    pub(crate) fn shown(mut self, state: &State) -> Job {
        if let JobState::Failed { reason, .. } = &mut self.state
            && let Some(id) = reason.split('"').nth(1)
            && let Some(text) = id.parse().ok().and_then(|id| state.documents.get(&id))
        {
            *reason = reason.replace(id, &text.name);
        }
        self
    }

    /// Whether its report includes the counts in its documents' [`Origin`]s.
    pub fn reports_lengths(&self) -> bool {
        self.options.mode.is_words() && self.kind == JobKind::Words
    }

    /// Whether the result can reveal passages longer than a word.
    pub fn shows_passages(&self) -> bool {
        self.kind.sequence().is_some() || self.options.mode.needs_spaces()
    }

    /// Returns each document's totals, if the job is done.
    pub fn totals(&self) -> impl Iterator<Item = (DocumentId, &Totals)> {
        let totals = match (&self.state, self.documents.as_slice()) {
            (JobState::Done(result), [_]) => std::slice::from_ref(&result.summary.totals),
            (JobState::Done(result), _) => result.documents.as_slice(),
            _ => &[],
        };
        self.documents.iter().copied().zip(totals)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct JobOptions {
    pub mode: Mode,
    /// Words in the summary's `top`, at most [`base::limits::SUMMARY_TOP_MAX`].
    pub top: u32,
    /// Members that run each task and must agree, at most [`base::limits::VERIFY_MAX`]; 1 is no verification.
    pub verify: u8,
}

impl JobOptions {
    /// Returns how many members run each task, if more than one.
    pub fn verified(&self) -> Option<u8> {
        (self.verify > 1).then_some(self.verify)
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum JobState {
    Running,
    Done(Box<JobResult>),
    Cancelled {
        at: Time,
    },
    Failed {
        at: Time,
        reason: String,
    },
    /// The job was done, and its result is deleted.
    Deleted(DeletedResult),
}

/// The totals of a deleted result.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeletedResult {
    pub at: Time,
    pub why: Deletion,
    pub totals: Totals,
    pub micros: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Deletion {
    /// A client deleted this text, which was counted.
    WithText(DocumentId),
    /// Members needed the space.
    ForSpace,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct JobResult {
    pub summary: Summary,
    /// Each document's totals, if the job has several.
    pub documents: Vec<Totals>,
    /// The encoded `words::Table`, split into blocks at arbitrary offsets. A table of several ranges has no trailer; its
    /// totals are in the summary.
    pub table: Vec<BlockRef>,
    /// The independently readable ranges of the table, in order.
    pub ranges: Vec<TableRange>,
    pub workers: Vec<WorkerShare>,
    /// From the job's submission to its last task, as its leader saw it.
    pub micros: u64,
}

/// A range of the sorted words, stored in its own blocks.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TableRange {
    /// The inclusive lower bound.
    pub from: Vec<u8>,
    pub blocks: u32,
}

/// A range with its byte offset in the table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TablePart<'a> {
    pub from: &'a [u8],
    pub offset: u64,
    pub blocks: &'a [BlockRef],
}

impl TablePart<'_> {
    /// Returns a reader for this range's blocks only, starting at the first.
    pub fn reader(&self) -> TableReader {
        if self.offset == 0 { TableReader::new() } else { TableReader::resume_at(self.offset) }
    }
}

impl JobResult {
    /// Appends the next range. `top` is the number of top words requested from each summary.
    pub fn append(
        &mut self,
        from: Vec<u8>,
        summary: Summary,
        documents: Vec<Totals>,
        table: Vec<BlockRef>,
        top: u32,
    ) {
        let offset = self.table.iter().map(|block| u64::from(block.bytes)).sum();
        self.summary.append(summary, offset, top as usize);
        self.documents.resize_with(documents.len(), Totals::default);
        self.documents.iter_mut().zip(documents).for_each(|(sum, more)| *sum += more);
        self.ranges.push(TableRange { from, blocks: table.len() as u32 });
        self.table.extend(table);
    }

    /// The table range by range.
    pub fn parts(&self) -> impl Iterator<Item = TablePart<'_>> {
        let (mut rest, mut offset) = (self.table.as_slice(), 0);
        self.ranges.iter().map(move |range| {
            let (blocks, after) = rest.split_at((range.blocks as usize).min(rest.len()));
            let part = TablePart { from: &range.from, offset, blocks };
            offset += blocks.iter().map(|block| u64::from(block.bytes)).sum::<u64>();
            rest = after;
            part
        })
    }

    /// Skips the ranges that end before `word` or before `offset`.
    pub fn parts_from(&self, word: &[u8], offset: u64) -> impl Iterator<Item = TablePart<'_>> {
        let is_needless = |next: &TablePart<'_>| next.from <= word || next.offset <= offset;
        self.parts().skip(self.parts().skip(1).take_while(is_needless).count())
    }
}

/// What one member did for a job.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WorkerShare {
    pub node: NodeId,
    pub name: String,
    pub kind: Kind,
    pub bytes: u64,
    pub tasks: u32,
}

impl WorkerShare {
    /// As clients get it.
    pub fn report(&self) -> words::ReportWorker {
        let WorkerShare { node, name, kind, bytes, tasks } = self.clone();
        words::ReportWorker { node, name, kind: kind.to_string(), bytes, tasks: tasks.into() }
    }
}

/// What the cluster remembers of a member.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemberRecord {
    pub name: String,
    pub kind: Kind,
    pub http: Option<String>,
    pub domain: u64,
}

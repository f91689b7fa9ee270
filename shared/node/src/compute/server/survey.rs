//! A *survey* takes a question to the servers that hold the texts. The node does not know what is asked or found.

use super::word_tables::{Subject, TableUse, WordTables};
use super::{Surveyor, encode};
use crate::api::Request;
use crate::block::{BlockName, BlockRef};
use crate::compute::partials::{PartialReader, Source as _};
use crate::compute::{Blocks, ComputeError};
use crate::state_machine::StateMachine;
use base::ids::{DocumentId, Hash};
use base::limits;
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::ops::Range;
use words::{Extract, HyphenatedWords, Mode, Stream as _, Table, WordRange};

/// Looking up a word takes about as long as reading this many entries.
const LOOKUP_ENTRIES: u64 = 4;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Survey {
    pub mode: Mode,
    /// For the [`Surveyor`].
    pub probe: Bytes,
    /// Whether the probe needs word tables rather than the text.
    pub reads_tables: bool,
    /// The text of one task, whose findings must fit into a message. A longer run gets a task of its own.
    pub task_bytes_max: u64,
}

impl Survey {
    pub fn new(mode: Mode, probe: Bytes, reads_tables: bool, task_bytes_max: u64) -> Survey {
        Survey { mode, probe, reads_tables, task_bytes_max }
    }

    /// The request to survey at most [`limits::SURVEY_RUNS_MAX`] runs. A run may be divided among several members.
    pub fn request(&self, runs: &[TextRun]) -> Request {
        Request::Survey { order: encode(&(self, runs)) }
    }
}

/// Consecutive chunks of a text.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TextRun {
    /// The client's number for the text.
    pub text: u32,
    pub document: DocumentId,
    pub chunks: Range<u32>,
}

impl TextRun {
    pub fn new(text: u32, document: DocumentId, chunks: Range<u32>) -> TextRun {
        TextRun { text, document, chunks }
    }

    /// Returns `None` if there are no such chunks.
    pub(crate) fn resolve(&self, machine: &StateMachine) -> Option<HeldRun> {
        let all = &machine.stored_text(self.document)?.blocks;
        let first = self.chunks.start as usize;
        let own =
            all.get(first..self.chunks.end as usize).filter(|own| own.len() <= limits::RUN_CHUNKS_MAX)?;
        let bytes_of = |chunks: &[BlockRef]| chunks.iter().map(|chunk| u64::from(chunk.bytes)).sum();
        Some(HeldRun {
            text: self.text,
            bytes: bytes_of(&all[..first])..bytes_of(&all[..first + own.len()]),
            is_last: first + own.len() == all.len(),
            first,
            chunks: own.iter().map(|block| block.hash).collect(),
        })
    }
}

/// A [`TextRun`] at its holder.
#[derive(Clone, Debug)]
pub struct HeldRun {
    pub text: u32,
    /// Where it is in the text.
    pub bytes: Range<u64>,
    /// Whether the text ends with it.
    pub is_last: bool,
    first: usize,
    chunks: Vec<Hash>,
}

impl HeldRun {
    /// The tables that could start at this chunk, with their numbers of chunks, longest first.
    fn subjects_from(&self, at: usize) -> Vec<(Subject<'_>, usize)> {
        let rest = &self.chunks[at..];
        if let [chunk] = rest
            && self.first + at == 0
            && self.is_last
        {
            return vec![(Subject::Text(*chunk), 1)];
        }

        let mut subjects = Vec::new();
        for exponent in (0..=limits::RUN_CHUNKS_MAX.ilog2()).rev() {
            let length = 1 << exponent;
            if (self.first + at).is_multiple_of(length) && (length <= rest.len() || self.is_last) {
                let run = &rest[..length.min(rest.len())];
                subjects.push((Subject::Run(run), run.len()));
            }
        }
        subjects.dedup_by_key(|(_, chunks)| *chunks);
        subjects
    }
}

/// The runs of one task, with access to their text and word tables.
pub struct Holding<'a> {
    pub survey: &'a Survey,
    pub runs: &'a [HeldRun],
    tables: WordTables<'a>,
}

pub(super) fn run(
    survey: &Survey,
    runs: &[HeldRun],
    blocks: &mut dyn Blocks,
    surveyor: Surveyor<'_>,
    uses: &mut Vec<(BlockName, TableUse)>,
) -> Result<Bytes, ComputeError> {
    let mut holding = Holding { survey, runs, tables: WordTables::new(survey.mode, blocks, uses) };
    let findings = surveyor(&mut holding)?;
    holding.tables.write(Vec::new())?;
    Ok(findings.into())
}

impl Holding<'_> {
    /// Reads a chunk of a run, or returns `None` after the last.
    pub fn chunk(&mut self, run: &HeldRun, number: usize) -> Result<Option<Bytes>, ComputeError> {
        run.chunks.get(number).map(|hash| self.tables.blocks.read(BlockName::Content(*hash))).transpose()
    }

    /// Looks up sorted `words`, or all for `None`, in the tables of a run. If a table is missing, it is made if the survey
    /// [reads tables](Survey::reads_tables), and otherwise the result is `None`.
    ///
    /// `with_pairs` adds what is needed to [rejoin](words::TextWords::rejoin) hyphenated words.
    pub fn extracts(
        &mut self,
        run: &HeldRun,
        words: Option<&[Vec<u8>]>,
        with_pairs: bool,
    ) -> Result<Option<Vec<Extract>>, ComputeError> {
        let mode = self.survey.mode;
        let read =
            |table: &PartialReader, blocks: &mut dyn Blocks| extract(mode, table, words, with_pairs, blocks);

        let mut extracts = Vec::new();
        let mut at = 0;
        while at < run.chunks.len() {
            let subjects = run.subjects_from(at);
            let stored = subjects
                .iter()
                .find_map(|(subject, chunks)| Some((self.tables.read(*subject, &read)?, *chunks)));
            let (extract, chunks) = match stored {
                Some(stored) => stored,
                None if self.survey.reads_tables => {
                    (self.tables.count_and_read(subjects[0].0, &read)?, subjects[0].1)
                }
                None => return Ok(None),
            };
            extracts.push(extract);
            at += chunks;
        }
        Ok(Some(extracts))
    }
}

fn extract(
    mode: Mode,
    table: &PartialReader,
    words: Option<&[Vec<u8>]>,
    with_pairs: bool,
    blocks: &mut dyn Blocks,
) -> Result<Extract, ComputeError> {
    let pairs = if mode.is_words() { table.pairs(blocks)? } else { Vec::new() };
    let total = table.totals.total - pairs.iter().map(|(_, count)| count).sum::<u64>();
    let edges = Bytes::copy_from_slice(&table.edges);
    let Some(words) = words else { return Ok(Extract::new(edges, total, table.table(blocks)?)) };
    let wanted = |word: &[u8]| {
        words.binary_search_by(|other| other.as_slice().cmp(word)).ok().map(|at| words[at].as_slice())
    };

    let mut found: Vec<(&[u8], u64)> = Vec::new();
    if words.len() as u64 * LOOKUP_ENTRIES < table.totals.unique {
        table.look_up(
            &mut words.iter().map(Vec::as_slice),
            &mut |word, count| found.push((word, count)),
            blocks,
        )?;
    } else {
        let all = WordRange::default();
        let mut entries = table.words(0, &all);
        while entries.advance(&all, blocks)? {
            found.extend(wanted(entries.word()).map(|word| (word, entries.count())));
        }
    }

    let mut cut = HyphenatedWords::default();
    if with_pairs {
        for (pair, count) in &pairs {
            cut.take(pair, *count);
            found.push((pair, *count));
        }
        let mut others = cut.wholes().filter(|whole| wanted(whole).is_none());
        table.look_up(&mut others, &mut |word, count| found.push((word, count)), blocks)?;
    }
    Ok(Extract::new(edges, total, Table::of_counts(mode, found).encode().into()))
}

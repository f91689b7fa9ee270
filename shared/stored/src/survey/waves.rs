//! Has the holders of stored texts answer a question's probe, in waves whose findings fit into memory.

use crate::tables::Tables;
use crate::{Selected, ServiceResult};
use base::limits;
use corpus::storage::{Order, Pieces, Take};
use node::api::{ErrorCode, Reply, Request};
use node::compute::server::{Survey, TextRun};
use node::state_machine::Document;

/// The expected findings of a wave. They may all be in the relay's queue for this member at once.
const WAVE_FINDINGS_BYTES: u64 = limits::BULK_QUEUE_BYTES_MAX as u64 / 2;

/// If a question may stop early, its first wave has this much text, and each further one eight times as much.
const FIRST_WAVE_BYTES: u64 = limits::CHUNK_BYTES as u64;

/// Findings can be larger than expected.
const WAVE_BYTES_MAX: u64 = 1 << 30;

/// The text of a task, and of one that returns more than [`FEW_WORDS_BYTES`] from each word table.
const TASK_BYTES: u64 = 64 << 20;
const TABLES_TASK_BYTES: u64 = 6 << 20;
const FEW_WORDS_BYTES: u64 = 2 << 10;
const ROWS_TASK_BYTES: u64 = 4 << 20;

/// A search is divided into at least this many runs, if it has the chunks.
const SEARCHED_RUNS_MIN: usize = 32;

/// How a question reaches its node.
pub trait Asker {
    /// Waits for memory for findings of this size, and then for the node's reply.
    fn ask(&self, survey: Request, findings_bytes: usize) -> ServiceResult<Reply>;

    /// Whether servers run on other machines. The nodes of one share its cores, and have nothing to gain from sending each other findings.
    fn has_other_machines(&self) -> bool;
}

/// See [`corpus::storage::Holders::survey`].
pub fn survey(asker: &dyn Asker, selected: &Selected, order: &Order, take: Take<'_>) -> ServiceResult<bool> {
    if order.probe.len() > limits::CALL_BYTES_MAX / 2 {
        return Ok(false);
    }
    let outcome = match &order.pieces {
        Pieces::Texts { texts, page_start } => {
            let runs = runs(&selected.documents, texts, order.reads_tables, *page_start);
            survey_texts(asker, runs, order, page_start.is_some(), take)
        }
        Pieces::Groups(groups) => survey_rows(asker, &selected.tables, groups, order, take),
    };

    // The holders no longer know a text that has been deleted, but the asker may still have it.
    outcome.or_else(|error| if error.code == ErrorCode::NotFound { Ok(false) } else { Err(error) })
}

fn survey_texts(
    asker: &dyn Asker,
    runs: Vec<(TextRun, u64)>,
    order: &Order,
    may_stop: bool,
    take: Take<'_>,
) -> ServiceResult<bool> {
    let task_bytes = if order.reads_tables && order.findings_bytes > FEW_WORDS_BYTES {
        TABLES_TASK_BYTES
    } else {
        TASK_BYTES
    };
    let survey = Survey::new(order.mode, order.probe.clone().into(), order.reads_tables, task_bytes);

    let mut runs = runs.into_iter().peekable();
    let mut wave_bytes = if may_stop { FIRST_WAVE_BYTES } else { WAVE_BYTES_MAX };
    while runs.peek().is_some() {
        let mut wave = Vec::new();
        let mut text_bytes = 0;
        let mut findings_bytes = 0;
        while wave.len() < limits::SURVEY_RUNS_MAX
            && text_bytes < wave_bytes
            && findings_bytes < WAVE_FINDINGS_BYTES
            && let Some((run, bytes)) = runs.next()
        {
            wave.push(run);
            text_bytes += bytes;
            // The table of a long text is rarely larger than this.
            findings_bytes += order.findings_bytes.min(bytes / 3);
        }
        wave_bytes = (wave_bytes * 8).min(WAVE_BYTES_MAX);

        let Reply::Findings(findings) = asker.ask(survey.request(&wave), findings_bytes as usize)? else {
            return Ok(false);
        };
        if take(&findings.iter().map(|bytes| &bytes[..]).collect::<Vec<_>>()).is_break() {
            break;
        }
    }
    Ok(true)
}

/// The same for row groups, which an order names in one wave.
fn survey_rows(
    asker: &dyn Asker,
    tables: &Tables,
    groups: &[usize],
    order: &Order,
    take: Take<'_>,
) -> ServiceResult<bool> {
    let mut runs = Vec::new();
    for group in groups {
        let (table, number) = tables.rows.place_of(*group);
        let stored = &tables.stored[table];
        let chunks = stored.text_chunks(number);
        // A run of several chunks may be divided among holders.
        if chunks.len() > 1 {
            return Ok(false);
        }
        runs.push(TextRun::new(
            *group as u32,
            stored.listed.stored.manifest,
            chunks.start as u32..chunks.end as u32,
        ));
    }

    let findings_bytes = order.findings_bytes as usize * runs.len();
    let survey = Survey::new(order.mode, order.probe.clone().into(), false, ROWS_TASK_BYTES);
    let Reply::Findings(findings) = asker.ask(survey.request(&runs), findings_bytes)? else {
        return Ok(false);
    };
    let _only_one_wave = take(&findings.iter().map(|bytes| &bytes[..]).collect::<Vec<_>>());
    Ok(true)
}

/// The runs in the order in which they are surveyed, with their sizes.
fn runs(
    documents: &[Document],
    texts: &[(usize, u32)],
    reads_tables: bool,
    page_start: Option<u64>,
) -> Vec<(TextRun, u64)> {
    let all_chunks: usize = texts.iter().map(|(text, _)| documents[*text].blocks.len()).sum();
    let searched_chunks = (all_chunks / SEARCHED_RUNS_MIN).next_power_of_two().min(limits::PLACED_CHUNKS);
    let run_chunks = if reads_tables { limits::RUN_CHUNKS_MAX } else { searched_chunks };

    let mut texts = texts.to_vec();
    if reads_tables {
        // The tables of small texts are shelved by this hash, and each shelf should be read by one wave.
        texts.sort_by_cached_key(|(text, _)| documents[*text].blocks.first().map(|block| block.hash));
    }

    let mut runs = Vec::new();
    let mut start = page_start.unwrap_or(0);
    for (text, number) in texts {
        let Document { id, blocks, .. } = &documents[text];
        // It starts one chunk early, for the left context of a hit.
        let mut first = chunks_before(&documents[text], std::mem::take(&mut start)).saturating_sub(1);
        while first < blocks.len() {
            let length = if page_start.is_some() && runs.len() < SEARCHED_RUNS_MIN { 1 } else { run_chunks };
            let end = (first + 1).next_multiple_of(length).min(blocks.len());
            let bytes = blocks[first..end].iter().map(|block| u64::from(block.bytes)).sum();
            runs.push((TextRun::new(number, *id, first as u32..end as u32), bytes));
            first = end;
        }
    }
    runs
}

fn chunks_before(text: &Document, byte: u64) -> usize {
    let mut end = 0;
    let ends = text.blocks.iter().map(|block| {
        end += u64::from(block.bytes);
        end
    });
    ends.take_while(|end| *end <= byte).count()
}

//! Builds the report of a count.

use super::table::StoredTable;
use super::{ServiceResult, if_found, result_of};
use crate::driver::NodeHandle;
use crate::long_work;
use bytes::Bytes;
use corpus::storage::{Slot, Standing};
use futures_util::future::{FutureExt as _, try_join_all};
use node::state_machine::{Document, Job, JobResult, WorkerShare};
use rows::Texts;
use stored::Selected;
use stored::tables::Tables;
use words::{CharacterCounts, Chunker, CountReport, ReportDocument};

/// A text, a row or a table of a count.
#[derive(Default)]
struct Counted {
    /// `None` if it was deleted.
    name: Option<String>,
    words_by_space: Option<u64>,
    characters: Option<CharacterCounts>,
}

impl Counted {
    /// The lengths of rows are not stored, and those of a table depend on its rows. They are [measured](measure) later.
    fn of(document: &Document) -> Counted {
        let origin = document.origin.as_ref().filter(|_| !document.is_table());
        Counted {
            name: Some(document.name.clone()),
            words_by_space: origin.and_then(|origin| origin.words_by_space),
            characters: origin.and_then(|origin| origin.characters),
        }
    }
}

/// The report of a job and its result, with the `top` most frequent words. Words that the summary shows only in part
/// are looked up in the table, and so is a `top` that is longer than the summary's.
pub async fn report(
    node: &NodeHandle,
    job: &Job,
    result: &JobResult,
    top: u32,
) -> ServiceResult<CountReport> {
    let ids = job.documents.iter().map(ToString::to_string).collect();
    let table = StoredTable::new(node, result);
    let has_top = result.summary.top.len() as u64 >= result.summary.totals.unique.min(top.into());
    let summary = table.summary(if has_top { top as usize } else { 0 }).await?;
    let longer = if has_top { None } else { Some(table.top(top as usize).await?) };

    let report = CountReport::new(job.options.mode, ids, &summary, longer.as_deref());
    let report = report.of_ngrams(job.kind.sequence());
    Ok(with_details(report, Some((job, result)), &documents(node, job).await?))
}

/// Adds what a word list does not tell to the report about some texts.
pub async fn complete_report(
    node: &NodeHandle,
    report: CountReport,
    texts: &Selected,
) -> ServiceResult<CountReport> {
    let mut counted: Vec<Counted> = texts.documents.iter().map(Counted::of).collect();
    let mut rows = Vec::new();
    for table in texts.table_positions() {
        let slots = texts.tables.rows.slots_of_table(table).filter(|slot| texts.rows[*slot]);
        rows.extend(slots.map(|slot| (slot as Slot, counted.len())));
        counted.push(Counted::of(&texts.tables.stored[table].text));
    }
    if has_lengths(&report) {
        measure(node, &texts.tables, &rows, &mut counted).await?;
    }

    let Some(job) = texts.count.job() else { return Ok(with_details(report, None, &counted)) };
    let report = CountReport { documents: job.documents.iter().map(ToString::to_string).collect(), ..report };
    Ok(with_details(report, Some((job, result_of(job)?)), &counted))
}

fn has_lengths(report: &CountReport) -> bool {
    report.mode.is_words() && report.sequence.is_none()
}

fn with_details(
    mut report: CountReport,
    job: Option<(&Job, &JobResult)>,
    counted: &[Counted],
) -> CountReport {
    if let Some((job, result)) = job {
        report.job = Some(job.id);
        report.verify = job.options.verified();
        report.seconds = result.micros as f64 / 1e6;
        report.workers = result.workers.iter().map(WorkerShare::report).collect();

        let documents = job.documents.iter().zip(counted).zip(&result.documents);
        let document = |((id, text), totals): ((_, &Counted), &_)| {
            ReportDocument::new(ToString::to_string(id), text.name.clone(), *totals)
        };
        report.per_document = documents.map(document).collect();
    }
    if !has_lengths(&report) {
        return report;
    }
    report.total_by_space = counted.iter().map(|text| text.words_by_space).sum();
    report.with_characters(counted.iter().map(|text| text.characters))
}

/// Lookups run concurrently, so that the node can batch them.
const DOCUMENTS_AT_ONCE: usize = 64;

async fn documents(node: &NodeHandle, job: &Job) -> ServiceResult<Vec<Counted>> {
    let mut counted = Vec::with_capacity(job.documents.len());
    for some in job.documents.chunks(DOCUMENTS_AT_ONCE) {
        for document in try_join_all(some.iter().map(|id| node.document(*id).map(if_found))).await? {
            match document.filter(|document| !document.is_table()) {
                Some(text) => counted.push(Counted::of(&text)),
                None => return long_work::run_async(documents_and_rows(node, job)).await,
            }
        }
    }
    Ok(counted)
}

/// The same from the catalogue, which also has rows.
async fn documents_and_rows(node: &NodeHandle, job: &Job) -> ServiceResult<Vec<Counted>> {
    let catalogue = node.catalogue().await?;
    let list = &catalogue.tables.rows;
    let mut counted = Vec::new();
    let mut rows = Vec::new();
    for (at, id) in job.documents.iter().enumerate() {
        counted.push(catalogue.any_text(*id).as_ref().map(Counted::of).unwrap_or_default());
        rows.extend(list.find(*id).map(|slot| (slot, at)));
        if let Some(table) = catalogue.tables.position(*id).filter(|_| job.is_whole()) {
            let current =
                list.slots_of_table(table).filter(|slot| list.standings()[*slot] == Standing::Current);
            rows.extend(current.map(|slot| (slot as Slot, at)));
        }
    }

    if job.reports_lengths() {
        rows.sort_unstable();
        measure(node, &catalogue.tables, &rows, &mut counted).await?;
    }
    Ok(counted)
}

/// Measures rows, each for the entry of `counted` that it names. Their slots must ascend.
async fn measure(
    node: &NodeHandle,
    tables: &Tables,
    rows: &[(Slot, usize)],
    counted: &mut [Counted],
) -> ServiceResult<()> {
    for (_, at) in rows {
        counted[*at].words_by_space = Some(0);
        counted[*at].characters = Some(CharacterCounts::default());
    }

    let list = &tables.rows;
    for rows in rows.chunk_by(|one, next| list.group_of(one.0) == list.group_of(next.0)) {
        let blocks = tables.text_blocks(list.group_of(rows[0].0)).iter().map(|block| node.read_block(*block));
        let encoded = Bytes::from(if_found(try_join_all(blocks).await)?.unwrap_or_default().concat());
        let texts = Texts::decode(&encoded).ok();

        for (slot, at) in rows {
            let chunker = texts.as_ref().map(|texts| {
                let mut chunker = Chunker::new();
                chunker.push(&encoded.slice_ref(texts.row(list.row(*slot).1.position as usize)));
                while chunker.finish().is_some() {}
                chunker
            });
            let Counted { words_by_space, characters, .. } = &mut counted[*at];
            *words_by_space =
                [*words_by_space, chunker.as_ref().map(Chunker::words_by_space)].into_iter().sum();
            *characters = [*characters, chunker.as_ref().map(Chunker::characters)].into_iter().sum();
        }
    }
    Ok(())
}

//! Builds the report of a finished job.

use super::table::StoredTable;
use super::{ServiceResult, if_found};
use crate::driver::NodeHandle;
use crate::long_work;
use futures_util::future::{FutureExt as _, try_join_all};
use node::state_machine::{Document, Job, JobResult, WorkerShare};
use questions::row_groups::Slot;
use rows::Texts;
use words::{
    Chunker, CountReport, CountedWord, ReportDocument, ReportWord, ReportWorker, Summary, SummaryWord,
};

/// The report of a job and its result, with the `top` most frequent words. Words that the summary shows only in part
/// are looked up in the table, and so is a `top` that is longer than the summary's.
pub async fn report(
    node: &NodeHandle,
    job: &Job,
    result: &JobResult,
    top: u32,
) -> ServiceResult<CountReport> {
    let JobResult { summary, workers, micros, .. } = result;
    let table = StoredTable::new(node, result);
    let ids = job.documents.iter().map(ToString::to_string).collect();
    let documents = documents(node, job).await?;
    let Words { top, max, min } = words(&table, summary, top as usize).await?;
    let origins =
        documents.iter().map(|document| document.as_ref()?.origin.as_ref().filter(|_| job.reports_lengths()));
    let report = CountReport {
        job: Some(job.id),
        verify: job.options.verified(),
        max: max.as_ref().map(ReportWord::from),
        min: min.as_ref().map(ReportWord::from),
        seconds: *micros as f64 / 1e6,
        workers: workers.iter().map(worker).collect(),
        total_by_space: origins.clone().map(|origin| origin?.words_by_space).sum(),
        per_document: per_document(job, &documents, result),
        ..CountReport::new(job.options.mode, ids, summary, Some(&top)).of_ngrams(job.kind.sequence())
    };
    Ok(report.with_characters(origins.map(|origin| origin?.characters)))
}

/// Lookups run concurrently, so that the node can batch them.
const DOCUMENTS_AT_ONCE: usize = 64;

/// Returns the job's documents, with `None` for deleted ones.
async fn documents(node: &NodeHandle, job: &Job) -> ServiceResult<Vec<Option<Document>>> {
    let mut documents = Vec::with_capacity(job.documents.len());
    for some in job.documents.chunks(DOCUMENTS_AT_ONCE) {
        documents.extend(try_join_all(some.iter().map(|id| node.document(*id).map(if_found))).await?);
        if documents.iter().rev().take(some.len()).any(Option::is_none) {
            return long_work::run_async(documents_and_rows(node, job)).await;
        }
    }
    Ok(documents)
}

/// The same from the catalogue. The lengths of rows are not stored, so they are measured now.
async fn documents_and_rows(node: &NodeHandle, job: &Job) -> ServiceResult<Vec<Option<Document>>> {
    let catalogue = node.catalogue().await?;
    let tables = &catalogue.tables;
    let mut documents: Vec<Option<Document>> =
        job.documents.iter().map(|id| catalogue.any_text(*id)).collect();
    let rows = job.documents.iter().enumerate().filter(|_| job.reports_lengths());
    let mut rows: Vec<(Slot, usize)> =
        rows.filter_map(|(at, id)| Some((tables.rows.find(*id)?, at))).collect();
    rows.sort_unstable();

    let groups: Vec<_> =
        rows.chunk_by(|one, next| tables.rows.group_of(one.0) == tables.rows.group_of(next.0)).collect();
    for rows in groups {
        let Some(encoded) = if_found(tables.read_group(node, tables.rows.group_of(rows[0].0)).await)? else {
            continue;
        };
        let Ok(texts) = Texts::decode(&encoded) else { continue };
        for (slot, at) in rows {
            let mut chunker = Chunker::new();
            chunker.push(&encoded.slice_ref(texts.row(tables.rows.row(*slot).1.position as usize)));
            while chunker.finish().is_some() {}
            if let Some(row) = &mut documents[*at] {
                row.origin = row.origin.take().map(|origin| origin.counted_by(&chunker));
            }
        }
    }
    Ok(documents)
}

fn per_document(job: &Job, documents: &[Option<Document>], result: &JobResult) -> Vec<ReportDocument> {
    let names = documents.iter().map(|document| Some(document.as_ref()?.name.clone()));
    let documents = job.documents.iter().zip(names).zip(&result.documents);
    documents.map(|((id, name), totals)| ReportDocument::new(id.to_string(), name, *totals)).collect()
}

/// The words that a report names.
struct Words {
    top: Vec<CountedWord>,
    max: Option<CountedWord>,
    min: Option<CountedWord>,
}

async fn words(table: &StoredTable<'_>, summary: &Summary, top: usize) -> ServiceResult<Words> {
    let mut shown: Vec<&SummaryWord> = summary.max.iter().chain(&summary.min).collect();
    let has_top = summary.top.len() >= top || summary.top.len() as u64 >= summary.totals.unique;
    if has_top {
        shown.extend(summary.top.iter().take(top));
    }

    let mut whole = table.whole_words(&shown).await?.into_iter();
    let max = summary.max.as_ref().and_then(|_| whole.next());
    let min = summary.min.as_ref().and_then(|_| whole.next());
    let top = if has_top { whole.collect() } else { table.top(top).await? };
    Ok(Words { top, max, min })
}

fn worker(share: &WorkerShare) -> ReportWorker {
    ReportWorker {
        node: share.node,
        name: share.name.clone(),
        kind: share.kind.to_string(),
        bytes: share.bytes,
        tasks: u64::from(share.tasks),
    }
}

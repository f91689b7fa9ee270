//! Converts the node's texts, jobs and keys to their JSON types.

use crate::service::{StoredFile, StoredText};
use api::{
    AddedDocument, AddedFile, DeletedView, DocumentView, Figures, JobView, KeyChange, KeyEventView, KeyRow,
    MissingChunks, ProgressView, RefusedFile, RoundState, Stage, StateView, Ttl, ValueView, WhyDeleted,
    WorkerView,
};
use node::api::{IncompleteView, KeyView};
use node::state_machine::{Deletion, Document, Job, JobState, KeyEvent, KeyHappened};
use node::wire::peer::{self, JobProgress, WorkerProgress};
use stored::Catalogue;
use stored::tables::Imported;
use words::Totals;

pub use stored::views::document;

pub fn missing_chunks(text: &IncompleteView) -> MissingChunks {
    MissingChunks { missing: text.missing, lost: text.lost, members: text.members.clone() }
}

/// A file that was stored as one text, without notes.
pub fn added_text(text: &Document) -> AddedFile {
    let first = AddedDocument { document: document(text), notes: Vec::new(), unchanged: false };
    AddedFile { first, documents: Vec::new(), refused: Vec::new(), versions: None, trashed: 0 }
}

/// `None` if no text was stored. The catalogue has the file's tables.
pub fn added_file(file: &StoredFile, catalogue: &Catalogue) -> Option<AddedFile> {
    let added = |StoredText { document: text, notes, fields, is_unchanged, .. }: &StoredText| AddedDocument {
        document: DocumentView { fields: fields.clone(), ..document(text) },
        notes: notes.clone(),
        unchanged: *is_unchanged,
    };
    let mut documents: Vec<AddedDocument> = file.texts.iter().map(added).collect();
    for (position, table) in file.tables.iter().rev() {
        documents.splice(position..position, added_table(table, catalogue));
    }
    let (first, refused) = (documents.first()?.clone(), refused_files(file));
    if documents.len() == 1 && refused.is_empty() {
        documents.clear();
    }
    Some(AddedFile { first, documents, refused, versions: file.versions.clone(), trashed: file.trashed })
}

fn added_table(table: &Imported, catalogue: &Catalogue) -> Option<AddedDocument> {
    let document = catalogue.view_in_tables(table.table)?;
    Some(AddedDocument { document, notes: table.notes.clone(), unchanged: table.is_unchanged })
}

pub fn refused_files(archive: &StoredFile) -> Vec<RefusedFile> {
    let files = archive.refused.iter();
    files
        .map(|(name, why)| RefusedFile {
            name: name.clone(),
            message: why.to_string(),
            hint: why.hint.clone(),
        })
        .collect()
}

pub fn round_state(state: catalogue::RoundState) -> RoundState {
    match state {
        catalogue::RoundState::Open => RoundState::Open,
        catalogue::RoundState::Closed => RoundState::Closed,
        catalogue::RoundState::Revealed => RoundState::Revealed,
    }
}

pub fn job(job: &Job) -> JobView {
    let figures = |&Totals { bytes, total, unique, .. }: &Totals, micros: u64| {
        Some(Figures { bytes, total, unique, seconds: micros as f64 / 1e6 })
    };
    let (state, reason, figures, deleted) = match &job.state {
        JobState::Running => (StateView::Running, None, None, None),
        JobState::Cancelled { .. } => (StateView::Cancelled, None, None, None),
        JobState::Failed { reason, .. } => (StateView::Failed, Some(reason.clone()), None, None),
        JobState::Done(result) => {
            (StateView::Done, None, figures(&result.summary.totals, result.micros), None)
        }
        // The API shows a deleted result as `done`, with `deleted`.
        JobState::Deleted(result) => {
            let why = match result.why {
                Deletion::WithText(_) => WhyDeleted::TextDeleted,
                Deletion::ForSpace => WhyDeleted::SpaceNeeded,
            };
            (
                StateView::Done,
                None,
                figures(&result.totals, result.micros),
                Some(DeletedView { at: result.at, why }),
            )
        }
    };
    JobView {
        id: job.id,
        state,
        mode: job.options.mode,
        sequence: job.kind.sequence(),
        documents: job.documents.clone(),
        submitted_at: job.submitted_at,
        submitted_by: job.by.as_ref().map(|by| by.name.clone()),
        verify: job.options.verified(),
        reason,
        figures,
        deleted,
        waiting_for: Vec::new(),
        result: None,
        slow: job.is_slow(),
    }
}

pub fn progress(progress: &JobProgress) -> ProgressView {
    let worker =
        |&WorkerProgress { node, running, tasks_done, bytes_done, bytes_per_second }: &WorkerProgress| {
            WorkerView { node, running, tasks_done, bytes_done, bytes_per_second }
        };
    ProgressView {
        job: progress.job,
        stage: match progress.stage {
            peer::Stage::Waiting => Stage::Waiting,
            peer::Stage::Counting => Stage::Counting,
            peer::Stage::Reducing => Stage::Reducing,
            peer::Stage::Committing => Stage::Committing,
        },
        tasks: progress.tasks,
        tasks_done: progress.tasks_done,
        bytes: progress.bytes,
        bytes_done: progress.bytes_done,
        bytes_per_second: progress.bytes_per_second,
        seconds_left: progress.seconds_left,
        reassigned: progress.reassigned,
        lacking: progress.lacking,
        workers: progress.workers.iter().map(worker).collect(),
    }
}

pub fn key_row(KeyView { key, version, bytes, ttl, value, flags: _, by: changed_by }: KeyView) -> KeyRow {
    let value = value.as_deref().map(ValueView::of);
    KeyRow { key, version, bytes, ttl: ttl.map(|ttl| Ttl(ttl).seconds()), changed_by, value }
}

pub fn key_change(KeyEvent { key, version, happened, by }: KeyEvent, with_value: bool) -> KeyChange {
    let (event, value) = match &happened {
        KeyHappened::Put { value, .. } => ("put", with_value.then(|| ValueView::of(value))),
        KeyHappened::Deleted => ("delete", None),
        KeyHappened::Expired => ("expire", None),
    };
    KeyChange { event, data: KeyEventView { key, version, by: by.map(|by| by.name.clone()), value } }
}

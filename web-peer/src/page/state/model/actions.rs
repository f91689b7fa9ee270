//! All that can change the page's state, and what each action does.

use super::{
    Arrival, Deletion, EncodingQuestion, End, Model, PendingTable, Problem, TableProgress, Upload,
    VersionQuestion,
};
use crate::client::Notice;
use crate::page::state::fields::AllFields;
use crate::page::state::lists::Changed;
use crate::page::state::loading::Panel;
use crate::page::state::question::Question;
use api::{OtherVersions, TableSummary};
use base::ids::{DocumentId, JobId};
use bridge::UploadProgress;
use node::identities::Identities;
use node::state_machine::{Document, Job};
use std::rc::Rc;
use yew::Reducible;

pub enum Action {
    Notice(Notice),
    KeptAs(String),
    Show(u32, Panel),
    /// Several actions, with one copy of the model and one render.
    Batch(Vec<Action>),
    /// This browser's data was deleted, so the page is cleared too.
    Erased,
    /// The lists below are requested.
    Loading,
    Loaded {
        documents: Vec<Document>,
        jobs: Vec<Job>,
        fields: AllFields,
        identities: Identities,
    },
    UploadStarted(Upload),
    /// With the upload's key.
    UploadProgress(u32, UploadProgress),
    UploadEnded(u32),
    WaitingForBuild(bool),
    /// This tab has revoked a link.
    LinkRevoked,
    Problem(Problem),
    /// The problem with this key was dismissed.
    ProblemRead(u32),
    Asked(EncodingQuestion),
    Doubted(VersionQuestion),
    TableFound(PendingTable),
    /// The prompt or table with this key was answered or dismissed.
    Answered(u32),
    /// Some texts of this arrival were read again, which the other prompts about it need to know.
    ReadAgain(Arrival),
    Noted(DocumentId, Vec<String>),
    /// The user added this many files.
    FilesAdded(usize),
    /// This many of them have been stored, or given up.
    FilesDone(usize),
    Importing(Option<TableProgress>),
    Summarised(Rc<TableSummary>),
    /// No text has been added or deleted for a moment.
    Settled,
    Open(Option<Question>),
    /// Replaces the question that was `shown`, unless the user has asked another since.
    Refine {
        shown: Option<Question>,
        question: Question,
    },
    Select(Option<JobId>),
    Pasting(bool),
    Arrived(Vec<DocumentId>),
    Replaced(OtherVersions),
    Deleting(DocumentId, Deletion),
    /// The deletion was undone or rejected.
    Kept(DocumentId),
}

impl Model {
    fn refine(&mut self, shown: Option<&Question>, question: Question) {
        if self.asked.as_ref() == shown {
            self.asked = Some(question);
        }
    }
}

impl Reducible for Model {
    type Action = Action;

    fn reduce(self: Rc<Self>, action: Action) -> Rc<Self> {
        let mut model = Rc::unwrap_or_clone(self);
        match action {
            Action::Notice(notice) => model.notice(notice),
            Action::Show(key, panel) => model.dialog = Some((key, panel)),
            Action::KeptAs(name) => model.kept_as = Some(name),
            Action::Batch(actions) => return actions.into_iter().fold(Rc::new(model), Model::reduce),
            Action::Erased => model = Model { end: Some(End::Erased), ..Model::default() },
            Action::Loading => model.changed = Some(Changed::default()),
            Action::Loaded { documents, jobs, fields, identities } => {
                model.load(documents, jobs, fields, identities)
            }
            Action::UploadStarted(upload) => model.uploads.push(upload),
            Action::UploadProgress(key, progress) => {
                if let Some(upload) = model.uploads.iter_mut().find(|upload| upload.key == key) {
                    upload.progress = Some(progress);
                }
            }
            Action::UploadEnded(key) => model.uploads.retain(|upload| upload.key != key),
            Action::LinkRevoked => model.revocations += 1,
            Action::Problem(problem) => model.problems.push(problem),
            Action::ProblemRead(key) => model.problems.retain(|problem| problem.key != key),
            Action::Asked(question) => model.questions.push(question),
            Action::Doubted(question) => model.doubts.push(question),
            Action::TableFound(table) => model.tables.push(table),
            Action::Answered(key) => {
                model.questions.retain(|question| question.key != key);
                model.doubts.retain(|question| question.key != key);
                model.tables.retain(|table| table.key != key);
            }
            Action::ReadAgain(arrival) => {
                for question in
                    model.questions.iter_mut().filter(|question| question.arrival.key == arrival.key)
                {
                    question.arrival = arrival.clone();
                }
            }
            Action::Noted(document, notes) => {
                model.notes.insert(document, notes);
            }
            Action::WaitingForBuild(true) => model.waiting_for_build += 1,
            Action::WaitingForBuild(false) => {
                model.waiting_for_build = model.waiting_for_build.saturating_sub(1)
            }
            Action::FilesAdded(files) => model.files_added += files,
            Action::FilesDone(files) => {
                model.files_done += files;
                if model.files_done >= model.files_added {
                    (model.files_done, model.files_added) = (0, 0);
                }
            }
            Action::Importing(table) => model.importing = table,
            Action::Summarised(summary) => model.set_summary(summary),
            Action::Settled => model.is_changing = false,
            Action::Open(question) => {
                model.repeats += u32::from(question == model.asked || question.is_none());
                model.asked = question;
            }
            Action::Refine { shown, question } => model.refine(shown.as_ref(), question),
            Action::Select(job) => model.selected = job,
            Action::Pasting(is_open) => model.is_pasting = is_open,
            Action::Arrived(texts) => model.arrived = texts,
            Action::Replaced(versions) => model.versions = versions,
            Action::Deleting(document, deletion) => {
                model.deletions.insert(document, deletion);
            }
            Action::Kept(document) => {
                model.deletions.remove(&document);
            }
        }
        Rc::new(model)
    }
}

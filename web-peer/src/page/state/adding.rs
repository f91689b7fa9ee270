//! Hands files to the code that reads and uploads them, which is loaded on demand with [`Part::Files`].

use super::controller::{Controller, counting};
use super::loading::{Part, Render, load};
use super::model::{Action, Arrival, EncodingQuestion};
use crate::page::browser::address;
use crate::page::browser::reading::{InputFile, Replaces};
use base::ids::{DocumentId, JobId};
use base::limits;
use futures_util::future::LocalBoxFuture;
use gloo_timers::future::TimeoutFuture;
use node::api::{ErrorCode, Reply};
use node::state_machine::TextFields;
use words::Mode;

/// Retry for five minutes, as uploads do, to outlast a restart of the relay.
const ATTEMPTS_MAX: u32 = 600;
const ATTEMPT_INTERVAL_MS: u32 = 500;

/// Stores and counts files. The result says whether all were accepted.
pub type AddFiles = fn(Controller, Files, Mode) -> LocalBoxFuture<'static, bool>;

pub enum Files {
    /// From a folder or a dialog, so some of them may be clutter.
    Chosen(Vec<InputFile>),
    /// Made by the page. The second list has the fields of their texts, if there are any.
    Made(Vec<InputFile>, Vec<TextFields>),
    /// Some files of an earlier arrival, in another encoding.
    Again(Vec<InputFile>, Arrival),
}

impl Controller {
    /// Stores the texts of files, and counts them together.
    pub fn count(&self, files: Vec<InputFile>, mode: Mode) {
        self.spawn(async move |controller| _ = controller.add(Files::Chosen(files), mode).await);
    }

    /// Reads the doubtful texts of a question again, in `encoding`. They keep what was typed for them.
    pub fn read_as(&self, question: EncodingQuestion, encoding: &str) {
        self.dispatch(Action::Answered(question.key));
        let again = |(file, texts)| InputFile {
            encoding: Some(encoding.to_owned()),
            replaces: Some(Replaces::Misread(texts)),
            ..file
        };
        let files = Files::Again(question.files.into_iter().map(again).collect(), question.arrival);
        self.spawn(async move |controller| _ = controller.add(files, question.mode).await);
    }

    /// Like [`Controller::count`], and returns whether all files were accepted.
    pub async fn add(&self, files: Files, mode: Mode) -> bool {
        let (Files::Chosen(list) | Files::Made(list, _) | Files::Again(list, _)) = &files;
        if list.is_empty() {
            return false;
        }
        if address::only_watches() {
            self.report("No files were added, because this link is view-only.".to_owned());
            return false;
        }

        for attempt in 1..=ATTEMPTS_MAX {
            if let Some(Render(_, Some(add))) = load(Part::Files).await {
                return add(self.clone(), files, mode).await;
            }
            if attempt == 1 {
                self.report(
                    "Your files will be added once the relay can be reached. Keep this page open.".to_owned(),
                );
            }
            TimeoutFuture::new(ATTEMPT_INTERVAL_MS).await;
        }
        self.report(
            "No files were added, because the relay cannot be reached. Reload the page, and try again."
                .to_owned(),
        );
        false
    }

    pub async fn submit(&self, documents: Vec<DocumentId>, mode: Mode) -> Option<JobId> {
        if documents.len() > limits::JOB_DOCUMENTS_MAX {
            let hint = format!("count {} at a time, at most", limits::JOB_DOCUMENTS_MAX);
            self.report(api::one_line(&format!("These are {} texts", documents.len()), &hint));
            return None;
        }
        let is_temporary = |code| matches!(code, ErrorCode::NotReady | ErrorCode::NoQuorum | ErrorCode::Busy);
        let mut attempt = 1;
        loop {
            match self.ask(counting(None, documents.clone(), mode)).await? {
                Ok(Reply::Job(job)) => {
                    self.select(job.id);
                    return Some(job.id);
                }
                Err(error) if is_temporary(error.code) && attempt < ATTEMPTS_MAX => {
                    attempt += 1;
                    TimeoutFuture::new(ATTEMPT_INTERVAL_MS).await;
                }
                Err(error) => {
                    self.complain(&error);
                    return None;
                }
                Ok(_) => return None,
            }
        }
    }
}

//! Counts the user's files: extracts their texts, uploads them, and submits one job for all.

use super::controller::{Controller, counting};
use super::loading;
use super::model::{Action, EncodingQuestion, PendingTable, Problem, Upload};
use crate::client::Client;
use crate::page::browser::reading::{Found, InputFile, ReadText, Reading, SMALL_FILE_BYTES, as_plain_text};
use crate::page::browser::{address, person};
use base::ids::{DocumentId, JobId};
use base::limits;
use bridge::files::RefusedFile;
use bridge::{UploadOptions, UploadProgress};
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use gloo_timers::future::TimeoutFuture;
use node::api::{ErrorCode, Reply, Request, RequestError};
use node::authorship::{AUTHOR, author_in};
use node::state_machine::{JobKind, Retention, TextFields};
use std::cell::Cell;
use std::collections::BTreeMap;
use words::Mode;

const UPLOADS_AT_ONCE: usize = 4;

/// Small uploads mostly wait for round trips and syncs, which concurrent uploads share.
pub(super) const SMALL_UPLOADS_AT_ONCE: usize = limits::UPLOADS_MAX / 2;

/// Retry for five minutes, as uploads do, to outlast a restart of the relay.
const ATTEMPTS_MAX: u32 = 600;
const ATTEMPT_INTERVAL_MS: u32 = 500;

/// The maximum number of files named in a message.
const NAMED_MAX: usize = 20;

pub(super) enum Taken {
    Stored { document: DocumentId, file: usize, fields: TextFields, guess: Option<(String, Vec<String>)> },
    Refused { why: RefusedFile, file: usize },
    Table { preview: String, file: usize },
}

/// A table has other people's texts, and a name with a year, such as `Birch 1901.txt`, suggests its own author.
fn may_be_own(file: &InputFile) -> bool {
    let has_year = file.name.as_bytes().split(|byte| !byte.is_ascii_digit()).any(|digits| digits.len() == 4);
    file.choice.is_none() && (file.title.is_some() || !has_year)
}

impl Controller {
    /// Stores the texts of files, and counts them together.
    pub fn count(&self, mut files: Vec<InputFile>, mode: Mode) {
        for note in texts::remove_clutter(&mut files, |file| &file.name, &mut |_| None) {
            self.report(note + ".");
        }
        self.spawn(async move |controller| _ = controller.count_with_fields(files, Vec::new(), mode).await);
    }

    /// Like [`Controller::count`], and gives the texts of each file its `fields`. Returns whether all were accepted.
    pub async fn count_with_fields(
        &self,
        files: Vec<InputFile>,
        fields: Vec<TextFields>,
        mode: Mode,
    ) -> bool {
        if address::only_watches() && !files.is_empty() {
            self.report("No files were added, because this link is view-only.".to_owned());
        }
        let Some(client) = self.client().filter(|_| !files.is_empty()) else { return false };
        address::ask_to_keep_storage();
        self.open(None);
        self.dispatch(Action::Arrived(Vec::new()));
        self.dispatch(Action::FilesAdded(files.len()));
        let done = Cell::new(0);
        let taken = self.take(&client, &files, &done).await;
        self.dispatch(Action::FilesDone(files.len() - done.get()));
        let Ok(mut taken) = taken.inspect_err(|error| self.complain(error)) else { return false };
        let are_accepted = !taken.iter().any(|text| matches!(text, Taken::Refused { .. }));
        // Someone who adds many texts at once has usually collected them.
        if let ([file], [Taken::Stored { fields, .. }], Some(name)) =
            (&files[..], &mut taken[..], person::name())
            && may_be_own(file)
            && author_in(fields).is_none()
        {
            fields.insert(AUTHOR.to_owned(), name);
        }
        let described = taken.iter().filter_map(|text| match text {
            Taken::Stored { document, file, fields: own, .. } => {
                Some((*document, fields.get(*file).unwrap_or(own).clone()))
            }
            Taken::Refused { .. } | Taken::Table { .. } => None,
        });
        let described: Vec<_> = described.filter(|(_, fields)| !fields.is_empty()).collect();
        self.dispatch(Action::Described(described.iter().map(|(text, _)| *text).collect()));
        self.set_fields(described).await;
        self.count_taken(files, taken, mode).await;
        are_accepted
    }

    /// Shows or hides the notice that the worker for files is still being built.
    pub fn build_notice(&self) -> impl Fn(bool) {
        |is_waiting| self.dispatch(Action::WaitingForBuild(is_waiting))
    }

    /// Reads the files again, the uncertain ones in `encoding`. Discards the earlier texts and job.
    pub fn read_as(&self, question: EncodingQuestion, encoding: &str) {
        let EncodingQuestion { mut files, unsure, documents, job, mode, .. } = question;
        self.dispatch(Action::ReadAgain(files.clone()));
        unsure.into_iter().for_each(|at| files[at].encoding = Some(encoding.to_owned()));
        self.spawn(async move |controller| {
            // The job may have finished, and the texts may be deleted already.
            if let Some(job) = job {
                let _ = controller.ask(Request::CancelJob { job }).await;
            }
            for document in documents {
                let _ = controller.ask(Request::DeleteDocument { document }).await;
            }
            controller.count(files, mode);
        });
    }

    /// Reads and uploads all texts, in the order of their files. `done` counts the files that are reported as done.
    async fn take(
        &self,
        client: &Client,
        files: &[InputFile],
        done: &Cell<usize>,
    ) -> Result<Vec<Taken>, RequestError> {
        let is_small =
            |file: &InputFile| file.blob.as_ref().is_ok_and(|blob| blob.size() <= SMALL_FILE_BYTES);
        let at_once = if files.iter().all(is_small) { SMALL_UPLOADS_AT_ONCE } else { UPLOADS_AT_ONCE };
        let is_plain = loading::is_plain().await;
        let plain = stream::iter(files).map(|file| as_plain_text(file, is_plain)).buffered(at_once);
        let read =
            stream::unfold((Reading::default(), plain, 0), |(mut reading, mut plain, at)| async move {
                let file = files.get(at)?;
                let key = self.next_key();
                self.dispatch(Action::UploadStarted(Upload { key, name: file.name.clone(), progress: None }));
                let texts = reading.read(file, plain.next().await?, &self.build_notice()).await;
                self.dispatch(Action::UploadEnded(key));
                let texts = texts.into_iter().map(move |text| (at, text));
                Some((stream::iter(texts), (reading, plain, at + 1)))
            });
        let stored = read.flatten().map(|(file, text)| async move {
            match text {
                Found::Text(mut text) => {
                    if let InputFile { title: Some(title), choice: None, .. } = &files[file] {
                        text.0.name.clone_from(title);
                    }
                    self.store(client, file, text).await
                }
                Found::Refused(why) => Ok(Taken::Refused { why, file }),
                Found::Table(preview) => Ok(Taken::Table { preview, file }),
            }
        });
        // Results arrive in order, so all earlier files are done.
        let advance = |(Taken::Stored { file, .. }
                       | Taken::Refused { file, .. }
                       | Taken::Table { file, .. }): &Taken| {
            self.dispatch(Action::FilesDone(file - done.replace(*file)));
        };
        stored.buffered(at_once).inspect_ok(advance).try_collect().await
    }

    /// Uploads a text, and shows its progress.
    async fn store(&self, client: &Client, file: usize, text: ReadText) -> Result<Taken, RequestError> {
        let key = self.next_key();
        let progress = Some(UploadProgress { bytes: text.1.size(), bytes_stored: 0 });
        self.dispatch(Action::UploadStarted(Upload { key, name: text.0.name.clone(), progress }));

        let controller = self.clone();
        let on_progress = move |to| controller.dispatch(Action::UploadProgress(key, to));
        let taken = self.upload(client, file, text, Box::new(on_progress)).await;
        self.dispatch(Action::UploadEnded(key));
        taken
    }

    pub(super) async fn upload(
        &self,
        client: &Client,
        file: usize,
        (text, content): ReadText,
        on_progress: Box<dyn Fn(UploadProgress)>,
    ) -> Result<Taken, RequestError> {
        let origin = text.origin;
        let guess = origin.encoding.clone().filter(|_| origin.is_guess).map(|name| (name, text.foreign));
        let options = UploadOptions { name: text.name, retention: Retention::Keep, origin: Some(origin) };
        let document = client.upload(content, options, on_progress).await?;
        if !text.notes.is_empty() {
            self.dispatch(Action::Noted(document, text.notes));
        }
        Ok(Taken::Stored { document, file, fields: text.fields, guess })
    }

    pub(super) async fn count_taken(&self, files: Vec<InputFile>, taken: Vec<Taken>, mode: Mode) {
        let mut documents = Vec::new();
        let mut refused = Vec::new();
        // Ask once per guessed encoding.
        let mut questions: BTreeMap<Option<String>, (Vec<usize>, Vec<String>)> = BTreeMap::new();
        for text in taken {
            let (file, encoding, words) = match text {
                Taken::Stored { document, file, guess, .. } => {
                    documents.push(document);
                    let Some((encoding, foreign)) = guess else { continue };
                    (file, Some(encoding), foreign)
                }
                Taken::Refused { why, file } if why.wants_encoding => (file, None, vec![why.name]),
                Taken::Table { preview, file } => {
                    let file = files[file].clone();
                    let preview = preview.into();
                    self.dispatch(Action::TableFound(PendingTable { key: self.next_key(), file, preview }));
                    continue;
                }
                Taken::Refused { why, .. } => {
                    refused.push(why);
                    continue;
                }
            };
            let (unsure, shown) = questions.entry(encoding).or_default();
            if unsure.last() != Some(&file) {
                unsure.push(file);
            }
            shown.extend(words);
        }
        self.name_refused(&refused);
        self.dispatch(Action::Arrived(documents.clone()));
        let job = if documents.is_empty() { None } else { self.submit(documents.clone(), mode).await };
        for (encoding, (unsure, mut shown)) in questions {
            shown.truncate(NAMED_MAX);
            let key = self.next_key();
            let files = files.clone();
            let documents = documents.clone();
            let question = EncodingQuestion { key, files, unsure, encoding, shown, documents, job, mode };
            self.dispatch(Action::Asked(question));
        }
    }

    fn name_refused(&self, refused: &[RefusedFile]) {
        let mut details: Vec<String> = (refused.iter().take(NAMED_MAX))
            .map(|file| format!("{}: {}; {}", file.name, file.message, file.hint))
            .collect();
        if refused.len() > NAMED_MAX {
            details.push(format!("and {} more", refused.len() - NAMED_MAX));
        }
        let message = match refused.len() {
            0 => return,
            1 => "A file is not counted:".to_owned(),
            files => format!("{files} files are not counted:"),
        };
        self.dispatch(Action::Problem(Problem { key: self.next_key(), message, details }));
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
            match self.ask(counting(None, documents.clone(), mode, JobKind::Words)).await? {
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

//! Imports a table in groups of rows. One worker reads the file, another stores the groups, and the page only passes them on.
//!
//! Nothing of a table counts before its last step, so an import that is cancelled or interrupted leaves nothing behind.

use super::controller::Controller;
use super::doubts::{KEEP_BOTH, UNANSWERED};
use super::model::{Action, TableProgress};
use super::own_answers::ANSWERS_SCRIPT;
use super::upload::{StoredText, Taken};
use crate::client::Client;
use crate::page::browser::address;
use crate::page::browser::address::permission;
use crate::page::browser::lifecycle::Listener;
use crate::page::browser::reading::{Files, Found, InputFile, Plain, ReadText, Reading};
use base::ids::DocumentId;
use base::limits;
use bridge::Attachment;
use bridge::answers::{FromAnswers, ToAnswers};
use bridge::failure::{request_error, text_of};
use bridge::files::{Choice, FromFiles, ToFiles};
use bridge::import::{Done, Group, Step, TableFile};
use catalogue::identity::Intent;
use futures_channel::oneshot;
use futures_util::future::{Either, select};
use gloo_timers::future::TimeoutFuture;
use node::api::{ErrorCode, RequestError};
use rows::labels::Label;
use std::cell::RefCell;
use std::pin::pin;
use web_sys::{MessageChannel, Url};
use words::Mode;
use yew::platform::spawn_local;

/// If the node has not dropped an abandoned upload by then, it does so when that has been idle for long enough.
const ABANDONING_MS: u32 = 20_000;

/// Between two reports of progress, and before the first estimate.
const REPORT_INTERVAL_MS: f64 = 200.0;
const ESTIMATED_AFTER_MS: f64 = 700.0;

/// The most sample words of a guessed encoding.
const FOREIGN_WORDS_MAX: usize = 6;

thread_local! {
    /// Dropping one cancels its import.
    static RUNNING: RefCell<Vec<oneshot::Sender<()>>> = const { RefCell::new(Vec::new()) };
}

pub fn cancel() {
    RUNNING.take();
}

pub fn rows_max() -> usize {
    if crate::site::is_site() { limits::SITE_TABLE_ROWS_MAX } else { limits::TABLE_ROWS_MAX }
}

/// Why an import has ended early.
pub(super) enum Ended {
    Cancelled,
    Failed(RequestError),
}

impl From<RequestError> for Ended {
    fn from(error: RequestError) -> Ended {
        Ended::Failed(error)
    }
}

fn stopped() -> Ended {
    let hint =
        "the table may be too large for this browser. Split the file, or reload the page and try again";
    request_error(ErrorCode::Internal, "the import has stopped", hint).into()
}

fn not_loaded(why: String) -> Ended {
    let message = format!("the code that imports tables could not be loaded ({why})");
    request_error(ErrorCode::NotFound, &message, "check the connection, and add the file again").into()
}

/// The import of the files that were chosen together.
struct GroupImport {
    controller: Controller,
    /// It is taken when the import is dropped.
    storing: Option<Files>,
    cancelled: oneshot::Receiver<()>,
    /// The labels of the stored tables. Two that arrive together with one name are no versions of each other.
    labels: Vec<Label>,
    /// The user's answer holds for all further files.
    intent: Intent,
    progress: TableProgress,
    started_at: Option<f64>,
    reported_at: f64,
}

/// What a file has besides its tables.
struct Rest {
    stored: Vec<Taken>,
    found: Vec<Found>,
}

impl Controller {
    /// Like [`Controller::count`], for files whose rows are texts. `expected` is the number of those, as far as it is known.
    pub fn import(&self, files: Vec<InputFile>, expected: usize, mode: Mode) {
        let Some(client) = self.client() else { return };
        address::ask_to_keep_storage();
        self.open(None);
        self.dispatch(Action::Arrived(Vec::new()));

        self.spawn(async move |controller| {
            let ask_first = |event: web_sys::Event| event.prevent_default();
            let _leaving =
                web_sys::window().map(|window| Listener::new(window.into(), "beforeunload", ask_first));
            controller.finish_deletions().await;

            let mut taken = Vec::new();
            let outcome = controller.import_files(&client, &files, expected, &mut taken).await;
            controller.dispatch(Action::Importing(None));
            match outcome {
                Ok(()) | Err(Ended::Cancelled) => controller.count_taken(files, taken, None, mode).await,
                Err(Ended::Failed(error)) => controller.complain(&error),
            }
        });
    }

    async fn import_files(
        &self,
        client: &Client,
        files: &[InputFile],
        expected: usize,
        taken: &mut Vec<Taken>,
    ) -> Result<(), Ended> {
        let Some(first) = files.first() else { return Ok(()) };
        self.dispatch(Action::Importing(Some(TableProgress {
            name: first.name.clone(),
            ..TableProgress::default()
        })));

        let mut import = GroupImport::start(self, client, expected).await?;
        for at in 0..files.len() {
            let Rest { mut stored, found } = import.file(files, at).await?;
            taken.append(&mut stored);
            self.take_rest(client, (files, at), found, taken).await?;
        }
        Ok(())
    }

    /// Imports the tables of some `files` whose other texts have been `taken`: those of a room's download, and those that are read again.
    pub(super) async fn import_rows_of(
        &self,
        client: &Client,
        files: &[InputFile],
        taken: &mut Vec<Taken>,
    ) -> Result<(), Ended> {
        let mut with_rows = Vec::new();
        for text in taken.iter() {
            if let Taken::HasRows { file } = text
                && !with_rows.contains(file)
            {
                with_rows.push(*file);
            }
        }

        for file in with_rows {
            let rest = GroupImport::start(self, client, 0).await?.file(files, file).await;
            self.dispatch(Action::Importing(None));
            let rest = rest?;
            taken.extend(rest.stored);

            // A download's refusals are known already.
            for found in rest.found.into_iter().filter(|_| files[file].choice.is_some()) {
                if let Found::Refused(why) = found {
                    taken.push(Taken::Refused { why, file });
                }
            }
        }
        Ok(())
    }
}

impl GroupImport {
    /// `expected` is the number of rows in all files, as far as it is known.
    async fn start(controller: &Controller, client: &Client, expected: usize) -> Result<GroupImport, Ended> {
        let (running, cancelled) = oneshot::channel();
        RUNNING.with_borrow_mut(|all| {
            all.retain(|other| !other.is_canceled());
            all.push(running);
        });

        let storing = start_worker(controller, client).await.map_err(not_loaded)?;
        Ok(GroupImport {
            controller: controller.clone(),
            storing: Some(storing),
            cancelled,
            labels: Vec::new(),
            intent: UNANSWERED,
            progress: TableProgress { expected, ..TableProgress::default() },
            started_at: None,
            reported_at: 0.0,
        })
    }

    /// Imports one of the `files`, and asks if its tables may be versions.
    async fn file(&mut self, files: &[InputFile], at: usize) -> Result<Rest, Ended> {
        let labels = self.labels.clone();
        let rows = self.progress.rows;
        loop {
            let rest = self.read(at, &files[at]).await?;
            let doubts = rest.stored.iter().filter_map(|taken| match taken {
                Taken::InDoubt { doubt, .. } => Some(doubt),
                _ => None,
            });
            let doubts: Vec<_> = doubts.collect();
            if doubts.is_empty() {
                return Ok(rest);
            }

            // Rows that the stored table has were not uploaded, so the file is read again.
            self.controller.dispatch(Action::Importing(None));
            self.intent =
                self.controller.resolve(&doubts, files.len() - at - 1).await.ok_or(Ended::Cancelled)?;
            self.labels.clone_from(&labels);
            self.progress.rows = rows;
            self.started_at = None;
        }
    }

    async fn read(&mut self, at: usize, file: &InputFile) -> Result<Rest, Ended> {
        let choice = file.choice.as_deref().and_then(|choice| serde_json::from_str::<Choice>(choice).ok());
        let Choice { sheet, column, .. } = choice.unwrap_or_default();
        let label_of = |name: &str| Some(Label::new(name, sheet.as_deref(), column.as_ref()?));
        let blob = match &file.blob {
            Ok(blob) => blob,
            Err(why) => {
                let notice = self.controller.build_notice();
                let found = Reading::default().read(file, Plain::Unreadable(why.clone()), &notice).await;
                return Ok(Rest { stored: Vec::new(), found });
            }
        };

        self.progress.name.clone_from(&file.name);
        self.report(true);
        let mut reading = Files::start(&self.controller.build_notice()).await.map_err(not_loaded)?;
        let InputFile { name, encoding, choice, .. } = file.clone();
        reading.ask(&ToFiles::ReadGroups { name, encoding, choice }, blob);

        let mut rest = Rest { stored: Vec::new(), found: Vec::new() };
        let mut open: Option<Vec<String>> = None;
        loop {
            match unless_cancelled(&mut self.cancelled, reading.hear()).await?.ok_or_else(stopped)? {
                (FromFiles::Rows(group), _) if !file.wants(&group.name, group.namesakes) => {}
                (FromFiles::Rows(group), content) => {
                    if open.is_none() {
                        let known = group.downloaded.as_ref().map(|table| table.label.clone());
                        let label = known.or_else(|| label_of(&group.name)).ok_or_else(stopped)?;
                        self.begin(&group, label, file.predecessor(&group.name, group.namesakes)).await?;
                        open = Some(foreign_words(&group, &content).await);
                    }
                    self.add(group, content).await?;
                }
                (FromFiles::Text(mut text), content) => match open.take() {
                    Some(foreign) => {
                        text.foreign = foreign;
                        rest.stored.push(self.finish(at, (text, content)).await?);
                    }
                    None => rest.found.push(Found::Text((text, content))),
                },
                (FromFiles::Refused(why), _) => {
                    open = None;
                    self.step(Step::Abandon, Attachment::None).await?;
                    rest.found.push(Found::Refused(why));
                }
                (FromFiles::BatchEnd { url }, _) => Url::revoke_object_url(&url).map_err(|_| stopped())?,
                (FromFiles::Done, _) => return Ok(rest),
                _ => return Err(stopped()),
            }
        }
    }

    async fn begin(
        &mut self,
        first: &Group,
        label: Label,
        predecessor: Option<DocumentId>,
    ) -> Result<(), Ended> {
        let intent = if self.labels.contains(&label) { KEEP_BOTH } else { self.intent };
        self.labels.push(label.clone());
        self.started_at.get_or_insert_with(js_sys::Date::now);
        let file = TableFile {
            name: first.name.clone(),
            text_columns: first.text_columns.clone(),
            intent: predecessor.map_or(intent, Intent::ReplaceThis),
            label,
            is_manager: address::is_for_manager(),
            rows_max: rows_max(),
            downloaded: first.downloaded.clone(),
        };
        self.step(Step::Begin(file), Attachment::None).await.map(drop)
    }

    async fn add(&mut self, group: Group, content: Attachment) -> Result<(), Ended> {
        let rows = group.rows;
        self.step(Step::Add(group), content).await?;

        let is_first = self.progress.rows == 0;
        self.progress.rows += rows;
        if is_first || js_sys::Date::now() - self.reported_at >= REPORT_INTERVAL_MS {
            self.report(true);
        }
        Ok(())
    }

    /// The commit cannot be cancelled: it may have happened already.
    async fn finish(&mut self, file: usize, (mut text, _): ReadText) -> Result<Taken, Ended> {
        self.report(false);
        let origin = text.read.origin;
        let guess =
            origin.encoding.clone().filter(|_| text.is_encoding_doubtful).map(|name| (name, text.foreign));
        let storing = self.storing.as_mut().ok_or_else(stopped)?;
        let (table, notes) = match ask(storing, Step::Finish(origin), Attachment::None).await? {
            Done::Stored { table, notes } => (table, notes),
            Done::InDoubt(doubt) => return Ok(Taken::InDoubt { doubt, file }),
            _ => return Err(stopped()),
        };

        text.read.notes.extend(notes);
        self.controller.dispatch(Action::Noted(table, text.read.notes));
        Ok(Taken::Stored(StoredText {
            document: table,
            name: text.part.name,
            namesakes: text.part.namesakes,
            file,
            guess,
            report: Box::default(),
        }))
    }

    async fn step(&mut self, step: Step, attachment: Attachment) -> Result<Done, Ended> {
        let storing = self.storing.as_mut().ok_or_else(stopped)?;
        unless_cancelled(&mut self.cancelled, ask(storing, step, attachment)).await?
    }

    fn report(&mut self, may_cancel: bool) {
        self.reported_at = js_sys::Date::now();
        let TableProgress { rows, expected, .. } = self.progress;
        let elapsed_ms = self.started_at.map(|start| self.reported_at - start);
        let seconds_left = elapsed_ms
            .filter(|elapsed| *elapsed >= ESTIMATED_AFTER_MS && (1..expected).contains(&rows))
            .map(|elapsed| (elapsed / 1000.0 * (expected - rows) as f64 / rows as f64).ceil() as u32);
        self.controller.dispatch(Action::Importing(Some(TableProgress {
            seconds_left,
            may_cancel,
            ..self.progress.clone()
        })));
    }
}

/// The worker lives on until it has erased the blocks of an unfinished table.
impl Drop for GroupImport {
    fn drop(&mut self) {
        let Some(mut storing) = self.storing.take() else { return };
        storing.send(&ToAnswers::Import(Step::Abandon), Attachment::None);
        spawn_local(async move {
            let abandoned = async {
                // The reply to a cancelled step may come first.
                while let Some((FromAnswers::Imported(done), _)) = storing.receive().await
                    && !matches!(done, Ok(Done::Abandoned))
                {}
            };
            select(pin!(abandoned), TimeoutFuture::new(ABANDONING_MS)).await;
        });
    }
}

/// A worker that takes [`Step`]s, and reaches the tab's node. The error says why it could not be loaded.
pub(super) async fn start_worker(controller: &Controller, client: &Client) -> Result<Files, String> {
    let worker = Files::start_script(ANSWERS_SCRIPT, &controller.build_notice()).await?;
    let channel = MessageChannel::new().map_err(|thrown| text_of(&thrown))?;
    client.attach(channel.port1());
    worker.send(&ToAnswers::Attach(permission()), Attachment::Port(channel.port2()));
    Ok(worker)
}

async fn ask(storing: &mut Files, step: Step, attachment: Attachment) -> Result<Done, Ended> {
    storing.send(&ToAnswers::Import(step), attachment);
    match storing.receive().await {
        Some((FromAnswers::Imported(done), _)) => Ok(done?),
        _ => Err(stopped()),
    }
}

async fn unless_cancelled<T>(
    cancelled: &mut oneshot::Receiver<()>,
    work: impl Future<Output = T>,
) -> Result<T, Ended> {
    match select(cancelled, pin!(work)).await {
        Either::Left(_) => Err(Ended::Cancelled),
        Either::Right((done, _)) => Ok(done),
    }
}

/// Words of a table's first rows that would differ in another encoding.
async fn foreign_words(group: &Group, content: &Attachment) -> Vec<String> {
    let texts = content.read(0, group.text_bytes as usize).await.unwrap_or_default();
    let pieces = texts.utf8_chunks().flat_map(|chunk| {
        chunk.valid().split(|letter: char| letter.is_ascii() && !letter.is_ascii_alphabetic())
    });
    let foreign =
        pieces.filter(|word| !word.is_ascii() && word.contains(|letter: char| letter.is_ascii_alphabetic()));
    foreign.take(FOREIGN_WORDS_MAX).map(|word| word.chars().take(40).collect()).collect()
}

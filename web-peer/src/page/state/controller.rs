//! Turns user actions into requests to the node, and its notifications into model actions.

use super::deletion::Deletions;
use super::loading::Panel;
use super::model::{Action, Model, Problem, votes};
use super::question::Question;
use super::{count_export, script, watcher};
use crate::client::{Client, Notice};
use crate::page::browser::address::{self, RoomAddress};
use crate::page::browser::saving::save;
use crate::page::browser::{http, lifecycle, person, relays, storage};
use crate::site::is_site;
use base::collections::map_of;
use base::ids::{DocumentId, JobId, NodeId};
use bridge::files::TextsOfJob;
use bridge::{Connection, Remedy, Start};
use futures_util::future::{join3, select};
use gloo_timers::callback::Timeout;
use gloo_timers::future::TimeoutFuture;
use node::api::{ErrorCode, Event, Reply, Request, RequestError};
use node::state_machine::{Job, JobKind, JobOptions, TextFields, check_fields};
use std::cell::{Cell, RefCell, RefMut};
use std::pin::pin;
use std::rc::Rc;
use tables::Format;
use words::Mode;
use yew::platform::spawn_local;
use yew::{Callback, MouseEvent, UseReducerDispatcher, hook, use_context};

/// Words in a result's list on the page.
const TOP: u32 = 50;

/// The number of texts whose fields fit in one command.
const DESCRIBED_AT_ONCE: usize = 256;

/// The time for a leader to hand over before it stops.
const LEAVE_TIMEOUT_MS: u32 = 3000;

/// Between attempts to load lists that the node could not give yet.
const LOADING_PAUSE_MS: u32 = 500;

/// How long actions are collected for one render.
const BATCH_MS: u32 = 50;

/// The same while several files are being added. Rendering the list after each one would take longer than storing them.
const ADDING_BATCH_MS: u32 = 300;

/// The same once another member has added a text, whose count usually follows. This tab's part of it then has the processor, and a
/// short count appears when it is done, without a flash of progress bars.
const OTHERS_BATCH_MS: u32 = 500;

/// A change of texts waits another millisecond for each this many that the room has, since the page then goes over them all.
const TEXTS_PER_MS: u32 = 25;

/// Clones are the same controller.
#[derive(Clone)]
pub struct Controller(Rc<Inner>);

struct Inner {
    client: RefCell<Option<Client>>,
    dispatch: UseReducerDispatcher<Model>,
    queued: RefCell<Vec<Action>>,
    /// With its delay.
    flush_timer: RefCell<Option<(u32, Timeout)>>,
    node: Cell<Option<NodeId>>,
    /// The number of files that are being added.
    adding: Cell<usize>,
    /// About how many texts the room has.
    texts: Cell<u32>,
    next_key: Cell<u32>,
    /// The key of the [`Controller::load`] call in progress.
    loading: Cell<Option<u32>>,
    deletions: RefCell<Deletions>,
}

impl PartialEq for Controller {
    fn eq(&self, other: &Controller) -> bool {
        Rc::ptr_eq(&self.0, &other.0)
    }
}

#[hook]
pub fn use_controller() -> Controller {
    use_context().expect("the page provides its controller")
}

impl Controller {
    pub fn new(dispatch: UseReducerDispatcher<Model>) -> Controller {
        Controller(Rc::new(Inner {
            client: RefCell::default(),
            dispatch,
            queued: RefCell::default(),
            flush_timer: RefCell::default(),
            node: Cell::default(),
            adding: Cell::default(),
            texts: Cell::default(),
            next_key: Cell::new(0),
            loading: Cell::default(),
            deletions: RefCell::default(),
        }))
    }

    /// Starts this tab's node, or a view-only page.
    pub fn start(&self) {
        address::set_theme(&address::remembered_theme());
        lifecycle::follow_links();
        if address::is_entrance() {
            return;
        }
        if let Ok(place) = RoomAddress::here()
            && place.watches().is_some()
        {
            let controller = self.clone();
            return spawn_local(watcher::watch(place, move |action| controller.hear(action)));
        }
        match self.connect() {
            Ok(client) => {
                script::offer(&client);
                person::follow(client.clone());
                *self.0.client.borrow_mut() = Some(client.clone());
                lifecycle::watch(client);
            }
            Err(message) => self.dispatch(Notice::Failed(message).into()),
        }
    }

    fn connect(&self) -> Result<Client, String> {
        let place = RoomAddress::here()?;
        let start = Start {
            url: place.socket_url(),
            room: place.room.clone(),
            token: place.token(),
            name: person::name(),
            hidden: address::is_hidden(),
            former_slot: address::former_slot(),
            record: place.record,
            channel: is_site().then(tabs_channel),
            stands_in: None,
        };
        let controller = self.clone();
        Client::start(start, move |notice| controller.hear(notice.into()))
    }

    fn hear(&self, action: Action) {
        match &action {
            Action::Notice(Notice::Identity(me)) => {
                self.0.node.set(Some(me.node));
                address::remember_slot(me.slot);
            }
            Action::Notice(Notice::Event(Event::Cluster(view))) => {
                address::remember_voting(
                    view.members.iter().any(|member| member.node == view.node && votes(member)),
                );
            }
            Action::Notice(Notice::Relays(now)) => relays::set_current(&now.current),
            Action::Notice(Notice::Connection(Connection::Connected)) => {
                address::is_up_to_date();
                relays::set_away(false);
            }
            Action::Notice(Notice::Connection(Connection::Waiting { .. })) => relays::set_away(true),
            Action::Notice(Notice::Connection(Connection::Refused { remedy: Remedy::NewPage, .. })) => {
                address::reload_outdated();
            }
            Action::Notice(Notice::Stopped | Notice::Failed(_)) => {
                address::remember_voting(false);
                address::OWN_ANSWERS.take();
                self.0.loading.take();
                self.deletions().clear();
            }
            _ => {}
        }
        self.dispatch(action);
    }

    pub fn client(&self) -> Option<Client> {
        self.0.client.borrow().clone()
    }

    /// Runs a task in the background.
    pub fn spawn(&self, task: impl AsyncFnOnce(Controller) + 'static) {
        spawn_local(task(self.clone()));
    }

    /// The handler of a button.
    pub fn on_click(&self, act: impl Fn(&Controller) + 'static) -> Callback<MouseEvent> {
        let controller = self.clone();
        Callback::from(move |_| act(&controller))
    }

    /// The handler of a button that opens a dialog.
    pub fn show(&self, panel: Panel) -> Callback<MouseEvent> {
        self.on_click(move |controller| controller.dispatch(Action::Show(controller.next_key(), panel)))
    }

    /// Stops this tab's node for good; the page says so and offers to start it again.
    pub fn stop(&self) {
        let Some(client) = self.client() else { return };
        self.spawn(async move |controller| {
            select(pin!(controller.finish_deletions()), TimeoutFuture::new(LEAVE_TIMEOUT_MS)).await;
            let others_lead = pin!(client.request(Request::Leave { returns: false }));
            select(others_lead, TimeoutFuture::new(LEAVE_TIMEOUT_MS)).await;
            client.stop();
        });
    }

    /// Deletes what this browser has stored, after [`Controller::stop`].
    pub fn erase(&self) {
        self.spawn(async move |controller| match storage::erase().await {
            Ok(()) => controller.dispatch(Action::Erased),
            Err(_) => controller
                .report("Another tab of this site is still open. Close it, then try again.".to_owned()),
        });
    }

    /// Reads the cluster's documents and jobs. A later call takes the place of this one.
    pub fn load(&self) {
        let this = Some(self.next_key());
        self.0.loading.set(this);
        self.spawn(async move |controller| {
            while controller.0.loading.get() == this {
                controller.dispatch(Action::Loading);
                let lists = join3(
                    controller.ask(Request::ListDocuments),
                    controller.ask(Request::ListJobs),
                    controller.ask(Request::ListFields { document: None }),
                )
                .await;
                if controller.0.loading.get() != this {
                    return;
                }
                if let (
                    Some(Ok(Reply::Documents(documents))),
                    Some(Ok(Reply::Jobs(jobs))),
                    Some(Ok(Reply::Fields(fields, identities))),
                ) = lists
                {
                    controller.dispatch(Action::Loaded { documents, jobs, fields, identities });
                    controller.0.loading.take();
                } else {
                    TimeoutFuture::new(LOADING_PAUSE_MS).await;
                }
            }
        });
    }

    pub fn count_again(&self, document: DocumentId, mode: Mode) {
        self.open(None);
        self.spawn(async move |controller| _ = controller.submit(vec![document], mode).await);
    }

    /// Sends a request whose reply is not needed.
    pub async fn change(&self, request: Request) -> Result<(), String> {
        match self.ask(request).await {
            Some(Ok(_)) => Ok(()),
            Some(Err(error)) => Err(describe(&error)),
            None => Err("this page is not a member of the cluster".to_owned()),
        }
    }

    /// Sets fields of texts. An empty value removes a field.
    pub async fn describe(&self, texts: Vec<(DocumentId, TextFields)>) -> Result<(), String> {
        texts.iter().try_for_each(|(_, fields)| check_fields(fields))?;
        for some in texts.chunks(DESCRIBED_AT_ONCE) {
            self.change(Request::SetFields { texts: map_of(some.iter().cloned()) }).await?;
        }
        Ok(())
    }

    /// Like [`Controller::describe`], but shows a failure as a problem.
    pub async fn set_fields(&self, texts: Vec<(DocumentId, TextFields)>) {
        if let Err(message) = self.describe(texts).await {
            self.report(message);
        }
    }

    /// Shows the answer to a question, or the selected count.
    pub fn open(&self, question: Option<Question>) {
        self.dispatch(Action::Open(question));
    }

    pub fn select(&self, job: JobId) {
        self.dispatch(Action::Select(Some(job)));
    }

    pub fn download_recording(&self) {
        let Some(client) = self.client() else { return };
        spawn_local(async move {
            if let Some(recording) = client.recording().await {
                save("tab.recording", &recording);
            }
        });
    }

    /// Saves a job's complete table as a file.
    pub fn download(&self, form: Format, title: String, job: Rc<Job>, texts: TextsOfJob) {
        self.spawn(async move |controller| match count_export::file(&controller, form, &job, texts).await {
            Ok(file) => save(&format!("{title}.{}", form.extension()), &file),
            Err(error) => controller.complain(&error),
        });
    }

    /// Sends a request in the background, and shows a failure as a problem.
    pub fn send(&self, request: Request) {
        self.spawn(async move |controller| {
            if let Some(Err(error)) = controller.ask(request).await {
                controller.complain(&error);
            }
        });
    }

    pub async fn ask(&self, request: Request) -> Option<Result<Reply, RequestError>> {
        Some(self.client()?.request(request).await)
    }

    pub fn complain(&self, error: &RequestError) {
        self.report(describe(error));
    }

    pub fn report(&self, message: String) {
        self.dispatch(Action::Problem(Problem { key: self.next_key(), message, details: Vec::new() }));
    }

    pub fn deletions(&self) -> RefMut<'_, Deletions> {
        self.0.deletions.borrow_mut()
    }

    /// Applies actions in order. Those that the user has not just caused wait briefly, because they come in bursts.
    pub fn dispatch(&self, action: Action) {
        let is_background = matches!(
            action,
            Action::Notice(_)
                | Action::FilesDone(_)
                | Action::UploadStarted(..)
                | Action::UploadProgress(..)
                | Action::UploadEnded(..)
        );
        let mut changes_texts = self.0.adding.get() > 1;
        let mut is_of_others = false;
        match &action {
            Action::FilesAdded(files) => self.0.adding.update(|adding| adding + files),
            Action::FilesDone(files) => self.0.adding.update(|adding| adding - files),
            Action::Loaded { documents, .. } => self.0.texts.set(documents.len() as u32),
            Action::Notice(Notice::Event(Event::DocumentAdded(text))) => {
                self.0.texts.update(|texts| texts + 1);
                is_of_others = text.by.as_ref().is_some_and(|by| Some(by.id) != self.0.node.get());
                changes_texts = true;
            }
            Action::Notice(Notice::Event(Event::DocumentRemoved(_))) => {
                self.0.texts.update(|texts| texts.saturating_sub(1));
                changes_texts = true;
            }
            _ => {}
        }
        self.0.queued.borrow_mut().push(action);
        if !is_background {
            return self.flush();
        }

        let mut delay = if self.0.adding.get() > 1 { ADDING_BATCH_MS } else { BATCH_MS };
        if changes_texts {
            delay += self.0.texts.get() / TEXTS_PER_MS;
        }
        let mut timer = self.0.flush_timer.borrow_mut();
        if is_of_others {
            delay = delay.max(OTHERS_BATCH_MS);
            timer.take_if(|(delay, _)| *delay < OTHERS_BATCH_MS);
        }
        let controller = self.clone();
        timer.get_or_insert_with(|| (delay, Timeout::new(delay, move || controller.flush())));
    }

    fn flush(&self) {
        self.0.flush_timer.take();
        let actions = self.0.queued.take();
        if !actions.is_empty() {
            self.0.dispatch.dispatch(Action::Batch(actions));
        }
    }

    pub fn next_key(&self) -> u32 {
        self.0.next_key.replace(self.0.next_key.get() + 1)
    }
}

/// Outside secure contexts there are no locks to choose one relay, so each tab has its own.
fn tabs_channel() -> String {
    format!("wordraft/relay-{}", if address::is_secure() { 0 } else { crate::channel::random_number() })
}

/// A count of the words of these texts together. Members that submit the same `job` share it.
pub fn counting(job: Option<JobId>, documents: Vec<DocumentId>, mode: Mode) -> Request {
    let options = JobOptions { mode, top: TOP, verify: 1 };
    Request::SubmitJob { job, documents, options, kind: JobKind::Words, left_out: Vec::new() }
}

/// Deletes texts with their results, and cancels the counts that read them.
pub fn deleting(ids: Vec<DocumentId>) -> Request {
    Request::DeleteTexts { ids, rows: Vec::new(), keeps_results: false }
}

pub fn describe(error: &RequestError) -> String {
    let status = match error.code {
        ErrorCode::NoQuorum | ErrorCode::NotReady => 503,
        ErrorCode::Timeout | ErrorCode::UnknownOutcome => 504,
        ErrorCode::StorageFull if is_site() => {
            return "This browser has no room for more. Delete some texts, or free space on this device. Those that you have added are safe.".to_owned();
        }
        ErrorCode::StorageFull => 507,
        _ => 400,
    };
    http::failure(status).unwrap_or_else(|| api::one_line(&error.message, &error.hint))
}

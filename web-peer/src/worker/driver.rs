//! The event loop: feeds inputs to the node and executes each `Ready`, with group commit for the log.

use super::blocks::{Blocks, Outcome, Work};
use super::calls::{Caller, Calls};
use super::clock::{Alarm, Clock, Turns, scope};
use super::counting::{Pool, pool_size};
use super::home::{self, Files, NodeStorage, is_name};
use super::line::TabRelay;
use super::recording;
use super::sightings::Sightings;
use super::signal::{Signal, Signals, Usage, watch_usage};
use super::tell_page;
use super::transport::{Credentials, Link, LinkOutcome};
use super::upload::Upload;
use base::collections::map_of;
use base::ids::ClusterId;
use base::limits;
use base::rng::Rng;
use bridge::failure::text_of;
use bridge::{Attachment, CallId, SelfView, Start, StoragePlace, StorageView, ToPage, ToWorker, in_pieces};
use futures_channel::mpsc::UnboundedReceiver;
use futures_util::{FutureExt as _, Stream, StreamExt as _, stream};
use node::api::{Event, Reply, Request};
use node::identities::Identities;
use node::recording::Start as NodeStart;
use node::storage::{LogStore, StorageError};
use node::wire::invitation::{Credential, Permission};
use node::wire::session::{Eligibility, Kind, Presence, Profile, RelayFrame};
use node::{
    Deadline, Input, Node, NodeConfig, Outgoing, Persist, PersistOp, PersistSequence, Ready, RelayNotice,
    RequestId,
};
use std::collections::BTreeMap;
use std::ops::Range;
use wasm_bindgen::JsValue;

/// Signals that share one sync of the log at most.
const SIGNALS_PER_SYNC_MAX: usize = 256;

/// Explains to the user why the earlier node and its texts are not in use.
const OTHER_CLUSTER: &str = "This room now belongs to a different cluster. \
    The tab has joined as a new node; its earlier data is kept.";

pub enum End {
    Stopped,
    /// The room belongs to another cluster than this node's log.
    OtherCluster,
    Fatal(String),
    Disk(StorageError),
}

/// Field order matters: the stores must be dropped before their files.
pub struct Driver {
    node: Node,
    clock: Clock,
    link: Link,
    pool: Pool,
    log: LogStore,
    blocks: Blocks,
    _files: Files,
    turns: Turns,
    write_turns: Turns,
    alarm: Alarm,
    signals: Signals,
    calls: Calls,
    /// Requests from the page that have not been passed to the node yet.
    asked: Vec<(RequestId, Request)>,
    uploads: BTreeMap<CallId, Upload>,
    ready: Ready,
    unsynced: Unsynced,
    deadline: Option<Deadline>,
    profile: Profile,
    view: SelfView,
    storage: StorageView,
    /// The cluster id stored durably in the log.
    cluster: Option<ClusterId>,
    /// Grows whenever a text or its fields change, also from one node to the next.
    texts_version: u64,
    sightings: Sightings,
}

/// Writes that the next sync makes durable, and what waits for them.
#[derive(Default)]
struct Unsynced {
    last: Option<PersistSequence>,
    operations: Vec<PersistOp>,
    messages: Vec<Outgoing>,
}

impl Driver {
    /// Puts a node together from what one of these slots holds.
    pub async fn assemble(
        start: &Start,
        slots: &Range<u32>,
        disk_failure: Option<&str>,
        signals: Signals,
    ) -> Result<Driver, String> {
        let mut rng = Rng::new(random_bytes().map_err(|_| "this browser has no random number generator")?);
        let home = home::open(start, slots, disk_failure, rng.bytes(), || tell_page(&ToPage::Opened)).await;
        let home = home.map_err(|error| format!("the node cannot make a store: {error}"))?;
        let clock = Clock::start().ok_or("this browser has no clock")?;
        let (me, profile, cluster) = (home.identity.id(), profile_of(start, &home), home.stored.cluster);
        let Profile { threads, returned, .. } = profile;
        let view = SelfView { node: me, name: home.name, slot: home.slot, threads, returned };
        tell_page(&ToPage::Identity(view.clone()));
        let (config, seed, at) = (NodeConfig::default(), rng.bytes(), clock.now());
        let node_start = NodeStart { me, profile, config, stored: home.stored, seed, at };
        let unrecorded = start.record.then(|| recording::begin(&node_start)).and_then(Result::err);
        let remark = home.remark.or_else(|| (slots.start > 0).then(|| OTHER_CLUSTER.to_owned()));
        let remark = remark.or_else(|| unrecorded.map(|error| format!("There is no recording: {error}.")));
        let node = node_start
            .node()
            .map_err(|error| format!("this tab's node cannot start from what it has stored: {error}"))?;
        let credentials = Credentials {
            origin: start.url.split("/ws/").next().unwrap_or(&start.url).replacen("ws", "http", 1),
            in_tab: TabRelay::of(start, home.slot).await,
            room: start.room.clone(),
            token: start.token.clone(),
            identity: home.identity,
            proposed: ClusterId::random(&mut rng),
        };
        watch_usage(signals.clone());
        let turns_for = |signal: fn() -> Signal| {
            let signals = signals.clone();
            Turns::new(move || signals.send(signal())).map_err(|error| text_of(&error))
        };
        let driver = Driver {
            profile: node.introduction().clone(),
            node,
            clock,
            link: Link::connect(credentials, signals.clone(), rng.fork()),
            pool: Pool::new(threads, signals.clone()),
            turns: turns_for(|| Signal::StorageTurn)?,
            write_turns: turns_for(|| Signal::WriteTurn)?,
            log: home.log,
            blocks: Blocks::new(home.blocks),
            _files: home.files,
            alarm: Alarm::default(),
            signals,
            calls: Calls::default(),
            asked: Vec::new(),
            uploads: BTreeMap::new(),
            ready: Ready::default(),
            unsynced: Unsynced::default(),
            deadline: None,
            view,
            storage: StorageView { place: home.place, used_bytes: 0, quota_bytes: 0, remark },
            cluster,
            texts_version: at.as_millis() << 16,
            sightings: Sightings::default(),
        };
        tell_page(&ToPage::Storage(driver.storage.clone()));
        Ok(driver)
    }

    pub fn name(&self) -> String {
        self.view.name.clone()
    }

    pub fn slot(&self) -> u32 {
        self.view.slot
    }

    pub fn has_disk(&self) -> bool {
        self.profile.durable
    }

    /// Runs until the node ends, and returns its last profile. `page` is borrowed, because another node may follow.
    pub async fn run(
        mut self,
        inbox: UnboundedReceiver<Signal>,
        page: &mut UnboundedReceiver<Signal>,
    ) -> (End, Profile) {
        let mut signals = stream::select(inbox, page);
        // Obtain the first deadline, in case no other input arrives.
        let mut outcome = self.feed(Input::Deadline).and_then(|()| self.settle());
        while outcome.is_ok() {
            outcome = self.gather(&mut signals).await;
            outcome = outcome.and_then(|()| self.ask()).and_then(|()| self.settle());
        }
        self.link.close();
        (outcome.err().unwrap_or(End::Stopped), self.profile)
    }

    /// Handles a batch of signals that share one sync. The browser delivers messages one at a time, so before a write
    /// the driver waits one turn of the event loop to collect those that have already arrived.
    async fn gather(&mut self, signals: &mut (impl Stream<Item = Signal> + Unpin)) -> Result<(), End> {
        // A deadline in the past means: at once.
        let due = self.deadline.map(|deadline| deadline.at.max(self.clock.now()));
        let first = signals.next().await.ok_or(End::Stopped)?;
        if self.clock.was_suspended(due) {
            self.feed(Input::Woke)?;
        }
        self.take(first)?;
        let mut has_waited = false;
        for _ in 1..SIGNALS_PER_SYNC_MAX {
            let writes = self.unsynced.last.is_some() || !self.asked.is_empty();
            if writes && !std::mem::replace(&mut has_waited, true) {
                self.write_turns.request();
            }
            let next = match self.write_turns.is_awaited() {
                true => signals.next().await,
                false => match signals.next().now_or_never() {
                    Some(next) => next,
                    None => return Ok(()),
                },
            };
            self.take(next.ok_or(End::Stopped)?)?;
        }
        Ok(())
    }

    fn take(&mut self, signal: Signal) -> Result<(), End> {
        match signal {
            Signal::Page(message, attachment) => return self.handle_page(message, attachment),
            Signal::Link(signal) => {
                let outcome = self.link.take(signal, self.cluster, &self.profile);
                return self.handle_link(outcome);
            }
            Signal::Deadline => {
                self.alarm.clear();
                self.log.compact().map_err(End::Disk)?;
                self.blocks.erase();
                return self.feed(Input::Deadline);
            }
            Signal::StorageTurn => {
                self.turns.came();
                return self.storage_turn();
            }
            Signal::WriteTurn => self.write_turns.came(),
            Signal::Call { request, reply } => {
                if let Some(id) = self.calls.add(&request, Caller::Upload(reply)) {
                    return self.feed(Input::request(id, request));
                }
            }
            Signal::Peek { request, reply } => match self.applied(&request) {
                Some(answer) => _ = reply.send(Ok(answer)),
                None => return self.take(Signal::Call { request, reply }),
            },
            Signal::Counter(signal) => self.pool.take(signal, &mut self.blocks),
            Signal::Tell(message) => tell_page(&message),
            Signal::UploadEnded(id) => {
                self.uploads.remove(&id);
            }
            Signal::Usage(usage) => self.show_usage(usage),
        }
        Ok(())
    }

    /// Answers a request for a list from what this node has applied, which needs no other member.
    fn applied(&self, request: &Request) -> Option<Reply> {
        let state = self.node.state();
        Some(match request {
            Request::GetTextsVersion => Reply::TextsVersion(self.texts_version),
            Request::ListTexts if self.node.machine().serves_texts() => Reply::Texts {
                version: self.texts_version,
                documents: state.documents.values().cloned().collect(),
                fields: map_of(state.fields.all().iter().map(|(id, fields)| (*id, fields.clone()))),
                identities: Identities(self.node.machine().identities().clone()),
                tables: self.node.applied_tables(),
            },
            Request::ListJobs => Reply::Jobs(state.jobs.values().cloned().collect()),
            _ => return None,
        })
    }

    /// Passes the page's queued requests to the node.
    fn ask(&mut self) -> Result<(), End> {
        let asked = std::mem::take(&mut self.asked);
        in_pieces(asked, limits::INPUTS_AT_ONCE_MAX, limits::INPUTS_AT_ONCE_BYTES_MAX)
            .into_iter()
            .try_for_each(|requests| self.feed(Input::Requests(requests)))
    }

    fn handle_page(&mut self, message: ToWorker, attachment: Attachment) -> Result<(), End> {
        if let ToWorker::Requests { id, requests } = message {
            self.asked.extend(self.calls.add_page(id, requests));
            return Ok(());
        }
        self.ask()?;
        match message {
            ToWorker::Abandon { id } => {
                if let Some(upload) = self.uploads.get(&id) {
                    upload.cancel();
                }
                for id in self.calls.abandon(id) {
                    self.feed(Input::Abandoned { id })?;
                }
            }
            ToWorker::Upload { id, options } => {
                self.pool.warm_up();
                self.uploads.insert(id, Upload::start(id, options, attachment, self.signals.clone()));
            }
            ToWorker::Rename { name } => {
                let name = if is_name(&name) { name } else { node::naming::friendly_name(self.view.node) };
                return self.feed(Input::Profile(Profile { name, ..self.profile.clone() }));
            }
            ToWorker::Hidden(hidden) if hidden != self.profile.hidden => {
                return self.feed(Input::Profile(Profile { hidden, ..self.profile.clone() }));
            }
            ToWorker::Heartbeats(are_wanted) => self.sightings.wants_heartbeats = are_wanted,
            ToWorker::Practise { words } => self.pool.practise(words),
            ToWorker::Recording => recording::hand_over(),
            ToWorker::Leaving(leaving) => return self.feed(Input::Leaving(leaving)),
            ToWorker::Stop => return Err(End::Stopped),
            ToWorker::Start(_)
            | ToWorker::Requests { .. }
            | ToWorker::Hidden(_)
            | ToWorker::Close
            | ToWorker::Attach => {}
        }
        Ok(())
    }

    fn handle_link(&mut self, outcome: LinkOutcome) -> Result<(), End> {
        match outcome {
            LinkOutcome::Nothing => Ok(()),
            LinkOutcome::FramesLost(nodes) => {
                nodes.into_iter().try_for_each(|it| self.feed(Input::FramesLost(it)))
            }
            LinkOutcome::Lost => self.feed(Input::Disconnected),
            LinkOutcome::OtherCluster => Err(End::OtherCluster),
            LinkOutcome::Frame(frame) => {
                self.sightings.received(&frame);
                if tells_of_a_tab(&frame) {
                    self.pool.expect_tasks();
                }
                Input::from_relay(frame).map_or(Ok(()), |input| self.feed(input))
            }
        }
    }

    fn feed(&mut self, input: Input) -> Result<(), End> {
        let mut ready = std::mem::take(&mut self.ready);
        let now = self.clock.now();
        recording::input(now, &input);
        self.node.handle(now, input, &mut ready);
        recording::output(&ready);
        let outcome = self.carry_out(&mut ready);
        self.ready = ready;
        if !self.node.state().documents.is_empty() {
            self.pool.expect_tasks();
        }
        outcome
    }

    fn carry_out(&mut self, ready: &mut Ready) -> Result<(), End> {
        let Ready {
            send_now,
            persist,
            send_after_persist,
            to_relay,
            blocks,
            compute,
            call_off,
            replies,
            events,
            deadline,
        } = ready;
        for message in send_now.drain(..) {
            self.sightings.sent(self.view.node, &message.frame);
            self.link.send(message);
        }
        match persist.take() {
            None => send_after_persist.drain(..).for_each(|message| self.link.send(message)),
            Some(Persist { sequence, operations }) => {
                self.unsynced.last = Some(sequence);
                self.unsynced.operations.extend(operations);
                self.unsynced.messages.append(send_after_persist);
            }
        }
        to_relay.drain(..).for_each(|notice| self.tell_relay(notice));
        blocks.drain(..).for_each(|operation| self.blocks.add(Work::Operation(operation)));
        compute.drain(..).for_each(|task| self.pool.add(task, &mut self.blocks));
        call_off.drain(..).for_each(|task| self.pool.cancel(task, &mut self.blocks));
        replies.drain(..).for_each(|(id, result)| self.calls.answer(id, result));
        self.deadline = deadline.take();
        events.drain(..).try_for_each(|event| match event {
            Event::Fatal(reason) => Err(End::Fatal(reason)),
            event => {
                let is_of_texts =
                    matches!(event, Event::DocumentAdded(_) | Event::DocumentRemoved(_) | Event::Fields(_));
                self.texts_version += u64::from(is_of_texts);
                tell_page(&ToPage::Event(event));
                Ok(())
            }
        })
    }

    fn tell_relay(&mut self, notice: RelayNotice) {
        if let RelayNotice::Profile(profile) = &notice {
            self.profile = profile.clone();
            if self.view.name != profile.name {
                self.view.name.clone_from(&profile.name);
                tell_page(&ToPage::Identity(self.view.clone()));
            }
        }
        self.link.notify(&notice.into());
    }

    /// Ends a batch: syncs the log, drains excess block writes, updates the page and sets the timer.
    fn settle(&mut self) -> Result<(), End> {
        self.sync()?;
        while self.blocks.is_overfull() {
            self.storage_turn()?;
            self.sync()?;
        }
        if let Some(relays) = self.link.relay_news.take() {
            tell_page(&ToPage::Relays(relays));
        }
        if let Some(connection) = self.link.news.take() {
            tell_page(&ToPage::Connection(connection));
        }
        if !self.blocks.is_idle() {
            self.turns.request();
        }
        let signals = self.signals.clone();
        self.alarm.set(self.deadline, self.clock.now(), move || signals.send(Signal::Deadline));
        Ok(())
    }

    fn sync(&mut self) -> Result<(), End> {
        // A sync can cause further writes, such as a snapshot after a commit.
        while let Some(last) = self.unsynced.last.take() {
            let operations = std::mem::take(&mut self.unsynced.operations);
            self.log.apply(&operations).map_err(End::Disk)?;
            for operation in &operations {
                if let PersistOp::Cluster(cluster) = operation {
                    self.cluster = Some(*cluster);
                }
            }
            let messages = std::mem::take(&mut self.unsynced.messages);
            messages.into_iter().for_each(|message| self.link.send(message));
            self.feed(Input::Persisted(last))?;
        }
        Ok(())
    }

    fn storage_turn(&mut self) -> Result<(), End> {
        let mut outcomes = Vec::new();
        self.blocks.turn(&mut outcomes);
        for outcome in outcomes {
            match outcome {
                Outcome::Node(input) => self.feed(input)?,
                Outcome::Loaded { ticket, name, result } => {
                    self.pool.bring(ticket, name, result, &mut self.blocks)
                }
            }
        }
        Ok(())
    }

    fn show_usage(&mut self, usage: Usage) {
        let Usage { persistent, used_bytes, quota_bytes } = usage;
        let mut view = StorageView { used_bytes, quota_bytes, ..self.storage.clone() };
        if let StoragePlace::Disk { persistent: shown } = &mut view.place {
            *shown = persistent;
            self.blocks.set_quota(used_bytes, quota_bytes);
        }
        if view != self.storage {
            tell_page(&ToPage::Storage(view.clone()));
            self.storage = view;
        }
    }
}

fn profile_of(start: &Start, home: &NodeStorage) -> Profile {
    Profile {
        threads: pool_size(),
        hidden: start.hidden,
        domain: home.domain,
        durable: matches!(home.place, StoragePlace::Disk { .. }),
        returned: home.returned,
        reserves: true,
        permission: start.token.as_ref().map_or(Permission::Manage, Credential::permission),
        // The leader then moves a stand-in's vote to a tab.
        eligibility: if start.stands_in.is_some() {
            Eligibility::Never
        } else {
            Eligibility::of(start.token.as_ref(), false)
        },
        ..Profile::new(home.name.clone(), Kind::Tab)
    }
}

pub(super) fn random_bytes<const N: usize>() -> Result<[u8; N], JsValue> {
    let mut bytes = [0; N];
    scope().crypto()?.get_random_values_with_u8_array(&mut bytes)?;
    Ok(bytes)
}

/// Another tab may add a text at any moment, and its count follows too soon to load a counter then.
fn tells_of_a_tab(frame: &RelayFrame) -> bool {
    match frame {
        RelayFrame::Welcome(welcome) => welcome.present.iter().any(|peer| peer.profile.kind == Kind::Tab),
        RelayFrame::Presence(Presence::Joined(peer)) => peer.profile.kind == Kind::Tab,
        _ => false,
    }
}

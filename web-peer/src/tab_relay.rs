//! The relay of the static site. Every tab has this worker, and the one that holds a lock drives the [`Broker`].
//!
//! Only pages of the same origin can reach it, so it asks for no proof. It keeps no records: its members know their cluster, and only one
//! of them may found another.

use crate::channel::{Announcement, Channel, line_name, random_number};
use crate::locks::{Lock, Wait, lock};
use crate::site;
use base::ids::{NodeId, RelayId, RoomName};
use base::limits;
use base::time::{Duration, Time};
use broker::timed_faults::{Incident, Micros, TimedFaults};
use broker::{Admitted, Broker, Config, ConnectionId, Link, Offered, Records, TICK};
use futures_channel::mpsc::{UnboundedReceiver, UnboundedSender, unbounded};
use futures_util::{FutureExt as _, StreamExt as _};
use gloo_timers::callback::Interval;
use js_sys::Uint8Array;
use node::wire::pieces::SIGN_OF_LIFE;
use node::wire::session::{Claim, Class, ClientFrame, Hello, Refusal, RelayFrame};
use std::collections::BTreeMap;
use wasm_bindgen::JsCast as _;
use wasm_bindgen_futures::spawn_local;
use web_sys::DedicatedWorkerGlobalScope;

/// No other relay is ever linked to it.
const ID: RelayId = RelayId::from_bytes([1; 10]);

/// Some browsers freeze a tab without telling it, and it keeps its locks.
const STOLEN_AFTER: Duration = Duration::from_secs(3);

/// Members without a disk reconnect in this time, before a new one founds another cluster.
const FOUNDING_DELAY: Duration = Duration::from_millis(300);

/// Counted in ticks, which do not pass while this tab is frozen.
const TICKS_PER_KEEP_ALIVE: u64 = (limits::KEEP_ALIVE_INTERVAL.as_millis() / TICK.as_millis()) as u64;
const SILENT_TICKS_MAX: u64 = (limits::SILENCE_MAX.as_millis() / TICK.as_millis()) as u64;

enum Event {
    Announced(Announcement),
    Received {
        line: u64,
        message: Vec<u8>,
    },
    /// From the broker.
    Send {
        line: u64,
        frame: RelayFrame,
    },
    Closed {
        line: u64,
    },
    Tick,
}

type Events = UnboundedSender<Event>;

/// The name of the common channel, if this worker was started as a relay. A node's worker has no name.
pub fn channel() -> Option<String> {
    let name = js_sys::global().unchecked_into::<DedicatedWorkerGlobalScope>().name();
    (!name.is_empty()).then_some(name)
}

pub fn run(name: String) {
    bridge::failure::report_panics(drop);
    spawn_local(async move {
        let (events, mut inbox) = unbounded();
        let announced = events.clone();
        let common =
            Channel::open_common(&name, move |it| _ = announced.unbounded_send(Event::Announced(it)));
        let common = common.expect("every supported browser has broadcast channels");

        let mut latest = 0;
        loop {
            let _turn = wait_for_turn(&name, &mut inbox, &mut latest).await;
            let number = (js_sys::Date::now() as u64).max(latest / 1000 + 1) * 1000 + random_number() % 1000;
            latest = Relay::new(number, &common, events.clone()).serve(&mut inbox).await;
        }
    });
}

/// Notes the `latest` relay meanwhile. Without locks, a tab has a channel to itself.
async fn wait_for_turn(name: &str, inbox: &mut UnboundedReceiver<Event>, latest: &mut u64) -> Option<Lock> {
    let mut wait = Wait::For(STOLEN_AFTER);
    loop {
        let turn = lock(name, wait).await.ok()?;
        wait = Wait::Steal;
        while let Some(Some(event)) = inbox.next().now_or_never() {
            if let Event::Announced(Announcement::Here { relay }) = event {
                *latest = relay.max(*latest);
                wait = Wait::For(STOLEN_AFTER);
            }
        }
        if turn.is_some() {
            return turn;
        }
    }
}

struct Relay<'a> {
    number: u64,
    common: &'a Channel,
    events: Events,
    broker: Broker,
    room: RoomName,
    started: Time,
    ticks: u64,
    lines: BTreeMap<u64, Line>,
    faults: TimedFaults,
}

struct Line {
    channel: Channel,
    may_found: bool,
    /// `None` until the node is admitted.
    connection: Option<ConnectionId>,
    node: Option<NodeId>,
    /// The tick of its last message.
    heard: u64,
}

#[derive(Debug)]
struct ToLine {
    line: u64,
    events: Events,
}

impl Link<RelayFrame> for ToLine {
    fn offer(&self, _: Class, frame: RelayFrame) -> Offered {
        let _ended = self.events.unbounded_send(Event::Send { line: self.line, frame });
        Offered::Queued
    }

    fn cut(&self, reason: Refusal) {
        self.offer(Class::Control, RelayFrame::Refused(reason));
        let _ended = self.events.unbounded_send(Event::Closed { line: self.line });
    }
}

impl<'a> Relay<'a> {
    fn new(number: u64, common: &'a Channel, events: Events) -> Relay<'a> {
        let room: RoomName = site::ROOM.parse().expect("it is a valid name");
        let started = Time::from_millis(js_sys::Date::now() as u64);
        let config = Config { main_room: room.clone(), founding_delay: FOUNDING_DELAY, ..Config::new(ID) };
        let broker = Broker::new(config, Records::default(), started);
        let faults = TimedFaults::default();
        Relay { number, common, events, broker, room, started, ticks: 0, lines: BTreeMap::new(), faults }
    }

    /// Runs until a later relay appears, and returns its number.
    async fn serve(mut self, inbox: &mut UnboundedReceiver<Event>) -> u64 {
        let events = self.events.clone();
        let _ticks = Interval::new(TICK.as_millis() as u32, move || _ = events.unbounded_send(Event::Tick));
        self.announce();

        loop {
            self.save();
            match inbox.next().await.expect("this relay has a sender") {
                Event::Announced(Announcement::Here { relay }) if relay > self.number => return relay,
                Event::Announced(Announcement::Wanted | Announcement::Here { .. }) => self.announce(),
                Event::Announced(Announcement::Open { relay, line, may_found }) => {
                    if relay == self.number {
                        self.open(line, may_found);
                    }
                }
                Event::Announced(Announcement::Fault { node, effect, seconds }) => {
                    let since = self.now();
                    let until = since + Micros::from(seconds) * 1_000_000;
                    self.faults.begin(Incident { node, effect, by: None, since, until });
                }
                Event::Received { line, message } => {
                    if let Err(refusal) = self.receive(line, &message) {
                        self.link(line).cut(refusal);
                    }
                }
                Event::Send { line, frame } => {
                    _ = self.lines.get(&line).map(|it| it.channel.send(&frame.encode()))
                }
                Event::Closed { line } => {
                    if let Some(connection) = self.lines.remove(&line).and_then(|line| line.connection) {
                        self.broker.leave(connection);
                    }
                }
                Event::Tick => self.tick(),
            }
        }
    }

    /// Since it began to serve.
    fn now(&self) -> Micros {
        self.ticks * TICK.as_micros() as Micros
    }

    fn announce(&self) {
        self.common.announce(Announcement::Here { relay: self.number });
    }

    fn link(&self, line: u64) -> ToLine {
        ToLine { line, events: self.events.clone() }
    }

    /// The broker's decisions take effect only once it believes them saved.
    fn save(&mut self) {
        while let Some(records) = self.broker.unsaved() {
            self.broker.saved(records);
        }
    }

    fn open(&mut self, line: u64, may_found: bool) {
        let events = self.events.clone();
        let receive = move |data| {
            _ = events.unbounded_send(Event::Received { line, message: Uint8Array::new(&data).to_vec() })
        };
        let Ok(channel) = Channel::open(&line_name(line), receive) else { return };
        channel.send(&RelayFrame::Challenge { nonce: broker::Evidence::challenge(ID, &[0; 32]) }.encode());
        self.lines.insert(line, Line { channel, may_found, connection: None, node: None, heard: self.ticks });

        let events = self.events.clone();
        spawn_local(async move {
            if lock(&line_name(line), Wait::Forever).await.is_ok() {
                let _ended = events.unbounded_send(Event::Closed { line });
            }
        });
    }

    fn receive(&mut self, number: u64, message: &[u8]) -> Result<(), Refusal> {
        let now = self.now();
        let Some(line) = self.lines.get_mut(&number) else { return Ok(()) };
        line.heard = self.ticks;
        let frame = ClientFrame::decode(message).map_err(|error| broker::protocol(&error.to_string()))?;

        // The page asks only for faults that lose frames, so none is held back here.
        if let (Some(from), ClientFrame::Send { to, .. }) = (line.node, &frame)
            && self.faults.delay(from, *to, now).is_none()
        {
            return Ok(());
        }

        match (line.connection, frame) {
            (Some(connection), frame) => self.broker.handle(connection, frame),
            (None, ClientFrame::Hello(hello)) => {
                let is_founder = matches!(hello.claim, Claim::Fresh { .. })
                    && self.broker.cluster_of(&self.room).is_none();
                if is_founder && !line.may_found {
                    return Err(Refusal::Founding);
                }
                line.node = Some(hello.public_key.id());
                let connection = self.admit(number, hello)?;
                self.lines.entry(number).and_modify(|line| line.connection = Some(connection));
                Ok(())
            }
            (None, _) => Ok(()),
        }
    }

    fn admit(&mut self, line: u64, hello: Hello) -> Result<ConnectionId, Refusal> {
        let Hello { public_key, claim, profile, attempt, .. } = hello;
        let admitted =
            Admitted { node: public_key.id(), claim, profile, attempt, evidence: None, invitation: None };
        match self.broker.admit(&self.room, admitted.clone(), self.link(line)) {
            Err(Refusal::Founding | Refusal::Deserted) => {
                self.save();
                self.broker.admit(&self.room, admitted, self.link(line))
            }
            outcome => outcome,
        }
    }

    fn tick(&mut self) {
        self.ticks += 1;
        self.broker.tick(self.started + Duration::from_millis(self.ticks * TICK.as_millis() as u64));
        if !self.ticks.is_multiple_of(TICKS_PER_KEEP_ALIVE) {
            return;
        }

        self.announce();
        let ticks = self.ticks;
        for (_, silent) in self.lines.extract_if(.., |_, line| ticks - line.heard > SILENT_TICKS_MAX) {
            silent.connection.inspect(|connection| self.broker.fell_silent(*connection));
        }
        for line in self.lines.values().filter(|line| line.connection.is_some()) {
            line.channel.send(&SIGN_OF_LIFE);
        }
    }
}

//! The connection to a relay: handshake, keep-alives, and reconnection, to another relay if there is one.

use super::clock::{after, scope};
use super::line::TabRelay;
use super::signal::{Signal, Signals};
use super::socket::Socket;
use base::codec::DecodeError;
use base::ids::{ClusterId, NodeId, RoomName};
use base::limits;
use base::relay_list::{Failure, RelayList};
use base::rng::Rng;
use base::time::{Duration, Time};
use bridge::{Connection, Relays, Remedy};
use gloo_timers::callback::Timeout;
use node::Outgoing;
use node::wire::identity::Identity;
use node::wire::invitation::Credential;
use node::wire::pieces::Arrived;
use node::wire::session::{Attempt, Claim, ClientFrame, Hello, Profile, Refusal, RelayFrame};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::{JsFuture, spawn_local};
use web_sys::Response;

/// An event of a numbered connection. Late events from earlier connections are ignored.
pub struct LinkSignal {
    pub connection: u64,
    pub what: LinkEvent,
}

pub enum LinkEvent {
    Message(JsValue),
    Closed {
        reason: String,
    },
    HandshakeTooSlow,
    PauseOver,
    /// The relay answers HTTP again.
    Reachable,
    /// Time for a keep-alive. Pings are not enough, because the browser answers them even for a frozen tab.
    KeepAlive,
    /// The send buffer may have drained.
    Pump,
}

pub struct Credentials {
    /// The relay that has served the page.
    pub origin: String,
    /// On the static site, this takes its place.
    pub in_tab: Option<TabRelay>,
    pub room: RoomName,
    pub token: Option<Credential>,
    pub identity: Identity,
    /// Proposed to a room that has no cluster yet.
    pub proposed: ClusterId,
}

pub enum LinkOutcome {
    Nothing,
    /// A frame of an admitted connection; the first one is the welcome.
    Frame(RelayFrame),
    /// See [`node::Input::FramesLost`].
    FramesLost(Vec<NodeId>),
    /// An established connection was lost.
    Lost,
    /// The room belongs to another cluster than this node's log.
    OtherCluster,
}

/// The connection counts as lost after this many keep-alive intervals without a message from the relay.
const SILENT_INTERVALS_MAX: u32 =
    (limits::SILENCE_MAX.as_millis() / limits::KEEP_ALIVE_INTERVAL.as_millis()) as u32;

pub struct Link {
    credentials: Credentials,
    signals: Signals,
    relays: RelayList,
    attempt: Attempt,
    /// Every relay has failed since the last connection.
    is_retrying: bool,
    /// The latest refusal that a relay would repeat.
    refusal: Option<Refusal>,
    connection: u64,
    state: State,
    /// Whether a frame was sent in this keep-alive interval.
    has_sent: bool,
    /// Keep-alive intervals since the relay's last message. Unlike time, they do not pass while the page is frozen.
    unanswered: u32,
    /// A state change that the driver has yet to report to the page.
    pub news: Option<Connection>,
    pub relay_news: Option<Relays>,
}

/// The timers stop when they are dropped with their state.
#[expect(dead_code, reason = "timers are held, not read")]
enum State {
    Handshaking(Socket, Timeout),
    Up(Socket, Timeout),
    Waiting(Timeout),
    Ended,
}

impl Link {
    pub fn connect(credentials: Credentials, signals: Signals, rng: Rng) -> Link {
        let mut link = Link {
            relays: RelayList::new(credentials.origin.clone(), Vec::new(), rng),
            attempt: Attempt::of_run(Time::from_millis(js_sys::Date::now() as u64)),
            is_retrying: false,
            refusal: None,
            credentials,
            signals,
            connection: 0,
            state: State::Ended,
            has_sent: false,
            unanswered: 0,
            news: None,
            relay_news: None,
        };
        link.open();
        link
    }

    pub fn take(&mut self, signal: LinkSignal, cluster: Option<ClusterId>, profile: &Profile) -> LinkOutcome {
        if signal.connection != self.connection {
            return LinkOutcome::Nothing;
        }
        match signal.what {
            LinkEvent::Message(data) => return self.read(&data, cluster, profile),
            LinkEvent::Closed { reason } => return self.retry(reason),
            LinkEvent::HandshakeTooSlow => return self.retry("the relay does not answer".to_owned()),
            LinkEvent::PauseOver => self.probe(),
            LinkEvent::Reachable => self.open(),
            LinkEvent::KeepAlive => {
                if !std::mem::take(&mut self.has_sent) {
                    self.notify(&ClientFrame::Profile(profile.clone()));
                }
                self.restart_timer(limits::KEEP_ALIVE_INTERVAL, LinkEvent::KeepAlive);
                return self.check_connection();
            }
            LinkEvent::Pump => {
                if let State::Up(socket, _) = &mut self.state {
                    socket.pump();
                    return LinkOutcome::FramesLost(socket.take_losses());
                }
            }
        }
        LinkOutcome::Nothing
    }

    pub fn send(&mut self, Outgoing { to, class, frame }: Outgoing) {
        let State::Up(socket, _) = &mut self.state else { return };
        self.has_sent = true;
        let bytes = frame.bytes();
        socket.offer(class, bytes, ClientFrame::Send { to, class, frame });
    }

    pub fn notify(&self, notice: &ClientFrame) {
        if let State::Up(socket, _) = &self.state {
            socket.send(notice);
        }
    }

    /// Drops a connection that is silent, or too slow even for control frames.
    fn check_connection(&mut self) -> LinkOutcome {
        self.unanswered += 1;
        let is_silent = self.unanswered > SILENT_INTERVALS_MAX;
        match &self.state {
            State::Up(socket, _) if socket.is_too_slow() => {
                self.retry("the connection to the relay is too slow".to_owned())
            }
            State::Up(..) if is_silent => self.retry("the relay has been silent for too long".to_owned()),
            _ => LinkOutcome::Nothing,
        }
    }

    pub fn close(&mut self) {
        self.state = State::Ended;
        self.connection += 1;
    }

    fn open(&mut self) {
        self.connection += 1;
        self.news = Some(Connection::Connecting);
        let url = format!("{}/ws/{}", self.relays.current().replacen("http", "ws", 1), self.credentials.room);
        match Socket::open(&url, self.credentials.in_tab.as_ref(), self.connection, &self.signals) {
            Ok(socket) => {
                let timer = self.timer(self.relays.timeout(), LinkEvent::HandshakeTooSlow);
                self.state = State::Handshaking(socket, timer);
            }
            Err(error) => {
                let reason = format!("{url} is not a valid relay address ({error:?})");
                if self.relays.others().is_empty() {
                    self.state = State::Ended;
                    self.news = Some(Connection::Refused { reason, remedy: Remedy::Unknown });
                } else {
                    self.state = State::Waiting(self.timer(Duration::ZERO, LinkEvent::Closed { reason }));
                }
            }
        }
    }

    /// Probes the relay over HTTP first: after several failed WebSockets, Firefox delays the next by up to a minute.
    fn probe(&mut self) {
        if self.credentials.in_tab.is_some() {
            return self.open();
        }

        let timer = self.timer(self.relays.timeout(), LinkEvent::HandshakeTooSlow);
        self.state = State::Waiting(timer);
        let (connection, signals) = (self.connection, self.signals.clone());
        let answer = scope().fetch_with_str(&format!("{}/livez", self.relays.current()));
        spawn_local(async move {
            // A proxy answers with an error status while the relay is down.
            let what = match JsFuture::from(answer).await {
                Ok(answer) if answer.unchecked_ref::<Response>().ok() => LinkEvent::Reachable,
                _ => LinkEvent::Closed { reason: "the relay cannot be reached".to_owned() },
            };
            signals.send(Signal::Link(LinkSignal { connection, what }));
        });
    }

    fn read(&mut self, data: &JsValue, cluster: Option<ClusterId>, profile: &Profile) -> LinkOutcome {
        let Some(buffer) = data.dyn_ref::<js_sys::ArrayBuffer>() else {
            return self.retry("the relay sent text, which is not its protocol".to_owned());
        };
        self.unanswered = 0;
        let message = js_sys::Uint8Array::new(buffer).to_vec();
        let (State::Handshaking(socket, _) | State::Up(socket, _)) = &mut self.state else {
            return LinkOutcome::Nothing;
        };
        let frame = match socket.join(message) {
            Ok(Arrived::Nothing) => return LinkOutcome::Nothing,
            Ok(Arrived::Whole(frame)) => RelayFrame::decode(&frame),
            Ok(Arrived::Joined(joined)) => RelayFrame::join(joined),
            Err(error) => return self.retry(error.to_string()),
        };
        let frame = match frame {
            Ok(frame) => frame,
            Err(DecodeError::Version { ours, theirs }) => {
                return self.refused(Refusal::Version { relay: theirs, node: ours });
            }
            Err(error) => return self.retry(error.to_string()),
        };
        match (frame, &mut self.state) {
            (RelayFrame::Refused(refusal), _) => self.refused(refusal),
            (RelayFrame::Challenge { nonce }, State::Handshaking(socket, _)) => {
                let Credentials { room, token, identity, proposed, .. } = &self.credentials;
                socket.send(&ClientFrame::Hello(Hello {
                    public_key: identity.public_key(),
                    proof: identity.prove(room, &nonce),
                    token: token.clone(),
                    claim: cluster.map_or(Claim::Fresh { proposed: *proposed }, Claim::Member),
                    profile: profile.clone(),
                    attempt: self.attempt.advance(),
                }));
                // The relay is there, but may have to ask the others.
                self.restart_timer(limits::HANDSHAKE_TIME_MAX, LinkEvent::HandshakeTooSlow);
                LinkOutcome::Nothing
            }
            (RelayFrame::Relays(addresses), State::Up(..)) => {
                self.relays.learn(Relays::usable_from(&self.credentials.origin, addresses));
                self.relay_news = Some(Relays::of(&self.relays));
                LinkOutcome::Nothing
            }
            (welcome @ RelayFrame::Welcome(_), State::Handshaking(..)) => self.admitted(welcome),
            (
                frame @ (RelayFrame::Deliver { .. }
                | RelayFrame::Presence(_)
                | RelayFrame::Founded
                | RelayFrame::Succeeded { .. }
                | RelayFrame::Reserved),
                State::Up(..),
            ) => LinkOutcome::Frame(frame),
            _ => self.retry("the relay sent an unexpected frame".to_owned()),
        }
    }

    fn admitted(&mut self, welcome: RelayFrame) -> LinkOutcome {
        let timer = self.timer(limits::KEEP_ALIVE_INTERVAL, LinkEvent::KeepAlive);
        if let State::Handshaking(socket, _) = std::mem::replace(&mut self.state, State::Ended) {
            self.state = State::Up(socket, timer);
        }
        self.relays.connected();
        self.is_retrying = false;
        self.relay_news = Some(Relays::of(&self.relays));
        self.news = Some(Connection::Connected);
        LinkOutcome::Frame(welcome)
    }

    fn retry(&mut self, reason: String) -> LinkOutcome {
        self.fail(Failure::Unreachable, reason)
    }

    fn refused(&mut self, refusal: Refusal) -> LinkOutcome {
        let reason = refusal.to_string();
        if refusal.is_temporary() {
            return self.fail(Failure::Temporary, reason);
        }
        self.refusal = Some(refusal);
        self.fail(Failure::Final, reason)
    }

    /// Moves on to the next relay, or gives up if all have refused.
    fn fail(&mut self, failure: Failure, reason: String) -> LinkOutcome {
        let was_up = matches!(self.state, State::Up(..));
        self.close();
        match (self.relays.failed(failure), &self.refusal) {
            (Some(Duration::ZERO), _) if self.is_retrying => self.probe(),
            (Some(Duration::ZERO), _) => self.open(),
            (Some(pause), _) => {
                self.is_retrying = true;
                self.state = State::Waiting(self.timer(pause, LinkEvent::PauseOver));
                self.news = Some(Connection::Waiting { reconnect_in: pause, reason });
            }
            (None, Some(Refusal::OtherCluster { .. })) => return LinkOutcome::OtherCluster,
            (None, refusal) => {
                let remedy = refusal.as_ref().map_or(Remedy::Unknown, remedy_for);
                let reason = refusal.as_ref().map_or(reason, Refusal::to_string);
                self.news = Some(Connection::Refused { reason, remedy });
            }
        }
        if was_up { LinkOutcome::Lost } else { LinkOutcome::Nothing }
    }

    fn restart_timer(&mut self, delay: Duration, what: LinkEvent) {
        let next = self.timer(delay, what);
        if let State::Handshaking(_, timer) | State::Up(_, timer) = &mut self.state {
            *timer = next;
        }
    }

    fn timer(&self, delay: Duration, what: LinkEvent) -> Timeout {
        let (connection, signals) = (self.connection, self.signals.clone());
        after(delay, move || signals.send(Signal::Link(LinkSignal { connection, what })))
    }
}

fn remedy_for(refusal: &Refusal) -> Remedy {
    match refusal {
        Refusal::SecretNeeded
        | Refusal::WrongSecret
        | Refusal::OnlyWatches
        | Refusal::Expired { .. }
        | Refusal::Blocked
        | Refusal::Revoked => Remedy::Invitation,
        _ if refusal.is_for_old_nodes() => Remedy::NewPage,
        _ => Remedy::Unknown,
    }
}

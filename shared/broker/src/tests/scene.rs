//! Brokers with their members, whose frames are written to a transcript.

use crate::*;
use session::frames::{Attempt, Claim, Kind, Presence, Profile};
use session::lineage::Validity;
use session::outbox::SizeLimits;
use std::sync::{Arc, Mutex};

/// A connection that keeps what it was sent until the test reads it.
#[derive(Debug)]
pub struct FakeLink<F>(Arc<Mutex<(Outbox<F>, Option<Refusal>)>>);

impl<F> Default for FakeLink<F> {
    fn default() -> Self {
        FakeLink(Arc::default())
    }
}

impl<F> Clone for FakeLink<F> {
    fn clone(&self) -> Self {
        FakeLink(self.0.clone())
    }
}

impl<F> FakeLink<F> {
    pub fn take(&self) -> Option<F> {
        self.0.lock().unwrap().0.take(SizeLimits::ANYTHING).map(|(_, frame)| frame)
    }

    pub fn refusal(&self) -> Option<Refusal> {
        self.0.lock().unwrap().1.take()
    }
}

impl<F: session::frames::Carrier + fmt::Debug + Send> Link<F> for FakeLink<F> {
    fn offer(&self, class: Class, mut frame: F) -> Offered {
        let bytes = frame.carried().map_or(0, |frame| frame.bytes());
        self.0.lock().unwrap().0.offer(class, bytes, frame)
    }

    fn has_bulk(&self) -> bool {
        self.0.lock().unwrap().0.has_bulk()
    }

    fn cut(&self, reason: Refusal) {
        self.0.lock().unwrap().1 = Some(reason);
    }
}

/// Nodes are named by letters, and relays by their index.
pub struct Scene {
    pub brokers: Vec<Broker>,
    /// The relay and the room that the next node enters.
    pub at: usize,
    pub room: RoomName,
    pub links: BTreeMap<char, (ConnectionId, FakeLink<RelayFrame>, usize)>,
    /// For each sender and receiver: the queue, and the link's id at the receiver.
    pub wires: BTreeMap<(usize, usize), (FakeLink<Message>, ConnectionId)>,
    /// The process and connection of the next node that enters.
    pub attempt: Attempt,
    /// The invitation of the next node that enters, and of no later one.
    pub invitation: Option<Validity>,
    pub now: Time,
    pub log: String,
}

pub fn node(letter: char) -> NodeId {
    NodeId::from_bytes([letter as u8; 10])
}

fn letter(node: NodeId) -> char {
    node.as_bytes()[0] as char
}

pub fn cluster(number: u8) -> ClusterId {
    ClusterId::from_bytes([number; 10])
}

pub fn relay(number: u8) -> RelayId {
    RelayId::from_bytes([number; 10])
}

/// Capitals have no disk; `g` is an observer.
pub fn profile(letter: char) -> Profile {
    let (durable, observer) = (letter.is_lowercase(), letter == 'g');
    Profile { durable, observer, ..Profile::new(letter.to_string(), Kind::Tab) }
}

/// The profile of a server whose cluster has these `voters`.
pub fn server(who: char, voters: &str) -> Profile {
    let (votes, voters) = (voters.contains(who), voters.chars().map(node).collect());
    Profile { votes, voters, kind: Kind::Server, ..profile(who) }
}

pub fn fresh(number: u8) -> Claim {
    Claim::Fresh { proposed: cluster(number) }
}

pub fn member(number: u8) -> Claim {
    Claim::Member(cluster(number))
}

/// The records of a single relay whose main room has this cluster.
pub fn records(number: u8, stage: Stage) -> Records {
    Records::lone([(RoomName::default(), Owner::new(cluster(number), stage))], Vec::new())
}

pub const START: Time = Time::from_millis(1_000_000_000);

impl Scene {
    pub fn new() -> Scene {
        Scene::with(Records::default())
    }

    pub fn with(records: Records) -> Scene {
        Scene::of(vec![Broker::new(Config::new(relay(0)), records, START)])
    }

    pub fn of(brokers: Vec<Broker>) -> Scene {
        let (links, wires, room, log) = Default::default();
        Scene {
            brokers,
            at: 0,
            room,
            links,
            wires,
            attempt: Attempt::default(),
            invitation: None,
            now: START,
            log,
        }
    }

    pub fn at(&mut self, relay: usize) -> &mut Scene {
        self.at = relay;
        self
    }

    pub fn enter(&mut self, who: char, claim: Claim) -> &mut Scene {
        self.enter_as(who, claim, profile(who))
    }

    pub fn enter_as(&mut self, who: char, claim: Claim, profile: Profile) -> &mut Scene {
        let link = FakeLink::default();
        match self.admit(node(who), claim, profile, &link) {
            Ok(connection) => {
                // An earlier connection stays in the transcript, as `α`.
                let earlier = self.links.insert(who, (connection, link, self.at));
                self.links.extend(earlier.map(|earlier| ('α', earlier)));
            }
            Err(refusal) => self.note(&format!("{who} refused: {refusal:?}")),
        }
        self.read()
    }

    /// Asks twice, as a relay does if the room needs a new owner first.
    pub fn admit(
        &mut self,
        node: NodeId,
        claim: Claim,
        profile: Profile,
        link: &FakeLink<RelayFrame>,
    ) -> Result<ConnectionId, Refusal> {
        let admitted = Admitted {
            node,
            claim,
            profile,
            attempt: self.attempt,
            evidence: None,
            invitation: self.invitation.take(),
        };
        match self.brokers[self.at].admit(&self.room, admitted.clone(), link.clone()) {
            Err(Refusal::Founding) => {
                self.settle();
                self.brokers[self.at].admit(&self.room, admitted, link.clone())
            }
            admitted => admitted,
        }
    }

    pub fn leave(&mut self, who: char) -> &mut Scene {
        let (connection, _, at) = self.links.remove(&who).expect("a connected member");
        self.brokers[at].leave(connection);
        self.read()
    }

    pub fn time_out(&mut self, who: char) -> &mut Scene {
        let (connection, _, at) = self.links[&who];
        self.brokers[at].fell_silent(connection);
        self.leave(who)
    }

    pub fn say(&mut self, who: char, frame: ClientFrame) -> &mut Scene {
        let (connection, _, at) = self.links[&who];
        self.brokers[at].handle(connection, frame).unwrap();
        self.read()
    }

    pub fn founded(&mut self, who: char) -> &mut Scene {
        self.say(who, ClientFrame::Founded)
    }

    /// The founder saves its cluster, leads it, and reserves the room for its first write.
    pub fn stores_data(&mut self, who: char) -> &mut Scene {
        let leader = Profile { votes: true, voters: [node(who)].into(), ..profile(who) };
        self.founded(who).profile(who, leader).say(who, ClientFrame::Reserve)
    }

    pub fn profile(&mut self, who: char, profile: Profile) -> &mut Scene {
        self.say(who, ClientFrame::Profile(profile))
    }

    pub fn send(&mut self, from: char, to: char, class: Class, bytes: usize) -> &mut Scene {
        let (connection, _, at) = self.links[&from];
        self.brokers[at].route(
            connection,
            node(to),
            class,
            Frame { head: vec![0; bytes].into(), ..Frame::default() },
        );
        self
    }

    pub fn frozen(&mut self, who: char, frozen: bool) -> &mut Scene {
        let (connection, _, at) = self.links[&who];
        self.brokers[at].frozen(connection, frozen);
        self.read()
    }

    pub fn wait(&mut self, time: Duration) -> &mut Scene {
        self.now = self.now + time;
        self.brokers.iter_mut().for_each(|broker| broker.tick(self.now));
        self.read()
    }

    /// Saves all records and delivers all messages between relays, until nothing changes.
    pub fn settle(&mut self) {
        let kept = |scene: &Scene| {
            scene.brokers[scene.at].owner_of(&scene.room).filter(|it| it.stage == Stage::Kept)
        };
        let (before, mut has_changed) = (kept(self), true);
        while std::mem::take(&mut has_changed) {
            for broker in &mut self.brokers {
                has_changed |= broker.unsaved().map(|records| broker.saved(records)).is_some();
            }
            for (&(from, to), (queue, connection)) in &self.wires {
                while let Some(message) = queue.take() {
                    let from = self.brokers[from].config.me;
                    self.brokers[to].receive(from, *connection, message);
                    has_changed = true;
                }
            }
        }
        if let Some(owner) = kept(self).filter(|owner| Some(*owner) != before) {
            self.note(&format!("record {}", owner.cluster.as_bytes()[0]));
        }
    }

    /// Drains every connection into the transcript.
    pub fn read(&mut self) -> &mut Scene {
        self.settle();
        let mut lines = Vec::new();
        self.links.retain(|who, (_, link, _)| {
            let frames =
                std::iter::from_fn(|| link.take()).filter(|frame| !matches!(frame, RelayFrame::Relays(_)));
            lines.extend(frames.map(|frame| format!("{who} < {}", describe(&frame))));
            link.refusal().map(|reason| lines.push(format!("{who} cut: {reason:?}"))).is_none()
        });
        lines.iter().for_each(|line| self.note(line));
        self
    }

    fn note(&mut self, line: &str) {
        self.log = format!("{}{line}\n", self.log);
    }

    /// Discards the transcript so far.
    pub fn skip(&mut self) -> &mut Scene {
        self.log.clear();
        self
    }

    #[track_caller]
    pub fn expect(&mut self, lines: &[&str]) -> &mut Scene {
        assert_eq!(self.log.lines().collect::<Vec<_>>(), lines);
        self.skip()
    }
}

pub fn succeeded(number: u8, by: char) -> String {
    format!("{:?}", RelayFrame::Succeeded { cluster: cluster(number), by: node(by) })
}

fn describe(frame: &RelayFrame) -> String {
    match frame {
        RelayFrame::Welcome(welcome) => {
            let present: String = welcome.present.iter().map(|peer| letter(peer.node)).collect();
            let part = match welcome.follows {
                Some(by) => format!("follows {} into", letter(by)),
                None => if welcome.founder { "founder of" } else { "member of" }.to_owned(),
            };
            format!("welcome, {part} {}, present [{present}]", welcome.cluster.as_bytes()[0])
        }
        RelayFrame::Founded => "it is recorded".to_owned(),
        RelayFrame::Presence(Presence::Joined(peer)) => format!("{} joined", letter(peer.node)),
        RelayFrame::Presence(Presence::Left(node)) => format!("{} left", letter(*node)),
        RelayFrame::Presence(Presence::Changed(peer)) => {
            let state = if peer.profile.hidden { "hidden" } else { "shown" };
            format!("{} is {} and {state}", letter(peer.node), peer.profile.name)
        }
        RelayFrame::Deliver { from, frame } => format!("{} bytes from {}", frame.bytes(), letter(*from)),
        other => format!("{other:?}"),
    }
}

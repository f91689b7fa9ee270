//! Drives one broker as a relay's process does, with a disk and connections that are plain data.

use super::RELAYS;
use super::member::{Node, RECOVERED, node_id};
use base::ids::{ClusterId, RelayId, RoomName};
use base::time::{Duration, Time};
use broker::{Broker, Config, ConnectionId, Link, Listing, Message, Offered, Owner, Records};
use node::wire::session::{Class, ClientFrame, Refusal, RelayFrame};
use std::sync::mpsc::{Receiver, Sender, channel};

/// For a relay without records. Any delay that is shorter than the shortest wait behaves alike.
const FOUNDING_DELAY: Duration = Duration::from_secs(1);

/// An index into the list of all messages that have been sent.
pub type MessageId = usize;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Input {
    Tick(Time),
    /// The write that is under way is durable.
    Saved,
    Link {
        peer: usize,
        id: RelayId,
    },
    Receive {
        peer: usize,
        message: MessageId,
    },
    Unlink {
        peer: usize,
    },
    Connect(Node),
    Founded(Node),
    Reserve(Node),
    Leave(Node),
    Delete,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Restart {
    Crash { has_written: bool },
    Recover { former: ClusterId },
}

pub enum Output {
    ToPeer(usize, Message),
    /// To the node with this number.
    ToNode(u8, RelayFrame),
}

/// All that a process starts from.
#[derive(Clone, Debug)]
pub struct Boot {
    pub index: usize,
    pub config: Config,
    pub disk: Records,
    pub now: Time,
}

/// What the model can see of a relay.
#[derive(Debug)]
pub struct View {
    pub id: RelayId,
    pub owner: Option<Owner>,
    pub listing: Listing,
    pub is_deciding: bool,
    pub is_writing: bool,
    /// The relays that it has a link to, as far as it knows.
    pub links: [bool; RELAYS],
    /// The relays whose addresses it has.
    pub dials: [bool; RELAYS],
    /// The relays for which its status reports another cluster.
    pub rivals: Vec<RelayId>,
}

#[derive(Debug)]
pub struct Process {
    broker: Broker,
    /// What it would start from after a crash.
    boot: Boot,
    writing: Option<Records>,
    links: [Option<(RelayId, ConnectionId)>; RELAYS],
    sender: Sender<Output>,
    sent: Receiver<Output>,
}

/// A relay's address is its index.
pub fn address(relay: usize) -> String {
    relay.to_string()
}

impl Process {
    pub fn start(boot: Boot) -> Process {
        let Boot { index, mut config, disk, now } = boot.clone();
        if disk.owners().next().is_none() && disk.unused().next().is_none() {
            config.founding_delay = FOUNDING_DELAY;
        }
        let mut broker = Broker::new(config, disk, now);
        broker.set_address(Some(address(index)), None);
        broker.reached(&address(index), boot.config.me);
        let (sender, sent) = channel();
        Process { writing: broker.unsaved(), broker, boot, links: [None; RELAYS], sender, sent }
    }

    pub fn stop(mut self, restart: Restart) -> Boot {
        match restart {
            Restart::Crash { has_written: false } => {}
            Restart::Crash { has_written: true } => drop(self.finish_write()),
            Restart::Recover { former } => self.boot.disk.recover(&RoomName::default(), RECOVERED, former),
        }
        self.boot
    }

    pub fn handle(&mut self, input: Input, messages: &[Message]) -> Vec<Output> {
        match input {
            Input::Tick(now) => {
                self.boot.now = now;
                self.broker.tick(now);
            }
            Input::Saved => {
                let records = self.finish_write();
                self.broker.saved(records);
            }
            Input::Link { peer, id } => {
                let link = self.broker.link(id, self.boot.index < peer, ToPeer(peer, self.sender.clone()));
                self.links[peer] = Some((id, link.expect("the former link has ended")));
                if self.boot.config.join.contains(&address(peer)) {
                    self.broker.reached(&address(peer), id);
                }
            }
            Input::Receive { peer, message } => {
                let (id, link) = self.links[peer].expect("a link");
                self.broker.receive(id, link, messages[message].clone());
            }
            Input::Unlink { peer } => {
                let (id, link) = self.links[peer].take().expect("a link");
                self.broker.unlink(id, link);
            }
            Input::Connect(node) => {
                let link = ToNode(node.number, self.sender.clone());
                if let Err(refusal) = self.broker.admit(&RoomName::default(), node.hello(), link.clone()) {
                    link.cut(refusal);
                }
            }
            Input::Founded(node) => {
                self.say(node, ClientFrame::Founded);
                self.say(node, ClientFrame::Profile(node.profile()));
            }
            Input::Reserve(node) => self.say(node, ClientFrame::Reserve),
            Input::Delete => self.broker.delete_room(&RoomName::default()),
            Input::Leave(node) => self.broker.leave(self.connection(node)),
        }
        self.writing = self.writing.take().or_else(|| self.broker.unsaved());
        self.sent.try_iter().collect()
    }

    pub fn view(&self) -> View {
        let (room, known) = (RoomName::default(), self.broker.unlinked());
        let relays = self.broker.mesh_status(&room).relays;
        View {
            id: self.boot.config.me,
            owner: self.broker.owner_of(&room),
            listing: self.broker.listing(&room),
            is_deciding: self.broker.is_deciding(&room),
            is_writing: self.writing.is_some(),
            links: self.links.map(|link| link.is_some()),
            dials: std::array::from_fn(|peer| {
                self.boot.config.join.iter().chain(&known).any(|it| *it == address(peer))
            }),
            rivals: relays.iter().filter(|it| it.rival.is_some()).map(|it| it.relay).collect(),
        }
    }

    fn finish_write(&mut self) -> Records {
        let records = self.writing.take().expect("a write under way");
        self.boot.disk = if records.is_of_mesh() || self.boot.disk.is_of_mesh() {
            records.clone()
        } else {
            // The files of a relay that has always been alone hold no more than this.
            let reserved = records.owners().filter(|(_, owner)| owner.is_reserved());
            Records::lone(reserved.map(|(room, owner)| (room.clone(), owner)), records.unused().collect())
        };
        records
    }

    fn say(&mut self, node: Node, frame: ClientFrame) {
        self.broker.handle(self.connection(node), frame).expect("a valid frame");
    }

    fn connection(&self, node: Node) -> ConnectionId {
        self.broker.connection_of(&RoomName::default(), node_id(node.number)).expect("a connected node").0
    }
}

#[derive(Debug)]
struct ToPeer(usize, Sender<Output>);

impl Link<Message> for ToPeer {
    fn offer(&self, _: Class, message: Message) -> Offered {
        self.1.send(Output::ToPeer(self.0, message)).map_or(Offered::Dropped, |()| Offered::Queued)
    }

    fn cut(&self, reason: Refusal) {
        unreachable!("no link is replaced or too slow: {reason}");
    }
}

#[derive(Clone, Debug)]
struct ToNode(u8, Sender<Output>);

impl Link<RelayFrame> for ToNode {
    fn offer(&self, _: Class, frame: RelayFrame) -> Offered {
        self.1.send(Output::ToNode(self.0, frame)).map_or(Offered::Dropped, |()| Offered::Queued)
    }

    fn cut(&self, reason: Refusal) {
        self.offer(Class::Control, RelayFrame::Refused(reason));
    }
}

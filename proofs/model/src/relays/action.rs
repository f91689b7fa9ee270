//! The transitions of the model.

use base::time::Duration;
use std::fmt;

/// A part that works through a queue, and may stall.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Queue {
    Disk(usize),
    Link { from: usize, to: usize },
}

/// One event. Relays and nodes are identified by their zero-based index.
#[derive(Clone, Copy, PartialEq)]
pub enum Action {
    /// A write becomes durable, or a message arrives.
    Step(Queue),
    Stall(Queue),
    Resume(Queue),
    Wait(Duration),
    Link(usize, usize),
    Cut(usize, usize),
    /// `has_written`: the write that was under way has reached the disk.
    Crash {
        relay: usize,
        has_written: bool,
    },
    /// The machine returns at the same address with an empty folder, and so as a new relay with a new node.
    Wipe(usize),
    /// `wordraft recover` on the relay's folder.
    Recover(usize),
    /// `wordraft rooms rm` at this relay.
    Delete(usize),
    Connect(usize),
    /// A client wants to write, so the node asks for the room's reservation.
    Reserve(usize),
    Leave(usize),
}

impl fmt::Debug for Queue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Queue::Disk(relay) => write!(f, "disk of r{relay}"),
            Queue::Link { from, to } => write!(f, "r{from} -> r{to}"),
        }
    }
}

impl fmt::Debug for Action {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Action::Step(queue) => write!(f, "  {queue:?}"),
            Action::Stall(queue) => write!(f, "{queue:?} stalls"),
            Action::Resume(queue) => write!(f, "{queue:?} resumes"),
            Action::Wait(time) => write!(f, "{time:?} pass"),
            Action::Link(one, other) => write!(f, "r{one} and r{other} link"),
            Action::Cut(one, other) => write!(f, "r{one} and r{other} are cut apart"),
            Action::Crash { relay, has_written: false } => write!(f, "r{relay} crashes"),
            Action::Crash { relay, has_written: true } => write!(f, "r{relay} writes and crashes"),
            Action::Wipe(relay) => write!(f, "r{relay} loses its disk"),
            Action::Recover(relay) => write!(f, "r{relay}: wordraft recover"),
            Action::Delete(relay) => write!(f, "r{relay}: wordraft rooms rm"),
            Action::Connect(node) => write!(f, "n{node} connects"),
            Action::Reserve(node) => write!(f, "n{node} asks for the reservation"),
            Action::Leave(node) => write!(f, "n{node} disconnects"),
        }
    }
}

//! The transitions of the model.

use super::world::Envelope;
use std::fmt;
use std::sync::Arc;

/// One event in the cluster. Members are identified by their zero-based index.
#[derive(Clone, PartialEq)]
pub enum Action {
    /// A member's election timer expires.
    ElectionTimeout(usize),
    /// A follower learns that its leader disconnected, and its prompt delay expires.
    Notice(usize),
    Heartbeat(usize),
    /// A leader receives nothing for an election timeout.
    Silence(usize),
    Propose(usize),
    Change(usize),
    Read(usize),
    /// A message arrives. If `late`, the receiver's clock first advances by an election timeout.
    Deliver {
        letter: Arc<Envelope>,
        late: bool,
    },
    /// The member's writes now stay pending until a `Sync`.
    SlowDisk(usize),
    /// The oldest pending write becomes durable.
    Sync(usize),
    /// The member loses its pending writes and restarts.
    Crash(usize),
}

/// Formats a step of a counterexample, numbering members from one.
impl fmt::Debug for Action {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Action::ElectionTimeout(index) => write!(f, "n{}: election timeout", index + 1),
            Action::Notice(index) => write!(f, "n{}: notified that its leader disconnected", index + 1),
            Action::Heartbeat(index) => write!(f, "n{}: heartbeat", index + 1),
            Action::Silence(index) => write!(f, "n{}: leads, but hears from no follower", index + 1),
            Action::Propose(index) => write!(f, "n{}: command", index + 1),
            Action::Change(index) => write!(f, "n{}: change of membership", index + 1),
            Action::Read(index) => write!(f, "n{}: read", index + 1),
            Action::Deliver { letter, late } => {
                let Envelope { from, to, message, .. } = &**letter;
                let late = if *late { " (late)" } else { "" };
                write!(f, "n{} -> n{}{late}: {message:?}", from + 1, to + 1)
            }
            Action::SlowDisk(index) => write!(f, "n{}: disk turns slow", index + 1),
            Action::Sync(index) => write!(f, "n{}: write becomes durable", index + 1),
            Action::Crash(index) => write!(f, "n{}: crash and restart", index + 1),
        }
    }
}

// Defined first, so that the README's link leads to the `guide` module here and to the file elsewhere.
//! [guide]: guide
#![doc = include_str!("../README.md")]
#![warn(missing_docs)]

mod driver;
mod error;
mod file;
#[doc = include_str!("../GUIDE.md")]
pub mod guide {}
mod losses;
mod member;
mod tcp;

pub use error::Error;
pub use file::FileDisk;
pub use losses::Losses;
pub use member::{Member, Settings};
pub use raft::{self, Bytes, Config, MembershipChange, NodeId, Status};
pub use tcp::{AddressBook, TcpTransport};

use raft::{Message, StorageOp, Stored};
use std::io;

/// The replicated state.
///
/// The methods run on the member's task. While one runs, the member sends no heartbeats, so each must take much less
/// than an election timeout.
pub trait StateMachine: Send + 'static {
    /// What [`Member::propose`] returns.
    type Response: Send + 'static;

    /// Applies a committed command. The result must depend only on the state and the command.
    ///
    /// Report an invalid command in the response. A panic would stop every member, and again after each restart.
    fn apply(&mut self, command: Bytes) -> Self::Response;

    /// Serializes the whole state.
    fn snapshot(&self) -> Bytes;

    /// Replaces the whole state with a snapshot. An error stops the member.
    fn restore(&mut self, snapshot: Bytes) -> io::Result<()>;
}

/// Stable storage for one member. The methods run on Tokio's blocking pool, one at a time.
pub trait Disk: Send + 'static {
    /// Returns the state of member `id`, or `Stored::default()` if there is none. Called once, before any write.
    fn load(&mut self, id: NodeId) -> io::Result<Stored>;

    /// Applies `batch` atomically, as [`Stored::apply`] does, and returns once it is durable. An error stops the member.
    fn write(&mut self, batch: Vec<StorageOp>) -> io::Result<()>;
}

/// Carries messages between members. It may lose, duplicate or reorder them, but must not alter them or their sender.
pub trait Transport: Send + 'static {
    /// Queues a message without blocking, or drops it. Raft retransmits as needed.
    fn send(&mut self, to: NodeId, message: Message);

    /// Waits for the next message and its sender. An error stops the member.
    ///
    /// Must be cancel-safe: the driver drops the future whenever it has other work.
    fn receive(&mut self) -> impl Future<Output = io::Result<(NodeId, Message)>> + Send;

    /// Called once, before anything is sent. A transport that knows when it has lost messages keeps the handle, and reports that.
    ///
    /// Otherwise Raft cannot tell a lost message from one on a slow link, and waits 34 s for each 256 KiB before it repeats it.
    fn report_losses_to(&mut self, _losses: Losses) {}

    /// The largest serialized message that the transport carries. [`Member::start`] checks the settings against it.
    fn max_message_bytes(&self) -> usize {
        usize::MAX
    }
}

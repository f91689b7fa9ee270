//! The replicated state machine: documents, their catalogue, jobs, keys and member records, changed only by [`Command`]s in log order.
//!
//! It is deterministic, and knows nothing of Raft, clocks or networks. Its only time source is the leader's timestamp on each
//! command, so members that apply the same log have identical state, which [`StateMachine::digest`] verifies.

mod answers;
mod apply;
mod cache;
mod command;
mod fields;
mod jobs;
mod key;
mod keys;
pub mod migrate;
mod policies;
mod programs;
mod quarantine;
mod records;
mod sessions;
mod snapshot;
mod state;
mod sums;
mod tables;
#[cfg(test)]
mod tests;
mod texts;
mod uploaded;
mod versions;

pub use crate::block::BlockRef;
pub use apply::{Change, StateMachine};
pub use command::{Action, Command, Outcome, Rejection, Stamped};
pub(crate) use fields::check_name;
pub use fields::{FIELD_NAME_BYTES_MAX, FIELD_VALUE_BYTES_MAX, FIELDS_MAX, Fields, TextFields, check_fields};
pub use jobs::JobKind;
pub use key::{
    CacheOperation, Condition, Entry, Key, KeyChange, KeyError, KeyEvent, KeyHappened, KeyOperation, Until,
    Version,
};
pub use keys::Keys;
pub use policies::{MemberPolicy, Policies, PolicyRecord};
pub use programs::Programs;
pub use quarantine::{Quarantine, Quarantined};
pub use sessions::{Call, Sequence, SessionId, Sessions};
pub use state::{
    Author, Body, DeletedResult, Deletion, Document, Job, JobOptions, JobResult, JobState, LeftOut,
    MemberRecord, Origin, Retention, State, TablePart, TableRange, WorkerShare,
};
pub(crate) use texts::Lent;
pub use uploaded::{NewText, Uploaded};
pub use versions::STATE_VERSION;

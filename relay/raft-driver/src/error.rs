//! Request errors.

use raft::{ChangeError, MembershipError, NodeId, ProposeError, ReadError};

/// Why a request failed. After every error except [`Error::OutcomeUnknown`], the request has no effect, now or later.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// This member is not the leader. Send the request to the leader.
    #[error("not applied: this member is not the leader")]
    NotLeader {
        /// The current leader, if known.
        leader: Option<NodeId>,
    },
    /// The leader is overloaded, newly elected, or busy with another membership change. Retry shortly.
    #[error("not applied: the leader is busy")]
    Busy,
    /// The command exceeds `Config::max_command_bytes`.
    #[error("not applied: the command has {size} bytes, and the limit is {max}")]
    TooLarge {
        /// The command's size in bytes.
        size: usize,
        /// The limit in bytes.
        max: usize,
    },
    /// The target of a membership change is invalid.
    #[error("not applied: {0}")]
    InvalidChange(MembershipError),
    /// This member has stopped. [`Member::stopped`](crate::Member::stopped) returns the cause.
    #[error("not applied: this member has stopped")]
    Stopped,
    /// This member lost leadership or stopped while the request was in progress. The request may have been applied,
    /// may be applied later, or may be lost. Retry it only if applying it twice is harmless.
    #[error("outcome unknown: this member lost leadership or stopped, and the request may still be applied")]
    OutcomeUnknown,
}

impl Error {
    /// Whether the request may take effect despite the error.
    pub fn may_be_applied(&self) -> bool {
        matches!(self, Error::OutcomeUnknown)
    }
}

impl From<ProposeError> for Error {
    fn from(error: ProposeError) -> Error {
        match error {
            ProposeError::NotLeader { leader } => Error::NotLeader { leader },
            ProposeError::Busy | ProposeError::Transferring => Error::Busy,
            ProposeError::TooLarge { size, max } => Error::TooLarge { size, max },
        }
    }
}

impl From<ReadError> for Error {
    fn from(error: ReadError) -> Error {
        match error {
            ReadError::NotLeader { leader } => Error::NotLeader { leader },
            ReadError::Busy => Error::Busy,
        }
    }
}

impl From<ChangeError> for Error {
    fn from(error: ChangeError) -> Error {
        match error {
            ChangeError::NotLeader { leader } => Error::NotLeader { leader },
            ChangeError::Transferring | ChangeError::NotReady | ChangeError::Pending => Error::Busy,
            ChangeError::Invalid(error) => Error::InvalidChange(error),
        }
    }
}

//! The whole replicated state.

use super::{ServiceResult, unexpected_reply};
use crate::driver::NodeHandle;
use bytes::Bytes;
use node::api::{Reply, Request};
use raft::Index;

impl NodeHandle {
    /// A linearizable snapshot of the state, and the index of its last applied entry.
    pub async fn take_state(&self) -> ServiceResult<(Index, Bytes)> {
        match self.request(Request::TakeState).await? {
            Reply::State { applied, snapshot } => Ok((applied, snapshot)),
            _ => Err(unexpected_reply()),
        }
    }
}

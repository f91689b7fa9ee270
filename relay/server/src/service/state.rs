//! The whole replicated state.

use super::{ServiceResult, unexpected_reply};
use crate::driver::NodeHandle;
use bytes::Bytes;
use node::api::{Reply, Request};
use raft::Index;

impl NodeHandle {
    /// As a snapshot has it, with every change that was acknowledged before, and the entry after which it is this one.
    pub async fn take_state(&self) -> ServiceResult<(Index, Bytes)> {
        match self.request(Request::TakeState).await? {
            Reply::State { applied, snapshot } => Ok((applied, snapshot)),
            _ => Err(unexpected_reply()),
        }
    }
}

//! Typed wrappers for a node's requests about members and leadership.

use super::{ServiceResult, unexpected_reply};
use crate::driver::NodeHandle;
use base::ids::NodeId;
use node::api::{ClusterView, MemberAnswer, Reply, Request};
use node::state_machine::{Action, MemberPolicy};

impl NodeHandle {
    pub async fn cluster(&self) -> ServiceResult<ClusterView> {
        match self.request(Request::Cluster).await? {
            Reply::Cluster(view) => Ok(*view),
            _ => Err(unexpected_reply()),
        }
    }

    /// How each member that answers in time sees the cluster.
    pub async fn ask_members(&self) -> ServiceResult<Vec<MemberAnswer>> {
        match self.request(Request::AskMembers).await? {
            Reply::Answers(answers) => Ok(answers),
            _ => Err(unexpected_reply()),
        }
    }

    /// Returns when there is a new leader. `None`: the best other voter.
    pub async fn transfer_leadership(&self, to: Option<NodeId>) -> ServiceResult<()> {
        self.request(Request::Transfer { to }).await.map(drop)
    }

    pub async fn remove_member(&self, node: NodeId) -> ServiceResult<()> {
        self.request(Request::RemoveMember { node }).await.map(drop)
    }

    /// Records the action in the log, with its author's name.
    pub async fn report(&self, action: Action) -> ServiceResult<()> {
        self.request(Request::Report { action }).await.map(drop)
    }

    /// `None`: the leader decides again whether the member votes.
    pub async fn set_policy(&self, node: NodeId, policy: Option<MemberPolicy>) -> ServiceResult<()> {
        self.request(Request::SetPolicy { node, policy }).await.map(drop)
    }

    /// Ends the quarantine of a member that returned a wrong count.
    pub async fn pardon(&self, node: NodeId) -> ServiceResult<()> {
        self.request(Request::Pardon { node }).await.map(drop)
    }
}

//! The blocks of private data that was deleted so recently that members may still have them. See [`secrecy`](crate::data::secrecy).

use super::apply::StateMachine;
use crate::block::BlockRef;
use base::ids::{Hash, NodeId};
use base::time::{Duration, Time};
use std::collections::VecDeque;

/// Members that are online erase a block within a minute.
const LINGERING_TIME: Duration = Duration::from_secs(2 * 60);

/// The recent deletions, oldest first. They are no part of the replicated state.
#[derive(Debug, Default)]
pub(super) struct Lingering(VecDeque<Deleted>);

#[derive(Debug)]
struct Deleted {
    at: Time,
    /// The member that could read it although it was private.
    owner: Option<NodeId>,
    blocks: Vec<BlockRef>,
}

impl StateMachine {
    pub(super) fn note_private_deletion(&mut self, owner: Option<NodeId>, blocks: &[BlockRef]) {
        let at = self.state.now;
        let Lingering(deleted) = &mut **self.lingering.0.get_or_insert_default();
        while deleted.front().is_some_and(|oldest| at.since(oldest.at) >= LINGERING_TIME) {
            deleted.pop_front();
        }
        deleted.push_back(Deleted { at, owner, blocks: blocks.to_vec() });
    }

    /// The blocks that may still exist by the cluster's time `now`, apart from a member's own.
    pub(crate) fn lingering_blocks(&self, now: Time, member: NodeId) -> impl Iterator<Item = Hash> {
        let all = self.lingering.0.iter().flat_map(|lingering| &lingering.0);
        let hidden = all.filter(move |it| now.since(it.at) < LINGERING_TIME && it.owner != Some(member));
        hidden.flat_map(|it| &it.blocks).map(|block| block.hash)
    }
}

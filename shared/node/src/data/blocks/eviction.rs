//! A member that needs space gives up its working copies first. Only the leader knows which those are: the blocks of a member that
//! does not vote, of which the others have enough copies.

use super::backlog::{PAGE_INTERVAL, Walk};
use super::holdings::{self, HolderMap};
use super::placement;
use crate::context::Context;
use crate::contract::BlockName;
use crate::wire::peer::{BlockMessage, PeerMessage};
use base::ids::NodeId;
use base::limits;
use base::time::Time;

#[derive(Debug, Default)]
pub(crate) struct Eviction {
    /// Members, and the bytes that they still lack. The walk is for the first.
    lacking: Vec<(NodeId, u64)>,
    walk: Walk,
    next_page_at: Time,
}

impl Eviction {
    /// Returns whether the member may have working copies, which are then looked for.
    pub fn begin(&mut self, context: &Context<'_>, node: NodeId, bytes: u64) -> bool {
        if bytes == 0 || !may_evict(context, node) {
            return false;
        }
        if self.lacking.iter().all(|(other, _)| *other != node) {
            self.lacking.push((node, bytes));
        }
        true
    }

    /// Looks at a page of texts. After a member's last one, returns what it still lacks.
    pub fn tick(&mut self, context: &mut Context<'_>, map: &mut HolderMap) -> Option<(NodeId, u64)> {
        let (node, bytes) = self.lacking.first_mut().filter(|_| self.next_page_at <= context.now)?;
        self.next_page_at = context.now + PAGE_INTERVAL;
        let (mut keepers, copies) = placement::keepers(context);
        // A copy that could not be made again for lack of space is no spare one.
        keepers.iter_mut().for_each(|place| place.is_full = false);

        let (page, is_last) = self.walk.page(context.machine);
        let mut blocks = Vec::new();
        for manifest in page.into_iter().filter(|_| may_evict(context, *node)) {
            for (index, block) in (0..).zip(holdings::refs_of(context.machine, manifest)) {
                if *bytes == 0
                    || blocks.len() >= limits::REPAIRS_QUEUED_MAX
                    || !map.holds(*node, manifest, index)
                {
                    continue;
                }
                let others = || {
                    keepers
                        .iter()
                        .filter(|place| place.node != *node && map.holds(place.node, manifest, index))
                };
                let holding: Vec<NodeId> = others().map(|place| place.node).collect();
                if copies.voters_missing(others()) == [0, 0]
                    && placement::is_enough(&keepers, &holding, copies)
                {
                    map.remove(*node, manifest, index);
                    blocks.push(BlockName::of_ref(block));
                    *bytes = bytes.saturating_sub(block.bytes.into());
                }
            }
        }

        if !blocks.is_empty() {
            context.control(*node, &PeerMessage::Block(BlockMessage::Evict { blocks }));
        }
        if !is_last && *bytes > 0 {
            return None;
        }
        self.walk = Walk::default();
        Some(self.lacking.remove(0))
    }

    pub fn deadline(&self) -> Option<Time> {
        self.lacking.first().map(|_| self.next_page_at)
    }
}

fn may_evict(context: &Context<'_>, node: NodeId) -> bool {
    context.peers.contains_key(&node) && !context.membership.is_voter(node)
}

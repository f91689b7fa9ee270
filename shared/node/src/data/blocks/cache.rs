//! The blocks that a member keeps only to save time: working copies of texts, and word tables.

use super::operations::Purpose;
use super::{Blocks, gc};
use crate::compute::server::word_tables::{TableUse, shelf_number};
use crate::context::Context;
use crate::contract::{Allowance, BlockName};
use crate::state_machine::BlockRef;
use crate::wire::peer::Manifest;
use base::ids::{Hash, NodeId};
use base::limits;
use base::time::Time;
use bytes::Bytes;
use std::collections::BTreeMap;

impl Blocks {
    /// Half of the quota, or of the space on the disk, stays free for the copies that count.
    pub(super) fn has_space_for_working_copies(&self, context: &Context<'_>) -> bool {
        let stored = self.inventory.content_bytes();
        let is_guest = !context.is_own_server(context.me) || !context.profile.durable;
        let free = self.capacity.bytes(stored).unwrap_or(u64::MAX).min(self.disk_free.unwrap_or(u64::MAX));
        free > stored + limits::CHUNK_BYTES_MAX as u64
            && !(is_guest && stored >= limits::GUEST_COPIES_BYTES_MAX)
    }

    /// Keeps a working copy of a chunk that a client adds through this member. The upload does not wait for it.
    pub fn keep_working_copy(
        &mut self,
        context: &mut Context<'_>,
        block: BlockRef,
        bytes: Bytes,
        manifest: Manifest,
    ) {
        let name = BlockName::of_ref(&block);
        if !self.inventory.contains(name) && self.has_space_for_working_copies(context) {
            let ticket = context.tickets.next();
            let purpose = Purpose::Take { from: context.me, ticket, manifest, allowance: Allowance::Normal };
            self.put(context, name, bytes, purpose);
        }
    }

    /// Deletes working copies, unless this member has become a voter, or an upload relies on them.
    pub(super) fn evict(&mut self, context: &mut Context<'_>, from: NodeId, mut names: Vec<BlockName>) {
        if context.leader != Some(from) || context.membership.is_voter(context.me) {
            return;
        }
        names.retain(|name| !self.inventory.is_awaited(*name));
        for name in &names {
            self.announcer.dropped(*name, context.now);
        }
        if gc::delete(context, &mut self.inventory, names) {
            self.capacity.open();
        }
    }

    /// Registers what a pruning has done. Without `digests`, it has failed, and the shelves are deleted instead.
    pub fn pruned(
        &mut self,
        context: &mut Context<'_>,
        digests: Option<BTreeMap<BlockName, Hash>>,
        tables: Vec<(BlockName, TableUse)>,
    ) {
        let has_failed = digests.is_none();
        let mut unwanted = self.gc.shelves.end(digests.unwrap_or_default());
        if !has_failed {
            unwanted.clear();
            for (name, usage) in tables {
                match usage {
                    TableUse::Written { bytes } => self.written(name, bytes, context.now),
                    TableUse::Read | TableUse::Failed | TableUse::Emptied => unwanted.push(name),
                }
            }
        }
        if gc::delete(context, &mut self.inventory, unwanted) {
            self.gc.cache_cleared(context.now);
        }
    }

    /// Registers what a task that began at `since` has done with word tables.
    pub fn used_tables(
        &mut self,
        context: &mut Context<'_>,
        tables: Vec<(BlockName, TableUse)>,
        since: Time,
    ) {
        let may_be_stale = self.gc.has_cleared_cache_since(since);
        let mut unwanted = Vec::new();
        for (name, usage) in tables {
            match usage {
                TableUse::Read => {
                    self.inventory.touch(name, context.now);
                    self.gc.tables_used_at = context.now;
                }
                // The other tables on it are worth another pruning.
                TableUse::Written { bytes } if shelf_number(name).is_some() => {
                    self.written(name, bytes, context.now);
                    self.gc.shelves.written(name);
                    if may_be_stale {
                        self.gc.prune_again(context.now);
                    }
                }
                TableUse::Written { bytes } if !may_be_stale => self.written(name, bytes, context.now),
                TableUse::Written { .. } | TableUse::Failed | TableUse::Emptied => unwanted.push(name),
            }
        }
        gc::delete(context, &mut self.inventory, unwanted);

        self.trim_partials(context, 0);
        let excess = self.inventory.partial_bytes().saturating_sub(limits::PARTIALS_BYTES_MAX);
        if excess > limits::PARTIALS_BYTES_MAX / 8 {
            gc::evict_partials(context, &mut self.inventory, excess);
        }
    }
}

//! Block locations. Members announce a bitmap per manifest to the leader, which keeps them in memory only.

use super::backlog::{Backlog, PAGE_INTERVAL, Walk};
use crate::context::Context;
use crate::contract::{BlockName, Ticket};
use crate::data::blocks::inventory::Inventory;
use crate::state_machine::{BlockRef, JobState, State, StateMachine};
use crate::steps;
use crate::wire::peer::Manifest;
use base::ids::{JobId, NodeId};
use base::limits;
use base::time::{Duration, Time};
use bytes::Bytes;
use std::collections::{BTreeMap, BTreeSet};

/// The size of the largest bitmap.
const HOLDINGS_BYTES_MAX: usize = limits::JOB_TASKS_MAX / 8;

/// The blocks of a text, also in the trash, or of a table, in order; empty if it does not exist. The state does not list partials.
pub(crate) fn refs_of(machine: &StateMachine, manifest: Manifest) -> &[BlockRef] {
    steps::step();
    match manifest {
        Manifest::Document(id) => machine.stored_text(id).map_or(&[], |document| &document.blocks),
        Manifest::Table(id) => match machine.state().jobs.get(&id).map(|job| &job.state) {
            Some(JobState::Done(result)) => &result.table,
            _ => &[],
        },
        Manifest::Partials(_) => &[],
    }
}

pub(crate) fn blocks_of(machine: &StateMachine, manifest: Manifest) -> Vec<BlockName> {
    refs_of(machine, manifest).iter().map(BlockName::of_ref).collect()
}

/// Everything whose blocks must be kept. Collection, repair and backups all start from here, or from a [`Walk`] over the same.
pub(crate) fn manifests(machine: &StateMachine) -> impl Iterator<Item = Manifest> {
    machine.stored_texts(None).map(Manifest::Document).chain(manifests_of_jobs(machine.state()))
}

pub(super) fn manifests_of_jobs(state: &State) -> impl Iterator<Item = Manifest> {
    state.jobs.values().filter_map(|job| match job.state {
        JobState::Running => Some(Manifest::Partials(job.id)),
        JobState::Done(_) => Some(Manifest::Table(job.id)),
        JobState::Cancelled { .. } | JobState::Failed { .. } | JobState::Deleted(_) => None,
    })
}

/// The maximum number of announced manifests that the leader has not applied yet.
const AHEAD_MAX: usize = 1024;

/// The leader's map of which member holds which block.
#[derive(Debug, Default)]
pub(crate) struct HolderMap {
    held: BTreeMap<Manifest, BTreeMap<NodeId, Vec<u8>>>,
    /// Manifests that were not in the state when they were announced.
    ahead: BTreeSet<Manifest>,
    version: u64,
}

impl HolderMap {
    /// Records an announcement, possibly for a manifest that is not (or never) applied. Returns whether it differs.
    pub fn receive(&mut self, machine: &StateMachine, node: NodeId, manifest: Manifest, bits: &[u8]) -> bool {
        if !is_in(machine, manifest) {
            if self.ahead.len() >= AHEAD_MAX {
                // Safe to drop: valid announcements are repeated periodically.
                let never_came =
                    std::mem::take(&mut self.ahead).into_iter().filter(|ahead| !is_in(machine, *ahead));
                never_came.for_each(|manifest| self.forget(manifest));
            }
            self.ahead.insert(manifest);
        }
        self.set(node, manifest, bits)
    }

    /// Replaces a node's bitmap for a manifest. Returns whether it changed.
    pub fn set(&mut self, node: NodeId, manifest: Manifest, bits: &[u8]) -> bool {
        let has_changed = if bits.iter().all(|byte| *byte == 0) || bits.len() > HOLDINGS_BYTES_MAX {
            self.held.get_mut(&manifest).and_then(|nodes| nodes.remove(&node)).is_some()
        } else {
            let before = self.held.entry(manifest).or_default().insert(node, bits.to_vec());
            before.is_none_or(|before| before != bits)
        };
        self.version += u64::from(has_changed && !matches!(manifest, Manifest::Partials(_)));
        has_changed
    }

    /// Grows whenever the holders of a text or a table change.
    pub fn version(&self) -> u64 {
        self.version
    }

    pub fn add(&mut self, node: NodeId, manifest: Manifest, index: u32) {
        self.version += 1;
        let bits = self.held.entry(manifest).or_default().entry(node).or_default();
        let byte = index as usize / 8;
        if byte < HOLDINGS_BYTES_MAX {
            bits.resize(bits.len().max(byte + 1), 0);
            bits[byte] |= 1 << (index % 8);
        }
    }

    pub fn remove(&mut self, node: NodeId, manifest: Manifest, index: u32) {
        self.version += 1;
        let bits = self.held.get_mut(&manifest).and_then(|nodes| nodes.get_mut(&node));
        if let Some(byte) = bits.and_then(|bits| bits.get_mut(index as usize / 8)) {
            *byte &= !(1 << (index % 8));
        }
    }

    pub fn holds(&self, node: NodeId, manifest: Manifest, index: u32) -> bool {
        let bits = self.held.get(&manifest).and_then(|nodes| nodes.get(&node));
        bits.is_some_and(|bits| bit(bits, index))
    }

    pub fn holders(&self, manifest: Manifest, index: u32) -> impl Iterator<Item = NodeId> {
        let nodes = self.held.get(&manifest).into_iter().flatten();
        nodes.filter(move |(_, bits)| bit(bits, index)).map(|(node, _)| *node)
    }

    /// The indexes below `blocks` that no node in `here` holds.
    pub fn without_holder(&self, manifest: Manifest, blocks: usize, here: &BTreeSet<NodeId>) -> Vec<u32> {
        steps::step();
        let nodes = self.held.get(&manifest).into_iter().flatten();
        let held: Vec<&[u8]> =
            nodes.filter(|(node, _)| here.contains(node)).map(|(_, bits)| bits.as_slice()).collect();
        (0..blocks as u32).filter(|index| !held.iter().any(|bits| bit(bits, *index))).collect()
    }

    pub fn forget(&mut self, manifest: Manifest) {
        self.version += 1;
        self.held.remove(&manifest);
    }
}

fn is_in(machine: &StateMachine, manifest: Manifest) -> bool {
    match manifest {
        Manifest::Document(id) => machine.stored_text(id).is_some(),
        Manifest::Table(id) | Manifest::Partials(id) => machine.state().jobs.contains_key(&id),
    }
}

fn bit(bits: &[u8], index: u32) -> bool {
    bits.get(index as usize / 8).is_some_and(|byte| byte & (1 << (index % 8)) != 0)
}

/// Schedules this member's announcements to the leader.
#[derive(Debug, Default)]
pub(crate) struct Announcer {
    backlog: Backlog,
    due: Option<Time>,
    /// Announcements in flight, with the time they were sent.
    unacknowledged: BTreeMap<Ticket, (Time, Vec<Manifest>)>,
    /// When to announce the next page of `refreshed` again.
    refresh_at: Option<Time>,
    refreshed: Walk,
    /// Blocks that were dropped, while `search` looks for the manifests that name them.
    dropped: BTreeSet<BlockName>,
    search: Backlog,
    /// The receipts of running jobs, once their tasks are known.
    receipts: BTreeMap<JobId, Vec<BlockName>>,
}

/// Batches consecutive changes into one announcement.
const ANNOUNCE_DELAY: Duration = Duration::from_millis(200);

/// An unacknowledged announcement is resent after this time.
const ACK_TIMEOUT: Duration = Duration::from_secs(1);

/// A page of manifests is announced again at this interval. That corrects stale entries at the leader, such as those left by
/// reordered messages.
const REFRESH_INTERVAL: Duration = Duration::from_secs(15);

/// Further pages wait while this many announcements are unacknowledged.
const IN_FLIGHT_MAX: usize = 8;

/// The size limit of one message.
const ANNOUNCEMENT_BYTES: usize = 64 << 10;

impl Announcer {
    /// Schedules a full announcement, because the leader changed or may have missed one.
    pub fn everything(&mut self, now: Time) {
        self.backlog.add_all();
        self.due = Some(now);
        self.unacknowledged.clear();
    }

    pub fn sent(&mut self, ticket: Ticket, held: &[(Manifest, Bytes)], now: Time) {
        self.unacknowledged.insert(ticket, (now, held.iter().map(|(manifest, _)| *manifest).collect()));
    }

    pub fn acknowledged(&mut self, ticket: Ticket, now: Time) {
        self.unacknowledged.remove(&ticket);
        if self.has_work() {
            self.due.get_or_insert(now);
        }
    }

    fn has_work(&self) -> bool {
        !self.backlog.is_empty() || !self.search.is_empty()
    }

    /// Announces the manifests that name a block which is no longer stored.
    pub fn dropped(&mut self, name: BlockName, now: Time) {
        self.dropped.insert(name);
        self.search.add_all();
        self.due = Some(now);
    }

    fn search_page(&mut self, context: &Context<'_>) {
        for manifest in self.search.take(context.machine) {
            if self.dropped.iter().any(|name| manifest.may_name(*name))
                && self.blocks(context, manifest).iter().any(|name| self.dropped.contains(name))
            {
                self.backlog.add(manifest);
            }
        }
        if self.search.is_empty() {
            self.dropped.clear();
        }
    }

    /// Announces which of a job's partials are cached here.
    pub fn set_receipts(&mut self, job: JobId, receipts: Vec<BlockName>, now: Time) {
        self.receipts.insert(job, receipts);
        self.at_once(Manifest::Partials(job), now);
    }

    /// Must be called when a job ends.
    pub fn forget_receipts(&mut self, is_stale: impl Fn(JobId) -> bool) {
        self.receipts.retain(|job, _| !is_stale(*job));
    }

    fn blocks(&self, context: &Context<'_>, manifest: Manifest) -> Vec<BlockName> {
        match manifest {
            Manifest::Partials(id) => self.receipts.get(&id).cloned().unwrap_or_default(),
            _ => blocks_of(context.machine, manifest),
        }
    }

    fn resend(&mut self, now: Time) {
        let is_late = |_: &Ticket, (at, _): &mut (Time, Vec<Manifest>)| now.since(*at) >= ACK_TIMEOUT;
        for (_, manifests) in self.unacknowledged.extract_if(.., is_late).map(|(_, sent)| sent) {
            manifests.into_iter().for_each(|manifest| self.backlog.add(manifest));
            self.due = Some(now);
        }
    }

    fn refresh(&mut self, context: &Context<'_>) {
        if self.refresh_at.is_some_and(|at| at <= context.now) {
            self.refreshed
                .page(context.machine)
                .0
                .into_iter()
                .for_each(|manifest| self.backlog.add(manifest));
            self.due = Some(context.now);
        }
        if self.refresh_at.is_none_or(|at| at <= context.now) {
            self.refresh_at = Some(context.now + REFRESH_INTERVAL);
        }
    }

    /// Announces a manifest without delay, because the scheduler may be waiting for it.
    pub fn at_once(&mut self, manifest: Manifest, now: Time) {
        self.backlog.add(manifest);
        self.due = Some(now);
    }

    pub fn soon(&mut self, manifest: Manifest, now: Time) {
        self.backlog.add(manifest);
        self.due.get_or_insert(now + ANNOUNCE_DELAY);
    }

    pub fn deadline(&self) -> Option<Time> {
        let again = self.unacknowledged.values().map(|(at, _)| *at + ACK_TIMEOUT);
        again.chain(self.due).chain(self.refresh_at).min()
    }

    /// Returns the announcements that are due, one batch per message; none while there is no leader.
    pub fn take(&mut self, context: &Context<'_>, inventory: &Inventory) -> Vec<Vec<(Manifest, Bytes)>> {
        self.resend(context.now);
        self.refresh(context);
        if context.leader.is_none() || self.due.is_none_or(|due| due > context.now) {
            if context.leader.is_none() {
                self.due = None;
            }
            return Vec::new();
        }
        self.search_page(context);
        let (changed, others) = self.backlog.take_apart(context.machine);
        let goes_on = self.has_work() && self.unacknowledged.len() < IN_FLIGHT_MAX;
        self.due = goes_on.then(|| context.now + PAGE_INTERVAL);
        // Skip empty bitmaps, unless they may correct an earlier announcement.
        let held = |manifest| (manifest, bitmap(self.blocks(context, manifest), inventory));
        let others: Vec<_> = others.into_iter().map(held).filter(|(_, bits)| !bits.is_empty()).collect();
        batches(others.into_iter().chain(changed.into_iter().map(held)))
    }
}

/// A bit for each of these blocks that is stored here; empty if there are none.
fn bitmap(blocks: Vec<BlockName>, inventory: &Inventory) -> Bytes {
    let mut bits = vec![0u8; blocks.len().div_ceil(8)];
    for (index, name) in blocks.into_iter().enumerate() {
        if inventory.contains(name) {
            bits[index / 8] |= 1 << (index % 8);
        }
    }
    if bits.iter().all(|byte| *byte == 0) {
        bits.clear();
    }
    bits.into()
}

fn batches(sent: impl Iterator<Item = (Manifest, Bytes)>) -> Vec<Vec<(Manifest, Bytes)>> {
    let mut batches: Vec<Vec<(Manifest, Bytes)>> = Vec::new();
    let mut bytes_left = 0usize;
    for (manifest, bits) in sent {
        let bytes = bits.len() + 16;
        match batches.last_mut() {
            Some(batch) if bytes_left >= bytes => batch.push((manifest, bits)),
            _ => {
                batches.push(vec![(manifest, bits)]);
                bytes_left = ANNOUNCEMENT_BYTES;
            }
        }
        bytes_left = bytes_left.saturating_sub(bytes);
    }
    batches
}

/// Every block that must be kept: those of the texts, the trash and the results. One that several of them share is repeated.
pub fn live_blocks(machine: &StateMachine) -> impl Iterator<Item = BlockRef> {
    manifests(machine).flat_map(|manifest| refs_of(machine, manifest)).copied()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::desk::add_empty_text;
    use base::ids::DocumentId;

    fn node(n: u8) -> NodeId {
        NodeId::from_bytes([n; 10])
    }

    #[test]
    fn the_leader_remembers_the_last_word_of_each_member() {
        let manifest = Manifest::Document(DocumentId::from_bytes([1; 10]));
        let mut map = HolderMap::default();
        map.set(node(1), manifest, &[0b101]);
        map.set(node(2), manifest, &[0b100, 0b1]);
        let holders = |map: &HolderMap, index| map.holders(manifest, index).collect::<Vec<_>>();
        assert_eq!(holders(&map, 0), [node(1)]);
        assert_eq!(holders(&map, 1), []);
        assert_eq!(holders(&map, 2), [node(1), node(2)]);
        assert_eq!(holders(&map, 8), [node(2)]);
        assert_eq!(holders(&map, u32::MAX), []);
        map.add(node(1), manifest, 20);
        assert!(map.holds(node(1), manifest, 20));
        map.set(node(1), manifest, &[0b10]);
        assert_eq!((holders(&map, 1), holders(&map, 20)), (vec![node(1)], vec![]));
        map.set(node(2), manifest, &[]);
        assert_eq!(holders(&map, 2), []);
    }

    #[test]
    fn announcements_are_bounded() {
        let manifest = Manifest::Partials(JobId::from_bytes([1; 10]));
        let mut map = HolderMap::default();
        map.set(node(1), manifest, &vec![1; HOLDINGS_BYTES_MAX + 1]);
        assert_eq!(map.holders(manifest, 0).count(), 0);
        map.add(node(1), manifest, u32::MAX);
        assert!(!map.holds(node(1), manifest, u32::MAX));
    }

    #[test]
    fn unknown_manifests_do_not_crowd_out_known_ones() {
        let (mut map, mut state) = (HolderMap::default(), StateMachine::default());
        let document = |n: u16| {
            let mut id = [0; 10];
            id[..2].copy_from_slice(&n.to_be_bytes());
            DocumentId::from_bytes(id)
        };
        let known = Manifest::Document(document(u16::MAX));
        map.receive(&state, node(1), known, &[1]);
        add_empty_text(&mut state, document(u16::MAX));
        for n in 0..3 * AHEAD_MAX as u16 {
            map.receive(&state, node(2), Manifest::Document(document(n)), &[1]);
            assert!(map.held.len() <= AHEAD_MAX + 1);
        }
        assert!(map.holds(node(1), known, 0), "what came to be is kept");
    }

    #[test]
    fn many_small_announcements_share_a_message() {
        let one = |n: u8| (Manifest::Table(JobId::from_bytes([n; 10])), Bytes::from(vec![1; 2000]));
        let batches = batches((0..100).map(one));
        assert_eq!(batches.iter().map(Vec::len).collect::<Vec<_>>(), [32, 32, 32, 4]);
    }
}

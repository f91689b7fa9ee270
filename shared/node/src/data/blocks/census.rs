//! The leader counts the copies of all blocks, a page at a time, for the [judgement of safety](crate::safety).

use super::backlog::{PAGE_INTERVAL, Walk};
use super::holdings::{self, HolderMap};
use super::placement::{self, Copies, Place};
use crate::context::Context;
use crate::wire::peer::{CopyCount, IncompleteText, Manifest};
use base::ids::NodeId;
use base::time::{Duration, Time};
use std::collections::{BTreeMap, BTreeSet};

/// Members announce their blocks to a new leader, and those of a new text, within this time.
const ANNOUNCED_WITHIN: Duration = Duration::from_secs(1);

/// The pause between two counts: this much, and [`PAUSE_PER_PAGE`] for each page, so that a large store does not keep its leader busy.
const PAUSE: Duration = Duration::from_millis(200);
const PAUSE_PER_PAGE: Duration = Duration::from_millis(40);

#[derive(Debug, Default)]
pub(crate) struct Census {
    /// `None` before the first tick.
    not_before: Option<Time>,
    /// New manifests, and when their announcements will have arrived.
    fresh: BTreeMap<Manifest, Time>,
    /// What the latest count started from.
    basis: Option<Basis>,
    tally: Option<Tally>,
    latest: Option<CopyCount>,
    /// The members that were online for that count.
    counted: Vec<Place>,
}

/// Everything that a count depends on.
#[derive(Debug, PartialEq)]
struct Basis {
    voters: BTreeSet<NodeId>,
    online: Vec<Place>,
    keepers: Vec<Place>,
    copies: Copies,
    holdings_version: u64,
    incomplete: usize,
    fresh: usize,
}

/// A count in progress.
#[derive(Debug)]
struct Tally {
    walk: Walk,
    pages: u32,
    next_page_at: Time,
    /// The number of blocks for each set of holders.
    blocks: BTreeMap<Vec<NodeId>, u64>,
    /// A new manifest has enough copies on the voters of its time, but would seem to lack them until they are announced.
    skips_fresh: bool,
}

impl Census {
    /// `None` until this leader has finished its first count.
    pub fn latest(&self) -> Option<&CopyCount> {
        self.latest.as_ref()
    }

    pub fn has_counted(&self, node: NodeId) -> Option<bool> {
        self.latest.as_ref().map(|_| self.counted.iter().any(|place| place.node == node))
    }

    pub fn added(&mut self, manifest: Manifest, now: Time) {
        self.fresh.insert(manifest, now + ANNOUNCED_WITHIN);
    }

    /// Starts no count for now: there are blocks that it would not see, and that the current voters may lack.
    pub fn postpone(&mut self, now: Time) {
        self.not_before = self.not_before.map(|at| at.max(now + PAUSE));
    }

    /// The gossip's timer is enough to start a count.
    pub fn deadline(&self) -> Option<Time> {
        self.tally.as_ref().map(|tally| tally.next_page_at)
    }

    pub fn tick(&mut self, context: &Context<'_>, map: &HolderMap, incomplete: &[IncompleteText]) {
        if self.tally.is_none()
            && *self.not_before.get_or_insert(context.now + ANNOUNCED_WITHIN) <= context.now
        {
            self.begin(context, map, incomplete);
        }
        let Some(tally) = self.tally.as_mut().filter(|tally| tally.next_page_at <= context.now) else {
            return;
        };
        let (mut page, is_last) = tally.walk.page(context.machine);
        page.retain(|manifest| !(tally.skips_fresh && self.fresh.contains_key(manifest)));
        page.into_iter().for_each(|manifest| tally.add(context, map, manifest, incomplete));
        (tally.pages, tally.next_page_at) = (tally.pages + 1, context.now + PAGE_INTERVAL);
        if let Some((tally, basis)) = self.tally.take_if(|_| is_last).zip(self.basis.as_ref()) {
            self.not_before = Some(context.now + PAUSE + PAUSE_PER_PAGE * tally.pages);
            self.latest = Some(basis.judge(tally.blocks));
            self.counted.clone_from(&basis.online);
        }
    }

    /// Starts a count if its result could differ from the last.
    fn begin(&mut self, context: &Context<'_>, map: &HolderMap, incomplete: &[IncompleteText]) {
        self.not_before = Some(context.now + PAUSE);
        self.fresh.retain(|_, until| *until > context.now);
        let (keepers, copies) = placement::keepers(context);
        let basis = Basis {
            voters: context.membership.voters.clone(),
            online: placement::places(context),
            keepers,
            copies,
            holdings_version: map.version(),
            incomplete: incomplete.len(),
            fresh: self.fresh.len(),
        };
        if self.basis.as_ref() != Some(&basis) {
            let skips_fresh = self.basis.as_ref().is_some_and(|last| !basis.has_newcomer_since(last));
            if !skips_fresh {
                // Their copies were placed among other members, so no later count may skip them either.
                self.fresh.clear();
            }
            let (walk, blocks) = Default::default();
            self.tally = Some(Tally { walk, pages: 0, next_page_at: context.now, blocks, skips_fresh });
            self.basis = Some(basis);
        }
    }
}

impl Tally {
    fn add(
        &mut self,
        context: &Context<'_>,
        map: &HolderMap,
        manifest: Manifest,
        incomplete: &[IncompleteText],
    ) {
        // No failure can make it worse for a block that is gone. Until that is confirmed, a text's holder may only be late.
        let may_be_gone = || match manifest {
            Manifest::Document(id) => incomplete.iter().any(|text| text.document == id),
            Manifest::Table(_) | Manifest::Partials(_) => true,
        };
        for index in 0..holdings::refs_of(context.machine, manifest).len() as u32 {
            let holders: Vec<NodeId> = map.holders(manifest, index).collect();
            if holders.iter().any(|holder| context.is_online(*holder)) || !may_be_gone() {
                *self.blocks.entry(holders).or_default() += 1;
            }
        }
    }
}

impl Basis {
    fn has_newcomer_since(&self, last: &Basis) -> bool {
        let is_new = |place: &Place| last.online.iter().all(|known| known.node != place.node);
        self.voters != last.voters || self.online.iter().any(is_new)
    }

    fn judge(&self, blocks: BTreeMap<Vec<NodeId>, u64>) -> CopyCount {
        let mut count = CopyCount { voters: self.voters.clone(), ..CopyCount::default() };
        for (mut holders, blocks) in blocks {
            let voters: BTreeSet<NodeId> =
                holders.iter().copied().filter(|it| self.voters.contains(it)).collect();
            let is_thin = voters.len() < self.copies.on_voters[0];
            holders.retain(|holder| self.keepers.iter().any(|place| place.node == *holder));
            if is_thin || !placement::is_enough(&self.keepers, &holders, self.copies) {
                count.lacking += blocks;
            }
            if is_thin && !count.thin.contains(&voters) {
                count.thin.push(voters);
            }
        }
        count
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::desk::{Desk, node};
    use raft::Membership;

    /// Nodes 0 and 1 store a new text. Returns how many blocks lack copies in each of the two counts after `change`.
    fn lacking_after(mut desk: Desk, change: impl FnOnce(&mut Desk)) -> [u64; 2] {
        let mut census = Census::default();
        let mut map = HolderMap::default();
        for _ in 0..2 {
            desk.pass(ANNOUNCED_WITHIN);
            census.tick(&desk.context(), &map, &[]);
        }

        let text = Manifest::Document(desk.job(1, 1).0);
        census.added(text, desk.env.now);
        change(&mut desk);
        [0, 1].map(|holder| {
            map.add(node(holder), text, 0);
            desk.pass(2 * PAUSE);
            census.tick(&desk.context(), &map, &[]);
            census.latest().expect("a count").lacking
        })
    }

    #[test]
    fn a_new_text_lacks_no_copies_while_they_are_being_announced() {
        assert_eq!(lacking_after(Desk::leader_of(2), |_| {}), [0, 0]);
    }

    #[test]
    fn a_new_text_is_counted_at_once_when_a_member_returns() {
        let mut desk = Desk::leader_of(2);
        let away = desk.env.peers.remove_entry(&node(2));
        assert_eq!(lacking_after(desk, |desk| desk.env.peers.extend(away)), [1, 1]);
    }

    #[test]
    fn a_new_text_is_in_every_count_after_a_change_of_voters() {
        let replace =
            |desk: &mut Desk| desk.env.membership = Membership::of_voters([0, 3, 4].map(node)).into();
        assert_eq!(lacking_after(Desk::leader_of(4), replace), [1, 1]);
    }
}

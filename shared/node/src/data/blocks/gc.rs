//! Garbage collection of unreferenced blocks.
//!
//! Blocks are stored before their manifest is committed, so each put records a *claim* for that manifest. The claim
//! protects the block while the upload may still be running, even if other manifests that refer to it are deleted.
//! Committing the manifest releases the claim; the block is then deleted with the last manifest that refers to it.
//! A restart forgets the claims: see [`Leftovers`].

use super::backlog::{PAGE, PAGE_INTERVAL, Walk};
use super::holdings;
use super::inventory::{Held, Inventory};
use super::leftovers::{Leftovers, is_running};
use super::shelves::Shelves;
use crate::compute::server::{IS_BUILT_IN, word_tables};
use crate::config::Mutation;
use crate::context::Context;
use crate::contract::{BlockName, BlockOp};
use crate::sorting;
use crate::state_machine::{JobState, State};
use crate::wire::peer::Manifest;
use base::ids::Kind;
use base::limits;
use base::time::{Duration, Time};
use raft::Index;
use std::collections::{BTreeMap, BTreeSet};

const SWEEP_INTERVAL: Duration = Duration::from_secs(10 * 60);

/// A node that has had a leader for this long is assumed to have caught up.
const CATCH_UP: Duration = Duration::from_secs(60);

/// Batches consecutive deletions into one sweep, and is the length of their [`Grace`].
const SWEEP_DELAY: Duration = Duration::from_secs(2);

/// A count fetches many blocks, which share one sweep in this time.
const FETCH_SWEEP_DELAY: Duration = Duration::from_secs(20);

/// The store does not answer deletions, but carries them out within this time.
const DELETION_TIME: Duration = Duration::from_secs(1);

/// A partial used this recently may belong to a running job, even if a restart erased which one.
const PARTIAL_IN_USE: Duration = Duration::from_secs(10 * 60);

/// The cache is cleared between jobs, or else after this time.
const CACHE_WAIT_MAX: Duration = Duration::from_secs(20);

#[derive(Debug, Default)]
pub(crate) struct GarbageCollector {
    /// `None` before the first tick.
    due: Option<Time>,
    /// The next sweep is for blocks that were deleted or found at startup, and not just the periodic one.
    is_requested: bool,
    /// Since when this node has had a leader.
    led_since: Option<Time>,
    sweep: Option<Sweep>,
    grace: Grace,
    pub leftovers: Leftovers,
    pub shelves: Shelves,
    /// Since when partials may contain the words of a deleted text, and the last entry that may have deleted one.
    cache_stale: Option<(Time, Index)>,
    /// From the bookmark: deletions up to this entry are only being replayed.
    pub cache_clean_to: Index,
    /// By this time, the store has carried out the deletions of the last sweep that cleared the cache.
    cache_cleared_at: Time,
    /// When the oldest running server task began.
    pub tasks_since: Option<Time>,
    pub tables_used_at: Time,
}

impl GarbageCollector {
    pub fn text_deleted(&mut self, context: &Context<'_>) {
        self.grace.until = context.now + SWEEP_DELAY;
        self.clear_cache(context);
    }

    /// A text may have been deleted. Partials do not say which texts they are from, so all go that no job is using.
    /// Only the word tables of the remaining texts stay.
    pub fn clear_cache(&mut self, context: &Context<'_>) {
        let since = self.cache_stale.map_or(context.now, |(since, _)| since);
        self.cache_stale = Some((since, context.applied));
        self.soon(context.now);
    }

    /// A task may have put a deleted text back on a shelf.
    pub fn prune_again(&mut self, now: Time) {
        self.shelves.is_due = true;
        self.soon(now);
    }

    /// Whether the cache was cleared after this time. A task that began then may have brought back the words of a deleted text.
    pub fn has_cleared_cache_since(&self, since: Time) -> bool {
        self.cache_cleared_at > since
    }

    /// Deletions have been passed to the store, but a task may still read those blocks for a moment.
    pub fn cache_cleared(&mut self, now: Time) {
        self.cache_cleared_at = now + DELETION_TIME;
    }

    /// The value for the next bookmark.
    pub fn cache_clean_to(&self, applied: Index) -> Index {
        let may_return = self.tasks_since.is_some_and(|since| since < self.cache_cleared_at);
        if self.cache_stale.is_some() || self.sweep.is_some() || self.shelves.are_stale() || may_return {
            self.cache_clean_to
        } else {
            applied
        }
    }

    pub fn is_erasing(&self) -> bool {
        self.is_requested || self.sweep.is_some() || self.leftovers.are_pending() || self.shelves.are_stale()
    }

    /// Schedules a sweep after a manifest was deleted.
    pub fn soon(&mut self, now: Time) {
        let soon = now + SWEEP_DELAY;
        self.due = Some(self.due.map_or(soon, |due| due.min(soon)));
        self.is_requested = true;
    }

    /// Schedules a sweep for a block that was fetched without a claim. Its text may have been deleted while it was on its way.
    pub fn after_fetch(&mut self, now: Time) {
        let later = now + FETCH_SWEEP_DELAY;
        self.due = Some(self.due.map_or(later, |due| due.min(later)));
    }

    /// Schedules an immediate sweep because space is needed.
    pub fn at_once(&mut self, now: Time) {
        self.due = Some(now);
        self.is_requested = true;
    }

    pub fn leader_changed(&mut self, context: &Context<'_>) {
        self.led_since = context.leader.map(|_| self.led_since.unwrap_or(context.now));
    }

    pub fn deadline(&self) -> Option<Time> {
        self.sweep.as_ref().map(|sweep| sweep.next_page_at).or(self.due)
    }

    /// Protects the blocks of a manifest that is committed during a sweep.
    pub fn mark(&mut self, names: &[BlockName]) {
        self.sweep.iter_mut().for_each(|sweep| sweep.referenced.extend(names));
    }

    /// Drops the sweep in progress, because the state was replaced.
    pub fn restart(&mut self) {
        self.sweep = None;
    }

    fn begin_sweep(&mut self, context: &Context<'_>) {
        self.is_requested = false;
        let jobs = || context.state.jobs.values();
        let is_counting = jobs().any(|job| job.state == JobState::Running);
        let stale = self
            .cache_stale
            .take_if(|(since, _)| !is_counting || context.now.since(*since) >= CACHE_WAIT_MAX);
        if self.cache_stale.is_some() {
            self.soon(context.now);
        }

        // The access times of partials do not outlast a restart, but the times of the jobs do.
        let last_job = jobs().map(|job| job.submitted_at).max().filter(|_| context.leader.is_some());
        let is_unused = last_job
            .is_some_and(|at| context.now.since(at.max(self.tables_used_at)) >= limits::PARTIAL_AGE_MAX);
        let clears_cache = is_unused || stale.is_some_and(|(_, index)| index > self.cache_clean_to);
        let is_pruning_due = std::mem::take(&mut self.shelves.is_due);
        self.sweep = Some(Sweep {
            marking: Some(Walk::default()),
            clears_cache,
            frees_leftovers: self.leftovers.are_released(),
            prunes_shelves: IS_BUILT_IN && self.shelves.can_prune && (clears_cache || is_pruning_due),
            ..Sweep::default()
        });
    }

    /// Starts or continues a sweep if due. Returns whether any block was deleted.
    pub fn sweep(&mut self, context: &mut Context<'_>, inventory: &mut Inventory) -> bool {
        let led_for = context.now.since(self.led_since.unwrap_or(context.now));
        if self.leftovers.advance(context, led_for) {
            self.at_once(context.now);
        }

        let next = context.now + SWEEP_INTERVAL.min(context.config.orphan_age);
        if self.sweep.is_none() && *self.due.get_or_insert(next) <= context.now {
            self.due = Some(next);
            self.begin_sweep(context);
        }
        let Some(sweep) = self.sweep.as_mut().filter(|sweep| sweep.next_page_at <= context.now) else {
            return false;
        };
        sweep.next_page_at = context.now + PAGE_INTERVAL;
        if sweep.clears_cache {
            self.cache_cleared_at = context.now + DELETION_TIME;
        }
        if !sweep.mark_page(context) {
            return false;
        }
        let up_to_date = self.led_since.is_some() && led_for >= CATCH_UP.min(context.config.orphan_age);
        let mut names = sweep.collect_page(context, inventory, up_to_date);
        names.retain(|name| !self.grace.spares(*name, context.now));
        let mut any = delete(context, inventory, names);
        if inventory.after(sweep.after).is_none() {
            // The next sweep may have become due meanwhile.
            self.due = self.due.max(Some(sweep.next_page_at));
            if sweep.has_kept_leftovers {
                self.leftovers.found(context);
            }
            if IS_BUILT_IN && !sweep.shelves.is_empty() {
                let shelves = std::mem::take(&mut sweep.shelves);
                self.shelves.order(shelves, std::mem::take(&mut sweep.referenced), context.now);
            }
            self.sweep = None;
            if let Some(end) = self.grace.end_sweep() {
                let end = end.max(context.now + PAGE_INTERVAL);
                self.due = Some(self.due.map_or(end, |due| due.min(end)));
                self.is_requested = true;
            }
            let excess = inventory.partial_bytes().saturating_sub(limits::PARTIALS_BYTES_MAX);
            any |= excess > 0 && evict_partials(context, inventory, excess);
        }
        any
    }
}

/// Keeps the blocks of a deleted text for a moment, also from a sweep that was due earlier, so that its readers can copy them.
#[derive(Debug, Default)]
struct Grace {
    /// Of the latest deletion.
    until: Time,
    /// By this sweep, and until when.
    spared: BTreeMap<BlockName, Time>,
    /// By the one before. Each keeps its time, so that further deletions do not put off its erasure.
    spared_before: BTreeMap<BlockName, Time>,
}

impl Grace {
    fn spares(&mut self, name: BlockName, now: Time) -> bool {
        let until = *self.spared_before.get(&name).unwrap_or(&self.until);
        let is_spared = matches!(name, BlockName::Content(_)) && now < until;
        self.spared.extend(is_spared.then_some((name, until)));
        is_spared
    }

    /// Returns when another sweep has to collect what this one has spared.
    fn end_sweep(&mut self) -> Option<Time> {
        self.spared_before = std::mem::take(&mut self.spared);
        self.spared_before.values().copied().max()
    }
}

/// A mark-and-sweep pass, one page per input.
#[derive(Debug, Default)]
struct Sweep {
    /// `None` once all manifests are marked.
    marking: Option<Walk>,
    referenced: BTreeSet<BlockName>,
    /// The last block that was examined.
    after: Option<BlockName>,
    next_page_at: Time,
    clears_cache: bool,
    prunes_shelves: bool,
    /// Those that may have the tables of deleted texts.
    shelves: Vec<BlockName>,
    frees_leftovers: bool,
    has_kept_leftovers: bool,
}

impl Sweep {
    /// Returns whether all manifests are marked.
    fn mark_page(&mut self, context: &Context<'_>) -> bool {
        let Some(walk) = &mut self.marking else { return true };
        let (page, is_last) = walk.page(context.machine);
        for manifest in page {
            let is_trashed =
                matches!(manifest, Manifest::Document(id) if !context.state.documents.contains_key(&id));
            if is_trashed && context.config.broken(Mutation::TrashIsGarbage) {
                continue;
            }

            self.referenced.extend(holdings::blocks_of(context.machine, manifest));
            if IS_BUILT_IN
                && self.clears_cache
                && context.profile.kind == Kind::Server
                && matches!(manifest, Manifest::Document(_))
            {
                self.referenced.extend(word_tables::stems_of(holdings::refs_of(context.machine, manifest)));
            }
        }
        self.marking.take_if(|_| is_last);
        is_last
    }

    /// Returns the garbage among the next blocks.
    fn collect_page(
        &mut self,
        context: &Context<'_>,
        inventory: &Inventory,
        up_to_date: bool,
    ) -> Vec<BlockName> {
        let mut names = Vec::new();
        for (name, held) in inventory.all_after(self.after).take(PAGE) {
            let is_garbage = match name {
                BlockName::Partial(hash) | BlockName::Receipt(hash) => {
                    let is_old = context.now.since(held.touched) >= limits::PARTIAL_AGE_MAX;
                    let mut is_stale =
                        self.clears_cache && !self.referenced.contains(&word_tables::stem(hash));
                    if IS_BUILT_IN && self.prunes_shelves && word_tables::shelf_number(name).is_some() {
                        self.shelves.push(name);
                        is_stale = false;
                    }
                    (is_old || is_stale) && !is_in_use(context.state, held)
                }
                BlockName::Content(_) if self.referenced.contains(&name) => false,
                BlockName::Content(_) if held.is_leftover() && self.frees_leftovers => true,
                BlockName::Content(_) => {
                    self.has_kept_leftovers |= held.is_leftover();
                    held.is_unclaimed()
                        || up_to_date && !held.is_claimed(context.now, context.config.orphan_age)
                }
            };
            names.extend(is_garbage.then_some(name));
            self.after = Some(name);
        }
        names
    }
}

/// Returns whether there was anything to delete.
pub(super) fn delete(context: &mut Context<'_>, inventory: &mut Inventory, names: Vec<BlockName>) -> bool {
    for name in &names {
        inventory.remove(*name);
    }
    let any = !names.is_empty();
    if any {
        context.block(BlockOp::Delete { names });
    }
    any
}

/// Evicts the least recently used partials to free `bytes`. Returns whether any was deleted.
pub(super) fn evict_partials(context: &mut Context<'_>, inventory: &mut Inventory, bytes: u64) -> bool {
    let spare = inventory.partials().filter(|(_, held)| is_spare(context.state, context.now, held));
    let names = least_used(spare.collect(), bytes);
    delete(context, inventory, names)
}

/// Whether no running job needs this partial.
fn is_spare(state: &State, now: Time, held: &Held) -> bool {
    (held.is_unclaimed() || now.since(held.touched) >= PARTIAL_IN_USE) && !is_in_use(state, held)
}

fn is_in_use(state: &State, held: &Held) -> bool {
    held.manifests().any(|manifest| matches!(manifest, Manifest::Partials(job) if is_running(state, job)))
}

/// Selects the least recently used blocks until they add up to `excess` bytes.
fn least_used(mut spare: Vec<(BlockName, &Held)>, mut excess: u64) -> Vec<BlockName> {
    sorting::sort_by_key(&mut spare, |(name, held)| (held.touched, *name));
    let mut names = Vec::new();
    for (name, held) in spare {
        if excess == 0 {
            break;
        }
        excess = excess.saturating_sub(held.bytes);
        names.push(name);
    }
    names
}

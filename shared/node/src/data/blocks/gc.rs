//! Garbage collection of unreferenced blocks.
//!
//! Blocks are stored before their manifest is committed, so each put records a *claim* for that manifest. The claim
//! protects the block while the upload may still be running, even if other manifests that refer to it are deleted.
//! Committing the manifest releases the claim; the block is then deleted with the last manifest that refers to it.

use super::holdings;
use super::inventory::{Held, Inventory};
use crate::context::Context;
use crate::contract::{BlockName, BlockOp};
use crate::state_machine::{JobState, State};
use crate::wire::peer::Manifest;
use base::limits;
use base::time::{Duration, Time};
use std::collections::BTreeSet;

const SWEEP_INTERVAL: Duration = Duration::from_secs(10 * 60);

/// A node that has had a leader for this long is assumed to have caught up.
const CATCH_UP: Duration = Duration::from_secs(60);

/// Batches consecutive deletions into one sweep.
const SWEEP_DELAY: Duration = Duration::from_secs(2);

/// A partial used this recently may belong to a running job, even if a restart erased which one.
const PARTIAL_IN_USE: Duration = Duration::from_secs(10 * 60);

#[derive(Debug, Default)]
pub(super) struct GarbageCollector {
    /// `None` before the first tick.
    due: Option<Time>,
    /// Since when this node has had a leader.
    led_since: Option<Time>,
}

impl GarbageCollector {
    /// Schedules a sweep after a manifest was deleted.
    pub fn soon(&mut self, now: Time) {
        let soon = now + SWEEP_DELAY;
        self.due = Some(self.due.map_or(soon, |due| due.min(soon)));
    }

    /// Schedules an immediate sweep because space is needed.
    pub fn at_once(&mut self, now: Time) {
        self.due = Some(now);
    }

    pub fn leader_changed(&mut self, context: &Context<'_>) {
        self.led_since = context.leader.map(|_| self.led_since.unwrap_or(context.now));
    }

    pub fn deadline(&self) -> Option<Time> {
        self.due
    }

    /// Sweeps if due. Returns whether any block was deleted.
    pub fn sweep(&mut self, context: &mut Context<'_>, inventory: &mut Inventory) -> bool {
        let next = context.now + SWEEP_INTERVAL.min(context.config.orphan_age);
        if context.now < *self.due.get_or_insert(next) {
            return false;
        }
        self.due = Some(next);
        let catch_up = CATCH_UP.min(context.config.orphan_age);
        let up_to_date = self.led_since.is_some_and(|since| context.now.since(since) >= catch_up);
        let names = collect(context, inventory, up_to_date);
        delete(context, inventory, names)
    }
}

fn delete(context: &mut Context<'_>, inventory: &mut Inventory, names: Vec<BlockName>) -> bool {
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
    let names = least_used(spare(context.state, context.now, inventory).collect(), bytes);
    delete(context, inventory, names)
}

fn spare<'a>(
    state: &State,
    now: Time,
    inventory: &'a Inventory,
) -> impl Iterator<Item = (BlockName, &'a Held)> {
    inventory.partials().filter(move |(_, held)| is_spare(state, now, held))
}

/// Whether no running job needs this partial.
fn is_spare(state: &State, now: Time, held: &Held) -> bool {
    let is_running = |manifest| match manifest {
        Manifest::Partials(id) => state.jobs.get(&id).is_some_and(|job| job.state == JobState::Running),
        Manifest::Document(_) | Manifest::Table(_) => false,
    };
    (held.is_unclaimed() || now.since(held.touched) >= PARTIAL_IN_USE) && !held.manifests().any(is_running)
}

fn collect(context: &Context<'_>, inventory: &Inventory, up_to_date: bool) -> Vec<BlockName> {
    let referenced: BTreeSet<BlockName> = holdings::manifests(context.state)
        .filter(|manifest| !matches!(manifest, Manifest::Partials(_)))
        .flat_map(|manifest| holdings::blocks_of(context.state, manifest, context.config.task_bytes))
        .collect();
    let mut names = Vec::new();
    let (mut spare, mut partial_bytes) = (Vec::new(), 0);
    for (name, held) in inventory.iter() {
        match name {
            BlockName::Partial(_) | BlockName::Receipt(_) => {
                let is_spare = is_spare(context.state, context.now, held);
                if is_spare && context.now.since(held.touched) >= limits::PARTIAL_AGE_MAX {
                    names.push(name);
                    continue;
                }
                partial_bytes += held.bytes;
                if is_spare {
                    spare.push((name, held));
                }
            }
            BlockName::Content(_) if referenced.contains(&name) => {}
            BlockName::Content(_) if held.is_unclaimed() => names.push(name),
            BlockName::Content(_)
                if up_to_date && !held.is_claimed(context.now, context.config.orphan_age) =>
            {
                names.push(name)
            }
            BlockName::Content(_) => {}
        }
    }
    names.extend(least_used(spare, partial_bytes.saturating_sub(limits::PARTIALS_BYTES_MAX)));
    names
}

/// Selects the least recently used blocks until they add up to `excess` bytes.
fn least_used(mut spare: Vec<(BlockName, &Held)>, mut excess: u64) -> Vec<BlockName> {
    spare.sort_unstable_by_key(|(name, held)| (held.touched, *name));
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

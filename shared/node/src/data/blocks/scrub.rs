//! Background scrubbing: slowly verifies all blocks, to find damage while other members still have intact copies.

use super::inventory::Inventory;
use crate::config::Mutation;
use crate::context::Context;
use crate::contract::BlockName;
use base::limits;
use base::time::{Duration, Time};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The pause while the store is empty, capped by the scrub period.
const REST: Duration = Duration::from_secs(60);

/// The pause after startup, and while the store is busy.
const BUSY_DELAY: Duration = Duration::from_secs(1);

#[derive(Debug, Default)]
pub(super) struct Scrub {
    pub position: Position,
    /// Limits the rate of a scrub that is catching up. `None` before the first tick.
    not_before: Option<Time>,
    is_reading: bool,
    /// The number of blocks scrubbed since startup.
    pub blocks: u64,
}

/// The part that outlasts a restart.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(super) struct Position {
    /// The cursor, in name order.
    last: Option<BlockName>,
    /// When the next block is due. After a night without power, that is in the past until the scrub has caught up.
    pub due: Time,
    /// When the last full pass ended.
    pub passed_at: Option<Time>,
}

impl Scrub {
    pub fn resume(&mut self, context: &Context<'_>, position: Position) {
        // The clock may have been ahead.
        let due = position.due.min(context.now + context.config.scrub_period);
        self.position = Position { due, ..position };
        self.not_before = Some(context.now + BUSY_DELAY);
    }

    /// The block to read now.
    pub fn next(&mut self, context: &Context<'_>, inventory: &Inventory, is_idle: bool) -> Option<BlockName> {
        let now = context.now;
        if self.is_reading || self.not_before.is_some_and(|at| now < at.max(self.position.due)) {
            return None;
        }
        if self.not_before.is_none() || inventory.len() == 0 || context.config.broken(Mutation::NoScrub) {
            self.not_before = Some(now);
            self.position.due = now + REST.min(context.config.scrub_period);
            return None;
        }
        if !is_idle {
            self.not_before = Some(now + BUSY_DELAY);
            return None;
        }

        self.position.last = inventory.after(self.position.last).or_else(|| {
            self.position.passed_at = Some(now);
            inventory.after(None)
        });
        self.is_reading = true;
        self.position.last
    }

    /// Records a finished read, successful or not, and paces the next one.
    pub fn read(&mut self, context: &Context<'_>, inventory: &Inventory, bytes: u64) {
        self.is_reading = false;
        self.blocks += 1;

        // One pass makes up for any pause.
        let period = context.config.scrub_period;
        let earliest = Time::ZERO + context.now.since(Time::ZERO + period);
        let share = Duration::from_micros(period.as_micros() as u64 / inventory.len().max(1) as u64);
        self.position.due = self.position.due.max(earliest) + share;
        let pause = Duration::from_micros(bytes.saturating_mul(1_000_000) / limits::SCRUB_BYTES_PER_SECOND);
        self.not_before = Some(context.now + pause);
    }

    pub fn is_overdue(&self, now: Time, inventory: &Inventory) -> bool {
        inventory.len() > 0 && self.position.due <= now
    }

    pub fn deadline(&self, inventory: &Inventory) -> Option<Time> {
        let due = self.not_before?.max(self.position.due);
        (!self.is_reading && inventory.len() > 0).then_some(due)
    }
}

/// The maximum number of damaged blocks whose repair is tracked.
pub(super) const BLOCKS_KNOWN_MAX: usize = 4096;

#[derive(Debug, Default)]
pub(super) struct Damage {
    /// The number of damaged blocks found since startup.
    pub blocks: u64,
    pub blocks_repaired: u64,
    /// Damaged blocks that have not been replaced yet.
    open: BTreeSet<BlockName>,
}

impl Damage {
    pub fn found(&mut self, name: BlockName) {
        self.blocks += 1;
        if self.open.len() < BLOCKS_KNOWN_MAX {
            self.open.insert(name);
        }
    }

    /// Records that an intact copy was stored.
    pub fn repaired(&mut self, name: BlockName) {
        self.blocks_repaired += u64::from(self.open.remove(&name));
    }
}

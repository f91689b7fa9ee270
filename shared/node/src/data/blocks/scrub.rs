//! Background scrubbing: slowly verifies all blocks, to find damage while other members still have intact copies.

use super::inventory::Inventory;
use crate::config::Mutation;
use crate::context::Context;
use crate::contract::BlockName;
use base::ids::Hash;
use base::limits;
use base::time::{Duration, Time};
use std::collections::BTreeSet;

/// The pause after startup or while the store is empty, capped by the scrub period.
const REST: Duration = Duration::from_secs(60);

/// The pause while the store is busy.
const BUSY_DELAY: Duration = Duration::from_secs(1);

#[derive(Debug, Default)]
pub(super) struct Scrub {
    /// `None` before the first tick.
    due: Option<Time>,
    is_reading: bool,
    /// The cursor, in name order. It starts at random, so that a node that restarts often still covers all blocks.
    last: Option<BlockName>,
    pass: Pass,
    /// The number of blocks scrubbed since startup.
    pub blocks: u64,
    /// When the last full pass ended.
    pub passed_at: Option<Time>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Pass {
    #[default]
    None,
    Part,
    Whole,
}

impl Scrub {
    /// The block to read now.
    pub fn next(
        &mut self,
        context: &mut Context<'_>,
        inventory: &Inventory,
        is_idle: bool,
    ) -> Option<BlockName> {
        let rested = context.now + REST.min(context.config.scrub_period);
        let due = *self.due.get_or_insert(rested);
        if self.is_reading || context.now < due {
            return None;
        }
        if inventory.len() == 0 || !is_idle || context.config.broken(Mutation::NoScrub) {
            self.due = Some(if is_idle { rested } else { context.now + BUSY_DELAY });
            return None;
        }
        if self.pass == Pass::None {
            self.pass = Pass::Part;
            self.last = Some(BlockName::Content(Hash::from_bytes(context.rng.bytes())));
        }
        let next = inventory.after(self.last).or_else(|| {
            if self.pass == Pass::Whole {
                self.passed_at = Some(context.now);
            }
            self.pass = Pass::Whole;
            inventory.after(None)
        });
        self.last = next;
        self.is_reading = next.is_some();
        next
    }

    /// Records a finished read, successful or not, and paces the next one.
    pub fn read(&mut self, context: &Context<'_>, inventory: &Inventory, bytes: u64) {
        self.is_reading = false;
        self.blocks += 1;
        let period = context.config.scrub_period.as_micros() as u64;
        let share = Duration::from_micros(period / inventory.len().max(1) as u64);
        let gentle = Duration::from_micros(bytes.saturating_mul(1_000_000) / limits::SCRUB_BYTES_PER_SECOND);
        self.due = Some(context.now + share.max(gentle));
    }

    pub fn deadline(&self, inventory: &Inventory) -> Option<Time> {
        self.due.filter(|_| !self.is_reading && inventory.len() > 0)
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

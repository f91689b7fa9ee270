//! Reading all that is held, slowly, so that damage is found while others have copies to repair it from.

use super::inventory::Inventory;
use crate::config::Mutation;
use crate::context::Context;
use crate::contract::BlockName;
use base::ids::Hash;
use base::limits;
use base::time::{Duration, Time};

/// A node that has just started, or holds nothing, has other things to do first, unless it is to be quicker.
const REST: Duration = Duration::from_secs(60);

/// A store that is at work is left alone for so long.
const BUSY_DELAY: Duration = Duration::from_secs(1);

#[derive(Debug, Default)]
pub(super) struct Scrub {
    /// `None` until it is looked at first.
    due: Option<Time>,
    /// A block is on its way from the disk.
    is_reading: bool,
    /// In the order of names. The first pass begins anywhere: a node that starts often comes to all its blocks all the same.
    last: Option<BlockName>,
    pass: Pass,
    blocks: u64,
    passed_at: Option<Time>,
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
        if self.is_reading || context.now < due || context.config.broken(Mutation::NoScrub) {
            return None;
        }
        if inventory.len() == 0 || !is_idle {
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

    /// The disk gave so many bytes, or should have.
    pub fn read(&mut self, context: &Context<'_>, inventory: &Inventory, bytes: u64) {
        self.is_reading = false;
        self.blocks += 1;
        let period = context.config.scrub_period.as_micros() as u64;
        let share = Duration::from_micros(period / inventory.len().max(1) as u64);
        let gentle = Duration::from_micros(bytes.saturating_mul(1_000_000) / limits::SCRUB_BYTES_PER_SECOND);
        self.due = Some(context.now + share.max(gentle));
    }

    /// Since this node started.
    pub fn blocks(&self) -> u64 {
        self.blocks
    }

    /// When everything that was held had been read, last.
    pub fn passed_at(&self) -> Option<Time> {
        self.passed_at
    }

    pub fn deadline(&self, inventory: &Inventory) -> Option<Time> {
        self.due.filter(|_| !self.is_reading && inventory.len() > 0)
    }
}

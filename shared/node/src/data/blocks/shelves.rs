//! Erases deleted texts from the [shelves](crate::compute::server::word_tables), and keeps the tables of all others.
//!
//! A sweep that clears the cache orders a *pruning*. That runs while no other server task does, because such a task could write back a
//! shelf as it had read it.

use crate::compute::server::word_tables::Pruning;
use crate::contract::BlockName;
use base::ids::Hash;
use base::time::Time;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

#[derive(Debug, Default)]
pub(crate) struct Shelves {
    /// Without a driver that runs server tasks, shelves are deleted instead.
    pub can_prune: bool,
    /// The next sweep has to order a pruning, even if it does not clear the cache.
    pub(super) is_due: bool,
    waiting: Option<Order>,
    /// The shelves that are being pruned.
    running: Option<Vec<BlockName>>,
    /// See [`Pruning::shelves`].
    digests: BTreeMap<BlockName, Hash>,
}

#[derive(Debug)]
struct Order {
    since: Time,
    shelves: Vec<BlockName>,
    remaining: BTreeSet<BlockName>,
}

impl Shelves {
    /// Takes the place of an order that is still waiting.
    pub(super) fn order(&mut self, shelves: Vec<BlockName>, remaining: BTreeSet<BlockName>, now: Time) {
        let since = self.waiting_since().unwrap_or(now);
        self.waiting = Some(Order { since, shelves, remaining });
    }

    pub fn waiting_since(&self) -> Option<Time> {
        self.waiting.as_ref().map(|order| order.since)
    }

    /// Whether a shelf may still have the words of a deleted text.
    pub(super) fn are_stale(&self) -> bool {
        self.is_due || self.waiting.is_some() || self.running.is_some()
    }

    pub fn begin(&mut self) -> Option<Pruning> {
        let Order { shelves, remaining, .. } = self.waiting.take()?;
        let known = shelves.iter().map(|name| (*name, self.digests.get(name).copied())).collect();
        self.running = Some(shelves);
        Some(Pruning { shelves: known, remaining: Arc::new(remaining) })
    }

    /// Returns the shelves that were to be pruned.
    pub(super) fn end(&mut self, digests: BTreeMap<BlockName, Hash>) -> Vec<BlockName> {
        self.digests = digests;
        self.running.take().unwrap_or_default()
    }

    /// Another task has added tables to it.
    pub(super) fn written(&mut self, shelf: BlockName) {
        self.digests.remove(&shelf);
    }
}

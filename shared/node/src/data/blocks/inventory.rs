//! An in-memory index of the local block store, with the claims and access times that garbage collection needs.

use crate::contract::BlockName;
use crate::steps;
use crate::wire::peer::Manifest;
use base::ids::Hash;
use base::time::{Duration, Time};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

#[derive(Debug, Default)]
pub(crate) struct Inventory {
    blocks: BTreeMap<BlockName, Held>,
    /// An index of the blocks' claims.
    claims: BTreeSet<(Manifest, BlockName)>,
    bytes: u64,
    /// Includes receipts.
    partial_bytes: u64,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Held {
    pub bytes: u64,
    /// When it was last put or used.
    pub touched: Time,
    claims: Vec<Claim>,
}

/// Protects a block until its manifest is committed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Claim {
    /// `None` for a block found at startup: claims are not persisted.
    manifest: Option<Manifest>,
    at: Time,
}

impl Held {
    /// Whether a claim is recent enough for its manifest to still be expected.
    pub fn is_claimed(&self, now: Time, orphan_age: Duration) -> bool {
        self.claims.iter().any(|claim| now.since(claim.at) < orphan_age)
    }

    pub fn manifests(&self) -> impl Iterator<Item = Manifest> {
        self.claims.iter().filter_map(|claim| claim.manifest)
    }

    /// Whether it was found at startup, and nothing has claimed it since.
    pub fn is_leftover(&self) -> bool {
        matches!(self.claims[..], [Claim { manifest: None, .. }])
    }

    pub fn is_unclaimed(&self) -> bool {
        self.claims.is_empty()
    }
}

impl Inventory {
    pub fn new(stored: BTreeMap<BlockName, u64>, now: Time) -> Inventory {
        let mut inventory = Inventory::default();
        for (name, bytes) in stored {
            inventory.insert(name, bytes, now);
            if let Some(held) = inventory.blocks.get_mut(&name) {
                held.claims.push(Claim { manifest: None, at: now });
            }
        }
        inventory
    }

    pub fn contains(&self, name: BlockName) -> bool {
        self.blocks.contains_key(&name)
    }

    pub fn get(&self, name: BlockName) -> Option<&Held> {
        self.blocks.get(&name)
    }

    /// The first block after this one, or the first of all.
    pub fn after(&self, name: Option<BlockName>) -> Option<BlockName> {
        self.all_after(name).next().map(|(name, _)| name)
    }

    pub(super) fn all_after(&self, name: Option<BlockName>) -> impl Iterator<Item = (BlockName, &Held)> {
        let from = name.map_or(Bound::Unbounded, Bound::Excluded);
        self.blocks
            .range((from, Bound::Unbounded))
            .inspect(|_| steps::step())
            .map(|(name, held)| (*name, held))
    }

    pub fn insert(&mut self, name: BlockName, bytes: u64, now: Time) {
        let held = self.blocks.entry(name).or_insert(Held { bytes: 0, touched: now, claims: Vec::new() });
        let before = std::mem::replace(&mut held.bytes, bytes);
        held.touched = now;
        self.bytes = self.bytes - before + bytes;
        if !matches!(name, BlockName::Content(_)) {
            self.partial_bytes = self.partial_bytes - before + bytes;
        }
    }

    pub fn claim(&mut self, name: BlockName, manifest: Manifest, now: Time) {
        if let Some(held) = self.blocks.get_mut(&name) {
            held.claims.retain(|claim| claim.manifest != Some(manifest));
            held.claims.push(Claim { manifest: Some(manifest), at: now });
            self.claims.insert((manifest, name));
        }
    }

    /// Releases the claims of a committed manifest, whose references now protect the blocks.
    pub fn release_claims(&mut self, names: impl IntoIterator<Item = BlockName>, manifest: Manifest) {
        for name in names {
            if self.claims.remove(&(manifest, name))
                && let Some(held) = self.blocks.get_mut(&name)
            {
                held.claims.retain(|claim| claim.manifest != Some(manifest));
                held.claims.shrink_to_fit();
            }
        }
    }

    /// Releases the claims of a manifest that has ended, or will never be committed.
    pub fn release_all_claims(&mut self, manifest: Manifest) {
        let first = BlockName::Content(Hash::from_bytes([0; 32]));
        let claims = self.claims.range((manifest, first)..).take_while(|(by, _)| *by == manifest);
        let names: Vec<BlockName> = claims.map(|(_, name)| *name).collect();
        self.release_claims(names, manifest);
    }

    /// Whether a manifest that is not committed yet has claimed the block.
    pub fn is_awaited(&self, name: BlockName) -> bool {
        self.blocks.get(&name).is_some_and(|held| held.manifests().next().is_some())
    }

    pub fn touch(&mut self, name: BlockName, now: Time) {
        if let Some(held) = self.blocks.get_mut(&name) {
            held.touched = now;
        }
    }

    pub fn remove(&mut self, name: BlockName) -> bool {
        let before = self.blocks.remove(&name);
        for manifest in before.iter().flat_map(Held::manifests) {
            self.claims.remove(&(manifest, name));
        }
        let bytes = before.as_ref().map_or(0, |held| held.bytes);
        self.bytes -= bytes;
        if !matches!(name, BlockName::Content(_)) {
            self.partial_bytes -= bytes;
        }
        before.is_some()
    }

    pub fn len(&self) -> usize {
        self.blocks.len()
    }

    pub fn bytes(&self) -> u64 {
        self.bytes
    }

    pub fn partial_bytes(&self) -> u64 {
        self.partial_bytes
    }

    /// The size of all texts and results.
    pub fn content_bytes(&self) -> u64 {
        self.bytes - self.partial_bytes
    }

    /// Partials and receipts.
    pub(super) fn partials(&self) -> impl Iterator<Item = (BlockName, &Held)> {
        let content_before = BlockName::Partial(Hash::from_bytes([0; 32]));
        self.blocks.range(content_before..).inspect(|_| steps::step()).map(|(name, held)| (*name, held))
    }
}

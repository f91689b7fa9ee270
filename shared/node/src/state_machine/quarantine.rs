//! Members that were outvoted in a verified count. They get no tasks until they are pardoned or removed.

use super::apply::Change;
use super::command::Rejection;
use super::sums::{Fingerprint, Sums};
use base::ids::{JobId, NodeId};
use base::limits;
use base::time::Time;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The entry for this id repeats the latest quarantine, and outlasts it. No key has this hash.
const LATEST: NodeId = NodeId::from_bytes(*b"the latest");

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Quarantined(BTreeMap<NodeId, Quarantine>);

/// Why a member is not trusted with tasks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema), schema(as = QuarantineView))]
pub struct Quarantine {
    /// The job in which it returned a wrong count.
    pub job: JobId,
    /// When the quarantine began.
    pub since: Time,
}

impl Quarantined {
    pub fn get(&self, node: NodeId) -> Option<Quarantine> {
        self.0.get(&node).copied().filter(|_| node != LATEST)
    }

    pub fn contains(&self, node: NodeId) -> bool {
        self.get(node).is_some()
    }

    pub fn iter(&self) -> impl Iterator<Item = (NodeId, Quarantine)> {
        self.0.iter().map(|(node, quarantine)| (*node, *quarantine)).filter(|(node, _)| *node != LATEST)
    }

    /// Whether a member has been caught since then, even if it was released later.
    pub(crate) fn has_caught_since(&self, time: Time) -> bool {
        self.0.values().any(|quarantine| quarantine.since >= time)
    }

    pub(super) fn restore(&self, sums: &mut Sums) {
        self.0.iter().for_each(|(node, quarantine)| sums.add(fingerprint(*node, quarantine)));
    }

    /// Keeps the first reason for each member. If the list is full, the oldest entry is released.
    pub(super) fn put(
        &mut self,
        at: Time,
        node: NodeId,
        job: JobId,
        sums: &mut Sums,
        changes: &mut Vec<Change>,
    ) {
        if self.contains(node) {
            return;
        }
        if self.iter().count() >= limits::QUARANTINED_MAX
            && let Some((oldest, _)) = self.iter().min_by_key(|(node, quarantine)| (quarantine.since, *node))
        {
            self.release(oldest, sums, changes);
        }
        let quarantine = Quarantine { job, since: at };
        sums.add(fingerprint(node, &quarantine));
        self.0.insert(node, quarantine);
        changes.push(Change::Quarantined(node));

        if sums.rules.records_latest_quarantine {
            self.release(LATEST, sums, &mut Vec::new());
            sums.add(fingerprint(LATEST, &quarantine));
            self.0.insert(LATEST, quarantine);
        }
    }

    /// The requesting member `by` must not be in quarantine itself.
    pub(super) fn pardon(
        &mut self,
        by: NodeId,
        node: NodeId,
        sums: &mut Sums,
        changes: &mut Vec<Change>,
    ) -> Result<(), Rejection> {
        if !self.contains(node) {
            return Err(Rejection::NotQuarantined(node));
        }
        if self.contains(by) {
            return Err(Rejection::OwnPardon);
        }
        self.release(node, sums, changes);
        Ok(())
    }

    pub(super) fn release(&mut self, node: NodeId, sums: &mut Sums, changes: &mut Vec<Change>) {
        if let Some(quarantine) = self.0.remove(&node) {
            sums.remove(fingerprint(node, &quarantine));
            changes.push(Change::Pardoned(node));
        }
    }
}

fn fingerprint(node: NodeId, quarantine: &Quarantine) -> Fingerprint {
    Fingerprint::of("quarantine", &node, quarantine)
}

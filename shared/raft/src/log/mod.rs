//! The in-memory log (§3.5), with its commit index, latest snapshot and configurations.
//!
//! All entries that have not been compacted stay in memory, so Raft never reads from disk after startup.

mod runs;

use super::membership::Membership;
use super::output::NewError;
use super::storage::{Snapshot, SnapshotMeta};
use super::types::{Entries, Entry, Index, Payload, Position, Term};
use base::ids::{Hash, NodeId};
use bytes::Bytes;
use runs::Runs;
use std::sync::Arc;

#[derive(Clone, Debug, Hash)]
pub(super) struct Log {
    /// The latest snapshot. Some of the entries it covers may be kept for slow followers.
    snapshot: Option<Snapshot>,
    /// The hash of the snapshot's data, which identifies it in transfers.
    digest: Hash,
    /// The cumulative size of the entries up to the snapshot's index.
    snapshot_end: u64,
    /// The last entry that is no longer on disk. Those after `base` are still in memory, for followers that are catching up.
    compacted: Index,
    /// The position just before the first retained entry.
    base: Position,
    /// The cumulative size of the entries up to `base`.
    base_end: u64,
    runs: Runs,
    /// The configuration as of the snapshot, followed by those in later entries. Never empty.
    configurations: Vec<(Index, Arc<Membership>)>,
    commit: Index,
    /// The last index handed to the driver to apply.
    delivered: Index,
    /// See `Mutation::ConfigurationAtCommit`.
    #[cfg(feature = "mutations")]
    pub configuration_at_commit: bool,
}

impl Log {
    /// Rebuilds the log from persistent state. Fails if that state is inconsistent.
    pub fn restore(snapshot: Option<Snapshot>, entries: Vec<Entry>) -> Result<Log, NewError> {
        check_entries(&entries)?;
        if let Some(snapshot) = &snapshot {
            snapshot.meta.check().map_err(NewError::Stored)?;
        }
        let meta = snapshot.as_ref().map(|snapshot| snapshot.meta.clone()).unwrap_or_default();
        let base = restored_base(&meta, &entries)?;
        let mut log = Log {
            compacted: base.index,
            base,
            base_end: 0,
            snapshot_end: 0,
            runs: Runs::default(),
            configurations: vec![(meta.last.index, Arc::new(meta.membership))],
            commit: meta.last.index,
            delivered: meta.last.index,
            digest: snapshot.as_ref().map_or(Hash::of(&[]), |snapshot| Hash::of(&snapshot.data)),
            snapshot,
            #[cfg(feature = "mutations")]
            configuration_at_commit: false,
        };
        log.extend(entries.into_iter().filter(|entry| entry.index > base.index).collect());
        log.snapshot_end = log.end_of(meta.last.index);
        Ok(log)
    }

    /// See `Mutation::EmptyDiskIsCluster`.
    #[cfg(feature = "mutations")]
    pub fn bootstrap_if_empty(&mut self, id: base::ids::NodeId) {
        if self.last() == Position::ZERO {
            self.configurations = vec![(Index::ZERO, Arc::new(Membership::of_voters([id])))];
        }
    }

    pub fn snapshot(&self) -> Option<(&Snapshot, Hash)> {
        self.snapshot.as_ref().map(|snapshot| (snapshot, self.digest))
    }

    pub fn snapshot_index(&self) -> Index {
        self.snapshot.as_ref().map_or(Index::ZERO, |snapshot| snapshot.meta.last.index)
    }

    /// The position just before the first retained entry.
    pub fn base(&self) -> Position {
        self.base
    }

    /// The last entry that is no longer on disk.
    pub fn compacted(&self) -> Index {
        self.compacted
    }

    /// The size of the compacted entries after `index`, or `None` if some have left the memory too.
    pub fn compacted_bytes_after(&self, index: Index) -> Option<u64> {
        if index < self.base.index {
            return None;
        }
        Some(self.end_of(self.compacted) - self.end_of(index.min(self.compacted)))
    }

    pub fn last(&self) -> Position {
        self.runs.last().unwrap_or(self.base)
    }

    pub fn commit(&self) -> Index {
        self.commit
    }

    pub fn delivered(&self) -> Index {
        self.delivered
    }

    /// The current configuration: the latest in the log, committed or not (§4.1).
    pub fn membership(&self) -> &Arc<Membership> {
        &self.newest_configuration().1
    }

    pub fn membership_index(&self) -> Index {
        self.newest_configuration().0
    }

    fn newest_configuration(&self) -> &(Index, Arc<Membership>) {
        #[cfg(feature = "mutations")]
        if self.configuration_at_commit {
            let committed = self.configurations.partition_point(|(index, _)| *index <= self.commit);
            return &self.configurations[committed.max(2).min(self.configurations.len()) - 1];
        }
        self.configurations.last().expect("the first configuration is never removed")
    }

    /// The last three configurations, enough to cover the latest change: new, joint and old.
    pub fn last_change(&self) -> impl Iterator<Item = &Membership> {
        self.configurations.iter().rev().take(3).map(|(_, membership)| &**membership)
    }

    /// Whether `id` is a voter in the latest configuration known to be committed, or in any later one.
    pub fn may_be_voter(&self, id: NodeId) -> bool {
        let settled = self.configurations.partition_point(|(index, _)| *index <= self.commit);
        self.configurations[settled.saturating_sub(1)..].iter().any(|(_, membership)| membership.is_voter(id))
    }

    /// The term at `index`, or `None` if the index is before the base or past the end.
    pub fn term_at(&self, index: Index) -> Option<Term> {
        if index == self.base.index {
            return Some(self.base.term);
        }
        self.runs.get(index).map(|entry| entry.term)
    }

    pub fn contains(&self, position: Position) -> bool {
        self.term_at(position.index) == Some(position.term)
    }

    fn end_of(&self, index: Index) -> u64 {
        self.runs.end_of(index).unwrap_or(self.base_end)
    }

    pub fn uncommitted_bytes(&self) -> u64 {
        self.runs.end(self.base_end) - self.end_of(self.commit)
    }

    /// The number and total size of the entries delivered since the snapshot.
    pub fn since_snapshot(&self) -> (u64, u64) {
        let entries = self.delivered.distance_from(self.snapshot_index());
        (entries, self.end_of(self.delivered).saturating_sub(self.snapshot_end))
    }

    /// Appends entries, which must directly follow the last one.
    pub fn extend(&mut self, entries: Entries) {
        debug_assert!(entries.first().is_none_or(|first| first.index == self.last().index.next()));
        for entry in &entries {
            if let Payload::Membership(membership) = &entry.payload
                && entry.index > self.snapshot_index()
            {
                self.configurations.push((entry.index, membership.clone()));
            }
        }
        self.runs.extend(entries, self.base_end);
    }

    /// Removes the entries from `first` on, and rolls back any configurations among them.
    pub fn truncate(&mut self, first: Index) {
        debug_assert!(first > self.commit, "committed entries stay");
        self.runs.truncate(first);
        self.configurations.retain(|(index, _)| *index < first);
    }

    /// Returns up to `max_bytes` of entries from `first` on. The first entry is included even if it is larger.
    pub fn entries_from(&self, first: Index, max_bytes: usize) -> Entries {
        self.runs.take(first.max(self.base.index.next()), max_bytes as u64)
    }

    /// Returns all entries from `first` on, in the batches in which they were appended.
    pub fn runs_from(&self, first: Index) -> impl Iterator<Item = Entries> {
        self.runs.from(first.max(self.base.index.next()))
    }

    /// Returns our last entry whose index and term are both at most the hint's. No later entry can match a log that
    /// ends at `hint`, so backtracking skips a whole term per round trip (§3.5).
    pub fn find_conflict_by_term(&self, hint: Position) -> Position {
        self.runs.last_not_after(hint).unwrap_or(self.base)
    }

    /// Raises the commit index to `index`, which must be in the log. Returns whether it advanced.
    pub fn commit_to(&mut self, index: Index) -> bool {
        debug_assert!(index <= self.last().index);
        let moves = index > self.commit;
        if moves {
            self.commit = index;
        }
        moves
    }

    /// Adds the committed entries that have not been delivered yet to `committed`.
    pub fn deliver(&mut self, committed: &mut Vec<Entry>) {
        self.runs.copy(self.delivered, self.commit, committed);
        self.delivered = self.commit;
    }

    /// Replaces the entries up to `applied` with a snapshot, keeping a tail of at most `tail_entries` and `tail_bytes`.
    /// Returns the snapshot and the first retained index, for the caller to persist. [`Log::release_to`] frees the memory.
    pub fn compact(
        &mut self,
        applied: Index,
        (data, digest): (Bytes, Hash),
        tail_entries: u64,
        tail_bytes: u64,
    ) -> Option<(Snapshot, Index)> {
        let term = self.term_at(applied)?;
        self.snapshot_end = self.end_of(applied);
        let settled = self.configurations.partition_point(|(index, _)| *index <= applied);
        self.configurations.drain(..settled.saturating_sub(1));
        let meta = SnapshotMeta {
            last: Position { term, index: applied },
            membership: (*self.configurations[0].1).clone(),
        };
        let snapshot = Snapshot { meta, data };
        self.digest = digest;
        self.snapshot = Some(snapshot.clone());

        self.compacted = self.tail_base(applied, tail_entries, tail_bytes);
        Some((snapshot, self.compacted.next()))
    }

    /// Removes the entries up to `base`, which must have been compacted, from memory.
    pub fn release_to(&mut self, base: Index) {
        debug_assert!(base <= self.compacted);
        if let Some(last) = self.runs.get(base) {
            self.base = last.position();
            self.base_end = self.end_of(base);
            self.runs.remove_to(base);
        }
    }

    /// The index just before the longest tail that ends at `applied` and fits both limits.
    fn tail_base(&self, applied: Index, entries: u64, bytes: u64) -> Index {
        let mut base = Index::new(applied.get().saturating_sub(entries)).max(self.compacted);
        let mut excess = (self.end_of(applied) - self.end_of(base)).saturating_sub(bytes);
        for run in self.runs_from(base.next()) {
            for entry in &run {
                if excess == 0 {
                    return base;
                }
                excess = excess.saturating_sub(entry.size() as u64);
                base = entry.index;
            }
        }
        base
    }

    /// Replaces the whole log with a snapshot from the leader.
    pub fn install(&mut self, snapshot: Snapshot, digest: Hash, membership: Membership) {
        let last = snapshot.meta.last;
        self.runs.clear();
        self.compacted = last.index;
        self.base = last;
        self.base_end = 0;
        self.snapshot_end = 0;
        self.configurations = vec![(last.index, Arc::new(membership))];
        self.commit = last.index;
        self.delivered = last.index;
        self.snapshot = Some(snapshot);
        self.digest = digest;
    }
}

fn check_entries(entries: &[Entry]) -> Result<(), NewError> {
    for entry in entries {
        if let Payload::Membership(membership) = &entry.payload {
            membership.check().map_err(|_| NewError::Stored("an impossible configuration"))?;
        }
    }
    for pair in entries.windows(2) {
        if pair[1].index != pair[0].index.next() {
            return Err(NewError::Stored("entries are missing between others"));
        }
        if pair[1].term < pair[0].term {
            return Err(NewError::Stored("terms go down"));
        }
    }
    Ok(())
}

/// Finds the base of a restored log. If the entries overlap the snapshot, the first one becomes the base, because the
/// term of its predecessor is not stored.
fn restored_base(meta: &SnapshotMeta, entries: &[Entry]) -> Result<Position, NewError> {
    let (Some(first), Some(last)) = (entries.first(), entries.last()) else {
        return Ok(meta.last);
    };
    if first.index == Index::ZERO || first.index > meta.last.index.next() {
        return Err(NewError::Stored("entries are missing after the snapshot"));
    }
    if first.index == meta.last.index.next() {
        if first.term < meta.last.term {
            return Err(NewError::Stored("terms go down after the snapshot"));
        }
        return Ok(meta.last);
    }
    let snapshot_offset = meta.last.index.distance_from(first.index) as usize;
    if last.index < meta.last.index || entries[snapshot_offset].term != meta.last.term {
        return Err(NewError::Stored("the snapshot and the entries disagree"));
    }
    Ok(if first.index == Index::new(1) { Position::ZERO } else { first.position() })
}

#[cfg(test)]
mod tests;

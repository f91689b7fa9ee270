//! Notices when the block store stops answering.
//!
//! Tasks read the store without the node's knowledge. So while one is running, the node reads a byte now and then itself.

use crate::contract::BlockName;
use base::time::{Duration, Time};

const PROBE_INTERVAL: Duration = Duration::from_secs(1);

#[derive(Debug, Default)]
pub(super) struct DiskWatch {
    /// They are apart, because a cache may continue to serve one kind.
    reads: Pending,
    writes: Pending,
    probe_at: Option<Time>,
    /// Each probe reads another block, since the last one is in the system's cache.
    pub probed: Option<BlockName>,
}

#[derive(Debug, Default)]
struct Pending {
    operations: usize,
    /// The last answer, or the first operation after a pause. A long queue that moves is no stall.
    moved_at: Time,
}

impl DiskWatch {
    pub fn began(&mut self, is_write: bool, now: Time) {
        let pending = if is_write { &mut self.writes } else { &mut self.reads };
        if pending.operations == 0 {
            pending.moved_at = now;
        }
        pending.operations += 1;
    }

    pub fn ended(&mut self, is_write: bool, now: Time) {
        let pending = if is_write { &mut self.writes } else { &mut self.reads };
        pending.operations -= 1;
        pending.moved_at = now;
    }

    /// Since when reads or writes have had no answer.
    pub fn waiting_since(&self) -> Option<Time> {
        let waiting = [&self.reads, &self.writes].into_iter().filter(|pending| pending.operations > 0);
        waiting.map(|pending| pending.moved_at).min()
    }

    pub fn is_probe_due(&mut self, has_tasks: bool, now: Time) -> bool {
        if !has_tasks || self.reads.operations > 0 {
            self.probe_at = None;
            return false;
        }
        *self.probe_at.get_or_insert(now + PROBE_INTERVAL) <= now
    }
}

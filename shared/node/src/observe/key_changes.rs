//! The authors of key changes, for the timeline. There may be thousands of changes per second, so it reports them in groups.

use super::timeline::report;
use crate::api::What;
use crate::contract::Ready;
use crate::state_machine::{Change, KeyHappened};
use base::time::{Duration, Time};
use std::collections::BTreeMap;

/// An author's first change is reported at once. The following ones are reported together, after this time, then after twice as long, and so on.
const PAUSE_MIN: Duration = Duration::from_secs(10);
const PAUSE_MAX: Duration = Duration::from_secs(600);

/// A node that starts applies its log again. Changes older than this are not reported.
const AGE_MAX: Duration = Duration::from_secs(60);

/// Changes by any further authors are reported without a name.
const AUTHORS_MAX: usize = 100;

#[derive(Debug, Default)]
pub(super) struct KeyChanges {
    /// Authors of recent changes.
    recent: BTreeMap<Option<String>, Recent>,
}

#[derive(Debug)]
struct Recent {
    reported_at: Time,
    pause: Duration,
    /// Not reported yet.
    put: u64,
    deleted: u64,
}

impl KeyChanges {
    /// `at`: when the leader proposed the changes.
    pub fn applied(&mut self, now: Time, at: Time, by: &str, changes: &[Change], ready: &mut Ready) {
        if now.since(at) > AGE_MAX {
            return;
        }
        for change in changes {
            let Change::Key(event) = change else { continue };
            let [put, deleted] = match event.happened {
                KeyHappened::Put { .. } => [1, 0],
                KeyHappened::Deleted => [0, 1],
                KeyHappened::Expired => continue,
            };
            let by = Some(by.to_owned());
            let is_crowded = self.recent.len() >= AUTHORS_MAX && !self.recent.contains_key(&by);
            let by = by.filter(|_| !is_crowded);
            match self.recent.get_mut(&by) {
                Some(recent) => {
                    recent.put += put;
                    recent.deleted += deleted;
                }
                None => {
                    let recent = Recent { reported_at: now, pause: PAUSE_MIN, put: 0, deleted: 0 };
                    self.recent.insert(by.clone(), recent);
                    report(now, What::KeysChanged { put, deleted, by }, ready);
                }
            }
        }
    }

    pub fn update(&mut self, now: Time, ready: &mut Ready) {
        self.recent.retain(|by, recent| {
            if now.since(recent.reported_at) < recent.pause {
                return true;
            }
            let (put, deleted) = (std::mem::take(&mut recent.put), std::mem::take(&mut recent.deleted));
            let is_active = put + deleted > 0;
            if is_active {
                (recent.reported_at, recent.pause) = (now, PAUSE_MAX.min(recent.pause.saturating_mul(2)));
                report(now, What::KeysChanged { put, deleted, by: by.clone() }, ready);
            }
            is_active
        });
    }
}

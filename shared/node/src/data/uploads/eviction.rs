//! When the voters have no space for an upload, the oldest of the trash makes way, and then a project's earlier versions.

use crate::context::{Context, Details};
use crate::state_machine::{Command, Lent};
use crate::wire::invitation::Permission;
use base::limits;
use base::time::{Duration, Time};
use catalogue::{Placement, Rights};

/// The time for members to delete the blocks, and to accept new ones.
const EVICTION_TIME: Duration = Duration::from_secs(4);

/// Contributors and pupils must not be able to erase what they may not even see. A word list erases nothing, since it is often sent for
/// a single question.
pub(super) fn is_allowed(context: &Context<'_>, details: &Details) -> bool {
    context.profile.permission == Permission::Manage
        && details.rights == Rights::All
        && !matches!(details.upload.placement, Placement::HandIn { .. })
        && details.upload.word_list.is_none()
}

/// The chunks of the largest upload that has failed lately. Members keep them for a while, in case it is repeated.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Abandoned {
    bytes: u64,
    until: Time,
}

impl Abandoned {
    pub fn add(&mut self, context: &Context<'_>, bytes: u64) {
        if bytes > self.bytes_at(context.now) {
            *self = Abandoned { bytes, until: context.now + context.config.orphan_age };
        }
    }

    fn bytes_at(self, now: Time) -> u64 {
        if now < self.until { self.bytes } else { 0 }
    }
}

/// Nothing is erased for an upload that may not fit anyway, or that lacks only the space of an abandoned one.
///
/// It has `stored` some bytes so far, and a `chunk` of this size is waiting.
pub(super) fn is_worthwhile(
    context: &Context<'_>,
    details: &Details,
    abandoned: Abandoned,
    stored: u64,
    chunk: usize,
) -> bool {
    let bytes = match details.upload.bytes {
        Some(bytes) => bytes,
        // Only a text's last chunk is short.
        None if chunk < limits::CHUNK_BYTES => stored + chunk as u64,
        None => return false,
    };
    bytes > abandoned.bytes_at(context.now)
        && context.machine.catalogue().can_free(&Lent(context.machine), bytes.saturating_sub(stored))
}

/// Asks the leader to erase texts of about this size. Returns until when that is worth waiting for.
pub(super) fn make_way(context: &mut Context<'_>, bytes: u64) -> Time {
    let texts = context.machine.catalogue().expendable(&Lent(context.machine), bytes);
    if texts.is_empty() {
        return context.now;
    }
    context.submit(Command::Evict { texts }, None);
    context.now + EVICTION_TIME
}

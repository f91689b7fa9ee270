//! When the voters have no space for an upload, the oldest of the trash makes way, and then a project's earlier versions.

use crate::context::{Context, Details};
use crate::state_machine::{Command, Lent};
use crate::wire::invitation::Permission;
use base::time::{Duration, Time};
use catalogue::{Placement, Rights};

/// The time for members to delete the blocks, and to accept new ones.
const EVICTION_TIME: Duration = Duration::from_secs(4);

/// Contributors and pupils must not be able to erase what they may not even see.
pub(super) fn is_allowed(context: &Context<'_>, details: &Details) -> bool {
    context.profile.permission == Permission::Manage
        && details.rights == Rights::All
        && !matches!(details.upload.placement, Placement::HandIn { .. })
}

/// Nothing is erased for an upload that would not fit anyway. It has `stored` some bytes so far.
pub(super) fn can_suffice(context: &Context<'_>, details: &Details, stored: u64) -> bool {
    let lacking = details.upload.bytes.unwrap_or(0).saturating_sub(stored);
    context.machine.catalogue().can_free(&Lent(context.machine), lacking)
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

//! Cluster membership: bootstrap, choosing voters, leadership transfer, shutdown and takeover.

pub(super) mod autopilot;
pub(super) mod bootstrap;
pub(super) mod leader;
pub(super) mod leaving;
pub(super) mod machines;
pub(super) mod reservation;
mod second_disk;
pub(super) mod takeover;
pub(super) mod transfer;

use crate::wire::session::Profile;
use base::ids::Kind;

/// Leader preference, lowest first: members with a disk, then servers before visible tabs before hidden tabs.
fn leader_rank(profile: Option<&Profile>) -> (bool, bool, bool) {
    profile
        .map_or((true, true, false), |profile| (!profile.durable, profile.kind == Kind::Tab, profile.hidden))
}

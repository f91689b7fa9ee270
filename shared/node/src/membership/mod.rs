//! Who belongs to the cluster and who votes: founding it, letting members in, moving leadership, leaving.

pub(super) mod autopilot;
pub(super) mod blocking;
pub(super) mod bootstrap;
pub(super) mod leader;
pub(super) mod leaving;
mod level;
pub(super) mod machines;
pub(super) mod reservation;
mod second_disk;
pub(super) mod takeover;
pub(super) mod transfer;

use crate::wire::session::Profile;
use base::ids::Kind;

/// How good a leader a voter would be: the smaller, the better. One with a disk comes before one without, a server before a tab
/// that is seen, and that before a hidden one.
fn standing(profile: Option<&Profile>) -> (bool, bool, bool) {
    profile
        .map_or((true, true, false), |profile| (!profile.durable, profile.kind == Kind::Tab, profile.hidden))
}

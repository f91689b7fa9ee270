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
pub(super) mod upgrade;

use crate::context::Env;
use base::ids::{Kind, NodeId};

/// Leader preference, lowest first: members with a working disk and a right clock, since keys expire by it; then those with a disk; then servers before
/// visible tabs before hidden tabs.
fn leader_rank(env: &Env, node: NodeId) -> (bool, (bool, bool, bool)) {
    let profile = env.profile_of(node);
    let kind = profile.map(|profile| (!profile.durable, profile.kind == Kind::Tab, profile.hidden));
    (
        env.health.wrong_clocks.contains(&node) || env.health.stalled.contains(&node),
        kind.unwrap_or((true, true, false)),
    )
}

//! Reports members whose disks have lost log entries that they had acknowledged. The leader detects and repairs the loss; operators
//! need to know, because the disk may be failing.

use super::names::name_of;
use super::timeline;
use crate::api::What;
use crate::context::{Env, Observing};
use crate::contract::Ready;
use crate::wire::peer::LostEntries;
use base::collections::map_of;
use base::ids::NodeId;
use base::limits;
use base::time::Duration;
use raft::Status;

/// How long a loss is reported.
const REPORTED_FOR: Duration = Duration::from_secs(24 * 60 * 60);

/// As the leader: records new losses. Returns whether there are any.
pub(crate) fn update(env: &mut Observing<'_>, status: &Status, ready: &mut Ready) -> bool {
    let mut has_changed = false;
    for (node, peer) in &status.peers {
        let Some(loss) = peer.loss else { continue };
        let (acknowledged, kept) = (loss.acknowledged.get(), loss.kept.get());
        // The same loss is seen until it is repaired.
        if env.health.lost_entries.get(node).is_none_or(|known| known.acknowledged != acknowledged) {
            let lost = LostEntries { at: env.stamp(), acknowledged, kept };
            record(env, *node, lost, ready);
            has_changed = true;
        }
    }
    has_changed
}

/// Records the losses that the leader has broadcast.
pub(crate) fn heard(env: &mut Observing<'_>, lost: Vec<(NodeId, LostEntries)>, ready: &mut Ready) {
    for (node, lost) in lost.into_iter().take(limits::ROOM_MEMBERS_MAX) {
        let is_member = env.membership.contains(node) || env.is_online(node);
        if is_member && env.health.lost_entries.get(&node) != Some(&lost) {
            record(env, node, lost, ready);
        }
    }
}

fn record(env: &mut Observing<'_>, node: NodeId, lost: LostEntries, ready: &mut Ready) {
    env.health().lost_entries.insert(node, lost);
    let what = What::EntriesLost { node, name: name_of(env, node), entries: lost.count() };
    timeline::report(lost.at, what, ready);
}

/// Drops old reports, and those of members that have left.
pub(crate) fn forget(env: &mut Observing<'_>) {
    let now = env.clock.estimate(env.now);
    let is_current = |(node, lost): &(&NodeId, &LostEntries)| {
        (env.membership.contains(**node) || env.is_online(**node)) && now.since(lost.at) < REPORTED_FOR
    };
    env.health().lost_entries =
        map_of(env.health.lost_entries.iter().filter(is_current).map(|(node, lost)| (*node, *lost)));
}

pub(crate) fn warning(env: &Env) -> Option<String> {
    let one = |(node, lost): (&NodeId, &LostEntries)| {
        format!(
            "{} lost {} log entries that it had acknowledged, and is sent them again: its data folder was replaced by an older copy, or its disk is failing.",
            name_of(env, *node),
            lost.count()
        )
    };
    let all: Vec<String> = env.health.lost_entries.iter().map(one).collect();
    (!all.is_empty()).then(|| all.join(" "))
}

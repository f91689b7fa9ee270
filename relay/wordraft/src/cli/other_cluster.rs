//! Handles a node whose data belongs to a different cluster than its room.

use super::Global;
use super::backup::amounts;
use super::client;
use super::size::thousands;
use api::{DocumentList, KeyList};
use server::backup::manifest;
use server::driver::idle::IdleNode;
use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;

/// The relay has just refused the node, so it answers soon or not at all.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(5);

/// Resets the node to join the room's cluster, if that loses no data: the node has received nothing, or it is the only
/// voter of an unused cluster. It gets a new id, and its old log is renamed. Returns whether it was reset.
pub fn start_over(folder: &Path) -> bool {
    let Ok(idle) = IdleNode::open_member(folder) else { return false };
    let is_alone = idle.known.membership.all_voters() == BTreeSet::from([idle.node]);
    let loses_nothing = idle.is_empty() || is_alone && idle.known.machine.state().is_unused();
    loses_nothing && idle.step_back().is_ok()
}

/// A hint that describes both clusters and lists the operator's options.
pub async fn remedies(global: &Global, folder: &Path) -> String {
    let own = IdleNode::open(folder).map(|IdleNode { cluster, known, .. }| {
        amounts(&manifest(Some(cluster), known.last.index, &known.machine))
    });
    let own = own.unwrap_or_else(|_| "data that cannot be read now".to_owned());
    let room = tokio::time::timeout(ANSWER_TIMEOUT, amounts_in_room(global)).await.ok().flatten();
    let room = room.unwrap_or_else(|| "data that its relay does not show here".to_owned());
    let data = folder.display();
    let origin = global.relay.origin();
    format!(
        "this node has {own}, as far as it knows; the room's cluster has {room}. Nothing was changed, and both can stay:\n\
         - to join the room's cluster as a new member, start the node with another folder: --data NEW\n\
         - to continue with this node's data, start all members of its cluster in another room: --relay {origin}/r/OTHER\n\
         - if most of them are lost for good, run `wordraft recover --data {data}` before that"
    )
}

/// `None`: this relay does not answer for the room.
async fn amounts_in_room(global: &Global) -> Option<String> {
    let client = client::of(&global.relay).ok()?;
    let texts = client.get::<DocumentList>("documents").await.ok()?.documents.len();
    let KeyList { keys, cursor, .. } = client.get("kv").await.ok()?;
    let more = if cursor.is_some() { " or more" } else { "" };
    let some = |number: usize, more, what| {
        format!("{}{more} {what}{}", thousands(number as u64), if number == 1 { "" } else { "s" })
    };
    Some(format!("{} and {}", some(keys.len(), more, "key"), some(texts, "", "text")))
}

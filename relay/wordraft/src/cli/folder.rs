//! Finds the data folder of a node without `--data`. The default folder is named after the relay's address and the
//! room. Addresses change, so if that folder has no data, the node looks for another one with the same cluster id.

use super::Global;
use super::client::{self, Client};
use super::failure::Failure;
use super::relay::unusable;
use api::client::Request;
use base::ids::ClusterId;
use node::api::Event;
use server::api::ClusterView;
use server::driver::idle::IdleNode;
use server::driver::{DataDirectory, NodeHandle, RelayAddress, earlier_folders, has_data_here};
use server::http::CLUSTER_HEADER;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// Short, because a relay often starts at the same time as its nodes.
const ASK_AGAIN_AFTER: Duration = Duration::from_millis(500);

/// Finds this cluster's folder from an earlier address of the relay. `None`: use the default folder.
pub async fn of_cluster(global: &Global, relay: &RelayAddress) -> Result<Option<PathBuf>, Failure> {
    if has_data_here(relay).map_err(|error| unusable(&error))? {
        return Ok(None);
    }
    let mut earlier = earlier_folders(relay).map_err(|error| unusable(&error))?;
    if earlier.is_empty() {
        return Ok(None);
    }
    let cluster = cluster_of_room(global).await;
    let is_of_cluster = |folder: &&PathBuf| {
        cluster.is_some() && IdleNode::open(folder).is_ok_and(|node| Some(node.cluster) == cluster)
    };
    let mut found = earlier.iter().find(is_of_cluster).cloned();
    if found.is_none() && cluster.is_some() {
        // A node that starts at the same time locks each folder while it examines it.
        tokio::time::sleep(ASK_AGAIN_AFTER).await;
        earlier = earlier_folders(relay).map_err(|error| unusable(&error))?;
        found = earlier.iter().find(is_of_cluster).cloned();
    }
    if found.is_none() {
        let folders: Vec<String> = earlier.iter().map(|folder| folder.display().to_string()).collect();
        tracing::info!(
            folders = folders.join(", "),
            "older data for a room of this name is not used: it is of another cluster, or the relay does not say which one is here. Name its folder with --data to use it"
        );
    }
    Ok(found)
}

/// Asks the relay for the room's cluster id, waiting until it is reachable. `None`: it refuses, or knows none.
async fn cluster_of_room(global: &Global) -> Option<ClusterId> {
    let client = client::of(&global.relay).ok()?;
    let mut has_logged = false;
    loop {
        match client.get::<ClusterView>("cluster").await {
            Ok(view) if view.cluster.is_some() => return view.cluster,
            Err(error) if error.is_timeout() || !error.is_temporary() => return None,
            Err(error) if error.is(api::code::NO_NODE) => return recorded_cluster(&client).await,
            Ok(_) | Err(_) => {}
        }
        if !std::mem::replace(&mut has_logged, true) {
            tracing::info!(relay = %global.relay, "waiting for the relay: it knows which cluster's data is needed");
        }
        tokio::time::sleep(ASK_AGAIN_AFTER).await;
    }
}

/// The cluster id that the relay has recorded, which is available while all members are offline.
async fn recorded_cluster(client: &Client) -> Option<ClusterId> {
    let answer = client.exchange(Request::get("cluster")).await.ok()?;
    answer.headers.get(CLUSTER_HEADER)?.to_str().ok()?.parse().ok()
}

/// Whether the node starts without data.
pub fn is_new(relay: &RelayAddress, data: Option<&Path>) -> bool {
    match data {
        Some(folder) => !DataDirectory::has_log(folder),
        None => !has_data_here(relay).unwrap_or_default(),
    }
}

/// Warns if `folder` belongs to a relay instead of a node.
pub fn check(folder: &Path) {
    if folder.join("relay").is_dir() && !DataDirectory::has_log(folder) {
        tracing::warn!(
            folder = %folder.display(),
            "this is a relay's folder: the data of its nodes is in node-1 and so on. This node begins without data"
        );
    }
}

/// Warns if the node founded a new cluster, which often means a mistyped room name.
pub async fn warn_if_alone(node: NodeHandle) {
    let mut events = node.events();
    let mut view = node.cluster().await.ok();
    loop {
        if let Some(view) = view.filter(|view| view.leader.is_some()) {
            if view.members.len() == 1 {
                let room = node.room();
                tracing::warn!(%room, "the room was empty, so this node has founded a new cluster. If others should be here, check the room and the relay in the link");
            }
            return;
        }
        view = match events.recv().await {
            Ok(Event::Cluster(view)) => Some(*view),
            Ok(_) => None,
            Err(_) => return,
        };
    }
}

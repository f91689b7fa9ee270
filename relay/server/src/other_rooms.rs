//! Serves the API of rooms that only their members store.
//!
//! The relay hosts no nodes there, so a room gets an [observer](crate::observer) with its first request. The observer stops when
//! the room has been empty for a while, so the relay keeps nothing of an unused room.

use crate::driver::DataError;
use crate::observer::OnDemandNode;
use base::ids::RoomName;
use base::limits;
use node::NodeConfig;
use relay::broker::hub::Hub;
use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Mutex;

const LOG: &str = "relay::server::other_rooms";

/// An observer stops if its room is empty at two consecutive checks, so a reload of the only tab does not restart it.
const CHECK_INTERVAL: Duration = Duration::from_secs(30);

/// The observers of a relay's other rooms. Clones share them.
#[derive(Clone, Debug)]
pub struct OtherRooms {
    hub: Arc<Hub>,
    /// Has one folder for each running observer.
    folder: PathBuf,
    config: NodeConfig,
    check_interval: Duration,
    observers: Arc<Mutex<HashMap<RoomName, OnDemandNode>>>,
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum Unserved {
    #[error("no member is in the room")]
    Empty,
    #[error("a member runs wordraft 0.1")]
    FirstRelease,
    #[error("the relay serves {} other rooms already", limits::OBSERVED_ROOMS_MAX)]
    TooMany,
    #[error(transparent)]
    Data(#[from] DataError),
}

impl OtherRooms {
    /// Deletes what an earlier process has left in `folder`.
    pub(crate) fn new(hub: Arc<Hub>, folder: PathBuf, config: NodeConfig) -> OtherRooms {
        delete(&folder);
        OtherRooms { hub, folder, config, check_interval: CHECK_INTERVAL, observers: Arc::default() }
    }

    pub(crate) fn exists(&self, room: &RoomName) -> bool {
        self.hub.cluster_of(room).is_some() || self.hub.has_members(room)
    }

    pub(crate) async fn observer(&self, room: &RoomName) -> Result<OnDemandNode, Unserved> {
        let mut observers = self.observers.lock().await;
        if let Some(observer) = observers.get(room) {
            return Ok(observer.clone());
        }
        if !self.hub.has_members(room) {
            return Err(Unserved::Empty);
        }
        if self.hub.has_first_release(room) {
            return Err(Unserved::FirstRelease);
        }
        if observers.len() >= limits::OBSERVED_ROOMS_MAX {
            return Err(Unserved::TooMany);
        }
        let data = self.folder.join(room.as_str());
        let observer = OnDemandNode::new(self.hub.clone(), room.clone(), data, self.config.clone())?;
        observers.insert(room.clone(), observer.clone());
        tokio::spawn(self.clone().stop_when_empty(room.clone()));
        Ok(observer)
    }

    async fn stop_when_empty(self, room: RoomName) {
        let mut empty_checks = 0;
        while empty_checks < 2 {
            tokio::time::sleep(self.check_interval).await;
            empty_checks = if self.hub.has_members(&room) { 0 } else { empty_checks + 1 };
        }
        // The lock keeps the room's next observer out of the folder until it is deleted.
        let mut observers = self.observers.lock().await;
        if let Some(observer) = observers.remove(&room) {
            self.stop(&room, observer).await;
        }
    }

    pub(crate) async fn shutdown(&self) {
        for (room, observer) in self.observers.lock().await.drain() {
            self.stop(&room, observer).await;
        }
    }

    async fn stop(&self, room: &RoomName, observer: OnDemandNode) {
        observer.shutdown().await;
        let folder = self.folder.join(room.as_str());
        _ = tokio::task::spawn_blocking(move || delete(&folder)).await;
    }
}

pub(crate) fn delete(folder: &Path) {
    if let Err(error) = std::fs::remove_dir_all(folder)
        && error.kind() != std::io::ErrorKind::NotFound
    {
        tracing::warn!(target: LOG, %error, folder = %folder.display(), "cannot delete a room's folder");
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use base::ids::{ClusterId, NodeId};
    use node::wire::session::{Claim, Kind, Profile};
    use relay::broker::rooms::RoomRecords;
    use relay::broker::{Admitted, Gate};

    #[tokio::test]
    async fn observers_are_limited_and_end_after_the_last_member() {
        let data = tempfile::tempdir().unwrap();
        let hub = Hub::new(
            RoomRecords::open(data.path()).unwrap(),
            Gate::default(),
            None,
            false,
            Vec::new(),
            Default::default(),
        );
        let rooms = OtherRooms::new(hub.clone(), data.path().join("observers"), NodeConfig::default());
        let rooms = OtherRooms { check_interval: Duration::from_millis(10), ..rooms };
        let name = |number: usize| format!("room-{number}").parse::<RoomName>().unwrap();
        let join = |number: usize| {
            let (node, claim) =
                (NodeId::from_bytes([1; 10]), Claim::Fresh { proposed: ClusterId::from_bytes([2; 10]) });
            let (profile, attempt) = (Profile::new("Ada", Kind::Tab), Default::default());
            hub.attach(&name(number), Admitted { node, claim, profile, attempt, evidence: None }).unwrap()
        };
        let last = limits::OBSERVED_ROOMS_MAX;
        assert!(matches!(rooms.observer(&name(0)).await, Err(Unserved::Empty)));
        let mut members: Vec<_> = (0..=last).map(join).collect();
        for number in 0..last {
            rooms.observer(&name(number)).await.unwrap();
        }
        tokio::time::sleep(5 * rooms.check_interval).await;
        assert!(matches!(rooms.observer(&name(last)).await, Err(Unserved::TooMany)));

        members.remove(0);
        let served = async {
            while rooms.observer(&name(last)).await.is_err() {
                tokio::time::sleep(rooms.check_interval).await;
            }
        };
        tokio::time::timeout(Duration::from_secs(30), served).await.expect("the empty room makes way");
        let is_kept = |room| data.path().join("observers").join(room).exists();
        assert_eq!(["room-0", "room-1"].map(is_kept), [false, true]);
    }
}

//! Starts the nodes, and reports on those that run on demand.

use super::{LOG, RoomHost, State, files, keep_time};
use crate::driver::idle::IdleNode;
use crate::driver::{self, Connection, Launch, NodeEnd, NodeHandle, StartError};
use crate::{event_log, long_work};
use base::ids::RoomName;
use node::wire::session::Refusal;
use rooms::{Input, OBSERVATION_INTERVAL, Observation, Role, Status};
use std::convert::Infallible;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::oneshot;
use tokio::time::sleep;

/// A client is waiting for a node that wakes.
const WAKING_INTERVAL: Duration = Duration::from_millis(20);

/// Dropping it stops the node.
pub(super) struct Running {
    /// `None` while it is starting.
    node: Option<NodeHandle>,
    _alive: oneshot::Sender<Infallible>,
}

impl State {
    pub(super) fn node(&self, room: &RoomName) -> Option<&NodeHandle> {
        self.running.get(room)?.node.as_ref().filter(|node| !node.has_ended())
    }
}

impl RoomHost {
    /// Starts the main room's nodes in these folders, and from then on the others as they are needed.
    pub async fn start(self: &Arc<Self>, folders: &[PathBuf]) -> Result<Vec<NodeHandle>, StartError> {
        let mut nodes = Vec::with_capacity(folders.len());
        for (number, folder) in folders.iter().enumerate() {
            let threads = share(self.hosting.threads, folders.len(), number);
            let node = driver::launch(Launch {
                threads,
                ..self.hosting.options(&self.hub, &self.main_room, folder)?
            })
            .await?;
            event_log::start(&node, &nodes, true);
            // Nodes connect in turn, so that one with data claims the room before an empty one founds a new cluster.
            let mut connection = node.connection();
            let _stopped =
                connection.wait_for(|now| *now != Connection::Connecting { trouble: None }).await.is_err();
            nodes.push(node);
        }

        self.handle(Input::Tick);
        tokio::spawn(keep_time(Arc::downgrade(self)));
        Ok(self.main_nodes.get_or_init(|| nodes).clone())
    }

    fn folder(&self, room: &RoomName, role: Role) -> PathBuf {
        match role {
            Role::Keeper => files::of_room(&self.data, room),
            Role::Observer if *room == self.main_room => self.data.join("guest"),
            Role::Observer => files::of_observers(&self.data).join(room.as_str()),
        }
    }

    pub(super) fn run(self: &Arc<Self>, room: RoomName, role: Role) -> Running {
        let (alive, stop) = oneshot::channel();
        let host = self.clone();
        tokio::spawn(async move {
            tracing::debug!(target: LOG, %room, "room woken");
            let failure = host.run_node(&room, role, stop).await.err();
            match &failure {
                Some(error) => {
                    tracing::error!(target: LOG, %room, error, "a room's node has stopped; it will be started again")
                }
                None => tracing::debug!(target: LOG, %room, "room asleep"),
            }

            host.state.lock().running.remove(&room);
            long_work::run(|| {
                if role == Role::Observer && room != host.main_room {
                    files::delete(&host.folder(&room, role));
                }
                // The program's allocator returns freed memory only while it is busy.
                mimalloc::collect(true);
            });
            host.handle(Input::Stopped { room, failure });
        });
        Running { node: None, _alive: alive }
    }

    async fn run_node(
        self: &Arc<Self>,
        room: &RoomName,
        role: Role,
        stop: oneshot::Receiver<Infallible>,
    ) -> Result<(), String> {
        let folder = self.folder(room, role);
        let node = self.launch(room, role, &folder).await.map_err(|error| error.to_string())?;
        if let Some(running) = self.state.lock().running.get_mut(room) {
            running.node = Some(node.clone());
        }

        tokio::select! {
            _ = stop => {}
            () = self.observe(room, &node) => {}
            () = until_cut_off(&node), if role == Role::Observer => {}
        }
        match node.shutdown().await {
            NodeEnd::ShutDown => Ok(()),
            // The next node joins the room's new cluster.
            NodeEnd::Refused(Refusal::OtherCluster { .. })
                if role == Role::Observer || step_back_if_empty(&folder) =>
            {
                Ok(())
            }
            NodeEnd::Refused(Refusal::OtherCluster { .. } | Refusal::NotLost { .. }) => Err(format!(
                "its copy belongs to another cluster than the room does, because `wordraft recover` was used; move {} away, and it fetches a new one",
                folder.display()
            )),
            end => Err(end.to_string()),
        }
    }

    async fn launch(&self, room: &RoomName, role: Role, folder: &Path) -> Result<NodeHandle, StartError> {
        let mut options = self.hosting.options(&self.hub, room, folder)?;
        match role {
            Role::Keeper => {
                options.config.store_bytes_max =
                    options.config.store_bytes_max.min(self.limits.store_bytes_max);
                driver::launch_with(options, |node| node.hold_writes(true)).await
            }
            Role::Observer => {
                let name = Some("relay".to_owned());
                driver::launch(Launch {
                    name,
                    http: None,
                    domain: None,
                    threads: 1,
                    observer: true,
                    ..options
                })
                .await
            }
        }
    }

    /// Returns when the node has ended.
    async fn observe(self: &Arc<Self>, room: &RoomName, node: &NodeHandle) {
        let mut counted_at = None;
        let mut counted = None;
        while let Some(mut observation) = node.inspect(Observation::of).await {
            // The room's label keeps this number while the room sleeps.
            if let Some(applied) = observation.estimated_at() {
                if counted_at != Some(applied)
                    && let Some((texts, _)) = self.size(room).await
                {
                    counted_at = Some(applied);
                    counted = Some(texts);
                }
                if let Some(texts) = counted {
                    observation.set_texts(texts);
                }
            }

            self.handle(Input::Observed(room.clone(), observation.into()));
            match self.read(|rooms| (rooms.phase(room).answers(), rooms.status(room))) {
                (false, _) => sleep(WAKING_INTERVAL).await,
                // Nothing depends on its state any more.
                (true, Status::Unlisted) => drop(node.ended().await),
                (true, _) => sleep(OBSERVATION_INTERVAL).await,
            }
        }
    }
}

/// The relay cuts an observer off when its cluster has ended, and what it knows is then no longer the room's.
async fn until_cut_off(node: &NodeHandle) {
    let mut connection = node.connection();
    for is_connected in [true, false] {
        if connection.wait_for(|now| (*now == Connection::Connected) == is_connected).await.is_err() {
            return std::future::pending().await;
        }
    }
}

/// An empty node may have joined a lost cluster just before that was recovered.
fn step_back_if_empty(folder: &Path) -> bool {
    long_work::run(|| {
        IdleNode::open_member(folder).is_ok_and(|node| node.is_empty() && node.step_back().is_ok())
    })
}

/// Divides `threads` evenly among `count` nodes, with at least one for each.
fn share(threads: usize, count: usize, number: usize) -> usize {
    (threads / count + usize::from(number < threads % count)).max(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_node_gets_at_least_one_thread() {
        let shares =
            |threads, count| (0..count).map(|number| share(threads, count, number)).collect::<Vec<_>>();
        assert_eq!(shares(8, 3), [3, 3, 2]);
        assert_eq!(shares(2, 3), [1, 1, 1]);
    }
}

//! The options of the nodes that run in a relay's process.

use crate::driver::{ComputePool, DataDirectory, Launch, StartError, Way, cores};
use crate::long_work;
use base::ids::RoomName;
use node::NodeConfig;
use relay::broker::hub::Hub;
use std::path::Path;
use std::sync::Arc;

/// What all nodes of a relay have in common.
#[derive(Clone, Debug)]
pub struct Hosting {
    /// The relay's URL, which they advertise.
    pub http: String,
    pub domain: u64,
    pub threads: usize,
    pub pool: Arc<ComputePool>,
    pub config: NodeConfig,
    /// The relay stores nothing, so its nodes only answer requests.
    pub observer: bool,
}

impl Hosting {
    /// `threads`: for all nodes together. By default, as many as the machine has cores.
    pub fn new(
        http: String,
        domain: u64,
        threads: Option<usize>,
        config: NodeConfig,
        observer: bool,
    ) -> Result<Hosting, StartError> {
        let threads = if observer { 1 } else { threads.unwrap_or_else(cores).max(1) };
        Ok(Hosting { http, domain, threads, pool: Arc::new(ComputePool::new(threads)?), config, observer })
    }

    pub fn options(&self, hub: &Arc<Hub>, room: &RoomName, folder: &Path) -> Result<Launch, StartError> {
        let Hosting { http, domain, threads, pool, config, observer } = self.clone();
        Ok(Launch {
            directory: long_work::run(|| DataDirectory::open(folder))?,
            way: Way::Hosted { hub: hub.clone(), room: room.clone() },
            name: None,
            http: Some(http),
            domain: Some(domain),
            threads,
            pool,
            record: None,
            voter: false,
            config,
            observer,
        })
    }
}

//! Serves memcached's text protocol, so that existing cache clients can use the cluster unchanged.
//!
//! Each write is one state machine command, and reads are linearizable. The keys are in the ordinary key-value store,
//! under `mc/`.

mod command;
mod connection;

use crate::driver::NodeHandle;
use base::limits;
use connection::serve;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;
use tokio::net::TcpListener;
use tokio::sync::Semaphore;
use tokio::task::JoinSet;

const LOG: &str = "relay::memcached";

/// Accepts clients until it is dropped.
#[derive(Debug)]
pub struct Listener {
    _task: JoinSet<()>,
}

#[derive(Debug, Default)]
struct Counters {
    connections: AtomicU64,
    total_connections: AtomicU64,
    hits: AtomicU64,
    misses: AtomicU64,
    sets: AtomicU64,
}

impl Listener {
    /// Distributes the clients over `nodes`, of which there is at least one.
    pub fn start(listener: TcpListener, nodes: Vec<NodeHandle>) -> Listener {
        Listener { _task: JoinSet::from_iter([accept(listener, nodes)]) }
    }
}

async fn accept(listener: TcpListener, nodes: Vec<NodeHandle>) {
    let (counters, started) = (Arc::new(Counters::default()), Instant::now());
    let permits = Arc::new(Semaphore::new(limits::CONNECTIONS_MAX as usize));
    // Dropping the set closes all connections.
    let mut clients = JoinSet::new();
    for node in nodes.iter().cycle() {
        let Ok(permit) = permits.clone().acquire_owned().await else { return };
        let (stream, from) = loop {
            match listener.accept().await {
                Ok(accepted) => break accepted,
                // Probably out of file descriptors: wait for clients to disconnect.
                Err(error) => {
                    tracing::debug!(target: LOG, %error, "cannot accept a memcached client");
                    tokio::time::sleep(std::time::Duration::from_millis(50)).await;
                }
            }
        };
        while clients.try_join_next().is_some() {}
        let (node, counters) = (node.clone(), counters.clone());
        clients.spawn(async move {
            let _permit = permit;
            counters.connections.fetch_add(1, Ordering::Relaxed);
            counters.total_connections.fetch_add(1, Ordering::Relaxed);
            if let Err(error) = serve(stream, from.ip(), &node, &counters, started).await {
                tracing::debug!(target: LOG, %error, "a memcached client disconnected");
            }
            counters.connections.fetch_sub(1, Ordering::Relaxed);
        });
    }
}

impl Counters {
    fn reset(&self) {
        for counter in [&self.total_connections, &self.hits, &self.misses, &self.sets] {
            counter.store(0, Ordering::Relaxed);
        }
    }

    /// The response to `stats`, with memcached's names.
    fn stats(&self, started: Instant) -> String {
        let now = relay::os::now().as_millis() / 1000;
        let of = |counter: &AtomicU64| counter.load(Ordering::Relaxed);
        let (hits, misses) = (of(&self.hits), of(&self.misses));
        let numbers = [
            ("pid", u64::from(std::process::id())),
            ("uptime", started.elapsed().as_secs()),
            ("time", now),
            ("curr_connections", of(&self.connections)),
            ("total_connections", of(&self.total_connections)),
            ("cmd_get", hits + misses),
            ("cmd_set", of(&self.sets)),
            ("get_hits", hits),
            ("get_misses", misses),
        ];
        let numbers = numbers.map(|(name, number)| format!("STAT {name} {number}\r\n")).concat();
        format!("STAT version {}\r\n{numbers}END", env!("CARGO_PKG_VERSION"))
    }
}

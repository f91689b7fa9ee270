//! Serves memcached's text protocol, so that existing cache clients can use the cluster unchanged.
//!
//! Each write is one state machine command, and reads are linearizable. The keys are in the ordinary key-value store,
//! under `mc/`.

mod command;
mod connection;

use crate::driver::NodeHandle;
use base::limits;
use connection::Connection;
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Instant, SystemTime, UNIX_EPOCH};
use tokio::io::{BufReader, BufWriter};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Semaphore;
use tokio::task::{JoinHandle, JoinSet};

const LOG: &str = "relay::memcached";

/// Accepts clients until it is dropped.
#[derive(Debug)]
pub struct Listener {
    task: JoinHandle<()>,
}

#[derive(Debug)]
struct Counters {
    since: Instant,
    connections: AtomicU64,
    total_connections: AtomicU64,
    hits: AtomicU64,
    misses: AtomicU64,
    sets: AtomicU64,
}

impl Listener {
    /// Distributes the clients over `nodes`, of which there is at least one.
    pub fn start(listener: TcpListener, nodes: Vec<NodeHandle>) -> Listener {
        Listener { task: tokio::spawn(accept(listener, nodes)) }
    }
}

impl Drop for Listener {
    fn drop(&mut self) {
        self.task.abort();
    }
}

async fn accept(listener: TcpListener, nodes: Vec<NodeHandle>) {
    let counters = Arc::new(Counters::new());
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
            if let Err(error) = serve(stream, from.ip(), &node, &counters).await {
                tracing::debug!(target: LOG, %error, "a memcached client disconnected");
            }
            counters.connections.fetch_sub(1, Ordering::Relaxed);
        });
    }
}

async fn serve(
    mut stream: TcpStream,
    from: IpAddr,
    node: &NodeHandle,
    counters: &Counters,
) -> std::io::Result<()> {
    stream.set_nodelay(true)?;
    let (reader, writer) = stream.split();
    let (reader, writer) = (BufReader::new(reader), BufWriter::new(writer));
    Connection { node, counters, from, reader, writer }.serve().await
}

impl Counters {
    fn new() -> Counters {
        Counters {
            since: Instant::now(),
            connections: AtomicU64::new(0),
            total_connections: AtomicU64::new(0),
            hits: AtomicU64::new(0),
            misses: AtomicU64::new(0),
            sets: AtomicU64::new(0),
        }
    }

    fn reset(&self) {
        for counter in [&self.total_connections, &self.hits, &self.misses, &self.sets] {
            counter.store(0, Ordering::Relaxed);
        }
    }

    /// The response to `stats`, with memcached's names.
    fn stats(&self) -> String {
        let now = SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |now| now.as_secs());
        let of = |counter: &AtomicU64| counter.load(Ordering::Relaxed);
        let (hits, misses) = (of(&self.hits), of(&self.misses));
        let numbers = [
            ("pid", u64::from(std::process::id())),
            ("uptime", self.since.elapsed().as_secs()),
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

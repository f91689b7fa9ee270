//! Keys with values of 100 bytes, in wordraft and in etcd.

use super::{microseconds_each, print_head, waits};
use crate::servers::{MEMBERS, Servers};
use crate::wordraft::Layout;
use anyhow::ensure;
use bytes::Bytes;
use futures_util::future::try_join_all;
use others::figures::milliseconds;
use std::time::{Duration, Instant};
use testkit::cluster::TIMEOUT;
use testkit::until;

const VALUE: Bytes = Bytes::from_static(&[b'v'; 100]);
const CLIENTS: usize = 64;
const CHANGES: usize = 10_000;
/// Per million keys: enough for one snapshot, so that snapshots count as often as they are taken.
const ROUNDS: usize = 40;

pub async fn report(sizes: &[usize]) -> anyhow::Result<()> {
    let columns = "keys | | µs a key | p99 ms | longest ms | elections | memory MB | changes / empty store \
                   | longest ms | in the empty store | restart s | join s";
    print_head(sizes, columns);
    if !sizes.is_empty() {
        let wordraft = || Servers::wordraft(Layout::Apart);
        grow(wordraft().await, &wordraft().await, sizes).await?;
        grow(Servers::etcd(), &Servers::etcd(), sizes).await?;
    }
    Ok(())
}

/// `empty` is a second cluster of the same kind, which only ever has the keys that are changed.
async fn grow(mut servers: Servers, empty: &Servers, sizes: &[usize]) -> anyhow::Result<()> {
    empty.leader().await;
    let mut stored = 0;
    for &size in sizes {
        servers.leader().await;
        let term = servers.term().await?;
        let (loaded, took) = put(&servers, stored..size).await?;
        let (each, elections) = (microseconds_each(loaded, size - stored), servers.term().await? - term);
        let [(full, longest), (baseline, usual)] = overwrite([&servers, empty], size).await?;
        let (ratio, memory) = (full.div_duration_f64(baseline), servers.peak()? / 1_000_000);
        let changes = format!("{ratio:.2} | {:.0} | {:.0}", milliseconds(longest), milliseconds(usual));

        let follower = (servers.leader().await + 1) % MEMBERS;
        servers.process(follower).kill();
        let begun = Instant::now();
        servers.restart(follower).await;
        let restart = until_read(&servers, follower, size - 1, begun).await;
        let mut join = String::new();
        if let Servers::Wordraft(wordraft) = &mut servers {
            let begun = Instant::now();
            wordraft.replace(follower).await?;
            join = format!("{:.1}", until_read(&servers, follower, size - 1, begun).await);
        }
        let (name, waits) = (servers.name(), waits(&took));
        println!(
            "| {size} | {name} | {each:.0} | {waits} | {elections} | {memory} | {changes} | {restart:.1} | {join} |"
        );
        stored = size;
    }
    Ok(())
}

/// Overwrites keys in both clusters in turn. Returns each one's total time and longest wait.
async fn overwrite(clusters: [&Servers; 2], size: usize) -> anyhow::Result<[(Duration, Duration); 2]> {
    let mut figures = [(Duration::ZERO, Duration::ZERO); 2];
    for _ in 0..(ROUNDS * size / 1_000_000).max(5) {
        for (cluster, (total, longest)) in clusters.into_iter().zip(&mut figures) {
            let (time, took) = put(cluster, 0..CHANGES).await?;
            *total += time;
            *longest = took.into_iter().fold(*longest, Duration::max);
        }
    }
    Ok(figures)
}

/// Scattered over the key space, as the keys of most applications are.
fn key(number: usize) -> String {
    format!("{:08x}", (number as u32).wrapping_mul(0x9E37_79B1))
}

/// Returns the time for all, and for each.
async fn put(servers: &Servers, keys: std::ops::Range<usize>) -> anyhow::Result<(Duration, Vec<Duration>)> {
    let write = async |first: usize| {
        let (mut client, mut took) = (servers.client(first % MEMBERS), Vec::new());
        for number in keys.clone().skip(first).step_by(CLIENTS) {
            let sent = Instant::now();
            client.put(&key(number), VALUE).await?;
            took.push(sent.elapsed());
        }
        anyhow::Ok(took)
    };
    let begun = Instant::now();
    let took = try_join_all((0..CLIENTS).map(write)).await?;
    Ok((begun.elapsed(), took.concat()))
}

/// The seconds from `begun` until a member has answered a linearizable read.
async fn until_read(servers: &Servers, member: usize, number: usize, begun: Instant) -> f64 {
    until("a member to have the keys", TIMEOUT, async || {
        let value = servers.client(member).get(&key(number)).await?;
        ensure!(value == Some(VALUE), "{value:?}");
        Ok(())
    })
    .await;
    begun.elapsed().as_secs_f64()
}

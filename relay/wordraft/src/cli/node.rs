//! `wordraft node`.

use super::failure::{Failure, Kind};
use super::output::Output;
use super::relay::{NodeArguments, unusable};
use super::{Global, folder, other_cluster, signals, size};
use node::wire::fragment::Pass;
use node::wire::invitation::Permission;
use node::wire::session::Refusal;
use server::driver::{
    DataError, NodeEnd, NodeOptions, RecordingError, RecordingOptions, RelayAddress, StartError,
};
use server::http::origin::PublicUrl;
use server::standalone::{self, StandaloneError, StandaloneNode};
use std::net::SocketAddr;
use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};
use std::pin::pin;

/// Run a node that joins a room's cluster
#[derive(Debug, clap::Args)]
pub struct Arguments {
    /// Data folder [default: one for this cluster, in the user's data directory]
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
    /// Name of this node [default: the machine's name]
    #[arg(long)]
    name: Option<String>,
    /// Also answer the HTTP API on this address
    #[arg(long, value_name = "ADDRESS")]
    http: Option<SocketAddr>,
    /// The node's public URL, behind a proxy. The link must have the secret
    #[arg(long, value_name = "URL", requires = "http")]
    public_url: Option<PublicUrl>,
    /// Number of threads for counting [default: one per core]
    #[arg(long, value_name = "N")]
    threads: Option<NonZeroUsize>,
    /// Vote as soon as the node has caught up [default: the first five servers do; others wait two hours]
    #[arg(long)]
    voter: bool,
    /// Limit for texts and results [default: the free disk space]
    #[arg(long, value_name = "SIZE", value_parser = size::parse)]
    store_max: Option<u64>,
    #[command(flatten)]
    node: NodeArguments,
    /// Record all of the node's inputs, including texts, in a new file for `wordraft replay`
    #[arg(long, value_name = "FILE")]
    record: Option<PathBuf>,
    /// Stop recording at this size
    #[arg(long, value_name = "SIZE", requires = "record", value_parser = size::parse,
          default_value = "1GiB")]
    record_limit: u64,
}

pub async fn run(global: &Global, arguments: Arguments, output: &mut Output) -> Result<(), Failure> {
    wordraft_relay::os::allow_open_files();
    let Arguments { data, name, http, public_url, threads, voter, record, record_limit, .. } = arguments;
    if matches!(global.relay.pass(), Some(Pass::Invitation(invitation)) if invitation.permission() < Permission::Contribute)
    {
        // The relay would refuse too, but only after a data folder had been created.
        return Err(Failure::not_allowed(Refusal::OnlyWatches.to_string()));
    }
    let relay = RelayAddress {
        origin: global.relay.origin().to_owned(),
        others: global.relay.origins()[1..].to_vec(),
        room: global.relay.room().clone(),
        token: global.relay.token(),
        authority: global.relay.authority(),
    };
    let threads = threads.map(NonZeroUsize::get);
    let record = record.map(|path| RecordingOptions { path, bytes_max: record_limit });
    let domain = Some(arguments.node.domain());
    let config = arguments.node.config(arguments.store_max);
    let mut options = NodeOptions { relay, data, name, http: None, domain, threads, record, voter, config };
    let memcached = arguments.node.memcached();
    let has_explicit_folder = options.data.is_some();
    options.data.iter().for_each(|folder| folder::check(folder));
    let mut signal = pin!(signals::received());
    loop {
        if !has_explicit_folder {
            let found = signals::unless(&mut signal, folder::of_cluster(global, &options.relay)).await;
            let Some(found) = found else { return Ok(()) };
            options.data = found?;
        }
        let is_new = folder::is_new(&options.relay, options.data.as_deref());
        let start = standalone::start(options.clone(), http, public_url.clone(), memcached);
        let Some(started) = signals::unless(&mut signal, start).await else { return Ok(()) };
        let running = match started {
            // Another node has found the same folder.
            Err(StandaloneError::Node(StartError::Data(DataError::InUse { .. }))) if !has_explicit_folder => {
                continue;
            }
            started => started.map_err(not_started)?,
        };
        announce(global, &running, output)?;
        if is_new {
            tokio::spawn(folder::warn_if_alone(running.node.clone()));
        }
        let end = tokio::select! {
            end = running.node.ended() => end,
            signal = &mut signal => return signals::stop(signal, running.shutdown()).await,
        };
        let NodeEnd::Refused(Refusal::OtherCluster { .. }) = end else {
            return Err(ended(&end, running.node.folder()));
        };
        let folder = running.node.folder().to_owned();
        running.shutdown().await;
        if !other_cluster::start_over(&folder) {
            return Err(ended(&end, &folder).hint(other_cluster::remedies(global, &folder).await));
        }
        tracing::warn!(
            "the room has another cluster. This node's own cluster is empty, so the node joins as a new member"
        );
        options.record = None;
    }
}

fn announce(global: &Global, running: &StandaloneNode, output: &mut Output) -> Result<(), Failure> {
    let node = running.node.id();
    let name = running.node.profile().name;
    let http = running.http;
    let memcached = running.memcached;
    let version = env!("CARGO_PKG_VERSION");
    let folder = running.node.folder().display();
    tracing::info!(%node, name, relay = %global.relay, room = %global.relay.room(), version, %folder, "the node runs");
    if let Some(http) = http {
        tracing::info!(%http, "answers HTTP");
    }
    if let Some(memcached) = memcached {
        tracing::info!(%memcached, "serving memcached clients");
    }
    output
        .json_if_wanted(serde_json::json!({"node": node, "name": name, "http": http, "memcached": memcached}))
}

fn not_started(error: StandaloneError) -> Failure {
    match error {
        StandaloneError::Node(StartError::Data(error)) => unusable(&error),
        StandaloneError::Node(StartError::NameTooLong | StartError::NameUnprintable)
        | StandaloneError::SecretNeeded { .. }
        | StandaloneError::Invited { .. } => Failure::usage(error.to_string()),
        StandaloneError::Node(StartError::Recording(error @ RecordingError::Exists { .. })) => {
            Failure::conflict(error.to_string())
        }
        StandaloneError::AddressInUse { .. } => Failure::conflict(error.to_string()),
        _ => Failure::failed(error.to_string()),
    }
}

fn ended(end: &NodeEnd, folder: &Path) -> Failure {
    if let NodeEnd::Refused(Refusal::InUse { name }) = end {
        let message =
            format!("{} is a copy of the data folder of {name:?}, which is running", folder.display());
        return Failure::conflict(message).hint(
            "to add a node, start it with an empty folder; to move this one, stop it where it runs first",
        );
    }
    let kind = match end {
        NodeEnd::Refused(
            Refusal::SecretNeeded
            | Refusal::WrongSecret
            | Refusal::BadProof
            | Refusal::OnlyWatches
            | Refusal::Expired { .. }
            | Refusal::Blocked
            | Refusal::Revoked,
        ) => Kind::NotAllowed,
        NodeEnd::Refused(
            Refusal::OtherCluster { .. } | Refusal::NotLost { .. } | Refusal::AlreadyConnected,
        ) => Kind::NotFound,
        _ => Kind::Failed,
    };
    Failure::new(kind, end.to_string())
}

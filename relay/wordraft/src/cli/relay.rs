//! `wordraft relay`.

use super::failure::Failure;
use super::link::Link;
use super::logging::LogFormat;
use super::output::{self, Output};
use super::tls::TlsChoice;
use super::{invite, local_network, own_relay, signals, size};
use base::ids::RoomName;
use base::limits;
use base::time::TimeoutScale;
use clap::{Args as _, FromArgMatches as _};
use node::NodeConfig;
use node::program::Level;
use node::wire::fragment::Pass;
use node::wire::host::is_loopback;
use server::driver::{DataError, StartError};
use server::host::{self, HostError, Join, OwnUser, RelayOptions, RoomLimits, RunningRelay, SecretError};
use server::http::origin::PublicUrl;
use server::machine;
use std::io::IsTerminal as _;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::pin::pin;
use std::time::Duration;
use wordraft_relay::tls::TlsError;

/// Run a relay and its own nodes
///
/// It prints a link: open it in a browser, or join from another machine with `wordraft relay --join LINK`. With three relays, any
/// one machine can fail.
#[derive(Debug, clap::Args)]
pub struct Arguments {
    /// Listen on this address; port 0 chooses a free port
    #[arg(long, value_name = "ADDRESS", default_value = "127.0.0.1:3000")]
    listen: SocketAddr,
    /// Link to the relays of this link. Name all of them, including this one: http://HOST:PORT,HOST:PORT/r/ROOM#SECRET
    #[arg(long, value_name = "LINK", env = "WORDRAFT_JOIN")]
    join: Option<Link>,
    /// Number of nodes to run in this process [default: 3, or 1 with --join]
    #[arg(long, value_name = "N")]
    nodes: Option<usize>,
    /// Data folder [default: one for this port, in the user's data directory]
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
    /// Room that the relay's nodes join [default: lobby, or the room in --join]
    #[arg(long, value_name = "ROOM")]
    // It shares its id, and so its type, with the global option.
    room: Option<String>,
    /// File with the room's secret [default: a generated one, which you do not need on a loopback address]
    #[arg(long, value_name = "FILE")]
    secret_file: Option<PathBuf>,
    /// Generate a new secret, which revokes all existing links. With --secret-file, it is written to that file
    #[arg(long)]
    new_secret: bool,
    /// The relay's public URL, behind a proxy or forwarded port. Every client then needs the secret or an invitation
    #[arg(long, value_name = "URL")]
    public_url: Option<PublicUrl>,
    #[command(flatten)]
    tls: TlsChoice,
    /// Announce this relay in the local network, for `wordraft node --mdns`
    #[arg(long)]
    mdns: bool,
    /// Limit for texts and results on each node [default: the free disk space]
    #[arg(long, value_name = "SIZE", value_parser = size::parse)]
    store_max: Option<u64>,
    /// Number of further rooms that the relay keeps; 0 allows no new ones
    #[arg(long, value_name = "N", default_value_t = RoomLimits::default().rooms_max as u16, value_parser = clap::value_parser!(u16).range(..=900))]
    rooms_max: u16,
    /// Limit for texts and results in each of those rooms [default: 1GiB]
    #[arg(long, value_name = "SIZE", value_parser = size::parse)]
    room_store_max: Option<u64>,
    /// Such a room sleeps after it has been unused for this long
    #[arg(long, value_name = "SECONDS", default_value_t = RoomLimits::default().idle_time.as_secs())]
    room_idle: u64,
    #[command(flatten)]
    node: NodeArguments,
    /// Allow managers of the room to inject network faults between members, and show the room in the lab
    #[arg(long)]
    chaos: bool,
}

impl Arguments {
    /// The defaults, with the data folder of `port`, and the number of nodes that it was used with. More nodes would become voters,
    /// and leave the next `relay --nodes 1` without a majority.
    pub fn resuming(port: u16, listen: SocketAddr) -> Arguments {
        let host::Saved { folder, nodes, .. } = host::Saved::for_port(port);
        let command = Arguments::augment_args(clap::Command::new("relay"));
        let none = command.mut_arg("join", |join| join.env(None)).get_matches_from(["relay"]);
        let defaults = Arguments::from_arg_matches(&none).expect("no option is required");
        Arguments { listen, data: folder, nodes, ..defaults }
    }

    fn options(self) -> Result<RelayOptions, Failure> {
        let Arguments { listen, nodes, data, secret_file, new_secret, chaos, .. } = self;
        if self.mdns && listen.ip().is_loopback() {
            let message =
                format!("{listen} is only reachable from this machine, so the relay cannot be announced");
            return Err(Failure::usage(message)
                .hint("use an address that others can reach, such as --listen 0.0.0.0:3000"));
        }
        if nodes == Some(0) && self.store_max.is_some() {
            tracing::warn!("--store-max is ignored: a relay with --nodes 0 stores no texts");
        }
        if self.room_store_max.is_some_and(|bytes| bytes < 16 << 20) {
            return Err(Failure::usage("--room-store-max is too small for a text and its count")
                .hint("use at least 16MiB"));
        }
        if nodes == Some(0) && self.room_store_max.is_some() {
            tracing::warn!("--room-store-max is ignored: a relay with --nodes 0 keeps no rooms");
        }

        let (tls, public_url) = self.tls.with(self.public_url)?;
        let only_here = listen.ip().is_loopback() && public_url.is_none();
        let room = self.room.as_deref().map(str::parse::<RoomName>).transpose();
        let room = room.map_err(|error| Failure::usage(format!("--room is invalid: {error}")))?;
        let (join, room) = match self.join {
            Some(link) => (joining(&link, room, only_here)?, link.room().clone()),
            None => (Join::default(), room.unwrap_or_default()),
        };

        Ok(RelayOptions {
            listen,
            join,
            nodes,
            data,
            room,
            secret_file,
            new_secret,
            public_url,
            tls,
            memcached: self.node.memcached(),
            chaos,
            domain: Some(self.node.domain()),
            threads: None,
            config: self.node.config(self.store_max),
            room_limits: RoomLimits {
                rooms_max: self.rooms_max.into(),
                store_bytes_max: self.room_store_max.unwrap_or(RoomLimits::default().store_bytes_max),
                idle_time: Duration::from_secs(self.room_idle),
            },
        })
    }
}

pub async fn start(arguments: Arguments) -> Result<RunningRelay, Failure> {
    wordraft_relay::os::allow_open_files();
    host::start(arguments.options()?).await.map_err(not_started)
}

pub async fn run(arguments: Arguments, format: LogFormat, output: &mut Output) -> Result<(), Failure> {
    let Arguments { mdns, new_secret, .. } = arguments;
    let mut signal = pin!(signals::received());
    let Some(running) = signals::unless(&mut signal, start(arguments)).await.transpose()? else {
        return Ok(());
    };
    if new_secret {
        tracing::warn!(
            "the room has a new secret: all earlier links are revoked. Tabs and machines that had one \
             keep their data, and come back with the new link. Leave --new-secret out at the next start"
        );
    }
    let _registration = match running.own_user {
        OwnUser::FindsSecret => own_relay::register(running.addr, &running),
        OwnUser::NeedsNoSecret | OwnUser::NeedsSecret => None,
    };
    announce(&running, format, output)?;

    let mut announcement = None;
    let advertise = async {
        if mdns {
            announcement = local_network::announce(&running);
            local_network::keep_cluster_current(&running, announcement.as_ref()).await;
        }
        std::future::pending().await
    };
    let signal = tokio::select! {
        signal = signal => signal,
        never = advertise => never,
    };

    let stopping = async {
        if let Some(announcement) = announcement {
            announcement.withdraw().await;
        }
        running.shutdown().await;
    };
    signals::stop(signal, stopping).await
}

/// Checks the link in `--join`. `only_here`: no other machine can reach this relay.
fn joining(link: &Link, room: Option<RoomName>, only_here: bool) -> Result<Join, Failure> {
    let hosts = link.origins().len();
    let max = base::limits::RELAYS_MAX;
    if hosts > max {
        // Not an error, since some may be other names of the same relay.
        tracing::warn!(
            "--join names {hosts} hosts, but a cluster has at most {max} relays: run the others as `wordraft node`"
        );
    }
    if room.is_some_and(|room| room != *link.room()) {
        return Err(Failure::usage("--room differs from the room in --join").hint("leave --room out"));
    }
    if only_here && !link.hosts().all(is_loopback) {
        return Err(Failure::usage("this relay listens on a loopback address, where the others cannot reach it")
            .hint("add --listen 0.0.0.0:3000. On a machine that others cannot reach, use `wordraft node --relay LINK`"));
    }

    let secret = match link.pass() {
        Some(Pass::Invitation(_)) => {
            return Err(Failure::not_allowed(
                "the link in --join is an invitation, and a relay needs the room's secret",
            )
            .hint("use the link that another relay has printed, or `wordraft node --relay LINK`"));
        }
        Some(Pass::Secret(secret)) => Some(secret.clone()),
        None => None,
    };
    Ok(Join { origins: link.origins().to_vec(), secret, authority: link.authority() })
}

// Options shared by `relay` and `node`. A doc comment here would replace the command's description.
#[derive(Debug, clap::Args)]
pub struct NodeArguments {
    /// Answer memcached clients on this address, such as 127.0.0.1:11211. Other clients see their keys with the prefix mc/
    #[arg(long, value_name = "ADDRESS")]
    memcached: Option<SocketAddr>,
    /// Name of this machine, for containers and virtual machines that fail independently on one host [default: the host]
    #[arg(long, value_name = "NAME", env = "WORDRAFT_MACHINE")]
    machine: Option<String>,
    /// Keep the cluster at this protocol level, so that you can return to an earlier version [default: the newest level]
    #[arg(long, value_name = "LEVEL", value_parser = level)]
    level_max: Option<Level>,
    /// Wait this many times as long (1 to 10) before a silent member or relay counts as failed. For slow or busy machines
    #[arg(long, value_name = "FACTOR", env = "WORDRAFT_TIMEOUT_SCALE", default_value = "1", value_parser = timeout_scale)]
    timeout_scale: TimeoutScale,
}

fn level(number: &str) -> Result<Level, String> {
    match number.parse().ok().and_then(Level::spoken) {
        Some(level) if level >= Level::FLOOR => Ok(level),
        Some(_) => Err(format!(
            "a cluster needs at least level {}. Make a backup with the earlier program, stop all relays and servers, and start this \
             program without --level-max. It converts the data, which cannot be undone",
            Level::FLOOR
        )),
        None => Err(format!("the newest level is {}", Level::NEWEST)),
    }
}

fn timeout_scale(factor: &str) -> Result<TimeoutScale, String> {
    let scale = factor.parse().ok().and_then(TimeoutScale::new);
    scale.ok_or_else(|| format!("use a whole number from 1 to {}", TimeoutScale::MAX))
}

impl NodeArguments {
    pub fn memcached(&self) -> Option<SocketAddr> {
        if let Some(address) = self.memcached.filter(|address| !address.ip().is_loopback()) {
            tracing::warn!(%address, "memcached has no authentication: any client that reaches this address can read and change its keys");
        }
        self.memcached
    }

    pub fn domain(&self) -> u64 {
        machine::domain(self.machine.as_deref())
    }

    pub fn config(&self, store_max: Option<u64>) -> NodeConfig {
        NodeConfig {
            store_bytes_max: store_max.unwrap_or(limits::UNBOUNDED),
            level_max: self.level_max.unwrap_or(Level::NEWEST),
            ..NodeConfig::with_timeout_scale(self.timeout_scale)
        }
    }
}

fn announce(running: &RunningRelay, format: LogFormat, output: &mut Output) -> Result<(), Failure> {
    let nodes: Vec<String> = running.nodes.iter().map(|node| node.id().to_string()).collect();
    output.json_if_wanted(serde_json::json!({
        "link": running.link, "other_links": running.other_links, "listen": running.addr, "nodes": nodes,
        "memcached": running.memcached, "lab_link": running.lab_link
    }))?;

    // Print the secret only on a terminal: logs are stored, and read by others.
    let link = running.link.split('#').next();
    let authority = running.link.find("&ca=").map(|at| &running.link[at..]);
    let secret_file = running.secret_file.as_ref().map(|file| file.display());
    match format {
        LogFormat::Text if std::io::stderr().is_terminal() => {
            print_message!("open {}", running.link);
            for link in &running.other_links {
                print_message!("or   {link}");
            }
            if let Some(link) = &running.lab_link {
                print_message!("lab  {link}");
            }
            // A phone cannot reach a loopback address.
            let code = if running.addr.ip().is_loopback() { None } else { invite::qr_code(&running.link) };
            output::prompt(&code.unwrap_or_default());
        }
        LogFormat::Text => {
            print_message!("open {}", link.unwrap_or_default());
            let authority = authority.map(|authority| format!(", then {authority}")).unwrap_or_default();
            if let Some(file) = secret_file {
                print_message!("to complete the link, append # and the secret in {file}{authority}");
            }
        }
        LogFormat::Json => {
            tracing::info!(link, secret_file = secret_file.map(tracing::field::display), authority, "open")
        }
    }
    Ok(())
}

fn not_started(error: HostError) -> Failure {
    match error {
        HostError::Data(error) | HostError::Node(StartError::Data(error)) => unusable(&error),
        HostError::AddressInUse { .. } => Failure::conflict(error.to_string()),
        HostError::Listen { ref source, .. }
            if cfg!(target_os = "linux") && source.kind() == std::io::ErrorKind::PermissionDenied =>
        {
            let allow = "sudo setcap cap_net_bind_service=+ep $(command -v wordraft)";
            Failure::failed(error.to_string()).hint(format!("ports below 1024 require a permission: {allow}"))
        }
        HostError::MemcachedNeedsNode
        | HostError::JoinNeedsSecret
        | HostError::Secret(SecretError::TwoSecrets)
        | HostError::Tls(TlsError::PublicName(_) | TlsError::NoIssuer) => Failure::usage(error.to_string()),
        HostError::Secret(SecretError::FileUnwritable { .. }) | HostError::Tls(TlsError::RevokedSecret) => {
            Failure::not_allowed(error.to_string())
        }
        _ => Failure::failed(error.to_string()),
    }
}

/// Chooses the exit code for an unusable data folder.
pub fn unusable(error: &DataError) -> Failure {
    match error {
        DataError::InUse { .. } | DataError::NoFreeSlot { .. } => Failure::conflict(error.to_string()),
        DataError::Unwritable { source, .. } if source.kind() == std::io::ErrorKind::PermissionDenied => {
            Failure::not_allowed(error.to_string())
        }
        _ => Failure::failed(error.to_string()),
    }
}

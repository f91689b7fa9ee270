//! Finds and announces relays in the local network with mDNS.

use super::failure::{Failure, Kind};
use super::link::Link;
use super::output::printable;
use node::wire::fragment::Pass;
use server::host::RunningRelay;
use std::path::{Path, PathBuf};
use std::time::Duration;
use wordraft_relay::discovery::{self, Announcement, Certificate, FoundRelay};

const CLUSTER_CHECK_INTERVAL: Duration = Duration::from_millis(500);

/// Options that replace a complete link. `wordraft relay` defines its own with the same names.
#[derive(Clone, Debug, clap::Args)]
pub struct Search {
    /// Find the relay in the local network, if no link is given
    #[arg(long, global = true)]
    mdns: bool,
    /// Use this room of the relay, by name or id. With --mdns: choose the relay that hosts it
    #[arg(long, global = true, value_name = "ROOM")]
    pub room: Option<String>,
    /// File with the room's secret, if the link does not contain it
    #[arg(long, global = true, value_name = "FILE")]
    secret_file: Option<PathBuf>,
}

impl Search {
    /// The link that was given, or one to the relay that was found, with the secret.
    pub async fn link(&self, given: &Link) -> Result<Link, Failure> {
        let secret = self.secret_file.as_deref().map(read_secret).transpose()?;
        let searches = self.mdns && given.is_default();
        if !searches {
            let link = super::own_relay::resolve(given.clone().or_pass(secret))?;
            let Some(room) = &self.room else { return Ok(link) };
            return super::rooms::link_to(&link, room).await;
        }

        let found = discovery::find().await.map_err(|error| {
            Failure::failed(error.to_string())
                .hint("stop the program that uses UDP port 5353, or use --relay LINK")
        })?;
        let relay = choose(&found, self.room.as_deref())?;
        let others = found.iter().filter(|other| other.has_cluster_of(relay));
        let link = others.fold(link_to(relay), |link, other| link.with_hosts_of(&link_to(other)));
        if relay.needs_secret && secret.is_none() {
            return Err(secret_needed(relay, &link));
        }
        tracing::debug!(name = relay.name, relay = %link, "found in the local network");
        Ok(link.or_pass(secret))
    }
}

/// Picks the matching relay. Fails unless there is exactly one, or all belong to one cluster.
fn choose<'a>(found: &'a [FoundRelay], room: Option<&str>) -> Result<&'a FoundRelay, Failure> {
    let fits = |relay: &&FoundRelay| room.is_none_or(|room| relay.room.as_str() == room);
    let fitting: Vec<&FoundRelay> = found.iter().filter(fits).collect();
    match (fitting.as_slice(), room) {
        ([relay, others @ ..], _) if others.iter().all(|other| other.has_cluster_of(relay)) => Ok(relay),
        ([], Some(room)) if !found.is_empty() => {
            let message = format!("no relay in the local network has the room {room}, but there is\n{}", list(found));
            Err(Failure::new(Kind::NotFound, message).hint("choose another --room, or omit it"))
        }
        ([], _) => Err(Failure::new(Kind::Unavailable, "no relay was found in the local network").hint(
            "check that one runs there with `wordraft relay --mdns --listen 0.0.0.0:3000`, and that no firewall \
             blocks UDP port 5353; or name it with --relay LINK",
        )),
        (several, _) => {
            let message = format!("{} relays are in the local network:\n{}", several.len(), list(several.iter().copied()));
            Err(Failure::usage(message).hint(format!(
                "choose one with --relay '{}', or with --room ROOM if only one has that room",
                link_to(several[0]).with_any_secret()
            )))
        }
    }
}

fn list<'a>(relays: impl IntoIterator<Item = &'a FoundRelay>) -> String {
    let line = |relay: &FoundRelay| {
        let secret = if relay.needs_secret { "needs the secret" } else { "no secret" };
        format!("  {}  {}  {secret}", printable(&relay.name), link_to(relay))
    };
    relays.into_iter().map(line).collect::<Vec<_>>().join("\n")
}

fn secret_needed(relay: &FoundRelay, link: &Link) -> Failure {
    let message = format!("{} requires a secret", printable(&relay.name));
    Failure::not_allowed(message).hint(format!(
        "ask the relay's operator for it, then give the whole link with --relay '{}' or WORDRAFT_RELAY, or the secret alone with \
         --secret-file FILE",
        link.with_any_secret()
    ))
}

fn link_to(relay: &FoundRelay) -> Link {
    let (origin, authority) = match &relay.certificate {
        Some(Certificate::Url(url)) => (url.as_str().to_owned(), None),
        Some(Certificate::Authority(authority)) => (format!("https://{}", relay.address), Some(*authority)),
        None => (format!("http://{}", relay.address), None),
    };
    Link::new(origin, relay.room.clone(), authority)
}

pub fn read_secret(file: &Path) -> Result<Pass, Failure> {
    let name = file.display().to_string();
    let text = std::fs::read_to_string(file).map_err(|error| Failure::input(&name, &error))?;
    Pass::parse(text.trim())
        .ok_or_else(|| Failure::usage(format!("{name} is empty, but must contain the room's secret")))
}

/// A failure is only logged: the relay is still reachable by its link.
pub fn announce(running: &RunningRelay) -> Option<Announcement> {
    let link: Link = running.link.parse().ok()?;
    let url = || link.origin().parse().ok().map(Certificate::Url);
    let certificate = link.authority().map(Certificate::Authority).or_else(url).filter(|_| running.has_tls);
    match discovery::announce(running.addr, link.room(), link.token().is_some(), certificate.as_ref()) {
        Ok(announcement) => {
            tracing::info!(name = announcement.name, "announced in the local network");
            Some(announcement)
        }
        Err(error) => {
            tracing::error!(%error, "not announced in the local network");
            None
        }
    }
}

/// Announces the room's cluster whenever it changes, so that clients can tell which relays belong together.
pub async fn keep_cluster_current(running: &RunningRelay, announcement: Option<&Announcement>) {
    let Some(announcement) = announcement else { return };
    let mut announced = None;
    loop {
        if let Some(cluster) = running.cluster().filter(|cluster| announced != Some(*cluster)) {
            announced = Some(cluster);
            if let Err(error) = announcement.set_cluster(cluster) {
                tracing::warn!(%error, "the cluster is not announced in the local network");
            }
        }
        tokio::time::sleep(CLUSTER_CHECK_INTERVAL).await;
    }
}

//! Opens a relay's data folder: its key, records, secret and certificate, and the folders of its nodes.

use super::{HostError, LOG, RelayOptions};
use crate::driver::DataDirectory;
use crate::http::origin::PublicUrl;
use crate::secret::{self, Secrets};
use node::wire::identity::{Identity, RoomToken};
use relay::broker::rooms::RoomRecords;
use relay::os;
use relay::tls::{self, Certificates, Issuers};
use std::path::{Path, PathBuf};

const KEY_FILE: &str = "relay.key";

/// The number of nodes of a relay that is the only one: enough to show an election.
const LONE_NODES: usize = 3;

/// The relay's locked directory, and its contents.
pub(super) struct RelayFiles {
    pub directory: DataDirectory,
    pub identity: Identity,
    pub certificates: Option<Certificates>,
    pub records: RoomRecords,
    pub secrets: Secrets,
    /// The folders of the hosted nodes.
    pub nodes: Vec<PathBuf>,
}

/// A relay that joins by a link with `ca=` waits here until it has a certificate from that authority.
pub(super) async fn open(data: &Path, options: &RelayOptions) -> Result<RelayFiles, HostError> {
    let directory = DataDirectory::open(&data.join("relay"))?;
    let path = directory.path();
    let secrets = secrets(path, options)?;
    let records = RoomRecords::open(path)?;
    let issuers = Issuers {
        origins: options.join.origins.clone(),
        authority: options.join.authority,
        token: secrets.current.as_deref().map(RoomToken::member),
        from: options.listen.ip(),
    };
    let source = tls::source_for(options.tls.clone(), issuers, path).await;
    let host = options.public_url.as_ref().and_then(PublicUrl::host);
    let certificates = source.map(|source| Certificates::open(source, host, path)).transpose()?;
    let is_of_mesh = records.is_of_mesh() || !options.join.origins.is_empty();
    let nodes = node_folders(data, options.nodes, is_of_mesh);
    Ok(RelayFiles { identity: identity(path), directory, certificates, records, secrets, nodes })
}

fn secrets(directory: &Path, options: &RelayOptions) -> Result<Secrets, HostError> {
    let RelayOptions { listen, public_url, secret_file, new_secret, join, .. } = options;
    let only_here = listen.ip().is_loopback() && public_url.is_none() && join.secret.is_none();
    let has_one = secret_file.is_some() || join.secret.is_some() || secret::file_in(directory).exists();
    if *new_secret && only_here {
        return Err(HostError::NoSecret);
    }
    if !only_here && !has_one && !join.origins.is_empty() {
        return Err(HostError::JoinNeedsSecret);
    }
    if let (Some(given), None) = (&join.secret, secret_file) {
        secret::adopt(directory, given)?;
    }
    if *new_secret {
        secret::make(directory)?;
    }
    let secrets = Secrets::read(only_here, secret_file.as_deref(), directory)?;
    if secret_file.is_some() && join.secret.is_some() && join.secret != secrets.current {
        return Err(HostError::TwoSecrets);
    }
    Ok(secrets)
}

/// The relay's key, created on first use. Without it, the others take the relay for a new one at the same address, which is harmless.
fn identity(directory: &Path) -> Identity {
    let saved = std::fs::read(directory.join(KEY_FILE)).ok().and_then(|seed| seed.try_into().ok());
    Identity::from_seed(saved.unwrap_or_else(|| {
        let seed = os::random_bytes();
        if let Err(error) = os::replace_file(directory, KEY_FILE, &seed) {
            tracing::warn!(target: LOG, %error, "cannot save the relay's key: it will have another after a restart");
        }
        seed
    }))
}

/// One of several relays runs one node, or as many as it has run before. If `data` was the folder of `wordraft node`, that node is the
/// first, and keeps its id.
fn node_folders(data: &Path, count: Option<usize>, is_of_mesh: bool) -> Vec<PathBuf> {
    let folder = |number: usize| match number {
        1 if DataDirectory::has_log(data) && !data.join("node-1").exists() => data.to_owned(),
        _ => data.join(format!("node-{number}")),
    };
    let existing = || (1..).take_while(|number| DataDirectory::has_log(&folder(*number))).count();
    let count = count.unwrap_or_else(|| if is_of_mesh { existing().max(1) } else { LONE_NODES });
    (1..=count).map(folder).collect()
}

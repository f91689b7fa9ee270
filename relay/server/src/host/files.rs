//! Opens a relay's data folder: its key, records, secret and certificate, and the folders of its nodes.

use super::{HostError, LOG, RelayOptions};
use crate::driver::DataDirectory;
use crate::http::origin::PublicUrl;
use crate::room_host;
use crate::secret::{self, OwnUser, SecretOptions, Secrets};
use node::wire::identity::Identity;
use relay::broker::rooms::RoomRecords;
use relay::tls::{self, CERTIFICATE_PATH, Certificates, Issuers};
use relay::{os, system_user};
use std::path::{Path, PathBuf};
use std::sync::Arc;

const KEY_FILE: &str = "relay.key";

/// The number of nodes of a relay that is the only one: enough to show an election.
const LONE_NODES: usize = 3;

/// The relay's locked directory, and its contents.
pub(super) struct RelayFiles {
    pub directory: DataDirectory,
    pub identity: Identity,
    pub certificates: Option<Certificates>,
    pub records: RoomRecords,
    pub secrets: Arc<Secrets>,
    /// The folders of the hosted nodes.
    pub nodes: Vec<PathBuf>,
}

/// A relay that joins by a link with `ca=` waits here until it has a certificate from that authority.
pub(super) async fn open(data: &Path, options: &RelayOptions) -> Result<RelayFiles, HostError> {
    let directory = DataDirectory::open(&data.join("relay"))?;
    let path = directory.path();
    // The folders of sleeping rooms, and of nodes that no longer run, are not opened.
    os::make_private(&data.join(room_host::files::FOLDER));
    for number in 1..=existing_nodes(data) {
        DataDirectory::make_private(&node_folder(data, number));
    }

    let records = RoomRecords::open(path)?;
    let secrets = Arc::new(secrets(path, options, &records).await?);
    let issuers = Issuers {
        origins: options.join.origins.clone(),
        authority: options.join.authority,
        // The same user's other relays have different secrets, and ask that user for none.
        token: (!secrets.admits_own_user()).then(|| secrets.token()),
        mark: secrets.mark(CERTIFICATE_PATH.as_bytes()),
        from: options.listen.ip(),
    };
    let source = tls::source_for(options.tls.clone(), issuers, path).await?;
    let host = options.public_url.as_ref().and_then(PublicUrl::host);
    let certificates = source.map(|source| Certificates::open(source, host, path)).transpose()?;
    let is_of_mesh = records.is_of_mesh() || !options.join.origins.is_empty();
    let nodes = node_folders(data, options.nodes, is_of_mesh);
    Ok(RelayFiles { identity: identity(path), directory, certificates, records, secrets, nodes })
}

async fn secrets(
    directory: &Path,
    options: &RelayOptions,
    records: &RoomRecords,
) -> Result<Secrets, HostError> {
    let RelayOptions { listen, public_url, secret_file, new_secret, join, .. } = options;
    let is_given = secret_file.is_some() || join.secret.is_some();
    let only_here = listen.ip().is_loopback() && public_url.is_none() && !is_given;
    let own_user = match only_here {
        true if system_user::is_recognised().await => OwnUser::NeedsNoSecret,
        true => OwnUser::FindsSecret,
        false => OwnUser::NeedsSecret,
    };

    let has_one = is_given || secret::file_in(directory).exists();
    let has_join = !join.origins.is_empty();
    if has_join && own_user != OwnUser::NeedsNoSecret && !has_one {
        return Err(HostError::JoinNeedsSecret);
    }
    let options = SecretOptions {
        file: secret_file.as_deref(),
        link: join.secret.as_deref(),
        wants_new: *new_secret,
        own_user,
        is_joining: has_join && records.are_empty() && !records.is_of_mesh(),
    };
    Ok(Secrets::open(directory, options)?)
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

/// One of several relays runs one node, or as many as it has run before.
fn node_folders(data: &Path, count: Option<usize>, is_of_mesh: bool) -> Vec<PathBuf> {
    let count = count.unwrap_or_else(|| if is_of_mesh { existing_nodes(data).max(1) } else { LONE_NODES });
    (1..=count).map(|number| node_folder(data, number)).collect()
}

pub(super) fn existing_nodes(data: &Path) -> usize {
    (1..).take_while(|number| DataDirectory::has_log(&node_folder(data, *number))).count()
}

/// If `data` was the folder of `wordraft node`, that node is the first, and keeps its id.
fn node_folder(data: &Path, number: usize) -> PathBuf {
    match number {
        1 if DataDirectory::has_log(data) && !data.join("node-1").exists() => data.to_owned(),
        _ => data.join(format!("node-{number}")),
    }
}

//! Opens a node's key, name, log and blocks in OPFS, and falls back to memory if the browser provides no disk.

use super::clock::scope;
use super::slots::{Directory, Slot, browser_domain, take_slot};
use super::storage::{BlockFiles, Inventory, OpfsFile};
use base::ids::ClusterId;
use base::limits;
use bridge::{Start, StoragePlace};
use node::storage::{BlockStore, LogStore, StorageError};
use node::wire::identity::Identity;
use node::{Stored, friendly_name};
use redb::backends::InMemoryBackend;
use std::io;
use std::ops::Range;

const KEY_FILE: &str = "node.key";
/// Only earlier releases write it: the next person at this computer may get the same slot.
const NAME_FILE: &str = "node.name";
const LOG_FILE: &str = "log.journal";
const BLOCK_INDEX_FILE: &str = "blocks.redb";
const NEW_BLOCK_INDEX_FILE: &str = "blocks.redb.new";
const BLOCKS_FILE: &str = "blocks.data";

pub struct NodeStorage {
    pub identity: Identity,
    pub name: String,
    pub slot: u32,
    /// This browser's failure domain.
    pub domain: u64,
    /// Whether the identity was already stored.
    pub returned: bool,
    pub stored: Stored,
    pub log: LogStore,
    pub blocks: BlockStore,
    pub files: Files,
    pub place: StoragePlace,
    pub remark: Option<String>,
}

/// The node's open files and its slot. Field order matters: the files must close before the slot is released.
#[derive(Default)]
pub struct Files {
    _log: Option<OpfsFile>,
    _blocks: Option<BlockFiles>,
    _slot: Option<Slot>,
}

/// Takes a free one of these slots and opens what is in it, unless its disk has failed. `on_files` is called once the browser has
/// opened the files. Fails if even the in-memory store cannot be created.
pub async fn open(
    start: &Start,
    slots: &Range<u32>,
    disk_failure: Option<&str>,
    fresh_seed: [u8; 32],
    on_files: impl FnOnce(),
) -> Result<NodeStorage, StorageError> {
    let Some(slot) = take_slot(start, slots).await else {
        let reason = match scope().is_secure_context() {
            true => "this browser has no locks to tell its tabs apart",
            false => "browsers allow disk storage only on https addresses",
        };
        return in_memory(start, fresh_seed, None, reason);
    };
    if let Some(reason) = disk_failure {
        return in_memory(start, fresh_seed, Some(slot), reason);
    }
    match on_disk(start, &slot, fresh_seed, on_files).await {
        Ok(mut home) => {
            home.files._slot = Some(slot);
            Ok(home)
        }
        // On the static site, an empty node would hide the only copy of the texts.
        Err(DiskError::Io(error))
            if start.channel.is_some() && error.kind() == io::ErrorKind::ResourceBusy =>
        {
            Err(error.into())
        }
        Err(error) => in_memory(start, fresh_seed, Some(slot), &error.to_string()),
    }
}

#[derive(Debug, thiserror::Error)]
enum DiskError {
    #[error("{0}")]
    Io(#[from] io::Error),
    #[error("{0}")]
    Store(#[from] StorageError),
}

async fn on_disk(
    start: &Start,
    slot: &Slot,
    fresh_seed: [u8; 32],
    on_files: impl FnOnce(),
) -> Result<NodeStorage, DiskError> {
    let directory = Directory::of_slot(&start.room, slot).await?;
    let domain = browser_domain(first_bytes(&fresh_seed)).await?;
    let (key, name) = (directory.open(KEY_FILE).await?, directory.open(NAME_FILE).await?);
    let log_file = directory.open(LOG_FILE).await?;
    let block_files = BlockFiles {
        index: directory.open(BLOCK_INDEX_FILE).await?,
        new_index: directory.open(NEW_BLOCK_INDEX_FILE).await?,
        bytes: directory.open(BLOCKS_FILE).await?,
    };
    on_files();
    let Consensus { identity, log, cluster, raft, returned, remark } = open_log(&key, &log_file, fresh_seed)?;
    let (blocks, inventory, damage) = open_blocks(&block_files)?;
    Ok(NodeStorage {
        name: name_for(start, &identity, name.read_all().ok()),
        identity,
        slot: slot.number,
        domain,
        returned,
        stored: Stored { cluster, raft, blocks: inventory },
        log,
        blocks,
        files: Files { _log: Some(log_file), _blocks: Some(block_files), _slot: None },
        place: StoragePlace::Disk { persistent: false },
        remark: remark.or(damage),
    })
}

struct Consensus {
    identity: Identity,
    log: LogStore,
    cluster: Option<ClusterId>,
    raft: raft::Stored,
    returned: bool,
    remark: Option<String>,
}

/// A node that has lost its log has forgotten its votes and acknowledgements, so it gets a new key and id. The key is
/// written last, so that a half-created node is never mistaken for an existing one.
fn open_log(key: &OpfsFile, file: &OpfsFile, fresh_seed: [u8; 32]) -> Result<Consensus, DiskError> {
    let seed: Option<[u8; 32]> = key.read_all()?.try_into().ok();
    let mut remark = None;
    if let Some(seed) = seed {
        let lost = match file.bytes()? {
            0 => "This tab's log is missing".to_owned(),
            _ => match LogStore::open(file.backend()) {
                Ok((log, cluster, raft)) => {
                    let identity = Identity::from_seed(seed);
                    return Ok(Consensus { identity, log, cluster, raft, returned: true, remark: None });
                }
                Err(StorageError::Damaged(what)) => format!("This tab's log was damaged ({what})"),
                Err(other) => return Err(other.into()),
            },
        };
        remark = Some(format!("{lost}: it has joined as a new node."));
    }
    key.clear()?;
    file.clear()?;
    let (log, cluster, raft) = LogStore::open(file.backend())?;
    let identity = Identity::from_seed(fresh_seed);
    key.write_all(&identity.seed())?;
    Ok(Consensus { identity, log, cluster, raft, returned: false, remark })
}

/// A damaged block store is cleared, since the cluster has other copies.
fn open_blocks(files: &BlockFiles) -> Result<(BlockStore, Inventory, Option<String>), DiskError> {
    match files.open() {
        Ok((store, inventory)) => Ok((store, inventory, None)),
        Err(StorageError::Damaged(what)) => {
            files.new_index.clear()?;
            files.index.clear()?;
            let (store, inventory) = files.open()?;
            let remark = format!("The texts this tab held were damaged ({what}) and have been dropped.");
            Ok((store, inventory, Some(remark)))
        }
        Err(other) => Err(other.into()),
    }
}

fn in_memory(
    start: &Start,
    fresh_seed: [u8; 32],
    slot: Option<Slot>,
    reason: &str,
) -> Result<NodeStorage, StorageError> {
    let identity = Identity::from_seed(fresh_seed);
    let (log, cluster, raft) = LogStore::open(InMemoryBackend::new())?;
    Ok(NodeStorage {
        name: name_for(start, &identity, None),
        slot: slot.as_ref().map_or(0, |slot| slot.number),
        domain: u64::from_le_bytes(first_bytes(&fresh_seed)),
        returned: false,
        stored: Stored { cluster, raft, blocks: Inventory::new() },
        log,
        blocks: BlockStore::in_memory()?,
        files: Files { _slot: slot, ..Files::default() },
        place: StoragePlace::Memory { reason: reason.to_owned() },
        remark: None,
        identity,
    })
}

fn name_for(start: &Start, identity: &Identity, remembered: Option<Vec<u8>>) -> String {
    let remembered = remembered.and_then(|bytes| String::from_utf8(bytes).ok());
    let wanted = start.name.clone().or(remembered);
    wanted.filter(|name| is_name(name)).unwrap_or_else(|| friendly_name(identity.id()))
}

/// Whether others would accept this as a member's name.
pub fn is_name(name: &str) -> bool {
    !name.trim().is_empty()
        && name.len() <= limits::MEMBER_NAME_BYTES_MAX
        && !name.chars().any(char::is_control)
}

/// Derives a failure domain from the seed. The domain is public and the seed is secret, hence the hash.
fn first_bytes(seed: &[u8; 32]) -> [u8; 8] {
    let hash = base::ids::Hash::of(seed);
    let mut bytes = [0; 8];
    bytes.copy_from_slice(&hash.as_bytes()[..8]);
    bytes
}

//! A node's disk: what it can still take, and how long it takes to write.

use super::runner::Completion;
use base::histogram::Histogram;
use base::limits;
use node::Input;
use relay::os::free_bytes;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::mpsc::UnboundedSender;

/// So often a node hears how much is free.
const LOOK_INTERVAL: Duration = Duration::from_secs(10);

/// Written to by the storage threads, read by whoever measures.
#[derive(Debug, Default)]
pub(super) struct DiskMeter {
    /// A file on the disk.
    path: PathBuf,
    syncs: Mutex<Histogram>,
    /// What it had room for when it was asked last.
    room: Mutex<Option<u64>>,
    /// Held while it is asked: a disk that hangs does not get hold of more and more threads.
    asking: Mutex<()>,
}

impl DiskMeter {
    pub fn new(path: PathBuf) -> DiskMeter {
        DiskMeter { path, ..DiskMeter::default() }
    }

    /// Of the node.
    pub fn folder(&self) -> &Path {
        self.path.parent().unwrap_or(&self.path)
    }

    pub fn synced(&self, took: Duration) {
        lock(&self.syncs).record(took);
    }

    pub fn syncs(&self) -> Histogram {
        lock(&self.syncs).clone()
    }

    /// Bytes of blocks that the disk has room for. May wait for it.
    pub fn room(&self) -> Option<u64> {
        if let Ok(_alone) = self.asking.try_lock() {
            let room = free_bytes(&self.path).map(|free| free.saturating_sub(limits::DISK_SPARE_BYTES));
            *lock(&self.room) = room;
        }
        *lock(&self.room)
    }
}

/// Tells the node how much is free, as long as it runs.
pub(super) async fn tell_free(meter: Arc<DiskMeter>, completions: UnboundedSender<Completion>) {
    let mut told = None;
    while !completions.is_closed() {
        let disk = meter.clone();
        let free = tokio::task::spawn_blocking(move || disk.room()).await.ok().flatten();
        if let Some(free) = free.filter(|_| free != told) {
            let _stopped = completions.send(Completion::Input(Input::Disk { free }));
        }
        told = free;
        tokio::time::sleep(LOOK_INTERVAL).await;
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    // Numbers are whole between any two statements: a panic elsewhere does not spoil them.
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

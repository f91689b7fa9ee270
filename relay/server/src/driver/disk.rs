//! Measures a node's disk: free space and sync latency.

use super::runner::Completion;
use base::histogram::Histogram;
use base::limits;
use node::Input;
use parking_lot::Mutex;
use relay::os::free_bytes;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc::UnboundedSender;

const CHECK_INTERVAL: Duration = Duration::from_secs(10);

/// Updated by the storage threads, and read for metrics.
#[derive(Debug, Default)]
pub(super) struct DiskMeter {
    /// A file on the disk.
    path: PathBuf,
    syncs: Mutex<Histogram>,
    /// The last measured free space.
    room: Mutex<Option<u64>>,
    /// Held during a measurement, so that a hung disk blocks only one thread.
    asking: Mutex<()>,
}

impl DiskMeter {
    pub fn new(path: PathBuf) -> DiskMeter {
        DiskMeter { path, ..DiskMeter::default() }
    }

    /// The node's data directory.
    pub fn folder(&self) -> &Path {
        self.path.parent().unwrap_or(&self.path)
    }

    pub fn synced(&self, took: Duration) {
        self.syncs.lock().record(took);
    }

    pub fn syncs(&self) -> Histogram {
        self.syncs.lock().clone()
    }

    /// The space available for blocks, in bytes. May block.
    pub fn room(&self) -> Option<u64> {
        if let Some(_alone) = self.asking.try_lock() {
            let room = free_bytes(&self.path).map(|free| free.saturating_sub(limits::DISK_SPARE_BYTES));
            *self.room.lock() = room;
        }
        *self.room.lock()
    }
}

/// Reports changes in free space to the node until it stops.
pub(super) async fn report_free_space(meter: Arc<DiskMeter>, completions: UnboundedSender<Completion>) {
    let mut reported = None;
    while !completions.is_closed() {
        let disk = meter.clone();
        let free = tokio::task::spawn_blocking(move || disk.room()).await.ok().flatten();
        if let Some(free) = free.filter(|_| free != reported) {
            let _stopped = completions.send(Completion::Input(Input::Disk { free }));
        }
        reported = free;
        tokio::time::sleep(CHECK_INTERVAL).await;
    }
}

//! Tests the stores on a disk that loses, tears and corrupts writes.

mod blocks;
mod compaction;
mod failed_syncs;
mod log;

//! Tests the stores on a disk that loses, tears and corrupts writes.

mod blocks;
mod failed_syncs;
mod log;

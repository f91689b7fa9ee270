//! Stores against a disk that loses, tears and rots.

mod blocks;
mod failed_syncs;
mod log;

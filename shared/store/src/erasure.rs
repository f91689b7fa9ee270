//! Overwrites what a store has deleted, in steps that are short enough to fit between its writes.

use redb::StorageBackend;
use std::io;
use std::ops::Range;

/// The most that one step reads and overwrites.
pub(super) const STEP_BYTES: u64 = 4 << 20;

const PIECE_BYTES: u64 = 64 << 10;

/// Fills a part of the file with zeros, without a sync. Returns whether it had anything else.
///
/// A crash may have interrupted an erasure, so a store checks all its free space after opening. Reading first spares the disk those writes.
pub(super) fn clear(file: &dyn StorageBackend, range: Range<u64>) -> io::Result<bool> {
    let zeros = vec![0; (range.end - range.start).min(PIECE_BYTES) as usize];
    let mut piece = zeros.clone();
    let mut has_written = false;
    for at in range.clone().step_by(PIECE_BYTES as usize) {
        let bytes = (range.end - at).min(PIECE_BYTES) as usize;
        // Writing to an unreadable sector makes the disk replace it.
        if file.read(at, &mut piece[..bytes]).is_err() || piece[..bytes] != zeros[..bytes] {
            file.write(at, &zeros[..bytes])?;
            has_written = true;
        }
    }
    Ok(has_written)
}

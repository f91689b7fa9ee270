//! Reads block stores of formats 1 and 2 for migration. They kept the block data in the database itself.

use super::blocks::{NAME_BYTES, NameKey, name_of};
use super::{StorageError, guarded};
use crate::block::BlockName;
use base::ids::Hash;
use redb::{Database, ReadableDatabase as _, ReadableTable as _, TableDefinition, TableError};

const PIECE_KEY_BYTES: usize = NAME_BYTES + 4;
type PieceKey = [u8; PIECE_KEY_BYTES];

/// Name to length and hash.
const INDEX: TableDefinition<&NameKey, (u64, &[u8; 32])> = TableDefinition::new("blocks");

/// Name and number, big endian, to bytes.
const PIECES: TableDefinition<&PieceKey, &[u8]> = TableDefinition::new("pieces");

/// Calls `visit` for each block. Skips damaged blocks, and partials of format 1, which were named differently.
pub(super) fn blocks(
    database: &Database,
    mut visit: impl FnMut(BlockName, &[u8]) -> Result<(), StorageError>,
) -> Result<(), StorageError> {
    let transaction = database.begin_read()?;
    let index = match transaction.open_table(INDEX) {
        Err(TableError::TableDoesNotExist(_)) => return Ok(()),
        index => index?,
    };
    for row in index.iter()? {
        let (key, entry) = row?;
        let Some(name) = name_of(key.value()) else { continue };
        match guarded(|| bytes_of(database, key.value())) {
            Ok(bytes)
                if Hash::of(&bytes) == Hash::from_bytes(*entry.value().1) && name.is_of(Hash::of(&bytes)) =>
            {
                visit(name, &bytes)?;
            }
            Ok(_) | Err(StorageError::Damaged(_)) => {}
            // An IO error may be transient, so the block must not be dropped.
            Err(error) => return Err(error),
        }
    }
    Ok(())
}

fn bytes_of(database: &Database, key: &NameKey) -> Result<Vec<u8>, StorageError> {
    let transaction = database.begin_read()?;
    let (first, last) = (piece_key(key, 0), piece_key(key, u32::MAX));
    let mut bytes = Vec::new();
    for row in transaction.open_table(PIECES)?.range::<&PieceKey>(&first..=&last)? {
        bytes.extend_from_slice(row?.1.value());
    }
    Ok(bytes)
}

fn piece_key(key: &NameKey, number: u32) -> PieceKey {
    let mut piece = [0; PIECE_KEY_BYTES];
    piece[..NAME_BYTES].copy_from_slice(key);
    piece[NAME_BYTES..].copy_from_slice(&number.to_be_bytes());
    piece
}

//! The bytes of the journal: its slots and records, and what distinguishes a torn record from a corrupt one.

use crate::StorageError;
use redb::StorageBackend;

/// The version of the layout. Files of other versions are rejected.
const FORMAT: u32 = 1;
const MAGIC: [u8; 8] = *b"wordraft";

/// In different blocks of the file system.
pub const SLOTS: [u64; 2] = [0, 4096];
const SLOT_BYTES: usize = 41;

/// A disk writes a sector as a whole or not at all.
pub const SECTOR: u64 = 512;

/// The start of the record area.
pub const FRONT: u64 = 8192;

/// Length of the body, check of the length, checksum of the body.
pub const HEADER_BYTES: usize = 16;

/// Padding. Each record has at least one such byte, which reveals a missing end.
pub const FILL: u8 = 0xA5;
pub const ALIGNMENT: u64 = 8;

/// The read-ahead size.
const WINDOW_BYTES: u64 = 256 << 10;

/// The content of a slot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Generation {
    pub number: u64,
    pub start: u64,
    /// The end of its initial records, which were durable before it was published.
    pub base_end: u64,
    /// The old data after it has been cleared, so appends are allowed.
    pub settled: bool,
}

/// The reason why an offset holds no valid record.
pub enum NoRecord {
    /// Never written, or torn.
    Unwritten,
    /// The start of a new generation that was never published.
    OfNext,
    Corrupt,
}

impl Generation {
    pub fn to_slot(self) -> [u8; SLOT_BYTES] {
        let mut slot = [0; SLOT_BYTES];
        slot[..8].copy_from_slice(&MAGIC);
        slot[8..12].copy_from_slice(&FORMAT.to_le_bytes());
        for (place, value) in slot[12..36].chunks_mut(8).zip([self.number, self.start, self.base_end]) {
            place.copy_from_slice(&value.to_le_bytes());
        }
        slot[36] = self.settled.into();
        let check = blake3::hash(&slot[..37]);
        slot[37..].copy_from_slice(&check.as_bytes()[..4]);
        slot
    }

    /// `None` if the slot is blank, torn or corrupt.
    fn from_slot(slot: [u8; SLOT_BYTES], length: u64) -> Result<Option<Generation>, StorageError> {
        let format = u32::from_le_bytes(take(&slot, 8));
        if slot[..8] == MAGIC && format != FORMAT {
            return Err(StorageError::OtherFormat { theirs: format.into(), ours: FORMAT.into() });
        }
        let [number, start, base_end] = [12, 20, 28].map(|at| u64::from_le_bytes(take(&slot, at)));
        let generation = Generation { number, start, base_end, settled: slot[36] == 1 };
        let is_sound = slot == generation.to_slot()
            && number < u64::MAX
            && FRONT <= start
            && start <= base_end
            && base_end <= length;
        Ok(is_sound.then_some(generation))
    }
}

pub fn read_slots(file: &impl StorageBackend, length: u64) -> Result<[Option<Generation>; 2], StorageError> {
    let mut slots = [None; 2];
    let mut are_blank = true;
    for (slot, at) in slots.iter_mut().zip(SLOTS) {
        let mut bytes = [0; SLOT_BYTES];
        let there = length.saturating_sub(at).min(SLOT_BYTES as u64) as usize;
        if there > 0 {
            file.read(at, &mut bytes[..there])?;
        }
        are_blank &= is_blank(&bytes);
        *slot = Generation::from_slot(bytes, length)?;
    }
    match slots {
        [None, None] if !are_blank => {
            Err(StorageError::Damaged("the file does not begin like a log".to_owned()))
        }
        _ => Ok(slots),
    }
}

/// A part of the file, read ahead.
pub struct Window<'a> {
    file: &'a dyn StorageBackend,
    length: u64,
    start: u64,
    bytes: Vec<u8>,
}

impl<'a> Window<'a> {
    pub fn new(file: &'a dyn StorageBackend, length: u64) -> Window<'a> {
        Window { file, length, start: 0, bytes: Vec::new() }
    }

    /// `None` past the end of the file.
    pub fn bytes(&mut self, at: u64, count: u64) -> Result<Option<&[u8]>, StorageError> {
        let Some(end) = at.checked_add(count).filter(|end| *end <= self.length) else { return Ok(None) };
        if at < self.start || end > self.start + self.bytes.len() as u64 {
            let ahead = count.max(WINDOW_BYTES).min(self.length - at);
            self.bytes.resize(ahead as usize, 0);
            self.start = at;
            self.file.read(at, &mut self.bytes)?;
        }
        let from = (at - self.start) as usize;
        Ok(Some(&self.bytes[from..from + count as usize]))
    }

    /// The body of the record at offset `at`.
    pub fn record(&mut self, generation: u64, at: u64) -> Result<Result<&[u8], NoRecord>, StorageError> {
        let Some(found) = self.bytes(at, HEADER_BYTES as u64)? else { return Ok(Err(NoRecord::Unwritten)) };
        let (length, check) = (u32::from_le_bytes(take(found, 0)), take::<8>(found, 8));
        if found != header(generation, at, length, &check) {
            let is_of_next = found == header(generation + 1, at, length, &check);
            return Ok(Err(if is_of_next { NoRecord::OfNext } else { classify_failure(at, found) }));
        }
        let whole = (HEADER_BYTES as u64 + u64::from(length) + 1).next_multiple_of(ALIGNMENT);
        let Some(record) = self.bytes(at, whole)? else { return Ok(Err(NoRecord::Unwritten)) };
        let body = &record[HEADER_BYTES..HEADER_BYTES + length as usize];
        if checksum(generation, at, body) != check {
            return Ok(Err(classify_failure(at, record)));
        }
        // Returning `body` would extend its borrow over all branches.
        Ok(Ok(&self.bytes[(at - self.start) as usize..][HEADER_BYTES..HEADER_BYTES + length as usize]))
    }

    /// Whether a later record exists, which proves that the one at `at` was acknowledged.
    pub fn has_record_after(&mut self, generation: u64, at: u64) -> Result<bool, StorageError> {
        let mut at = at;
        loop {
            at += ALIGNMENT;
            let Some(found) = self.bytes(at, HEADER_BYTES as u64)? else { return Ok(false) };
            let length = u32::from_le_bytes(take(found, 0));
            let is_of = |generation| length != 0 && found == header(generation, at, length, &take(found, 8));
            // No record lies beyond the start of a draft, or among the remains of the two previous generations.
            if let Some(of) = (generation.saturating_sub(2)..=generation + 1).find(|other| is_of(*other)) {
                return Ok(of == generation);
            }
        }
    }
}

/// Classifies an invalid record or header: torn if its end or a sector is missing, otherwise corrupt.
fn classify_failure(at: u64, bytes: &[u8]) -> NoRecord {
    let first = (SECTOR - at % SECTOR).min(bytes.len() as u64) as usize;
    let (first, rest) = bytes.split_at(first);
    let is_cut_off = bytes.last() != Some(&FILL) && bytes.len() > HEADER_BYTES;
    if is_cut_off || is_blank(first) || rest.chunks(SECTOR as usize).any(is_blank) {
        NoRecord::Unwritten
    } else {
        NoRecord::Corrupt
    }
}

pub fn is_blank(bytes: &[u8]) -> bool {
    bytes.iter().all(|byte| *byte == 0)
}

pub fn record_bytes(body: &[u8]) -> u64 {
    (HEADER_BYTES as u64 + body.len() as u64 + 1).next_multiple_of(ALIGNMENT)
}

/// The check covers generation and offset, so that stale or misplaced records are invalid.
pub fn header(generation: u64, at: u64, length: u32, checksum: &[u8; 8]) -> [u8; HEADER_BYTES] {
    let mut header = [0; HEADER_BYTES];
    header[..4].copy_from_slice(&length.to_le_bytes());
    header[8..].copy_from_slice(checksum);
    let mut hasher = blake3::Hasher::new();
    hasher.update(&generation.to_le_bytes()).update(&at.to_le_bytes()).update(&header);
    header[4..8].copy_from_slice(&hasher.finalize().as_bytes()[..4]);
    header
}

pub fn checksum(generation: u64, at: u64, body: &[u8]) -> [u8; 8] {
    let mut hasher = blake3::Hasher::new();
    hasher.update(&generation.to_le_bytes()).update(&at.to_le_bytes()).update(body);
    take(hasher.finalize().as_bytes(), 0)
}

fn take<const N: usize>(bytes: &[u8], at: usize) -> [u8; N] {
    let mut taken = [0; N];
    taken.copy_from_slice(&bytes[at..at + N]);
    taken
}

pub fn damaged(at: u64) -> StorageError {
    StorageError::Damaged(format!("what it holds at byte {at} does not match its checksum"))
}

//! A write-ahead journal: an append-only file of records, compacted by writing a new *generation*.
//!
//! ```text
//! slot A | slot B | … | generation: record record record | zeros
//! ```
//!
//! An append is one write and one sync. A new generation is written outside the live one, synced, and then published in
//! a slot; the newest valid slot locates the log. Once the space after it is cleared, both slots mark it as settled and
//! appends can begin. Recovery can therefore distinguish three endings:
//!
//! * Zeros: the log ends here.
//! * A record with missing sectors: a torn write, which was never acknowledged.
//! * A complete record with a bad checksum, or a bad record followed by another: acknowledged data is corrupt. Consensus
//!   must not continue without it ("Protocol-Aware Recovery for Consensus-Based Storage", FAST 2018, §3.3).
//!
//! A large generation is written as a *draft* while appends continue: before the live generation, or after a gap that leaves
//! room for them. Recovery ignores a draft. If the draft is before the live generation, that one is then cut off in steps, since
//! file systems take long to free much space. Zeros separate it from the log meanwhile.

use super::StorageError;
use redb::StorageBackend;
use std::io;
use std::ops::Range;

/// The version of the layout. Files of other versions are rejected.
const FORMAT: u32 = 1;
const MAGIC: [u8; 8] = *b"wordraft";

/// In different blocks of the file system.
const SLOTS: [u64; 2] = [0, 4096];
const SLOT_BYTES: usize = 41;

/// A disk writes a sector as a whole or not at all.
const SECTOR: u64 = 512;

/// The start of the record area.
const FRONT: u64 = 8192;

/// Length of the body, check of the length, checksum of the body.
const HEADER_BYTES: usize = 16;

/// Padding. Each record has at least one such byte, which reveals a missing end.
const FILL: u8 = 0xA5;
const ALIGNMENT: u64 = 8;

/// The file is preallocated with zeros in steps of this size, because overwrites sync faster than allocations: 135 µs
/// instead of 205 for 4 KB on ext4.
const GROWTH: u64 = 256 << 10;

/// The least that one step cuts off the file. That takes ext4 about 3 ms; 400 MB at once take 160 ms.
const CUT_BYTES: u64 = 4 << 20;

/// The bytes cut off for each byte appended.
const CUT_PACE: u64 = 64;

/// The capacity that the record buffer keeps between writes.
const RECORD_BYTES_KEPT: usize = 1 << 20;

/// The read-ahead size.
const WINDOW_BYTES: u64 = 256 << 10;

#[derive(Debug)]
pub(super) struct Journal {
    file: Box<dyn StorageBackend>,
    live: Generation,
    /// The offset of the next record.
    tail: u64,
    /// The length of the file.
    length: u64,
    draft: Option<Range<u64>>,
    /// Where the remains of the previous generation begin, until they are cut off.
    remains: Option<u64>,
    /// An abandoned draft may have left records with the next generation's number. Among remains, recovery would take them
    /// for records after a hole.
    may_have_abandoned: bool,
    record: Vec<u8>,
    /// A write or sync has failed, so the file's content is unknown until it is reopened.
    failed: bool,
}

/// The content of a slot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Generation {
    number: u64,
    start: u64,
    /// The end of its initial records, which were durable before it was published.
    base_end: u64,
    /// The old data after it has been cleared, so appends are allowed.
    settled: bool,
}

/// The reason why an offset holds no valid record.
enum NoRecord {
    /// Never written, or torn.
    Unwritten,
    /// The start of a new generation that was never published.
    OfNext,
    Corrupt,
}

impl Journal {
    /// Opens the file and calls `visit` for each record, in order. An empty file is initialized with the record `first`.
    pub fn open(
        file: impl StorageBackend,
        first: &[u8],
        visit: impl FnMut(&[u8]) -> Result<(), StorageError>,
    ) -> Result<Journal, StorageError> {
        let length = file.len()?;
        let slots = read_slots(&file, length)?;
        let newest = slots.iter().flatten().max().copied();
        let live = newest.unwrap_or(Generation { number: 0, start: FRONT, base_end: FRONT, settled: false });
        let mut journal = Journal {
            file: Box::new(file),
            live,
            tail: live.base_end,
            length,
            draft: None,
            remains: None,
            may_have_abandoned: true,
            record: Vec::new(),
            failed: false,
        };
        if newest.is_none() {
            journal.refuse_remains(FRONT + record_bytes(first))?;
            journal.rewrite([first])?;
            journal.read(visit)?;
            return Ok(journal);
        }
        let (last, end) = journal.read(visit)?;
        let named_by = if slots[0] == newest { SLOTS[0] } else { SLOTS[1] };
        journal.write_again(last, end, named_by)?;
        journal.truncate(end)?;
        journal.settle()?;
        Ok(journal)
    }

    /// Adds a record and makes it durable.
    pub fn append(&mut self, body: &[u8]) -> Result<(), StorageError> {
        self.guarded(|journal| {
            if journal.remains.is_some_and(|start| journal.tail + record_bytes(body) + SECTOR > start) {
                journal.truncate(journal.tail)?;
            }
            let end = journal.write_record(journal.live.number, journal.tail, body)?;
            journal.file.sync_data()?;
            journal.tail = end;
            Ok(())
        })
    }

    /// Replaces all records atomically.
    pub fn rewrite<'a, T>(&mut self, records: T) -> Result<(), StorageError>
    where
        T: IntoIterator<Item = &'a [u8]>,
        T::IntoIter: Clone,
    {
        let records = records.into_iter();
        let bytes: u64 = records.clone().map(record_bytes).sum();
        self.begin_draft(bytes, 0)?;
        for body in records {
            self.add_to_draft(body)?;
        }
        self.publish()?;
        self.cut_remains(u64::MAX)
    }

    /// Starts a draft of about `bytes`, in place of any other. `reserve` more bytes fit into it, and into the live generation.
    pub fn begin_draft(&mut self, bytes: u64, reserve: u64) -> Result<(), StorageError> {
        self.guarded(|journal| {
            journal.may_have_abandoned |= journal.draft.is_some();
            // Appends must find zeros where an abandoned draft was.
            if journal.draft.take().is_some_and(|draft| draft.start >= journal.tail)
                || journal.remains.is_some()
            {
                journal.truncate(journal.tail)?;
            }
            let fits_in_front = FRONT + bytes + reserve <= journal.live.start;
            let start =
                if fits_in_front { FRONT } else { journal.tail + reserve.next_multiple_of(ALIGNMENT) };
            journal.draft = Some(start..start);
            Ok(())
        })
    }

    /// Whether this record can be appended without running into the draft.
    pub fn can_append(&self, body: &[u8]) -> bool {
        let is_clear = |draft: &Range<u64>| {
            draft.start < self.live.start || self.tail + record_bytes(body) <= draft.start
        };
        self.draft.as_ref().is_none_or(is_clear)
    }

    /// Whether this record can be added to the draft without running into the live generation.
    pub fn can_add_to_draft(&self, body: &[u8]) -> bool {
        let is_clear = |draft: &Range<u64>| {
            draft.start >= self.tail || draft.end + record_bytes(body) <= self.live.start
        };
        self.draft.as_ref().is_some_and(is_clear)
    }

    /// Adds a record to the draft, without a sync.
    pub fn add_to_draft(&mut self, body: &[u8]) -> Result<(), StorageError> {
        self.guarded(|journal| {
            let Range { start, end } = journal.draft.clone().expect("a draft was begun");
            journal.draft = Some(start..journal.write_record(journal.live.number + 1, end, body)?);
            Ok(())
        })
    }

    pub fn sync(&mut self) -> Result<(), StorageError> {
        self.guarded(|journal| Ok(journal.file.sync_data()?))
    }

    /// Replaces all records with those of the draft, atomically.
    pub fn publish(&mut self) -> Result<(), StorageError> {
        self.guarded(|journal| {
            let Range { start, end: base_end } = journal.draft.take().expect("a draft was begun");
            let excess = journal.length - base_end;
            let cuts_in_steps = !std::mem::take(&mut journal.may_have_abandoned) && excess > CUT_BYTES;
            let zeros = GROWTH + excess / CUT_PACE;
            let remains = Some(base_end + zeros).filter(|end| cuts_in_steps && *end <= journal.live.start);
            if remains.is_some() {
                journal.file.write(base_end, &vec![0; zeros as usize])?;
            }
            journal.file.sync_data()?;
            journal.live = Generation { number: journal.live.number + 1, start, base_end, settled: false };
            journal.write_slot(SLOTS[0])?;
            (journal.tail, journal.remains) = (base_end, remains);
            if remains.is_none() {
                journal.truncate(base_end)?;
            }
            journal.settle()
        })
    }

    pub fn has_remains(&self) -> bool {
        self.remains.is_some()
    }

    /// Cuts off a part of the previous generation: enough to be done before appends like the last, of `appended` bytes, reach it.
    pub fn cut_remains(&mut self, appended: u64) -> Result<(), StorageError> {
        let Some(start) = self.remains else { return Ok(()) };
        self.guarded(|journal| {
            journal.length = journal.length.saturating_sub(appended.saturating_mul(CUT_PACE).max(CUT_BYTES));
            match journal.length > start {
                true => Ok(journal.file.set_len(journal.length)?),
                false => journal.truncate(journal.tail),
            }
        })
    }

    /// The bytes appended to this generation, and its initial size.
    pub fn growth(&self) -> (u64, u64) {
        (self.tail - self.live.base_end, self.live.base_end - self.live.start)
    }

    fn guarded(
        &mut self,
        work: impl FnOnce(&mut Journal) -> Result<(), StorageError>,
    ) -> Result<(), StorageError> {
        if self.failed {
            return Err(StorageError::Failed("an earlier write has failed: open the log again".to_owned()));
        }
        let result = work(self);
        self.failed = result.is_err();
        result
    }

    /// Marks the generation as settled in both slots. The space after it must be durably clear.
    fn settle(&mut self) -> Result<(), StorageError> {
        self.live.settled = true;
        SLOTS.into_iter().try_for_each(|slot| self.write_slot(slot))
    }

    fn truncate(&mut self, tail: u64) -> Result<(), StorageError> {
        self.file.set_len(tail)?;
        (self.length, self.tail, self.remains) = (tail, tail, None);
        Ok(self.file.sync_data()?)
    }

    /// Rewrites the last record and the live slot, which after a failed sync may exist only in the page cache. They must
    /// be durable before the previous generation is truncated.
    fn write_again(&self, last: u64, end: u64, slot: u64) -> Result<(), StorageError> {
        let mut record = vec![0; (end - last) as usize];
        self.file.read(last, &mut record)?;
        self.file.write(last, &record)?;
        self.write_slot(slot)
    }

    /// Checks that a file without slots is really new: blank, except possibly for its first record.
    fn refuse_remains(&self, from: u64) -> Result<(), StorageError> {
        let mut window = self.window();
        for at in (from..self.length).step_by(SECTOR as usize) {
            let sector = window.bytes(at, SECTOR.min(self.length - at))?.unwrap_or_default();
            if !is_blank(sector) {
                return Err(StorageError::Damaged("the header of the file is missing".to_owned()));
            }
        }
        Ok(())
    }

    fn window(&self) -> Window<'_> {
        Window { file: &*self.file, length: self.length, start: 0, bytes: Vec::new() }
    }

    fn write_slot(&self, at: u64) -> Result<(), StorageError> {
        self.file.write(at, &self.live.to_slot())?;
        Ok(self.file.sync_data()?)
    }

    /// Returns the record's end offset.
    fn write_record(&mut self, generation: u64, at: u64, body: &[u8]) -> Result<u64, StorageError> {
        let end = at + record_bytes(body);
        let grown = if end > self.length { end.next_multiple_of(GROWTH) } else { self.length };
        if grown > self.length {
            self.file.set_len(grown)?;
            self.length = grown;
            self.file.write(end, &vec![0; (grown - end) as usize])?;
        }
        let length = u32::try_from(body.len()).map_err(|_| io::Error::from(io::ErrorKind::FileTooLarge))?;
        self.record.clear();
        self.record.extend_from_slice(&header(generation, at, length, &checksum(generation, at, body)));
        self.record.extend_from_slice(body);
        self.record.resize((end - at) as usize, FILL);
        self.file.write(at, &self.record)?;
        self.record.shrink_to(RECORD_BYTES_KEPT);
        Ok(end)
    }

    /// Returns where the last record begins and ends.
    fn read(
        &self,
        mut visit: impl FnMut(&[u8]) -> Result<(), StorageError>,
    ) -> Result<(u64, u64), StorageError> {
        let Generation { number, start, base_end, settled } = self.live;
        let mut window = self.window();
        let (mut last, mut at) = (start, start);
        while at < base_end || settled {
            match window.record(number, at)? {
                Ok(body) => {
                    visit(body)?;
                    last = at;
                    at += record_bytes(body);
                    continue;
                }
                Err(NoRecord::OfNext) if at >= base_end => break,
                Err(NoRecord::Unwritten) if at >= base_end => {}
                Err(_) => return Err(damaged(at)),
            }
            match window.has_record_after(number, at)? {
                true => return Err(damaged(at)),
                false => break,
            }
        }
        Ok((last, at))
    }
}

impl Generation {
    fn to_slot(self) -> [u8; SLOT_BYTES] {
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

fn read_slots(file: &impl StorageBackend, length: u64) -> Result<[Option<Generation>; 2], StorageError> {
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
struct Window<'a> {
    file: &'a dyn StorageBackend,
    length: u64,
    start: u64,
    bytes: Vec<u8>,
}

impl Window<'_> {
    /// `None` past the end of the file.
    fn bytes(&mut self, at: u64, count: u64) -> Result<Option<&[u8]>, StorageError> {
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
    fn record(&mut self, generation: u64, at: u64) -> Result<Result<&[u8], NoRecord>, StorageError> {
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
    fn has_record_after(&mut self, generation: u64, at: u64) -> Result<bool, StorageError> {
        let mut at = at;
        loop {
            at += ALIGNMENT;
            let Some(found) = self.bytes(at, HEADER_BYTES as u64)? else { return Ok(false) };
            let length = u32::from_le_bytes(take(found, 0));
            let is_of = |generation| length != 0 && found == header(generation, at, length, &take(found, 8));
            // No record lies beyond the start of a draft.
            if let Some(of) = [generation, generation + 1].into_iter().find(|generation| is_of(*generation)) {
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

fn is_blank(bytes: &[u8]) -> bool {
    bytes.iter().all(|byte| *byte == 0)
}

fn record_bytes(body: &[u8]) -> u64 {
    (HEADER_BYTES as u64 + body.len() as u64 + 1).next_multiple_of(ALIGNMENT)
}

/// The check covers generation and offset, so that stale or misplaced records are invalid.
fn header(generation: u64, at: u64, length: u32, checksum: &[u8; 8]) -> [u8; HEADER_BYTES] {
    let mut header = [0; HEADER_BYTES];
    header[..4].copy_from_slice(&length.to_le_bytes());
    header[8..].copy_from_slice(checksum);
    let mut hasher = blake3::Hasher::new();
    hasher.update(&generation.to_le_bytes()).update(&at.to_le_bytes()).update(&header);
    header[4..8].copy_from_slice(&hasher.finalize().as_bytes()[..4]);
    header
}

fn checksum(generation: u64, at: u64, body: &[u8]) -> [u8; 8] {
    let mut hasher = blake3::Hasher::new();
    hasher.update(&generation.to_le_bytes()).update(&at.to_le_bytes()).update(body);
    take(hasher.finalize().as_bytes(), 0)
}

fn take<const N: usize>(bytes: &[u8], at: usize) -> [u8; N] {
    let mut taken = [0; N];
    taken.copy_from_slice(&bytes[at..at + N]);
    taken
}

fn damaged(at: u64) -> StorageError {
    StorageError::Damaged(format!("what it holds at byte {at} does not match its checksum"))
}

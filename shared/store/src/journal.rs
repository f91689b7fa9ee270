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
//! file systems take long to free much space. Zeros separate it from the log meanwhile. Generations that lie before the
//! live one are overwritten only on request, because that doubles the writes.

mod layout;

use super::{StorageError, erasure};
use layout::{
    ALIGNMENT, FILL, FRONT, Generation, HEADER_BYTES, NoRecord, SECTOR, SLOTS, Window, checksum, damaged,
    header, is_blank, read_slots, record_bytes,
};
use redb::StorageBackend;
use std::io;
use std::ops::Range;

/// The file is preallocated with zeros in steps of this size, because overwrites sync faster than allocations: 135 µs
/// instead of 205 for 4 KB on ext4.
const GROWTH: u64 = 256 << 10;

/// The least that one step cuts off the file. That takes ext4 about 3 ms; 400 MB at once take 160 ms.
const CUT_BYTES: u64 = 4 << 20;

/// The bytes cut off for each byte appended.
const CUT_PACE: u64 = 64;

/// The capacity that the record buffer keeps between writes.
const RECORD_BYTES_KEPT: usize = 1 << 20;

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
    /// How far the space before the live generation has been overwritten. `None` if that is not wanted, or is done.
    erased_to: Option<u64>,
    record: Vec<u8>,
    /// A write or sync has failed, so the file's content is unknown until it is reopened.
    failed: bool,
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
            erased_to: None,
            record: Vec::new(),
            failed: false,
        };
        if newest.is_none() {
            journal.refuse_remains(FRONT + record_bytes(first))?;
            journal.rewrite(std::iter::once(first))?;
            journal.read(visit)?;
            return Ok(journal);
        }
        let (last, end) = journal.read(visit)?;
        let named_by = if slots[0] == newest { SLOTS[0] } else { SLOTS[1] };
        journal.write_again(last, end, named_by)?;
        journal.truncate(end)?;
        journal.settle()?;
        journal.begin_erasure();
        journal.continue_erasure()?;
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
    pub fn rewrite<'a>(
        &mut self,
        records: impl Iterator<Item = &'a [u8]> + Clone,
    ) -> Result<(), StorageError> {
        let bytes: u64 = records.clone().map(record_bytes).sum();
        self.begin_draft(bytes, 0)?;
        for body in records {
            self.add_to_draft(body)?;
        }
        self.publish()?;
        self.cut_remains(u64::MAX)?;
        self.continue_erasure()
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

    /// Whether this record can be appended, and leaves a blank header before the draft.
    pub fn can_append(&self, body: &[u8]) -> bool {
        let is_clear = |draft: &Range<u64>| {
            draft.start < self.live.start
                || self.tail + record_bytes(body) + HEADER_BYTES as u64 <= draft.start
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
            journal.erased_to = journal.erased_to.and(Some(FRONT));
            if remains.is_none() {
                journal.truncate(base_end)?;
            }
            journal.settle()
        })
    }

    pub fn has_remains(&self) -> bool {
        self.remains.is_some() || self.erased_to.is_some()
    }

    /// Has the earlier generations overwritten, including the one that the next rewrite or the current draft replaces.
    pub fn begin_erasure(&mut self) {
        self.erased_to = Some(FRONT);
    }

    /// Overwrites a part of the earlier generations. It waits for a draft, which may lie there.
    pub fn continue_erasure(&mut self) -> Result<(), StorageError> {
        let Some(start) = self.erased_to.filter(|_| self.draft.is_none()) else { return Ok(()) };
        self.guarded(|journal| {
            let end = journal.live.start.min(start + erasure::STEP_BYTES);
            if erasure::clear(&*journal.file, start..end)? {
                journal.file.sync_data()?;
            }
            journal.erased_to = (end < journal.live.start).then_some(end);
            Ok(())
        })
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
        Window::new(&*self.file, self.length)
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

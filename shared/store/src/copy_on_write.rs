//! An in-memory file, optionally layered over a real file that must not be modified.

use super::lock;
use redb::{BackendError, StorageBackend};
use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, Mutex};

const PAGE_BYTES: u64 = 4096;

type Page = Box<[u8; PAGE_BYTES as usize]>;

/// Reads through to the original file and keeps writes in memory. Clones share their content.
#[derive(Clone, Debug, Default)]
pub struct CopyOnWrite(Arc<Mutex<State>>);

#[derive(Debug, Default)]
struct State {
    original: Option<Box<dyn StorageBackend>>,
    /// The length of the original's prefix that has never been truncated.
    original_bytes: u64,
    length: u64,
    /// Pages that were written to, by number.
    changed: BTreeMap<u64, Page>,
}

impl CopyOnWrite {
    pub fn of(original: Box<dyn StorageBackend>) -> io::Result<CopyOnWrite> {
        let length = original.len()?;
        let state =
            State { original: Some(original), original_bytes: length, length, changed: BTreeMap::new() };
        Ok(CopyOnWrite(Arc::new(Mutex::new(state))))
    }

    /// The whole content.
    pub fn bytes(&self) -> io::Result<Vec<u8>> {
        let mut bytes = vec![0; self.len()? as usize];
        self.read(0, &mut bytes)?;
        Ok(bytes)
    }
}

impl State {
    /// Bytes of one page, from `offset` within it on.
    fn read_page(&self, number: u64, offset: usize, out: &mut [u8]) -> io::Result<()> {
        if let Some(page) = self.changed.get(&number) {
            out.copy_from_slice(&page[offset..offset + out.len()]);
            return Ok(());
        }
        let start = number * PAGE_BYTES + offset as u64;
        let there = self.original_bytes.saturating_sub(start).min(out.len() as u64) as usize;
        let (there, behind) = out.split_at_mut(there);
        behind.fill(0);
        match &self.original {
            Some(original) if !there.is_empty() => Ok(original.read(start, there)?),
            _ => Ok(()),
        }
    }
}

/// Splits a byte range at page boundaries into (page number, offset in page, length).
fn pages(offset: u64, bytes: usize) -> impl Iterator<Item = (u64, usize, usize)> {
    let end = offset + bytes as u64;
    (offset / PAGE_BYTES..end.div_ceil(PAGE_BYTES)).map(move |number| {
        let start = offset.max(number * PAGE_BYTES);
        let length = end.min((number + 1) * PAGE_BYTES) - start;
        (number, (start % PAGE_BYTES) as usize, length as usize)
    })
}

impl StorageBackend for CopyOnWrite {
    fn len(&self) -> Result<u64, BackendError> {
        Ok(lock(&self.0).length)
    }

    fn read(&self, offset: u64, mut out: &mut [u8]) -> Result<(), BackendError> {
        let state = lock(&self.0);
        if offset.checked_add(out.len() as u64).is_none_or(|end| end > state.length) {
            return Err(io::Error::from(io::ErrorKind::UnexpectedEof).into());
        }
        for (number, start, length) in pages(offset, out.len()) {
            let (part, rest) = out.split_at_mut(length);
            state.read_page(number, start, part)?;
            out = rest;
        }
        Ok(())
    }

    fn set_len(&self, length: u64) -> Result<(), BackendError> {
        let mut state = lock(&self.0);
        let _cut_off = state.changed.split_off(&length.div_ceil(PAGE_BYTES));
        if let Some(last) = state.changed.get_mut(&(length / PAGE_BYTES)) {
            last[(length % PAGE_BYTES) as usize..].fill(0);
        }
        state.original_bytes = state.original_bytes.min(length);
        state.length = length;
        Ok(())
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        Ok(())
    }

    fn write(&self, offset: u64, mut data: &[u8]) -> Result<(), BackendError> {
        let mut state = lock(&self.0);
        state.length = state.length.max(offset + data.len() as u64);
        for (number, start, length) in pages(offset, data.len()) {
            let (part, rest) = data.split_at(length);
            let mut page: Page = match state.changed.remove(&number) {
                Some(page) => page,
                None => {
                    let mut page = Box::new([0; PAGE_BYTES as usize]);
                    state.read_page(number, 0, &mut page[..])?;
                    page
                }
            };
            page[start..start + length].copy_from_slice(part);
            state.changed.insert(number, page);
            data = rest;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::MemoryDisk;
    use base::rng::Rng;

    #[test]
    fn it_reads_like_a_file_that_was_written_to_and_the_original_stays_as_it_was() {
        for seed in 0..20 {
            let mut rng = Rng::from_u64(seed);
            let (original, expected) = (MemoryDisk::new(), MemoryDisk::new());
            let content: Vec<u8> = (0..rng.below(20_000)).map(|_| rng.next_u64() as u8).collect();
            original.backend().write(0, &content).unwrap();
            expected.backend().write(0, &content).unwrap();
            let copy = CopyOnWrite::of(Box::new(original.backend())).unwrap();
            for _ in 0..30 {
                let (offset, bytes) =
                    (rng.below(25_000), vec![rng.next_u64() as u8; rng.below(9000) as usize]);
                for file in [&copy as &dyn StorageBackend, &expected.backend()] {
                    match bytes.len() % 3 {
                        0 => file.set_len(offset).unwrap(),
                        _ => file.write(offset, &bytes).unwrap(),
                    }
                }
                let mut whole = vec![0; expected.bytes()];
                expected.backend().read(0, &mut whole).unwrap();
                assert_eq!(copy.bytes().unwrap(), whole, "seed {seed}");
                assert!(copy.read(whole.len() as u64, &mut [0]).is_err(), "behind the end");
            }
            let mut left = vec![0; original.bytes()];
            original.backend().read(0, &mut left).unwrap();
            assert_eq!(left, content);
        }
    }
}

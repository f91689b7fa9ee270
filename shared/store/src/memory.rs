//! A simulated disk with realistic faults: a crash keeps, loses or tears unsynced writes, and after a failed sync the
//! page cache shows data that the disk lacks.

use super::{IndexFile, StorageError, lock};
use base::rng::Rng;
use redb::{BackendError, StorageBackend};
use std::io;
use std::sync::{Arc, Mutex, MutexGuard};

/// The unit of atomic writes.
const SECTOR_BYTES: usize = 512;

/// A file on a simulated disk. It outlives the backends that it hands out, as a disk outlives processes.
#[derive(Clone, Debug, Default)]
pub struct MemoryDisk {
    platter: Arc<Mutex<Platter>>,
    syncs: Arc<Mutex<Syncs>>,
}

/// One process's handle to a file. All operations fail once that process has ended.
#[derive(Clone, Debug)]
pub struct MemoryBackend {
    disk: MemoryDisk,
    boot: u64,
}

#[derive(Debug, Default)]
struct Platter {
    /// The content after a crash that loses every unsynced write.
    durable: Vec<u8>,
    /// The content in the page cache.
    current: Vec<u8>,
    unsynced: Vec<Write>,
    bytes_max: Option<u64>,
    boot: u64,
}

/// Shared by all files of a disk.
#[derive(Debug, Default)]
struct Syncs {
    done: u64,
    /// The number of syncs that still succeed, and the failure that follows.
    failure: Option<(u64, Failure)>,
}

#[derive(Clone, Debug)]
enum Failure {
    /// All syncs fail, and the writes stay pending.
    Stall,
    /// One sync fails. Its writes are partly or wholly lost, but remain readable.
    Once(Box<Rng>),
}

#[derive(Debug)]
enum Write {
    Bytes { offset: u64, bytes: Vec<u8> },
    Length(u64),
}

impl MemoryDisk {
    pub fn new() -> MemoryDisk {
        MemoryDisk::default()
    }

    /// Another file on the same disk.
    pub fn another(&self) -> MemoryDisk {
        MemoryDisk { platter: Arc::default(), syncs: self.syncs.clone() }
    }

    /// A process opens the file.
    pub fn backend(&self) -> MemoryBackend {
        MemoryBackend { disk: self.clone(), boot: self.platter().boot }
    }

    /// The power fails: each unsynced write is kept, lost or torn, independently, as `rng` decides.
    pub fn crash(&self, rng: &mut Rng) {
        let mut platter = self.platter();
        let mut survivor = std::mem::take(&mut platter.durable);
        for write in std::mem::take(&mut platter.unsynced) {
            match rng.below(3) {
                0 => {}
                1 => write.carry_out(&mut survivor),
                _ => write.torn(rng).iter().for_each(|part| part.carry_out(&mut survivor)),
            }
        }
        platter.current = survivor.clone();
        platter.durable = survivor;
        drop(platter);
        self.end_process();
    }

    /// Simulates a process exit. The page cache survives.
    pub fn end_process(&self) {
        self.platter().boot += 1;
        self.sync_state().failure = None;
    }

    /// Refuses to grow beyond this from now on.
    pub fn limit(&self, bytes_max: u64) {
        self.platter().bytes_max = Some(bytes_max);
    }

    /// Syncs fail from now on, until the process ends.
    pub fn stall_syncs(&self) {
        self.fail_syncs_after(0);
    }

    /// Stalls the disk after `syncs` more successful syncs.
    pub fn fail_syncs_after(&self, syncs: u64) {
        self.sync_state().failure = Some((syncs, Failure::Stall));
    }

    /// Fails one sync after `syncs` successful ones. Its writes are partly or wholly lost unless repeated.
    pub fn fail_one_sync_after(&self, syncs: u64, rng: Rng) {
        self.sync_state().failure = Some((syncs, Failure::Once(Box::new(rng))));
    }

    /// Flips a bit, as a dying disk does.
    pub fn flip_bit(&self, byte: usize, bit: u8) {
        let Platter { durable, current, .. } = &mut *self.platter();
        for bytes in [durable, current] {
            if let Some(byte) = bytes.get_mut(byte) {
                *byte ^= 1 << (bit % 8);
            }
        }
    }

    /// The offset of `needle` in the durable content.
    pub fn find(&self, needle: &[u8]) -> Option<usize> {
        self.platter().durable.windows(needle.len()).position(|window| window == needle)
    }

    pub fn bytes(&self) -> usize {
        self.platter().current.len()
    }

    /// The number of successful syncs across all files of the disk.
    pub fn syncs(&self) -> u64 {
        self.sync_state().done
    }

    fn platter(&self) -> MutexGuard<'_, Platter> {
        lock(&self.platter)
    }

    fn sync_state(&self) -> MutexGuard<'_, Syncs> {
        lock(&self.syncs)
    }

    fn sync(&self) -> Result<(), io::Error> {
        let mut platter = self.platter();
        let unsynced = match self.sync_state().next() {
            Ok(()) => std::mem::take(&mut platter.unsynced),
            Err(Failure::Stall) => return Err(io::Error::other("the disk does not answer")),
            Err(Failure::Once(mut rng)) => {
                let lost = std::mem::take(&mut platter.unsynced);
                lost.into_iter()
                    .flat_map(|write| write.lost(&mut rng))
                    .for_each(|part| part.carry_out(&mut platter.durable));
                return Err(io::Error::other("the disk did not answer"));
            }
        };
        unsynced.iter().for_each(|write| write.carry_out(&mut platter.durable));
        Ok(())
    }
}

impl Syncs {
    fn next(&mut self) -> Result<(), Failure> {
        match &mut self.failure {
            Some((0, Failure::Stall)) => return Err(Failure::Stall),
            Some((0, _)) => return self.failure.take().map_or(Ok(()), |(_, failure)| Err(failure)),
            Some((left, _)) => *left -= 1,
            None => {}
        }
        self.done += 1;
        Ok(())
    }
}

impl Write {
    fn carry_out(&self, image: &mut Vec<u8>) {
        match self {
            Write::Length(length) => image.resize(*length as usize, 0),
            Write::Bytes { offset, bytes } => {
                let start = *offset as usize;
                let end = start + bytes.len();
                if image.len() < end {
                    image.resize(end, 0);
                }
                image[start..end].copy_from_slice(bytes);
            }
        }
    }

    /// A random subset of the write's sectors.
    fn torn(self, rng: &mut Rng) -> Vec<Write> {
        let Write::Bytes { offset, bytes } = self else { return vec![self] };
        let first = SECTOR_BYTES - offset as usize % SECTOR_BYTES;
        let (first, rest) = bytes.split_at(first.min(bytes.len()));
        let mut at = offset;
        let mut parts = Vec::new();
        for sector in std::iter::once(first).chain(rest.chunks(SECTOR_BYTES)) {
            if rng.below(4) > 0 {
                parts.push(Write::Bytes { offset: at, bytes: sector.to_vec() });
            }
            at += sector.len() as u64;
        }
        parts
    }

    /// The parts that survive a failed sync. Length changes do, as file systems journal them separately.
    fn lost(self, rng: &mut Rng) -> Vec<Write> {
        match self {
            Write::Bytes { .. } if rng.below(2) == 0 => Vec::new(),
            write => write.torn(rng),
        }
    }
}

impl MemoryBackend {
    fn platter(&self) -> Result<MutexGuard<'_, Platter>, io::Error> {
        let platter = self.disk.platter();
        if platter.boot != self.boot {
            return Err(io::Error::other("the process that opened this file has ended"));
        }
        Ok(platter)
    }
}

impl Platter {
    fn write(&mut self, write: Write) -> Result<(), io::Error> {
        let length = match &write {
            Write::Length(length) => *length,
            Write::Bytes { offset, bytes } => offset + bytes.len() as u64,
        };
        if self.bytes_max.is_some_and(|bytes_max| length > bytes_max) {
            return Err(io::ErrorKind::StorageFull.into());
        }
        write.carry_out(&mut self.current);
        self.unsynced.push(write);
        Ok(())
    }
}

impl StorageBackend for MemoryBackend {
    fn len(&self) -> Result<u64, BackendError> {
        Ok(self.platter()?.current.len() as u64)
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        let platter = self.platter()?;
        let stored =
            usize::try_from(offset).ok().and_then(|start| platter.current.get(start..)?.get(..out.len()));
        out.copy_from_slice(stored.ok_or(io::Error::from(io::ErrorKind::UnexpectedEof))?);
        Ok(())
    }

    fn set_len(&self, len: u64) -> Result<(), BackendError> {
        Ok(self.platter()?.write(Write::Length(len))?)
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        drop(self.platter()?);
        Ok(self.disk.sync()?)
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<(), BackendError> {
        Ok(self.platter()?.write(Write::Bytes { offset, bytes: data.to_vec() })?)
    }
}

/// A directory entry on a simulated disk. A rename is sure to survive a crash only once the directory is synced.
#[derive(Clone, Debug, Default)]
pub struct MemoryName(Arc<Mutex<Names>>);

#[derive(Debug, Default)]
struct Names {
    present: MemoryDisk,
    /// The file that the synced directory entry points to.
    durable: MemoryDisk,
}

impl MemoryName {
    pub fn of(file: MemoryDisk) -> MemoryName {
        MemoryName(Arc::new(Mutex::new(Names { present: file.clone(), durable: file })))
    }

    pub fn file(&self) -> MemoryDisk {
        lock(&self.0).present.clone()
    }

    /// Gives a new file this name. The folder is not synced.
    pub fn rename_new(&self, content: &[u8]) -> Result<(), StorageError> {
        let file = self.file().another();
        file.backend().write(0, content)?;
        file.sync()?;
        lock(&self.0).present = file;
        Ok(())
    }

    /// See [`MemoryDisk::crash`].
    pub fn crash(&self, rng: &mut Rng) {
        let mut names = lock(&self.0);
        if rng.below(2) == 0 {
            names.present = names.durable.clone();
        }
        names.durable = names.present.clone();
        names.present.crash(rng);
    }
}

impl IndexFile for MemoryName {
    fn open(&self) -> Result<Box<dyn StorageBackend>, StorageError> {
        Ok(Box::new(self.file().backend()))
    }

    fn replace(&self, content: &[u8]) -> Result<(), StorageError> {
        self.rename_new(content)?;
        let file = self.file();
        // The folder is on the same disk.
        file.sync()?;
        lock(&self.0).durable = file;
        Ok(())
    }
}

//! Streaming decompression, and the limits that keep its output and memory use bounded.
//!
//! Sizes in headers can be forged, so a [`Budget`] counts the bytes that actually go in and come out.

use crate::input::Refusal;
use base::limits;
use std::cell::Cell;
use std::io::{self, Read, Seek, SeekFrom};
use std::rc::Rc;
use std::sync::{Condvar, Mutex, PoisonError};

/// What a decompressor remembers of the text so far, as messages name it.
pub const WINDOW: &str = "compression window";

/// Caps a file's compression ratio, over all its parts, at [`limits::UNPACKED_RATIO_MAX`], which real text never
/// reaches. Clones share their counters.
#[derive(Clone, Debug, Default)]
pub struct Budget(Rc<Spent>);

#[derive(Debug, Default)]
struct Spent {
    packed: Cell<u64>,
    unpacked: Cell<u64>,
    has_markup: Cell<bool>,
    /// `None` for a server's limits.
    memory_max: Option<u64>,
}

impl Budget {
    pub fn new(memory_max: Option<u64>) -> Budget {
        Budget(Rc::new(Spent { memory_max, ..Spent::default() }))
    }

    /// The limit for a Parquet page, an Arrow batch, and for such a file if it must be loaded.
    #[cfg(feature = "columnar")]
    pub fn memory_max(&self) -> u64 {
        self.0.memory_max.unwrap_or(limits::FILE_BYTES_MAX)
    }

    /// The limit for what a decompressor remembers.
    pub fn window_max(&self) -> u64 {
        self.0.memory_max.unwrap_or(u64::from(limits::UNPACKING_KIBIBYTES_MAX) << 10)
    }

    /// Counts the bytes read from `source` as compressed input.
    pub fn count_input<R: Read>(&self, source: R) -> Counted<R> {
        Counted { source, budget: self.clone(), is_packed: true }
    }

    /// Counts the bytes read from `source` as decompressed output, and fails with [`Bomb`] once over budget.
    pub fn count_output<R: Read>(&self, source: R) -> impl Read + use<R> {
        Counted { source, budget: self.clone(), is_packed: false }
    }

    /// Counts input that is not read as a stream.
    pub fn credit(&self, bytes: u64) {
        self.0.packed.update(|packed| packed.saturating_add(bytes));
    }

    /// Enforces the ratio from [`limits::UNPACKED_MARKUP_BYTES_MIN`] on.
    pub fn expect_markup(&self) {
        self.0.has_markup.set(true);
    }

    /// Counts `bytes` of output, and fails with [`Bomb`] once over budget.
    pub fn charge(&self, bytes: usize) -> io::Result<()> {
        let Spent { packed, unpacked, has_markup, .. } = &*self.0;
        let min =
            if has_markup.get() { limits::UNPACKED_MARKUP_BYTES_MIN } else { limits::UNPACKED_BYTES_MIN };
        unpacked.set(unpacked.get().saturating_add(bytes as u64));
        let max = packed.get().saturating_mul(limits::UNPACKED_RATIO_MAX).max(min);
        if unpacked.get() > max { Err(io::Error::other(Bomb)) } else { Ok(()) }
    }
}

#[derive(Clone)]
pub struct Counted<R> {
    source: R,
    budget: Budget,
    is_packed: bool,
}

/// The error for a decompression bomb: output has exceeded the [`Budget`].
#[derive(Debug, thiserror::Error)]
#[error("it unpacks to more than {} times its size", limits::UNPACKED_RATIO_MAX)]
pub struct Bomb;

/// Zip archives need random access.
impl<R: Seek> Seek for Counted<R> {
    fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
        self.source.seek(to)
    }
}

impl<R: Read> Read for Counted<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let read = self.source.read(buffer)?;
        let (input, output) = if self.is_packed { (read, 0) } else { (0, read) };
        self.budget.0.packed.update(|packed| packed.saturating_add(input as u64));
        self.budget.charge(output).map(|()| read)
    }
}

/// Fails if `source` ends while bytes are still `missing`. Otherwise a truncated tar entry would look like a short
/// file.
pub struct ExactLength<R> {
    pub source: R,
    pub missing: u64,
}

impl<R: Read> Read for ExactLength<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let read = self.source.read(buffer)?;
        if read == 0 && !buffer.is_empty() && self.missing > 0 {
            let damaged = Refusal::damaged("archive", "it ends in the middle of a file");
            return Err(io::Error::new(io::ErrorKind::InvalidData, damaged));
        }
        self.missing = self.missing.saturating_sub(read as u64);
        Ok(read)
    }
}

/// Fails if `bytes` of a `what` are too many to hold in memory.
pub fn check_size(what: &'static str, bytes: usize, bytes_max: u64) -> Result<(), Refusal> {
    if bytes as u64 > bytes_max {
        return Err(Refusal::TooLarge { what, max: format!("{} MB", bytes_max >> 20) });
    }
    Ok(())
}

/// The error of a decompressor that would need more memory than `window_max`.
#[cfg(feature = "compression")]
pub fn window_too_large(window_max: u64) -> io::Error {
    io::Error::other(Refusal::TooLarge { what: WINDOW, max: format!("{} MB", window_max >> 20) })
}

/// Whether a file begins with a Zstandard frame whose window exceeds a server's limit (RFC 8878, 3.1.1.1).
pub fn has_long_window(head: &[u8]) -> bool {
    const SINGLE_SEGMENT: u8 = 0x20;
    let [0x28, 0xB5, 0x2F, 0xFD, flags, rest @ ..] = head else { return false };
    let window = match rest {
        [descriptor, ..] if flags & SINGLE_SEGMENT == 0 => 1 << (10 + (descriptor >> 3)),
        // The window is the content, whose size has four or eight bytes.
        [a, b, c, d, ..] if flags >> 6 == 2 => u64::from(u32::from_le_bytes([*a, *b, *c, *d])),
        _ if flags >> 6 == 3 => u64::MAX,
        _ => 0,
    };
    window > u64::from(limits::UNPACKING_KIBIBYTES_MAX) << 10
}

/// The library reports its limit as a lack of memory.
#[cfg(feature = "compression")]
struct Xz<R: Read> {
    decoder: lzma_rust2::XzReader<R>,
    window_max: u64,
}

#[cfg(feature = "compression")]
impl<R: Read> Read for Xz<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.decoder.read(buffer).map_err(|error| match error.kind() {
            io::ErrorKind::OutOfMemory => window_too_large(self.window_max),
            _ => error,
        })
    }
}

/// Wraps `source` in a streaming decompressor.
pub fn unpack<'a>(
    compression: Compression,
    source: impl Read + 'a,
    #[cfg_attr(not(feature = "compression"), expect(unused_variables))] window_max: u64,
) -> Result<Box<dyn Read + 'a>, Refusal> {
    Ok(match compression {
        Compression::Gzip => Box::new(crate::input::gzip::Members::new(source)),
        #[cfg(feature = "compression")]
        Compression::Bzip2 => Box::new(bzip2::read::MultiBzDecoder::new(source)),
        #[cfg(feature = "compression")]
        Compression::Xz => {
            let kibibytes = u32::try_from(window_max >> 10).unwrap_or(u32::MAX);
            Box::new(Xz { decoder: lzma_rust2::XzReader::new_mem_limit(source, true, kibibytes), window_max })
        }
        #[cfg(feature = "compression")]
        Compression::Zstd => Box::new(crate::input::zstd::Frames::new(source, window_max)),
        #[cfg(not(feature = "compression"))]
        _ => {
            let hint = "unpack it first, or build wordraft-texts with the feature compression";
            return Err(Refusal::Unread { what: "compressed with bzip2, xz or Zstandard", hint });
        }
    })
}

static FREE: Mutex<usize> = Mutex::new(limits::LARGE_FILES_MAX);
static FREED: Condvar = Condvar::new();

/// A permit to hold a large file in memory, from a process-wide semaphore of [`limits::LARGE_FILES_MAX`]. A holder
/// never waits for a second permit, which rules out deadlock.
#[derive(Debug)]
pub struct LargeFilePermit(());

impl LargeFilePermit {
    /// Blocks until a permit is free.
    pub fn acquire() -> LargeFilePermit {
        let free = FREE.lock().unwrap_or_else(PoisonError::into_inner);
        let mut free = FREED.wait_while(free, |free| *free == 0).unwrap_or_else(PoisonError::into_inner);
        *free -= 1;
        LargeFilePermit(())
    }
}

impl Drop for LargeFilePermit {
    fn drop(&mut self) {
        *FREE.lock().unwrap_or_else(PoisonError::into_inner) += 1;
        FREED.notify_one();
    }
}

/// A single-file compression format.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Compression {
    Gzip,
    Bzip2,
    Xz,
    Zstd,
}

/// Loads a file of up to [`limits::FILE_BYTES_MAX`] into memory. Waits for a permit if the file turns out to be large.
pub fn load(file: &mut dyn Read, permit: &mut Option<LargeFilePermit>) -> Result<Vec<u8>, Refusal> {
    let bytes = load_beginning(file, permit, limits::FILE_BYTES_MAX)?;
    check_size("document", bytes.len(), limits::FILE_BYTES_MAX)?;
    Ok(bytes)
}

/// Like [`load`], but returns one byte more than the limit of a file that is too large.
pub fn load_beginning(
    file: &mut dyn Read,
    permit: &mut Option<LargeFilePermit>,
    bytes_max: u64,
) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    file.take(limits::SMALL_FILE_BYTES).read_to_end(&mut bytes)?;
    if bytes.len() as u64 == limits::SMALL_FILE_BYTES {
        permit.get_or_insert_with(LargeFilePermit::acquire);
        file.take(bytes_max.saturating_add(1).saturating_sub(limits::SMALL_FILE_BYTES))
            .read_to_end(&mut bytes)?;
    }
    Ok(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_that_was_cut_off_is_not_whole() {
        let read = |missing| io::read_to_string(ExactLength { source: &b"words"[..], missing });
        assert_eq!(read(5).unwrap(), "words");
        assert!(read(6).is_err());
    }

    #[test]
    fn a_file_may_have_many_frames() {
        // A skippable frame of two bytes, then two frames with one raw block each.
        let frame = |text: &[u8]| {
            let size = text.len() as u8;
            [b"\x28\xB5\x2F\xFD\x20", &[size, size << 3 | 1, 0, 0][..], text].concat()
        };
        let file = [b"\x50\x2A\x4D\x18\x02\0\0\0no".to_vec(), frame(b"two "), frame(b"words")].concat();
        let mut text = String::new();
        unpack(Compression::Zstd, file.as_slice(), 1 << 20).unwrap().read_to_string(&mut text).unwrap();
        assert_eq!(text, "two words");
        let cut = &file[..file.len() - 1];
        assert!(unpack(Compression::Zstd, cut, 1 << 20).unwrap().read_to_string(&mut text).is_err());
    }

    #[test]
    fn a_long_window_is_over_a_servers_limit_but_no_damage() {
        // What `zstd --long=31` writes to a pipe: a window of 2 GB, and here one raw block.
        let file = b"\x28\xB5\x2F\xFD\0\xA8\x39\0\0the sea";
        let read = |extraction: crate::Extraction| {
            let mut texts = crate::testing::Collected::default();
            extraction.read("a.zst", &file[..], &mut texts).map(|()| texts.all())
        };
        assert!(has_long_window(file));
        assert!(matches!(read(Default::default()), Err(Refusal::TooLarge { what: WINDOW, .. })));
        assert_eq!(read(crate::Extraction::default().with_memory_max(2 << 30)).unwrap(), "the sea");
    }

    #[test]
    fn markup_may_expand_less_than_plain_text() {
        let file = ["To: a\n\n", &"a".repeat(limits::UNPACKED_MARKUP_BYTES_MIN as usize - 6)].concat();
        let mut packed = Vec::new();
        flate2::read::GzEncoder::new(file.as_bytes(), flate2::Compression::default())
            .read_to_end(&mut packed)
            .unwrap();
        assert!(crate::tests::read_all("a.txt.gz", &packed).is_ok());
        assert!(matches!(crate::tests::read_all("a.eml.gz", &packed), Err(Refusal::TooLarge { .. })));
    }
}

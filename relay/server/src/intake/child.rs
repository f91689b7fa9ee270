//! A reader process. One thread reads the files that arrive on standard input, and another enforces the limits.

use super::protocol::{self, FromReader, NO_FREE_MEMORY, OUT_OF_MEMORY, OUT_OF_TIME, ToReader};
use super::{events, free_memory};
use base::limits;
use bytes::{Buf as _, Bytes};
use parking_lot::Mutex;
use rustix::process::{Resource, Rlimit, getppid, setrlimit};
use rustix::time::{ClockId, clock_gettime};
use std::fs::File;
use std::io::{self, Read, Write as _};
use std::os::fd::AsFd as _;
use std::process::exit;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// A reader that fills memory as fast as it can exceeds its limit by some tens of megabytes.
const CHECK_INTERVAL: Duration = Duration::from_millis(20);

/// A reader that needs more counts towards [`limits::LARGE_FILES_MAX`]. Most documents need a tenth of it.
const SMALL_BYTES_MAX: u64 = 64 << 20;

/// A large reader gives up when less is left, so that the server keeps running.
const FREE_BYTES_MIN: u64 = 96 << 20;

struct Reader {
    /// Standard output, without its buffering by lines.
    output: Mutex<File>,
    /// The processor time at which the current file has had its share.
    deadline: Mutex<Duration>,
    is_large: AtomicBool,
}

pub fn run() -> ! {
    // Neither is essential: no core file for each bad document, and the first victim if the machine runs out of memory.
    let _ = setrlimit(Resource::Core, Rlimit { current: Some(0), maximum: Some(0) });
    let _ = std::fs::write("/proc/self/oom_score_adj", "1000");
    let Ok(output) = io::stdout().as_fd().try_clone_to_owned() else { exit(1) };
    let reader = Reader {
        output: Mutex::new(output.into()),
        deadline: Mutex::new(Duration::MAX),
        is_large: false.into(),
    };
    std::thread::scope(|scope| {
        let thread = std::thread::Builder::new().stack_size(limits::READER_STACK_BYTES);
        // The input ends when the server has no more use for this process, or has died.
        if thread.spawn_scoped(scope, || exit(reader.serve().is_err().into())).is_ok() {
            reader.enforce_limits();
        }
    });
    exit(1)
}

impl Reader {
    fn serve(&self) -> io::Result<()> {
        while let ToReader::Begin(file) = receive()? {
            *self.deadline.lock() = processor_time() + limits::READER_TIME_BASE;
            let mut input = Input { reader: self, piece: Bytes::new(), has_ended: false };
            let send = |event| self.send(&FromReader::Event(event)).is_ok();
            events::read(&file.name, &mut input, file.task(), send);
            *self.deadline.lock() = Duration::MAX;
            // The rest of this file would be taken for the next one, and a large heap does not shrink.
            let is_reusable = input.has_ended && !self.is_large.load(Ordering::Relaxed);
            self.send(&FromReader::Done { is_reusable })?;
            if !is_reusable {
                break;
            }
        }
        Ok(())
    }

    fn send(&self, message: &FromReader) -> io::Result<()> {
        self.output.lock().write_all(&protocol::encode(message))
    }

    /// Limits processor time rather than elapsed time, which includes waiting for a slow client or a busy cluster.
    fn enforce_limits(&self) -> ! {
        let server = getppid();
        let mut is_reported = false;
        while getppid() == server {
            std::thread::sleep(CHECK_INTERVAL);
            let memory = private_memory().unwrap_or(0);
            if memory > limits::READER_MEMORY_BYTES_MAX {
                exit(OUT_OF_MEMORY);
            }
            if memory > SMALL_BYTES_MAX && free_memory::bytes().is_some_and(|free| free < FREE_BYTES_MIN) {
                exit(NO_FREE_MEMORY);
            }
            if processor_time() > *self.deadline.lock() {
                exit(OUT_OF_TIME);
            }
            if memory > SMALL_BYTES_MAX && !is_reported {
                self.is_large.store(true, Ordering::Relaxed);
                // While the other thread waits for the server to read, it needs no more memory or time.
                is_reported = self.send(&FromReader::Large).is_ok();
            }
        }
        exit(1)
    }
}

fn receive() -> io::Result<ToReader> {
    let (mut input, mut length) = (io::stdin().lock(), [0; 4]);
    input.read_exact(&mut length)?;
    let mut body = protocol::buffer(length)?;
    input.read_exact(&mut body)?;
    protocol::decode(&body)
}

/// The bytes of one file.
struct Input<'a> {
    reader: &'a Reader,
    piece: Bytes,
    has_ended: bool,
}

impl Read for Input<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while self.piece.is_empty() && !self.has_ended {
            match receive()? {
                ToReader::Piece(piece) => self.piece = piece,
                ToReader::Begin(_) | ToReader::End => self.has_ended = true,
            }
            *self.reader.deadline.lock() +=
                limits::READER_TIME_PER_MEGABYTE.mul_f64(self.piece.len() as f64 / 1e6);
        }
        (&mut self.piece).reader().read(buffer)
    }
}

fn processor_time() -> Duration {
    clock_gettime(ClockId::ProcessCPUTime).try_into().unwrap_or_default()
}

/// Resident memory without the program's own code. `RLIMIT_AS` would count the address space that allocators merely reserve.
fn private_memory() -> Option<u64> {
    let status = std::fs::read_to_string("/proc/self/status").ok()?;
    Some(free_memory::number_after(&status, "RssAnon:")? << 10)
}

//! Has a file read by a child process, and turns that process's death into a refusal of the file.

use super::protocol::{self, File, FromReader, NO_FREE_MEMORY, OUT_OF_MEMORY, OUT_OF_TIME, ToReader};
use super::{Cause, Event, Refusal, Source, Task, Unreadable};
use base::limits;
use parking_lot::Mutex;
use rustix::process::Signal;
use std::convert::Infallible;
use std::io;
use std::os::fd::AsFd as _;
use std::os::unix::process::ExitStatusExt as _;
use std::process::{ExitStatus, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::process::{Child, ChildStdin, ChildStdout, Command};
use tokio::sync::{Semaphore, mpsc};
use tokio::time::{Instant, sleep};

const LOG: &str = "relay::intake";

/// Starting a process takes longer than reading a small document, so idle readers wait this long for another.
const IDLE_TIME_MAX: Duration = Duration::from_secs(2);

const PIPE_BYTES: usize = 1 << 20;

static IS_ENABLED: AtomicBool = AtomicBool::new(false);
static IDLE: Mutex<Vec<(Instant, Reader)>> = Mutex::new(Vec::new());
static LARGE_FILES: Semaphore = Semaphore::const_new(limits::LARGE_FILES_MAX);

pub fn enable() {
    IS_ENABLED.store(std::path::Path::new(PROGRAM).exists(), Ordering::Relaxed);
}

pub fn is_enabled() -> bool {
    IS_ENABLED.load(Ordering::Relaxed)
}

/// The running program, even after an upgrade has replaced its file.
const PROGRAM: &str = "/proc/self/exe";

/// Dropping it kills the process.
struct Reader {
    process: Child,
    input: ChildStdin,
    output: BufReader<ChildStdout>,
}

pub async fn read(name: String, source: Source, task: Task, events: mpsc::Sender<Event>) {
    let outcome = tokio::select! {
        outcome = supervise(File::new(name, task), source, &events) => outcome,
        // The client has left.
        () = events.closed() => return,
    };
    if let Err(why) = outcome {
        tracing::warn!(target: LOG, %why, "a file was not read");
        let _client_has_left = events.send(Event::Failed(why)).await;
    }
}

async fn supervise(file: File, source: Source, events: &mpsc::Sender<Event>) -> Result<(), Unreadable> {
    let mut reader = Reader::take().map_err(no_reader)?;
    let is_large = AtomicBool::new(false);
    let is_reusable = tokio::select! {
        never = feed(&mut reader.input, file, source, &is_large) => match never {},
        done = forward(&mut reader.output, events, &is_large) => done,
    };
    match is_reusable {
        Ok(true) => reader.keep(),
        Ok(false) => {}
        Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => {
            return Err(reader.process.wait().await.map_or_else(no_reader, cause_of));
        }
        Err(error) => return Err(no_reader(error)),
    }
    Ok(())
}

/// Never returns: only the reader's output tells how a file has ended, and a large file keeps its permit until then.
async fn feed(input: &mut ChildStdin, file: File, mut source: Source, is_large: &AtomicBool) -> Infallible {
    let mut permit = None;
    let mut message = ToReader::Begin(file);
    // A reader that has refused the file, or has died, closes its input.
    while input.write_all(&protocol::encode(&message)).await.is_ok() && !matches!(message, ToReader::End) {
        if permit.is_none() && is_large.load(Ordering::Relaxed) {
            permit = Some(LARGE_FILES.acquire().await);
        }
        message = source.next().await.map_or(ToReader::End, ToReader::Piece);
    }
    std::future::pending().await
}

/// Passes on the events of one file. Returns whether the reader can take another.
async fn forward(
    output: &mut BufReader<ChildStdout>,
    events: &mpsc::Sender<Event>,
    is_large: &AtomicBool,
) -> io::Result<bool> {
    loop {
        let mut body = protocol::buffer(output.read_u32_le().await?.to_le_bytes())?;
        output.read_exact(&mut body).await?;
        match protocol::decode(&body)? {
            // If nobody receives it, `read` drops this future.
            FromReader::Event(event) => drop(events.send(event).await),
            FromReader::Large => is_large.store(true, Ordering::Relaxed),
            FromReader::Done { is_reusable } => return Ok(is_reusable),
        }
    }
}

impl Reader {
    fn take() -> io::Result<Reader> {
        while let Some((_, mut idle)) = IDLE.lock().pop() {
            if matches!(idle.process.try_wait(), Ok(None)) {
                return Ok(idle);
            }
        }
        let mut command = Command::new(PROGRAM);
        command.arg0("wordraft").arg(protocol::ARGUMENT).kill_on_drop(true);
        // Ctrl-C is for the server, which lets requests finish. A panic's message may quote the file.
        command.process_group(0).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
        let mut process = command.spawn()?;
        let pipes = process.stdin.take().zip(process.stdout.take());
        let (input, output) = pipes.ok_or(io::ErrorKind::BrokenPipe)?;

        // With the usual size, the two processes would wake each other 30 times for each megabyte. A system may refuse.
        let _best_effort =
            [input.as_fd(), output.as_fd()].map(|pipe| rustix::pipe::fcntl_setpipe_size(pipe, PIPE_BYTES));
        Ok(Reader { process, input, output: BufReader::new(output) })
    }

    fn keep(self) {
        IDLE.lock().push((Instant::now(), self));
        tokio::spawn(async {
            sleep(IDLE_TIME_MAX).await;
            IDLE.lock().retain(|(since, _)| since.elapsed() < IDLE_TIME_MAX);
        });
    }
}

/// Unless the server is to blame, the refusal is final: a client that tried the next relay would end a reader there, too.
fn cause_of(status: ExitStatus) -> Unreadable {
    let too_much = |max| Refusal::TooLarge { what: "document", max }.into();
    match (status.code(), status.signal().and_then(Signal::from_named_raw)) {
        (Some(OUT_OF_MEMORY), _) => {
            too_much(format!("{} GB of memory", limits::READER_MEMORY_BYTES_MAX >> 30))
        }
        (Some(OUT_OF_TIME), _) => {
            let (base, each) =
                (limits::READER_TIME_BASE.as_secs(), limits::READER_TIME_PER_MEGABYTE.as_secs());
            too_much(format!("{base} s of processor time plus {each} s for each MB"))
        }
        (Some(NO_FREE_MEMORY), _) | (_, Some(Signal::KILL)) => {
            too_much("the server's free memory".to_owned())
        }
        (Some(_), _) | (_, Some(Signal::TERM)) => no_reader(status),
        _ => Refusal::damaged("file", "its reader crashed, probably because it is nested too deeply").into(),
    }
}

fn no_reader(error: impl std::fmt::Display) -> Unreadable {
    Unreadable {
        cause: Cause::Server,
        message: format!("the server cannot run a process to read the file: {error}"),
        hint: "try again, or ask another relay".to_owned(),
    }
}

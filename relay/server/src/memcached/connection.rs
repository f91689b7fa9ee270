//! Serves one memcached client: reads its commands, runs them on a node, and responds in order.

use super::Counters;
use super::command::{Command, CommandLine, PREFIX, ParseError, RequestedKey, StoreMode};
use crate::driver::NodeHandle;
use crate::memory::Reservation;
use crate::service::{CacheChange, ServiceResult, if_found};
use base::limits;
use bytes::Bytes;
use futures_util::StreamExt as _;
use node::api::{Consistency, ErrorCode, KeyView, RequestError};
use node::state_machine::{CacheOperation, Condition, Key, Until, Version};
use std::io;
use std::net::IpAddr;
use std::pin::pin;
use std::sync::atomic::Ordering;
use std::time::Instant;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader, BufWriter};
use tokio::net::TcpStream;
use tokio::net::tcp::{ReadHalf, WriteHalf};

/// The longest command line. Reads may be longer: clients request thousands of keys in one line.
const LINE_BYTES_MAX: usize = 64 << 10;
const READ_BYTES_MAX: usize = 8 << 20;

/// Keys of one line that are read concurrently. Their values stay in memory until they are sent.
const KEYS_AT_ONCE: usize = 64;

/// An answer is sent in pieces of about this size.
const ANSWER_BYTES: usize = 64 << 10;

/// A value's buffer grows in steps of this size as its data arrives.
const PIECE_BYTES: usize = 16 << 10;

const TOO_LARGE: &str = "SERVER_ERROR object too large for cache";

/// After a value that is too large, the connection stays usable, unless it is announced as longer than this.
const DISCARDED_BYTES_MAX: usize = 1 << 30;

/// What to do with the connection after a response.
enum Then {
    Continue,
    /// The outcome of a write is unknown.
    Close,
}

struct Connection<'a> {
    node: &'a NodeHandle,
    counters: &'a Counters,
    /// When the listener started.
    started: Instant,
    from: IpAddr,
    reader: BufReader<ReadHalf<'a>>,
    writer: BufWriter<WriteHalf<'a>>,
}

/// Answers one command after the other until the client leaves.
pub async fn serve(
    mut stream: TcpStream,
    from: IpAddr,
    node: &NodeHandle,
    counters: &Counters,
    started: Instant,
) -> io::Result<()> {
    stream.set_nodelay(true)?;
    let (reader, writer) = stream.split();
    let (reader, writer) = (BufReader::new(reader), BufWriter::new(writer));
    let mut client = Connection { node, counters, started, from, reader, writer };
    let mut line = Vec::new();
    loop {
        if line.capacity() > LINE_BYTES_MAX {
            line = Vec::new();
        }
        // The memory stays reserved until the command is answered.
        let mut reservation = Reservation::new(from, READ_BYTES_MAX);
        if !read_line(&mut client.reader, &mut reservation, &mut line).await? {
            return Ok(());
        }
        let mut answer = Vec::new();
        let CommandLine { command, noreply } = CommandLine::parse(&line);
        if command == Command::Quit {
            return Ok(());
        }
        let then = client.execute(command, &mut answer).await?;
        if !noreply {
            client.writer.write_all(&answer).await?;
        }
        if matches!(then, Then::Close) {
            return client.writer.flush().await;
        }
        // Responses to pipelined commands are flushed together.
        if client.reader.buffer().is_empty() {
            client.writer.flush().await?;
        }
    }
}

impl Connection<'_> {
    async fn execute(&mut self, command: Command, answer: &mut Vec<u8>) -> io::Result<Then> {
        let (response, is_change) = match command {
            Command::Get { keys, with_versions, touch } => {
                (self.get(keys, with_versions, touch, answer).await?, touch.is_some())
            }
            // The client would wait for minutes while we discard it.
            Command::Store { mode, key, bytes, .. } if bytes > DISCARDED_BYTES_MAX => {
                let _too_large = self.drop_stale(mode, key, Err(too_large())).await;
                put_line(answer, TOO_LARGE);
                return Ok(Then::Close);
            }
            Command::Store { mode, key, flags, until, bytes } => {
                let Some(value) = self.value(bytes).await? else {
                    put_line(answer, "CLIENT_ERROR bad data chunk");
                    return Ok(Then::Continue);
                };
                self.counters.sets.fetch_add(1, Ordering::Relaxed);
                let stored = match bytes <= limits::VALUE_BYTES_MAX {
                    true => self.store(mode, key.clone(), flags, until, value).await,
                    false => Err(too_large()),
                };
                (self.drop_stale(mode, key, stored).await, true)
            }
            Command::Delete(key) => (self.delete(key).await, true),
            Command::Touch(key, until) => {
                let touched = self.node.cache(key, Condition::Any, CacheOperation::Touch { until }).await;
                (touched.map(|change| response(&change, "TOUCHED", "NOT_FOUND")), true)
            }
            Command::Increase(key, by) => (self.count(key, CacheOperation::Increase(by)).await, true),
            Command::Decrease(key, by) => (self.count(key, CacheOperation::Decrease(by)).await, true),
            Command::Clear => {
                let all = PREFIX.parse().expect("it is a key");
                let cleared = self.node.cache(all, Condition::Any, CacheOperation::Clear).await;
                (cleared.map(|_| "OK".to_owned()), true)
            }
            Command::Version => (Ok(format!("VERSION {}", env!("CARGO_PKG_VERSION"))), false),
            Command::Stats => (Ok(self.counters.stats(self.started)), false),
            Command::ResetStats => {
                self.counters.reset();
                (Ok("RESET".to_owned()), false)
            }
            Command::NoStats => (Ok("END".to_owned()), false),
            Command::Invalid(ParseError(response)) => (Ok(response.to_owned()), false),
            Command::Setting | Command::Quit => (Ok("OK".to_owned()), false),
        };
        let (response, then) = match response {
            Ok(response) => (response, Then::Continue),
            Err(error) => {
                answer.clear();
                failure(&error, is_change)
            }
        };
        put_line(answer, &response);
        Ok(then)
    }

    /// Reads the data block of a storage command. `None` if no line ending follows it.
    async fn value(&mut self, bytes: usize) -> io::Result<Option<Bytes>> {
        let mut value = Vec::new();
        let mut reservation = Reservation::new(self.from, bytes);
        let mut rest = (&mut self.reader).take(bytes as u64);
        if bytes > limits::VALUE_BYTES_MAX {
            tokio::io::copy(&mut rest, &mut tokio::io::sink()).await?;
        } else {
            while value.len() < bytes {
                value.reserve(PIECE_BYTES.min(bytes - value.len()));
                if reservation.next(value.len(), rest.read_buf(&mut value)).await?? == 0 {
                    return Err(io::ErrorKind::UnexpectedEof.into());
                }
            }
        }
        let mut end = Vec::new();
        let mut rest = Reservation::new(self.from, READ_BYTES_MAX);
        if !reservation.next(value.len(), read_line(&mut self.reader, &mut rest, &mut end)).await?? {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        Ok(end.is_empty().then(|| value.into()))
    }

    async fn get(
        &mut self,
        keys: Vec<RequestedKey>,
        with_versions: bool,
        touch: Option<Until>,
        answer: &mut Vec<u8>,
    ) -> io::Result<ServiceResult<String>> {
        let node = self.node;
        let view = async |RequestedKey { name, key }: RequestedKey| {
            if let Some(until) = touch {
                node.cache(key.clone(), Condition::Any, CacheOperation::Touch { until }).await?;
            }
            Ok((name, if_found(node.key(key, Consistency::Linearizable).await)?))
        };
        let mut views = pin!(futures_util::stream::iter(keys).map(view).buffered(KEYS_AT_ONCE));
        while let Some(view) = views.next().await {
            let (name, view) = match view {
                Ok(view) => view,
                Err(error) => return Ok(Err(error)),
            };
            let Some(KeyView { value: Some(value), flags, version, .. }) = view else {
                self.counters.misses.fetch_add(1, Ordering::Relaxed);
                continue;
            };
            self.counters.hits.fetch_add(1, Ordering::Relaxed);
            answer.extend_from_slice(b"VALUE ");
            answer.extend_from_slice(&name);
            let version = if with_versions { format!(" {version}") } else { String::new() };
            put_line(answer, &format!(" {flags} {}{version}", value.len()));
            answer.extend_from_slice(&value);
            put_line(answer, "");
            if answer.len() >= ANSWER_BYTES {
                self.writer.write_all(answer).await?;
                answer.clear();
            }
        }
        Ok(Ok("END".to_owned()))
    }

    /// Deletes the old value after a refused `set`, as memcached does: clients would keep reading a stale one.
    async fn drop_stale(
        &self,
        mode: StoreMode,
        key: Key,
        stored: ServiceResult<String>,
    ) -> ServiceResult<String> {
        let has_no_room = |error: &RequestError| {
            matches!(error.code, ErrorCode::TooLarge | ErrorCode::Conflict | ErrorCode::StorageFull)
        };
        if mode == StoreMode::Set && stored.as_ref().is_err_and(has_no_room) {
            self.delete(key).await?;
        }
        stored
    }

    async fn store(
        &self,
        mode: StoreMode,
        key: Key,
        flags: u32,
        until: Until,
        value: Bytes,
    ) -> ServiceResult<String> {
        let set = |value| CacheOperation::Set { value, flags, until };
        let (condition, operation) = match mode {
            StoreMode::Set => (Condition::Any, set(value)),
            StoreMode::Add => (Condition::Absent, set(value)),
            StoreMode::Replace => (Condition::Present, set(value)),
            StoreMode::Cas(version) => (Condition::Version(Version::new(version)), set(value)),
            StoreMode::Append => (Condition::Any, CacheOperation::Append(value)),
            StoreMode::Prepend => (Condition::Any, CacheOperation::Prepend(value)),
        };
        let change = self.node.cache(key, condition, operation).await?;
        Ok(match (mode, &change) {
            (StoreMode::Cas(_), CacheChange::Conflict { current: Some(_) }) => "EXISTS".to_owned(),
            (StoreMode::Cas(_), CacheChange::Conflict { current: None }) => "NOT_FOUND".to_owned(),
            _ => response(&change, "STORED", "NOT_STORED"),
        })
    }

    async fn delete(&self, key: Key) -> ServiceResult<String> {
        let deleted = if_found(self.node.delete_key(key, Condition::Any).await)?;
        Ok(if deleted.is_some() { "DELETED" } else { "NOT_FOUND" }.to_owned())
    }

    async fn count(&self, key: Key, operation: CacheOperation) -> ServiceResult<String> {
        let change = self.node.cache(key, Condition::Any, operation).await?;
        Ok(response(&change, "OK", "NOT_FOUND"))
    }
}

fn too_large() -> RequestError {
    RequestError { code: ErrorCode::TooLarge, message: TOO_LARGE.to_owned(), hint: String::new() }
}

fn response(change: &CacheChange, done: &str, not_done: &str) -> String {
    match change {
        CacheChange::Done => done.to_owned(),
        CacheChange::Counted(number) => number.to_string(),
        CacheChange::Missing | CacheChange::Conflict { .. } => not_done.to_owned(),
    }
}

fn failure(error: &RequestError, is_change: bool) -> (String, Then) {
    match error.code {
        ErrorCode::BadRequest => {
            ("CLIENT_ERROR cannot increment or decrement non-numeric value".to_owned(), Then::Continue)
        }
        ErrorCode::TooLarge => (TOO_LARGE.to_owned(), Then::Continue),
        // Retrying `incr` could apply it twice, so the client has to decide.
        ErrorCode::UnknownOutcome | ErrorCode::Timeout if is_change => {
            ("SERVER_ERROR outcome unknown".to_owned(), Then::Close)
        }
        _ => (format!("SERVER_ERROR {}", error.message.replace(['\r', '\n'], " ")), Then::Continue),
    }
}

fn put_line(answer: &mut Vec<u8>, line: &str) {
    answer.extend_from_slice(line.as_bytes());
    answer.extend_from_slice(b"\r\n");
}

/// Reads a line, and strips its CRLF or LF. Returns `false` if the client has disconnected.
async fn read_line(
    reader: &mut BufReader<ReadHalf<'_>>,
    reservation: &mut Reservation,
    line: &mut Vec<u8>,
) -> io::Result<bool> {
    line.clear();
    (&mut *reader).take(LINE_BYTES_MAX as u64).read_until(b'\n', line).await?;
    if !line.ends_with(b"\n") && (line.starts_with(b"get") || line.starts_with(b"gat")) {
        while !line.ends_with(b"\n") && line.len() < READ_BYTES_MAX {
            let mut part = (&mut *reader).take(LINE_BYTES_MAX as u64);
            if reservation.next(line.len(), part.read_until(b'\n', line)).await?? == 0 {
                break;
            }
        }
    }
    if line.pop_if(|byte| *byte == b'\n').is_none() {
        // The client has disconnected, possibly in the middle of a line, or the line is too long.
        return if line.is_empty() { Ok(false) } else { Err(io::ErrorKind::InvalidData.into()) };
    }
    line.pop_if(|byte| *byte == b'\r');
    Ok(true)
}

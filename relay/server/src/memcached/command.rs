//! Parses the command lines of memcached's text protocol.

use base::time::{Duration, Time};
use node::state_machine::{Key, Until};
use std::str::FromStr;

/// The prefix of memcached's keys in the key-value store, so that they cannot collide with other keys.
pub const PREFIX: &str = "mc/";
/// The same limit as memcached's.
const KEY_BYTES_MAX: usize = 250;
/// A larger expiry time is a Unix timestamp.
const RELATIVE_SECONDS_MAX: i64 = 30 * 24 * 60 * 60;

#[derive(Clone, Debug, PartialEq)]
pub enum Command {
    Get {
        keys: Vec<RequestedKey>,
        with_versions: bool,
        /// The new expiry time, for `gat` and `gats`.
        touch: Option<Until>,
    },
    /// Followed by `bytes` bytes of data and a line ending.
    Store {
        mode: StoreMode,
        key: Key,
        flags: u32,
        until: Until,
        bytes: usize,
    },
    Delete(Key),
    Touch(Key, Until),
    Increase(Key, u64),
    Decrease(Key, u64),
    Clear,
    Version,
    /// A memcached setting, which is accepted and ignored.
    Setting,
    Stats,
    ResetStats,
    /// Statistics of memcached's internals, for which the response is empty.
    NoStats,
    Quit,
    Invalid(ParseError),
}

/// A key as the client wrote it, and as it is stored.
#[derive(Clone, Debug, PartialEq)]
pub struct RequestedKey {
    pub name: Vec<u8>,
    pub key: Key,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StoreMode {
    Set,
    Add,
    Replace,
    Append,
    Prepend,
    /// `cas`: only if the key still has this version.
    Cas(u64),
}

/// A command, and whether it has `noreply`.
#[derive(Clone, Debug, PartialEq)]
pub struct CommandLine {
    pub command: Command,
    pub noreply: bool,
}

/// The error response to a malformed line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ParseError(pub &'static str);

const UNKNOWN: ParseError = ParseError("ERROR");
const BAD_LINE: ParseError = ParseError("CLIENT_ERROR bad command line format");
const BAD_NUMBER: ParseError = ParseError("CLIENT_ERROR invalid numeric delta argument");
const BAD_TIME: ParseError = ParseError("CLIENT_ERROR invalid exptime argument");
const BAD_DELETE: ParseError =
    ParseError("CLIENT_ERROR bad command line format.  Usage: delete <key> [noreply]");
const NO_DELAY: ParseError = ParseError("CLIENT_ERROR flush_all takes no delay here");

impl CommandLine {
    pub fn parse(line: &[u8]) -> CommandLine {
        let words: Vec<&[u8]> = line.split(|byte| *byte == b' ').filter(|word| !word.is_empty()).collect();
        let loud = |command: Result<Command, ParseError>| CommandLine {
            command: command.unwrap_or_else(Command::Invalid),
            noreply: false,
        };
        let Some((&name, mut arguments)) = words.split_first() else { return loud(Err(UNKNOWN)) };
        // Any website can make a browser send an HTTP request here, with commands in its body.
        let is_method = name.iter().all(u8::is_ascii_uppercase);
        if is_method && words.last().is_some_and(|last| last.starts_with(b"HTTP/")) {
            return loud(Ok(Command::Quit));
        }
        if matches!(name, b"get" | b"gets" | b"gat" | b"gats") {
            return loud(read(name, arguments));
        }
        let mut noreply = false;
        if let [rest @ .., b"noreply"] = arguments
            && !matches!(name, b"version" | b"stats" | b"quit")
        {
            (arguments, noreply) = (rest, true);
        }
        match other(name, arguments, noreply) {
            Err(UNKNOWN) => loud(Err(UNKNOWN)),
            command => CommandLine { noreply, ..loud(command) },
        }
    }
}

fn read(name: &[u8], arguments: &[&[u8]]) -> Result<Command, ParseError> {
    let (touch, names) = match (name, arguments) {
        (b"gat" | b"gats", [time, names @ ..]) => (Some(until(time)?), names),
        _ => (None, arguments),
    };
    if names.is_empty() {
        return Err(UNKNOWN);
    }
    let wanted = |name: &&[u8]| Ok(RequestedKey { name: name.to_vec(), key: key(name)? });
    let keys = names.iter().map(wanted).collect::<Result<_, _>>()?;
    Ok(Command::Get { keys, with_versions: name.ends_with(b"s"), touch })
}

fn other(name: &[u8], arguments: &[&[u8]], noreply: bool) -> Result<Command, ParseError> {
    Ok(match (name, arguments) {
        (b"cas", [rest @ .., version]) if rest.len() == 4 => store(StoreMode::Cas(number(version)?), rest)?,
        (b"cas", _) => return Err(UNKNOWN),
        (b"set", rest) => store(StoreMode::Set, rest)?,
        (b"add", rest) => store(StoreMode::Add, rest)?,
        (b"replace", rest) => store(StoreMode::Replace, rest)?,
        (b"append", rest) => store(StoreMode::Append, rest)?,
        (b"prepend", rest) => store(StoreMode::Prepend, rest)?,
        // Old clients send a delay, which must be 0.
        (b"delete", [name] | [name, b"0"]) => Command::Delete(key(name)?),
        (b"delete", [_, ..]) => return Err(BAD_DELETE),
        (b"touch", [name, time]) => Command::Touch(key(name)?, until(time)?),
        (b"incr", [name, by]) => Command::Increase(key(name)?, number(by).map_err(|_| BAD_NUMBER)?),
        (b"decr", [name, by]) => Command::Decrease(key(name)?, number(by).map_err(|_| BAD_NUMBER)?),
        (b"flush_all", [] | [b"0"]) => Command::Clear,
        (b"flush_all", [time]) => return Err(until(time).map_or_else(|error| error, |_| NO_DELAY)),
        (b"version", []) => Command::Version,
        (b"verbosity" | b"cache_memlimit", [level]) => number::<u32>(level).map(|_| Command::Setting)?,
        (b"verbosity", []) if noreply => Command::Setting,
        (b"stats", []) => Command::Stats,
        (b"stats", [b"reset"]) => Command::ResetStats,
        (b"stats", [which, ..]) if *which != b"noreply" => Command::NoStats,
        (b"quit", []) => Command::Quit,
        (b"touch" | b"incr" | b"decr", [_, ..]) => return Err(BAD_LINE),
        _ => return Err(UNKNOWN),
    })
}

fn store(mode: StoreMode, arguments: &[&[u8]]) -> Result<Command, ParseError> {
    match arguments {
        [name, flags, time, bytes] => Ok(Command::Store {
            mode,
            key: key(name)?,
            flags: number(flags)?,
            until: until(time).map_err(|_| BAD_LINE)?,
            bytes: number(bytes)?,
        }),
        [] => Err(UNKNOWN),
        _ => Err(BAD_LINE),
    }
}

fn number<N: FromStr>(digits: &[u8]) -> Result<N, ParseError> {
    std::str::from_utf8(digits).ok().and_then(|digits| digits.parse().ok()).ok_or(BAD_LINE)
}

/// memcached allows keys that are not UTF-8. The store does not, so these are hex-encoded.
fn key(name: &[u8]) -> Result<Key, ParseError> {
    if name.len() > KEY_BYTES_MAX || name.iter().any(|byte| byte.is_ascii_control()) {
        return Err(BAD_LINE);
    }
    let key = match std::str::from_utf8(name) {
        Ok(name) => format!("{PREFIX}{name}"),
        Err(_) => format!("{PREFIX}\0{}", data_encoding::HEXLOWER.encode(name)),
    };
    key.parse().map_err(|_| BAD_LINE)
}

fn until(seconds: &[u8]) -> Result<Until, ParseError> {
    Ok(match number::<i64>(seconds).map_err(|_| BAD_TIME)? {
        0 => Until::Deleted,
        ..0 => Until::At(Time::ZERO),
        seconds @ ..=RELATIVE_SECONDS_MAX => Until::After(Duration::from_secs(seconds as u64)),
        seconds => Until::At(Time::ZERO + Duration::from_secs(seconds as u64)),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(line: &str) -> Result<Command, ParseError> {
        match CommandLine::parse(line.as_bytes()).command {
            Command::Invalid(error) => Err(error),
            command => Ok(command),
        }
    }

    #[test]
    fn lines_parse_to_commands_or_errors() {
        let key = |name: &str| name.parse::<Key>().unwrap();
        let store = |mode, until| Command::Store { mode, key: key("mc/k"), flags: 7, until, bytes: 5 };
        for (line, expected) in [
            ("set k 7 0 5", Ok(store(StoreMode::Set, Until::Deleted))),
            ("cas k 7 -1 5 99", Ok(store(StoreMode::Cas(99), Until::At(Time::ZERO)))),
            ("add  k 7 60 5 ", Ok(store(StoreMode::Add, Until::After(Duration::from_secs(60))))),
            ("delete k 0", Ok(Command::Delete(key("mc/k")))),
            ("incr k 18446744073709551615", Ok(Command::Increase(key("mc/k"), u64::MAX))),
            ("incr k -1", Err(BAD_NUMBER)),
            ("touch k soon", Err(BAD_TIME)),
            ("set k 7 0", Err(BAD_LINE)),
            ("set k 7 0 -5", Err(BAD_LINE)),
            ("set k 7 soon 5", Err(BAD_LINE)),
            ("cas k 7 0 5", Err(UNKNOWN)),
            ("delete k 5", Err(BAD_DELETE)),
            ("flush_all soon", Err(BAD_TIME)),
            ("verbosity high", Err(BAD_LINE)),
            ("POST / HTTP/1.1", Ok(Command::Quit)),
            ("delete HTTP/1.1", Ok(Command::Delete(key("mc/HTTP/1.1")))),
            ("flush_all 10", Err(NO_DELAY)),
            ("get", Err(UNKNOWN)),
            ("", Err(UNKNOWN)),
            ("version noreply", Err(UNKNOWN)),
            ("mg k", Err(UNKNOWN)),
        ] {
            assert_eq!(parse(line), expected, "{line}");
        }
        let moment = RELATIVE_SECONDS_MAX + 1;
        let at = Until::At(Time::ZERO + Duration::from_secs(moment as u64));
        assert_eq!(parse(&format!("touch k {moment}")), Ok(Command::Touch(key("mc/k"), at)));
        assert_eq!(parse(&format!("get {}", "k".repeat(251))), Err(BAD_LINE));
    }

    #[test]
    fn a_client_may_want_no_answer_but_never_to_a_read() {
        let quiet = |line: &str| CommandLine::parse(line.as_bytes()).noreply;
        assert!(quiet("set k 0 0 1 noreply") && quiet("flush_all noreply") && quiet("delete k 10 noreply"));
        assert!(!quiet("set noreply 0 0 1") && !quiet("get k noreply") && !quiet("nonsense noreply"));
    }

    #[test]
    fn keys_of_any_bytes_are_kept_apart() {
        let names: [&[u8]; 3] = [b"\xff", b"ff", "ÿ".as_bytes()];
        let keys = names.map(|name| key(name).unwrap());
        assert!(keys[0] != keys[1] && keys[1] != keys[2] && keys[0] != keys[2]);
        assert!(keys.iter().all(|key| key.as_str().starts_with(PREFIX)));
    }
}

//! `wordraft kv`.

use super::Global;
use super::client::{self, Client};
use super::failure::Failure;
use super::output::{Output, printable, printable_lines};
use super::size::thousands;
use super::text_table::{self, left, right};
use api::client::{Event, Method, Request};
use api::{KeyChanged, KeyEventView, KeyList, KeyRow, Ttl, ValueView};
use base::key::{Key, Version};
use base::limits;
use clap::builder::NonEmptyStringValueParser;
use local::Input;
use percent_encoding::percent_decode;
use reqwest::header::ETAG;
use server::http::{CHANGED_BY_HEADER, TTL_HEADER};
use std::io::Read as _;
use std::path::PathBuf;
use std::str::FromStr;

/// Read, change and watch keys
#[derive(Debug, clap::Args)]
pub struct Arguments {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, clap::Subcommand)]
enum Command {
    /// Print a key's value
    Get {
        /// Name of the key
        #[arg(value_parser = reachable)]
        key: Key,
        /// Allow a stale read from this node's own copy, even without a quorum
        #[arg(long)]
        stale: bool,
    },
    /// Set a key, and print its new version
    Put {
        /// Name of the key
        #[arg(value_parser = reachable)]
        key: Key,
        #[command(flatten)]
        value: Value,
    },
    /// Delete a key
    #[command(visible_alias = "rm", alias = "remove")]
    Delete {
        /// Name of the key
        #[arg(value_parser = reachable)]
        key: Key,
        /// Only if the key has this version
        #[arg(long, value_name = "N")]
        if_version: Option<Version>,
    },
    /// Set a key only if it has the expected version, and print the new one
    Cas {
        /// Name of the key
        #[arg(value_parser = reachable)]
        key: Key,
        /// The expected version, or "absent"
        expected: Expected,
        #[command(flatten)]
        value: Value,
    },
    /// List the keys with this prefix
    Ls {
        /// Only keys that begin with this [default: all keys]
        #[arg(default_value = "", hide_default_value = true)]
        prefix: String,
        /// Include values; requires --json
        #[arg(long, requires = "json")]
        values: bool,
        /// Allow a stale read from this node's own copy, even without a quorum
        #[arg(long)]
        stale: bool,
    },
    /// Print changes of keys with this prefix, as they happen
    Watch {
        /// Only keys that begin with this [default: all keys]
        #[arg(default_value = "", hide_default_value = true)]
        prefix: String,
        /// Begin with the changes after this version, such as one that `kv put` or `kv ls --json` has printed [default: now]
        #[arg(long, value_name = "VERSION")]
        after: Option<Version>,
        /// Follow this node's own copy, even while it has no leader and may miss changes
        #[arg(long)]
        stale: bool,
    },
}

// Not a required group, which clap would show before the key.
#[derive(Debug, clap::Args)]
#[group(skip)]
struct Value {
    /// The value, unless --file is given; - reads standard input
    #[arg(required_unless_present = "file", conflicts_with = "file")]
    value: Option<String>,
    /// Read the value from a file
    #[arg(long, value_name = "FILE", value_parser = NonEmptyStringValueParser::new())]
    file: Option<String>,
    /// Expire the key after this time, such as 30s, 5m, 2h or 7d
    #[arg(long, value_name = "TIME")]
    ttl: Option<Ttl>,
}

/// `None`: the key must be absent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Expected(Option<Version>);

impl FromStr for Expected {
    type Err = String;

    fn from_str(text: &str) -> Result<Expected, String> {
        match (text, text.parse()) {
            ("absent", _) => Ok(Expected(None)),
            (_, Ok(version)) => Ok(Expected(Some(version))),
            _ => Err(format!("\"{text}\" is neither a version nor \"absent\"")),
        }
    }
}

/// Rejects `.` and `..`, which URLs treat as path segments even when percent-encoded.
pub fn reachable(text: &str) -> Result<Key, String> {
    match text {
        "." | ".." => Err("this key cannot be part of a URL: choose another one".to_owned()),
        _ => text.parse().map_err(|error: base::key::KeyError| error.to_string()),
    }
}

impl Value {
    fn read(self) -> Result<Vec<u8>, Failure> {
        let input = match (self.value, self.file) {
            (Some(value), _) if value != "-" => return Ok(value.into_bytes()),
            (_, Some(file)) => {
                let file = PathBuf::from(file);
                super::written::check_input(&file)?;
                super::input::one(file)
            }
            _ => Input::standard_input(),
        };
        let mut value = Vec::new();
        // One extra byte is enough to detect an oversized value.
        let mut limited = input.open()?.take(limits::VALUE_BYTES_MAX as u64 + 1);
        limited.read_to_end(&mut value).map_err(|error| Failure::input(input.name(), &error))?;
        if value.len() > limits::VALUE_BYTES_MAX {
            let message = format!("a value has at most {} bytes", thousands(limits::VALUE_BYTES_MAX as u64));
            return Err(Failure::failed(message).hint("store it with `wordraft documents add`"));
        }
        Ok(value)
    }
}

pub async fn run(global: &Global, arguments: Arguments, output: &mut Output) -> Result<(), Failure> {
    let client = client::of(&global.relay)?;
    match arguments.command {
        Command::Get { key, stale } => get(&client, key, stale, output).await,
        Command::Put { key, value } => put(&client, Request::for_key(Method::PUT, &key), value, output).await,
        Command::Cas { key, expected: Expected(version), value } => {
            put(&client, Request::for_key(Method::PUT, &key).only_if(version), value, output).await
        }
        Command::Delete { key, if_version } => {
            let request = Request::for_key(Method::DELETE, &key);
            client.send(if if_version.is_some() { request.only_if(if_version) } else { request }).await?;
            output.json_if_wanted(serde_json::json!({"deleted": key}))
        }
        Command::Ls { prefix, values, stale } => list(&client, &prefix, values, stale, output).await,
        Command::Watch { prefix, after, stale } => follow(&client, &prefix, after, stale, output).await,
    }
}

fn consistency(request: Request, stale: bool) -> Request {
    request.query(&[("consistency", if stale { "stale" } else { "linearizable" })])
}

async fn get(client: &Client, key: Key, stale: bool, output: &mut Output) -> Result<(), Failure> {
    let request = consistency(Request::for_key(Method::GET, &key), stale);
    let (response, value) = client.download(request).await?;
    let version = response.number(ETAG).map(Version::new).unwrap_or_default();
    let ttl = response.number(TTL_HEADER);
    let changed_by = response
        .headers
        .get(CHANGED_BY_HEADER)
        .map(|by| percent_decode(by.as_bytes()).decode_utf8_lossy().into_owned());
    if output.is_json() {
        let bytes = value.len() as u64;
        let value = Some(ValueView::of(&value));
        return output.json(&KeyRow { key, version, bytes, ttl, changed_by, value });
    }
    match output.is_terminal() {
        true => output.line(printable_lines(&String::from_utf8_lossy(&value))),
        false => output.bytes(&value),
    }
}

async fn put(client: &Client, request: Request, value: Value, output: &mut Output) -> Result<(), Failure> {
    let ttl = value.ttl.map(|Ttl(ttl)| format!("{}ms", ttl.as_millis()));
    let request = request.query(&[("ttl", ttl)]).body(value.read()?);
    let changed: KeyChanged = client.fetch(request).await?;
    if output.is_json() { output.json(&changed) } else { output.line(changed.version) }
}

async fn list(
    client: &Client,
    prefix: &str,
    values: bool,
    stale: bool,
    output: &mut Output,
) -> Result<(), Failure> {
    let request = Request::get("kv").query(&[("prefix", prefix)]).query(&[("limit", limits::KEYS_PAGE_MAX)]);
    let request = request.query(&[("values", values)]);
    let page = |cursor: Option<Key>| consistency(request.clone().query(&[("cursor", cursor)]), stale);
    // It keeps the first page's version, so that a watch from there misses no change.
    let mut found: KeyList = client.fetch(page(None)).await?;
    while found.cursor.is_some() {
        let KeyList { keys, cursor, .. } = client.fetch(page(found.cursor)).await?;
        found.keys.extend(keys);
        found.cursor = cursor;
    }
    if output.is_json() {
        return output.json(&found);
    }
    let rows = found.keys.into_iter().map(|KeyRow { key, version, bytes, ttl, changed_by, .. }| {
        [
            left("key", key),
            right("version", version),
            right("bytes", thousands(bytes)),
            left("kept", ttl.map_or_else(|| "for good".to_owned(), |seconds| format!("for {seconds} s"))),
            left("changed by", changed_by.unwrap_or_default()),
        ]
    });
    text_table::write(rows, "No key has this prefix. `wordraft kv put KEY VALUE` creates one.", output)
}

/// Prints changes, and resumes after a lost connection. With `--json`, prints one event per line.
async fn follow(
    client: &Client,
    prefix: &str,
    after: Option<Version>,
    stale: bool,
    output: &mut Output,
) -> Result<(), Failure> {
    let request =
        Request::get("kv?watch=true&values=true").query(&[("prefix", prefix)]).query(&[("after", after)]);
    let mut events = client.events(consistency(request, stale), false);
    let bar = indicatif::ProgressBar::hidden();
    let waiting = super::upload::show_waiting(&bar);
    loop {
        print_event(&events.next_or_wait(&waiting).await?, output)?;
        output.flush()?;
    }
}

fn print_event(event: &Event, output: &mut Output) -> Result<(), Failure> {
    let happened = event.name.as_str();
    // After `cut`, the watch reconnects without losing events.
    if matches!(happened, "watching" | "cut") {
        return Ok(());
    }
    if output.is_json() {
        let mut data: serde_json::Value = event.parse()?;
        data["event"] = happened.into();
        return output.json(&data);
    }
    if happened == "missed" {
        return output.line("missed: some changes are no longer available; `wordraft kv ls` lists the keys");
    }
    let KeyEventView { key, version, value, by: _ } = event.parse()?;
    let value = match value {
        Some(ValueView::Value(text)) => format!(" = {}", printable(&text)),
        Some(ValueView::Base64(text)) => format!(" = base64 {text}"),
        None => String::new(),
    };
    output.line(format!("{version} {happened} {}{value}", printable(key.as_str())))
}

//! What relays and nodes write for those who operate them, and what they never write.

use node::wire::identity::RoomToken;
use serde_json::Value;
use std::path::Path;
use std::process::Command;
use testkit::process::port_in;
use testkit::wait::TIMEOUT;
use testkit::{Process, TestRelay, cli, until, wordraft};

const SECRET: &str = "open-sesame-and-then-some";
const KEY: &str = "ali-baba";
const VALUE: &str = "forty-thieves";
const TEXT: &str = "cassim morgiana cassim";

/// Every library says all that it has to say.
fn told(arguments: &[&str]) -> Command {
    let mut command = Command::new(cli::wordraft_binary());
    command.args(arguments).args(["--log-format", "json"]).env("RUST_LOG", "trace");
    command
}

/// A line with this message and these fields.
fn says(line: &str, message: &str, fields: &[(&str, &str)]) -> Option<()> {
    let line: Value = serde_json::from_str(line).ok()?;
    let holds = |(name, value): &(&str, &str)| line[*name].as_str().is_some_and(|said| said.contains(value));
    (line["message"] == message && fields.iter().all(holds)).then_some(())
}

#[tokio::test]
#[cfg_attr(windows, ignore = "needs Unix signals")]
async fn logs_show_events_but_no_secrets() {
    let disk = tempfile::tempdir().unwrap();
    let path = |name: &str| disk.path().join(name).to_str().expect("a path of ASCII").to_owned();
    std::fs::write(path("secret"), SECRET).unwrap();
    std::fs::write(path("text"), TEXT).unwrap();
    let (data, secret) = (path("relay"), path("secret"));
    let relay =
        ["relay", "--listen", "127.0.0.1:0", "--nodes", "3", "--data", &data, "--secret-file", &secret];
    let mut relay = Process::start("relay", told(&relay));
    let port = relay.logged("a link", port_in).await;
    relay
        .logged("a link", |line| says(line, "open", &[("link", "/r/lobby"), ("secret_file", &secret)]))
        .await;
    relay
        .logged("the new leader", |line| says(line, "new leader", &[("room", "lobby"), ("level", "INFO")]))
        .await;

    let room = format!("http://127.0.0.1:{port}/r/lobby");
    let link = format!("{room}#{SECRET}");
    let data = path("node");
    let mut node =
        Process::start("node", told(&["node", "--name", "Ash", "--relay", &link, "--data", &data]));
    relay.logged("who came", |line| says(line, "connected", &[("name", "Ash"), ("kind", "server")])).await;
    node.logged("the leader", |line| says(line, "new leader", &[("level", "INFO")])).await;
    relay.logged("a new voter", |line| says(line, "member votes", &[("room", "lobby")])).await;

    let wrong = format!("{room}#another-secret");
    let data = path("stranger");
    let mut stranger = Process::start("stranger", told(&["node", "--relay", &wrong, "--data", &data]));
    assert_eq!(stranger.end().await.code(), Some(4));
    let why = [("room", "lobby"), ("from", "127.0.0.1:"), ("reason", "secret is wrong")];
    relay.logged("who was refused", |line| says(line, "connection refused", &why)).await;

    let text = path("text");
    let mut lines = stranger.log();
    for arguments in [["kv", "put", KEY, VALUE].as_slice(), &["kv", "get", KEY], &["count", &text]] {
        let output = told(&[arguments, &["--relay", &link]].concat()).output().unwrap();
        assert!(output.status.success(), "{arguments:?}: {}", String::from_utf8_lossy(&output.stderr));
        lines.extend(String::from_utf8(output.stderr).unwrap().lines().map(str::to_owned));
    }
    let strange = told(&["kv", "get", KEY, "--relay", &wrong]).output().unwrap();
    assert_eq!(strange.status.code(), Some(4));
    let why = [("from", "127.0.0.1:"), ("reason", "wrong_secret")];
    relay.logged("what was refused", |line| says(line, "request refused", &why)).await;

    node.terminate().await;
    relay.logged("who left", |line| says(line, "disconnected", &[("name", "Ash")])).await;
    relay.terminate().await;
    for process in [&mut node, &mut relay] {
        let why = [("signal", "SIGTERM")];
        process
            .logged("why it stops", |line| says(line, "stopping; a second signal stops immediately", &why))
            .await;
        lines.extend(process.log());
    }
    assert!(lines.iter().any(|line| line.contains("\"DEBUG\"")), "libraries are heard");
    lines.iter().for_each(|line| check(line));
}

/// It is an object with what every line has, and none of what is nobody's business, in whatever way bytes are shown.
fn check(line: &str) {
    let read: Value = serde_json::from_str(line).unwrap_or_else(|error| panic!("{error}: {line}"));
    // The last words of a command have a shape of their own.
    for name in ["timestamp", "level", "message", "target"].iter().filter(|_| read["error"].is_null()) {
        assert!(read[*name].is_string(), "{name} is missing: {line}");
    }
    let token = RoomToken::member(SECRET).to_text();
    for hidden in [SECRET, &token, KEY, VALUE, "morgiana"] {
        let bytes = hidden.as_bytes();
        let hex = base::digits::hex(bytes);
        let numbers = format!("{bytes:?}");
        for shown in [hidden, &hex, numbers.trim_matches(['[', ']'])] {
            assert!(!line.to_lowercase().contains(shown), "{hidden} is told: {line}");
        }
    }
}

#[tokio::test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux: systemd's journal")]
async fn the_journal_gets_levels_and_keeps_the_time_itself() {
    let disk = tempfile::tempdir().unwrap();
    let log = disk.path().join("log");
    let file = std::fs::File::create(&log).unwrap();
    let (device, inode) = testkit::os::device_and_inode(&log);
    let mut command = Command::new(cli::wordraft_binary());
    command.args(["relay", "--listen", "127.0.0.1:0", "--nodes", "0", "--log-level", "info", "--data"]);
    command.arg(disk.path()).env("JOURNAL_STREAM", format!("{device}:{inode}")).stderr(file);
    let mut relay = command.spawn().unwrap();
    let line = until("a line in the journal", TIMEOUT, async || {
        let text = std::fs::read_to_string(&log).unwrap();
        text.lines().next().map(str::to_owned).ok_or("nothing yet")
    });
    let line = line.await;
    relay.kill().unwrap();
    relay.wait().unwrap();
    assert!(line.starts_with("<6>relay::server::relay: the relay is up addr=127.0.0.1:"), "{line}");
}

/// A node whose clock is off by what the file `clock` says.
fn with_clock(relay: &TestRelay, data: &Path, clock: &Path) -> Process {
    let mut command = told(&["node", "--name", "Ash", "--relay", &relay.link(), "--log-level", "info"]);
    command.arg("--data").arg(data);
    command.envs(testkit::os::faketime()).env("FAKETIME_TIMESTAMP_FILE", clock).env("FAKETIME_NO_CACHE", "1");

    Process::start("Ash", command)
}

/// Should it lead, keys would expire too early.
#[tokio::test]
#[ignore = "needs libfaketime: cargo xtask test operations"]
async fn a_clock_that_is_a_day_ahead_is_reported_while_its_node_follows() {
    let relay = TestRelay::start(1).await;
    let disk = tempfile::tempdir().unwrap();
    let clock = disk.path().join("clock");
    std::fs::write(&clock, "+25h").unwrap();
    let mut node = with_clock(&relay, &disk.path().join("node"), &clock);
    until("the clock in the status", TIMEOUT, async || {
        let status = wordraft(&["--relay", &relay.link(), "status"], b"").await.output();
        let is_named = status.contains("The clock of Ash is 25 h ahead");
        if is_named { Ok(()) } else { Err(status) }
    })
    .await;
    node.logged("the clock", |line| line.contains("25 h ahead").then_some(())).await;
}

#[tokio::test]
#[ignore = "needs libfaketime: cargo xtask test operations"]
async fn a_node_keeps_logging_when_its_clock_is_set() {
    let relay = TestRelay::start(3).await;
    let disk = tempfile::tempdir().unwrap();
    let clock = disk.path().join("clock");
    std::fs::write(&clock, "+0").unwrap();
    let node = with_clock(&relay, &disk.path().join("node"), &clock);
    let cluster = relay.cluster();
    cluster.see_member("Ash").await;

    let years = || -> Vec<i32> {
        let log = node.log();
        let told = log.iter().filter(|line| line.contains("new leader"));
        let lines = told.filter_map(|line| serde_json::from_str::<Value>(line).ok());
        lines.filter_map(|line| line["timestamp"].as_str()?.split('-').next()?.parse().ok()).collect()
    };
    let now = until("a leader in the log", TIMEOUT, async || years().pop().ok_or("none")).await;
    for shift in [5, -5] {
        std::fs::write(&clock, format!("{shift:+}y")).unwrap();
        until(&format!("a new leader in the log {shift} years later"), TIMEOUT, async || {
            // Who it is does not matter. One that has just taken over may refuse.
            let _transferred = relay.room().post("cluster/transfer", "").await;
            // Years of this kind have 365 days.
            let is_shifted = |year: &i32| (year - now - shift).abs() <= 1;
            if years().iter().any(is_shifted) { Ok(()) } else { Err(years()) }
        })
        .await;
    }
}

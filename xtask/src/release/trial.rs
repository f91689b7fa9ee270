//! Tries an installed program as its user would.

use crate::http;
use crate::workspace::{printed_by, shown};
use anyhow::{Context as _, ensure};
use serde_json::Value;
use std::fs::File;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

/// Generous, for emulators.
const TIMEOUT: Duration = Duration::from_secs(180);
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// A relay that is given no secret would refuse unknown host names.
const SECRET: &str = "a-secret-for-trying-packages";

pub struct Installation<'a> {
    /// Where the program runs.
    pub folder: &'a Path,
    /// Starts the program.
    pub command: &'a dyn Fn() -> Command,
}

/// A process that is killed when this value is dropped.
struct Running(Child);

impl Drop for Running {
    fn drop(&mut self) {
        let _has_ended = self.0.kill().and_then(|()| self.0.wait());
    }
}

pub struct Relay {
    _process: Running,
    address: String,
    pub link: String,
}

impl Installation<'_> {
    /// A relay serves the page and the manual, a node joins it under the name `host`, and they count the example correctly.
    pub fn try_out(&self, host: &str) -> anyhow::Result<()> {
        let relay = self.start_relay("relay", host)?;
        for (path, expected) in [("/r/lobby", ".wasm"), ("/manual/tutorial", "wordraft open")] {
            ensure!(
                http::get(&relay.address, path, TIMEOUT)?.contains(expected),
                "the relay does not serve {path}"
            );
        }
        let _node = self.start(&["node", "--relay", &relay.link, "--data", "node", "--name", "Heron"])?;
        retry(|| {
            let status = self.json(&["status", "--relay", &relay.link])?;
            let mut members = status["members"].as_array().into_iter().flatten();
            members.find(|member| member["name"] == "Heron").map(drop).context("the node has not joined")
        })?;
        self.json(&["sample", "--example", "texts"])?;
        self.json(&["open", "texts", "--no-browser", "--relay", &relay.link])?;
        self.check_count(&relay)
    }

    /// The stored texts must have the words of the folder `texts`.
    pub fn check_count(&self, relay: &Relay) -> anyhow::Result<()> {
        let stored = self.json(&["count", "--top", "100000", "--documents", "*", "--relay", &relay.link])?;
        let local = self.json(&["count", "--top", "100000", "--local", "texts"])?;
        ensure!(local["top"][0]["word"] == "the" && stored["top"] == local["top"], "the counts are wrong");
        Ok(())
    }

    /// Starts a relay on loopback, and waits until it is ready.
    pub fn start_relay(&self, data: &str, host: &str) -> anyhow::Result<Relay> {
        std::fs::write(self.folder.join("secret"), SECRET)?;
        let options = ["--json", "--listen", "127.0.0.1:0", "--nodes", "1", "--secret-file", "secret"];
        let process = self.start(&[&["relay", "--data", data], &options[..]].concat())?;
        let address = retry(|| {
            let started: Value = serde_json::from_slice(&std::fs::read(self.folder.join("relay.out"))?)?;
            let address = started["listen"].as_str().context("it has printed no address")?;
            ensure!(http::is_ready(address), "it is not ready");
            Ok(address.to_owned())
        })
        .context("the relay has not started: see relay.log")?;
        let link = format!("http://{}/r/lobby#{SECRET}", address.replace("127.0.0.1", host));
        Ok(Relay { _process: process, address, link })
    }

    pub fn json(&self, arguments: &[&str]) -> anyhow::Result<Value> {
        Ok(serde_json::from_str(&printed_by(self.wordraft(arguments).arg("--json"))?)?)
    }

    fn start(&self, arguments: &[&str]) -> anyhow::Result<Running> {
        let file = |ending| File::create(self.folder.join(arguments[0]).with_extension(ending));
        let mut command = self.wordraft(arguments);
        let started = command.stdin(Stdio::null()).stdout(file("out")?).stderr(file("log")?).spawn();
        Ok(Running(started.with_context(|| format!("cannot start {}", shown(&command)))?))
    }

    fn wordraft(&self, arguments: &[&str]) -> Command {
        let mut command = (self.command)();
        command.args(arguments).current_dir(self.folder).env_remove("WORDRAFT_JOIN").env("NO_PROXY", "*");
        command
    }
}

fn retry<T>(mut attempt: impl FnMut() -> anyhow::Result<T>) -> anyhow::Result<T> {
    let deadline = Instant::now() + TIMEOUT;
    loop {
        match attempt() {
            Err(_) if Instant::now() < deadline => std::thread::sleep(POLL_INTERVAL),
            result => return result,
        }
    }
}

//! A relay with hosted nodes, as `wordraft relay` starts it.

use crate::cli::wordraft_binary;
use crate::cluster::Cluster;
use crate::http::Http;
use crate::machine::token;
use crate::port::reserve_port;
use crate::process::{Process, port_in};
use crate::wait::{TIMEOUT, until};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus};
use tempfile::TempDir;

pub struct TestRelay {
    process: Process,
    data: TempDir,
    arguments: Vec<String>,
    nodes: usize,
    port: u16,
    program: PathBuf,
}

impl TestRelay {
    /// A relay with `nodes` hosted nodes and a room `lobby`, ready: with any nodes, they have a leader and their final level.
    pub async fn start(nodes: usize) -> TestRelay {
        TestRelay::start_with(nodes, &[]).await
    }

    pub async fn start_with(nodes: usize, arguments: &[&str]) -> TestRelay {
        let relay = TestRelay::start_program(&wordraft_binary(), nodes, arguments).await;
        if nodes > 0 {
            let room = match relay.secret() {
                Some(secret) => Http::with_token(&relay.room().url(""), &token(secret.trim())),
                None => relay.room(),
            };
            Cluster::new(room).see_final_level().await;
        }
        relay
    }

    /// Starts another binary, such as an earlier release.
    pub async fn start_program(program: &Path, nodes: usize, arguments: &[&str]) -> TestRelay {
        let data = tempfile::tempdir().expect("a directory for a test can be made");
        TestRelay::start_in(data, program, nodes, arguments).await
    }

    pub async fn start_in(data: TempDir, program: &Path, nodes: usize, arguments: &[&str]) -> TestRelay {
        let arguments: Vec<String> = arguments.iter().map(|argument| (*argument).to_owned()).collect();
        let program = program.to_owned();
        // Another socket could take an ephemeral port while the relay restarts.
        let port = reserve_port();
        let mut process = launch(&program, &data, nodes, &arguments, port);
        process.logged("a link", port_in).await;
        let mut relay = TestRelay { process, data, arguments, nodes, port, program };
        relay.ready().await;
        relay
    }

    /// Starts again with the same data and the same port, after [`TestRelay::kill`] or [`TestRelay::stop`].
    pub async fn restart(&mut self) {
        self.restart_alone().await;
        self.ready().await;
    }

    /// Restarts without waiting for a leader, which may need members that are offline.
    pub async fn restart_alone(&mut self) {
        assert!(self.process.ended().is_some(), "a relay must have ended before it can be started again");
        self.process = launch(&self.program, &self.data, self.nodes, &self.arguments, self.port);
        self.process.logged("a link", port_in).await;
    }

    /// Stops it, and starts another program with its data and port.
    pub async fn replace(&mut self, program: &Path) {
        self.stop().await;
        self.program = program.to_owned();
        self.restart().await;
    }

    pub fn data(&self) -> &Path {
        self.data.path()
    }

    pub fn kill(&mut self) {
        self.process.kill();
    }

    pub async fn stop(&mut self) -> ExitStatus {
        self.process.stop().await
    }

    pub fn process(&mut self) -> &mut Process {
        &mut self.process
    }

    pub fn port(&self) -> u16 {
        self.port
    }

    /// What people open in a browser, and give to `--relay`.
    pub fn link(&self) -> String {
        format!("http://127.0.0.1:{}/r/lobby", self.port)
    }

    /// The routes outside of rooms: `/livez`, `/readyz`, the page.
    pub fn http(&self) -> Http {
        Http::new(&format!("http://127.0.0.1:{}", self.port))
    }

    /// The routes of the room: `count`, `documents`, `jobs`, `cluster`.
    pub fn room(&self) -> Http {
        Http::new(&format!("http://127.0.0.1:{}/api/v1/rooms/lobby", self.port))
    }

    pub fn cluster(&self) -> Cluster {
        Cluster::new(self.room())
    }

    fn secret(&self) -> Option<String> {
        let named = self.arguments.iter().skip_while(|argument| *argument != "--secret-file").nth(1);
        std::fs::read_to_string(named.map_or_else(|| self.data().join("relay/secret"), PathBuf::from)).ok()
    }

    /// Waits until it serves requests, even if its nodes have yet to get their votes, or only for liveness if the relay hosts no nodes.
    async fn ready(&mut self) {
        let path = if self.nodes > 0 { "/readyz" } else { "/livez" };
        let http = self.http();
        until("a relay that is ready", TIMEOUT, async || {
            if let Some(status) = self.process.ended() {
                panic!("the relay ended with {status} while it started");
            }
            match http.get(path).await {
                Ok(answer) if answer.status == 200 || answer.text().contains("catching_up") => Ok(()),
                Ok(answer) => Err(format!("{path}: {} {}", answer.status, answer.text())),
                Err(error) => Err(error.to_string()),
            }
        })
        .await;
    }
}

fn launch(program: &Path, data: &TempDir, nodes: usize, arguments: &[String], port: u16) -> Process {
    let mut command = Command::new(program);
    command.args([
        "relay",
        "--listen",
        &format!("127.0.0.1:{port}"),
        "--nodes",
        &nodes.to_string(),
        "--data",
    ]);
    command.arg(data.path()).args(arguments).env("NO_COLOR", "1");
    // Each process stands for a machine of its own.
    command.env("WORDRAFT_MACHINE", data.path());
    Process::start("relay", command)
}

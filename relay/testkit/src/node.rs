//! A server that joins a relay's room, as `wordraft node` starts it.

use crate::cli::wordraft_binary;
use crate::cluster::Cluster;
use crate::http::Http;
use crate::process::Process;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus};
use tempfile::TempDir;

pub struct TestNode {
    process: Process,
    data: TempDir,
    name: String,
    link: String,
    arguments: Vec<String>,
    program: PathBuf,
}

impl TestNode {
    /// Starts a node. That it has joined is for the test to observe, through the relay's `cluster` route.
    pub fn start(link: &str, name: &str) -> TestNode {
        TestNode::start_with(link, name, &[])
    }

    pub fn start_with(link: &str, name: &str, arguments: &[&str]) -> TestNode {
        TestNode::start_program(&wordraft_binary(), link, name, arguments)
    }

    /// Starts another binary, such as an earlier release.
    pub fn start_program(program: &Path, link: &str, name: &str, arguments: &[&str]) -> TestNode {
        let data = tempfile::tempdir().expect("a directory for a test can be made");
        TestNode::begin(program, data, link, name, arguments)
    }

    pub fn start_in(data: TempDir, link: &str, name: &str, arguments: &[&str]) -> TestNode {
        TestNode::begin(&wordraft_binary(), data, link, name, arguments)
    }

    fn begin(program: &Path, data: TempDir, link: &str, name: &str, arguments: &[&str]) -> TestNode {
        let arguments: Vec<String> = arguments.iter().map(|argument| (*argument).to_owned()).collect();
        let process = launch(program, &data, link, name, &arguments);
        let (name, link, program) = (name.to_owned(), link.to_owned(), program.to_owned());
        TestNode { process, data, name, link, arguments, program }
    }

    /// The same node again, with its log, after [`TestNode::kill`] or [`TestNode::stop`].
    pub fn restart(&mut self) {
        assert!(self.process.ended().is_some(), "a node must have ended before it can be started again");
        self.process = launch(&self.program, &self.data, &self.link, &self.name, &self.arguments);
    }

    /// Stops it, and starts another program with its data.
    pub async fn replace(&mut self, program: &Path) {
        self.stop().await;
        self.program = program.to_owned();
        self.restart();
    }

    pub fn kill(&mut self) {
        self.process.kill();
    }

    pub async fn stop(&mut self) -> ExitStatus {
        self.process.stop().await
    }

    /// The node's HTTP API. Requires `--http 127.0.0.1:0`.
    pub async fn cluster(&mut self) -> Cluster {
        let address = self.process.logged("an address", http_in).await;
        Cluster::new(Http::new(&format!("http://{address}/api/v1/rooms/lobby")))
    }

    /// Its directory, which stays as long as this value.
    pub fn data(&self) -> &Path {
        self.data.path()
    }

    pub fn process(&mut self) -> &mut Process {
        &mut self.process
    }

    pub fn name(&self) -> &str {
        &self.name
    }
}

fn launch(program: &Path, data: &TempDir, link: &str, name: &str, arguments: &[String]) -> Process {
    let mut command = Command::new(program);
    command.args(["node", "--voter", "--relay", link, "--name", name, "--data"]);
    command.arg(data.path()).args(arguments).env("NO_COLOR", "1");
    // Each process stands for a machine of its own.
    command.env("WORDRAFT_MACHINE", data.path());
    Process::start(name, command)
}

/// The address in `… answers HTTP http=127.0.0.1:4711`.
pub fn http_in(line: &str) -> Option<String> {
    let (_, address) = line.split_once("http=")?;
    address.split_whitespace().next().map(str::to_owned)
}

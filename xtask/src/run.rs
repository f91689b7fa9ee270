//! `cargo xtask run`: from a fresh machine to a running cluster, a counted sample and a link to open.
//!
//! The program reads the page from `dist/`, so the cluster can already count while the page compiles.

use crate::page;
use crate::workspace::{Step, Workspace, check, note, shown};
use anyhow::{Context, bail};
use rustix::process::{Pid, Signal, kill_process_group};
use signal_hook::consts::{SIGCHLD, SIGHUP, SIGINT, SIGTERM};
use signal_hook::iterator::Signals;
use std::fs::File;
use std::io::{Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, ExitStatus, Stdio};
use std::time::{Duration, Instant};

const READY_TIME_MAX: Duration = Duration::from_secs(60);
const SAMPLE_SIZE: &str = "5MB";
/// How many further ports to try if the requested one is in use.
const PORTS_TRIED: u16 = 20;

pub struct Options {
    nodes: u16,
    port: u16,
}

impl Options {
    pub fn parse(arguments: &[String]) -> Result<Options, String> {
        let mut options = Options { nodes: 3, port: 3000 };
        let mut arguments = arguments.iter();
        while let Some(name) = arguments.next() {
            let value = arguments.next().ok_or_else(|| format!("{name} needs a value"))?;
            let number =
                value.parse().map_err(|_| format!("{name} takes a number up to 65535, not \"{value}\""))?;
            match name.as_str() {
                "--nodes" => options.nodes = number,
                "--port" => options.port = number,
                _ => return Err(format!("run has no option {name}")),
            }
        }
        Ok(options)
    }
}

pub fn run(workspace: &Workspace, options: &Options) -> anyhow::Result<()> {
    let started = Instant::now();
    build_program(workspace)?;
    let mut server = start(workspace, options)?;
    if options.nodes > 0 {
        count_sample(workspace, &mut server)?;
        note(&format!("{} status shows the cluster; the page is built next", shown_path(server.program())));
    }
    if !server.stop_asked() {
        let built = page::build_with_profile(workspace, "quick-page");
        // Ctrl-C also stops the compiler, which is not an error.
        if !server.stop_asked() {
            built?;
            announce(&server, started.elapsed());
        }
    }
    match server.wait()? {
        Ended::Asked => {
            eprintln!("\nStopped. Your data is still in {}", server.data().display());
            Ok(())
        }
        Ended::Unexpectedly(status) => {
            bail!("the relay exited unexpectedly with {status}\n{}", server.log_tail())
        }
    }
}

fn build_program(workspace: &Workspace) -> anyhow::Result<()> {
    let step = Step::begin("Program", "one binary with the relay, the node and the command line");
    let build = ["build", "--profile", "quick", "--locked", "--package", "wordraft", "--no-default-features"];
    check(&mut workspace.cargo(&build)).context("the program could not be built")?;
    step.done();
    Ok(())
}

fn start(workspace: &Workspace, options: &Options) -> anyhow::Result<Server> {
    let title = format!("Start a relay with {} nodes", options.nodes);
    let step = Step::begin(&title, "they elect a leader, and tabs and servers can join");
    let port = free_port(options.port)?;
    if port != options.port {
        note(&format!("port {} is in use; using {port}", options.port));
    }
    let mut server = Server::start(workspace, port, options.nodes)?;
    note(&format!("data in {}, log in {}", server.data().display(), server.log().display()));
    server.wait_until_ready(READY_TIME_MAX)?;
    step.done();
    Ok(server)
}

fn free_port(wanted: u16) -> anyhow::Result<u16> {
    (wanted..=wanted.saturating_add(PORTS_TRIED))
        .find(|port| TcpListener::bind(("127.0.0.1", *port)).is_ok())
        .with_context(|| {
            format!("port {wanted} and the next {PORTS_TRIED} are in use; choose another with --port")
        })
}

/// `wordraft sample --bytes 5MB | wordraft count - --relay LINK`
fn count_sample(workspace: &Workspace, server: &mut Server) -> anyhow::Result<()> {
    let step =
        Step::begin("Count a sample", "the cluster stores a generated text and counts its words together");
    let wordraft = server.program().to_owned();
    let mut sample = workspace.command(&wordraft);
    let mut sample = sample
        .args(["sample", "--bytes", SAMPLE_SIZE])
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .spawn()?;
    let text = sample.stdout.take().context("the sample has no output")?;
    let mut count = workspace.command(&wordraft);
    count.args(["count", "-", "--relay", server.link()]).stdin(text);
    note(&format!("wordraft sample --bytes {SAMPLE_SIZE} | {}", shown(&count)));
    let counted = check(&mut count);
    let sampled = sample.wait()?;
    if server.stop_asked() {
        return Ok(());
    }
    counted.with_context(|| format!("the sample could not be counted\n{}", server.log_tail()))?;
    if !sampled.success() {
        bail!("wordraft sample ended with {sampled}");
    }
    step.done();
    Ok(())
}

fn announce(server: &Server, elapsed: Duration) {
    println!("\nwordraft is running ({}). Open this in several tabs:\n", crate::workspace::seconds(elapsed));
    println!("    {}\n", server.link());
    println!("To add a server:  {} node --relay {}", shown_path(server.program()), server.link());
    println!("Ctrl-C stops everything.");
    // Show the link now, even if the output is redirected.
    let _ = std::io::stdout().flush();
}

/// The path relative to the current directory, if it is inside it.
fn shown_path(path: &Path) -> String {
    let here = std::env::current_dir().unwrap_or_default();
    path.strip_prefix(here).unwrap_or(path).display().to_string()
}

const POLL_INTERVAL: Duration = Duration::from_millis(50);
const PROBE_TIME_MAX: Duration = Duration::from_secs(2);
/// Time for the relay to finish its requests and close its stores.
const STOP_TIME_MAX: Duration = Duration::from_secs(15);
const LOG_TAIL_LINES: usize = 20;

pub struct Server {
    child: Child,
    signals: Signals,
    stop_asked: bool,
    port: u16,
    link: String,
    program: PathBuf,
    data: PathBuf,
    log: PathBuf,
}

pub enum Ended {
    /// By Ctrl-C or another signal.
    Asked,
    Unexpectedly(ExitStatus),
}

impl Server {
    /// Starts the relay as a child process. Each port has its own data folder, so that two clusters never share a store.
    pub fn start(workspace: &Workspace, port: u16, nodes: u16) -> anyhow::Result<Server> {
        let program = workspace.target().join("quick/wordraft");
        let home = workspace.target().join("run");
        let data = home.join(format!("port-{port}"));
        let log = home.join(format!("port-{port}.log"));
        std::fs::create_dir_all(&data).with_context(|| format!("cannot create {}", data.display()))?;
        let messages = File::create(&log).with_context(|| format!("cannot write {}", log.display()))?;
        let signals = Signals::new([SIGINT, SIGTERM, SIGHUP, SIGCHLD])?;
        let listen = format!("127.0.0.1:{port}");
        let mut command = workspace.command(&program);
        command.args(["relay", "--listen", &listen, "--nodes", &nodes.to_string(), "--data"]).arg(&data);
        command.stdin(Stdio::null()).stdout(messages.try_clone()?).stderr(messages);
        // With its own process group, the relay does not receive Ctrl-C, so we control the order of shutdown.
        command.process_group(0);
        let child = command.spawn().with_context(|| format!("cannot start {}", program.display()))?;
        let link = format!("http://{listen}/r/lobby");
        Ok(Server { child, signals, stop_asked: false, port, link, program, data, log })
    }

    pub fn link(&self) -> &str {
        &self.link
    }

    pub fn program(&self) -> &Path {
        &self.program
    }

    pub fn data(&self) -> &Path {
        &self.data
    }

    pub fn log(&self) -> &Path {
        &self.log
    }

    /// Waits until the cluster has a leader and serves requests.
    pub fn wait_until_ready(&mut self, timeout: Duration) -> anyhow::Result<()> {
        let deadline = Instant::now() + timeout;
        loop {
            if let Some(status) = self.child.try_wait()? {
                bail!("the relay ended with {status} before it was ready\n{}", self.log_tail());
            }
            if self.stop_asked() {
                bail!("interrupted");
            }
            if self.is_ready() {
                return Ok(());
            }
            if Instant::now() > deadline {
                bail!("the relay was not ready within {} s\n{}", timeout.as_secs(), self.log_tail());
            }
            std::thread::sleep(POLL_INTERVAL);
        }
    }

    fn is_ready(&self) -> bool {
        let ask = || -> std::io::Result<String> {
            let mut stream = TcpStream::connect(("127.0.0.1", self.port))?;
            stream.set_read_timeout(Some(PROBE_TIME_MAX))?;
            write!(
                stream,
                "GET /readyz HTTP/1.1\r\nHost: 127.0.0.1:{}\r\nConnection: close\r\n\r\n",
                self.port
            )?;
            let mut answer = Vec::new();
            stream.take(1024).read_to_end(&mut answer)?;
            Ok(String::from_utf8_lossy(&answer).into_owned())
        };
        ask().is_ok_and(|answer| answer.starts_with("HTTP/1.1 200"))
    }

    /// Whether Ctrl-C or another termination signal has arrived.
    pub fn stop_asked(&mut self) -> bool {
        self.stop_asked |= self.signals.pending().any(|signal| signal != SIGCHLD);
        self.stop_asked
    }

    /// Blocks until the server exits, or stops it when a termination signal arrives.
    pub fn wait(&mut self) -> anyhow::Result<Ended> {
        loop {
            if self.stop_asked() {
                self.stop()?;
                return Ok(Ended::Asked);
            }
            if let Some(status) = self.child.try_wait()? {
                return Ok(Ended::Unexpectedly(status));
            }
            self.stop_asked |= self.signals.wait().any(|signal| signal != SIGCHLD);
        }
    }

    fn stop(&mut self) -> anyhow::Result<()> {
        self.signal(Signal::INT);
        let deadline = Instant::now() + STOP_TIME_MAX;
        while self.child.try_wait()?.is_none() {
            if Instant::now() > deadline {
                self.signal(Signal::KILL);
                self.child.wait()?;
                bail!(
                    "the relay did not stop within {} s and was killed\n{}",
                    STOP_TIME_MAX.as_secs(),
                    self.log_tail()
                );
            }
            std::thread::sleep(POLL_INTERVAL);
        }
        Ok(())
    }

    /// Signals the child's process group, if it still exists.
    fn signal(&self, signal: Signal) {
        if let Some(group) = i32::try_from(self.child.id()).ok().and_then(Pid::from_raw) {
            let _ = kill_process_group(group, signal);
        }
    }

    /// The last lines of the log, for error messages.
    pub fn log_tail(&self) -> String {
        let log = std::fs::read(&self.log).unwrap_or_default();
        let log = String::from_utf8_lossy(&log);
        let lines: Vec<&str> = log.lines().collect();
        let tail =
            lines[lines.len().saturating_sub(LOG_TAIL_LINES)..].iter().map(|line| format!("    {line}\n"));
        format!("  the end of {}:\n{}", self.log.display(), tail.collect::<String>())
    }
}

impl Drop for Server {
    /// Leaves no process behind after an error.
    fn drop(&mut self) {
        if matches!(self.child.try_wait(), Ok(None)) {
            let _ = self.stop();
        }
    }
}

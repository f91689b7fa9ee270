//! The relay that `cargo xtask run` starts, as a child process.

use crate::workspace::Workspace;
use crate::{http, os};
use anyhow::{Context as _, bail};
use std::fs::File;
use std::path::PathBuf;
use std::process::{Child, ExitStatus, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// Time for the relay to finish its requests and close its stores.
const STOP_TIME_MAX: Duration = Duration::from_secs(15);
const LOG_TAIL_LINES: usize = 20;

pub struct Server {
    child: Child,
    stop_asked: Arc<AtomicBool>,
    listen: String,
    pub link: String,
    pub data: PathBuf,
    pub log: PathBuf,
}

pub enum Ended {
    /// By Ctrl-C or another signal.
    Asked,
    Unexpectedly(ExitStatus),
}

impl Server {
    /// Starts the relay as a child process. Each port has its own data folder, so that two clusters never share a store.
    pub fn start(workspace: &Workspace, port: u16, nodes: u16) -> anyhow::Result<Server> {
        let program = program_to_run(workspace, port)?;
        let home = workspace.target().join("run");
        let data = home.join(format!("port-{port}"));
        let log = home.join(format!("port-{port}.log"));
        std::fs::create_dir_all(&data).with_context(|| format!("cannot create {}", data.display()))?;
        let messages = File::create(&log).with_context(|| format!("cannot write {}", log.display()))?;
        let stop_asked = os::catch_termination()?;
        let listen = format!("127.0.0.1:{port}");
        let mut command = workspace.command(&program);
        command
            .args(["relay", "--chaos", "--listen", &listen, "--nodes", &nodes.to_string(), "--data"])
            .arg(&data);
        command.stdin(Stdio::null()).stdout(messages.try_clone()?).stderr(messages);
        // On Unix, the relay then does not receive Ctrl-C, so we control the order of shutdown.
        os::own_group(&mut command);
        let child = command.spawn().with_context(|| format!("cannot start {}", program.display()))?;
        let link = format!("http://{listen}/r/lobby");
        Ok(Server { child, stop_asked, listen, link, data, log })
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
            if http::is_ready(&self.listen) {
                return Ok(());
            }
            if Instant::now() > deadline {
                bail!("the relay was not ready within {} s\n{}", timeout.as_secs(), self.log_tail());
            }
            std::thread::sleep(POLL_INTERVAL);
        }
    }

    /// Whether Ctrl-C or another termination signal has arrived.
    pub fn stop_asked(&self) -> bool {
        self.stop_asked.load(Ordering::SeqCst)
    }

    /// Blocks until the server exits, or stops it when a termination signal arrives.
    pub fn wait(&mut self) -> anyhow::Result<Ended> {
        loop {
            if let Some(ended) = self.try_wait()? {
                return Ok(ended);
            }
            std::thread::sleep(POLL_INTERVAL);
        }
    }

    /// Like [`Server::wait`], but returns `None` as soon as `is_over` holds.
    pub fn wait_unless(&mut self, is_over: impl Fn() -> bool) -> anyhow::Result<Option<Ended>> {
        loop {
            let ended = self.try_wait()?;
            if ended.is_some() || is_over() {
                return Ok(ended);
            }
            std::thread::sleep(POLL_INTERVAL);
        }
    }

    fn try_wait(&mut self) -> anyhow::Result<Option<Ended>> {
        if self.stop_asked() {
            self.stop()?;
            return Ok(Some(Ended::Asked));
        }
        Ok(self.child.try_wait()?.map(Ended::Unexpectedly))
    }

    fn stop(&mut self) -> anyhow::Result<()> {
        if self.stop_asked() {
            os::forward_interrupt(self.child.id());
        } else {
            os::terminate(self.child.id());
        }
        let deadline = Instant::now() + STOP_TIME_MAX;
        while self.child.try_wait()?.is_none() {
            if Instant::now() > deadline {
                os::kill(self.child.id());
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

/// Windows does not let cargo replace a running program, so the relay runs from a copy there.
fn program_to_run(workspace: &Workspace, port: u16) -> anyhow::Result<PathBuf> {
    if !cfg!(windows) {
        return Ok(workspace.program());
    }
    let copy = workspace.emptied(&format!("run/port-{port}-program"))?.join("wordraft.exe");
    std::fs::copy(workspace.program(), &copy).with_context(|| format!("cannot write {}", copy.display()))?;
    Ok(copy)
}

impl Drop for Server {
    /// Leaves no process behind after an error.
    fn drop(&mut self) {
        if matches!(self.child.try_wait(), Ok(None)) {
            let _ = self.stop();
        }
    }
}

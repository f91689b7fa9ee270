//! Runs a build at a low priority and without output, alongside another build, tests or the user.

use crate::os;
use crate::workspace::{Workspace, shown};
use anyhow::{Context as _, ensure};
use std::fs::File;
use std::path::PathBuf;
use std::process::{Command, ExitStatus, Stdio};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

pub struct Background {
    shown: String,
    pid: u32,
    waiter: Option<JoinHandle<(std::io::Result<ExitStatus>, Duration)>>,
    log: PathBuf,
}

/// Another call of xtask, to run in the background.
pub fn xtask(workspace: &Workspace, arguments: &[&str]) -> anyhow::Result<Command> {
    let mut command = workspace.command(std::env::current_exe()?);
    command.args(arguments);
    Ok(command)
}

impl Background {
    /// The output goes to `target/NAME.log`.
    pub fn start(
        workspace: &Workspace,
        name: &str,
        mut command: Command,
        priority: os::Priority,
    ) -> anyhow::Result<Background> {
        let log = workspace.target().join(format!("{name}.log"));
        let file = File::create(&log).with_context(|| format!("cannot write {}", log.display()))?;
        let started = Instant::now();
        command.stdin(Stdio::null()).stdout(file.try_clone()?).stderr(file);
        let mut child = os::spawn_at(priority, &mut command)?;
        let pid = child.id();
        let waiter = Some(std::thread::spawn(move || (child.wait(), started.elapsed())));
        Ok(Background { shown: shown(&command), pid, waiter, log })
    }

    pub fn has_ended(&self) -> bool {
        self.waiter.as_ref().is_none_or(JoinHandle::is_finished)
    }

    /// Waits for the end, and returns how long it ran. An error contains the output.
    pub fn finish(mut self) -> anyhow::Result<Duration> {
        let (status, duration) =
            self.waiter.take().expect("only taken here").join().expect("it does not panic");
        let (status, output) = (status?, std::fs::read(&self.log)?);
        ensure!(status.success(), "{} ended with {status}\n{}", self.shown, String::from_utf8_lossy(&output));
        Ok(duration)
    }
}

impl Drop for Background {
    fn drop(&mut self) {
        if !self.has_ended() {
            os::terminate(self.pid);
        }
    }
}

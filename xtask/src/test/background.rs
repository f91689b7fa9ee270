//! Runs the steps that only compile at the lowest priority, while tests wait and leave the processors idle.

use crate::workspace::{Workspace, note};
use anyhow::{Context as _, ensure};
use std::fs::File;
use std::path::PathBuf;
use std::process::{Child, Stdio};

/// The command of the process that runs them.
pub const COMMAND: &str = "test-compilation";

pub struct Background {
    child: Child,
    log: PathBuf,
}

impl Background {
    pub fn start(workspace: &Workspace) -> anyhow::Result<Background> {
        let log = workspace.target().join("compilation.log");
        let file = File::create(&log).with_context(|| format!("cannot write {}", log.display()))?;
        let mut command = workspace.command("nice");
        command.args(["-n", "19"]).arg(std::env::current_exe()?).arg(COMMAND);
        let child = command.stdin(Stdio::null()).stdout(file.try_clone()?).stderr(file).spawn()?;
        note(&format!("static checks and package builds run meanwhile, and write to {}", log.display()));
        Ok(Background { child, log })
    }

    /// Waits for the steps, and prints their output. An error repeats their failures.
    pub fn finish(mut self) -> anyhow::Result<()> {
        let status = self.child.wait()?;
        let output = String::from_utf8_lossy(&std::fs::read(&self.log)?).into_owned();
        eprint!("{output}");
        let failures: Vec<_> = output.lines().filter(|line| line.starts_with("FAILED")).collect();
        ensure!(status.success(), "{status}\n{}", failures.join("\n"));
        Ok(())
    }
}

//! Runs the steps that only need processor time at the lowest priority, while tests wait and leave the processors idle.

use crate::workspace::{Workspace, note};
use anyhow::{Context as _, ensure};
use std::fs::File;
use std::path::PathBuf;
use std::process::{Child, Stdio};

/// The commands of the processes that run them. Cargo locks a profile's folder, so each builds in its own.
pub const CHECKS: &str = "test-checks";
pub const WASM_AND_SIMULATOR: &str = "test-wasm-and-simulator";

pub struct Background {
    child: Child,
    log: PathBuf,
}

impl Drop for Background {
    fn drop(&mut self) {
        let _has_ended = self.child.kill();
    }
}

impl Background {
    pub fn start(workspace: &Workspace, name: &str) -> anyhow::Result<Background> {
        let log = workspace.target().join(format!("{name}.log"));
        let file = File::create(&log).with_context(|| format!("cannot write {}", log.display()))?;
        let mut command = workspace.command("nice");
        command.args(["-n", "19"]).arg(std::env::current_exe()?).arg(name);
        let child = command.stdin(Stdio::null()).stdout(file.try_clone()?).stderr(file).spawn()?;
        note(&format!("further steps run meanwhile, and write to {}", log.display()));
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

//! The workspace's folders, commands that run there with a clean environment, and progress output.

use crate::os;
use anyhow::{Context, ensure};
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

/// Selects all native packages. Commands share this selection, because another would change features and rebuild dependencies.
///
/// It leaves out Parquet and Arrow, whose crates would add minutes to a first build. The suite `columnar` tests them.
pub const NATIVE: [&str; 6] =
    ["--locked", "--workspace", "--exclude", "web-*", "--no-default-features", "--features=wordraft/page"];

/// Builds programs as `cargo test` does, so that `run` and `test` compile our crates only once.
pub const AS_FOR_TESTS: &str = "--profile=test";

pub struct Workspace {
    root: PathBuf,
    target: PathBuf,
    /// Whether system packages may be installed without asking.
    pub may_install: bool,
}

pub fn is_ci() -> bool {
    std::env::var_os("CI").is_some_and(|value| !["", "0", "false"].map(OsString::from).contains(&value))
}

impl Workspace {
    pub fn find(may_install: bool) -> anyhow::Result<Workspace> {
        let here = std::env::current_dir().context("cannot read the current directory")?;
        let root = here
            .ancestors()
            .find(|directory| directory.join("xtask/Cargo.toml").is_file())
            .context("run this inside the project's directory")?
            .to_owned();
        let target = match std::env::var_os("CARGO_TARGET_DIR") {
            Some(directory) => here.join(directory),
            None => root.join("target"),
        };
        Ok(Workspace { root, target, may_install })
    }

    pub fn root(&self) -> &Path {
        &self.root
    }

    pub fn target(&self) -> &Path {
        &self.target
    }

    /// The installation root of the pinned tools.
    pub fn tools(&self) -> PathBuf {
        self.target.join("tools")
    }

    /// Creates or empties a folder in `target`.
    pub fn emptied(&self, name: &str) -> anyhow::Result<PathBuf> {
        let directory = self.target.join(name);
        match std::fs::remove_dir_all(&directory) {
            Err(error) if error.kind() != std::io::ErrorKind::NotFound => Err(error),
            _ => std::fs::create_dir_all(&directory),
        }
        .with_context(|| format!("cannot empty {}", directory.display()))?;
        Ok(directory)
    }

    /// A command that runs in the workspace's root and finds the pinned tools before any others.
    ///
    /// It does not inherit the package variables that `cargo run` sets. Build scripts that watch them would otherwise rerun
    /// whenever builds alternate between xtask and a shell.
    pub fn command(&self, program: impl Into<OsString>) -> Command {
        let program = program.into();
        // By itself, Windows finds no scripts such as npm.cmd.
        let found = if cfg!(windows) { self.which(&program) } else { None };
        let mut command = Command::new(found.map_or(program, PathBuf::into_os_string));
        command.current_dir(&self.root).env("PATH", self.search_path());
        command.envs(compiler_settings());
        let is_private = |name: &str| {
            name.starts_with("CARGO_PKG_") || name.starts_with("CARGO_MANIFEST_") || name == "CARGO_BIN_NAME"
        };
        for (name, _) in std::env::vars_os().filter(|(name, _)| name.to_str().is_some_and(is_private)) {
            command.env_remove(name);
        }
        command
    }

    pub fn cargo(&self, arguments: &[&str]) -> Command {
        let mut command = self.command(wasm_build::current_cargo());
        command.args(arguments);
        command
    }

    /// Cargo with all native packages selected. Further arguments choose the targets.
    pub fn native(&self, arguments: &[&str]) -> Command {
        let mut command = self.cargo(arguments);
        command.args(NATIVE);
        command
    }

    /// The program, as the latest build or test left it.
    pub fn program(&self) -> PathBuf {
        os::exe(&self.target.join("debug").join("wordraft"))
    }

    /// Looks up a program on the PATH of [`Workspace::command`]. The name needs no `.exe` or `.cmd`.
    pub fn which(&self, program: impl AsRef<Path>) -> Option<PathBuf> {
        std::env::split_paths(&self.search_path())
            .find_map(|directory| os::find_program(&directory.join(&program)))
    }

    fn search_path(&self) -> OsString {
        let inherited = std::env::var_os("PATH").unwrap_or_default();
        let tools = self.tools().join("bin");
        std::env::join_paths(std::iter::once(tools).chain(std::env::split_paths(&inherited)))
            .unwrap_or(inherited)
    }
}

/// The variables that make builds faster, unless the user has set them.
fn compiler_settings() -> Vec<(&'static str, &'static str)> {
    let mut settings = Vec::new();
    if is_ci() {
        // CI edits nothing, and the caches take time and gigabytes.
        settings.push(("CARGO_INCREMENTAL", "0"));
    }
    if Path::new("/sys/kernel/mm/transparent_hugepage").exists() {
        // With huge pages, rustc needs about a seventh less time in a virtual machine.
        settings.push(("MALLOC_CONF", "thp:always"));
    }

    settings.retain(|(name, _)| std::env::var_os(name).is_none());
    settings
}

/// Runs a command, and returns an error that names it if it fails.
pub fn check(command: &mut Command) -> anyhow::Result<()> {
    let status = command.status().with_context(|| format!("cannot start {}", shown(command)))?;
    ensure!(status.success(), "{} ended with {status}", shown(command));
    Ok(())
}

/// Returns a command's standard output, or `None` if it fails.
pub fn output_of(command: &mut Command) -> Option<String> {
    printed_by(command.stderr(Stdio::null())).ok()
}

/// Returns a command's standard output, or an error with its messages.
pub fn printed_by(command: &mut Command) -> anyhow::Result<String> {
    let output =
        command.stdin(Stdio::null()).output().with_context(|| format!("cannot start {}", shown(command)))?;
    let messages = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "{} ended with {}\n{}", shown(command), output.status, messages.trim());
    Ok(String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

/// Formats a command for display.
pub fn shown(command: &Command) -> String {
    let program = Path::new(command.get_program()).file_name().unwrap_or(command.get_program());
    let words = std::iter::once(program).chain(command.get_args());
    let quoted = |word: &std::ffi::OsStr| match word.to_string_lossy() {
        word if word.contains([' ', '*']) => format!("'{word}'"),
        word => word.into_owned(),
    };
    words.map(quoted).collect::<Vec<_>>().join(" ")
}

/// A step of a task. Prints a heading when it begins, and its duration when it is done.
pub struct Step {
    started: Instant,
}

impl Step {
    pub fn begin(title: &str, why: &str) -> Step {
        eprintln!("\n==> {title}: {why}");
        Step { started: Instant::now() }
    }

    pub fn elapsed(&self) -> Duration {
        self.started.elapsed()
    }

    pub fn done(self) {
        eprintln!("    done in {}", seconds(self.elapsed()));
    }
}

/// Prints a line under the current heading.
pub fn note(text: &str) {
    eprintln!("    {text}");
}

pub fn seconds(duration: Duration) -> String {
    match duration.as_secs() {
        0..60 => format!("{:.1} s", duration.as_secs_f64()),
        seconds => format!("{} min {:02} s", seconds / 60, seconds % 60),
    }
}

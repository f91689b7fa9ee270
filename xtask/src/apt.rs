//! Installs Debian packages, if apt-get is available and we have root or passwordless sudo.

use crate::workspace::{Workspace, check, note, output_of};
use anyhow::{Context as _, bail};
use std::path::Path;
use std::process::Command;

/// `size` is the approximate download size, for the progress message.
pub fn install(workspace: &Workspace, packages: &[&str], size: &str) -> anyhow::Result<()> {
    let is_root = may_install(workspace)?;
    note(&format!("apt-get install {} ({size}, once)", packages.join(" ")));
    check(apt_get(workspace, is_root).arg("update"))?;
    check(apt_get(workspace, is_root).args(["install", "--yes", "--no-install-recommends"]).args(packages))
}

/// Extracts one file, such as `usr/bin/PROGRAM`, from a package into the tools' folder. Installing the package could start a service.
pub fn extract_program(workspace: &Workspace, package: &str, path: &str, size: &str) -> anyhow::Result<()> {
    let directory = workspace.tools().join(format!("{package}-package"));
    // Clean up after an interrupted attempt.
    let _ = std::fs::remove_dir_all(&directory);
    std::fs::create_dir_all(&directory)?;
    note(&format!("apt-get download {package} ({size}, once)"));
    let download = || {
        let mut command = workspace.command("apt-get");
        // As root, apt-get would switch to a user who cannot write here, and print a warning.
        command.args(["-qq", "-o", "APT::Sandbox::User=root", "download", package]);
        check(command.current_dir(&directory))
    };
    if download().is_err() {
        // The package lists may be missing or outdated.
        check(apt_get(workspace, may_install(workspace)?).arg("update"))?;
        download()?;
    }
    let archive = std::fs::read_dir(&directory)?.next().context("apt-get downloaded nothing")??.path();
    check(workspace.command("dpkg-deb").arg("--extract").arg(archive).arg(&directory))?;
    let tools = workspace.tools().join("bin");
    std::fs::create_dir_all(&tools)?;
    let program = Path::new(path).file_name().context("a path ends with the program's name")?;
    std::fs::rename(directory.join(path), tools.join(program))?;
    Ok(std::fs::remove_dir_all(directory)?)
}

/// Fails if we cannot install packages. Otherwise returns whether we are root.
fn may_install(workspace: &Workspace) -> anyhow::Result<bool> {
    if workspace.which("apt-get").is_none() {
        bail!("apt-get is not available");
    }
    let is_root = output_of(workspace.command("id").arg("-u")).as_deref() == Some("0");
    if !is_root && output_of(workspace.command("sudo").args(["-n", "true"])).is_none() {
        bail!("installing packages needs root, and sudo asks for a password");
    }
    Ok(is_root)
}

/// A non-interactive apt-get that waits for other installations to finish.
fn apt_get(workspace: &Workspace, is_root: bool) -> Command {
    let mut command = workspace.command(if is_root { "env" } else { "sudo" });
    if !is_root {
        command.args(["-n", "env"]);
    }
    command.args(["DEBIAN_FRONTEND=noninteractive", "apt-get", "-o", "DPkg::Lock::Timeout=400", "-qq"]);
    command
}

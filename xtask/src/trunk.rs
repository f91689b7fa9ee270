//! What `trunk serve` needs, and a check that it builds the same page as we do.

use crate::workspace::{Workspace, check, note};
use crate::{os, page, tools};
use anyhow::{Context as _, bail};
use std::collections::BTreeSet;
use std::io;
use std::net::{TcpStream, ToSocketAddrs as _};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;
use wasm_build::Part;

/// Where trunk downloads wasm-bindgen.
const DOWNLOADS: &str = "github.com:443";
const CONNECT_TIME_MAX: Duration = Duration::from_secs(3);
/// Gives the hook an assembler. If trunk runs with another toolchain than we do, the hook would compile its own.
const ASSEMBLER_VARIABLE: &str = "WORDRAFT_ASSEMBLER";
/// Trunk 0.22 leaves this file among the page's.
const LOCK_FILE: &str = ".trunk-lock";

/// Runs before each of trunk's builds.
pub fn hook(workspace: &Workspace) -> anyhow::Result<()> {
    page::ensure_target(workspace)?;
    if let Some(staging) = std::env::var_os("TRUNK_STAGING_DIR") {
        let assembler = match std::env::var_os(ASSEMBLER_VARIABLE) {
            Some(built) => built.into(),
            None => page::build_assembler(workspace, wasm_build::DEV_PROFILE)?,
        };
        check(workspace.command(assembler).arg("dictionaries").arg(staging))?;
    }
    provide_wasm_bindgen(workspace)
}

/// A hook cannot change trunk's PATH, so wasm-bindgen goes into trunk's cache.
fn provide_wasm_bindgen(workspace: &Workspace) -> anyhow::Result<()> {
    let version = tools::locked_version(workspace.root(), "wasm-bindgen")?;
    let folder = cache()?.join(format!("wasm-bindgen-{version}"));
    let cached = os::exe(&folder.join("wasm-bindgen"));
    if cached.is_file() || tools::has_version(&mut Command::new("wasm-bindgen"), &version) || can_download() {
        return Ok(());
    }
    note("trunk cannot download wasm-bindgen here");
    tools::wasm_bindgen(workspace)?;
    let installed = workspace.which("wasm-bindgen").context("wasm-bindgen is not in the tools' folder")?;
    std::fs::create_dir_all(&folder)
        .and_then(|()| std::fs::copy(installed, &cached))
        .with_context(|| format!("cannot write {}", cached.display()))?;
    Ok(())
}

fn cache() -> anyhow::Result<PathBuf> {
    let home = std::env::home_dir().context("there is no home folder")?;
    if cfg!(target_os = "macos") {
        return Ok(home.join("Library/Caches/dev.trunkrs.trunk"));
    }
    if cfg!(windows) {
        let local = std::env::var_os("LOCALAPPDATA").context("LOCALAPPDATA is not set")?;
        return Ok(Path::new(&local).join(r"trunkrs\trunk\cache"));
    }
    let named = std::env::var_os("XDG_CACHE_HOME").map(PathBuf::from).filter(|path| path.is_absolute());
    Ok(named.unwrap_or_else(|| home.join(".cache")).join("trunk"))
}

fn can_download() -> bool {
    let mut addresses = DOWNLOADS.to_socket_addrs().into_iter().flatten().take(2);
    addresses.any(|address| TcpStream::connect_timeout(&address, CONNECT_TIME_MAX).is_ok())
}

/// Makes `command`, which is trunk or starts it, share what xtask has compiled.
pub fn prepare(workspace: &Workspace, command: &mut Command) -> anyhow::Result<()> {
    page::ensure_target(workspace)?;
    command.env(ASSEMBLER_VARIABLE, page::build_assembler(workspace, wasm_build::DEV_PROFILE)?);
    // Trunk 0.21 takes NO_COLOR=1, as many set it, for a wrong value of its option.
    command.env_remove("NO_COLOR");
    Ok(())
}

/// Checks that trunk produces the same file names as `xtask/page`.
pub fn compare(workspace: &Workspace) -> anyhow::Result<()> {
    page::build_dev(workspace, &Part::WITHOUT_LAB)?;
    let built = workspace.emptied("trunk-files")?;
    let mut trunk = workspace.command("trunk");
    prepare(workspace, &mut trunk)?;
    check(trunk.args(["build", "--dist"]).arg(&built))?;

    let mut theirs = names_in(&built)?;
    theirs.remove(LOCK_FILE);
    let mut ours = names_in(&workspace.root().join("dist"))?;
    // The lab has its own index.html.
    ours.remove("lab");
    if theirs != ours {
        bail!("trunk and xtask produce different files\n  trunk: {theirs:?}\n  xtask: {ours:?}");
    }
    Ok(())
}

/// The file names in a folder, without their content hashes.
fn names_in(directory: &Path) -> io::Result<BTreeSet<String>> {
    let name = |entry: io::Result<std::fs::DirEntry>| {
        let name = entry?.file_name().to_string_lossy().into_owned();
        Ok(match name.split_once('-') {
            Some((stem, rest)) => {
                format!("{stem}{}", rest.trim_start_matches(|it: char| it.is_ascii_hexdigit()))
            }
            None => name,
        })
    };
    std::fs::read_dir(directory)?.map(name).collect()
}

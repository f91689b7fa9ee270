//! What developing and testing the page needs and cargo does not bring: trunk and wasm-bindgen in pinned versions.

use crate::workspace::{Step, Workspace, check, note, output_of};
use anyhow::{Context, bail};
use std::path::Path;

/// The newest trunk that builds with the compilers we support; 0.22 asks for a newer one.
const TRUNK_VERSION: &str = "0.21.14";

const CARGO_FUZZ_VERSION: &str = "0.13.2";
const CARGO_DEB_VERSION: &str = "3.8.0";
const CARGO_AUDIT_VERSION: &str = "0.23.0";

/// A tool that cargo can install, and how to get it quickly.
struct Tool {
    /// The package on crates.io.
    package: &'static str,
    /// The program that answers `--version`, and those that come with it.
    programs: &'static [&'static str],
    version: String,
    arguments: &'static [&'static str],
    why: &'static str,
    duration: &'static str,
}

/// Makes sure that everything is there. Does nothing, quickly, the second time.
pub fn ensure(workspace: &Workspace) -> anyhow::Result<()> {
    let tools = tools(workspace)?;
    // Side by side: each has packages that take one processor for a long time.
    std::thread::scope(|scope| {
        let ensured = tools.each_ref().map(|tool| scope.spawn(|| ensure_tool(workspace, tool)));
        ensured.into_iter().try_for_each(|tool| tool.join().expect("it does not panic"))
    })
}

/// What `cargo xtask fuzz` needs beside the compiler.
pub fn ensure_fuzzer(workspace: &Workspace) -> anyhow::Result<()> {
    let cargo_fuzz = Tool {
        package: "cargo-fuzz",
        programs: &["cargo-fuzz"],
        version: CARGO_FUZZ_VERSION.to_owned(),
        arguments: &[],
        why: "it builds programs that libFuzzer can look into",
        duration: "half a minute, once",
    };
    ensure_tool(workspace, &cargo_fuzz)
}

/// For `cargo audit`.
pub fn ensure_auditor(workspace: &Workspace) -> anyhow::Result<()> {
    let cargo_audit = Tool {
        package: "cargo-audit",
        programs: &["cargo-audit"],
        version: CARGO_AUDIT_VERSION.to_owned(),
        arguments: &["--no-default-features"],
        why: "it compares our dependencies with the known vulnerabilities",
        duration: "1 to 3 minutes, once",
    };
    ensure_tool(workspace, &cargo_audit)
}

/// What `cargo xtask dist` needs beside the compiler.
pub fn ensure_debian_packager(workspace: &Workspace) -> anyhow::Result<()> {
    let cargo_deb = Tool {
        package: "cargo-deb",
        programs: &["cargo-deb"],
        version: CARGO_DEB_VERSION.to_owned(),
        arguments: &[],
        why: "it makes Debian's packages",
        duration: "1 to 2 minutes, once",
    };
    ensure_tool(workspace, &cargo_deb)
}

fn tools(workspace: &Workspace) -> anyhow::Result<[Tool; 2]> {
    let trunk = Tool {
        package: "trunk",
        programs: &["trunk"],
        version: TRUNK_VERSION.to_owned(),
        arguments: &["--no-default-features"],
        why: "it shows the page while one develops, and builds it again on each change",
        duration: "2 to 4 minutes, once",
    };
    let wasm_bindgen = Tool {
        package: "wasm-bindgen-cli",
        programs: &["wasm-bindgen", "wasm-bindgen-test-runner"],
        version: locked_version(workspace.root(), "wasm-bindgen")?,
        arguments: &[],
        why: "it connects Wasm with the browser, in exactly the version of the library",
        duration: "1 to 2 minutes, once",
    };
    Ok([trunk, wasm_bindgen])
}

fn ensure_tool(workspace: &Workspace, tool: &Tool) -> anyhow::Result<()> {
    if tool.programs.iter().all(|program| has_version(workspace, program, &tool.version)) {
        return Ok(());
    }
    let title = format!("{} {}", tool.package, tool.version);
    let step = Step::begin(&title, tool.why);
    if !(workspace.which("cargo-binstall").is_some() && binstall(workspace, tool)) {
        note(&format!("compiling it into {}: {}", workspace.tools().display(), tool.duration));
        compile(workspace, tool)?;
    }
    if !tool.programs.iter().all(|program| has_version(workspace, program, &tool.version)) {
        bail!("{title} was installed, but does not start from {}", workspace.tools().join("bin").display());
    }
    step.done();
    Ok(())
}

fn has_version(workspace: &Workspace, program: &str, version: &str) -> bool {
    output_of(workspace.command(program).arg("--version"))
        .is_some_and(|printed| printed.split_whitespace().nth(1) == Some(version))
}

fn binstall(workspace: &Workspace, tool: &Tool) -> bool {
    note("asking cargo-binstall for a ready-made program");
    let mut command =
        workspace.cargo(&["binstall", "--no-confirm", "--strategies", "crate-meta-data,quick-install"]);
    command.arg("--root").arg(workspace.tools()).arg(format!("{}@{}", tool.package, tool.version));
    check(&mut command).is_ok()
}

fn compile(workspace: &Workspace, tool: &Tool) -> anyhow::Result<()> {
    // A directory of its own that survives an interruption: the next attempt goes on where this one stopped.
    let build = workspace.target().join("tools-build").join(tool.package);
    let mut command = workspace.cargo(&["install", "--locked", tool.package, "--version", &tool.version]);
    command.args(tool.arguments).arg("--root").arg(workspace.tools()).arg("--target-dir").arg(&build);
    // They mostly wait for rustc. Optimising them would double the time of a first start and gain a second each time.
    command
        .env("CARGO_PROFILE_RELEASE_OPT_LEVEL", "0")
        .env("CARGO_PROFILE_RELEASE_LTO", "off")
        .env("CARGO_PROFILE_RELEASE_CODEGEN_UNITS", "16")
        .env("CARGO_PROFILE_RELEASE_DEBUG", "0");
    check(&mut command).with_context(|| {
        format!(
            "{} {} could not be installed. Is crates.io (or your mirror of it) within reach?\n  \
             A program of this very version that is on PATH is taken as well",
            tool.package, tool.version
        )
    })?;
    // Some hundred megabytes that nothing needs any more. If it cannot be removed, nothing is lost but space.
    let _ = std::fs::remove_dir_all(&build);
    Ok(())
}

/// The version that Cargo.lock pins, so that tool and library cannot part.
fn locked_version(root: &Path, package: &str) -> anyhow::Result<String> {
    let path = root.join("Cargo.lock");
    let lock = std::fs::read_to_string(&path).with_context(|| format!("cannot read {}", path.display()))?;
    version_in_lock(&lock, package).with_context(|| format!("Cargo.lock does not contain {package}"))
}

fn version_in_lock(lock: &str, package: &str) -> Option<String> {
    let wanted = format!("name = \"{package}\"");
    let mut lines = lock.lines().skip_while(|line| *line != wanted).skip(1);
    let version = lines.next()?.strip_prefix("version = \"")?.strip_suffix('"')?;
    Some(version.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_version_of_a_package_is_read_from_the_lock_file() {
        let lock = "[[package]]\nname = \"wasm-bindgen\"\nversion = \"0.2.129\"\n\n\
                    [[package]]\nname = \"wasm-bindgen-futures\"\nversion = \"0.4.79\"\n";
        assert_eq!(version_in_lock(lock, "wasm-bindgen").as_deref(), Some("0.2.129"));
        assert_eq!(version_in_lock(lock, "wasm-bindgen-futures").as_deref(), Some("0.4.79"));
        assert_eq!(version_in_lock(lock, "wasm"), None);
    }
}

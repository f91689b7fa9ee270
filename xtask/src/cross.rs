//! Builds for other systems and processors, and runs the results under an emulator.

use crate::workspace::{Workspace, check, output_of, printed_by};
use crate::{apt, test_tools};
use anyhow::Context as _;
use std::path::{Path, PathBuf};
use std::process::Command;

pub const ARM: Target = Target("aarch64-unknown-linux-gnu");
pub const MACOS: Target = Target("aarch64-apple-darwin");
/// Statically linked, for Alpine and for images without a C library.
pub const STATIC: Target = Target("x86_64-unknown-linux-musl");
pub const STATIC_ARM: Target = Target("aarch64-unknown-linux-musl");
pub const WINDOWS: Target = Target("x86_64-pc-windows-gnu");

/// The oldest glibc that Rust supports, and that of manylinux2014. A static glibc would crash in another version's NSS modules,
/// and musl would not use them, so it could not resolve `.local` names.
const GLIBC: &str = "2.17";
const ARM_LIBRARIES: &str = "/usr/aarch64-linux-gnu";
const MINGW: &str = "x86_64-w64-mingw32-gcc";

/// Rust takes random bytes from `bcryptprimitives.dll`, which Debian 12's Wine lacks. This forwards to the older function.
const RANDOM_EXPORTS: &str = "LIBRARY bcryptprimitives\nEXPORTS\nProcessPrng = advapi32.SystemFunction036\n";

/// A target triple.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Target(pub &'static str);

impl Target {
    pub fn host(workspace: &Workspace) -> anyhow::Result<Target> {
        Ok(Target(printed_by(workspace.command("rustc").args(["--print", "host-tuple"]))?.leak()))
    }

    pub fn has_glibc(self) -> bool {
        self.0.ends_with("linux-gnu")
    }

    pub fn is_windows(self) -> bool {
        self.0.contains("windows")
    }

    pub fn program_name(self) -> &'static str {
        if self.is_windows() { "wordraft.exe" } else { "wordraft" }
    }

    /// Zig has the headers and symbols of every glibc and of musl, and the C headers of macOS.
    fn needs_zig(self) -> bool {
        self.0.contains("linux") || self == MACOS && !cfg!(target_os = "macos")
    }

    fn needs_qemu(self) -> bool {
        [ARM, STATIC_ARM].contains(&self) && !cfg!(target_arch = "aarch64")
    }

    fn needs_wine(self) -> bool {
        self == WINDOWS && !cfg!(windows)
    }

    /// Installs the standard library, the C compiler and the emulator.
    pub fn install(self, workspace: &Workspace) -> anyhow::Result<()> {
        let library =
            output_of(workspace.command("rustc").args(["--print", "target-libdir", "--target", self.0]));
        if !library.is_some_and(|folder| Path::new(&folder).is_dir()) {
            check(workspace.command("rustup").args(["target", "add", self.0]))?;
        }
        if self.needs_zig() {
            test_tools::from_pypi(workspace, "zig", &["cargo-zigbuild==0.24.1", "ziglang==0.15.2"])?;
        }
        let has_libraries = Path::new(ARM_LIBRARIES).join("lib/libc.so.6").exists();
        if self.needs_qemu() && !(has_libraries && workspace.which("qemu-aarch64").is_some()) {
            apt::install(workspace, &["qemu-user", "libc6-arm64-cross"], "20 megabytes")?;
        }
        if self.needs_wine() { install_wine(workspace) } else { Ok(()) }
    }

    /// `cargo VERB` for this target.
    pub fn cargo(self, workspace: &Workspace, verb: &str) -> Command {
        if !self.needs_zig() {
            return workspace.cargo(&[verb, "--target", self.0]);
        }
        let mut cargo = workspace.command(test_tools::venv_program(workspace, "zig", "cargo-zigbuild"));
        let target = if self.has_glibc() { format!("{}.{GLIBC}", self.0) } else { self.0.to_owned() };
        cargo
            .args([if verb == "build" { "zigbuild" } else { verb }, "--target", &target])
            .envs(zig(workspace));
        if self == MACOS {
            // This skips mimalloc's build script, whose C code needs a header from Apple's SDK.
            cargo.args(["--config", &format!("target.{}.mimalloc.rustc-link-lib=[]", self.0)]);
        }
        if self.needs_qemu() {
            cargo.env(
                "CARGO_TARGET_AARCH64_UNKNOWN_LINUX_GNU_RUNNER",
                format!("qemu-aarch64 -L {ARM_LIBRARIES}"),
            );
        }
        cargo
    }

    /// Runs a program that was built for this target.
    pub fn command(self, workspace: &Workspace, program: &Path) -> Command {
        let mut emulator;
        if self.needs_qemu() {
            emulator = workspace.command("qemu-aarch64");
            emulator.args(["-L", ARM_LIBRARIES]);
        } else if self.needs_wine() {
            emulator = workspace.command("wine");
            emulator.envs(wine(workspace));
        } else {
            return workspace.command(program);
        }
        emulator.arg(program);
        emulator
    }
}

/// The variable by which cargo-zigbuild and maturin find Zig.
pub fn zig(workspace: &Workspace) -> [(&'static str, PathBuf); 1] {
    [("CARGO_ZIGBUILD_PYTHON_PATH", test_tools::venv_program(workspace, "zig", "python"))]
}

/// The variables for a quiet Wine that leaves the user's own alone. It reads file names in the locale's encoding.
pub fn wine(workspace: &Workspace) -> [(&'static str, PathBuf); 4] {
    [
        ("WINEPREFIX", workspace.tools().join("wine")),
        ("WINEDEBUG", "-all".into()),
        ("WINEDLLOVERRIDES", "mscoree,mshtml,winemenubuilder.exe=".into()),
        ("LC_ALL", "C.UTF-8".into()),
    ]
}

fn install_wine(workspace: &Workspace) -> anyhow::Result<()> {
    if ["wine", MINGW].iter().any(|program| workspace.which(program).is_none()) {
        apt::install(workspace, &["wine", "wine64", "gcc-mingw-w64-x86-64"], "300 megabytes")?;
    }
    let random = workspace.tools().join("wine/drive_c/windows/system32/bcryptprimitives.dll");
    if !random.exists() {
        std::fs::create_dir_all(workspace.tools())?;
        printed_by(&mut WINDOWS.command(workspace, Path::new("wineboot")))
            .context("Wine cannot be set up")?;
    }
    if !random.exists() {
        let exports = random.with_extension("def");
        std::fs::write(&exports, RANDOM_EXPORTS)?;
        check(workspace.command(MINGW).arg("-shared").arg(exports).arg("-o").arg(random))?;
    }
    Ok(())
}

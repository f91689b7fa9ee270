//! Checks that the toolchain compiles to Wasm, and builds the page for the program's build script.
//!
//! `cargo install` builds for one target only, so the page needs a nested cargo call. This crate installs nothing, and has no
//! dependencies because every build compiles it.

use std::env;
use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;

pub const WASM_TARGET: &str = "wasm32-unknown-unknown";
/// Names the folder of a prebuilt page, which release builds then embed.
pub const PAGE_VARIABLE: &str = "WORDRAFT_PAGE";
/// The prebuilt page in a tagged release. Other commits do not have this folder.
pub const RELEASED_PAGE: &str = "packaging/page";
/// The profile of the released page.
pub const RELEASE_PROFILE: &str = "page";
/// The profile of the page that `cargo xtask run`, most tests and trunk share.
pub const DEV_PROFILE: &str = "page-dev";
/// Cargo's arguments to build `xtask/page` for the released page. Unoptimised, Brotli would take minutes. Its encoder is generic, so
/// most of it is compiled within `page`.
pub const RELEASE_TOOL: [&str; 3] = [
    "--features=page/release",
    "--config=profile.dev.package.brotli.opt-level=2",
    "--config=profile.dev.package.page.opt-level=2",
];

/// The packages of [`Part::Application`].
const APPLICATION: [&str; 2] = ["--package=web-peer", "--package=web-counter"];
/// The packages of [`Part::Workers`].
const WORKERS: [&str; 2] = ["--package=web-files", "--package=web-answers"];
/// LLVM inlines any function that has one caller, by a bonus of 15,000, which this nearly cancels. Instances of a generic function then
/// stay alike, and the node's download is a tenth smaller. Only its link-time step gets this, so the hot loops are still inlined.
const LESS_INLINING: &str = "-Cllvm-args=-inline-threshold=-14900";
const PAGE_SOURCES: [&str; 12] = [
    ".cargo",
    "Cargo.lock",
    "Cargo.toml",
    "index.html",
    "proofs/lab",
    "proofs/linearizability",
    "proofs/simulation",
    "proofs/simulator",
    "relay/local",
    "shared",
    "web-peer",
    "xtask/page",
];
/// Prefixes of the variables that describe the outer build. Its flags would replace those in `.cargo/config.toml`, and the
/// nested build scripts would mistake its features and target for their own.
const OUTER_VARIABLES: [&str; 7] = [
    "CARGO_BUILD_RUSTFLAGS",
    "CARGO_BUILD_TARGET",
    "CARGO_CFG_",
    "CARGO_ENCODED_RUSTFLAGS",
    "CARGO_FEATURE_",
    "RUSTC_WORKSPACE_WRAPPER",
    "RUSTFLAGS",
];

/// Checks that the current compiler has the standard library for Wasm. The error explains how to install it.
pub fn check_target() -> io::Result<()> {
    let mut rustc = Command::new(env::var_os("RUSTC").unwrap_or_else(|| "rustc".into()));
    let printed = rustc.args(["--print", "target-libdir", "--target", WASM_TARGET]).output()?;
    if Path::new(String::from_utf8_lossy(&printed.stdout).trim()).is_dir() {
        return Ok(());
    }

    Err(io::Error::other(format!(
        "wordraft's page needs Rust's WebAssembly target. Install it, then try again:\n  \
         rustup target add {WASM_TARGET}"
    )))
}

/// The parts of the page. Each needs its own cargo call, because cargo unifies features: only the lab may have `mutations`, and the
/// unoptimised application must not wait for the PDF reader.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Part {
    /// What a tab needs to join, count, and show a relay's answers.
    Application,
    /// The workers that read files, and that answer without a relay.
    Workers,
    Lab,
}

impl Part {
    /// The whole page, in the order of building.
    pub const ALL: [Part; 3] = [Part::Workers, Part::Application, Part::Lab];
    pub const WITHOUT_LAB: [Part; 2] = [Part::Workers, Part::Application];

    /// The first argument of `xtask/page`.
    pub fn name(self) -> &'static str {
        match self {
            Part::Application => "application",
            Part::Workers => "workers",
            Part::Lab => "lab",
        }
    }

    pub fn modules(self, profile: &str) -> &'static [&'static str] {
        match self {
            Part::Application if profile == RELEASE_PROFILE => &["app_split", "counter", "worker"],
            Part::Application => &["app", "counter", "worker"],
            Part::Workers => &["answers", "files"],
            Part::Lab => &["lab"],
        }
    }

    /// The arguments of the cargo call that compiles the modules. The released parts must be built in the order of [`Part::ALL`].
    pub fn build(self, profile: &str) -> Vec<&str> {
        let is_released = profile == RELEASE_PROFILE;
        let mut common = vec!["--locked", "--target", WASM_TARGET, "--profile", profile];
        if is_released {
            common.push("--features=web-peer/all-readers");
        }
        if is_released && self == Part::Application {
            return [&["rustc"][..], &common, &["--package=web-peer", "--bin=worker", "--", LESS_INLINING]]
                .concat();
        }

        // Each part selects the application too, so that their dependencies keep their features and are not compiled again.
        let mut arguments = [&["build"][..], &common, &APPLICATION].concat();
        match self {
            Part::Application => {}
            Part::Workers => arguments.extend(WORKERS),
            Part::Lab => arguments.push("--package=web-lab"),
        }
        match self {
            // A link takes one core, so all modules that need no special flags are built together.
            Part::Workers if is_released => arguments.extend(["--bin=app_split", "--bin=counter"]),
            Part::Lab if is_released => arguments.push("--features=web-lab/split"),
            _ => {}
        }
        arguments.extend(self.modules(profile).iter().flat_map(|module| ["--bin", module]));
        arguments
    }
}

/// Compiles the parts in order, and assembles each while the next is compiled.
pub fn compile_and_assemble<E: Send>(
    parts: &[Part],
    compile: impl Fn(Part) -> Result<(), E>,
    assemble: impl Fn(Part) -> Result<(), E> + Send,
) -> Result<(), E> {
    std::thread::scope(|scope| {
        let (queue, compiled) = std::sync::mpsc::channel();
        let assembler = scope.spawn(|| compiled.into_iter().try_for_each(assemble));
        for part in parts {
            compile(*part)?;
            let has_assembler_failed = queue.send(*part).is_err();
            if has_assembler_failed {
                break;
            }
        }

        drop(queue);
        assembler.join().expect("it does not panic")
    })
}

/// Whether the build that runs this build script embeds the page. Other builds read it from `dist/` at run time.
pub fn embeds_page() -> bool {
    cfg!(feature = "embed") && env::var("PROFILE").is_ok_and(|profile| profile == "release")
}

/// Fails the build script with `error`.
pub fn fail(error: &io::Error) {
    error.to_string().lines().for_each(|line| println!("cargo::error={line}"));
    println!("cargo::error=To build wordraft without the page, add --no-default-features.");
}

/// Where a build script gets the page from.
pub enum Source {
    Prebuilt(PathBuf),
    Compiler,
}

impl Source {
    pub fn find() -> io::Result<Source> {
        println!("cargo::rerun-if-env-changed={PAGE_VARIABLE}");
        let named = env::var_os(PAGE_VARIABLE);
        let folder = root().join(named.as_deref().unwrap_or(RELEASED_PAGE.as_ref()));
        if folder.join("index.html").is_file() {
            Ok(Source::Prebuilt(folder))
        } else if named.is_some() {
            let folder = folder.display();
            Err(io::Error::other(format!("{folder} has no index.html. Correct or unset {PAGE_VARIABLE}.")))
        } else {
            check_target().map(|()| Source::Compiler)
        }
    }

    /// Returns the page's folder, after building it under `out` if necessary.
    pub fn page(self, out: &Path) -> io::Result<PathBuf> {
        let watch = |path: &Path| println!("cargo::rerun-if-changed={}", path.display());
        match self {
            Source::Prebuilt(folder) => {
                watch(&folder);
                Ok(folder)
            }
            Source::Compiler => {
                PAGE_SOURCES.iter().for_each(|source| watch(&root().join(source)));
                build_page(out)
            }
        }
    }
}

fn build_page(out: &Path) -> io::Result<PathBuf> {
    let (build, page) = (out.join("target"), out.join("page"));
    if page.exists() {
        std::fs::remove_dir_all(&page)?;
    }

    let compile =
        |part: Part| run_nested(Command::new(current_cargo()).args(part.build(RELEASE_PROFILE)), &build);
    let assemble = |part: Part| {
        let mut cargo = Command::new(current_cargo());
        cargo.args(["run", "--locked", "--package", "page"]).args(RELEASE_TOOL).env("CARGO_INCREMENTAL", "0");
        // The tool only copies this crate's dictionaries.
        cargo.args(["--config=profile.dev.package.wordraft-words.opt-level=0", "--", part.name()]);
        run_nested(cargo.arg(build.join(WASM_TARGET).join(RELEASE_PROFILE)).arg(&page), &build)
    };
    compile_and_assemble(&Part::ALL, compile, assemble)?;
    Ok(page)
}

fn run_nested(cargo: &mut Command, build: &Path) -> io::Result<()> {
    for (name, _) in env::vars_os() {
        if OUTER_VARIABLES.iter().any(|prefix| name.to_string_lossy().starts_with(prefix)) {
            cargo.env_remove(name);
        }
    }
    // The outer cargo holds the lock on its own folders, so sharing them would deadlock.
    cargo.env("CARGO_TARGET_DIR", build).env("CARGO_BUILD_BUILD_DIR", build);
    if !cargo.current_dir(root()).stdout(io::stderr()).status()?.success() {
        // Cargo shows a build script's standard error only if the script exits with a failure.
        eprintln!("Cannot build the page. To build wordraft without it, add --no-default-features.");
        std::process::exit(1);
    }
    Ok(())
}

/// The cargo that started this program, so that `cargo +nightly` stays on nightly.
pub fn current_cargo() -> PathBuf {
    env::var_os("CARGO").unwrap_or_else(|| "cargo".into()).into()
}

/// The repository. Both build scripts are two folders below it.
fn root() -> PathBuf {
    let package = PathBuf::from(env::var_os("CARGO_MANIFEST_DIR").expect("cargo sets it"));
    package.ancestors().nth(2).expect("the package is in the repository").to_owned()
}

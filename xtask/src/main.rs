//! Development tasks. `cargo xtask run` sets up and starts everything; `cargo xtask test` tests it.

mod api_clients;
mod apt;
mod background;
mod bench;
mod compatibility;
mod compilers;
mod cross;
mod dist;
mod example;
mod fuzz;
mod http;
#[cfg(test)]
mod layers;
mod licences;
#[cfg(test)]
mod manifests;
mod os;
mod packages;
mod page;
mod release;
mod released;
mod run;
mod test;
mod test_tools;
mod tools;
mod trunk;
mod workspace;

use anyhow::bail;
use std::process::ExitCode;
use test::Selection;
use wasm_build::Part;
use workspace::Workspace;

const USAGE: &str = "\
Usage: cargo xtask COMMAND [--yes]

Outside CI, commands ask before they install a system package. --yes allows it in advance.

  run [--nodes N] [--port P]   build, start a relay with nodes, count the example, print the link
  test                         the first tier: format, units, real processes, the main paths in Chromium
  test --changed [COMMIT]      only what the changes since COMMIT can affect (default: uncommitted changes)
  test SUITE...                only these slow suites, or shards such as browser:2; docs/testing.md lists them
  test --all                   the first tier and all slow suites
  test --turn --elapsed S [--warm]
                               for CI, S seconds after its start, with a kept build folder if warm: the suites whose turn it is
  check                        static checks only: format, linters, compatibility, documentation, dependencies
  clippy                       only clippy, for the native code and the page
  tools                        only install the Wasm target, trunk and wasm-bindgen
  page [--dev [--lab]]         only build the released page into dist/, or the unoptimised one, without or with its lab
  site [--dev]                 build the page, the lab and the manual for a static host, in target/site
  screenshots                  take the pictures of the README and the manual again
  sim [ARGS]                   run a release build of the simulator (for example: sim --seeds 1000)
  upgrade-test [--rounds N]    test a rolling upgrade from the latest release, under load
  store COMMIT                 save small samples of what the release that is checked out stores, for the compatibility tests
  store --old-levels           save the samples of levels 1 to 6 again, which release 0.5.0 writes
  record COMMIT                list the commands, answers, routes and functions of the release that is checked out
  fuzz [TARGET] [--seconds N]  fuzz the decoders and the counter, ten minutes per target
  compilers TOOLCHAIN          check that a build by this toolchain of rustup counts alike
  bench raft [--rounds N]      the consensus core compared with raft-rs
  bench size                   the Wasm size of the core and of raft-rs, and the size of the page
  bench cluster [--rounds N] [--stored-mb N] [--uploaded-mb N] [--streamed-mb N]
                               counting on a cluster compared with `count --local`: speed, memory; 0 skips a part
  bench failover [--rounds N]  how long writes stall when the leader is killed, compared with etcd
  bench writes [--rounds N] [--seconds N] [--value-bytes N] [--delete-after N]
                               durable writes per second of 1, 8 and 64 clients, compared with etcd
  bench writes --tabs [...]    the same in a cluster of three Chromium tabs
  bench growth [--texts N] [--text-bytes N] [--keys N] [--members N] [--words N]
                               the cost per unit up to these sizes, compared with etcd and DuckDB; 0 skips one
  bench scale [--rounds N] [--only PART...]
                               what more servers and tabs gain, compared with Dask, and simulated up to 256 members
  bench interfaces [--megabytes N]
                               every question through every interface, compared with a plain count
  bench site [--rounds N]      searches in 100 MB on the static site, compared with one native thread
  bench storage [--rounds N]   block and log storage, compared with a simple log and plain files
  bench tables [--rows N...]   a table that is stored row by row, compared with ClickHouse and DuckDB
  bench corpus [--rounds N] [--megabytes N]
                               five corpus questions, compared with DuckDB, NLTK and SciPy; the answers must match
  bench questions [--rounds N] [--megabytes N] [--texts N]
                               questions about stored texts, with all members online and with one killed
  bench words [--corpus NAME] [--megabytes N] [--rounds N] [--quick]
                               counting words compared with Polars, DuckDB and others: speed, memory
  bench words --forms [--rounds N]
                               only its first part: JSON Lines, CSV, Parquet and small files, compared with ClickHouse
  bench words --equal          check counts of texts in many languages against the reference implementations
  bench python [--rounds N]    counting from Python compared with the command line, scikit-learn, NLTK, Polars and dask.bag
  bench browser [--rounds N]   one counting worker of a tab compared with native code
  install [ARGS]               install the program with its page; ARGS, such as --root DIR, go to cargo install
  release [--target T]...      build all packages for this system, try each, and collect them in target/publish;
                               --target adds those of aarch64-unknown-linux-gnu or x86_64-pc-windows-gnu
  dist [--target T]            only build and try the archive and the Debian package, in target/package
  debian-test                  as root, after dist: try both on Debian 12 and 13, with an upgrade from the last release
  packages                     build the crates, the Python packages and the npm package in target/package
  tag                          tag this version, with the built page in the tagged commit";

fn main() -> ExitCode {
    let (yes, arguments): (Vec<_>, Vec<_>) =
        std::env::args().skip(1).partition(|argument| argument == "--yes");
    match dispatch(&arguments, !yes.is_empty() || workspace::is_ci()) {
        Ok(code) => code,
        Err(error) => {
            eprintln!("\nerror: {error:#}");
            ExitCode::FAILURE
        }
    }
}

fn dispatch(arguments: &[String], may_install: bool) -> anyhow::Result<ExitCode> {
    let Some((command, rest)) = arguments.split_first() else {
        eprintln!("{USAGE}");
        return Ok(ExitCode::from(2));
    };
    let workspace = &Workspace::find(may_install)?;
    match (command.as_str(), rest) {
        ("run", _) => match run::Options::parse(rest) {
            Ok(options) => run::run(workspace, &options)?,
            Err(message) => return Ok(usage_error(&message)),
        },
        ("test", _) => match Selection::parse(rest) {
            Ok(selection) => return Ok(test::test(workspace, &selection)),
            Err(message) => return Ok(usage_error(&message)),
        },
        ("check", []) => return Ok(test::test(workspace, &Selection::Static)),
        ("clippy", []) => test::lints::clippy(workspace)?,
        ("tools", []) => {
            page::ensure_target(workspace)?;
            tools::ensure(workspace)?;
        }
        ("page", []) => drop(page::build(workspace)?),
        ("page", _) if rest == ["--dev"] => page::build_dev(workspace, &Part::WITHOUT_LAB)?,
        ("page", _) if rest == ["--dev", "--lab"] => page::build_dev(workspace, &Part::ALL)?,
        ("page", _) => return Ok(usage_error(&format!("page does not take \"{}\"", rest.join(" ")))),
        ("site", []) => println!("Copy {} to any static host.", page::build_site(workspace)?.display()),
        ("site", _) if rest == ["--dev"] => {
            page::build_dev(workspace, &Part::ALL)?;
            println!("The unoptimised site is in {}.", page::write_site(workspace)?.display());
        }
        ("site", _) => return Ok(usage_error("site takes only --dev")),
        ("trunk-hook", []) => trunk::hook(workspace)?,
        ("screenshots", []) => test::screenshots(workspace)?,
        ("sim", _) => {
            let run = ["run", "--release", "--locked", "--package", "simulator", "--bin", "simulator", "--"];
            workspace::check(workspace.cargo(&run).args(rest))?;
        }
        ("fuzz", _) => match fuzz::Options::parse(rest) {
            Ok(options) => fuzz::fuzz(workspace, &options)?,
            Err(message) => return Ok(usage_error(&message)),
        },
        ("store", _) if rest == ["--old-levels"] => released::keep_old_levels(workspace)?,
        ("store", [commit]) => released::keep_store(workspace, commit)?,
        ("store", _) => bail!("store takes the commit of the release that is checked out, or --old-levels"),
        ("record", [commit]) => compatibility::record(workspace, commit)?,
        ("record", _) => bail!("record takes the commit of the release that is checked out"),
        ("upgrade-test", _) => released::upgrade_test(workspace, rest)?,
        ("compilers", [toolchain]) => compilers::compare(workspace, toolchain)?,
        ("bench", _) if bench::bench(workspace, rest)? => {}
        ("bench", _) => return Ok(usage_error("unknown benchmark")),
        ("install", _) => dist::install(workspace, rest)?,
        ("dist", []) => drop(release::program(workspace, cross::Target::host(workspace)?)?),
        ("dist" | "release", _) => match release::further_targets(rest) {
            Ok(targets) if command == "release" => release::release(workspace, &targets)?,
            Ok(targets) => {
                targets.into_iter().try_for_each(|it| release::program(workspace, it).map(drop))?
            }
            Err(message) => return Ok(usage_error(&message)),
        },
        ("debian-test", []) => release::debian::test(workspace)?,
        ("packages", []) => packages::build(workspace)?,
        ("tag", []) => dist::tag(workspace)?,
        ("help" | "--help" | "-h", _) => println!("{USAGE}"),
        (unknown, []) => return Ok(usage_error(&format!("unknown command \"{unknown}\""))),
        _ => return Ok(usage_error(&format!("unknown command or option in \"{}\"", arguments.join(" ")))),
    }
    Ok(ExitCode::SUCCESS)
}

fn usage_error(message: &str) -> ExitCode {
    eprintln!("error: {message}\n\n{USAGE}");
    ExitCode::from(2)
}

//! Development tasks. `cargo xtask run` sets up and starts everything; `cargo xtask test` is all that CI runs.

mod api_clients;
mod apt;
mod bench;
mod compilers;
mod dist;
mod fuzz;
mod packages;
mod page;
mod released;
mod run;
mod test;
mod test_tools;
mod tools;
mod workspace;

use std::process::ExitCode;
use workspace::Workspace;

const USAGE: &str = "\
Usage: cargo xtask COMMAND

  run [--nodes N] [--port P]   set up what is missing, build, start a relay with nodes, count a sample, print the link
  test                         everything that CI runs
  ci                           the same as test
  check                        static checks only: format, linters, documentation, dependencies
  test-packages                only build the packages, and test them in empty folders
  tools                        only install the Wasm target and the pinned tools
  page                         only build the page into dist/
  sim [ARGS]                   run a release build of the simulator (for example: sim --seeds 1000)
  upgrade-test [--rounds N]    test a rolling upgrade from the latest release, under load
  store COMMIT                 save small stores written by a release, for the compatibility test
  fuzz [TARGET] [--seconds N]  fuzz the decoders and the counter, ten minutes per target
  compilers                    check that builds from two compilers count alike
  bench raft [--rounds N]      the consensus core compared with raft-rs
  bench size                   the Wasm size of the core and of raft-rs, and the size of the page
  bench cluster [--rounds N] [--stored-mb N] [--uploaded-mb N] [--streamed-mb N]
                               counting on a cluster compared with `count --local`: speed, memory; 0 skips a part
  bench failover [--rounds N]  how long writes stall when the leader is killed, compared with etcd
  bench writes [--rounds N] [--seconds N] [--value-bytes N]
                               durable writes per second of 1, 8 and 64 clients, compared with etcd
  bench writes --tabs [...]    the same in a cluster of three Chromium tabs
  bench growth [--texts N] [--text-bytes N] [--keys N] [--members N] [--words N]
                               the cost per unit up to these sizes, compared with etcd and DuckDB; 0 skips one
  bench storage [--rounds N]   block and log storage, compared with a simple log and plain files
  bench corpus [--rounds N] [--megabytes N]
                               five corpus questions, compared with DuckDB, NLTK and SciPy; the answers must match
  bench questions [--rounds N] [--megabytes N] [--texts N]
                               questions about stored texts, with all members online and with one killed
  bench words [--corpus NAME] [--megabytes N] [--rounds N] [--quick]
                               counting words compared with Polars, DuckDB and others: speed, memory
  bench words --equal          check counts of texts in many languages against the reference implementations
  bench python [--rounds N]    counting from Python compared with the command line, scikit-learn, NLTK and Polars
  bench browser [--rounds N]   one counting worker of a tab compared with native code
  install [ARGS]               install the program with its page; ARGS, such as --root DIR, go to cargo install
  dist                         build the release archive and the Debian package in target/package
  packages                     build the crates, the Python wheel and the npm package in target/package
  tag                          tag this version, with the built page in the tagged commit";

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    match dispatch(&arguments) {
        Ok(code) => code,
        Err(error) => {
            eprintln!("\nerror: {error:#}");
            ExitCode::FAILURE
        }
    }
}

fn dispatch(arguments: &[String]) -> anyhow::Result<ExitCode> {
    let Some((command, rest)) = arguments.split_first() else {
        eprintln!("{USAGE}");
        return Ok(ExitCode::from(2));
    };
    let workspace = Workspace::find()?;
    match command.as_str() {
        "run" => match run::Options::parse(rest) {
            Ok(options) => run::run(&workspace, &options)?,
            Err(message) => return Ok(usage_error(&message)),
        },
        "test" | "ci" => return test::test(&workspace),
        "check" => return test::static_checks_only(&workspace),
        "test-packages" => return test::packages_only(&workspace),
        test::background::CHECKS => return test::checks_in_background(&workspace),
        test::background::WASM_AND_SIMULATOR => return test::wasm_and_simulator_in_background(&workspace),
        "packages" => packages::build(&workspace)?,
        "tools" => {
            page::ensure_target(&workspace)?;
            tools::ensure(&workspace)?;
        }
        "page" => {
            page::build(&workspace)?;
        }
        "sim" => workspace.cargo_run_release("simulator", "simulator", rest)?,
        "fuzz" => match fuzz::Options::parse(rest) {
            Ok(options) => fuzz::fuzz(&workspace, &options)?,
            Err(message) => return Ok(usage_error(&message)),
        },
        "store" => released::keep_store(&workspace, rest)?,
        "upgrade-test" => released::upgrade_test(&workspace, rest)?,
        "compilers" => compilers::compare(&workspace)?,
        "bench" if bench::bench(&workspace, rest)? => {}
        "install" => dist::install(&workspace, rest)?,
        "dist" => dist::dist(&workspace)?,
        "tag" => dist::tag(&workspace)?,
        "help" | "--help" | "-h" => println!("{USAGE}"),
        "bench" => return Ok(usage_error("unknown benchmark")),
        unknown => return Ok(usage_error(&format!("unknown command \"{unknown}\""))),
    }
    Ok(ExitCode::SUCCESS)
}

fn usage_error(message: &str) -> ExitCode {
    eprintln!("error: {message}\n\n{USAGE}");
    ExitCode::from(2)
}

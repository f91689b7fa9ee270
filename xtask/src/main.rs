//! The project's own commands. `cargo xtask run` sets up and starts everything; `cargo xtask test` is all that CI runs.

mod apt;
mod bench;
mod compilers;
mod dist;
mod fuzz;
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
  check                        only what needs no tests to run: format, clippy, documentation, dependencies
  tools                        only install the Wasm target and the pinned tools
  page                         only build the page into dist/
  sim [ARGS]                   the simulator, in release (for instance: sim --seeds 1000)
  upgrade-test [--rounds N]    a cluster goes from the latest release to this program, one member after the other, under load
  store COMMIT                 keeps a small store of a release, made by its program; a test opens all of them
  fuzz [TARGET] [--seconds N]  looks for inputs that break a decoder or the counter, ten minutes for each target
  compilers                    counts a text of all letters with the builds of two compilers, which have to agree
  bench raft [--rounds N]      the consensus core beside raft-rs
  bench size                   what the core weighs as a Wasm module beside raft-rs, and the page's files
  bench cluster [--rounds N] [--stored-mb N] [--uploaded-mb N] [--streamed-mb N]
                               counting on a cluster beside `count --local`: speed, memory; 0 leaves a part out
  bench failover [--rounds N]  how long nobody can write when the leader is killed, beside etcd
  bench writes [--rounds N] [--seconds N] [--value-bytes N]
                               durable writes per second of 1, 8 and 64 clients, beside etcd
  bench writes --tabs [...]    the same in a cluster of three tabs of Chromium, by itself
  bench storage [--rounds N]   what blocks and log are kept in, beside a hand-made log and plain files
  bench corpus [--rounds N] [--megabytes N]
                               five questions to a corpus, beside DuckDB, NLTK and SciPy, who have to give the same answers
  bench questions [--rounds N] [--megabytes N] [--texts N]
                               questions about stored texts, while all members are there and while one is killed
  bench words [--corpus NAME] [--megabytes N] [--rounds N] [--quick]
                               counting words beside Polars, DuckDB and others: speed, memory
  bench words --equal          real texts of many languages: every table is that of the references
  bench browser [--rounds N]   one counting worker of a tab beside native code
  install [ARGS]               the program with its page; ARGS are those of cargo install, such as --root DIR
  dist                         an archive and a Debian package of the optimised program, in target/package
  tag                          tags this version, with the page built into the tagged commit, for cargo install --git";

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
        "bench" => return Ok(usage_error("there is no such benchmark")),
        unknown => return Ok(usage_error(&format!("there is no command \"{unknown}\""))),
    }
    Ok(ExitCode::SUCCESS)
}

fn usage_error(message: &str) -> ExitCode {
    eprintln!("error: {message}\n\n{USAGE}");
    ExitCode::from(2)
}

//! `cargo xtask fuzz`: libFuzzer looks for inputs that break one of the `trials`.

use crate::tools;
use crate::workspace::{Step, Workspace, check};
use anyhow::Context;
use std::path::{Path, PathBuf};

pub const MANIFEST: &str = "proofs/fuzz/Cargo.toml";
const TARGETS: [&str; 22] = [
    "frames",
    "commands",
    "partials",
    "tables",
    "words",
    "plain",
    "marked",
    "rich_text",
    "pdf",
    "packed",
    "documents",
    "compound",
    "mail",
    "xml",
    "latex",
    "records",
    "delimited",
    "json",
    "spoken",
    "tagged",
    "structured",
    "selections",
];
/// Longer inputs are slower, and find no more bugs.
const INPUT_BYTES_MAX: u32 = 4096;

#[derive(Debug, PartialEq)]
pub struct Options {
    targets: Vec<&'static str>,
    /// The time per target.
    seconds: u32,
}

impl Options {
    pub fn parse(arguments: &[String]) -> Result<Options, String> {
        let mut options = Options { targets: Vec::new(), seconds: 600 };
        let mut arguments = arguments.iter();
        while let Some(argument) = arguments.next() {
            if argument == "--seconds" {
                let seconds = arguments.next().and_then(|seconds| seconds.parse().ok());
                // libFuzzer would treat 0 as unlimited.
                options.seconds =
                    seconds.filter(|&seconds| seconds > 0).ok_or("--seconds takes a number above 0")?;
            } else {
                let target = TARGETS.into_iter().find(|target| target == argument);
                let unknown = || format!("unknown target \"{argument}\"; choose from {}", TARGETS.join(", "));
                options.targets.push(target.ok_or_else(unknown)?);
            }
        }
        if options.targets.is_empty() {
            options.targets = TARGETS.to_vec();
        }
        Ok(options)
    }
}

pub fn fuzz(workspace: &Workspace, options: &Options) -> anyhow::Result<()> {
    tools::CARGO_FUZZ.ensure(workspace)?;
    let (build, corpora) = (workspace.target().join("fuzz-build"), workspace.target().join("fuzz"));
    for target in &options.targets {
        let step = Step::begin(target, &format!("libFuzzer tries new inputs for {} s", options.seconds));
        let mut cargo =
            workspace.cargo(&["fuzz", "build", "--fuzz-dir", "proofs/fuzz", target, "--target-dir"]);
        // Allows the unstable sanitiser flags on a stable compiler.
        check(cargo.arg(&build).env("RUSTC_BOOTSTRAP", "1"))?;
        // Inputs that increase coverage are kept for the next run.
        let corpus = corpora.join(target);
        std::fs::create_dir_all(&corpus)?;
        let mut fuzzer = workspace.command(built(&build, target)?);
        fuzzer.arg(&corpus).arg(format!("-artifact_prefix={}/{target}-", corpora.display()));
        fuzzer.arg(format!("-max_total_time={}", options.seconds)).arg(format!("-max_len={INPUT_BYTES_MAX}"));
        check(fuzzer.arg("-print_final_stats=1")).with_context(|| {
            format!("{target} failed; the input is the newest {target}-* in {}", corpora.display())
        })?;
        step.done();
    }
    Ok(())
}

/// Finds the fuzzer, which is in a folder named after the host triple.
fn built(build: &Path, target: &str) -> anyhow::Result<PathBuf> {
    let kinds =
        std::fs::read_dir(build)?.filter_map(|kind| Some(kind.ok()?.path().join("release").join(target)));
    kinds
        .into_iter()
        .find(|program| program.is_file())
        .with_context(|| format!("cargo-fuzz did not build {target}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_target_is_run_unless_some_are_named() {
        let parse = |arguments: &[&str]| {
            Options::parse(&arguments.iter().map(|word| word.to_string()).collect::<Vec<_>>())
        };
        assert_eq!(parse(&[]), Ok(Options { targets: TARGETS.to_vec(), seconds: 600 }));
        let options = Options { targets: vec!["words"], seconds: 5 };
        assert_eq!(parse(&["words", "--seconds", "5"]), Ok(options));
        assert!(parse(&["--seconds", "0"]).is_err() && parse(&["word"]).is_err());
    }
}

//! Clusters of real processes side by side, on the same machine and by turns. What is measured and what came out is in
//! `docs/benchmarks.md`.

mod client;
mod counting;
mod etcd;
mod failover;
mod growth;
mod questions;
mod servers;
mod tabs;
mod wordraft;
mod writes;

use anyhow::{Context, bail, ensure};
use testkit::network;

/// One thread: the client shall take as little as possible of the machine that the servers share with it.
#[tokio::main(flavor = "current_thread")]
async fn main() -> anyhow::Result<()> {
    testkit::use_default_timeouts();
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let Some((benchmark, options)) = arguments.split_first() else {
        bail!("usage: clusters cluster|failover|growth|questions|writes|tabs [--OPTION N]…")
    };
    match benchmark.as_str() {
        "cluster" => {
            let sizes = [("--stored-mb", 400), ("--uploaded-mb", 50), ("--streamed-mb", 4295)];
            let [rounds, stored, uploaded, streamed] =
                numbers(options, 0, [("--rounds", 5), sizes[0], sizes[1], sizes[2]])?;
            let rounds = rounds.max(1);
            counting::report(&counting::Options { rounds, stored, uploaded, streamed }).await
        }
        "failover" if !network::is_inside() => {
            ensure!(
                network::this_program_inside().args(&arguments).status()?.success(),
                "the benchmark failed"
            );
            Ok(())
        }
        "failover" => {
            let [rounds, other_rounds] = numbers(options, 1, [("--rounds", 20), ("--other-rounds", 5)])?;
            failover::report(rounds, other_rounds).await
        }
        "growth" => {
            let sizes =
                [("--texts", 100_000), ("--keys", 1_000_000), ("--members", 120), ("--words", 20_000_000)];
            let [texts, keys, members, words, text_bytes] =
                numbers(options, 0, [sizes[0], sizes[1], sizes[2], sizes[3], ("--text-bytes", 2000)])?;
            growth::report(&growth::Options { texts, text_bytes, keys, members, words }).await
        }
        "questions" => {
            let names = [("--rounds", 5), ("--megabytes", 1000), ("--texts", 20)];
            let [rounds, megabytes, texts] = numbers(options, 1, names)?;
            questions::report(&questions::Options { rounds, megabytes, texts }).await
        }
        "writes" | "tabs" => {
            // As often at each of the three members.
            let names = [("--rounds", 6), ("--seconds", 3), ("--value-bytes", 64), ("--delete-after", 0)];
            let [rounds, seconds, value_bytes, delete_after] = numbers(options, 1, names)?;
            anyhow::ensure!(benchmark == "writes" || delete_after == 0, "tabs do not take --delete-after");
            let options = writes::Options { rounds, seconds: seconds as u64, value_bytes, delete_after };
            if benchmark == "tabs" { tabs::report(&options).await } else { writes::report(&options).await }
        }
        unknown => bail!("there is no benchmark {unknown}"),
    }
}

/// The values of options, which are names and numbers in turn; else their defaults.
fn numbers<const N: usize>(
    words: &[String],
    least: usize,
    names: [(&str, usize); N],
) -> anyhow::Result<[usize; N]> {
    let mut values = names.map(|(_, default)| default);
    for pair in words.chunks(2) {
        let place = names.iter().position(|(name, _)| *name == pair[0]);
        let place = place.with_context(|| format!("there is no option {}", pair[0]))?;
        let number = pair.get(1).and_then(|number| number.parse().ok()).filter(|number| *number >= least);
        values[place] = number.with_context(|| format!("{} wants a number of at least {least}", pair[0]))?;
    }
    Ok(values)
}

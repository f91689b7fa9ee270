//! `cargo xtask sim`: runs the production core under faults, a cluster per seed, and checks it after every input.

use clap::Parser;
mod curve;
mod range;

use range::run_all;
use simulator::{Options, Recording, Sabotage, run, saved_seeds};
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Mutex;

#[derive(Parser)]
#[command(about = "Runs simulated clusters under faults and checks every step")]
struct Arguments {
    /// How many seeds to run, or which: `1000` or `5001..6000` [default: 100; with a sabotage, as many as are enough to
    /// notice it]
    #[arg(long, value_parser = seeds)]
    seeds: Option<RangeInclusive<u64>>,
    /// Run the seeds that failed once, from proofs/simulator/seeds.txt, before any others
    #[arg(long)]
    saved: bool,
    /// Give each cluster two to five relays, which fail too
    #[arg(long)]
    several_relays: bool,
    /// Let an operator replace, restore, recover, add, remove and restart machines meanwhile
    #[arg(long, conflicts_with = "several_relays")]
    operator: bool,
    /// Let clients import, edit and count tables, in place of those of the catalogue
    #[arg(long)]
    tables: bool,
    /// Let links be slow and disks stall, ask real questions, and check the progress of steady use at the end
    #[arg(long, conflicts_with_all = ["several_relays", "operator", "tables"])]
    slow: bool,
    /// How many at a time [default: as many as there are processors]
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..))]
    jobs: Option<u16>,
    /// Run this seed alone, and print what happens in it
    #[arg(long, conflicts_with_all = ["seeds", "saved"])]
    seed: Option<u64>,
    /// With --seed: print only so many lines, the last
    #[arg(long, value_name = "LINES", requires = "seed")]
    last: Option<usize>,
    /// With --seed: write each process's inputs into this directory, for `wordraft replay`
    #[arg(long, value_name = "DIR", requires = "seed")]
    record: Option<PathBuf>,
    /// Break a rule on purpose: the run has to notice. `list` names the rules, `all` breaks one after the other
    #[arg(long)]
    sabotage: Option<String>,
    /// Instead, time a count of this folder's files on clusters without faults, for `cargo xtask bench scale`
    #[arg(long, value_name = "DIR", requires = "members")]
    curve: Option<PathBuf>,
    /// With --curve: the number of servers
    #[arg(long, requires = "curve", value_parser = clap::value_parser!(u16).range(1..=256))]
    members: Option<u16>,
    /// With --curve: how many megabytes a second the relay forwards
    #[arg(long, value_name = "MB", requires = "curve", default_value_t = 125, value_parser = clap::value_parser!(u64).range(1..))]
    link: u64,
}

fn main() -> ExitCode {
    let arguments = Arguments::parse();
    if let Some((folder, members)) = arguments.curve.as_deref().zip(arguments.members) {
        let point = curve::point(folder, members.into(), arguments.link);
        return exit_code(
            point.inspect(|point| println!("{point}")).inspect_err(|error| eprintln!("{error}")).is_ok(),
        );
    }
    let sabotage = match arguments.sabotage.as_deref() {
        None => None,
        Some("all") => return exit_code(sabotage_all(&arguments)),
        Some(name) => match Sabotage::named(name) {
            Some(sabotage) => Some(sabotage),
            None => {
                Sabotage::all().iter().for_each(|sabotage| println!("{sabotage}"));
                return ExitCode::from(2);
            }
        },
    };
    exit_code(match (arguments.seed, sabotage) {
        (Some(seed), _) => one(seed, sabotage, &arguments),
        (None, Some(sabotage)) => hunt(&arguments, sabotage),
        (None, None) => all(&arguments),
    })
}

fn mode(arguments: &Arguments) -> Options {
    Options {
        several_relays: arguments.several_relays,
        operator: arguments.operator,
        tables: arguments.tables,
        slow: arguments.slow,
        ..Options::default()
    }
}

fn exit_code(success: bool) -> ExitCode {
    if success { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn one(seed: u64, sabotage: Option<Sabotage>, arguments: &Arguments) -> bool {
    let record = arguments.record.as_deref();
    let verdict =
        run(Options { seed, sabotage, transcript: true, record: record.is_some(), ..mode(arguments) });
    println!("{}", last_lines(&verdict.transcript, arguments.last.unwrap_or(usize::MAX)));
    println!("{verdict}");
    for Recording { name, bytes } in &verdict.recordings {
        let file = record.unwrap_or(Path::new(".")).join(format!("{name}.recording"));
        match std::fs::write(&file, bytes) {
            Ok(()) => println!("wordraft replay {}", file.display()),
            Err(error) => println!("{} cannot be written: {error}", file.display()),
        }
    }
    verdict.violation.is_none()
}

fn last_lines(text: &str, lines: usize) -> String {
    let all: Vec<&str> = text.lines().collect();
    all[all.len().saturating_sub(lines)..].join("\n")
}

/// `1000` or `5001..6000`, both ends included.
fn seeds(text: &str) -> Result<RangeInclusive<u64>, String> {
    let number = |text: &str| text.parse::<u64>().map_err(|error| format!("{text:?}: {error}"));
    let range = match text.split_once("..") {
        Some((first, last)) => number(first)?..=number(last)?,
        None => 1..=number(text)?,
    };
    if range.is_empty() { Err("no seeds".to_owned()) } else { Ok(range) }
}

fn jobs(arguments: &Arguments) -> usize {
    let processors = || std::thread::available_parallelism().map_or(1, usize::from);
    arguments.jobs.map_or_else(processors, usize::from)
}

/// Whether all seeds pass.
fn all(arguments: &Arguments) -> bool {
    let mut seeds = if arguments.saved { saved_seeds() } else { Vec::new() };
    match &arguments.seeds {
        Some(range) => seeds.extend(range.clone()),
        None if arguments.saved => {}
        None => seeds.extend(1..=100),
    }
    let outcome = run_all(&seeds, mode(arguments), jobs(arguments));
    let failed = outcome.failed.len() as u64;
    println!("{} passed, {failed} failed", outcome.seeds - failed);
    failed == 0
}

/// Whether every broken rule is detected. Continues after a miss.
fn sabotage_all(arguments: &Arguments) -> bool {
    let rules = Mutex::new(Sabotage::all().iter());
    let next = || rules.lock().expect("the lock is not poisoned").next();
    let notice_all = || std::iter::from_fn(next).filter(|rule| !hunt(arguments, **rule)).count() == 0;
    std::thread::scope(|scope| {
        let hunters: Vec<_> = (0..jobs(arguments)).map(|_| scope.spawn(notice_all)).collect();
        hunters.into_iter().all(|hunter| hunter.join().expect("it does not panic"))
    })
}

/// Whether some seed detects the broken rule with the expected kind of violation.
fn hunt(arguments: &Arguments, sabotage: Sabotage) -> bool {
    let seeds = arguments.seeds.clone().unwrap_or(1..=sabotage.seeds_max);
    for seed in seeds.clone() {
        let verdict = run(Options { seed, sabotage: Some(sabotage), ..Options::default() });
        if let Some(violation) = verdict.violation.filter(|violation| sabotage.shows_in(violation)) {
            println!("{sabotage} caught by seed {seed}: {violation}");
            return true;
        }
    }
    println!("{sabotage} was not caught by any seed of {seeds:?}");
    false
}

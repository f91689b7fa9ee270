//! The command line: parses arguments and runs a command, either against a relay's HTTP API or locally. Data goes to
//! standard output, everything else to standard error.

/// Like `eprintln!`, without its panic when the standard error is closed: after that, a command would hang instead of exiting.
macro_rules! print_message {
    ($($text:tt)*) => { $crate::cli::output::message(format_args!($($text)*)) };
}

mod answer;
mod ask;
mod backup;
mod client;
mod cluster_job;
mod compare;
mod corpus;
mod count;
mod documents;
mod doubts;
mod examples;
mod failure;
mod fields;
mod folder;
mod help;
mod input;
mod invite;
mod jobs;
mod kv;
mod link;
mod local_network;
mod lock;
mod logging;
mod man;
mod name_fields;
mod ngrams;
mod node;
mod open;
mod other_cluster;
mod output;
mod own_relay;
mod preview;
mod progress;
mod project;
mod reading;
mod recover;
mod relay;
mod relays;
#[cfg(test)]
mod released;
mod replay;
mod report;
mod rooms;
mod safety;
mod sample;
mod shared_options;
mod signals;
mod size;
mod status;
mod stored_count;
mod table_file;
mod text_table;
mod time;
mod tls;
mod trash;
mod upload;
mod versions;
#[cfg(windows)]
mod windows;
mod word_rules;
mod written;

use clap::{Parser, Subcommand};
use failure::Failure;
use link::Link;
use output::Output;
use std::ffi::OsString;
use std::process::ExitCode;

/// Counts and searches texts, and stores keys, on a Raft cluster of browser tabs and servers.
#[derive(Debug, Parser)]
#[command(
    name = "wordraft",
    bin_name = "wordraft",
    version,
    arg_required_else_help = true,
    propagate_version = true
)]
struct Cli {
    #[command(flatten, next_help_heading = "Options of every command")]
    global: Global,
    #[command(subcommand)]
    command: Command,
}

/// What every command understands.
#[derive(Clone, Debug, clap::Args)]
struct Global {
    /// The link of the room to use: http://HOST:PORT/r/ROOM#SECRET. Separate several relays with commas: HOST:PORT,HOST:PORT
    #[arg(long, global = true, value_name = "LINK", env = "WORDRAFT_RELAY", default_value = link::DEFAULT)]
    relay: Link,
    #[command(flatten)]
    search: local_network::Search,
    /// Print JSON instead of text
    #[arg(long, global = true)]
    json: bool,
    #[command(flatten)]
    logging: logging::Logging,
}

#[derive(Debug, Subcommand)]
enum Command {
    Open(open::Arguments),
    Relay(Box<relay::Arguments>),
    Node(node::Arguments),
    Count(count::Arguments),
    Ngrams(ngrams::Arguments),
    Compare(compare::Arguments),
    #[command(flatten)]
    Question(ask::Arguments),
    Preview(preview::Arguments),
    Documents(documents::Arguments),
    Trash(trash::Arguments),
    WordRules(word_rules::Arguments),
    Jobs(jobs::Arguments),
    Rooms(rooms::Arguments),
    Kv(kv::Arguments),
    Lock(lock::Arguments),
    Link(invite::Arguments),
    Status(status::StatusArguments),
    Members(status::MembersArguments),
    Relays(relays::Arguments),
    Leader(status::LeaderArguments),
    SafeTo(safety::Arguments),
    Backup(backup::BackupArguments),
    Restore(backup::RestoreArguments),
    Recover(recover::Arguments),
    Sample(sample::Arguments),
    Replay(replay::Arguments),
    Completions(man::CompletionsArguments),
    Man(man::Arguments),
}

pub fn main() -> ExitCode {
    let arguments = std::env::args_os().collect();
    #[cfg(windows)]
    return windows::start(arguments, parse_and_run);
    #[cfg(not(windows))]
    parse_and_run(arguments)
}

fn parse_and_run(arguments: Vec<OsString>) -> ExitCode {
    let Cli { global, command } = match Cli::try_parse_from(arguments) {
        Ok(cli) => cli,
        Err(error) => return usage_error(&help::for_people(error)),
    };
    let mut output = Output::new(global.json);
    let end = match command {
        // Local counts skip the async runtime and logging, which take longer to start than a small text to count.
        Command::Count(arguments) if arguments.counting.local => {
            run_local(&global, || count::run_local(&global, &arguments, &mut output))
        }
        Command::Ngrams(arguments) if arguments.counting.local => run_local(&global, || {
            count::count_files(&global, &arguments.counting, arguments.length, &mut output)
        }),
        command => connect(&global, command, &mut output),
    };
    match end.and_then(|()| output.flush()) {
        Ok(()) => ExitCode::SUCCESS,
        Err(failure) => failure.report(global.json).into(),
    }
}

/// Prints help or a usage error. With `--json`, the error is JSON.
fn usage_error(error: &clap::Error) -> ExitCode {
    if !error.use_stderr() || !std::env::args_os().any(|word| word == "--json") {
        error.exit();
    }
    let text = error.render().to_string();
    let (message, hint) = text.split_once("\n\n").unwrap_or((&text, ""));
    Failure::usage(message.trim_start_matches("error: ")).hint(hint.trim()).report(true).into()
}

fn run_local(global: &Global, run: impl FnOnce() -> Result<(), Failure>) -> Result<(), Failure> {
    if global.logging.log_format == logging::LogFormat::Json {
        let _rate_limit = global.logging.start();
    }
    signals::exit_on_signal_blocking(global.json);
    let end = run();
    signals::block_if_exiting();
    end
}

fn connect(global: &Global, command: Command, output: &mut Output) -> Result<(), Failure> {
    let logging = if matches!(command, Command::Open(_)) { global.logging.quiet() } else { global.logging };
    let log = logging.start();
    let runtime = start_runtime()?;
    runtime.spawn(log.report_suppressed());
    let end = runtime.block_on(run(global, command, output));
    // Do not wait for interrupted work that still blocks a thread.
    runtime.shutdown_background();
    end
}

async fn run(global: &Global, command: Command, output: &mut Output) -> Result<(), Failure> {
    // These commands handle signals themselves, to clean up first.
    if !matches!(
        command,
        Command::Relay(_)
            | Command::Open(_)
            | Command::Node(_)
            | Command::Count(_)
            | Command::Ngrams(_)
            | Command::Backup(_)
            | Command::Rooms(_)
            | Command::Lock(_)
    ) {
        signals::exit_on_signal(global.json, || std::future::ready(()));
    }
    let needs_relay = match &command {
        Command::Compare(arguments) => arguments.stored,
        Command::Question(arguments) => arguments.needs_relay(),
        Command::Relay(_)
        | Command::Restore(_)
        | Command::Preview(_)
        | Command::Sample(_)
        | Command::Replay(_)
        | Command::Completions(_)
        | Command::Man(_) => false,
        _ => true,
    };
    let found = if needs_relay { global.search.link(&global.relay).await? } else { global.relay.clone() };
    let global = &Global { relay: found, ..global.clone() };
    let end = match command {
        Command::Relay(arguments) => relay::run(*arguments, global.logging.log_format, output).await,
        Command::Open(arguments) => open::run(global, arguments, output).await,
        Command::Node(arguments) => node::run(global, arguments, output).await,
        Command::Count(arguments) => cluster_job::run(global, arguments.counting, 1, output).await,
        Command::Ngrams(ngrams) => cluster_job::run(global, ngrams.counting, ngrams.length, output).await,
        Command::Compare(arguments) => compare::run(global, arguments, output).await,
        Command::Question(arguments) => arguments.run(global, output).await,
        Command::Documents(arguments) => documents::run(global, arguments, output).await,
        Command::WordRules(arguments) => word_rules::run(global, arguments, output).await,
        Command::Trash(arguments) => trash::run(global, arguments, output).await,
        Command::Jobs(arguments) => jobs::run(global, arguments, output).await,
        Command::Rooms(arguments) => rooms::run(global, arguments, output).await,
        Command::Kv(arguments) => kv::run(global, arguments, output).await,
        Command::Lock(arguments) => lock::run(global, arguments).await,
        Command::Link(arguments) => invite::run(global, arguments, output).await,
        Command::Status(arguments) => status::status(global, arguments, output).await,
        Command::Members(arguments) => status::members(global, arguments, output).await,
        Command::Relays(arguments) => relays::run(global, arguments, output).await,
        Command::Leader(arguments) => status::leader(global, arguments, output).await,
        Command::SafeTo(arguments) => safety::run(global, arguments, output).await,
        Command::Backup(arguments) => backup::backup(global, arguments, output).await,
        Command::Restore(arguments) => backup::restore(arguments, output),
        Command::Recover(arguments) => recover::run(global, arguments, output).await,
        Command::Preview(arguments) => tokio::task::block_in_place(|| preview::run(arguments, output)),
        Command::Sample(arguments) => sample::run(arguments, output),
        Command::Replay(arguments) => replay::run(arguments, output),
        Command::Completions(arguments) => man::completions(arguments, output),
        Command::Man(arguments) => man::run(arguments, output),
    };
    signals::wait_if_exiting().await;
    end
}

/// A burst of long work can start dozens of threads, and the allocator keeps freed memory for each until it ends. Idle threads take
/// turns at new work, so on a busy server none of them stays idle for a whole second.
const SPARE_THREAD_IDLE_MAX: std::time::Duration = std::time::Duration::from_millis(100);

/// Uses half of the cores for messages and requests; the log, blocks and counting have their own threads. Idle workers
/// cost CPU time: on two cores, a write to three nodes and their relay takes 585 µs with two workers, 337 µs with one.
fn start_runtime() -> Result<tokio::runtime::Runtime, Failure> {
    let processors = std::thread::available_parallelism().map_or(1, usize::from);
    tokio::runtime::Builder::new_multi_thread()
        .worker_threads(processors.div_ceil(2))
        .thread_keep_alive(SPARE_THREAD_IDLE_MAX)
        .enable_all()
        .build()
        .map_err(|error| Failure::failed(format!("threads cannot be started: {error}")))
}

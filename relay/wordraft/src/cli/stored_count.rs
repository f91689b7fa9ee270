//! `wordraft count` and `wordraft ngrams` of stored texts. The relay selects and counts them in one state of the room.

use super::client::{self, Client};
use super::cluster_job::show_progress;
use super::count::{CountOptions, Omissions, write_csv, write_report};
use super::failure::Failure;
use super::output::Output;
use super::shared_options::{check_length, print_warnings};
use super::{Global, report, signals};
use api::code;
use base::ids::JobId;
use futures_util::StreamExt as _;
use questions::Answered;
use std::pin::pin;
use std::time::{Duration, Instant};
use tokio::runtime::Handle;
use words::ReportWord;

/// A job exists only once the relay has selected its texts.
const LOOK_INTERVAL: Duration = Duration::from_millis(200);

/// Counts phrases of this length, or words for 1.
pub async fn run(
    global: &Global,
    arguments: &CountOptions,
    length: u8,
    output: &mut Output,
) -> Result<(), Failure> {
    let top = arguments.top.filter(|_| !arguments.export.is_printed());
    top.map_or(Ok(()), report::check_top)?;
    arguments.reading.check_unused()?;

    let client = client::of(&global.relay)?;
    let file = arguments.export.open(&global.relay, output)?;
    let mut ask = arguments.ask(length)?;
    check_length(&ask)?;
    match &file {
        Some(file) => file.check_no_source(&client).await?,
        None => ask.limit = Some(arguments.top() as u64),
    }

    let job = client.new_job_id();
    let interrupted = client.clone();
    signals::exit_on_signal(global.json, move || async move {
        let _ended_already = interrupted.delete(&format!("jobs/{job}")).await;
    });
    let start = Instant::now();
    let (Answered { answer: mut report, mut warnings, .. }, more) = tokio::select! {
        counted = client.count_stored(&ask, job, arguments.verify) => counted?,
        never = follow(&client, job) => match never {},
    };
    if report.job.is_none() {
        report.seconds = start.elapsed().as_secs_f64();
    }
    warnings.retain(|warning| !ask.option_warnings().contains(warning));
    print_warnings(&warnings);

    if let Some(file) = file {
        // The writers of tables block, so they pull the pages.
        let first = std::mem::take(&mut report.top);
        report.top = first.iter().take(arguments.top()).cloned().collect();
        let mut more = pin!(more);
        let more = std::iter::from_fn(|| Handle::current().block_on(more.next()));
        let rows = [Ok(first)].into_iter().chain(more).flat_map(rows_of);
        if arguments.export.is_printed() {
            return tokio::task::block_in_place(|| print(rows, output));
        }
        tokio::task::block_in_place(|| file.write(&report, rows))?;
    }
    write_report(&report, &ask, &Omissions { warnings, refused: Vec::new() }, output)
}

/// Shows the progress of a job while there is one.
async fn follow(client: &Client, job: JobId) -> std::convert::Infallible {
    loop {
        tokio::time::sleep(LOOK_INTERVAL).await;
        if !show_progress(client, job).await.is_err_and(|error| error.is(code::NOT_FOUND)) {
            std::future::pending::<()>().await;
        }
    }
}

fn rows_of(page: Result<Vec<ReportWord>, api::Error>) -> Vec<Result<tables::Row<'static>, Failure>> {
    match page {
        Ok(words) => words.iter().map(|word| Ok((word.bytes().into(), word.count))).collect(),
        Err(error) => vec![Err(error.into())],
    }
}

fn print(
    rows: impl Iterator<Item = Result<tables::Row<'static>, Failure>>,
    output: &mut Output,
) -> Result<(), Failure> {
    let mut outcome = Ok(());
    write_csv(rows.map_while(|row| row.map_err(|failure| outcome = Err(failure)).ok()), output)?;
    outcome
}

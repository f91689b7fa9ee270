//! `wordraft jobs`.

use super::client::{self, Client};
use super::failure::Failure;
use super::output::{Output, printable};
use super::shared_options::{SharedOptions, check_length, print_warnings};
use super::size::{counted, show as show_bytes, thousands};
use super::text_table::{self, left, right, word};
use super::{Global, progress, report, time};
use api::client::{JobEvent, check_done};
use api::{DeletedView, JobList, JobView, StateView};
use base::ids::JobId;
use base::limits;
use questions::Listing;
use questions::word_list::Order;

/// List, show, watch, cancel and delete counts
#[derive(Debug, clap::Args)]
pub struct Arguments {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, clap::Subcommand)]
enum Command {
    /// List counts
    Ls,
    /// Show a count and its result
    Show {
        /// Id of the count, as `wordraft jobs ls` shows it
        job: JobId,
        /// Number of words to show, by frequency
        #[arg(long, alias = "limit", value_name = "N", default_value_t = 10)]
        top: u32,
    },
    /// Show a count's progress until it ends
    Watch {
        /// Id of the count, as `wordraft jobs ls` shows it
        job: JobId,
    },
    /// Print the word list of a count
    Words(Box<WordsArguments>),
    /// Cancel a running count
    Cancel {
        /// Id of the count, as `wordraft jobs ls` shows it
        job: JobId,
    },
    /// Delete finished counts and their results
    #[command(aliases = ["remove", "delete"])]
    Rm {
        /// Ids of the counts, as `wordraft jobs ls` shows them
        #[arg(required = true, value_name = "JOB")]
        jobs: Vec<JobId>,
    },
}

#[derive(Debug, clap::Args)]
struct WordsArguments {
    /// Id of the count, as `wordraft jobs ls` shows it
    job: JobId,
    /// Only words with this prefix
    #[arg(long, default_value = "")]
    prefix: String,
    /// The order of the words
    #[arg(long, visible_alias = "sort", value_enum, default_value_t)]
    order: Order,
    /// Number of words to print [default: 100; with --csv all]
    #[arg(long, alias = "top", value_name = "N")]
    limit: Option<u64>,
    #[command(flatten)]
    shared: SharedOptions<Listing>,
    /// Print CSV
    #[arg(long, conflicts_with = "json")]
    csv: bool,
}

pub async fn run(global: &Global, arguments: Arguments, output: &mut Output) -> Result<(), Failure> {
    let client = client::of(&global.relay)?;
    match arguments.command {
        Command::Ls => list(&client, output).await,
        Command::Show { job, top } => show(&client, job, top, output).await,
        Command::Watch { job } => follow(&client, job, output).await,
        Command::Words(arguments) => words(&client, *arguments, output).await,
        Command::Cancel { job } => {
            client.delete(&format!("jobs/{job}")).await?;
            output.json_if_wanted(serde_json::json!({"cancelled": job}))
        }
        Command::Rm { jobs } => {
            for job in &jobs {
                client.delete(&format!("jobs/{job}?forget=true")).await?;
            }
            output.json_if_wanted(serde_json::json!({"removed": jobs}))
        }
    }
}

async fn list(client: &Client, output: &mut Output) -> Result<(), Failure> {
    let list: JobList = client.get("jobs").await?;
    if output.is_json() {
        return output.json(&list);
    }
    let rows = list.jobs.into_iter().map(|job| {
        let JobView { mode, figures, .. } = job;
        let state = match job.deleted {
            Some(_) => "done, result deleted".to_owned(),
            None if job.waiting_for.is_empty() => state_name(job.state).to_owned(),
            None => format!("waiting for {}", job.waiting_for.join(" and ")),
        };
        let figures =
            figures.map(|it| [thousands(it.total), thousands(it.unique), format!("{:.2}", it.seconds)]);
        let [total, unique, seconds] = figures.unwrap_or_default();
        [
            left("id", job.id),
            left("state", state),
            left("mode", job.sequence.map_or_else(|| mode.to_string(), |n| format!("{mode}, {n}-grams"))),
            right("texts", thousands(job.documents.len() as u64)),
            right("words", total),
            right("different", unique),
            right("seconds", seconds),
            left("submitted", time::ago(job.submitted_at)),
        ]
    });
    text_table::write(rows, "There are no counts yet. `wordraft count FILE` starts one.", output)
}

fn state_name(state: StateView) -> &'static str {
    match state {
        StateView::Running => "running",
        StateView::Done => "done",
        StateView::Cancelled => "cancelled",
        StateView::Failed => "failed",
    }
}

async fn show(client: &Client, job: JobId, top: u32, output: &mut Output) -> Result<(), Failure> {
    report::check_top(top)?;
    let view: JobView = client.get(&format!("jobs/{job}?top={top}")).await?;
    if output.is_json() {
        return output.json(&view);
    }
    match &view.result {
        Some(result) => report::write(result, true, output),
        None => {
            let reason = view.reason.as_deref().map(|reason| format!(": {}", printable(reason)));
            let deleted = |DeletedView { at, why }| {
                format!("; its result was deleted {} {}", time::ago(at), why.in_words())
            };
            let reason = reason.or_else(|| view.deleted.map(deleted));
            output.line(format!("Job {job} is {}{}", state_name(view.state), reason.unwrap_or_default()))
        }
    }
}

/// Shows a job's progress, or with `--json` one event per line.
async fn follow(client: &Client, job: JobId, output: &mut Output) -> Result<(), Failure> {
    let bar = progress::job();
    let ended = client
        .until_ended(job, |update| {
            progress::show_job(&bar, update);
            match update {
                JobEvent::Progress(progress) if output.is_json() => output.json(progress)?,
                JobEvent::Job(view) if output.is_json() => output.json(view)?,
                _ => {}
            }
            output.flush()
        })
        .await;
    bar.finish_and_clear();
    let view = check_done(ended?)?;
    match view.figures {
        Some(figures) if !output.is_json() => output.line(format!(
            "Job {job} is done: {}, {} different, {} in {:.2} s",
            counted(figures.total, if view.sequence.is_some() { "phrase" } else { "word" }),
            thousands(figures.unique),
            show_bytes(figures.bytes),
            figures.seconds
        )),
        _ => Ok(()),
    }
}

async fn words(client: &Client, arguments: WordsArguments, output: &mut Output) -> Result<(), Failure> {
    let WordsArguments { job, prefix, order, limit, shared, csv } = arguments;
    let ask = shared.ask(Listing::default())?;
    check_length(&ask)?;
    print_warnings(&ask.option_warnings());

    let request = client.listing(job, &ask, 1).await?.query(&[("prefix", prefix)]).query(&[("order", order)]);
    if csv {
        let request = request.query(&[("format", "csv"), ("raw", "true")]).query(&[("limit", limit)]);
        return client::copy(client.send(request).await?, output).await;
    }
    let found = client.words(&request, limit.unwrap_or(limits::WORDS_PAGE_DEFAULT)).await?;
    if output.is_json() {
        return output.json(&found);
    }
    let rows = found.words.iter().map(|it| [word("word", &it.word), right("count", thousands(it.count))]);
    text_table::write(rows, "No word has this prefix.", output)
}

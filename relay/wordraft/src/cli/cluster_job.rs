//! Runs a count on the cluster: uploads the texts, submits the job and prints its result.

use super::client::{self, Client, Response};
use super::count::{CountOptions, write_report};
use super::failure::Failure;
use super::output::{Output, printable};
use super::table_file::TableFile;
use super::{Global, documents, input, progress, reading, report, signals, upload};
use api::client::{JobEvent, Request, check_done};
use api::{JobView, Options, RefusedFile, Submission, code};
use base::ids::{DocumentId, JobId};
use base::limits;
use bytes::{Buf as _, Bytes};
use indicatif::ProgressBar;
use parking_lot::Mutex;
use std::cell::OnceCell;
use std::io;
use std::sync::Arc;
use tokio::runtime::Handle;
use words::CountReport;

/// Counts n-grams of length `sequence`; 1 counts words.
pub async fn run(
    global: &Global,
    arguments: CountOptions,
    sequence: u8,
    output: &mut Output,
) -> Result<(), Failure> {
    let top = arguments.top.filter(|_| !arguments.csv);
    top.map_or(Ok(()), report::check_top)?;
    let client = client::of(&global.relay)?;
    let cleanup = Cleanup::default();
    let (interrupted, on_signal) = (client.clone(), cleanup.clone());
    let forget = arguments.forget;
    signals::exit_on_signal(global.json, move || async move {
        on_signal.cancel(&interrupted).await;
        if forget {
            on_signal.forget(&interrupted).await;
        }
    });
    let counted = run_on_cluster(&client, &arguments, sequence, &cleanup, output).await;
    if forget {
        cleanup.forget(&client).await;
    }
    counted
}

/// The job and temporary texts to remove from the cluster after a signal, or with `--forget`.
#[derive(Clone, Default)]
struct Cleanup(Arc<Mutex<Created>>);

#[derive(Clone, Default)]
struct Created {
    job: Option<JobId>,
    /// The job has finished. Its result outlives the texts.
    has_result: bool,
    documents: Vec<DocumentId>,
}

impl Cleanup {
    fn note(&self, note: impl FnOnce(&mut Created)) {
        note(&mut self.0.lock());
    }

    fn created(&self) -> Created {
        self.0.lock().clone()
    }

    async fn cancel(&self, client: &Client) {
        if let Some(job) = self.created().job {
            let _ended_already = client.delete(&format!("jobs/{job}")).await;
        }
    }

    /// Deletes the temporary texts. If that fails, they expire after a day.
    async fn forget(&self, client: &Client) {
        let Created { documents, has_result, .. } = self.created();
        let mut is_result_lost = false;
        for document in documents {
            let delete = async || client.delete(&format!("documents/{document}")).await;
            let deleted = match has_result {
                false => delete().await,
                true => match documents::delete_only(client, document).await {
                    // Earlier programs refuse that, and deleting the texts matters more than keeping the result.
                    Err(refusal) if refusal.is(code::BAD_REQUEST) || refusal.is(code::CONFLICT) => {
                        delete().await.inspect(|()| is_result_lost = true)
                    }
                    other => other,
                },
            };
            if let Err(failure) = deleted {
                tracing::warn!(%document, "the text could not be deleted: {failure}");
            }
        }
        if is_result_lost {
            tracing::warn!(
                "the count's result may be deleted with its texts, because the cluster has earlier programs"
            );
        }
    }
}

async fn run_on_cluster(
    client: &Client,
    arguments: &CountOptions,
    sequence: u8,
    cleanup: &Cleanup,
    output: &mut Output,
) -> Result<(), Failure> {
    let file = arguments.output.as_deref().map(TableFile::create).transpose()?;
    let (hiding, hidden) = (arguments.hiding.parameters()?, arguments.hiding.read(arguments.mode)?);
    let (documents, refused) = match &arguments.documents {
        Some(which) => {
            let stored = documents::chosen_once(client, which).await?;
            (stored.into_iter().map(|text| text.id).collect(), Vec::new())
        }
        None => upload_files(client, arguments, cleanup).await?,
    };
    if documents.is_empty() {
        return reading::check_refused(&refused);
    }
    check_number(documents.len())?;
    let top = arguments.top() as u32;
    let options = Options {
        mode: arguments.mode,
        top: top.min(limits::SUMMARY_TOP_MAX as u32),
        verify: arguments.verify,
        sequence,
    };
    let id = client.submit(&Submission { documents, options }).await?;
    wait_for_job(client, id, cleanup).await?;
    // CSV output and lists with hidden words are fetched separately, not as part of the report.
    let in_report = if arguments.csv || !hidden.is_empty() { 0 } else { top };
    let path = format!("jobs/{id}?top={in_report}");
    let later = |error: api::Error| {
        Failure::from(error)
            .hint(format!("the count is finished: `wordraft jobs show {id}` shows its result"))
    };
    let bar = ProgressBar::hidden();
    let view: JobView = client
        .retry(true, &upload::show_waiting(&bar), async || client.get(&path).await)
        .await
        .map_err(later)?;
    if view.sequence.unwrap_or(1) != sequence {
        return Err(Failure::failed("the relay runs an earlier version, which counted single words")
            .hint("update it, or count with --local"));
    }
    warn_of_other_rules(&view, arguments.mode);
    let min = (arguments.min > 1).then_some(("min", arguments.min));
    let csv = Request::get(format!("jobs/{id}/words"));
    let csv = csv.query(&[("format", "csv")]).query(min.as_slice()).query(&hiding);
    if arguments.csv {
        let limit = arguments.top.map(|top| ("limit", top));
        client::copy(client.send(csv.query(limit.as_slice())).await.map_err(later)?, output).await?;
    } else {
        let mut report = view.result.ok_or_else(|| Failure::failed(format!("job {id} has no result")))?;
        if !hidden.is_empty() {
            report.top = client.words(id, &hiding, top.into()).await?.words;
        }
        report.top.retain(|word| word.count >= arguments.min);
        if let Some(file) = file {
            let response = client.send(csv).await.map_err(later)?;
            export(file, &report, response, later)?;
        }
        write_report(&report, &hidden, output)?;
    }
    reading::check_refused(&refused)
}

fn warn_of_other_rules(view: &JobView, wanted: words::Mode) {
    if view.mode != wanted {
        let mode = view.mode;
        print_message!(
            "wordraft: counted in the mode {mode}: not all members are known to support {wanted}\n  \
             `wordraft status` shows the program of each; in a new cluster, wait some seconds"
        );
    } else if view.result.as_ref().is_some_and(|report| report.rules() != report.mode) {
        print_message!(
            "wordraft: counted with the earlier word rules, since the cluster is below level 4\n  \
             `wordraft status` shows the program of each member"
        );
    }
}

/// Writes the CSV of `response` to the file, row by row.
fn export(
    file: TableFile,
    report: &CountReport,
    response: Response,
    explain: impl Fn(api::Error) -> Failure,
) -> Result<(), Failure> {
    let broken = OnceCell::new();
    let malformed = || Failure::failed("the table is incomplete").hint("try again");
    let rows = tables::read_rows(Download { response, piece: Bytes::new(), broken: &broken });
    let rows = rows.map(|row| row.ok_or_else(|| broken.get().cloned().map_or_else(malformed, &explain)));
    tokio::task::block_in_place(|| file.write(report, rows))
}

/// A response as a blocking reader.
struct Download<'a> {
    response: Response,
    piece: Bytes,
    /// Why the connection failed, which decides the exit code.
    broken: &'a OnceCell<api::Error>,
}

impl io::Read for Download<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while self.piece.is_empty() {
            let next = Handle::current().block_on(self.response.piece()).map_err(|error| {
                self.broken.get_or_init(|| error);
                io::ErrorKind::ConnectionAborted
            })?;
            let Some(piece) = next else { return Ok(0) };
            self.piece = piece;
        }
        (&mut self.piece).reader().read(buffer)
    }
}

/// Shows the job's progress until it ends. Meanwhile, a signal cancels it.
async fn wait_for_job(client: &Client, id: JobId, cleanup: &Cleanup) -> Result<(), Failure> {
    cleanup.note(|created| created.job = Some(id));
    let bar = progress::job();
    let mut absent = Vec::new();
    let ended = client
        .until_ended(id, |update| {
            progress::show_job(&bar, update);
            if let JobEvent::Job(view) = update
                && view.waiting_for != absent
            {
                absent.clone_from(&view.waiting_for);
                bar.suspend(|| report_offline(&absent));
            }
            Ok::<_, Failure>(())
        })
        .await;
    bar.finish_and_clear();
    check_done(ended?)?;
    cleanup.note(|created| (created.job, created.has_result) = (None, true));
    Ok(())
}

/// Printed even without a progress bar, since nothing else explains the delay.
fn report_offline(members: &[String]) {
    if !members.is_empty() {
        let names = members.iter().map(|name| printable(name).to_string()).collect::<Vec<_>>().join(" and ");
        print_message!("wordraft: waiting for {names}, which have parts of the texts");
    }
}

/// Uploads the files. Returns the stored texts and the unreadable files.
async fn upload_files(
    client: &Client,
    arguments: &CountOptions,
    cleanup: &Cleanup,
) -> Result<(Vec<DocumentId>, Vec<RefusedFile>), Failure> {
    let inputs = input::all(arguments.files.clone())?;
    check_number(inputs.len())?;
    let mut documents = Vec::with_capacity(inputs.len());
    let names = local::document_names(&inputs);
    let refused = upload::all(client, &inputs, names, &arguments.reading, arguments.keep, |_, document| {
        documents.push(document.document.id);
        if !arguments.keep {
            cleanup.note(|created| created.documents.push(document.document.id));
        }
        Ok(())
    })
    .await?;
    Ok((documents, refused))
}

pub fn check_number(texts: usize) -> Result<(), Failure> {
    let max = limits::JOB_DOCUMENTS_MAX;
    if texts > max {
        return Err(Failure::usage(format!(
            "{texts} texts are too many for one count or question, which can have {max}"
        ))
        .hint("name fewer at a time, or use --local"));
    }
    Ok(())
}

//! Counts files on the cluster: uploads them, submits the job and prints its result.

use super::client::{self, Client, Response};
use super::corpus::check_selection;
use super::count::{CountOptions, Omissions, write_report};
use super::failure::Failure;
use super::output::{Output, printable};
use super::shared_options::check_length;
use super::table_file::TableFile;
use super::{Global, documents, input, progress, reading, report, signals, upload};
use api::client::{JobEvent, check_done};
use api::{JobView, Options, RefusedFile, Submission, code};
use base::ids::{DocumentId, JobId};
use base::limits;
use bytes::{Buf as _, Bytes};
use indicatif::{ProgressBar, ProgressFinish};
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
    if arguments.files.is_empty() {
        return super::stored_count::run(global, &arguments, sequence, output).await;
    }
    if arguments.shared.common.mentioning.is_some() {
        return Err(Failure::usage("--mentioning cannot be used with files that the cluster counts")
            .hint("add --local, or store the files first with `wordraft documents add`"));
    }

    let top = arguments.top.filter(|_| !arguments.export.is_printed());
    top.map_or(Ok(()), report::check_top)?;
    let client = client::of(&global.relay)?;
    let cleanup = Arc::new(Cleanup::default());
    let interrupted = client.clone();
    let on_signal = cleanup.clone();
    let CountOptions { forget, forget_all, .. } = arguments;
    signals::exit_on_signal(global.json, move || async move {
        let running = *on_signal.job.lock();
        if let Some(job) = running {
            let _ended_already = interrupted.delete(&format!("jobs/{job}")).await;
        }
        if forget {
            on_signal.forget(&interrupted).await;
        }
        if forget_all && let Err(failure) = on_signal.forget_all(&interrupted).await {
            tracing::warn!("{failure}");
        }
    });
    let counted = run_on_cluster(global, &client, &arguments, sequence, &cleanup, output).await;
    if forget {
        cleanup.forget(&client).await;
    }
    if forget_all && let Err(failure) = cleanup.forget_all(&client).await {
        if counted.is_ok() {
            return Err(failure);
        }
        tracing::warn!("{failure}");
    }
    counted
}

/// The job and temporary texts to remove from the cluster after a signal, or with `--forget`.
#[derive(Default)]
struct Cleanup {
    job: Mutex<Option<JobId>>,
    /// The job, once it has finished. Its result can outlive the texts.
    result: Mutex<Option<JobId>>,
    /// The texts of each file.
    documents: Mutex<Vec<Vec<DocumentId>>>,
}

impl Cleanup {
    /// Deletes the result and the texts. Fails if anything is left, since the texts may be private.
    async fn forget_all(&self, client: &Client) -> Result<(), Failure> {
        // A job that may still be running has to be cancelled first.
        let running = *self.job.lock();
        let mut paths = Vec::from_iter(running.map(|job| format!("jobs/{job}")));
        paths.extend(running.or(*self.result.lock()).map(|job| format!("jobs/{job}?forget=true")));

        let mut outcomes = Vec::new();
        for path in paths {
            outcomes.push(client.delete(&path).await);
        }
        let files = self.documents.lock().clone();
        for texts in files {
            outcomes.push(documents::delete(client, &texts, false).await);
        }

        let mut errors = outcomes.into_iter().filter_map(Result::err);
        let Some(error) = errors.find(|error| !error.is(code::NOT_FOUND)) else { return Ok(()) };
        let message = format!("the texts or the result could not be deleted: {}", error.message);
        let hint = "delete what is left with `wordraft documents rm` and `wordraft jobs rm`";
        Err(Failure::from(api::Error { message, ..error }).hint(hint))
    }

    /// Deletes the temporary texts. If that fails, they expire after a day.
    async fn forget(&self, client: &Client) {
        let files = self.documents.lock().clone();
        let has_result = self.result.lock().is_some();
        for texts in files {
            if let Err(failure) = documents::delete(client, &texts, has_result).await {
                tracing::warn!(document = %texts[0], "the text could not be deleted: {failure}");
            }
        }
    }
}

async fn run_on_cluster(
    global: &Global,
    client: &Client,
    arguments: &CountOptions,
    sequence: u8,
    cleanup: &Cleanup,
    output: &mut Output,
) -> Result<(), Failure> {
    let file = arguments.export.open(&global.relay, output)?;
    let ask = arguments.ask(sequence)?;
    check_length(&ask)?;
    check_selection(&arguments.files, &ask.common)?;

    let (documents, refused) = upload_files(client, arguments, cleanup).await?;
    let omissions = Omissions { warnings: Vec::new(), refused };
    if documents.is_empty() {
        return reading::check_refused(&omissions.refused);
    }
    check_number(documents.len())?;

    let top = arguments.top() as u32;
    let options = Options {
        mode: ask.common.mode,
        top: top.min(limits::SUMMARY_TOP_MAX as u32),
        verify: arguments.verify,
        sequence,
    };
    let id = client.submit(&Submission { documents, options }).await?;
    wait_for_job(client, id, cleanup).await?;

    // The job's own report neither hides nor groups words.
    let needs_listing = arguments.export.is_printed()
        || ask.groups_forms()
        || !ask.hidden(ask.common.word_rules()).is_empty();
    let path = format!("jobs/{id}?top={}", if needs_listing { 0 } else { top });
    let later = |error: api::Error| {
        Failure::from(error)
            .hint(format!("the count is finished: `wordraft jobs show {id}` shows its result"))
    };
    let bar = ProgressBar::hidden();
    let fetch = async || client.get(&path).await;
    let view: JobView = client.retry(true, &upload::show_waiting(&bar), fetch).await.map_err(later)?;

    let listing = client.listing(id, &ask, arguments.min).await?;
    let csv = listing.clone().query(&[("format", "csv"), ("raw", "true")]).query(&[("limit", ask.limit)]);
    if arguments.export.is_printed() {
        let response = client.send(csv).await.map_err(later)?;
        client::copy(response, output).await?;
    } else {
        let mut report = view.result.ok_or_else(|| Failure::failed(format!("job {id} has no result")))?;
        if needs_listing {
            report.top = client.words(&listing, top.into()).await?.words;
        }
        report.top.retain(|word| word.count >= arguments.min);
        if let Some(file) = file {
            let response = client.send(csv).await.map_err(later)?;
            export(file, &report, response, later)?;
        }
        write_report(&report, &ask, &omissions, output)?;
    }
    reading::check_refused(&omissions.refused)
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

/// Meanwhile, a signal cancels the job.
async fn wait_for_job(client: &Client, id: JobId, cleanup: &Cleanup) -> Result<(), Failure> {
    *cleanup.job.lock() = Some(id);
    check_done(show_progress(client, id).await?)?;
    *cleanup.result.lock() = Some(id);
    *cleanup.job.lock() = None;
    Ok(())
}

/// Shows a job's progress until it ends.
pub async fn show_progress(client: &Client, id: JobId) -> Result<JobView, api::Error> {
    let bar = progress::job().with_finish(ProgressFinish::AndClear);
    let mut absent = Vec::new();
    let show = |update: &JobEvent| {
        progress::show_job(&bar, update);
        if let JobEvent::Job(view) = update
            && view.waiting_for != absent
        {
            absent.clone_from(&view.waiting_for);
            bar.suspend(|| report_offline(&absent));
        }
        Ok(())
    };
    client.until_ended(id, show).await
}

/// Printed even without a progress bar, since nothing else explains the delay.
fn report_offline(members: &[String]) {
    if !members.is_empty() {
        let names = members.iter().map(|name| printable(name)).collect::<Vec<_>>().join(" and ");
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
    let send = async |_: &local::Input, file: api::client::Upload<'_>| client.upload(file).await;
    let refused = upload::all(send, &inputs, names, &arguments.reading, arguments.keep, |added| {
        let texts: Vec<DocumentId> = added.into_documents().iter().map(|text| text.document.id).collect();
        documents.extend(&texts);
        if !arguments.keep {
            cleanup.documents.lock().push(texts);
        }
        Ok(())
    })
    .await?
    .refused_only()?;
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

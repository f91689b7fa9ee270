//! Uploads files to the cluster, several at a time, with a progress bar.

use super::failure::Failure;
use super::progress;
use super::reading::{Reading, remark_on};
use api::client::{Pieces, Upload, read_piece};
use api::{AddedDocument, AddedFile, RefusedFile, code};
use futures_util::StreamExt as _;
use indicatif::ProgressBar;
use local::Input;
use std::cell::{Cell, OnceCell};
use std::collections::BTreeSet;
use std::io::Read;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use tokio::sync::mpsc;

/// Pieces that are read ahead.
const PIECES_WAITING: usize = 8;

/// Concurrent uploads. Small ones mostly wait for disks.
const UPLOADS_AT_ONCE: usize = 8;

/// How many files are sent together. A table that is kept is compared with those that are stored already, so it goes alone.
pub fn at_once(reading: &Reading, keep: bool) -> usize {
    if keep && reading.has_rows() { 1 } else { UPLOADS_AT_ONCE }
}

/// Sends a file to the relay.
pub trait Sending: AsyncFn(&Input, Upload<'_>) -> Result<AddedFile, api::Error> {}

impl<F: AsyncFn(&Input, Upload<'_>) -> Result<AddedFile, api::Error>> Sending for F {}

/// The inputs that were not stored, although nothing has failed.
#[derive(Default)]
pub struct Unsent {
    /// The files that the relay cannot read.
    pub refused: Vec<RefusedFile>,
    /// The positions of the inputs that may be versions of stored texts, each with the relay's refusal.
    pub in_doubt: Vec<(usize, api::Error)>,
}

impl Unsent {
    /// For commands that do not ask about versions.
    pub fn refused_only(self) -> Result<Vec<RefusedFile>, Failure> {
        self.in_doubt.into_iter().next().map_or(Ok(self.refused), |(_, doubt)| Err(doubt.into()))
    }
}

/// What became of one file.
pub enum Sent {
    Added(Box<AddedFile>),
    Unreadable(RefusedFile),
    InDoubt(api::Error),
}

/// Uploads the inputs under `names`, permanently or for a day, and calls `stored` in input order. After a failure, no more uploads are
/// started.
pub async fn all(
    send: impl Sending,
    inputs: &[Input],
    names: Vec<String>,
    reading: &Reading,
    keep: bool,
    mut stored: impl FnMut(AddedFile) -> Result<(), Failure>,
) -> Result<Unsent, Failure> {
    reading.check()?;
    inputs.iter().try_for_each(Input::check)?;
    let bar = progress::bytes("sending", inputs.iter().map(Input::size).sum());
    let failure = OnceCell::new();
    let texts = inputs.iter().zip(names).take_while(|_| failure.get().is_none());
    let uploads = texts.map(|(input, name)| one(&send, input, name, reading, keep, &bar));

    let mut uploads =
        std::pin::pin!(futures_util::stream::iter(uploads).buffered(at_once(reading, keep)).enumerate());

    let mut unsent = Unsent::default();
    let mut remarks = Vec::new();
    while let Some((at, added)) = uploads.next().await {
        let taken = match added {
            Ok(Sent::Added(added)) => {
                unsent.refused.extend(added.refused.iter().cloned());
                remarks.extend(Remarks::on(&added));
                stored(*added)
            }
            Ok(Sent::Unreadable(file)) => {
                unsent.refused.push(file);
                Ok(())
            }
            Ok(Sent::InDoubt(doubt)) => {
                unsent.in_doubt.push((at, doubt));
                Ok(())
            }
            Err(error) => Err(error),
        };
        if let Err(error) = taken {
            failure.get_or_init(|| error);
        }
    }

    bar.finish_and_clear();
    remarks.iter().for_each(Remarks::print);
    failure.get().cloned().map_or(Ok(unsent), Err)
}

/// What was guessed or left out in one text or table.
pub struct Remarks {
    name: String,
    guessed_encoding: Option<String>,
    notes: Vec<String>,
}

impl Remarks {
    /// The rows of a table share its encoding, and the first has its notes, so they are reported once under the table's name.
    pub fn on(file: &AddedFile) -> Vec<Remarks> {
        let texts =
            if file.documents.is_empty() { std::slice::from_ref(&file.first) } else { &file.documents };
        let mut tables = BTreeSet::new();
        let mut all = Vec::new();
        for AddedDocument { document, notes, .. } in texts {
            let is_first = document.table.as_ref().is_none_or(|table| tables.insert(table));
            let guessed_encoding =
                document.encoding.as_ref().filter(|_| document.encoding_guessed && is_first).cloned();
            if guessed_encoding.is_some() || !notes.is_empty() {
                let name = document.table.as_ref().unwrap_or(&document.name).clone();
                all.push(Remarks { name, guessed_encoding, notes: notes.clone() });
            }
        }
        all
    }

    pub fn print(&self) {
        remark_on(&self.name, self.guessed_encoding.as_deref(), &self.notes);
    }
}

pub async fn one(
    send: &impl Sending,
    input: &Input,
    name: String,
    reading: &Reading,
    keep: bool,
    bar: &ProgressBar,
) -> Result<Sent, Failure> {
    let parameters = reading.parameters().into_iter().map(|(name, value)| (name, value.to_owned()));
    let parameters = [("name", name), ("keep", keep.to_string())].into_iter().chain(parameters).collect();
    let read_failure = ReadFailure::default();
    let read_bytes = Arc::new(AtomicU64::new(0));
    let open = || {
        bar.dec(read_bytes.swap(0, Ordering::Relaxed));
        let source = input.open().map_err(|error| read_failure.keep(error.into()))?;
        let bar = bar.clone();
        let read_bytes = read_bytes.clone();
        let pieces = read(source, input.name().to_owned(), read_failure.clone()).inspect(move |piece| {
            let bytes = piece.as_ref().map_or(0, |piece| piece.len() as u64);
            bar.inc(bytes);
            if read_bytes.fetch_add(bytes, Ordering::Relaxed) == 0 {
                // The relay is back: clear the "waiting" message.
                bar.set_message("");
            }
        });
        Ok(pieces.boxed())
    };
    let waiting = show_waiting(bar);
    let is_rereadable = input.size().is_some();
    let file = Upload { name: input.name(), parameters, is_rereadable, open: &open, waiting: &waiting };
    match send(input, file).await {
        Ok(added) => Ok(Sent::Added(Box::new(added))),
        Err(doubt) if doubt.is(code::MAY_BE_VERSION) => Ok(Sent::InDoubt(doubt)),
        Err(api::Error { code, message, hint, .. }) if code == code::UNREADABLE_FILE => {
            Ok(Sent::Unreadable(RefusedFile { name: input.name().to_owned(), message, hint }))
        }
        Err(error) => Err(read_failure.0.get().cloned().unwrap_or_else(|| error.into())),
    }
}

/// Says on the bar what a request waits for, or once in the log if there is no terminal.
pub fn show_waiting(bar: &ProgressBar) -> impl Fn(Option<&str>) {
    let was_waiting = Cell::new(false);
    move |message| {
        bar.set_message(message.unwrap_or_default().to_owned());
        let was_waiting = was_waiting.replace(message.is_some());
        if let Some(message) = message.filter(|_| !was_waiting && bar.is_hidden()) {
            tracing::warn!("{message}");
        }
    }
}

/// Why a file could not be read. It decides the exit code, which the client's error has no place for.
#[derive(Clone, Default)]
struct ReadFailure(Arc<OnceLock<Failure>>);

impl ReadFailure {
    fn keep(&self, failure: Failure) -> api::Error {
        api::Error::invalid(self.0.get_or_init(|| failure).to_string(), "")
    }
}

/// Reads on a separate thread. The bounded channel provides back-pressure.
fn read(mut source: Box<dyn Read + Send>, name: String, failure: ReadFailure) -> Pieces {
    let (sender, mut pieces) = mpsc::channel(PIECES_WAITING);
    std::thread::spawn(move || {
        while let Some(piece) = read_piece(&mut source).transpose() {
            let piece = piece.map_err(|error| failure.keep(Failure::input(&name, &error)));
            if sender.blocking_send(piece).is_err() {
                return;
            }
        }
    });
    futures_util::stream::poll_fn(move |context| pieces.poll_recv(context)).boxed()
}

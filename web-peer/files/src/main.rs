//! The file worker. It extracts text from documents, archives and encodings other than UTF-8, and exports tables. The page
//! loads it on demand, which keeps these parsers out of the initial download.

mod choice;
mod groups;
mod pacing;

use bridge::files::{Choice, FromFiles, OwnedSheet, RefusedFile, TextOfFile, TextsOfJob, ToFiles};
use bridge::{Attachment, from_value, on_demand, post, post_with};
use js_sys::{Array, Uint8Array};
use node::state_machine::{Job, JobState};
use std::io::{self, Read};
use tables::{Format, Sheet};
use texts::{Container, Extraction, Kind, Metadata, Refusal, Remark, RowGroup, TextSink};
use uploads::{Extracted, Part, Parts};
use wasm_bindgen::prelude::*;
use web_sys::{Blob, DedicatedWorkerGlobalScope, FileReaderSync, MessageEvent};
use words::{CountReport, ReportDocument};

/// A text is handed to the browser in parts: this worker's memory never shrinks.
const PART_BYTES: usize = 4 << 20;

/// A text of this size stays out of blobs. Each costs round trips to another process, and a table can have 100,000 rows.
const SHORT_TEXT_BYTES: usize = 4 << 10;

/// The size of one read.
const SLICE_BYTES: f64 = (1 << 20) as f64;

const FOREIGN_WORDS: usize = 6;

/// Installs the message handler, which is leaked because it lives as long as the worker.
fn main() {
    let scope: DedicatedWorkerGlobalScope = js_sys::global().unchecked_into();
    let target = scope.clone();
    bridge::failure::report_panics(move |_| {
        let _torn_down = post(&target, &FromFiles::Crashed);
    });
    let target = scope.clone();
    let on_message = Closure::<dyn FnMut(MessageEvent)>::new(move |event: MessageEvent| {
        let _torn_down = match from_value(&event.data()) {
            Ok((ToFiles::Read { name, encoding, choice }, Attachment::Blob(blob))) => {
                read(&target, &name, encoding.as_deref(), choice.as_deref(), blob)
            }
            Ok((ToFiles::ReadGroups { name, encoding, choice }, Attachment::Blob(blob))) => {
                let chosen = choice::parse(choice.as_deref());
                let extraction = choice::extraction(&chosen, encoding.as_deref());
                let sink = PageSink::new(&name, &extraction, &chosen);
                let read = groups::read(&target, extraction, &name, blob, sink);
                post(&target, &read.map_or(FromFiles::Crashed, |()| FromFiles::Done))
            }
            Ok((ToFiles::Write { form, job, texts }, Attachment::Blob(table))) => {
                post_table(&target, write(form, &job, texts, table))
            }
            Ok((ToFiles::WriteSheet(sheet, about), _)) => post_table(&target, write_sheet(sheet, &about)),
            _ => post(&target, &FromFiles::Crashed),
        };
    });
    scope.set_onmessage(Some(on_message.as_ref().unchecked_ref()));
    on_message.forget();
    on_demand::announce(&scope);
}

fn read(
    target: &JsValue,
    name: &str,
    encoding: Option<&str>,
    choice: Option<&str>,
    blob: Blob,
) -> Result<(), JsValue> {
    let chosen = choice::parse(choice);
    // Without a column, only a room's download has groups.
    let extraction = choice::extraction(&chosen, encoding).with_groups(!chosen.by_row);
    let mut sink = PageSink::new(name, &extraction, &chosen);

    // Extracting the text of a long table would only show that it is one.
    let is_long_table = choice.is_none() && choice::is_long_table(name, blob.size());
    let mut preview = if is_long_table { preview_of(&extraction, name, &blob, Some(target)) } else { None };
    if preview.is_none() {
        if let Err(why) = extraction.read(name, BlobFile::new(blob.clone()), &mut sink) {
            let _never_fails = sink.refused(name, why);
        }
        if choice.is_none() && sink.is_table == Some(true) {
            preview = preview_of(&extraction, name, &blob, None);
        }
    }

    if let Some(json) = preview {
        sink.messages = vec![(FromFiles::Preview(json), Attachment::None)];
    }
    for (message, text) in sink.messages {
        post_with(target, &message, text)?;
    }
    post(target, &FromFiles::Done)
}

/// As JSON, if there is anything to choose.
fn preview_of(extraction: &Extraction, name: &str, blob: &Blob, watcher: Option<&JsValue>) -> Option<String> {
    let file = || BlobFile { watcher: watcher.cloned(), ..BlobFile::new(blob.clone()) };
    let preview = |rows| extraction.preview(name, file(), rows);
    let preview =
        preview(choice::rows_to_preview(blob.size())).or_else(|_| preview(texts::Preview::ROWS)).ok()?;

    let has_columns = |table: &texts::Table| table.text_column.is_some() || table.columns.len() > 1;
    let has_choice =
        preview.texts.iter().any(|text| !text.annotations.is_empty() || text.tables.iter().any(has_columns));
    serde_json::to_string(&preview).ok().filter(|_| has_choice)
}

fn post_table(target: &JsValue, file: io::Result<Blob>) -> Result<(), JsValue> {
    match file {
        Ok(file) => post_with(target, &FromFiles::Table, Attachment::Blob(file)),
        Err(_) => post(target, &FromFiles::Crashed),
    }
}

fn write_sheet(mut sheet: OwnedSheet, about: &[[String; 2]]) -> io::Result<Blob> {
    // The page ends this worker after one file.
    let (name, mut file) = (sheet.name.clone().leak(), Vec::new());
    Sheet { name, ..sheet.take() }.write_described_workbook(std::iter::empty(), about, &mut file)?;
    blob_of(&Array::of1(&Uint8Array::from(file.as_slice())))
}

fn write(form: Format, job: &Job, texts: TextsOfJob, table: Blob) -> io::Result<Blob> {
    let JobState::Done(result) = &job.state else { return Err(io::ErrorKind::InvalidInput.into()) };
    let ids: Vec<String> = job.documents.iter().map(ToString::to_string).collect();
    let per_document = (ids.iter().zip(texts.names).zip(&result.documents))
        .map(|((id, name), totals)| ReportDocument::new(id.clone(), Some(name), *totals))
        .collect();
    let report = CountReport {
        job: Some(job.id),
        verify: job.options.verified(),
        total_by_space: texts.words_by_space,
        seconds: result.micros as f64 / 1e6,
        per_document,
        ..CountReport::new(job.options.mode, ids, &result.summary, None).of_ngrams(job.kind.sequence())
    };
    let report = report.with_characters(texts.characters.into_iter());
    let mut rows = Vec::new();
    BlobFile::new(table).read_to_end(&mut rows)?;
    let rows = tables::rows_of_csv(&rows).ok_or(io::ErrorKind::InvalidData)?;
    let mut file = Vec::new();
    tables::write(form, &report, rows.into_iter(), &mut file)?;
    blob_of(&Array::of1(&Uint8Array::from(file.as_slice())))
}

/// Collects the extracted texts for the page. The browser holds their content.
struct PageSink<'a> {
    text: Option<PendingText>,
    parts: Parts,
    choice: &'a Choice,
    messages: Vec<(FromFiles, Attachment)>,
    /// Whether all texts so far are tables.
    is_table: Option<bool>,
}

struct PendingText {
    part: Part,
    kind: Kind,
    blobs: Array,
    waiting: Vec<u8>,
    foreign: Vec<String>,
    remarks: Vec<Remark>,
    /// In a word processor's document: the number of cells, and of lines.
    cells_and_lines: [usize; 2],
}

impl<'a> PageSink<'a> {
    fn new(file: &str, extraction: &Extraction, choice: &'a Choice) -> PageSink<'a> {
        let parts = Parts::of(file, extraction);
        PageSink { text: None, parts, choice, messages: Vec::new(), is_table: None }
    }
}

impl TextSink for PageSink<'_> {
    fn begin(&mut self, name: &str, kind: Kind, container: Container) -> io::Result<()> {
        self.text = Some(PendingText {
            part: self.parts.begin(name.to_owned(), container),
            kind,
            blobs: Array::new(),
            waiting: Vec::new(),
            foreign: Vec::new(),
            remarks: Vec::new(),
            cells_and_lines: [0; 2],
        });
        Ok(())
    }

    fn text(&mut self, piece: &[u8]) -> io::Result<()> {
        let Some(text) = &mut self.text else { return Ok(()) };
        if text.foreign.len() < FOREIGN_WORDS && !piece.is_ascii() {
            text.note_foreign(&String::from_utf8_lossy(piece));
        }
        if matches!(text.kind, Kind::Word | Kind::OpenDocument | Kind::RichText) {
            for (count, end) in text.cells_and_lines.iter_mut().zip([base::RECORD_BOUNDARY, b'\n']) {
                *count += piece.split(|byte| *byte == end).count() - 1;
            }
        }
        text.waiting.extend_from_slice(piece);
        if text.waiting.len() >= PART_BYTES { text.hand_over() } else { Ok(()) }
    }

    fn rows(&mut self, _: RowGroup) -> io::Result<()> {
        self.is_table = Some(false);
        if self.text.take().is_some() {
            self.messages.push((FromFiles::HasTables, Attachment::None));
        }
        Ok(())
    }

    fn remark(&mut self, remark: Remark) -> io::Result<()> {
        if let Some(text) = &mut self.text {
            text.remarks.push(remark);
        }
        Ok(())
    }

    fn end(&mut self, mut about: Metadata) -> io::Result<()> {
        let Some(mut text) = self.text.take() else { return Ok(()) };
        let content = text.content()?;
        // Interviews are often typed into a table.
        let [cells, lines] = text.cells_and_lines;
        let is_play = text.remarks.contains(&Remark::StageDirections);
        let is_table = cells * 3 > lines * 2 || is_play || about.notes.iter().any(choice::asks_for_column);
        self.is_table = Some(self.is_table != Some(false) && is_table);

        // The user has been asked about these.
        about.notes.retain(|note| !matches!(note, Remark::Annotations | Remark::SeveralSheets { .. }));
        about.fields = choice::fields(self.choice, about.fields);
        let extracted = TextOfFile {
            part: text.part,
            is_encoding_doubtful: about.encoding.is_some_and(|found| found.is_doubtful()),
            read: Extracted::new(text.kind, about, &text.remarks),
            foreign: text.foreign,
        };
        self.messages.push((FromFiles::Text(extracted), content));
        Ok(())
    }

    fn refused(&mut self, name: &str, why: Refusal) -> io::Result<()> {
        let refused = RefusedFile {
            name: name.to_owned(),
            message: why.to_string(),
            hint: why.hint().to_owned(),
            wants_encoding: matches!(why, Refusal::FullOfNuls),
        };
        self.messages.push((FromFiles::Refused(refused), Attachment::None));
        Ok(())
    }
}

impl PendingText {
    fn content(&mut self) -> io::Result<Attachment> {
        if self.blobs.length() == 0 && self.waiting.len() <= SHORT_TEXT_BYTES {
            return Ok(Attachment::Bytes(self.waiting.as_slice().into()));
        }
        self.hand_over()?;
        blob_of(&self.blobs).map(Attachment::Blob)
    }

    fn hand_over(&mut self) -> io::Result<()> {
        let part = Array::of1(&Uint8Array::from(self.waiting.as_slice()));
        self.blobs.push(&blob_of(&part)?.into());
        self.waiting.clear();
        Ok(())
    }

    fn note_foreign(&mut self, piece: &str) {
        // The encoding may affect only dashes and quotation marks.
        let has_letters = piece.contains(|letter: char| letter.is_alphabetic() && !letter.is_ascii());
        for word in piece
            .split(|letter: char| !letter.is_alphabetic() && (has_letters || letter.is_ascii()))
            .filter(|word| !word.is_ascii())
        {
            if self.foreign.len() < FOREIGN_WORDS && !self.foreign.iter().any(|known| known == word) {
                self.foreign.push(word.chars().take(40).collect());
            }
        }
    }
}

fn blob_of(parts: &Array) -> io::Result<Blob> {
    Blob::new_with_blob_sequence(parts).map_err(failure)
}

fn failure(thrown: JsValue) -> io::Error {
    io::Error::other(bridge::failure::text_of(&thrown))
}

/// Reads a blob lazily, slice by slice.
struct BlobFile {
    blob: Blob,
    reader: Result<FileReaderSync, JsValue>,
    at: f64,
    slice: Vec<u8>,
    /// Bytes consumed from the current slice.
    taken: usize,
    /// Gets a [`FromFiles::Progress`] for each slice.
    watcher: Option<JsValue>,
}

impl BlobFile {
    fn new(blob: Blob) -> BlobFile {
        BlobFile { blob, reader: FileReaderSync::new(), at: 0.0, slice: Vec::new(), taken: 0, watcher: None }
    }

    fn next_slice(&mut self) -> Result<(), JsValue> {
        if let Some(watcher) = &self.watcher {
            post(watcher, &FromFiles::Progress(self.at as u64))?;
        }

        let end = (self.at + SLICE_BYTES).min(self.blob.size());
        let slice = self.blob.slice_with_f64_and_f64(self.at, end)?;
        let bytes = Uint8Array::new(&self.reader.as_ref()?.read_as_array_buffer(&slice)?.into());
        self.slice = bytes.to_vec();
        bridge::release(&bytes);
        (self.at, self.taken) = (end, 0);
        Ok(())
    }
}

impl Read for BlobFile {
    fn read(&mut self, room: &mut [u8]) -> io::Result<usize> {
        if self.taken == self.slice.len() && self.at < self.blob.size() {
            self.next_slice().map_err(failure)?;
        }
        let bytes = (&self.slice[self.taken..]).read(room)?;
        self.taken += bytes;
        Ok(bytes)
    }
}

//! Extracts texts from the user's files. Plain UTF-8 is used directly; other files go to a worker loaded on demand.

use super::{relays, saving};
use base::ids::DocumentId;
use bridge::failure::{message_of, text_of};
use bridge::files::{FromFiles, RefusedFile, TextOfFile, ToFiles};
use bridge::{Attachment, BUILDING, READY, UploadProgress, from_value, on_demand, post_with};
use futures_channel::mpsc::{UnboundedReceiver, unbounded};
use futures_util::StreamExt as _;
use node::state_machine::Origin;
use serde::Serialize;
use serde::de::DeserializeOwned;
use texts::{HEAD_BYTES, Kind, Metadata};
use uploads::{Extracted, Part, origin_of};
use wasm_bindgen::prelude::*;
use web_sys::{Blob, MessageEvent, Worker};

/// The script that loads the worker for files.
const FILES_SCRIPT: &str = "files_loader.js";
const NOT_DOWNLOADED: &str = "the download failed";

const SLICE_BYTES: usize = 1 << 20;

pub const SMALL_FILE_BYTES: f64 = 100e3;

const UTF_8_MARK: &[u8] = b"\xEF\xBB\xBF";

#[derive(Clone, Debug, PartialEq)]
pub struct InputFile {
    pub name: String,
    /// The contents, or why the file cannot be opened.
    pub blob: Result<Blob, String>,
    /// The encoding, if the user specified one.
    pub encoding: Option<String>,
    /// How to read it if it is a table, as JSON. Without this, the user is asked.
    pub choice: Option<String>,
    /// The name of a pasted text. Unlike `name`, its ending does not choose a format.
    pub title: Option<String>,
    /// Set if some of its texts are stored already.
    pub replaces: Option<Replaces>,
}

/// The stored texts whose place a file takes.
#[derive(Clone, Debug, PartialEq)]
pub enum Replaces {
    /// The text from which the page has made the file. It stays as an earlier version.
    Text(DocumentId),
    /// Those that were read in another encoding, which are then deleted. No other text of the file is stored again.
    Misread(Misread),
}

/// The texts of a file whose encoding is doubtful.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Misread {
    /// Those that are stored, each with its name and the number of its earlier namesakes in the file.
    pub stored: Vec<(String, usize, DocumentId)>,
    /// Set if some could not be read, so that their names are unknown. It lists the texts that have been stored from the file.
    pub all_but: Option<Vec<(String, usize)>>,
}

impl InputFile {
    /// A text that the page has in memory.
    pub fn of(name: &str, text: &[u8]) -> InputFile {
        let blob = saving::blob_of(text).ok_or_else(|| "the browser has no memory for it".to_owned());
        InputFile { name: name.to_owned(), blob, encoding: None, choice: None, title: None, replaces: None }
    }

    /// The stored text that one of its texts replaces. That has this name, and this many earlier `namesakes`.
    pub fn predecessor(&self, name: &str, namesakes: usize) -> Option<DocumentId> {
        match self.replaces.as_ref()? {
            Replaces::Text(text) => Some(*text),
            Replaces::Misread(Misread { stored, .. }) => stored
                .iter()
                .find(|(own, earlier, _)| own == name && *earlier == namesakes)
                .map(|(.., id)| *id),
        }
    }

    /// Whether such a text is to be stored.
    pub fn wants(&self, name: &str, namesakes: usize) -> bool {
        let Some(Replaces::Misread(Misread { all_but, .. })) = &self.replaces else { return true };

        let is_this = |(own, earlier): &(String, usize)| own == name && *earlier == namesakes;
        let is_new = all_but.as_ref().is_some_and(|known| !known.iter().any(is_this));
        is_new || self.predecessor(name, namesakes).is_some()
    }
}

pub type ReadText = (TextOfFile, Attachment);

pub enum Found {
    Text(ReadText),
    Refused(RefusedFile),
    /// Its preview, as JSON.
    Table(String),
    /// The file has tables whose rows are texts. An import reads those.
    Rows,
}

/// Reads files sequentially. Dropping it terminates the worker.
#[derive(Default)]
pub struct Reading {
    files: Option<Files>,
    /// Called while a long table is read for its preview.
    pub on_progress: Option<Box<dyn Fn(UploadProgress)>>,
}

impl Reading {
    /// All texts of a file: one, or those of an archive. `plain` is the result of [`as_plain_text`].
    pub async fn read(&mut self, file: &InputFile, plain: Plain, on_wait: OnWait<'_>) -> Vec<Found> {
        let blob = match plain {
            Plain::Text(text) => return vec![Found::Text(*text)],
            Plain::Other(blob) => blob,
            // Chromium lists such a file with an empty name.
            Plain::Unreadable(_) if file.name.ends_with('/') => {
                let message = "the browser cannot open a file in it whose name is not UTF-8".to_owned();
                let hint = "rename that file, or add the folder as a zip archive";
                return vec![refused(&file.name, message, hint)];
            }
            Plain::Unreadable(why) => {
                let hint = "it may have been changed or deleted: choose it again";
                return vec![refused(&file.name, format!("it cannot be read: {why}"), hint)];
            }
        };
        let mut files = match self.files.take() {
            Some(files) => files,
            None => match Files::start(on_wait).await {
                Ok(files) => files,
                Err(why) => return vec![not_loaded(&file.name, &why)],
            },
        };
        match read(&mut files, file, &blob, self.on_progress.as_deref()).await {
            Some(texts) => {
                self.files = Some(files);
                texts
            }
            // The next file gets another worker.
            None => {
                let message = "its contents cannot be parsed".to_owned();
                let hint = "open it in the program that made it and save it again";
                vec![refused(&file.name, message, hint)]
            }
        }
    }
}

/// Whether a file can be stored without the worker.
pub enum Plain {
    Text(Box<ReadText>),
    Other(Blob),
    Unreadable(String),
}

/// This mostly waits for the browser, so it can run for many files at once.
pub async fn as_plain_text(file: &InputFile) -> Plain {
    let blob = match &file.blob {
        Ok(blob) => blob,
        Err(why) => return Plain::Unreadable(why.clone()),
    };
    match read_utf8(file, blob).await {
        Ok(Some(text)) => Plain::Text(Box::new(text)),
        Ok(None) => Plain::Other(blob.clone()),
        Err(thrown) => Plain::Unreadable(text_of(&thrown)),
    }
}

/// The text of a file whose bytes are UTF-8 already.
async fn read_utf8(file: &InputFile, blob: &Blob) -> Result<Option<ReadText>, JsValue> {
    let InputFile { name, encoding, .. } = file;
    // Each read of a blob is a round trip to another process, so a small file is read only once.
    let mut content = Attachment::Blob(blob.clone());
    if blob.size() <= SMALL_FILE_BYTES {
        content = Attachment::Bytes(content.read(0, SLICE_BYTES).await?.as_slice().into());
    }
    let head = content.read(0, HEAD_BYTES).await?;
    let mark = if head.starts_with(UTF_8_MARK) { UTF_8_MARK.len() } else { 0 };
    if encoding.is_some() || !texts::is_plain(name, &head[mark..]) {
        return Ok(None);
    }

    // The file worker guesses other encodings, and reports the bytes that it cannot decode.
    let mut at = mark as u64;
    let mut encoding = None;
    while at < content.size() {
        let piece = content.read(at, SLICE_BYTES).await?;
        let valid_bytes = match str::from_utf8(&piece) {
            Ok(text) => text.len(),
            // A slice may end within a character, with which the next one then begins.
            Err(error) if error.error_len().is_none() => error.valid_up_to(),
            Err(_) => 0,
        };
        let may_be_iso_2022_jp = encoding.is_none() && piece.is_ascii() && !texts::is_neutral(&piece);
        if valid_bytes == 0 || may_be_iso_2022_jp {
            return Ok(None);
        }
        if encoding.is_none() && !piece.is_ascii() {
            encoding = Some("UTF-8".to_owned());
        }
        at += valid_bytes as u64;
    }

    let origin = Origin { encoding, ..origin_of(Kind::Plain, &Metadata::default()) };
    let text = TextOfFile {
        part: Part::whole(name.clone()),
        read: Extracted::bare(origin),
        is_encoding_doubtful: false,
        foreign: Vec::new(),
    };
    let without_mark = match content {
        Attachment::Bytes(bytes) => Attachment::Bytes(bytes.subarray(mark as u32, bytes.length())),
        _ => Attachment::Blob(blob.slice_with_f64(mark as f64)?),
    };
    Ok(Some((text, without_mark)))
}

fn refused(name: &str, message: String, hint: &str) -> Found {
    Found::Refused(RefusedFile {
        name: name.to_owned(),
        message,
        hint: hint.to_owned(),
        wants_encoding: false,
    })
}

fn not_loaded(name: &str, why: &str) -> Found {
    let message = format!("the reader for this file type could not be loaded ({why})");
    // Browsers load workers only from the page's own origin.
    match relays::moved_to() {
        Some(relay) => refused(name, message, &format!("open {relay}, and add the file there")),
        None => refused(name, message, "check that the relay is reachable, and add the file again"),
    }
}

/// Called with `true` when the wait for the worker's build begins, and with `false` when it ends.
pub type OnWait<'a> = &'a dyn Fn(bool);

/// The worker for files, or another one that answers its messages in order.
pub struct Files {
    worker: Worker,
    told: UnboundedReceiver<Result<JsValue, String>>,
    _listeners: [Closure<dyn FnMut(JsValue)>; 2],
}

impl Drop for Files {
    fn drop(&mut self) {
        self.worker.terminate();
    }
}

impl Files {
    /// Waits if `cargo xtask run` is still compiling the worker. The error says why it could not be loaded.
    pub async fn start(on_wait: OnWait<'_>) -> Result<Files, String> {
        Files::start_script(FILES_SCRIPT, on_wait).await
    }

    pub async fn start_script(script: &str, on_wait: OnWait<'_>) -> Result<Files, String> {
        let worker = on_demand::start(&crate::site::url_of(script)).map_err(|thrown| text_of(&thrown))?;
        let (sender, told) = unbounded();
        let broken = sender.clone();
        // The receiver may have been dropped.
        let on_message = Closure::new(move |event: JsValue| {
            let _gone = sender.unbounded_send(Ok(event.unchecked_into::<MessageEvent>().data()));
        });
        let on_error = Closure::new(move |event: JsValue| {
            // Only an exception has a message.
            let why =
                message_of(&event).map_or(NOT_DOWNLOADED.to_owned(), |why| why.replacen("Uncaught ", "", 1));
            let _gone = broken.unbounded_send(Err(why));
        });
        worker.set_onmessage(Some(on_message.as_ref().unchecked_ref()));
        worker.set_onerror(Some(on_error.as_ref().unchecked_ref()));
        let mut files = Files { worker, told, _listeners: [on_message, on_error] };

        let mut first = files.told.next().await;
        if matches!(&first, Some(Ok(told)) if told == BUILDING) {
            on_wait(true);
            first = files.told.next().await;
            on_wait(false);
        }
        match first {
            Some(Ok(told)) if told.as_string().as_deref() == Some(READY) => Ok(files),
            Some(Err(why)) => Err(why),
            _ => Err("unexpected reply".to_owned()),
        }
    }

    /// Returns false if the worker is shutting down.
    pub fn ask(&self, message: &ToFiles, blob: &Blob) -> bool {
        self.send(message, Attachment::Blob(blob.clone()))
    }

    pub fn send(&self, message: &impl Serialize, attachment: Attachment) -> bool {
        post_with(&self.worker, message, attachment).is_ok()
    }

    /// Returns `None` if the worker has crashed.
    pub async fn hear(&mut self) -> Option<(FromFiles, Attachment)> {
        self.receive().await
    }

    pub async fn receive<T: DeserializeOwned>(&mut self) -> Option<(T, Attachment)> {
        from_value(&self.told.next().await?.ok()?).ok()
    }
}

/// `None`: the reader has failed.
async fn read(
    files: &mut Files,
    file: &InputFile,
    blob: &Blob,
    on_progress: Option<&dyn Fn(UploadProgress)>,
) -> Option<Vec<Found>> {
    let InputFile { name, encoding, choice, .. } = file.clone();
    if !files.ask(&ToFiles::Read { name, encoding, choice }, blob) {
        return None;
    }
    let mut texts = Vec::new();
    loop {
        match files.hear().await? {
            (FromFiles::Text(text), content) => texts.push(Found::Text((text, content))),
            (FromFiles::Refused(refused), _) => texts.push(Found::Refused(refused)),
            (FromFiles::Preview(json), _) => texts.push(Found::Table(json)),
            (FromFiles::HasTables, _) => texts.push(Found::Rows),
            (FromFiles::Progress(read), _) => {
                if let Some(on_progress) = on_progress {
                    on_progress(UploadProgress { bytes: blob.size() as u64, bytes_stored: read });
                }
            }
            (FromFiles::Done, _) => return Some(texts),
            _ => return None,
        }
    }
}

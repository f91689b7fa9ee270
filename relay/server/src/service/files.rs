//! Stores the texts of an uploaded file while it is being read.

use super::chosen::AllFields;
use super::names::some_of;
use super::{ServiceResult, unexpected_reply};
use crate::driver::NodeHandle;
use crate::intake::{self, Kind, Metadata, Options, ReadEvent, Refusal};
use crate::long_work;
use base::ids::DocumentId;
use base::limits;
use bytes::{Buf as _, Bytes};
use futures_util::stream::FuturesOrdered;
use futures_util::{Stream, StreamExt as _};
use node::api::RequestError;
use node::state_machine::{Document, FIELDS_MAX, Retention, TextFields, check_fields};
use std::collections::BTreeMap;
use std::io::{self, Read};
use std::pin::{Pin, pin};
use std::sync::OnceLock;
use tokio::sync::{Semaphore, mpsc};

/// The capacity of the channel to the reader thread.
pub(super) const PIECES_WAITING: usize = 4;

/// In a file with several texts, those up to this size are buffered and stored concurrently, to overlap disk waits.
const SMALL_BYTES: usize = 64 << 10;

/// The limit on small texts in flight, per file and across all files. It leaves slots for other uploads.
pub const SMALL_TEXTS_AT_ONCE: usize = limits::UPLOADS_MAX / 2;
static PLACES: Semaphore = Semaphore::const_new(SMALL_TEXTS_AT_ONCE);

/// The result of storing a file.
#[derive(Debug, Default)]
pub struct Taken {
    /// An archive or a table can yield several.
    pub texts: Vec<TakenText>,
    /// Files in an archive that cannot be read, by name.
    pub refused: Vec<(String, Refusal)>,
}

#[derive(Debug)]
pub struct TakenText {
    pub document: Document,
    pub notes: Vec<String>,
    /// The other columns, if the text is a table row.
    pub fields: Vec<(String, String)>,
}

impl TakenText {
    fn new(document: Document, kind: Kind, about: Metadata) -> TakenText {
        // Report the origin even if the cluster's level is too low to store it.
        let document = Document { origin: Some(intake::origin(kind, &about)), ..document };
        let notes = about.notes.iter().map(ToString::to_string).collect();
        TakenText { document, notes, fields: about.fields }
    }
}

impl Taken {
    /// Returns the fields that fit the limits. Dropped columns are noted on the first text.
    fn fit_fields(&mut self) -> AllFields {
        let (mut columns, mut unfit) = (Vec::new(), BTreeMap::new());
        for (name, value) in self.texts.iter().flat_map(|text| &text.fields) {
            if let Err(why) = check_fields(&TextFields::from([(name.clone(), value.clone())])) {
                unfit.entry(name.clone()).or_insert(why);
            }
            if !columns.contains(name) {
                columns.push(name.clone());
            }
        }
        columns.retain(|name| !unfit.contains_key(name));
        let too_many = columns.split_off(FIELDS_MAX.min(columns.len()));
        self.texts.iter_mut().for_each(|text| text.fields.retain(|(name, _)| columns.contains(name)));
        if let Some(first) = self.texts.first_mut() {
            let left_out = |(name, why): (String, String)| {
                format!("the column \"{name}\" was left out of the fields: {why}")
            };
            first.notes.extend(unfit.into_iter().map(left_out));
            if !too_many.is_empty() {
                let names = some_of(too_many.iter().map(String::as_str));
                first.notes.push(format!(
                    "a text has at most {FIELDS_MAX} fields; these columns were left out: {names}"
                ));
            }
        }
        let described = self.texts.iter().filter(|text| !text.fields.is_empty());
        described.map(|text| (text.document.id, text.fields.iter().cloned().collect())).collect()
    }
}

impl NodeHandle {
    /// Stores all texts of a file. If it cannot be read to the end, they are deleted again.
    ///
    /// `id` may assign a fixed id to each text by its index. The texts are then kept after an error, so that a retry can
    /// reuse them.
    pub async fn store_file<E: From<RequestError> + From<Refusal>>(
        &self,
        name: String,
        options: Options,
        retention: Retention,
        id: impl Fn(usize) -> Option<DocumentId> + Sync,
        file: impl Stream<Item = Result<Bytes, E>>,
    ) -> Result<Taken, E> {
        let _reader = self.take_reader()?;
        let (pieces, source) = mpsc::channel(PIECES_WAITING);
        let events = intake::read(name, Source::new(source), options);
        let (flight, taken) = (FuturesOrdered::new(), Taken::default());
        let mut storing = Storing { node: self, retention, id: &id, events, flight, taken };
        let mut stored = tokio::select! {
            stored = storing.store() => stored,
            Err(broken) = feed(file, pieces) => Err(broken),
        };
        // Wait for the texts in flight even after an error.
        while let Some(text) = storing.flight.next().await {
            storing.taken.texts.extend(text.ok());
        }
        let mut taken = storing.taken;
        if stored.is_ok() {
            stored = match (taken.texts.is_empty(), taken.refused.pop()) {
                (true, Some((_, why))) => Err(why.into()),
                (true, None) => Err(Refusal::damaged("archive", "there is no text in it").into()),
                (false, refused) => {
                    taken.refused.extend(refused);
                    long_work::run_async(async { self.set_fields(taken.fit_fields()).await })
                        .await
                        .map_err(E::from)
                }
            };
        }
        // The id of a deleted document cannot be reused.
        if stored.is_err() && id(0).is_none() {
            let stored: Vec<DocumentId> = taken.texts.iter().map(|text| text.document.id).collect();
            let deletions = stored.into_iter().map(|text| self.delete_document(text));
            // Best effort: any leftovers appear in the document list.
            let _: Vec<ServiceResult<()>> =
                futures_util::stream::iter(deletions).buffer_unordered(SMALL_TEXTS_AT_ONCE).collect().await;
        }
        stored.map(|()| taken)
    }
}

/// Feeds the file to the reader thread, which may stop early without an error.
pub(super) async fn feed<E>(
    file: impl Stream<Item = Result<Bytes, E>>,
    pieces: mpsc::Sender<Bytes>,
) -> Result<(), E> {
    let mut file = pin!(file);
    while let Some(piece) = file.next().await {
        if pieces.send(piece?).await.is_err() {
            break;
        }
    }
    Ok(())
}

type Sending<'a> = Pin<Box<dyn Future<Output = ServiceResult<TakenText>> + Send + 'a>>;

/// The state of storing one file's texts.
struct Storing<'a, I> {
    node: &'a NodeHandle,
    retention: Retention,
    id: &'a I,
    events: mpsc::Receiver<ReadEvent>,
    /// The small texts in flight.
    flight: FuturesOrdered<Sending<'a>>,
    taken: Taken,
}

impl<I: Fn(usize) -> Option<DocumentId>> Storing<'_, I> {
    async fn store<E: From<RequestError> + From<Refusal>>(&mut self) -> Result<(), E> {
        while let Some(next) = self.next().await? {
            match next {
                ReadEvent::Begin { name, kind } => self.take::<E>(document_name(name), kind).await?,
                ReadEvent::Refused { name, why } => self.taken.refused.push((name, why)),
                ReadEvent::Failed(why) => return Err(why.into()),
                ReadEvent::Text(_) | ReadEvent::End(_) => return Err(unexpected_reply().into()),
            }
        }
        Ok(self.drain().await?)
    }

    /// Returns the reader's next event, driving the texts in flight while it waits.
    async fn next(&mut self) -> ServiceResult<Option<ReadEvent>> {
        loop {
            let has_room = self.flight.len() < SMALL_TEXTS_AT_ONCE;
            tokio::select! {
                biased;
                Some(text) = self.flight.next() => self.taken.texts.push(text?),
                next = self.events.recv(), if has_room => return Ok(next),
            }
        }
    }

    async fn drain(&mut self) -> ServiceResult<()> {
        while let Some(text) = self.flight.next().await {
            self.taken.texts.push(text?);
        }
        Ok(())
    }

    async fn take<E: From<RequestError> + From<Refusal>>(
        &mut self,
        name: String,
        kind: Kind,
    ) -> Result<(), E> {
        let (mut begun, mut bytes) = (Vec::new(), 0);
        let number = self.taken.texts.len() + self.flight.len();
        // The first text may be the only one, so it is always streamed.
        while number > 0 && bytes <= SMALL_BYTES {
            match self.next().await? {
                Some(ReadEvent::Text(piece)) => {
                    bytes += piece.len();
                    begun.push(piece);
                }
                Some(ReadEvent::End(about)) => {
                    self.send((self.id)(number), name, begun, kind, about);
                    return Ok(());
                }
                Some(ReadEvent::Refused { name, why }) => {
                    self.taken.refused.push((name, why));
                    return Ok(());
                }
                Some(ReadEvent::Failed(why)) => return Err(why.into()),
                Some(ReadEvent::Begin { .. }) | None => return Err(unexpected_reply().into()),
            }
        }
        self.drain().await?;
        let (about, events) = (OnceLock::new(), &mut self.events);
        let rest = futures_util::stream::poll_fn(|context| {
            events.poll_recv(context).map(|next| match next {
                Some(ReadEvent::Text(piece)) => Some(Ok(piece)),
                Some(ReadEvent::End(of)) => {
                    let _only_one = about.set(of);
                    None
                }
                Some(ReadEvent::Refused { name, why }) => Some(Err(End::Refused(name, why))),
                Some(ReadEvent::Failed(why)) => Some(Err(End::Failed(why))),
                Some(ReadEvent::Begin { .. }) | None => Some(Err(End::Request(unexpected_reply()))),
            })
        });
        let text = futures_util::stream::iter(begun.into_iter().map(Ok)).chain(rest);
        let origin = || about.get().map(|about| intake::origin(kind, about));
        match self.node.store_text(name, self.retention, (self.id)(number), text, origin).await {
            Ok(document) => {
                let about = about.into_inner().unwrap_or_default();
                self.taken.texts.push(TakenText::new(document, kind, about));
            }
            Err(End::Refused(name, why)) => self.taken.refused.push((name, why)),
            Err(End::Failed(why)) => return Err(why.into()),
            Err(End::Request(error)) => return Err(error.into()),
        }
        Ok(())
    }

    fn send(&mut self, id: Option<DocumentId>, name: String, text: Vec<Bytes>, kind: Kind, about: Metadata) {
        let (node, retention) = (self.node, self.retention);
        self.flight.push_back(Box::pin(async move {
            let _place = PLACES.acquire().await;
            let text = futures_util::stream::iter(text.into_iter().map(ServiceResult::Ok));
            let origin = || Some(intake::origin(kind, &about));
            let document = node.store_text(name, retention, id, text, origin).await?;
            Ok(TakenText::new(document, kind, about))
        }));
    }
}

/// Why a text ended early.
enum End {
    Refused(String, Refusal),
    Failed(Refusal),
    Request(RequestError),
}

impl From<RequestError> for End {
    fn from(error: RequestError) -> End {
        End::Request(error)
    }
}

/// Shortens a long archive path to a valid name, keeping its end.
pub(super) fn document_name(path: String) -> String {
    let over = path.len().saturating_sub(limits::DOCUMENT_NAME_BYTES_MAX);
    path[path.ceil_char_boundary(over)..].to_owned()
}

/// Adapts the channel of pieces to a blocking reader.
pub(super) struct Source {
    pieces: mpsc::Receiver<Bytes>,
    piece: Bytes,
}

impl Source {
    pub fn new(pieces: mpsc::Receiver<Bytes>) -> Source {
        Source { pieces, piece: Bytes::new() }
    }
}

impl Read for Source {
    fn read(&mut self, room: &mut [u8]) -> io::Result<usize> {
        while self.piece.is_empty() {
            match self.pieces.blocking_recv() {
                Some(piece) => self.piece = piece,
                None => return Ok(0),
            }
        }
        let bytes = self.piece.len().min(room.len());
        self.piece.copy_to_slice(&mut room[..bytes]);
        Ok(bytes)
    }
}

//! Stores the texts of an uploaded file while it is being read.

use super::{ServiceResult, unexpected_reply};
use crate::driver::NodeHandle;
use crate::intake::{self, Event, Extracted, Extraction, Preview, Refusal, Task, Unreadable};
use crate::long_work;
use base::ids::DocumentId;
use base::limits;
use bytes::Bytes;
use futures_util::stream::FuturesOrdered;
use futures_util::{Stream, StreamExt as _, TryStreamExt as _};
use node::api::RequestError;
use node::program::Level;
use node::sources::{self, IMPORTING, Import, TableNames};
use node::state_machine::{Document, FIELDS_MAX, Retention, TextFields, check_fields};
use std::collections::{BTreeMap, BTreeSet};
use std::pin::{Pin, pin};
use std::sync::OnceLock;
use stored::chosen::AllFields;
use stored::names::some_of;
use tokio::sync::{Semaphore, mpsc};

/// The capacity of the channel to the reader.
pub(super) const PIECES_WAITING: usize = 4;

/// In a file with several texts, those up to this size are buffered and stored concurrently, to overlap disk waits.
const SMALL_BYTES: usize = 64 << 10;

/// For small texts in flight, across all files.
static PERMITS: Semaphore = Semaphore::const_new(limits::SMALL_TEXTS_MAX);

/// The result of storing a file.
#[derive(Debug, Default)]
pub struct StoredFile {
    /// An archive or a table can yield several.
    pub texts: Vec<StoredText>,
    /// Files in an archive that cannot be read, by name.
    pub refused: Vec<(String, Unreadable)>,
}

#[derive(Debug)]
pub struct StoredText {
    pub document: Document,
    pub notes: Vec<String>,
    /// The other columns, if the text is a table row.
    pub fields: Vec<(String, String)>,
}

impl StoredText {
    fn new(document: Document, Extracted { origin, notes, fields }: Extracted) -> StoredText {
        // Report the origin even if the cluster's level is too low to store it.
        StoredText { document: Document { origin: Some(origin), ..document }, notes, fields }
    }
}

impl StoredFile {
    /// Returns the fields that fit the limits. Dropped columns are noted on the first text.
    fn fit_fields(&mut self, mut tables: Option<TableNames>) -> AllFields {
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

        let mut all = AllFields::new();
        for text in &self.texts {
            let source =
                tables.as_mut().map(|tables| (sources::TABLE.to_owned(), tables.of(&text.document.name)));
            let fields: TextFields = text.fields.iter().cloned().chain(source).take(FIELDS_MAX).collect();
            if !fields.is_empty() {
                all.insert(text.document.id, fields);
            }
        }
        all
    }
}

impl NodeHandle {
    /// Stores all texts of a file. If it cannot be read to the end, they are deleted again.
    ///
    /// `id` may assign a fixed id to each text by its index. The texts are then kept after an error, so that a retry can
    /// reuse them.
    pub async fn store_file<E: From<RequestError> + From<Unreadable>>(
        &self,
        name: String,
        extraction: Extraction,
        retention: Retention,
        id: impl Fn(usize) -> Option<DocumentId> + Sync,
        file: impl Stream<Item = Result<Bytes, E>>,
    ) -> Result<StoredFile, E> {
        let _reader = self.take_reader()?;
        let column = extraction.options.column.as_ref();
        let mut tables =
            column.map(|column| TableNames::new(&name, extraction.sheet.as_deref(), &column.name));
        // Earlier releases would show the table as one of the user's fields.
        if tables.is_some() && self.cluster().await?.level < Level::LOCALITY {
            tables = None;
        }
        let has_rows = retention == Retention::Keep && column.is_some_and(|column| column.by_row);
        let import =
            tables.as_ref().filter(|_| has_rows).map(|tables| Import::new(tables.first().to_owned(), 0));

        let (pieces, source) = mpsc::channel(PIECES_WAITING);
        let events = intake::extract(name, source, Task { extraction, preview: None });
        let (flight, taken) = (FuturesOrdered::new(), StoredFile::default());
        let mut storing =
            Storing { node: self, retention, id: &id, import: import.clone(), events, flight, taken };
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
                (true, None) => {
                    Err(Unreadable::from(Refusal::damaged("archive", "there is no text in it")).into())
                }
                (false, refused) => {
                    taken.refused.extend(refused);
                    long_work::run_async(self.describe_file(&mut taken, tables, import))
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
            let _: Vec<ServiceResult<()>> = futures_util::stream::iter(deletions)
                .buffer_unordered(limits::SMALL_TEXTS_MAX)
                .collect()
                .await;
        }
        stored.map(|()| taken)
    }

    async fn describe_file(
        &self,
        file: &mut StoredFile,
        tables: Option<TableNames>,
        import: Option<Import>,
    ) -> ServiceResult<()> {
        let mut fields = file.fit_fields(tables);
        let Some(import) = import else { return self.set_fields(fields).await };

        // The marks go last. This import also completes an earlier one that was interrupted.
        let catalogue = self.catalogue().await?;
        let sources = catalogue.sources();
        let own: BTreeSet<DocumentId> = file.texts.iter().map(|text| text.document.id).collect();
        let member = |text: &Document| text.by.as_ref().map(|by| by.id);
        let importer = file.texts.first().and_then(|text| member(&text.document));
        let mut last = AllFields::new();
        let mut leftovers = BTreeSet::new();
        for (first, earlier) in sources.imports().iter().filter(|(_, it)| it.is_of(&import.table)) {
            let mut unmarked = fields.remove(&first.id).unwrap_or_default();
            unmarked.insert(IMPORTING.to_owned(), String::new());
            last.insert(first.id, unmarked);

            // The file may have changed since.
            if !own.contains(&first.id) && member(first) == importer {
                let rows =
                    catalogue.texts.iter().filter(|text| sources.is_certainly_imported(text, first, earlier));
                let rows = rows.filter(|text| !own.contains(&text.id) && member(text) == importer);
                leftovers.extend(rows.map(|text| text.id));
            }
        }
        self.set_fields(fields).await?;

        let (marked, others): (Vec<_>, Vec<_>) =
            leftovers.into_iter().partition(|id| last.remove(id).is_some());
        for rows in [others, marked] {
            let deletions = futures_util::stream::iter(rows).map(|row| self.delete_document(row));
            deletions.buffer_unordered(limits::SMALL_TEXTS_MAX).try_collect::<()>().await?;
        }
        self.set_fields(last).await
    }

    /// Describes a file, and stores nothing.
    pub async fn preview_file<E: From<RequestError> + From<Unreadable>>(
        &self,
        name: String,
        extraction: Extraction,
        rows: usize,
        file: impl Stream<Item = Result<Bytes, E>>,
    ) -> Result<Preview, E> {
        let _reader = self.take_reader()?;
        let (pieces, source) = mpsc::channel(PIECES_WAITING);
        let mut events = intake::extract(name, source, Task { extraction, preview: Some(rows) });
        tokio::select! {
            event = events.recv() => match event {
                Some(Event::Preview(preview)) => Ok(preview),
                Some(Event::Failed(why)) => Err(why.into()),
                _ => Err(unexpected_reply().into()),
            },
            Err(broken) = feed(file, pieces) => Err(broken),
        }
    }
}

/// Feeds the file to the reader, which may stop early without an error.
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

type Sending<'a> = Pin<Box<dyn Future<Output = ServiceResult<StoredText>> + Send + 'a>>;

/// The state of storing one file's texts.
struct Storing<'a, I> {
    node: &'a NodeHandle,
    retention: Retention,
    id: &'a I,
    /// Marks the first text as the start of a table.
    import: Option<Import>,
    events: mpsc::Receiver<Event>,
    /// The small texts in flight.
    flight: FuturesOrdered<Sending<'a>>,
    taken: StoredFile,
}

impl<I: Fn(usize) -> Option<DocumentId>> Storing<'_, I> {
    async fn store<E: From<RequestError> + From<Unreadable>>(&mut self) -> Result<(), E> {
        while let Some(next) = self.next().await? {
            match next {
                Event::Begin { name } => self.take::<E>(document_name(name)).await?,
                Event::Refused { name, why } => self.taken.refused.push((name, why)),
                Event::Failed(why) => return Err(why.into()),
                Event::Text(_) | Event::End(_) | Event::Preview(_) => return Err(unexpected_reply().into()),
            }
        }
        Ok(self.drain().await?)
    }

    /// Returns the reader's next event, driving the texts in flight while it waits.
    async fn next(&mut self) -> ServiceResult<Option<Event>> {
        loop {
            let has_room = self.flight.len() < limits::SMALL_TEXTS_MAX;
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

    async fn take<E: From<RequestError> + From<Unreadable>>(&mut self, name: String) -> Result<(), E> {
        let (mut begun, mut bytes) = (Vec::new(), 0);
        let number = self.taken.texts.len() + self.flight.len();
        // The first text may be the only one, so it is always streamed.
        while number > 0 && bytes <= SMALL_BYTES {
            match self.next().await? {
                Some(Event::Text(piece)) => {
                    bytes += piece.len();
                    begun.push(piece);
                }
                Some(Event::End(about)) => {
                    self.send((self.id)(number), name, begun, about);
                    return Ok(());
                }
                Some(Event::Refused { name, why }) => {
                    self.taken.refused.push((name, why));
                    return Ok(());
                }
                Some(Event::Failed(why)) => return Err(why.into()),
                Some(Event::Begin { .. } | Event::Preview(_)) | None => return Err(unexpected_reply().into()),
            }
        }
        self.drain().await?;
        let (about, events) = (OnceLock::new(), &mut self.events);
        let rest = futures_util::stream::poll_fn(|context| {
            events.poll_recv(context).map(|next| match next {
                Some(Event::Text(piece)) => Some(Ok(piece)),
                Some(Event::End(of)) => {
                    let _only_one = about.set(of);
                    None
                }
                Some(Event::Refused { name, why }) => Some(Err(End::Refused(name, why))),
                Some(Event::Failed(why)) => Some(Err(End::Failed(why))),
                Some(Event::Begin { .. } | Event::Preview(_)) | None => {
                    Some(Err(End::Request(unexpected_reply())))
                }
            })
        });
        let text = futures_util::stream::iter(begun.into_iter().map(Ok)).chain(rest);
        let origin = || about.get().map(|about: &Extracted| about.origin.clone());
        match self.node.store_text(name, self.retention, (self.id)(number), text, origin).await {
            Ok(document) => {
                let about = about.into_inner().ok_or_else(unexpected_reply)?;
                let id = document.id;
                self.taken.texts.push(StoredText::new(document, about));
                if let Some(import) = self.import.take() {
                    self.node
                        .set_fields([(id, [(IMPORTING.to_owned(), import.to_string())].into())].into())
                        .await?;
                }
            }
            Err(End::Refused(name, why)) => self.taken.refused.push((name, why)),
            Err(End::Failed(why)) => return Err(why.into()),
            Err(End::Request(error)) => return Err(error.into()),
        }
        Ok(())
    }

    fn send(&mut self, id: Option<DocumentId>, name: String, text: Vec<Bytes>, about: Extracted) {
        let (node, retention) = (self.node, self.retention);
        self.flight.push_back(Box::pin(async move {
            let _permit = PERMITS.acquire().await;
            let text = futures_util::stream::iter(text.into_iter().map(ServiceResult::Ok));
            let origin = || Some(about.origin.clone());
            let document = node.store_text(name, retention, id, text, origin).await?;
            Ok(StoredText::new(document, about))
        }));
    }
}

/// Why a text ended early.
enum End {
    Refused(String, Unreadable),
    Failed(Unreadable),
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

//! Stores the texts of an uploaded file while it is being read.

use super::imports::Groups;
use super::{NewFile, ServiceResult, unexpected_reply};
use crate::driver::NodeHandle;
use crate::intake::{self, Cause, Event, Extraction, Preview, Refusal, Rows, Task, Unreadable};
use crate::long_work;
use api::OtherVersions;
use base::ids::DocumentId;
use base::limits;
use bytes::Bytes;
use catalogue::identity::Doubt;
use catalogue::{Answer, BATCH_MAX, Edit, Query, Report};
use corpus::selection::some_of;
use futures_util::stream::FuturesOrdered;
use futures_util::{Stream, StreamExt as _};
use node::api::RequestError;
use node::state_machine::{Document, TextFields};
use std::pin::{Pin, pin};
use std::sync::OnceLock;
use std::task::Poll;
use stored::tables::Imported;
use tokio::sync::{Semaphore, mpsc};
use uploads::{Extracted, Part, Parts, Placed, Placing, Target, Unplaced};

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
    /// Each table comes with the number of the texts before it.
    pub tables: Vec<(usize, Imported)>,
    /// Files in an archive that cannot be read, by name.
    pub refused: Vec<(String, Unreadable)>,
    /// The texts that were not stored, because they may be versions of stored ones.
    pub doubts: Vec<Doubt>,
    /// `None` unless the file was to replace texts.
    pub versions: Option<OtherVersions>,
    /// The number of texts that have gone to the trash.
    pub trashed: usize,
    /// For each text or table inside the file, the names of the members that contain it.
    members: Vec<(DocumentId, Vec<String>)>,
}

#[derive(Debug)]
pub struct StoredText {
    pub document: Document,
    pub notes: Vec<String>,
    pub fields: TextFields,
    /// The room had this text already.
    pub is_unchanged: bool,
}

/// A text, with what its commit has done.
struct Taken {
    text: StoredText,
    report: Report,
    members: Vec<String>,
}

/// A text that was stored, or else its name and the reason.
type Outcome = Result<Taken, (String, Unplaced)>;

impl Taken {
    fn new(placed: Placed, part: &Part, read: Option<Extracted>) -> Taken {
        let is_unchanged = placed.is_unchanged();
        let Placed { document, fields, report } = placed;
        let mut text = StoredText { document: *document, notes: Vec::new(), fields, is_unchanged };

        let mut members = Vec::new();
        if let Some(read) = read {
            members = part.members(read.members);
            text.notes = read.notes;
            if !read.fields_left_out.is_empty() {
                let names = some_of(read.fields_left_out.iter().map(String::as_str));
                text.notes.push(format!("these fields are too long or too many, and were left out: {names}"));
            }
            text.document.origin = Some(read.origin);
        }
        text.notes.extend(api::notes_on_fields(&report.guessed_fields, &report.fields_left_behind));
        Taken { text, report: *report, members }
    }
}

pub(super) fn withdrawn() -> Unreadable {
    Unreadable {
        cause: Cause::Content,
        message: "somebody has deleted or replaced it in the room, so it stays out".to_owned(),
        hint: "delete the file too, or change it to let it count again".to_owned(),
    }
}

impl StoredFile {
    fn new(placing: &Placing) -> StoredFile {
        StoredFile {
            versions: placing.target.may_replace().then(OtherVersions::default),
            ..StoredFile::default()
        }
    }

    fn note_members(&mut self, text: DocumentId, members: Vec<String>) {
        if !members.is_empty() {
            self.members.push((text, members));
        }
    }

    fn push(&mut self, outcome: Outcome) {
        let Taken { text, report, members } = match outcome {
            Ok(taken) => taken,
            Err((_, Unplaced::InDoubt(doubt))) => return self.doubts.push(doubt),
            Err((name, Unplaced::Withdrawn)) => return self.refused.push((name, withdrawn())),
        };

        self.note_members(text.document.id, members);
        self.texts.push(text);
        self.trashed += report.trashed;
        if let Some(versions) = &mut self.versions {
            versions.append(OtherVersions::of_texts(report.replaced, report.kept));
        }
    }
}

impl NodeHandle {
    /// Stores a file's bytes as one text.
    pub async fn store_unchanged<E: From<RequestError> + From<Unreadable>>(
        &self,
        file: NewFile,
        id: Option<DocumentId>,
        content: impl Stream<Item = Result<Bytes, E>>,
    ) -> Result<StoredFile, E> {
        let part = file.complete(Part::whole(file.name.clone()));
        let about = || file.about(&part, None);
        let placed = self.store_text(file.name.clone(), file.retention, id, content, about).await?;

        let mut taken = StoredFile::new(&file.placing);
        taken.push(
            placed.map(|placed| Taken::new(placed, &part, None)).map_err(|why| (file.name.clone(), why)),
        );
        if let Some((_, why)) = taken.refused.pop() {
            return Err(why.into());
        }
        self.finish_file(&file, &mut taken).await?;
        Ok(taken)
    }

    /// Stores all texts of a file. If it cannot be read to the end, they are deleted again, unless they replace others.
    ///
    /// `id` may assign a fixed id to each text by its index. The texts are then kept after an error, so that a retry can
    /// reuse them.
    pub async fn store_file<E: From<RequestError> + From<Unreadable>>(
        &self,
        file: NewFile,
        extraction: Extraction,
        id: impl Fn(usize) -> Option<DocumentId> + Sync,
        content: impl Stream<Item = Result<Bytes, E>>,
    ) -> Result<StoredFile, E> {
        let _reader = self.take_reader()?;
        let (pieces, source) = mpsc::channel(PIECES_WAITING);
        let mut storing = Storing {
            node: self,
            file: &file,
            id: &id,
            parts: Parts::of(&file.name, &extraction),
            groups: Groups::of(&file.name, &extraction),
            events: intake::extract(
                file.name.clone(),
                source,
                Task { extraction: extraction.with_groups(true), preview: None },
            ),
            peeked: None,
            flight: FuturesOrdered::new(),
            taken: StoredFile::new(&file.placing),
        };
        let mut stored = tokio::select! {
            stored = storing.store() => stored,
            Err(broken) = feed(content, pieces) => Err(broken),
        };

        // Wait for the texts in flight even after an error.
        while let Some(text) = storing.flight.next().await {
            text.into_iter().for_each(|text| storing.taken.push(text));
        }
        let mut taken = storing.taken;
        let is_in_doubt = !taken.doubts.is_empty();
        if stored.is_ok() && taken.texts.is_empty() && taken.tables.is_empty() && !is_in_doubt {
            let why = taken.refused.pop().map(|(_, why)| why);
            stored = Err(why
                .unwrap_or_else(|| Refusal::damaged("archive", "there is no text in it").into())
                .into());
        } else if stored.is_ok() {
            stored = long_work::run_async(self.finish_file(&file, &mut taken)).await.map_err(E::from);
        }

        // The id of a deleted document cannot be reused. Another request may have been given a replacement as its own unchanged text.
        if (stored.is_err() || is_in_doubt) && id(0).is_none() && !file.placing.target.may_replace() {
            let added = taken.texts.iter().filter(|text| !text.is_unchanged).map(|text| text.document.id);
            let tables = taken.tables.iter().filter(|(_, table)| !table.is_unchanged);
            let added = added.chain(tables.map(|(_, table)| table.table));
            // Best effort: any leftovers appear in the document list.
            let _stay = self.delete_texts(added.collect(), false).await;
        }
        stored.map(|()| taken)
    }

    /// Tells a project that its file has no further texts.
    async fn finish_file(&self, file: &NewFile, taken: &mut StoredFile) -> ServiceResult<()> {
        let Target::Project(reading) = &file.placing.target else { return Ok(()) };
        let rights = file.placing.rights;

        for texts in taken.members.chunks(BATCH_MAX) {
            let members = |names: &[String]| names.iter().map(|name| reading.member(name)).collect();
            let records = texts.iter().map(|(text, names)| (*text, members(names))).collect();
            self.edit(Edit::RecordMembers(records), rights).await?;
        }

        // A damaged member of an archive keeps its text or its table.
        if !taken.refused.is_empty() {
            let members = taken.refused.iter().map(|(name, _)| reading.member(name)).collect();
            let query = Query::TextsOfMembers { path: reading.path.clone(), members };
            let Answer::Texts(texts) = self.read_catalogue(query).await? else {
                return Err(unexpected_reply());
            };
            for texts in texts.chunks(BATCH_MAX) {
                self.edit(Edit::Adopt { reading: reading.clone(), texts: texts.to_vec() }, rights).await?;
            }
        }

        taken.trashed += self.edit(Edit::FinishFile(reading.clone()), rights).await?.trashed;
        Ok(())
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

type Sending<'a> = Pin<Box<dyn Future<Output = ServiceResult<Outcome>> + Send + 'a>>;

/// The state of storing one file's texts.
struct Storing<'a, I> {
    node: &'a NodeHandle,
    file: &'a NewFile,
    id: &'a I,
    parts: Parts,
    groups: Groups,
    events: mpsc::Receiver<Event>,
    /// An event that was received, and put back.
    peeked: Option<Event>,
    /// The small texts in flight.
    flight: FuturesOrdered<Sending<'a>>,
    taken: StoredFile,
}

impl<I: Fn(usize) -> Option<DocumentId>> Storing<'_, I> {
    async fn store<E: From<RequestError> + From<Unreadable>>(&mut self) -> Result<(), E> {
        while let Some(next) = self.next().await? {
            match next {
                Event::Begin { name, container } => {
                    let part = self.file.complete(self.parts.begin(document_name(name), container));
                    self.take::<E>(part).await?;
                }
                Event::Refused { name, why } => self.taken.refused.push((name, why)),
                Event::Failed(why) => return Err(why.into()),
                Event::Text(_) | Event::End(_) | Event::Preview(_) | Event::Rows(_) => {
                    return Err(unexpected_reply().into());
                }
            }
        }
        Ok(self.drain().await?)
    }

    /// Returns the reader's next event, driving the texts in flight while it waits.
    async fn next(&mut self) -> ServiceResult<Option<Event>> {
        if self.peeked.is_some() {
            return Ok(self.peeked.take());
        }
        loop {
            let has_room = self.flight.len() < limits::SMALL_TEXTS_MAX;
            tokio::select! {
                biased;
                Some(text) = self.flight.next() => self.taken.push(text?),
                next = self.events.recv(), if has_room => return Ok(next),
            }
        }
    }

    async fn drain(&mut self) -> ServiceResult<()> {
        while let Some(text) = self.flight.next().await {
            self.taken.push(text?);
        }
        Ok(())
    }

    async fn take<E: From<RequestError> + From<Unreadable>>(&mut self, part: Part) -> Result<(), E> {
        // A text must find its namesake stored, or it would be replaced by it.
        if part.namesakes > 0 {
            self.drain().await?;
        }

        let number =
            self.taken.texts.len() + self.taken.tables.len() + self.taken.doubts.len() + self.flight.len();
        match self.next().await? {
            Some(Event::Rows(first)) => return self.take_table(part, number, first).await,
            other => self.peeked = other,
        }

        let (mut begun, mut bytes) = (Vec::new(), 0);
        // The first text may be the only one, so it is always streamed.
        while number > 0 && bytes <= SMALL_BYTES {
            match self.next().await? {
                Some(Event::Text(piece)) => {
                    bytes += piece.len();
                    begun.push(piece);
                }
                Some(Event::End(about)) => {
                    self.send((self.id)(number), part, begun, *about);
                    return Ok(());
                }
                Some(Event::Refused { name, why }) => {
                    self.taken.refused.push((name, why));
                    return Ok(());
                }
                Some(Event::Failed(why)) => return Err(why.into()),
                Some(Event::Begin { .. } | Event::Preview(_) | Event::Rows(_)) | None => {
                    return Err(unexpected_reply().into());
                }
            }
        }
        self.stream(part, number, begun).await
    }

    /// Stores the text that has `begun` while the rest of it is being read.
    async fn stream<E: From<RequestError> + From<Unreadable>>(
        &mut self,
        part: Part,
        number: usize,
        begun: Vec<Bytes>,
    ) -> Result<(), E> {
        self.drain().await?;
        let (about, events, peeked) = (OnceLock::new(), &mut self.events, &mut self.peeked);
        let rest = futures_util::stream::poll_fn(|context| {
            peeked.take().map_or_else(|| events.poll_recv(context), |event| Poll::Ready(Some(event))).map(
                |next| match next {
                    Some(Event::Text(piece)) => Some(Ok(piece)),
                    Some(Event::End(of)) => {
                        let _only_one = about.set(*of);
                        None
                    }
                    Some(Event::Refused { name, why }) => Some(Err(End::Refused(name, why))),
                    Some(Event::Failed(why)) => Some(Err(End::Failed(why))),
                    Some(Event::Begin { .. } | Event::Preview(_) | Event::Rows(_)) | None => {
                        Some(Err(End::Request(unexpected_reply())))
                    }
                },
            )
        });
        let text = futures_util::stream::iter(begun.into_iter().map(Ok)).chain(rest);
        let file = self.file;
        let describe =
            || about.get().map_or_else(|| file.about_unread(&part), |read| file.about(&part, Some(read)));
        match self.node.store_text(part.name.clone(), file.retention, (self.id)(number), text, describe).await
        {
            Ok(Ok(placed)) => self.taken.push(Ok(Taken::new(
                placed,
                &part,
                Some(about.into_inner().ok_or_else(unexpected_reply)?),
            ))),
            Ok(Err(why)) => self.taken.push(Err((part.name, why))),
            Err(End::InDoubt(doubt)) => self.taken.doubts.push(doubt),
            Err(End::Refused(name, why)) => self.taken.refused.push((name, why)),
            Err(End::Failed(why)) => return Err(why.into()),
            Err(End::Request(error)) => return Err(error.into()),
        }
        Ok(())
    }

    async fn take_table<E: From<RequestError> + From<Unreadable>>(
        &mut self,
        part: Part,
        number: usize,
        first: Rows,
    ) -> Result<(), E> {
        self.drain().await?;
        let table = self.groups.table(self.file, &part, (self.id)(number), &first)?;

        let pattern = self.file.name_fields.as_ref();
        match long_work::run_async(self.node.import(table, pattern, first, &mut self.events)).await {
            Ok((table, members)) => {
                self.taken.note_members(table.table, part.members(members));
                self.groups.arrived.push(table.table);
                self.taken.trashed += table.trashed;
                self.taken.versions.iter_mut().for_each(|versions| versions.append(table.versions.clone()));
                self.taken.tables.push((self.taken.texts.len(), table));
            }
            Err(End::InDoubt(doubt)) => self.taken.doubts.push(doubt),
            Err(End::Refused(name, why)) => self.taken.refused.push((name, why)),
            Err(End::Failed(why)) => return Err(why.into()),
            Err(End::Request(error)) => return Err(error.into()),
        }
        Ok(())
    }

    fn send(&mut self, id: Option<DocumentId>, part: Part, text: Vec<Bytes>, read: Extracted) {
        let node = self.node;
        let file = self.file;
        self.flight.push_back(Box::pin(async move {
            let _permit = PERMITS.acquire().await;
            let text = futures_util::stream::iter(text.into_iter().map(ServiceResult::Ok));
            let placed = node
                .store_text(part.name.clone(), file.retention, id, text, || file.about(&part, Some(&read)))
                .await?;
            Ok(placed.map(|placed| Taken::new(placed, &part, Some(read))).map_err(|why| (part.name, why)))
        }));
    }
}

/// Why a text ended early.
pub(super) enum End {
    InDoubt(Doubt),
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
fn document_name(path: String) -> String {
    let over = path.len().saturating_sub(limits::DOCUMENT_NAME_BYTES_MAX);
    path[path.ceil_char_boundary(over)..].to_owned()
}

//! Counts the user's files: extracts their texts, uploads them, and submits one job for all.

use super::adding::Files;
use super::controller::{Controller, deleting};
use super::doubts::{KEEP_BOTH, UNANSWERED};
use super::group_import::Ended;
use super::model::{Action, Arrival, EncodingQuestion, PendingTable, Problem, Upload};
use crate::client::Client;
use crate::page::browser::reading::{
    Found, InputFile, Misread, Plain, ReadText, Reading, Replaces, SMALL_FILE_BYTES, as_plain_text,
};
use crate::page::browser::{address, person};
use api::OtherVersions;
use base::ids::DocumentId;
use base::limits;
use bridge::files::{Choice, RefusedFile, TextOfFile};
use bridge::{UploadOptions, UploadProgress};
use catalogue::identity::{Doubt, InDoubt, Intent};
use catalogue::{Container, Report, Rights, Upload as Details};
use futures_util::future::{AbortHandle, Abortable};
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use node::api::{Reply, Request, RequestError};
use node::authorship::{AUTHOR, author_in};
use node::state_machine::{Retention, TextFields};
use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use uploads::{Extracted, Part, Placed, Placing, Target, Unplaced, unexpected_reply};
use words::Mode;
use yew::Callback;

const UPLOADS_AT_ONCE: usize = 4;

/// Small uploads mostly wait for round trips and syncs, which concurrent uploads share.
const SMALL_UPLOADS_AT_ONCE: usize = limits::UPLOADS_MAX / 2;

/// The maximum number of files named in a message.
const NAMED_MAX: usize = 20;

pub(super) struct StoredText {
    pub document: DocumentId,
    pub name: String,
    /// How many earlier texts of its file have this name.
    pub namesakes: usize,
    pub file: usize,
    /// The encoding, and words that would show if that is wrong.
    pub guess: Option<(String, Vec<String>)>,
    pub report: Box<Report>,
}

pub(super) enum Taken {
    Stored(StoredText),
    Refused {
        why: RefusedFile,
        file: usize,
    },
    Table {
        preview: String,
        file: usize,
    },
    InDoubt {
        doubt: Doubt,
        file: usize,
    },
    /// The file has tables that have yet to be imported.
    HasRows {
        file: usize,
    },
}

/// The texts that were read in one doubtful encoding, or that could not be read.
#[derive(Default)]
struct Doubtful {
    /// By the positions of their files.
    texts: BTreeMap<usize, Misread>,
    shown: Vec<String>,
}

/// Files that were added together, and which of their texts are to be stored.
struct Batch<'a> {
    files: &'a [InputFile],
    fields: &'a [TextFields],
    intent: Intent,
    /// After a question, only the texts that were in doubt are stored. This has their names, by the positions of their files.
    only: Option<BTreeMap<usize, BTreeSet<String>>>,
}

/// For each file of which something needs an encoding, the texts that are stored, with the numbers of their earlier namesakes.
fn stored_from_refused_files(files: &[InputFile], taken: &[Taken]) -> BTreeMap<usize, Vec<(String, usize)>> {
    let mut stored = BTreeMap::new();
    for text in taken {
        if let Taken::Refused { why, file } = text
            && why.wants_encoding
        {
            let earlier = match &files[*file].replaces {
                Some(Replaces::Misread(misread)) => misread.all_but.as_deref(),
                Some(Replaces::Text(_)) | None => None,
            };
            stored.entry(*file).or_insert_with(|| earlier.unwrap_or_default().to_vec());
        }
    }

    for text in taken {
        if let Taken::Stored(text) = text
            && let Some(known) = stored.get_mut(&text.file)
        {
            known.push((text.name.clone(), text.namesakes));
        }
    }
    stored
}

impl Batch<'_> {
    fn has_file(&self, file: usize) -> bool {
        self.only.as_ref().is_none_or(|only| only.contains_key(&file))
    }

    fn has(&self, file: usize, found: &Found) -> bool {
        let Found::Text((text, _)) = found else { return self.only.is_none() };
        if !self.files[file].wants(&text.part.name, text.part.namesakes) {
            return false;
        }

        let Some(only) = &self.only else { return true };
        let name = self.files[file].title.as_ref().unwrap_or(&text.part.name);
        only.get(&file).is_some_and(|names| names.contains(name))
    }
}

/// A table has other people's texts, and a name with a year, such as `Birch 1901.txt`, suggests its own author.
fn may_be_own(file: &InputFile) -> bool {
    let has_year = file.name.as_bytes().split(|byte| !byte.is_ascii_digit()).any(|digits| digits.len() == 4);
    file.choice.is_none() && (file.title.is_some() || !has_year)
}

/// Whether the user has chosen to make each row of the file a text.
fn has_rows(file: &InputFile) -> bool {
    let choice = file.choice.as_deref().and_then(|choice| serde_json::from_str::<Choice>(choice).ok());
    choice.is_some_and(|choice| choice.by_row)
}

/// What to say of each text that was `found` in one of the files.
fn details_of(batch: &Batch<'_>, at: usize, found: &[Found]) -> Vec<Option<Box<Details>>> {
    let files = batch.files;
    let file = &files[at];
    let given = batch.fields.get(at);
    let rights = if address::is_for_manager() { Rights::All } else { Rights::Own(None) };

    let mut names = BTreeMap::<&str, usize>::new();
    for text in found {
        if let Found::Text((text, _)) = text {
            *names.entry(&text.part.name).or_default() += 1;
        }
    }
    let has_namesake = files.iter().filter(|other| other.name == file.name).count() > 1;

    let details = |found_text: &Found| {
        let Found::Text((TextOfFile { part, read, .. }, content)) = found_text else { return None };
        let predecessor = file.predecessor(&part.name, part.namesakes);

        // Someone who adds many texts at once has usually collected them.
        let mut fields = given.cloned().unwrap_or_default();
        let is_hand_in = read.downloaded.as_ref().is_some_and(|known| known.hand_in.is_some());
        if let (1, 1, Some(author)) = (files.len(), found.len(), person::name())
            && may_be_own(file)
            && given.is_none()
            && !is_hand_in
            && predecessor.is_none()
            && author_in(&read.fields).is_none()
        {
            fields.insert(AUTHOR.to_owned(), author);
        }

        // The page stores several texts at once, so even the first of two namesakes could find the other one stored.
        let is_one_of_downloads = part.container == Container::Download && files.len() > 1;
        let may_collide = has_namesake || names[part.name.as_str()] > 1 || is_one_of_downloads;
        let intent = match predecessor {
            Some(text) => Intent::ReplaceThis(text),
            None if may_collide => Intent::Add(InDoubt::KeepBoth),
            None => batch.intent,
        };

        let placing =
            Placing { rights, target: Target::File { file: None, intent }, fields, word_list: None };
        let part = Part { bytes: Some(content.size()), ..part.clone() };
        Some(Box::new(placing.upload(&part, Some(read))))
    };
    found.iter().map(details).collect()
}

impl Controller {
    /// The work of [`Controller::add`]. Only `entry_points` may refer to it, or it would be part of every first load.
    pub async fn read_and_upload(self, files: Files, mode: Mode) -> bool {
        // A text that is waiting to be deleted would be taken for its own copy, and then go.
        self.finish_deletions().await;

        let mut earlier = None;
        let (files, fields) = match files {
            Files::Made(files, fields) => (files, fields),
            Files::Again(files, arrival) => {
                self.reopen(earlier.insert(arrival)).await;
                (files, Vec::new())
            }
            Files::Chosen(mut files) => {
                if let Some(table) = files.iter().find_map(|file| texts::delta_table(&file.name)) {
                    self.report(format!("{table} is a Delta Lake table: {}.", texts::DELTA_HINT));
                    return false;
                }
                for note in texts::remove_clutter(&mut files, |file| &file.name, &mut |_| None) {
                    self.report(note + ".");
                }
                (files, Vec::new())
            }
        };

        let Some(client) = self.client().filter(|_| !files.is_empty()) else { return false };
        address::ask_to_keep_storage();
        self.open(None);
        self.dispatch(Action::Arrived(Vec::new()));
        let Ok(mut taken) =
            self.take_or_ask(&client, &files, &fields).await.inspect_err(|error| self.complain(error))
        else {
            return false;
        };
        if let Err(Ended::Failed(error)) = self.import_rows_of(&client, &files, &mut taken).await {
            self.complain(&error);
        }
        let are_accepted =
            !taken.iter().any(|text| matches!(text, Taken::Refused { .. } | Taken::InDoubt { .. }));
        self.count_taken(files, taken, earlier, mode).await;
        are_accepted
    }

    /// Shows or hides the notice that the worker for files is still being built.
    pub fn build_notice(&self) -> impl Fn(bool) {
        |is_waiting| self.dispatch(Action::WaitingForBuild(is_waiting))
    }

    /// Stores the texts of the files, and asks once about all that may be versions. Those stay in doubt if the user cancels.
    async fn take_or_ask(
        &self,
        client: &Client,
        files: &[InputFile],
        fields: &[TextFields],
    ) -> Result<Vec<Taken>, RequestError> {
        let mut batch = Batch { files, fields, intent: UNANSWERED, only: None };
        let mut taken = Vec::new();
        loop {
            self.dispatch(Action::FilesAdded(files.len()));
            let done = Cell::new(0);
            let more = self.take(client, &batch, &done).await;
            self.dispatch(Action::FilesDone(files.len() - done.get()));
            taken.extend(more?);

            let mut doubts = Vec::new();
            let mut only = BTreeMap::<usize, BTreeSet<String>>::new();
            for text in &taken {
                if let Taken::InDoubt { doubt, file } = text {
                    only.entry(*file).or_default().insert(doubt.name.clone());
                    doubts.push(doubt);
                }
            }
            if doubts.is_empty() {
                return Ok(taken);
            }

            let Some(intent) = self.resolve(&doubts, 0).await else { return Ok(taken) };
            batch = Batch { intent, only: Some(only), ..batch };
            taken.retain(|text| !matches!(text, Taken::InDoubt { .. }));
        }
    }

    /// Reads and uploads texts, in the order of their files. `done` counts the files that are reported as done.
    async fn take(
        &self,
        client: &Client,
        batch: &Batch<'_>,
        done: &Cell<usize>,
    ) -> Result<Vec<Taken>, RequestError> {
        let files = batch.files;
        let positions = || (0..files.len()).filter(|at| batch.has_file(*at));
        let is_small =
            |file: &InputFile| file.blob.as_ref().is_ok_and(|blob| blob.size() <= SMALL_FILE_BYTES);
        let at_once = if files.iter().all(is_small) { SMALL_UPLOADS_AT_ONCE } else { UPLOADS_AT_ONCE };
        let plain = stream::iter(positions()).map(|at| as_plain_text(&files[at])).buffered(at_once);
        let start = (Reading::default(), plain, positions());
        let read = stream::unfold(start, |(mut reading, mut plain, mut positions)| async move {
            let at = positions.next()?;
            let texts = self.read(&mut reading, &files[at], plain.next()).await?;
            let details = details_of(batch, at, &texts);
            let texts = texts.into_iter().zip(details).filter(move |(text, _)| batch.has(at, text));
            let texts = texts.map(move |(text, details)| (at, text, details));
            Some((stream::iter(texts), (reading, plain, positions)))
        });
        let stored = read.flatten().map(|(file, text, details)| async move {
            match text {
                Found::Text(mut text) => {
                    if let Some(title) = files[file].title.as_ref() {
                        text.0.part.name.clone_from(title);
                    }
                    self.store(client, file, text, details).await
                }
                Found::Refused(why) => Ok(Taken::Refused { why, file }),
                Found::Table(preview) => Ok(Taken::Table { preview, file }),
                Found::Rows => Ok(Taken::HasRows { file }),
            }
        });
        // Results arrive in order, so all earlier files are done.
        let advance = |(Taken::Stored(StoredText { file, .. })
                       | Taken::Refused { file, .. }
                       | Taken::Table { file, .. }
                       | Taken::InDoubt { file, .. }
                       | Taken::HasRows { file }): &Taken| {
            self.dispatch(Action::FilesDone(file - done.replace(*file)));
        };
        stored.buffered(at_once).inspect_ok(advance).try_collect().await
    }

    /// Stores what else was `found` in a file whose tables have been imported.
    pub(super) async fn take_rest(
        &self,
        client: &Client,
        (files, file): (&[InputFile], usize),
        found: Vec<Found>,
        taken: &mut Vec<Taken>,
    ) -> Result<(), RequestError> {
        let details = details_of(&Batch { files, fields: &[], intent: KEEP_BOTH, only: None }, file, &found);
        for (found, details) in found.into_iter().zip(details) {
            match found {
                Found::Text(text) => taken.push(self.store(client, file, text, details).await?),
                Found::Refused(why) => taken.push(Taken::Refused { why, file }),
                Found::Table(_) | Found::Rows => {}
            }
        }
        Ok(())
    }

    /// Reads a file, and shows its progress. If the user cancels that, the file has no texts.
    async fn read(
        &self,
        reading: &mut Reading,
        file: &InputFile,
        plain: impl Future<Output = Option<Plain>>,
    ) -> Option<Vec<Found>> {
        if has_rows(file) {
            return plain.await.map(|_| vec![Found::Rows]);
        }

        let key = self.next_key();
        let (handle, registration) = AbortHandle::new_pair();
        let cancel_reading = Some(Callback::from(move |()| handle.abort()));
        self.dispatch(Action::UploadStarted(Upload {
            key,
            name: file.name.clone(),
            progress: None,
            cancel_reading,
        }));

        let controller = self.clone();
        reading.on_progress = Some(Box::new(move |to| controller.dispatch(Action::UploadProgress(key, to))));
        let texts =
            Abortable::new(reading.read(file, plain.await?, &self.build_notice()), registration).await;
        self.dispatch(Action::UploadEnded(key));
        Some(texts.unwrap_or_default())
    }

    /// Uploads a text, and shows its progress.
    async fn store(
        &self,
        client: &Client,
        file: usize,
        text: ReadText,
        details: Option<Box<Details>>,
    ) -> Result<Taken, RequestError> {
        let key = self.next_key();
        let progress = Some(UploadProgress { bytes: text.1.size(), bytes_stored: 0 });
        self.dispatch(Action::UploadStarted(Upload {
            key,
            name: text.0.part.name.clone(),
            progress,
            cancel_reading: None,
        }));

        let controller = self.clone();
        let on_progress = move |to| controller.dispatch(Action::UploadProgress(key, to));
        let taken = self.upload(client, file, text, details, Box::new(on_progress)).await;
        self.dispatch(Action::UploadEnded(key));
        taken
    }

    async fn upload(
        &self,
        client: &Client,
        file: usize,
        (text, content): ReadText,
        details: Option<Box<Details>>,
        on_progress: Box<dyn Fn(UploadProgress)>,
    ) -> Result<Taken, RequestError> {
        let Part { name, namesakes, .. } = text.part;
        let Extracted { origin, mut notes, .. } = text.read;
        let guess =
            origin.encoding.clone().filter(|_| text.is_encoding_doubtful).map(|name| (name, text.foreign));

        let options = UploadOptions {
            id: None,
            name: name.clone(),
            retention: Retention::Keep,
            origin: Some(origin),
            details,
        };
        let Placed { document, report, .. } = match client.upload(content, options, on_progress).await? {
            Ok(placed) => placed,
            Err(Unplaced::InDoubt(doubt)) => return Ok(Taken::InDoubt { doubt, file }),
            // The page uploads no files of a project.
            Err(Unplaced::Withdrawn) => return Err(unexpected_reply()),
        };

        notes.extend(api::notes_on_fields(&report.guessed_fields, &report.fields_left_behind));
        if !notes.is_empty() {
            self.dispatch(Action::Noted(document.id, notes));
        }
        Ok(Taken::Stored(StoredText { document: document.id, name, namesakes, file, guess, report }))
    }

    /// Counts what was `taken` of the files, and asks about doubtful encodings. `earlier` is the arrival of which they were read again.
    pub(super) async fn count_taken(
        &self,
        files: Vec<InputFile>,
        taken: Vec<Taken>,
        earlier: Option<Arrival>,
        mode: Mode,
    ) {
        let mut documents = Vec::new();
        let mut versions = OtherVersions::default();
        let mut misread = Vec::new();
        let mut refused = Vec::new();
        let mut doubtful = BTreeMap::<Option<String>, Doubtful>::new();
        let stored_from = stored_from_refused_files(&files, &taken);
        for text in taken {
            match text {
                Taken::Stored(StoredText { document, name, namesakes, file, guess, mut report }) => {
                    documents.push(document);
                    if matches!(files[file].replaces, Some(Replaces::Misread(_))) {
                        let predecessor = files[file].predecessor(&name, namesakes);
                        misread.extend(report.replaced.extract_if(.., |old| Some(*old) == predecessor));
                    }
                    versions.append(OtherVersions::of_texts(report.replaced, report.kept));
                    if let Some((encoding, words)) = guess {
                        let question = doubtful.entry(Some(encoding)).or_default();
                        question.texts.entry(file).or_default().stored.push((name, namesakes, document));
                        question.shown.extend(words);
                    }
                }
                Taken::Refused { why, file } if why.wants_encoding => {
                    let question = doubtful.entry(None).or_default();
                    question
                        .texts
                        .entry(file)
                        .or_default()
                        .all_but
                        .get_or_insert_with(|| stored_from[&file].clone());
                    question.shown.push(why.name);
                }
                Taken::Refused { why, .. } => refused.push(why),
                Taken::Table { preview, file } => {
                    let file = InputFile { replaces: None, ..files[file].clone() };
                    let preview = preview.into();
                    self.dispatch(Action::TableFound(PendingTable { key: self.next_key(), file, preview }));
                }
                Taken::InDoubt { .. } | Taken::HasRows { .. } => {}
            }
        }
        self.name_refused(&refused);
        self.dispatch(Action::Replaced(versions));

        let mut arrival =
            earlier.unwrap_or_else(|| Arrival { key: self.next_key(), documents: Vec::new(), job: None });
        arrival.documents.extend(documents);
        let arrival = self.count_arrival(arrival, &misread, mode).await;
        for (encoding, Doubtful { texts, mut shown }) in doubtful {
            shown.truncate(NAMED_MAX);
            let files = texts.into_iter().map(|(file, texts)| (files[file].clone(), texts)).collect();
            let arrival = arrival.clone();
            self.dispatch(Action::Asked(EncodingQuestion {
                key: self.next_key(),
                files,
                encoding,
                shown,
                arrival,
                mode,
            }));
        }
    }

    /// Deletes the `misread` texts of an arrival, which have been replaced, and counts the others.
    async fn count_arrival(&self, mut arrival: Arrival, misread: &[DocumentId], mode: Mode) -> Arrival {
        for &document in misread {
            // If this fails, the text stays as an earlier version.
            let _ = self.ask(deleting(vec![document])).await;
        }

        // Two equal files can stand for one text.
        let mut seen: BTreeSet<DocumentId> = misread.iter().copied().collect();
        arrival.documents.retain(|id| seen.insert(*id));
        self.dispatch(Action::Arrived(arrival.documents.clone()));
        if !arrival.documents.is_empty() {
            arrival.job = self.submit(arrival.documents.clone(), mode).await;
        }
        self.dispatch(Action::ReadAgain(arrival.clone()));
        arrival
    }

    /// Ends the count of an arrival, which would keep its texts from being replaced, and forgets those that were deleted since.
    async fn reopen(&self, arrival: &mut Arrival) {
        if let Some(job) = arrival.job.take() {
            let _may_have_finished = self.ask(Request::CancelJob { job }).await;
        }
        if let Some(Ok(Reply::Texts { documents, .. })) = self.ask(Request::ListTexts).await {
            arrival.documents.retain(|id| documents.binary_search_by_key(id, |text| text.id).is_ok());
        }
    }

    fn name_refused(&self, refused: &[RefusedFile]) {
        let mut details: Vec<String> = (refused.iter().take(NAMED_MAX))
            .map(|file| format!("{}: {}; {}", file.name, file.message, file.hint))
            .collect();
        if refused.len() > NAMED_MAX {
            details.push(format!("and {} more", refused.len() - NAMED_MAX));
        }
        let message = match refused.len() {
            0 => return,
            1 => "A file is not counted:".to_owned(),
            files => format!("{files} files are not counted:"),
        };
        self.dispatch(Action::Problem(Problem { key: self.next_key(), message, details }));
    }
}

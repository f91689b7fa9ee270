//! The text workload (upload, count, read, survey, count with others, delete), checked against a reference model that counts each text itself.

use crate::library::Library;
use crate::stored_clients::StoredClients;
use base::ids::{DocumentId, Hash, JobId, NodeId, UploadId};
use base::rng::Rng;
use bytes::Bytes;
use node::api::{Reply, Request, RequestError};
use node::compute::server::listing;
use node::state_machine::{
    BlockRef, DeletedResult, Deletion, JobKind, JobOptions, JobState, Retention, State, StateMachine,
};
use node::{Input, RequestId};
use simulation::checker::Violation;
use std::collections::{BTreeMap, BTreeSet};
use words::sample::{Sample, SampleOptions};
use words::{Mode, NgramCounter, Partial, Summary, Table, safe_cut};

/// Small, so that even short texts have many chunks.
const CHUNK_BYTES: usize = 400;
const TOP: usize = 10;

/// Clients ask one member, one thing after the other, as a page or a command line does.
#[derive(Default)]
pub struct Workload {
    sessions: BTreeMap<RequestId, Session>,
    next_request: u64,
    next_text: u64,
    texts: BTreeMap<DocumentId, Text>,
    /// Jobs that were acknowledged, and the documents that each counts.
    jobs: BTreeMap<JobId, Vec<DocumentId>>,
    ended: BTreeSet<JobId>,
    deleted: BTreeSet<DocumentId>,
    /// Deleted documents whose results must be deleted too.
    deleted_with_results: BTreeSet<DocumentId>,
    /// If so, results may have been evicted.
    had_full_disks: bool,
    pub acknowledged: u64,
    pub failed: u64,
    /// Members that do each task.
    verify: u8,
    /// Whether texts have words that are hyphenated at a line end, and are counted in the mode that rejoins them.
    has_hyphens: bool,
    /// Jobs whose table was put together in several ranges.
    pub in_ranges: u64,
    /// The clients of the catalogue.
    pub library: Option<Library>,
    pub stored_clients: Option<StoredClients>,
}

#[derive(Clone)]
struct Text {
    blocks: Vec<Hash>,
    kind: JobKind,
    /// The expected result.
    table: Table,
}

struct Session {
    node: NodeId,
    text: Vec<Bytes>,
    mode: Mode,
    kind: JobKind,
    step: Step,
}

enum Step {
    Opening,
    Storing { upload: UploadId, at: usize },
    Finishing,
    Submitting,
    Awaiting,
    Reading(DocumentId, BlockRef),
    Surveying(DocumentId),
    Deleting,
}

/// A client's input to a member.
pub struct Call {
    pub node: NodeId,
    pub input: Input,
}

impl Workload {
    pub fn new(
        verify: u8,
        has_hyphens: bool,
        library: Option<Library>,
        stored_clients: Option<StoredClients>,
    ) -> Workload {
        Workload { verify, has_hyphens, library, stored_clients, ..Workload::default() }
    }

    /// Starts uploading a new text to `node`.
    pub fn begin(&mut self, node: NodeId, rng: &mut Rng) -> Call {
        self.next_text += 1;
        let text = text(self.next_text, self.has_hyphens, rng);
        let mode = [Mode::Unicode, Mode::Whitespace, Mode::Ascii][rng.below(3) as usize];
        let mode = if self.has_hyphens { Mode::Words } else { mode };
        let request = Request::OpenUpload {
            name: format!("text {}", self.next_text),
            retention: Retention::Keep,
            document: None,
        };
        // Every fourth job counts n-grams.
        let words = if self.next_text.is_multiple_of(4) { 2 + self.next_text / 4 % 4 } else { 1 };
        let kind = JobKind::of_sequence(words as u8).expect("few words");
        self.ask(Session { node, text, mode, kind, step: Step::Opening }, request)
    }

    /// Deletes a random document.
    pub fn delete(&mut self, node: NodeId, rng: &mut Rng) -> Option<Call> {
        let candidates: Vec<DocumentId> =
            self.texts.keys().copied().filter(|id| !self.deleted.contains(id)).collect();
        let id = *candidates.get(rng.below(candidates.len() as u64) as usize)?;
        self.deleted.insert(id);
        let keeps_results = self.deleted.len().is_multiple_of(2);
        if !keeps_results {
            self.deleted_with_results.insert(id);
        }
        let request = Request::DeleteTexts { ids: vec![id], rows: Vec::new(), keeps_results };
        let (mode, kind) = (Mode::Unicode, JobKind::Words);
        let session = Session { node, text: Vec::new(), mode, kind, step: Step::Deleting };
        Some(self.ask(session, request))
    }

    fn ask(&mut self, session: Session, request: Request) -> Call {
        self.next_request += 1;
        let id = RequestId(self.next_request);
        let node = session.node;
        self.sessions.insert(id, session);
        Call { node, input: Input::request(id, request) }
    }

    /// Handles a reply, and returns the client's next request.
    pub fn answer(
        &mut self,
        id: RequestId,
        result: Result<Reply, RequestError>,
    ) -> Result<Option<Call>, Violation> {
        let Some(session) = self.sessions.remove(&id) else {
            return Err(Violation::Workload(format!("request {} was answered twice", id.0)));
        };
        let reply = match result {
            Ok(reply) => reply,
            Err(_) => {
                self.failed += 1;
                return Ok(None);
            }
        };
        self.acknowledged += 1;
        match (&session.step, reply) {
            (Step::Opening, Reply::UploadOpened { upload }) => Ok(Some(self.store(session, upload, 0))),
            (&Step::Storing { upload, at }, _) => Ok(Some(self.store(session, upload, at + 1))),
            (Step::Finishing, Reply::Document(document)) => Ok(Some(self.stored(session, document.id))),
            (Step::Submitting, Reply::Job(job)) => {
                self.jobs.insert(job.id, job.documents.clone());
                Ok(Some(
                    self.ask(Session { step: Step::Awaiting, ..session }, Request::AwaitJob { job: job.id }),
                ))
            }
            (Step::Awaiting, Reply::Job(job)) => {
                self.check_job(job.id, &job.state)?;
                Ok(self.read(session, job.documents[0]))
            }
            (&Step::Reading(document, block), Reply::Block(bytes)) if Hash::of(&bytes) == block.hash => {
                let survey = listing::request(session.mode, None, &[(document, session.text.len())], 0);
                Ok(Some(self.ask(Session { step: Step::Surveying(document), ..session }, survey)))
            }
            (&Step::Surveying(document), Reply::Findings(findings)) => {
                let expected = reference(JobKind::Words, session.mode, &session.text.concat());
                if listing::words_of(session.mode, 0, &findings).is_none_or(|words| words.table != expected) {
                    return Err(Violation::Workload(format!("a survey of {document} has found other words")));
                }
                Ok(self.count_with_others(session, document))
            }
            (&Step::Surveying(document), Reply::Done) => Ok(self.count_with_others(session, document)),
            (Step::Reading(_, block), Reply::Block(_)) => {
                Err(Violation::Workload(format!("block {} was given out damaged", block.hash)))
            }
            (Step::Deleting, _) => Ok(None),
            (_, reply) => Err(Violation::Workload(format!("an answer to another question: {reply:?}"))),
        }
    }

    /// Reads the middle chunk of a text.
    fn read(&mut self, session: Session, document: DocumentId) -> Option<Call> {
        let chunk =
            session.text.get(session.text.len() / 2).filter(|_| self.texts.contains_key(&document))?;
        let block = BlockRef { hash: Hash::of(chunk), bytes: chunk.len() as u32 };
        Some(
            self.ask(
                Session { step: Step::Reading(document, block), ..session },
                Request::ReadBlock { block },
            ),
        )
    }

    /// Counts a text again, with up to two others. Such a job can build on an earlier result, unless it is verified.
    fn count_with_others(&mut self, session: Session, document: DocumentId) -> Option<Call> {
        if self.verify > 1 || self.next_request.is_multiple_of(2) {
            return None;
        }
        let Session { mode, kind, .. } = session;
        let alike = self.texts.iter().filter(|(_, text)| text.kind == kind && text.table.mode() == mode);
        let others = alike.map(|(id, _)| *id).filter(|id| *id != document && !self.deleted.contains(id));
        let documents = others.take(self.next_request as usize % 3).chain([document]).collect();

        let options = JobOptions { mode, top: TOP as u32, verify: 1 };
        // Without its text, the session ends with this job.
        let session = Session { step: Step::Submitting, text: Vec::new(), ..session };
        Some(
            self.ask(
                session,
                Request::SubmitJob { job: None, documents, options, kind, left_out: Vec::new() },
            ),
        )
    }

    /// `None` if a text was given up.
    fn expected(&self, documents: &[DocumentId]) -> Option<Table> {
        let tables: Vec<Table> =
            documents.iter().map(|id| Some(self.texts.get(id)?.table.clone())).collect::<Option<_>>()?;
        Some(Table::merge(tables[0].mode(), &tables))
    }

    fn store(&mut self, session: Session, upload: UploadId, at: usize) -> Call {
        match session.text.get(at).cloned() {
            Some(bytes) => {
                let request =
                    Request::UploadChunk { upload, position: at as u32, hash: Hash::of(&bytes), bytes };
                self.ask(Session { step: Step::Storing { upload, at }, ..session }, request)
            }
            None => self.ask(
                Session { step: Step::Finishing, ..session },
                Request::FinishUpload { upload, origin: None },
            ),
        }
    }

    /// Records an acknowledged document, which must never be lost.
    fn stored(&mut self, session: Session, document: DocumentId) -> Call {
        let blocks = session.text.iter().map(|chunk| Hash::of(chunk)).collect();
        let whole: Vec<u8> = session.text.concat();
        let (mode, kind) = (session.mode, session.kind);
        self.texts.insert(document, Text { blocks, kind, table: reference(kind, mode, &whole) });
        let options = JobOptions { mode, top: TOP as u32, verify: self.verify };
        self.ask(
            Session { step: Step::Submitting, ..session },
            Request::SubmitJob { job: None, documents: vec![document], options, kind, left_out: Vec::new() },
        )
    }

    /// Records a text and its count that an earlier release has acknowledged. Returns the options of that count.
    pub fn inherit(&mut self, document: DocumentId, chunks: &[Bytes], mode: Mode, job: JobId) -> JobOptions {
        let blocks = chunks.iter().map(|chunk| Hash::of(chunk)).collect();
        let table = reference(JobKind::Words, mode, &chunks.concat());
        self.texts.insert(document, Text { blocks, kind: JobKind::Words, table });
        self.jobs.insert(job, vec![document]);
        self.acknowledged += 1;
        JobOptions { mode, top: TOP as u32, verify: self.verify }
    }

    pub fn is_idle(&self) -> bool {
        self.sessions.is_empty()
            && self.library.iter().all(Library::is_idle)
            && self.stored_clients.iter().all(StoredClients::is_idle)
    }

    pub fn has_been_answered(&self) -> bool {
        self.acknowledged > 0
            || self.library.iter().any(|library| library.acknowledged > 0)
            || self.stored_clients.iter().any(StoredClients::has_been_answered)
    }

    pub fn disk_filled(&mut self) {
        self.had_full_disks = true;
        self.library.iter_mut().for_each(Library::disk_filled);
    }

    /// Drops the sessions of a crashed member. Their outcomes are unknown.
    pub fn lost(&mut self, node: NodeId) {
        self.sessions.retain(|_, session| session.node != node);
        self.library.iter_mut().for_each(|library| library.lost(node));
        self.stored_clients.iter_mut().for_each(|clients| clients.lost(node));
    }

    /// Gives up the texts and jobs that the first state of a restored or recovered cluster lacks.
    pub fn continue_from(&mut self, machine: &StateMachine) {
        let state = machine.state();
        self.library.iter_mut().for_each(|library| library.continue_from(machine));
        self.stored_clients.iter_mut().for_each(StoredClients::restart);
        self.texts.retain(|id, _| state.documents.contains_key(id));
        self.jobs.retain(|id, _| state.jobs.contains_key(id));
    }

    pub fn check_job(&mut self, id: JobId, state: &JobState) -> Result<(), Violation> {
        let Some(documents) = self.jobs.get(&id) else { return Ok(()) };
        match state {
            JobState::Done(result) => {
                let expected = self.expected(documents).map(|table| Summary::of(&table, TOP));
                if expected.is_some_and(|expected| expected != result.summary) {
                    return Err(Violation::Workload(format!("job {id} has a wrong result")));
                }
                if self.ended.insert(id) {
                    self.in_ranges += u64::from(result.ranges.len() > 1);
                }
                Ok(())
            }
            JobState::Deleted(DeletedResult { why, .. }) => {
                self.ended.insert(id);
                let is_meant = match why {
                    Deletion::WithText(text) => documents.contains(text) && self.deleted.contains(text),
                    Deletion::ForSpace => self.had_full_disks,
                };
                if is_meant {
                    Ok(())
                } else {
                    Err(Violation::Workload(format!("the result of job {id} was deleted without need")))
                }
            }
            JobState::Running | JobState::Cancelled { .. } => Ok(()),
            JobState::Failed { reason, .. } => {
                Err(Violation::Workload(format!("job {id} failed for no reason: {reason}")))
            }
        }
    }

    /// Whether the stored tables of all results are those of their texts. `read` finds a block wherever it is.
    pub fn check_tables(&self, state: &State, read: impl Fn(Hash) -> Option<Bytes>) -> Result<(), Violation> {
        for (id, documents) in &self.jobs {
            let Some(JobState::Done(result)) = state.jobs.get(id).map(|job| &job.state) else { continue };
            let Some(expected) = self.expected(documents) else { continue };
            let mut table: Vec<u8> = Vec::new();
            result.table.iter().filter_map(|block| read(block.hash)).for_each(|block| table.extend(block));
            if result.ranges.len() > 1 {
                table.extend(result.summary.totals.end_of_table());
            }
            if table != expected.as_bytes() {
                return Err(Violation::Workload(format!("job {id} has a wrong table")));
            }
        }
        Ok(())
    }

    /// Whether the state has everything that was acknowledged; says what is missing.
    pub fn missing(&mut self, machine: &StateMachine) -> Result<Option<String>, Violation> {
        let state = machine.state();
        for (id, text) in &self.texts {
            if self.deleted.contains(id) {
                continue;
            }
            let Some(document) = state.documents.get(id) else {
                return Ok(Some(format!("document {id}")));
            };
            if !document.blocks.iter().map(|block| block.hash).eq(text.blocks.iter().copied()) {
                return Err(Violation::Workload(format!(
                    "document {id} is another text than was acknowledged"
                )));
            }
        }
        let jobs: Vec<JobId> = self.jobs.keys().copied().collect();
        for id in jobs {
            let is_gone =
                |text| self.deleted_with_results.contains(text) && !state.documents.contains_key(text);
            match state.jobs.get(&id).map(|job| job.state.clone()) {
                Some(JobState::Done(_)) if self.jobs[&id].iter().any(is_gone) => {
                    return Err(Violation::Workload(format!("job {id} outlived its text")));
                }
                None => return Ok(Some(format!("job {id}"))),
                Some(JobState::Running) => return Ok(Some(format!("the end of job {id}"))),
                Some(end) => self.check_job(id, &end)?,
            }
        }
        self.library.as_ref().map_or(Ok(None), |library| library.missing(machine))
    }

    /// Content blocks that acknowledged documents consist of.
    pub fn blocks(&self) -> impl Iterator<Item = Hash> {
        let there = self.texts.iter().filter(|(id, _)| !self.deleted.contains(id));
        there
            .flat_map(|(_, text)| text.blocks.iter().copied())
            .chain(self.library.iter().flat_map(Library::blocks))
    }

    pub fn jobs_done(&self) -> u64 {
        self.ended.len() as u64
    }
}

/// A text of a few kilobytes in the chunks that a client would cut.
pub fn text(number: u64, has_hyphens: bool, rng: &mut Rng) -> Vec<Bytes> {
    let bytes = rng.below(6000);
    let mut whole = Vec::new();
    let mut sample = Sample::new(SampleOptions { bytes, seed: number, words: 300 });
    sample.fill(&mut whole, bytes as usize);
    if has_hyphens {
        whole = hyphenated(&whole, rng);
    }
    let mut rest = Bytes::from(whole);
    let mut chunks = Vec::new();
    while rest.len() > CHUNK_BYTES {
        let Some(end) = safe_cut(&rest, CHUNK_BYTES, CHUNK_BYTES * 2) else { break };
        chunks.push(rest.split_to(end));
    }
    if !rest.is_empty() {
        chunks.push(rest);
    }
    chunks
}

/// Breaks some words at a line end. The frequent ones also occur whole.
fn hyphenated(text: &[u8], rng: &mut Rng) -> Vec<u8> {
    let mut broken = Vec::new();
    for (at, byte) in text.iter().enumerate() {
        let is_inside_word = byte.is_ascii_lowercase() && at > 0 && text[at - 1].is_ascii_lowercase();
        if is_inside_word && rng.below(60) == 0 {
            broken.extend(b"-\n");
        }
        broken.push(*byte);
    }
    broken
}

fn reference(kind: JobKind, mode: Mode, text: &[u8]) -> Table {
    const FITS: &str = "texts of the workload are far from every limit";
    match kind {
        JobKind::Words => Partial::of(mode, text).expect(FITS).close(),
        JobKind::Sequences(length) => {
            let mut sequences = NgramCounter::new(mode, length, usize::MAX);
            sequences.count(text).expect(FITS);
            sequences.close().expect(FITS)
        }
    }
}

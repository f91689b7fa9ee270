//! A fake single-node cluster for route tests. It keeps everything in memory, and counts synchronously.

use crate::driver::NodeHandle;
use base::ids::{DocumentId, Hash, JobId, NodeId, UploadId};
use base::rng::Rng;
use base::time::Time;
use catalogue::Query;
use node::api::{
    ClusterView, ErrorCode, Event, QuorumView, Reply, Request, RequestError, TableListing, TroubleCode,
};
use node::program::Level;
use node::state_machine::{
    Author, BlockRef, Body, Document, Job, JobKind, JobOptions, JobResult, JobState, Retention, TableRange,
    TextFields, WorkerShare,
};
use node::wire::peer::{JobProgress, Stage};
use node::wire::session::Kind;
use std::collections::{BTreeMap, BTreeSet};
use tokio::sync::broadcast;
use words::{Entry, NgramCounter, Partial, Summary, Table, is_landmark};

/// Tiny blocks, so that every reader has to handle entries that span blocks.
const TABLE_BLOCK_BYTES: usize = 100;

type Answer = Result<Reply, RequestError>;

pub struct FakeCluster {
    rng: Rng,
    blocks: BTreeMap<Hash, bytes::Bytes>,
    uploads: BTreeMap<UploadId, Upload>,
    documents: BTreeMap<DocumentId, Document>,
    removed: BTreeSet<DocumentId>,
    fields: BTreeMap<DocumentId, TextFields>,
    jobs: BTreeMap<JobId, Job>,
    events: broadcast::Sender<Event>,
    healthy: bool,
    client: Option<Author>,
}

struct Upload {
    name: String,
    retention: Retention,
    document: Option<DocumentId>,
    body: Body,
    chunks: BTreeMap<u32, BlockRef>,
}

/// Unless `healthy`, the node reports that it has no quorum.
pub fn node(healthy: bool) -> NodeHandle {
    let (events, _) = broadcast::channel(64);
    let mut cluster = FakeCluster {
        rng: Rng::from_u64(7),
        blocks: BTreeMap::new(),
        uploads: BTreeMap::new(),
        documents: BTreeMap::new(),
        removed: BTreeSet::new(),
        fields: BTreeMap::new(),
        jobs: BTreeMap::new(),
        events: events.clone(),
        healthy,
        client: None,
    };
    NodeHandle::mock(events, move |request| cluster.answer(request))
}

fn error(code: ErrorCode, message: &str) -> RequestError {
    RequestError { code, message: message.to_owned(), hint: "do something about it".to_owned() }
}

fn not_found() -> RequestError {
    error(ErrorCode::NotFound, "there is no such thing")
}

impl FakeCluster {
    #[expect(clippy::too_many_lines, reason = "one flat match over all requests")]
    fn answer(&mut self, request: Request) -> Answer {
        if !self.healthy && request != Request::Cluster {
            return Err(error(ErrorCode::NoQuorum, "there is no leader"));
        }
        match request {
            Request::OpenUpload { name, retention, document } => {
                let upload = UploadId::random(&mut self.rng);
                let opened = Upload { name, retention, document, body: Body::Text, chunks: BTreeMap::new() };
                self.uploads.insert(upload, opened);
                Ok(Reply::UploadOpened { upload })
            }
            Request::UploadChunk { upload, position, hash, bytes } => {
                assert_eq!(hash, Hash::of(&bytes), "the hash names the chunk");
                let chunks = &mut self.uploads.get_mut(&upload).ok_or_else(not_found)?.chunks;
                chunks.insert(position, BlockRef { hash, bytes: bytes.len() as u32 });
                self.blocks.insert(hash, bytes);
                Ok(Reply::Done)
            }
            Request::DescribeUpload { upload, details, .. } => {
                let upload = self.uploads.get_mut(&upload).ok_or_else(not_found)?;
                upload.body = details.word_list.map_or(Body::Text, |title| Body::WordList { title });
                Ok(Reply::Done)
            }
            Request::KeepUpload { upload } => {
                self.uploads.get(&upload).map(|_| Reply::Done).ok_or_else(not_found)
            }
            Request::FinishUpload { upload, .. } => self.finish_upload(upload),
            Request::AbortUpload { upload } => {
                self.uploads.remove(&upload).map(|_| Reply::Done).ok_or_else(not_found)
            }
            Request::ListFields { document } => {
                let mut fields = self.fields.clone();
                fields.retain(|id, _| document.is_none_or(|document| document == *id));
                Ok(Reply::Fields(fields, Default::default()))
            }
            Request::SetFields { texts } => {
                self.fields.extend(texts);
                Ok(Reply::Done)
            }
            Request::RenameDocument { document, name } => {
                self.documents.get_mut(&document).ok_or_else(not_found)?.name = name;
                Ok(Reply::Done)
            }
            Request::GetTextsVersion => Ok(Reply::TextsVersion(self.rng.below(u64::MAX))),
            Request::ListSavedAnswers => Ok(Reply::Documents(Vec::new())),
            Request::ListTexts => {
                let documents = self.documents.values().cloned().collect();
                Ok(Reply::Texts {
                    version: 0,
                    documents,
                    fields: self.fields.clone(),
                    identities: Default::default(),
                    tables: TableListing::default().encode(),
                })
            }
            Request::Edit { .. } => Ok(Reply::Edited(Box::default())),
            Request::ReadCatalogue { query } => Ok(Reply::Catalogue(match query {
                catalogue::Query::Labels(_) => catalogue::Answer::Labels(None),
                Query::Trash { .. } => catalogue::Answer::Trash(Default::default()),
                Query::WordRules => catalogue::Answer::WordRules(Default::default()),
                Query::Rounds => catalogue::Answer::Rounds(Vec::new()),
                Query::Doubts => catalogue::Answer::Doubts(Default::default()),
                Query::HandIns { .. } => catalogue::Answer::HandIns(Vec::new()),
                Query::Files { .. } => {
                    catalogue::Answer::Files { folder: None, files: Vec::new(), has_more: false }
                }
                Query::TextsOfFile(_)
                | Query::TextsOfMembers { .. }
                | Query::TextsOfSource(_)
                | Query::EarlierVersions(_) => catalogue::Answer::Texts(Vec::new()),
            })),
            Request::ListDocuments => Ok(Reply::Documents(self.documents.values().cloned().collect())),
            Request::GetDocument { document } => {
                let document = self.documents.get(&document).ok_or_else(not_found)?;
                Ok(Reply::Document(Box::new(document.clone())))
            }
            Request::DeleteDocument { .. } => unreachable!("the server deletes texts in one commit"),
            Request::DeleteTexts { ids, .. } => {
                self.documents.retain(|id, _| !ids.contains(id));
                self.removed.extend(ids);
                Ok(Reply::Done)
            }
            Request::ReadBlock { block } => {
                self.blocks.get(&block.hash).cloned().map(Reply::Block).ok_or_else(not_found)
            }
            Request::SubmitJob { job, documents, options, kind, .. } => {
                self.submit(job, documents, options, kind)
            }
            Request::ListJobs => Ok(Reply::Jobs(self.jobs.values().cloned().collect())),
            Request::GetJob { job } => {
                let before = self.job(job)?;
                self.run(job)?;
                Ok(Reply::Job(Box::new(before)))
            }
            Request::AwaitJob { job } => {
                self.run(job)?;
                self.job(job).map(|job| Reply::Job(Box::new(job)))
            }
            Request::CancelJob { job } => {
                let job = self.jobs.get_mut(&job).ok_or_else(not_found)?;
                job.state = JobState::Cancelled { at: Time::ZERO };
                Ok(Reply::Done)
            }
            Request::ForgetJob { job } => match self.jobs.get(&job).ok_or_else(not_found)?.state {
                JobState::Running => Err(error(ErrorCode::Conflict, "it still runs")),
                _ => {
                    self.jobs.remove(&job);
                    Ok(Reply::Done)
                }
            },
            Request::For { client, request } => {
                self.client = Some(client);
                let answer = self.answer(*request);
                self.client = None;
                answer
            }
            Request::Cluster => Ok(Reply::Cluster(Box::new(self.view()))),
            Request::AskMembers => Ok(Reply::Answers(Vec::new())),
            Request::GetKey { .. }
            | Request::ListKeys { .. }
            | Request::ChangeKey { .. }
            | Request::WatchKeys { .. }
            | Request::ReadEntry { .. }
            | Request::TakeState => Err(not_found()),
            Request::Transfer { .. }
            | Request::RemoveMember { .. }
            | Request::Pardon { .. }
            | Request::HoldWrites { .. }
            | Request::AcceptServerTasks
            | Request::ServerTaskDone { .. }
            | Request::Survey { .. }
            | Request::SetMetered { .. }
            | Request::SetPolicy { .. }
            | Request::Report { .. }
            | Request::Leave { .. } => Ok(Reply::Done),
        }
    }

    fn view(&self) -> ClusterView {
        ClusterView {
            node: NodeId::from_bytes([1; 10]),
            cluster: None,
            term: 1,
            leader: self.healthy.then(|| NodeId::from_bytes([1; 10])),
            quorum: QuorumView {
                voters: 1,
                online: 1,
                needed: 1,
                can_lose: 0,
                machines: 1,
                machines_can_lose: 0,
                healthy: self.healthy,
            },
            members: Vec::new(),
            trouble: (!self.healthy).then(|| "one of three voters is online".to_owned()),
            remedy: (!self.healthy).then(|| "start the others".to_owned()),
            trouble_code: (!self.healthy).then_some(TroubleCode::NoMajority),
            warning: None,
            problems: Vec::new(),
            level: Level::NEWEST,
            incomplete: Vec::new(),
            blocked: Vec::new(),
            word_rules: Default::default(),
            votes: None,
            terms: Vec::new(),
        }
    }

    fn finish_upload(&mut self, upload: UploadId) -> Answer {
        let Upload { name, retention, document, body, chunks } =
            self.uploads.remove(&upload).ok_or_else(not_found)?;
        assert!(
            (0..).zip(chunks.keys()).all(|(expected, position)| expected == *position),
            "chunks without a gap"
        );
        let blocks: Vec<BlockRef> = chunks.into_values().collect();
        let document = Document {
            id: document.unwrap_or_else(|| DocumentId::random(&mut self.rng)),
            name,
            bytes: blocks.iter().map(|block| u64::from(block.bytes)).sum(),
            blocks,
            added_at: Time::from_millis(1),
            expires_at: (retention == Retention::Transient).then(|| Time::from_millis(2)),
            origin: None,
            by: self.client.clone(),
            body,
        };
        if self.removed.contains(&document.id) {
            return Err(not_found());
        }
        self.documents.insert(document.id, document.clone());
        Ok(Reply::Document(Box::new(document)))
    }

    /// A job runs only when it is first queried, so that tests have something to await.
    fn submit(
        &mut self,
        job: Option<JobId>,
        documents: Vec<DocumentId>,
        options: JobOptions,
        kind: JobKind,
    ) -> Answer {
        if documents.iter().any(|document| !self.documents.contains_key(document)) {
            return Err(not_found());
        }
        let id = job.unwrap_or_else(|| JobId::random(&mut self.rng));
        let job = Job {
            left_out: Default::default(),
            id,
            documents,
            options,
            submitted_at: Time::from_millis(3),
            state: JobState::Running,
            kind,
            by: None,
        };
        self.jobs.insert(id, job.clone());
        Ok(Reply::Job(Box::new(job)))
    }

    fn job(&self, id: JobId) -> Result<Job, RequestError> {
        self.jobs.get(&id).cloned().ok_or_else(not_found)
    }

    fn run(&mut self, id: JobId) -> Result<(), RequestError> {
        let job = self.job(id)?;
        if job.state == JobState::Running {
            let result = self.count(&job);
            let done = Job { state: JobState::Done(Box::new(result)), ..job.clone() };
            self.jobs.insert(id, done.clone());
            // There may be no subscriber.
            let _heard = self.events.send(Event::Progress(vec![progress(&job)]));
            let _heard = self.events.send(Event::Job(Box::new(done)));
        }
        Ok(())
    }

    fn count(&mut self, job: &Job) -> JobResult {
        let mode = job.options.mode;
        let count = |document: &DocumentId| {
            let mut blocks = self.documents[document].blocks.iter().map(|block| &self.blocks[&block.hash]);
            match job.kind {
                JobKind::Words => {
                    let partials = blocks.map(|block| Partial::of(mode, block).unwrap());
                    Partial::join_all(mode, partials).unwrap().close()
                }
                JobKind::Sequences(length) => {
                    let mut sequences = NgramCounter::new(mode, length, usize::MAX);
                    blocks.try_for_each(|block| sequences.count(block)).unwrap();
                    sequences.close().unwrap()
                }
            }
        };
        let tables: Vec<Table> = job.documents.iter().map(count).collect();
        let table = Table::merge(mode, &tables);
        let summary = Summary::of(&table, job.options.top as usize);
        let bytes = summary.totals.bytes;
        let (table, ranges) = self.store(&table);
        let several = tables.iter().filter(|_| tables.len() > 1);
        let documents = several.map(Table::totals).collect();
        let worker = WorkerShare {
            node: NodeId::from_bytes([1; 10]),
            name: "Quiet Heron".to_owned(),
            kind: Kind::Server,
            bytes,
            tasks: 1,
        };
        JobResult { summary, documents, table, ranges, workers: vec![worker], micros: 1_500_000 }
    }

    /// Stores a table in as many ranges as possible.
    fn store(&mut self, table: &Table) -> (Vec<BlockRef>, Vec<TableRange>) {
        let (mut blocks, mut ranges) = (Vec::new(), Vec::new());
        let (mut from, mut begun) = (Vec::new(), 0);
        let mut cut = |from: Vec<u8>, range: &[u8]| {
            let range: Vec<BlockRef> =
                range.chunks(TABLE_BLOCK_BYTES).map(|block| self.keep(block)).collect();
            ranges.push(TableRange { from, blocks: range.len() as u32 });
            blocks.extend(range);
        };
        let mut entries = table.entries();
        while let Some(Entry { word, offset, .. }) = entries.next_entry() {
            if is_landmark(word) {
                cut(std::mem::replace(&mut from, word.to_vec()), &table.as_bytes()[begun..offset as usize]);
                begun = offset as usize;
            }
        }
        cut(from, &table.as_bytes()[begun..]);
        (blocks, ranges)
    }

    fn keep(&mut self, bytes: &[u8]) -> BlockRef {
        let hash = Hash::of(bytes);
        self.blocks.insert(hash, bytes::Bytes::copy_from_slice(bytes));
        BlockRef { hash, bytes: bytes.len() as u32 }
    }
}

fn progress(job: &Job) -> JobProgress {
    JobProgress {
        job: job.id,
        stage: Stage::Counting,
        tasks: 2,
        tasks_done: 1,
        bytes: 10,
        bytes_done: 5,
        bytes_per_second: 5,
        seconds_left: Some(1),
        reassigned: 0,
        lacking: 0,
        workers: Vec::new(),
    }
}

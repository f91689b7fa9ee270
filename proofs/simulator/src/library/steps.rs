//! The steps of the catalogue's clients: which requests each sends, and what follows from its last reply.

use super::folder::Folder;
use super::model::{MARK, Model, Promises, Source, Version};
use super::{Library, SECOND_DAY};
use base::ids::{DocumentId, Hash, JobId, NodeId, UploadId};
use base::rng::Rng;
use base::time::Duration;
use bytes::Bytes;
use catalogue::identity::Intent;
use catalogue::{Answer, Edit, Fields, File, Origin, Placement, Pupil, Query, Rights, RoundKey, Upload};
use node::api::{ErrorCode, Reply, Request, RequestError};
use node::state_machine::{Author, JobKind, JobOptions, JobState, Retention, TextFields};
use std::collections::BTreeMap;
use words::Mode;

const BROWSER: NodeId = NodeId::from_bytes([7; 10]);

/// The script's texts. Each has as many words as its day's number.
const REPORTS: [&str; 2] = ["monday", "tuesday rain"];

pub enum Step {
    /// A retry has the same `id`.
    Upload {
        version: Version,
        name: String,
        id: DocumentId,
        details: Box<Upload>,
    },
    OpenRound,
    /// Lists the texts. The promises are those at its start.
    Read(Promises),
    /// Compares the folder with the room's files.
    Compare,
    Edit(Edit),
    /// Lists the project's doubts, to answer them.
    FindDoubts,
    /// Looks for a file's text, to type a field.
    FindFile(Version),
    Mark(DocumentId, Source),
    /// Looks for the texts of a missing file, to erase them.
    FindInTrash(&'static str),
    Erase(Vec<DocumentId>),
    StoreReport {
        day: usize,
        id: DocumentId,
    },
    CountReport {
        day: usize,
        id: DocumentId,
        job: JobId,
    },
    /// It keeps its count.
    DeleteReport(DocumentId),
}

fn mark(source: Source) -> TextFields {
    [(MARK.to_owned(), source.to_string())].into()
}

fn edit(edit: Edit) -> Request {
    Request::Edit { edit: Box::new(edit), rights: Rights::All }
}

/// The requests of an upload, by their stages.
fn upload_request(
    stage: u8,
    upload: Option<UploadId>,
    open: Request,
    details: Upload,
    bytes: Bytes,
) -> Option<Request> {
    let Some(upload) = upload else { return Some(open) };
    match stage {
        1 => Some(Request::DescribeUpload { upload, details: Box::new(details), rights: Rights::All }),
        2 => Some(Request::UploadChunk { upload, position: 0, hash: Hash::of(&bytes), bytes }),
        3 => Some(Request::FinishUpload { upload, origin: None }),
        _ => None,
    }
}

impl Step {
    /// The mark is typed only once, and must pass to all later versions.
    pub fn correction(version: Version, model: &Model, rng: &mut Rng) -> Step {
        let fields = if model.is_marked(version.source) {
            Fields::new()
        } else {
            Origin::Typed.of(mark(version.source))
        };
        let details = Box::new(Upload::new(Placement::File { file: None, intent: Intent::Replace }, fields));
        Step::Upload { version, name: version.source.to_string(), id: DocumentId::random(rng), details }
    }

    /// All essays have the same title.
    pub fn hand_in(version: Version, rng: &mut Rng) -> Step {
        let pupil = Pupil::new(BROWSER, &version.source.to_string());
        let details = Box::new(Upload::new(Placement::HandIn { round: 1, pupil }, Fields::new()));
        Step::Upload { version, name: "week 1/essay".to_owned(), id: DocumentId::random(rng), details }
    }

    pub fn of_script(id: DocumentId, job: JobId) -> Vec<Step> {
        let day = |day| [Step::StoreReport { day, id }, Step::CountReport { day, id, job }];
        day(1).into_iter().chain([Step::DeleteReport(id)]).chain(day(2)).collect()
    }

    /// `None` once all its requests have been answered.
    pub fn request(&mut self, stage: u8, upload: Option<UploadId>, model: &Model) -> Option<Request> {
        let open = |name: &str, id| Request::OpenUpload {
            name: name.to_owned(),
            retention: Retention::Keep,
            document: Some(id),
        };
        Some(match self {
            Step::Upload { version, name, id, details } => {
                let request = upload_request(
                    stage,
                    upload,
                    open(name, *id),
                    Upload::clone(details),
                    version.content(),
                )?;
                match version.source {
                    Source::Pupil(_) => Request::For {
                        client: Author { id: BROWSER, name: version.source.to_string() },
                        request: Box::new(request),
                    },
                    Source::Essay(_) | Source::File(_) => request,
                }
            }
            Step::StoreReport { day, id } => {
                let details = Upload::new(Placement::ALONE, Fields::new());
                upload_request(stage, upload, open("report", *id), details, REPORTS[*day - 1].into())?
            }
            Step::CountReport { job, .. } if stage == 1 => Request::AwaitJob { job: *job },
            _ if stage > 0 => return None,
            Step::CountReport { id, job, .. } => {
                let options = JobOptions { mode: Mode::Whitespace, top: 1, verify: 1 };
                Request::SubmitJob {
                    job: Some(*job),
                    documents: vec![*id],
                    options,
                    kind: JobKind::Words,
                    left_out: Vec::new(),
                }
            }
            Step::DeleteReport(id) => {
                Request::DeleteTexts { ids: vec![*id], rows: Vec::new(), keeps_results: true }
            }
            Step::OpenRound => edit(Edit::OpenRound { name: "week 1".to_owned(), key: RoundKey(1) }),
            Step::Read(promises) => {
                *promises = model.promises();
                Request::ListTexts
            }
            Step::Compare => Request::ReadCatalogue { query: Query::Files { after: None } },
            Step::Edit(change) => edit(change.clone()),
            Step::FindDoubts => Request::ReadCatalogue { query: Query::Doubts },
            Step::FindFile(_) => Request::ListTexts,
            Step::Mark(text, source) => Request::SetFields { texts: [(*text, mark(*source))].into() },
            Step::FindInTrash(_) => Request::ReadCatalogue { query: Query::Trash { after: None } },
            Step::Erase(texts) => edit(Edit::Erase(texts.clone())),
        })
    }

    /// A project repeats none of these, but compares again.
    pub fn is_of_pass(&self) -> bool {
        matches!(self, Step::Edit(_) | Step::Upload { version: Version { source: Source::File(_), .. }, .. })
    }

    pub fn pause_after(&self, has_succeeded: bool, is_last: bool, rng: &mut Rng) -> Duration {
        match self {
            Step::DeleteReport(_) if has_succeeded => SECOND_DAY,
            Step::StoreReport { .. } if !has_succeeded => Duration::from_secs(5),
            Step::Upload { .. } if is_last => rng.between(Duration::from_millis(500), Duration::from_secs(4)),
            _ if has_succeeded => Duration::ZERO,
            _ => Duration::from_millis(300),
        }
    }
}

impl Library {
    /// Returns the steps that come next, before the client's other ones.
    pub(super) fn conclude(
        &mut self,
        step: Step,
        result: Result<Reply, RequestError>,
    ) -> Result<Vec<Step>, String> {
        let reply = match result {
            Ok(reply) => reply,
            Err(error) => return Ok(Vec::from_iter(after_refusal(step, &error))),
        };

        match (step, reply) {
            (Step::Upload { version, details, .. }, _) => {
                self.model.stored(version);
                if details.fields.contains_key(MARK) {
                    self.model.marked(version.source);
                }
            }
            (Step::Read(promises), Reply::Texts { documents, fields, identities, .. }) => {
                self.model.check_read(&promises, &documents, &fields, &identities)?
            }
            (Step::Compare, Reply::Catalogue(Answer::Files { files, .. })) => {
                return Ok(self.pass(&files.into_iter().collect()));
            }
            (Step::FindDoubts, Reply::Catalogue(Answer::Doubts(open))) => {
                if let Some(doubt) = open.doubts.first() {
                    let answer = Edit::Answer { doubt: doubt.id, decision: self.folder.decide(doubt) };
                    return Ok(vec![Step::Edit(answer), Step::FindDoubts]);
                }
                self.folder.files.values().for_each(|version| self.model.set_in_doubt(version.source, false));
            }
            (Step::FindFile(version), Reply::Texts { documents, identities, .. }) => {
                let text = documents.iter().find(|text| {
                    self.model.version_of(text) == Some(version) && !identities.is_earlier(text.id)
                });
                return Ok(Vec::from_iter(text.map(|text| Step::Mark(text.id, version.source))));
            }
            (Step::Mark(_, source), _) => self.model.marked(source),
            (Step::FindInTrash(path), Reply::Catalogue(Answer::Trash(page))) => {
                // A file that was overwritten can have had the same path.
                let latest = page.texts.iter().find(|text| text.name == path && !text.is_earlier_version);
                let together =
                    page.texts.iter().filter(|text| latest.is_some_and(|latest| latest.since == text.since));
                return Ok(vec![Step::Erase(together.map(|text| text.id).collect())]);
            }
            (Step::CountReport { day, .. }, Reply::Job(job)) => {
                if matches!(&job.state, JobState::Done(result) if result.summary.totals.total != day as u64) {
                    return Err("a count of a deleted text was given for a later one".to_owned());
                }
            }
            _ => {}
        }
        Ok(Vec::new())
    }

    /// The steps that make the room equal to the folder, as `wordraft open --project` takes them.
    fn pass(&mut self, known: &BTreeMap<String, File>) -> Vec<Step> {
        let difference = self.folder.listing().compare(known, Folder::options(), &str::to_owned);
        let mut steps: Vec<Step> = difference.edits().into_iter().map(Step::Edit).collect();
        for reading in difference.unread {
            let version = self.folder.files[reading.path.as_str()];
            let name = reading.path.clone();
            let details = Upload::new(
                Placement::Project { reading: reading.clone(), part: String::new() },
                Fields::new(),
            );
            let id = DocumentId::random(&mut self.rng);
            self.folder.sent.insert(id, version.source);
            steps.push(Step::Upload { version, name, id, details: Box::new(details) });
            steps.push(Step::Edit(Edit::FinishFile(reading)));
        }

        if steps.is_empty() {
            self.folder.files.values().for_each(|version| self.model.set_present(version.source, true));
            steps.push(Step::FindDoubts);
        } else {
            steps.push(Step::Compare);
        }
        steps
    }
}

/// Most steps are repeated, since their outcome may be unknown.
fn after_refusal(step: Step, error: &RequestError) -> Option<Step> {
    let is_done = match &step {
        Step::OpenRound => error.message.starts_with("there is a round"),
        Step::Mark(..) | Step::Erase(_) | Step::DeleteReport(_) => error.code == ErrorCode::NotFound,
        Step::CountReport { .. } => error.code == ErrorCode::Reused,
        _ => false,
    };
    (!is_done).then_some(step)
}

//! A person who uploads texts that may be versions of each other, and answers the room's questions.
//!
//! Nobody else changes these texts, and each upload is repeated under its id until its outcome is known. Every listing must therefore
//! show exactly what the [model](crate::doubts) expects.

use crate::doubts::{Case, Effect, GRADE, Offer};
use crate::workload::Call;
use base::ids::{DocumentId, Hash, NodeId, UploadId};
use base::rng::Rng;
use base::time::{Duration, Time};
use bytes::Bytes;
use catalogue::identity::Doubt;
use catalogue::{Rights, Upload};
use node::api::{Reply, Request, RequestError};
use node::identities::Identities;
use node::state_machine::{Document, Retention, TextFields};
use node::{Input, RequestId};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::Range;

/// The last part of the library's range.
const REQUESTS: Range<u64> = 900_000..1_000_000;

const UPLOADS_PER_CASE: u32 = 4;
const PAUSE_MAX: Duration = Duration::from_secs(1);

/// Each step is one request.
#[derive(Clone, Copy)]
enum Step {
    Open,
    Describe,
    Store,
    Finish,
    Cancel,
    List,
    Grade(DocumentId),
}

const UPLOAD: [Step; 4] = [Step::Open, Step::Describe, Step::Store, Step::Finish];

/// A text whose upload has begun, and that is neither stored nor cancelled.
struct Draft {
    id: DocumentId,
    offer: Offer,
}

/// A text as a listing shows it.
#[derive(Debug, PartialEq)]
struct Listed {
    name: String,
    fields: TextFields,
    /// The current version, if this is an earlier one.
    replaced_by: Option<DocumentId>,
}

pub struct Uploader {
    rng: Rng,
    case: Case,
    /// The number of uploads that have begun.
    uploads: u32,
    /// The names of the cases whose texts are checked.
    names: BTreeSet<String>,
    expected: BTreeMap<DocumentId, Listed>,
    draft: Option<Draft>,
    steps: VecDeque<Step>,
    /// The upload that was opened last. All its requests go to one member.
    upload: Option<UploadId>,
    /// The member whose reply is due.
    waits_for: Option<NodeId>,
    rests_until: Time,
    requests: u64,
    /// The number of questions that the room has rightly asked.
    pub doubts: u64,
}

impl Uploader {
    pub fn new(mut rng: Rng) -> Uploader {
        Uploader {
            case: Case::new(0, &mut rng),
            rng,
            uploads: 0,
            names: BTreeSet::new(),
            expected: BTreeMap::new(),
            draft: None,
            steps: VecDeque::new(),
            upload: None,
            waits_for: None,
            rests_until: Time::ZERO,
            requests: REQUESTS.start,
            doubts: 0,
        }
    }

    pub fn has_sent(id: RequestId) -> bool {
        REQUESTS.contains(&id.0)
    }

    pub fn is_idle(&self) -> bool {
        self.waits_for.is_none()
    }

    pub fn has_finished(&self) -> bool {
        self.steps.is_empty()
    }

    /// Takes the next step at any member. Once the faults have ended, no further upload begins.
    pub fn act(&mut self, now: Time, members: &[NodeId], is_troubled: bool) -> Option<Call> {
        if members.is_empty() || !self.is_idle() || now < self.rests_until {
            return None;
        }
        if self.has_finished() && is_troubled {
            self.begin_upload();
        }

        let member = members[self.rng.below(members.len() as u64) as usize];
        self.ask(member)
    }

    fn begin_upload(&mut self) {
        if self.uploads.is_multiple_of(UPLOADS_PER_CASE) {
            self.case = Case::new(self.uploads, &mut self.rng);
            self.names.extend(self.case.names.clone());
        }
        self.uploads += 1;

        let offer = self.case.draw_offer(&mut self.rng);
        self.draft = Some(Draft { id: DocumentId::random(&mut self.rng), offer });
        self.steps = UPLOAD.into();
    }

    fn ask(&mut self, node: NodeId) -> Option<Call> {
        let request = self.request(*self.steps.front()?);
        self.requests += 1;
        self.waits_for = Some(node);
        Some(Call { node, input: Input::request(RequestId(self.requests), request) })
    }

    fn request(&self, step: Step) -> Request {
        let draft = || self.draft.as_ref().expect("an upload has begun");
        let upload = || self.upload.expect("an upload was opened");
        match step {
            Step::Open => Request::OpenUpload {
                name: draft().offer.source.name.clone(),
                retention: Retention::Keep,
                document: Some(draft().id),
            },
            Step::Describe => {
                let details = Upload::new(draft().offer.placement(), draft().offer.given_fields());
                Request::DescribeUpload { upload: upload(), details: Box::new(details), rights: Rights::All }
            }
            Step::Store => {
                let bytes = Bytes::from(format!("the text {}", draft().id));
                Request::UploadChunk { upload: upload(), position: 0, hash: Hash::of(&bytes), bytes }
            }
            Step::Finish => Request::FinishUpload { upload: upload(), origin: None },
            Step::Cancel => Request::AbortUpload { upload: upload() },
            Step::List => Request::ListTexts,
            Step::Grade(text) => Request::SetFields { texts: [(text, grade_of(text))].into() },
        }
    }

    /// Judges a reply, and returns the next request to the same member.
    pub fn answer(&mut self, now: Time, result: Result<Reply, RequestError>) -> Result<Option<Call>, String> {
        let node = self.waits_for.take().ok_or("a request of the uploader was answered twice")?;
        self.rests_until = now + self.rng.between(Duration::ZERO, PAUSE_MAX);
        let Ok(reply) = result else {
            self.prepare_retry();
            return Ok(None);
        };

        match (self.steps.pop_front().expect("it has sent a request"), reply) {
            (Step::Open, Reply::UploadOpened { upload }) => self.upload = Some(upload),
            (Step::Finish, Reply::InDoubt(doubt)) => self.conclude_upload(Some(&doubt))?,
            (Step::Finish, _) => self.conclude_upload(None)?,
            (Step::List, Reply::Texts { documents, fields, identities, .. }) => {
                self.check_listing(&documents, &fields, &identities)?
            }
            (Step::Grade(text), _) => {
                self.expected.get_mut(&text).expect("it was stored").fields.extend(grade_of(text))
            }
            _ => {}
        }
        Ok(self.ask(node))
    }

    fn conclude_upload(&mut self, doubt: Option<&Doubt>) -> Result<(), String> {
        let Draft { id, offer } = self.draft.take().expect("an upload has begun");
        let effect = self.case.effect_of(&offer, |_| false);
        effect.check_question(&offer, doubt)?;

        if doubt.is_none() {
            self.record(id, &offer, &effect);
            return Ok(());
        }

        // The first listing shows that the question has changed nothing. The answer needs no second upload.
        self.doubts += 1;
        self.draft = offer.draw_answer(&mut self.rng).map(|offer| Draft { id, offer });
        self.steps = match self.draft {
            Some(_) => [Step::List, Step::Describe, Step::Finish].into(),
            None => [Step::List, Step::Cancel, Step::List].into(),
        };
        Ok(())
    }

    /// Expects a text that the room has acknowledged. It has the grade of the text that it replaces, and no other.
    fn record(&mut self, id: DocumentId, offer: &Offer, effect: &Effect) {
        let mut fields = offer.source.fields();
        if let Effect::Replaces(old) = *effect {
            fields.extend(self.expected[&old].fields.clone());
            for (version, listed) in &mut self.expected {
                if listed.replaced_by.unwrap_or(*version) == old {
                    listed.replaced_by = Some(id);
                }
            }
        }

        self.steps = [Step::List].into();
        if !fields.contains_key(GRADE) && self.rng.below(3) > 0 {
            self.steps.push_back(Step::Grade(id));
        }
        self.expected.insert(id, Listed { name: offer.source.name.clone(), fields, replaced_by: None });
        self.case.record(id, offer, effect);
    }

    /// The next request may go to another member, which does not have the open upload.
    fn prepare_retry(&mut self) {
        if self.draft.is_some() {
            self.steps = UPLOAD.into();
        }
        self.steps.retain(|step| !matches!(step, Step::Cancel));
    }

    /// The outcome of a request to a member that has crashed is unknown.
    pub fn lost(&mut self, node: NodeId) {
        if self.waits_for.take_if(|member| *member == node).is_some() {
            self.prepare_retry();
        }
    }

    /// A restored or recovered cluster may have any earlier state of the cases so far, so only later ones are checked.
    pub fn start_over(&mut self) {
        self.uploads = self.uploads.next_multiple_of(UPLOADS_PER_CASE);
        self.names.clear();
        self.expected.clear();
        self.draft = None;
        self.steps.clear();
    }

    pub fn check_listing(
        &self,
        texts: &[Document],
        fields: &BTreeMap<DocumentId, TextFields>,
        identities: &Identities,
    ) -> Result<(), String> {
        let mut found = BTreeMap::new();
        for text in texts.iter().filter(|text| self.names.contains(&text.name)) {
            let listed = Listed {
                name: text.name.clone(),
                fields: fields.get(&text.id).cloned().unwrap_or_default(),
                replaced_by: identities.replaced_by(text.id),
            };
            found.insert(text.id, listed);
        }

        let differs = |id: &&DocumentId| found.get(id) != self.expected.get(id);
        let Some(id) = found.keys().chain(self.expected.keys()).find(differs) else { return Ok(()) };
        let [found, expected] = [&found, &self.expected].map(|texts| described(texts.get(id)));
        Err(format!("the text {id} is listed as {found} instead of {expected}"))
    }
}

fn described(text: Option<&Listed>) -> String {
    let Some(Listed { name, fields, replaced_by }) = text else { return "missing".to_owned() };
    let mut details: Vec<_> = fields.iter().map(|(field, value)| format!("{field} {value}")).collect();
    details.extend(replaced_by.map(|current| format!("an earlier version of {current}")));
    if details.is_empty() {
        format!("{name:?} without fields")
    } else {
        format!("{name:?} ({})", details.join(", "))
    }
}

/// The value names the text, so a grade on another source is noticed.
fn grade_of(text: DocumentId) -> TextFields {
    [(GRADE.to_owned(), text.to_string())].into()
}

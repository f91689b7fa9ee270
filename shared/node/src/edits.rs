//! Carries out requests that concern the catalogue: reads the current state, plans one commit, and plans again after a conflict.

use crate::api::{Reply, RequestError};
use crate::config::Mutation;
use crate::context::{Acting, Env};
use crate::contract::RequestId;
use crate::proposals::{self, Finished, Proposals};
use crate::state_machine::{Author, Document, Lent, NewText, Outcome, Rejection, StateMachine, Uploaded};
use crate::{errors, permissions, requests};
use base::ids::DocumentId;
use base::time::Time;
use catalogue::identity::{InDoubt, Intent};
use catalogue::{
    Commit, Edit, Fate, Home, Placement, Plan, Planner, Query, Refusal, Report, Rights, Step, TableVersion,
    Upload,
};
use std::collections::BTreeMap;

#[derive(Debug, Default)]
pub(crate) struct Edits {
    pending: BTreeMap<RequestId, Pending>,
}

#[derive(Clone, Debug)]
pub(crate) enum Wish {
    Upload(Box<NewText>, Upload),
    Edit(Edit),
    Query(Query),
}

#[derive(Debug)]
struct Pending {
    wish: Wish,
    rights: Rights,
    /// For all attempts together. Members keep an upload's blocks only so long.
    expires_at: Time,
    stage: Stage,
}

#[derive(Debug)]
enum Stage {
    /// It waits until this node has applied every acknowledged change.
    Reading,
    Committing(Report),
    /// Only with [`Mutation::CommitsInTwoSteps`]: these steps follow in a separate commit.
    Halfway(Report, Vec<Step>),
}

/// `None` while the request is under way.
type Progress = Result<Option<Reply>, RequestError>;

/// A request that has ended.
pub(crate) struct Ended {
    pub request: RequestId,
    pub result: Result<Reply, RequestError>,
    /// The id of its upload.
    pub upload: Option<DocumentId>,
}

impl Edits {
    pub fn begin(
        &mut self,
        env: &mut Acting<'_>,
        proposals: &mut Proposals,
        request: RequestId,
        wish: Wish,
        rights: Rights,
    ) -> Option<Ended> {
        let rights = if permissions::manages(env, env.me) { rights } else { Rights::Own(Some(env.me)) };
        let expires_at = env.now + env.config.request_timeout;
        let mut pending = Pending { wish, rights, expires_at, stage: Stage::Reading };

        // A text that replaces nothing depends on nothing, which saves most uploads a round trip.
        let is_independent = matches!(
            &pending.wish,
            Wish::Upload(
                _,
                Upload { placement: Placement::File { intent: Intent::Add(InDoubt::KeepBoth), .. }, .. }
            )
        );
        let mut work = Work { env, proposals, request, pending: &mut pending };
        let progress = if is_independent { work.plan() } else { work.read() };
        self.settle(proposals, request, pending, progress)
    }

    pub fn is_waiting_for(&self, finished: &Finished) -> bool {
        self.pending.contains_key(&finished.request())
    }

    pub fn finished(
        &mut self,
        env: &mut Acting<'_>,
        proposals: &mut Proposals,
        finished: Finished,
    ) -> Option<Ended> {
        let request = finished.request();
        let mut pending = self.pending.remove(&request)?;
        let outcome = match finished {
            Finished::Read { result, .. } | Finished::Write { result, .. } => result.map(|()| Outcome::Done),
            Finished::Call { result, .. } => result,
        };
        let progress = outcome
            .and_then(|outcome| Work { env, proposals, request, pending: &mut pending }.advance(outcome));
        self.settle(proposals, request, pending, progress)
    }

    fn settle(
        &mut self,
        proposals: &mut Proposals,
        request: RequestId,
        pending: Pending,
        progress: Progress,
    ) -> Option<Ended> {
        let Some(result) = progress.transpose() else {
            proposals.expire_at(request, pending.expires_at);
            self.pending.insert(request, pending);
            return None;
        };
        let upload = if let Wish::Upload(text, _) = pending.wish { Some(text.id) } else { None };
        Some(Ended { request, result, upload })
    }

    /// Lets the uploads time out now.
    pub fn give_up_texts(&mut self, proposals: &mut Proposals, now: Time) {
        for (request, pending) in &mut self.pending {
            if matches!(pending.wish, Wish::Upload(..)) {
                pending.expires_at = now;
                proposals.expire_at(*request, now);
            }
        }
    }

    pub fn abandon(&mut self, request: RequestId) {
        self.pending.remove(&request);
    }
}

/// One step of one request.
struct Work<'a, 'b> {
    env: &'a mut Acting<'b>,
    proposals: &'a mut Proposals,
    request: RequestId,
    pending: &'a mut Pending,
}

impl Work<'_, '_> {
    fn advance(&mut self, outcome: Outcome) -> Progress {
        match (std::mem::replace(&mut self.pending.stage, Stage::Reading), outcome) {
            // The state has changed since the plan was made.
            (_, Outcome::Rejected(Rejection::KeyConflict { .. })) => self.read(),
            (_, Outcome::Rejected(rejection)) => Err(errors::rejected(rejection)),
            (Stage::Reading, _) => self.plan(),
            (Stage::Committing(report), _) => self.reply(report),
            (Stage::Halfway(report, steps), _) => {
                let mut commit = Commit::default();
                commit.steps = steps;
                self.propose(None, commit, Stage::Committing(report))
            }
        }
    }

    fn read(&mut self) -> Progress {
        self.pending.stage = Stage::Reading;
        self.proposals.read(self.env, self.request, proposals::Query::Catalogue);
        Ok(None)
    }

    fn plan(&mut self) -> Progress {
        sabotage_wish(self.env, &mut self.pending.wish);
        let machine = &self.env.machine;
        // The read waits for the conversion.
        if !machine.serves_texts() {
            return self.read();
        }

        match &self.pending.wish {
            Wish::Query(query) => {
                Ok(Some(Reply::Catalogue(machine.catalogue().answer(query, &Lent(machine)))))
            }
            Wish::Upload(text, upload) if machine.state().documents.contains_key(&text.id) => {
                if !machine.repeats(&document_of(text, upload, Time::ZERO, None)) {
                    return Err(errors::rejected(Rejection::OtherRequest));
                }
                self.reply(Report { upload: Some((text.id, Fate::Added)), ..Report::default() })
            }
            Wish::Upload(text, _) if machine.stored_text(text.id).is_some() => {
                Err(errors::rejected(Rejection::NoDocument(text.id)))
            }
            Wish::Upload(..) | Wish::Edit(_) => match self.make_plan() {
                Ok(plan) => self.commit(plan),
                Err(Refusal::InDoubt(doubt)) => Ok(Some(Reply::InDoubt(doubt))),
                Err(refusal) => Err(errors::refused(refusal)),
            },
        }
    }

    fn make_plan(&self) -> Result<Plan, Refusal> {
        let texts = Lent(&self.env.machine);
        let planner = Planner::new(self.env.machine.catalogue(), &texts, self.pending.rights);
        match &self.pending.wish {
            Wish::Upload(text, upload) => {
                let machine = &self.env.machine;
                let by = self
                    .env
                    .clients
                    .get(&self.request)
                    .cloned()
                    .unwrap_or_else(|| machine.author(self.env.me));
                let document = document_of(text, upload, machine.state().now, Some(by));
                planner.upload(document.as_text(machine.state().fields.all().get(&text.id)), upload)
            }
            Wish::Edit(edit) => planner.edit(edit),
            Wish::Query(_) => unreachable!("a query is answered without a plan"),
        }
    }

    /// What the plan does with the request's upload.
    fn uploaded(&self, report: &Report) -> Option<Uploaded> {
        let Wish::Upload(new, upload) = &self.pending.wish else { return None };
        if let Placement::SavedAnswer { texts } = &upload.placement {
            return Some(Uploaded::SavedAnswer { figures: NewText::clone(new), texts: texts.clone() });
        }
        if let Placement::Table(version) = &upload.placement
            && !report.is_withdrawn
            && report.doubt.is_none()
        {
            return Some(self.table_version(new, version));
        }

        let (text, fate) = report.upload.unwrap_or((new.id, Fate::Unchanged));
        match (fate, upload.word_list.clone()) {
            (Fate::Added, None) => Some(Uploaded::New(NewText::clone(new))),
            (Fate::Added, Some(title)) => Some(Uploaded::WordList { text: NewText::clone(new), title }),
            (Fate::Unchanged, _) => Some(Uploaded::Repeated { upload: new.id, text }),
        }
    }

    /// Takes the blocks that a version shares with the earlier one from that.
    fn table_version(&self, upload: &NewText, version: &TableVersion) -> Uploaded {
        let earlier = version.earlier.and_then(|id| self.env.machine.stored_text(id));
        let known = [earlier.map_or(&[][..], |manifest| &manifest.blocks), &upload.blocks].concat();
        let blocks = version.blocks.iter().filter_map(|at| known.get(*at as usize).copied()).collect();

        let mut version = version.clone();
        version.blocks.clear();
        version.home = None;
        Uploaded::Table(NewText { blocks, ..upload.clone() }, Box::new(version))
    }

    fn commit(&mut self, Plan { mut commit, report }: Plan) -> Progress {
        sabotage(self.env, &mut commit.steps);
        let uploaded = self.uploaded(&report);
        if self.env.config.broken(Mutation::CommitsInTwoSteps) && matches!(uploaded, Some(Uploaded::New(_))) {
            let steps = std::mem::take(&mut commit.steps);
            return self.propose(uploaded, commit, Stage::Halfway(report, steps));
        }
        self.propose(uploaded, commit, Stage::Committing(report))
    }

    fn propose(&mut self, uploaded: Option<Uploaded>, commit: Commit, stage: Stage) -> Progress {
        let change = proposals::Change::Commit(uploaded.map(Box::new), Box::new(commit));
        requests::change_texts(self.env, self.proposals, self.request, change)?;
        self.pending.stage = stage;
        Ok(None)
    }

    fn reply(&self, report: Report) -> Progress {
        if let Wish::Upload(figures, Upload { placement: Placement::SavedAnswer { .. }, .. }) =
            &self.pending.wish
        {
            let answer = self.env.machine.stored_text(figures.id).cloned();
            let answer = answer.ok_or_else(|| errors::rejected(Rejection::NoDocument(figures.id)))?;
            return Ok(Some(Reply::Document(Box::new(answer))));
        }

        let Some((id, _)) = report.upload else { return Ok(Some(Reply::Edited(Box::new(report)))) };
        let state = self.env.machine.state();
        let document = state.documents.get(&id).ok_or_else(|| errors::rejected(Rejection::NoDocument(id)))?;
        Ok(Some(Reply::Placed {
            document: Box::new(document.clone()),
            fields: state.fields.of(id),
            report: Box::new(report),
        }))
    }
}

/// The document that an upload would become.
fn document_of(text: &NewText, upload: &Upload, at: Time, by: Option<Author>) -> Document {
    let document = text.clone().into_document(at, by);
    match &upload.word_list {
        Some(title) => document.into_word_list(title.clone()),
        None => document,
    }
}

/// Deliberate bugs that disable a check of the planner, which the simulator must find.
fn sabotage_wish(env: &Env, wish: &mut Wish) {
    let Wish::Upload(_, upload) = wish else { return };
    match &mut upload.placement {
        Placement::File { intent, .. } if env.config.broken(Mutation::ReplacesUnasked) => {
            if *intent == Intent::Follow(InDoubt::Ask) {
                *intent = Intent::Replace;
            }
        }
        Placement::Table(version) if env.config.broken(Mutation::RivalsUnchecked) => {
            if let Some(Home::File { compared, .. }) = &mut version.home {
                compared.extend(env.machine.catalogue().tables());
            }
        }
        _ => {}
    }
}

/// Deliberate bugs of the planner, which the simulator must find.
fn sabotage(env: &Env, steps: &mut Vec<Step>) {
    if env.config.broken(Mutation::ProjectErases) {
        let trashed = steps
            .iter()
            .filter_map(|step| if let Step::FileMissing(path) = step { Some(path) } else { None });
        let erased: Vec<Step> =
            trashed.flat_map(|path| texts_of_file(&env.machine, path)).map(Step::Erase).collect();
        steps.extend(erased);
    }
    if env.config.broken(Mutation::FieldsFollowNames) {
        steps.retain(|step| !matches!(step, Step::FilesMoved(_)));
    }
}

fn texts_of_file(machine: &StateMachine, path: &str) -> Vec<DocumentId> {
    match machine.catalogue().answer(&Query::TextsOfFile(path.to_owned()), &Lent(machine)) {
        catalogue::Answer::Texts(texts) => texts,
        _ => Vec::new(),
    }
}

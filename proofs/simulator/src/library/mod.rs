//! Clients of the catalogue: authors correct essays, pupils hand in, a project follows its folder, and a reader lists the texts.
//!
//! Each client has a queue of steps, and repeats a step until it is acknowledged. The [`Model`] judges every read, and the final state.
//! The [`Uploader`], who answers questions about versions, has a model of its own.

mod folder;
mod model;
mod steps;
mod uploader;

use crate::workload::Call;
use base::ids::{DocumentId, Hash, JobId, NodeId, UploadId};
use base::limits;
use base::rng::Rng;
use base::time::{Duration, Time};
use folder::Folder;
use model::{Model, Source};
use node::api::{Reply, Request, RequestError};
use node::identities::Identities;
use node::state_machine::{Document, StateMachine};
use node::{Input, RequestId};
use simulation::checker::Violation;
use std::collections::VecDeque;
use std::ops::Range;
use steps::Step;
use uploader::Uploader;

const REQUESTS: Range<u64> = 500_000..1_000_000;

/// A deleted text's id is free again after this time.
pub const SECOND_DAY: Duration = limits::REMOVED_DOCUMENT_AGE_MAX;

#[derive(Clone, Copy, Debug, PartialEq)]
enum Role {
    Author(u32),
    /// All pupils share one browser.
    Pupil(u32),
    Project,
    Reader,
    /// It counts a text under the same key on two days.
    Script,
}

const ROLES: [Role; 7] = [
    Role::Author(1),
    Role::Author(2),
    Role::Pupil(1),
    Role::Pupil(2),
    Role::Project,
    Role::Reader,
    Role::Script,
];

struct Client {
    role: Role,
    steps: VecDeque<Step>,
    waiting: Option<Waiting>,
    /// It begins nothing before this time.
    rests_until: Time,
}

impl Client {
    fn start_pass_again(&mut self) {
        if self.steps.front().is_some_and(Step::is_of_pass) {
            self.steps = [Step::Compare].into();
        }
    }
}

/// The request that a client waits for.
struct Waiting {
    request: RequestId,
    node: NodeId,
    /// How many requests of its step were answered before.
    stage: u8,
    upload: Option<UploadId>,
}

pub struct Library {
    /// Separate, so that the rest of a run does not depend on it.
    rng: Rng,
    clients: Vec<Client>,
    model: Model,
    folder: Folder,
    uploader: Uploader,
    requests: u64,
    /// Whether the leader may have erased the trash and a project's earlier versions.
    may_evict: bool,
    pub acknowledged: u64,
}

impl Library {
    /// With a script, the run lasts until its [`SECOND_DAY`].
    pub fn new(seed: u64, has_script: bool) -> Library {
        let mut rng = Rng::from_u64(seed ^ 0x11b7);
        let mut clients =
            ROLES.map(|role| Client { role, steps: VecDeque::new(), waiting: None, rests_until: Time::ZERO });
        if has_script {
            let script = clients.last_mut().expect("it is the last role");
            script.steps = Step::of_script(DocumentId::random(&mut rng), JobId::random(&mut rng)).into();
        }
        Library {
            rng,
            clients: clients.into(),
            model: Model::default(),
            folder: Folder::default(),
            uploader: Uploader::new(Rng::from_u64(seed ^ 0xd0b7)),
            requests: REQUESTS.start,
            may_evict: false,
            acknowledged: 0,
        }
    }

    pub fn has_sent(id: RequestId) -> bool {
        REQUESTS.contains(&id.0)
    }

    /// Lets each idle client take its next step. Once the faults have ended, they only finish what they have begun.
    pub fn act(&mut self, now: Time, members: &[NodeId], is_troubled: bool) -> Vec<Call> {
        let mut calls = Vec::from_iter(self.uploader.act(now, members, is_troubled));
        for at in 0..self.clients.len() {
            if members.is_empty() || self.clients[at].waiting.is_some() || now < self.clients[at].rests_until
            {
                continue;
            }
            if self.clients[at].steps.is_empty() && is_troubled {
                self.clients[at].steps = self.plan(self.clients[at].role).into();
            }

            let member = members[self.rng.below(members.len() as u64) as usize];
            calls.extend(self.ask(at, member, 0, None));
        }
        calls
    }

    fn plan(&mut self, role: Role) -> Vec<Step> {
        match role {
            Role::Author(number) => {
                vec![Step::correction(self.model.write(Source::Essay(number)), &self.model, &mut self.rng)]
            }
            Role::Pupil(number) => {
                vec![Step::OpenRound, Step::hand_in(self.model.write(Source::Pupil(number)), &mut self.rng)]
            }
            Role::Project => self.folder.change(&mut self.model, &mut self.rng),
            Role::Reader => vec![Step::Read(Default::default())],
            Role::Script => Vec::new(),
        }
    }

    fn ask(&mut self, at: usize, node: NodeId, stage: u8, upload: Option<UploadId>) -> Option<Call> {
        let client = &mut self.clients[at];
        let request: Request = client.steps.front_mut()?.request(stage, upload, &self.model)?;
        self.requests += 1;
        client.waiting = Some(Waiting { request: RequestId(self.requests), node, stage, upload });
        Some(Call { node, input: Input::request(RequestId(self.requests), request) })
    }

    /// Handles a reply, and returns the next request of the same step.
    pub fn answer(
        &mut self,
        now: Time,
        id: RequestId,
        result: Result<Reply, RequestError>,
    ) -> Result<Option<Call>, Violation> {
        self.acknowledged += u64::from(result.is_ok());
        if Uploader::has_sent(id) {
            return self.uploader.answer(now, result).map_err(Violation::Workload);
        }

        let is_waiting =
            |client: &Client| client.waiting.as_ref().is_some_and(|waiting| waiting.request == id);
        let at = self.clients.iter().position(is_waiting);
        let at = at.ok_or_else(|| Violation::Workload(format!("request {} was answered twice", id.0)))?;
        let Waiting { node, stage, mut upload, .. } =
            self.clients[at].waiting.take().expect("it was found by that");

        if let Ok(Reply::UploadOpened { upload: opened }) = &result {
            upload = Some(*opened);
        }
        if result.is_ok()
            && let Some(call) = self.ask(at, node, stage + 1, upload)
        {
            return Ok(Some(call));
        }

        if result.is_err() {
            self.clients[at].start_pass_again();
        }
        let step = self.clients[at].steps.pop_front().expect("it has sent a request");
        let pause = step.pause_after(result.is_ok(), self.clients[at].steps.is_empty(), &mut self.rng);
        let following = self.conclude(step, result).map_err(Violation::Workload)?;
        let client = &mut self.clients[at];
        following.into_iter().rev().for_each(|step| client.steps.push_front(step));
        client.rests_until = now + pause;
        Ok(None)
    }

    /// The outcomes of the requests to a member that has crashed are unknown.
    pub fn lost(&mut self, node: NodeId) {
        self.uploader.lost(node);
        for client in &mut self.clients {
            if client.waiting.take_if(|waiting| waiting.node == node).is_some() {
                client.start_pass_again();
            }
        }
    }

    pub fn disk_filled(&mut self) {
        self.may_evict = true;
        self.model.trash_may_be_erased();
        self.folder.forgets_missing = true;
    }

    pub fn is_idle(&self) -> bool {
        self.clients.iter().all(|client| client.waiting.is_none()) && self.uploader.is_idle()
    }

    /// The uploads that have raised the question that the model demands.
    pub fn doubts(&self) -> u64 {
        self.uploader.doubts
    }

    pub fn blocks(&self) -> impl Iterator<Item = Hash> {
        self.model.blocks(self.may_evict)
    }

    /// No node is running. The project starts again, and the pupils' teacher reopens the round.
    pub fn continue_from(&mut self, machine: &StateMachine) {
        self.model.continue_from(machine);
        self.uploader.start_over();
        for client in &mut self.clients {
            match client.role {
                Role::Project => client.steps = [Step::Compare].into(),
                Role::Pupil(_) => client.steps.push_front(Step::OpenRound),
                Role::Author(_) | Role::Reader | Role::Script => {}
            }
        }
    }

    /// Says which client has not finished, or else judges the final state.
    pub fn missing(&self, machine: &StateMachine) -> Result<Option<String>, Violation> {
        if let Some(client) = self.clients.iter().find(|client| !client.steps.is_empty()) {
            return Ok(Some(format!("the last step of {:?}", client.role)));
        }
        if !self.uploader.has_finished() {
            return Ok(Some("the last step of the uploader".to_owned()));
        }

        let state = machine.state();
        let texts: Vec<Document> = state.documents.values().cloned().collect();
        let fields = state.fields.all().iter().map(|(id, fields)| (*id, fields.clone())).collect();
        let identities = Identities(machine.identities().clone());
        self.model
            .check_read(&self.model.promises(), &texts, &fields, &identities)
            .map_err(Violation::Workload)?;
        self.uploader.check_listing(&texts, &fields, &identities).map_err(Violation::Workload)?;
        self.model.check_nothing_erased(machine, self.may_evict).map_err(Violation::Workload)?;
        self.folder.check_mirrored(&self.model, &texts, &identities).map_err(Violation::Workload)?;
        Ok(None)
    }
}

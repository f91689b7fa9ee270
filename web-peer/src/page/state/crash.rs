//! *Crash the leader during a count*: the steps of that experiment.
//!
//! The page only asks. The relay drops the leader's messages, and the members do what they would do after any crash. On a busy machine the
//! lead may move or the count may end between two steps, so each step checks what has really happened, and the experiment starts over if
//! it has missed its moment.

use super::controller::{Controller, counting};
use super::model::{Model, votes};
use super::slow_count;
use crate::channel::{Announcement, Channel};
use crate::page::browser::address::RoomAddress;
use crate::page::browser::http;
use base::ids::{DocumentId, JobId, NodeId};
use base::time::{Duration, Time};
use broker::timed_faults::Effect;
use gloo_timers::future::TimeoutFuture;
use node::api::What;
use node::state_machine::{Job, JobKind, JobState};
use std::cell::RefCell;
use std::rc::Rc;
use words::Mode;
use yew::{Callback, UseReducerHandle};

const ATTEMPTS_MAX: u32 = 3;
const LOOK_INTERVAL_MS: u32 = 100;

/// The longest wait for any one step. A whole count takes 25 s on an idle machine.
const STEP_SECONDS_MAX: u32 = 300;

/// Long enough to see the others carry on without the member, and too short for them to remove it.
const ABSENCE_SECONDS: u32 = 12;

/// The fault ends by itself after this time, in case this tab is closed. It is renewed at half that, while it is needed.
const FAULT_SECONDS: u8 = 20;

/// How often it is renewed before the others are given up on.
const RENEWALS_MAX: u32 = 6;

/// The leader crashes once this many parts are counted and it has one of its own to lose, or else when half of all are.
const PARTS_BEFORE_CRASH: u32 = 3;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Stage {
    #[default]
    Preparing,
    Counting,
    /// The leader is silent, and the others have yet to elect another.
    Silent,
    Elected,
    Returning,
    /// The same text is counted without a crash, unless it has been.
    Checking,
    Done,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Experiment {
    pub stage: Stage,
    /// How much of the text is stored.
    pub bytes_stored: u64,
    pub job: Option<JobId>,
    pub crashed: Option<Member>,
    pub winner: Option<Member>,
    /// From the request for the crash until this tab's node heard of the new leader.
    pub leaderless: Duration,
    /// Whether the crashed member had any parts of the count.
    pub had_parts: bool,
    /// It has not, if it is a tab that was closed meanwhile.
    pub has_returned: bool,
    pub total: Option<u64>,
    pub undisturbed_total: Option<u64>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Member {
    pub node: NodeId,
    pub name: String,
    /// The term in which it led.
    pub term: u64,
}

impl Experiment {
    /// The member whose messages are being dropped.
    pub fn silenced(&self) -> Option<NodeId> {
        self.crashed
            .as_ref()
            .filter(|_| matches!(self.stage, Stage::Silent | Stage::Elected))
            .map(|it| it.node)
    }
}

pub struct Runner {
    pub controller: Controller,
    /// The view replaces it at each render.
    pub model: Rc<RefCell<UseReducerHandle<Model>>>,
    pub show: Callback<Experiment>,
}

impl Runner {
    pub async fn run(&self) -> Result<(), String> {
        self.show.emit(Experiment::default());
        let known = slow_count::stored_text(&self.model.borrow());
        let on_stored = self.show.reform(|bytes_stored| Experiment { bytes_stored, ..Experiment::default() });
        let text = slow_count::store_text(&self.controller, known, on_stored).await?;

        for _ in 0..ATTEMPTS_MAX {
            if let Some(experiment) = self.crash_during_count(text).await? {
                return self.finish(experiment, text).await;
            }
        }
        Err("The leader changed by itself each time before it could be crashed. Try again.".to_owned())
    }

    /// Runs until another member leads. `None` if that was not because of the crash, or not during the count.
    async fn crash_during_count(&self, text: DocumentId) -> Result<Option<Experiment>, String> {
        self.until("a cluster that can lose a member", |model| can_lose_leader(model).then_some(())).await?;
        let job = slow_count::submit(&self.controller, text).await?;
        let mut experiment = Experiment { job: Some(job), ..Experiment::default() };
        self.advance(&mut experiment, Stage::Counting);

        let moment = |model: &Model| match model.jobs.get(&job)?.state {
            JobState::Running => leader_to_crash(model, job).map(Some),
            _ => Some(None),
        };
        let Some(leader) = self.until("the count", moment).await? else { return Ok(None) };
        let crashed_at = Time::from_millis(js_sys::Date::now() as u64);
        experiment.had_parts = has_parts(&self.model.borrow(), job, leader.node);
        experiment.crashed = Some(leader.clone());

        for _ in 0..RENEWALS_MAX {
            self.silence(leader.node, FAULT_SECONDS).await?;
            self.advance(&mut experiment, Stage::Silent);
            experiment.winner =
                self.within((FAULT_SECONDS / 2).into(), |model| successor(model, &leader)).await;
            if experiment.winner.is_some() {
                break;
            }
        }

        let elected_at = election_during_count(&self.model.borrow(), &leader, job);
        let Some(elected_at) = elected_at.filter(|_| experiment.winner.is_some()) else {
            self.silence(leader.node, 0).await?;
            self.advance(&mut Experiment { job: Some(job), ..Experiment::default() }, Stage::Counting);
            self.until("the count", |model| total_of(model, job)).await??;
            return Ok(None);
        };
        experiment.leaderless = elected_at.since(crashed_at);
        self.silence(leader.node, FAULT_SECONDS).await?;
        self.advance(&mut experiment, Stage::Elected);
        Ok(Some(experiment))
    }

    async fn finish(&self, mut experiment: Experiment, text: DocumentId) -> Result<(), String> {
        let (Some(job), Some(crashed)) = (experiment.job, experiment.crashed.clone()) else { return Ok(()) };
        self.within(ABSENCE_SECONDS, |model| total_of(model, job)).await;
        self.silence(crashed.node, 0).await?;
        self.advance(&mut experiment, Stage::Returning);

        experiment.total = Some(self.until("the count", |model| total_of(model, job)).await??);
        let has_caught_up = |model: &Model| match model.member(crashed.node).filter(|member| member.online) {
            Some(member) => (member.lag == 0 && member.term > crashed.term).then_some(true),
            None => Some(false),
        };
        experiment.has_returned = self.until(&format!("{} to catch up", crashed.name), has_caught_up).await?;
        self.advance(&mut experiment, Stage::Checking);

        let check = self.undisturbed_count(text).await?;
        experiment.undisturbed_total =
            Some(self.until("the second count", |model| total_of(model, check)).await??);
        self.advance(&mut experiment, Stage::Done);
        Ok(())
    }

    async fn undisturbed_count(&self, text: DocumentId) -> Result<JobId, String> {
        // With the id of a question's count, it does not take the place of the user's own in the view of texts.
        let mode = Mode::default();
        let mut id = Job::common_id(&[text].into(), mode, JobKind::Words);
        let earlier = self.model.borrow().jobs.get(&id).cloned();
        match earlier.as_ref().map(|job| &job.state) {
            Some(JobState::Running | JobState::Done(_)) => return Ok(id),
            // A count that has failed keeps its id.
            Some(_) => {
                id = JobId::from_bytes(std::array::from_fn(|_| (js_sys::Math::random() * 256.0) as u8))
            }
            None => {}
        }
        self.controller.change(counting(Some(id), vec![text], mode)).await?;
        Ok(id)
    }

    fn advance(&self, experiment: &mut Experiment, stage: Stage) {
        experiment.stage = stage;
        self.show.emit(experiment.clone());
    }

    /// Zero seconds let the member return.
    async fn silence(&self, node: NodeId, seconds: u8) -> Result<(), String> {
        // If this tab leads, it must still hear the others, or it would have nothing to show.
        let is_me = self.model.borrow().is_me(node);

        if let Some(name) = self.controller.client().and_then(|client| client.settings().channel) {
            let channel = Channel::open(&name, drop).map_err(|_| "The other tabs cannot be reached.")?;
            channel.announce(Announcement::Fault {
                node,
                effect: if is_me { Effect::Mute } else { Effect::Cut },
                seconds,
            });
            return Ok(());
        }

        let halt = if is_me { r#","halt":"mute""# } else { "" };
        let fault = format!(r#"{{"node":"{node}","seconds":{seconds}{halt}}}"#);
        let answer = http::send(&RoomAddress::here()?, "POST", "lab/faults", Some(fault)).await;
        answer.map(drop).map_err(|why| format!("The relay did not inject the fault: {why}."))
    }

    async fn within<T>(&self, seconds: u32, found: impl Fn(&Model) -> Option<T>) -> Option<T> {
        let deadline = js_sys::Date::now() + f64::from(seconds) * 1000.0;
        loop {
            let found = found(&self.model.borrow());
            if found.is_some() || js_sys::Date::now() > deadline {
                return found;
            }
            TimeoutFuture::new(LOOK_INTERVAL_MS).await;
        }
    }

    async fn until<T>(&self, what: &str, found: impl Fn(&Model) -> Option<T>) -> Result<T, String> {
        let found = self.within(STEP_SECONDS_MAX, found).await;
        found.ok_or_else(|| format!("The experiment has stopped waiting for {what}. Check that the members are online, and try again."))
    }
}

/// Whether the other voters are a majority, and have all parts of the texts.
pub fn can_lose_leader(model: &Model) -> bool {
    model.cluster.as_ref().is_some_and(|view| view.quorum.healthy && view.quorum.can_lose > 0)
}

fn leader(model: &Model) -> Option<Member> {
    let leader = model.leader().filter(|leader| votes(leader))?;
    Some(Member { node: leader.node, name: leader.name.clone(), term: model.cluster.as_ref()?.term })
}

fn has_parts(model: &Model, job: JobId, node: NodeId) -> bool {
    let mut workers = model.progress.get(&job).into_iter().flat_map(|progress| &progress.workers);
    workers.any(|worker| worker.node == node && worker.tasks_done + worker.running > 0)
}

fn leader_to_crash(model: &Model, job: JobId) -> Option<Member> {
    let leader = leader(model).filter(|_| can_lose_leader(model))?;
    let progress = model.progress.get(&job)?;
    let is_due = has_parts(model, job, leader.node) && progress.tasks_done >= PARTS_BEFORE_CRASH
        || 2 * progress.tasks_done >= progress.tasks.max(1);
    is_due.then_some(leader)
}

fn successor(model: &Model, crashed: &Member) -> Option<Member> {
    // The cluster's view and its timeline arrive separately.
    let is_in_timeline = model
        .happenings
        .iter()
        .any(|it| matches!(it.what, What::LeaderElected { term, .. } if term > crashed.term));
    leader(model).filter(|leader| is_in_timeline && leader.term > crashed.term && leader.node != crashed.node)
}

/// When its successor was elected. `None` if it had handed over just before the crash, or if the count had ended by then.
fn election_during_count(model: &Model, crashed: &Member, job: JobId) -> Option<Time> {
    // The newest event comes first.
    let mut elected_at = None;
    for happening in &model.happenings {
        match happening.what {
            What::LeaderElected { term, .. } if term <= crashed.term => break,
            What::LeaderElected { .. } => elected_at = Some(happening.at),
            What::LeaderHandsOver { node, .. } if node == crashed.node => return None,
            What::JobDone { job: done, .. } if done == job && elected_at.is_some() => return None,
            _ => {}
        }
    }
    elected_at
}

/// `None` while the count runs.
fn total_of(model: &Model, job: JobId) -> Option<Result<u64, String>> {
    match &model.jobs.get(&job)?.state {
        JobState::Running => None,
        JobState::Done(result) => Some(Ok(result.summary.totals.total)),
        _ => Some(Err("The count was cancelled or has failed, which ends the experiment.".to_owned())),
    }
}

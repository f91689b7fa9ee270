//! The [surveys](Survey) of this member's clients. The leader says who should do what. The runs of a server that fails go to others.

use super::calls::{Answer, Call, Calls};
use super::locating::SurveyTask;
use crate::api::Reply;
use crate::compute::server::{Survey, TextRun, decode};
use crate::context::Context;
use crate::contract::{RequestId, Ticket};
use crate::wire::peer::TaskFailure;
use base::ids::NodeId;
use bytes::Bytes;
use std::collections::BTreeMap;

#[derive(Debug, Default)]
pub(crate) struct Surveys(BTreeMap<RequestId, Open>);

/// Each chunk is in exactly one of the calls, the waiting tasks or the findings.
#[derive(Debug)]
struct Open {
    survey: Survey,
    /// `None` for a call to the leader.
    calls: BTreeMap<Ticket, Option<SurveyTask>>,
    waiting: Vec<SurveyTask>,
    findings: Vec<Bytes>,
    avoided: Vec<NodeId>,
}

impl Surveys {
    pub fn begin(&mut self, context: &mut Context<'_>, calls: &mut Calls, request: RequestId, order: &Bytes) {
        if let Some((survey, runs)) = decode(order) {
            let mut open = Open {
                survey,
                calls: BTreeMap::new(),
                waiting: Vec::new(),
                findings: Vec::new(),
                avoided: Vec::new(),
            };
            if open.locate(context, calls, runs).is_some() {
                self.0.insert(request, open);
                return;
            }
        }
        context.reply(request, Ok(Reply::Done));
    }

    pub fn abandon(&mut self, calls: &mut Calls, request: RequestId) {
        let Some(open) = self.0.remove(&request) else { return };
        for ticket in open.calls.into_keys() {
            calls.forget(ticket);
        }
    }

    /// Ignores unknown tickets.
    pub(super) fn answered(
        &mut self,
        context: &mut Context<'_>,
        calls: &mut Calls,
        ticket: Ticket,
        answer: &Answer,
    ) {
        let Some((&request, open)) = self.0.iter_mut().find(|(_, open)| open.calls.contains_key(&ticket))
        else {
            return;
        };
        let reply = match open.answered(context, calls, ticket, answer) {
            Some(()) if open.calls.is_empty() => Reply::Findings(std::mem::take(&mut open.findings)),
            Some(()) => return,
            None => Reply::Done,
        };
        self.abandon(calls, request);
        context.reply(request, Ok(reply));
    }
}

/// These methods return `None` if the survey cannot be finished.
impl Open {
    fn locate(&mut self, context: &mut Context<'_>, calls: &mut Calls, runs: Vec<TextRun>) -> Option<()> {
        let leader = context
            .leader
            .filter(|leader| context.is_own_server(*leader) && !self.avoided.contains(leader))?;
        let survey = Survey { probe: Bytes::new(), ..self.survey };
        let call = Call::Locate { survey, runs, avoided: self.avoided.clone() };
        self.calls.insert(calls.make(context, leader, &call), None);
        Some(())
    }

    fn answered(
        &mut self,
        context: &mut Context<'_>,
        calls: &mut Calls,
        ticket: Ticket,
        answer: &Answer,
    ) -> Option<()> {
        match (self.calls.remove(&ticket)?, answer) {
            (None, Ok(tasks)) => self.waiting.append(&mut decode(tasks)?),
            (Some(_), Ok(findings)) => self.findings.push(findings.clone()),
            // The findings may have been too large for a message.
            (Some(mut task), Err(TaskFailure::Impossible(_))) if task.runs.len() > 1 => {
                let runs = task.runs.split_off(task.runs.len() / 2);
                self.waiting.extend([SurveyTask { server: task.server, runs }, task]);
            }
            (None, Err(_)) | (_, Err(TaskFailure::Impossible(_))) => return None,
            (Some(SurveyTask { server, mut runs }), Err(_)) => {
                runs.extend(
                    self.waiting.extract_if(.., |task| task.server == server).flat_map(|task| task.runs),
                );
                self.avoided.push(server);
                self.locate(context, calls, runs)?;
            }
        }

        // A server gets few tasks at a time, so that other questions and counts have their turn.
        for task in std::mem::take(&mut self.waiting) {
            let threads = context.profile_of(task.server).map_or(1, |profile| usize::from(profile.threads));
            if self.calls.values().flatten().filter(|other| other.server == task.server).count() > threads {
                self.waiting.push(task);
                continue;
            }
            let call = Call::Survey(self.survey.clone(), task.runs.clone());
            self.calls.insert(calls.make(context, task.server, &call), Some(task));
        }
        Some(())
    }
}

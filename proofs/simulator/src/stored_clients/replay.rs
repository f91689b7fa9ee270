//! Lets a question wait for a simulated cluster, although its calls block and the simulator has only one thread.
//!
//! A call that has no reply yet fails, and ends the question. Once the reply has arrived, the question is asked again from its start,
//! and gets one step further.

use super::room::Link;
use bytes::Bytes;
use corpus::{Budget, Unlimited};
use node::api::{ErrorCode, Reply, Request};
use node::state_machine::{BlockRef, Job};
use std::sync::{Arc, Mutex, MutexGuard};
use stored::survey::Asker;
use stored::{Cluster as _, ServiceResult, Source, request_error, table_of};
use words::Table;

#[derive(Default)]
struct Calls {
    answered: Vec<(Request, ServiceResult<Reply>)>,
    unanswered: Vec<Request>,
}

/// The cluster as far as it has answered.
#[derive(Clone, Copy)]
pub struct Replay<'a>(&'a Mutex<Calls>);

/// Repeats a question until it has had the reply to every call.
pub async fn replayed<T>(link: &Link, question: impl Fn(Replay<'_>) -> T) -> T {
    let calls = Mutex::default();
    let replay = Replay(&calls);
    loop {
        let outcome = question(replay);
        let unanswered = std::mem::take(&mut replay.calls().unanswered);
        if unanswered.is_empty() {
            return outcome;
        }

        let sent: Vec<_> = unanswered.iter().map(|request| link.send(request.clone())).collect();
        for (request, reply) in unanswered.into_iter().zip(sent) {
            let reply = reply.await;
            replay.calls().answered.push((request, reply));
        }
    }
}

impl Replay<'_> {
    fn calls(&self) -> MutexGuard<'_, Calls> {
        self.0.lock().expect("there is only one thread")
    }

    fn call(&self, request: Request) -> ServiceResult<Reply> {
        let mut calls = self.calls();
        if let Some((_, reply)) = calls.answered.iter().find(|(known, _)| *known == request) {
            return reply.clone();
        }
        calls.unanswered.push(request);
        Err(request_error(ErrorCode::NotReady, "the reply has not arrived", ""))
    }

    fn block(&self, block: BlockRef) -> ServiceResult<Bytes> {
        let Reply::Block(bytes) = self.call(Request::ReadBlock { block })? else {
            unreachable!("another reply")
        };
        Ok(bytes)
    }
}

impl Asker for Replay<'_> {
    fn ask(&self, survey: Request, _: usize) -> ServiceResult<Reply> {
        self.call(survey)
    }

    fn has_other_machines(&self) -> bool {
        true
    }
}

impl Source for Replay<'_> {
    type Result = Table;
    const CACHES_SIZES: bool = false;

    fn budget(&self) -> &dyn Budget {
        &Unlimited
    }

    /// All blocks are requested at once, so that a scan takes only one replay.
    fn read(&self, blocks: Vec<BlockRef>) -> impl Iterator<Item = ServiceResult<Bytes>> + Send {
        blocks.into_iter().map(|block| self.block(block)).collect::<Vec<_>>().into_iter()
    }

    fn asker(&self) -> Option<&dyn Asker> {
        Some(self)
    }

    fn jobs(&self) -> ServiceResult<Vec<Job>> {
        let Reply::Jobs(jobs) = self.call(Request::ListJobs)? else { unreachable!("another reply") };
        Ok(jobs)
    }

    fn result(&self, job: &Arc<Job>) -> ServiceResult<Table> {
        table_of(job, |block| self.block(block))
    }
}

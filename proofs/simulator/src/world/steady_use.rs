//! The last phase of a slow run checks progress: the cluster has recovered, and is now used as a room is for months.
//!
//! One client does one thing after the other, and each must succeed. The bounds follow from the sizes and speeds that the seed draws.

use super::{Stall, World};
use crate::slow_link::SlowLink;
use base::ids::{DocumentId, Hash, Kind, NodeId};
use base::time::{Duration, Time};
use bytes::Bytes;
use node::api::{Reply, Request};
use node::compute::server::listing;
use node::state_machine::{Condition, Job, JobKind, JobOptions, KeyChange, KeyOperation, Retention};
use node::wire::session::Eligibility;
use node::{Input, Node, RequestId};
use raft::Index;
use simulation::Scenario;
use simulation::checker::Violation;
use std::collections::{BTreeMap, BTreeSet};
use words::Mode;

// The beginnings of this phase's violations.
pub const STATE_GROWS: &str = "the state grows";
pub const QUESTIONS_WAIT: &str = "questions wait for a stalled disk";
pub const MEMBER_LAGS: &str = "a member on a slow link";

const FIRST_REQUEST: u64 = 1 << 45;
const VALUE_BYTES: u64 = 20_000;

/// A member may be sent this many tenths of what it lacks.
const SENT_TENTHS_MAX: u64 = 12;

/// In addition to the time that those bytes take.
const CATCH_UP_SLACK: Duration = Duration::from_secs(15);

/// For several questions together, of which the first has to notice the stall.
const QUESTIONS_TIME_MAX: Duration = Duration::from_secs(20);

impl World {
    pub(super) fn use_steadily(&mut self) -> Result<(), Violation> {
        self.announce("steady use", || "The cluster has recovered, and is used steadily".to_owned());
        self.steady_replies = Some(BTreeMap::new());
        self.network.slow_links.clear();
        // Stalls that began during the faults may last beyond the recovery.
        let calm_at = self.stalls.values().map(|stall| stall.until + CATCH_UP_SLACK).max();
        self.run_until(calm_at.unwrap_or(self.engine.now), |_| false)?;

        let servers = self.engine.members.values().filter(|member| member.profile.kind == Kind::Server);
        let servers: Vec<NodeId> =
            servers.filter(|server| !server.is_guest()).map(|server| server.id).collect();
        let Some((&at, others)) = servers.split_first() else { return Ok(()) };

        let mut texts = BTreeSet::new();
        for _ in 0..101 + self.engine.rng.below(30) {
            texts.insert(self.add_text(at)?);
        }
        self.check_state_stays_level(at, &texts)?;
        if others.len() >= 2 {
            let stalled = others[self.engine.rng.below(others.len() as u64) as usize];
            self.check_questions_avoid_stall(at, stalled, &texts)?;
        }
        self.check_catching_up(at)
    }

    /// Adds a text, counts the room as a question does, and deletes the text, several times.
    fn check_state_stays_level(&mut self, at: NodeId, texts: &BTreeSet<DocumentId>) -> Result<(), Violation> {
        let mut sizes = Vec::new();
        for _ in 0..4 {
            let document = self.add_text(at)?;
            let all: BTreeSet<DocumentId> = texts.iter().copied().chain([document]).collect();
            let options = JobOptions { mode: Mode::Words, top: 10, verify: 1 };
            let job = Job::common_id(&all, options.mode, JobKind::Words);
            let documents = all.into_iter().collect();
            self.await_reply(
                at,
                Request::SubmitJob {
                    job: Some(job),
                    documents,
                    options,
                    kind: JobKind::Words,
                    left_out: Vec::new(),
                },
            )?;
            self.await_reply(at, Request::AwaitJob { job })?;
            self.await_reply(at, Request::DeleteDocument { document })?;
            sizes.push(self.state_bytes(at));
        }

        let growth = sizes[3].saturating_sub(sizes[0]) / 3;
        if growth > 5 * texts.len() as u64 {
            let texts = texts.len();
            return Err(Violation::TooSlow(format!(
                "{STATE_GROWS} by {growth} bytes with each count of {texts} texts"
            )));
        }
        Ok(())
    }

    fn check_questions_avoid_stall(
        &mut self,
        at: NodeId,
        stalled: NodeId,
        texts: &BTreeSet<DocumentId>,
    ) -> Result<(), Violation> {
        let began_at = self.engine.now;
        let until = began_at + 2 * QUESTIONS_TIME_MAX;
        self.note(stalled, "stall", || "has a disk that reads no blocks".to_owned());
        self.stalls.insert(stalled, Stall { until, includes_log: false });

        // No server has tables in this mode yet, so all get a share.
        let texts: Vec<(DocumentId, usize)> = texts.iter().map(|text| (*text, 1)).collect();
        for _ in 0..4 {
            self.await_reply(at, listing::request(Mode::Ascii, None, &texts, 1 << 20))?;
        }
        let took = self.engine.now.since(began_at);
        if took > QUESTIONS_TIME_MAX {
            return Err(Violation::TooSlow(format!("{QUESTIONS_WAIT}: four took {took:?}")));
        }
        self.run_until(until + CATCH_UP_SLACK, |_| false)
    }

    /// A member joins over a link on which the state takes longer than the time between two erasures. Then it gets a burst of entries.
    fn check_catching_up(&mut self, at: NodeId) -> Result<(), Violation> {
        let keys = 35 + self.engine.rng.below(15);
        for key in 0..keys {
            self.put(at, key, VALUE_BYTES)?;
        }

        let member = self.join_after(Duration::ZERO, Kind::Tab, Eligibility::Never);
        let bytes_per_second = 14_000 + self.engine.rng.below(6_000);
        self.network.slow_links.insert(member, SlowLink::new(bytes_per_second));
        self.await_member(at, member, self.state_bytes(at))?;

        self.network.slow_links.insert(member, SlowLink::new(bytes_per_second));
        for key in 0..keys / 2 {
            self.put(at, key, VALUE_BYTES)?;
        }
        self.await_member(at, member, keys / 2 * VALUE_BYTES)
    }

    /// Writes a key every second, and deletes a text every ten, until a member that `lacks` so many bytes is up to date.
    fn await_member(&mut self, at: NodeId, member: NodeId, lacks: u64) -> Result<(), Violation> {
        let bytes_max = lacks * SENT_TENTHS_MAX / 10;
        let time_max = self.network.slow_links[&member].time_for(bytes_max) + CATCH_UP_SLACK;
        let began_at = self.engine.now;
        for second in 0.. {
            if second % 10 == 0 {
                let document = self.add_text(at)?;
                self.await_reply(at, Request::DeleteDocument { document })?;
            }
            self.put(at, u64::MAX, 1)?;
            let written = self.applied_by(at);
            self.run_until(self.engine.now + Duration::from_secs(1), |_| false)?;

            let sent = self.network.slow_links[&member].replicated_bytes;
            if sent > bytes_max {
                return Err(Violation::TooSlow(format!(
                    "{MEMBER_LAGS} lacked {lacks} bytes, and was sent {sent}"
                )));
            }
            if self.applied_by(member) >= written {
                break;
            }
            if self.engine.now.since(began_at) > time_max {
                return Err(Violation::TooSlow(format!("{MEMBER_LAGS} has not caught up in {time_max:?}")));
            }
        }
        Ok(())
    }

    fn add_text(&mut self, at: NodeId) -> Result<DocumentId, Violation> {
        let name = format!("answer {}", self.engine.rng.next_u64());
        let bytes = Bytes::from(format!("the {name}"));
        let open = Request::OpenUpload { name, retention: Retention::Keep, document: None };
        let Reply::UploadOpened { upload } = self.await_reply(at, open)? else {
            unreachable!("another reply")
        };
        self.await_reply(at, Request::UploadChunk { upload, position: 0, hash: Hash::of(&bytes), bytes })?;
        let Reply::Document(text) = self.await_reply(at, Request::FinishUpload { upload, origin: None })?
        else {
            unreachable!("another reply")
        };
        Ok(text.id)
    }

    fn put(&mut self, at: NodeId, key: u64, bytes: u64) -> Result<(), Violation> {
        self.await_reply(at, put_request(key, bytes)).map(drop)
    }

    fn await_reply(&mut self, at: NodeId, request: Request) -> Result<Reply, Violation> {
        self.steps += 1;
        let id = RequestId(FIRST_REQUEST + self.steps);
        self.engine.plan_input(self.engine.now, at, Input::request(id, request));

        let is_answered = |world: &World| world.steady_replies.iter().any(|all| all.contains_key(&id));
        self.run_until(self.engine.now + self.recovery, is_answered)?;
        match self.steady_replies.as_mut().and_then(|replies| replies.remove(&id)) {
            Some(Ok(reply)) => Ok(reply),
            other => Err(Violation::Workload(format!("a request without faults has ended with {other:?}"))),
        }
    }

    fn run_until(&mut self, end: Time, is_done: impl Fn(&World) -> bool) -> Result<(), Violation> {
        while self.engine.now < end
            && !is_done(self)
            && let Some(due) = self.engine.advance()
        {
            self.steps += 1;
            self.happen(due)?;
        }
        Ok(())
    }

    fn node(&self, id: NodeId) -> Option<&Node> {
        self.engine.process(id).map(|process| &process.node)
    }

    pub(super) fn applied_by(&self, id: NodeId) -> Index {
        self.node(id).map_or(Index::ZERO, |node| node.inspect().applied)
    }

    fn state_bytes(&self, id: NodeId) -> u64 {
        self.node(id).map_or(0, |node| node.machine().snapshot().len() as u64)
    }
}

pub(super) fn put_request(key: u64, bytes: u64) -> Request {
    let change = KeyChange {
        key: format!("steady/{key}").parse().expect("a valid key"),
        condition: Condition::Any,
        operation: KeyOperation::Put { value: vec![0; bytes as usize].into(), ttl: None },
    };
    Request::ChangeKey { change }
}

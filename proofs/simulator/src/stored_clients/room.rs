//! The cluster as these clients see it: members that answer requests, a clock, and random numbers.

use crate::workload::Call;
use base::ids::{DocumentId, Hash, NodeId, UploadId};
use base::rng::Rng;
use base::time::{Duration, Time};
use node::api::{ErrorCode, Reply, Request, RequestError};
use node::{Input, RequestId};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::future::poll_fn;
use std::ops::Range;
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll};
use stored::{Cluster, ServiceResult, request_error};

pub const REQUESTS: Range<u64> = 100_000..500_000;

#[derive(Clone)]
pub struct Room(Rc<RefCell<Exchange>>);

struct Exchange {
    /// Separate, so that the rest of a run does not depend on it.
    rng: Rng,
    now: Time,
    is_troubled: bool,
    members: Vec<NodeId>,
    /// How often each member has crashed.
    crashes: BTreeMap<NodeId, u32>,
    requests: u64,
    calls: Vec<Call>,
    waiting: BTreeMap<RequestId, Waiting>,
    abandoned: Vec<(Process, UploadId)>,
    /// The blocks of the uploads that no member has confirmed as committed or discarded.
    unfinished: BTreeMap<UploadId, Vec<Hash>>,
    has_been_answered: bool,
    last_error: String,
}

struct Waiting {
    node: NodeId,
    sent: Sent,
    finishes: Option<UploadId>,
}

#[derive(Clone, Copy)]
struct Process {
    node: NodeId,
    crashes: u32,
}

/// A connection to one process. All its requests fail once that has ended.
#[derive(Clone)]
pub struct Link {
    room: Room,
    process: Process,
}

/// A reply, once it has arrived.
#[derive(Clone, Default)]
pub struct Sent(Rc<Cell<Option<ServiceResult<Reply>>>>);

impl Future for Sent {
    type Output = ServiceResult<Reply>;

    fn poll(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<Self::Output> {
        self.0.take().map_or(Poll::Pending, Poll::Ready)
    }
}

fn crashed() -> RequestError {
    request_error(ErrorCode::UnknownOutcome, "the member has crashed", "")
}

/// What the simulator does with it.
impl Room {
    pub fn new(seed: u64) -> Room {
        Room(Rc::new(RefCell::new(Exchange {
            rng: Rng::from_u64(seed ^ 0x7ab1e5),
            now: Time::ZERO,
            is_troubled: true,
            members: Vec::new(),
            crashes: BTreeMap::new(),
            requests: REQUESTS.start,
            calls: Vec::new(),
            waiting: BTreeMap::new(),
            abandoned: Vec::new(),
            unfinished: BTreeMap::new(),
            has_been_answered: false,
            last_error: String::new(),
        })))
    }

    pub fn tick(&self, now: Time, members: Vec<NodeId>, is_troubled: bool) {
        let mut exchange = self.0.borrow_mut();
        exchange.now = now;
        exchange.members = members;
        exchange.is_troubled = is_troubled;
    }

    pub fn answer(&self, id: RequestId, result: ServiceResult<Reply>) -> Result<(), String> {
        let mut exchange = self.0.borrow_mut();
        let waiting = exchange.waiting.remove(&id).ok_or(format!("request {} was answered twice", id.0))?;
        exchange.has_been_answered |= result.is_ok();
        match (&result, waiting.finishes) {
            (Ok(_), Some(upload)) => drop(exchange.unfinished.remove(&upload)),
            (Ok(_), None) => {}
            (Err(error), _) => exchange.last_error.clone_from(&error.message),
        }
        waiting.sent.0.set(Some(result));
        Ok(())
    }

    pub fn lost(&self, node: NodeId) {
        let mut exchange = self.0.borrow_mut();
        exchange.members.retain(|member| *member != node);
        *exchange.crashes.entry(node).or_default() += 1;
        for (_, waiting) in exchange.waiting.extract_if(.., |_, waiting| waiting.node == node) {
            waiting.sent.0.set(Some(Err(crashed())));
        }
    }

    pub fn take_calls(&self) -> Vec<Call> {
        std::mem::take(&mut self.0.borrow_mut().calls)
    }

    pub fn take_abandoned(&self) -> Vec<(Link, UploadId)> {
        let abandoned = std::mem::take(&mut self.0.borrow_mut().abandoned);
        abandoned
            .into_iter()
            .map(|(process, upload)| (Link { room: self.clone(), process }, upload))
            .collect()
    }

    pub fn is_idle(&self) -> bool {
        self.0.borrow().waiting.is_empty()
    }

    pub fn has_been_answered(&self) -> bool {
        self.0.borrow().has_been_answered
    }

    pub fn is_orphan(&self, block: Hash) -> bool {
        self.0.borrow().unfinished.values().any(|blocks| blocks.contains(&block))
    }

    pub fn last_error(&self) -> String {
        self.0.borrow().last_error.clone()
    }
}

/// What the clients do with it.
impl Room {
    pub fn is_troubled(&self) -> bool {
        self.0.borrow().is_troubled
    }

    pub fn rng(&self) -> Rng {
        self.0.borrow_mut().rng.fork()
    }

    /// Waits for at least one tick, and at most this long.
    pub async fn pause(&self, longest: Duration) {
        let pause = self.rng().between(Duration::from_millis(1), longest);
        let until = self.0.borrow().now + pause;
        self.wait_until(|exchange| exchange.now >= until).await;
    }

    /// Lets another round begin after a pause, unless the faults have ended.
    pub async fn continues(&self, longest_pause: Duration) -> bool {
        self.pause(longest_pause).await;
        self.is_troubled()
    }

    /// Connects to any member that is running.
    pub async fn connect(&self) -> Link {
        self.wait_until(|exchange| !exchange.members.is_empty()).await;
        let Exchange { rng, members, crashes, .. } = &mut *self.0.borrow_mut();
        let node = members[rng.below(members.len() as u64) as usize];
        Link { room: self.clone(), process: Process { node, crashes: *crashes.entry(node).or_default() } }
    }

    async fn wait_until(&self, is_so: impl Fn(&Exchange) -> bool) {
        poll_fn(|_| if is_so(&self.0.borrow()) { Poll::Ready(()) } else { Poll::Pending }).await;
    }
}

impl Cluster for Link {
    type Sent = Sent;

    fn send(&self, request: Request) -> Sent {
        let mut exchange = self.room.0.borrow_mut();
        let Process { node, crashes } = self.process;
        let sent = Sent::default();
        if exchange.crashes[&node] != crashes {
            sent.0.set(Some(Err(crashed())));
            return sent;
        }

        let mut finishes = None;
        match request {
            Request::UploadChunk { upload, hash, .. } => {
                exchange.unfinished.entry(upload).or_default().push(hash)
            }
            Request::FinishUpload { upload, .. } => finishes = Some(upload),
            _ => {}
        }

        exchange.requests += 1;
        let id = RequestId(exchange.requests);
        assert!(REQUESTS.contains(&id.0), "a client is stuck in a loop");
        exchange.waiting.insert(id, Waiting { node, sent: sent.clone(), finishes });
        exchange.calls.push(Call { node, input: Input::request(id, request) });
        sent
    }

    fn new_id(&self) -> DocumentId {
        DocumentId::random(&mut self.room.rng())
    }

    fn abandon(&self, upload: UploadId) {
        self.room.0.borrow_mut().abandoned.push((self.process, upload));
    }
}

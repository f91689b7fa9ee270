//! Fetches blocks from peers in ranges of adaptive size, falling back to the next source on failure.

use crate::context::Context;
use crate::contract::{BlockName, RequestId, Ticket};
use crate::wire::peer::{BlockMessage, BlockRefusal, Manifest, PeerMessage};
use base::ids::{Hash, NodeId};
use base::limits;
use base::time::{Duration, Time};
use bytes::{Bytes, BytesMut};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// The target duration of a range request. The range doubles below half of this time, and halves above it.
pub(super) const FETCH_TIME: Duration = Duration::from_secs(2);

/// The consumer of a fetched block.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum User {
    /// Tasks of the local worker.
    Worker,
    /// A peer that asked this node to store a replica.
    Peer { node: NodeId, ticket: Ticket, manifest: Manifest },
    /// This node's own repair or scheduler, while it leads.
    Keeper(Ticket),
    /// A local client. The block need not be stored.
    Reader(RequestId),
}

/// The caller's next action for a fetch.
#[derive(Debug)]
pub(super) enum Step {
    Wait,
    /// The block is complete and must be stored.
    Keep(Bytes),
    Done(BTreeSet<User>, Result<Bytes, BlockRefusal>),
}

#[derive(Debug, Default)]
pub(super) struct Fetches {
    fetches: BTreeMap<BlockName, Fetch>,
    queue: VecDeque<BlockName>,
    /// Served before `queue`, since clients are waiting.
    reader_queue: VecDeque<BlockName>,
    /// A task may need thousands of blocks, so they have their own queue. It takes turns with the others.
    task_queue: VecDeque<BlockName>,
    is_turn_of_tasks: bool,
    /// The blocks that peers have asked this node to copy.
    copies: BTreeSet<BlockName>,
    asked: BTreeMap<Ticket, BlockName>,
    /// The current request size, adapted to [`FETCH_TIME`].
    range_bytes: usize,
}

#[derive(Debug, Default)]
struct Fetch {
    users: BTreeSet<User>,
    sources: VecDeque<(NodeId, u32)>,
    phase: Phase,
    got: BytesMut,
}

#[derive(Clone, Debug, Default, PartialEq)]
enum Phase {
    #[default]
    Queued,
    Asking(Asked),
    Storing {
        bytes: Bytes,
        source: NodeId,
    },
}

/// A range request in flight.
#[derive(Clone, Copy, Debug, PartialEq)]
struct Asked {
    ticket: Ticket,
    source: NodeId,
    bytes_max: usize,
    since: Time,
}

impl User {
    pub fn keeps(&self) -> bool {
        !matches!(self, User::Reader(_))
    }
}

impl Fetches {
    pub fn new() -> Fetches {
        Fetches { range_bytes: limits::FETCH_BYTES_MIN, ..Fetches::default() }
    }

    /// Queues a fetch. `sources` may come from a peer, so only online nodes are accepted.
    pub fn add(&mut self, context: &Context<'_>, name: BlockName, sources: &[NodeId], user: User) {
        let fetch = self.fetches.entry(name).or_default();
        let is_queued = fetch.users.iter().any(|other| (*other == User::Worker) == (user == User::Worker));
        match user {
            _ if is_queued || fetch.phase != Phase::Queued => {}
            User::Reader(_) => self.reader_queue.push_back(name),
            User::Peer { .. } | User::Keeper(_) => self.queue.push_back(name),
            User::Worker => self.task_queue.push_back(name),
        }
        self.copies.extend(matches!(user, User::Peer { .. }).then_some(name));
        fetch.users.insert(user);
        let online = sources.iter().filter(|source| context.is_online(**source));
        for source in online.take(limits::ROOM_MEMBERS_MAX) {
            let is_known = fetch.sources.iter().any(|(known, _)| known == source);
            if !is_known && fetch.sources.len() < limits::ROOM_MEMBERS_MAX {
                fetch.sources.push_back((*source, 0));
            }
        }
    }

    /// Whether a peer's request to copy `name` must be refused as busy.
    pub fn is_full(&self, name: BlockName) -> bool {
        let users = self.fetches.get(&name).map_or(0, |fetch| fetch.users.len());
        self.copies.len() >= limits::COPIES_WAITING_MAX || users >= limits::FETCH_USERS_MAX
    }

    pub fn abandon(&mut self, request: RequestId) {
        for fetch in self.fetches.values_mut() {
            fetch.users.remove(&User::Reader(request));
        }
    }

    /// Drops one user's interest in these blocks, and cancels the fetches that have no other user.
    pub fn release(&mut self, names: &BTreeSet<BlockName>, user: User) {
        for name in names {
            let Some(fetch) = self.fetches.get_mut(name) else { continue };
            let is_needless = fetch.users.remove(&user) && fetch.users.is_empty();
            match fetch.phase {
                // Ends when the store answers.
                Phase::Storing { .. } => continue,
                Phase::Asking(asked) if is_needless => self.asked.remove(&asked.ticket),
                _ if is_needless => None,
                _ => continue,
            };
            self.fetches.remove(name);
        }
        self.task_queue.retain(|name| self.fetches.contains_key(name));
    }

    /// Starts queued fetches up to the limit. Returns those that fail immediately.
    pub fn pump(&mut self, context: &mut Context<'_>) -> Vec<(BlockName, Step)> {
        let mut over = Vec::new();
        while self.asked.len() < limits::FETCHES_MAX
            && let Some(name) = self.dequeue()
        {
            // The other queue may have started it.
            if self.fetches.get(&name).is_none_or(|fetch| fetch.phase != Phase::Queued) {
                continue;
            }
            match self.ask_next(context, name) {
                Step::Wait => {}
                step => over.push((name, step)),
            }
        }
        over
    }

    fn dequeue(&mut self) -> Option<BlockName> {
        self.is_turn_of_tasks = !self.is_turn_of_tasks;
        let is_task = self.is_turn_of_tasks && !self.task_queue.is_empty();
        let others = if self.reader_queue.is_empty() { &mut self.queue } else { &mut self.reader_queue };
        if is_task || others.is_empty() { self.task_queue.pop_front() } else { others.pop_front() }
    }

    /// Restarts the fetch from the next source. Sources are never mixed, so that damage can be attributed to one.
    fn ask_next(&mut self, context: &mut Context<'_>, name: BlockName) -> Step {
        let Some(fetch) = self.fetches.get_mut(&name) else { return Step::Wait };
        fetch.got = BytesMut::new();
        fetch.sources.retain(|(node, tries)| *tries < limits::FETCH_TRIES && *node != context.me);
        let online = fetch.sources.iter().position(|(node, _)| context.is_online(*node));
        let source = online.and_then(|at| fetch.sources.remove(at));
        let Some((source, tries)) = source.filter(|_| !fetch.users.is_empty()) else {
            return self.end(name, Err(BlockRefusal::NoSource));
        };
        fetch.sources.push_back((source, tries + 1));
        self.ask(context, name, source);
        Step::Wait
    }

    fn ask(&mut self, context: &mut Context<'_>, name: BlockName, source: NodeId) {
        let bytes_max = match name {
            BlockName::Partial(_) => self.range_bytes.min(limits::PARTIAL_FETCH_BYTES),
            _ => self.range_bytes,
        };
        let Some(fetch) = self.fetches.get_mut(&name) else { return };
        let ticket = context.tickets.next();
        let offset = fetch.got.len() as u64;
        fetch.phase = Phase::Asking(Asked { ticket, source, bytes_max, since: context.now });
        self.asked.insert(ticket, name);
        let get = BlockMessage::Get { ticket, name, offset, bytes_max: bytes_max as u32 };
        context.control(source, &PeerMessage::Block(get));
    }

    /// Handles a received range. Ignores unsolicited data, and rejects a source that sends the wrong size.
    pub fn data(
        &mut self,
        context: &mut Context<'_>,
        from: NodeId,
        ticket: Ticket,
        total: u64,
        bulk: &[u8],
    ) -> Option<(BlockName, Step)> {
        let (name, asked) = self.answered(from, ticket)?;
        self.note_pace(asked, context.now);
        let fetch = self.fetches.get_mut(&name)?;
        let bytes_max = match name {
            BlockName::Content(_) => limits::BLOCK_BYTES_MAX,
            BlockName::Partial(_) => limits::PARTIAL_BYTES_MAX,
            // Receipts are never fetched.
            BlockName::Receipt(_) => 0,
        };
        let after = fetch.got.len() as u64 + bulk.len() as u64;
        // Require the full range, or a source could occupy a slot for months by sending one byte at a time.
        let whole_piece = total.saturating_sub(fetch.got.len() as u64).min(asked.bytes_max as u64);
        let fits = total <= bytes_max as u64 && bulk.len() as u64 == whole_piece;
        if !fits || bulk.is_empty() {
            fetch.reject(from);
            return Some((name, self.ask_next(context, name)));
        }
        fetch.got.extend_from_slice(bulk);
        if after < total {
            self.ask(context, name, from);
            return Some((name, Step::Wait));
        }
        let whole = std::mem::take(&mut fetch.got).freeze();
        if fetch.users.iter().any(User::keeps) {
            fetch.phase = Phase::Storing { bytes: whole.clone(), source: from };
            return Some((name, Step::Keep(whole)));
        }
        if !name.is_of(Hash::of(&whole)) {
            fetch.reject(from);
            return Some((name, self.ask_next(context, name)));
        }
        Some((name, self.end(name, Ok(whole))))
    }

    /// Handles a refusal: the source lacks the block (`for_good`) or is busy.
    pub fn refused(
        &mut self,
        context: &mut Context<'_>,
        from: NodeId,
        ticket: Ticket,
        for_good: bool,
    ) -> Option<(BlockName, Step)> {
        let (name, _) = self.answered(from, ticket)?;
        if for_good {
            self.fetches.get_mut(&name)?.reject(from);
        }
        Some((name, self.ask_next(context, name)))
    }

    /// Handles the result of storing a fetched block.
    pub fn kept(
        &mut self,
        context: &mut Context<'_>,
        name: BlockName,
        result: Result<(), BlockRefusal>,
    ) -> Option<Step> {
        let fetch = self.fetches.get_mut(&name)?;
        let Phase::Storing { bytes, source } = std::mem::replace(&mut fetch.phase, Phase::Queued) else {
            return None;
        };
        Some(match result {
            Ok(()) => self.end(name, Ok(bytes)),
            // The content does not match the hash.
            Err(BlockRefusal::Damaged) => {
                fetch.reject(source);
                self.ask_next(context, name)
            }
            Err(error) => self.end(name, Err(error)),
        })
    }

    /// Switches to the next source where the current one timed out or disconnected.
    pub fn tick(&mut self, context: &mut Context<'_>) -> Vec<(BlockName, Step)> {
        let is_late = |Asked { since, source, .. }| {
            since + limits::FETCH_TIMEOUT <= context.now || !context.is_online(source)
        };
        let late: Vec<(Ticket, BlockName)> = (self.asked.iter())
            .filter(|(_, name)| self.request_for(**name).is_none_or(is_late))
            .map(|(ticket, name)| (*ticket, *name))
            .collect();
        if !late.is_empty() {
            self.range_bytes = (self.range_bytes / 2).max(limits::FETCH_BYTES_MIN);
        }
        let mut steps = Vec::new();
        for (ticket, name) in late {
            self.asked.remove(&ticket);
            steps.push((name, self.ask_next(context, name)));
        }
        steps
    }

    pub fn deadline(&self) -> Option<Time> {
        let asked = self.asked.values().filter_map(|name| self.request_for(*name));
        asked.map(|asked| asked.since + limits::FETCH_TIMEOUT).min()
    }

    /// Restarts the timeouts after this node was suspended.
    pub fn woke(&mut self, now: Time) {
        for fetch in self.fetches.values_mut() {
            if let Phase::Asking(asked) = &mut fetch.phase {
                asked.since = now;
            }
        }
    }

    fn note_pace(&mut self, asked: Asked, now: Time) {
        let took = now.since(asked.since);
        if took > FETCH_TIME {
            self.range_bytes = (asked.bytes_max / 2).max(limits::FETCH_BYTES_MIN);
        } else if took < FETCH_TIME / 2 {
            self.range_bytes = self.range_bytes.max((asked.bytes_max * 2).min(limits::FETCH_BYTES));
        }
    }

    fn request_for(&self, name: BlockName) -> Option<Asked> {
        match self.fetches.get(&name)?.phase {
            Phase::Asking(asked) => Some(asked),
            Phase::Queued | Phase::Storing { .. } => None,
        }
    }

    fn answered(&mut self, from: NodeId, ticket: Ticket) -> Option<(BlockName, Asked)> {
        let name = *self.asked.get(&ticket)?;
        let asked = self.request_for(name).filter(|asked| asked.ticket == ticket && asked.source == from)?;
        self.asked.remove(&ticket);
        Some((name, asked))
    }

    fn end(&mut self, name: BlockName, result: Result<Bytes, BlockRefusal>) -> Step {
        self.copies.remove(&name);
        match self.fetches.remove(&name) {
            Some(fetch) => Step::Done(fetch.users, result),
            None => Step::Wait,
        }
    }
}

impl Fetch {
    fn reject(&mut self, source: NodeId) {
        self.sources.retain(|(node, _)| *node != source);
    }
}

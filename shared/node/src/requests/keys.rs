//! Reads and watches of the key-value store, served from the local state and a bounded history of changes.

use crate::api::{KeyQuery, KeyView, Reply, RequestError};
use crate::context::Context;
use crate::contract::RequestId;
use crate::errors;
use crate::state_machine::{
    Change, Entry, Key, KeyChange, KeyEvent, KeyHappened, Outcome, Rejection, Version,
};
use base::limits;
use base::time::{Duration, Time};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// A watch can report a key's former value for this long after it was deleted or overwritten.
const FORMER_VALUE_AGE_MAX: Duration = Duration::from_secs(50);

pub(crate) fn get(context: &Context<'_>, key: &Key, now: Time) -> Result<Reply, RequestError> {
    let entry = context.state.keys.get(key, now).ok_or_else(|| errors::rejected(Rejection::NoKey))?;
    Ok(Reply::Key(Box::new(view(context, key, entry, true))))
}

/// A page: at least one key, and no more than the limits allow.
pub(crate) fn list(context: &Context<'_>, query: &KeyQuery) -> Reply {
    let state = context.state;
    let limit = (query.limit as usize).clamp(1, limits::KEYS_PAGE_MAX);
    let mut rest = state.keys.with_prefix(&query.prefix, query.after.as_ref(), state.now).peekable();
    let mut keys: Vec<KeyView> = Vec::new();
    let mut bytes = 0;
    while let Some((key, entry)) = rest.peek() {
        bytes += if query.values { entry.value.len() } else { 0 };
        if keys.len() >= limit || (bytes > limits::KEYS_PAGE_BYTES_MAX && !keys.is_empty()) {
            break;
        }
        keys.push(view(context, key, entry, query.values));
        rest.next();
    }
    let next = rest.peek().and(keys.last()).map(|last| last.key.clone());
    Reply::Keys { keys, next, version: state.keys.version() }
}

fn view(context: &Context<'_>, key: &Key, entry: &Entry, with_value: bool) -> KeyView {
    KeyView {
        key: key.clone(),
        version: entry.version,
        bytes: entry.value.len() as u64,
        ttl: entry.expires_at.map(|at| at.since(context.cluster_time())),
        value: with_value.then(|| entry.value.clone()),
        flags: entry.flags,
        by: entry.by.as_ref().map(|by| by.name.clone()),
    }
}

/// Rejects an oversized change before it is proposed.
pub(crate) fn check(change: &KeyChange) -> Result<(), RequestError> {
    if change.operation.value().is_some_and(|value| value.len() > limits::VALUE_BYTES_MAX) {
        return Err(errors::rejected(Rejection::ValueTooLarge { bytes_max: limits::VALUE_BYTES_MAX as u32 }));
    }
    Ok(())
}

/// A condition that did not hold is an answer, not an error.
pub(crate) fn changed(outcome: Outcome) -> Result<Reply, RequestError> {
    match outcome {
        Outcome::Put { version, created } => Ok(Reply::KeyPut { version, created }),
        Outcome::Counted { number, .. } => Ok(Reply::KeyCounted { number }),
        Outcome::Rejected(Rejection::KeyConflict { current }) => Ok(Reply::KeyConflict { current }),
        Outcome::Rejected(rejection) => Err(errors::rejected(rejection)),
        Outcome::Done | Outcome::Opened(_) => Ok(Reply::Done),
    }
}

/// Fails until this node has joined, since its empty state would be misleading, and until that state is converted.
pub(crate) fn is_known_here(context: &Context<'_>) -> Result<(), RequestError> {
    if !context.membership.contains(context.me) {
        return Err(errors::not_a_member());
    }
    if !context.machine.is_converted() {
        return Err(errors::not_converted());
    }
    Ok(())
}

/// Recent changes and pending watches.
#[derive(Debug, Default)]
pub(crate) struct Watches {
    history: VecDeque<KeyEvent>,
    /// The size of the values in `history`.
    bytes: usize,
    /// The history has every change after this one.
    since: Version,
    /// When values were deleted or overwritten, and the version then. It has one element for each second at most.
    drops: VecDeque<(Time, Version)>,
    waiting: BTreeMap<RequestId, Watch>,
    by_prefix: BTreeMap<String, BTreeSet<RequestId>>,
}

#[derive(Debug)]
struct Watch {
    prefix: String,
    after: Version,
}

impl Watches {
    pub fn len(&self) -> usize {
        self.waiting.len()
    }

    /// Answered as soon as there is a change after `after`, or from now on.
    pub fn watch(
        &mut self,
        context: &mut Context<'_>,
        id: RequestId,
        prefix: String,
        after: Option<Version>,
    ) {
        self.forget_former_values(context.now);

        let now = context.state.keys.version();
        let watch = Watch { prefix, after: after.unwrap_or(now) };
        if watch.after > now {
            context.reply(id, Err(errors::no_such_version(watch.after, now)));
            return;
        }
        if watch.after < self.since {
            context.reply(id, Ok(Reply::KeyEventsMissed { version: now }));
            return;
        }
        match self.events(&watch, now) {
            Some(reply) => context.reply(id, Ok(reply)),
            None => {
                self.by_prefix.entry(watch.prefix.clone()).or_default().insert(id);
                self.waiting.insert(id, Watch { after: now, ..watch });
            }
        }
    }

    pub fn applied(&mut self, context: &mut Context<'_>, changes: &[Change]) {
        self.forget_former_values(context.now);
        if changes.iter().any(Change::drops_key_value) {
            self.note_drop(context.now, context.state.keys.version());
        }

        let mut concerned = BTreeSet::new();
        let mut before = None;
        for change in changes {
            let Change::Key(event) = change else { continue };
            before.get_or_insert(Version::new(event.version.get() - 1));
            self.concerned(event, &mut concerned);
            self.keep(event.clone());
        }
        let Some(before) = before else { return };
        for id in concerned {
            let Some(mut watch) = self.waiting.remove(&id) else { continue };
            // No earlier change matched, or the watch would not be pending.
            watch.after = watch.after.max(before);
            let now = context.state.keys.version();
            let missed = watch.after < self.since;
            match self.events(&watch, now) {
                _ if missed => self.answer(context, id, &watch, Reply::KeyEventsMissed { version: now }),
                Some(reply) => self.answer(context, id, &watch, reply),
                None => drop(self.waiting.insert(id, watch)),
            }
        }
    }

    /// Ends all watches after a snapshot, which leaves a gap in the history.
    pub fn restored(&mut self, context: &mut Context<'_>) {
        let version = context.state.keys.version();
        self.history.clear();
        self.drops.clear();
        self.bytes = 0;
        self.since = version;
        self.by_prefix.clear();
        for id in std::mem::take(&mut self.waiting).into_keys() {
            context.reply(id, Ok(Reply::KeyEventsMissed { version }));
        }
    }

    pub fn abandon(&mut self, id: RequestId) {
        if let Some(watch) = self.waiting.remove(&id) {
            self.forget_prefix(id, &watch.prefix);
        }
    }

    fn answer(&mut self, context: &mut Context<'_>, id: RequestId, watch: &Watch, reply: Reply) {
        self.forget_prefix(id, &watch.prefix);
        context.reply(id, Ok(reply));
    }

    fn forget_prefix(&mut self, id: RequestId, prefix: &str) {
        if let Some(ids) = self.by_prefix.get_mut(prefix) {
            ids.remove(&id);
            if ids.is_empty() {
                self.by_prefix.remove(prefix);
            }
        }
    }

    /// Collects the matching watches by looking up each prefix of the key.
    fn concerned(&self, event: &KeyEvent, ids: &mut BTreeSet<RequestId>) {
        if self.by_prefix.is_empty() {
            return;
        }
        let key = event.key.as_str();
        let ends = key.char_indices().map(|(end, _)| end).chain([key.len()]);
        ids.extend(ends.filter_map(|end| self.by_prefix.get(&key[..end])).flatten());
    }

    fn keep(&mut self, event: KeyEvent) {
        self.bytes += value_bytes(&event);
        self.history.push_back(event);
        while self.history.len() > limits::KEY_EVENTS_KEPT_MAX || self.bytes > limits::KEY_EVENTS_BYTES_MAX {
            self.forget_oldest();
        }
    }

    fn forget_oldest(&mut self) {
        let Some(oldest) = self.history.pop_front() else { return };
        self.bytes -= value_bytes(&oldest);
        self.since = oldest.version;
    }

    fn note_drop(&mut self, now: Time, version: Version) {
        match self.drops.back_mut() {
            Some((at, latest)) if now.since(*at) < Duration::from_secs(1) => *latest = version,
            Some(_) | None => self.drops.push_back((now, version)),
        }
    }

    /// The history has no gaps, so all that came before a former value goes with it.
    fn forget_former_values(&mut self, now: Time) {
        let is_due = |(at, _): &mut (Time, Version)| now.since(*at) >= FORMER_VALUE_AGE_MAX;
        while let Some((_, version)) = self.drops.pop_front_if(is_due) {
            while self.history.front().is_some_and(|event| event.version <= version) {
                self.forget_oldest();
            }
        }
    }

    /// A page of matching events after `watch.after`, if there are any.
    fn events(&self, watch: &Watch, now: Version) -> Option<Reply> {
        let start = self.history.partition_point(|event| event.version <= watch.after);
        let mut rest =
            self.history.range(start..).filter(|event| event.key.as_str().starts_with(&watch.prefix));
        let mut events: Vec<KeyEvent> = Vec::new();
        let mut bytes = 0;
        let mut next = now;
        for event in &mut rest {
            bytes += value_bytes(event);
            let full = events.len() >= limits::KEYS_PAGE_MAX || bytes > limits::KEYS_PAGE_BYTES_MAX;
            if full && let Some(last) = events.last() {
                next = last.version;
                break;
            }
            events.push(event.clone());
        }
        (!events.is_empty()).then_some(Reply::KeyEvents { events, next })
    }
}

fn value_bytes(event: &KeyEvent) -> usize {
    match &event.happened {
        KeyHappened::Put { value, .. } => value.len(),
        KeyHappened::Deleted | KeyHappened::Expired => 0,
    }
}

//! The life of one room on one relay.
//!
//! ```text
//!                 Founding ─┐
//! Sleeping ─▶ Waking ─▶ Copying ◀─▶ Serving ─▶ Stopping ─▶ Sleeping ─▶ Deleting
//! ```
//!
//! A node runs while any relay wants its room: for a client, or because the room's [copies or chores](crate::copying) are unfinished.

use crate::relays::SHARING_RELAYS;
use crate::{Action, Mutation, NotCreated, Observation, Purpose, Role, Rooms, Status};
use base::ids::RoomName;
use base::time::{Duration, Time};
use broker::Broker;
use serde::{Deserialize, Serialize};

/// After this time, a node answers even without a leader: its answers then say why.
const WAKING_TIME_MAX: Duration = Duration::from_secs(4);

/// Between two starts of a node that fails.
const RESTART_DELAY: Duration = Duration::from_secs(10);

/// While more rooms are awake, they sleep after [`CROWDED_IDLE_TIME`], so that a script that visits all of them does not run all at once.
const CROWDED: usize = 16;
const CROWDED_IDLE_TIME: Duration = Duration::from_secs(2);

/// An observer outlasts the room's members by this time, so that a reload of the only tab does not restart it.
const OBSERVER_IDLE_TIME: Duration = Duration::from_secs(60);

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Phase {
    #[default]
    Sleeping,
    /// This relay is creating the room, and waits for the other relays' nodes and for its listing.
    Founding,
    /// The node is starting, and looking for a leader.
    Waking,
    /// The node answers, but votes or copies may be missing.
    Copying,
    /// The node answers, and every linked relay has its share of the room.
    Serving,
    Stopping,
    /// Its folder is being removed.
    Deleting,
}

/// Why a relay could not finish its work on a room.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Setback {
    /// Its node does not start, or has stopped by itself.
    Failed(String),
    /// The node has made no progress for long.
    Stalled,
}

#[derive(Debug, Default)]
pub(crate) struct Life {
    pub phase: Phase,
    /// `None` while no node runs.
    pub run: Option<Run>,
    pub uses: u32,
    pub backups: u32,
    /// The last use, until the idle time has passed.
    pub used_at: Option<Time>,
    /// The room may start for its chores.
    pub has_turn: bool,
    /// By this relay.
    pub is_wanted: bool,
    pub setback: Option<Setback>,
    pub setback_at: Time,
    /// How often its failed node has connected again without completing its copy. Each time wakes the room on all relays.
    pub revivals: u32,
    /// Since when this relay has known the room as a draft.
    pub draft_since: Option<Time>,
    /// Until when to propose the room's deletion.
    pub deletes_until: Option<Time>,
    /// The room is deleted, and its folder is not.
    pub has_remains: bool,
}

/// A node, from its start to its end.
#[derive(Debug)]
pub(crate) struct Run {
    pub role: Role,
    pub started_at: Time,
    pub holds_writes: bool,
    pub seen: Option<Observation>,
    /// When its log or its store last changed.
    pub changed_at: Time,
    /// The same, or when it last fetched or scrubbed anything.
    pub progressed_at: Time,
}

impl Phase {
    /// Whether requests may go to the node.
    pub fn answers(self) -> bool {
        matches!(self, Phase::Copying | Phase::Serving)
    }
}

impl Life {
    pub fn holds(&mut self, purpose: Purpose) -> &mut u32 {
        match purpose {
            Purpose::Use => &mut self.uses,
            Purpose::Backup => &mut self.backups,
        }
    }

    pub fn seen(&self) -> Option<&Observation> {
        self.run.as_ref()?.seen.as_ref()
    }

    pub fn observe(&mut self, seen: Observation, now: Time) {
        let Some(run) = &mut self.run else { return };
        if let Some(before) = &run.seen {
            let has_changed = before.contents != seen.contents;
            if has_changed {
                run.changed_at = now;
            }
            let has_scrubbed = seen.chores.is_scrubbing && before.scrubbed != seen.scrubbed;
            if has_changed || has_scrubbed || before.chores.fetched_bytes != seen.chores.fetched_bytes {
                run.progressed_at = now;
            }
        }
        run.seen = Some(seen);
    }

    fn is_over(&self, role: Role) -> bool {
        let is_held = self.uses + self.backups > 0 || self.is_wanted;
        let has_plans = self.draft_since.is_some() || self.deletes_until.is_some() || self.has_remains;
        let has_setback = self.setback.is_some() && role == Role::Keeper;
        self.phase == Phase::Sleeping && !is_held && !has_plans && !has_setback
    }
}

impl Rooms {
    pub fn phase(&self, room: &RoomName) -> Phase {
        self.lives.get(room).map(|life| life.phase).unwrap_or_default()
    }

    /// The number of rooms that are not sleeping.
    pub fn awake(&self) -> usize {
        self.lives.values().filter(|life| life.phase != Phase::Sleeping).count()
    }

    /// Why this relay's node has failed, unless it is being started again.
    pub fn failure(&self, room: &RoomName) -> Option<&str> {
        match self.lives.get(room)? {
            Life { setback: Some(Setback::Failed(why)), run: None, .. } => Some(why),
            _ => None,
        }
    }

    /// Takes the room's next step, if there is one.
    pub(crate) fn step(&mut self, room: &RoomName, broker: &mut Broker) {
        self.pursue_deletion(room, broker);
        self.track_use(room, broker);
        self.track_copy(room, broker);
        let is_needed = self.update_demand(room);

        match self.phase(room) {
            Phase::Sleeping if self.status(room) == Status::Deleted => self.erase(room),
            Phase::Sleeping if is_needed && self.may_start(room, broker) => self.start(room, Phase::Waking),
            Phase::Sleeping | Phase::Stopping | Phase::Deleting => {}
            Phase::Founding => self.found(room, broker),
            Phase::Waking | Phase::Copying | Phase::Serving if !is_needed => self.stop(room),
            Phase::Waking => self.wake(room),
            Phase::Copying | Phase::Serving => {}
        }

        self.guard(room, broker);
        if self.lives[room].is_over(self.role_in(room)) {
            self.lives.remove(room);
        }
    }

    /// Records when a use begins and ends, so that relays that were away find out.
    fn track_use(&mut self, room: &RoomName, broker: &Broker) {
        let life = &self.lives[room];
        let was_used = life.used_at.is_some();
        let is_unlisted = self.status(room) == Status::Unlisted;
        let continues = if is_unlisted {
            was_used && (room == broker.main_room() || broker.has_members(room))
        } else {
            life.seen().is_some_and(|seen| seen.is_serving && seen.is_counting)
        };

        let used_at = if self.is_closing {
            None
        } else if life.uses > 0 || continues {
            Some(self.now)
        } else {
            life.used_at.filter(|at| self.now.since(*at) < self.idle_time(room))
        };
        self.life(room).used_at = used_at;
        if was_used != used_at.is_some() {
            self.update_label(room, self.now);
        }
    }

    fn idle_time(&self, room: &RoomName) -> Duration {
        if self.status(room) == Status::Unlisted {
            OBSERVER_IDLE_TIME
        } else if self.awake() > CROWDED {
            self.config.idle_time.min(CROWDED_IDLE_TIME)
        } else {
            self.config.idle_time
        }
    }

    pub(crate) fn update_label(&mut self, room: &RoomName, used_at: Time) {
        let Some(mut label) = self.index.label(room).cloned() else { return };
        let life = &self.lives[room];
        // Another relay's clock may be ahead.
        label.used_at = used_at.max(label.used_at + Duration::from_millis(1));
        label.in_use = life.used_at.is_some();
        if let Some(seen) = life.seen().filter(|seen| seen.is_serving) {
            label.texts = seen.contents.texts;
            label.bytes = seen.contents.text_bytes;
        }
        self.index_mut().catalogue.rooms.insert(room.clone(), label);
    }

    /// Returns whether the room's node should run.
    fn update_demand(&mut self, room: &RoomName) -> bool {
        let life = &self.lives[room];
        let may_run = !self.is_closing && !matches!(self.status(room), Status::Undecided | Status::Deleted);
        let is_running = life.run.is_some() && life.phase != Phase::Stopping;
        let has_work = life.phase == Phase::Founding || (is_running || life.has_turn) && self.has_work(room);
        let is_wanted = may_run && (life.used_at.is_some() || life.backups > 0 || has_work);
        if is_wanted != life.is_wanted {
            self.life(room).is_wanted = is_wanted;
            self.note_change();
        }

        let role = self.role_in(room);
        let is_wanted_elsewhere =
            role == Role::Keeper && self.relays.linked_reports().any(|report| report.wanted.contains(room));
        let has_right_role = self.lives[room].run.as_ref().is_none_or(|run| run.role == role);
        may_run && has_right_role && (is_wanted || is_wanted_elsewhere)
    }

    pub(crate) fn may_start(&self, room: &RoomName, broker: &Broker) -> bool {
        if self.failure(room).is_some() && self.now.since(self.lives[room].setback_at) < RESTART_DELAY {
            return false;
        }
        match self.role_in(room) {
            // An empty node would found a second cluster if it came before the relay knew the first.
            Role::Keeper => broker.is_on_disk(room) || self.stored.contains(room),
            Role::Observer => broker.is_founded(room),
        }
    }

    pub(crate) fn start(&mut self, room: &RoomName, phase: Phase) {
        let role = self.role_in(room);
        let now = self.now;
        let life = self.life(room);
        life.phase = phase;
        life.has_turn = false;
        life.run = Some(Run {
            role,
            started_at: now,
            holds_writes: true,
            seen: None,
            changed_at: now,
            progressed_at: now,
        });
        self.actions.push(Action::Start(room.clone(), role));
        self.reopen_chores(room);
    }

    fn wake(&mut self, room: &RoomName) {
        let Some(Run { role, started_at, seen: Some(seen), .. }) = &self.lives[room].run else { return };
        let can_answer =
            if self.status(room) == Status::Unlisted { seen.has_joined } else { seen.is_serving };
        if can_answer || self.now.since(*started_at) >= self.scaled(WAKING_TIME_MAX) {
            let phase = if *role == Role::Keeper { Phase::Copying } else { Phase::Serving };
            self.life(room).phase = phase;
        }
    }

    /// Keeps a running node from acting for the room without the other relays.
    fn guard(&mut self, room: &RoomName, broker: &mut Broker) {
        let life = &self.lives[room];
        if life.run.as_ref().is_none_or(|run| run.role == Role::Observer) {
            return;
        }
        let is_excused = |relay: &_| self.expected_in(room).all(|expected| expected != *relay);
        broker.excuse(room, self.relays.linked().filter(is_excused).collect());

        let Some(seen) = life.seen() else { return };
        let is_spread = self.relays.keepers < SHARING_RELAYS || seen.has_several_voters();
        let may_write = self.relays.has_majority() && is_spread || self.config.broken(Mutation::WritesAlone);
        if let Some(run) = self.life(room).run.as_mut().filter(|run| run.holds_writes == may_write) {
            run.holds_writes = !may_write;
            self.actions.push(Action::HoldWrites(room.clone(), !may_write));
        }
    }

    pub(crate) fn stop(&mut self, room: &RoomName) {
        self.life(room).phase = Phase::Stopping;
        self.actions.push(Action::Stop(room.clone()));
    }

    pub(crate) fn stopped(&mut self, room: &RoomName, failure: Option<String>) {
        if self.phase(room) == Phase::Founding {
            self.abandon(room, failure.clone().map_or(NotCreated::Unfinished, NotCreated::Failed));
        }
        let life = self.life(room);
        life.phase = Phase::Sleeping;
        life.run = None;

        // The index has to be newer than the log: see `Folder::is_modified`.
        self.changes.index |= self.role_in(room) == Role::Keeper;
        self.survey_at = self.now;
        if let Some(why) = failure {
            self.set_setback(room, Some(Setback::Failed(why)));
            if !self.config.broken(Mutation::FailedCopiesCount) {
                self.forget_check(room);
            }
        }
    }

    pub(crate) fn set_setback(&mut self, room: &RoomName, setback: Option<Setback>) {
        self.life(room).setback_at = self.now;
        self.life(room).setback = setback;
        self.note_change();
    }

    fn erase(&mut self, room: &RoomName) {
        let life = self.life(room);
        life.setback = None;
        if std::mem::take(&mut life.has_remains) {
            life.phase = Phase::Deleting;
            self.actions.push(Action::Erase(room.clone()));
        }
    }
}

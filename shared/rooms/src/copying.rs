//! Wakes rooms that lack copies or are due for their chores, and keeps them awake until that work is done.
//!
//! Meanwhile the relay takes a [`Check`], which stands for the room while it sleeps. Only a lack of progress ends the work early.

use crate::index::Check;
use crate::life::{Run, Setback};
use crate::relays::SHARING_RELAYS;
use crate::{Phase, Role, Rooms, Status};
use base::ids::{NodeId, RelayId, RoomName};
use base::time::{Duration, Time};
use broker::Broker;
use std::collections::BTreeMap;

/// Within this time, a change has shown in the leader's count of copies, and that has reached the other nodes.
const SETTLING_TIME: Duration = Duration::from_secs(2);

/// How long a room may go without progress: while it has no check, as without a leader, and while it has one.
const UNCHECKED_TIME_MAX: Duration = Duration::from_secs(30);
const STALL_TIME_MAX: Duration = Duration::from_secs(120);

/// How long a room sleeps after a failure of its node, or at least before a temporary text expires.
const SHORT_PAUSE: Duration = Duration::from_secs(60);

/// The same after a stall, unless the linked relays change.
const LONG_PAUSE: Duration = Duration::from_secs(600);

impl Check {
    /// The leader takes some seconds to replace the voter of a removed relay, and cannot while the room sleeps.
    pub fn is_settled(&self, keepers: usize) -> bool {
        let has_all_relays = self.nodes.len() >= keepers.max(SHARING_RELAYS);
        let has_former_voter =
            self.safety.voters().iter().flatten().any(|voter| !self.safety.is_online(*voter));
        self.safety.is_settled() && !(has_all_relays && has_former_voter)
    }
}

impl Rooms {
    /// When the room has work for this relay. `None` if it cannot do any.
    fn work_at(&self, room: &RoomName) -> Option<Time> {
        if !self.keeps_rooms() || !self.relays.has_majority() || self.status(room) != Status::Kept {
            return None;
        }
        let chores_at = self.index.chores_at.get(room).copied();
        // A later time is from a clock that was ahead.
        let chores_at =
            chores_at.filter(|at| *at <= self.now + self.config.chore_period && !self.is_outdated(room));
        let retry_at = self.lives.get(room).and_then(|life| match life.setback.as_ref()? {
            Setback::Failed(_) if life.run.is_some() => None,
            Setback::Failed(_) => Some(life.setback_at + LONG_PAUSE.min(SHORT_PAUSE * (1 + life.revivals))),
            Setback::Stalled => Some(life.setback_at + LONG_PAUSE),
        });
        Some(chores_at.max(retry_at).unwrap_or(self.now))
    }

    pub(crate) fn has_work(&self, room: &RoomName) -> bool {
        self.work_at(room).is_some_and(|at| at <= self.now)
    }

    /// Whether the room has been used since this relay's check, or a relay has a node that the check does not cover.
    fn is_outdated(&self, room: &RoomName) -> bool {
        let Some(check) = self.index.checks.get(room) else { return true };
        let is_covered = |relay: RelayId| {
            let node = check.nodes.get(&relay);
            node.is_some() && self.check_at(relay, room).is_none_or(|theirs| theirs.nodes.get(&relay) == node)
        };
        self.index.is_behind(room) || !self.expected_in(room).all(is_covered)
    }

    fn is_used(&self, room: &RoomName) -> bool {
        self.lives[room].used_at.is_some()
            || self.relays.linked_reports().any(|report| report.used.contains(room))
    }

    /// Whether so many rooms are at work that a backup should let some finish before it wakes the next.
    pub fn is_busy(&self) -> bool {
        self.working() >= 4 * self.config.working_max
    }

    fn working(&self) -> usize {
        self.lives.iter().filter(|(room, life)| life.run.is_some() && !self.is_used(room)).count()
    }

    pub(crate) fn wake_due_rooms(&mut self, broker: &Broker) {
        let mut due = Vec::new();
        for room in self.index.catalogue.rooms.keys() {
            let Some(at) = self.work_at(room) else { continue };
            if at > self.now {
                self.survey_at = self.survey_at.min(at);
            } else if self.phase(room) == Phase::Sleeping && self.may_start(room, broker) {
                due.push(room.clone());
            }
        }

        // Missing copies are more urgent than chores, and a room that has failed must not hold up the others.
        due.sort_by_cached_key(|room| {
            (self.setback_at(self.config.me, room).is_some(), !self.is_outdated(room))
        });
        due.truncate(self.config.working_max.saturating_sub(self.working()));
        for room in due {
            self.life(&room).has_turn = true;
        }

        for room in self.relays.linked_reports().flat_map(|report| &report.wanted) {
            self.lives.entry(room.clone()).or_default();
        }
    }

    /// A relay has come or gone: stalled rooms get another chance, and the leaders count their copies again.
    pub(crate) fn links_changed(&mut self) {
        for life in self.lives.values_mut() {
            self.changes.report |= life.setback.take_if(|setback| *setback == Setback::Stalled).is_some();
            if let Some(run) = &mut life.run {
                run.progressed_at = self.now;
                run.changed_at = self.now;
            }
        }
    }

    /// Draws the conclusions from the latest observation of the room's node.
    pub(crate) fn track_copy(&mut self, room: &RoomName, broker: &mut Broker) {
        let life = &self.lives[room];
        let is_keeper = life.run.as_ref().is_some_and(|run| run.role == Role::Keeper);
        let Some(label) = self.index.label(room).filter(|_| is_keeper && life.phase != Phase::Stopping)
        else {
            return;
        };
        // Without its label, it may be from a creation that a crash has interrupted.
        if label.is_lost() {
            broker.reserve(room);
        }

        let nodes = broker.hosted_nodes(room);
        if matches!(life.setback, Some(Setback::Failed(_))) && nodes.contains_key(&self.config.me) {
            self.life(room).revivals += 1;
            self.set_setback(room, None);
        }
        // The leader counts such a node's copies until the relay reports that the node has left.
        if broker.has_lost_node(room)
            && let Some(run) = self.lives.get_mut(room).and_then(|life| life.run.as_mut())
        {
            run.changed_at = self.now;
        }

        let is_checked = self.update_check(room, nodes);
        let is_settled = is_checked && self.index.checks[room].is_settled(self.relays.keepers);
        if self.phase(room).answers() {
            self.life(room).phase = if is_settled { Phase::Serving } else { Phase::Copying };
        }

        if is_settled {
            self.life(room).revivals = 0;
            self.finish_work(room);
        } else if is_checked {
            self.reopen_chores(room);
        }
        self.watch_progress(room, is_checked);
    }

    /// Returns whether the check is that of the latest observation. While nodes wake or fall asleep, the former one stands.
    fn update_check(&mut self, room: &RoomName, mut nodes: BTreeMap<RelayId, NodeId>) -> bool {
        let Some(seen) = self.lives[room].seen() else { return false };
        let me = self.config.me;
        nodes.retain(|_, node| seen.safety.is_online(*node));
        let has_all = self.expected_in(room).chain([me]).all(|relay| nodes.contains_key(&relay));
        if has_all && seen.is_serving && seen.safety.is_known() {
            let safety = seen.safety.clone().among(&nodes.values().copied().collect());
            let check = Check {
                nodes,
                safety,
                texts_lost: seen.contents.texts_lost,
                texts_unavailable: seen.contents.texts_unavailable,
            };
            if self.index.checks.get(room) != Some(&check) {
                self.index_mut().checks.insert(room.clone(), check);
            }
            return true;
        }

        // A node whose folder was emptied has no voters at first.
        if self
            .index
            .checks
            .get(room)
            .is_some_and(|check| check.safety.voters().first() != seen.safety.voters().first())
        {
            self.forget_check(room);
        }
        false
    }

    /// The copies are complete. Lets the room sleep, once it is unused and its chores are done.
    fn finish_work(&mut self, room: &RoomName) {
        let Some(Run { seen: Some(seen), changed_at, .. }) = &self.lives[room].run else { return };
        let contents = seen.contents;
        let is_busy =
            self.is_used(room) || seen.chores.is_erasing || self.now.since(*changed_at) < SETTLING_TIME;
        let is_scrubbing = seen.chores.is_scrubbing;

        if is_busy {
            self.reopen_chores(room);
        } else if !is_scrubbing && self.index.chores_at.get(room).is_none_or(|at| *at <= self.now) {
            let label = &self.index.catalogue.rooms[room];
            if (label.texts, label.bytes) != (contents.texts, contents.text_bytes) {
                self.update_label(room, label.used_at);
            }
            let next = self.now + self.config.chore_period;
            let expiry =
                contents.expires_at.map_or(next, |at| (at + self.clock_lead).max(self.now + SHORT_PAUSE));
            self.index_mut().chores_at.insert(room.clone(), next.min(expiry));
        }

        if self.index.is_behind(room) {
            let index = self.index_mut();
            index.copied.insert(room.clone(), index.catalogue.rooms[room].used_at);
        }
    }

    fn watch_progress(&mut self, room: &RoomName, is_checked: bool) {
        let now = self.now;
        let is_done = self.phase(room) == Phase::Serving
            && (self.is_used(room) || self.index.chores_at.contains_key(room));
        let has_majority = self.relays.has_majority();
        let time_max = self.scaled(if is_checked { STALL_TIME_MAX } else { UNCHECKED_TIME_MAX });
        let life = self.life(room);
        let Some(run) = &mut life.run else { return };
        if is_done || !has_majority {
            run.progressed_at = now;
        }

        let was_stalled = life.setback == Some(Setback::Stalled);
        let has_moved_since = run.progressed_at > life.setback_at;
        if now.since(run.progressed_at) < time_max {
            if was_stalled && is_checked && has_moved_since {
                self.set_setback(room, None);
            }
        } else if !was_stalled || has_moved_since || now.since(life.setback_at) >= LONG_PAUSE {
            self.set_setback(room, Some(Setback::Stalled));
            if !is_checked {
                self.forget_check(room);
            }
        }
    }

    pub(crate) fn reopen_chores(&mut self, room: &RoomName) {
        if self.index.chores_at.contains_key(room) {
            self.index_mut().chores_at.remove(room);
        }
    }

    pub(crate) fn forget_check(&mut self, room: &RoomName) {
        self.index_mut().checks.remove(room);
        self.reopen_chores(room);
    }
}

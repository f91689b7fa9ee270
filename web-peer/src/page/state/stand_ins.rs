//! Runs the nodes of closed tabs for as long as the room needs their votes or their texts. Their files are in this browser, so one tab is
//! always enough. A stand-in is not eligible to vote, so the autopilot moves its vote, and with it the texts, to a tab.

use super::model::votes;
use crate::client::{Client, Notice};
use crate::locks;
use crate::page::browser::{address, storage};
use bridge::{Start, slot_lock};
use node::api::{ClusterView, ProblemCode};
use node::wire::session::Eligibility;
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;

pub const LOOK_INTERVAL_MS: u32 = 500;

/// An election or a reload takes less time.
const LOOKS_BEFORE_START: u32 = 3;
/// The leader has counted the copies by then.
const LOOKS_BEFORE_STOP: u32 = 12;
/// A node erases a deleted text within a minute.
const LOOKS_FOR_ERASING: u32 = 180;

/// Local storage: the erasure has not finished, so the next visit repeats it.
const ERASING_KEY: &str = "wordraft erasing";

const NAME: &str = "Stand-in for a closed tab";

pub struct StandIns {
    /// The settings of this tab's own node.
    start: Start,
    running: Rc<RefCell<BTreeMap<u32, Client>>>,
    /// For how many looks in a row the room has needed them, and has not.
    needed: Cell<u32>,
    idle: Cell<u32>,
    erasing: Cell<u32>,
}

fn lacks_members(view: &ClusterView) -> bool {
    view.leader.is_none() || view.quorum.online < view.quorum.needed || !view.incomplete.is_empty()
}

fn relies_on_stand_ins(view: &ClusterView) -> bool {
    view.members.iter().any(|it| it.online && votes(it) && it.eligibility == Some(Eligibility::Never))
        || view.problems.iter().any(|problem| problem.code == ProblemCode::CopiesMissing)
}

impl StandIns {
    pub fn new(start: Start) -> StandIns {
        let is_erasing =
            address::local().is_some_and(|local| matches!(local.get_item(ERASING_KEY), Ok(Some(_))));
        StandIns {
            start,
            running: Rc::default(),
            needed: Cell::new(0),
            idle: Cell::new(0),
            erasing: Cell::new(if is_erasing { LOOKS_FOR_ERASING } else { 0 }),
        }
    }

    /// Closed tabs have copies of a deleted text too.
    pub fn erase(&self) {
        self.erasing.set(LOOKS_FOR_ERASING);
        address::local().map(|local| local.set_item(ERASING_KEY, ""));
    }

    pub fn stop_all(&self) {
        self.needed.set(0);
        for client in self.running.take().into_values() {
            client.suspend();
        }
    }

    /// `view` is that of this tab's node, if it has one yet.
    pub async fn look(&self, view: Option<&ClusterView>) -> Option<()> {
        let is_needed = view.is_none_or(lacks_members);
        self.needed.update(|looks| if is_needed { looks + 1 } else { 0 });
        self.idle
            .update(|looks| if is_needed || view.is_some_and(relies_on_stand_ins) { 0 } else { looks + 1 });
        if self.erasing.replace(self.erasing.get().saturating_sub(1)) == 1 {
            address::local().map(|local| local.remove_item(ERASING_KEY));
        }

        let is_wanted = self.needed.get() >= LOOKS_BEFORE_START || self.erasing.get() > 0;
        if !is_wanted && self.idle.get() >= LOOKS_BEFORE_STOP {
            self.stop_all();
        }
        if !is_wanted && self.running.borrow().is_empty() {
            return Some(());
        }

        let slots = if is_wanted { storage::slots(&self.start.room).await.ok()? } else { Vec::new() };
        let locks = locks::all().await.ok()?;
        let name = |slot: &u32| slot_lock(&self.start.room, *slot);
        let claimed: Vec<_> =
            self.running.borrow_mut().extract_if(.., |slot, _| locks.awaited.contains(&name(slot))).collect();
        for (_, client) in claimed {
            client.suspend();
        }
        for slot in slots.into_iter().filter(|slot| !locks.held.contains(&name(slot))) {
            self.start(slot);
        }
        Some(())
    }

    fn start(&self, slot: u32) {
        if self.running.borrow().contains_key(&slot) {
            return;
        }

        let running = Rc::downgrade(&self.running);
        let forget = move |notice| {
            if let (Notice::Stopped | Notice::Failed(_), Some(running)) = (notice, running.upgrade()) {
                running.borrow_mut().remove(&slot);
            }
        };
        let start = Start {
            name: Some(NAME.to_owned()),
            hidden: true,
            record: false,
            stands_in: Some(slot),
            ..self.start.clone()
        };
        if let Ok(client) = Client::start(start, forget) {
            self.running.borrow_mut().insert(slot, client);
        }
    }
}

//! A relay's report on its rooms to the other relays. It travels as JSON.

use crate::Rooms;
use crate::index::{Catalogue, Check};
use crate::life::{Life, Setback};
use base::ids::{ClusterId, RelayId, RoomName};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Report {
    #[serde(rename = "registry")]
    pub(crate) catalogue: Catalogue,
    /// The rooms that it wants awake.
    pub(crate) wanted: BTreeSet<RoomName>,
    /// The number of rooms that it has yet to copy. `None` if it keeps none.
    pub(crate) behind: Option<usize>,
    /// The wanted rooms that have clients or members there.
    pub(crate) used: BTreeSet<RoomName>,
    /// `None` for a room whose state it does not know.
    pub(crate) checks: BTreeMap<RoomName, Option<Check>>,
    pub(crate) setbacks: BTreeMap<RoomName, Setback>,
    /// The sender's latest [question](Rooms::ask).
    pub(crate) asked: u64,
    /// The latest question that it has received from each relay.
    pub(crate) answered: BTreeMap<RelayId, u64>,
    /// See [`Index::restored`](crate::Index::restored).
    pub(crate) restored_as: Option<ClusterId>,
    /// The catalogue and the checks have only what differs from the previous report on this link.
    is_partial: bool,
}

impl Report {
    /// The same report for a link that has carried `sent`.
    pub fn since(&self, sent: &Report) -> Report {
        let catalogue = Catalogue {
            rooms: changed(&self.catalogue.rooms, &sent.catalogue.rooms),
            deleted: &self.catalogue.deleted - &sent.catalogue.deleted,
            doors: changed(&self.catalogue.doors, &sent.catalogue.doors),
        };
        Report {
            catalogue,
            checks: changed(&self.checks, &sent.checks),
            is_partial: true,
            wanted: self.wanted.clone(),
            used: self.used.clone(),
            setbacks: self.setbacks.clone(),
            answered: self.answered.clone(),
            ..*self
        }
    }

    fn update(&mut self, mut later: Report) {
        if later.is_partial {
            self.catalogue.rooms.extend(later.catalogue.rooms);
            self.catalogue.deleted.extend(later.catalogue.deleted);
            self.catalogue.doors.extend(later.catalogue.doors);
            self.checks.extend(later.checks);
            later.catalogue = std::mem::take(&mut self.catalogue);
            later.checks = std::mem::take(&mut self.checks);
        }
        *self = later;
    }

    /// A restored relay keeps rooms as soon as its backup has become the cluster `main`, even before it reports that.
    pub(crate) fn keeps_rooms(&self, main: Option<ClusterId>) -> bool {
        match self.restored_as {
            Some(cluster) => main == Some(cluster),
            None => self.behind.is_some(),
        }
    }
}

fn changed<T: Clone + PartialEq>(
    now: &BTreeMap<RoomName, T>,
    before: &BTreeMap<RoomName, T>,
) -> BTreeMap<RoomName, T> {
    let changed = now.iter().filter(|(room, value)| before.get(*room) != Some(*value));
    changed.map(|(room, value)| (room.clone(), value.clone())).collect()
}

impl Rooms {
    pub fn report(&self) -> Report {
        let rooms = || self.index.catalogue.rooms.keys();
        let lives = || self.lives.iter().filter(|(room, _)| self.index.label(room).is_some());
        let rooms_that = |are: fn(&Life) -> bool| {
            lives().filter(|(_, life)| are(life)).map(|(room, _)| room.clone()).collect()
        };
        let questions = self.relays.reports.iter().map(|(relay, report)| (*relay, report.asked));
        Report {
            catalogue: self.index.catalogue.clone(),
            // A broken disk must not wake all rooms of the other relays at each attempt.
            wanted: rooms_that(|life| life.is_wanted && !matches!(life.setback, Some(Setback::Failed(_)))),
            behind: self.keeps_rooms().then(|| rooms().filter(|room| self.index.is_behind(room)).count()),
            used: rooms_that(|life| life.used_at.is_some()),
            checks: rooms().map(|room| (room.clone(), self.index.checks.get(room).cloned())).collect(),
            setbacks: lives()
                .filter_map(|(room, life)| Some((room.clone(), life.setback.clone()?)))
                .collect(),
            asked: self.relays.asked,
            answered: questions.collect(),
            restored_as: self.index.restored_as,
            is_partial: false,
        }
    }

    /// The report takes effect in the next survey, if the ledger then shows that its sender belongs to this cluster.
    pub(crate) fn receive(&mut self, relay: RelayId, report: Report) {
        let known = self.relays.reports.entry(relay).or_default();
        self.changes.report |= known.asked != report.asked;
        known.update(report);
        self.survey_at = self.now;
    }
}

//! What must hold in every state.

use super::action::Action;
use super::history::{Rule, kept};
use super::member::{Node, Place, Session};
use super::process::View;
use super::scenario::{Budget, MINUTES, SECONDS, Scenario};
use super::world::{PAIRS, World};
use base::ids::ClusterId;
use base::time::Duration;
use broker::{Listing, TICK};
use stateright::Property;

pub fn all() -> Vec<Property<Scenario>> {
    let always = Property::<Scenario>::always;
    vec![
        always("a cluster on disk keeps its room", |_, world| world.keeps(Rule::KeepsItsRoom)),
        always("one cluster on disk", |_, world| world.keeps(Rule::OneClusterOnDisk)),
        always("two clusters stay reported", |_, world| world.keeps(Rule::StaysReported)),
        always("a deletion needs a majority", |_, world| world.keeps(Rule::DeletedByMajority)),
        always("a deleted room stays deleted", |_, world| world.keeps(Rule::StaysDeleted)),
        always("writes and messages end", |_, world| world.keeps(Rule::WorkEnds)),
        always("a restored cluster gets the room", |scenario, world| world.serves_only_restored(scenario)),
        always("a relay without links serves no empty cluster", |scenario, world| {
            let is_cut_off =
                |relay: usize| !scenario.joins[relay].is_empty() && !world.view(relay).links.contains(&true);
            !world.nodes.iter().any(|node| node.is_served_unreserved() && is_cut_off(node.relay))
        }),
        always("an empty cluster gives way to a server with data", |scenario, world| {
            // The relays need a decision first, for which an earlier proposal may have to time out.
            !world.is_idle() || world.holds_after(scenario, &[SECONDS; 2], World::has_given_way)
        }),
        always("a cluster on no disk is the only one served", |scenario, world| {
            world.holds_after(scenario, &[TICK], World::serves_one_cluster)
        }),
        always("the relays settle", |scenario, world| !world.is_idle() || world.settles(scenario)),
        Property::<Scenario>::sometimes("everything happened", |_, world| {
            world.left == Budget::default() && world.waits_left == 0
        }),
    ]
}

impl World {
    fn keeps(&self, rule: Rule) -> bool {
        self.history.broken != Some(rule)
    }

    fn serves_only_restored(&self, scenario: &Scenario) -> bool {
        let mut served = self.nodes.iter().filter(|node| node.is_served()).filter_map(|node| node.cluster);
        scenario.restored.is_empty() || served.all(|cluster| scenario.restored.contains(&cluster))
    }

    /// Whether a condition holds now, or else after these waits.
    fn holds_after(&self, scenario: &Scenario, waits: &[Duration], condition: fn(&World) -> bool) -> bool {
        condition(self) || {
            let mut later = self.clone();
            waits.iter().for_each(|time| later.run(scenario, Action::Wait(*time)));
            condition(&later)
        }
    }

    fn has_given_way(&self) -> bool {
        let was_asked =
            |relay| self.nodes.iter().any(|node| node.relay == relay && node.session == Session::Asked);
        !self.nodes.iter().any(|node| node.is_served_unreserved() && was_asked(node.relay))
    }

    /// A relay cannot act on a message that has yet to arrive, but it must not wait for its disk.
    fn serves_one_cluster(&self) -> bool {
        let served = || self.nodes.iter().filter(|node| node.is_served());
        let is_on_no_disk = |node: &&Node| node.place == Place::Tab || node.is_served_unreserved();
        self.has_messages()
            || served().filter(is_on_no_disk).all(|node| served().all(|other| other.cluster == node.cluster))
    }

    /// Whether the room is back in service if no more faults occur.
    fn settles(&self, scenario: &Scenario) -> bool {
        let mut later = self.clone();
        for time in [SECONDS, SECONDS, SECONDS, MINUTES, SECONDS, SECONDS, SECONDS] {
            later.try_everything(scenario);
            // Those that were admitted just now ask for the reservation.
            later.try_everything(scenario);
            if later.is_settled() {
                return later.history.broken.is_none();
            }
            later.run(scenario, Action::Wait(time));
        }
        false
    }

    fn try_everything(&mut self, scenario: &Scenario) {
        for action in self.progress() {
            if self.progress().contains(&action) {
                self.run(scenario, action);
            }
        }
    }

    /// A node is admitted to a reserved room, and any two relays have the same cluster or report each other. Or all have deleted it.
    fn is_settled(&self) -> bool {
        if self.history.is_deleted || self.views().into_iter().any(|view| view.listing == Listing::Deleting) {
            return self.is_deleted_everywhere();
        }
        let cluster = |view: &View| view.owner.map(|owner| owner.cluster);
        let is_clear = |(one, other): (usize, usize)| {
            let (one, other) = (self.view(one), self.view(other));
            cluster(one) == cluster(other) || one.rivals.contains(&other.id) && other.rivals.contains(&one.id)
        };
        PAIRS.into_iter().all(is_clear)
            && self.nodes.iter().any(|node| node.session == Session::Member { is_reserved: true })
    }

    pub(super) fn is_kept_everywhere(&self, cluster: ClusterId) -> bool {
        self.views().into_iter().all(|view| kept(view) == Some(cluster))
    }

    pub(super) fn is_deleted_everywhere(&self) -> bool {
        self.views().into_iter().all(|view| view.listing == Listing::Deleted)
            && !self.nodes.iter().any(|node| node.is_served())
    }

    pub(super) fn reports_two_clusters(&self) -> bool {
        self.views().into_iter().all(|view| !view.rivals.is_empty())
    }
}

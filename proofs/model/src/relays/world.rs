//! The global state of the model, its enabled actions and their effects.

use super::RELAYS;
use super::action::{Action, Queue};
use super::history::{History, Rule, kept};
use super::member::{Node, Place, Session};
use super::process::{Boot, Input, MessageId, Restart, View, address};
use super::scenario::{Budget, Join, Scenario};
use super::states::Relay;
use base::ids::RelayId;
use base::limits;
use base::time::Time;
use broker::{Config, Listing, Records, Stage};
use std::fmt;

const START: Time = Time::from_millis(1_000_000_000);

pub const PAIRS: [(usize, usize); RELAYS] = [(0, 1), (0, 2), (1, 2)];

/// Added to the numbers of a relay and its node when they lose their disk.
const GENERATION: u8 = 10;

/// Far more writes and messages than any event causes, unless the relays keep each other busy for ever.
const WORK_STEPS_MAX: usize = 1000;

#[derive(Clone, Copy, Debug, PartialEq, Hash)]
enum InFlight {
    Message(MessageId),
    /// The receiver notices that the link has ended.
    End,
}

#[derive(Clone, Debug, PartialEq, Hash)]
pub struct World {
    relays: [Relay; RELAYS],
    pub(super) nodes: Vec<Node>,
    /// By sender and receiver.
    in_flight: [[Vec<InFlight>; RELAYS]; RELAYS],
    /// Sorted.
    stalled: Vec<Queue>,
    now: Time,
    pub(super) history: History,
    pub(super) left: Budget,
    pub(super) waits_left: usize,
}

impl World {
    pub fn new(scenario: &Scenario) -> World {
        let start = |index: usize| empty_relay(scenario, index, index as u8, scenario.joins[index], START);
        let mut world = World {
            relays: std::array::from_fn(start),
            nodes: scenario.nodes.clone(),
            in_flight: Default::default(),
            stalled: Vec::new(),
            now: START,
            history: History::default(),
            left: scenario.budget,
            waits_left: scenario.waits.len(),
        };
        for relay in 0..RELAYS {
            world.start_nodes(scenario, relay);
        }
        world.finish_work(scenario);
        scenario.prelude.iter().for_each(|action| world.run(scenario, *action));
        world
    }

    pub(super) fn view(&self, relay: usize) -> &View {
        &self.relays[relay].view
    }

    pub(super) fn views(&self) -> [&View; RELAYS] {
        std::array::from_fn(|relay| self.view(relay))
    }

    fn is_linked(&self, one: usize, other: usize) -> bool {
        self.view(one).links[other]
            && self.view(other).links[one]
            && self.in_flight[one][other].last() != Some(&InFlight::End)
    }

    /// The disks and links that have work, in the order in which they do it.
    pub(super) fn busy(&self) -> impl Iterator<Item = Queue> {
        let disks = (0..RELAYS).filter(|relay| self.view(*relay).is_writing).map(Queue::Disk);
        let links = (0..RELAYS).flat_map(|from| (0..RELAYS).map(move |to| (from, to)));
        let links = links.filter(|(from, to)| !self.in_flight[*from][*to].is_empty());
        disks.chain(links.map(|(from, to)| Queue::Link { from, to }))
    }

    pub(super) fn is_idle(&self) -> bool {
        self.busy().next().is_none()
    }

    pub(super) fn has_messages(&self) -> bool {
        self.in_flight.iter().flatten().any(|link| !link.is_empty())
    }

    pub(super) fn next_work(&self) -> Option<Queue> {
        self.busy().find(|queue| !self.stalled.contains(queue))
    }

    /// Lists the enabled actions. Those that leave the state unchanged are filtered out later.
    pub fn actions(&self, scenario: &Scenario) -> Vec<Action> {
        if self.history.broken.is_some() {
            return Vec::new();
        }
        if let Some(queue) = self.next_work() {
            return vec![Action::Step(queue), Action::Stall(queue)];
        }
        let mut actions = self.progress();
        actions.retain(|action| self.left.connects > 0 || !matches!(action, Action::Connect(_)));
        actions.extend(self.stalled.iter().map(|queue| Action::Resume(*queue)));
        let wait = scenario.waits.get(scenario.waits.len() - self.waits_left).copied();
        actions.extend(
            wait.filter(|time| *time < limits::SILENCE_MAX || !self.has_messages()).map(Action::Wait),
        );
        actions.extend(self.faults(scenario));
        actions
    }

    /// The actions that relays and nodes keep trying by themselves.
    pub(super) fn progress(&self) -> Vec<Action> {
        let may_link = |&(one, other): &(usize, usize)| {
            let (first, second) = (self.view(one), self.view(other));
            !first.links[other] && !second.links[one] && (first.dials[other] || second.dials[one])
        };
        let links = PAIRS.into_iter().filter(may_link).map(|(one, other)| Action::Link(one, other));
        let requests = self.nodes.iter().enumerate().filter_map(|(index, node)| match node.session {
            Session::Offline => Some(Action::Connect(index)),
            _ => node.is_served_unreserved().then_some(Action::Reserve(index)),
        });
        links.chain(requests).collect()
    }

    fn faults(&self, scenario: &Scenario) -> impl Iterator<Item = Action> {
        let (left, mut may) = (self.left, Vec::new());
        may.extend(
            PAIRS.map(|(one, other)| (left.cuts > 0 && self.is_linked(one, other), Action::Cut(one, other))),
        );
        for (relay, view) in self.views().into_iter().enumerate() {
            let is_operated = scenario.operated.contains(&relay);
            may.extend([
                (left.crashes > 0, Action::Crash { relay, has_written: false }),
                (left.crashes > 0 && view.is_writing, Action::Crash { relay, has_written: true }),
                (left.wipes > 0 && is_operated, Action::Wipe(relay)),
                (left.recoveries > 0 && is_operated && kept(view).is_some(), Action::Recover(relay)),
                (left.deletions > 0 && scenario.deleting.contains(&relay), Action::Delete(relay)),
            ]);
        }
        for (index, node) in self.nodes.iter().enumerate() {
            may.push((left.leaves > 0 && node.is_connected(), Action::Leave(index)));
        }
        may.into_iter().filter(|(may, _)| *may).map(|(_, action)| action)
    }

    /// `None` if the action has no effect.
    pub fn after(&self, scenario: &Scenario, action: Action) -> Option<World> {
        let mut next = self.clone();
        next.act(scenario, action);
        if next == *self {
            return None;
        }
        match action {
            Action::Connect(_) => next.left.connects -= 1,
            Action::Stall(_) => next.left.stalls -= 1,
            Action::Wait(_) => next.waits_left -= 1,
            Action::Cut(..) => next.left.cuts -= 1,
            Action::Crash { .. } => next.left.crashes -= 1,
            Action::Wipe(_) => next.left.wipes -= 1,
            Action::Recover(_) => next.left.recoveries -= 1,
            Action::Delete(_) => next.left.deletions -= 1,
            Action::Leave(_) => next.left.leaves -= 1,
            Action::Step(_) | Action::Resume(_) | Action::Link(..) | Action::Reserve(_) => {}
        }
        // There is nothing to choose between these steps, so they need no separate states.
        if next.left.stalls == 0 {
            next.finish_work(scenario);
        }
        Some(next)
    }

    /// An event outside the budget, and the work that follows it.
    pub(super) fn run(&mut self, scenario: &Scenario, action: Action) {
        self.act(scenario, action);
        self.finish_work(scenario);
    }

    fn finish_work(&mut self, scenario: &Scenario) {
        for _ in 0..WORK_STEPS_MAX {
            let Some(queue) = self.next_work() else { return };
            self.act(scenario, Action::Step(queue));
        }
        self.history.check(Rule::WorkEnds, false);
    }

    fn act(&mut self, scenario: &Scenario, action: Action) {
        match action {
            Action::Step(Queue::Disk(relay)) => self.input(scenario, relay, Input::Saved),
            Action::Step(Queue::Link { from: peer, to }) => match self.in_flight[peer][to].remove(0) {
                InFlight::Message(message) => self.input(scenario, to, Input::Receive { peer, message }),
                InFlight::End => self.input(scenario, to, Input::Unlink { peer }),
            },
            Action::Stall(queue) => {
                self.stalled.push(queue);
                self.stalled.sort_unstable();
            }
            Action::Resume(queue) => self.stalled.retain(|it| *it != queue),
            Action::Wait(time) => {
                self.now = self.now + time;
                for relay in 0..RELAYS {
                    self.input(scenario, relay, Input::Tick(self.now));
                }
            }
            Action::Link(one, other) => {
                for (relay, peer) in [(one, other), (other, one)] {
                    self.input(scenario, relay, Input::Link { peer, id: self.view(peer).id });
                }
            }
            Action::Cut(one, other) => {
                self.in_flight[one][other] = vec![InFlight::End];
                self.in_flight[other][one] = vec![InFlight::End];
            }
            Action::Crash { relay, has_written } => {
                let restarted =
                    scenario.states().restart(&self.relays[relay], Restart::Crash { has_written });
                self.change(relay, restarted);
                self.reboot(scenario, relay);
            }
            Action::Wipe(relay) => self.wipe(scenario, relay),
            Action::Recover(relay) => self.recover(scenario, relay),
            Action::Delete(relay) => self.input(scenario, relay, Input::Delete),
            Action::Connect(node) => self.connect(scenario, node),
            Action::Reserve(node) => {
                self.input(scenario, self.nodes[node].relay, Input::Reserve(self.nodes[node]))
            }
            Action::Leave(node) => {
                self.input(scenario, self.nodes[node].relay, Input::Leave(self.nodes[node]));
                self.nodes[node].session = Session::Offline;
            }
        }
    }

    fn input(&mut self, scenario: &Scenario, relay: usize, input: Input) {
        let step = scenario.states().step(&self.relays[relay], input);
        self.change(relay, step.relay.clone());
        for &(peer, message) in &step.to_peers {
            // The sender has yet to notice that the link has ended.
            if self.in_flight[peer][relay].last() != Some(&InFlight::End) {
                self.in_flight[relay][peer].push(InFlight::Message(message));
            }
        }
        for (number, frame) in &step.to_nodes {
            self.nodes.iter_mut().filter(|node| node.number == *number).for_each(|node| node.hear(frame));
        }
        for index in 0..self.nodes.len() {
            let node = self.nodes[index];
            if node.relay == relay && node.session == Session::Waiting && !self.view(relay).is_deciding {
                self.connect(scenario, index);
            }
        }
    }

    fn change(&mut self, relay: usize, after: Relay) {
        let before = std::mem::replace(&mut self.relays[relay], after).view;
        let views = self.relays.each_ref().map(|relay| &*relay.view);
        self.history.note(&before, views[relay], views);
        let cluster = |view: &View| view.owner.map(|owner| (owner.cluster, owner.is_reserved()));
        if cluster(&before) != cluster(views[relay]) {
            let asking =
                self.nodes.iter_mut().filter(|node| node.relay == relay && node.session == Session::Asked);
            asking.for_each(|node| node.session = Session::Offline);
        }
    }

    fn connect(&mut self, scenario: &Scenario, index: usize) {
        self.nodes[index].session = Session::Offline;
        let node = self.nodes[index];
        self.history.is_given_up |= self.may_succeed(&node);
        self.input(scenario, node.relay, Input::Connect(node));
        let unreserved = self.view(node.relay).owner.filter(|owner| !owner.is_reserved());
        let meets_other = unreserved.is_some_and(|owner| Some(owner.cluster) != node.cluster);
        match self.nodes[index].session {
            Session::Founding => self.input(scenario, node.relay, Input::Founded(self.nodes[index])),
            Session::Offline if node.has_data && meets_other => self.nodes[index].session = Session::Asked,
            Session::Offline if self.view(node.relay).is_deciding => {
                self.nodes[index].session = Session::Waiting
            }
            _ => {}
        }
    }

    /// Whether a recovered node's relay has the former cluster, and has reason to take most of its voters for lost.
    fn may_succeed(&self, node: &Node) -> bool {
        let Some((former, voters)) = node.former else { return false };
        let is_near = |one: usize, other: usize| one == other || self.is_linked(one, other);
        let is_reachable = |voter: &&Node| {
            voters.contains(voter.number)
                && voter.is_connected()
                && (0..RELAYS).any(|via| is_near(node.relay, via) && is_near(via, voter.relay))
        };
        kept(self.view(node.relay)) == Some(former)
            && (self.has_messages() || self.nodes.iter().filter(is_reachable).count() < voters.majority())
    }

    fn wipe(&mut self, scenario: &Scenario, relay: usize) {
        let number = self.view(relay).id.as_bytes()[0] + GENERATION;
        self.relays[relay] = empty_relay(scenario, relay, number, scenario.join_after_wipe, self.now);
        self.hosted(relay).for_each(|node| *node = Node::empty(node.number + GENERATION, node.place, relay));
        self.reboot(scenario, relay);
    }

    fn recover(&mut self, scenario: &Scenario, relay: usize) {
        let former = kept(self.view(relay)).expect("a cluster on disk");
        self.relays[relay] = scenario.states().restart(&self.relays[relay], Restart::Recover { former });
        self.hosted(relay).for_each(|node| *node = node.recovered());
        self.reboot(scenario, relay);
    }

    fn hosted(&mut self, relay: usize) -> impl Iterator<Item = &mut Node> {
        self.nodes.iter_mut().filter(move |node| node.relay == relay && node.place == Place::Hosted)
    }

    /// A relay has a new process, so the connections of the former one have ended.
    fn reboot(&mut self, scenario: &Scenario, relay: usize) {
        for peer in 0..RELAYS {
            self.in_flight[peer][relay].clear();
            self.in_flight[relay][peer] =
                Vec::from_iter(self.view(peer).links[relay].then_some(InFlight::End));
        }
        let busy: Vec<Queue> = self.busy().collect();
        self.stalled.retain(|queue| busy.contains(queue));
        self.nodes
            .iter_mut()
            .filter(|node| node.relay == relay)
            .for_each(|node| node.session = Session::Offline);
        self.start_nodes(scenario, relay);
    }

    /// A relay's own nodes connect before it links.
    fn start_nodes(&mut self, scenario: &Scenario, relay: usize) {
        for index in 0..self.nodes.len() {
            if self.nodes[index].relay == relay && self.nodes[index].place == Place::Hosted {
                self.connect(scenario, index);
            }
        }
    }
}

fn empty_relay(scenario: &Scenario, index: usize, number: u8, join: Join, now: Time) -> Relay {
    let (me, join) = (RelayId::from_bytes([number; 10]), join.iter().copied().map(address).collect());
    let config = Config { join, mutation: scenario.mutation, ..Config::new(me) };
    scenario.states().start(Boot { index, config, disk: Records::default(), now })
}

/// The room's owner at each relay, and the nodes that are served.
impl fmt::Display for World {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for view in self.views() {
            let owner = view.owner.map_or("free".to_owned(), |owner| match owner.stage {
                Stage::Founding { .. } => format!("Founding {}", owner.cluster.as_bytes()[0]),
                stage => format!("{stage:?} {}", owner.cluster.as_bytes()[0]),
            });
            let owner = if view.listing == Listing::Deleted { "deleted" } else { &owner };
            write!(f, "{owner:13}")?;
        }
        let mut served = self.nodes.iter().enumerate().filter(|(_, node)| node.is_served());
        served.try_for_each(|(index, _)| write!(f, " n{index}"))
    }
}

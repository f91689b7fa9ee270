//! The life of the relays: their disks, their links, and what goes wrong with both.

use super::{Due, World};
use crate::relays::{End, Output, RelayLink, Seated};
use base::ids::{NodeId, RoomName};
use base::limits;
use base::time::{Duration, Time};
use broker::{Broker, Message, Records, TICK};
use node::wire::session::{Class, Frame, Kind};
use simulation::checker::Violation;
use std::collections::BTreeMap;

/// The head of a frame that a relay has made up.
pub(super) const FORGED: &[u8] = b"forged";

pub(crate) enum RelayEvent {
    Tick,
    Fault,
    Start {
        relay: usize,
    },
    Saved {
        relay: usize,
        boot: u64,
        records: Records,
    },
    Message {
        from: usize,
        to: usize,
        link: u64,
        message: Message,
    },
    Report {
        from: usize,
        to: usize,
        link: u64,
        report: Box<rooms::Report>,
    },
    /// One end of a link is closed, or times out.
    Unlink {
        relay: usize,
        peer: usize,
        link: u64,
    },
    /// A member notices that its connection has ended.
    Lost {
        node: NodeId,
        seated: Seated,
    },
    /// A relay notices that a member's connection has timed out.
    TimedOut(Seated),
}

#[derive(Debug)]
enum RelayFault {
    /// With its nodes. `is_silent`: a power cut, which closes no connection.
    Die {
        relay: usize,
        down: Duration,
        is_silent: bool,
    },
    /// The same, and its folder is lost.
    Empty {
        relay: usize,
        down: Duration,
    },
    /// Its links stand still, while its nodes and their clients continue.
    CutOff {
        relay: usize,
        time: Duration,
    },
    /// Its links stand still, and so do its nodes.
    Hang {
        relay: usize,
        time: Duration,
    },
    Cut {
        from: usize,
        to: usize,
        time: Duration,
        one_way: bool,
    },
    /// The other relay of a linked pair has dialled too.
    Replace {
        from: usize,
        to: usize,
    },
    /// A relay sends a frame in the name of another's node.
    Forge {
        relay: usize,
    },
}

impl World {
    pub(super) fn start_relays(&mut self) {
        self.plan(TICK, RelayEvent::Tick);
        if !self.relays.are_several() {
            return self.start_relay(0);
        }
        for relay in 0..self.relays.all.len() {
            let delay = self.draw_millis(0, 1000) * self.relays.rng.below(2) as u32;
            self.plan(delay, RelayEvent::Start { relay });
        }
        if self.relays.rng.below(3) == 0 {
            let (relay, time) = (self.relays.pick(), self.draw_millis(100, 8000));
            self.isolate(relay, time);
        }
        let first = self.draw_millis(10, 3000);
        self.plan(first, RelayEvent::Fault);
    }

    fn plan(&mut self, delay: Duration, event: RelayEvent) {
        self.engine.plan(self.engine.now + delay, Due::Relay(event));
    }

    fn draw_millis(&mut self, low: u64, high: u64) -> Duration {
        self.relays.rng.between(Duration::from_millis(low), Duration::from_millis(high))
    }

    pub(super) fn relay_event(&mut self, event: RelayEvent) -> Result<(), Violation> {
        match event {
            RelayEvent::Tick => {
                self.tick();
                return self.tick_kept_rooms();
            }
            RelayEvent::Report { from, to, link, report } => {
                let end = self.relays.ends.get(&(to, from)).copied().filter(|end| end.link == link);
                if let Some((end, mut keeping)) = end.zip(self.keeping()) {
                    keeping.input(to, rooms::Input::Report(end.peer, report));
                }
            }
            RelayEvent::Fault => self.relay_fault(),
            RelayEvent::Start { relay } if self.operator.is_present() => return self.start_machine(relay),
            RelayEvent::Start { relay } => self.start_relay(relay),
            RelayEvent::Saved { relay, boot, records } if self.relays.all[relay].boot == boot => {
                return self.saved(relay, records);
            }
            RelayEvent::Message { from, to, link, message } => return self.receive(from, to, link, message),
            RelayEvent::Unlink { relay, peer, link } => self.unlink(relay, peer, link),
            RelayEvent::Lost { node, seated } if self.relays.seated(node) == Some(seated) => {
                self.lose_connection(node, None);
            }
            RelayEvent::TimedOut(seated) => self.leave(seated, true),
            RelayEvent::Saved { .. } | RelayEvent::Lost { .. } => {}
        }
        Ok(())
    }

    pub(super) fn start_relay(&mut self, index: usize) {
        let relay = &mut self.relays.all[index];
        if relay.broker.is_none() {
            let mut broker = Broker::new(relay.config.clone(), relay.disk.clone(), self.engine.now);
            broker.set_address(Some(index.to_string()), None);
            relay.broker = Some(broker);
            self.announce("relay", || format!("Relay {index} starts"));
        }
    }

    fn tick(&mut self) {
        self.plan(TICK, RelayEvent::Tick);
        for index in 0..self.relays.all.len() {
            let relay = &mut self.relays.all[index];
            let Some(broker) = &mut relay.broker else { continue };
            broker.tick(self.engine.now);
            let addresses = [relay.config.join.clone(), broker.unlinked()].concat();
            addresses
                .iter()
                .filter_map(|address| address.parse().ok())
                .for_each(|peer| self.dial(index, peer));
        }
    }

    fn dial(&mut self, from: usize, to: usize) {
        if self.relays.all[to].broker.is_none()
            || self.free_at(from, to).max(self.free_at(to, from)) > self.engine.now
        {
            return;
        }
        let id = self.relays.all[to].config.me;
        self.relays.all[from].broker.iter_mut().for_each(|broker| broker.reached(&to.to_string(), id));
        if from == to || [(from, to), (to, from)].iter().any(|end| self.relays.ends.contains_key(end)) {
            return;
        }
        self.open_link(from, to);
    }

    /// Lets the link from the relay with the lower id replace the one that the other has dialled. The frames on that are lost.
    pub(super) fn replace_link(&mut self, one: usize, other: usize) -> bool {
        let mut pair = [one, other];
        pair.sort_by_key(|relay| self.relays.all[*relay].config.me);
        let [from, to] = pair;

        let ends = [(from, to), (to, from)].map(|end| self.relays.ends.get(&end));
        let is_replaceable =
            matches!(ends, [Some(near), Some(far)] if near.link == far.link && far.has_dialled);
        if is_replaceable {
            self.open_link(from, to);
        }
        is_replaceable
    }

    fn open_link(&mut self, from: usize, to: usize) {
        let link = self.relays.next_number();
        for (here, there) in [(from, to), (to, from)] {
            if let Some(mut keeping) = self.keeping() {
                keeping.link(here, there, link);
            }
            let (peer, outputs) = (self.relays.all[there].config.me, self.relays.outputs.clone());
            let broker = self.relays.all[here].broker.as_mut().expect("both are running");
            let has_dialled = here == from;
            let connection =
                broker.link(peer, has_dialled, RelayLink { outputs, from: here, to: there, link });
            let connection = connection.expect("they have no better link");
            let end = End { link, peer, connection, has_dialled, busy_until: self.engine.now };
            self.relays.ends.insert((here, there), end);
        }
        self.transcript.line(self.engine.now, || format!("-- relay {from} links to relay {to}"));
    }

    fn free_at(&self, from: usize, to: usize) -> Time {
        self.relays.stalled.get(&(from, to)).copied().unwrap_or_default()
    }

    pub(super) fn post(&mut self, from: usize, to: usize, link: u64, arrival: RelayEvent) {
        let at = self.free_at(from, to).max(self.engine.now) + self.draw_millis(0, 2);
        if let Some(end) = self.relays.ends.get_mut(&(from, to)).filter(|end| end.link == link) {
            end.busy_until = at.max(end.busy_until);
            self.engine.plan(end.busy_until, Due::Relay(arrival));
        }
    }

    fn receive(&mut self, from: usize, to: usize, link: u64, message: Message) -> Result<(), Violation> {
        let end = self.relays.ends.get(&(to, from)).filter(|end| end.link == link);
        let (Some(end), Some(broker)) = (end, &mut self.relays.all[to].broker) else { return Ok(()) };
        let moved = match &message {
            Message::Here { room, node, seat } if broker.cluster_of(room) == Some(seat.cluster) => {
                Some((*node, seat.attempt))
            }
            _ => None,
        };
        broker.receive(end.peer, end.connection, message);
        let Some((node, later)) = moved else { return Ok(()) };
        let boot = self.relays.all[to].boot;
        let is_still_seated = |(other, earlier): &(NodeId, Seated)| {
            (*other, earlier.relay, earlier.boot, earlier.attempt.run) == (node, to, boot, later.run)
                && earlier.attempt.number < later.number
                && self.relays.all[to]
                    .broker
                    .as_ref()
                    .is_some_and(|broker| broker.is_connected(earlier.connection))
        };
        if self.relays.half_open.iter().any(is_still_seated) {
            Err(Violation::TwoSeats { node })
        } else {
            Ok(())
        }
    }

    fn unlink(&mut self, relay: usize, peer: usize, link: u64) {
        let Some(&end) = self.relays.ends.get(&(relay, peer)).filter(|end| end.link == link) else { return };
        self.relays.ends.remove(&(relay, peer));
        self.relays.all[relay].broker.iter_mut().for_each(|broker| broker.unlink(end.peer, end.connection));
        self.transcript
            .line(self.engine.now, || format!("-- relay {relay} has lost its link to relay {peer}"));
    }

    /// Starts writing a relay's records, if they have changed. A relay that is alone never fails, so its writes take no time.
    pub(super) fn save(&mut self, index: usize) {
        if !self.relays.are_several() {
            return self.save_at_once(index);
        }
        let relay = &mut self.relays.all[index];
        let Some(records) = relay.broker.as_ref().filter(|_| !relay.is_saving).and_then(Broker::unsaved)
        else {
            return;
        };
        relay.is_saving = true;
        // A crash during the write may leave either version.
        if self.relays.rng.below(2) == 0 {
            relay.disk = records.clone();
        }
        let (boot, latency) = (relay.boot, self.draw_millis(0, 20));
        self.plan(latency, RelayEvent::Saved { relay: index, boot, records });
    }

    pub(super) fn save_at_once(&mut self, index: usize) {
        while let Some(records) = self.relays.all[index].broker.as_ref().and_then(Broker::unsaved) {
            self.saved(index, records).expect("one relay is a majority");
        }
    }

    fn saved(&mut self, index: usize, records: Records) -> Result<(), Violation> {
        let (room, relays) = (RoomName::default(), &mut self.relays);
        if let Some(owner) = records.accepted(&room).filter(broker::Owner::is_reserved) {
            relays.recorded.entry(owner.cluster).or_default().insert(index);
        }
        let relay = &mut relays.all[index];
        (relay.disk, relay.is_saving) = (records.clone(), false);
        let Some(broker) = &mut relay.broker else { return Ok(()) };
        let before = broker.owner_of(&room);
        broker.saved(records);
        let owner = broker.owner_of(&room);
        if owner != before {
            self.transcript
                .line(self.engine.now, || format!("-- at relay {index}, the room belongs to {owner:?}"));
        }
        let Some(cluster) = owner.filter(broker::Owner::is_reserved).map(|owner| owner.cluster) else {
            return Ok(());
        };
        let records = relays.recorded.get(&cluster).map_or(0, |relays| relays.len());
        if relays.reserved.insert(cluster) && relays.all_join && records <= relays.all.len() / 2 {
            return Err(Violation::Unrecorded { cluster });
        }
        Ok(())
    }

    fn relay_fault(&mut self) {
        if !self.troubled {
            return;
        }
        let next = self.draw_millis(100, 4000) * self.operator.calm;
        self.plan(next, RelayEvent::Fault);
        if self.operator.spares_relays {
            return;
        }
        let (relay, other, time) = (self.relays.pick(), self.relays.pick(), self.draw_millis(5, 7000));
        let fault = match self.relays.rng.below(16) {
            0..4 => RelayFault::Die { relay, down: time / 2, is_silent: false },
            4..6 => RelayFault::Die { relay, down: time, is_silent: true },
            6..8 if self.operator.is_present() => RelayFault::CutOff { relay, time },
            6..8 => RelayFault::Empty { relay, down: time / 2 },
            8..10 => RelayFault::Hang { relay, time },
            10..14 => {
                RelayFault::Cut { from: relay, to: other, time, one_way: self.relays.rng.below(3) == 0 }
            }
            14 => RelayFault::Replace { from: relay, to: other },
            _ => RelayFault::Forge { relay },
        };
        self.faults += 1;
        self.transcript.line(self.engine.now, || format!("-- {fault:?}"));
        match fault {
            RelayFault::Die { relay, down, is_silent } => self.kill_relay(relay, down, is_silent),
            // Without --join, an empty relay rightly founds a cluster.
            RelayFault::Empty { relay, down } if self.relays.all_join && !self.relays.has_lost_a_disk => {
                self.kill_relay(relay, down, false);
                self.announce("lost disk", || format!("Relay {relay} loses its disk"));
                self.relays.has_lost_a_disk = true;
                self.relays.empty(relay);
            }
            RelayFault::Empty { .. } => {}
            RelayFault::Replace { from, to } => _ = self.replace_link(from, to),
            RelayFault::CutOff { relay, time } => self.cut_off(relay, time),
            RelayFault::Hang { relay, time } => {
                self.announce("relay hangs", || format!("Relay {relay} hangs for {} ms", time.as_millis()));
                self.isolate(relay, time);
                self.hosted_by(relay).into_iter().for_each(|node| self.freeze(node, time, false));
            }
            RelayFault::Cut { from, to, time, one_way } => {
                if from != to {
                    self.announce("relay cut", || {
                        format!("The link from relay {from} to relay {to} stalls for {} ms", time.as_millis())
                    });
                }
                self.stall(from, to, time);
                self.stall(to, from, if one_way { Duration::ZERO } else { time });
            }
            RelayFault::Forge { relay } => self.forge(relay, other),
        }
    }

    pub(super) fn hosted_by(&self, relay: usize) -> Vec<NodeId> {
        self.engine
            .members
            .values()
            .filter(|member| member.host == Some(relay))
            .map(|member| member.id)
            .collect()
    }

    pub(super) fn kill_relay(&mut self, index: usize, down: Duration, is_silent: bool) {
        let relay = &mut self.relays.all[index];
        if relay.broker.take().is_none() {
            return;
        }
        (relay.boot, relay.is_saving) = (relay.boot + 1, false);
        let verb = if relay.is_off { "is stopped" } else { "crashes" };
        self.announce("relay down", || format!("The machine of relay {index} {verb}"));
        self.plan(down, RelayEvent::Start { relay: index });
        self.hosted_by(index).into_iter().for_each(|node| self.crash(node, down));
        if let Some(mut keeping) = self.keeping() {
            keeping.kill_relay(index);
        }
        // A restarted machine resets the old connections.
        let noticed = if is_silent { down.min(limits::SILENCE_MAX) } else { Duration::from_millis(1) };
        for peer in 0..self.relays.all.len() {
            self.relays.ends.remove(&(index, peer));
            if let Some(&End { link, .. }) = self.relays.ends.get(&(peer, index)) {
                let delay =
                    self.free_at(index, peer).since(self.engine.now).clamp(noticed, limits::SILENCE_MAX);
                self.plan(delay, RelayEvent::Unlink { relay: peer, peer: index, link });
            }
        }
        let seats = self.relays.clients.iter().filter_map(|(node, client)| Some((*node, client.seated?)));
        for (node, seated) in seats.filter(|(_, seated)| seated.relay == index).collect::<Vec<_>>() {
            self.plan(noticed, RelayEvent::Lost { node, seated });
        }
    }

    pub(super) fn cut_off(&mut self, relay: usize, time: Duration) {
        if self.relays.are_several() {
            self.announce("relay cut", || format!("Relay {relay} is cut off for {} ms", time.as_millis()));
            self.isolate(relay, time);
        }
    }

    fn isolate(&mut self, relay: usize, time: Duration) {
        for peer in 0..self.relays.all.len() {
            self.stall(relay, peer, time);
            self.stall(peer, relay, time);
        }
    }

    /// Holds up the messages in one direction. If that lasts too long, the link times out at both ends.
    fn stall(&mut self, from: usize, to: usize, time: Duration) {
        if from == to {
            return;
        }
        self.relays.stalled.insert((from, to), self.free_at(from, to).max(self.engine.now + time));
        for (relay, peer) in [(from, to), (to, from)].into_iter().filter(|_| time > limits::SILENCE_MAX) {
            if let Some(&End { link, .. }) = self.relays.ends.get(&(relay, peer)) {
                let delay = limits::SILENCE_MAX - self.draw_millis(0, 1000);
                self.plan(delay, RelayEvent::Unlink { relay, peer, link });
            }
        }
    }

    fn forge(&mut self, liar: usize, victim: usize) {
        let Some(&End { link, .. }) = self.relays.ends.get(&(liar, victim)) else { return };
        self.announce("forgery", || {
            format!("Relay {liar} sends relay {victim} messages in the names of other relays' servers")
        });
        let hosted =
            self.engine.members.values().filter(|member| member.host.is_some_and(|host| host != liar));
        for (from, to) in hosted.flat_map(|from| self.engine.members.keys().map(|to| (from.id, *to))) {
            let frame = Frame { head: FORGED.into(), ..Frame::default() };
            let message =
                Message::Carry { room: RoomName::default(), from, to, class: Class::Control, frame };
            self.relays.outputs.push(Output::ToRelay { from: liar, to: victim, link, message });
        }
    }

    /// What the relays still have to achieve after the faults.
    pub(super) fn missing_of_relays(&self, voters: &std::collections::BTreeSet<NodeId>) -> Option<String> {
        let connected = self.network.connected();
        let has_all = |relay: &crate::relays::Relay| {
            relay.broker.as_ref().is_some_and(|broker| broker.members(&RoomName::default()) == connected)
        };
        if let Some(relay) = self.relays.all.iter().position(|relay| !relay.is_off && !has_all(relay)) {
            return Some(format!("relay {relay} with the same members as the others"));
        }
        let mut votes: BTreeMap<u64, usize> = BTreeMap::new();
        for server in
            self.engine.members.values().filter(|it| it.profile.kind == Kind::Server && !it.is_guest())
        {
            *votes.entry(server.profile.domain).or_default() += usize::from(voters.contains(&server.id));
        }
        (votes.len() >= 3 && votes.values().any(|votes| *votes > voters.len() / 2))
            .then(|| SHARED_VOTES.to_owned())
    }
}

pub(crate) const SHARED_VOTES: &str = "a set of voters in which no machine has a majority";

//! The members' connections to their relays: the handshake, and frames in both directions.

use super::mesh::RelayEvent;
use super::{Due, HAS_SLOW_RUNS, World};
use crate::network::FrameId;
use crate::relays::{MemberLink, Output, Seated};
use base::ids::{NodeId, RoomName};
use base::relay_list::Failure;
use base::time::Duration;
use broker::{Admitted, Stage};
use node::wire::session::{Claim, Frame, Profile, Refusal, RelayFrame};
use node::{Input, RelayNotice};
use simulation::Scenario;
use simulation::checker::Violation;

/// The latency of the relay's own notifications. They are ordered and reliable, so all have the same.
const NEWS_DELAY: Duration = Duration::from_millis(1);

impl World {
    /// Connects a member to its next relay, unless it is down or already connected.
    pub(super) fn connect(&mut self, node: NodeId) -> Result<(), Violation> {
        let member =
            self.engine.members.get_mut(&node).filter(|_| self.network.connection_of(node).is_none());
        let Some(member) = member else { return Ok(()) };
        let (Some(claim), profile) = (member.claim(&mut self.engine.rng), member.profile.clone()) else {
            return Ok(());
        };
        match self.admit(node, claim, profile) {
            Ok(()) => self.run_relays(),
            Err(refusal) => {
                refusal.iter().try_for_each(|refusal| self.check_refusal(node, refusal))?;
                self.reconnect(node, refusal.as_ref());
                Ok(())
            }
        }
    }

    /// The relay's side of a handshake. `Err(None)`: it is down.
    pub(super) fn admit(
        &mut self,
        node: NodeId,
        claim: Claim,
        profile: Profile,
    ) -> Result<(), Option<Refusal>> {
        let client = self.relays.clients.get_mut(&node).ok_or(None)?;
        let (relay, attempt) =
            (client.relays.current().parse::<usize>().map_err(|_| None)?, client.attempt.advance());
        let admitted = Admitted { node, claim, profile, attempt, evidence: None, invitation: None };
        let admit = |world: &mut World| {
            let link = MemberLink { outputs: world.relays.outputs.clone(), node, attempt };
            let broker = world.relays.all[relay].broker.as_mut().ok_or(None)?;
            broker.admit(&RoomName::default(), admitted.clone(), link).map_err(Some)
        };
        let connection = match admit(self) {
            Err(Some(Refusal::Founding)) if !self.relays.are_several() => {
                self.save_at_once(relay);
                admit(self)?
            }
            admitted => admitted?,
        };
        let boot = self.relays.all[relay].boot;
        if let Some(client) = self.relays.clients.get_mut(&node) {
            client.seated = Some(Seated { relay, boot, connection, attempt });
            client.relays.connected();
        }
        self.network.connect(node);
        Ok(())
    }

    /// Checks that the cluster with the room's data is not turned away in favour of another.
    fn check_refusal(&self, node: NodeId, refusal: &Refusal) -> Result<(), Violation> {
        match refusal {
            Refusal::OtherCluster { node: own, .. }
                if self.operator.is_present() && self.acknowledging == Some(*own) =>
            {
                Err(Violation::RoomLost { node })
            }
            _ => Ok(()),
        }
    }

    /// Does what a member's driver or its operator does after a refusal or a lost connection.
    fn reconnect(&mut self, node: NodeId, refusal: Option<&Refusal>) {
        let failure = match refusal {
            None => Failure::Unreachable,
            Some(refusal) if refusal.is_temporary() => Failure::Temporary,
            Some(_) => Failure::Final,
        };
        let (boot, are_several) = (self.engine.boot_of(node), self.relays.are_several());
        let Some(client) = self.relays.clients.get_mut(&node) else { return };
        let Some(pause) = client.relays.failed(failure) else { return self.start_over(node) };
        let pause =
            if are_several && client.host.is_none() { pause + NEWS_DELAY } else { Duration::from_millis(20) };
        self.engine.plan(self.engine.now + pause, Due::Connect { node, boot });
    }

    /// Ends a member's connection at its own end, and returns it.
    pub(super) fn hang_up(&mut self, node: NodeId) -> Option<Seated> {
        self.network.disconnect(node, &mut self.engine.rng);
        self.relays.clients.get_mut(&node)?.seated.take()
    }

    /// Ends a connection at the relay. `is_silent`: it has timed out.
    pub(super) fn leave(&mut self, seated: Seated, is_silent: bool) {
        self.relays.half_open.retain(|(_, other)| *other != seated);
        if let Some(broker) = self.relays.broker_of(seated) {
            if is_silent {
                broker.fell_silent(seated.connection);
            }
            broker.leave(seated.connection);
        }
    }

    /// A member notices that its connection has ended.
    pub(super) fn lose_connection(&mut self, node: NodeId, refusal: Option<&Refusal>) {
        if self.hang_up(node).is_some() {
            self.engine.plan_input(self.engine.now, node, Input::Disconnected);
            self.reconnect(node, refusal);
        }
    }

    pub(super) fn notify_relay(&mut self, node: NodeId, notice: RelayNotice) {
        match (&notice, self.engine.members.get_mut(&node)) {
            // Takeover is not simulated: tabs that others depend on always return.
            (RelayNotice::Succeed { .. }, _) => return,
            (RelayNotice::Profile(profile), Some(member)) => member.profile = profile.clone(),
            _ => {}
        }
        let Some(seated) = self.relays.seated(node) else { return };
        if let Some(broker) = self.relays.broker_of(seated) {
            broker.handle(seated.connection, notice.into()).expect("no Hello is sent");
        }
    }

    /// Carries out what the brokers have queued.
    pub(super) fn drain_relays(&mut self) -> Result<(), Violation> {
        if let Some(mut keeping) = self.keeping() {
            keeping.run_relays()?;
        }
        (0..self.relays.all.len()).for_each(|relay| self.save(relay));
        while let Some(output) = self.relays.outputs.pop() {
            match output {
                Output::ToRelay { from, to, link, message } => {
                    self.post(from, to, link, RelayEvent::Message { from, to, link, message })
                }
                Output::Report { from, to, link, report } => {
                    self.post(from, to, link, RelayEvent::Report { from, to, link, report })
                }
                Output::ToMember { node, attempt, frame } => {
                    if self.relays.seated(node).is_some_and(|seated| seated.attempt == attempt) {
                        self.pass_on(node, frame)?;
                    }
                }
            }
        }
        Ok(())
    }

    fn pass_on(&mut self, to: NodeId, frame: Result<RelayFrame, Refusal>) -> Result<(), Violation> {
        let news = match frame {
            Err(refusal) => {
                self.note(to, "refused", || format!("is disconnected by its relay: {refusal}"));
                self.check_refusal(to, &refusal)?;
                self.lose_connection(to, Some(&refusal));
                return Ok(());
            }
            Ok(RelayFrame::Deliver { from, frame }) => return self.deliver(from, to, frame),
            Ok(RelayFrame::Welcome(welcome)) => {
                if welcome.follows.is_some() {
                    self.engine.durability.forgives_all(to);
                    self.engine.checkers.started(to);
                }
                return self.handle(to, Input::Connected(welcome));
            }
            Ok(RelayFrame::Relays(addresses)) => {
                let client = self.relays.clients.get_mut(&to).filter(|client| client.host.is_none());
                client.into_iter().for_each(|client| client.relays.learn(addresses.clone()));
                return Ok(());
            }
            Ok(RelayFrame::Founded) if self.memory.loses_founder(to) => {
                self.crash(to, Duration::from_millis(200));
                Input::Founded
            }
            Ok(RelayFrame::Founded) => Input::Founded,
            Ok(RelayFrame::Reserved) => Input::Reserved,
            Ok(RelayFrame::Presence(presence)) => Input::Presence(presence),
            Ok(RelayFrame::Succeeded { cluster, by }) => Input::Succeeded { cluster, by },
            Ok(RelayFrame::Challenge { .. } | RelayFrame::Refused(_)) => {
                unreachable!("the broker sends neither")
            }
            Ok(RelayFrame::Revoked(_)) => unreachable!("no simulated member has an HTTP API"),
        };
        if let Some(connection) = self.network.connection_of(to) {
            self.engine.plan(self.engine.now + NEWS_DELAY, Due::Notification { to, connection, news });
        }
        Ok(())
    }

    /// Subjects a frame that the receiver's relay has accepted to the network's faults.
    fn deliver(&mut self, from: NodeId, to: NodeId, frame: Frame) -> Result<(), Violation> {
        if frame.head == super::mesh::FORGED {
            return Err(Violation::Forged { from, to });
        }
        let Some(connection) = self.network.connection_of(to) else { return Ok(()) };
        let frame_id: Option<FrameId> = self.network.post(from);
        let delays = self.network.deliveries(from, to, &mut self.engine.rng);
        if delays.is_empty() {
            let message = self.trace_message([from, to], &frame, Duration::ZERO);
            self.trace_loss(message);
        }
        for mut delay in delays {
            // A slow link is one connection, which keeps its frames in order in both directions.
            if let Some(link) = self.network.slow_links.get_mut(&to).filter(|_| HAS_SLOW_RUNS) {
                delay = self.network.weather.latency + link.send(&frame, self.engine.now);
            } else if HAS_SLOW_RUNS && self.network.slow_links.contains_key(&from) {
                delay = self.network.weather.latency;
            }
            let message = self.trace_message([from, to], &frame, delay);
            self.engine.plan(
                self.engine.now + delay,
                Due::Frame { to, connection, from, frame_id, frame: frame.clone(), message },
            );
        }
        Ok(())
    }

    /// Whether all running relays have the room on record for good.
    pub(super) fn is_kept(&self) -> bool {
        let is_kept = |owner: broker::Owner| owner.stage == Stage::Kept;
        self.relays.brokers().all(|broker| broker.owner_of(&RoomName::default()).is_some_and(is_kept))
    }
}

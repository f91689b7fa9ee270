//! The task that keeps a node connected: it reconnects, to another relay if there is one.

use super::dial;
use super::{Introduction, LOG, LinkError, RelayAddress, TransportEvent, Uplink, Way, known};
use crate::driver::handle::Connection;
use crate::driver::idle;
use base::backoff::Backoff;
use base::ids::RoomName;
use base::relay_list::{Failure, RelayList};
use base::rng::Rng;
use base::time::TimeoutScale;
use node::wire::identity::Identity;
use node::wire::lineage::LinkId;
use node::wire::session::{Claim, Refusal, RelayFrame, Welcome};
use relay::broker::hub::Hub;
use relay::broker::{Admitted, Evidence};
use relay::os::random_bytes;
use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;
use tokio::sync::{mpsc, watch};

pub(super) struct Connector {
    pub identity: Identity,
    /// The node's data folder.
    pub folder: PathBuf,
    pub link: Arc<Uplink>,
    pub events: mpsc::Sender<TransportEvent>,
    pub connection: watch::Sender<Connection>,
    pub revoked: watch::Sender<Option<BTreeSet<LinkId>>>,
    /// A relay has admitted this process before.
    pub was_admitted: bool,
    pub timeout_scale: TimeoutScale,
}

impl Connector {
    /// Reconnects until the node is refused permanently, or the runner stops.
    pub async fn run(mut self, way: Way) {
        let refusal = match way {
            Way::Hosted { hub, room } => self.stay_hosted(&hub, &room).await,
            Way::Remote(address) => self.stay_connected(&address).await,
        };
        if let Some(refusal) = refusal {
            let _ = self.connection.send(Connection::Refused(refusal.clone()));
            let _ = self.events.send(TransportEvent::Refused(refusal)).await;
        }
    }

    async fn stay_hosted(&mut self, hub: &Arc<Hub>, room: &RoomName) -> Option<Refusal> {
        let mut backoff = Backoff::new(Rng::new(random_bytes()));
        loop {
            let trouble = self.run_hosted(hub, room, &mut backoff).await.err()?;
            self.withdraw_if_not_lost(&trouble);
            if let Some(refusal) = trouble.is_final(self.was_admitted) {
                return Some(refusal);
            }
            self.report_error(&trouble);
            let _unchanged = tokio::time::timeout(backoff.pause(), hub.until_changed()).await;
        }
    }

    async fn stay_connected(&mut self, address: &RelayAddress) -> Option<Refusal> {
        let mut relays =
            RelayList::new(address.origin.clone(), address.others.clone(), Rng::new(random_bytes()));
        known::read(&self.folder).into_iter().for_each(|addresses| relays.learn(address.safe(addresses)));
        let mut last_refusal = None;
        loop {
            let trouble = self.run_remote(address, &mut relays).await.err()?;
            self.withdraw_if_not_lost(&trouble);
            let failure = match trouble.is_final(self.was_admitted) {
                // The other relays would take longer to say the same.
                Some(refusal @ Refusal::InUse { .. }) => return Some(refusal),
                Some(refusal) => {
                    last_refusal = Some(refusal);
                    Failure::Final
                }
                None if matches!(trouble, LinkError::Refused(_)) => Failure::Temporary,
                None => Failure::Unreachable,
            };
            let Some(pause) = relays.failed(failure) else { return last_refusal };
            // Only the last failure of a round is reported, or the log would alternate between them.
            if !pause.is_zero() || *self.connection.borrow() == Connection::Connected {
                self.report_error(&trouble);
            }
            tokio::time::sleep(pause).await;
        }
    }

    /// The cluster that `wordraft recover` has given up is alive. It keeps its room, whenever this node is started again.
    fn withdraw_if_not_lost(&self, trouble: &LinkError) {
        if !matches!(trouble, LinkError::Refused(Refusal::NotLost { .. })) {
            return;
        }
        let claim = &mut self.link.introduction.lock().claim;
        if let Claim::Successor { cluster, .. } = *claim {
            *claim = Claim::Member(cluster);
        }
        if let Err(error) = idle::forget_succession(&self.folder) {
            tracing::error!(target: LOG, %error, "cannot delete succession.json: do not start this node again with its folder");
        }
    }

    fn report_error(&self, trouble: &LinkError) {
        let now = Connection::Connecting { trouble: Some(trouble.to_string()) };
        let before = self.connection.borrow().clone();
        if before != now {
            let node = self.identity.id();
            match before {
                Connection::Connected => {
                    tracing::warn!(target: LOG, %node, %trouble, "lost the relay, trying again")
                }
                // Every first start has this for a moment.
                _ if *trouble == LinkError::Refused(Refusal::Founding) => {
                    tracing::debug!(target: LOG, %node, %trouble, "not connected, trying again")
                }
                _ => tracing::info!(target: LOG, %node, %trouble, "not connected, trying again"),
            }
            let _ = self.connection.send(now);
        }
    }

    /// Runs one connection to the relay in this process. `Ok` if the runner has stopped.
    async fn run_hosted(
        &mut self,
        hub: &Arc<Hub>,
        room: &RoomName,
        backoff: &mut Backoff,
    ) -> Result<(), LinkError> {
        let Introduction { claim, profile, attempt } = self.link.next_introduction();
        let salt = random_bytes();
        let proof = self.identity.prove(room, &Evidence::challenge(hub.gate().relay, &salt));
        let evidence = Some(Evidence { public_key: self.identity.public_key(), salt, proof });
        let admitted =
            Admitted { node: self.identity.id(), claim, profile, attempt, evidence, invitation: None };
        let attachment = hub.attach_once(room, admitted).await.map_err(LinkError::Refused)?;
        self.link.outbox.clear();
        let trouble = loop {
            tokio::select! {
                received = attachment.next() => match received {
                    Ok(RelayFrame::Welcome(welcome)) => {
                        backoff.restart();
                        if !self.welcomed(welcome).await { return Ok(()) }
                    }
                    Ok(frame) => {
                        if self.events.send(TransportEvent::Received(frame)).await.is_err() { return Ok(()) }
                    }
                    Err(refusal) => break LinkError::Refused(refusal),
                },
                frame = self.link.outbox.next() => {
                    if let Err(refusal) = frame.and_then(|frame| attachment.handle(frame)) {
                        break LinkError::Refused(refusal);
                    }
                }
                () = self.link.reset.notified() => break LinkError::Broken,
            }
        };
        self.left(trouble).await
    }

    /// Runs one WebSocket connection. `Ok` if the runner has stopped.
    async fn run_remote(&mut self, address: &RelayAddress, relays: &mut RelayList) -> Result<(), LinkError> {
        let introduction = self.link.next_introduction();
        let (mut sink, mut stream, welcome) =
            dial::connect(address, relays, &self.identity, introduction, self.timeout_scale).await?;
        self.link.outbox.clear();
        relays.connected();
        let (node, cluster, relay) = (self.identity.id(), welcome.cluster, relays.current());
        tracing::info!(target: LOG, %node, %cluster, relay, "connected to the relay");
        if !self.welcomed(welcome).await {
            return Ok(());
        }
        let learn = |addresses: Vec<String>| {
            let addresses = address.safe(addresses);
            known::write(&self.folder, &addresses);
            relays.learn(addresses);
        };
        // This relay may have missed a revocation that the previous one knew.
        let refuse =
            |ids: Vec<LinkId>| self.revoked.send_modify(|known| known.get_or_insert_default().extend(ids));
        let trouble = tokio::select! {
            ended = dial::read(&mut stream, &self.events, learn, refuse) => match ended {
                Ok(()) => return Ok(()),
                Err(trouble) => trouble,
            },
            trouble = dial::write(&mut sink, &self.link) => trouble,
            () = self.link.reset.notified() => LinkError::Broken,
        };
        let trouble = sink.leave(trouble).await;
        self.left(trouble).await
    }

    async fn welcomed(&mut self, welcome: Welcome) -> bool {
        self.was_admitted = true;
        let _ = self.connection.send(Connection::Connected);
        self.events.send(TransportEvent::Connected(welcome)).await.is_ok()
    }

    async fn left(&self, trouble: LinkError) -> Result<(), LinkError> {
        match self.events.send(TransportEvent::Disconnected).await {
            Ok(()) => Err(trouble),
            Err(_) => Ok(()),
        }
    }
}

//! Dials every address that this relay has no link to, and checks from time to time where the other addresses lead.

use super::address::is_local;
use super::handshake::Answered;
use super::rejection::{MeshError, Rejection};
use super::socket::Socket;
use super::{LOG, Mesh};
use crate::driver;
use base::backoff::Backoff;
use base::ids::RelayId;
use base::rng::Rng;
use node::wire::host::is_loopback;
use relay::broker::{Caller, MESH_VERSION, TICK};
use relay::os::random_bytes;
use relay::system_user::{self, Ends};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::{Instant, sleep, timeout};
use url::Url;

/// How long an address is trusted to lead to the same relay.
const CHECK_INTERVAL: Duration = Duration::from_secs(10);

impl Mesh {
    pub(super) async fn dial_all(self: Arc<Mesh>) {
        let mut tasks = JoinSet::new();
        let mut dialling: BTreeMap<String, AbortHandle> = BTreeMap::new();
        loop {
            while tasks.try_join_next().is_some() {}
            dialling.retain(|_, task| !task.is_finished());
            let wanted = self.wanted();
            self.answers.lock().retain(|address, _| wanted.contains(address));
            for address in wanted {
                dialling
                    .entry(address.clone())
                    .or_insert_with(|| tasks.spawn(self.clone().keep_dialling(address)));
            }
            sleep(TICK).await;
        }
    }

    /// The addresses in `--join`, those of known relays without a link, and those that this relay takes for its own.
    fn wanted(&self) -> Vec<String> {
        let (join, own) = (&self.options.join, self.address.lock().learned());
        // `--join` decides on the scheme: an address that was saved earlier must not keep a link unencrypted.
        let is_named =
            |address: &str| join.iter().any(|named| without_scheme(named) == without_scheme(address));
        let others = self.hub.unlinked().into_iter().filter(|address| !is_named(address));
        join.iter().cloned().chain(others).chain(own).collect()
    }

    /// Whether the address leads to this relay, or to a linked one.
    fn is_settled(&self, address: &str) -> bool {
        let relay = self.answers.lock().get(address).cloned().and_then(Result::ok);
        relay.is_some_and(|relay| relay == self.me() || self.hub.is_linked(relay))
    }

    async fn keep_dialling(self: Arc<Mesh>, address: String) {
        let mut backoff = Backoff::new(Rng::new(random_bytes()));
        let (mut last_error, mut checked) = (None, Instant::now());
        while self.options.join.contains(&address) || self.wanted().contains(&address) {
            if self.is_settled(&address) {
                backoff.restart();
                if checked.elapsed() >= CHECK_INTERVAL {
                    self.check(&address).await;
                    checked = Instant::now();
                }
                sleep(TICK).await;
                continue;
            }
            let dialled = timeout(self.handshake_time_max(), self.dial(&address)).await;
            let error = dialled.unwrap_or(Err(MeshError::Late)).err();
            if let Some(error) = &error {
                self.failed(&address, error, last_error.as_ref() != Some(error));
            }
            last_error = error;
            sleep(backoff.pause()).await;
        }
    }

    /// Links to the relay at this address, unless it is this relay or has a link already.
    async fn dial(self: &Arc<Mesh>, address: &str) -> Result<(), MeshError> {
        let (mut socket, local) = self.connect(address).await?;
        let relay = match self.greet(&mut socket, address).await? {
            Answered::Myself if self.may_be_shared(address) => return Err(Rejection::SharedAddress.into()),
            Answered::Myself => self.me(),
            Answered::Relay { peer, is_linked } => {
                let relay = peer.relay;
                // The link would end for the same reason, but only a failure to dial is shown in the status.
                if is_linked {
                    socket.check_age().await?;
                }
                if let Some(local) = local {
                    let own = SocketAddr::new(local.ip().to_canonical(), self.options.listen.port());
                    self.update_address(|it| it.connected_from(format!("{}://{own}", self.options.scheme)));
                }
                if is_linked && let Ok(link) = self.hub.link(relay, true) {
                    tokio::spawn(self.clone().carry(peer, address.to_owned(), socket, link));
                }
                relay
            }
        };
        self.answered(address, relay);
        self.hub.reached(address, relay);
        Ok(())
    }

    /// Also returns the local end of the connection.
    async fn connect(&self, address: &str) -> Result<(Socket, Option<SocketAddr>), MeshError> {
        let path = format!("/relays?version={MESH_VERSION}");
        let raw = driver::dial(address, &path, self.options.pinned).await;
        let raw = raw.map_err(|error| MeshError::of_dialling(error.to_string()))?;
        let local = raw.get_ref().get_ref().local_addr().ok();

        let far_user = match Ends::on_loopback(raw.get_ref().get_ref()) {
            Some(ends) if self.admits_own_user() && system_user::owns_far_end(ends).await => Caller::OwnUser,
            Some(_) | None => Caller::Stranger,
        };
        Ok((Socket::dialled(raw, far_user), local))
    }

    /// Finds out which relay answers at a settled address. A whole handshake could replace a working link.
    async fn check(&self, address: &str) {
        let identified = async {
            let (mut socket, _) = self.connect(address).await?;
            self.identify(&mut socket, address).await
        };
        match timeout(self.handshake_time_max(), identified).await.unwrap_or(Err(MeshError::Late)) {
            Ok(relay) if relay == self.me() && self.may_be_shared(address) => {}
            Ok(relay) => self.answered(address, relay),
            Err(MeshError::Rejected(rejection @ (Rejection::OtherRoom { .. } | Rejection::CopiedFolder))) => {
                self.update_address(|own| own.forget(address));
                self.answers.lock().insert(address.to_owned(), Err(rejection));
            }
            Err(_) => self.update_address(|own| own.doubt(address)),
        }
    }

    fn answered(&self, address: &str, relay: RelayId) {
        match relay == self.me() {
            true => self.update_address(|own| own.learn(address, true)),
            false => self.update_address(|own| own.forget(address)),
        }
        let before = self.answers.lock().insert(address.to_owned(), Ok(relay));
        if matches!(before, Some(Ok(before)) if before != relay) {
            tracing::warn!(target: LOG, address, "another relay answers at this address now. If it is a load balancer's, name each relay's own address in --join");
        }
    }

    /// `is_new`: the previous attempt did not fail in the same way.
    fn failed(&self, address: &str, error: &MeshError, is_new: bool) {
        // Another relay may have reached this one there in the meantime.
        if self.is_settled(address) {
            return;
        }
        if let MeshError::Rejected(rejection) = error {
            self.answers.lock().insert(address.to_owned(), Err(rejection.clone()));
            if is_new {
                tracing::error!(target: LOG, address, %error, "cannot link to a relay");
            }
        } else {
            self.answers.lock().retain(|known, answer| known != address || answer.is_ok());
            if is_new {
                tracing::info!(target: LOG, address, %error, "waiting for a relay");
            }
        }
    }

    /// Whether `--join` has only this address, and a load balancer or several DNS records may be behind it. A new relay that reaches itself
    /// there must not conclude that it is the first.
    fn may_be_shared(&self, address: &str) -> bool {
        let is_name =
            address.parse::<Url>().is_ok_and(|url| url.domain().is_some_and(|name| !is_loopback(name)));
        self.options.join == [address] && (is_name || self.options.public.as_deref() == Some(address))
    }

    /// Another relay has reached this one at `address`. That counts as an answer from there, because behind a forwarded port, a relay often
    /// cannot reach itself. A loopback address may mean something else on the other machine.
    pub(super) fn was_dialled_at(&self, address: &str) {
        self.update_address(|own| own.learn(address, false));
        if is_local(address) || self.may_be_shared(address) {
            return;
        }
        let mut answers = self.answers.lock();
        // An answer that this relay got itself counts more.
        if !matches!(answers.get(address), Some(Ok(_))) {
            answers.insert(address.to_owned(), Ok(self.me()));
        }
        drop(answers);
        if self.options.join.iter().any(|named| named == address) {
            self.hub.reached(address, self.me());
        }
    }
}

fn without_scheme(address: &str) -> &str {
    address.split_once("://").map_or(address, |(_, rest)| rest)
}

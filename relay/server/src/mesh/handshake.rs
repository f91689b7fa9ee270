//! Two relays prove to each other their keys and the room's secret, without sending either.
//!
//! Both send a [`Greeting`]. The dialling relay then sends its [`Credentials`], and the other answers with its own only if they are
//! valid, so that a stranger gets nothing to guess the secret from.
//!
//! Relays that let their own user in without a secret have each generated another one. If the system confirms that one user runs both,
//! they use [`OWN_USERS_SECRET`] instead.

use super::Mesh;
use super::details::Peer;
use super::rejection::{MeshError, Rejection};
use super::socket::Socket;
use base::codec::{self, DecodeError};
use base::ids::{Hash, RelayId, RoomName};
use base::limits;
use node::wire::identity::{Nonce, Proof, PublicKey, RoomToken};
use node::wire::session::Refusal;
use relay::broker::hub::PeerLink;
use relay::broker::{Caller, MESH_VERSION};
use relay::os::random_bytes;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

/// It is no secret, and counts only between relays of one user. A relay of release 0.5.0 on loopback has this one.
const OWN_USERS_SECRET: &str = "";

/// The current secret, [`OWN_USERS_SECRET`] and the former one. More tags would let a stranger try more secrets at once.
const SECRETS_MAX: usize = 3;

pub(super) enum Answered {
    Myself,
    /// `is_linked`: it has taken this connection as the link. Otherwise it keeps another one.
    Relay {
        peer: Peer,
        is_linked: bool,
    },
}

#[derive(Serialize, Deserialize)]
struct Greeting {
    key: PublicKey,
    nonce: Nonce,
    run: [u8; 16],
    room: RoomName,
    /// The address that was dialled.
    address: String,
}

#[derive(Serialize, Deserialize)]
struct Credentials {
    /// A signature of both greetings.
    proof: Proof,
    /// A MAC of both greetings for each secret that the relay has: the current one first. The last is the
    /// [mark](crate::secret::Secrets::mark) of the current one.
    tags: Vec<RoomToken>,
}

/// The last message of the handshake: the credentials and whether the link stands, or why the other's were refused.
type Answer = Result<(Credentials, bool), String>;

impl Greeting {
    fn relay(&self) -> RelayId {
        RelayId::from_bytes(*self.key.id().as_bytes())
    }
}

/// What `from` signs. The order makes the two sides' statements differ, so neither can be sent back.
fn statement(from: &Greeting, to: &Greeting) -> Nonce {
    *Hash::of(&codec::encode(MESH_VERSION, &("wordraft link", from, to))).as_bytes()
}

impl Mesh {
    /// The dialling side.
    pub(super) async fn greet(&self, socket: &mut Socket, address: &str) -> Result<Answered, MeshError> {
        let (own, other) = self.exchange_greetings(socket, address).await?;
        if self.is_myself(&other)? {
            return Ok(Answered::Myself);
        }
        send(socket, &self.credentials(&own, &other, socket.far_user)).await?;
        let answer: Answer = receive(socket).await?;
        let (credentials, is_linked) = answer.map_err(|text| Rejection::from_text(&text))?;
        let peer = self.verify(&credentials, &other, &own, socket)?;
        Ok(Answered::Relay { peer, is_linked })
    }

    /// The relay that claims to be at the far end. It proves nothing, and gets no link.
    pub(super) async fn identify(&self, socket: &mut Socket, address: &str) -> Result<RelayId, MeshError> {
        let (_, other) = self.exchange_greetings(socket, address).await?;
        Ok(if self.is_myself(&other)? { self.me() } else { other.relay() })
    }

    /// The side that was dialled. `None` if that was this relay itself, or one that has a link already.
    pub(super) async fn answer(&self, socket: &mut Socket) -> Result<Option<(Peer, PeerLink)>, MeshError> {
        let (own, other) = self.exchange_greetings(socket, "").await?;
        if self.is_myself(&other)? {
            return Ok(None);
        }
        let credentials: Credentials = receive(socket).await?;
        let linked = self.verify(&credentials, &other, &own, socket).and_then(|peer| {
            self.was_dialled_at(&other.address);
            match self.hub.link(peer.relay, false) {
                Ok(link) => Ok(Some((peer, link))),
                Err(Refusal::AlreadyConnected | Refusal::ShuttingDown) => Ok(None),
                Err(refusal) => Err(Rejection::Other(refusal.to_string())),
            }
        });
        let answer: Answer = match &linked {
            Ok(link) => Ok((self.credentials(&own, &other, socket.far_user), link.is_some())),
            Err(rejection) => Err(rejection.to_string()),
        };
        send(socket, &answer).await?;
        linked.map_err(MeshError::Rejected)
    }

    /// Returns this relay's greeting, and the other's.
    async fn exchange_greetings(
        &self,
        socket: &mut Socket,
        address: &str,
    ) -> Result<(Greeting, Greeting), MeshError> {
        let (key, room) = (self.options.identity.public_key(), self.options.room.clone());
        let own = Greeting { key, nonce: random_bytes(), run: self.run, room, address: address.to_owned() };
        send(socket, &own).await?;
        Ok((own, receive(socket).await?))
    }

    /// Fails if the two relays cannot be linked at all.
    fn is_myself(&self, other: &Greeting) -> Result<bool, Rejection> {
        let (ours, theirs) = (&self.options.room, &other.room);
        if theirs != ours {
            return Err(Rejection::OtherRoom { ours: ours.to_string(), theirs: theirs.to_string() });
        }
        let has_my_key = other.key == self.options.identity.public_key();
        if has_my_key && other.run != self.run {
            return Err(Rejection::CopiedFolder);
        }
        Ok(has_my_key)
    }

    /// The tokens that admit this relay, the current one first. A secret that has been replaced admits only known relays.
    fn tokens(&self, relay: RelayId, far_user: Caller) -> Vec<RoomToken> {
        let secrets = &self.options.secrets;
        let is_known = self.hub.knows(relay);
        let current = (is_known || !secrets.is_outdated()).then_some(secrets.key());
        let of_own_user = (far_user == Caller::OwnUser).then_some(OWN_USERS_SECRET);
        let former = secrets.former().filter(|_| is_known);
        [current, of_own_user, former].into_iter().flatten().map(RoomToken::member).collect()
    }

    fn credentials(&self, own: &Greeting, other: &Greeting, far_user: Caller) -> Credentials {
        let statement = statement(own, other);
        let tokens = self.tokens(other.relay(), far_user);
        let mark = self.options.secrets.mark(&statement);
        Credentials {
            proof: self.options.identity.prove(&own.room, &statement),
            tags: tokens.iter().map(|token| token.tag(&statement)).chain([mark]).collect(),
        }
    }

    /// A relay that has the same secret confirms it.
    fn verify(
        &self,
        Credentials { proof, tags }: &Credentials,
        other: &Greeting,
        own: &Greeting,
        socket: &Socket,
    ) -> Result<Peer, Rejection> {
        let (statement, secrets) = (statement(other, own), &self.options.secrets);
        if !other.key.verify(&own.room, &statement, proof) {
            return Err(Rejection::Other(Refusal::BadProof.to_string()));
        }
        let is_shown =
            |token: &RoomToken| tags.iter().take(SECRETS_MAX).any(|tag| token.tag(&statement).admits(tag));
        if !self.tokens(other.relay(), socket.far_user).iter().any(is_shown) {
            let is_revoked = tags.last().is_some_and(|mark| secrets.is_revoked_mark(mark, &statement));
            return Err(if is_revoked { Rejection::RevokedSecret } else { Rejection::OtherSecret });
        }
        let current = RoomToken::member(secrets.key()).tag(&statement);
        let has_same_secret = tags.first().is_some_and(|tag| current.admits(tag));
        if has_same_secret {
            secrets.confirm();
        }
        Ok(Peer::new(other.relay(), has_same_secret, socket))
    }
}

async fn send(socket: &mut Socket, message: &impl Serialize) -> Result<(), MeshError> {
    socket.send(codec::encode(MESH_VERSION, message)).await
}

async fn receive<T: DeserializeOwned>(socket: &mut Socket) -> Result<T, MeshError> {
    let decoded = codec::decode(MESH_VERSION, &socket.receive().await?, limits::HELLO_BYTES_MAX);
    decoded.map_err(|error| match error {
        DecodeError::Version { ours, theirs } => Rejection::Version { ours, theirs }.into(),
        error => Rejection::NoRelay(error.to_string()).into(),
    })
}

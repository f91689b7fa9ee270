//! Two relays prove to each other their keys and the room's secret, without sending either.
//!
//! Both send a [`Greeting`]. The dialling relay then sends its [`Credentials`], and the other answers with its own only if they are
//! valid, so that a stranger gets nothing to guess the secret from.

use super::Mesh;
use super::socket::Socket;
use base::codec::{self, DecodeError};
use base::ids::{Hash, RelayId, RoomName};
use base::limits;
use node::wire::identity::{Nonce, Proof, PublicKey, RoomToken};
use node::wire::session::Refusal;
use relay::broker::MESH_VERSION;
use relay::broker::hub::PeerLink;
use relay::os::random_bytes;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::time::SystemTime;

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum MeshError {
    #[error("{0}")]
    Unreachable(String),
    #[error("it does not answer in time")]
    Late,
    #[error("the connection broke")]
    Broken,
    /// An operator has to act.
    #[error("{0}")]
    Refused(String),
}

pub(super) enum Answered {
    Myself,
    /// `is_linked`: it has taken this connection as the link. Otherwise it keeps another one.
    Relay {
        relay: RelayId,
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
    /// A MAC of both greetings for each secret that the relay has: the current one, and possibly the previous.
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
        let own = self.greeting(address);
        send(socket, &own).await?;
        let other: Greeting = receive(socket).await?;
        if self.is_myself(&other)? {
            return Ok(Answered::Myself);
        }
        send(socket, &self.credentials(&own, &other)).await?;
        let (credentials, is_linked) = receive::<Answer>(socket).await?.map_err(MeshError::Refused)?;
        self.verify(&credentials, &other, &own).map_err(MeshError::Refused)?;
        Ok(Answered::Relay { relay: other.relay(), is_linked })
    }

    /// The side that was dialled. `None` if that was this relay itself, or one that has a link already.
    pub(super) async fn answer(&self, socket: &mut Socket) -> Result<Option<(RelayId, PeerLink)>, MeshError> {
        let own = self.greeting("");
        send(socket, &own).await?;
        let other: Greeting = receive(socket).await?;
        if self.is_myself(&other)? {
            return Ok(None);
        }
        let linked = self.verify(&receive(socket).await?, &other, &own).and_then(|()| {
            self.was_dialled_at(&other.address);
            match self.hub.link(other.relay(), false) {
                Ok(link) => Ok(Some((other.relay(), link))),
                Err(Refusal::AlreadyConnected | Refusal::ShuttingDown) => Ok(None),
                Err(refusal) => Err(refusal.to_string()),
            }
        });
        let answer: Answer = match &linked {
            Ok(link) => Ok((self.credentials(&own, &other), link.is_some())),
            Err(reason) => Err(reason.clone()),
        };
        send(socket, &answer).await?;
        linked.map_err(MeshError::Refused)
    }

    fn greeting(&self, address: &str) -> Greeting {
        let (key, room) = (self.options.identity.public_key(), self.options.room.clone());
        Greeting { key, nonce: random_bytes(), run: self.run, room, address: address.to_owned() }
    }

    /// Fails if the two relays cannot be linked at all.
    fn is_myself(&self, other: &Greeting) -> Result<bool, MeshError> {
        let (own, room) = (&self.options.room, &other.room);
        if room != own {
            let reason = format!("its main room is {room}, and this relay's is {own}: use the same for all");
            return Err(MeshError::Refused(reason));
        }
        let has_my_key = other.key == self.options.identity.public_key();
        if has_my_key && other.run != self.run {
            let reason =
                "one of the two runs on a copy of the other's data folder: start it with an empty folder";
            return Err(MeshError::Refused(reason.to_owned()));
        }
        Ok(has_my_key)
    }

    /// The tokens that admit this relay. Without a secret, all relays run on one machine, and share a public one.
    fn tokens(&self, relay: RelayId) -> Vec<RoomToken> {
        let is_valid = |until: &SystemTime| SystemTime::now() < *until && self.hub.knows(relay);
        let former = self.options.former_token.clone().filter(|(_, until)| is_valid(until));
        let current = self.options.token.clone().unwrap_or_else(|| RoomToken::member(""));
        [current].into_iter().chain(former.map(|(token, _)| token)).collect()
    }

    fn credentials(&self, own: &Greeting, other: &Greeting) -> Credentials {
        let statement = statement(own, other);
        Credentials {
            proof: self.options.identity.prove(&own.room, &statement),
            tags: self.tokens(other.relay()).iter().map(|token| token.tag(&statement)).collect(),
        }
    }

    fn verify(
        &self,
        Credentials { proof, tags }: &Credentials,
        other: &Greeting,
        own: &Greeting,
    ) -> Result<(), String> {
        let statement = statement(other, own);
        if !other.key.verify(&own.room, &statement, proof) {
            return Err(Refusal::BadProof.to_string());
        }
        let is_shown = |token: &RoomToken| tags.iter().take(2).any(|tag| token.tag(&statement).admits(tag));
        match self.tokens(other.relay()).iter().any(is_shown) {
            true => Ok(()),
            false => Err(
                "the two relays have different secrets: give --join the whole link, with the part after #"
                    .to_owned(),
            ),
        }
    }
}

async fn send(socket: &mut Socket, message: &impl Serialize) -> Result<(), MeshError> {
    socket.send(codec::encode(MESH_VERSION, message)).await
}

async fn receive<T: DeserializeOwned>(socket: &mut Socket) -> Result<T, MeshError> {
    codec::decode(MESH_VERSION, &socket.receive().await?, limits::HELLO_BYTES_MAX).map_err(|error| match error {
        DecodeError::Version { ours, theirs } => MeshError::Refused(format!(
            "it speaks version {theirs} of the protocol between relays, and this relay version {ours}: update the older one"
        )),
        error => MeshError::Refused(format!("it is not a wordraft relay: {error}")),
    })
}

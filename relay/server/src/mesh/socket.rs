//! Carries the messages of a link, with the pieces and keep-alives of a member's connection. Both ends work alike.

use super::Mesh;
use super::details::Peer;
use super::rejection::{MeshError, Rejection};
use crate::driver::Raw;
use axum::extract::ws::{self, WebSocket};
use base::limits;
use bytes::Bytes;
use futures_util::future::ready;
use futures_util::stream::{BoxStream, Peekable};
use futures_util::{Sink, SinkExt as _, Stream, StreamExt as _};
use node::wire::cutter::Cutter;
use node::wire::pieces::{Arrived, Joiner, SIGN_OF_LIFE};
use node::wire::session::Refusal;
use relay::broker::hub::PeerLink;
use relay::broker::mailbox::pass;
use relay::broker::{Caller, Message};
use std::pin::Pin;
use tokio::time::{MissedTickBehavior, interval, timeout};
use tokio_tungstenite::{MaybeTlsStream, tungstenite};

type Outgoing = Pin<Box<dyn Sink<Payload, Error = MeshError> + Send>>;
type Incoming = Peekable<BoxStream<'static, Payload>>;

enum Payload {
    /// The handshake, and the broker's messages.
    Binary(Bytes),
    /// A relay's details.
    Text(String),
}

/// The messages of a WebSocket, whichever side has opened it.
pub(super) struct Socket {
    outgoing: Outgoing,
    incoming: Incoming,
    pub is_encrypted: bool,
    /// Who runs the relay at the far end.
    pub far_user: Caller,
}

impl Socket {
    pub fn accepted(socket: WebSocket, is_encrypted: bool, far_user: Caller) -> Socket {
        let wrap: fn(Payload) -> ws::Message = |payload| match payload {
            Payload::Binary(bytes) => ws::Message::Binary(bytes),
            Payload::Text(text) => ws::Message::Text(text.into()),
        };
        Socket::new(socket, is_encrypted, far_user, wrap, |message| match message {
            ws::Message::Binary(bytes) => Some(Payload::Binary(bytes)),
            ws::Message::Text(text) => Some(Payload::Text(text.as_str().to_owned())),
            _ => None,
        })
    }

    pub fn dialled(socket: Raw, far_user: Caller) -> Socket {
        let is_encrypted = !matches!(socket.get_ref(), MaybeTlsStream::Plain(_));
        let wrap: fn(Payload) -> tungstenite::Message = |payload| match payload {
            Payload::Binary(bytes) => tungstenite::Message::Binary(bytes),
            Payload::Text(text) => tungstenite::Message::Text(text.into()),
        };
        Socket::new(socket, is_encrypted, far_user, wrap, |message| match message {
            tungstenite::Message::Binary(bytes) => Some(Payload::Binary(bytes)),
            tungstenite::Message::Text(text) => Some(Payload::Text(text.as_str().to_owned())),
            _ => None,
        })
    }

    fn new<M: Send + 'static, E: Send + 'static>(
        socket: impl Sink<M> + Stream<Item = Result<M, E>> + Send + 'static,
        is_encrypted: bool,
        far_user: Caller,
        wrap: fn(Payload) -> M,
        unwrap: fn(M) -> Option<Payload>,
    ) -> Socket {
        let (sink, stream) = socket.split();
        let outgoing = sink.sink_map_err(|_| MeshError::Broken).with(move |payload| ready(Ok(wrap(payload))));
        let messages = stream.take_while(|message| ready(message.is_ok()));
        let incoming = messages.filter_map(move |message| ready(message.ok().and_then(unwrap)));
        Socket { outgoing: Box::pin(outgoing), incoming: incoming.boxed().peekable(), is_encrypted, far_user }
    }

    pub async fn send(&mut self, message: Vec<u8>) -> Result<(), MeshError> {
        self.outgoing.send(Payload::Binary(message.into())).await
    }

    /// The next message of the handshake.
    pub async fn receive(&mut self) -> Result<Bytes, MeshError> {
        match self.incoming.next().await {
            Some(Payload::Binary(bytes)) => Ok(bytes),
            Some(Payload::Text(_)) | None => Err(MeshError::Broken),
        }
    }

    /// Waits for the first message of a link that the other relay has accepted, and checks that relay's age.
    pub async fn check_age(&mut self) -> Result<(), MeshError> {
        check_age(&mut self.incoming).await
    }

    /// Runs until the link ends, and says why. `None` if this relay has replaced it, or is shutting down.
    pub async fn carry(mut self, link: &PeerLink, mesh: &Mesh, peer: &Peer) -> Option<String> {
        tokio::select! {
            biased;
            reason = link.mailbox.until_cut() => (reason == Refusal::TooSlow).then(|| "it is too slow".to_owned()),
            Err(error) = read(&mut self.incoming, link, mesh, peer) => Some(error.to_string()),
            Err(error) = write(&mut self.outgoing, link, mesh, peer) => Some(error.to_string()),
        }
    }
}

/// Fails unless the next message has details with a question about the rooms. Relays without that question delete rooms without
/// a majority. The message stays in the stream.
async fn check_age(incoming: &mut Incoming) -> Result<(), MeshError> {
    let Payload::Text(details) = Pin::new(incoming).peek().await.ok_or(MeshError::Broken)? else {
        return Err(Rejection::TooOld.into());
    };
    let details: serde_json::Value = serde_json::from_str(details).unwrap_or_default();
    if details["rooms"]["asked"].is_u64() { Ok(()) } else { Err(Rejection::TooOld.into()) }
}

async fn read(incoming: &mut Incoming, link: &PeerLink, mesh: &Mesh, peer: &Peer) -> Result<(), MeshError> {
    let malformed = |error: &dyn std::fmt::Display| MeshError::Malformed(error.to_string());
    let silence_max = mesh.hub.timeout_scale().of(limits::SILENCE_MAX);
    timeout(silence_max, check_age(incoming)).await.map_err(|_| MeshError::Late)??;

    let mut joiner = Joiner::default();
    loop {
        let next = timeout(silence_max, incoming.next()).await.map_err(|_| MeshError::Late)?;
        let bytes = match next.ok_or(MeshError::Broken)? {
            Payload::Binary(bytes) => bytes,
            Payload::Text(details) => {
                mesh.receive_details(peer, &details);
                if peer.takes_links() {
                    link.share_links();
                }
                continue;
            }
        };
        let message = match joiner.take(bytes).map_err(|error| malformed(&error))? {
            Arrived::Nothing => continue,
            Arrived::Whole(bytes) => Message::decode(&bytes),
            Arrived::Joined(joined) => Message::join(joined),
        };
        link.handle(message.map_err(|error| malformed(&error))?).map_err(|error| malformed(&error))?;
    }
}

/// `Ok` if the broker has cut the link.
async fn write(outgoing: &mut Outgoing, link: &PeerLink, mesh: &Mesh, peer: &Peer) -> Result<(), MeshError> {
    let mut cutter = Cutter::default();
    let mut alive = interval(limits::KEEP_ALIVE_INTERVAL);
    alive.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut details = mesh.own_details.subscribe();
    let mut rooms = mesh.rooms.reports();
    // The details come first, so that a new relay has the revoked secrets and the authority's key before it takes part.
    outgoing.send(Payload::Text(mesh.details_for(peer))).await?;
    loop {
        tokio::select! {
            _ = alive.tick() => outgoing.send(Payload::Binary(Bytes::from_static(&SIGN_OF_LIFE))).await?,
            Ok(()) = details.changed() => outgoing.send(Payload::Text(mesh.details_for(peer))).await?,
            Ok(()) = rooms.changed() => outgoing.send(Payload::Text(mesh.details_for(peer))).await?,
            message = link.mailbox.next_message(&mut cutter) => {
                let Ok(message) = message else { return Ok(()) };
                pass(outgoing, message, Payload::Binary, &mut cutter, link.mailbox.is_empty()).await?;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mesh::details::Details;

    #[tokio::test]
    async fn a_link_must_begin_with_details_that_ask_about_the_rooms() {
        let too_old = Err(MeshError::Rejected(Rejection::TooOld));
        let without_question = r#"{"machine":7,"rooms":{"registry":{},"wanted":[],"behind":0}}"#;
        let cases = [
            (Payload::Text(serde_json::to_string(&Details::default()).unwrap()), Ok(())),
            (Payload::Text(without_question.to_owned()), too_old.clone()),
            (Payload::Binary(Bytes::from_static(&SIGN_OF_LIFE)), too_old),
        ];

        for (first, expected) in cases {
            let mut incoming = futures_util::stream::iter([first]).boxed().peekable();
            assert_eq!(check_age(&mut incoming).await, expected);
            assert!(incoming.next().await.is_some(), "the link still has to read it");
        }
    }
}

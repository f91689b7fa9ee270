//! Carries the messages of a link, with the pieces and keep-alives of a member's connection. Both ends work alike.

use super::handshake::MeshError;
use crate::driver::Raw;
use axum::extract::ws::{self, WebSocket};
use base::limits;
use bytes::Bytes;
use futures_util::future::ready;
use futures_util::{Sink, SinkExt as _, Stream, StreamExt as _};
use node::wire::SESSION_VERSION;
use node::wire::cutter::Cutter;
use node::wire::pieces::{Arrived, Joiner, SIGN_OF_LIFE};
use node::wire::session::Refusal;
use relay::broker::Message;
use relay::broker::hub::PeerLink;
use relay::broker::mailbox::pass;
use std::pin::Pin;
use tokio::time::{MissedTickBehavior, interval, timeout};
use tokio_tungstenite::tungstenite;

type Outgoing = Pin<Box<dyn Sink<Bytes, Error = MeshError> + Send>>;
type Incoming = Pin<Box<dyn Stream<Item = Bytes> + Send>>;

/// The binary messages of a WebSocket, whichever side has opened it.
pub(super) struct Socket {
    outgoing: Outgoing,
    incoming: Incoming,
}

impl Socket {
    pub fn accepted(socket: WebSocket) -> Socket {
        Socket::new(socket, ws::Message::Binary, |message| match message {
            ws::Message::Binary(bytes) => Some(bytes),
            _ => None,
        })
    }

    pub fn dialled(socket: Raw) -> Socket {
        Socket::new(socket, tungstenite::Message::Binary, |message| {
            message.is_binary().then(|| message.into_data())
        })
    }

    fn new<M: Send + 'static, E: Send + 'static>(
        socket: impl Sink<M> + Stream<Item = Result<M, E>> + Send + 'static,
        wrap: fn(Bytes) -> M,
        unwrap: fn(M) -> Option<Bytes>,
    ) -> Socket {
        let (sink, stream) = socket.split();
        let outgoing = sink.sink_map_err(|_| MeshError::Broken).with(move |bytes| ready(Ok(wrap(bytes))));
        let messages = stream.take_while(|message| ready(message.is_ok()));
        let incoming = messages.filter_map(move |message| ready(message.ok().and_then(unwrap)));
        Socket { outgoing: Box::pin(outgoing), incoming: Box::pin(incoming) }
    }

    pub async fn send(&mut self, message: Vec<u8>) -> Result<(), MeshError> {
        self.outgoing.send(message.into()).await
    }

    pub async fn receive(&mut self) -> Result<Bytes, MeshError> {
        self.incoming.next().await.ok_or(MeshError::Broken)
    }

    /// Runs until the link ends, and says why. `None` if this relay has replaced it, or is shutting down.
    pub async fn carry(mut self, link: &PeerLink) -> Option<String> {
        tokio::select! {
            biased;
            reason = link.mailbox.until_cut() => (reason == Refusal::TooSlow).then(|| "it is too slow".to_owned()),
            Err(error) = read(&mut self.incoming, link) => Some(error.to_string()),
            Err(error) = write(&mut self.outgoing, link) => Some(error.to_string()),
        }
    }
}

async fn read(incoming: &mut Incoming, link: &PeerLink) -> Result<(), MeshError> {
    let malformed = |error: &dyn std::fmt::Display| MeshError::Refused(error.to_string());
    let mut joiner = Joiner::default();
    loop {
        let next = timeout(limits::SILENCE_MAX, incoming.next()).await.map_err(|_| MeshError::Late)?;
        let message = match joiner.take(next.ok_or(MeshError::Broken)?).map_err(|error| malformed(&error))? {
            Arrived::Nothing => continue,
            Arrived::Whole(bytes) => Message::decode(&bytes),
            Arrived::Joined(joined) => Message::join(joined),
        };
        link.handle(message.map_err(|error| malformed(&error))?).map_err(|error| malformed(&error))?;
    }
}

/// `Ok` if the broker has cut the link.
async fn write(outgoing: &mut Outgoing, link: &PeerLink) -> Result<(), MeshError> {
    let mut cutter = Cutter::new(SESSION_VERSION);
    let mut alive = interval(limits::KEEP_ALIVE_INTERVAL);
    alive.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        tokio::select! {
            _ = alive.tick() => outgoing.send(Bytes::from_static(&SIGN_OF_LIFE)).await?,
            message = link.mailbox.next_message(&mut cutter) => {
                let Ok(message) = message else { return Ok(()) };
                pass(outgoing, message, |bytes| bytes, &mut cutter, link.mailbox.is_empty()).await?;
            }
        }
    }
}

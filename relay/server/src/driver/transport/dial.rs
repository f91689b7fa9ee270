//! The client side of the relay's WebSocket: connecting, the handshake, and the read and write loops.

use super::{Introduction, LinkError, RelayAddress, TransportEvent, Uplink};
use base::codec::DecodeError;
use base::limits;
use base::relay_list::RelayList;
use bytes::Bytes;
use futures_util::stream::{SplitSink, SplitStream};
use futures_util::{SinkExt as _, StreamExt as _};
use node::wire::SESSION_VERSION;
use node::wire::cutter::Cutter;
use node::wire::fragment::Fingerprint;
use node::wire::host::HOST_HEADER;
use node::wire::identity::Identity;
use node::wire::pieces::{Arrived, Joiner};
use node::wire::session::{ClientFrame, Hello, Refusal, RelayFrame, Welcome};
use relay::broker::mailbox::pass;
use relay::os::set_low_latency;
use relay::tls::trust;
use tokio::net::TcpStream;
use tokio::sync::mpsc;
use tokio::time::timeout;
use tokio_tungstenite::tungstenite::client::IntoClientRequest as _;
use tokio_tungstenite::tungstenite::http::header::HOST;
use tokio_tungstenite::tungstenite::protocol::WebSocketConfig;
use tokio_tungstenite::tungstenite::{Error as SocketError, Message};
use tokio_tungstenite::{Connector, MaybeTlsStream, WebSocketStream, connect_async_tls_with_config};

pub(crate) type Raw = WebSocketStream<MaybeTlsStream<TcpStream>>;

pub(super) struct Stream {
    socket: SplitStream<Raw>,
    joiner: Joiner,
}

/// The sending half, with the protocol version that the relay reads.
pub(super) struct Sink {
    socket: SplitSink<Raw, Message>,
    version: u8,
}

pub(super) struct Socket {
    sink: Sink,
    stream: Stream,
}

impl Socket {
    /// Connects to the current one of `relays`, and authenticates.
    pub async fn connect(
        address: &RelayAddress,
        relays: &RelayList,
        identity: &Identity,
        introduction: Introduction,
    ) -> Result<(Socket, Welcome), LinkError> {
        let late = |_| LinkError::Unreachable("it does not answer in time".to_owned());
        let path = format!("/ws/{}?session={SESSION_VERSION}", address.room);
        let attempt = async {
            let dialled = timeout(relays.timeout(), dial(relays.current(), &path, address.authority));
            let (socket, stream) = dialled.await.map_err(late)??.split();
            let sink = Sink { socket, version: SESSION_VERSION };
            let stream = Stream { socket: stream, joiner: Joiner::default() };
            let mut socket = Socket { sink, stream };
            match socket.handshake(address, identity, introduction).await {
                Ok(welcome) => Ok((socket, welcome)),
                Err(trouble) => Err(socket.sink.leave(trouble).await),
            }
        };
        timeout(limits::HANDSHAKE_TIME_MAX, attempt).await.map_err(late)?
    }

    pub fn halves(&mut self) -> (&mut Sink, &mut Stream) {
        (&mut self.sink, &mut self.stream)
    }

    async fn handshake(
        &mut self,
        address: &RelayAddress,
        identity: &Identity,
        introduction: Introduction,
    ) -> Result<Welcome, LinkError> {
        let first = next_message(&mut self.stream).await?;
        self.sink.version = first.first().copied().unwrap_or(SESSION_VERSION);
        let nonce = match decode(&first)? {
            RelayFrame::Challenge { nonce } => nonce,
            RelayFrame::Refused(refusal) => return Err(LinkError::Refused(refusal)),
            _ => return Err(LinkError::NoRelay("it does not begin with a challenge".to_owned())),
        };
        let Introduction { claim, profile, attempt } = introduction;
        let hello = Hello {
            public_key: identity.public_key(),
            proof: identity.prove(&address.room, &nonce),
            token: address.token.clone(),
            claim,
            profile,
            attempt,
        };
        self.sink.send(&ClientFrame::Hello(hello)).await?;
        match next(&mut self.stream).await? {
            RelayFrame::Welcome(welcome) => Ok(welcome),
            RelayFrame::Refused(refusal) => Err(LinkError::Refused(refusal)),
            _ => Err(LinkError::NoRelay("it sent an unexpected reply to Hello".to_owned())),
        }
    }
}

/// Opens a WebSocket to a relay. `authority`: the certificate authority to pin.
pub(crate) async fn dial(origin: &str, path: &str, authority: Option<Fingerprint>) -> Result<Raw, LinkError> {
    // "http" becomes "ws", and "https" becomes "wss".
    let url = match origin.strip_prefix("http") {
        Some(rest) => format!("ws{rest}{path}"),
        None => return Err(LinkError::Unreachable(format!("{origin} is not a relay address"))),
    };
    let mut request =
        url.into_client_request().map_err(|error| LinkError::Unreachable(format!("{origin}: {error}")))?;
    if let Some(host) = request.headers().get(HOST).cloned() {
        request.headers_mut().insert(HOST_HEADER, host);
    }
    let config = WebSocketConfig::default()
        .read_buffer_size(limits::SOCKET_READ_BUFFER_BYTES)
        .max_message_size(Some(limits::SOCKET_MESSAGE_BYTES_MAX))
        .max_frame_size(Some(limits::SOCKET_MESSAGE_BYTES_MAX));
    let without_delay = true;
    let connector = authority.map(|authority| Connector::Rustls(trust::client_config(authority).into()));
    match connect_async_tls_with_config(request, Some(config), without_delay, connector).await {
        Ok((socket, _)) => {
            set_low_latency(socket.get_ref().get_ref());
            Ok(socket)
        }
        Err(SocketError::Http(response)) => {
            Err(LinkError::NoRelay(format!("{origin} answers with {}", response.status())))
        }
        Err(error) => Err(LinkError::Unreachable(format!("{origin}: {error}"))),
    }
}

/// Forwards the relay's frames to the runner, and the addresses of all relays to `learn`. `Ok` if the runner has stopped.
pub(super) async fn read(
    stream: &mut Stream,
    events: &mpsc::Sender<TransportEvent>,
    mut learn: impl FnMut(Vec<String>),
) -> Result<(), LinkError> {
    loop {
        let received = match next(stream).await? {
            RelayFrame::Refused(refusal) => return Err(LinkError::Refused(refusal)),
            RelayFrame::Relays(addresses) => {
                learn(addresses);
                continue;
            }
            frame => TransportEvent::Received(frame),
        };
        if events.send(received).await.is_err() {
            return Ok(());
        }
    }
}

/// Sends the node's frames. When idle, resends its profile as a keep-alive.
pub(super) async fn write(sink: &mut Sink, link: &Uplink) -> LinkError {
    let mut cutter = Cutter::new(sink.version);
    loop {
        let next = timeout(limits::KEEP_ALIVE_INTERVAL, link.outbox.next_message(&mut cutter)).await;
        let message = match next {
            Ok(Ok(message)) => message,
            Ok(Err(refusal)) => return LinkError::Refused(refusal),
            Err(_) => ClientFrame::Profile(link.introduction.lock().profile.clone()).encode_as(sink.version),
        };
        let is_last = link.outbox.is_empty();
        if pass(&mut sink.socket, message, Message::Binary, &mut cutter, is_last).await.is_err() {
            return LinkError::Broken;
        }
    }
}

async fn next(stream: &mut Stream) -> Result<RelayFrame, LinkError> {
    loop {
        let message = next_message(stream).await?;
        match stream.joiner.take(message).map_err(|error| LinkError::NoRelay(error.to_string()))? {
            Arrived::Nothing => {}
            Arrived::Whole(frame) => return decode(&frame),
            Arrived::Joined(joined) => return checked(RelayFrame::join(joined)),
        }
    }
}

/// The library answers the relay's pings. They reset the timeout, like any message.
async fn next_message(stream: &mut Stream) -> Result<Bytes, LinkError> {
    loop {
        match timeout(limits::SILENCE_MAX, stream.socket.next()).await {
            Err(_) => return Err(LinkError::Silent),
            Ok(None | Some(Err(_))) => return Err(LinkError::Broken),
            Ok(Some(Ok(Message::Binary(bytes)))) => return Ok(bytes),
            Ok(Some(Ok(Message::Close(close)))) => {
                return Err(match close {
                    Some(close) if !close.reason.is_empty() => LinkError::Closed(close.reason.to_string()),
                    _ => LinkError::Closed("it does not say why".to_owned()),
                });
            }
            Ok(Some(Ok(Message::Text(_)))) => return Err(LinkError::NoRelay("it sends text".to_owned())),
            Ok(Some(Ok(_))) => {}
        }
    }
}

fn decode(bytes: &Bytes) -> Result<RelayFrame, LinkError> {
    checked(RelayFrame::decode(bytes))
}

fn checked(decoded: Result<RelayFrame, DecodeError>) -> Result<RelayFrame, LinkError> {
    decoded.map_err(|error| match error {
        DecodeError::Version { ours, theirs } => {
            LinkError::Refused(Refusal::Version { relay: theirs, node: ours })
        }
        other => LinkError::NoRelay(other.to_string()),
    })
}

impl Sink {
    /// Answers the relay's Close frame (RFC 6455, 5.5.1): the socket has queued the answer.
    pub async fn leave(&mut self, trouble: LinkError) -> LinkError {
        if matches!(trouble, LinkError::Closed(_)) {
            let _lost = timeout(limits::CLOSE_TIME_MAX, self.socket.flush()).await;
        }
        trouble
    }

    async fn send(&mut self, frame: &ClientFrame) -> Result<(), LinkError> {
        let message = Message::Binary(frame.encode_as(self.version).into());
        self.socket.send(message).await.map_err(|_| LinkError::Broken)
    }
}

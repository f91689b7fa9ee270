//! The client side of the relay's WebSocket: connecting, the handshake, and the read and write loops.

use super::{Introduction, LinkError, RelayAddress, TransportEvent, Uplink};
use base::codec::DecodeError;
use base::limits;
use base::relay_list::RelayList;
use base::time::TimeoutScale;
use bytes::Bytes;
use futures_util::stream::{SplitSink, SplitStream};
use futures_util::{SinkExt as _, StreamExt as _};
use node::wire::SESSION_VERSION;
use node::wire::cutter::Cutter;
use node::wire::fragment::Fingerprint;
use node::wire::host::HOST_HEADER;
use node::wire::identity::Identity;
use node::wire::lineage::LinkId;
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
    scale: TimeoutScale,
}

pub(super) struct Sink {
    socket: SplitSink<Raw, Message>,
}

/// Connects to the current one of `relays`, and authenticates.
pub(super) async fn connect(
    address: &RelayAddress,
    relays: &RelayList,
    identity: &Identity,
    introduction: Introduction,
    scale: TimeoutScale,
) -> Result<(Sink, Stream, Welcome), LinkError> {
    let late = |_| LinkError::Unreachable("it does not answer in time".to_owned());
    let path = format!("/ws/{}?session={SESSION_VERSION}", address.room);
    let attempt = async {
        let dialled = timeout(scale.of(relays.timeout()), dial(relays.current(), &path, address.authority));
        let (socket, stream) = dialled.await.map_err(late)??.split();
        let mut sink = Sink { socket };
        let mut stream = Stream { socket: stream, joiner: Joiner::default(), scale };
        match handshake(&mut sink, &mut stream, address, identity, introduction).await {
            Ok(welcome) => Ok((sink, stream, welcome)),
            Err(trouble) => Err(sink.leave(trouble).await),
        }
    };
    timeout(scale.of(limits::HANDSHAKE_TIME_MAX), attempt).await.map_err(late)?
}

async fn handshake(
    sink: &mut Sink,
    stream: &mut Stream,
    address: &RelayAddress,
    identity: &Identity,
    Introduction { claim, profile, attempt }: Introduction,
) -> Result<Welcome, LinkError> {
    let first = next_message(stream).await?;
    let RelayFrame::Challenge { nonce } = checked(RelayFrame::decode(&first))? else {
        return Err(LinkError::NoRelay("it does not begin with a challenge".to_owned()));
    };
    let (public_key, proof) = (identity.public_key(), identity.prove(&address.room, &nonce));
    let hello = Hello { public_key, proof, token: address.token.clone(), claim, profile, attempt };
    let hello = Message::Binary(ClientFrame::Hello(hello).encode().into());
    sink.socket.send(hello).await.map_err(|_| LinkError::Broken)?;
    match next(stream).await? {
        RelayFrame::Welcome(welcome) => Ok(welcome),
        _ => Err(LinkError::NoRelay("it sent an unexpected reply to Hello".to_owned())),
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

/// Forwards the relay's frames to the runner, the addresses of all relays to `learn`, and the revoked links to `refuse`.
/// `Ok` if the runner has stopped.
pub(super) async fn read(
    stream: &mut Stream,
    events: &mpsc::Sender<TransportEvent>,
    mut learn: impl FnMut(Vec<String>),
    refuse: impl Fn(Vec<LinkId>),
) -> Result<(), LinkError> {
    loop {
        match next(stream).await? {
            RelayFrame::Relays(addresses) => learn(addresses),
            RelayFrame::Revoked(ids) => refuse(ids),
            frame => {
                if events.send(TransportEvent::Received(frame)).await.is_err() {
                    return Ok(());
                }
            }
        }
    }
}

/// Sends the node's frames. When idle, resends its profile as a keep-alive.
pub(super) async fn write(sink: &mut Sink, link: &Uplink) -> LinkError {
    let mut cutter = Cutter::default();
    loop {
        let next = timeout(limits::KEEP_ALIVE_INTERVAL, link.outbox.next_message(&mut cutter)).await;
        let message = match next {
            Ok(Ok(message)) => message,
            Ok(Err(refusal)) => return LinkError::Refused(refusal),
            Err(_) => ClientFrame::Profile(link.introduction.lock().profile.clone()).encode(),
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
            Arrived::Whole(frame) => return checked(RelayFrame::decode(&frame)),
            Arrived::Joined(joined) => return checked(RelayFrame::join(joined)),
        }
    }
}

/// The library answers the relay's pings. They reset the timeout, like any message.
async fn next_message(stream: &mut Stream) -> Result<Bytes, LinkError> {
    loop {
        match timeout(stream.scale.of(limits::SILENCE_MAX), stream.socket.next()).await {
            Err(_) => return Err(LinkError::Silent),
            Ok(None | Some(Err(_))) => return Err(LinkError::Broken),
            Ok(Some(Ok(Message::Binary(bytes)))) => return Ok(bytes),
            Ok(Some(Ok(Message::Close(close)))) => {
                let reason = close.map(|close| close.reason.to_string()).filter(|reason| !reason.is_empty());
                return Err(LinkError::Closed(reason.unwrap_or_else(|| "it does not say why".to_owned())));
            }
            Ok(Some(Ok(Message::Text(_)))) => return Err(LinkError::NoRelay("it sends text".to_owned())),
            Ok(Some(Ok(_))) => {}
        }
    }
}

/// Turns the relay's refusal into an error, too.
fn checked(decoded: Result<RelayFrame, DecodeError>) -> Result<RelayFrame, LinkError> {
    match decoded {
        Ok(RelayFrame::Refused(refusal)) => Err(LinkError::Refused(refusal)),
        Ok(frame) => Ok(frame),
        Err(DecodeError::Version { ours, theirs }) => {
            Err(LinkError::Refused(Refusal::Version { relay: theirs, node: ours }))
        }
        Err(other) => Err(LinkError::NoRelay(other.to_string())),
    }
}

impl Sink {
    /// Answers the relay's Close frame (RFC 6455, 5.5.1): the socket has queued the answer.
    pub async fn leave(&mut self, trouble: LinkError) -> LinkError {
        if matches!(trouble, LinkError::Closed(_)) {
            let _lost = timeout(limits::CLOSE_TIME_MAX, self.socket.flush()).await;
        }
        trouble
    }
}

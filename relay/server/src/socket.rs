//! The server side of the members' WebSocket, `/ws/{room}`: handshake, frames, keep-alives and closing.

use crate::fair_share::{FairShare, Share};
use crate::http::{ApiError, ApiResult};
use crate::room_host::RoomHost;
use api::code;
use axum::Router;
use axum::extract::rejection::PathRejection;
use axum::extract::ws::rejection::WebSocketUpgradeRejection;
use axum::extract::ws::{CloseFrame, Message, WebSocket, WebSocketUpgrade};
use axum::extract::{ConnectInfo, Extension, Path, State};
use axum::http::{StatusCode, header};
use axum::response::Response;
use axum::routing::any;
use base::ids::RoomName;
use base::limits;
use base::time::TimeoutScale;
use bytes::Bytes;
use futures_util::stream::{SplitSink, SplitStream};
use futures_util::{SinkExt as _, StreamExt as _};
use node::wire::cutter::Cutter;
use node::wire::pieces::{Arrived, Joiner, SIGN_OF_LIFE};
use node::wire::session::{ClientFrame, Kind, Refusal, RelayFrame};
use relay::broker::hub::{Attachment, Hub};
use relay::broker::mailbox::pass;
use relay::broker::{Admitted, Caller, Evidence, checked, decode, protocol};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, MissedTickBehavior, interval, timeout, timeout_at};

const LOG: &str = "relay::server::socket";

/// The close code of every refusal. The reason is its text, which any version of the protocol can read.
pub const CLOSE_REFUSED: u16 = 4000;

/// The limit of a Close frame.
const CLOSE_REASON_BYTES_MAX: usize = 123;

const QUEUE_TIME_MAX: Duration = Duration::from_secs(1);
const QUEUE_POLL_INTERVAL: Duration = Duration::from_millis(10);

type Relay = (Arc<Hub>, Arc<RoomHost>);

type Stream = SplitStream<WebSocket>;

type Sink = SplitSink<WebSocket, Message>;

/// How a connection ended.
enum End {
    /// The connection broke or timed out.
    Disconnected,
    /// It has sent a Close frame, and expects one in return (RFC 6455, 5.5.1).
    Closed,
    Refused(Refusal),
}

/// The routes of the socket, to be merged into the relay's.
pub(crate) fn router(hub: Arc<Hub>, rooms: Arc<RoomHost>) -> Router {
    let handshakes = Arc::new(FairShare::new(limits::HANDSHAKES_MAX));
    Router::new().route("/ws/{room}", any(upgrade)).with_state(((hub, rooms), handshakes))
}

async fn upgrade(
    State((relay, handshakes)): State<(Relay, Arc<FairShare>)>,
    ConnectInfo(from): ConnectInfo<SocketAddr>,
    Extension(caller): Extension<Caller>,
    room: Result<Path<String>, PathRejection>,
    upgrade: Result<WebSocketUpgrade, WebSocketUpgradeRejection>,
) -> ApiResult<Response> {
    let Path(room) = room.map_err(|rejection| ApiError::bad_request(rejection.body_text()))?;
    let room: RoomName = room.parse().map_err(|error| ApiError::not_found(format!("{error}")))?;
    let upgrade = upgrade.map_err(|rejection| {
        ApiError::new(rejection.status(), "bad_request", rejection.body_text())
            .hint("this is the socket of the cluster's members: open /r/ROOM in a browser, or use /api/v1")
    })?;
    let share = handshake_share(&handshakes, from).await?;
    Ok(limited(upgrade).on_upgrade(move |socket| serve(relay, room, from, caller, socket, share)))
}

/// Waits briefly for a place among the handshakes: all members of a failed relay arrive at once, and Firefox backs off after a refusal.
pub(crate) async fn handshake_share(handshakes: &FairShare, from: SocketAddr) -> ApiResult<Share> {
    let deadline = Instant::now() + QUEUE_TIME_MAX;
    while Instant::now() < deadline {
        match handshakes.take(from.ip(), 1) {
            Some(share) => return Ok(share),
            None => tokio::time::sleep(QUEUE_POLL_INTERVAL).await,
        }
    }
    Err(ApiError::new(StatusCode::SERVICE_UNAVAILABLE, code::BUSY, "too many nodes are connecting")
        .hint("try again in a moment")
        .header(header::RETRY_AFTER, header::HeaderValue::from_static("1")))
}

pub(crate) fn limited(upgrade: WebSocketUpgrade) -> WebSocketUpgrade {
    upgrade
        .read_buffer_size(limits::SOCKET_READ_BUFFER_BYTES)
        .max_message_size(limits::SOCKET_MESSAGE_BYTES_MAX)
        .max_frame_size(limits::SOCKET_MESSAGE_BYTES_MAX)
}

async fn serve(
    (hub, rooms): Relay,
    room: RoomName,
    from: SocketAddr,
    caller: Caller,
    socket: WebSocket,
    mut share: Share,
) {
    let (mut sink, mut stream) = socket.split();
    let scale = hub.timeout_scale();
    let handshake = handshake(&hub, &room, from, caller, &mut sink, &mut stream);
    let admitted = tokio::select! {
        admitted = timeout(scale.of(limits::HANDSHAKE_TIME_MAX), handshake) => {
            // Not a refusal, which would be final: a member on a busy machine has to try again.
            admitted.unwrap_or(Err(End::Disconnected))
        }
        () = share.evicted() => Err(End::Disconnected),
    };
    drop(share);
    let attached = async {
        let mut admitted = admitted?;
        let lease = rooms.admit(&room, &mut admitted).await.map_err(End::Refused)?;
        let attachment = hub.attach_once(&room, admitted).await.map_err(End::Refused)?;
        // A new relay may have learned of the room meanwhile.
        Ok((attachment, lease.or_else(|| rooms.lease_if_kept(&room))))
    };
    let end = match attached.await {
        Ok((attachment, _lease)) => carry(&attachment, &mut sink, &mut stream, scale).await,
        Err(end) => end,
    };
    // A stalled reader never receives the last frames.
    let _ = timeout(limits::CLOSE_TIME_MAX, close(&room, from, &mut sink, end)).await;
}

/// Sends the last frames of a connection: why it is refused, or the answer to a Close frame.
async fn close(room: &RoomName, from: SocketAddr, sink: &mut Sink, end: End) -> Result<(), End> {
    let reason = match end {
        End::Disconnected => return Ok(()),
        End::Closed => return sink.flush().await.map_err(|_| End::Disconnected),
        End::Refused(reason) => reason,
    };
    match &reason {
        // No action is needed: the node reconnects by itself.
        Refusal::ShuttingDown | Refusal::Founding | Refusal::Deserted => {
            tracing::debug!(target: LOG, %room, %from, %reason, "connection refused")
        }
        Refusal::TooSlow => tracing::warn!(target: LOG, %room, %from, %reason, "connection cut"),
        _ => tracing::info!(target: LOG, %room, %from, %reason, "connection refused"),
    }
    let mut text = reason.to_string();
    text.truncate(text.floor_char_boundary(CLOSE_REASON_BYTES_MAX));
    send(sink, &RelayFrame::Refused(reason)).await?;
    let close = CloseFrame { code: CLOSE_REFUSED, reason: text.into() };
    sink.send(Message::Close(Some(close))).await.map_err(|_| End::Disconnected)
}

async fn handshake(
    hub: &Arc<Hub>,
    room: &RoomName,
    from: SocketAddr,
    caller: Caller,
    sink: &mut Sink,
    stream: &mut Stream,
) -> Result<Admitted, End> {
    let salt = relay::os::random_bytes();
    send(sink, &RelayFrame::Challenge { nonce: Evidence::challenge(hub.gate().relay, &salt) }).await?;
    let hello = loop {
        if let Some(bytes) = next(stream).await? {
            break bytes;
        }
    };
    let mut admitted = hub.gate().check(room, &salt, &hello, caller).map_err(End::Refused)?;
    // All members see the address, so it is set only for servers, to protect the privacy of browser users.
    let is_server = admitted.profile.kind == Kind::Server;
    admitted.profile.address = is_server.then(|| from.ip().to_canonical().to_string());
    Ok(admitted)
}

/// Runs the read and write loops until either ends, or the broker cuts the connection.
async fn carry(attachment: &Attachment, sink: &mut Sink, stream: &mut Stream, scale: TimeoutScale) -> End {
    tokio::select! {
        end = read(attachment, stream, scale) => end,
        end = write(attachment, sink) => end,
        // A stalled reader blocks `write` in the middle of a frame.
        reason = attachment.until_cut() => End::Refused(reason),
    }
}

async fn read(attachment: &Attachment, stream: &mut Stream, scale: TimeoutScale) -> End {
    let silence_max = scale.of(limits::SILENCE_MAX);
    let frozen_after = scale.of(limits::FROZEN_AFTER);

    let mut joiner = Joiner::default();
    let mut heard = Instant::now();
    let mut spoke = Instant::now();
    let mut frozen = false;
    loop {
        let deadline = if frozen { heard + silence_max } else { spoke + frozen_after };
        match timeout_at(deadline.min(heard + silence_max), next(stream)).await {
            Err(_) if heard.elapsed() >= silence_max => {
                attachment.silent();
                return End::Disconnected;
            }
            Err(_) => {
                frozen = true;
                attachment.frozen(true);
            }
            Ok(Err(end)) => return end,
            Ok(Ok(message)) => {
                heard = Instant::now();
                attachment.heard();
                let Some(message) = message else { continue };
                spoke = heard;
                if std::mem::take(&mut frozen) {
                    attachment.frozen(false);
                }
                if let Err(refusal) = handle(attachment, &mut joiner, message) {
                    return End::Refused(refusal);
                }
            }
        }
    }
}

/// Reassembles frames from messages, and passes on the complete ones.
fn handle(attachment: &Attachment, joiner: &mut Joiner, message: Bytes) -> Result<(), Refusal> {
    match joiner.take(message).map_err(|error| protocol(&error.to_string()))? {
        Arrived::Nothing => Ok(()),
        Arrived::Whole(frame) => attachment.handle(decode(&frame)?),
        Arrived::Joined(joined) => attachment.handle(checked(ClientFrame::join(joined))?),
    }
}

async fn write(attachment: &Attachment, sink: &mut Sink) -> End {
    let mut cutter = Cutter::default();
    let mut alive = interval(limits::KEEP_ALIVE_INTERVAL);
    alive.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        let sent = tokio::select! {
            _ = alive.tick() => send_keep_alive(sink).await,
            message = attachment.next_message(&mut cutter) => match message {
                Ok(message) => pass(sink, message, Message::Binary, &mut cutter, attachment.is_silent())
                    .await
                    .map_err(|_| End::Disconnected),
                Err(reason) => Err(End::Refused(reason)),
            },
        };
        if let Err(end) = sent {
            return end;
        }
    }
}

/// The next message. `None` for a keep-alive.
async fn next(stream: &mut Stream) -> Result<Option<Bytes>, End> {
    match stream.next().await {
        Some(Ok(Message::Binary(bytes))) => Ok(Some(bytes)),
        Some(Ok(Message::Ping(_) | Message::Pong(_))) => Ok(None),
        Some(Ok(Message::Text(_))) => Err(End::Refused(protocol("a text message: this protocol is binary"))),
        Some(Ok(Message::Close(_))) => Err(End::Closed),
        None => Err(End::Disconnected),
        Some(Err(error)) => Err(refusal_of(&error)),
    }
}

/// Distinguishes an oversized message from a broken connection.
fn refusal_of(error: &axum::Error) -> End {
    use tokio_tungstenite::tungstenite::Error as SocketError;
    let mut causes = std::iter::successors(Some(error as &dyn std::error::Error), |error| (*error).source());
    match causes.find_map(|error| error.downcast_ref()) {
        Some(SocketError::Capacity(_)) => End::Refused(protocol("a message over the size limit")),
        _ => End::Disconnected,
    }
}

async fn send(sink: &mut Sink, frame: &RelayFrame) -> Result<(), End> {
    sink.send(Message::Binary(frame.encode().into())).await.map_err(|_| End::Disconnected)
}

/// Sends a ping, which browsers answer even for a frozen page, and a message, because pages cannot see pings.
async fn send_keep_alive(sink: &mut Sink) -> Result<(), End> {
    let message = Message::Binary(Bytes::from_static(&SIGN_OF_LIFE));
    sink.feed(message).await.map_err(|_| End::Disconnected)?;
    sink.send(Message::Ping(Bytes::new())).await.map_err(|_| End::Disconnected)
}

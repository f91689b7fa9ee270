//! The HTTP accept loop, with graceful shutdown. Connection limits and timeouts protect it from misbehaving clients.

use crate::http::keep_alive::UNBUFFERED;
use crate::http::origin::Admission;
use crate::http::{ApiResult, Delivered, LinkEnd, Reason, access, body, cross_origin, events, page};
use crate::keep_alive::{self, Idle, IsEventStream, Waiting};
use crate::quotas;
use axum::Router;
use axum::body::Body;
use axum::extract::{ConnectInfo, Request};
use axum::http::header::CONTENT_TYPE;
use axum::http::{Method, StatusCode};
use axum::response::{IntoResponse as _, Response};
use axum::serve::Listener;
use base::limits;
use futures_util::{StreamExt as _, stream};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use node::wire::lineage::Validity;
use relay::broker::Caller;
use relay::os::set_low_latency;
use std::convert::Infallible;
use std::io;
use std::net::SocketAddr;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, watch};
use tokio::task::JoinHandle;
use tokio::time::timeout;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;
use tower::ServiceExt as _;

const LOG: &str = "relay::server::listener";

/// The first byte of a TLS connection. No HTTP method starts with it.
const TLS_HANDSHAKE: u8 = 0x16;

/// The grace period for responses in flight at shutdown.
const DRAIN_TIME_MAX: Duration = Duration::from_secs(2);

/// How often a client that waits for a connection looks for an idle one.
const EVICTION_INTERVAL: Duration = Duration::from_millis(100);

/// Runs until [`Server::drain`], or until it is dropped.
#[derive(Debug)]
pub(crate) struct Server {
    stop: watch::Sender<bool>,
    task: JoinHandle<()>,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Bounds {
    connections_max: u32,
    pub header_time_max: Duration,
    /// Between two requests.
    pub idle_time_max: Duration,
}

impl Default for Bounds {
    fn default() -> Bounds {
        Bounds {
            connections_max: limits::CONNECTIONS_MAX,
            header_time_max: limits::HEADER_TIME_MAX,
            idle_time_max: keep_alive::IDLE_TIME_MAX,
        }
    }
}

#[derive(Clone)]
pub(crate) struct Routes {
    pub admission: Arc<Admission>,
    pub router: Router,
    pub tls: Option<Tls>,
}

/// HTTPS and plain HTTP share one port.
#[derive(Clone)]
pub(crate) struct Tls {
    pub acceptor: TlsAcceptor,
    /// The routes for plain HTTP.
    pub plain: Router,
}

impl From<Router> for Routes {
    fn from(router: Router) -> Routes {
        Routes { admission: Arc::default(), router, tls: None }
    }
}

impl Server {
    pub fn start(listener: TcpListener, routes: impl Into<Routes>) -> Server {
        Server::start_within(Bounds::default(), listener, routes.into())
    }

    fn start_within(bounds: Bounds, listener: TcpListener, routes: Routes) -> Server {
        let (stop, mut stopped) = watch::channel(false);
        let task = tokio::spawn(async move {
            let permits = Arc::new(Semaphore::new(bounds.connections_max as usize));
            tokio::select! {
                () = accept(bounds, listener, routes, &permits, stopped.clone()) => {}
                () = until_stopped(&mut stopped) => {}
            }
            // All permits are free once the last connection has closed.
            let _all = permits.acquire_many(bounds.connections_max).await;
        });
        Server { stop, task }
    }

    /// Stops accepting, and waits for responses in flight. Call it while the nodes are still running.
    pub async fn finish(&mut self) {
        self.stop.send_replace(true);
        if !self.task.is_finished() {
            let _somebody_waits = timeout(DRAIN_TIME_MAX, &mut self.task).await;
        }
    }

    /// Like [`Server::finish`], and then gives up on slow clients.
    pub async fn drain(mut self) {
        self.finish().await;
        self.task.abort();
    }
}

/// A WebSocket releases its permit after the upgrade; from then on, the limits on handshakes and rooms apply.
async fn accept(
    bounds: Bounds,
    mut listener: TcpListener,
    routes: Routes,
    permits: &Arc<Semaphore>,
    stopped: watch::Receiver<bool>,
) {
    let idle = Arc::new(Idle::default());
    loop {
        // axum retries after errors.
        let (stream, from) = Listener::accept(&mut listener).await;
        set_low_latency(&stream);
        let permit = admit(permits, &idle).await;
        let Routes { admission, router, tls } = routes.clone();
        let idle = idle.clone();
        let stopped = stopped.clone();
        tokio::spawn(async move {
            let caller = admission.identify(&stream).await;
            let connection = Connection { bounds, admission, idle, from, caller, stopped };
            match tls {
                None => connection.serve(stream, router).await,
                Some(tls) => match connection.open(stream, &tls.acceptor).await {
                    Ok(Opened::Tls(stream)) => connection.serve(stream, router).await,
                    Ok(Opened::Plain(stream)) => connection.serve(stream, tls.plain).await,
                    Err(error) => tracing::debug!(target: LOG, %error, "a connection was not opened"),
                },
            }
            drop(permit);
        });
    }
}

/// At the connection limit, closes an idle connection. If there is none, new clients wait in the kernel's backlog.
async fn admit(permits: &Arc<Semaphore>, idle: &Idle) -> OwnedSemaphorePermit {
    loop {
        if permits.available_permits() == 0 && idle.evict_oldest() {
            quotas::CONNECTIONS.record("connections");
        }
        if let Ok(Ok(permit)) = timeout(EVICTION_INTERVAL, permits.clone().acquire_owned()).await {
            return permit;
        }
    }
}

enum Opened {
    Tls(Box<TlsStream<TcpStream>>),
    Plain(TcpStream),
}

/// What all requests of one connection share.
struct Connection {
    bounds: Bounds,
    admission: Arc<Admission>,
    idle: Arc<Idle>,
    from: SocketAddr,
    caller: Caller,
    stopped: watch::Receiver<bool>,
}

impl Connection {
    async fn open(&self, stream: TcpStream, acceptor: &TlsAcceptor) -> io::Result<Opened> {
        let open = async {
            let mut first = [0];
            stream.peek(&mut first).await?;
            match first {
                [TLS_HANDSHAKE] => Ok(Opened::Tls(acceptor.accept(stream).await?.into())),
                _ => Ok(Opened::Plain(stream)),
            }
        };
        let mut stopped = self.stopped.clone();
        tokio::select! {
            opened = timeout(self.bounds.header_time_max, open) => opened?,
            () = self.idle.enter() => Err(io::ErrorKind::ConnectionAborted.into()),
            () = until_stopped(&mut stopped) => Err(io::ErrorKind::ConnectionAborted.into()),
        }
    }

    async fn serve(self, stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static, routes: Router) {
        let (is_event_stream, mut stopped) = (IsEventStream::default(), self.stopped.clone());
        let waiting = Waiting::default();
        let (stream, timer) = keep_alive::watched(
            stream,
            self.bounds,
            self.idle.clone(),
            waiting.clone(),
            is_event_stream.clone(),
        );
        let service = service_fn(|request| {
            waiting.end();
            let (answer, is_event_stream) = (self.answer(routes.clone(), request), &is_event_stream);
            async move {
                let response = answer.await;
                is_event_stream.store(is_endless(&response), Ordering::Relaxed);
                Ok::<_, Infallible>(response)
            }
        });
        let connection = http1::Builder::new()
            .timer(timer)
            .header_read_timeout(self.bounds.header_time_max)
            .serve_connection(stream, service)
            .with_upgrades();
        let mut connection = pin!(connection);
        let ended = tokio::select! {
            ended = connection.as_mut() => ended,
            () = until_stopped(&mut stopped) => {
                connection.as_mut().graceful_shutdown();
                connection.await
            }
        };
        if let Err(error) = ended {
            tracing::debug!(target: LOG, %error, "a connection was interrupted");
        }
    }

    /// Wraps every request with the origin check, logging and security headers.
    async fn answer(&self, routes: Router, mut request: Request<Incoming>) -> Response {
        let Connection { admission, from, .. } = self;
        let method = request.method().clone();
        let isolate = page::can_isolate(request.headers());
        let link = access::validity(request.headers());
        request.extensions_mut().insert(ConnectInfo(*from));
        let mut request = body::drain_on_drop(request.map(Body::new));
        let origin = admission.allowed_origin(request.headers());
        let preflight = origin.as_ref().and_then(|_| cross_origin::preflight(&request));
        let mut response = match (admission.check(&request, self.caller), preflight) {
            (Ok(()), Some(preflight)) => preflight,
            (Ok(()), None) => {
                admission.vouch(&mut request, self.caller);
                routes.oneshot(request).await.into_response()
            }
            (Err(refused), _) => refused.into_response(),
        };
        if is_endless(&response) {
            response = self.limit_stream(link, response).into_response();
        }
        origin.into_iter().for_each(|origin| cross_origin::allow(origin, &mut response));
        log_request(*from, &method, &response);
        page::secure(response, isolate)
    }

    /// Ends an event stream when the server stops, the client's link expires or is revoked, or other clients need its share.
    fn limit_stream(&self, link: Option<Validity>, mut response: Response) -> ApiResult<Response> {
        let (mut share, mut stopped) = (quotas::watch(self.from.ip())?, self.stopped.clone());
        let link_end = LinkEnd::wait_for(link, self.admission.revoked.clone());
        let until_over = async move {
            tokio::select! {
                end = link_end => end.reason(),
                () = until_stopped(&mut stopped) => "stopping",
                () = share.evicted() => {
                    quotas::WATCHES.record("watches");
                    api::code::BUSY
                }
            }
        };
        response.headers_mut().extend([UNBUFFERED]);
        let watch = response.extensions_mut().remove();
        Ok(response.map(|body| end_early(body, until_over, watch)))
    }
}

/// Ends a stream as soon as there is a reason. A watch gets that reason as its last event.
fn end_early(
    body: Body,
    reason: impl Future<Output = &'static str> + Send + 'static,
    watch: Option<Delivered>,
) -> Body {
    let events = body.into_data_stream().take_until(Box::pin(reason));
    Body::from_stream(stream::unfold((events, watch), async |(mut events, mut watch)| {
        let event = match events.next().await {
            Some(event) => event,
            None => Ok(watch.take()?.last_event(events.take_result()?)),
        };
        Some((event, (events, watch)))
    }))
}

fn is_endless(response: &Response) -> bool {
    let kind = response.headers().get(CONTENT_TYPE);
    kind.is_some_and(|kind| kind == "text/event-stream" || kind == events::PAGE_STREAM_TYPE)
}

/// Omits the path, which may contain a key.
fn log_request(from: SocketAddr, method: &Method, response: &Response) {
    let status = response.status();
    let reason = response.extensions().get::<Reason>().map(|Reason(code)| *code);
    match status {
        StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN => {
            tracing::info!(target: LOG, %from, %method, status = status.as_u16(), reason, "request refused");
        }
        StatusCode::INTERNAL_SERVER_ERROR => {
            tracing::error!(target: LOG, %from, %method, status = status.as_u16(), reason, "request failed");
        }
        _ => {
            tracing::debug!(target: LOG, %from, %method, status = status.as_u16(), reason, "request answered")
        }
    }
}

async fn until_stopped(stopped: &mut watch::Receiver<bool>) {
    // Dropping the server stops it too.
    drop(stopped.wait_for(|stop| *stop).await);
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::http::origin::Audience;
    use axum::extract::Path;
    use axum::response::sse::{self, Sse};
    use axum::routing::get;
    use base::ids::RoomName;
    use node::wire::identity::RoomToken;
    use node::wire::invitation::{Invitation, Permission};
    use node::wire::minute::Minute;
    use std::convert::Infallible;
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    use tokio::sync::mpsc;

    /// Longer than anything here takes on a busy machine.
    const TIMEOUT: Duration = Duration::from_secs(60);

    /// A server that reports each request.
    async fn start(bounds: Bounds) -> (Server, SocketAddr, mpsc::UnboundedReceiver<String>) {
        let (came, comes) = mpsc::unbounded_channel();
        let answer = async move |Path(name): Path<String>| came.send(name).unwrap_or_default();
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        (
            Server::start_within(bounds, listener, Router::new().route("/{name}", get(answer)).into()),
            address,
            comes,
        )
    }

    async fn ask(connection: &mut TcpStream, name: &str) {
        let request = format!("GET /{name} HTTP/1.1\r\nhost: localhost\r\n\r\n");
        connection.write_all(request.as_bytes()).await.unwrap();
    }

    #[tokio::test]
    async fn a_head_that_never_ends_ends_the_connection() {
        let header_time_max = Duration::from_millis(50);
        let bounds = Bounds { connections_max: 1, header_time_max, ..Bounds::default() };
        let (_server, address, _) = start(bounds).await;
        for beginning in ["", "GET / HTTP/1.1\r\nx: y"] {
            let mut connection = TcpStream::connect(address).await.unwrap();
            connection.write_all(beginning.as_bytes()).await.unwrap();
            let ended = timeout(TIMEOUT, connection.read_to_end(&mut Vec::new())).await;
            // Whether it is closed or reset does not matter.
            let _how = ended.expect("the connection ends");
        }
    }

    /// A load balancer sends the next request on a connection that it has not used for a while.
    #[tokio::test]
    async fn a_connection_stays_open_between_two_requests() {
        let header_time_max = Duration::from_millis(200);
        let (_server, address, mut comes) = start(Bounds { header_time_max, ..Bounds::default() }).await;
        let mut connection = TcpStream::connect(address).await.unwrap();
        ask(&mut connection, "first").await;
        assert_eq!(comes.recv().await.unwrap(), "first");
        tokio::time::sleep(header_time_max * 2).await;
        ask(&mut connection, "second").await;
        assert_eq!(timeout(TIMEOUT, comes.recv()).await.expect("it is answered").unwrap(), "second");

        // Half of a request does not keep it open.
        connection.write_all(b"GET /third HTTP/1.1\r\n").await.unwrap();
        let ended = timeout(TIMEOUT, connection.read_to_end(&mut Vec::new())).await;
        let _how = ended.expect("the connection ends");
    }

    /// A server with an endless event stream.
    async fn start_events() -> (Server, SocketAddr) {
        let stream = async || {
            let event = sse::Event::default().data("first");
            let first = futures_util::stream::iter([Ok::<_, Infallible>(event)]);
            Sse::new(first.chain(futures_util::stream::pending()))
        };
        let routes = Router::new().route("/events", get(stream));
        let admission = Admission { audience: Audience::Anyone, ..Admission::default() }.into();
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        (Server::start(listener, Routes { admission, router: routes, tls: None }), address)
    }

    #[tokio::test]
    async fn a_stream_of_events_ends_with_the_link_that_opened_it() {
        let (server, address) = start_events().await;
        let mut connection = TcpStream::connect(address).await.unwrap();
        let until = Minute::from_text("20200101T0000Z");
        let link =
            Invitation::new(&RoomToken::member("secret"), &RoomName::default(), Permission::View, until);
        let request =
            format!("GET /events HTTP/1.1\r\nhost: localhost\r\nauthorization: Bearer {link}\r\n\r\n");
        connection.write_all(request.as_bytes()).await.unwrap();
        let mut read = Vec::new();
        while !read.ends_with(b"\r\n0\r\n\r\n") {
            read.push(timeout(TIMEOUT, connection.read_u8()).await.expect("an end").unwrap());
        }
        server.drain().await;
    }

    #[tokio::test]
    async fn a_stream_of_events_ends_when_the_server_stops() {
        let (server, address) = start_events().await;
        let mut connection = TcpStream::connect(address).await.unwrap();
        ask(&mut connection, "events").await;
        let mut read = Vec::new();
        while !read.ends_with(b"data: first\n\n\r\n") {
            read.push(connection.read_u8().await.unwrap());
        }
        let mut rest = Vec::new();
        let rest = timeout(TIMEOUT, async {
            server.drain().await;
            connection.read_to_end(&mut rest).await.map(|_| rest)
        });
        assert_eq!(rest.await.expect("an end").unwrap(), b"0\r\n\r\n");
    }

    #[tokio::test]
    async fn a_new_connection_replaces_the_one_that_has_been_idle_longest() {
        let (server, address, _comes) = start(Bounds { connections_max: 2, ..Bounds::default() }).await;
        let answered = async |mut connection: TcpStream| {
            ask(&mut connection, "anything").await;
            let mut head = Vec::new();
            while !head.ends_with(b"\r\n\r\n") {
                head.push(timeout(TIMEOUT, connection.read_u8()).await.expect("an answer").unwrap());
            }
            connection
        };
        let connect = async || answered(TcpStream::connect(address).await.unwrap()).await;
        let (first, mut second) = (connect().await, connect().await);
        let first = answered(first).await;
        let _third = connect().await;
        assert_eq!(timeout(TIMEOUT, second.read(&mut [0])).await.expect("it is closed").unwrap(), 0);
        answered(first).await;
        server.drain().await;
    }
}

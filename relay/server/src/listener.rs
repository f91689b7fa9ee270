//! The HTTP accept loop, with graceful shutdown. Connection limits and timeouts protect it from misbehaving clients.

use crate::http::keep_alive::UNBUFFERED;
use crate::http::origin::Admission;
use crate::http::{Reason, access, body, cross_origin, events, page};
use crate::keep_alive;
use axum::Router;
use axum::body::Body;
use axum::extract::{ConnectInfo, Request};
use axum::http::header::{AUTHORIZATION, CONTENT_TYPE};
use axum::http::{HeaderValue, Method, StatusCode};
use axum::response::{IntoResponse as _, Response};
use axum::serve::{Listener, ListenerExt as _};
use base::limits;
use futures_util::StreamExt as _;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use relay::os::{self, set_low_latency};
use std::convert::Infallible;
use std::io;
use std::net::SocketAddr;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Semaphore, watch};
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
        let listener = listener.tap_io(|stream| {
            set_low_latency(stream);
        });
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

/// At the connection limit, new clients wait in the kernel's backlog. A WebSocket releases its permit after the
/// upgrade; from then on, the limits on handshakes and rooms apply.
async fn accept<L>(
    bounds: Bounds,
    mut listener: L,
    routes: Routes,
    permits: &Arc<Semaphore>,
    stopped: watch::Receiver<bool>,
) where
    L: Listener<Io = TcpStream, Addr = SocketAddr>,
{
    while let Ok(permit) = permits.clone().acquire_owned().await {
        let (stream, from) = listener.accept().await;
        let (routes, mut stopped) = (routes.clone(), stopped.clone());
        tokio::spawn(async move {
            let until = stopped.clone();
            let admission = routes.admission;
            match routes.tls {
                None => serve(bounds, stream, admission, routes.router, from, until).await,
                Some(tls) => {
                    let opened = timeout(bounds.header_time_max, open(stream, &tls.acceptor));
                    let opened = tokio::select! {
                        opened = opened => opened.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into())),
                        () = until_stopped(&mut stopped) => return,
                    };
                    match opened {
                        Ok(Opened::Tls(stream)) => {
                            serve(bounds, stream, admission, routes.router, from, until).await
                        }
                        Ok(Opened::Plain(stream)) => {
                            serve(bounds, stream, admission, tls.plain, from, until).await;
                        }
                        Err(error) => tracing::debug!(target: LOG, %error, "a connection was not opened"),
                    }
                }
            }
            drop(permit);
        });
    }
}

enum Opened {
    Tls(Box<TlsStream<TcpStream>>),
    Plain(TcpStream),
}

async fn open(stream: TcpStream, acceptor: &TlsAcceptor) -> io::Result<Opened> {
    let mut first = [0];
    stream.peek(&mut first).await?;
    match first {
        [TLS_HANDSHAKE] => Ok(Opened::Tls(acceptor.accept(stream).await?.into())),
        _ => Ok(Opened::Plain(stream)),
    }
}

async fn serve(
    bounds: Bounds,
    stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
    admission: Arc<Admission>,
    routes: Router,
    from: SocketAddr,
    mut stopped: watch::Receiver<bool>,
) {
    let until = stopped.clone();
    let service =
        service_fn(move |request| answer(admission.clone(), routes.clone(), until.clone(), from, request));
    let (stream, timer) = keep_alive::watched(stream, bounds);
    let connection = http1::Builder::new()
        .timer(timer)
        .header_read_timeout(bounds.header_time_max)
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
async fn answer(
    admission: Arc<Admission>,
    routes: Router,
    stopped: watch::Receiver<bool>,
    from: SocketAddr,
    mut request: Request<Incoming>,
) -> Result<Response, Infallible> {
    let method = request.method().clone();
    let isolate = page::can_isolate(request.headers());
    let credential = request.headers().get(AUTHORIZATION).filter(|_| admission.has_secret).cloned();
    request.extensions_mut().insert(ConnectInfo(from));
    let request = body::drain_on_drop(request.map(Body::new));
    let origin = admission.allowed_origin(request.headers());
    let preflight = origin.as_ref().and_then(|_| cross_origin::preflight(&request));
    let mut response = match (admission.check(&request), preflight) {
        (Ok(()), Some(preflight)) => preflight,
        (Ok(()), None) => routes.oneshot(request).await?,
        (Err(refused), _) => refused.into_response(),
    };
    origin.into_iter().for_each(|origin| cross_origin::allow(origin, &mut response));
    log_request(from, &method, &response);
    Ok(end_streams(stopped, credential, page::secure(response, isolate)))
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

/// Ends an event stream when the server stops or the client's link expires, and tells nginx not to buffer it.
fn end_streams(
    mut stopped: watch::Receiver<bool>,
    credential: Option<HeaderValue>,
    mut response: Response,
) -> Response {
    let is_endless = |kind: &HeaderValue| kind == "text/event-stream" || kind == events::PAGE_STREAM_TYPE;
    if !response.headers().get(CONTENT_TYPE).is_some_and(is_endless) {
        return response;
    }
    response.headers_mut().extend([UNBUFFERED]);
    let link_ends = credential.as_ref().and_then(access::link_expiry);
    let until_over = async move {
        let until_stopped = until_stopped(&mut stopped);
        match link_ends {
            Some(end) => drop(timeout(end.since(os::now()), until_stopped).await),
            None => until_stopped.await,
        }
    };
    response.map(|body| Body::from_stream(body.into_data_stream().take_until(until_over)))
}

async fn until_stopped(stopped: &mut watch::Receiver<bool>) {
    // Dropping the server stops it too.
    drop(stopped.wait_for(|stop| *stop).await);
}

#[cfg(test)]
mod tests {
    use super::*;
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
        let admission = Admission { has_secret: true, ..Admission::default() }.into();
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
    async fn one_connection_more_waits_for_a_place() {
        let bounds = Bounds { connections_max: 1, ..Bounds::default() };
        let (server, address, mut comes) = start(bounds).await;
        let mut first = TcpStream::connect(address).await.unwrap();
        ask(&mut first, "first").await;
        assert_eq!(comes.recv().await.unwrap(), "first");
        let mut second = TcpStream::connect(address).await.unwrap();
        ask(&mut second, "second").await;
        ask(&mut first, "first-again").await;
        assert_eq!(comes.recv().await.unwrap(), "first-again");
        drop(first);
        assert_eq!(comes.recv().await.unwrap(), "second");
        server.drain().await;
    }
}

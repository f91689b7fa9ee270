//! Talks to the HTTP interface of a relay or node, and turns its errors into exit codes.

use super::failure::{Failure, Kind};
use super::hosts::Hosts;
use super::link::Link;
use super::output::Output;
use ::relay::tls::trust;
use bytes::Bytes;
use node::wire::host::{HOST_HEADER, is_loopback};
use node::wire::invitation::Permission;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use reqwest::header::{HeaderMap, HeaderName, RETRY_AFTER};
use reqwest::{Method, RequestBuilder, Response, StatusCode};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use server::http::{KEY_HEADER, NAME_HEADER};
use server::person;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::timeout;

/// The header that makes a change safe to repeat.
pub const IDEMPOTENCY_KEY: &str = "idempotency-key";

const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// Event streams send keep-alives more often than this.
const READ_TIMEOUT: Duration = Duration::from_secs(60);

/// An HTTP client for one room, at any relay of its link.
#[derive(Clone)]
pub struct Client {
    http: reqwest::Client,
    /// Has no read timeout, because reqwest's keeps running while the request body is still being sent.
    uploads: reqwest::Client,
    link: Link,
    hosts: Arc<Hosts>,
}

/// Why there is no answer.
enum Broken {
    Http(reqwest::Error),
    Hung,
}

impl Broken {
    fn may_have_arrived(&self) -> bool {
        !matches!(self, Broken::Http(error) if error.is_connect())
    }
}

/// The origin of the relay that has sent a response.
#[derive(Clone)]
struct AnsweredBy(Arc<str>);

/// Whether the relay has no leader or is not ready, and has therefore changed nothing. A proxy's 503 promises no such thing.
fn is_refused_for_now(answer: &Response) -> bool {
    answer.status() == StatusCode::SERVICE_UNAVAILABLE && answer.headers().contains_key(RETRY_AFTER)
}

/// The shape of all errors (`server::http::ApiError`).
#[derive(Debug, Deserialize)]
struct ErrorBody {
    error: ErrorDetails,
}

#[derive(Debug, Deserialize)]
struct ErrorDetails {
    code: String,
    message: String,
    #[serde(default)]
    hint: String,
}

/// Headers that identify the user. Only contributors need a persistent key.
fn identity_headers(link: &Link) -> HeaderMap {
    let contributes = link.token().is_some_and(|token| token.permission() == Permission::Contribute);
    let name = utf8_percent_encode(&person::name(), NON_ALPHANUMERIC).to_string();
    let key = if contributes { person::key() } else { None };
    let headers = [(NAME_HEADER, Some(name)), (KEY_HEADER, key)];
    let shown = |(header, value): (HeaderName, Option<String>)| Some((header, value?.parse().ok()?));
    headers.into_iter().filter_map(shown).collect()
}

impl Client {
    pub fn new(link: Link) -> Result<Client, Failure> {
        Client::with_read_timeout(link, READ_TIMEOUT)
    }

    pub(super) fn with_read_timeout(link: Link, read_timeout: Duration) -> Result<Client, Failure> {
        // Fails only if a provider is already installed.
        let _installed = rustls::crypto::ring::default_provider().install_default();
        let builder = || {
            // Clients without a user agent get responses in the format of the first release.
            let name = concat!("wordraft/", env!("CARGO_PKG_VERSION"));
            let builder = reqwest::Client::builder().user_agent(name).connect_timeout(CONNECT_TIMEOUT);
            let builder = builder.default_headers(identity_headers(&link));
            // A proxy would reach its own machine, and would see the token.
            let builder = if link.hosts().all(is_loopback) { builder.no_proxy() } else { builder };
            match link.authority() {
                Some(authority) => builder.tls_backend_preconfigured(trust::client_config(authority)),
                None => builder,
            }
        };
        // The TCP timeout would abort uploads to a busy relay. `upload` detects stalls itself.
        #[cfg(target_os = "linux")]
        let uploads = || builder().tcp_user_timeout(None);
        #[cfg(not(target_os = "linux"))]
        let uploads = builder;
        // A container may have no certificates, and needs none for a link without TLS.
        let is_plain = link.origin().starts_with("http://");
        let built = |builder: &dyn Fn() -> reqwest::ClientBuilder| {
            let without = |error| if is_plain { builder().tls_certs_only([]).build() } else { Err(error) };
            let built = builder().build().or_else(without);
            built.map_err(|error| Failure::failed(format!("no connection can be made: {}", cause(&error))))
        };
        let (http, uploads) = (built(&|| builder().read_timeout(read_timeout))?, built(&uploads)?);
        Ok(Client { http, uploads, hosts: Hosts::new(link.origins().to_vec()).into(), link })
    }

    /// Whether the relay is on a loopback address, where no proxy is expected to limit request sizes.
    pub fn is_on_this_machine(&self) -> bool {
        self.link.hosts().all(is_loopback)
    }

    pub fn request(&self, method: Method, path: &str) -> RequestBuilder {
        self.request_of(&self.http, method, path)
    }

    /// A request without a read timeout, for a long body. The caller must detect stalls.
    pub fn upload_request(&self, method: Method, path: &str) -> RequestBuilder {
        self.request_of(&self.uploads, method, path)
    }

    fn request_of(&self, http: &reqwest::Client, method: Method, path: &str) -> RequestBuilder {
        let url = format!("{}/api/v1/rooms/{}/{path}", self.link.origin(), self.link.room());
        let request = http.request(method, url);
        match self.link.token() {
            Some(token) => request.bearer_auth(token.to_text()),
            None => request,
        }
    }

    /// Sends a request, and turns an error status into a failure.
    pub async fn send(&self, request: RequestBuilder) -> Result<Response, Failure> {
        self.checked(self.exchange(request).await?).await
    }

    pub async fn checked(&self, response: Response) -> Result<Response, Failure> {
        if response.status().is_success() { Ok(response) } else { Err(refused(response).await) }
    }

    /// Sends a request, and returns any answer. If a relay fails, another gets the request, unless that could make a change twice.
    pub async fn exchange(&self, request: RequestBuilder) -> Result<Response, Failure> {
        let (http, request) = request.build_split();
        let request = request.map_err(|error| self.unreachable(&error))?;
        let is_change = request.method() != Method::GET;
        let is_repeatable = !is_change || request.headers().contains_key(IDEMPOTENCY_KEY);
        let copy = self.hosts.are_several().then(|| request.try_clone()).flatten();
        let first = self.hosts.choose(&self.http).await;
        let mut answer = self.execute(&http, request, first).await;
        let may_move = match &answer {
            Ok(answer) => is_refused_for_now(answer),
            Err(broken) => is_repeatable || !broken.may_have_arrived(),
        };
        if let Some(copy) = copy.filter(|_| may_move) {
            let second = self.hosts.choose(&self.http).await;
            if second != first || answer.is_err() {
                answer = self.execute(&http, copy, second).await;
            }
        }
        answer.map_err(|broken| match broken {
            Broken::Http(error) if is_change && !error.is_connect() => self.unanswered(&cause(&error)),
            Broken::Http(error) => self.unreachable(&error),
            Broken::Hung if is_change => self.unanswered("it hangs"),
            Broken::Hung => self.silent(),
        })
    }

    async fn execute(
        &self,
        http: &reqwest::Client,
        mut request: reqwest::Request,
        origin: &str,
    ) -> Result<Response, Broken> {
        if let Ok(url) = format!("{origin}{}", &request.url()[url::Position::BeforePath..]).parse() {
            *request.url_mut() = url;
        }
        if let Some(host) = origin.split_once("://").and_then(|(_, host)| host.parse().ok()) {
            request.headers_mut().insert(HOST_HEADER, host);
        }
        let mut answer = self.unless_hung(origin, http.execute(request)).await;
        self.hosts.note(answer.as_ref().is_ok_and(|answer| !answer.status().is_server_error()));
        answer.iter_mut().for_each(|answer| drop(answer.extensions_mut().insert(AnsweredBy(origin.into()))));
        answer
    }

    async fn unless_hung<T>(
        &self,
        origin: &str,
        work: impl Future<Output = reqwest::Result<T>>,
    ) -> Result<T, Broken> {
        tokio::select! {
            biased;
            done = work => done.map_err(Broken::Http),
            () = self.hosts.until_hung(&self.http, origin) => Err(Broken::Hung),
        }
    }

    /// The next piece of a response.
    pub async fn piece(&self, response: &mut Response) -> Result<Option<Bytes>, Failure> {
        let origin =
            response.extensions().get().map_or_else(Arc::default, |AnsweredBy(origin)| origin.clone());
        self.unless_hung(&origin, response.chunk()).await.map_err(|broken| match broken {
            Broken::Http(error) => self.unreadable(&error),
            Broken::Hung => self.silent(),
        })
    }

    /// Makes the next request go to a relay that is ready, even if the current one still answers.
    pub fn distrust_relay(&self) {
        self.hosts.note(false);
    }

    pub async fn fetch<T: DeserializeOwned>(&self, request: RequestBuilder) -> Result<T, Failure> {
        self.read(self.send(request).await?, Duration::MAX).await
    }

    /// Reads a JSON response. A slow one must send keep-alives more often than `silence_max`.
    pub async fn read<T: DeserializeOwned>(
        &self,
        mut response: Response,
        silence_max: Duration,
    ) -> Result<T, Failure> {
        let mut body = Vec::new();
        loop {
            match timeout(silence_max, self.piece(&mut response)).await {
                Ok(Ok(Some(piece))) => body.extend_from_slice(&piece),
                Ok(Ok(None)) => break,
                // If the work fails after the status was sent, the error is in the body.
                Ok(Err(failure)) => return Err(late_refusal(&body).unwrap_or(failure)),
                Err(_elapsed) => return Err(self.silent()),
            }
        }
        serde_json::from_slice(&body).map_err(|error| self.not_ours(&error.to_string()))
    }

    pub async fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T, Failure> {
        self.fetch(self.request(Method::GET, path)).await
    }

    pub async fn delete(&self, path: &str) -> Result<(), Failure> {
        self.send(self.request(Method::DELETE, path)).await.map(drop)
    }

    /// Streams a response to standard output.
    pub async fn copy(&self, mut response: Response, output: &mut Output) -> Result<(), Failure> {
        while let Some(piece) = self.piece(&mut response).await? {
            output.bytes(&piece)?;
        }
        Ok(())
    }

    /// The connection failed after a change was sent, so its outcome is unknown.
    fn unanswered(&self, cause: &str) -> Failure {
        let message =
            format!("{} did not answer; the change may have happened: {cause}", self.hosts.current());
        Failure::new(Kind::TimedOut, message).hint("check whether it has before you try again")
    }

    fn silent(&self) -> Failure {
        Failure::new(Kind::TimedOut, format!("{} did not answer in time", self.hosts.current()))
            .hint("try again; `wordraft status` may show the reason")
    }

    /// The connection failed before there was an answer.
    fn unreachable(&self, error: &reqwest::Error) -> Failure {
        let origin = self.hosts.current();
        self.hosts.note(false);
        if error.is_timeout() && !error.is_connect() {
            return self.silent();
        }
        if error.is_connect() || error.is_timeout() {
            return Failure::new(
                Kind::Unavailable,
                format!("no relay answers at {}: {}", self.link.origins().join(", "), cause(error)),
            )
            .hint("start one with `wordraft relay`, or name another with --relay LINK or WORDRAFT_RELAY. If its machine is lost, the other servers still have the data: see \"The relay's machine is lost\" in docs/operating.md");
        }
        Failure::new(
            Kind::Unavailable,
            format!("the connection to {origin} was interrupted: {}", cause(error)),
        )
        .hint("try again")
        .cut()
    }

    /// An answer began and could not be read to its end.
    pub fn unreadable(&self, error: &reqwest::Error) -> Failure {
        if root_cause(error).is::<serde_json::Error>() {
            return self.not_ours(&cause(error));
        }
        self.unreachable(error)
    }

    fn not_ours(&self, cause: &str) -> Failure {
        Failure::failed(format!("{} sent an answer that wordraft does not understand: {cause}", self.link))
            .hint("check that the link leads to a wordraft relay of the same version")
    }
}

/// Parses an error from the body of a response with a success status.
fn late_refusal(body: &[u8]) -> Option<Failure> {
    let ErrorBody { error: ErrorDetails { code, message, hint } } = serde_json::from_slice(body).ok()?;
    let kind = match code.as_str() {
        "timeout" | "unknown_outcome" => Kind::TimedOut,
        code => kind(StatusCode::INTERNAL_SERVER_ERROR, code),
    };
    Some(Failure::new(kind, message).hint(hint).code(code))
}

async fn refused(response: Response) -> Failure {
    let status = response.status();
    let url = response.url().to_string();
    match response.json::<ErrorBody>().await {
        Ok(ErrorBody { error: ErrorDetails { code, message, hint } }) => {
            Failure::new(kind(status, &code), message).hint(hint).code(code)
        }
        Err(_) => foreign_refusal(&url, status),
    }
}

/// An error that another server has sent, such as a proxy whose relay is down.
fn foreign_refusal(url: &str, status: StatusCode) -> Failure {
    let kind = kind(status, "");
    if status.is_server_error() && kind != Kind::Failed {
        return Failure::new(kind, format!("{url} answered {status}: a proxy got no answer from the relay"))
            .hint("check that a relay is running, and try again. A change may have happened all the same");
    }
    Failure::new(kind, format!("{url} answered {status}, and is not a wordraft relay"))
        .hint("check that the link leads to a wordraft relay")
}

fn kind(status: StatusCode, code: &str) -> Kind {
    match (code, status) {
        ("no_quorum" | "not_ready" | "no_node" | "busy", _) => Kind::Unavailable,
        (_, StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN) => Kind::NotAllowed,
        (_, StatusCode::NOT_FOUND | StatusCode::CONFLICT | StatusCode::PRECONDITION_FAILED) => Kind::NotFound,
        (_, StatusCode::REQUEST_TIMEOUT | StatusCode::GATEWAY_TIMEOUT) => Kind::TimedOut,
        (_, StatusCode::SERVICE_UNAVAILABLE | StatusCode::BAD_GATEWAY | StatusCode::TOO_MANY_REQUESTS) => {
            Kind::Unavailable
        }
        // Cloudflare's codes for an unreachable origin.
        (_, status) if (520..=530).contains(&status.as_u16()) => Kind::Unavailable,
        _ => Kind::Failed,
    }
}

fn cause(error: &reqwest::Error) -> String {
    root_cause(error).to_string()
}

fn root_cause(error: &reqwest::Error) -> &(dyn std::error::Error + 'static) {
    let mut root_cause: &(dyn std::error::Error + 'static) = error;
    while let Some(source) = root_cause.source() {
        root_cause = source;
    }
    root_cause
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_change_without_an_answer_may_have_happened() {
        let relay = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let link = format!("http://{}", relay.local_addr().unwrap());
        let client = Client::new(link.parse().unwrap()).unwrap();
        tokio::spawn(async move {
            while let Ok((mut connection, _)) = relay.accept().await {
                let _request = tokio::io::AsyncReadExt::read(&mut connection, &mut [0; 1024]).await;
            }
        });
        let failed = async |method| {
            let failure = client.send(client.request(method, "kv/k")).await.expect_err("no answer");
            (failure.kind(), failure.to_string().contains("may have happened"))
        };
        assert_eq!(failed(Method::PUT).await, (Kind::TimedOut, true));
        assert_eq!(failed(Method::DELETE).await, (Kind::TimedOut, true));
        assert_eq!(failed(Method::GET).await, (Kind::Unavailable, false));
    }

    #[test]
    fn a_proxy_without_its_relay_is_not_called_a_wrong_address() {
        let blames_proxy = |status| {
            foreign_refusal("URL", StatusCode::from_u16(status).unwrap()).to_string().contains("a proxy")
        };
        assert_eq!([502, 503, 504, 521].map(blames_proxy), [true; 4]);
        assert_eq!([404, 429, 500].map(blames_proxy), [false; 3]);
    }

    #[test]
    fn an_error_that_came_late_is_told() {
        let body = br#"

{"error":{"code":"timeout","message":"too few members store it","hint":"try again"}}"#;
        let failure = late_refusal(body).expect("an error");
        assert_eq!((failure.kind(), failure.to_string().contains("too few")), (Kind::TimedOut, true));
        assert!(late_refusal(b"\n\n{\"job\":").is_none());
    }

    #[test]
    fn answers_become_the_exit_codes_of_the_manual() {
        let check = |status: u16, code: &str| kind(StatusCode::from_u16(status).unwrap(), code).exit_code();
        assert_eq!(check(503, "no_quorum"), 3);
        assert_eq!(check(503, "no_node"), 3);
        assert_eq!(check(521, ""), 3);
        assert_eq!(check(401, "secret_needed"), 4);
        assert_eq!(check(403, "wrong_secret"), 4);
        assert_eq!(check(404, "not_found"), 5);
        assert_eq!(check(409, "conflict"), 5);
        assert_eq!(check(504, "timeout"), 6);
        assert_eq!(check(413, "too_large"), 1);
        assert_eq!(check(500, "internal"), 1);
    }
}

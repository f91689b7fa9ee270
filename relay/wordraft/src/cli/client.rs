//! The IO of the API's client: reqwest and tokio.

use super::failure::Failure;
use super::link::Link;
use super::output::Output;
use api::client::{Body, Broken, HeaderMap, Outgoing, StatusCode, Timeouts, Transport};
use base::time::{Duration, Time};
use bytes::Bytes;
use node::wire::host::{HOST_HEADER, is_loopback};
use server::http::NAME_HEADER;
use server::person;
use std::error::Error;
use wordraft_relay::tls::trust;

pub type Client = api::client::Client<Http>;
pub type Response = api::client::Response<Http>;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

pub struct Http {
    client: reqwest::Client,
}

/// Makes a client. It connects with its first request.
pub fn of(link: &Link) -> Result<Client, Failure> {
    named(link, &person::name())
}

/// The same, for a client whose changes bear this name.
pub fn named(link: &Link, author: &str) -> Result<Client, Failure> {
    let name = concat!("wordraft/", env!("CARGO_PKG_VERSION"));
    let builder = reqwest::Client::builder().user_agent(name).connect_timeout(CONNECT_TIMEOUT);
    let builder = builder.default_headers(identity_headers(author));
    // This timeout would abort uploads to a busy relay. The client detects stalls itself.
    #[cfg(target_os = "linux")]
    let builder = builder.tcp_user_timeout(None);
    // A proxy would reach its own machine, and would see the token.
    let builder = if link.hosts().all(is_loopback) { builder.no_proxy() } else { builder };

    let tls = link.authority().map_or_else(trust::system_client_config, trust::client_config);
    let client = builder
        .tls_backend_preconfigured(tls)
        .build()
        .map_err(|error| Failure::failed(format!("no connection can be made: {}", root_cause(&error))))?;
    Ok(Client::new(Http { client }, link.into(), Timeouts::default()))
}

/// The header that names the user.
fn identity_headers(author: &str) -> HeaderMap {
    HeaderMap::from_iter(api::url_part(author).parse().ok().map(|name| (NAME_HEADER, name)))
}

/// Streams a response to standard output.
pub async fn copy(mut response: Response, output: &mut Output) -> Result<(), Failure> {
    while let Some(piece) = response.piece().await? {
        output.bytes(&piece)?;
    }
    Ok(())
}

impl Transport for Http {
    type Body = reqwest::Response;

    const STREAMS: bool = true;

    async fn send(&self, request: Outgoing) -> Result<(StatusCode, HeaderMap, reqwest::Response), Broken> {
        let Outgoing { method, url, headers, body } = request;
        let host = url.split('/').nth(2).unwrap_or_default();
        let request = self.client.request(method, &url).headers(headers).header(HOST_HEADER, host);
        let request = match body {
            Body::Whole(bytes) => request.body(bytes),
            Body::Stream(pieces) => request.body(reqwest::Body::wrap_stream(pieces)),
        };
        let mut response = request.send().await.map_err(broken)?;
        Ok((response.status(), std::mem::take(response.headers_mut()), response))
    }

    fn lasting_key(&self) -> Option<String> {
        person::key()
    }

    async fn read(&self, body: &mut reqwest::Response) -> Result<Option<Bytes>, Broken> {
        body.chunk().await.map_err(broken)
    }

    fn now(&self) -> Time {
        Time::ZERO + local::time_with_sleep()
    }

    async fn sleep(&self, time: Duration) {
        tokio::time::sleep(time).await;
    }

    fn random(&self) -> [u8; 16] {
        let mut bytes = [0; 16];
        getrandom::fill(&mut bytes).expect("the operating system gives randomness");
        bytes
    }

    fn hint(&self, cause: api::Cause) -> String {
        if cause == api::Cause::Interrupted {
            return "try again".to_owned();
        }
        "start one with `wordraft open` or `wordraft relay`, or name another with --relay LINK or WORDRAFT_RELAY. If its machine is lost, the other \
         servers still have the data: see \"The relay's machine is lost\" in docs/recovery.md"
            .to_owned()
    }
}

fn broken(error: reqwest::Error) -> Broken {
    let why = root_cause(&error).to_string();
    if error.is_connect() || error.is_builder() { Broken::Unsent(why) } else { Broken::Lost(why) }
}

fn root_cause<'a>(error: &'a (dyn Error + 'static)) -> &'a dyn Error {
    error.source().map_or(error, root_cause)
}

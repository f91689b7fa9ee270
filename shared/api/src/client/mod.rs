//! A client for one room, at any relay of its link.
//!
//! | what happens | what the client does |
//! |---|---|
//! | a relay refuses the connection, has no leader, or has another secret | sends the request to another |
//! | it dies, hangs or times out during a read, or a change with an idempotency key | the same |
//! | the same, during any other change | reports that the change may have happened |
//! | the cluster is not ready, as just after its start | repeats the request for 20 seconds |
//! | no relay can serve | fails, except in uploads, watches and locks that have begun: those wait |

mod ask;
mod events;
mod hosts;
mod jobs;
mod lease;
mod lists;
mod parts;
mod placing;
mod request;
mod retry;
#[cfg(test)]
mod tests;
mod transport;
mod upload;
mod versions;

pub use ask::Sides;
pub use events::{Event, Events};
pub use hosts::are_loopback;
pub use http::{HeaderMap, HeaderName, Method, StatusCode};
pub use jobs::{JobEvent, check_done};
pub use lease::Lease;
pub use placing::Details;
pub use request::Request;
pub use transport::{Body, Broken, Outgoing, Transport, race};
pub use upload::{Pieces, Upload, read_piece};

use crate::error::is_gateway_failure;
use crate::{Cause, Error, code};
use base::ids::RoomName;
use base::time::Duration;
use bytes::Bytes;
use data_encoding::HEXLOWER;
use futures_util::FutureExt as _;
use hosts::Hosts;
use http::header::{AUTHORIZATION, RETRY_AFTER};
use serde::de::DeserializeOwned;
use session::invitation::Permission;
use session::link::RoomLink;
use std::sync::Arc;

/// A secret that permits seeing, changing and deleting the texts and jobs added with it.
pub const KEY_HEADER: HeaderName = HeaderName::from_static("wordraft-client-key");

#[derive(Clone, Copy, Debug)]
pub struct Timeouts {
    /// For a response, and between its pieces. Event streams send keep-alives more often.
    pub answer: Duration,
    /// For the relay to accept the next piece of an upload.
    pub upload_piece: Duration,
    /// Like `answer`, for an upload. Its last pieces may still be in transit on a slow connection.
    pub upload_answer: Duration,
    /// For the relay of an upload or a count to return.
    pub retry: Duration,
}

impl Default for Timeouts {
    fn default() -> Timeouts {
        let minutes = |minutes: u64| Duration::from_secs(minutes * 60);
        // Five minutes are enough for an upgrade, or for an operator to notice.
        Timeouts {
            answer: minutes(1),
            upload_piece: minutes(2),
            upload_answer: minutes(10),
            retry: minutes(5),
        }
    }
}

/// Clones share their choice of a relay.
pub struct Client<T>(Arc<Shared<T>>);

struct Shared<T> {
    transport: T,
    hosts: Hosts,
    room: RoomName,
    /// The value of `Authorization`. The secret itself is never sent.
    bearer: Option<String>,
    /// A contributor needs it to see its own temporary texts.
    key: Option<String>,
    timeouts: Timeouts,
}

impl<T> Clone for Client<T> {
    fn clone(&self) -> Client<T> {
        Client(self.0.clone())
    }
}

/// A response whose body has not been read.
pub struct Response<T: Transport> {
    pub status: StatusCode,
    pub headers: HeaderMap,
    client: Client<T>,
    origin: String,
    is_change: bool,
    silence_max: Duration,
    body: T::Body,
}

impl<T: Transport> Client<T> {
    pub fn new(
        transport: T,
        RoomLink { origins, room, fragment }: RoomLink,
        timeouts: Timeouts,
    ) -> Client<T> {
        let permission = fragment.pass.as_ref().map(|pass| pass.credential().permission());
        let new_key = || transport.lasting_key().unwrap_or_else(|| HEXLOWER.encode(&transport.random()));
        let key = (permission == Some(Permission::Contribute)).then(new_key);
        let bearer = fragment.pass.map(|pass| format!("Bearer {}", pass.credential().to_text()));
        Client(Arc::new(Shared { transport, hosts: Hosts::new(origins), room, bearer, key, timeouts }))
    }

    pub async fn get<A: DeserializeOwned>(&self, path: &str) -> Result<A, Error> {
        self.fetch(Request::get(path)).await
    }

    pub async fn delete(&self, path: &str) -> Result<(), Error> {
        self.send(Request::new(Method::DELETE, path)).await.map(drop)
    }

    /// Sends a request, and parses its answer.
    pub async fn fetch<A: DeserializeOwned>(&self, request: Request) -> Result<A, Error> {
        let (response, body) = self.download(request).await?;
        response.parse(&body)
    }

    /// Sends a request, and reads its answer. A slow answer begins with keep-alives, and its relay may fail after them.
    pub async fn download(&self, request: Request) -> Result<(Response<T>, Vec<u8>), Error> {
        let mut moves_left = if request.is_repeatable() { self.0.hosts.origins.len() - 1 } else { 0 };
        loop {
            let mut response = self.send(request.clone()).await?;
            match response.bytes().await {
                Err(error) if error.status().is_none() && moves_left > 0 => moves_left -= 1,
                body => return Ok((response, body?)),
            }
        }
    }

    /// Sends a request, and turns an error status into an error.
    pub async fn send(&self, request: Request) -> Result<Response<T>, Error> {
        if request.is_urgent {
            return self.send_now(&request).await;
        }
        self.when_ready(|| self.send_now(&request)).await
    }

    async fn send_now(&self, request: &Request) -> Result<Response<T>, Error> {
        let mut refusals = 0;
        loop {
            match self.exchange(request.clone()).await?.checked().await {
                Err(error) if self.moves_for_secret(&error, &mut refusals) => {}
                answer => return answer,
            }
        }
    }

    /// While the secret is being changed, some relays still have the old one.
    fn moves_for_secret(&self, error: &Error, refusals: &mut usize) -> bool {
        *refusals += usize::from(error.is(code::WRONG_SECRET));
        let moves = error.is(code::WRONG_SECRET) && *refusals < self.0.hosts.origins.len();
        if moves {
            self.0.hosts.suspect_current();
        }
        moves
    }

    /// Sends a request, and returns any answer. If a relay fails, another gets the request, unless that could make a change twice.
    pub async fn exchange(&self, request: Request) -> Result<Response<T>, Error> {
        Error::check_path(&request.path)?;
        let Shared { transport, hosts, timeouts, .. } = &*self.0;
        let (mut origin, _) = hosts.choose(transport).await;
        let (mut moves_left, mut may_have_arrived) = (hosts.origins.len() - 1, false);
        loop {
            let sending = self.send_to(origin, &request, Body::Whole(request.body.clone()));
            let answer = self.timeout(timeouts.answer, sending).await.unwrap_or(Err(Broken::Silent));
            let may_move = match &answer {
                Ok(Response { status, headers, .. }) => {
                    // A proxy's 503 lacks this header, and does not promise that nothing has changed.
                    *status == StatusCode::SERVICE_UNAVAILABLE && headers.contains_key(RETRY_AFTER)
                        || request.is_repeatable() && is_gateway_failure(*status)
                }
                Err(Broken::Unsent(_)) => true,
                Err(Broken::Lost(_) | Broken::Silent) => {
                    may_have_arrived = true;
                    request.is_repeatable()
                }
            };
            let answer = answer
                .map_err(|broken| self.explain(origin, broken, request.is_change() && may_have_arrived));
            if !may_move || moves_left == 0 {
                return answer;
            }
            let (next, is_ready) = hosts.choose(transport).await;
            // If no other relay is ready, this one's explanation is as good as theirs.
            if answer.is_ok() && (next == origin || !is_ready) {
                return answer;
            }
            (origin, moves_left) = (next, moves_left - 1);
        }
    }

    async fn send_to(&self, origin: &str, request: &Request, body: Body) -> Result<Response<T>, Broken> {
        let Shared { transport, hosts, room, bearer, key, timeouts } = &*self.0;
        let mut headers = request.headers.clone();
        headers.extend(bearer.iter().filter_map(|bearer| Some((AUTHORIZATION, bearer.parse().ok()?))));
        headers.extend(key.iter().filter_map(|key| Some((KEY_HEADER, key.parse().ok()?))));
        let url = match request.path.starts_with(crate::ROOMS_PATH) {
            true => format!("{origin}{}", request.path),
            false => format!("{origin}{}/{room}/{}", crate::ROOMS_PATH, request.path),
        };
        let sending = transport.send(Outgoing { method: request.method.clone(), url, headers, body });
        let (status, headers, body) = self.unless_hung(origin, sending).await?;
        hosts.note(origin, (!status.is_server_error()).then(|| transport.now()));
        let (client, origin, is_change) = (self.clone(), origin.to_owned(), request.is_change());
        Ok(Response { status, headers, client, origin, is_change, silence_max: timeouts.answer, body })
    }

    fn unless_hung<R>(
        &self,
        origin: &str,
        work: impl Future<Output = Result<R, Broken>>,
    ) -> impl Future<Output = Result<R, Broken>> {
        let hung = self.0.hosts.until_failing(&self.0.transport, origin, "livez");
        race(work, hung.map(|()| Err(Broken::Silent)))
    }

    /// Also makes the next request check that its relay is ready.
    fn explain(&self, origin: &str, broken: Broken, may_have_changed: bool) -> Error {
        self.0.hosts.note(origin, None);
        let (cause, message, hint) = match broken {
            broken if may_have_changed => {
                let why =
                    if let Broken::Unsent(why) | Broken::Lost(why) = &broken { why } else { "it hangs" };
                let message = format!("{origin} did not answer; the change may have happened: {why}");
                (Cause::Unanswered, message, "check whether it has before you try again".to_owned())
            }
            Broken::Unsent(why) => {
                let message = format!("no relay answers at {}: {why}", self.0.hosts.origins.join(", "));
                (Cause::Unreachable, message, self.0.transport.hint(Cause::Unreachable))
            }
            Broken::Lost(why) => (
                Cause::Interrupted,
                format!("the connection to {origin} was interrupted: {why}"),
                self.0.transport.hint(Cause::Interrupted),
            ),
            Broken::Silent => {
                (Cause::Unanswered, format!("{origin} did not answer in time"), STATUS_HINT.to_owned())
            }
        };
        Error::without_answer(cause, message, hint)
    }

    /// Makes the next request check that its relay is ready.
    fn distrust_relay(&self) {
        self.0.hosts.note(self.0.hosts.current(), None);
    }

    /// `None` if the work takes longer.
    pub fn timeout<R>(
        &self,
        time: Duration,
        work: impl Future<Output = R>,
    ) -> impl Future<Output = Option<R>> {
        transport::timeout(&self.0.transport, time, work)
    }

    /// A name that nobody else will choose.
    fn unique_name(&self) -> String {
        HEXLOWER.encode(&self.0.transport.random())
    }
}

const STATUS_HINT: &str = "try again; the cluster's status may show the reason";

impl<T: Transport> Response<T> {
    /// The next piece of the body.
    pub async fn piece(&mut self) -> Result<Option<Bytes>, Error> {
        let Response { client, origin, body, .. } = self;
        let reading = client.unless_hung(origin, client.0.transport.read(body));
        let piece = client.timeout(self.silence_max, reading).await.unwrap_or(Err(Broken::Silent));
        piece.map_err(|broken| client.explain(origin, broken, self.is_change))
    }

    pub async fn bytes(&mut self) -> Result<Vec<u8>, Error> {
        let mut body = Vec::new();
        loop {
            match self.piece().await {
                Ok(Some(piece)) => body.extend_from_slice(&piece),
                Ok(None) => return Ok(body),
                // If the work fails after the status was sent, the relay sends the error and then breaks the connection.
                Err(error) => return Err(Error::in_body(self.status, &body).unwrap_or(error)),
            }
        }
    }

    /// A header that is a number, with or without the quotes of an entity tag.
    pub fn number(&self, name: HeaderName) -> Option<u64> {
        self.headers.get(name)?.to_str().ok()?.trim_start_matches("W/").trim_matches('"').parse().ok()
    }

    fn parse<A: DeserializeOwned>(&self, body: &[u8]) -> Result<A, Error> {
        // A proxy may end a broken response properly.
        if body.trim_ascii_start().starts_with(b"{\"error\"")
            && let Some(error) = Error::in_body(self.status, body)
        {
            return Err(error);
        }
        serde_json::from_slice(body).map_err(|error| {
            let message =
                format!("{} sent an answer that wordraft does not understand: {error}", self.origin);
            let hint = "check that the link leads to a wordraft relay of the same version";
            Error::without_answer(Cause::Foreign(self.status), message, hint)
        })
    }

    async fn checked(mut self) -> Result<Response<T>, Error> {
        if self.status.is_success() {
            return Ok(self);
        }
        let body = self.bytes().await.unwrap_or_default();
        Err(Error::of_response(&self.origin, self.status, &body))
    }
}

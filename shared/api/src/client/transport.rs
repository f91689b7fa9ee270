//! What a program supplies to the client: HTTP, time and randomness.

use crate::Cause;
use base::time::{Duration, Time};
use bytes::Bytes;
use futures_util::StreamExt as _;
use futures_util::future::{FutureExt as _, select};
use futures_util::stream::BoxStream;
use http::{HeaderMap, Method, StatusCode};

/// Dropping a future or a body must cancel its work. Timeouts and retries are the client's business.
pub trait Transport {
    /// The unread part of a response.
    type Body;

    /// Whether a request is sent while its body is still being read. If not, long texts are always sent in parts.
    const STREAMS: bool = false;

    /// Any status is a response.
    fn send(
        &self,
        request: Outgoing,
    ) -> impl Future<Output = Result<(StatusCode, HeaderMap, Self::Body), Broken>>;

    /// The next piece, or `None` at the end.
    fn read(&self, body: &mut Self::Body) -> impl Future<Output = Result<Option<Bytes>, Broken>>;

    /// From a monotonic clock with any origin. It must keep running while the machine is suspended, since locks expire meanwhile.
    fn now(&self) -> Time;

    fn sleep(&self, time: Duration) -> impl Future<Output = ()>;

    fn random(&self) -> [u8; 16];

    /// The secret by which a contributor owns what it adds. Without one, a client owns it only for as long as it exists.
    fn lasting_key(&self) -> Option<String> {
        None
    }

    /// What to do if a connection cannot be made, or is interrupted.
    fn hint(&self, _: Cause) -> String {
        "check the link, and that the relay is running".to_owned()
    }
}

pub struct Outgoing {
    pub method: Method,
    pub url: String,
    pub headers: HeaderMap,
    pub body: Body,
}

pub enum Body {
    Whole(Bytes),
    /// An error must abort the request.
    Stream(BoxStream<'static, std::io::Result<Bytes>>),
}

impl Body {
    /// For a transport that cannot stream.
    pub async fn into_bytes(self) -> Result<Vec<u8>, Broken> {
        let (mut pieces, mut bytes) = match self {
            Body::Whole(bytes) => return Ok(bytes.into()),
            Body::Stream(pieces) => (pieces, Vec::new()),
        };
        while let Some(piece) = pieces.next().await {
            bytes.extend_from_slice(&piece.map_err(|error| Broken::Unsent(error.to_string()))?);
        }
        Ok(bytes)
    }
}

/// Why there is no answer, or only a part of one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Broken {
    /// The request certainly has not arrived, for this reason.
    Unsent(String),
    /// The connection was lost, for this reason.
    Lost(String),
    Silent,
}

/// The output of the future that is ready first, or of `one` if both are.
// Neither function is `async`, and both box their work: each level of nesting would otherwise double the size of the future.
pub fn race<T>(one: impl Future<Output = T>, other: impl Future<Output = T>) -> impl Future<Output = T> {
    select(Box::pin(one), Box::pin(other)).map(|first| first.factor_first().0)
}

/// `None` if the work takes longer.
pub fn timeout<T>(
    transport: &impl Transport,
    time: Duration,
    work: impl Future<Output = T>,
) -> impl Future<Output = Option<T>> {
    race(work.map(Some), transport.sleep(time).map(|()| None))
}

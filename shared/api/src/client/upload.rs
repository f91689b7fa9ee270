//! Uploads a file. Timeouts measure stalls rather than total time, so that large files and slow pipes work.

use super::{Body, Broken, Client, Request, STATUS_HINT, Shared, Transport, are_loopback, race};
use crate::{AddedFile, Cause, Error, code, idempotency};
use base::limits;
use base::time::Duration;
use bytes::Bytes;
use futures_channel::mpsc::{self, UnboundedReceiver, UnboundedSender};
use futures_util::stream::{self, BoxStream};
use futures_util::{FutureExt as _, StreamExt as _};
use http::{Method, StatusCode};
use serde::de::DeserializeOwned;
use std::io::{self, Read};
use std::task::Poll;

/// Small enough for a slow connection to send within the timeout.
const PIECE_BYTES: usize = 64 << 10;

/// A part stays in memory until it is acknowledged. Cloudflare allows 100 MB, other proxies less.
const PART_BYTES: usize = 4 << 20;

pub type Pieces = BoxStream<'static, Result<Bytes, Error>>;

/// Reads the next piece of a file. Short reads are returned at once, since the cluster aborts idle uploads.
pub fn read_piece(source: &mut dyn Read) -> io::Result<Option<Bytes>> {
    let mut buffer = [0; PIECE_BYTES];
    loop {
        match source.read(&mut buffer) {
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            read => return read.map(|bytes| (bytes > 0).then(|| Bytes::copy_from_slice(&buffer[..bytes]))),
        }
    }
}

/// A file to store.
#[derive(Clone)]
pub struct Upload<'a> {
    /// Its name in messages.
    pub name: &'a str,
    /// Those of `POST documents`.
    pub parameters: Vec<(&'static str, String)>,
    /// Whether `open` can be called more than once, unlike for a pipe.
    pub is_rereadable: bool,
    pub open: &'a dyn Fn() -> Result<Pieces, Error>,
    /// As for [`Client::retry`].
    pub waiting: &'a dyn Fn(Option<&str>),
}

/// An upload in progress.
pub(super) struct Transfer<'a, T> {
    pub client: &'a Client<T>,
    pub file: Upload<'a>,
    /// The idempotency key, which makes retries safe.
    pub key: String,
}

#[derive(Debug, PartialEq)]
enum Stage {
    /// The connection has a piece, and has not asked for the next one.
    Sending,
    /// Waiting for the input, such as a slow pipe.
    Reading,
    /// All of the text was handed over.
    Sent,
    Unreadable(Error),
}

impl<T: Transport> Client<T> {
    /// Stores a list of lemmas or frequencies for a day, since it would not fit into a URL. Returns its id.
    pub async fn store_list(&self, name: &str, list: &str) -> Result<String, Error> {
        let open = || {
            let pieces = list.as_bytes().chunks(PIECE_BYTES).map(|piece| Ok(Bytes::copy_from_slice(piece)));
            Ok(stream::iter(Vec::from_iter(pieces)).boxed())
        };
        let parameters = vec![
            ("name", [crate::WORD_LIST_PREFIX, name].concat()),
            ("keep", "false".into()),
            ("as", "plain".into()),
        ];
        let added = self
            .upload(Upload { name, parameters, is_rereadable: true, open: &open, waiting: &|_| {} })
            .await?;
        Ok(added.first.document.id.to_string())
    }

    /// Stores a file once, however often it has to be sent.
    pub async fn upload(&self, file: Upload<'_>) -> Result<AddedFile, Error> {
        let transfer = Transfer { client: self, file, key: self.unique_name() };
        let added = if T::STREAMS && are_loopback(&self.0.hosts.origins) && transfer.file.is_rereadable {
            // No proxy limits the request, resending is cheap, and a resumable upload takes 50% longer.
            let send = async || transfer.send_whole((transfer.file.open)()?).await;
            self.retry(false, transfer.file.waiting, send).await
        } else {
            transfer.send_in_parts(PART_BYTES).await
        };

        // Deleting a replacement would take its earlier versions too. The next attempt finds it unchanged.
        if transfer.file.parameters.iter().any(|(name, _)| *name == "replace") {
            return added;
        }
        match added {
            // Without a cluster, nothing can be deleted.
            Err(error) if !error.is_temporary() || error.is_timeout() => {
                match transfer.roll_back(transfer.members_in_doubt(&error)).await {
                    Ok(()) => Err(error),
                    Err(_) => Err(Error {
                        message: format!("{}; a part of it may be stored", error.message),
                        ..error
                    }),
                }
            }
            added => added,
        }
    }
}

impl<T: Transport> Transfer<'_, T> {
    pub async fn send_whole(&self, pieces: Pieces) -> Result<AddedFile, Error> {
        self.send(Request::new(Method::POST, "documents").header(idempotency::HEADER, &self.key), pieces)
            .await
    }

    /// Sends the pieces as the body of a request.
    pub async fn send<A: DeserializeOwned>(&self, request: Request, pieces: Pieces) -> Result<A, Error> {
        let Shared { transport, hosts, .. } = &*self.client.0;
        let (origin, _) = hosts.choose(transport).await;
        // A relay that is cut off keeps an upload waiting. That is still better than losing what a pipe has delivered.
        let cut_off = async {
            if !self.file.is_rereadable {
                std::future::pending::<()>().await;
            }
            hosts.until_failing(transport, origin, "readyz").await;
            Err(self.client.explain(origin, Broken::Silent, false))
        };
        race(self.send_to(origin, request.query(&self.file.parameters), pieces), cut_off).await
    }

    async fn send_to<A: DeserializeOwned>(
        &self,
        origin: &str,
        request: Request,
        pieces: Pieces,
    ) -> Result<A, Error> {
        let client = self.client;
        let (stage, mut stages) = mpsc::unbounded();
        let sending = async {
            let response = client.send_to(origin, &request, body(pieces, stage)).await;
            response.map_err(|broken| {
                let may_have_arrived = !matches!(broken, Broken::Unsent(_));
                client.explain(origin, broken, may_have_arrived)
            })
        };
        let response = race(async { Err(self.stalled(&mut stages).await) }, sending).await;
        // A read error also breaks the request, and explains it better.
        while let Some(Some(stage)) = stages.next().now_or_never() {
            if let Stage::Unreadable(error) = stage {
                return Err(error);
            }
        }
        let mut response = response?.checked().await?;
        // Storing may take hours, as long as keep-alives arrive.
        response.silence_max = client.0.timeouts.upload_answer;
        let answer = response.bytes().await?;
        response.parse(&answer)
    }

    /// Returns when the relay stalls, or the file cannot be read. Time spent waiting for the input does not count.
    async fn stalled(&self, stages: &mut UnboundedReceiver<Stage>) -> Error {
        let (timeouts, name) = (self.client.0.timeouts, self.file.name);
        // The channel closes when the connection drops the body.
        let (mut stage, mut stages) = (Stage::Sending, stages.chain(stream::pending()));
        loop {
            let time_max = match stage {
                Stage::Reading => Duration::MAX,
                Stage::Sending => timeouts.upload_piece,
                Stage::Sent => timeouts.upload_answer,
                Stage::Unreadable(error) => return error,
            };
            let Some(Some(next)) = self.client.timeout(time_max, stages.next()).await else {
                self.client.distrust_relay();
                let message = match stage {
                    Stage::Sent => format!("the relay has received {name}, but does not answer"),
                    _ => format!("the relay has stopped receiving {name}"),
                };
                return Error::without_answer(Cause::Unanswered, message, STATUS_HINT);
            };
            stage = next;
        }
    }

    /// At least the number of an archive's texts that the `error` has refused as possible versions.
    fn members_in_doubt(&self, error: &Error) -> usize {
        let is_whole_file =
            |text: &str| self.file.parameters.iter().any(|(key, name)| *key == "name" && name == text);
        error.candidates.iter().filter(|candidate| !is_whole_file(&candidate.upload)).count()
    }

    /// Deletes the texts of an archive that failed half-way: the next attempt would store them a second time. Up to
    /// `in_doubt` of its texts were not stored.
    pub async fn roll_back(&self, in_doubt: usize) -> Result<(), Error> {
        for route in ["documents", "uploads"] {
            let mut missing = 0;
            for number in 0.. {
                let document = idempotency::document(&self.key, route, number);
                let Err(error) = self.client.delete(&format!("documents/{document}")).await else {
                    missing = 0;
                    continue;
                };
                missing += 1;
                // Texts after the first are stored concurrently, so their numbers can have gaps.
                let may_follow = number > 0 || in_doubt > 0;
                if error.is(code::NOT_FOUND) && may_follow && missing < limits::SMALL_TEXTS_MAX + in_doubt {
                    continue;
                }
                match error.status() {
                    // A link that cannot delete texts cannot have stored any.
                    Some(StatusCode::NOT_FOUND | StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN) => break,
                    _ => return Err(error),
                }
            }
        }
        Ok(())
    }
}

/// Wraps the pieces in a request body that reports its [`Stage`].
fn body(mut pieces: Pieces, stage: UnboundedSender<Stage>) -> Body {
    let mut was_pending = false;
    let reporting = stream::poll_fn(move |context| {
        let polled = pieces.poll_next_unpin(context);
        // A report wakes the task, which may be the one that polls this body.
        if std::mem::replace(&mut was_pending, polled.is_pending()) && polled.is_pending() {
            return Poll::Pending;
        }
        let _request_has_ended = stage.unbounded_send(match &polled {
            Poll::Pending => Stage::Reading,
            Poll::Ready(Some(Ok(_))) => Stage::Sending,
            Poll::Ready(Some(Err(error))) => Stage::Unreadable(error.clone()),
            Poll::Ready(None) => Stage::Sent,
        });
        polled.map_err(io::Error::other)
    });
    Body::Stream(reporting.boxed())
}

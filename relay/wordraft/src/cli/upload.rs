//! Streams files to the cluster, several at a time. Timeouts measure stalls rather than total time, so that large files
//! and slow pipes work.

use super::client::{Client, IDEMPOTENCY_KEY};
use super::failure::{Failure, Kind};
use super::reading::{Reading, remark_on};
use super::rollback::rollback;
use super::{parts, progress, retry};
use bytes::Bytes;
use futures_util::{Stream, StreamExt as _};
use indicatif::ProgressBar;
use local::Input;
use parking_lot::Mutex;
use reqwest::{Body, Method, RequestBuilder};
use serde::de::DeserializeOwned;
use server::api::{AddedDocument, AddedFile, RefusedFile};
use std::cell::OnceCell;
use std::io::{self, Read};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::task::Poll;
use std::time::Duration;
use tokio::sync::{mpsc, watch};
use tokio::time::timeout;

/// Small enough for a slow connection to send within the timeout.
const PIECE_BYTES: usize = 64 << 10;

/// Pieces that are read ahead.
const PIECES_WAITING: usize = 8;

#[derive(Clone, Copy, Debug)]
pub struct Timeouts {
    /// For the relay to accept the next piece.
    piece: Duration,
    /// For the response and between its keep-alives. The last pieces may still be in transit on a slow connection.
    answer: Duration,
    /// For an unavailable relay to return.
    pub retry: Duration,
}

const TIMEOUTS: Timeouts = Timeouts {
    piece: Duration::from_secs(120),
    answer: Duration::from_secs(600),
    retry: retry::RETRY_TIME_MAX,
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stage {
    /// The connection has a piece, and has not asked for the next one.
    Sending,
    /// Waiting for the input, such as a slow pipe.
    Reading,
    /// All of the text was handed over.
    Sent,
}

/// Concurrent uploads. Small ones mostly wait for disks.
const UPLOADS_AT_ONCE: usize = 8;

/// The API's error code for a file without readable text.
const UNREADABLE: &str = "unreadable_file";

/// Uploads the inputs under `names`, permanently or for a day, and calls `stored` in input order. Returns the
/// unreadable files. After any other failure, no more uploads are started.
pub async fn all(
    client: &Client,
    inputs: &[Input],
    names: Vec<String>,
    reading: &Reading,
    keep: bool,
    mut stored: impl FnMut(&Input, AddedDocument) -> Result<(), Failure>,
) -> Result<Vec<RefusedFile>, Failure> {
    let bar = progress::bytes("sending", inputs.iter().map(Input::size).sum());
    let failure = OnceCell::new();
    let texts = inputs.iter().zip(names).take_while(|_| failure.get().is_none());
    let sent = &bar;
    let uploads = texts.map(|(input, name)| async move {
        (input, upload(TIMEOUTS, client, input, name, reading, keep, sent).await)
    });
    let mut uploads = std::pin::pin!(futures_util::stream::iter(uploads).buffered(UPLOADS_AT_ONCE));
    let (mut refused, mut remarks) = (Vec::new(), Vec::new());
    while let Some((input, added)) = uploads.next().await {
        let taken = match added {
            Ok(added) => {
                refused.extend(added.refused.iter().cloned());
                added.into_documents().into_iter().try_for_each(|document| {
                    remarks.push(document.clone());
                    stored(input, document)
                })
            }
            Err(error) => match error.refused_file(input.name(), UNREADABLE) {
                Some(file) => {
                    refused.push(file);
                    Ok(())
                }
                None => Err(error),
            },
        };
        if let Err(error) = taken {
            failure.get_or_init(|| error);
        }
    }
    bar.finish_and_clear();
    for AddedDocument { document, notes } in &remarks {
        let guess = document.encoding.as_deref().filter(|_| document.encoding_guessed);
        remark_on(&document.name, guess, notes);
    }
    failure.get().cloned().map_or(Ok(refused), Err)
}

async fn upload(
    timeouts: Timeouts,
    client: &Client,
    input: &Input,
    name: String,
    reading: &Reading,
    keep: bool,
    bar: &ProgressBar,
) -> Result<AddedFile, Failure> {
    let read_error = Arc::new(Mutex::new(None));
    let parameters = reading.parameters().into_iter().map(|(name, value)| (name, value.to_owned()));
    let parameters = [("name", name), ("keep", keep.to_string())].into_iter().chain(parameters).collect();
    let transfer = Transfer { timeouts, client, text: input.name(), key: parts::name(), bar, parameters };
    let read_bytes = Arc::new(AtomicU64::new(0));
    let mut is_open = false;
    let mut open = || {
        if std::mem::replace(&mut is_open, true) {
            check_rereadable(input)?;
            bar.dec(read_bytes.swap(0, Ordering::Relaxed));
        }
        let (bar, read_bytes) = (bar.clone(), read_bytes.clone());
        Ok(read(input.open()?, read_error.clone()).inspect(move |piece| {
            let bytes = piece.as_ref().map_or(0, |piece| piece.len() as u64);
            bar.inc(bytes);
            if read_bytes.fetch_add(bytes, Ordering::Relaxed) == 0 {
                // The relay is back: clear the "waiting" message.
                bar.set_message("");
            }
        }))
    };
    // Report a read error rather than the aborted request that it caused.
    let explain = |answer| match read_error.lock().take() {
        Some(error) => Err(Failure::input(input.name(), &error)),
        None => answer,
    };
    let added = if !client.is_on_this_machine() || input.size().is_none() {
        explain(parts::send(&transfer, parts::PART_BYTES, open).await)
    } else {
        // Resending over loopback is cheap, and a resumable upload takes 50% longer.
        let send = async || explain(transfer.send_whole(open()?).await);
        retry::retry_while_unavailable(timeouts.retry, false, bar, send).await
    };
    let is_refused = added.as_ref().is_err_and(|failure| failure.kind() != Kind::Unavailable);
    if is_refused && read_bytes.load(Ordering::Relaxed) > 0 {
        rollback(client, &transfer.key).await;
    }
    added
}

/// Fails unless the input can be read again to restart an upload.
fn check_rereadable(input: &Input) -> Result<(), Failure> {
    if input.size().is_some() {
        return Ok(());
    }
    let message = format!("the relay has lost its part of {}, which cannot be read again", input.name());
    Err(Failure::failed(message).hint("save it to a file, and upload that"))
}

/// The upload of one file.
pub struct Transfer<'a> {
    pub timeouts: Timeouts,
    pub client: &'a Client,
    /// The file's name in messages.
    text: &'a str,
    /// The idempotency key, which makes retries safe.
    pub key: String,
    pub bar: &'a ProgressBar,
    parameters: Vec<(&'static str, String)>,
}

impl Transfer<'_> {
    #[cfg(test)]
    pub fn to<'a>(client: &'a Client, text: &'a str, bar: &'a ProgressBar) -> Transfer<'a> {
        Transfer { timeouts: TIMEOUTS, client, text, key: parts::name(), bar, parameters: Vec::new() }
    }

    pub async fn send_whole(&self, pieces: impl ByteStream) -> Result<AddedFile, Failure> {
        let request = self.client.upload_request(Method::POST, "documents");
        self.send(request.header(IDEMPOTENCY_KEY, &self.key), pieces).await
    }

    /// Sends the pieces as the body of a request.
    pub async fn send<T: DeserializeOwned>(
        &self,
        request: RequestBuilder,
        pieces: impl ByteStream,
    ) -> Result<T, Failure> {
        let (stage, watched) = watch::channel(Stage::Sending);
        let body = Body::wrap_stream(body(pieces, stage.clone()));
        let response = tokio::select! {
            response = self.client.send(request.query(&self.parameters).body(body)) => response,
            failure = stalled(watched, self.timeouts, self.text) => Err(failure),
        };
        // Dropping the sender earlier would wake `stalled`.
        drop(stage);
        // Storing may take hours, as long as keep-alives arrive.
        self.client.read(response?, self.timeouts.answer).await
    }
}

/// Returns when the relay stalls. Time spent waiting for the input does not count.
async fn stalled(mut stage: watch::Receiver<Stage>, timeouts: Timeouts, name: &str) -> Failure {
    loop {
        let (limit, message) = match *stage.borrow_and_update() {
            Stage::Reading => (Duration::MAX, String::new()),
            Stage::Sending => (timeouts.piece, format!("the relay has stopped receiving {name}")),
            Stage::Sent => (timeouts.answer, format!("the relay has received {name}, but does not answer")),
        };
        if timeout(limit, stage.changed()).await.is_err() {
            return Failure::new(Kind::TimedOut, message)
                .hint("try again; `wordraft status` may show the reason");
        }
    }
}

type ReadError = Arc<Mutex<Option<io::Error>>>;

pub trait ByteStream: Stream<Item = io::Result<Bytes>> + Send + Unpin + 'static {}

impl<T: Stream<Item = io::Result<Bytes>> + Send + Unpin + 'static> ByteStream for T {}

/// Reads on a separate thread. The bounded channel provides back-pressure.
fn read(mut source: Box<dyn Read + Send>, read_error: ReadError) -> impl ByteStream {
    let (sender, mut pieces) = mpsc::channel(PIECES_WAITING);
    std::thread::spawn(move || {
        let mut buffer = vec![0; PIECE_BYTES];
        loop {
            // Forward short reads immediately: the cluster aborts idle uploads.
            let sent = match source.read(&mut buffer) {
                Ok(0) => return,
                // Allocate only what was read: a slow pipe produces many small pieces.
                Ok(bytes) => sender.blocking_send(Ok(Bytes::copy_from_slice(&buffer[..bytes]))),
                Err(error) if error.kind() == io::ErrorKind::Interrupted => Ok(()),
                Err(error) => {
                    let copy = io::Error::from(error.kind());
                    *read_error.lock() = Some(error);
                    sender.blocking_send(Err(copy))
                }
            };
            if sent.is_err() {
                return;
            }
        }
    });
    futures_util::stream::poll_fn(move |context| pieces.poll_recv(context))
}

/// Wraps the pieces in a request body that reports its [`Stage`].
fn body(mut pieces: impl ByteStream, stage: watch::Sender<Stage>) -> impl Stream<Item = io::Result<Bytes>> {
    futures_util::stream::poll_fn(move |context| {
        let polled = pieces.poll_next_unpin(context);
        stage.send_replace(match &polled {
            Poll::Pending => Stage::Reading,
            Poll::Ready(Some(_)) => Stage::Sending,
            Poll::Ready(None) => Stage::Sent,
        });
        polled
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures_util::FutureExt as _;
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    use tokio::net::{TcpListener, TcpStream};
    use tokio::sync::oneshot;

    const SHORT: Duration = Duration::from_millis(50);
    const LONG: Duration = Duration::from_secs(60);

    const ADDED: &str =
        r#"{"id":"aaaaaaaaaaaaaaaa","name":"text","bytes":0,"chunks":0,"added_at":1,"expires_at":null}"#;

    async fn listen() -> (TcpListener, Client) {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let link = format!("http://{}", listener.local_addr().unwrap()).parse().unwrap();
        (listener, Client::with_read_timeout(link, SHORT).unwrap())
    }

    fn text(bytes: u64) -> (tempfile::TempDir, Input) {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("text");
        std::fs::File::create(&path).unwrap().set_len(bytes).unwrap();
        (directory, Input::file(path))
    }

    async fn upload_text(timeouts: Timeouts, client: &Client, input: &Input) -> Result<AddedFile, Failure> {
        let (reading, bar) = (Reading::default(), ProgressBar::hidden());
        upload(timeouts, client, input, "text".to_owned(), &reading, true, &bar).await
    }

    async fn read_head(connection: &mut TcpStream) {
        let mut head = Vec::new();
        while !head.ends_with(b"\r\n\r\n") {
            head.push(connection.read_u8().await.unwrap());
        }
    }

    #[tokio::test]
    async fn a_text_may_take_longer_than_any_other_answer() {
        let (listener, client) = listen().await;
        let (_directory, input) = text(0);
        let timeouts = Timeouts { piece: LONG, answer: LONG, retry: LONG };
        let (begun, has_begun) = oneshot::channel();
        let (go_on, may_go_on) = oneshot::channel();
        let server = async {
            let (mut upload, _) = listener.accept().await.unwrap();
            read_head(&mut upload).await;
            begun.send(()).unwrap();
            let (_never_answered, _) = listener.accept().await.unwrap();
            may_go_on.await.unwrap();
            let head = format!("HTTP/1.1 201 Created\r\ncontent-length: {}\r\n\r\n", ADDED.len());
            upload.write_all(&[head.as_bytes(), ADDED.as_bytes()].concat()).await.unwrap();
            upload
        };
        let impatient = async {
            has_begun.await.unwrap();
            // An ordinary request times out while the upload is still running.
            let failure = client.get::<AddedFile>("cluster").await.unwrap_err();
            assert_eq!(failure.kind(), Kind::TimedOut, "{failure}");
            go_on.send(()).unwrap();
        };
        let (_, (), stored) = tokio::join!(server, impatient, upload_text(timeouts, &client, &input));
        assert_eq!(stored.unwrap().first.document.name, "text");
    }

    #[tokio::test]
    async fn a_relay_that_takes_nothing_or_never_answers_is_given_up() {
        // One text that overflows the socket buffers, and one that fits in them.
        for (bytes, timeouts, said) in [
            (
                64 << 20,
                Timeouts { piece: SHORT, answer: LONG, retry: Duration::ZERO },
                "has stopped receiving",
            ),
            (1, Timeouts { piece: LONG, answer: SHORT, retry: Duration::ZERO }, "has received"),
        ] {
            let (_listener, client) = listen().await;
            let (_directory, input) = text(bytes);
            let failure = upload_text(timeouts, &client, &input).await.unwrap_err();
            assert_eq!(failure.kind(), Kind::TimedOut);
            assert!(failure.to_string().contains(said), "{failure}");
        }
    }

    #[tokio::test]
    async fn a_text_is_waited_for_while_there_are_signs_of_life() {
        let (listener, client) = listen().await;
        let (_directory, input) = text(0);
        let answer = Duration::from_secs(2);
        let timeouts = Timeouts { piece: LONG, answer, retry: Duration::ZERO };
        let server = async {
            let (mut upload, _) = listener.accept().await.unwrap();
            read_head(&mut upload).await;
            let signs = 30;
            let head = format!("HTTP/1.1 201 Created\r\ncontent-length: {}\r\n\r\n", signs + ADDED.len());
            upload.write_all(head.as_bytes()).await.unwrap();
            for _ in 0..signs {
                tokio::time::sleep(answer / 20).await;
                upload.write_all(b"\n").await.unwrap();
            }
            upload.write_all(ADDED.as_bytes()).await.unwrap();
            upload
        };
        let (_, stored) = tokio::join!(server, upload_text(timeouts, &client, &input));
        assert_eq!(stored.unwrap().first.document.name, "text");
    }

    #[test]
    fn a_slow_pipe_is_no_stall() {
        let (sender, mut pieces) = mpsc::channel(1);
        let pieces = futures_util::stream::poll_fn(move |context| pieces.poll_recv(context));
        let (stage, watched) = watch::channel(Stage::Sending);
        let mut body = std::pin::pin!(body(pieces, stage));
        assert!(body.next().now_or_never().is_none());
        assert_eq!(*watched.borrow(), Stage::Reading);
        sender.try_send(Ok(Bytes::from_static(b"piece"))).unwrap();
        assert!(body.next().now_or_never().flatten().is_some());
        assert_eq!(*watched.borrow(), Stage::Sending);
        assert!(body.next().now_or_never().is_none());
        assert_eq!(*watched.borrow(), Stage::Reading);
        drop(sender);
        assert!(body.next().now_or_never().unwrap().is_none());
        assert_eq!(*watched.borrow(), Stage::Sent);
    }
}

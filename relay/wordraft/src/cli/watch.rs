//! Follows streams of server-sent events, and resumes them after a relay restart or a change of leader.

use super::client::Client;
use super::failure::{Failure, Kind};
use base::ids::JobId;
use reqwest::{Method, Response};
use serde::de::DeserializeOwned;
use server::api::{JobView, ProgressView, StateView};
use std::ops::ControlFlow;
use std::time::{Duration, Instant};

/// How long the cluster may be out of reach.
const UNREACHABLE_TIMEOUT: Duration = Duration::from_secs(60);

/// Between two attempts to reach it.
const PAUSE: Duration = Duration::from_millis(500);

pub enum JobEvent {
    Progress(ProgressView),
    Job(Box<JobView>),
}

/// Calls `notify` for each event of a job, and returns the job when it is done, cancelled or failed.
pub async fn until_ended(
    client: &Client,
    job: JobId,
    mut notify: impl FnMut(&JobEvent) -> Result<(), Failure>,
) -> Result<JobView, Failure> {
    let take = |event: &Event| {
        let Some(update) = parse_job_event(event)? else { return Ok(ControlFlow::Continue(())) };
        notify(&update)?;
        match update {
            JobEvent::Job(view) if view.state != StateView::Running => Ok(ControlFlow::Break(*view)),
            _ => Ok(ControlFlow::Continue(())),
        }
    };
    let watched = events(client, &format!("jobs/{job}/events"), Some(Instant::now()), take).await;
    watched.map_err(|failure| match failure.kind() {
        Kind::Unavailable | Kind::TimedOut => {
            failure.hint(format!("the count may still be running: see `wordraft jobs show {job}` later"))
        }
        _ => failure,
    })
}

/// Passes events to `take` until it breaks, reconnecting as needed. Fails immediately if the relay has never answered
/// (`heard_at` is `None`).
pub async fn events<T>(
    client: &Client,
    path: &str,
    mut heard_at: Option<Instant>,
    mut take: impl FnMut(&Event) -> Result<ControlFlow<T>, Failure>,
) -> Result<T, Failure> {
    let mut last_id = String::new();
    loop {
        let failure = match follow(client, path, &mut heard_at, &mut last_id, &mut take).await {
            Ok(Some(taken)) => return Ok(taken),
            Ok(None) => Failure::new(Kind::Unavailable, "the relay closed the connection"),
            Err(failure) if matches!(failure.kind(), Kind::Unavailable | Kind::TimedOut) => failure,
            Err(failure) => return Err(failure),
        };
        if heard_at.is_none_or(|at| at.elapsed() > UNREACHABLE_TIMEOUT) {
            return Err(failure);
        }
        tokio::time::sleep(PAUSE).await;
    }
}

/// Listens until `take` or the stream has ended.
async fn follow<T>(
    client: &Client,
    path: &str,
    heard_at: &mut Option<Instant>,
    last_id: &mut String,
    take: &mut impl FnMut(&Event) -> Result<ControlFlow<T>, Failure>,
) -> Result<Option<T>, Failure> {
    let mut events = Events::open(client, path, last_id).await?;
    while let Some(event) = events.next().await? {
        *heard_at = Some(Instant::now());
        if let ControlFlow::Break(taken) = take(&event)? {
            return Ok(Some(taken));
        }
        *last_id = event.id;
    }
    Ok(None)
}

fn parse_job_event(event: &Event) -> Result<Option<JobEvent>, Failure> {
    match event.name.as_str() {
        "progress" => parse(&event.data).map(|progress| Some(JobEvent::Progress(progress))),
        "job" => parse(&event.data).map(|job| Some(JobEvent::Job(Box::new(job)))),
        _ => Ok(None),
    }
}

pub fn parse<T: DeserializeOwned>(json: &str) -> Result<T, Failure> {
    serde_json::from_str(json).map_err(|error| {
        Failure::failed(format!("the relay sent an invalid event: {error}"))
            .hint("check that the relay is of the same version")
    })
}

/// Turns a cancelled or failed job into a failure.
pub fn check_done(view: JobView) -> Result<JobView, Failure> {
    match view.state {
        StateView::Done | StateView::Running => Ok(view),
        StateView::Cancelled => Err(Failure::failed(format!("job {} was cancelled", view.id))),
        StateView::Failed => {
            Err(Failure::failed(format!("job {} failed: {}", view.id, view.reason.unwrap_or_default())))
        }
    }
}

/// An event is a line of JSON; the largest is a key's value of which every byte has to be escaped.
const EVENT_BYTES_MAX: usize = 8 << 20;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Event {
    pub name: String,
    pub data: String,
    /// The id to resume from; empty if the stream has none.
    pub id: String,
}

struct Events {
    client: Client,
    response: Response,
    parser: EventParser,
}

impl Events {
    /// `last_id` is the event to resume after, or empty.
    async fn open(client: &Client, path: &str, last_id: &str) -> Result<Events, Failure> {
        let mut request = client.request(Method::GET, path);
        if !last_id.is_empty() {
            request = request.header("last-event-id", last_id);
        }
        let response = client.send(request).await?;
        Ok(Events { client: client.clone(), response, parser: EventParser::default() })
    }

    /// The next event; None when the stream has ended.
    async fn next(&mut self) -> Result<Option<Event>, Failure> {
        loop {
            if let Some(event) = self.parser.next_event() {
                return Ok(Some(event));
            }
            let piece = self.response.chunk().await.map_err(|error| self.client.unreadable(&error))?;
            match piece {
                Some(piece) => self.parser.push(&piece)?,
                None => return Ok(None),
            }
        }
    }
}

/// An incremental parser of server-sent events.
#[derive(Default)]
struct EventParser {
    buffer: Vec<u8>,
    name: String,
    data: String,
    /// The last event id received.
    id: String,
}

impl EventParser {
    fn push(&mut self, piece: &[u8]) -> Result<(), Failure> {
        self.buffer.extend_from_slice(piece);
        if self.buffer.len() + self.data.len() > EVENT_BYTES_MAX {
            return Err(Failure::failed("the relay sends an event that is too long"));
        }
        Ok(())
    }

    /// An empty line ends an event. Lines that begin with a colon are keep-alives.
    fn next_event(&mut self) -> Option<Event> {
        while let Some(end) = self.buffer.iter().position(|&byte| byte == b'\n') {
            let line: Vec<u8> = self.buffer.drain(..=end).collect();
            let line = String::from_utf8_lossy(&line);
            let line = line.trim_end_matches(['\n', '\r']);
            if line.is_empty() {
                let (name, data) = (std::mem::take(&mut self.name), std::mem::take(&mut self.data));
                if !data.is_empty() {
                    return Some(Event { name, data, id: self.id.clone() });
                }
                continue;
            }
            let (field, value) = line.split_once(':').unwrap_or((line, ""));
            let value = value.strip_prefix(' ').unwrap_or(value);
            match field {
                "event" => self.name = value.to_owned(),
                "data" => self.data.push_str(value),
                "id" => self.id = value.to_owned(),
                _ => {}
            }
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    use tokio::net::TcpListener;

    #[tokio::test]
    async fn a_stream_that_ends_is_opened_again() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let link = format!("http://{}", listener.local_addr().unwrap()).parse().unwrap();
        let client = Client::new(link).unwrap();
        let server = async {
            for data in ["1", "2", "3"] {
                let (mut connection, _) = listener.accept().await.unwrap();
                let mut head = Vec::new();
                while !head.ends_with(b"\r\n\r\n") {
                    head.push(connection.read_u8().await.unwrap());
                }
                let stream = format!("HTTP/1.1 200 OK\r\nconnection: close\r\n\r\ndata: {data}\n\n");
                connection.write_all(stream.as_bytes()).await.unwrap();
            }
        };
        let mut heard = Vec::new();
        let watching = events(&client, "cluster/events", None, |event| {
            heard.push(event.data.clone());
            Ok(if event.data == "3" { ControlFlow::Break("the last") } else { ControlFlow::Continue(()) })
        });
        let ((), watched) = tokio::join!(server, watching);
        assert_eq!(watched, Ok("the last"));
        assert_eq!(heard, ["1", "2", "3"]);
    }

    #[test]
    fn events_are_found_however_the_stream_is_cut() {
        let stream = b": hello\n\nid: 7\nevent: job\r\ndata: {\"a\":\r\ndata: 1}\r\n\r\n:\n\nevent: progress\ndata: 2\n\nevent: x";
        for size in 1..stream.len() {
            let mut parser = EventParser::default();
            let mut events = Vec::new();
            for piece in stream.chunks(size) {
                parser.push(piece).unwrap();
                events.extend(std::iter::from_fn(|| parser.next_event()));
            }
            let found: Vec<[&str; 3]> =
                events.iter().map(|Event { name, data, id }| [name.as_str(), data, id]).collect();
            assert_eq!(found, [["job", "{\"a\":1}", "7"], ["progress", "2", "7"]], "pieces of {size}");
        }
    }
}

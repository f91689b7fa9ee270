//! Follows streams of server-sent events, and resumes them after a relay restart or a change of leader.

use super::client::Client;
use super::failure::{Failure, Kind};
use base::ids::JobId;
use reqwest::Method;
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
    let watched = events(client, &format!("jobs/{job}/events"), true, take).await;
    watched.map_err(|failure| match failure.kind() {
        Kind::Unavailable | Kind::TimedOut => {
            failure.hint(format!("the count may still be running: see `wordraft jobs show {job}` later"))
        }
        _ => failure,
    })
}

/// Passes events to `take` until it breaks, reconnecting as needed. Fails immediately if the relay has never answered
/// (`is_known` is false).
pub async fn events<T>(
    client: &Client,
    path: &str,
    mut is_known: bool,
    mut take: impl FnMut(&Event) -> Result<ControlFlow<T>, Failure>,
) -> Result<T, Failure> {
    let mut last_id = String::new();
    let mut failing_since = None;
    loop {
        let take = |event: &Event| {
            (is_known, failing_since) = (true, None);
            take(event)
        };
        let failure = match follow(client, path, &mut last_id, take).await {
            Ok(Some(taken)) => return Ok(taken),
            Ok(None) => Failure::new(Kind::Unavailable, "the relay closed the connection"),
            Err(failure) if failure.is_temporary() => failure,
            Err(failure) => return Err(failure),
        };
        // Counts from the failure, since a stream may be quiet for days.
        if !is_known || failing_since.get_or_insert_with(Instant::now).elapsed() > UNREACHABLE_TIMEOUT {
            return Err(failure);
        }
        client.distrust_relay();
        tokio::time::sleep(PAUSE).await;
    }
}

/// Listens until `take` or the stream has ended. `last_id` is the event to resume after, or empty.
async fn follow<T>(
    client: &Client,
    path: &str,
    last_id: &mut String,
    mut take: impl FnMut(&Event) -> Result<ControlFlow<T>, Failure>,
) -> Result<Option<T>, Failure> {
    let mut request = client.request(Method::GET, path);
    if !last_id.is_empty() {
        request = request.header("last-event-id", &*last_id);
    }
    let mut response = client.send(request).await?;
    let mut parser = EventParser { id: last_id.clone(), last_id: last_id.clone(), ..EventParser::default() };
    while let Some(piece) = client.piece(&mut response).await? {
        parser.push(&piece)?;
        while let Some(event) = parser.next_event() {
            if let ControlFlow::Break(taken) = take(&event)? {
                return Ok(Some(taken));
            }
        }
        last_id.clone_from(&parser.last_id);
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
}

/// An incremental parser of server-sent events.
#[derive(Default)]
struct EventParser {
    buffer: Vec<u8>,
    name: String,
    data: String,
    id: String,
    /// The id to resume after. An id counts once its event is complete, even if that has no data.
    last_id: String,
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
                self.last_id.clone_from(&self.id);
                if !data.is_empty() {
                    return Some(Event { name, data });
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
        let watching = events(&client, "cluster/events", false, |event| {
            heard.push(event.data.clone());
            Ok(if event.data == "3" { ControlFlow::Break("the last") } else { ControlFlow::Continue(()) })
        });
        let ((), watched) = tokio::join!(server, watching);
        assert_eq!(watched, Ok("the last"));
        assert_eq!(heard, ["1", "2", "3"]);
    }

    #[test]
    fn events_are_found_however_the_stream_is_cut() {
        let stream = b": hello\n\nid: 7\nevent: job\r\ndata: {\"a\":\r\ndata: 1}\r\n\r\n:\n\nevent: progress\ndata: 2\n\nid: 8\n\nid: 9\nevent: x";
        for size in 1..stream.len() {
            let mut parser = EventParser::default();
            let mut events = Vec::new();
            for piece in stream.chunks(size) {
                parser.push(piece).unwrap();
                events.extend(std::iter::from_fn(|| parser.next_event()));
            }
            let found: Vec<[&str; 2]> =
                events.iter().map(|Event { name, data }| [name.as_str(), data]).collect();
            assert_eq!(found, [["job", "{\"a\":1}"], ["progress", "2"]], "pieces of {size}");
            assert_eq!(parser.last_id, "8");
        }
    }
}

//! Follows streams of server-sent events, and resumes them after a relay's failure or a change of leader.

use super::{Client, Request, Response, Transport};
use crate::{Cause, Error, code};
use base::time::{Duration, Time};
use http::StatusCode;
use serde::de::DeserializeOwned;

/// How long all relays may be out of reach.
const UNREACHABLE_TIMEOUT: Duration = Duration::from_secs(60);

/// Between two attempts to reach it.
const PAUSE: Duration = Duration::from_millis(500);

/// An event is a line of JSON; the largest is a key's value of which every byte has to be escaped.
const EVENT_BYTES_MAX: usize = 8 << 20;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Event {
    pub name: String,
    pub data: String,
}

impl Event {
    pub fn parse<A: DeserializeOwned>(&self) -> Result<A, Error> {
        serde_json::from_str(&self.data).map_err(invalid)
    }
}

fn invalid(why: impl std::fmt::Display) -> Error {
    let (message, hint) =
        (format!("the relay sent an invalid event: {why}"), "check that the relay is of the same version");
    Error::without_answer(Cause::Foreign(StatusCode::OK), message, hint)
}

/// An endless stream of events.
pub struct Events<T: Transport> {
    client: Client<T>,
    request: Request,
    has_begun: bool,
    has_delivered: bool,
    response: Option<Response<T>>,
    parser: EventParser,
}

impl<T: Transport> Client<T> {
    /// Connects when the first event is taken. `has_begun` is as for [`Client::retry`].
    pub fn events(&self, request: Request, has_begun: bool) -> Events<T> {
        Events {
            client: self.clone(),
            request,
            has_begun,
            has_delivered: false,
            response: None,
            parser: EventParser::default(),
        }
    }
}

impl<T: Transport> Events<T> {
    pub async fn next(&mut self) -> Result<Event, Error> {
        self.next_or_wait(&|_| {}).await
    }

    /// `waiting` is as for [`Client::retry`].
    pub async fn next_or_wait(&mut self, waiting: &dyn Fn(Option<&str>)) -> Result<Event, Error> {
        // Counts from the failure, since a stream may be quiet for days.
        let mut failing_since: Option<Time> = None;
        loop {
            if let Some(event) = self.parser.next_event() {
                (self.has_begun, self.has_delivered) = (true, true);
                waiting(None);
                return Ok(event);
            }
            let Err(error) = self.receive().await else { continue };
            self.response = None;
            let transport = &self.client.0.transport;
            // As long as a relay answers, a stream that has worked waits for a leader.
            if self.has_delivered && error.is(code::NO_QUORUM) {
                waiting(Some("waiting for the cluster to have a leader"));
                failing_since = None;
            }
            let failing_for = transport.now().since(*failing_since.get_or_insert(transport.now()));
            if !error.is_temporary() || !self.has_begun || failing_for > UNREACHABLE_TIMEOUT {
                return Err(error);
            }
            self.client.distrust_relay();
            transport.sleep(PAUSE).await;
        }
    }

    /// The id to resume after, or an empty string.
    pub fn last_id(&self) -> &str {
        &self.parser.last_id
    }

    async fn receive(&mut self) -> Result<(), Error> {
        let response = match &mut self.response {
            Some(response) => response,
            None => {
                // This discards an incomplete event, which the relay will send again.
                let last_id = self.parser.last_id.clone();
                self.parser = EventParser { id: last_id.clone(), last_id, ..EventParser::default() };
                let request = match self.last_id() {
                    "" => self.request.clone(),
                    id => self.request.clone().header("last-event-id", id),
                };
                self.response.insert(self.client.send(request).await?)
            }
        };
        let closed = || Error::without_answer(Cause::Interrupted, "the relay closed the connection", "");
        self.parser.push(&response.piece().await?.ok_or_else(closed)?)
    }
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
    fn push(&mut self, piece: &[u8]) -> Result<(), Error> {
        self.buffer.extend_from_slice(piece);
        if self.buffer.len() + self.data.len() > EVENT_BYTES_MAX {
            return Err(invalid("it is too long"));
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

    #[test]
    fn events_are_parsed_from_pieces_of_any_size() {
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

//! Length-prefixed events, for pages that watch a cluster without joining it. An empty frame is a keep-alive.

use super::Event;
use base::codec::{DecodeError, decode, encode};
use base::limits;

/// Page and relay differ in version only if the page stays open across an upgrade.
const VERSION: u8 = 1;
const LENGTH_BYTES: usize = 4;

/// Encodes an event, or a keep-alive for `None`.
pub fn write(event: Option<&Event>) -> Vec<u8> {
    let body = event.map(|event| encode(VERSION, event)).unwrap_or_default();
    let length = u32::try_from(body.len()).expect("an event is far below 4 GiB");
    [&length.to_le_bytes()[..], &body].concat()
}

/// An incremental decoder of the stream.
#[derive(Debug, Default)]
pub struct Reader {
    unread: Vec<u8>,
}

impl Reader {
    /// Consumes `bytes` and returns the events that they complete.
    pub fn read(&mut self, bytes: &[u8]) -> Result<Vec<Event>, DecodeError> {
        self.unread.extend_from_slice(bytes);
        let mut events = Vec::new();
        let mut rest = self.unread.as_slice();
        while let Some((length, after)) = rest.split_first_chunk::<LENGTH_BYTES>() {
            let Some((body, after)) = after.split_at_checked(u32::from_le_bytes(*length) as usize) else {
                break;
            };
            if !body.is_empty() {
                events.push(decode(VERSION, body, limits::SOCKET_MESSAGE_BYTES_MAX)?);
            }
            rest = after;
        }
        let read = self.unread.len() - rest.len();
        self.unread.drain(..read);
        Ok(events)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use base::ids::DocumentId;

    #[test]
    fn events_round_trip_in_pieces_of_any_size() {
        let events = [1, 2, 3].map(|n| Event::DocumentRemoved(DocumentId::from_bytes([n; 10])));
        let written: Vec<u8> =
            events.iter().flat_map(|event| [write(None), write(Some(event))].concat()).collect();
        for cut in 1..=written.len() {
            let mut reader = Reader::default();
            let pieces = written.chunks(cut).map(|piece| reader.read(piece).unwrap());
            assert_eq!(pieces.flatten().collect::<Vec<_>>(), events, "pieces of {cut} bytes");
        }
    }

    #[test]
    fn another_version_is_an_error() {
        assert!(Reader::default().read(&[1, 0, 0, 0, VERSION + 1]).is_err());
    }
}

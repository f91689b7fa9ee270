//! Encodes the server-sent events of a watch. A value is encoded once, and all its watchers share the result.

use crate::api::{KeyChange, view};
use crate::http::event_schemas::{WatchEnd, WatchPosition};
use crate::quotas;
use base::limits;
use bytes::Bytes;
use node::state_machine::{KeyEvent, KeyHappened, Version};
use parking_lot::Mutex;
use serde::Serialize;
use std::collections::VecDeque;
use tokio::sync::{Semaphore, SemaphorePermit};

/// Shorter values are encoded faster than they are looked up, and all watchers together cannot hold much of them.
const SHARED_BYTES_MIN: usize = 1 << 10;

/// A page of changes whose every byte has to be escaped.
const RECENT_BYTES_MAX: usize = 6 * limits::KEYS_PAGE_BYTES_MAX;
const RECENT_MAX: usize = 256;

/// The latest frames, oldest first.
static RECENT: Mutex<VecDeque<Encoded>> = Mutex::new(VecDeque::new());

/// One permit for each byte of the shared frames that still exist.
static MEMORY: Semaphore = Semaphore::const_new(limits::WATCH_BYTES_MAX);

struct Encoded {
    version: Version,
    /// Its address tells this change from one with the same version in another room.
    value: Bytes,
    frame: Bytes,
}

struct Counted {
    frame: Box<[u8]>,
    _memory: SemaphorePermit<'static>,
}

impl AsRef<[u8]> for Counted {
    fn as_ref(&self) -> &[u8] {
        &self.frame
    }
}

/// `None` if stalled watchers hold all the memory.
pub fn change(event: KeyEvent, with_value: bool) -> Option<Bytes> {
    let version = event.version;
    let value = match &event.happened {
        KeyHappened::Put { value, .. } if with_value && value.len() >= SHARED_BYTES_MIN => value.clone(),
        _ => return Some(encode_change(event, with_value).into()),
    };
    // The other watchers wait meanwhile, which is quicker than encoding it themselves.
    let mut recent = RECENT.lock();
    let is_same = |known: &&Encoded| known.version == version && known.value.as_ptr() == value.as_ptr();
    if let Some(known) = recent.iter().rfind(is_same) {
        return Some(known.frame.clone());
    }
    let frame: Box<[u8]> = encode_change(event, true).into();
    let mut bytes = frame.len() + recent.iter().map(|known| known.frame.len()).sum::<usize>();
    while (bytes > RECENT_BYTES_MAX || recent.len() >= RECENT_MAX)
        && let Some(oldest) = recent.pop_front()
    {
        bytes -= oldest.frame.len();
    }
    let memory = MEMORY
        .try_acquire_many(frame.len() as u32)
        .inspect_err(|_| quotas::WATCHES.record("memory of watches"));
    let frame = Bytes::from_owner(Counted { frame, _memory: memory.ok()? });
    recent.push_back(Encoded { version, value, frame: frame.clone() });
    Some(frame)
}

pub fn position(name: &str, version: Version) -> Bytes {
    encode(name, &WatchPosition { version }, Some(version)).into()
}

/// It has no id, so the client resumes after the last change that it received.
pub fn cut(version: Version, reason: &str) -> Bytes {
    encode("cut", &WatchEnd { version, reason: reason.to_owned() }, None).into()
}

/// An id without data is no event, but it moves the position from which a client resumes.
pub fn keep_alive(position: Option<Version>) -> Bytes {
    position.map_or(Bytes::from_static(b":\n\n"), |version| format!("id: {version}\n\n").into())
}

fn encode_change(event: KeyEvent, with_value: bool) -> Vec<u8> {
    let version = event.version;
    let KeyChange { event: name, data: view } = view::key_change(event, with_value);
    encode(name, &view, Some(version))
}

/// JSON has no line breaks, so the data is one line.
fn encode(name: &str, data: &impl Serialize, id: Option<Version>) -> Vec<u8> {
    let mut frame = format!("event: {name}\ndata: ").into_bytes();
    serde_json::to_writer(&mut frame, data).expect("strings and numbers can be written to memory");
    frame.extend(id.map_or("\n\n".to_owned(), |id| format!("\nid: {id}\n\n")).bytes());
    frame
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn watchers_share_one_encoding_of_a_value_but_not_of_its_version() {
        let put = |byte| KeyEvent {
            key: "k".parse().unwrap(),
            version: Version::new(7),
            happened: KeyHappened::Put { value: vec![byte; 5000].into(), expires_at: None },
            by: None,
        };
        let (ours, of_other_room) = (put(b'a'), put(b'b'));
        let [first, second, other] =
            [&ours, &ours, &of_other_room].map(|put| change(put.clone(), true).unwrap());
        assert_eq!(first.as_ptr(), second.as_ptr());
        assert_eq!(other, encode_change(of_other_room, true));
        assert!(change(ours, false).unwrap().len() < 100);
    }
}

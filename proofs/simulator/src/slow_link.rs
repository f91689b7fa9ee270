//! A link of little bandwidth from the relay to one member, with the queues of a real connection.

use base::limits;
use base::time::{Duration, Time};
use node::wire::peer::PeerMessage;
use node::wire::session::Frame;
use raft::Message;

#[derive(Debug)]
pub struct SlowLink {
    bytes_per_second: u64,
    /// When all frames will have been sent, and when the short ones.
    busy_until: Time,
    short_until: Time,
    /// The size of the frames that had entries or parts of a snapshot.
    pub replicated_bytes: u64,
}

impl SlowLink {
    pub fn new(bytes_per_second: u64) -> SlowLink {
        SlowLink { bytes_per_second, busy_until: Time::ZERO, short_until: Time::ZERO, replicated_bytes: 0 }
    }

    pub fn time_for(&self, bytes: u64) -> Duration {
        Duration::from_micros(bytes * 1_000_000 / self.bytes_per_second)
    }

    /// Queues a frame, and returns how long it takes. Long frames are sent in pieces, and short ones pass between these.
    pub fn send(&mut self, frame: &Frame, now: Time) -> Duration {
        if let Ok(PeerMessage::Raft(Message::Append { .. } | Message::Snapshot { .. })) =
            PeerMessage::from_frame(frame)
        {
            self.replicated_bytes += frame.bytes() as u64;
        }

        let own_time = self.time_for(frame.bytes() as u64);
        let starts_at = self.busy_until.max(now);
        self.busy_until = starts_at + own_time;
        if frame.bytes() > limits::PIECE_BYTES_MIN {
            return self.busy_until.since(now);
        }

        let piece_ends_at = starts_at.min(now + self.time_for(limits::PIECE_BYTES_MIN as u64) / 2);
        self.short_until = self.short_until.max(piece_ends_at) + own_time;
        self.short_until.since(now)
    }
}

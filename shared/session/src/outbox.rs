//! A connection's bounded send queues. Control frames have priority over bulk frames.

use super::frames::Class;
use base::limits;
use std::collections::VecDeque;

/// Added to each frame's size, so that the number of empty frames is bounded too.
const FRAME_OVERHEAD_BYTES: usize = 64;

#[derive(Debug)]
pub struct Outbox<T> {
    control: Queue<T>,
    bulk: Queue<T>,
}

/// The result of enqueuing a frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Offered {
    Queued,
    /// The receiver is slow, so the bulk frame was dropped.
    Dropped,
    /// Even the control queue is full. The caller should close the connection.
    TooSlow,
}

/// The size limits for the next frame, in bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SizeLimits {
    pub control_up_to: usize,
    pub bulk_up_to: usize,
}

impl SizeLimits {
    pub const ANYTHING: SizeLimits = SizeLimits { control_up_to: usize::MAX, bulk_up_to: usize::MAX };
}

#[derive(Debug)]
struct Queue<T> {
    frames: VecDeque<(usize, T)>,
    bytes: usize,
    bytes_max: usize,
}

impl<T> Default for Outbox<T> {
    fn default() -> Outbox<T> {
        Outbox::for_members(1)
    }
}

impl<T> Outbox<T> {
    /// Queues that hold as much as those of this many members together.
    pub fn for_members(members: usize) -> Outbox<T> {
        Outbox {
            control: Queue::new(members * limits::CONTROL_QUEUE_BYTES_MAX),
            bulk: Queue::new(members * limits::BULK_QUEUE_BYTES_MAX),
        }
    }

    pub fn offer(&mut self, class: Class, bytes: usize, frame: T) -> Offered {
        let (queue, when_full) = match class {
            Class::Control => (&mut self.control, Offered::TooSlow),
            Class::Bulk => (&mut self.bulk, Offered::Dropped),
        };
        if queue.push(bytes, frame) { Offered::Queued } else { when_full }
    }

    /// The next frame to send.
    pub fn take(&mut self, wanted: SizeLimits) -> Option<(Class, T)> {
        let control = self.control.pop_up_to(wanted.control_up_to).map(|frame| (Class::Control, frame));
        control.or_else(|| Some((Class::Bulk, self.bulk.pop_up_to(wanted.bulk_up_to)?)))
    }

    pub fn has_control(&self) -> bool {
        !self.control.frames.is_empty()
    }

    /// A dropped frame is reported only once none is left. Sooner, its sender would repeat those that still wait here.
    pub fn has_bulk(&self) -> bool {
        !self.bulk.frames.is_empty()
    }

    pub fn is_empty(&self) -> bool {
        !self.has_control() && !self.has_bulk()
    }

    pub fn clear(&mut self) {
        self.control.clear();
        self.bulk.clear();
    }
}

impl<T> Queue<T> {
    fn new(bytes_max: usize) -> Queue<T> {
        Queue { frames: VecDeque::new(), bytes: 0, bytes_max }
    }

    /// Returns false if the queue is full. An empty queue accepts any frame, since sizes were checked on receipt.
    fn push(&mut self, bytes: usize, frame: T) -> bool {
        let bytes = bytes + FRAME_OVERHEAD_BYTES;
        if !self.frames.is_empty() && self.bytes + bytes > self.bytes_max {
            return false;
        }
        self.bytes += bytes;
        self.frames.push_back((bytes, frame));
        true
    }

    /// Removes the first frame of at most `bytes_max`. The search is short, because few larger frames fit in the queue.
    fn pop_up_to(&mut self, bytes_max: usize) -> Option<T> {
        let fits = |(bytes, _): &(usize, T)| *bytes <= bytes_max.saturating_add(FRAME_OVERHEAD_BYTES);
        let (bytes, frame) = self.frames.remove(self.frames.iter().position(fits)?)?;
        self.bytes -= bytes;
        Some(frame)
    }

    fn clear(&mut self) {
        self.frames.clear();
        self.bytes = 0;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_passes_bulk_and_each_keeps_its_order() {
        let mut outbox = Outbox::default();
        for (class, frame) in
            [(Class::Bulk, "b1"), (Class::Control, "c1"), (Class::Bulk, "b2"), (Class::Control, "c2")]
        {
            assert_eq!(outbox.offer(class, 10, frame), Offered::Queued);
        }
        let order: Vec<_> =
            std::iter::from_fn(|| outbox.take(SizeLimits::ANYTHING)).map(|(_, frame)| frame).collect();
        assert_eq!(order, ["c1", "c2", "b1", "b2"]);
    }

    #[test]
    fn only_smaller_frames_overtake_one_in_progress() {
        let mut outbox = Outbox::default();
        for (bytes, frame) in [(101, "large"), (100, "small"), (1, "tiny")] {
            outbox.offer(Class::Control, bytes, frame);
            outbox.offer(Class::Bulk, bytes, frame);
        }
        let mut take = |control_up_to, bulk_up_to| outbox.take(SizeLimits { control_up_to, bulk_up_to });
        assert_eq!(take(100, 100), Some((Class::Control, "small")));
        assert_eq!(take(100, 100), Some((Class::Control, "tiny")));
        assert_eq!(take(100, 100), Some((Class::Bulk, "small")));
        assert_eq!(take(100, 0), None);
        assert_eq!(take(usize::MAX, 0), Some((Class::Control, "large")));
        assert_eq!(take(0, usize::MAX), Some((Class::Bulk, "large")));
        assert_eq!(take(0, usize::MAX), Some((Class::Bulk, "tiny")));
        assert!(outbox.is_empty() && outbox.control.bytes == 0);
    }

    #[test]
    fn a_slow_reader_loses_bulk_and_keeps_control() {
        let mut outbox = Outbox::default();
        let megabyte = 1 << 20;
        let fitting = limits::BULK_QUEUE_BYTES_MAX / (megabyte + FRAME_OVERHEAD_BYTES);
        for number in 0..fitting {
            assert_eq!(outbox.offer(Class::Bulk, megabyte, number), Offered::Queued);
        }
        assert_eq!(outbox.offer(Class::Bulk, megabyte, fitting), Offered::Dropped);
        assert_eq!(outbox.offer(Class::Control, 10, 99), Offered::Queued);
        assert_eq!(outbox.take(SizeLimits::ANYTHING), Some((Class::Control, 99)));
        assert_eq!(outbox.take(SizeLimits::ANYTHING), Some((Class::Bulk, 0)));
        assert_eq!(outbox.offer(Class::Bulk, megabyte, fitting), Offered::Queued, "what was read makes room");
    }

    #[test]
    fn a_stalled_reader_is_disconnected_at_the_limit() {
        let mut outbox = Outbox::default();
        let fitting = limits::CONTROL_QUEUE_BYTES_MAX / FRAME_OVERHEAD_BYTES;
        for number in 0..fitting {
            assert_eq!(outbox.offer(Class::Control, 0, number), Offered::Queued);
        }
        assert_eq!(outbox.offer(Class::Control, 0, fitting), Offered::TooSlow);
    }
}

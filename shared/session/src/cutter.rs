//! Schedules a connection's outgoing frames and splits them into pieces.
//!
//! The piece size adapts to the connection's speed, which bounds head-of-line blocking of heartbeats.

use super::frames::{Carrier, Class};
use super::outbox::{Outbox, SizeLimits};
use super::pieces::{Cut, LANES, Lane};
use base::limits;
use base::time::Duration;

/// Pieces shrink if one takes longer than this to send, and grow if one takes a quarter of it.
const PIECE_TIME: Duration = Duration::from_millis(150);

/// On a slow connection, bulk frames up to this size overtake larger ones. It fits a partial block fetch with its head, but
/// not a whole block.
const SHORT_BULK_BYTES: usize = 5 * limits::FETCH_BYTES_MIN;

#[derive(Debug)]
pub struct Cutter {
    /// The frame in progress on each [`Lane`].
    lanes: [Option<Cut>; LANES],
    piece_bytes: usize,
}

impl Default for Cutter {
    fn default() -> Cutter {
        Cutter { lanes: Default::default(), piece_bytes: limits::PIECE_BYTES_MIN }
    }
}

impl Cutter {
    /// Returns the next message, from a frame in progress or from `take`, or `None` if there is nothing to send.
    pub fn next<T: Carrier>(
        &mut self,
        mut take: impl FnMut(SizeLimits) -> Option<(Class, T)>,
    ) -> Option<Vec<u8>> {
        loop {
            let taken = self.wanted().and_then(&mut take);
            let Some((class, mut frame)) = taken else { return self.piece() };
            let carried = frame.carried().filter(|carried| carried.bytes() > self.piece_bytes);
            let Some(carried) = carried.map(std::mem::take) else {
                return Some(frame.encode());
            };
            let lane = match class {
                Class::Control => Lane::Control,
                Class::Bulk if carried.bytes() <= SHORT_BULK_BYTES => Lane::ShortBulk,
                Class::Bulk => Lane::Bulk,
            };
            self.lanes[lane as usize] = Some(Cut::new(lane, &frame.encode(), carried));
        }
    }

    /// Returns which frames may overtake those in progress. A fast connection keeps each class in order, so that the receiver
    /// does not request data that is already in flight.
    fn wanted(&self) -> Option<SizeLimits> {
        let [control, short, bulk] = self.lanes.each_ref().map(Option::is_some);
        let passing = if self.is_slow() { self.piece_bytes } else { 0 };
        match (control, short || bulk) {
            (true, _) if !self.is_slow() => None,
            (true, _) => Some(SizeLimits { control_up_to: passing, bulk_up_to: 0 }),
            (false, true) => {
                let bulk_up_to = if self.is_slow() && !short { SHORT_BULK_BYTES } else { 0 };
                Some(SizeLimits { control_up_to: usize::MAX, bulk_up_to })
            }
            (false, false) => Some(SizeLimits::ANYTHING),
        }
    }

    /// Whether a small control frame may bypass the queue if the socket can take it.
    pub fn lets_pass<T>(&self, outbox: &Outbox<T>) -> bool {
        self.is_slow() || (self.lanes[Lane::Control as usize].is_none() && !outbox.has_control())
    }

    fn piece(&mut self) -> Option<Vec<u8>> {
        let lane = self.lanes.iter_mut().find(|lane| lane.is_some())?;
        let cut = lane.as_mut()?;
        let piece = cut.next(self.piece_bytes);
        if cut.is_over() {
            *lane = None;
        }
        Some(piece)
    }

    /// Returns the current maximum piece size.
    pub fn piece_bytes(&self) -> usize {
        self.piece_bytes
    }

    fn is_slow(&self) -> bool {
        self.piece_bytes < limits::PIECE_BYTES_MAX
    }

    /// Adapts the piece size to how long a write took.
    pub fn sent(&mut self, bytes: usize, took: Duration) {
        if took > PIECE_TIME {
            self.piece_bytes = (self.piece_bytes / 2).max(limits::PIECE_BYTES_MIN);
        } else if took < PIECE_TIME / 4 && bytes >= self.piece_bytes {
            self.piece_bytes = (self.piece_bytes * 2).min(limits::PIECE_BYTES_MAX);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::frames::{ClientFrame, Frame};
    use crate::pieces::{Arrived, Joiner};
    use base::ids::NodeId;

    const FAST: Duration = Duration::from_millis(1);
    const SLOW: Duration = Duration::from_secs(1);

    #[derive(Default)]
    struct Line {
        outbox: Outbox<ClientFrame>,
        cutter: Cutter,
        joiner: Joiner,
    }

    impl Line {
        fn send(&mut self, class: Class, bytes: usize) -> ClientFrame {
            let frame = match class {
                Class::Control => Frame { head: vec![1; bytes].into(), bulk: Default::default() },
                Class::Bulk => Frame { head: vec![2; 9].into(), bulk: vec![3; bytes].into() },
            };
            let frame = ClientFrame::Send { to: NodeId::from_bytes([1; 10]), class, frame };
            self.outbox.offer(class, bytes, frame.clone());
            frame
        }

        /// Returns the next frame to arrive, and the messages that it took.
        fn next(&mut self, took: Duration) -> Option<(usize, ClientFrame)> {
            for messages in 1.. {
                let message = self.cutter.next(|wanted| self.outbox.take(wanted))?;
                self.cutter.sent(message.len(), took);
                match self.joiner.take(message.into()).unwrap() {
                    Arrived::Nothing => {}
                    Arrived::Whole(frame) => return Some((messages, ClientFrame::decode(&frame).unwrap())),
                    Arrived::Joined(joined) => return Some((messages, ClientFrame::join(joined).unwrap())),
                }
            }
            None
        }
    }

    #[test]
    fn a_heartbeat_waits_for_one_small_piece_on_a_slow_connection() {
        let mut line = Line::default();
        let bulk = line.send(Class::Bulk, 1 << 20);
        let append = line.send(Class::Control, 256 << 10);
        for _ in 0..3 {
            let piece = line.cutter.next(|wanted| line.outbox.take(wanted)).unwrap();
            assert!(piece.len() < 2 * limits::PIECE_BYTES_MIN);
            line.cutter.sent(piece.len(), SLOW);
            assert_eq!(line.joiner.take(piece.into()), Ok(Arrived::Nothing));
            let heartbeat = line.send(Class::Control, 30);
            assert_eq!(line.next(SLOW), Some((1, heartbeat)));
        }
        assert_eq!(line.next(SLOW).map(|(_, frame)| frame), Some(append));
        assert_eq!(line.next(SLOW).map(|(_, frame)| frame), Some(bulk));
        assert_eq!(line.next(SLOW), None);
    }

    #[test]
    fn a_fast_connection_keeps_the_order_of_control_in_few_pieces() {
        let mut line = Line::default();
        line.send(Class::Bulk, 4 << 20);
        line.next(FAST).unwrap();
        let frames = [256 << 10, 30, 200 << 10].map(|bytes| line.send(Class::Control, bytes));
        let arrived: Vec<_> = std::iter::from_fn(|| line.next(FAST)).collect();
        assert!(arrived.iter().all(|(messages, _)| *messages <= 3));
        assert_eq!(arrived.into_iter().map(|(_, frame)| frame).collect::<Vec<_>>(), frames);
    }

    #[test]
    fn requested_frames_overtake_whole_blocks_on_a_slow_connection() {
        let mut line = Line::default();
        let block = line.send(Class::Bulk, 1 << 20);
        let piece = line.cutter.next(|wanted| line.outbox.take(wanted)).unwrap();
        line.cutter.sent(piece.len(), SLOW);
        line.joiner.take(piece.into()).unwrap();
        let (later, asked) =
            (line.send(Class::Bulk, 1 << 20), line.send(Class::Bulk, limits::FETCH_BYTES_MIN));
        let order = [(); 3].map(|()| line.next(SLOW).map(|(_, frame)| frame));
        assert_eq!(order, [Some(asked), Some(block), Some(later)]);
    }

    #[test]
    fn a_small_control_frame_passes_larger_ones_on_a_slow_connection_alone() {
        for (took, passes) in [(SLOW, true), (FAST, false)] {
            let mut line = Line::default();
            line.send(Class::Bulk, 4 << 20);
            line.next(took).unwrap();
            assert!(line.cutter.lets_pass(&line.outbox), "nothing waits");
            line.send(Class::Control, 256 << 10);
            assert_eq!(line.cutter.lets_pass(&line.outbox), passes, "one waits");
            line.cutter.next(|wanted| line.outbox.take(wanted)).unwrap();
            assert_eq!(line.cutter.lets_pass(&line.outbox), passes, "one is under way");
        }
    }
}

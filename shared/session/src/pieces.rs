//! Fragmentation of large frames. Small frames can be sent between the pieces, and each piece acts as a keep-alive.
//!
//! A message is either a whole frame, which starts with its version, or a piece: a [`Lane`] byte, a little-endian `u32`
//! length, and the data. The pieces of a lane form consecutive frames with this layout:
//!
//! | bytes | |
//! |--:|---|
//! | 4 | length of the envelope, `u32`, little-endian |
//! | 4 | length of the head |
//! | | the envelope: the session frame, with an empty peer frame inside |
//! | | head and bulk of the peer frame |
//!
//! The message [`SIGN_OF_LIFE`] is a keep-alive.

use super::frames::Frame;
use base::limits;
use bytes::Bytes;

/// A piece starts with this value plus its lane's number. No version byte is this high.
const FIRST_LANE: u8 = 0xf0;

/// The lane byte and the length.
const PIECE_HEAD_BYTES: usize = 5;

/// Lengths of envelope and head.
const LENGTHS_BYTES: usize = 8;

/// The keep-alive message. Every frame and every piece is longer.
pub const SIGN_OF_LIFE: [u8; 1] = [3];

/// Frames on different lanes are interleaved. Earlier lanes have priority.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Lane {
    Control,
    /// Small bulk frames, which are latency-sensitive.
    ShortBulk,
    Bulk,
}

pub const LANES: usize = 3;

/// A partly sent frame.
#[derive(Debug)]
pub struct Cut {
    lane: Lane,
    /// The unsent bytes of envelope, head and bulk.
    parts: [Bytes; 3],
}

/// A reassembled frame. Head and bulk share one allocation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Joined {
    pub envelope: Bytes,
    pub frame: Frame,
}

/// The result of receiving a message.
#[derive(Debug, PartialEq, Eq)]
pub enum Arrived {
    /// A keep-alive, or a piece that does not complete a frame.
    Nothing,
    /// An encoded frame that was not split.
    Whole(Bytes),
    Joined(Joined),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PieceError {
    #[error("a frame in pieces is over the size limit")]
    TooLarge,
    #[error("a piece is not the next of its frame")]
    OutOfOrder,
    #[error("a frame in pieces is malformed")]
    Malformed,
}

/// Reassembles a connection's frames, one per lane at a time.
#[derive(Debug, Default)]
pub struct Joiner([Joining; LANES]);

#[derive(Debug, Default)]
struct Joining {
    bytes: Vec<u8>,
    left: usize,
}

impl Cut {
    pub fn new(lane: Lane, envelope: &[u8], frame: Frame) -> Cut {
        let mut start = Vec::with_capacity(LENGTHS_BYTES + envelope.len());
        start.extend((envelope.len() as u32).to_le_bytes());
        start.extend((frame.head.len() as u32).to_le_bytes());
        start.extend(envelope);
        Cut { lane, parts: [start.into(), frame.head, frame.bulk] }
    }

    fn left(&self) -> usize {
        self.parts.iter().map(Bytes::len).sum()
    }

    pub fn is_over(&self) -> bool {
        self.left() == 0
    }

    /// Returns the next piece, with up to `bytes_max` bytes of the frame.
    pub fn next(&mut self, bytes_max: usize) -> Vec<u8> {
        let left = self.left();
        let taken = left.min(bytes_max);
        let mut piece = Vec::with_capacity(PIECE_HEAD_BYTES + taken);
        piece.push(FIRST_LANE + self.lane as u8);
        piece.extend(((left - taken) as u32).to_le_bytes());
        for part in &mut self.parts {
            let room = PIECE_HEAD_BYTES + taken - piece.len();
            piece.extend_from_slice(&part.split_to(part.len().min(room)));
        }
        piece
    }
}

impl Joiner {
    pub fn take(&mut self, message: Bytes) -> Result<Arrived, PieceError> {
        if *message == SIGN_OF_LIFE {
            return Ok(Arrived::Nothing);
        }
        let lane = message.first().and_then(|first| first.checked_sub(FIRST_LANE));
        let Some(lane) = lane else { return Ok(Arrived::Whole(message)) };
        let (head, piece) = message.split_at_checked(PIECE_HEAD_BYTES).ok_or(PieceError::Malformed)?;
        let after = u32_at(head, 1).ok_or(PieceError::Malformed)?;
        let Some(joining) = self.0.get_mut(usize::from(lane)) else { return Err(PieceError::Malformed) };
        joining.add(piece, after)?;
        if after > 0 {
            return Ok(Arrived::Nothing);
        }
        Joined::read(std::mem::take(joining).bytes.into()).map(Arrived::Joined).ok_or(PieceError::Malformed)
    }
}

impl Joining {
    fn add(&mut self, piece: &[u8], after: usize) -> Result<(), PieceError> {
        let before = piece.len().saturating_add(after);
        if self.bytes.is_empty() {
            if before > limits::SOCKET_MESSAGE_BYTES_MAX {
                return Err(PieceError::TooLarge);
            }
            self.bytes.reserve_exact(before);
        } else if self.left != before {
            return Err(PieceError::OutOfOrder);
        }
        if piece.is_empty() {
            return Err(PieceError::Malformed);
        }
        self.bytes.extend_from_slice(piece);
        self.left = after;
        Ok(())
    }
}

impl Joined {
    fn read(mut bytes: Bytes) -> Option<Joined> {
        let (envelope, head) = (u32_at(&bytes, 0)?, u32_at(&bytes, 4)?);
        let content = bytes.len().checked_sub(LENGTHS_BYTES)?;
        if envelope.checked_add(head)? > content {
            return None;
        }
        let _lengths = bytes.split_to(LENGTHS_BYTES);
        let envelope = bytes.split_to(envelope);
        let head = bytes.split_to(head);
        Some(Joined { envelope, frame: Frame { head, bulk: bytes } })
    }
}

fn u32_at(bytes: &[u8], at: usize) -> Option<usize> {
    let number = bytes.get(at..at + 4)?.try_into().ok()?;
    Some(u32::from_le_bytes(number) as usize)
}

#[cfg(test)]
mod tests {
    use super::*;
    use base::rng::Rng;

    const BULK: u8 = FIRST_LANE + Lane::Bulk as u8;

    fn frame(head: usize, bulk: usize) -> Frame {
        let bytes = |count: usize| (0..count).map(|at| at as u8).collect::<Vec<u8>>().into();
        Frame { head: bytes(head), bulk: bytes(bulk) }
    }

    #[test]
    fn interleaved_pieces_are_reassembled() {
        let mut rng = Rng::new([3; 32]);
        let mut joiner = Joiner::default();
        for _ in 0..200 {
            let frames = [0, 1].map(|_| frame(rng.below(300) as usize, rng.below(300) as usize));
            let mut cuts = [
                Cut::new(Lane::Control, b"control", frames[0].clone()),
                Cut::new(Lane::Bulk, b"bulk", frames[1].clone()),
            ];
            let mut joined = [None, None];
            while joined.contains(&None) {
                let at = rng.below(2) as usize;
                if cuts[at].is_over() {
                    continue;
                }
                let piece = cuts[at].next(1 + rng.below(200) as usize);
                match joiner.take(piece.into()).unwrap() {
                    Arrived::Nothing => {}
                    Arrived::Joined(whole) => joined[at] = Some(whole),
                    Arrived::Whole(_) => panic!("a piece is no frame"),
                }
                let passing = Bytes::from_static(&[crate::SESSION_VERSION, 7]);
                assert_eq!(joiner.take(passing.clone()), Ok(Arrived::Whole(passing)));
                assert_eq!(joiner.take(Bytes::from_static(&SIGN_OF_LIFE)), Ok(Arrived::Nothing));
            }
            for ((joined, frame), name) in joined.into_iter().zip(frames).zip(["control", "bulk"]) {
                let joined = joined.unwrap();
                assert_eq!((joined.envelope.as_ref(), joined.frame), (name.as_bytes(), frame));
            }
        }
    }

    #[test]
    fn a_piece_out_of_order_is_an_error() {
        let pieces = || {
            let mut cut = Cut::new(Lane::Bulk, b"x", frame(0, 30));
            [(); 3].map(|()| Bytes::from(cut.next(10)))
        };
        let mut joiner = Joiner::default();
        assert_eq!(joiner.take(pieces()[0].clone()), Ok(Arrived::Nothing));
        assert_eq!(joiner.take(pieces()[2].clone()), Err(PieceError::OutOfOrder));

        let mut joiner = Joiner::default();
        joiner.take(pieces()[0].clone()).unwrap();
        assert_eq!(joiner.take(pieces()[0].clone()), Err(PieceError::OutOfOrder));
    }

    #[test]
    fn lies_about_lengths_are_errors() {
        let take = |bytes: &[u8]| Joiner::default().take(Bytes::copy_from_slice(bytes));
        let too_much = (limits::SOCKET_MESSAGE_BYTES_MAX as u32).to_le_bytes();
        assert_eq!(take(&[&[BULK], too_much.as_slice(), &[1]].concat()), Err(PieceError::TooLarge));
        assert_eq!(take(&[BULK, 0, 0, 0]), Err(PieceError::Malformed));
        assert_eq!(take(&[BULK, 1, 0, 0, 0]), Err(PieceError::Malformed), "an empty piece");
        let lengths = |envelope: u8, head: u8| [BULK, 0, 0, 0, 0, envelope, 0, 0, 0, head, 0, 0, 0, 9, 9];
        assert!(matches!(take(&lengths(1, 1)), Ok(Arrived::Joined(_))));
        assert_eq!(take(&lengths(1, 2)), Err(PieceError::Malformed));
        assert_eq!(take(&[BULK, 0, 0, 0, 0, 1]), Err(PieceError::Malformed));
    }
}

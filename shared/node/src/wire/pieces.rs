//! Bulky frames travel in pieces: each piece shows that the connection lives, and small frames pass between them.
//!
//! A message of the session is a whole frame, which begins with its version, or a piece: a byte that names its [`Lane`], the
//! bytes that follow it as a `u32` (little-endian), and its own. The pieces of a lane make up one frame after the other:
//!
//! | bytes | |
//! |--:|---|
//! | 4 | length of the envelope, `u32`, little-endian |
//! | 4 | length of the head |
//! | | the envelope: the session's frame, with an empty one between members in it |
//! | | head and bulk of the frame between members |
//!
//! A message that has nothing but the first version with pieces is a sign of life, in every later one too.

use super::PIECES_SINCE;
use super::session::Frame;
use base::limits;
use bytes::Bytes;

/// What the pieces of each lane begin with is this and the lane's number. No version comes so far.
const FIRST_LANE: u8 = 0xf0;

/// Lane, and the bytes that follow.
const PIECE_HEAD_BYTES: usize = 5;

/// Lengths of envelope and head.
const LENGTHS_BYTES: usize = 8;

/// What is sent so that the other end hears something.
pub const SIGN_OF_LIFE: [u8; 1] = [PIECES_SINCE];

/// Frames that are on their way at the same time, the first lane before the others.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Lane {
    Control,
    /// Of little bulk, somebody waits for each piece.
    ShortBulk,
    Bulk,
}

pub const LANES: usize = 3;

/// A frame on its way out.
#[derive(Debug)]
pub struct Cut {
    lane: Lane,
    /// What is left of envelope, head and bulk.
    parts: [Bytes; 3],
}

/// A frame that has come in pieces. Head and bulk are parts of one piece of memory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Joined {
    pub envelope: Bytes,
    pub frame: Frame,
}

/// What a message comes to.
#[derive(Debug, PartialEq, Eq)]
pub enum Arrived {
    /// A sign of life, and nothing yet.
    Nothing,
    /// A frame as it was encoded.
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

/// Puts the frames of one connection together: one of each lane at a time.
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

    /// The next message, with up to so many bytes of the frame.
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
    fn whatever_is_cut_comes_together_while_others_pass() {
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
                let passing = Bytes::from_static(&[PIECES_SINCE, 7]);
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
    fn what_breaks_the_order_is_an_error() {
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

//! A streaming k-way merge of sorted tables. Only the current word of each table has to be in memory.

use super::padded::{BLOCK_BYTES, PaddedWord, halves_of};
use super::reader::Cursor;
use serde::{Deserialize, Serialize};
use std::hint::select_unpredictable;

/// A half-open range of words in byte order. The default range contains all words.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct WordRange {
    /// The inclusive lower bound.
    pub from: Vec<u8>,
    /// The exclusive upper bound, if any.
    pub to: Option<Vec<u8>>,
}

impl WordRange {
    /// Partitions all words into consecutive ranges at the given ascending boundaries.
    pub fn cut_at(words: impl IntoIterator<Item = Vec<u8>>) -> Vec<WordRange> {
        let mut ranges = vec![WordRange::default()];
        for word in words {
            if let Some(last) = ranges.last_mut() {
                last.to = Some(word.clone());
            }
            ranges.push(WordRange { from: word, to: None });
        }
        ranges
    }

    /// Whether the word is in the range.
    pub fn contains(&self, word: &[u8]) -> bool {
        self.from.as_slice() <= word && !self.is_behind(word)
    }

    /// Whether the word is at or past the upper bound.
    #[inline]
    pub fn is_behind(&self, word: &[u8]) -> bool {
        // The first byte usually decides, which saves a call.
        self.to.as_ref().is_some_and(|to| to.first() <= word.first() && to.as_slice() <= word)
    }

    /// Whether the range has no lower bound.
    pub fn is_first(&self) -> bool {
        self.from.is_empty()
    }

    /// Whether the range has no upper bound.
    pub fn is_last(&self) -> bool {
        self.to.is_none()
    }
}

/// A cursor over a sorted table, as an input to [`Merge`].
pub trait Stream {
    /// Returns the current word.
    fn word(&self) -> &[u8];
    /// Returns the current word's count.
    fn count(&self) -> u64;
    /// Returns the first 32 bytes of the current word, padded with zeros, as little-endian numbers. Readers have them at hand.
    #[inline]
    fn prefix(&self) -> [u128; 2] {
        halves_of(self.word())
    }
}

impl Stream for Cursor<'_> {
    fn word(&self) -> &[u8] {
        Cursor::word(self)
    }

    fn count(&self) -> u64 {
        Cursor::count(self)
    }

    fn prefix(&self) -> [u128; 2] {
        self.halves()
    }
}

/// Merges sorted streams with a tree of losers (Knuth, The Art of Computer Programming, volume 3, section 5.4.1).
/// When a stream advances, only the matches on its path to the root are replayed.
#[derive(Debug)]
pub struct Merge<S> {
    streams: Vec<S>,
    /// Index `n` holds the loser of the match between the winners of `2 * n` and `2 * n + 1`. Indices from
    /// `streams.len()` upwards denote the streams, and index 0 holds the overall winner.
    players: Vec<Player>,
    word: PaddedWord,
}

impl<S: Stream> Merge<S> {
    /// Starts a merge. Each stream must be positioned at its first word.
    pub fn new(streams: Vec<S>) -> Merge<S> {
        let count = streams.len();
        let mut winners = vec![Player::EXHAUSTED; count];
        winners.extend(streams.iter().enumerate().map(|(at, stream)| Player::new(stream, at)));
        let mut players = vec![Player::EXHAUSTED; count];
        for at in (1..count).rev() {
            (winners[at], players[at]) = meet(&streams, winners[2 * at], winners[2 * at + 1]);
        }
        if let Some(first) = players.first_mut() {
            *first = winners[1];
        }
        Merge { streams, players, word: PaddedWord::new() }
    }

    /// Returns the next word and its total count. For each stream that has the word, in order, calls `visit` and then
    /// `advance`, which returns false at the end of the stream.
    pub fn next<E>(
        &mut self,
        mut advance: impl FnMut(&mut S) -> Result<bool, E>,
        mut visit: impl FnMut(&S),
    ) -> Result<Option<(&[u8], u64)>, E> {
        let Some(&first) = self.players.first() else { return Ok(None) };
        if first == Player::EXHAUSTED {
            return Ok(None);
        }
        let winner = &self.streams[first.stream()];
        match winner.word().len() {
            length @ ..=BLOCK_BYTES => self.word.set_short(winner.prefix(), length),
            length => self.word.replace_end(0, winner.word(), length),
        }
        let (mut next, mut count) = (first, 0u64);
        while next.has_prefix_of(first) {
            let at = next.stream();
            let stream = &mut self.streams[at];
            if first.is_cut() && stream.word() != self.word.bytes() {
                break;
            }
            visit(stream);
            count = count.saturating_add(stream.count());
            next = if advance(stream)? { Player::new(stream, at) } else { Player::EXHAUSTED };
            let mut at = (at + self.streams.len()) / 2;
            while at > 0 {
                (next, self.players[at]) = meet(&self.streams, next, self.players[at]);
                at /= 2;
            }
            self.players[0] = next;
        }
        Ok(Some((self.word.bytes(), count)))
    }
}

/// Plays a match, and returns the winner (the smaller word) and the loser.
#[inline(always)]
fn meet<S: Stream>(streams: &[S], one: Player, other: Player) -> (Player, Player) {
    let is_first = if one.is_cut() & one.has_prefix_of(other) {
        let place = |player: Player| (streams[player.stream()].word(), player.stream());
        place(one) < place(other)
    } else {
        one.is_before(other)
    };
    let pick = |first: Player, second: Player| Player {
        high: select_unpredictable(is_first, first.high, second.high),
        low: select_unpredictable(is_first, first.low, second.low),
    };
    (pick(one, other), pick(other, one))
}

/// Packs a stream's word prefix, word length and index, so that integer order is word order unless two truncated
/// prefixes tie.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Player {
    high: u128,
    low: u128,
}

impl Player {
    /// Enough for nearly all phrases of three words.
    const PREFIX_BYTES: usize = 28;
    const STREAM_BITS: u32 = 24;

    /// An exhausted stream, which sorts last.
    const EXHAUSTED: Player = Player { high: u128::MAX, low: u128::MAX };

    #[inline(always)]
    fn new(words: &impl Stream, stream: usize) -> Player {
        assert!(stream < 1 << Player::STREAM_BITS, "so many tables are never merged at once");
        let [high, low] = words.prefix().map(u128::swap_bytes);
        let length = words.word().len().min(Player::PREFIX_BYTES + 1);
        let letters = low & u128::MAX << (8 * (BLOCK_BYTES - Player::PREFIX_BYTES));
        Player { high, low: letters | (length as u128) << Player::STREAM_BITS | stream as u128 }
    }

    #[inline]
    fn is_before(self, other: Player) -> bool {
        (self.high < other.high) | (self.high == other.high) & (self.low < other.low)
    }

    #[inline]
    fn stream(self) -> usize {
        self.low as usize & ((1 << Player::STREAM_BITS) - 1)
    }

    #[inline]
    fn has_prefix_of(self, other: Player) -> bool {
        (self.high ^ other.high) | (self.low ^ other.low) >> Player::STREAM_BITS == 0
    }

    /// Whether the word is longer than the prefix.
    #[inline]
    fn is_cut(self) -> bool {
        (self.low >> Player::STREAM_BITS) as u8 as usize == Player::PREFIX_BYTES + 1
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    impl Stream for Vec<u8> {
        fn word(&self) -> &[u8] {
            self
        }

        fn count(&self) -> u64 {
            1
        }
    }

    #[test]
    fn players_are_in_the_order_of_their_words() {
        let letters = b"abcdefghijklmnopqrstuvwxyz012345";
        let mut words: Vec<Vec<u8>> = Vec::new();
        for length in 0..=letters.len() {
            let word = &letters[..length];
            let longer = [&b"\0"[..], b"a", b"\xff"].map(|more| [word, more].concat());
            words.extend([vec![word.to_vec()], longer.to_vec()].concat());
        }
        words.sort_unstable();
        words.dedup();
        for two in words.windows(2) {
            let (one, other) = (Player::new(&two[0], 5), Player::new(&two[1], 3));
            assert!(one.is_before(other) || one.is_cut() && one.has_prefix_of(other), "{two:?}");
            assert!(other.is_before(Player::EXHAUSTED) && other.stream() == 3);
        }
    }
}

//! Encoding primitives shared by tables and partials: the header, varints and decoding errors.
//!
//! The encoding is canonical, so equal results have equal bytes and equal hashes.

use super::mode::{Mode, Rules, UNICODE_VERSION, UnicodeVersion};
use base::limits;

/// The format version of tables and partials.
pub const ENCODING_VERSION: u8 = 2;

/// The bytes are not a table or partial that this build can read.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DecodeError {
    /// The input ends inside the named item.
    #[error("the bytes end in the middle of a {0}")]
    Truncated(&'static str),
    /// This many bytes follow the end of the value.
    #[error("{0} bytes follow the end")]
    TrailingBytes(usize),
    /// The [`ENCODING_VERSION`] differs.
    #[error("encoding version {theirs}, but this build reads version {ours}")]
    Version {
        /// The version in the input.
        theirs: u8,
        /// The version of this build.
        ours: u8,
    },
    /// The [`UNICODE_VERSION`] differs.
    #[error("counted by Unicode {theirs}, but this build uses Unicode {ours}")]
    Unicode {
        /// The version in the input.
        theirs: UnicodeVersion,
        /// The version of this build.
        ours: UnicodeVersion,
    },
    /// The header does not announce the expected kind of value, which is named here.
    #[error("these bytes are not a valid {0}")]
    Kind(&'static str),
    /// The words were counted in a different mode.
    #[error("counted in the mode {theirs} instead of {ours}")]
    Mode {
        /// The mode in the input.
        theirs: Mode,
        /// The expected mode.
        ours: Mode,
    },
    /// The header's mode byte is unknown.
    #[error("byte {0} names no mode")]
    UnknownMode(u8),
    /// A varint is overlong or exceeds 64 bits.
    #[error("a number is not in its shortest form or exceeds 64 bits")]
    Number,
    /// The words are not in strictly ascending byte order.
    #[error("words are not in strictly ascending order")]
    Order,
    /// A word or an edge is not in its canonical encoding.
    #[error("a word is not encoded canonically")]
    NotCanonical,
    /// An entry has a count of 0.
    #[error("a word has a count of 0")]
    NoCount,
    /// A length exceeds its limit.
    #[error("{what} of {bytes} bytes, but {max} are allowed")]
    TooLong {
        /// The kind of item.
        what: &'static str,
        /// Its declared length.
        bytes: u64,
        /// The limit.
        max: usize,
    },
    /// The totals in the trailer do not match the entries.
    #[error("the totals at the end do not fit the words before them")]
    Totals,
}

/// What an encoding holds.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Table,
    Partial,
}

impl Kind {
    const fn name(self) -> &'static str {
        match self {
            Kind::Table => "table",
            Kind::Partial => "partial",
        }
    }

    const fn to_byte(self) -> u8 {
        match self {
            Kind::Table => b't',
            Kind::Partial => b'p',
        }
    }
}

pub(super) const HEADER_BYTES: usize = 3 + UnicodeVersion::ENCODED_BYTES;

pub(super) fn header(kind: Kind, rules: Rules) -> [u8; HEADER_BYTES] {
    let mut header = [0; HEADER_BYTES];
    header[..3].copy_from_slice(&[ENCODING_VERSION, kind.to_byte(), rules.mode.to_byte()]);
    header[3..].copy_from_slice(&rules.unicode.to_bytes());
    header
}

/// Checks that counts of this Unicode version can be merged with those of this build.
pub(super) fn check_unicode(theirs: UnicodeVersion) -> Result<(), DecodeError> {
    match theirs == UNICODE_VERSION {
        true => Ok(()),
        false => Err(DecodeError::Unicode { theirs, ours: UNICODE_VERSION }),
    }
}

/// A front-coded table entry.
pub(super) struct EncodedEntry<'a> {
    pub suffix: &'a [u8],
    /// The suffix, and all input after it.
    pub from_suffix: &'a [u8],
    /// The length of the prefix shared with the previous word.
    pub shared: usize,
    pub count: u64,
}

/// Reads values from the front of a byte slice.
#[derive(Clone, Debug)]
pub(super) struct Decoder<'a> {
    rest: &'a [u8],
}

impl<'a> Decoder<'a> {
    pub(super) fn new(bytes: &'a [u8]) -> Decoder<'a> {
        Decoder { rest: bytes }
    }

    pub(super) fn rest(&self) -> &'a [u8] {
        self.rest
    }

    #[inline]
    pub(super) fn take(&mut self, bytes: usize, what: &'static str) -> Result<&'a [u8], DecodeError> {
        let (taken, rest) = self.rest.split_at_checked(bytes).ok_or(DecodeError::Truncated(what))?;
        self.rest = rest;
        Ok(taken)
    }

    pub(super) fn byte(&mut self, what: &'static str) -> Result<u8, DecodeError> {
        Ok(self.take(1, what)?[0])
    }

    pub(super) fn header(&mut self, kind: Kind) -> Result<Rules, DecodeError> {
        let theirs = self.byte("header")?;
        if theirs != ENCODING_VERSION {
            return Err(DecodeError::Version { theirs, ours: ENCODING_VERSION });
        }
        if self.byte("header")? != kind.to_byte() {
            return Err(DecodeError::Kind(kind.name()));
        }
        let mode = self.byte("header")?;
        let mode = Mode::from_byte(mode).ok_or(DecodeError::UnknownMode(mode))?;
        let mut version = [0; UnicodeVersion::ENCODED_BYTES];
        version.copy_from_slice(self.take(UnicodeVersion::ENCODED_BYTES, "header")?);
        Ok(Rules { mode, unicode: UnicodeVersion::from_bytes(version) })
    }

    /// LEB128, shortest form only.
    #[inline(always)]
    pub(super) fn varint(&mut self, what: &'static str) -> Result<u64, DecodeError> {
        match self.rest {
            [small @ ..0x80, rest @ ..] => {
                self.rest = rest;
                Ok((*small).into())
            }
            _ => self.long_varint(what),
        }
    }

    fn long_varint(&mut self, what: &'static str) -> Result<u64, DecodeError> {
        let mut value = 0u64;
        for shift in (0..u64::BITS).step_by(7) {
            let byte = self.byte(what)?;
            let bits = u64::from(byte & 0x7f);
            if (bits << shift) >> shift != bits || (byte == 0 && shift > 0) {
                return Err(DecodeError::Number);
            }
            value |= bits << shift;
            if byte < 0x80 {
                return Ok(value);
            }
        }
        Err(DecodeError::Number)
    }

    /// Reads a length of at most `max`.
    #[inline(always)]
    pub(super) fn length(&mut self, what: &'static str, max: usize) -> Result<usize, DecodeError> {
        let bytes = self.varint(what)?;
        usize::try_from(bytes).ok().filter(|&length| length <= max).ok_or(DecodeError::TooLong {
            what,
            bytes,
            max,
        })
    }

    /// Reads an entry, or returns `None` at the table's trailer.
    #[inline(always)]
    pub(super) fn entry(&mut self) -> Result<Option<EncodedEntry<'a>>, DecodeError> {
        let suffix_bytes = self.length("word", limits::WORD_BYTES_MAX)?;
        if suffix_bytes == 0 {
            return Ok(None);
        }
        let shared = self.length("word", limits::WORD_BYTES_MAX)?;
        let from_suffix = self.rest;
        let suffix = self.take(suffix_bytes, "word")?;
        Ok(Some(EncodedEntry { suffix, from_suffix, shared, count: self.varint("count")? }))
    }

    /// Reads one length-prefixed edge of a partial.
    pub(super) fn open_edge(&mut self) -> Result<&'a [u8], DecodeError> {
        let bytes = self.length("open edge", limits::OPEN_EDGE_BYTES_MAX)?;
        self.take(bytes, "open edge")
    }
}

#[inline]
pub(super) fn put_varint(out: &mut Vec<u8>, mut value: u64) {
    while value >= 0x80 {
        out.push(value as u8 | 0x80);
        value >>= 7;
    }
    out.push(value as u8);
}

/// Loads up to 16 bytes as a zero-padded little-endian integer. Overlapping loads avoid assembling it in memory.
#[inline(always)]
pub fn load_le(bytes: &[u8]) -> u128 {
    let length = bytes.len();
    // Overlapping bytes are equal in both loads, so OR is harmless.
    if let (Some(first), Some(last)) = (bytes.first_chunk(), bytes.last_chunk()) {
        let (first, last) = (u64::from_le_bytes(*first), u64::from_le_bytes(*last));
        u128::from(first) | u128::from(last) << (8 * (length - 8))
    } else if let (Some(first), Some(last)) = (bytes.first_chunk(), bytes.last_chunk()) {
        let (first, last) = (u32::from_le_bytes(*first), u32::from_le_bytes(*last));
        (u64::from(first) | u64::from(last) << (8 * (length - 4))).into()
    } else if let ([first, ..], [.., last]) = (bytes, bytes) {
        let middle = length / 2;
        (u32::from(*first)
            | u32::from(bytes[middle]) << (8 * middle)
            | u32::from(*last) << (8 * (length - 1)))
            .into()
    } else {
        0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_read_back_and_have_one_form_only() {
        for value in [0, 1, 127, 128, 300, u64::from(u32::MAX), u64::MAX - 1, u64::MAX] {
            let mut bytes = Vec::new();
            put_varint(&mut bytes, value);
            assert_eq!(Decoder::new(&bytes).varint("number"), Ok(value));
            assert_eq!(
                Decoder::new(&bytes[..bytes.len() - 1]).varint("number"),
                Err(DecodeError::Truncated("number"))
            );
        }
        for wrong in [&[0x80, 0][..], &[0xff; 11], &[0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 2]]
        {
            assert_eq!(Decoder::new(wrong).varint("number"), Err(DecodeError::Number), "{wrong:?}");
        }
    }

    #[test]
    fn a_header_of_another_make_is_refused_by_name() {
        let rules = Rules::of_this_build(Mode::Ascii);
        let good = header(Kind::Table, rules);
        assert_eq!(Decoder::new(&good).header(Kind::Table), Ok(rules));
        assert_eq!(Decoder::new(&good).header(Kind::Partial), Err(DecodeError::Kind("partial")));
        let changed = |at: usize, to: u8| {
            let mut bytes = good;
            bytes[at] = to;
            Decoder::new(&bytes).header(Kind::Table).unwrap_err().to_string()
        };
        assert_eq!(changed(0, 9), "encoding version 9, but this build reads version 2");
        assert_eq!(changed(2, 7), "byte 7 names no mode");
    }

    #[test]
    fn numbers_have_all_bytes() {
        let bytes: [u8; 16] = std::array::from_fn(|at| 0xf0 | at as u8);
        for length in 0..=bytes.len() {
            let mut filled = [0; 16];
            filled[..length].copy_from_slice(&bytes[..length]);
            assert_eq!(load_le(&bytes[..length]), u128::from_le_bytes(filled), "{length}");
        }
    }
}

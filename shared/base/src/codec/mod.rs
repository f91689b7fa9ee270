//! Binary encoding: a version byte followed by the value in [postcard] format.
//!
//! Input is untrusted. Decoding rejects other versions, trailing bytes and oversized frames, and never panics.

pub mod in_place;

use bytes::Bytes;
use postcard::ser_flavors::Flavor;
use postcard::serialize_with_flavor;
use serde::{Serialize, de::DeserializeOwned};
use std::convert::Infallible;

/// Why a frame could not be decoded.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DecodeError {
    /// The frame has no bytes.
    #[error("the frame is empty")]
    Empty,
    /// The frame has a different protocol version.
    #[error(
        "the frame speaks protocol version {theirs}, this program version {ours}: update the older of the two"
    )]
    Version {
        /// The expected version.
        ours: u8,
        /// The frame's version.
        theirs: u8,
    },
    /// The frame exceeds the size limit.
    #[error("the frame has {bytes} bytes, more than the limit of {bytes_max}")]
    TooLarge {
        /// The frame's size.
        bytes: usize,
        /// The limit.
        bytes_max: usize,
    },
    /// The value is invalid, truncated or followed by extra bytes.
    #[error("the frame is malformed")]
    Malformed,
}

/// Measuring needs a second copy of each type's serializer, which is not worth its download to a tab.
const MEASURES: bool = cfg!(not(target_family = "wasm"));

/// Encodes `value`, prefixed with the `version` byte.
pub fn encode<T: Serialize>(version: u8, value: &T) -> Vec<u8> {
    // Measure first to avoid reallocations.
    let mut bytes = if MEASURES { Vec::with_capacity(1 + encoded_bytes(value)) } else { Vec::new() };
    bytes.push(version);
    append(&mut bytes, value);
    bytes
}

/// Appends `value` without a version byte, to encode a large value in parts.
pub fn append<T: Serialize>(bytes: &mut Vec<u8>, value: &T) {
    serialize_with_flavor(value, Append(bytes)).expect("postcard writes every type of this protocol");
}

/// Adds the encoding of `value` to a hash, without holding it in memory.
pub fn hash<T: Serialize>(hasher: &mut blake3::Hasher, value: &T) {
    serialize_with_flavor(value, Hashed(hasher)).expect("postcard writes every type of this protocol");
}

/// Returns the encoded size of `value`, excluding the version byte.
pub fn encoded_bytes<T: Serialize>(value: &T) -> usize {
    if MEASURES {
        return postcard::serialized_size(value).expect("every type of this protocol has a size");
    }

    let mut bytes = Vec::new();
    append(&mut bytes, value);
    bytes.len()
}

/// Appends whole slices to a `Vec`. Postcard's generic flavor appends one byte at a time.
struct Append<'a>(&'a mut Vec<u8>);

impl Flavor for Append<'_> {
    type Output = ();
    type PushError = Infallible;
    type FinalizeError = Infallible;

    fn try_push(&mut self, byte: u8) -> Result<(), Infallible> {
        self.0.push(byte);
        Ok(())
    }

    fn try_extend(&mut self, bytes: &[u8]) -> Result<(), Infallible> {
        self.0.extend_from_slice(bytes);
        Ok(())
    }

    fn finalize(self) -> Result<(), Infallible> {
        Ok(())
    }
}

struct Hashed<'a>(&'a mut blake3::Hasher);

impl Flavor for Hashed<'_> {
    type Output = ();
    type PushError = Infallible;
    type FinalizeError = Infallible;

    fn try_push(&mut self, byte: u8) -> Result<(), Infallible> {
        self.try_extend(&[byte])
    }

    fn try_extend(&mut self, bytes: &[u8]) -> Result<(), Infallible> {
        self.0.update(bytes);
        Ok(())
    }

    fn finalize(self) -> Result<(), Infallible> {
        Ok(())
    }
}

/// Decodes what [`encode`] wrote; `bytes_max` is the named limit for this kind of frame.
pub fn decode<T: DeserializeOwned>(version: u8, bytes: &[u8], bytes_max: usize) -> Result<T, DecodeError> {
    if bytes.len() > bytes_max {
        return Err(DecodeError::TooLarge { bytes: bytes.len(), bytes_max });
    }
    let (&theirs, body) = bytes.split_first().ok_or(DecodeError::Empty)?;
    if theirs != version {
        return Err(DecodeError::Version { ours: version, theirs });
    }
    postcard::from_bytes_exact(body).map_err(|_| DecodeError::Malformed)
}

/// Like [`decode`], but fields that use [`in_place::deserialize`] share the memory of `bytes`.
pub fn decode_in_place<T: DeserializeOwned>(
    version: u8,
    bytes: Bytes,
    bytes_max: usize,
) -> Result<T, DecodeError> {
    in_place::decode(bytes, |bytes| decode(version, bytes, bytes_max))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn decode_refuses_malformed_bytes() {
        let bytes = encode(1, &(7u32, "seven".to_owned()));
        assert_eq!(decode::<(u32, String)>(1, &bytes, 64), Ok((7, "seven".to_owned())));
        assert_eq!(decode::<(u32, String)>(2, &bytes, 64), Err(DecodeError::Version { ours: 2, theirs: 1 }));
        assert_eq!(decode::<(u32, String)>(1, &[], 64), Err(DecodeError::Empty));
        assert_eq!(
            decode::<(u32, String)>(1, &bytes, 3),
            Err(DecodeError::TooLarge { bytes: bytes.len(), bytes_max: 3 })
        );
        let mut longer = bytes.clone();
        longer.push(0);
        assert_eq!(decode::<(u32, String)>(1, &longer, 64), Err(DecodeError::Malformed));
        for cut in 1..bytes.len() {
            assert_eq!(decode::<(u32, String)>(1, &bytes[..cut], 64), Err(DecodeError::Malformed));
        }
    }
}

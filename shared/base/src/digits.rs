//! Bytes as hexadecimal or base 32 digits, for ids, keys and links.

use base32ct::{Base32Unpadded, Encoding as _};

/// Encodes in lower case.
pub fn hex(bytes: &[u8]) -> String {
    base16ct::lower::encode_string(bytes)
}

/// Accepts only lower case.
pub fn from_hex<const N: usize>(text: &str) -> Option<[u8; N]> {
    let mut bytes = [0; N];
    base16ct::lower::decode(text, &mut bytes).ok()?.try_into().ok()
}

/// RFC 4648 in lower case, without padding: short, and safe in URLs and file names.
pub fn base32(bytes: &[u8]) -> String {
    Base32Unpadded::encode_string(bytes)
}

/// Accepts capitals too.
pub fn from_base32<const N: usize>(text: &str) -> Option<[u8; N]> {
    // Otherwise the last character would have spare bits, and several texts would stand for the same bytes.
    const { assert!(N.is_multiple_of(5)) };
    if text.len() != N / 5 * 8 {
        return None;
    }

    let mut bytes = [0; N];
    Base32Unpadded::decode(text.to_ascii_lowercase(), &mut bytes).ok()?.try_into().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// From RFC 4648, section 10.
    #[test]
    fn the_encodings_are_those_of_the_standard() {
        assert_eq!([hex(b"fooba"), base32(b"fooba")], ["666f6f6261", "mzxw6ytb"]);
        assert_eq!([from_hex("666f6f6261"), from_base32("MZXW6ytb")], [Some(*b"fooba"); 2]);
    }

    #[test]
    fn other_lengths_and_characters_are_refused() {
        for text in ["", "666f6f62", "666f6f626", "666f6f626172", "666F6F6261", "666f6f62é"] {
            assert_eq!(from_hex::<5>(text), None, "{text}");
        }
        for text in ["", "m", "mzxw6yt", "mzxw6ytbo", "mzxw6yt1", "mzxw6yé"] {
            assert_eq!(from_base32::<5>(text), None, "{text}");
        }
    }
}

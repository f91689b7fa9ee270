//! Reader for JSON and JSON Lines, as a whole or as records.
//!
//! Both accept what exports contain and `serde_json` rejects: `NaN`, and half of a surrogate pair where a message was shortened.

mod data_frames;
mod flat;
mod parser;
mod whole;

pub use parser::read_records;
pub use whole::read;

/// Decodes the escapes of one string.
#[derive(Default)]
struct Escapes {
    previous_unit: u16,
    /// Whether any could be a byte of UTF-8.
    has_bytes: bool,
}

impl Escapes {
    #[inline(always)]
    fn byte(sign: u8) -> u8 {
        match sign {
            b'n' => b'\n',
            b't' => b'\t',
            b'r' => b'\r',
            b'b' | b'f' => b' ',
            other => other,
        }
    }

    /// Half of a surrogate pair yields nothing.
    fn unit(&mut self, unit: u16) -> Option<char> {
        self.has_bytes |= (0x80..0x100).contains(&unit);
        let pair = [std::mem::replace(&mut self.previous_unit, unit), unit];
        char::from_u32(unit.into()).or_else(|| char::decode_utf16(pair).last()?.ok())
    }
}

fn is_in_literal(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || b"+-.".contains(&byte)
}

const LITERAL_BYTES_MAX: usize = 1000;

fn is_literal(text: &str) -> bool {
    text.len() <= LITERAL_BYTES_MAX
        && (matches!(text, "null" | "true" | "false") || text.parse::<f64>().is_ok())
}

/// Facebook and Instagram write each byte of UTF-8 as a character: `caf\u00c3\u00a9`. Returns whether `text` was such a string.
fn repair(text: &mut String) -> bool {
    if !may_be_garbled(text) {
        return false;
    }
    let bytes: Option<Vec<u8>> = text.chars().map(|letter| u8::try_from(letter).ok()).collect();
    // `CAFÉ®` and `Gruß«` happen to be valid UTF-8 too.
    let is_evidence = |byte: &u8| matches!(byte, 0x80..=0x9F | 0xC2..=0xC7 | 0xCC..=0xDB | 0xE0..);
    let repaired =
        bytes.filter(|bytes| bytes.iter().any(is_evidence)).and_then(|bytes| String::from_utf8(bytes).ok());
    repaired.map(|repaired| *text = repaired).is_some()
}

/// Whether its first characters beyond ASCII look like the first two bytes of one.
fn may_be_garbled(text: &str) -> bool {
    let rest = &text[encoding_rs::Encoding::ascii_valid_up_to(text.as_bytes())..];
    matches!(rest.as_bytes(), [0xC3, 0x82..=0xB4, 0xC2, ..])
}

/// The length of `window.YTD.tweets.part0 =`, with which the files of an X archive begin, or 0.
pub fn assignment_bytes(head: &[u8]) -> usize {
    let end =
        head.iter().take(100).position(|byte| *byte == b'=').filter(|_| head.starts_with(b"window.YTD."));
    end.map_or(0, |end| end + 1)
}

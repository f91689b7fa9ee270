//! Sizes as people write them: `50MB`, `1GiB`, `4096`.

use bytesize::ByteSize;

pub use questions::report::{counted, thousands};

/// Reads a number of bytes with an optional decimal or binary unit.
pub fn parse(text: &str) -> Result<u64, String> {
    match text.parse() {
        // The parser saturates.
        Ok(ByteSize(u64::MAX)) => Err(format!("\"{text}\" is too large")),
        Ok(ByteSize(bytes)) => Ok(bytes),
        Err(_) => Err(format!("\"{text}\" is not a size. Examples: 4096, 50MB, 1GiB")),
    }
}

/// Writes a number of bytes for people.
pub fn show(bytes: u64) -> String {
    ByteSize(bytes).display().si().to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_are_read_with_their_units() {
        for (text, bytes) in [
            ("0", 0),
            ("17", 17),
            ("50MB", 50_000_000),
            ("2 kB", 2_000),
            ("1GiB", 1 << 30),
            ("3k", 3_000),
            ("16mib", 16 << 20),
            ("1.5GB", 1_500_000_000),
        ] {
            assert_eq!(parse(text), Ok(bytes), "{text}");
        }
        for text in ["", "MB", "-1", "5 parsecs", "99999999999999999999", "99999999999GB"] {
            assert!(parse(text).is_err(), "{text}");
        }
    }

    #[test]
    fn numbers_are_shown_in_groups() {
        assert_eq!(thousands(0), "0");
        assert_eq!(thousands(999), "999");
        assert_eq!(thousands(1_234_567), "1,234,567");
        assert_eq!([0, 1, 2000].map(|number| counted(number, "text")), ["0 texts", "1 text", "2,000 texts"]);
        assert_eq!(show(999), "999 B");
        assert_eq!(show(1_000), "1.0 kB");
        assert_eq!(show(12_345_678), "12.3 MB");
    }
}

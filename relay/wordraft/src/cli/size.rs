//! Sizes as people write them: `50MB`, `1GiB`, `4096`.

pub use questions::report::{counted, thousands};

/// Reads a number of bytes with an optional decimal or binary unit.
pub fn parse(text: &str) -> Result<u64, String> {
    let digits = text.find(|c: char| !c.is_ascii_digit()).unwrap_or(text.len());
    let (number, unit) = text.split_at(digits);
    let number: u64 = number.parse().map_err(|_| format!("\"{text}\" does not begin with a valid number"))?;
    let factor = match unit.trim().to_ascii_lowercase().as_str() {
        "" | "b" => 1,
        "k" | "kb" => 1_000,
        "m" | "mb" => 1_000_000,
        "g" | "gb" => 1_000_000_000,
        "kib" => 1 << 10,
        "mib" => 1 << 20,
        "gib" => 1 << 30,
        _ => return Err(format!("\"{unit}\" is not a unit: use kB, MB, GB, KiB, MiB or GiB")),
    };
    number.checked_mul(factor).ok_or_else(|| format!("\"{text}\" is too large"))
}

/// Writes a number of bytes for people.
pub fn show(bytes: u64) -> String {
    let (divisor, unit) = match bytes {
        0..=999 => return format!("{bytes} B"),
        1_000..=999_999 => (1e3, "kB"),
        1_000_000..=999_999_999 => (1e6, "MB"),
        _ => (1e9, "GB"),
    };
    format!("{:.1} {unit}", bytes as f64 / divisor)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_are_read_with_their_units() {
        for (text, bytes) in [("0", 0), ("17", 17), ("50MB", 50_000_000), ("2 kB", 2_000), ("1GiB", 1 << 30)]
        {
            assert_eq!(parse(text), Ok(bytes), "{text}");
        }
        for text in ["", "MB", "-1", "5 parsecs", "99999999999999999999", "99999999999GB", "1.5MB"] {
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
        assert_eq!(show(12_345_678), "12.3 MB");
    }
}

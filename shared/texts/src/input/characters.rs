//! Character references, which other markup shares with HTML, and the normal form of fields.

use html5ever::data::NAMED_ENTITIES;
use unicode_normalization::UnicodeNormalization as _;

/// A name as it is stored and compared: trimmed, and in NFC.
pub fn normalised(text: &str) -> String {
    let text = text.trim();
    if text.is_ascii() { text.to_owned() } else { text.nfc().collect() }
}

/// A field's value as cells and conditions are compared: in NFC, with single plain spaces, and as a number in ASCII digits.
pub fn normalised_value(text: &str) -> String {
    let text = text.trim();
    if text.bytes().all(|byte| byte == b' ' || byte.is_ascii_graphic()) && !text.contains("  ") {
        return text.to_owned();
    }

    let full_width_digit = |sign| char::from_digit(u32::from(sign).checked_sub('０'.into())?, 10);
    let digits: Option<String> = text.chars().map(full_width_digit).collect();
    digits.unwrap_or_else(|| {
        let spaced = text.split_whitespace().collect::<Vec<_>>().join(" ");
        if unicode_normalization::is_nfc(&spaced) { spaced } else { spaced.nfc().collect() }
    })
}

/// Resolves a character reference such as `eacute;` or `#39;`.
pub fn resolve_entity(name: &str) -> Option<char> {
    let number = match name.strip_prefix('#').and_then(|number| number.strip_suffix(';')) {
        Some(number) => match number.strip_prefix(['x', 'X']) {
            Some(number) => u32::from_str_radix(number, 16).ok()?,
            None => number.parse().ok()?,
        },
        None => NAMED_ENTITIES.get(name)?.0,
    };
    char::from_u32(number).filter(|letter| *letter != '\0')
}

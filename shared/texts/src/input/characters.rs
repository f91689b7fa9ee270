//! Character references, which other markup shares with HTML, and the normal form of fields.

use html5ever::data::NAMED_ENTITIES;
use unicode_normalization::UnicodeNormalization as _;

/// A field's name or value as it is stored and compared: trimmed, and in NFC.
pub fn normalised(text: &str) -> String {
    let text = text.trim();
    if text.is_ascii() { text.to_owned() } else { text.nfc().collect() }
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

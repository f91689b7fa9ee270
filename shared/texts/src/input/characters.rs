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
    char::from_u32(number).filter(|letter| *letter != '\0').map(as_windows_1252)
}

/// What windows-1252 has in place of the control characters 0x80 to 0x9F. Five of them stand for themselves.
const WINDOWS_SIGNS: &str = "€\u{81}‚ƒ„…†‡ˆ‰Š‹Œ\u{8D}Ž\u{8F}\u{90}‘’“”•–—˜™š›œ\u{9D}žŸ";

/// Takes a control character for the sign that Windows writes with its number, as browsers do.
pub fn as_windows_1252(letter: char) -> char {
    match letter {
        '\u{80}'..='\u{9F}' => WINDOWS_SIGNS.chars().nth(letter as usize - 0x80).unwrap_or(letter),
        _ => letter,
    }
}

/// The byte that stands for a character in Latin-1 or in windows-1252.
pub fn western_byte(letter: char) -> Option<u8> {
    let among_signs = || Some(0x80 + WINDOWS_SIGNS.chars().position(|sign| sign == letter)? as u8);
    u8::try_from(letter).ok().or_else(among_signs)
}

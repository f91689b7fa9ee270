//! Character references, superscripts and subscripts, which other markup shares with HTML.

use html5ever::data::NAMED_ENTITIES;
use std::borrow::Cow;

#[derive(Clone, Copy)]
pub enum Script {
    Super,
    Sub,
}

impl Script {
    pub fn of(name: &str) -> Option<Script> {
        match name {
            "sup" | "superscript" => Some(Script::Super),
            "sub" | "subscript" => Some(Script::Sub),
            _ => None,
        }
    }
}

/// Converts digits to ² or ₂, so that a note mark can be distinguished from its word. Sentences in small print are kept.
pub fn shift_digits(text: &str, script: Option<Script>) -> Cow<'_, str> {
    let digits = match script.filter(|_| !(text.contains(' ') && text.contains(char::is_alphabetic))) {
        Some(Script::Super) => ['⁰', '¹', '²', '³', '⁴', '⁵', '⁶', '⁷', '⁸', '⁹'],
        Some(Script::Sub) => ['₀', '₁', '₂', '₃', '₄', '₅', '₆', '₇', '₈', '₉'],
        None => return text.into(),
    };
    text.chars().map(|letter| letter.to_digit(10).map_or(letter, |digit| digits[digit as usize])).collect()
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

//! Superscripts and subscripts, which all formats write with the same digits.

use std::borrow::Cow;

/// The vertical position of text.
#[derive(Clone, Copy, Default, PartialEq)]
pub enum Script {
    #[default]
    Baseline,
    Super,
    Sub,
}

impl Script {
    /// Parses the name of an element.
    pub fn of(name: &str) -> Option<Script> {
        match name {
            "sup" | "superscript" => Some(Script::Super),
            "sub" | "subscript" => Some(Script::Sub),
            _ => None,
        }
    }

    /// Parses a distance above the baseline, such as `30000` or `-33%`.
    pub fn from_offset(offset: &str) -> Script {
        match offset.trim_end_matches('%').parse::<f32>() {
            Ok(1.0..) => Script::Super,
            Ok(..=-1.0) => Script::Sub,
            _ => Script::Baseline,
        }
    }

    /// Treats a short number as a superscript if it is raised by at least 2.5 points. LibreOffice exports superscripts
    /// of a custom size this way. Other shifts usually just align text.
    pub fn with_rise(self, half_points: i32, text: &str) -> Script {
        let is_mark = |mark: &str| mark.len() <= 3 && mark.bytes().all(|byte| byte.is_ascii_digit());
        match self {
            Script::Baseline if half_points >= 5 && text.split([',', ' ']).all(is_mark) => Script::Super,
            script => script,
        }
    }

    /// Raises or lowers digits, so that the counter can recognise note marks. Letters stay as they are, as in "1st".
    pub fn apply(self, text: &str) -> Cow<'_, str> {
        let digits = match self {
            Script::Baseline => return text.into(),
            // A sentence in small print.
            _ if text.contains(' ') && text.contains(char::is_alphabetic) => return text.into(),
            Script::Super => ['⁰', '¹', '²', '³', '⁴', '⁵', '⁶', '⁷', '⁸', '⁹'],
            Script::Sub => ['₀', '₁', '₂', '₃', '₄', '₅', '₆', '₇', '₈', '₉'],
        };
        text.chars()
            .map(|letter| letter.to_digit(10).map_or(letter, |digit| digits[digit as usize]))
            .collect()
    }
}

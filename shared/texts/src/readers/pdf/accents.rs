//! Accents that are drawn as separate glyphs.
//!
//! TeX's default fonts have no accented letters, so `é` is `´` and `e` at the same position, in either order. Only the
//! overlap distinguishes such an accent from one that is used as an apostrophe or an operator.

use super::glyph::PlacedGlyph;
use unicode_normalization::UnicodeNormalization;

/// Where an accent's middle lies, in widths of its letter. Italics shift it to the right.
const OVER_LETTER: std::ops::Range<f64> = 0.1..0.95;
/// In ems. Further up is the line above.
const RISE_MAX: f64 = 0.9;
/// The longest letter that takes another accent.
const LETTER_BYTES_MAX: usize = 8;

/// Adds `accent` to the text of `letter` if it is drawn over or under it. Returns whether it did.
pub fn combine(letter: &mut PlacedGlyph, accent: &PlacedGlyph) -> bool {
    let middle = letter.along(accent.from.midpoint(accent.to)) / letter.width();
    let rise = accent.rise(letter);
    if !OVER_LETTER.contains(&middle) || rise.abs() > RISE_MAX || letter.text.len() > LETTER_BYTES_MAX {
        return false;
    }
    let is_letter =
        letter.text.starts_with(char::is_alphabetic) && combining_mark(&letter.text, false).is_none();
    letter.text = match (letter.text.as_str(), combining_mark(&accent.text, rise < -0.1)) {
        ("l", Some(STROKE)) => "ł".to_owned(),
        ("L", Some(STROKE)) => "Ł".to_owned(),
        (text, Some(mark)) if is_letter && mark != STROKE => {
            text.replace('ı', "i").replace('ȷ', "j").chars().chain([mark]).nfc().collect()
        }
        _ => return false,
    };
    true
}

const STROKE: char = '\u{337}';

fn combining_mark(accent: &str, is_lowered: bool) -> Option<char> {
    Some(match accent.parse().ok()? {
        '.' if is_lowered => '\u{323}',
        ',' if is_lowered => '\u{326}',
        '¯' | 'ˉ' if is_lowered => '\u{331}',
        '`' | 'ˋ' => '\u{300}',
        '´' | 'ˊ' => '\u{301}',
        '^' | 'ˆ' => '\u{302}',
        '~' | '˜' => '\u{303}',
        '¯' | 'ˉ' => '\u{304}',
        '˘' => '\u{306}',
        '˙' => '\u{307}',
        '¨' => '\u{308}',
        '˚' => '\u{30A}',
        '˝' => '\u{30B}',
        'ˇ' => '\u{30C}',
        '¸' => '\u{327}',
        '˛' => '\u{328}',
        // TeX's stroke for `ł` has no Unicode mapping.
        char::REPLACEMENT_CHARACTER => STROKE,
        mark @ '\u{300}'..='\u{36F}' => mark,
        _ => return None,
    })
}

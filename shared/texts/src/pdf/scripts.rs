//! Subscript and superscript digits.
//!
//! In a PDF they are ordinary digits, smaller and off the baseline. They become Unicode's subscripts and superscripts,
//! so that the counter treats `CO₂` and `claim¹` as it does in plain text.

use super::glyph::PlacedGlyph;

const SUPERSCRIPTS: [char; 10] = ['⁰', '¹', '²', '³', '⁴', '⁵', '⁶', '⁷', '⁸', '⁹'];
const SUBSCRIPTS: [char; 10] = ['₀', '₁', '₂', '₃', '₄', '₅', '₆', '₇', '₈', '₉'];

/// Converts the raised and lowered digits of a line.
pub fn convert(line: &mut [PlacedGlyph]) {
    let mut start = 0;
    while start < line.len() {
        let (before, rest) = line.split_at_mut(start);
        let is_part = |glyph: &&PlacedGlyph| digit(glyph).is_some() && glyph.rise(&rest[0]).abs() < 0.05;
        let length = rest.iter().take_while(is_part).count();
        let (number, after) = rest.split_at_mut(length);
        convert_number(before, number, after.first());
        start += length.max(1);
    }
}

fn convert_number(before: &[PlacedGlyph], number: &mut [PlacedGlyph], next: Option<&PlacedGlyph>) {
    let (Some(first), Some(last)) = (number.first(), number.last()) else { return };
    let is_base = |base: &&PlacedGlyph| base.text != " " && first.size < 0.86 * base.size;
    let previous = before.last().filter(is_base).filter(|base| base.gap(first) < 0.25);
    let Some(base) = previous.or(next.filter(is_base).filter(|base| last.gap(base) < 0.25)) else { return };
    let digits = match first.rise(base) {
        0.15.. => SUPERSCRIPTS,
        ..-0.05 => SUBSCRIPTS,
        _ => return,
    };
    let begins_note =
        previous.is_none() && next.is_some_and(|next| next.text.starts_with(char::is_alphabetic));
    for glyph in &mut *number {
        glyph.text = digit(glyph).map(|digit| digits[digit]).into_iter().collect();
    }
    if begins_note && digits == SUPERSCRIPTS {
        number[number.len() - 1].text.push(' ');
    }
}

fn digit(glyph: &PlacedGlyph) -> Option<usize> {
    match glyph.text.as_bytes() {
        [digit @ b'0'..=b'9'] => Some(usize::from(digit - b'0')),
        _ => None,
    }
}

//! Subscripts and superscripts.
//!
//! In a PDF they are ordinary glyphs, smaller and off the baseline. Digits become Unicode's subscripts and superscripts,
//! so that the counter treats `CO₂` and `claim¹` as it does in plain text.

use super::glyph::PlacedGlyph;
use crate::readers::script::Script;

/// Relative to their base. Word processors and TeX use about two thirds.
const SIZE_MAX: f64 = 0.86;
/// In ems, like the next two. Subscripts are lowered by less than superscripts are raised.
const RAISED_MIN: f64 = 0.15;
const LEVEL_MAX: f64 = 0.05;
/// A space is wider.
const GAP_MAX: f64 = 0.25;

/// Converts the raised and lowered digits of a line.
pub fn convert(line: &mut [PlacedGlyph]) {
    let mut start = 0;
    while start < line.len() {
        let (before, rest) = line.split_at_mut(start);
        let is_part = |glyph: &&PlacedGlyph| {
            matches!(glyph.text.as_bytes(), [b'0'..=b'9']) && glyph.rise(&rest[0]).abs() < LEVEL_MAX
        };
        let length = rest.iter().take_while(is_part).count();
        let (number, after) = rest.split_at_mut(length);
        convert_number(before, number, after.first());
        start += length.max(1);
    }
}

/// Separates a word from raised letters after it, such as an author's affiliation. `1st`, `XIXe` and `Mme` stay whole.
pub fn detach_letters(line: &mut [PlacedGlyph]) {
    for at in 3..line.len() {
        let (base, mark) = (&line[at - 1], &line[at]);
        if mark.size < SIZE_MAX * base.size
            && mark.rise(base) > RAISED_MIN
            && line[at - 3..=at].iter().all(|glyph| glyph.text.starts_with(char::is_lowercase))
            && !line[at - 3..at].iter().all(|glyph| "ivx".contains(&glyph.text))
        {
            line[at - 1].text.push(' ');
        }
    }
}

fn convert_number(before: &[PlacedGlyph], number: &mut [PlacedGlyph], next: Option<&PlacedGlyph>) {
    let (Some(first), Some(last)) = (number.first(), number.last()) else { return };
    let is_base = |base: &&PlacedGlyph| base.text != " " && first.size < SIZE_MAX * base.size;
    let previous = before.last().filter(is_base).filter(|base| base.gap(first) < GAP_MAX);
    let Some(base) = previous.or(next.filter(is_base).filter(|base| last.gap(base) < GAP_MAX)) else {
        return;
    };
    let script = match first.rise(base) {
        RAISED_MIN.. => Script::Super,
        rise if rise < -LEVEL_MAX => Script::Sub,
        _ => return,
    };
    let begins_note =
        previous.is_none() && next.is_some_and(|next| next.text.starts_with(char::is_alphabetic));
    for glyph in &mut *number {
        glyph.text = script.apply(&glyph.text).into_owned();
    }
    if begins_note && script == Script::Super {
        number[number.len() - 1].text.push(' ');
    }
}

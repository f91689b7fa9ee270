//! Restores the spaces in SVG that was converted from PDF, which positions each letter and often draws no spaces.
//!
//! The font is not available, so a gap is recognised by comparing each advance with the letter's typical width.

/// Fewer do not show the size of their font.
const LETTERS_MIN: usize = 5;
/// Of an advance. Positions are written with few digits.
const ROUNDING: f32 = 0.02;
/// These three are in ems. Letters such as `i` and `t` are narrower than this.
const NARROW_LETTER_MAX: f32 = 0.4;
const MONOSPACED_WIDTH: f32 = 0.6;
/// A little less than the usual space, since the widths of letters are only estimated.
const SPACE_MIN: f32 = 0.19;

/// `positions` has the horizontal position of each letter. Otherwise the text is returned unchanged.
pub fn restore(text: String, positions: &str) -> String {
    let positions: Vec<f32> =
        positions.split([' ', ',']).filter_map(|own| own.parse().ok()).take(text.len() + 1).collect();
    if positions.len() != text.len()
        || text.len() < LETTERS_MIN
        || !text.bytes().all(|byte| byte.is_ascii_graphic())
    {
        return text;
    }
    let advances = || text.chars().zip(positions.windows(2).map(|pair| pair[1] - pair[0]));
    let narrowest = advances().map(|own| own.1).fold(f32::MAX, f32::min);
    // Helvetica's widths are near multiples too, but only its narrow letters have the smallest.
    let is_monospaced = advances().all(|own| (own.1 / narrowest + ROUNDING).fract() < 2.0 * ROUNDING)
        && advances()
            .any(|(letter, advance)| typical_width(letter) > NARROW_LETTER_MAX && advance < 1.5 * narrowest);
    let width = |letter| if is_monospaced { MONOSPACED_WIDTH } else { typical_width(letter) };
    let font_size =
        (positions[text.len() - 1] - positions[0]) / advances().map(|own| width(own.0)).sum::<f32>();
    let mut spaced = String::new();
    for (letter, advance) in advances() {
        spaced.push(letter);
        if advance / font_size > width(letter) + SPACE_MIN {
            spaced.push(' ');
        }
    }
    spaced + &text[text.len() - 1..]
}

/// As a share of the font size.
fn typical_width(letter: char) -> f32 {
    match letter {
        'i' | 'j' | 'l' | '.' | ',' | ':' | '\'' => 0.27,
        'f' | 'r' | 't' | 'I' | '-' | '(' | ')' => 0.35,
        'c' | 'e' | 's' | 'z' => 0.47,
        'm' | 'M' | 'W' => 0.88,
        'w' | 'A'..='Z' => 0.72,
        _ => 0.53,
    }
}

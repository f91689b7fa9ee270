//! Restores the spaces in SVG that was converted from PDF, which positions each letter and often draws no spaces.
//!
//! The font is not available, so a gap is recognised by comparing each advance with the letter's typical width.

/// `positions` has the horizontal position of each letter. Otherwise the text is returned unchanged.
pub fn restore(text: String, positions: &str) -> String {
    let positions: Vec<f32> =
        positions.split([' ', ',']).filter_map(|own| own.parse().ok()).take(text.len() + 1).collect();
    if positions.len() != text.len() || text.len() < 5 || !text.bytes().all(|byte| byte.is_ascii_graphic()) {
        return text;
    }
    let advances = || text.chars().zip(positions.windows(2).map(|pair| pair[1] - pair[0]));
    let narrowest = advances().map(|own| own.1).fold(f32::MAX, f32::min);
    // Helvetica's widths are near multiples too, but only its narrow letters have the smallest.
    let is_monospaced = advances().all(|own| (own.1 / narrowest + 0.02).fract() < 0.04)
        && advances().any(|(letter, advance)| typical_width(letter) > 0.4 && advance < 1.5 * narrowest);
    let width = |letter| if is_monospaced { 0.6 } else { typical_width(letter) };
    let font_size =
        (positions[text.len() - 1] - positions[0]) / advances().map(|own| width(own.0)).sum::<f32>();
    let mut spaced = String::new();
    for (letter, advance) in advances() {
        spaced.push(letter);
        if advance / font_size > width(letter) + 0.19 {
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

//! Which gaps between letters are spaces.

/// A gap is a space if it exceeds the line's letter spacing by this many ems.
pub const SPACE: f64 = 0.13;
/// The widest letter spacing, in ems, assumed for a line without explicit spaces.
const TRACKING_MAX: f64 = 0.15;

/// Whether this is a Chinese or Japanese character. These scripts use no spaces, even when set widely.
pub fn is_solid(letter: char) -> bool {
    matches!(letter, '\u{2E80}'..='\u{9FFF}' | '\u{F900}'..='\u{FAFF}' | '\u{20000}'..='\u{3FFFF}')
}

/// Estimates a line's letter spacing as the median gap, in ems.
pub fn usual(line: &str, starts: &[(usize, f64)]) -> f64 {
    let is_letter = |start: usize| {
        line[start..].starts_with(|letter: char| !letter.is_ascii() || letter.is_ascii_alphabetic())
    };
    let mut distances: Vec<f64> =
        starts.iter().skip(1).filter(|(start, _)| is_letter(*start)).map(|(_, distance)| *distance).collect();
    distances.sort_unstable_by(f64::total_cmp);
    let most = if line.contains(' ') { 1.0 } else { TRACKING_MAX };
    distances.get(distances.len() / 2).map_or(0.0, |usual| usual.clamp(0.0, most))
}

//! Arithmetic shared by the measures: 2×2 contingency tables, log-likelihood and number formatting.

use std::fmt::Write as _;

/// Returns the frequency per million words, or 0 if `words` is 0.
pub fn per_million(count: u64, words: u64) -> f64 {
    ratio(count, words) * 1e6
}

pub(crate) fn ratio(part: u64, whole: u64) -> f64 {
    if whole == 0 { 0.0 } else { part as f64 / whole as f64 }
}

/// A cell of a contingency table.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Cell {
    pub observed: f64,
    pub expected: f64,
}

/// Computes the expected frequencies of a 2×2 table from its row and column totals.
pub(crate) fn cells([[a, b], [c, d]]: [[f64; 2]; 2]) -> [Cell; 4] {
    let all = a + b + c + d;
    let cell = |observed: f64, row: f64, column: f64| Cell {
        observed,
        expected: if all > 0.0 { row * column / all } else { 0.0 },
    };
    [cell(a, a + b, a + c), cell(b, a + b, b + d), cell(c, c + d, a + c), cell(d, c + d, b + d)]
}

/// Returns the log-likelihood ratio G2. Empty cells contribute nothing.
pub(crate) fn g2(cells: &[Cell]) -> f64 {
    let terms = cells.iter().filter(|cell| cell.observed > 0.0);
    // Rounding could otherwise make the result slightly negative.
    (2.0 * terms.map(|cell| cell.observed * (cell.observed / cell.expected).ln()).sum::<f64>()).max(0.0)
}

pub(crate) fn explain_g2(cells: &[Cell]) -> String {
    let terms = cells.iter().filter(|cell| cell.observed > 0.0);
    let terms: Vec<String> = terms
        .map(|Cell { observed, expected }| {
            let (observed, expected) = (number(*observed), number(*expected));
            format!("{observed} × ln({observed} / {expected})")
        })
        .collect();
    format!("2 × ({})", terms.join(" + "))
}

/// Formats a number with thousands separators, and a precision that suits its magnitude.
pub(crate) fn number(value: f64) -> String {
    let decimals = match value.abs() {
        size if size.fract() == 0.0 || size >= 1e5 => 0,
        size if size >= 100.0 => 1,
        size if size >= 1.0 => 3,
        size if size >= 0.001 => 5,
        // Four significant digits.
        size => (3 - size.log10().floor() as i32).clamp(0, 30) as usize,
    };
    let text = format!("{:.decimals$}", value.abs());
    let (whole, fraction) = text.split_once('.').unwrap_or((&text, ""));
    let mut out = if value < 0.0 { "−".to_owned() } else { String::new() };
    for (at, digit) in whole.char_indices() {
        if at > 0 && (whole.len() - at).is_multiple_of(3) {
            out.push(',');
        }
        out.push(digit);
    }
    let fraction = fraction.trim_end_matches('0');
    if !fraction.is_empty() {
        let _to_a_string = write!(out, ".{fraction}");
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_grouped_and_short() {
        let shown = [0.0, 150.0, 99_850.0, 1_234_567.8, 126.966, -2.3219, 0.1, 0.000_003_751_2].map(number);
        assert_eq!(shown, ["0", "150", "99,850", "1,234,568", "127", "−2.322", "0.1", "0.000003751"]);
    }

    #[test]
    fn nothing_is_no_surprise() {
        assert_eq!(per_million(0, 0), 0.0);
        assert_eq!(g2(&cells([[0.0, 0.0], [0.0, 0.0]])), 0.0);
        assert_eq!(g2(&cells([[10.0, 20.0], [100.0, 200.0]])), 0.0);
    }
}

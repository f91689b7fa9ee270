//! The order of a field's values, and the groups that they form. Years are often uncertain: `c. 1790`, `1790/91`, `[1790?]`.

pub(crate) mod scale;
mod typed;

pub use scale::{Scale, compare_codes};
pub use texts::normalised;
pub(crate) use typed::Field;
pub use typed::FieldName;

use std::collections::BTreeMap;
use texts::dates::Interval;
use texts::{Date, NUMBER_DIGITS_MAX};
use unicode_normalization::UnicodeNormalization as _;

/// Words that may precede the number in a date. Months count by their first three letters too.
const QUALIFIERS: &str = "about ad after approx around before c ca cca circa early etwa hacia late nach um v vers verso vor ok ок около";
const MONTHS: &str = "january february march april may june july august september october november december";
const ERAS_BEFORE_CHRIST: [&str; 5] = [" bc", " bce", " b.c.", "v. chr.", "av. j.-c."];

/// Looks up a field, ignoring case, Unicode normalisation and surrounding space in its name.
pub fn value_of<'a>(fields: &'a BTreeMap<String, String>, name: &str) -> Option<&'a String> {
    fields.iter().find(|(known, _)| is_same_field(known, name)).map(|(_, value)| value)
}

/// Whether two names differ at most in case, Unicode normalisation and surrounding space.
pub fn is_same_field(one: &str, other: &str) -> bool {
    // A selection asks this of every text in the room, and folding is slow.
    if one.is_ascii() && other.is_ascii() {
        return one.trim().eq_ignore_ascii_case(other.trim());
    }
    let folded = |name: &str| name.trim().nfc().collect::<String>().to_lowercase();
    folded(one) == folded(other)
}

/// Returns the number that a value stands for: the value itself, the year of a date, or the number that it starts with.
///
/// ```
/// use questions::fields::number_of;
///
/// assert_eq!(["c. 1790", "1790/91", "3 May 1790"].map(number_of), [Some(1790.0); 3]);
/// assert_eq!(number_of("Catch-22"), None);
/// ```
pub fn number_of(value: &str) -> Option<f64> {
    if let Some(number) = plain_number(value) {
        return Some(number);
    }

    let value = value.to_lowercase();
    let (before, rest) = value.split_at(value.find(|letter: char| letter.is_ascii_digit())?);
    let is_qualifier =
        |word: &str| word.is_empty() || QUALIFIERS.split(' ').any(|known| known == word) || is_month(word);
    if !before.split(|letter: char| !letter.is_alphabetic()).all(is_qualifier) {
        return None;
    }

    let numbers: Vec<&str> =
        rest.split(|letter: char| !letter.is_ascii_digit()).filter(|it| !it.is_empty()).collect();
    let [first, second, third] = [0, 1, 2].map(|at| numbers.get(at).and_then(|it| plain_number(it)));
    let lengths: Vec<usize> = numbers.iter().map(|number| number.len()).collect();
    let has_month = value.split(|letter: char| !letter.is_alphabetic()).any(is_month);

    // The lengths of the runs of digits, and the sign after the first, tell the forms apart.
    let number = match (&lengths[..], rest.as_bytes().get(lengths[0])) {
        // `1790-05-03` gets a fraction, so that it sorts within its year.
        ([4, 2, ..], Some(b'-')) if second? <= 12.0 => {
            first? + (second? * 32.0 + third.unwrap_or(0.0)) / 1000.0
        }
        // `3.5.1790`
        ([..=2, ..=2, 4, ..], _) => third?,
        // `3 May 1790` and `5/1790`
        ([..=2, 4], separator) if has_month || matches!(separator, Some(b'/' | b'.')) => second?,
        // `3,5`
        ([_, 1 | 2], Some(b',')) if !has_month => plain_number(&numbers.join("."))?,
        // `12,000`
        ([..=3, 3, ..], Some(b',')) => {
            plain_number(&rest.split(|it: char| !it.is_ascii_digit() && it != ',').next()?.replace(',', ""))?
        }
        _ if rest.ends_with("century") => (first? - 1.0) * 100.0,
        _ => first?,
    };

    let is_negative = before == "-" || ERAS_BEFORE_CHRIST.iter().any(|era| rest.ends_with(era));
    Some(if is_negative { -number } else { number })
}

/// Returns the positions of sorted values on an axis, unless some have no number, share one, or are dates within a year.
pub fn positions<'a>(values: impl Iterator<Item = &'a str>) -> Option<Vec<f64>> {
    let position = |value| plain_number(value).or_else(|| number_of(value).filter(|it| it.fract() == 0.0));
    values.map(position).collect::<Option<Vec<f64>>>().filter(|all| all.is_sorted_by(|one, next| one < next))
}

fn is_month(word: &str) -> bool {
    word.len() >= 3 && MONTHS.split(' ').any(|month| month.starts_with(word))
}

fn plain_number(value: &str) -> Option<f64> {
    value.trim().parse().ok().filter(|number: &f64| number.is_finite())
}

/// Identifies a value, ignoring its case and the spelling of its number. Values with a number come first, by that number.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ValueKey {
    place: Place,
    /// What tells values in one place apart. Empty for a plain number.
    text: String,
}

/// Where a value stands on its field's [scale](scale::Scale).
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Place {
    /// With its nanoseconds and its zone.
    Date(Interval, [i64; 2]),
    /// Sorts like its parts.
    Code(String),
    /// An integer that sorts like the number.
    Number(i64),
    Nowhere,
}

impl ValueKey {
    /// The key of a value.
    pub fn of(value: &str) -> ValueKey {
        let ordered = |number: f64| number.abs().to_bits().cast_signed() * if number < 0.0 { -1 } else { 1 };
        let is_long_id = value.len() > NUMBER_DIGITS_MAX && value.bytes().all(|byte| byte.is_ascii_digit());
        let is_number = plain_number(value).is_some() && !is_long_id;
        ValueKey {
            place: number_of(value).map_or(Place::Nowhere, |number| Place::Number(ordered(number))),
            text: if is_number { String::new() } else { value.to_lowercase() },
        }
    }

    fn of_date(Date { interval, nanos, offset, words, .. }: Date) -> ValueKey {
        ValueKey { place: Place::Date(interval, [nanos, offset].map(Option::unwrap_or_default)), text: words }
    }

    fn date(&self) -> Option<Interval> {
        if let Place::Date(interval, _) = self.place { Some(interval) } else { None }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn grouped(values: &[Option<&str>]) -> Vec<String> {
        let field = Field::plain(values.iter().map(|value| value.map(str::to_owned)).collect());
        let shown = |(value, texts): (Option<String>, Vec<usize>)| {
            format!("{}{:?}", value.unwrap_or_default(), texts.iter().map(|at| at + 1).collect::<Vec<_>>())
        };
        field.indexes().into_iter().map(shown).collect()
    }

    #[test]
    fn groups_sort_as_numbers_or_names_and_texts_without_a_value_come_last() {
        let years = [None, Some("1815"), Some("95"), Some("1815"), Some("-3"), None];
        assert_eq!(grouped(&years), ["-3[5]", "95[3]", "1815[2, 4]", "[1, 6]"]);
        assert_eq!(
            grouped(&["Joyce", "95", "austen", "joyce"].map(Some)),
            ["95[2]", "austen[3]", "Joyce[1, 4]"]
        );
        let numbers = ["0", "-2.5", "1e1", "-0", "10", "-10"].map(Some);
        assert_eq!(grouped(&numbers), ["-10[6]", "-2.5[2]", "0[1, 4]", "1e1[3, 5]"]);
        assert!(grouped(&[]).is_empty());
    }

    #[test]
    fn uncertain_years_sort_by_their_number_and_names_alphabetically() {
        let years = ["1815", "c. 1790", "unknown", "800", "1790/91", "1790"].map(Some);
        assert_eq!(
            grouped(&years),
            ["800[4]", "1790[6]", "1790/91[5]", "c. 1790[2]", "1815[1]", "unknown[3]"]
        );
        assert_eq!(grouped(&["Zola", "Émile", "Austen"].map(Some)), ["Austen[3]", "Émile[2]", "Zola[1]"]);
        let numbers =
            ["[1790?]", "um 1790", "1790s", "3. Mai 1790", "3.5.1790", "Sept. 1790", "44 BC", "7a", "B12"];
        let year = Some(1790.0);
        assert_eq!(
            numbers.map(number_of),
            [year, year, year, year, year, year, Some(-44.0), Some(7.0), None]
        );
    }

    #[test]
    fn quantities_and_dates_have_numbers_too() {
        let values = ["10,000", "50-100", "-5 °C", "18th century", "1790-91"];
        assert_eq!(values.map(number_of), [10_000.0, 50.0, -5.0, 1700.0, 1790.0].map(Some));
        let dates = ["1813", "1813-01-01", "1813-02", "1813-12-31", "1814"].map(number_of);
        assert!(dates.is_sorted_by(|one, next| one < next));
    }

    #[test]
    fn an_axis_needs_distinct_numbers() {
        let axis = |values: &str| positions(values.split('|'));
        assert_eq!(axis("0.5|c. 1790|1815/16"), Some(vec![0.5, 1790.0, 1815.0]));
        assert_eq!(["7a|7b", "2024-01|2024-02", "1790|unknown"].map(axis), [None, None, None]);
    }
}

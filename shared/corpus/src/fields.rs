//! The order of a field's values, and the groups that they form.

pub(crate) mod scale;
mod typed;

pub use scale::{Scale, compare_codes};
pub use texts::{normalised, normalised_value};
pub use typed::{Field, FieldName};

use std::collections::BTreeMap;
use texts::dates::Interval;
use texts::{Date, Notation, Quantity, TypeTally};

/// Looks up a field, ignoring case, Unicode normalisation and spacing in its name.
pub fn value_of<'a>(fields: &'a BTreeMap<String, String>, name: &str) -> Option<&'a String> {
    fields.iter().find(|(known, _)| is_same_field(known, name)).map(|(_, value)| value)
}

/// Whether two names differ at most in case, Unicode normalisation and spacing.
pub fn is_same_field(one: &str, other: &str) -> bool {
    // A selection asks this of every text in the room, and folding is slow.
    let is_simple = |name: &str| name.is_ascii() && !name.contains("  ");
    if is_simple(one) && is_simple(other) {
        return one.trim().eq_ignore_ascii_case(other.trim());
    }
    let folded = |name: &str| normalised_value(name).to_lowercase();
    folded(one) == folded(other)
}

/// Returns the number in a label that stands without its field. The values of a field are read by its [`Scale`].
///
/// ```
/// use corpus::fields::number_of;
///
/// assert_eq!(["c. 1790", "1790/91", "3 May 1790"].map(number_of), [Some(1790.0); 3]);
/// assert_eq!(number_of("Catch-22"), None);
/// ```
pub fn number_of(label: &str) -> Option<f64> {
    notation_of(&[label]).read(label).map(Quantity::position)
}

/// Returns the positions of sorted values on an axis, unless some have no number, share one, or are dates within a year.
pub fn positions<'a>(values: impl Iterator<Item = &'a str>) -> Option<Vec<f64>> {
    let values: Vec<&str> = values.collect();
    let notation = notation_of(&values);
    let position = |value: &&str| {
        let Quantity { low, high, is_plain } = notation.read(value)?;
        (low == high && (is_plain || low.fract() == 0.0)).then_some(low)
    };
    values
        .iter()
        .map(position)
        .collect::<Option<Vec<f64>>>()
        .filter(|all| all.is_sorted_by(|one, next| one < next))
}

fn notation_of(values: &[&str]) -> Notation {
    TypeTally::of(&mut values.iter().map(|value| (*value, 1))).numbers.notation()
}

/// Identifies a value, ignoring its case, its spacing and the spelling of its number. Values with a number come first, by that number.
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
    /// The key of a value that stands without its field.
    pub fn of(value: &str) -> ValueKey {
        Scale::default().key(value)
    }

    fn of_quantity(value: &str, quantity: Option<Quantity>) -> ValueKey {
        let ordered = |number: f64| number.abs().to_bits().cast_signed() * if number < 0.0 { -1 } else { 1 };
        let is_plain = quantity.is_some_and(|quantity| quantity.is_plain);
        ValueKey {
            place: quantity.map_or(Place::Nowhere, |quantity| Place::Number(ordered(quantity.position()))),
            text: if is_plain { String::new() } else { value.to_lowercase() },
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
    use crate::storage::{Machine, Source, Stream, Visit};
    use crate::{Corpus, Error, Scan, Text};

    /// Fields are known without reading a text.
    struct Unread;

    impl Machine for Unread {}

    impl Source for Unread {
        fn machine(&self) -> &dyn Machine {
            self
        }
    }

    impl Stream for Unread {
        fn read<'v>(
            &self,
            _: &Scan,
            _: &(dyn Fn() -> Box<dyn Visit + 'v> + Sync),
        ) -> Result<Vec<(Text, usize)>, Error> {
            unreachable!()
        }
    }

    fn grouped(values: &[Option<&str>]) -> Vec<String> {
        let text = |value: &Option<&str>| {
            let fields = value.iter().map(|value| ("key".to_owned(), (*value).to_owned())).collect();
            Text { fields: std::sync::Arc::new(fields), ..Text::default() }
        };
        let corpus = Corpus::of_stream(&Unread, words::Mode::Words);
        corpus.note_texts(values.iter().map(text).collect()).unwrap();
        let field = Field::read(&corpus, "key").unwrap();
        let shown = |(value, texts): (Option<String>, Vec<usize>)| {
            format!("{}{:?}", value.unwrap_or_default(), texts.iter().map(|at| at + 1).collect::<Vec<_>>())
        };
        field.groups().into_iter().map(shown).collect()
    }

    #[test]
    fn groups_sort_as_numbers_or_names_and_texts_without_a_value_come_last() {
        let years = [None, Some("1815"), Some("95"), Some("1815"), Some("-3"), None];
        assert_eq!(grouped(&years), ["-3[5]", "95[3]", "1815[2, 4]", "[1, 6]"]);
        assert_eq!(
            grouped(&["Joyce", "95", "austen", "joyce"].map(Some)),
            ["95[2]", "austen[3]", "Joyce[1, 4]"]
        );
        let numbers = ["0", "-2.5", "1e+1", "-0", "10", "-10"].map(Some);
        assert_eq!(grouped(&numbers), ["-10[6]", "-2.5[2]", "0[1, 4]", "1e+1[3, 5]"]);
        assert_eq!(grouped(&["1E2", "10E1", "100"].map(Some)).len(), 3);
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

//! Decides what the values of a column are.

mod codes;

pub use codes::{Codes, NUMBER_DIGITS_MAX, is_code};

use super::dates::DateTally;
use codes::CodeTally;
use serde::{Deserialize, Serialize};

/// A column with more different values is useless for grouping.
const CATEGORIES_MAX: usize = 200;

/// What most values of a field are.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum FieldType {
    /// Months, days or times.
    Date,
    /// Numbers, also years.
    Number,
    /// A few values that recur.
    Category,
    /// Versions such as `2.10`, and ids that are too long for a number. They consist of digits and dots.
    Code,
    /// Anything else.
    #[default]
    #[serde(other)]
    Text,
}

impl FieldType {
    /// Its name in JSON.
    pub fn as_str(self) -> &'static str {
        match self {
            FieldType::Date => "date",
            FieldType::Number => "number",
            FieldType::Category => "category",
            FieldType::Code => "code",
            FieldType::Text => "text",
        }
    }
}

/// Collects what the values of a field say about its type. A few values such as `n/a` change nothing.
#[derive(Default)]
pub struct TypeTally {
    /// What they say about dates.
    pub dates: DateTally,
    codes: CodeTally,
    values: usize,
    numbers: usize,
}

impl TypeTally {
    /// Takes different values with their frequencies.
    pub fn of<'a>(values: &mut (dyn Iterator<Item = (&'a str, usize)> + '_)) -> TypeTally {
        let mut tally = TypeTally::default();
        for (value, times) in values {
            tally.add(value, times);
        }
        tally
    }

    /// Takes a value that occurs so many `times`.
    pub fn add(&mut self, value: &str, times: usize) {
        let is_number = value.bytes().all(|byte| b"0123456789+-.,eE".contains(&byte))
            && value.replace(',', "").parse::<f64>().is_ok();
        self.values += times;
        self.numbers += times * usize::from(is_number);
        self.dates.add_times(value, times);
        self.codes.add(value, times);
    }

    /// Whether the field with this `name` has codes. Dates such as `17.10.2023` are none.
    pub fn codes(&self, name: &str) -> Codes<'_> {
        self.codes.verdict(name, self.values, self.dates.are_dates())
    }

    /// Whether its numbers look like versions, although nothing shows that they are.
    pub fn may_be_versions(&self) -> bool {
        self.codes.may_be_versions()
    }

    /// Whether most values are numbers.
    pub fn are_numbers(&self) -> bool {
        2 * self.numbers > self.values
    }

    /// Whether most values look like dates, but too few can be read.
    pub fn has_unread_dates(&self) -> bool {
        self.dates.has_unread_dates()
    }

    /// The type of the field with this `name`.
    pub fn field_type(&self, name: &str, different_values: usize) -> FieldType {
        if matches!(self.codes(name), Codes::Certain | Codes::Likely(_)) {
            FieldType::Code
        } else if self.dates.are_dates() {
            FieldType::Date
        } else if self.are_numbers() {
            FieldType::Number
        } else if (1..=CATEGORIES_MAX.min(self.values / 2)).contains(&different_values) {
            FieldType::Category
        } else {
            FieldType::Text
        }
    }
}

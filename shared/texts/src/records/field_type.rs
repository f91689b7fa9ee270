//! Decides what the values of a column are.

mod amount;
mod calendar;
mod codes;
mod numbers;
mod years;

pub use amount::DecimalMark;
pub use calendar::Calendar;
pub use codes::{Codes, is_code};
pub use numbers::{Notation, NumberTally, Quantity};

use super::dates::DateTally;
use calendar::CalendarTally;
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
    /// What they say about numbers.
    pub numbers: NumberTally,
    codes: CodeTally,
    calendar: CalendarTally,
    values: usize,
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
        self.values += times;
        self.numbers.add(value, times);
        self.calendar.add(value, times);
        self.dates.add_times(value, times);
        self.codes.add(value, times);
    }

    /// Whether the field with this `name` has codes. Dates such as `17.10.2023` are none, nor are numbers such as `1.200.000`.
    pub fn codes(&self, name: &str) -> Codes<'_> {
        self.codes.verdict(name, self.values, self.dates.are_dates() || self.numbers.has_only_grouping_dots())
    }

    /// The months or weekdays that its values name.
    pub fn calendar(&self) -> Option<Calendar> {
        self.calendar.verdict()
    }

    /// Whether its numbers look like versions, although nothing shows that they are.
    pub fn may_be_versions(&self) -> bool {
        self.codes.may_be_versions()
    }

    /// Whether most values are numbers.
    pub fn are_numbers(&self) -> bool {
        2 * self.numbers.numbers > self.values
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

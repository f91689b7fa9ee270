//! Decides what the values of a column are.

use crate::records::dates::DateTally;
use serde::{Deserialize, Serialize};

/// A column with more different values is useless for grouping.
const CATEGORIES_MAX: usize = 200;

/// What most values of a field are.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum FieldType {
    /// Months, days or times.
    Date,
    /// Numbers, also years.
    Number,
    /// A few values that recur.
    Category,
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
            FieldType::Text => "text",
        }
    }
}

#[derive(Default)]
pub struct TypeTally {
    pub dates: DateTally,
    values: usize,
    numbers: usize,
}

impl TypeTally {
    pub fn add(&mut self, value: &str) {
        let is_number = value.bytes().all(|byte| b"0123456789+-.,eE".contains(&byte))
            && value.replace(',', "").parse::<f64>().is_ok();
        self.values += 1;
        self.numbers += usize::from(is_number);
        self.dates.add(value);
    }

    /// A few values such as `n/a` change nothing.
    pub fn field_type(&self, different_values: usize) -> FieldType {
        if self.dates.are_dates() {
            FieldType::Date
        } else if 2 * self.numbers > self.values {
            FieldType::Number
        } else if (1..=CATEGORIES_MAX.min(self.values / 2)).contains(&different_values) {
            FieldType::Category
        } else {
            FieldType::Text
        }
    }
}

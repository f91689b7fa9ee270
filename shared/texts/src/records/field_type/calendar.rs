//! Columns of months or weekdays by name. A single `May` may be a person, so all values of a field decide together.

use super::amount::is_among;
use crate::records::dates::words::{languages, month, weekday};
use std::collections::{BTreeMap, BTreeSet};

/// A column with more different values has other things than months.
const SPELLINGS_MAX: usize = 64;
/// No month or weekday has a longer name.
const NAME_BYTES_MAX: usize = 32;
/// At most one value in this many may be something else.
const MISTAKE_RATIO: usize = 10;
/// Two letters may be a country or a state, unless so many different weekdays occur.
const SHORT_NAMES_MIN: usize = 3;
/// These stand for a missing value, and say nothing about the others.
const PLACEHOLDERS: &str = "- ? n/a na nan none null other unknown total all";

/// The names that the values of a field are.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Calendar {
    /// From January to December.
    Months {
        /// Whether `listopad` is October, as in Croatia.
        is_croatian: bool,
    },
    /// From Monday to Sunday.
    Weekdays {
        /// The number of the language, which decides whether `do` is a Thursday or a Sunday.
        language: usize,
    },
}

impl Calendar {
    /// The number of a month or a weekday, from 1. A bound may be in English, whatever the field's language is.
    pub fn read(self, value: &str) -> Option<u8> {
        let name = name_in(value);
        self.read_own(&name)
            .or_else(|| weekday(&name, 0).filter(|_| matches!(self, Calendar::Weekdays { .. })))
    }

    fn read_own(self, name: &str) -> Option<u8> {
        match self {
            Calendar::Months { is_croatian } => {
                month(name, is_croatian).filter(|_| !name.contains([' ', '|']))
            }
            Calendar::Weekdays { language } => weekday(name, language),
        }
    }
}

fn name_in(value: &str) -> String {
    let lower = crate::input::normalised(value).to_lowercase();
    lower.trim_end_matches('.').trim_end_matches("-feira").to_owned()
}

/// Keeps the different values while they are few. Looking up each value of a large column would be slow.
#[derive(Default)]
pub struct CalendarTally {
    values: BTreeMap<String, usize>,
    others: usize,
}

impl CalendarTally {
    pub fn add(&mut self, value: &str, times: usize) {
        if self.values.len() > SPELLINGS_MAX
            || value.len() > NAME_BYTES_MAX
            || value.starts_with(char::is_numeric)
        {
            self.others += times;
        } else if let Some(known) = self.values.get_mut(value) {
            *known += times;
        } else {
            self.values.insert(value.to_owned(), times);
        }
    }

    pub fn verdict(&self) -> Option<Calendar> {
        if self.values.len() > SPELLINGS_MAX {
            return None;
        }
        let names = self.values.iter().map(|(value, times)| (name_in(value), *times));
        let names: Vec<_> = names.filter(|(name, _)| !is_among(PLACEHOLDERS, name)).collect();
        let all = self.others + names.iter().map(|(_, times)| times).sum::<usize>();

        let fitting = |calendar: Calendar| {
            let known =
                names.iter().filter_map(|(name, times)| Some((calendar.read_own(name)?, name, *times)));
            let known: Vec<_> = known.collect();
            let different: BTreeSet<u8> = known.iter().map(|(number, ..)| *number).collect();
            let is_telling =
                different.len() >= SHORT_NAMES_MIN || known.iter().any(|(_, name, _)| name.len() > 2);
            if is_telling { known.iter().map(|(.., times)| times).sum() } else { 0 }
        };
        let months = [false, true].map(|is_croatian| Calendar::Months { is_croatian });
        let calendars = months.into_iter().chain(languages().map(|language| Calendar::Weekdays { language }));
        let (best, misfits) =
            calendars.map(|it| (it, all - fitting(it))).min_by_key(|(_, misfits)| *misfits)?;
        (misfits < all && MISTAKE_RATIO * misfits <= all).then_some(best)
    }
}

#[cfg(test)]
mod tests {
    use super::super::TypeTally;

    #[test]
    fn a_column_has_months_or_weekdays_only_if_nearly_all_its_values_are() {
        for (values, expected) in [
            ("March|jan.|Sept|n/a", Some(vec![3, 1, 9])),
            ("Dezember|März|Mai", Some(vec![12, 3, 5])),
            ("listopad|styczeń", Some(vec![11, 1])),
            ("listopad|siječanj", Some(vec![10, 1])),
            ("Sun|Monday|Thurs", Some(vec![7, 1, 4])),
            ("Do|Mo|Di", Some(vec![4, 1, 2])),
            ("do|lu|ma", Some(vec![7, 1, 2])),
            ("mar.|lun.", Some(vec![2, 1])),
            ("terça-feira|domingo", Some(vec![2, 7])),
            ("火曜日|月曜日", Some(vec![2, 1])),
            ("May|April|Zoe|June", None),
            ("FR|SA", None),
            ("n/a", None),
        ] {
            let calendar = TypeTally::of(&mut values.split('|').map(|value| (value, 1))).calendar();
            let numbers = calendar.map(|it| values.split('|').filter_map(|value| it.read(value)).collect());
            assert_eq!(numbers, expected, "{values}");
        }
    }
}

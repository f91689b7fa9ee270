//! Tells versions and long ids from numbers. `2.10` follows `2.9` as a version, but is `2.1` as a number.

/// A floating-point number keeps this many digits.
pub const NUMBER_DIGITS_MAX: usize = 15;
/// If fewer than one value in this many has two dots, those may be mistyped numbers.
const TWO_DOTS_RATIO: usize = 10;
/// The part after the dot has no more digits in a version. It has in a measurement.
const MINOR_DIGITS_MAX: usize = 3;
/// No program has as many releases with two parts.
const PAIRS_MAX: usize = 2000;
/// Prices and scores end like this. Versions count up, so among them such a value has a neighbour.
const ROUND_FRACTIONS: [u32; 5] = [25, 50, 75, 95, 99];
/// A field with one of these in its name has no decimal numbers.
const NAMES: [&str; 3] = ["version", "release", "build"];

/// Whether a value consists of digits, with single dots between them.
pub fn is_code(value: &str) -> bool {
    value.split('.').all(|part| !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_digit()))
}

/// Whether a field has codes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Codes<'a> {
    /// It has numbers, dates or words.
    No,
    /// Its values can be versions or decimal numbers. Further values may decide.
    Open,
    /// This value suggests it, but the others could be decimal numbers.
    Likely(&'a str),
    /// It has.
    Certain,
}

#[derive(Default)]
pub struct CodeTally {
    /// The values that consist of digits and dots.
    codes: usize,
    /// Those with several dots, and the first of them.
    versions: usize,
    first_version: String,
    has_long_id: bool,
    has_one_dot: bool,
    /// The different values with one dot, in the order of their parts. They are no longer collected once one is surely a number.
    pairs: Vec<([u32; 2], String)>,
    has_decimal: bool,
}

impl CodeTally {
    pub fn add(&mut self, value: &str, times: usize) {
        if !is_code(value) {
            self.has_decimal |= value.strip_prefix('-').is_some_and(is_code);
            return;
        }

        self.codes += times;
        match value.split_once('.') {
            None => self.has_long_id |= value.len() > NUMBER_DIGITS_MAX,
            Some((_, rest)) if rest.contains('.') => {
                self.versions += times;
                if self.first_version.is_empty() {
                    value.clone_into(&mut self.first_version);
                }
            }
            Some((major, minor)) => self.add_pair(major, minor, value),
        }
    }

    fn add_pair(&mut self, major: &str, minor: &str, value: &str) {
        self.has_one_dot = true;
        let is_padded = minor.len() > 1 && minor.starts_with('0');
        self.has_decimal |= is_padded || minor.len() > MINOR_DIGITS_MAX || self.pairs.len() == PAIRS_MAX;

        if let (false, Ok(major), Ok(minor)) = (self.has_decimal, major.parse(), minor.parse())
            && let Err(at) = self.find([major, minor])
        {
            self.pairs.insert(at, ([major, minor], value.to_owned()));
        }
    }

    fn find(&self, parts: [u32; 2]) -> Result<usize, usize> {
        self.pairs.binary_search_by_key(&parts, |(parts, _)| *parts)
    }

    /// `values` is the number of all values.
    pub fn verdict(&self, name: &str, values: usize, are_dates: bool) -> Codes<'_> {
        let name = name.to_ascii_lowercase();
        let mut words = name.split(|sign: char| !sign.is_alphabetic());
        // `appVersion` has versions, but `conversion` and `release date` have none.
        let is_named = words
            .next_back()
            .is_some_and(|word| NAMES.iter().any(|it| word.ends_with(it)) && word != "conversion");

        if 2 * self.codes <= values || are_dates && !name.ends_with(NAMES[0]) {
            return Codes::No;
        }
        let is_named = is_named && (self.has_one_dot || self.versions > 0);
        if is_named || self.has_long_id && !self.has_one_dot || TWO_DOTS_RATIO * self.versions >= self.codes {
            return Codes::Certain;
        }

        let has = |major: u32, minor: u32| self.find([major, minor]).is_ok();
        let is_price = |([major, minor], _): &([u32; 2], String)| {
            ROUND_FRACTIONS.contains(minor) && !has(*major, minor - 1) && !has(*major, minor + 1)
        };
        if self.has_decimal {
            return Codes::No;
        }
        if self.pairs.iter().any(is_price) {
            return Codes::Open;
        }

        // A program that prints numbers does not write both 2.1 and 2.10, nor 2.9 and 2.10.
        let is_telling = |([major, minor], _): &&([u32; 2], String)| {
            *minor > 0 && minor % 10 == 0 && (has(*major, minor / 10) || *minor == 10 && has(*major, 9))
        };
        match self.pairs.iter().find(is_telling) {
            _ if self.has_long_id || self.versions > 0 && !self.has_one_dot => Codes::Certain,
            Some((_, value)) => Codes::Likely(value),
            None if self.versions > 0 => Codes::Likely(&self.first_version),
            None if self.has_one_dot => Codes::Open,
            None => Codes::No,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::TypeTally;
    use super::*;

    #[test]
    fn versions_and_long_ids_are_codes_but_prices_and_years_are_not() {
        for (name, values, expected) in [
            ("a", "2.1|2.9|2.10|2.11", Codes::Likely("2.10")),
            ("a", "1.4|1.40|n/a", Codes::Likely("1.40")),
            ("a", "3.1|3.1.1|3.2", Codes::Certain),
            ("a", "1180000000000000001|7", Codes::Certain),
            ("appVersion", "3.2|3.12", Codes::Certain),
            ("version", "1.2.10|1.10.10", Codes::Certain),
            ("conversion", "3.2|3.12", Codes::Open),
            ("a", "1990|1990.0|1991.0", Codes::Open),
            ("a", "2.5|2.50|3.75", Codes::Open),
            ("a", "2.1|2.10|2.05", Codes::No),
            ("a", "0.30000000000000004|0.1", Codes::No),
            ("release", "17.10.2023|18.10.2023", Codes::No),
            ("a", "007|7", Codes::No),
        ] {
            let tally = TypeTally::of(&mut values.split('|').map(|value| (value, 1)));
            assert_eq!(tally.codes(name), expected, "{name}: {values}");
        }
    }
}

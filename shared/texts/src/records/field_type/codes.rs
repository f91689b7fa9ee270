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
/// The last words of names that suggest versions, besides `version` itself. An energy's release has decimal numbers.
const MAY_HAVE_VERSIONS: [&str; 2] = ["release", "build"];
/// Decimal numbers are spread evenly, so some have a larger fraction than this. Few programs have as many minor versions.
const USUAL_MINOR_MAX: u32 = 30;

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

    /// Whether values that are read as numbers look like 3.8, 3.11 and 3.12.
    pub fn may_be_versions(&self) -> bool {
        let highest = self.pairs.iter().map(|([_, minor], _)| *minor).max().unwrap_or(0);
        !self.has_decimal && highest <= USUAL_MINOR_MAX
    }

    /// `values` is the number of all values. If they are dates or have thousands, their dots `are_explained`.
    pub fn verdict(&self, name: &str, values: usize, are_explained: bool) -> Codes<'_> {
        let word = last_word(name);
        let is_version = word == "version";
        if 2 * self.codes <= values || are_explained && !is_version {
            return Codes::No;
        }

        let has = |major: u32, minor: u32| self.find([major, minor]).is_ok();
        let is_price = |([major, minor], _): &([u32; 2], String)| {
            ROUND_FRACTIONS.contains(minor) && !has(*major, minor - 1) && !has(*major, minor + 1)
        };
        let has_prices = self.pairs.iter().any(is_price);
        let has_versions = TWO_DOTS_RATIO * self.versions >= self.codes;
        let is_named =
            is_version || MAY_HAVE_VERSIONS.contains(&word.as_str()) && !self.has_decimal && !has_prices;
        if is_named && (self.has_one_dot || self.versions > 0)
            || self.has_long_id && !self.has_one_dot
            || has_versions && (2 * self.versions > self.codes || !self.has_decimal && !has_prices)
        {
            return Codes::Certain;
        }

        if self.has_decimal {
            return Codes::No;
        }
        if has_prices {
            return if has_versions { Codes::Likely(&self.first_version) } else { Codes::Open };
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

/// In lower case. `appVersion` and `app_version` end with "version", but `conversion` does not.
fn last_word(name: &str) -> String {
    let word = name.rsplit(|sign: char| !sign.is_alphabetic()).next().unwrap_or_default();
    let start = if word.contains(char::is_lowercase) { word.rfind(char::is_uppercase) } else { None };
    let word = word[start.unwrap_or(0)..].to_lowercase();
    ["app", "os", "api"].iter().find_map(|start| word.strip_prefix(start)).unwrap_or(&word).to_owned()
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
            ("extraversion", "3.5|3.25|3.75", Codes::Open),
            ("energy_release", "0.05|0.3", Codes::No),
            ("a", "3.5|2.05|3.25|1.2.3", Codes::No),
            ("a", "007|7", Codes::No),
        ] {
            let tally = TypeTally::of(&mut values.split('|').map(|value| (value, 1)));
            assert_eq!(tally.codes(name), expected, "{name}: {values}");
        }
    }
}

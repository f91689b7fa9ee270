//! Numbers as tables spell them. All values of a field together decide the decimal mark and the unit.

use super::amount::{Amount, DecimalMark, is_among};
use super::codes::{NUMBER_DIGITS_MAX, is_code};
use super::years::{without_qualifiers, year_of};
use crate::records::dates::words::month;
use std::collections::BTreeMap;

/// Fewer than one value in this many is a mistake, and says nothing about its column.
const MISTAKE_RATIO: usize = 10;
/// The different units that are counted. A column with more has no common one.
const UNITS_MAX: usize = 32;
/// The highest point of a scale whose points have names.
const POINT_MAX: u8 = 10;
/// After a number, these are units and never the names of points. They are spelt as [`stem`] leaves them.
const MEASURES: &str = "sec second min minut h hr hour day week month year yr stund tag woch monat jahr \
    mg g kg lb oz mm cm m km mil ml l kb mb gb tb";
/// With these, a unit may have a number of its own, as in `4 out of 5 stars`.
const OUT_OF: &str = "out of von sur de su";

/// The numbers that a value may stand for: `18-24` is any from 18 to 24.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Quantity {
    /// The least of them, which may be infinite.
    pub low: f64,
    /// The greatest of them, which may be infinite.
    pub high: f64,
    /// Whether the value is nothing but its number, so that it is the same as any other spelling of that.
    pub is_plain: bool,
}

impl Quantity {
    /// One number that is named in some way.
    pub fn at(number: f64) -> Quantity {
        Quantity { low: number, high: number, is_plain: false }
    }

    /// Where it stands among others.
    pub fn position(self) -> f64 {
        if self.low.is_finite() { self.low } else { self.high }
    }
}

/// What stands next to the numbers of a column.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Unit {
    #[default]
    None,
    /// The unit that most have, by its [`unit_key`].
    Common(u64),
    /// Each has its own name, as in `1 Poor` and `5 Excellent`.
    Names,
}

/// How the numbers of a field are read.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Notation {
    /// The likelier decimal mark.
    pub mark: DecimalMark,
    /// Whether the values allow the other mark too.
    is_guess: bool,
    /// Whether some values have a dot that may separate thousands.
    has_grouping_dots: bool,
    /// Whether values are like `2A` and `10E1`, so that `12K` and `1E2` are no numbers either.
    has_codes: bool,
    /// Whether values are like `1.2k`, so that `3m` is three million.
    has_multipliers: bool,
    unit: Unit,
}

impl Notation {
    /// The same with a mark that the user has stated.
    pub fn with_mark(self, mark: DecimalMark) -> Notation {
        Notation { mark, is_guess: false, has_grouping_dots: true, ..self }
    }

    /// The other notation that the values allow. Programs write `1.125` far more often than people write `1.125` for 1125, so for
    /// those there is one only if the user `thinks_of_thousands`.
    pub fn rival(self, thinks_of_thousands: bool) -> Option<Notation> {
        let is_usual = self.mark == DecimalMark::Point && self.has_grouping_dots && !thinks_of_thousands;
        (self.is_guess && !is_usual).then(|| self.with_mark(self.mark.other()))
    }

    /// Reads a value of the field. What is not understood as a whole has no number.
    pub fn read(self, value: &str) -> Option<Quantity> {
        let value = value.trim();
        if let Some(amount) = Amount::of(value).filter(|it| it.rest.is_empty() && it.currency.is_empty())
            && let Some(number) = self.number(amount)
        {
            let is_id = value.len() > NUMBER_DIGITS_MAX && value.bytes().all(|byte| byte.is_ascii_digit());
            return Some(Quantity { is_plain: !is_id, ..Quantity::at(number) });
        }
        if !value.bytes().any(|byte| byte.is_ascii_digit()) {
            return None;
        }
        if let Some(year) = year_of(value) {
            return Some(Quantity::at(year));
        }

        // Accountants write a loss in brackets. `(3)` may be a footnote.
        let value = without_qualifiers(value);
        if let Some(loss) = value.strip_prefix('(').and_then(|it| it.strip_suffix(')')) {
            let is_money = !loss.bytes().all(|byte| byte.is_ascii_digit());
            return self.bound(loss).filter(|_| is_money).map(|loss| Quantity::at(-loss));
        }
        self.range(value).or_else(|| self.bound(value).map(Quantity::at))
    }

    /// Reads one exact number, such as the bound of a condition. It may have the field's unit.
    pub fn bound(self, text: &str) -> Option<f64> {
        let amount = self.scaled(Amount::of(text.trim())?);
        self.number(amount).filter(|_| self.has_own_unit(amount))
    }

    fn number(self, amount: Amount<'_>) -> Option<f64> {
        // A script's `1.125` keeps its meaning in a column with decimal commas, unless that has such values itself.
        let has_point = !self.has_grouping_dots && !amount.digits.contains(',');
        let mark = if has_point { DecimalMark::Point } else { self.mark };
        amount.number(mark).or_else(|| amount.number(mark.other()))
    }

    fn scaled(self, amount: Amount<'_>) -> Amount<'_> {
        if self.has_codes {
            return amount;
        }
        amount.with_multiplier(self.has_multipliers).or_else(|| amount.with_exponent()).unwrap_or(amount)
    }

    fn has_own_unit(self, amount: Amount<'_>) -> bool {
        let is_bare = amount.currency.is_empty() && amount.rest.is_empty();
        is_bare
            || has_label(amount)
            || match self.unit {
                Unit::None => false,
                Unit::Common(key) => unit_key(amount) == Some(key),
                Unit::Names => named_point(amount).is_some(),
            }
    }

    /// Reads `18-24`, `65+`, `<5` and `under 18`.
    fn range(self, value: &str) -> Option<Quantity> {
        let between = |low: f64, high: f64| (low <= high).then_some(Quantity { low, high, is_plain: false });
        let after = |starts: &[&str]| {
            let is_start =
                |start: &&&str| value.get(..start.len()).is_some_and(|it| it.eq_ignore_ascii_case(start));
            self.bound(&value[starts.iter().find(is_start)?.len()..])
        };
        if let Some(limit) = after(&["<", "under ", "less than ", "unter "]) {
            return between(f64::NEG_INFINITY, limit.next_down());
        }
        if let Some(limit) = after(&[">", "over ", "more than ", "über "]) {
            return between(limit.next_up(), f64::INFINITY);
        }

        let first = self.scaled(Amount::of(value)?);
        if let Some(open) = without_open_end(first) {
            return between(self.number(open).filter(|_| self.has_own_unit(open))?, f64::INFINITY);
        }
        between(self.number(first)?, self.bound(end_of_range(first)?)?)
    }
}

/// The `65 years` of `65+ years` and of `65 years or more`.
fn without_open_end(amount: Amount<'_>) -> Option<Amount<'_>> {
    let worded = || {
        let (unit, end) = amount.rest.split_once(" or ").or_else(|| amount.rest.split_once(" and "))?;
        let (word, later_unit) = end.split_at(end.find(' ').unwrap_or(end.len()));
        let is_open = matches!(word, "more" | "older" | "over" | "above" | "up" | "higher");
        is_open.then_some(if unit.is_empty() { later_unit } else { unit })
    };
    Some(amount.with_rest(amount.rest.strip_prefix('+').or_else(worded)?))
}

/// The `24 years` of `18 to 24 years`.
fn end_of_range(first: Amount<'_>) -> Option<&str> {
    let rest = first.rest.trim_start_matches([' ', '%']);
    ["-", "–", "to ", "bis "].iter().find_map(|word| rest.strip_prefix(word)).map(str::trim_start)
}

/// Whether a whole number has a label that is set off, as in `5 - Excellent` and `1 (poor)`, a subdivision, as in `7a`, or the ending of `2nd`.
fn has_label(amount: Amount<'_>) -> bool {
    let rest = amount.rest.trim_start();
    let label = rest.strip_prefix(['-', '–', '=', ':', '.', '(', ')']).map(str::trim_start);
    let is_word =
        |label: &str| label.starts_with(char::is_alphabetic) && month(&label.to_lowercase(), false).is_none();
    let is_subdivision = matches!(amount.rest, "a" | "b" | "c" | "A" | "B" | "C");
    let is_ordinal = matches!(amount.rest.split(' ').next(), Some("st" | "nd" | "rd" | "th" | "º" | "ª"))
        && !amount.rest.contains(|sign: char| sign.is_ascii_digit());
    amount.currency.is_empty()
        && amount.digits.parse::<u16>().is_ok()
        && (is_subdivision || is_ordinal || label.is_some_and(is_word))
}

/// The number in `1 Strongly disagree`.
fn named_point(amount: Amount<'_>) -> Option<u8> {
    let point = amount.digits.parse().ok().filter(|point| *point <= POINT_MAX)?;
    let word = amount.rest.strip_prefix(' ')?.split(' ').next()?.to_lowercase();
    let is_name = word.starts_with(char::is_alphabetic) && !is_among(MEASURES, stem(&word));
    (is_name && month(&word, false).is_none()).then_some(point)
}

/// A word without the ending of its plural.
fn stem(word: &str) -> &str {
    let word = word.strip_suffix("en").or(word.strip_suffix('s')).filter(|it| it.len() > 1).unwrap_or(word);
    word.strip_suffix('e').unwrap_or(word)
}

/// Identifies the unit of an amount. `None` if the rest is part of the quantity, as in `1:30`, `1/2` and `2h 30m`.
fn unit_key(amount: Amount<'_>) -> Option<u64> {
    let rest = amount.rest.trim().to_lowercase();
    let is_maximum = matches!(&*rest, "/5" | "/10" | "/100") || is_among(OUT_OF, rest.split(' ').next()?);
    if rest.contains(|sign: char| sign.is_ascii_digit()) && !is_maximum {
        return None;
    }
    let words = rest.split_whitespace().filter(|word| *word != "old");
    let bytes = amount.currency.bytes().chain(words.flat_map(|word| stem(word).bytes()));
    Some(bytes.fold(0, |hash: u64, byte| (hash ^ u64::from(byte)).wrapping_mul(0x100_0000_01B3)))
}

/// The values with one unit.
struct UnitUse {
    times: usize,
    /// Whether it is a currency or a sign such as `%`, which people often leave out.
    is_sign: bool,
    /// The point that it names, if all its values have the same one.
    point: Option<u8>,
}

/// Collects what the values of a field say about its numbers.
#[derive(Default)]
pub struct NumberTally {
    /// The values that begin with a number.
    amounts: usize,
    /// Those that have no words after it.
    pub(super) numbers: usize,
    /// By [`DecimalMark`]: those that fit only this one.
    votes: [usize; 2],
    /// Those like `1.2.3`, which fit neither.
    misfits: usize,
    /// Whether a value like `1.200` or `1,200` fits both, by the [`DecimalMark`] that it has.
    has_open: [bool; 2],
    /// Whether such a value ends with a zero, and whether one has three digits before its sign.
    has_padded_open: bool,
    has_large_open: bool,
    has_grouping_dots: bool,
    /// The most digits of a number without a sign between them.
    whole_digits: usize,
    multiplied: usize,
    /// Those with a letter right after the digits.
    lettered: usize,
    units: BTreeMap<u64, UnitUse>,
    with_unit: usize,
}

impl NumberTally {
    pub(super) fn add(&mut self, value: &str, times: usize) {
        let Some(written) = Amount::of(value) else { return };
        self.amounts += times;
        self.add_digits(written, times);
        if written.rest.is_empty() && written.currency.is_empty() {
            self.numbers += times * usize::from(fitting_marks(written) != [false; 2]);
            return;
        }

        let multiplied = written.with_multiplier(false);
        let amount = multiplied.unwrap_or(written);
        let has_exponent = written.with_exponent().is_some() && written.digits.len() == 1;
        let is_lettered = written.rest.starts_with(|sign: char| sign.is_ascii_alphabetic());
        self.multiplied += times * usize::from(multiplied.is_some());
        self.lettered +=
            times * usize::from(is_lettered && !has_exponent && written.with_multiplier(true).is_none());
        self.numbers += times * usize::from(has_exponent || !amount.rest.contains(char::is_alphanumeric));

        // A range has its unit at its end.
        let last =
            end_of_range(amount).and_then(Amount::of).map(|it| it.with_multiplier(false).unwrap_or(it));
        let last = last.unwrap_or(amount);
        self.add_unit(without_open_end(last).unwrap_or(last), times);
    }

    fn add_digits(&mut self, amount: Amount<'_>, times: usize) {
        let digits = amount.digits;
        let Some(at) = digits.find(['.', ',']) else {
            // Zero and codes such as -999 stand for missing values among numbers of any kind.
            if digits != "0" && !amount.is_negative {
                self.whole_digits = self.whole_digits.max(digits.len());
            }
            return;
        };

        let [fits_point, fits_comma] = fitting_marks(amount);
        self.has_grouping_dots |= fits_comma && digits.contains('.');
        match (fits_point, fits_comma) {
            (true, true) => {
                self.has_open[usize::from(digits.contains(','))] = true;
                self.has_padded_open |= digits.ends_with('0');
                self.has_large_open |= at == 3;
            }
            (false, false) => self.misfits += times * usize::from(is_code(digits)),
            _ => self.votes[usize::from(fits_comma)] += times,
        }
    }

    fn add_unit(&mut self, amount: Amount<'_>, times: usize) {
        // Dates and times are many, and have no unit.
        let is_date = matches!(amount.rest.as_bytes(), [b'-' | b':', b'0'..=b'9', ..]);
        if is_date || amount.rest.is_empty() && amount.currency.is_empty() {
            return;
        }
        self.with_unit += times;
        if self.units.len() == UNITS_MAX && MISTAKE_RATIO * self.commonest_unit().1 < self.with_unit {
            return;
        }

        let Some(key) = unit_key(amount) else { return };
        let has_space = self.units.len() < UNITS_MAX;
        if let Some(unit) = self.units.get_mut(&key) {
            unit.times += times;
            unit.point = unit.point.filter(|point| amount.digits.parse() == Ok(*point));
        } else if has_space {
            let is_sign = !amount.rest.contains(char::is_alphanumeric);
            self.units.insert(key, UnitUse { times, is_sign, point: named_point(amount) });
        }
    }

    /// Its key, and the number of its values.
    fn commonest_unit(&self) -> (u64, usize) {
        self.units.iter().map(|(key, unit)| (*key, unit.times)).max_by_key(|it| it.1).unwrap_or_default()
    }

    /// Whether further values may change how these are read.
    pub fn is_open(&self) -> bool {
        let has_open_mark = self.votes == [0; 2] && self.has_open != [false; 2];
        let has_letters = self.with_unit > 0 || self.multiplied > 0;
        has_open_mark || has_letters && self.votes[DecimalMark::Comma as usize] == 0
    }

    /// Whether all dots separate thousands, so that `1.200.000` is no version.
    pub(super) fn has_only_grouping_dots(&self) -> bool {
        let is_comma = self.mark().0 == DecimalMark::Comma;
        is_comma && self.misfits == 0 && self.votes[DecimalMark::Point as usize] == 0
    }

    /// The notation that fits most values.
    pub fn notation(&self) -> Notation {
        let (mark, is_guess) = self.mark();
        Notation {
            mark,
            is_guess,
            has_grouping_dots: self.has_grouping_dots,
            has_codes: self.lettered > self.multiplied && MISTAKE_RATIO * self.lettered >= self.amounts,
            has_multipliers: self.multiplied > 0,
            unit: self.unit(),
        }
    }

    /// The decimal mark, and whether it is a guess.
    fn mark(&self) -> (DecimalMark, bool) {
        let [points, commas] = self.votes;
        let has_open = self.has_open != [false; 2];
        if points + commas > 0 {
            let mark = if commas > points { DecimalMark::Comma } else { DecimalMark::Point };
            return (mark, has_open && MISTAKE_RATIO * points.min(commas) > points + commas);
        }

        // A program that writes three decimals does so for all numbers, or drops their zeros. So next to `950`, `1.200` is 1200.
        let are_thousands = (1..=3).contains(&self.whole_digits)
            && (self.has_padded_open || self.whole_digits == 3 && !self.has_large_open);
        match self.has_open {
            [true, false] if are_thousands => (DecimalMark::Comma, false),
            [false, true] if are_thousands => (DecimalMark::Point, false),
            _ => (DecimalMark::Point, has_open),
        }
    }

    fn unit(&self) -> Unit {
        let mut points: Vec<Option<u8>> = self.units.values().map(|unit| unit.point).collect();
        points.sort_unstable();
        if points.len() > 1 && points[0].is_some() && points.is_sorted_by(|one, next| one < next) {
            return Unit::Names;
        }

        // Among ages without a unit, `6 months` is not 6.
        let (key, times) = self.commonest_unit();
        let is_sign = self.units.get(&key).is_some_and(|unit| unit.is_sign);
        let is_common = 2 * times > self.with_unit && (is_sign || 2 * times >= self.amounts);
        if is_common { Unit::Common(key) } else { Unit::None }
    }
}

/// By [`DecimalMark`], whether the digits can have it.
fn fitting_marks(amount: Amount<'_>) -> [bool; 2] {
    [DecimalMark::Point, DecimalMark::Comma].map(|mark| amount.parts(mark).is_some())
}

#[cfg(test)]
mod tests {
    use super::super::{Codes, TypeTally};

    fn tally(values: &str) -> TypeTally {
        TypeTally::of(&mut values.split('|').map(|value| (value, 1)))
    }

    #[track_caller]
    fn check(values: &str, expected: &str) {
        let notation = tally(values).numbers.notation();
        let shown = |value| match notation.read(value) {
            Some(it) if it.low == it.high => it.low.to_string(),
            Some(it) => format!("{}..{}", it.low.round(), it.high.round()),
            None => "?".to_owned(),
        };
        assert_eq!(values.split('|').map(shown).collect::<Vec<_>>().join(" "), expected, "{values}");
    }

    #[test]
    fn all_values_together_decide_the_decimal_mark() {
        check("0,125|1,125|-0,3182|10,2023|1,5E-03", "0.125 1.125 -0.3182 10.2023 0.0015");
        check("950,00|1.200,50|12.000", "950 1200.5 12000");
        check("950|1,200|12,34,567", "950 1200 1234567");
        check("950|1.200|12.500", "950 1200 12500");
        check("1|1.125|2.375", "1 1.125 2.375");
        check("3.459|3.100|0|-999", "3.459 3.1 0 -999");
        check("1 200,5|1\u{202F}000|−3|1'200|,5", "1200.5 1000 -3 1200 0.5");
        check("0.5|0,25|.5|1,2,3|1.2.3", "0.5 0.25 0.5 ? ?");
        assert_eq!(tally("950|1.200.000|3.400.500").codes("views"), Codes::No);
        assert_eq!(tally("1.200.300|1.201.100").codes("version"), Codes::Certain);
        assert!(!tally("10,2023|11,1999|12.3456").dates.are_dates());
    }

    #[test]
    fn suffixes_multiply_unless_the_values_are_codes() {
        check("12|1.1K|3M|2B|4m|1.5万", "12 1100 3000000 2000000000 4000000 15000");
        check("1,2 Mio.|3 Tsd.", "1200000 3000");
        check("12D|12F|12K", "? ? ?");
        check("1E2|10E1|3F4", "? ? ?");
        check("1e-05|1E3|2.5E2", "0.00001 1000 250");
    }

    #[test]
    fn only_the_unit_of_most_values_is_understood() {
        check("$1,200.50|-$3|($4.50)|7|€5", "1200.5 -3 -4.5 7 ?");
        check("12,5 %|7 %", "12.5 7");
        check("1 star|2 stars|4.5 stars", "1 2 4.5");
        check("4.0 out of 5 stars|1.0 out of 5 stars", "4 1");
        check("500 g|250 g|2 kg|1200 g", "500 250 ? 1200");
        check("3 days|2 weeks", "? ?");
        check("25|31|6 months", "25 31 ?");
        check("1:30|2:30|1/2|2h 30m", "? ? ? ?");
    }

    #[test]
    fn points_of_a_scale_may_have_names() {
        check("1 - Poor|2|5 (very good)|7a", "1 2 5 7");
        check("1st|2nd|3rd|3rd|3rd", "1 2 3 3 3");
        check("1 Strongly disagree|3|5 Strongly agree", "1 3 5");
    }

    #[test]
    fn ranges_have_two_ends() {
        check("Under 18|18-24|25 to 34|65+", "-inf..18 18..24 25..34 65..inf");
        check(
            "18-24 years old|25-34 years old|65 years or older|70 and above",
            "18..24 25..34 65..inf 70..inf",
        );
        check("$10,000 - $19,999|$150,000 or more", "10000..19999 150000..inf");
    }

    #[test]
    fn uncertain_years_have_their_number() {
        let years = "[1790?]|um 1790|1790s|3. Mai 1790|3.5.1790|Sept. 1790|1790/91|1790-91";
        check(years, &["1790"; 8].join(" "));
        check("44 BC|18th century|c. 800|B12|Catch-22|October 17", "-44 1700 800 ? ? ?");
    }
}

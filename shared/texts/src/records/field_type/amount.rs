//! Splits a value such as `-$1,200.50` or `1,2 Mio. €` into its parts. What they mean depends on the rest of its column.

const CURRENCY_SIGNS: [char; 11] = ['$', '€', '£', '¥', '￥', '₹', '₩', '₽', '₺', '₪', '₫'];
const CURRENCY_NAMES: &str = "USD EUR GBP CHF JPY CNY INR CAD AUD SEK NOK DKK PLN Fr. Rs Rs. Rp kr kr.";
/// The most that a sign and a currency take before the first digit.
const PREFIX_BYTES_MAX: usize = 10;
const MINUS_SIGNS: [char; 3] = ['-', '−', '–'];
/// These separate thousands, whichever the decimal mark is.
const GROUPING_SIGNS: [char; 6] = [' ', '\u{A0}', '\u{202F}', '\u{2009}', '\'', '’'];

/// Words that multiply a number, with their powers of ten. A German `Billion` is not an English one, so case counts.
const MULTIPLIERS: [(&str, i32); 5] = [
    ("k K thousand Tsd тыс", 3),
    ("万 萬 만", 4),
    ("M mn million millions Million Millionen Mio mln млн", 6),
    ("亿 億 억", 8),
    ("bn billion Mrd Milliarde Milliarden млрд", 9),
];
/// These may also be metres, minutes or seats.
const DOUBTFUL_MULTIPLIERS: [(&str, i32); 2] = [("m", 6), ("b B", 9)];

/// The sign between the whole part of a number and its fraction.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum DecimalMark {
    /// `1,200.50`
    #[default]
    Point,
    /// `1.200,50`
    Comma,
}

impl DecimalMark {
    /// The option of a field that states it.
    pub fn as_str(self) -> &'static str {
        if self == DecimalMark::Point { "point" } else { "comma" }
    }

    pub(super) fn other(self) -> DecimalMark {
        if self == DecimalMark::Point { DecimalMark::Comma } else { DecimalMark::Point }
    }
}

#[derive(Clone, Copy)]
pub struct Amount<'a> {
    pub is_negative: bool,
    /// The currency before the digits, if any.
    pub currency: &'a str,
    /// The digits with the signs between them.
    pub digits: &'a str,
    /// The power of ten by which the digits are multiplied.
    power: i32,
    /// All that follows the number.
    pub rest: &'a str,
}

impl<'a> Amount<'a> {
    /// `None` unless the value begins with a number.
    pub fn of(value: &'a str) -> Option<Amount<'a>> {
        let first_digit = value.bytes().take(PREFIX_BYTES_MAX).position(|byte| byte.is_ascii_digit())?;
        let is_prefix = |prefix: &str| {
            let currency = currency_in(prefix);
            // The letters of `US$` and `R$` name a country.
            let is_country = |letters: &str| letters.bytes().all(|byte| byte.is_ascii_uppercase());
            currency.is_empty()
                || currency.strip_suffix(CURRENCY_SIGNS).is_some_and(is_country)
                || is_among(CURRENCY_NAMES, currency)
        };

        // The point of `.5` belongs to the number, but that of `Rs.5` does not.
        let before = &value[..first_digit];
        let prefix = if is_prefix(before) { before } else { before.strip_suffix(['.', ','])? };
        if !is_prefix(prefix) {
            return None;
        }

        let (digits, rest) = value[prefix.len()..].split_at(length_of_digits(&value[prefix.len()..]));
        let rest = if matches!(rest, "." | ",-" | ".-") { "" } else { rest };
        let is_negative = prefix.contains(MINUS_SIGNS);
        let amount = Amount { is_negative, currency: currency_in(prefix), digits, power: 0, rest };

        // A program writes a sign before the exponent, or a fraction. `1E2` may be a code.
        let is_scientific = digits.contains(['.', ',']) || rest.contains(['+', '-']);
        Some(amount.with_exponent().filter(|_| is_scientific).unwrap_or(amount))
    }

    pub fn with_rest(self, rest: &'a str) -> Amount<'a> {
        Amount { rest, ..self }
    }

    /// Takes the rest for an exponent such as `e-05`.
    pub fn with_exponent(self) -> Option<Amount<'a>> {
        let power: i16 = self.rest.strip_prefix(['e', 'E'])?.parse().ok()?;
        Some(Amount { power: power.into(), rest: "", ..self })
    }

    /// Takes a word such as `K` from the rest.
    pub fn with_multiplier(self, may_be_doubtful: bool) -> Option<Amount<'a>> {
        let words = self.rest.trim_start();
        let end = words.find(|sign: char| !sign.is_alphanumeric()).unwrap_or(words.len());
        let (word, rest) = words.split_at(end);
        if word.is_empty() {
            return None;
        }

        let doubtful = DOUBTFUL_MULTIPLIERS.iter().filter(|_| may_be_doubtful);
        let (_, power) = MULTIPLIERS.iter().chain(doubtful).find(|(names, _)| is_among(names, word))?;
        Some(Amount { power: self.power + power, rest: rest.strip_prefix('.').unwrap_or(rest), ..self })
    }

    /// The whole part and the fraction, unless the digits cannot have this mark.
    pub fn parts(&self, mark: DecimalMark) -> Option<(&'a str, &'a str)> {
        let sign = if mark == DecimalMark::Point { '.' } else { ',' };
        let (whole, fraction) = self.digits.split_once(sign).unwrap_or((self.digits, ""));

        let mut groups = whole.split(|sign: char| !sign.is_ascii_digit());
        let first = groups.next()?;
        // India has groups of two digits before the last one.
        let is_inner = |group: &str| group.len() == 3 || group.len() == 2 && mark == DecimalMark::Point;
        let is_grouped_well = groups.next_back().is_none_or(|last| {
            (1..=3).contains(&first.len())
                && !first.starts_with('0')
                && last.len() == 3
                && groups.all(is_inner)
        });
        (is_grouped_well && fraction.bytes().all(|byte| byte.is_ascii_digit())).then_some((whole, fraction))
    }

    pub fn number(&self, mark: DecimalMark) -> Option<f64> {
        // A multiplication would round, so the number is written out with its exponent.
        let respelt = || {
            let (whole, fraction) = self.parts(mark)?;
            let whole: String = whole.chars().filter(char::is_ascii_digit).collect();
            format!("{whole}.{fraction}e{}", self.power).parse().ok()
        };
        let may_be_plain = mark == DecimalMark::Point && self.power == 0;
        let plain = if may_be_plain { self.digits.parse().ok() } else { None };
        let number = plain.or_else(respelt).filter(|number: &f64| number.is_finite())?;
        Some(if self.is_negative { -number } else { number })
    }
}

pub fn is_among(names: &str, word: &str) -> bool {
    names.split(' ').any(|name| name == word)
}

/// What stands before a number, without its sign.
fn currency_in(prefix: &str) -> &str {
    prefix.trim_matches(|sign: char| sign == '+' || sign.is_whitespace() || MINUS_SIGNS.contains(&sign))
}

/// The bytes at the start that are digits, or signs between digits.
fn length_of_digits(text: &str) -> usize {
    let belongs = |&(at, sign): &(usize, char)| {
        let following = || text[at + sign.len_utf8()..].bytes().take_while(u8::is_ascii_digit).count();
        match sign {
            '0'..='9' => true,
            '.' | ',' => following() > 0,
            _ => GROUPING_SIGNS.contains(&sign) && following() == 3,
        }
    };
    text.char_indices().find(|sign| !belongs(sign)).map_or(text.len(), |(at, _)| at)
}

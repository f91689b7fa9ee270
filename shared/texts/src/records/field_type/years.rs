//! Years among numbers. They are often uncertain: `c. 1790`, `1790/91`, `[1790?]`.

use super::amount::is_among;
use crate::records::dates::words::month;

/// Words that may precede a number without changing it.
const QUALIFIERS: &str = "about ad after approx around before c ca cca circa early etwa hacia late nach um v vers verso vor ok ок около";
const ERAS_BEFORE_CHRIST: [&str; 5] = [" bc", " bce", " b.c.", "v. chr.", "av. j.-c."];
/// Words that may follow a year or a day.
const ENDINGS: &str = "s er ad ce st nd rd th of de г 年";

/// The number in `about 5` and `[1790?]`.
pub fn without_qualifiers(value: &str) -> &str {
    let is_doubt = |sign: char| sign.is_whitespace() || "[]?~≈#".contains(sign);
    let mut rest = value.trim_matches(is_doubt);
    loop {
        let after = rest.trim_start_matches(char::is_alphabetic);
        if after.len() == rest.len()
            || !is_among(QUALIFIERS, &rest[..rest.len() - after.len()].to_lowercase())
        {
            return rest;
        }
        rest = after.trim_start_matches(|sign| sign == '.' || is_doubt(sign));
    }
}

/// The year of a date, a decade or a century. A plain number is none.
pub fn year_of(value: &str) -> Option<f64> {
    let value = value.to_lowercase();
    let (before, rest) = value.split_at(value.find(|sign: char| sign.is_ascii_digit())?);
    let is_month = |word: &str| word.len() > 2 && month(word, false).is_some();
    let is_qualifier = |word: &str| is_among(QUALIFIERS, word) || is_month(word);
    // Looking up a month is slow, and the many ids such as `user1234` need none.
    let is_set_off = !before.ends_with(char::is_alphabetic) || is_among(QUALIFIERS, before);
    let has_only_words = before.chars().all(|sign| sign.is_alphabetic() || " .,[(?".contains(sign));
    if !is_set_off || !has_only_words || !words(before).all(is_qualifier) {
        return None;
    }

    let runs: Vec<&str> =
        rest.split(|sign: char| !sign.is_ascii_digit()).filter(|it| !it.is_empty()).collect();
    let [first, second, third] = [0, 1, 2].map(|at| runs.get(at)?.parse::<f64>().ok());
    let lengths: Vec<usize> = runs.iter().map(|run| run.len()).collect();
    let has_month = || words(&value).any(is_month);
    let has_no_unit = || {
        words(rest).all(|word| is_among(ENDINGS, word) || is_qualifier(word))
            && rest.chars().all(|sign| sign.is_alphanumeric() || " .,/-–'’?])".contains(sign))
    };
    let era = ERAS_BEFORE_CHRIST.iter().find_map(|era| rest.strip_suffix(era));

    // The lengths of the runs of digits, and the sign after the first, tell the forms apart.
    let year = match (&lengths[..], rest[lengths[0]..].chars().next()) {
        ([..=2], _) if era.unwrap_or(rest).ends_with("century") => {
            return Some(if era.is_some() { first? * -100.0 } else { (first? - 1.0) * 100.0 });
        }
        ([_], _) | ([_, _], Some('/' | '-' | '–')) if era.is_some() => -first?,
        // `1790-05-03` gets a fraction, so that it sorts within its year.
        ([4, 2, ..], Some('-')) if second? <= 12.0 => {
            first? + (second? * 32.0 + third.unwrap_or(0.0)) / 1000.0
        }
        // `3.5.1790`
        ([..=2, ..=2, 4, ..], _) => third?,
        // `3 May 1790` and `5/1790`
        ([..=2, 4], sign) if sign == Some('/') || has_month() => second?,
        // `1790s`, `1790/91` and `1790/05/03`
        ([4], _) | ([4, 1 | 2, ..], Some('/' | '-' | '–')) | ([4, 4], Some('/')) if has_no_unit() => first?,
        _ => return None,
    };
    Some(year)
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|sign: char| !sign.is_alphabetic()).filter(|word| !word.is_empty())
}

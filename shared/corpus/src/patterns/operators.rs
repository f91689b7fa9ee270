//! The operators of a search pattern: brackets around alternatives, and `NEAR/5`.

use super::signs::is_sign;
use crate::{Error, ErrorKind, check_range};
use base::limits;
use std::ops::Range;

const NEAR: &str = " NEAR/";

/// As many as fit into a pattern without brackets.
const ALTERNATIVES_MAX: usize = limits::PHRASE_BYTES_MAX / 2;

pub struct Near<'a> {
    pub pattern: &'a str,
    pub distance: usize,
    pub is_wanted: bool,
}

/// Splits `pay NOT NEAR/1 attention`. The operator needs its number, since `NEAR` alone may be a word of a phrase.
pub fn split_near(pattern: &str) -> Result<(&str, Option<Near<'_>>), Error> {
    let upper = pattern.to_ascii_uppercase();
    let is_operator = |at: &usize| pattern[at + NEAR.len()..].starts_with(|next: char| next.is_ascii_digit());
    let Some(at) = upper.find(NEAR).filter(is_operator) else { return Ok((pattern, None)) };

    let invalid = || {
        ErrorKind::Invalid.error(
            "NEAR needs a number and one search on each side",
            "write it as in: ship NEAR/5 storm|gale",
        )
    };
    let (distance, other) = pattern[at + NEAR.len()..].split_once(' ').ok_or_else(invalid)?;
    let distance = distance.parse().map_err(|_| invalid())?;
    check_range("the distance of NEAR", distance, 1..=limits::WINDOW_WORDS_MAX)?;
    if upper.matches(NEAR).count() > 1 {
        return Err(invalid());
    }

    // In `do not NEAR/3 go`, the `not` is a word.
    let not = if pattern[at..].starts_with(NEAR) { " NOT" } else { " not" };
    let own = pattern[..at].trim_end();
    let negated = own.strip_suffix(" NOT").or(own.strip_suffix(not));
    Ok((
        negated.unwrap_or(&pattern[..at]),
        Some(Near { pattern: other, distance, is_wanted: negated.is_none() }),
    ))
}

/// Writes out the alternatives: `it (is|was)` is `it is` and `it was`. Brackets without a `|` are ordinary signs.
pub fn expand(pattern: &str) -> Result<Vec<String>, Error> {
    let mut done = Vec::new();
    let mut waiting = vec![pattern.to_owned()];
    while let Some(next) = waiting.pop() {
        match Choice::outermost(&next) {
            Some(choice) => waiting.extend(choice.outcomes(&next).rev()),
            None => done.push(next),
        }
        if done.len() + waiting.len() > ALTERNATIVES_MAX {
            let message = format!("the search has more than {ALTERNATIVES_MAX} alternatives");
            return Err(ErrorKind::Invalid.error(message, "use fewer brackets, or the option regex"));
        }
    }
    Ok(done)
}

/// For word rules that keep brackets: the same, and the reading in which they stand for themselves, as in `:(|:)`.
pub fn expand_with_signs(pattern: &str) -> Result<Vec<String>, Error> {
    let mut readings = expand(pattern)?;
    let has_groups = !readings.iter().eq(pattern.split('|'));
    if has_groups && has_bracket_among_signs(pattern) {
        // Nobody means `:(|:)` to find every colon.
        if pattern.contains("(|") && !pattern.contains(char::is_alphanumeric) {
            readings.clear();
        }
        readings.push(pattern.to_owned());
    }

    // A backslash escapes a bracket, but may also be a sign that is searched for.
    let unescaped = readings.iter().map(|one| one.replace(r"\(", "(").replace(r"\)", ")"));
    let unescaped: Vec<String> = unescaped.filter(|one| !readings.contains(one)).collect();
    Ok([readings, unescaped].concat())
}

fn has_bracket_among_signs(pattern: &str) -> bool {
    let is_operator = |sign: char| "()|*?\\".contains(sign);
    let is_other_sign = |sign: char| is_sign(sign) && !is_operator(sign);
    let neighbours = pattern.chars().zip(pattern.chars().skip(1));
    let mut pairs = neighbours.flat_map(|(one, next)| [(one, next), (next, one)]);
    pairs.any(|(bracket, other)| matches!(bracket, '(' | ')') && is_other_sign(other))
}

/// A whole pattern or a pair of brackets, with the options that its own bars separate.
struct Choice {
    whole: Range<usize>,
    options: Vec<Range<usize>>,
}

impl Choice {
    fn outermost(pattern: &str) -> Option<Choice> {
        // For the pattern and each open bracket, where its options begin.
        let mut open = vec![vec![0]];
        let mut found = None;
        let mut is_escaped = false;
        for (at, sign) in pattern.char_indices() {
            match sign {
                '|' if !is_escaped => open.last_mut()?.push(at + 1),
                '(' | ')' if is_escaped => {}
                '(' => open.push(vec![at + 1]),
                ')' if open.len() > 1 => {
                    let starts = open.pop()?;
                    found = Choice::new(starts[0] - 1..at + 1, &starts, at).or(found);
                }
                _ => {}
            }
            is_escaped = sign == '\\' && !is_escaped;
        }
        Choice::new(0..pattern.len(), &open[0], pattern.len()).or(found)
    }

    fn new(whole: Range<usize>, starts: &[usize], end: usize) -> Option<Choice> {
        let ends = starts[1..].iter().map(|start| start - 1).chain([end]);
        (starts.len() > 1).then(|| Choice {
            whole,
            options: starts.iter().zip(ends).map(|(start, end)| *start..end).collect(),
        })
    }

    fn outcomes(self, pattern: &str) -> impl DoubleEndedIterator<Item = String> {
        let Range { start, end } = self.whole;
        self.options
            .into_iter()
            .map(move |option| [&pattern[..start], &pattern[option], &pattern[end..]].concat())
    }
}

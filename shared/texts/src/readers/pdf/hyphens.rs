//! Rejoins words that are hyphenated at the end of a line, column or page.
//!
//! In typeset text most such hyphens split a word, but some belong to a compound. The document serves as the dictionary:
//! the parts are joined if the whole occurs elsewhere, and otherwise unless both occur elsewhere as words.

use super::line::Line;
use std::collections::BTreeMap;
use unicode_normalization::UnicodeNormalization;
use unicode_normalization::char::is_combining_mark;

/// Typesetters stretch the letters of a line a little. A footnote is smaller by more.
const SIZE_TOLERANCE: f64 = 0.04;
const HYPHENS: [char; 3] = ['-', '\u{2010}', '\u{AD}'];
/// Words that follow a suspended hyphen, as in "pre- and postwar", and are rare as a last syllable.
const CONJUNCTIONS: [&str; 8] = ["and", "und", "oder", "bzw", "sowie", "och", "og", "eller"];
/// How many lines of footnotes and figures may be between the parts of a word.
const LINES_BETWEEN_MAX: usize = 60;

/// Moves the second part of each split word up to its first. `lines` are those of the whole document.
pub fn join(lines: &mut [&mut Line]) {
    let mut splits: Vec<(usize, usize)> = Vec::new();
    let mut is_taken = vec![false; lines.len()];
    for at in 0..lines.len() {
        if !first_part(&lines[at].text).is_empty()
            && let Some(next) = continuation(lines, at)
            && !std::mem::replace(&mut is_taken[next], true)
        {
            splits.push((at, next));
        }
    }
    let parts = |&(at, next): &(usize, usize)| (first_part(&lines[at].text), second_part(&lines[next].text));
    let counts = count_elsewhere(lines, splits.iter().map(parts));
    splits.retain(|split| {
        let (first, second) = parts(split);
        is_one_word(first, second, |word| counts[&folded(word)] > 0)
    });
    // A word can span more than two lines, so a line that has lost all its text passes its role on.
    let mut moved_to = BTreeMap::new();
    for (at, next) in splits {
        let at = moved_to.remove(&at).unwrap_or(at);
        let text = std::mem::take(&mut lines[next].text);
        let (part, rest) = text.split_once(char::is_whitespace).unwrap_or((&text, ""));
        lines[at].text.pop();
        lines[at].text.push_str(part);
        lines[next].text.push_str(rest.trim_start());
        if rest.is_empty() {
            moved_to.insert(next, at);
        }
    }
}

/// Finds the line that continues line `at`. Margin notes, footnotes and captions in between differ in font size.
fn continuation(lines: &[&mut Line], at: usize) -> Option<usize> {
    let line = &lines[at];
    let is_below = |at: &usize| (0.5..1.6).contains(&((line.height - lines[*at].height) / line.size));
    let mut following =
        (at + 1..lines.len()).take(LINES_BETWEEN_MAX).filter(|at| lines[*at].text.starts_with(is_letter));
    let next = following.clone().next().filter(|next| *next == at + 1);
    let alike = following
        .find(|at| (lines[*at].size / line.size - 1.0).abs() < SIZE_TOLERANCE)
        .filter(|at| lines[*at].text.starts_with(char::is_lowercase));
    alike.filter(|alike| is_below(alike) || !is_below(&(at + 1))).or(next)
}

/// Counts the parts and the wholes of split words, apart from the splits themselves.
fn count_elsewhere<'a>(
    lines: &[&mut Line],
    splits: impl Iterator<Item = (&'a str, &'a str)>,
) -> BTreeMap<String, isize> {
    let mut counts = BTreeMap::new();
    for (first, second) in splits {
        for (word, own) in [(first, 1), (second, 1), (&[first, second].concat(), 0)] {
            *counts.entry(folded(word)).or_default() -= own;
        }
    }
    for word in lines.iter().flat_map(|line| line.text.split(|letter| !is_letter(letter))) {
        counts.entry(folded(word)).and_modify(|count| *count += 1);
    }
    counts
}

fn is_one_word(first: &str, second: &str, occurs: impl Fn(&str) -> bool) -> bool {
    let is_capitals = |part: &str| part.chars().nth(1).is_some() && part.chars().all(char::is_uppercase);
    // As in "Anglo-Saxon" and "DNA-based".
    let changes_case = is_capitals(first) != is_capitals(second)
        || (second.starts_with(char::is_uppercase) && !is_capitals(second));
    occurs(&[first, second].concat())
        || !(changes_case || CONJUNCTIONS.contains(&second) || (occurs(first) && occurs(second)))
}

/// The letters before a hyphen at the end of the line, if any.
fn first_part(line: &str) -> &str {
    let line = line.strip_suffix(HYPHENS).unwrap_or_default();
    &line[line.trim_end_matches(is_letter).len()..]
}

fn second_part(line: &str) -> &str {
    &line[..line.len() - line.trim_start_matches(is_letter).len()]
}

fn is_letter(letter: char) -> bool {
    letter.is_alphabetic() || (!letter.is_ascii() && is_combining_mark(letter))
}

/// A word in lowercase and without ligatures.
fn folded(word: &str) -> String {
    if word.is_ascii() {
        word.to_ascii_lowercase()
    } else {
        word.nfkc().flat_map(char::to_lowercase).collect()
    }
}

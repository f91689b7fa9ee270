//! Captions that show a word more than once: rolling ones, which repeat the last line, and those that highlight word by word.
//!
//! A line can also be said twice. So repeats are dropped only if they are the rule in the file.

use super::{Cue, strip_markup};
use crate::input::Fraction;

/// Of the cues. Rolling captions repeat in about every other, and people far less often.
const REPEATING: Fraction = Fraction(1, 3);

/// A cue as it is shown.
#[derive(Default)]
struct Shown {
    lines: Vec<String>,
    /// The position of its last tag.
    highlight: Option<usize>,
}

impl Shown {
    fn of(cue: &Cue<'_>) -> Shown {
        let words = |line: &&str| strip_markup(line).replace("[br]", " ").trim().to_owned();
        let lines = cue.lines.iter().map(words).filter(|line| !line.is_empty()).collect();
        Shown { lines, highlight: cue.lines.concat().rfind('<') }
    }

    /// What follows the last lines of the `previous` cue, if this one begins with them.
    fn after(&self, previous: &Shown) -> Option<Vec<String>> {
        let text = self.lines.join("\n");
        let rest = (0..previous.lines.len()).find_map(|from| {
            let rest = text.strip_prefix(&previous.lines[from..].join("\n"))?;
            // Chinese and Japanese grow without spaces.
            Some(rest).filter(|rest| {
                !rest.starts_with(|letter: char| letter.is_alphanumeric() && letter < '\u{2E80}')
            })
        })?;
        Some(rest.lines().map(str::trim).filter(|line| !line.is_empty()).map(str::to_owned).collect())
    }
}

#[derive(Default)]
pub struct Repeats {
    previous: Shown,
    cues: usize,
    /// Cues that continue the one before, and those that only move its highlight.
    rolled: usize,
    highlighted: usize,
    has_word_times: bool,
}

impl Repeats {
    /// Call it for all cues of the file first.
    pub fn observe(&mut self, cue: &Cue<'_>) {
        let shown = Shown::of(cue);
        if shown.lines == self.previous.lines {
            self.highlighted += usize::from(shown.highlight != self.previous.highlight);
        } else {
            self.rolled += usize::from(shown.after(&self.previous).is_some());
        }
        let has_time =
            |line: &&str| line.match_indices("><c>").any(|(at, _)| line[..at].ends_with(char::is_numeric));
        self.has_word_times |= cue.lines.iter().any(has_time);
        (self.previous, self.cues) = (shown, self.cues + 1);
    }

    /// Ends the observation.
    pub fn restart(&mut self) {
        self.previous = Shown::default();
    }

    fn is_rule(&self, count: usize) -> bool {
        count > 1 && REPEATING.is_reached(count, self.cues)
    }

    /// The lines of a cue that have not been said yet.
    pub fn new_lines(&mut self, cue: &Cue<'_>) -> Vec<String> {
        let shown = Shown::of(cue);
        let new = if self.is_rule(self.highlighted) && shown.lines == self.previous.lines {
            // The highlight moves back when the sentence is said again, and pauses between words.
            let is_again = shown.highlight.is_some() && shown.highlight <= self.previous.highlight;
            self.previous.highlight = shown.highlight.or(self.previous.highlight);
            return if is_again { shown.lines } else { Vec::new() };
        } else if self.has_word_times || self.is_rule(self.rolled) {
            shown.after(&self.previous)
        } else {
            None
        };
        let new = new.unwrap_or_else(|| shown.lines.clone());
        if !shown.lines.is_empty() {
            self.previous = shown;
        }
        new
    }
}

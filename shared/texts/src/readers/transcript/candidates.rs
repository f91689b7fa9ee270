//! The lines of a text that may begin a turn, and what follows each.

use super::names::may_be_name;
use super::opening::{Form, Opening, leading_time, opening};
use super::stage;
use crate::readers::turns::ends_sentence;
use std::collections::BTreeMap;

/// The turns beyond these would not change the judgement.
const TURNS_SEEN: usize = 20_000;
/// Whoever asks may add a few sentences before the answer.
const AFTER_QUESTION_BYTES_MAX: usize = 500;

/// An opening, and the text up to the next.
pub struct Turn<'a> {
    pub opening: Opening<'a>,
    pub text: Speech,
}

impl Turn<'_> {
    pub fn bytes(&self) -> usize {
        self.opening.name.len() + self.text.bytes
    }
}

#[derive(Clone, Copy, Default)]
pub struct Speech {
    pub bytes: usize,
    /// The bytes from its last question mark to its end.
    after_question: Option<usize>,
    /// Whether it ends a sentence, or breaks one off.
    pub is_finished: bool,
}

impl Speech {
    fn of(line: &str) -> Speech {
        let mark = if line.is_ascii() { line.rfind('?') } else { line.rfind(['?', '？', '؟', '\u{37E}']) };
        let after_question = mark.map(|at| line.len() - at);
        let is_finished = ends_sentence(line) || line.ends_with(['…', '-', '–', '—', ')', '#']);
        Speech { bytes: line.len(), after_question, is_finished }
    }

    pub fn awaits_answer(&self) -> bool {
        self.after_question.is_some_and(|bytes| bytes <= AFTER_QUESTION_BYTES_MAX)
    }

    fn add(&mut self, more: Speech) {
        if more.bytes > 0 {
            self.bytes += more.bytes;
            self.after_question = more.after_question.or(self.after_question.map(|bytes| bytes + more.bytes));
            self.is_finished = more.is_finished;
        }
    }
}

#[derive(Default)]
pub struct Candidates<'a> {
    pub turns: Vec<Turn<'a>>,
    pub bytes: usize,
    pub lines: usize,
    /// The lines that end a table's cell.
    pub cells: usize,
    /// The first line that has only a time.
    pub time_mark: Option<&'a str>,
    /// The headings of acts and scenes, and the directions that say who enters or leaves.
    pub scenes: usize,
    pub movements: usize,
}

impl<'a> Candidates<'a> {
    pub fn of(sample: &'a str) -> Self {
        Candidates::with(sample, |line| opening(line).filter(may_be_name))
    }

    pub fn with(sample: &'a str, opening: impl Fn(&'a str) -> Option<Opening<'a>>) -> Self {
        let mut found = Candidates::default();
        for line in crate::input::bytes::filled_lines(sample) {
            found.lines += 1;
            found.cells += usize::from(line.as_bytes().ends_with(&[base::RECORD_BOUNDARY]));
            let line = line.trim();
            if let Some((time, "")) = leading_time(line) {
                found.time_mark.get_or_insert(time);
                continue;
            }

            found.bytes += line.len();
            let is_movement = stage::is_movement(line);
            let divisions = stage::divisions(line);
            found.movements += usize::from(is_movement);
            found.scenes += usize::from(!divisions.is_empty());
            let may_open = !is_movement && divisions.is_empty();

            // A word on the line after a name is the answer. Several in capitals are another name.
            let is_name = line.contains(' ') && stage::is_in_capitals(line);
            let awaits_speech = !is_name && found.turns.last().is_some_and(|turn| turn.text.bytes == 0);
            let opening = opening(line).filter(|it| may_open && !(awaits_speech && it.form == Form::Bare));
            if let Some(opening) = opening {
                found.turns.push(Turn { text: Speech::of(opening.said), opening });
            } else if let Some(turn) = found.turns.last_mut() {
                turn.text.add(Speech::of(line));
            }
            if found.turns.len() == TURNS_SEEN {
                break;
            }
        }
        found
    }

    /// How often each name occurs.
    pub fn counts(&self, is_counted: impl Fn(&Opening<'_>) -> bool) -> BTreeMap<&'a str, usize> {
        let mut counts = BTreeMap::new();
        for turn in self.turns.iter().filter(|turn| is_counted(&turn.opening)) {
            *counts.entry(turn.opening.name).or_default() += 1;
        }
        counts
    }

    /// The turns that remain if the other candidates are speech.
    pub fn turns_of(&self, is_speaker: impl Fn(&Opening<'_>) -> bool) -> Vec<Turn<'a>> {
        let mut turns: Vec<Turn<'a>> = Vec::new();
        for Turn { opening, text } in &self.turns {
            if is_speaker(opening) {
                turns.push(Turn { opening: *opening, text: *text });
            } else if let Some(turn) = turns.last_mut() {
                turn.text.add(Speech { bytes: opening.name.len(), ..Speech::default() });
                turn.text.add(*text);
            }
        }
        turns
    }
}

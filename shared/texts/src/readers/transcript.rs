//! Reads transcripts: texts in which a few labels recur at the starts of paragraphs. Times are optional.
//!
//! [`opening()`] parses a line, and [`speakers`] judges the text. No rule belongs to a single program, apart from its notices.

mod candidates;
mod names;
mod opening;
mod signs;
mod speakers;
#[cfg(test)]
mod tests;

pub use opening::{is_early, is_time};
pub use signs::is_in_time;
pub use speakers::Speakers;

use crate::input::Refusal;
use crate::input::lines::Lines;
use crate::readers::turns::{Turns, ends_sentence, is_name, label};
use base::headings::Heading;
use opening::{Form, leading_time, opening};
use std::borrow::Cow;

/// Otter has keywords and the speakers' names before the first turn.
pub const TITLE_BYTES_MAX: usize = 500;
/// A longer line is prose even without a full stop. A list has commas.
const TITLE_WORDS_MAX: usize = 14;
/// The same in a script without spaces.
const TITLE_WORD_BYTES_MAX: usize = 60;

/// Whether a line before the first turn may be left out. A preface may not, nor speech.
pub fn may_be_title(line: &str) -> bool {
    let is_list = line.matches(", ").count() > 1 && line.split(", ").all(|item| item.split(' ').count() <= 3);
    let words = line.split(", ").map(|part| part.split_whitespace().count()).max().unwrap_or_default();
    let is_short = words <= TITLE_WORDS_MAX
        && line.split_whitespace().all(|word| word.len() <= TITLE_WORD_BYTES_MAX || word.is_ascii());

    // A file's name begins with a small letter too.
    let (name, value) = label(line).unwrap_or(("", line));
    let is_spoken =
        value.starts_with(char::is_lowercase) && value.contains(' ') && !is_list && !names::is_field(name);
    is_short && !is_spoken && !ends_sentence(line)
}

struct TranscriptReader<'a, 'b, 'c> {
    speakers: &'a Speakers,
    turns: Turns<'b, 'c>,
    /// The lines before the first turn, for as long as they may be a title.
    title: Option<String>,
    is_after_sentence: bool,
    /// The opening of the current turn, if nothing has followed it yet.
    unanswered: Option<Form>,
}

pub fn read(speakers: &Speakers, lines: Lines<'_>, turns: Turns<'_, '_>) -> Result<(), Refusal> {
    let title = Some(String::new());
    let mut reader = TranscriptReader { speakers, turns, title, is_after_sentence: true, unanswered: None };
    lines.for_each(|line| reader.line(line))?;
    reader.turns.finish()
}

impl TranscriptReader<'_, '_, '_> {
    fn line(&mut self, marked: &str) -> Result<(), Refusal> {
        let line = marked.trim();
        if line.is_empty() || is_notice(line) {
            return Ok(());
        }
        // `10:30` can also be an answer.
        let may_be_answer =
            self.unanswered.is_some_and(|form| form != Form::Bare) && line.len() <= "10:30".len();
        if let Some((time, "")) = leading_time(line).filter(|_| !may_be_answer) {
            self.turns.begin_caption(time);
            return Ok(());
        }

        // Before the first turn, `Narrator: Jon Reed` is part of the title.
        let is_in_title = self.title.is_some();
        let opening = opening(line).filter(|opening| {
            let is_field =
                is_in_title && names::is_field(opening.name) && !self.speakers.is_known(opening.name);
            let is_answer = self.unanswered.is_some() && opening.form == Form::Bare;
            !is_field && !is_answer && self.speakers.has(opening, self.is_after_sentence || is_in_title)
        });
        let Some(opening) = opening else { return self.text(marked) };

        self.title = None;
        self.turns.begin_turn(&names::spaced(opening.name))?;
        if let Some(time) = opening.time {
            self.turns.begin_caption(time);
        }
        self.unanswered = Some(opening.form);
        self.is_after_sentence = false;
        self.text(opening.said)
    }

    fn text(&mut self, marked: &str) -> Result<(), Refusal> {
        if let Some(title) = &mut self.title {
            if may_be_title(marked.trim()) && title.len() + marked.len() <= TITLE_BYTES_MAX {
                title.extend([marked, "\n"]);
                return Ok(());
            }
            for line in self.title.take().unwrap_or_default().split('\n') {
                self.text(line)?;
            }
        }

        let said = without_time_marks(without_margin_time(marked.trim()));
        if said.is_empty() {
            return Ok(());
        }
        let heading = Heading::read(marked.as_bytes());
        self.is_after_sentence = ends_sentence(&said) || heading.is_some();
        self.unanswered = None;
        self.turns.say(&said, heading)
    }
}

/// Whether Teams or Meet has written this line.
fn is_notice(line: &str) -> bool {
    let name = line.strip_suffix(" started transcription").or(line.strip_suffix(" stopped transcription"));
    let duration =
        line.strip_prefix("Transcription ended after ").or(line.strip_prefix("Meeting ended after "));
    name.is_some_and(|name| name.len() > 2 && is_name(name))
        || duration.and_then(leading_time).is_some()
        || line.starts_with("This editable transcript was computer generated")
}

/// A deposition has the time in its right margin.
fn without_margin_time(line: &str) -> &str {
    line.rsplit_once("   ").filter(|(_, end)| is_time(end)).map_or(line, |(said, _)| said.trim_end())
}

/// Removes times such as `[00:01:02]` and `#00:01:02-5#`. One without hours may have been said.
fn without_time_marks(line: &str) -> Cow<'_, str> {
    let mut text = String::new();
    let mut copied = 0;
    let mut previous = None;
    for at in memchr::memchr3_iter(b'[', b'(', b'#', line.as_bytes()) {
        // Of a run of brackets, only the first needs a look.
        let is_in_run = previous.replace(at).is_some_and(|previous| previous + 1 == at);
        if at >= copied
            && !is_in_run
            && let Some((time, rest)) = leading_time(&line[at..])
            && time.matches(':').count() == 2
        {
            text.extend([&line[copied..at], " "]);
            copied = line.len() - rest.len();
        }
    }
    if copied == 0 {
        line.into()
    } else {
        (text + &line[copied..]).trim().trim_start_matches(':').to_owned().into()
    }
}

//! Reads transcripts: texts in which a few labels recur at the starts of paragraphs. Times are optional.
//!
//! [`opening`] parses a line, and [`speakers`] judges the text. No rule belongs to a single program, apart from its notices.

mod opening;
mod speakers;
#[cfg(test)]
mod tests;

pub use opening::{is_early, is_time};
pub use speakers::Speakers;

use crate::Refusal;
use crate::lines::Lines;
use crate::turns::{Turns, ends_sentence};
use base::headings::Heading;
use opening::{leading_time, opening};
use std::borrow::Cow;

/// Otter has keywords and the speakers' names before the first turn.
pub const TITLE_BYTES_MAX: usize = 500;
/// A longer line is prose even without a full stop. A list has commas.
const TITLE_WORDS_MAX: usize = 14;

/// What Teams and Meet write themselves.
const NOTICE_ENDS: [&str; 2] = [" started transcription", " stopped transcription"];
const NOTICE_STARTS: [&str; 3] =
    ["Transcription ended after ", "Meeting ended after ", "This editable transcript was computer generated"];

/// Whether a line before the first turn may be left out. A preface may not, nor speech without a label.
pub fn may_be_title(line: &str) -> bool {
    let words = line.split(',').map(|part| part.split_whitespace().count()).max().unwrap_or_default();
    words <= TITLE_WORDS_MAX && !ends_sentence(line)
}

struct TranscriptReader<'a, 'b, 'c> {
    speakers: &'a Speakers,
    turns: Turns<'b, 'c>,
    /// The lines before the first turn, for as long as they may be a title.
    title: Option<String>,
    is_after_sentence: bool,
    /// Whether the current turn has only its opening.
    awaits_speech: bool,
}

pub fn read(speakers: &Speakers, lines: Lines<'_>, turns: Turns<'_, '_>) -> Result<(), Refusal> {
    let title = Some(String::new());
    let mut reader =
        TranscriptReader { speakers, turns, title, is_after_sentence: true, awaits_speech: false };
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
        if let Some((time, "")) =
            leading_time(line).filter(|_| !self.awaits_speech || line.len() > "10:30".len())
        {
            self.turns.begin_caption(time);
            return Ok(());
        }

        // Before the first turn, `Narrator: Jon Reed` is part of the title.
        let is_in_title = self.title.is_some();
        let opening = opening(line).filter(|opening| {
            let is_field = is_in_title && opening.time.is_none() && may_be_title(opening.said);
            self.speakers.has(opening, self.is_after_sentence || is_in_title)
                && (!is_field || self.speakers.is_known(opening.name))
        });
        let Some(opening) = opening else { return self.text(marked) };

        self.title = None;
        self.turns.begin_turn(opening.name)?;
        if let Some(time) = opening.time {
            self.turns.begin_caption(time);
        }
        self.awaits_speech = true;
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
        self.awaits_speech = false;
        self.turns.say(&said, heading)
    }
}

fn is_notice(line: &str) -> bool {
    let is_speech = line.contains(": ") || line.starts_with("I ") || line.starts_with("We ");
    NOTICE_ENDS.iter().any(|end| line.ends_with(end) && !is_speech)
        || NOTICE_STARTS.iter().any(|start| line.starts_with(start))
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

//! Reads transcripts: texts in which a few labels recur at the starts of paragraphs. Times are optional.
//!
//! [`opening`] parses a line, [`speakers`] judges the text, and [`labels`] each label in it. No rule belongs to a single program, apart from its notices.

mod candidates;
mod labels;
mod names;
mod opening;
mod signs;
mod speakers;
mod stage;
#[cfg(test)]
mod tests;

pub use opening::{is_early, is_time};
pub use signs::is_in_time;
pub use speakers::Speakers;

use crate::input::lines::Lines;
use crate::input::{Refusal, Remark};
use crate::readers::gutenberg;
use crate::readers::turns::{Turns, ends_sentence, is_name, label};
use crate::records::{list, remember};
use base::headings::Heading;
use labels::{Position, Verdict};
use opening::{Form, Opening, leading_time};
use stage::Division;
use std::borrow::Cow;
use std::ops::RangeInclusive;

/// Editors and typesetters wrap lines at such a length. A shorter or longer line ends its paragraph.
const WRAPPED_BYTES: RangeInclusive<usize> = 50..=110;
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
    /// Where the next line stands.
    position: Position,
    /// Whether anybody is speaking. In a play, nobody is at the start of a scene.
    has_speaker: bool,
    /// The opening of the current turn, if nothing has followed it yet.
    unanswered: Option<Form>,
    /// A line with only a name that has not recurred. It is a heading if another name follows it.
    waiting: Option<String>,
    /// A line of a play that follows a sentence, and has no stop. It is a stage direction if the turn ends with it.
    unfinished: Option<String>,
    is_after_sentence: bool,
    is_in_licence: bool,
    is_after_blank: bool,
    is_before_first_scene: bool,
    /// The lines before it. A web page repeats them at its end.
    head: Vec<String>,
    /// The first names of each kind, for the notes.
    heard: Vec<String>,
    doubtful: Vec<String>,
}

pub fn read(speakers: &Speakers, lines: Lines<'_>, turns: Turns<'_, '_>) -> Result<(), Refusal> {
    let mut reader = TranscriptReader {
        speakers,
        turns,
        title: Some(String::new()),
        position: Position::BeforeFirstTurn,
        has_speaker: false,
        unanswered: None,
        waiting: None,
        is_in_licence: speakers.has_licence,
        is_before_first_scene: speakers.has_title,
        head: Vec::new(),
        is_after_blank: false,
        unfinished: None,
        is_after_sentence: false,
        heard: Vec::new(),
        doubtful: Vec::new(),
    };
    lines.for_each(|line| reader.line(line))?;
    reader.finish()
}

impl TranscriptReader<'_, '_, '_> {
    fn line(&mut self, marked: &str) -> Result<(), Refusal> {
        let line = marked.trim();
        if let Some(is_start) = gutenberg::marker_in(line).filter(|_| self.speakers.has_licence) {
            self.is_in_licence = !is_start;
            return Ok(());
        }
        if line.is_empty() || self.is_in_licence {
            self.end_paragraph();
            self.is_after_blank = !self.is_in_licence && self.title.is_none();
            return Ok(());
        }
        if std::mem::take(&mut self.is_after_blank) {
            self.leave_out("");
        }

        // `10:30` can also be an answer.
        let may_be_answer =
            self.unanswered.is_some_and(|form| form != Form::Bare) && line.len() <= "10:30".len();
        if let Some((time, "")) = leading_time(line).filter(|_| !may_be_answer) {
            self.turns.begin_caption(time);
            self.leave_out(line);
            return Ok(());
        }
        if self.speakers.is_play && self.begin_scene(marked)? {
            self.is_before_first_scene = false;
            return Ok(());
        }
        if is_notice(line) || self.is_direction(line) {
            let is_movement = stage::is_movement(line);
            self.settle_unfinished(!is_movement)?;
            self.unanswered = self.unanswered.filter(|_| !is_movement);
            self.end_paragraph();
            self.leave_out(line);
            return Ok(());
        }
        if self.is_before_first_scene {
            self.head.push(line.to_owned());
            return self.text(marked);
        }
        if self.head.iter().any(|own| own == line)
            && !self.speakers.is_known(line)
            && self.unanswered.is_none()
        {
            self.take_waiting_as_text()?;
            self.leave_out(line);
            return Ok(());
        }

        let Some(opening) = self.opening(line) else {
            if let Some(name) = self.waiting.take() {
                self.begin_turn(
                    &name,
                    &Opening { form: Form::Bare, name: name.trim(), time: None, said: "" },
                )?;
            }
            return self.speech(marked);
        };
        if self.waiting.is_some() {
            self.take_waiting_as_text()?;
        }
        if opening.form == Form::Bare && !self.speakers.is_known(names::without_manner(opening.name)) {
            self.waiting = Some(marked.to_owned());
            return Ok(());
        }
        self.begin_turn(line, &opening)
    }

    /// The opening of a turn, if the line has one.
    fn opening<'a>(&mut self, line: &'a str) -> Option<Opening<'a>> {
        let opening = self.speakers.form.opening(line)?;
        let is_known = self.speakers.is_known(names::without_manner(opening.name));

        // Before the first turn, `Narrator: Jon Reed` is part of the title. After a name, `Jon` is the answer, but `JON` speaks too.
        let is_field =
            self.position == Position::BeforeFirstTurn && names::is_field(opening.name) && !is_known;
        let awaits_speech = self.unanswered.is_some() || self.waiting.is_some() && !is_known;
        let is_answer = awaits_speech
            && opening.said.is_empty()
            && matches!(opening.form, Form::Bare | Form::Dotted)
            && !(is_known && stage::is_in_capitals(opening.name));
        if is_field || is_answer {
            return None;
        }

        match labels::judge(self.speakers, &opening, self.position) {
            Verdict::Turn => Some(opening),
            Verdict::Speech => None,
            Verdict::Doubtful => {
                remember(&mut self.doubtful, opening.name);
                None
            }
        }
    }

    fn begin_turn(&mut self, line: &str, opening: &Opening<'_>) -> Result<(), Refusal> {
        self.settle_unfinished(false)?;
        if let Some(title) = self.title.take().filter(|title| !title.is_empty()) {
            self.turns.leave_out(&title);
        }
        let label = &line[..line.len() - opening.said.len()];
        self.turns.leave_out(&[label, if opening.said.is_empty() { "\n" } else { "" }].concat());

        let short = Some(names::without_manner(opening.name))
            .filter(|short| self.speakers.is_known(short) || self.speakers.is_play);
        let name = names::spaced(short.unwrap_or(opening.name));
        remember(&mut self.heard, &name);
        self.turns.begin_turn(&name)?;
        if let Some(time) = opening.time {
            self.turns.begin_caption(time);
        }

        self.has_speaker = true;
        self.unanswered = Some(opening.form);
        self.position = Position::InParagraph;
        self.text(opening.said)
    }

    fn end_paragraph(&mut self) {
        if self.position == Position::InParagraph {
            self.position = Position::StartOfParagraph;
        }
    }

    fn leave_out(&mut self, line: &str) {
        match &mut self.title {
            Some(title) if title.len() + line.len() <= TITLE_BYTES_MAX => title.extend([line, "\n"]),
            _ => self.turns.leave_out(&[line, "\n"].concat()),
        }
    }

    /// A line that has a name in capitals, but does not end like a sentence, says what that character does.
    fn is_direction(&self, line: &str) -> bool {
        if !self.speakers.is_play || self.speakers.is_known(names::without_manner(line)) {
            return false;
        }

        let may_be_reply = self.unanswered.is_some();
        let is_character =
            |word: &str| word.len() > 2 && stage::is_in_capitals(word) && self.speakers.is_known(word);
        let names_character = || {
            let is_unpunctuated = !line.contains(':') && line.ends_with(char::is_alphabetic);
            is_unpunctuated
                && line.contains(char::is_lowercase)
                && line.split([' ', ',', '.', '\'']).any(is_character)
        };
        stage::is_direction(line, may_be_reply)
            || self.speakers.form == Form::Bare && !may_be_reply && names_character()
    }

    /// Returns whether the line is the heading of an act or a scene.
    fn begin_scene(&mut self, marked: &str) -> Result<bool, Refusal> {
        let divisions = stage::divisions(marked.trim());
        if divisions.is_empty() {
            return Ok(false);
        }

        self.take_waiting_as_text()?;
        let number = |wanted| divisions.iter().find(|(kind, _)| *kind == wanted).map(|(_, number)| *number);
        self.turns.begin_scene(number(Division::Act), number(Division::Scene))?;
        self.has_speaker = false;
        self.text(marked).map(|()| true)
    }

    fn speech(&mut self, marked: &str) -> Result<(), Refusal> {
        self.settle_unfinished(true)?;
        let is_set_apart = self.speakers.is_play && self.speakers.form == Form::Bare;
        let is_within_turn = self.has_speaker && self.unanswered.is_none();
        if is_set_apart
            && is_within_turn
            && self.is_after_sentence
            && marked.trim().ends_with(char::is_alphabetic)
        {
            self.unfinished = Some(marked.to_owned());
            return Ok(());
        }
        self.text(marked)
    }

    fn settle_unfinished(&mut self, is_speech: bool) -> Result<(), Refusal> {
        match self.unfinished.take() {
            Some(line) if is_speech => self.text(&line)?,
            Some(line) => self.leave_out(line.trim()),
            None => {}
        }
        Ok(())
    }

    fn take_waiting_as_text(&mut self) -> Result<(), Refusal> {
        self.settle_unfinished(false)?;
        match self.waiting.take() {
            Some(line) if self.speakers.is_play => self.leave_out(&line),
            Some(line) => self.text(&line)?,
            None => {}
        }
        Ok(())
    }

    fn text(&mut self, marked: &str) -> Result<(), Refusal> {
        if let Some(title) = &mut self.title {
            if may_be_title(marked.trim()) && title.len() + marked.len() <= TITLE_BYTES_MAX {
                title.extend([marked, "\n"]);
                return Ok(());
            }
            for line in self.title.take().unwrap_or_default().split('\n') {
                if is_notice(line)
                    || leading_time(line).is_some_and(|(_, rest)| rest.is_empty())
                    || self.is_direction(line)
                {
                    self.leave_out(line);
                } else {
                    self.text(line)?;
                }
            }
        }

        let (said, mut times) = without_time_marks(without_margin_time(marked.trim()));
        times.extend(
            marked
                .trim()
                .strip_prefix(without_margin_time(marked.trim()))
                .map(str::trim)
                .filter(|time| !time.is_empty()),
        );
        for time in times {
            self.turns.leave_out(&[time, " "].concat());
        }
        if said.is_empty() {
            return Ok(());
        }
        let heading = Heading::read(marked.as_bytes());
        self.unanswered = None;
        self.is_after_sentence = ends_sentence(&said);
        if self.position != Position::BeforeFirstTurn {
            let is_wrapped =
                WRAPPED_BYTES.contains(&marked.len()) && !ends_sentence(&said) && heading.is_none();
            self.position = if is_wrapped { Position::InParagraph } else { Position::StartOfParagraph };
        }

        if self.speakers.is_play && !self.has_speaker {
            self.turns.show(&said, heading)
        } else {
            self.turns.say(&said, heading)
        }
    }

    fn finish(mut self) -> Result<(), Refusal> {
        self.take_waiting_as_text()?;
        if self.speakers.is_play {
            self.turns.remark(Remark::StageDirections)?;
        }
        if !self.doubtful.is_empty() {
            self.turns.remark(Remark::DoubtfulLabels { examples: list(&self.doubtful) })?;
        }
        if self.heard.is_empty() { self.turns.finish() } else { self.turns.finish_speech(list(&self.heard)) }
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

/// Takes out times such as `[00:01:02]` and `#00:01:02-5#`. One without hours may have been said.
fn without_time_marks(line: &str) -> (Cow<'_, str>, Vec<&str>) {
    let mut marks = Vec::new();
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
            marks.push(line[at..copied].trim_end());
        }
    }
    if copied == 0 {
        (line.into(), marks)
    } else {
        ((text + &line[copied..]).trim().trim_start_matches(':').to_owned().into(), marks)
    }
}

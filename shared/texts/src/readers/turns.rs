//! Finds who says what in subtitles and transcripts.
//!
//! A name or a dash marks a new turn. Most files mark none between captions, so a caption without a name also starts a turn
//! if the one before it ended a sentence.

use crate::input::{Labels, Refusal, Remark, Speech};
use crate::records::writer::TextWriter;
use crate::records::{Layout as _, Name, Records};
use base::headings::Heading;
use base::limits;
use std::collections::BTreeSet;

/// With a title and a particle.
const NAME_WORDS_MAX: usize = 5;
/// In a script without spaces, more are a sentence.
const NAME_IDEOGRAPHS_MAX: usize = 6;
/// Only a play has the last two.
const COLUMNS: [&str; 5] = ["start", "speaker", "text", "act", "scene"];
const LABELS: [&str; 3] = ["time", "sender", "speech"];
/// A name with a title, or a role with its description. A longer line before a colon is a sentence.
pub const LABEL_BYTES_MAX: usize = 60;

enum Target<'a, 'b> {
    Text(&'a mut TextWriter<'b>),
    /// Each turn is a record.
    Records(&'a mut Records<'b>),
}

pub struct Turns<'a, 'b> {
    to: Target<'a, 'b>,
    /// The names before the colons, if many captions begin with one.
    pub speakers: BTreeSet<String>,
    /// The cells of the current turn.
    turn: [String; 5],
    /// The number of those that are columns.
    columns: usize,
    /// The lines of text so far, and what was left out of them.
    lines: usize,
    labels: Labels,
    count: usize,
    /// The start of a caption that has no line yet.
    new_caption: Option<String>,
    is_after_sentence: bool,
}

/// Splits `Mira Holt: Yes` or `[SPEAKER_00]: Yes`.
pub fn label(line: &str) -> Option<(&str, &str)> {
    let (name, said) = match line.strip_prefix("[SPEAKER").and(line.split_once(']')) {
        Some((name, said)) => (name, said.trim_start_matches(':')),
        None => {
            let head = &line[..line.floor_char_boundary(LABEL_BYTES_MAX + '：'.len_utf8())];
            let is_end = |(at, colon): &(usize, &str)| {
                *colon != ":" || line[at + 1..].chars().next().is_none_or(char::is_whitespace)
            };
            let (at, colon) = head.match_indices([':', '：']).find(is_end)?;
            (&line[..at], &line[at + colon.len()..])
        }
    };
    let is_name =
        name.len() <= LABEL_BYTES_MAX && name.contains(char::is_alphabetic) && !name.contains(['!', '?']);
    is_name.then(|| {
        (name.trim_start_matches(['-', '>', ' ', '[']).trim_end_matches([']', ' ']), said.trim_start())
    })
}

/// `Mira de Holt`, `Speaker 2` or `王明`.
pub fn is_name(name: &str) -> bool {
    let is_particle = |word: &str| matches!(word, "de" | "van" | "von" | "der" | "da" | "di" | "del" | "bin");
    let is_part = |word: &str| {
        let first = word.chars().next().unwrap_or('A');
        is_particle(word)
            || !first.is_lowercase() && (first < '\u{2E80}' || word.chars().count() <= NAME_IDEOGRAPHS_MAX)
    };
    name.split_whitespace().count() <= NAME_WORDS_MAX && name.split_whitespace().all(is_part)
}

pub fn ends_sentence(line: &str) -> bool {
    let end = line.trim_end_matches(['"', '\'', '”', '“', '’', '»', '」', ' ']);
    end.ends_with(['.', '!', '?', '。', '！', '？', '؟', '।', ']'])
}

impl<'a, 'b> Turns<'a, 'b> {
    pub fn has_column(name: &Name, is_play: bool) -> bool {
        let columns = COLUMNS.map(String::from);
        !name
            .select(if is_play { &columns } else { &columns[..LABELS.len()] }, &LABELS.map(String::from))
            .is_empty()
    }

    pub fn as_text(out: &'a mut TextWriter<'b>) -> Self {
        Turns::new(Target::Text(out))
    }

    pub fn as_records(records: &'a mut Records<'b>) -> Self {
        records.columns(&COLUMNS[..LABELS.len()], &LABELS.map(String::from));
        Turns::new(Target::Records(records))
    }

    pub fn as_records_of_play(records: &'a mut Records<'b>) -> Self {
        records.columns(&COLUMNS, &LABELS.map(String::from));
        Turns { columns: COLUMNS.len(), ..Turns::new(Target::Records(records)) }
    }

    fn new(to: Target<'a, 'b>) -> Self {
        Turns {
            to,
            speakers: BTreeSet::new(),
            turn: Default::default(),
            columns: LABELS.len(),
            lines: 0,
            labels: Labels::default(),
            count: 0,
            new_caption: None,
            is_after_sentence: false,
        }
    }

    pub fn begin_caption(&mut self, start: &str) {
        self.new_caption = Some(start[..start.floor_char_boundary(LABEL_BYTES_MAX)].trim().to_owned());
    }

    /// Writes a line and leaves it open, since a record boundary may follow.
    pub fn line(&mut self, line: &str, speaker: Option<&str>) -> Result<(), Refusal> {
        let line = line.trim();
        if line.is_empty() {
            return Ok(());
        }
        let start = self.new_caption.as_ref();
        let named = label(line).filter(|_| speaker.is_none());
        // Subtitles for the deaf name a speaker in capitals. Elsewhere, `Look: a ferry` is all said.
        let is_capitals = |name: &str| {
            let mut letters = name.chars().filter(|letter| letter.is_alphabetic());
            letters.clone().count() > 1 && letters.all(char::is_uppercase) && name.split(' ').count() <= 3
        };
        let stripped =
            named.filter(|(name, _)| self.speakers.contains(*name) && start.is_some() || is_capitals(name));
        let speaker = speaker.or(stripped.or(named.filter(|(name, _)| is_name(name))).map(|(name, _)| name));
        let speaker = speaker.map(|name| &name[..name.floor_char_boundary(crate::records::NAME_BYTES_MAX)]);
        let is_other = speaker
            .map_or(start.is_some() && self.is_after_sentence && self.speakers.is_empty(), |name| {
                name != self.turn[1]
            });
        if is_other || line.starts_with(['-', '‐', '–', '—']) || line.starts_with(">>") {
            self.end_turn()?;
            speaker.unwrap_or_default().clone_into(&mut self.turn[1]);
        }
        let said = stripped.map_or(line, |(_, said)| said);
        self.is_after_sentence = ends_sentence(said) && !said.ends_with("..");
        self.say(said, None)
    }

    /// Changes the speaker. Whoever has spoken last continues their turn.
    pub fn begin_turn(&mut self, speaker: &str) -> Result<(), Refusal> {
        if speaker != self.turn[1] {
            self.end_turn()?;
            speaker.clone_into(&mut self.turn[1]);
        }
        Ok(())
    }

    /// Ends the turn. A new act begins without a scene.
    pub fn begin_scene(&mut self, act: Option<u32>, scene: Option<u32>) -> Result<(), Refusal> {
        self.begin_turn("")?;
        let [.., own_act, own_scene] = &mut self.turn;
        *own_scene = scene.map_or(String::new(), |scene| scene.to_string());
        if let Some(act) = act {
            *own_act = act.to_string();
        }
        Ok(())
    }

    /// Keeps what stands before the next line beside the text.
    pub fn leave_out(&mut self, label: &str) {
        if matches!(self.to, Target::Text(_)) {
            self.labels.push(self.lines, label);
        }
    }

    /// Adds a line that nobody says, such as a heading. It is part of the text, but of no turn.
    pub fn show(&mut self, line: &str, heading: Option<Heading>) -> Result<(), Refusal> {
        if matches!(self.to, Target::Text(_)) { self.say(line, heading) } else { Ok(()) }
    }

    pub fn remark(&mut self, remark: Remark) -> Result<(), Refusal> {
        match &mut self.to {
            Target::Text(out) => out.remark(remark)?,
            Target::Records(records) => records.remark(remark),
        }
        Ok(())
    }

    /// Adds a line to the current turn as it is.
    pub fn say(&mut self, said: &str, heading: Option<Heading>) -> Result<(), Refusal> {
        let start = self.new_caption.take();
        match &mut self.to {
            Target::Text(out) => {
                out.end_line()?;
                if let Some(heading) = heading {
                    out.heading(heading);
                }
                out.push(said)?;
                self.lines += 1 + memchr::memchr_iter(base::RECORD_BOUNDARY, said.as_bytes()).count();
            }
            Target::Records(_) => {
                let [time, _, text, ..] = &mut self.turn;
                if let Some(start) = start.filter(|_| text.is_empty()) {
                    *time = start;
                }
                text.extend([if text.is_empty() { "" } else { "\n" }, said]);
                if text.len() > limits::TEXT_RECORD_BYTES_MAX {
                    self.end_turn()?;
                }
            }
        }
        Ok(())
    }

    /// Writes a text that has no captions.
    pub fn unchanged(self, text: &str) -> Result<(), Refusal> {
        match self.to {
            Target::Text(out) => Ok(out.push(text)?),
            Target::Records(records) => records.record(1, &["", "", text]),
        }
    }

    fn end_turn(&mut self) -> Result<(), Refusal> {
        match &mut self.to {
            Target::Text(out) => out.end_record(),
            Target::Records(_) if self.turn[2].is_empty() => {}
            Target::Records(records) => {
                self.count += 1;
                records.record(self.count, &self.turn[..self.columns])?;
                self.turn[2].clear();
            }
        }
        Ok(())
    }

    /// Ends a transcript, and passes on what was left out of it.
    pub fn finish_speech(mut self, speakers: String) -> Result<(), Refusal> {
        let labels = std::mem::take(&mut self.labels);
        if labels.is_cut() {
            self.remark(Remark::TooManyLabels)?;
        }
        self.remark(Remark::Speech(Speech { speakers, labels }))?;
        self.finish()
    }

    pub fn finish(mut self) -> Result<(), Refusal> {
        match &mut self.to {
            Target::Text(out) => Ok(out.end_line()?),
            Target::Records(_) => self.end_turn(),
        }
    }
}

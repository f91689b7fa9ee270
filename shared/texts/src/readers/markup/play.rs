//! A play as a table with one row per speech, or only its speech as a text.
//!
//! A stage direction between two speeches belongs to the second.

use super::header::Header;
use super::parser::Element;
use super::prose::Outline;
use crate::input::{Refusal, Remark, Speech};
use crate::readers::turns::Turns;
use crate::records::writer::TextWriter;
use crate::records::{Break, Layout, NAME_BYTES_MAX, Records, list, remember};
use base::headings::Heading;
use base::limits;

pub const SPEECH_COLUMN: &str = "speech";
/// `speaker` is the name as printed, and `who` the character's id, which is the same throughout a play.
const COLUMNS: [&str; 8] = [SPEECH_COLUMN, "speaker", "stage", "who", "act", "scene", "play", "author"];
const SPEECH: usize = 0;
const SPEAKER: usize = 1;
const STAGE: usize = 2;
const WHO: usize = 3;
const ACT: usize = 4;
const SCENE: usize = 5;

enum Target<'a, 'b> {
    Records(&'a mut Records<'b>),
    Text(Box<Turns<'a, 'b>>),
}

pub struct Speeches<'a, 'b> {
    to: Target<'a, 'b>,
    header: Header,
    /// The first of them, for a note.
    speakers: Vec<String>,
    /// That of the division which the next speech begins.
    heading: Option<Heading>,
    count: usize,
    row: [String; 6],
    /// For each open element, the column that its text goes to, and whether it is a speech.
    open: Vec<(Option<usize>, bool)>,
}

impl<'a, 'b> Speeches<'a, 'b> {
    pub fn as_records(records: &'a mut Records<'b>, header: Header) -> Self {
        Speeches::new(Target::Records(records), header)
    }

    pub fn as_text(out: &'a mut TextWriter<'b>) -> Self {
        Speeches::new(Target::Text(Box::new(Turns::as_text(out))), Header::default())
    }

    fn new(to: Target<'a, 'b>, header: Header) -> Self {
        Speeches {
            to,
            header,
            speakers: Vec::new(),
            heading: None,
            count: 0,
            row: Default::default(),
            open: Vec::new(),
        }
    }

    pub fn finish(self) -> Result<(), Refusal> {
        let speakers = list(&self.speakers);
        match self.to {
            Target::Records(_) if self.count == 0 => Ok(()),
            Target::Records(records) => {
                records.remark(Remark::Speech(Speech { speakers, labels: Default::default() }));
                Ok(())
            }
            Target::Text(mut turns) => {
                turns.remark(Remark::StageDirections)?;
                turns.finish_speech(speakers)
            }
        }
    }

    fn target(&self) -> Option<usize> {
        self.open.last()?.0
    }

    /// An act or scene without a number is the one after the last.
    fn number(&mut self, column: usize, element: &Element) {
        let next = self.row[column].parse::<u32>().unwrap_or(0).saturating_add(1);
        self.row[column..].fill(String::new());
        self.row[column] = element.attribute("n").unwrap_or_else(|| next.to_string());
        self.row[column].truncate(self.row[column].floor_char_boundary(NAME_BYTES_MAX));
    }
}

impl Layout for Speeches<'_, '_> {
    fn text(&mut self, text: &str) -> Result<(), Refusal> {
        let Some(cell) = self.target().map(|at| &mut self.row[at]) else { return Ok(()) };
        for letter in text.chars() {
            if !letter.is_ascii_whitespace() {
                cell.push(letter);
            } else if !cell.ends_with(' ') {
                cell.push(' ');
            }
        }
        if cell.len() > limits::TEXT_RECORD_BYTES_MAX {
            Err(crate::input::refusal::record_too_large("speech"))
        } else {
            Ok(())
        }
    }

    fn end(&mut self, _: Break) -> Result<(), Refusal> {
        self.text(" ")
    }

    fn heading(&mut self, heading: Heading) {
        // An act and its first scene begin at the same speech.
        self.heading.get_or_insert(heading);
    }
}

impl Outline for Speeches<'_, '_> {
    fn enter(&mut self, element: &Element) {
        let division = element.attribute("type").filter(|_| element.name.starts_with("div"));
        match &*division.as_ref().unwrap_or(&element.name).to_ascii_lowercase() {
            "act" | "acte" => self.number(ACT, element),
            "scene" => self.number(SCENE, element),
            "text" | "epilogue" => self.row[ACT..].fill(String::new()),
            _ => {}
        }
        let open = match &*element.name {
            "sp" | "speech" => {
                self.row[WHO] = element.attribute("who").unwrap_or_default().replace('#', "");
                (Some(SPEECH), true)
            }
            "speaker" => (Some(SPEAKER), false),
            "stage" | "stagedir" => (Some(STAGE), false),
            "note" | "head" => (None, false),
            _ => (self.target(), false),
        };
        self.open.push(open);
    }

    fn leave(&mut self) -> Result<(), Refusal> {
        if let Some((_, true)) = self.open.pop() {
            let mut row = self.row.each_ref().map(|cell| cell.trim());
            row[SPEAKER] = if row[SPEAKER].is_empty() {
                row[WHO]
            } else {
                row[SPEAKER].trim_end_matches(['.', ':', ',', ' '])
            };
            remember(&mut self.speakers, row[SPEAKER]);
            self.count += 1;

            match &mut self.to {
                Target::Records(records) => {
                    // Only now is it known to be a play.
                    if self.count == 1 {
                        records.columns(&COLUMNS, &[]);
                    }
                    records.record(
                        self.count,
                        &[&row[..], &[&self.header.title, &self.header.author]].concat(),
                    )?;
                }
                Target::Text(turns) => {
                    let direction =
                        if row[STAGE].is_empty() { String::new() } else { format!(" [{}]", row[STAGE]) };
                    turns.begin_turn(row[SPEAKER])?;
                    turns.leave_out(&format!("{}{direction}: ", row[SPEAKER]));
                    turns.say(row[SPEECH], self.heading.take())?;
                }
            }
            self.row[..ACT].iter_mut().for_each(String::clear);
        }
        Ok(())
    }
}

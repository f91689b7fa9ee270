//! Finds the records in a text that has no markup for them, whichever kind of file it came from.

use crate::kind::captions;
use crate::lines::Lines;
use crate::news::{self, Vendor};
use crate::records::{Name, Records};
use crate::transcript::{self, Speakers};
use crate::turns::Turns;
use crate::writer::TextWriter;
use crate::{Note, Refusal, subtitles};

pub enum Structure {
    Transcript(Speakers),
    News(Vendor),
    /// Subtitles that were pasted into a document.
    Captions,
}

impl Structure {
    /// Judges the beginning of a plain text, or all of it.
    pub fn of(sample: &str) -> Option<Structure> {
        Vendor::of(sample).map(Structure::News).or_else(|| Speakers::of(sample).map(Structure::Transcript))
    }

    pub fn of_document(text: &str) -> Option<Structure> {
        if captions::begins_with_cue(text) {
            return Some(Structure::Captions);
        }
        let head = &text[..text.floor_char_boundary(crate::HEAD_BYTES)];
        Structure::of(text).or_else(|| captions::has_times(head).then_some(Structure::Captions))
    }

    /// Whether its text is read as it is, unless a column is chosen.
    pub fn is_play(&self) -> bool {
        matches!(self, Structure::Transcript(speakers) if speakers.are_cast())
    }

    pub fn has_column(&self, name: &Name) -> bool {
        match self {
            Structure::News(_) => true,
            Structure::Transcript(_) | Structure::Captions => Turns::has_column(name),
        }
    }

    pub fn records(&self, lines: Lines<'_>, records: &mut Records<'_>) -> Result<(), Refusal> {
        match self {
            Structure::News(vendor) => news::records(*vendor, lines, records),
            Structure::Transcript(speakers) => transcript::read(speakers, lines, Turns::as_records(records)),
            Structure::Captions => read_captions(lines, Turns::as_records(records)),
        }
    }

    /// Writes only what was said, or the bodies of the articles.
    pub fn text(&self, lines: Lines<'_>, out: &mut TextWriter<'_>) -> Result<Note, Refusal> {
        match self {
            Structure::News(vendor) => return news::bodies(*vendor, lines, out),
            Structure::Transcript(speakers) => transcript::read(speakers, lines, Turns::as_text(out))?,
            Structure::Captions => read_captions(lines, Turns::as_text(out))?,
        }
        Ok(Note::Transcript)
    }
}

fn read_captions(lines: Lines<'_>, turns: Turns<'_, '_>) -> Result<(), Refusal> {
    let mut text = String::new();
    lines.for_each(|line| {
        text.extend([line.trim(), "\n"]);
        Ok(())
    })?;
    subtitles::read(&text, turns).map(drop)
}

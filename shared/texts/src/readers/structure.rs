//! Finds the records in a text that has no markup for them, whichever kind of file it came from.

use crate::input::lines::Lines;
use crate::input::{Note, Refusal};
use crate::readers::news::{self, Vendor};
use crate::readers::subtitles::{self, captions};
use crate::readers::transcript::{self, Speakers};
use crate::readers::turns::Turns;
use crate::records::writer::{self, TextWriter};
use crate::records::{FileTexts, Name, Records};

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
        let head = &text[..text.floor_char_boundary(crate::input::HEAD_BYTES)];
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

impl FileTexts<'_, '_> {
    /// Reads a column of a document's [`Structure`] or of its tables, or else its text.
    pub fn document(
        self,
        read: impl FnMut(&mut TextWriter<'_>) -> Result<Vec<Note>, Refusal>,
    ) -> Result<(), Refusal> {
        let read = std::cell::RefCell::new(read);
        let write = |out: &mut TextWriter<'_>| read.borrow_mut()(out).map(drop);
        let column = self.column();

        let records = |records: &mut Records<'_>| {
            // If it fails, so does the next attempt, unless the text is only too long.
            let text = writer::collect(write).unwrap_or_default();
            match Structure::of_document(&text).filter(|it| column.is_none_or(|column| it.has_column(column)))
            {
                Some(structure) => structure.records(Lines::Document(&text), records),
                None => writer::tables(records, write),
            }
        };
        self.either(records, |out| with_structure(out, |out| read.borrow_mut()(out)))
    }
}

/// Passes on what `read` writes, but of a transcript or a file of articles only the speech or the bodies. Returns the warnings.
pub fn with_structure<'a>(
    out: &mut TextWriter<'a>,
    read: impl FnOnce(&mut TextWriter<'a>) -> Result<Vec<Note>, Refusal>,
) -> Result<Vec<Note>, Refusal> {
    out.hold(|text| Structure::of_document(text).is_some());
    let mut notes = read(out)?;
    let Some(structure) = out.release().and_then(Structure::of_document) else { return Ok(notes) };
    if structure.is_play() {
        notes.push(Note::Play);
        return Ok(notes);
    }

    let text = out.start_over();
    notes.push(structure.text(Lines::Document(&text), out)?);
    Ok(notes)
}

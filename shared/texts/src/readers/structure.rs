//! Finds the records in a text that has no markup for them, whichever kind of file it came from.

use crate::input::lines::Lines;
use crate::input::{HEAD_BYTES, Refusal, Remark};
use crate::readers::news::{self, Vendor};
use crate::readers::subtitles::{self, captions};
use crate::readers::transcript::{self, Speakers};
use crate::readers::turns::Turns;
use crate::readers::unread;
use crate::records::writer::{self, TextWriter};
use crate::records::{FileTexts, Genre, Name, Records};

pub enum Structure {
    Transcript(Speakers),
    News(Vendor),
    /// Subtitles that were pasted into a document.
    Captions,
    /// An export for which there is no reader, with the warning that names it.
    Unread(Remark),
}

impl Structure {
    /// Judges the beginning of a plain text, or all of it.
    pub fn of(sample: &str, genre: Option<Genre>) -> Option<Structure> {
        match genre {
            Some(Genre::Prose) => None,
            Some(Genre::Transcript) => Speakers::assumed(sample).map(Structure::Transcript),
            None => Vendor::of(sample)
                .map(Structure::News)
                .or_else(|| unread::export_in(sample).map(Structure::Unread))
                .or_else(|| Speakers::of(sample).map(Structure::Transcript)),
        }
    }

    fn of_document(text: &str, genre: Option<Genre>) -> Option<Structure> {
        let may_have_captions = genre != Some(Genre::Prose);
        if may_have_captions && captions::begins_with_cue(text) {
            return Some(Structure::Captions);
        }
        let head = &text[..text.floor_char_boundary(HEAD_BYTES)];
        Structure::of(text, genre)
            .or_else(|| (may_have_captions && captions::has_times(head)).then_some(Structure::Captions))
    }

    /// If its text is read as it is unless a column is chosen: the warning that says so.
    pub fn warning_if_whole(&self) -> Option<Remark> {
        match self {
            Structure::Transcript(speakers) if speakers.is_cast => Some(Remark::Play),
            Structure::Unread(remark) => Some(remark.clone()),
            Structure::Transcript(_) | Structure::News(_) | Structure::Captions => None,
        }
    }

    pub fn has_column(&self, name: &Name) -> bool {
        match self {
            Structure::News(_) => true,
            Structure::Transcript(speakers) => Turns::has_column(name, speakers.is_play),
            Structure::Captions => Turns::has_column(name, false),
            Structure::Unread(_) => false,
        }
    }

    pub fn records(&self, lines: Lines<'_>, records: &mut Records<'_>) -> Result<(), Refusal> {
        match self {
            Structure::News(vendor) => news::records(*vendor, lines, records),
            Structure::Transcript(speakers) if speakers.is_play => {
                transcript::read(speakers, lines, Turns::as_records_of_play(records))
            }
            Structure::Transcript(speakers) => transcript::read(speakers, lines, Turns::as_records(records)),
            Structure::Captions => read_captions(lines, Turns::as_records(records)),
            Structure::Unread(_) => Ok(()),
        }
    }

    /// Writes only what was said, or the bodies of the articles.
    pub fn text(&self, lines: Lines<'_>, out: &mut TextWriter<'_>) -> Result<Vec<Remark>, Refusal> {
        let mut notes = vec![Remark::Transcript];
        match self {
            Structure::News(vendor) => return news::bodies(*vendor, lines, out),
            Structure::Transcript(speakers) => {
                transcript::read(speakers, lines, Turns::as_text(out))?;
                notes.extend(speakers.has_licence.then_some(Remark::GutenbergLicence));
            }
            Structure::Captions => read_captions(lines, Turns::as_text(out))?,
            Structure::Unread(_) => unreachable!("it is read whole"),
        }
        Ok(notes)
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
        read: impl FnMut(&mut TextWriter<'_>) -> Result<Vec<Remark>, Refusal>,
    ) -> Result<(), Refusal> {
        let read = std::cell::RefCell::new(read);
        let write = |out: &mut TextWriter<'_>| read.borrow_mut()(out).map(drop);
        let column = self.column();
        let genre = self.genre();

        let records = |records: &mut Records<'_>| {
            // If it fails, so does the next attempt, unless the text is only too long.
            let text = writer::collect(write).unwrap_or_default();
            match Structure::of_document(&text, genre)
                .filter(|it| column.is_none_or(|column| it.has_column(column)))
            {
                Some(structure) => structure.records(Lines::Document(&text), records),
                None => writer::tables(records, write),
            }
        };
        self.either(records, |out| with_structure(out, genre, |out| read.borrow_mut()(out)))
    }
}

/// Passes on what `read` writes, but of a transcript or a file of articles only the speech or the bodies. Returns the warnings.
pub fn with_structure<'a>(
    out: &mut TextWriter<'a>,
    genre: Option<Genre>,
    read: impl FnOnce(&mut TextWriter<'a>) -> Result<Vec<Remark>, Refusal>,
) -> Result<Vec<Remark>, Refusal> {
    out.hold(move |text| Structure::of_document(text, genre).is_some());
    let mut notes = read(out)?;
    let Some(structure) = out.release().and_then(|text| Structure::of_document(text, genre)) else {
        return Ok(notes);
    };
    if let Some(remark) = structure.warning_if_whole() {
        notes.push(remark);
        return Ok(notes);
    }

    let text = out.start_over();
    notes.extend(structure.text(Lines::Document(&text), out)?);
    Ok(notes)
}

//! Passes a file that is not a container to the reader for its format, as a whole or as records.

#[cfg(test)]
mod tests;

use super::format::{self, Layout};
use crate::input::bytes::normalize_newlines;
use crate::input::decode::Decoded;
use crate::input::lines::Lines;
use crate::input::{Kind, Metadata, Refusal, Remark, TextSink, has_extension};
use crate::readers::chats::{discord, whatsapp};
use crate::readers::delimited::{self, CellSeparator};
use crate::readers::gutenberg::{WithoutLicence, mentions_gutenberg};
use crate::readers::structure::{Structure, with_structure};
use crate::readers::turns::Turns;
use crate::readers::{
    html, json, latex, mail, manuscript, markdown, markup, notebook, office, receipt, rtf, subtitles, tagged,
    tokens, translations,
};
use crate::records::{self, FileTexts, Genre, Reader, Records};
use encoding_rs::Encoding;
use std::cell::Cell;
use std::io::Read;

impl Reader<'_> {
    pub(super) fn text(
        &mut self,
        name: &str,
        kind: Kind,
        head: &[u8],
        file: &mut dyn Read,
    ) -> Result<(), Refusal> {
        let (encoding, budget, request) = (&Cell::new(None), self.budget.clone(), self.request);
        let kind =
            if kind == Kind::Subtitles && request.genre == Some(Genre::Prose) { Kind::Plain } else { kind };
        let mut output = FileTexts::new(self, name, kind, encoding);
        let genre = output.genre();
        let may_declare = matches!(kind, Kind::WebPage | Kind::WebTable | Kind::Xml);
        let declared = if may_declare { html::declared_encoding(head) } else { None };
        let mut text = Decoded::new(file, request.encoding, declared).reporting_to(encoding);
        match kind {
            Kind::Plain => plain(output, head, text.keeping_utf_8()),
            // The parser of records replaces invalid bytes itself.
            Kind::Json if output.wants_records() && records::is_table(name) => {
                json(output, text.keeping_utf_8())
            }
            Kind::Json => json(output, text),
            Kind::Xml => markup::read(output, text),
            Kind::WebPage | Kind::WebTable => web_page(output, text),
            Kind::Conllu | Kind::Vertical => annotated(output, text),
            Kind::Subtitles => with_lines(output, text, |output, text| {
                output.either(
                    |records| subtitles::read(text, Turns::as_records(records)).map(drop),
                    |out| subtitles::read(text, Turns::as_text(out)),
                )
            }),
            Kind::Markdown if has_extension(name, "qmd rmd rmarkdown") => {
                with_lines(output, text, |output, text| output.document(|out| manuscript::read(text, out)))
            }
            Kind::Markdown => with_lines(output, text, |output, text| {
                output.document(|out| markdown::read(text, out).map(|()| Vec::new()))
            }),
            Kind::Latex => {
                with_lines(output, text, |output, text| output.whole(|out| latex::read(text, &budget, out)))
            }
            Kind::Translations => with_lines(output, text, |output, text| {
                output.one_column(records::SOURCE, |records| translations::gettext(text, records))
            }),
            Kind::Notebook => {
                let text = output.load(&mut text)?;
                output.whole(|out| notebook::read(&text, out))
            }
            Kind::RichText => {
                let file = without_bom(output.load(text.source())?);
                output.document(|out| rtf::read(&file, out).map(|()| Vec::new()))
            }
            Kind::WebArchive => {
                let file = output.load(text.source())?;
                output.document(|out| mail::web_archive(&file, out).map(|()| Vec::new()))
            }
            Kind::OpenDocument if output.wants_records() => {
                let file = output.load(text.source())?;
                output.document(|out| office::flat_document(&file[..], out).map(|()| Vec::new()))
            }
            Kind::OpenDocument => output.whole(|out| {
                with_structure(out, genre, |out| {
                    office::flat_document(text.source(), out).map(|()| Vec::new())
                })
            }),
            Kind::Pdf => pdf(output, text.source()),
            Kind::Parquet | Kind::Arrow => columnar(output, text.source()),
            // `mail`, `sheets` and the readers of containers take these, and a chat is detected as plain text.
            Kind::Mail
            | Kind::Spreadsheet
            | Kind::Word
            | Kind::OldWord
            | Kind::Slides
            | Kind::Book
            | Kind::Chat => Err(Refusal::damaged(kind.as_str(), "its content has another format")),
        }
    }
}

/// Loads a text whose lines all end with LF.
fn with_lines<'a, 'b>(
    mut output: FileTexts<'a, 'b>,
    mut text: impl Read,
    read: impl FnOnce(FileTexts<'a, 'b>, &str) -> Result<(), Refusal>,
) -> Result<(), Refusal> {
    let text = output.load(&mut text)?;
    read(output, &normalize_newlines(&text))
}

fn annotated(mut output: FileTexts<'_, '_>, mut text: Decoded<'_, impl Read>) -> Result<(), Refusal> {
    let (kind, column) = (output.kind, output.use_column());
    output
        .preview_annotations(|| Ok(tokens::annotations(kind, &text.peek(delimited::SAMPLE_BYTES)?.text)))?;
    output.whole(|out| tokens::read(kind, text, column, out))
}

fn web_page(mut output: FileTexts<'_, '_>, mut text: Decoded<'_, impl Read>) -> Result<(), Refusal> {
    let genre = output.genre();
    match (output.kind == Kind::WebTable, output.wants_records()) {
        (false, false) => output
            .whole(|out| with_structure(out, genre, |out| html::read(&mut text, out).map(|()| Vec::new()))),
        (false, true) => {
            let page = output.load(&mut text)?;
            output.document(|out| html::read(&mut Decoded::of_text(&page), out).map(|()| Vec::new()))
        }
        (true, true) => output
            .records(|records| crate::records::writer::tables(records, |out| html::read(&mut text, out))),
        (true, false) => {
            let sample = text.peek(delimited::SAMPLE_BYTES)?;
            let tables = |records: &mut Records<'_>| {
                crate::records::writer::tables(records, |out| {
                    html::read(&mut Decoded::of_text(&sample.text), out)
                })
            };
            let notes = records::table_notes(&output.probe(tables).columns);
            output.whole(|out| html::read(&mut text, out).map(|()| notes))
        }
    }
}

#[cfg(feature = "pdf")]
fn pdf(mut output: FileTexts<'_, '_>, file: &mut dyn Read) -> Result<(), Refusal> {
    let (file, budget) = (output.load(file)?, output.budget());
    let text = crate::readers::pdf::read(file, &budget)?;
    output.document(|out| text.write(out))
}

#[cfg(not(feature = "pdf"))]
fn pdf(_: FileTexts<'_, '_>, _: &mut dyn Read) -> Result<(), Refusal> {
    Err(Refusal::Unread { what: "a PDF document", hint: "build wordraft-texts with the feature pdf" })
}

#[cfg(feature = "columnar")]
fn columnar(mut output: FileTexts<'_, '_>, file: &mut dyn Read) -> Result<(), Refusal> {
    let file = output.seekable(file)?;
    crate::readers::columnar::read_file(output, file)
}

#[cfg(not(feature = "columnar"))]
fn columnar(output: FileTexts<'_, '_>, _: &mut dyn Read) -> Result<(), Refusal> {
    Err(Refusal::Unread {
        what: if output.kind == Kind::Parquet { "a Parquet file" } else { "an Arrow file" },
        hint: "the installed command line and the Python package read it. Or save it as CSV or JSON Lines",
    })
}

/// A byte order mark means that a text editor re-encoded the file.
fn without_bom(file: Vec<u8>) -> Vec<u8> {
    Encoding::for_bom(&file).map(|(encoding, _)| encoding.decode(&file).0.into_owned().into()).unwrap_or(file)
}

fn json(mut output: FileTexts<'_, '_>, mut text: Decoded<'_, impl Read>) -> Result<(), Refusal> {
    let (sample, is_named) = (text.peek(delimited::SAMPLE_BYTES)?, records::is_table(output.name));
    let in_sample = |records: &mut Records<'_>| json::read_records(&sample.text[..], true, records);
    if output.wants_records() && (is_named || output.finds(in_sample)) {
        return output.records(|records| json::read_records(text, false, records));
    }
    let notes = records::table_notes(&output.probe(in_sample).columns);
    output.whole(|out| Ok(json::read(&mut text, is_named, out)?.into_iter().chain(notes).collect()))
}

fn plain(output: FileTexts<'_, '_>, head: &[u8], mut text: Decoded<'_, impl Read>) -> Result<(), Refusal> {
    let note = crate::detection::plain::plain_note(output.name, head);
    let is_delimited = records::is_delimited(output.name);
    let layout = format::layout(output.name, head, note.is_some()).filter(|_| !is_delimited);
    let may_have_structure = match layout {
        Some(Layout::Tagged(dialect)) => return tagged::read(output, dialect, text),
        Some(Layout::Receipt) => return with_lines(output, text, submission),
        Some(Layout::Undecided) => true,
        // A column can be read even if the turns begin too late to be noticed otherwise.
        None => note.is_none() && output.column().is_some() || output.genre().is_some() && !is_delimited,
    };

    if may_have_structure {
        let sample = text.peek(delimited::SAMPLE_BYTES)?;
        let has_own_column = || {
            output.column().is_some() && delimited::is_table(&sample.text, sample.is_whole, output.column())
        };
        if let Some(structure) = Structure::of(&crate::input::bytes::lossy(&sample.text), output.genre())
            .filter(|_| !has_own_column())
        {
            return structured(output, head, text, &structure);
        }
    }
    if output.wants_records() || is_delimited {
        return table_or_text(output, head, text, note);
    }
    unchanged(output, head, text, None, Vec::from_iter(note))
}

/// A text file of any name is a table if it has the wanted column.
fn table_or_text(
    mut output: FileTexts<'_, '_>,
    head: &[u8],
    mut text: Decoded<'_, impl Read>,
    note: Option<Remark>,
) -> Result<(), Refusal> {
    let is_delimited = records::is_delimited(output.name);
    let sample = text.peek(delimited::SAMPLE_BYTES)?;
    let as_table = |records: &mut Records<'_>| delimited::read(&sample.text[..], records);
    if !output.wants_records() {
        let notes = records::table_notes(&output.probe(as_table).columns);
        return unchanged(output, head, text, Some(CellSeparator::of(&sample.text, sample.is_whole)), notes);
    }

    let start = json::assignment_bytes(&sample.text);
    let lines = normalize_newlines(&sample.text);
    let may_be_json = start > 0
        || lines.trim_start().starts_with(['{', '['])
            && (!is_delimited || format::is_json(lines.trim_start().as_bytes()));
    if discord::is_log(&lines) {
        if output.finds(|records| discord::read_log(Lines::Document(&lines), records)) {
            output.kind = Kind::Chat;
            return output.records(|records| discord::read_log(Lines::Stream(&mut text), records));
        }
    } else if !is_delimited && whatsapp::is_chat(&lines) {
        if output.finds(|records| whatsapp::read(&lines, records)) {
            let chat = output.load(&mut text)?;
            output.kind = Kind::Chat;
            return output.records(|records| whatsapp::read(&normalize_newlines(&chat), records));
        }
    } else if may_be_json && output.finds(|records| json::read_records(&sample.text[start..], true, records))
    {
        text.read_exact(&mut vec![0; start])?;
        output.kind = Kind::Json;
        return output.records(|records| json::read_records(text, false, records));
    } else if is_delimited || delimited::is_table(&sample.text, sample.is_whole, output.column()) {
        return output.records(|records| delimited::read(text, records));
    } else if delimited::is_table(&sample.text, sample.is_whole, None) {
        // For the warning, which lists the columns.
        output.finds(as_table);
    }
    unchanged(output, head, text, None, Vec::from_iter(note))
}

fn submission(output: FileTexts<'_, '_>, receipt: &str) -> Result<(), Refusal> {
    output.whole(|out| {
        out.push(&receipt::submitted_text(receipt))?;
        out.remark(Remark::Receipt)?;
        Ok(Vec::new())
    })
}

/// Reads a plain text that is a transcript or a file of articles. It is streamed, so it can be read only once.
fn structured(
    mut output: FileTexts<'_, '_>,
    head: &[u8],
    mut text: Decoded<'_, impl Read>,
    structure: &Structure,
) -> Result<(), Refusal> {
    if matches!(structure, Structure::Transcript(speakers) if speakers.has_times) {
        output.kind = Kind::Subtitles;
    }
    let has_column = output.column().is_some_and(|column| structure.has_column(column));
    if output.is_preview() {
        let text = output.load(&mut text)?;
        return output.either(
            |records| structure.records(Lines::Stream(&mut &text[..]), records),
            |out| {
                let Some(remark) = structure.warning_if_whole() else {
                    return structure.text(Lines::Stream(&mut &text[..]), out);
                };
                out.push(&crate::input::bytes::lossy(&text))?;
                Ok(vec![remark])
            },
        );
    }

    if has_column {
        output.records(|records| structure.records(Lines::Stream(&mut text), records))
    } else if let Some(remark) = structure.warning_if_whole() {
        unchanged(output, head, text, None, vec![remark])
    } else {
        // For the warning about another column, which lists these.
        output.finds(|records| structure.records(Lines::Document(""), records));
        output.whole(|out| structure.text(Lines::Stream(&mut text), out))
    }
}

pub fn unchanged(
    output: FileTexts<'_, '_>,
    head: &[u8],
    mut text: Decoded<'_, impl Read>,
    mut separator: Option<CellSeparator>,
    mut notes: Vec<Remark>,
) -> Result<(), Refusal> {
    let is_book = separator.is_none() && mentions_gutenberg(head);
    let (to, unused) = output.into_destination();
    let mut texts = WithoutLicence::new(to.texts, if is_book { &[Kind::Plain] } else { &[] });
    texts.begin(to.name, to.kind, to.container)?;
    while let Some(piece) = text.next()? {
        match &mut separator {
            Some(separator) => texts.text(&separator.convert(piece))?,
            None => texts.text(piece)?,
        }
    }
    notes.extend(unused);
    Ok(texts.end(Metadata { encoding: text.found(), notes, ..Metadata::default() })?)
}

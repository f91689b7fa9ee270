//! Passes a file that is not a container to the reader for its format, as a whole or by column.

#[cfg(test)]
mod tests;

use crate::columns::{self, CellSeparator, CellSink, Grid, Rows};
use crate::decode::Decoded;
use crate::gutenberg::WithoutLicence;
use crate::markup::Document;
use crate::writer::TextWriter;
use crate::{DetectedEncoding, Encoding, Kind, Metadata, Note, Reader, Refusal, TextColumn, TextSink};
use crate::{html, json, kind, latex, load, mail, markdown, normalize_newlines, notebook, office, rtf};
use crate::{subtitles, tokens};
use std::cell::Cell;
use std::io::Read;

impl Reader<'_> {
    pub(crate) fn text(
        &mut self,
        name: &str,
        kind: Kind,
        head: &[u8],
        file: &mut dyn Read,
    ) -> Result<(), Refusal> {
        let Reader { options, texts, permit, budget, .. } = self;
        let encoding = Cell::new(None);
        let output = FileTexts { name, kind, encoding: &encoding, texts: *texts };
        let may_declare = matches!(kind, Kind::WebPage | Kind::WebTable | Kind::Xml);
        let declared = if may_declare { html::declared_encoding(head) } else { None };
        let mut text = Decoded::new(file, options.encoding, declared);
        match (kind, options.column.as_ref()) {
            (Kind::Plain | Kind::Json, Some(column))
                if columns::is_table(name) || columns::has_column(head, &column.name) =>
            {
                output.column(column, |cells| {
                    columns::read(text.reporting_to(&encoding), &column.name, cells, permit)
                })
            }
            (Kind::Plain, _) => output.plain(head, text.keeping_utf_8()),
            (Kind::WebTable, Some(column)) => output.column(column, |cells| {
                let mut grid = Grid::new(&column.name, cells);
                html::lay_out(&mut text, &mut grid)?;
                encoding.set(text.found());
                grid.finish()
            }),
            (Kind::Xml, column) => {
                let document = Document::open(text.reporting_to(&encoding), budget.clone())?;
                match column.filter(|column| document.has_column(&column.name)) {
                    Some(column) => output.column(column, |cells| document.read_column(&column.name, cells)),
                    None => output.whole(|out| document.read(out)),
                }
            }
            (_, column) => output.whole(|out| {
                let mut notes =
                    Vec::from_iter(matches!(kind, Kind::WebTable | Kind::Json).then_some(Note::Table));
                match kind {
                    Kind::WebPage | Kind::WebTable => html::read(&mut text, out)?,
                    Kind::Json => json::read(&mut text, columns::is_table(name), out)?,
                    Kind::Conllu | Kind::Vertical => notes = tokens::read(kind, &mut text, column, out)?,
                    Kind::Subtitles => {
                        notes = subtitles::read(&normalize_newlines(&load(&mut text, permit)?), out)?
                    }
                    Kind::Markdown => markdown::read(&normalize_newlines(&load(&mut text, permit)?), out)?,
                    Kind::Latex => {
                        notes = latex::read(&normalize_newlines(&load(&mut text, permit)?), budget, out)?
                    }
                    Kind::Notebook => notes = notebook::read(&load(&mut text, permit)?, out)?,
                    Kind::RichText => rtf::read(&without_bom(load(text.source(), permit)?), out)?,
                    Kind::WebArchive => mail::web_archive(&load(text.source(), permit)?, out)?,
                    Kind::OpenDocument => office::flat_document(text.source(), out)?,
                    #[cfg(feature = "pdf")]
                    Kind::Pdf => notes = crate::pdf::read(load(text.source(), permit)?, budget, out)?,
                    #[cfg(not(feature = "pdf"))]
                    Kind::Pdf => {
                        let hint = "build wordraft-texts with the feature pdf";
                        return Err(Refusal::Unread { what: "a PDF document", hint });
                    }
                    // The arms above, `mail`, `sheets` and the readers of containers take these.
                    Kind::Plain
                    | Kind::Xml
                    | Kind::Mail
                    | Kind::Spreadsheet
                    | Kind::Word
                    | Kind::OldWord
                    | Kind::Slides
                    | Kind::Book => {
                        return Err(Refusal::damaged(kind.as_str(), "its content has another format"));
                    }
                }
                if !matches!(kind, Kind::RichText | Kind::WebArchive | Kind::OpenDocument | Kind::Pdf) {
                    encoding.set(text.found());
                }
                Ok(notes)
            }),
        }
    }
}

/// A byte order mark means that a text editor re-encoded the file.
fn without_bom(file: Vec<u8>) -> Vec<u8> {
    Encoding::for_bom(&file).map(|(encoding, _)| encoding.decode(&file).0.into_owned().into()).unwrap_or(file)
}

/// Begins and ends the texts of one file.
pub struct FileTexts<'a> {
    pub name: &'a str,
    pub kind: Kind,
    pub encoding: &'a Cell<Option<DetectedEncoding>>,
    pub texts: &'a mut dyn TextSink,
}

impl FileTexts<'_> {
    pub fn whole(
        self,
        read: impl FnOnce(&mut TextWriter<'_>) -> Result<Vec<Note>, Refusal>,
    ) -> Result<(), Refusal> {
        self.texts.begin(self.name, self.kind)?;
        let mut out = TextWriter::new(self.texts);
        let notes = read(&mut out)?;
        out.flush()?;
        Ok(self.texts.end(Metadata { encoding: self.encoding.get(), notes, fields: Vec::new() })?)
    }

    pub fn column(
        self,
        column: &TextColumn,
        read: impl FnOnce(&mut dyn CellSink) -> Result<(), Refusal>,
    ) -> Result<(), Refusal> {
        if !column.by_row {
            return self.whole(|out| read(out).map(|()| Vec::new()));
        }
        let mut rows = Rows::new(self.name, self.kind, self.encoding, self.texts);
        let read = read(&mut rows);
        rows.finish(read)
    }

    fn plain(self, head: &[u8], mut text: Decoded<impl Read>) -> Result<(), Refusal> {
        let mut separator = CellSeparator::of(self.name, head);
        let is_book = separator.is_none() && kind::mentions_gutenberg(head);
        let mut texts = WithoutLicence::new(self.texts, if is_book { &[Kind::Plain] } else { &[] });
        texts.begin(self.name, self.kind)?;
        while let Some(piece) = text.next()? {
            match &mut separator {
                Some(separator) => texts.text(&separator.convert(piece))?,
                None => texts.text(piece)?,
            }
        }
        let notes = Vec::from_iter(crate::plain_note(self.name, head));
        Ok(texts.end(Metadata { encoding: text.found(), notes, fields: Vec::new() })?)
    }
}

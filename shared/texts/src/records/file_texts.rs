//! Applies the options to one file, and says which of them it cannot apply.

use crate::input::encoding::DetectedEncoding;
use crate::input::unpack::{Budget, LargeFilePermit};
use crate::input::{Container, Kind, Metadata, Refusal, Remark, TextSink};
use crate::records::preview::{Annotations, Tables};
use crate::records::writer::{self, TextWriter};
use crate::records::{self, Findings, Genre, Groups, Name, OneText, Output, Reader, Records, Request, Rows};
use base::limits;
use std::cell::Cell;
use std::io::Read;

/// Boxed, so that the code around it is compiled once, and not for each format.
type ReadRecords<'a> = Box<dyn FnOnce(&mut Records<'_>) -> Result<(), Refusal> + 'a>;

/// Where the texts of one file go.
pub struct Destination<'a> {
    pub name: &'a str,
    pub kind: Kind,
    pub container: Container,
    /// The file's encoding, as far as it has been read.
    pub encoding: &'a Cell<Option<DetectedEncoding>>,
    pub texts: &'a mut dyn TextSink,
}

impl Destination<'_> {
    /// Ends the current text.
    pub fn end(&mut self, remarks: Vec<Remark>, metadata: Metadata) -> Result<(), Refusal> {
        remarks.into_iter().try_for_each(|remark| self.texts.remark(remark))?;
        Ok(self.texts.end(metadata)?)
    }
}

/// Begins and ends the texts of one file.
pub struct FileTexts<'a, 'b> {
    reader: &'a mut Reader<'b>,
    pub name: &'a str,
    pub kind: Kind,
    pub encoding: &'a Cell<Option<DetectedEncoding>>,
    is_column_used: bool,
    /// The columns that it has instead of the wanted one.
    others: Vec<String>,
}

impl<'a, 'b> FileTexts<'a, 'b> {
    pub fn new(
        reader: &'a mut Reader<'b>,
        name: &'a str,
        kind: Kind,
        encoding: &'a Cell<Option<DetectedEncoding>>,
    ) -> Self {
        FileTexts { reader, name, kind, encoding, is_column_used: false, others: Vec::new() }
    }

    pub fn budget(&self) -> Budget {
        self.reader.budget.clone()
    }

    pub fn column(&self) -> Option<&'b Name> {
        self.reader.request.column.as_ref()
    }

    pub fn sheet(&self) -> Option<&'b Name> {
        self.reader.request.sheet.as_ref()
    }

    /// Whoever asks for the speech of a text takes it for a transcript.
    pub fn genre(&self) -> Option<Genre> {
        let is_of_speech = self.column().is_some_and(|column| column.is("speech") || column.is("speaker"));
        self.reader.request.genre.or(is_of_speech.then_some(Genre::Transcript))
    }

    pub fn is_preview(&self) -> bool {
        self.reader.request.preview.is_some()
    }

    #[cfg(feature = "columnar")]
    pub fn needs_fields(&self) -> bool {
        self.reader.request.by_row || self.is_preview()
    }

    pub fn wants_records(&self) -> bool {
        self.column().is_some() || self.is_preview()
    }

    /// For a reader whose columns are annotations of words, so that it has no rows.
    pub fn use_column(&mut self) -> Option<&'b Name> {
        self.is_column_used = true;
        self.column()
    }

    /// Calls `find` only for a preview.
    pub fn preview_annotations(
        &self,
        find: impl FnOnce() -> Result<Annotations, Refusal>,
    ) -> Result<(), Refusal> {
        if let Some((found, _)) = self.reader.request.preview {
            found.borrow_mut().annotations = find()?.0;
        }
        Ok(())
    }

    pub fn load(&mut self, file: &mut dyn Read) -> Result<Vec<u8>, Refusal> {
        crate::input::unpack::load(file, &mut self.reader.permit)
    }

    #[cfg(feature = "columnar")]
    pub fn seekable(&mut self, file: &mut dyn Read) -> Result<crate::input::source::Seekable, Refusal> {
        self.reader.seekable(file, self.reader.budget.memory_max())
    }

    /// Call it before holding much of a file in memory.
    #[cfg(feature = "columnar")]
    pub fn wait_for_permit(&mut self) {
        self.reader.permit.get_or_insert_with(LargeFilePermit::acquire);
    }

    /// A file in an archive is not divided.
    #[cfg(feature = "columnar")]
    pub fn share(&self) -> crate::input::Share {
        if self.reader.depth == 0 { self.reader.request.share } else { crate::input::Share::ALL }
    }

    /// Reads the records of a sample, which may be cut off, only to learn about them.
    pub fn probe(&mut self, read: impl FnOnce(&mut Records<'_>) -> Result<(), Refusal>) -> Findings {
        self.probe_into(None, &mut (), read)
    }

    pub fn probe_into(
        &mut self,
        column: Option<&Name>,
        out: &mut dyn Output,
        read: impl FnOnce(&mut Records<'_>) -> Result<(), Refusal>,
    ) -> Findings {
        let mut records =
            Records::new(column, None, out, Some(&mut self.reader.permit), self.reader.request.read_html);
        let _may_be_cut_off = read(&mut records);
        records.into_findings()
    }

    /// Whether a sample has the wanted column, or for a preview any.
    pub fn finds(&mut self, read: impl FnOnce(&mut Records<'_>) -> Result<(), Refusal>) -> bool {
        let findings = self.probe_into(self.column(), &mut (), read);
        self.others = findings.columns;
        findings.has_column || self.column().is_none() && !self.others.is_empty()
    }

    /// Also returns the warnings about the column and the sheet.
    pub fn into_destination(self) -> (Destination<'a>, Vec<Remark>) {
        let notes = self.unused_options(false);
        (
            Destination {
                name: self.name,
                kind: self.kind,
                container: self.reader.container(),
                encoding: self.encoding,
                texts: self.reader.texts,
            },
            notes,
        )
    }

    fn unused_options(&self, has_sheets: bool) -> Vec<Remark> {
        self.reader.request.unused(self.is_column_used, records::list(&self.others), has_sheets)
    }

    /// Makes one text of all that `read` writes.
    pub fn whole(
        self,
        read: impl FnOnce(&mut TextWriter<'_>) -> Result<Vec<Remark>, Refusal>,
    ) -> Result<(), Refusal> {
        self.whole_with(false, |out, _| read(out))
    }

    pub fn whole_with(
        self,
        has_sheets: bool,
        read: impl FnOnce(&mut TextWriter<'_>, &mut Option<LargeFilePermit>) -> Result<Vec<Remark>, Refusal>,
    ) -> Result<(), Refusal> {
        let unused = self.unused_options(has_sheets);
        let container = self.reader.container();
        let Reader { texts, permit, request, .. } = self.reader;
        texts.begin(self.name, self.kind, container)?;
        let mut out = TextWriter::new(*texts);
        let mut notes = read(&mut out, permit)?;
        out.flush()?;
        let fields = out.fields;
        notes.extend(unused.into_iter().chain(request.unused_encoding(self.encoding)));
        Ok(texts.end(Metadata { encoding: self.encoding.get(), notes, fields, ..Metadata::default() })?)
    }

    /// Reads a table. Fails if it lacks the wanted column.
    pub fn records(
        mut self,
        read: impl FnOnce(&mut Records<'_>) -> Result<(), Refusal>,
    ) -> Result<(), Refusal> {
        self.is_column_used = true;
        let Some(notes) = self.read_records(self.column(), Box::new(read))? else { return Ok(()) };
        self.reader.request.preview.iter().for_each(|(found, _)| found.borrow_mut().is_table = true);
        self.whole_with(true, |_, _| Ok(notes))
    }

    /// Reads a table of which only one column makes sense at a time.
    pub fn one_column(
        mut self,
        default: &str,
        read: impl FnOnce(&mut Records<'_>) -> Result<(), Refusal>,
    ) -> Result<(), Refusal> {
        if self.wants_records() {
            return self.records(read);
        }
        let read = |records: &mut Records<'_>| read(records).map(|()| records.note_other_columns());
        self.read_records(Some(&Name::new(default)), Box::new(read)).map(drop)
    }

    /// Reads a column of a book's tables, or else its text. Its dialogues are no transcript.
    pub fn book(
        self,
        read: impl FnMut(&mut TextWriter<'_>) -> Result<Vec<Remark>, Refusal>,
    ) -> Result<(), Refusal> {
        let read = std::cell::RefCell::new(read);
        self.either(
            |records| writer::tables(records, |out| read.borrow_mut()(out).map(drop)),
            |out| read.borrow_mut()(out),
        )
    }

    /// Reads the wanted column if the file has it, or else its text. A preview shows both.
    pub fn either(
        mut self,
        records: impl FnOnce(&mut Records<'_>) -> Result<(), Refusal>,
        text: impl FnOnce(&mut TextWriter<'_>) -> Result<Vec<Remark>, Refusal>,
    ) -> Result<(), Refusal> {
        if self.wants_records() {
            match self.read_records(self.column(), Box::new(records)) {
                Ok(None) => return Ok(()),
                Ok(Some(_)) => self.is_column_used = true,
                Err(Refusal::NoColumn { .. }) => {}
                Err(refusal) => return Err(refusal),
            }
        }
        self.whole(text)
    }

    /// Passes on the texts of a column. For a preview it passes on nothing, and returns the warnings.
    fn read_records(
        &mut self,
        column: Option<&Name>,
        read: ReadRecords<'_>,
    ) -> Result<Option<Vec<Remark>>, Refusal> {
        let container = self.reader.container();
        let Reader { request, texts, permit, .. } = &mut *self.reader;
        let (Request { sheet, by_row, preview, workers, .. }, encoding, others) =
            (*request, self.encoding, &mut self.others);
        let run = |out: &mut dyn Output| {
            let mut records = Records::new(column, sheet.as_ref(), out, Some(permit), request.read_html);
            records.workers = *workers;
            read(&mut records)?;
            let mut findings = records.into_findings();
            others.clone_from(&findings.columns);
            findings.check(column, sheet.as_ref())?;
            findings
                .notes
                .extend(sheet.as_ref().filter(|_| findings.sheets.is_empty()).map(|_| Remark::SheetNotUsed));
            findings.notes.extend(request.unused_encoding(encoding).filter(|_| preview.is_none()));
            Ok::<_, Refusal>(findings)
        };
        let to = Destination { name: self.name, kind: self.kind, container, encoding, texts: *texts };
        if let Some((found, rows_max)) = preview {
            let mut tables = Tables::new(*rows_max);
            let Findings { notes, remarks, sheets, .. } = run(&mut tables)?;
            let found = &mut *found.borrow_mut();
            found.notes.extend(remarks.iter().map(ToString::to_string));
            (found.tables, found.sheets) = (tables.finish(&sheets), sheets);
            return Ok(Some(notes));
        }
        if *by_row && request.in_groups {
            let mut groups = Groups::new(to);
            let findings = run(&mut groups)?;
            groups.finish(findings)?;
        } else if *by_row {
            // A room stores these rows one by one. Without one, only memory limits them.
            let rows_max =
                if request.memory_max.is_some() { limits::TABLE_ROWS_MAX } else { limits::TABLE_TEXTS_MAX };
            let mut rows = Rows::new(to, rows_max);
            let read = run(&mut rows);
            rows.finish(read)?;
        } else {
            let mut text = OneText::new(to);
            let findings = run(&mut text)?;
            text.finish(findings)?;
        }
        Ok(None)
    }
}

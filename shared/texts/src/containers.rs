//! Files that contain other files: archives, and the documents that are stored as zip or compound files.

#[cfg(test)]
mod tests;
mod unsupported;

use crate::clutter::{SavedPages, is_system_file};
use crate::formats::FileTexts;
use crate::late_notes::LateNotes;
use crate::package::Package;
use crate::package::names::NameDecoder;
use crate::sheets::{Output, Table, biff, ods, ooxml};
use crate::unpack::ExactLength;
use crate::writer::TextWriter;
use crate::{Kind, Note, Reader, Refusal, doc, epub, load, office};
use base::limits;
use std::cell::Cell;
use std::io::{Cursor, ErrorKind, Read};

impl Reader<'_> {
    pub(crate) fn compound(&mut self, name: &str, file: &mut dyn Read) -> Result<(), Refusal> {
        let file = doc::File::open(Cursor::new(load(file, &mut self.permit)?));
        let mut file = file.map_err(|error| Refusal::damaged(doc::COMPOUND_FILE, error))?;
        if !file.is_stream("WordDocument") {
            let stream = ["Workbook", "Book"].into_iter().find(|stream| file.is_stream(stream));
            let stream = stream.ok_or_else(|| unsupported::compound(name, &file))?;
            let stream = doc::stream(&mut file, stream)?;
            drop(file);
            return self.sheets(name, |table| biff::read(&stream, table));
        }
        let output = FileTexts { name, kind: Kind::OldWord, encoding: &Cell::new(None), texts: self.texts };
        output.whole(|out| doc::read(file, &self.budget, out).map(|()| Vec::new()))
    }

    /// Reads a zip file as a document if it has the parts of a known format, and otherwise as an archive.
    pub(crate) fn zip(&mut self, name: &str, file: &mut dyn Read) -> Result<(), Refusal> {
        let mut package = Package::open_all(load(file, &mut self.permit)?, self.budget.clone())?;
        type Parts = fn(&mut Package, &mut TextWriter<'_>) -> Result<(), Refusal>;
        let (kind, parts): (Kind, Parts) = if package.has("word/document.xml") {
            (Kind::Word, office::word)
        } else if package.has("ppt/presentation.xml") {
            (Kind::Slides, office::slides)
        } else if package.has("xl/workbook.xml") {
            return self.sheets(name, |table| ooxml::read(&mut package, table));
        } else if package.has("META-INF/container.xml") && !package.has(unsupported::HWPX_INDEX)
            || package.has("mimetype") && package.names().any(|name| crate::kind::has_extension(name, "opf"))
        {
            (Kind::Book, epub::read)
        } else if package.has("content.xml")
            && (package.has("META-INF/manifest.xml") || package.has("mimetype"))
        {
            if office::is_spreadsheet(&mut package)?
                && let Some(content) = package.open("content.xml")?
            {
                return self.sheets(name, |table| ods::read(content, table));
            }
            (Kind::OpenDocument, office::open_document)
        } else {
            unsupported::check_zip(name, &package)?;
            return self.nested(|reader| reader.archive(name, package));
        };
        let output = FileTexts { name, kind, encoding: &Cell::new(None), texts: self.texts };
        output.whole(|out| parts(&mut package, out).map(|()| Vec::new()))
    }

    /// Makes one text of the cells that `read` yields, or one of each row.
    pub(crate) fn sheets(
        &mut self,
        name: &str,
        read: impl FnOnce(&mut Table<'_, '_>) -> Result<(), Refusal>,
    ) -> Result<(), Refusal> {
        let output =
            FileTexts { name, kind: Kind::Spreadsheet, encoding: &Cell::new(None), texts: self.texts };
        let budget = self.budget.clone();
        match &self.options.column {
            Some(column) => {
                output.column(column, |cells| Table::fill(Output::Column(&column.name, cells), budget, read))
            }
            None => output
                .whole(|out| Table::fill(Output::AllCells(out), budget, read).map(|()| vec![Note::Table])),
        }
    }

    fn archive(&mut self, name: &str, mut package: Package) -> Result<(), Refusal> {
        let names: Vec<String> = package.names().map(str::to_owned).collect();
        let mut pages = SavedPages::default();
        names.iter().for_each(|name| pages.add(name));
        for (at, inner) in
            names.iter().enumerate().filter(|(_, inner)| is_user_file(inner) && !pages.is_part(inner))
        {
            let full = format!("{name}/{inner}");
            let read = package.open_at(at).and_then(|mut file| {
                self.read(&full, &mut file)?;
                // The checksum is verified at the end, and some readers stop before it.
                Ok(std::io::copy(&mut file, &mut std::io::sink()).map(drop)?)
            });
            // Zip entries are compressed independently, so a corrupt one does not affect the rest.
            let read = read.map_err(|refusal| match refusal {
                Refusal::Io(error) if error.kind() == ErrorKind::InvalidData => {
                    Refusal::damaged("file in an archive", error)
                }
                refusal => refusal,
            });
            self.finish_entry(&full, read)?;
        }
        Ok(())
    }

    pub(crate) fn tar(&mut self, name: &str, file: &mut dyn Read) -> Result<(), Refusal> {
        let mut texts = LateNotes::new(self.texts);
        let mut hard_links = 0;
        let (options, budget) = (self.options.clone(), self.budget.clone());
        let mut reader =
            Reader { options, texts: &mut texts, budget, depth: self.depth, permit: self.permit.take() };
        let read = reader.nested(|reader| {
            let (mut archive, mut names) = (tar::Archive::new(file), NameDecoder::new());
            // A stream shows only the pages so far.
            let mut pages = SavedPages::default();
            for (number, entry) in archive.entries()?.enumerate() {
                if number >= limits::ARCHIVE_ENTRIES_MAX {
                    let max = format!("{} files", limits::ARCHIVE_ENTRIES_MAX);
                    return Err(Refusal::TooLarge { what: "tar archive", max });
                }
                let entry = entry.map_err(|error| Refusal::damaged("tar archive", error))?;
                names.observe(&entry.path_bytes());
                let path = names.decode(&entry.path_bytes());
                let inner = path.trim_start_matches("./");
                if !is_user_file(inner) || pages.is_part(inner) {
                    continue;
                }
                let (full, kind) = (format!("{name}/{inner}"), entry.header().entry_type());
                if kind.is_hard_link() {
                    // Its text has passed already, and a stream cannot go back.
                    hard_links += 1;
                } else if kind.is_file() {
                    pages.add(inner);
                    let read = reader.read(&full, &mut ExactLength { missing: entry.size(), source: entry });
                    reader.finish_entry(&full, read)?;
                }
            }
            Ok(())
        });
        self.permit = reader.permit;
        texts.finish((hard_links > 0).then_some(Note::HardLinks { count: hard_links }))?;
        read
    }

    /// Reports an unreadable archive entry and continues. Only I/O errors abort the archive.
    fn finish_entry(&mut self, name: &str, read: Result<(), Refusal>) -> Result<(), Refusal> {
        match read {
            Err(Refusal::Io(error)) => Err(Refusal::Io(error)),
            Err(refusal) => Ok(self.texts.refused(name, refusal)?),
            Ok(()) => Ok(()),
        }
    }
}

/// Whether an archive entry is a user's file, rather than a folder, a hidden file or a system file.
fn is_user_file(name: &str) -> bool {
    !name.ends_with('/')
        && !name.split('/').any(|part| is_system_file(part) || part.starts_with('.') && part.len() > 2)
}

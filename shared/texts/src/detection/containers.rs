//! Files that contain other files: archives, and the documents that are stored as zip or compound files.

#[cfg(test)]
mod tests;
mod unsupported;

use crate::detection::clutter::{self, SavedPages, is_system_file};
use crate::detection::late_notes::LateNotes;
use crate::detection::members::InMember;
use crate::input::source::Seekable;
use crate::input::unpack::{ExactLength, load};
use crate::input::{Kind, Refusal, Remark, TextSink as _, has_extension};
use crate::readers::chats::whatsapp;
use crate::readers::package::Package;
use crate::readers::package::names::NameDecoder;
use crate::readers::sheets::{self, Table, biff, ods, ooxml};
use crate::readers::{doc, epub, office};
use crate::records::messages::slack;
use crate::records::{FileTexts, Reader, writer};
use base::limits;
use std::cell::Cell;
use std::io::{Cursor, ErrorKind, Read};

impl Reader<'_> {
    pub(super) fn compound(&mut self, name: &str, file: &mut dyn Read) -> Result<(), Refusal> {
        let file = doc::File::open(Cursor::new(load(file, &mut self.permit)?));
        let mut file = file.map_err(|error| Refusal::damaged(doc::COMPOUND_FILE, error))?;
        if !file.is_stream("WordDocument") {
            let stream = ["Workbook", "Book"].into_iter().find(|stream| file.is_stream(stream));
            let stream = stream.ok_or_else(|| unsupported::compound(name, &file))?;
            let stream = doc::stream(&mut file, stream)?;
            drop(file);
            return self.sheets(name, |table| biff::read(&stream, table));
        }
        let budget = self.budget.clone();
        // Its reader needs the file for itself, so the text is read once and kept.
        let text =
            writer::collect_up_to(limits::FILE_BYTES_MAX as usize, |out| doc::read(file, &budget, out))?;
        FileTexts::new(self, name, Kind::OldWord, &Cell::new(None))
            .document(|out| Ok(out.push_written(&text).map(|()| Vec::new())?))
    }

    /// Reads a zip file as a document if it has the parts of a known format, and otherwise as an archive.
    pub(super) fn zip(&mut self, name: &str, file: Seekable) -> Result<(), Refusal> {
        let mut package = Package::open_all(file, self.budget.clone())?;
        let encoding = &Cell::new(None);
        if package.has("word/document.xml") {
            let output = FileTexts::new(self, name, Kind::Word, encoding);
            output.document(|out| office::word(&mut package, out).map(|()| Vec::new()))
        } else if package.has("ppt/presentation.xml") {
            let (output, mut copy) = (FileTexts::new(self, name, Kind::Slides, encoding), package.clone());
            output.either(
                |records| office::slide_records(&mut copy, records),
                |out| office::slides(&mut package, out),
            )
        } else if package.has("xl/workbook.xml") {
            self.sheets(name, |table| ooxml::read(&mut package, table))
        } else if package.has("META-INF/container.xml") && !package.has(unsupported::HWPX_INDEX)
            || package.has("mimetype") && package.names().any(|name| has_extension(name, "opf"))
        {
            FileTexts::new(self, name, Kind::Book, encoding)
                .book(|out| epub::read(&mut package, out).map(|()| Vec::new()))
        } else if package.has("content.xml")
            && (package.has("META-INF/manifest.xml") || package.has("mimetype"))
        {
            if office::is_spreadsheet(&mut package)?
                && let Some(content) = package.open("content.xml")?
            {
                return self.sheets(name, |table| ods::read(content, table));
            }
            let output = FileTexts::new(self, name, Kind::OpenDocument, encoding);
            output.document(|out| office::open_document(&mut package, out).map(|()| Vec::new()))
        } else if let Some(index) = crate::detection::room_archive::index_of(&mut package)? {
            self.room(package, index)
        } else {
            unsupported::check_zip(name, &package)?;
            self.nested(|reader| reader.archive(name, package))
        }
    }

    pub(super) fn sheets(
        &mut self,
        name: &str,
        read: impl FnOnce(&mut Table<'_, '_>) -> Result<(), Refusal>,
    ) -> Result<(), Refusal> {
        sheets::read(FileTexts::new(self, name, Kind::Spreadsheet, &Cell::new(None)), read)
    }

    fn archive(&mut self, name: &str, mut package: Package) -> Result<(), Refusal> {
        let names: Vec<String> = package.names().map(str::to_owned).collect();
        names.iter().try_for_each(|name| refuse_delta_log(name))?;
        let mut entries: Vec<(usize, &str)> = names.iter().map(String::as_str).enumerate().collect();
        crate::detection::clutter::remove_page_parts(&mut entries, |(_, name)| name);
        let skipped = clutter::remove_clutter(&mut entries, |(_, name)| name, &mut |name| {
            package.read(name).ok().flatten()
        });
        let is_chat = names.iter().any(|name| whatsapp::is_chat_file(name));
        let is_slack =
            self.request.column.is_some() && package.has("channels.json") && package.has("users.json");
        let is_wanted = |inner: &str| is_user_file(inner) && !(is_slack && slack::is_index(inner));
        self.with_late_note(name, |reader| {
            let mut attachments = 0;
            for (at, inner) in entries.into_iter().filter(|(_, inner)| is_wanted(inner)) {
                let full = format!("{name}/{inner}");
                let read = package.open_at(at).and_then(|mut file| {
                    reader.member(&full, &mut file)?;
                    // The checksum is verified at the end, and some readers stop before it.
                    Ok(std::io::copy(&mut file, &mut std::io::sink()).map(drop)?)
                });
                match read {
                    Err(Refusal::NoText { .. }) if is_chat && !has_extension(inner, "pdf") => {
                        attachments += 1
                    }
                    // Zip entries are compressed independently, so a corrupt one does not affect the rest.
                    Err(Refusal::Io(error)) if error.kind() == ErrorKind::InvalidData => {
                        reader.texts.refused(&full, Refusal::damaged("file in an archive", error))?
                    }
                    read => reader.finish_entry(&full, read)?,
                }
            }
            for message in skipped {
                reader.texts.remark(Remark::Skipped { message })?;
            }
            Ok((attachments > 0).then_some(Remark::Media { count: attachments }))
        })
    }

    pub(super) fn tar(&mut self, name: &str, file: &mut dyn Read) -> Result<(), Refusal> {
        self.nested(|reader| reader.with_late_note(name, |reader| reader.tar_entries(name, file)))
    }

    fn tar_entries(&mut self, name: &str, file: &mut dyn Read) -> Result<Option<Remark>, Refusal> {
        let (mut archive, mut names, mut hard_links) = (tar::Archive::new(file), NameDecoder::new(), 0);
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
            refuse_delta_log(inner)?;
            if !is_user_file(inner) || pages.is_part(inner) || clutter::is_marker(inner) {
                continue;
            }
            let (full, kind) = (format!("{name}/{inner}"), entry.header().entry_type());
            if kind.is_hard_link() {
                // Its text has passed already, and a stream cannot go back.
                hard_links += 1;
            } else if kind.is_file() {
                pages.add(inner);
                let read = self.member(&full, &mut ExactLength { missing: entry.size(), source: entry });
                self.finish_entry(&full, read)?;
            }
        }
        Ok((hard_links > 0).then_some(Remark::HardLinks { count: hard_links }))
    }

    /// Reads one member of an archive.
    fn member(&mut self, name: &str, file: &mut dyn Read) -> Result<(), Refusal> {
        let Reader { request, budget, depth, permit, texts } = self;
        let texts = &mut InMember { texts: *texts, member: name };
        let mut reader =
            Reader { request, texts, budget: budget.clone(), depth: *depth, permit: permit.take() };
        let read = reader.read(name, file);
        *permit = reader.permit;
        read
    }

    /// Gives the warning that `read` returns to the last of its texts.
    fn with_late_note(
        &mut self,
        name: &str,
        read: impl FnOnce(&mut Reader<'_>) -> Result<Option<Remark>, Refusal>,
    ) -> Result<(), Refusal> {
        let Reader { request, budget, depth, permit, texts } = self;
        let mut texts = LateNotes::new(*texts);
        let mut reader = Reader {
            request,
            texts: &mut texts,
            budget: budget.clone(),
            depth: *depth,
            permit: permit.take(),
        };
        let read = read(&mut reader);
        *permit = reader.permit;
        // The last file was refused, so no text can carry the warning.
        if matches!(read, Ok(Some(Remark::HardLinks { .. }))) && !texts.holds_text() {
            let hint = "add the unpacked folder";
            texts.refused(name, Refusal::Unread { what: "an archive with hard links", hint })?;
        }
        texts.finish(read.as_ref().ok().cloned().flatten())?;
        read.map(drop)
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

fn refuse_delta_log(entry: &str) -> Result<(), Refusal> {
    match clutter::delta_table(entry) {
        Some(_) => {
            Err(Refusal::Unread { what: "an archive of a Delta Lake table", hint: clutter::DELTA_HINT })
        }
        None => Ok(()),
    }
}

/// Whether an archive entry is a user's file, rather than a folder, a hidden file or a system file.
pub(super) fn is_user_file(name: &str) -> bool {
    !name.ends_with('/')
        && !name.split('/').any(|part| is_system_file(part) || part.starts_with('.') && part.len() > 2)
}

//! The top layer: decides what a file is, opens its containers, and passes each file in them to its reader.

mod checks;
pub mod clutter;
mod containers;
mod dispatch;
pub mod events;
pub mod extraction;
mod format;
mod late_notes;
mod members;
pub mod plain;
pub mod room_archive;
pub mod share;

use crate::input::unpack::{self, LargeFilePermit, load_beginning};
use crate::input::{HEAD_BYTES, Kind, Refusal, encoding};
use crate::readers::sheets;
use crate::records::Reader;
use base::limits;
use format::Format;
use std::io::{self, Read};

impl Reader<'_> {
    pub(crate) fn input(&mut self, name: &str, file: &mut dyn Read) -> Result<(), Refusal> {
        self.read(name, &mut self.budget.count_input(file))
    }

    pub(super) fn read(&mut self, name: &str, file: &mut dyn Read) -> Result<(), Refusal> {
        let mut head = Vec::with_capacity(HEAD_BYTES);
        file.take(HEAD_BYTES as u64).read_to_end(&mut head)?;
        let format = format::detect_in(name, &head, self.request.encoding);
        if matches!(format, Format::Text(kind) if !matches!(kind, Kind::Pdf | Kind::RichText | Kind::Parquet | Kind::Arrow))
        {
            encoding::check_nuls(&head, self.request.encoding)?;
        }

        let mut file = head.as_slice().chain(file);
        if matches!(format, Format::Text(kind) if !matches!(kind, Kind::Plain | Kind::Json | Kind::Pdf | Kind::RichText | Kind::Parquet | Kind::Arrow))
        {
            self.budget.expect_markup();
        }
        match format {
            Format::Text(Kind::Mail) => self.mail(name, &head, &mut file),
            Format::Text(Kind::Spreadsheet) => self.sheets(name, |table| sheets::ods::read(file, table)),
            Format::Text(kind) => self.text(name, kind, &head, &mut file),
            Format::Compressed(compression) => {
                let inner = name.rsplit_once('.').map_or(name, |(inner, _)| inner);
                let budget = self.budget.clone();
                if unpack::has_long_window(&head) {
                    self.permit.get_or_insert_with(LargeFilePermit::acquire);
                }
                self.nested(|reader| {
                    let unpacked = unpack::unpack(compression, &mut file, budget.window_max())?;
                    let mut unpacked = budget.count_output(unpacked);
                    reader.read(inner, &mut unpacked)?;
                    // The checksum comes last, and some readers stop before it, such as that of tar archives.
                    io::copy(&mut unpacked, &mut io::sink())?;
                    Ok(())
                })
            }
            Format::Tar => self.tar(name, &mut file),
            Format::Zip if room_archive::is_beginning(&head) && self.request.file.is_none() => {
                let bytes = load_beginning(&mut file, &mut self.permit, limits::FILE_BYTES_MAX)?;
                if bytes.len() as u64 > limits::FILE_BYTES_MAX {
                    self.large_room(&mut bytes.as_slice().chain(file))
                } else {
                    self.zip(name, bytes.into())
                }
            }
            Format::Zip => {
                self.seekable(&mut file, limits::FILE_BYTES_MAX).and_then(|file| self.zip(name, file))
            }
            Format::Compound => self.compound(name, &mut file),
            Format::Other(what) => Err(Refusal::NoText { what }),
            Format::Unread(what, hint) => Err(Refusal::Unread { what, hint }),
        }
    }

    pub(super) fn nested(
        &mut self,
        read: impl FnOnce(&mut Self) -> Result<(), Refusal>,
    ) -> Result<(), Refusal> {
        if self.depth >= limits::ARCHIVE_DEPTH_MAX {
            return Err(Refusal::damaged("archive", "its archives are nested too deeply"));
        }
        self.depth += 1;
        let result = read(self);
        self.depth -= 1;
        result
    }
}

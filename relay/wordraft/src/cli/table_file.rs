//! `--output FILE`: exports a table in the format of the file's extension.

use super::failure::Failure;
use super::size::counted;
use parking_lot::Mutex;
use serde::Serialize;
use std::io::{self, BufWriter, Write as _};
use std::path::{Path, PathBuf};
use tables::{Format, Row, Sheet};
use tempfile::NamedTempFile;
use words::CountReport;

/// The temporary file, for the signal handler to delete.
static UNFINISHED: Mutex<Option<PathBuf>> = Mutex::new(None);

/// An output file that is written under a temporary name, then renamed.
pub struct TableFile {
    path: PathBuf,
    form: Format,
    file: NamedTempFile,
}

impl TableFile {
    /// Call this before counting, so that an unwritable path fails early.
    pub fn create(path: &Path) -> Result<TableFile, Failure> {
        let ending = path.extension().unwrap_or_default().to_string_lossy();
        let form = Format::from_extension(&ending).ok_or_else(|| {
            Failure::usage(format!("{} has an unknown file extension", path.display()))
                .hint("use a name that ends in .xlsx, .csv or .json")
        })?;
        let mut builder = tempfile::Builder::new();
        #[cfg(unix)]
        builder.permissions(std::os::unix::fs::PermissionsExt::from_mode(0o666));
        let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
        let file = builder
            .prefix(".wordraft-")
            .tempfile_in(folder)
            .map_err(|error| Failure::unwritable(path, &error))?;
        *UNFINISHED.lock() = Some(file.path().to_owned());
        Ok(TableFile { path: path.to_owned(), form, file })
    }

    /// `rows`: all words, the most frequent first.
    pub fn write<'a>(self, report: &CountReport, rows: impl Iterator<Item = Row<'a>>) -> Result<(), Failure> {
        self.note_sheets(report.unique);
        self.write_by(|form, out| tables::write(form, report, rows, out))
    }

    /// Writes `sheet`, or `report` if the format is JSON.
    pub fn write_sheet(self, sheet: &Sheet<'_>, report: &impl Serialize) -> Result<(), Failure> {
        self.note_sheets(sheet.rows.len() as u64);
        self.write_by(|form, out| match form {
            Format::Workbook => sheet.write_workbook(out).map(|()| 0),
            Format::Csv => sheet.write_csv(out),
            Format::Json => serde_json::to_writer(out, report).map(|()| 0).map_err(io::Error::from),
        })
    }

    fn note_sheets(&self, rows: u64) {
        if self.form == Format::Workbook && rows > tables::ROWS_MAX as u64 {
            print_message!("wordraft: a sheet ends at row 1,048,576, so the table continues on the next");
        }
    }

    /// `write` returns how many words look like formulas.
    fn write_by(
        self,
        write: impl FnOnce(Format, &mut BufWriter<&mut NamedTempFile>) -> io::Result<u64>,
    ) -> Result<(), Failure> {
        let TableFile { path, form, mut file } = self;
        let mut out = BufWriter::new(&mut file);
        let written = write(form, &mut out).and_then(|formulas| out.flush().map(|()| formulas));
        drop(out);
        let formulas = written
            .and_then(|formulas| file.persist(&path).map(|_| formulas).map_err(|error| error.error))
            .map_err(|error| Failure::unwritable(&path, &error))?;
        if formulas > 0 {
            print_message!(
                "wordraft: {} look like formulas and got a ' in front. A .xlsx file shows them unchanged",
                counted(formulas, "cell")
            );
        }
        print_message!("wordraft: the table is in {}", path.display());
        Ok(())
    }
}

/// Deletes the temporary file before an exit that runs no destructors.
pub fn remove_unfinished() {
    if let Some(path) = UNFINISHED.lock().take() {
        // It may have been renamed already.
        let _removed = std::fs::remove_file(path);
    }
}

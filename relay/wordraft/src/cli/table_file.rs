//! `--output FILE`: exports a table in the format of the file's extension.

use super::client::Client;
use super::failure::Failure;
use super::size::counted;
use api::client::Request;
use base::ids::JobId;
use parking_lot::Mutex;
use questions::Answer;
use serde::Serialize;
use serde_json::Value;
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
    about: Vec<[String; 2]>,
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
        Ok(TableFile {
            path: path.to_owned(),
            form,
            file,
            about: vec![["program".into(), concat!("wordraft ", env!("CARGO_PKG_VERSION")).into()]],
        })
    }

    /// Adds an option, or each of a struct of options, to a workbook's sheet about how it was made.
    pub fn note(&mut self, label: &str, options: &impl Serialize) {
        match serde_json::to_value(options).unwrap_or_default() {
            Value::Object(options) => {
                options.into_iter().for_each(|(label, value)| self.note(&label, &value))
            }
            Value::Array(values) => values.iter().for_each(|value| self.note(label, value)),
            Value::Null | Value::Bool(false) => {}
            Value::String(text) => self.about.extend((!text.is_empty()).then(|| [label.into(), text])),
            other => self.about.push([label.into(), other.to_string()]),
        }
    }

    /// Notes the number of stored texts that a selection or a job stands for.
    pub async fn note_stored(
        &mut self,
        label: &str,
        client: &Client,
        which: Option<&str>,
    ) -> Result<(), Failure> {
        if self.form == Format::Workbook {
            let texts =
                client.fetch::<Value>(Request::get("documents?copies=false").query(&[("documents", which)]));
            let texts = match (texts.await, which.and_then(|id| id.parse::<JobId>().ok())) {
                (Err(_), Some(job)) => client.fetch(Request::get(format!("jobs/{job}"))).await?,
                (texts, _) => texts?,
            };
            self.note(label, &texts["documents"].as_array().map(Vec::len));
        }
        Ok(())
    }

    /// `rows`: all words, the most frequent first.
    pub fn write<'a>(
        self,
        report: &CountReport,
        rows: impl Iterator<Item = Result<Row<'a>, Failure>>,
    ) -> Result<(), Failure> {
        self.write_by(rows, |form, rows, out| {
            let mut written = 0;
            tables::write(form, report, rows.inspect(|_| written += 1), out)
                .map(|formulas| (written, formulas))
        })
    }

    /// Writes `sheet`, or `report` if the format is JSON.
    pub fn write_sheet(self, sheet: &Sheet<'_>, report: &impl Serialize) -> Result<(), Failure> {
        let about = self.about.clone();
        self.write_by(std::iter::empty::<Result<(), _>>(), |form, _, out| {
            let formulas = match form {
                Format::Workbook => {
                    sheet.write_described_workbook(std::iter::empty(), &about, out).map(|()| 0)
                }
                Format::Csv => sheet.write_csv(out),
                Format::Json => serde_json::to_writer(out, report).map(|()| 0).map_err(io::Error::from),
            };
            Ok((sheet.rows.len(), formulas?))
        })
    }

    /// Writes an answer one page at a time. `field` is the name of its rows in JSON.
    pub fn write_pages<A: Answer>(
        self,
        field: &str,
        mut first: A,
        more: impl Iterator<Item = Result<A, Failure>>,
    ) -> Result<(), Failure> {
        let about = self.about.clone();
        self.write_by(more, |form, more, out| {
            if form == Format::Json {
                let rows = first.take_rows().into_iter().chain(more.flat_map(|mut page| page.take_rows()));
                return tables::write_json(&first, field, rows, out).map(|()| (0, 0));
            }
            let sheet = first.sheet();
            let mut written = sheet.rows.len();
            let more = more.flat_map(|page| page.sheet().rows).inspect(|_| written += 1);
            let formulas = match form {
                Format::Workbook => sheet.write_described_workbook(more, &about, out).map(|()| 0),
                _ => sheet.write_csv_with(more, out),
            };
            Ok((written, formulas?))
        })
    }

    /// `write` returns the numbers of rows, and of cells that look like formulas. If `source` fails, no file is left.
    fn write_by<T>(
        self,
        source: impl Iterator<Item = Result<T, Failure>>,
        write: impl FnOnce(
            Format,
            &mut dyn Iterator<Item = T>,
            &mut BufWriter<&mut NamedTempFile>,
        ) -> io::Result<(usize, u64)>,
    ) -> Result<(), Failure> {
        let TableFile { path, form, mut file, .. } = self;
        let (mut out, mut complete) = (BufWriter::new(&mut file), Ok(()));
        let mut source = source.map_while(|item| item.map_err(|failure| complete = Err(failure)).ok()).fuse();
        let written = write(form, &mut source, &mut out).and_then(|written| out.flush().map(|()| written));
        drop((source, out));
        complete?;
        let (rows, formulas) = written
            .and_then(|written| file.persist(&path).map(|_| written).map_err(|error| error.error))
            .map_err(|error| Failure::unwritable(&path, &error))?;
        if form == Format::Workbook && rows > tables::ROWS_MAX {
            print_message!("wordraft: a sheet ends at row 1,048,576, so the table continues on the next");
        }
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

//! `--output FILE`: exports a table in the format of the file's extension, or as CSV to standard output.

use super::client::Client;
use super::failure::Failure;
use super::link::Link;
use super::output::{Output, printable_lines};
use super::size::counted;
use super::{project, written};
use api::client::Request;
use api::{DocumentList, JobView};
use base::ids::JobId;
use parking_lot::Mutex;
use questions::Answer;
use serde::Serialize;
use serde_json::Value;
use std::io::{self, BufWriter, IsTerminal as _, Write};
use std::path::{Path, PathBuf};
use tables::{Format, Row, Sheet};
use tempfile::NamedTempFile;
use words::CountReport;

/// The temporary file, for the signal handler to delete.
static UNFINISHED: Mutex<Option<PathBuf>> = Mutex::new(None);

// A doc comment here would replace the command's description.
#[derive(Debug, clap::Args)]
pub struct Export {
    /// Print the table as CSV
    #[arg(long, conflicts_with = "json")]
    csv: bool,
    /// Write the table to a file: .xlsx, .csv or .json; - is the same as --csv
    #[arg(long, value_name = "FILE", conflicts_with = "csv")]
    output: Option<PathBuf>,
}

impl Export {
    pub fn is_printed(&self) -> bool {
        self.csv || self.output.as_deref() == Some(Path::new("-"))
    }

    /// Prints CSV unless a file is named.
    pub fn print_by_default(&mut self) {
        self.csv = self.output.is_none();
    }

    /// Call this before reading any file, so that an input is never replaced and an unwritable path fails early. Nothing is written
    /// into a project of this `relay`.
    pub fn open(&self, relay: &Link, output: &Output) -> Result<Option<TableFile>, Failure> {
        if let Some(path) = written::redirection() {
            project::check_outside(relay, &path)?;
        }

        if !self.is_printed() {
            let Some(path) = &self.output else { return Ok(None) };
            project::check_outside(relay, path)?;
            written::note_export(path);
            return TableFile::create(path).map(Some);
        }
        if output.is_json() {
            return Err(
                Failure::usage("standard output cannot have both CSV and JSON").hint("leave out --json")
            );
        }
        Ok(Some(TableFile { form: Format::Csv, target: Target::StandardOutput, about: Vec::new() }))
    }
}

enum Target {
    /// It is written under a temporary name, then renamed.
    File(NamedTempFile, PathBuf),
    StandardOutput,
}

/// Where a table is exported to.
pub struct TableFile {
    form: Format,
    target: Target,
    about: Vec<[String; 2]>,
}

impl TableFile {
    fn create(path: &Path) -> Result<TableFile, Failure> {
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
            form,
            target: Target::File(file, path.to_owned()),
            about: vec![["program".into(), concat!("wordraft ", env!("CARGO_PKG_VERSION")).into()]],
        })
    }

    /// Fails if it would replace a file from which the room has texts. The room has less than that file had.
    pub async fn check_no_source(&self, client: &Client) -> Result<(), Failure> {
        let Target::File(_, path) = &self.target else { return Ok(()) };
        let Some(source) = local::Input::file(path.clone()).source_id() else { return Ok(()) };

        let request = Request::get("documents?limit=0").query(&[("source", Some(source))]);
        if client.fetch::<DocumentList>(request).await?.total == Some(0) {
            return Ok(());
        }
        let message = format!("--output would replace {}, from which the room has texts", path.display());
        Err(Failure::usage(message).hint("choose another file"))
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
        (which, mentioning): (Option<&str>, Option<&str>),
    ) -> Result<(), Failure> {
        if self.form != Format::Workbook {
            return Ok(());
        }

        // Only their number is needed.
        let request = Request::get("rows?limit=0").query(&[("documents", which), ("mentioning", mentioning)]);
        let job = which.and_then(|id| id.parse::<JobId>().ok());
        let total = match (client.fetch::<DocumentList>(request).await, job) {
            (Err(_), Some(job)) => {
                Some(client.get::<JobView>(&format!("jobs/{job}")).await?.documents.len() as u64)
            }
            (list, _) => list?.total,
        };
        self.note(label, &total);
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
            &mut BufWriter<&mut (dyn Write + Send)>,
        ) -> io::Result<(usize, u64)>,
    ) -> Result<(), Failure> {
        let TableFile { form, mut target, .. } = self;
        let mut printed = Printed::default();
        let out: &mut (dyn Write + Send) = match &mut target {
            Target::File(file, _) => file,
            Target::StandardOutput => &mut printed,
        };
        let mut out = BufWriter::new(out);

        let mut complete = Ok(());
        let mut source = source.map_while(|item| item.map_err(|failure| complete = Err(failure)).ok()).fuse();
        let written = write(form, &mut source, &mut out).and_then(|written| out.flush().map(|()| written));
        drop((source, out));
        complete?;

        let mut path = None;
        let (rows, formulas) = match target {
            Target::StandardOutput => {
                written.map_err(|error| Failure::output(printed.failure.unwrap_or(error)))?
            }
            Target::File(file, wanted) => {
                let written = written.map_err(|error| match Failure::unwritable(&wanted, &error) {
                    failure if error.kind() == io::ErrorKind::InvalidInput => {
                        failure.hint("save it as .csv or .json")
                    }
                    failure => failure,
                })?;
                file.persist(&wanted).map_err(|error| Failure::unwritable(&wanted, &error.error))?;
                path = Some(wanted);
                written
            }
        };

        if form == Format::Workbook && rows > tables::ROWS_MAX {
            print_message!("wordraft: a sheet ends at row 1,048,576, so the table continues on the next");
        }
        if formulas > 0 {
            print_message!(
                "wordraft: {} look like formulas and got a ' in front. A .xlsx file shows them unchanged",
                counted(formulas, "cell")
            );
        }
        if let Some(path) = path {
            print_message!("wordraft: the table is in {}", path.display());
        }
        Ok(())
    }
}

/// Standard output for CSV. Unlike Excel, programs in a pipe expect neither a byte order mark nor carriage returns.
#[derive(Default)]
struct Printed {
    unfinished_line: Vec<u8>,
    has_begun: bool,
    /// The CSV writer hides the kind of an error, and a closed pipe is none to report.
    failure: Option<io::Error>,
}

impl Write for Printed {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let Some(last) = bytes.iter().rposition(|byte| *byte == b'\n') else {
            return self.unfinished_line.write(bytes);
        };
        let (ended, rest) = bytes.split_at(last + 1);
        self.unfinished_line.extend_from_slice(ended);
        let lines = String::from_utf8_lossy(&self.unfinished_line).replace("\r\n", "\n");
        self.unfinished_line = rest.to_vec();

        let lines = if self.has_begun { &lines } else { lines.trim_start_matches('\u{FEFF}') };
        self.has_begun = true;
        let written = if io::stdout().is_terminal() {
            writeln!(io::stdout(), "{}", printable_lines(lines))
        } else {
            io::stdout().write_all(lines.as_bytes())
        };
        written.map_err(|error| self.failure.insert(error).kind())?;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        io::stdout().flush()
    }
}

/// Deletes the temporary file before an exit that runs no destructors.
pub fn remove_unfinished() {
    if let Some(path) = UNFINISHED.lock().take() {
        // It may have been renamed already.
        let _removed = std::fs::remove_file(path);
    }
}

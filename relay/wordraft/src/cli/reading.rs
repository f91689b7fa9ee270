//! Options for extracting text from files, and warnings about files that could not be read properly.

use super::failure::Failure;
use super::output::{printable, printable_lines};
use api::RefusedFile;
use local::{NamePattern, Note, Settings};
use server::intake::{self, ENCODINGS_HINT, Encoding, Options, TextColumn};
use std::fs::File;
use std::num::NonZeroUsize;
use std::path::Path;
use texts::Genre;
use words::Mode;

#[derive(Clone, Debug, Default, clap::Args)]
pub struct Reading {
    /// Encoding of plain texts, such as windows-1251, if it is not detected correctly
    #[arg(long, value_name = "NAME", value_parser = encoding)]
    encoding: Option<&'static Encoding>,
    /// Read only this column, by name or number, of tables, chats, transcripts and annotated corpora. `wordraft preview` lists a file's columns
    #[arg(long, value_name = "NAME")]
    column: Option<String>,
    /// Read only this sheet of workbooks, by name or number
    #[arg(long, value_name = "NAME")]
    sheet: Option<String>,
    /// Make each row of a table a text, with the other columns as its fields. A column called name, title or id names the text
    #[arg(long, requires = "column")]
    rows: bool,
    /// Say what all files are, instead of detecting it
    #[arg(long = "as", value_name = "KIND")]
    taken_as: Option<TakenAs>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
enum TakenAs {
    /// Plain text, including any markup
    Plain,
    /// Interviews or plays, of which only the speech is counted
    Transcript,
    /// No transcripts, so that speakers' labels are counted too
    Prose,
}

impl TakenAs {
    fn genre(self) -> Option<Genre> {
        match self {
            TakenAs::Plain => None,
            TakenAs::Transcript => Some(Genre::Transcript),
            TakenAs::Prose => Some(Genre::Prose),
        }
    }
}

/// How files are read in this process.
pub struct Local {
    pub settings: Settings,
    pub sheet: Option<String>,
    pub genre: Option<Genre>,
}

pub fn encoding(name: &str) -> Result<&'static Encoding, String> {
    Encoding::for_label(name.as_bytes()).ok_or_else(|| format!("there is no such encoding: {ENCODINGS_HINT}"))
}

impl Reading {
    pub fn has_rows(&self) -> bool {
        self.rows
    }

    pub fn check(&self) -> Result<(), Failure> {
        match self.parameters()[..] {
            [(option, _), .., ("as", "plain")] => {
                Err(Failure::usage(format!("--{option} cannot be used with --as plain"))
                    .hint("remove one of them"))
            }
            _ => Ok(()),
        }
    }

    pub fn local(
        &self,
        mode: Mode,
        threads: Option<NonZeroUsize>,
        fields: Option<NamePattern>,
    ) -> Result<Local, Failure> {
        self.check()?;
        let column = self.column.clone().map(|name| TextColumn { name, by_row: self.rows });
        let reading =
            (self.taken_as != Some(TakenAs::Plain)).then_some(Options { encoding: self.encoding, column });
        let settings = Settings { mode, reading, fields, threads };
        Ok(Local { settings, sheet: self.sheet.clone(), genre: self.taken_as.and_then(TakenAs::genre) })
    }

    /// For a command about stored texts.
    pub fn check_unused(&self) -> Result<(), Failure> {
        let [(option, _), ..] = self.parameters()[..] else { return Ok(()) };
        Err(Failure::usage(format!("--{option} is for files, but there are none"))
            .hint("it has no effect on stored texts. Add files to search them instead"))
    }

    /// The options as query parameters.
    pub fn parameters(&self) -> Vec<(&'static str, &str)> {
        let encoding = self.encoding.map(|encoding| ("encoding", encoding.name()));
        let column = self.column.as_deref().map(|column| ("column", column));
        encoding
            .into_iter()
            .chain(column)
            .chain(self.sheet.as_deref().map(|sheet| ("sheet", sheet)))
            .chain(self.rows.then_some(("rows", "true")))
            .chain(self.taken_as.map(|kind| ("as", kind.genre().map_or("plain", Genre::as_str))))
            .collect()
    }
}

pub fn print_notes(notes: Vec<Note>) {
    for note in notes {
        match note {
            Note::GuessedEncoding { name, encoding } => remark_on(&name, Some(encoding), &[""; 0]),
            Note::Reader { name, note } => remark_on(&name, None, &[note]),
            Note::NoFields(path) => {
                print_message!("wordraft: {}: its name does not match --fields", printable(&path))
            }
            Note::Other(note) => print_message!("wordraft: {}", printable(&note)),
        }
    }
}

/// Warns about a guessed encoding, and prints the notes from text extraction.
pub fn remark_on(name: &str, guess: Option<&str>, notes: &[impl ToString]) {
    let name = printable(name);
    if let Some(encoding) = guess {
        print_message!(
            "wordraft: {name} was read as {encoding}, which is a guess\n  if words look wrong, set --encoding"
        );
    }
    notes.iter().for_each(|note| print_message!("wordraft: {name}: {}", printable_lines(&note.to_string())));
}

/// The warnings about unreadable files that an answer in JSON carries. People learn of them from [`check_refused`].
pub fn left_out(refused: &[RefusedFile]) -> Vec<String> {
    refused.iter().map(|file| format!("{} was left out: {}", file.name, file.message)).collect()
}

/// Fails if any file was unreadable. Called last, after the other files have been processed.
pub fn check_refused(refused: &[RefusedFile]) -> Result<(), Failure> {
    let line = |RefusedFile { name, message, .. }: &RefusedFile| format!("{name} cannot be read: {message}");
    match refused {
        [] => Ok(()),
        [one] => Err(Failure::failed(line(one)).hint(&one.hint)),
        [first, ..] => {
            let lines: Vec<String> = refused.iter().map(line).collect();
            let message = format!("{} files were left out:\n  {}", refused.len(), lines.join("\n  "));
            let is_same = refused.iter().all(|other| other.hint == first.hint);
            Err(Failure::failed(message).hint(if is_same { first.hint.as_str() } else { "" }))
        }
    }
}

/// Extracts the first text of a file, such as a word list or a table of fields.
pub fn first_text(path: &Path) -> Result<Vec<u8>, Failure> {
    super::written::check_input(path)?;
    let name = path.display().to_string();
    let file = File::open(path).map_err(|error| Failure::input(&name, &error))?;
    intake::read_first(&name, file)
        .map_err(|why| Failure::usage(format!("{name} cannot be read: {why}")).hint(why.hint()))
}

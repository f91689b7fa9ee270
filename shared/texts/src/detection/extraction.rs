//! The options of a caller, and the ways to start reading a file.

use super::checks::Checks;
use super::events::{ReadEvent, contain_panic, send_events};
use crate::input::source::{Seekable, Source};
use crate::input::unpack::{Bomb, Budget};
use crate::input::workers::Workers;
use crate::input::{Kind, Refusal, Share, TextSink};
use crate::readers::gutenberg::WithoutLicence;
use crate::records::preview::{Preview, Previewer};
use crate::records::{Genre, Name, Reader, Request};
use base::limits;
use encoding_rs::Encoding;
use std::cell::RefCell;
use std::io::{ErrorKind, Read};

/// Options for [`read`].
#[derive(Clone, Debug, Default)]
pub struct Options {
    /// The encoding of text-based files. A byte order mark overrides it. `None` takes the declared encoding, or else guesses.
    pub encoding: Option<&'static Encoding>,
    /// Reads only this column of a table, an annotated corpus or a play (`speech`). A document without it is read as a
    /// whole, with a warning.
    pub column: Option<TextColumn>,
}

/// The table column that holds the text.
#[derive(Clone, Debug)]
pub struct TextColumn {
    /// The column's header, its path (`post.text`) or its number from 1. Case and surrounding whitespace are ignored.
    pub name: String,
    /// Whether each row becomes a separate text, rather than one line of a single text.
    pub by_row: bool,
}

/// Extracts the texts of a file and passes them to `texts`.
///
/// Formats that need random access are loaded into memory. For a large file, the call blocks while
/// [`limits::LARGE_FILES_MAX`] other threads hold one.
///
/// # Errors
///
/// Fails if the file is unsupported, encrypted, damaged or over a limit, or if `file` or `texts` fails. A text that has
/// begun but not ended is then incomplete and must be discarded.
pub fn read(name: &str, file: impl Read, options: Options, texts: &mut dyn TextSink) -> Result<(), Refusal> {
    Extraction::new(options, None).read(name, file, texts)
}

/// [`Options`], and the sheet to read. It can also show what it understands of a file.
///
/// ```
/// let survey = "rating,answer\n1,The ferry was late\n5,A calm crossing\n";
/// let preview = texts::Extraction::default().preview("survey.csv", survey.as_bytes(), 5)?;
/// let table = &preview.texts[0].tables[0];
/// assert_eq!((table.records, table.text_column), (2, Some(1)));
/// # Ok::<(), texts::Refusal>(())
/// ```
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Extraction {
    /// The encoding and the column.
    pub options: Options,
    /// Reads only the sheet with this name, or with this number from 1.
    pub sheet: Option<String>,
    /// The limit for a Parquet page, an Arrow batch and a compression window, in bytes. `None` suits a server that reads the files of
    /// strangers.
    pub memory_max: Option<u64>,
    /// Reads only this part of a [`Source::File`]. If it [cannot be divided](Extraction::can_divide), the first share has all of it.
    pub share: Share,
    /// `None` detects transcripts.
    pub genre: Option<Genre>,
    /// Whether a table that is read by rows is one text, with [groups of rows](TextSink::rows) in place of its content.
    pub in_groups: bool,
}

impl Extraction {
    /// With `sheet` as `None`, all sheets are read.
    pub fn new(options: Options, sheet: Option<String>) -> Extraction {
        Extraction { options, sheet, ..Extraction::default() }
    }

    /// Sets [`Extraction::memory_max`].
    pub fn with_memory_max(self, bytes: u64) -> Extraction {
        Extraction { memory_max: Some(bytes), ..self }
    }

    /// Sets [`Extraction::share`].
    pub fn with_share(self, share: Share) -> Extraction {
        Extraction { share, ..self }
    }

    /// Sets [`Extraction::genre`].
    pub fn with_genre(self, genre: Option<Genre>) -> Extraction {
        Extraction { genre, ..self }
    }

    /// Sets [`Extraction::in_groups`].
    pub fn with_groups(self, in_groups: bool) -> Extraction {
        Extraction { in_groups, ..self }
    }

    /// Whether no option is set that changes the text.
    pub fn is_default(&self) -> bool {
        self.options.encoding.is_none()
            && self.options.column.is_none()
            && self.sheet.is_none()
            && self.genre.is_none()
            && self.share == Share::ALL
    }

    /// Like [`read`].
    ///
    /// # Errors
    ///
    /// Also fails if a workbook lacks the sheet.
    pub fn read(&self, name: &str, mut file: impl Read, texts: &mut dyn TextSink) -> Result<(), Refusal> {
        extract(&self.request(), texts, |reader| reader.input(name, &mut file))
    }

    /// Like [`read_events`](crate::read_events).
    pub fn read_events(&self, name: &str, file: impl Read, receive: &mut dyn FnMut(ReadEvent) -> bool) {
        send_events(receive, |events| self.read(name, file, events));
    }

    /// Like [`Extraction::read_events`], with the help of `workers`. The texts are the same for any number of them.
    pub fn read_source(
        &self,
        name: &str,
        source: Source,
        workers: Workers<'_>,
        receive: &mut dyn FnMut(ReadEvent) -> bool,
    ) {
        send_events(receive, |events| {
            extract_source(name, source, Request { workers, share: self.share, ..self.request() }, events)
        });
    }

    /// Reads a file to its end, and describes it, with the first `rows` records of each table.
    ///
    /// # Errors
    ///
    /// Fails like [`Extraction::read`].
    pub fn preview(&self, name: &str, mut file: impl Read, rows: usize) -> Result<Preview, Refusal> {
        self.preview_with(rows, |request, texts| {
            extract(&request, texts, |reader| reader.input(name, &mut file))
        })
    }

    /// Like [`Extraction::preview`].
    ///
    /// # Errors
    ///
    /// Fails like [`Extraction::read`].
    pub fn preview_source(&self, name: &str, source: Source, rows: usize) -> Result<Preview, Refusal> {
        self.preview_with(rows, |request, texts| extract_source(name, source, request, texts))
    }

    fn preview_with(
        &self,
        rows: usize,
        read: impl FnOnce(Request<'_>, &mut dyn TextSink) -> Result<(), Refusal>,
    ) -> Result<Preview, Refusal> {
        let found = &RefCell::default();
        let mut previewer = Previewer { preview: Preview::default(), found, start: Vec::new() };
        contain_panic(|| read(Request { preview: Some((found, rows)), ..self.request() }, &mut previewer))?;
        Ok(previewer.preview)
    }

    pub(crate) fn request<'a>(&self) -> Request<'a> {
        let Options { encoding, column } = &self.options;
        Request {
            encoding: *encoding,
            column: column.as_ref().map(|column| Name::new(&column.name)),
            by_row: column.as_ref().is_some_and(|column| column.by_row),
            sheet: self.sheet.as_deref().map(Name::new),
            genre: self.genre,
            preview: None,
            in_groups: self.in_groups,
            file: None,
            workers: Workers::NONE,
            memory_max: self.memory_max,
            share: Share::ALL,
            read_html: crate::readers::html::visible_text,
        }
    }
}

fn extract_source(
    name: &str,
    source: Source,
    mut request: Request<'_>,
    texts: &mut dyn TextSink,
) -> Result<(), Refusal> {
    match &source {
        Source::Stream(_) => {}
        Source::File(file) => request.file = Some(file.clone()),
        Source::Frame(frame) => request.column = request.column.or(frame.column.as_deref().map(Name::new)),
    }
    let is_divided = request.share != Share::ALL;
    extract(&request, texts, |reader| match source {
        Source::File(file) if is_divided => reader.share(name, Seekable::new(file)),
        _ if is_divided => {
            Err(Refusal::Unread { what: "a stream that is to be divided", hint: "save it as a file" })
        }
        Source::Stream(mut file) => reader.input(name, &mut file),
        Source::File(file) => reader.input(name, &mut Seekable::new(file)),
        #[cfg(feature = "columnar")]
        Source::Frame(frame) => crate::readers::columnar::read_frame(reader, name, &frame),
        #[cfg(not(feature = "columnar"))]
        Source::Frame(_) => unreachable!("none can be made"),
    })
}

pub fn extract(
    request: &Request<'_>,
    texts: &mut dyn TextSink,
    read: impl FnOnce(&mut Reader<'_>) -> Result<(), Refusal>,
) -> Result<(), Refusal> {
    let are_parts = request.by_row || request.share != Share::ALL;
    let mut texts = Checks::new(texts, are_parts, request.genre == Some(Genre::Transcript));
    let texts = &mut WithoutLicence::new(&mut texts, &[Kind::WebPage, Kind::WebArchive, Kind::Book]);
    let budget = Budget::new(request.memory_max);
    read(&mut Reader { request, texts, budget, depth: 0, permit: None }).map_err(|refusal| {
        match refusal {
            // `Read` adapters can only fail with an `io::Error`, so recover the cause that they wrapped.
            Refusal::Io(error) if error.get_ref().is_some_and(|inner| inner.is::<Bomb>()) => {
                Refusal::TooLarge {
                    what: "file",
                    max: format!("{} times its size when unpacked", limits::UNPACKED_RATIO_MAX),
                }
            }
            Refusal::Io(error) => match error.downcast::<Refusal>() {
                Ok(refusal) => refusal,
                // Decompressors report corrupt input with these kinds.
                Err(error) if matches!(error.kind(), ErrorKind::UnexpectedEof | ErrorKind::InvalidData) => {
                    Refusal::damaged("packed file", error)
                }
                Err(error) => Refusal::Io(error),
            },
            refusal => refusal,
        }
    })
}

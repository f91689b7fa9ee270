//! Warnings for users. They follow the name of a file.

use super::Labels;

/// A warning that the extracted text may be incomplete, or not what the user wanted.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Remark {
    /// Some pages of a PDF contain no text.
    #[error("{empty} of {pages} pages have no text: they may be scans")]
    PagesWithoutText {
        /// The number of pages without text.
        empty: usize,
        /// The total number of pages.
        pages: usize,
    },
    /// More than 2% of a PDF's characters are unknown or garbled, or they break more than 0.5% of its words.
    #[error("{percent} % of the letters are unknown: the document does not say which they are")]
    UnknownLetters {
        /// Their share of all glyphs.
        percent: usize,
    },
    /// Some rows were skipped because their cell in the text column is empty.
    #[error("{empty} of the rows {} no text in this column, and {} left out", if *empty == 1 { "has" } else { "have" }, if *empty == 1 { "is" } else { "are" })]
    RowsWithoutText {
        /// The number of rows skipped.
        empty: usize,
    },
    /// The file is a table, and all its columns were read because none was selected.
    #[error("it is a table, so all its columns are counted; name a column to count only that one")]
    Table,
    /// An e-mail or a mailbox has attachments other than pictures, sound and video.
    #[error("{count} {} left out; save attachments as files to count them", if *count == 1 { "attachment is" } else { "attachments are" })]
    Attachments {
        /// The number of attachments in the file.
        count: usize,
    },
    /// The text has no letter or digit.
    #[error("no words were found in it")]
    NoWords,
    /// The file has markup for which there is no reader.
    #[error("it is written in {name}, so its markup is counted too; convert it to plain text to avoid that")]
    Markup {
        /// The markup language, such as "reStructuredText".
        name: &'static str,
    },
    /// The text before and after a Project Gutenberg book was skipped.
    #[error("Project Gutenberg's header and licence are left out")]
    GutenbergLicence,
    /// A play was read as a whole.
    #[error(
        "it is a play, so speakers' names and stage directions are counted too; the column \"speech\" has only what is said"
    )]
    Play,
    /// Only the words of a CoNLL-U or vertical file were read.
    #[error("only its words are counted; select another column by name or number to count lemmas or tags")]
    Annotations,
    /// A notebook has cells other than Markdown.
    #[error("the notebook's code and output are left out")]
    NotebookCode,
    /// LaTeX was read without running it.
    #[error("LaTeX commands, formulas, citations and included files are left out")]
    Latex,
    /// A subtitle file was read line by line.
    #[error("no subtitle times were recognised, so all its lines are counted")]
    NoTimings,
    /// A tar archive has hard links to files that came earlier.
    #[error("the archive's hard links ({count}) are left out; to count them, add the unpacked folder")]
    HardLinks {
        /// The number of links.
        count: usize,
    },
    /// Follows [`Remark::Table`] if the table has a header.
    #[error("its columns are {names}")]
    Columns {
        /// The first columns, separated by commas.
        names: String,
    },
    /// A chat was read as a whole.
    #[error(
        "it is a chat, so its dates and names are counted too; the column \"message\" has only what was written"
    )]
    Chat,
    /// Messages of a chat were skipped because they have no written text.
    #[error("{} left out: attachments, calls and notices", counted(*count, "message is", "messages are"))]
    ChatNotices {
        /// Their number.
        count: usize,
    },
    /// The archive of a chat has pictures, films or recordings.
    #[error("{} left out", counted(*count, "picture, film or recording is", "pictures, films and recordings are"))]
    Media {
        /// Their number.
        count: usize,
    },
    /// A document lacks the requested column, and was read as a whole.
    #[error("it has no column \"{name}\", so all its text is counted{}{others}", if others.is_empty() { "" } else { "; its columns are " })]
    ColumnNotUsed {
        /// The requested name.
        name: String,
        /// The table's first columns, if it has any.
        others: String,
    },
    /// The column annotates words, so it was read as one text.
    #[error("it has no rows, so it is one text")]
    RowsNotUsed,
    /// A sheet was requested of a file that is not a workbook.
    #[error("it has no sheets, so the choice of a sheet does not apply")]
    SheetNotUsed,
    /// Some bytes are not valid in the text's encoding.
    #[error(
        "some bytes are not valid {encoding}, so letters may be missing; if words look wrong, set the encoding (--encoding on the command line)"
    )]
    Undecodable {
        /// The name of the encoding.
        encoding: &'static str,
    },
    /// An encoding was specified for a format that defines its own.
    #[error("its format has its own encoding, so the one that was named does not apply")]
    EncodingNotUsed,
    /// One column was read of a file of translations, tiers, bibliographic records or news articles.
    #[error("only its column \"{name}\" is counted; to count another, name it: {others}")]
    OneColumn {
        /// The column that was read.
        name: String,
        /// The other columns.
        others: String,
    },
    /// The requested name fits several columns or paths, and all were read.
    #[error(
        "several columns have this name, and all are counted: {names}. To count one, give its path or number"
    )]
    SeveralColumns {
        /// The first of them.
        names: String,
    },
    /// Several sheets were read.
    #[error("several sheets are counted together: {names}. Name a sheet to count only that one")]
    SeveralSheets {
        /// The first of them.
        names: String,
    },
    /// Hidden sheets were skipped.
    #[error("hidden sheets are left out: {names}. Name one to count it")]
    HiddenSheets {
        /// The first of them.
        names: String,
    },
    /// Rows were read that the sheet hides or filters out.
    #[error("{} counted too", counted(*count, "hidden row is", "hidden rows are"))]
    HiddenRows {
        /// Their number.
        count: usize,
    },
    /// Titles above the header, or a survey's further header rows, were skipped.
    #[error("{} left out, besides the header", counted(*count, "row of titles or questions is", "rows of titles or questions are"))]
    HeaderRows {
        /// Their number.
        count: usize,
    },
    /// Every row has one more cell than the header, as R writes tables.
    #[error("its header is one cell short, so the first column is taken for the names of the rows")]
    RowNames,
    /// Rows have more or fewer cells than the header, so their text may be in another column.
    #[error("{} not have the {columns} cells of the header, the first being row {first}; check its delimiters and quotes", counted(*count, "row does", "rows do"))]
    RaggedRows {
        /// Their number.
        count: usize,
        /// The first of them, counted from 1 without blank lines.
        first: usize,
        /// The number of cells in the header.
        columns: usize,
    },
    /// Cells begin with a quote that is not closed at their end.
    #[error("{} a quote that is not closed, the first being row {first}; it is read as text", counted(*count, "row has", "rows have"))]
    StrayQuotes {
        /// The number of rows.
        count: usize,
        /// The first of them, counted from 1 without blank lines.
        first: usize,
    },
    /// HTML tags, character references or the codes of a chat were removed from cells.
    #[error("chat markup or HTML was converted to text in {}", counted(*count, "cell", "cells"))]
    HtmlInCells {
        /// The number of cells.
        count: usize,
    },
    /// Cells have what other programs leave in them, such as escapes and garbled letters.
    #[error("{}", .0.iter().map(Leftovers::to_string).collect::<Vec<_>>().join("; "))]
    Leftovers(Vec<Leftovers>),
    /// Columns have the same header, so the later ones are fields with a number.
    #[error("several columns have the same header, so the later ones are the fields {names}")]
    SameHeaders {
        /// The first of those fields.
        names: String,
    },
    /// Quoted cells have lines that look like rows of the table.
    #[error("{} a quoted cell whose lines look like rows, the first being row {first}; they are read as one text. If they are rows, remove the quote at the start of that cell", counted(*count, "row has", "rows have"))]
    SwallowedRows {
        /// The number of rows with such a cell.
        count: usize,
        /// The first of them, counted from 1 without blank lines.
        first: usize,
    },
    /// JSON had each byte of UTF-8 as a character, as Facebook writes it.
    #[error("its accents and emoji were encoded twice, and have been repaired")]
    Repaired,
    /// A text file or a document was recognised as a transcript.
    #[error("it is a transcript, so its title, times and speakers' names are left out")]
    Transcript,
    /// Quarto or R Markdown was read without running it.
    #[error("code, formulas and citations are left out")]
    Manuscript,
    /// A presentation has speaker notes.
    #[error("the speaker notes of {} are left out; the column \"notes\" has them", counted(*count, "slide", "slides"))]
    SpeakerNotes {
        /// The number of slides with notes.
        count: usize,
    },
    /// Slides were read that the presentation hides.
    #[error("{} counted too", counted(*count, "hidden slide is", "hidden slides are"))]
    HiddenSlides {
        /// Their number.
        count: usize,
    },
    /// The numbers in the margin of a PDF were skipped.
    #[error("{count} line numbers are left out")]
    LineNumbers {
        /// Their number.
        count: usize,
    },
    /// Stamps or watermarks of a PDF were skipped.
    #[error("a stamp or watermark is left out: \"{example}\"")]
    Stamp {
        /// The beginning of the longest.
        example: String,
    },
    /// A font of a PDF gives wrong letters for its glyphs.
    #[error(
        "some words look garbled, such as {examples}: a font of the document names wrong letters. Export it again, or run text \
        recognition (OCR)"
    )]
    Garbled {
        /// Three of them, in quotes.
        examples: String,
    },
    /// Other files of its archive are no texts.
    #[error("in its archive, {message}")]
    Skipped {
        /// The first of them, and the reason.
        message: String,
    },
    /// The file is the receipt that a learning platform adds to a submission.
    #[error(
        "it is a learning platform's receipt, so only the text that was typed into the submission is counted"
    )]
    Receipt,
    /// The text was read as a transcript.
    #[error("its speakers are {}", .0.speakers)]
    Speech(Speech),
    /// Lines of a transcript begin with what may be a speaker's name.
    #[error("these labels are counted as speech, but may be speakers: {examples}")]
    DoubtfulLabels {
        /// The first of them.
        examples: String,
    },
    /// A transcript has more labels than are kept beside its text.
    #[error("it has too many labels to keep all beside the speech, so keep the file too")]
    TooManyLabels,
    /// A play was read as a transcript.
    #[error("it is a play, so its stage directions are left out")]
    StageDirections,
    /// The file was to be read as a transcript, but is none.
    #[error("no speakers' labels were found in it, so it is not read as a transcript")]
    NoSpeakers,
    /// Publishers' notices were taken out of abstracts.
    #[error(
        "publishers' notices are left out of {count} of the abstracts; the column \"copyright\" has them"
    )]
    Notices {
        /// The number of those abstracts.
        count: usize,
    },
    /// The file is an export for which there is no reader.
    #[error(
        "it is an export of {vendor} in a form that is not supported, so its labels are counted too; {hint}"
    )]
    UnreadExport {
        /// The database.
        vendor: &'static str,
        /// What to do instead.
        hint: &'static str,
    },
}

impl Remark {
    /// The labels that were left out of the text, if this remark says that it is a transcript.
    pub fn labels(&self) -> Option<&Labels> {
        if let Remark::Speech(speech) = self { Some(&speech.labels) } else { None }
    }
}

/// Something in a cell that nobody has written.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Leftover {
    /// An error such as `#N/A`, or a sign for a missing value such as R's `NA`. The cell is read as empty.
    Missing,
    /// R's `<U+2019>`, or Python's `b'caf\xc3\xa9'`. It is decoded.
    Escape,
    /// `\n` or `\u00e9`. It stays, since code and formulas have the same.
    Backslash,
    /// `cafÃ©`, or a control character in place of an apostrophe. It is repaired.
    Garbled,
    /// The replacement character, which stands for a letter that was lost.
    Lost,
}

/// The cells of a file that have one kind of leftover.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Leftovers {
    /// What they have.
    pub kind: Leftover,
    /// Their number.
    pub cells: usize,
    /// A piece of the first.
    pub example: String,
}

impl std::fmt::Display for Leftovers {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let (what, outcome) = match self.kind {
            Leftover::Missing => ("errors or missing values", "are left out"),
            Leftover::Escape => ("escapes", "were decoded"),
            Leftover::Backslash => ("backslash escapes", "are counted as they are written"),
            Leftover::Garbled => ("garbled letters", "were repaired"),
            Leftover::Lost => ("damaged letters", "cannot be repaired"),
        };
        let cells = counted(self.cells, "cell", "cells");
        write!(f, "{what} in {cells}, such as \"{}\", {outcome}", self.example)
    }
}

/// Who speaks in a transcript, and what is left out of its text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Speech {
    /// The first names, separated by commas.
    pub speakers: String,
    /// Empty if a column was read.
    pub labels: Labels,
}

fn counted(count: usize, one: &str, several: &str) -> String {
    format!("{count} {}", if count == 1 { one } else { several })
}

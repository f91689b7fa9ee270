//! The formats that have text.

use std::fmt;

/// A file format from which text can be extracted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// Plain text, including CSV.
    Plain,
    /// CommonMark, with extensions such as tables and footnotes.
    Markdown,
    /// SubRip (.srt), WebVTT (.vtt), YouTube (.sbv), SubStation Alpha (.ass) or MicroDVD subtitles, or a transcript with times.
    Subtitles,
    /// HTML or XHTML.
    WebPage,
    /// Rich Text Format (.rtf).
    RichText,
    /// Word 2007 or later (.docx).
    Word,
    /// Word 6 to 2003 (.doc).
    OldWord,
    /// An OpenDocument text or presentation (.odt, .odp), zipped or flat.
    OpenDocument,
    /// PowerPoint 2007 or later (.pptx).
    Slides,
    /// An Excel or OpenDocument spreadsheet (.xlsx, .xls, .ods, .fods).
    Spreadsheet,
    /// EPUB.
    Book,
    /// PDF with a text layer.
    Pdf,
    /// An e-mail, alone (.eml) or in a mailbox (mbox).
    Mail,
    /// A web page saved as one file (MHTML).
    WebArchive,
    /// An HTML table that is named .xls.
    WebTable,
    /// XML, including TEI, FictionBook, TTML, SVG and Excel 2003 workbooks.
    Xml,
    /// JSON or JSON Lines.
    Json,
    /// A Jupyter notebook.
    Notebook,
    /// LaTeX source.
    Latex,
    /// CoNLL-U, the format of Universal Dependencies.
    Conllu,
    /// A corpus with one token per line, and tags for its structure.
    Vertical,
    /// A WhatsApp chat whose messages are read as records.
    Chat,
    /// A gettext catalogue (.po).
    Translations,
    /// Apache Parquet.
    Parquet,
    /// Apache Arrow, as a file (Feather) or a stream.
    Arrow,
}

impl Kind {
    /// The format's name, as shown to users and stored with each text.
    pub const fn as_str(self) -> &'static str {
        match self {
            Kind::Plain => "plain text",
            Kind::Markdown => "Markdown text",
            Kind::Subtitles => "subtitles",
            Kind::WebPage => "web page",
            Kind::RichText => "RTF document",
            Kind::Word => "Word document",
            Kind::OldWord => "Word document of before 2007",
            Kind::OpenDocument => "OpenDocument text",
            Kind::Slides => "presentation",
            Kind::Spreadsheet => "spreadsheet",
            Kind::Book => "e-book",
            Kind::Pdf => "PDF document",
            Kind::Mail => "e-mail",
            Kind::WebArchive => "web archive",
            Kind::WebTable => "HTML table",
            Kind::Xml => "XML document",
            Kind::Json => "JSON",
            Kind::Notebook => "notebook",
            Kind::Latex => "LaTeX document",
            Kind::Conllu => "CoNLL-U corpus",
            Kind::Vertical => "vertical corpus",
            Kind::Chat => "chat",
            Kind::Translations => "translations",
            Kind::Parquet => "Parquet",
            Kind::Arrow => "Arrow",
        }
    }
}

impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.as_str())
    }
}

/// The number of leading bytes that format detection examines.
pub const HEAD_BYTES: usize = 4096;

/// Whether the name ends with one of the `extensions`, which spaces separate.
pub fn has_extension(name: &str, extensions: &str) -> bool {
    // This runs dozens of times for each file, and `str`'s searches take longer to start than these to end.
    let Some(dot) = name.bytes().rposition(|byte| byte == b'.') else { return false };
    let own = &name.as_bytes()[dot + 1..];
    extensions.as_bytes().split(|byte| *byte == b' ').any(|other| own.eq_ignore_ascii_case(other))
}

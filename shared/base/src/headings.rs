//! How readers mark the headings of an extracted text.
//!
//! A heading's line begins with a carriage return and a form feed for each level, and another carriage return if it is a chapter. These
//! are line ends in every mode, so they change no count of words or characters.

const FORM_FEED: u8 = 0x0C;

/// What a document says about one of its headings.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Heading {
    /// From 1 for the largest divisions.
    pub level: usize,
    /// Whether the document calls it a chapter, as TEI and EPUB can.
    pub is_chapter: bool,
}

impl Heading {
    /// Deeper headings get this level.
    pub const LEVEL_MAX: usize = 6;

    /// The start of a file in an e-book, if it has no heading.
    pub const FILE: Heading = Heading { level: Heading::LEVEL_MAX + 1, is_chapter: false };

    /// Takes its two fields.
    pub fn new(level: usize, is_chapter: bool) -> Heading {
        Heading { level: level.clamp(1, Heading::LEVEL_MAX), is_chapter }
    }

    /// Appends its mark.
    pub fn write(self, text: &mut String) {
        text.push('\r');
        text.extend(std::iter::repeat_n(char::from(FORM_FEED), self.level));
        if self.is_chapter {
            text.push('\r');
        }
    }

    /// Reads the mark at the start of a line.
    pub fn read(line: &[u8]) -> Option<Heading> {
        let mark = line.strip_prefix(b"\r")?;
        let level = mark.iter().take_while(|byte| **byte == FORM_FEED).count();
        (level > 0).then(|| Heading { level, is_chapter: mark.get(level) == Some(&b'\r') })
    }
}

/// Removes all marks.
pub fn unmarked(text: &str) -> String {
    let mut plain = String::with_capacity(text.len());
    for line in text.split_inclusive(['\n', char::from(crate::RECORD_BOUNDARY)]) {
        let mark = Heading::read(line.as_bytes()).map_or(0, |it| 1 + it.level + usize::from(it.is_chapter));
        plain.push_str(&line[mark..]);
    }
    plain
}

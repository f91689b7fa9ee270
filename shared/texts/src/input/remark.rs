//! Further warnings for users. [`Note`](crate::Note) is a released enum, so it cannot gain variants.

use super::Labels;

/// A warning about a text, which follows the name of its file.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Remark {
    /// The numbers in the margin of a PDF were skipped.
    #[error("{count} line numbers are left out")]
    #[non_exhaustive]
    LineNumbers {
        /// Their number.
        count: usize,
    },
    /// Stamps or watermarks of a PDF were skipped.
    #[error("a stamp or watermark is left out: \"{example}\"")]
    #[non_exhaustive]
    Stamp {
        /// The beginning of the longest.
        example: String,
    },
    /// A font of a PDF gives wrong letters for its glyphs.
    #[error(
        "some words look garbled, such as {examples}: a font of the document names wrong letters. Export it again, or run text \
        recognition (OCR)"
    )]
    #[non_exhaustive]
    Garbled {
        /// Three of them, in quotes.
        examples: String,
    },
    /// Other files of its archive are no texts.
    #[error("in its archive, {message}")]
    #[non_exhaustive]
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
    #[doc(hidden)]
    Speech(Speech),
    /// Lines of a transcript begin with what may be a speaker's name.
    #[error("these labels are counted as speech, but may be speakers: {examples}")]
    #[non_exhaustive]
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
    #[non_exhaustive]
    Notices {
        /// The number of those abstracts.
        count: usize,
    },
    /// The file is an export for which there is no reader.
    #[error(
        "it is an export of {vendor} in a form that is not supported, so its labels are counted too; {hint}"
    )]
    #[non_exhaustive]
    UnreadExport {
        /// The database.
        vendor: &'static str,
        /// What to do instead.
        hint: &'static str,
    },
}

impl Remark {
    /// If it says that the text is a transcript: what was left out of that.
    #[doc(hidden)]
    pub fn labels(&self) -> Option<&Labels> {
        if let Remark::Speech(speech) = self { Some(&speech.labels) } else { None }
    }
}

/// Who speaks in a transcript, and what is left out of its text.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Speech {
    /// The first names, separated by commas.
    pub speakers: String,
    /// Empty if a column was read.
    pub labels: Labels,
}

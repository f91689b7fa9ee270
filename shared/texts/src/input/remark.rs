//! Further warnings for users. [`Note`](crate::Note) is a released enum, so it cannot gain variants.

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
}

//! Readers for the XML formats of Microsoft Office and OpenDocument, and the rules that they share with .doc and RTF.

pub mod fields;
mod imports;
mod open_document;
mod slides;
pub mod styles;
#[cfg(test)]
mod tests;
mod word;

pub use open_document::{flat_document, is_spreadsheet, open_document};
pub use slides::{slide_records, slides};
pub use word::word;

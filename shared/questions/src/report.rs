//! Answers for a terminal. A question chooses the content; the command line escapes, aligns and colours it.

use crate::concordance::LineView;
use tables::Sheet;

pub use corpus::wording::{counted, thousands};

/// A part of a report.
pub enum Block<'a> {
    /// A line of text.
    Line(String),
    /// A bold line.
    Heading(String),
    /// A dim line that explains the figures.
    Note(String),
    /// An empty line.
    Gap,
    /// A table, and the decimal places of each column. Columns without an entry are not shown.
    Table(Sheet<'a>, Vec<usize>),
    /// Hits in their context, aligned on the hit.
    Concordance(&'a [LineView]),
}

impl<'a> Block<'a> {
    /// A table, or the line `empty` if it has no rows.
    pub(crate) fn table(sheet: Sheet<'a>, decimals: &[usize], empty: &str) -> Block<'a> {
        if sheet.rows.is_empty() { Block::Line(empty.into()) } else { Block::Table(sheet, decimals.into()) }
    }

    pub(crate) fn no_words() -> Block<'a> {
        Block::Line("these texts have no words".into())
    }

    pub(crate) fn no_hits(phrase: &str) -> Block<'a> {
        Block::Line(format!("\"{phrase}\" does not occur in these texts"))
    }
}

/// Makes a row of a sheet from values of different types.
macro_rules! row {
    ($($cell:expr),* $(,)?) => { vec![$(tables::Cell::from($cell)),*] };
}
pub(crate) use row;

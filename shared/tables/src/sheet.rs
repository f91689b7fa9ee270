//! In-memory tables of text and numbers. A result is converted once, and can then be written as CSV or as a workbook.

use super::{csv_writer, escape_and_count, workbook};
use measures::{ComparedTexts, ComparedWord, ComparisonReport};
use rust_xlsxwriter::XlsxError;
use std::borrow::Cow;
use std::io;

/// A table with a header row.
#[derive(Clone, Debug, PartialEq)]
pub struct Sheet<'a> {
    /// The worksheet's name. Excel allows up to 31 characters.
    pub name: &'static str,
    /// The column headers.
    pub head: Vec<&'a str>,
    /// The rows, each with one cell per column.
    pub rows: Vec<Vec<Cell>>,
}

/// A value in a [`Sheet`].
#[derive(Clone, Debug, PartialEq, serde::Serialize, serde::Deserialize)]
pub enum Cell {
    /// Text, even if it looks like a number or formula.
    Text(String),
    /// Right-aligned text that leads into the next cell, such as the left context in a concordance.
    Before(String),
    /// A number.
    Number(f64),
    /// A missing value.
    Empty,
}

impl From<&str> for Cell {
    fn from(text: &str) -> Cell {
        Cell::Text(text.to_owned())
    }
}

impl From<u64> for Cell {
    fn from(number: u64) -> Cell {
        Cell::Number(number as f64)
    }
}

impl From<f64> for Cell {
    fn from(number: f64) -> Cell {
        Cell::Number(number)
    }
}

impl<T: Into<Cell>> From<Option<T>> for Cell {
    fn from(value: Option<T>) -> Cell {
        value.map_or(Cell::Empty, T::into)
    }
}

impl Sheet<'_> {
    /// Writes the table as CSV. Returns how many cells were [escaped](super::escape_formulas).
    pub fn write_csv(&self, out: impl io::Write) -> io::Result<u64> {
        self.write_csv_with(std::iter::empty(), out)
    }

    /// Like [`Sheet::write_csv`], with `more` rows after its own.
    pub fn write_csv_with(
        &self,
        more: impl Iterator<Item = Vec<Cell>>,
        out: impl io::Write,
    ) -> io::Result<u64> {
        let mut out = csv_writer(out)?;
        let mut formulas = 0;
        // Headers can be the names of texts or fields.
        out.write_record(
            self.head.iter().map(|name| escape_and_count(name.as_bytes().into(), &mut formulas)),
        )?;
        // Formatting is the slowest step, and in a sorted table most numbers equal the one above.
        let mut above = Vec::new();
        for row in self.rows_with(more) {
            above.resize(row.len(), (None, String::new()));
            for (cell, (bits, formatted)) in row.iter().zip(&mut above) {
                match cell {
                    Cell::Text(text) | Cell::Before(text) => {
                        out.write_field(escape_and_count(text.as_bytes().into(), &mut formulas))?
                    }
                    Cell::Number(number) => {
                        if bits.replace(number.to_bits()) != Some(number.to_bits()) {
                            *formatted = number.to_string();
                        }
                        out.write_field(&formatted)?
                    }
                    Cell::Empty => out.write_field("")?,
                }
            }
            out.write_record(None::<&[u8]>)?;
        }
        out.flush()?;
        Ok(formulas)
    }

    /// Writes the table as an .xlsx workbook, with [`ROWS_MAX`](super::ROWS_MAX) rows per worksheet.
    pub fn write_workbook(&self, out: impl io::Write + Send) -> io::Result<()> {
        self.write_workbook_with(std::iter::empty(), out)
    }

    /// Like [`Sheet::write_workbook`], with `more` rows after its own. They do not affect the widths of the columns.
    pub fn write_workbook_with(
        &self,
        more: impl Iterator<Item = Vec<Cell>>,
        out: impl io::Write + Send,
    ) -> io::Result<()> {
        self.write_described_workbook(more, &[], out)
    }

    /// The same, with a last worksheet that says how the table was made: a label and a text in each row.
    pub fn write_described_workbook(
        &self,
        more: impl Iterator<Item = Vec<Cell>>,
        about: &[[String; 2]],
        out: impl io::Write + Send,
    ) -> io::Result<()> {
        workbook::write_sheet(self, self.rows_with(more), about, out).map_err(|error| match error {
            XlsxError::RowColumnLimitError => {
                io::Error::new(io::ErrorKind::InvalidInput, "the table has more columns than Excel's 16,384")
            }
            XlsxError::MaxStringLengthExceeded => io::Error::new(
                io::ErrorKind::InvalidInput,
                "a text has more characters than the 32,767 of a cell in Excel",
            ),
            error => io::Error::other(error),
        })
    }

    fn rows_with(&self, mut more: impl Iterator<Item = Vec<Cell>>) -> impl Iterator<Item = Cow<'_, [Cell]>> {
        self.rows.iter().map(Cow::from).chain(std::iter::from_fn(move || more.next().map(Cow::from)))
    }
}

const KEYWORD_HEADER: [&str; 10] = [
    "word",
    "typical of",
    "A",
    "B",
    "A per million",
    "B per million",
    "G2",
    "G2, two terms",
    "log ratio",
    "%DIFF",
];

/// Lists the keywords of corpus A, then those of corpus B.
impl From<&ComparisonReport> for Sheet<'_> {
    fn from(report: &ComparisonReport) -> Self {
        let words = [&report.typical.a, &report.typical.b];
        let rows =
            report.texts.iter().zip(words).flat_map(|(text, words)| words.iter().map(|word| row(text, word)));
        Sheet { name: "typical words", head: KEYWORD_HEADER.to_vec(), rows: rows.collect() }
    }
}

fn row(text: &ComparedTexts, word: &ComparedWord) -> Vec<Cell> {
    let texts = [&word.word, &text.name].map(|text| Cell::from(text.as_str()));
    let measures = [word.g2, word.g2_two_terms, word.log_ratio, word.percent_difference];
    let figures = word.count.map(Cell::from).into_iter().chain(word.per_million.map(Cell::from));
    texts.into_iter().chain(figures).chain(measures.map(Cell::from)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_that_does_not_fit_into_a_cell_is_refused() {
        let write = |length| {
            let rows = vec![vec!["novel".into(), "𝔸".repeat(length).as_str().into()]];
            Sheet { name: "texts", head: vec!["name", "text"], rows }.write_workbook(Vec::new())
        };
        assert!(write(16_383).is_ok());
        assert!(write(16_384).unwrap_err().to_string().contains("32,767"));
    }

    #[test]
    fn texts_stay_texts_and_numbers_numbers() {
        let row = vec!["=1+1;a;-2".into(), Cell::from(-2.5), 7.into(), None::<f64>.into()];
        let sheet = Sheet { name: "words", head: vec!["word", "G2", "=count", "%DIFF"], rows: vec![row] };
        let mut csv = Vec::new();
        assert_eq!(sheet.write_csv(&mut csv).unwrap(), 2);
        assert_eq!(csv, "\u{feff}word,G2,'=count,%DIFF\r\n'=1+1;a;'-2,-2.5,7,\r\n".as_bytes());
        let mut workbook = Vec::new();
        sheet.write_workbook(&mut workbook).unwrap();
        assert!(workbook.starts_with(b"PK"));
    }
}

//! Tables of which each row is a text: letters, poems, answers.

use crate::columns::Cells;
use crate::encoding::{By, Found};
use crate::refusal::Refusal;
use crate::{About, Kind, Note, Texts};
use base::limits;
use std::borrow::Cow;
use std::collections::BTreeMap;

/// Columns that supply a text's name, in order of preference.
const NAMES: [&str; 3] = ["name", "title", "id"];

/// Turns each row into a separate text. Rows are buffered, so that a table that fails halfway yields no texts.
pub struct Rows<'a> {
    table: &'a str,
    rows: Vec<Row>,
    /// How often each name has occurred, for numbering duplicates.
    names: BTreeMap<String, usize>,
    /// The number of rows skipped for having no text.
    empty: usize,
}

struct Row {
    name: String,
    text: String,
    fields: Vec<(String, String)>,
}

impl<'a> Rows<'a> {
    pub fn of(table: &'a str) -> Rows<'a> {
        Rows { table, rows: Vec::new(), names: BTreeMap::new(), empty: 0 }
    }

    /// Passes the buffered rows to `texts`.
    pub fn tell(self, kind: Kind, mut encoding: Option<Found>, texts: &mut dyn Texts) -> Result<(), Refusal> {
        if self.rows.is_empty() {
            return Err(Refusal::NoText { what: "a table with nothing in this column" });
        }
        let empty = Some(self.empty).filter(|empty| *empty > 0);
        let mut notes: Vec<Note> = empty.map(|empty| Note::RowsWithoutText { empty }).into_iter().collect();
        for Row { name, text, fields } in self.rows {
            texts.begin(&name, kind)?;
            texts.text(text.as_bytes())?;
            // Warnings, including that of a guessed encoding, go with the first row only.
            texts.end(About { encoding, notes: std::mem::take(&mut notes), fields })?;
            encoding = encoding.map(|found| Found { by: By::Told, ..found });
        }
        Ok(())
    }
}

impl Cells for Rows<'_> {
    fn take(
        &mut self,
        row: usize,
        cell: &str,
        others: &mut dyn Iterator<Item = (&str, Cow<'_, str>)>,
    ) -> Result<(), Refusal> {
        if cell.trim().is_empty() {
            self.empty += 1;
            return Ok(());
        }
        if self.rows.len() == limits::TABLE_TEXTS_MAX {
            return Err(Refusal::TooManyRows { max: limits::TABLE_TEXTS_MAX });
        }
        let one_line = |text: &str| text.split_whitespace().collect::<Vec<_>>().join(" ");
        let fields: Vec<(String, String)> =
            others.map(|(name, cell)| (one_line(name), one_line(&cell))).collect();
        let named = |wanted: &&str| fields.iter().find(|(name, _)| name.to_lowercase() == **wanted);
        let name = match NAMES.iter().find_map(named) {
            Some((_, name)) => name.clone(),
            None => format!("{}, row {row}", self.table),
        };
        let same = self.names.entry(name.clone()).or_default();
        *same += 1;
        let name = if *same == 1 { name } else { format!("{name} ({same})") };
        self.rows.push(Row { name, text: cell.to_owned(), fields });
        Ok(())
    }
}

//! One value for each row, with a dictionary for those that recur.

use crate::varint::{Reader, Writer};
use crate::{Dictionary, Malformed, Strings};

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Column {
    /// A value may be listed several times.
    pub values: Strings,
    /// For each row: the index of its value plus one, or 0 if it has none. Rows beyond the end have none.
    pub codes: Vec<u32>,
}

impl Column {
    pub fn of<'a>(values: impl Iterator<Item = Option<&'a str>>) -> Column {
        let mut dictionary = Dictionary::default();
        let codes = values.map(|value| value.map_or(0, |value| dictionary.enter(value).0 + 1)).collect();
        Column { values: dictionary.strings, codes }
    }

    #[inline]
    pub fn code(&self, row: usize) -> u32 {
        self.codes.get(row).copied().unwrap_or(0)
    }

    #[inline]
    pub fn get(&self, row: usize) -> Option<&str> {
        Some(self.values.get(self.code(row).checked_sub(1)? as usize))
    }

    /// The values that rows have, each with the number of those.
    pub fn frequencies(&self) -> impl Iterator<Item = (&str, usize)> {
        let mut times = vec![0; self.values.len() + 1];
        for code in &self.codes {
            times[*code as usize] += 1;
        }
        self.values.iter().zip(times.into_iter().skip(1)).filter(|(_, times)| *times > 0)
    }

    pub fn has_values(&self) -> bool {
        self.codes.iter().any(|code| *code > 0)
    }

    /// The former value stays in the dictionary until the rows are [selected](Column::select).
    pub fn set(&mut self, row: usize, value: Option<&str>) {
        let last = self.values.len();
        let code = match value {
            None => 0,
            Some(value) if last > 0 && self.values.get(last - 1) == value => last as u32,
            Some(value) => self.values.push(value) + 1,
        };
        self.set_code(row, code);
    }

    #[inline]
    pub(crate) fn set_code(&mut self, row: usize, code: u32) {
        if self.codes.len() == row {
            self.codes.push(code);
            return;
        }
        self.codes.resize(self.codes.len().max(row + 1), 0);
        self.codes[row] = code;
    }

    /// These rows, with only their own values.
    pub fn select(&self, rows: &[u32]) -> Column {
        Column::of(rows.iter().map(|row| self.get(*row as usize)))
    }

    /// Lets the rows of `other` follow this many own ones.
    pub(crate) fn append(&mut self, rows: usize, other: &Column) {
        let before = self.values.len() as u32;
        for value in other.values.iter() {
            self.values.push(value);
        }
        self.codes.resize(rows, 0);
        self.codes.extend(other.codes.iter().map(|code| if *code == 0 { 0 } else { before + code }));
    }

    pub(crate) fn write(&self, out: &mut Writer) {
        self.values.write(out);
        out.list(if self.values.is_empty() { &[] } else { &self.codes });
    }

    pub(crate) fn read(reader: &mut Reader<'_>, rows: usize) -> Result<Column, Malformed> {
        let values = Strings::read(reader)?;
        let codes = reader.list()?;
        let is_valid = codes.len() <= rows && codes.iter().all(|code| *code as usize <= values.len());
        if is_valid { Ok(Column { values, codes }) } else { Err(Malformed) }
    }
}

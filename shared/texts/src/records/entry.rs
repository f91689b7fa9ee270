//! A record whose columns are known only once it has been read, as in a bibliography or a file of news articles.

use super::Records;
use crate::input::unpack::check_size;
use crate::input::{Refusal, Remark};
use base::limits;

/// Real records have up to 70 tags.
const COLUMNS_MAX: usize = 500;

#[derive(Default)]
pub struct Entry {
    names: Vec<String>,
    cells: Vec<String>,
    bytes: usize,
}

impl Entry {
    fn position(&self, name: &str) -> Option<usize> {
        self.names.iter().position(|own| own == name)
    }

    /// `None` if it is missing or empty.
    pub fn get(&self, name: &str) -> Option<&str> {
        Some(self.cells[self.position(name)?].as_str()).filter(|cell| !cell.is_empty())
    }

    pub fn names(&self) -> &[String] {
        &self.names
    }

    /// Adds a column that it does not have yet.
    pub fn add(&mut self, name: &str, value: &str) {
        self.names.push(name.to_owned());
        self.cells.push(value.to_owned());
    }

    /// Adds a column, or continues its value after `separator`.
    pub fn append(&mut self, name: &str, separator: &str, value: &str) -> Result<(), Refusal> {
        self.bytes += name.len() + value.len();
        check_size("record", self.bytes, limits::TEXT_RECORD_BYTES_MAX as u64)?;
        match self.position(name) {
            Some(_) if value.is_empty() => {}
            Some(at) if self.cells[at].is_empty() => self.cells[at].push_str(value),
            Some(at) => self.cells[at].extend([separator, value]),
            None if self.names.len() == COLUMNS_MAX => {
                return Err(Refusal::TooLarge { what: "record", max: format!("{COLUMNS_MAX} columns") });
            }
            None => self.add(name, value),
        }
        Ok(())
    }

    /// Takes the columns of `other` that it lacks.
    pub fn fill_from(&mut self, other: Entry) {
        let own = self.names.len();
        for (name, cell) in other.names.into_iter().zip(other.cells) {
            if !self.names[..own].contains(&name) {
                self.names.push(name);
                self.cells.push(cell);
            }
        }
    }
}

impl Records<'_> {
    /// `label` gives a column's other name, if it has one.
    pub fn entry(
        &mut self,
        number: usize,
        entry: &Entry,
        label: impl Fn(&str) -> &'static str,
    ) -> Result<(), Refusal> {
        if self.names != entry.names {
            let labels: Vec<String> = entry.names.iter().map(|name| label(name).to_owned()).collect();
            self.columns(&entry.names, &labels);
        }

        // An output of rows counts its empty ones itself.
        let is_empty = self.selected.iter().all(|at| entry.cells[*at].is_empty());
        if self.wanted.is_some()
            && is_empty
            && (self.out.is_one_text() || !self.is_wanted() && self.out.has_fields())
        {
            self.count_empty_entry();
        }
        self.record(number, &entry.cells)
    }

    fn count_empty_entry(&mut self) {
        for note in &mut self.findings.notes {
            if let Remark::RowsWithoutText { empty } = note {
                *empty += 1;
                return;
            }
        }
        self.note(Remark::RowsWithoutText { empty: 1 });
    }
}

//! Fits the cells of a file to the limits of fields. An unfit value costs only its own row that field.

use crate::{ServiceResult, request_error};
use corpus::selection::some_of;
use node::api::ErrorCode;
use node::state_machine::{FIELD_VALUE_BYTES_MAX, FIELDS_MAX};
use questions::fields::{is_same_field, normalised};
use questions::report::counted;
use rows::{Column, Columns};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Default)]
pub struct Fitting {
    /// The headers of the columns that are not wanted. One that ends with `*` stands for all that begin like it.
    unwanted: Vec<String>,
    /// The headers of the columns that are kept.
    headers: BTreeSet<String>,
    /// The values that were left out, by their headers.
    unfit: BTreeMap<String, Unfit>,
}

struct Unfit {
    rows: u64,
    /// The number of the first of those rows in the file.
    first: u32,
}

fn is_fit(value: &str) -> bool {
    // In UTF-8, every control character begins with one of these bytes.
    let may_have_controls =
        value.bytes().fold(false, |found, byte| found | matches!(byte, ..0x20 | 0x7F | 0xC2));
    value.len() <= FIELD_VALUE_BYTES_MAX && !(may_have_controls && value.contains(char::is_control))
}

fn is_meant(pattern: &str, header: &str) -> bool {
    match pattern.strip_suffix('*') {
        Some(start) => header.to_lowercase().starts_with(&start.to_lowercase()),
        None => is_same_field(pattern, header),
    }
}

impl Fitting {
    pub fn without(unwanted: Vec<String>) -> Fitting {
        Fitting { unwanted, ..Fitting::default() }
    }

    /// Drops the cells of a new group that are unwanted or unfit. Fails if the table has too many columns.
    pub fn check(&mut self, columns: &mut Columns) -> ServiceResult<()> {
        let is_wanted = |header: &&str| !self.unwanted.iter().any(|name| is_meant(name, &normalised(header)));
        columns.rename_cells(|header| Some(header).filter(is_wanted).map(str::to_owned));

        let mut too_many = Vec::new();
        for (header, column) in &mut columns.cells {
            *header = normalised(header);
            if self.headers.len() == FIELDS_MAX && !self.headers.contains(header) {
                too_many.push(header.clone());
                continue;
            }
            self.headers.insert(header.clone());

            if !column.values.iter().all(is_fit) {
                self.drop_unfit(header, column, &columns.numbers);
            }
        }
        columns.cells.retain(|(_, column)| column.has_values());

        if too_many.is_empty() {
            return Ok(());
        }
        let names = some_of(too_many.iter().map(String::as_str));
        Err(request_error(
            ErrorCode::TooLarge,
            format!("a table has at most {FIELDS_MAX} fields, so there is no space for the columns {names}"),
            "leave out columns by giving their fields an empty value: --field 'NAME=' for one, or --field 'Q7*=' for all that begin with Q7",
        ))
    }

    /// `numbers` has each row's number in the file.
    fn drop_unfit(&mut self, header: &str, column: &mut Column, numbers: &[u32]) {
        let mut values = Vec::new();
        for (row, number) in numbers.iter().enumerate() {
            let value = column.get(row);
            if value.is_none_or(is_fit) {
                values.push(value);
            } else {
                self.unfit.entry(header.to_owned()).or_insert(Unfit { rows: 0, first: *number }).rows += 1;
                values.push(None);
            }
        }
        *column = Column::of(values.into_iter());
    }

    /// The warning about the values that were left out, if there were any.
    pub fn note(&self) -> Option<String> {
        let first = self.unfit.values().map(|unfit| unfit.first).min()?;
        let values = counted(self.unfit.values().map(|unfit| unfit.rows).sum(), "value");
        let names = some_of(self.unfit.keys().map(String::as_str));
        Some(format!(
            "left out of the fields: {values} of {names} with more than {FIELD_VALUE_BYTES_MAX} bytes or with control characters, \
             the first in row {first}. The other rows keep theirs"
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rows::{Builder, Cell};

    /// A group with a row for each list of headers and cells.
    fn group(rows: &[Vec<(String, &str)>]) -> Columns {
        let mut builder = Builder::new(str::to_owned);
        for (number, row) in (2..).zip(rows) {
            let cells: Vec<Cell<'_>> = row
                .iter()
                .map(|(header, written)| Cell { column: builder.column(header), written })
                .collect();
            assert!(builder.push(b"text", number, None, cells.into_iter()).is_none());
        }
        builder.finish().unwrap().columns
    }

    #[test]
    fn an_unfit_value_affects_only_its_row() {
        let longest = "x".repeat(FIELD_VALUE_BYTES_MAX);
        let too_long = format!("{longest}x");
        let mut columns =
            group(&["Oban", &too_long, "a\u{7}b", &longest].map(|port| vec![("port".to_owned(), port)]));

        let mut fitting = Fitting::default();
        fitting.check(&mut columns).unwrap();
        let ports = [0, 1, 2, 3].map(|row| columns.cells[0].1.get(row));
        assert_eq!(ports, [Some("Oban"), None, None, Some(&*longest)]);

        let note = fitting.note().unwrap();
        assert!(note.contains("2 values of \"port\"") && note.contains("row 3"), "{note}");
    }

    #[test]
    fn beyond_the_limit_the_user_chooses_the_columns() {
        let kept = |unwanted: &str| {
            let mut columns = group(&[(0..=FIELDS_MAX).map(|number| (format!("Q{number}"), "x")).collect()]);
            let checked = Fitting::without(vec![unwanted.to_owned()]).check(&mut columns);
            checked.map(|()| columns.cells.len()).map_err(|error| error.message)
        };
        assert!(kept("other").unwrap_err().ends_with("\"Q256\""));
        assert_eq!(kept("q25"), Ok(FIELDS_MAX));
        assert_eq!(kept("q25*"), Ok(FIELDS_MAX - 7));
    }
}

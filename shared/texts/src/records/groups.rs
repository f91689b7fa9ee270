//! The rows of a table in [groups](rows), which allocate nothing for a row. They are the same as those of [`Rows`](super::Rows).

use super::rows::{NAMES, as_name, cell_value, field_value, parents_of, text_of};
use super::{Findings, Output, Record};
use crate::input::{Metadata, Refusal, Remark, RowGroup};
use crate::records::Destination;
use base::limits;
use rows::{Builder, Cell, Dictionary, NewGroup};

pub struct Groups<'a> {
    to: Destination<'a>,
    builder: Builder,
    layout: Layout,
    text_columns: Vec<String>,
    names: Names,
    has_begun: bool,
    /// The numbers of rows with a text, and without one.
    taken: usize,
    empty: usize,
}

/// What follows from the headers of the current records.
#[derive(Default)]
struct Layout {
    headers: Vec<String>,
    selected: Vec<usize>,
    /// The cells that become fields, each with its column in the builder.
    fields: Vec<(usize, usize)>,
    /// The cells that can name a row, in order of preference.
    naming: Vec<usize>,
}

/// How often each name and each number has occurred.
#[derive(Default)]
struct Names {
    known: Dictionary,
    times: Vec<u32>,
    times_of_number: Vec<u32>,
}

impl<'a> Groups<'a> {
    pub fn new(to: Destination<'a>) -> Groups<'a> {
        Groups {
            to,
            builder: Builder::new(cell_value),
            layout: Layout::default(),
            text_columns: Vec::new(),
            names: Names::default(),
            has_begun: false,
            taken: 0,
            empty: 0,
        }
    }

    pub fn finish(mut self, Findings { mut notes, remarks, .. }: Findings) -> Result<(), Refusal> {
        let last = self.builder.finish().ok_or(Refusal::EmptyColumn)?;
        self.pass_on(last)?;

        notes.extend((self.empty > 0).then_some(Remark::RowsWithoutText { empty: self.empty }));
        self.to.end(remarks, Metadata { encoding: self.to.encoding.get(), notes, ..Metadata::default() })
    }

    fn pass_on(&mut self, rows: NewGroup) -> Result<(), Refusal> {
        if !std::mem::replace(&mut self.has_begun, true) {
            self.to.texts.begin(self.to.name, self.to.kind, self.to.container)?;
        }
        Ok(self.to.texts.rows(RowGroup {
            rows,
            text_columns: self.text_columns.clone(),
            downloaded: None,
        })?)
    }

    fn lay_out(&mut self, record: &Record<'_>) {
        let mut layout = Layout {
            headers: record.names.to_vec(),
            selected: record.selected.to_vec(),
            ..Layout::default()
        };
        let headers = record.fields;
        for (at, header) in headers.iter().enumerate().filter(|(_, header)| !header.is_empty()) {
            if !record.selected.contains(&at) {
                layout.fields.push((at, self.builder.column(header)));
                continue;
            }

            // A stored table is recognised by these headers, so they are as the file has them.
            let header = field_value(&record.names[at]);
            if !self.text_columns.contains(&header) && self.text_columns.len() < TEXT_COLUMNS_MAX {
                self.text_columns.push(header);
            }
        }

        for wanted in NAMES {
            let cells = layout.fields.iter().map(|(at, _)| *at);
            layout.naming.extend(cells.filter(|at| headers[*at].eq_ignore_ascii_case(wanted)));
        }
        self.layout = layout;
    }

    /// `None` if it is named after its number.
    fn name_of(&mut self, record: &Record<'_>) -> Option<String> {
        let Some(cell) = self.layout.naming.iter().find_map(|at| filled(record, *at)) else {
            let times = count(&mut self.names.times_of_number, record.number);
            return (times > 1).then(|| format!("{}, row {} ({times})", self.to.name, record.number));
        };

        let mut name = cell_value(cell);
        name.truncate(as_name(&name).len());
        let times = count(&mut self.names.times, self.names.known.enter(&name).0 as usize);
        Some(if times == 1 { name } else { format!("{name} ({times})") })
    }
}

/// In nested data, a key can occur under any number of paths.
const TEXT_COLUMNS_MAX: usize = 16;

fn count(times: &mut Vec<u32>, at: usize) -> u32 {
    times.resize(times.len().max(at + 1), 0);
    times[at] += 1;
    times[at]
}

fn filled<'a>(record: &Record<'a>, at: usize) -> Option<&'a str> {
    record.cells.get(at).copied().filter(|cell| !cell.trim_start().is_empty())
}

impl Output for Groups<'_> {
    fn has_fields(&self) -> bool {
        true
    }

    fn record(&mut self, record: &Record<'_>) -> Result<(), Refusal> {
        let text = text_of(record);
        if text.trim_start().is_empty() {
            self.empty += 1;
            return Ok(());
        }
        if self.taken == limits::TABLE_ROWS_MAX {
            return Err(Refusal::TooManyRows { max: limits::TABLE_ROWS_MAX });
        }
        if self.layout.headers != record.names || self.layout.selected != record.selected {
            self.lay_out(record);
        }

        let name = self.name_of(record);
        let parents: Vec<Cell<'_>> = parents_of(record)
            .map(|(parent, written)| Cell { column: self.builder.column(&field_value(parent)), written })
            .collect();
        let cells = self
            .layout
            .fields
            .iter()
            .filter_map(|&(at, column)| Some(Cell { column, written: filled(record, at)? }));

        self.taken += 1;
        let full =
            self.builder.push(text.as_bytes(), record.number as u32, name.as_deref(), cells.chain(parents));
        full.map_or(Ok(()), |group| self.pass_on(group))
    }
}

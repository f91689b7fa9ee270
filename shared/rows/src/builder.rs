//! Turns the rows of a file into groups while it is being read.

use crate::{Column, Columns, Dictionary, Digest, GROUP_BYTES, Malformed, Texts, TextsWriter};
use base::ids::Hash;

/// What a row takes in the columns, besides its values.
const ROW_BYTES: usize = size_of::<Digest>() + 2;

/// What it takes in the index of the texts.
const LENGTH_BYTES: usize = 2;

/// A group that belongs to no table yet. The offsets of its rows are their positions.
#[derive(Clone, Debug, PartialEq)]
pub struct NewGroup {
    /// Encoded [`Texts`].
    pub texts: Vec<u8>,
    pub columns: Columns,
}

impl NewGroup {
    /// For one that another process has read.
    pub fn decode(texts: Vec<u8>, columns: &[u8]) -> Result<NewGroup, Malformed> {
        let columns = Columns::decode(columns)?;
        let is_whole = Texts::decode(&texts)?.offsets == columns.offsets
            && columns.offsets.iter().copied().eq(0..columns.len() as u32);
        if is_whole { Ok(NewGroup { texts, columns }) } else { Err(Malformed) }
    }
}

/// A cell that is not empty, as the file has it.
#[derive(Clone, Copy, Debug)]
pub struct Cell<'a> {
    /// See [`Builder::column`].
    pub column: usize,
    pub written: &'a str,
}

pub struct Builder {
    /// Turns a cell into a value. It runs once for each different cell of a group.
    clean: fn(&str) -> String,
    /// Tests make smaller groups.
    pub group_bytes: usize,
    headers: Dictionary,
    texts: TextsWriter,
    columns: Columns,
    open: Vec<OpenColumn>,
    column_bytes: usize,
}

/// Its lists have an entry for each different cell.
#[derive(Default)]
struct OpenColumn {
    written: Dictionary,
    digests: Vec<u64>,
    column: Column,
}

impl Builder {
    pub fn new(clean: fn(&str) -> String) -> Builder {
        Builder {
            clean,
            group_bytes: GROUP_BYTES,
            headers: Dictionary::default(),
            texts: TextsWriter::default(),
            columns: Columns::default(),
            open: Vec::new(),
            column_bytes: 0,
        }
    }

    /// The number of the column with this header.
    pub fn column(&mut self, header: &str) -> usize {
        self.headers.enter(header).0 as usize
    }

    /// Adds a row. Returns the previous group, if that has no space for it.
    pub fn push<'a>(
        &mut self,
        text: &[u8],
        number: u32,
        name: Option<&str>,
        cells: impl Iterator<Item = Cell<'a>>,
    ) -> Option<NewGroup> {
        let text_bytes = self.texts.bytes() + LENGTH_BYTES * self.columns.len() + text.len();
        let is_full = text_bytes.max(self.column_bytes) > self.group_bytes;
        let full = if is_full { self.finish() } else { None };

        let row = self.columns.len();
        let mut digest = Digest { text: Digest::of_text(Hash::of(text)), cells: 0 };
        for cell in cells {
            digest.cells = digest.cells.wrapping_add(self.add_cell(row, cell));
        }
        if let Some(name) = name {
            self.columns.names.set(row, Some(name));
        }

        self.texts.push(row as u32, text);
        self.columns.offsets.push(row as u32);
        self.columns.lengths.push(text.len() as u32);
        self.columns.numbers.push(number);
        self.columns.digests.push(digest);
        self.column_bytes += ROW_BYTES + name.map_or(0, str::len);
        full
    }

    /// Returns the cell's digest.
    #[inline]
    fn add_cell(&mut self, row: usize, Cell { column, written }: Cell<'_>) -> u64 {
        if self.open.len() <= column {
            self.open.resize_with(column + 1, OpenColumn::default);
        }

        let open = &mut self.open[column];
        let (index, is_new) = open.written.enter(written);
        if is_new {
            let value = (self.clean)(written);
            open.digests.push(Digest::of_cell(self.headers.strings.get(column), &value));
            open.column.values.push(&value);
            self.column_bytes += value.len() + 1;
        }

        // The rows before it that lack this column take space too.
        self.column_bytes += 2 + row.saturating_sub(open.column.codes.len());
        open.column.set_code(row, index + 1);
        open.digests[index as usize]
    }

    /// Returns the rows that are in no group yet, if there are any.
    pub fn finish(&mut self) -> Option<NewGroup> {
        if self.columns.is_empty() {
            return None;
        }

        let mut columns = std::mem::take(&mut self.columns);
        for (header, open) in self.headers.strings.iter().zip(self.open.drain(..)) {
            if !open.column.values.is_empty() {
                columns.cells.push((header.to_owned(), open.column));
            }
        }
        self.column_bytes = 0;
        Some(NewGroup { texts: self.texts.take(), columns })
    }
}

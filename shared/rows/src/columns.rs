//! All that a group has of its rows, apart from their texts. Rows are named by their position in the group.

use crate::varint::{Reader, Writer};
use crate::{Column, Malformed, Original, Overridden, Values};
use base::ids::{DocumentId, Hash};
use base::time::Time;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Columns {
    /// Each row's serial, less the group's first. They rise.
    pub offsets: Vec<u32>,
    /// Of its text.
    pub lengths: Vec<u32>,
    /// Its place in the file, without the group's shift.
    pub numbers: Vec<u32>,
    pub digests: Vec<Digest>,
    /// A row without one is named after its number.
    pub names: Column,
    /// The other columns of the file, by their headers.
    pub cells: Vec<(String, Column)>,
    /// The fields that people have set. An empty value clears a field.
    pub typed: Vec<(String, Column)>,
    pub overridden: Overridden,
    /// The rows that do not count.
    pub retired: BTreeMap<u32, Retired>,
    /// The first group of a table keeps its [withdrawn rows](crate::Table::withdrawn).
    pub withdrawn: Vec<Digest>,
}

/// Identifies a row as it was read, whatever was typed since.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Digest {
    pub text: u64,
    /// The sum of the digests of its cells, so the order of the columns does not matter.
    pub cells: u64,
}

impl Digest {
    /// A row that is stored as a text of its own has a block with this hash.
    pub fn of_text(hash: Hash) -> u64 {
        u64::from_le_bytes(std::array::from_fn(|at| hash.as_bytes()[at]))
    }

    pub(crate) fn of_cell(header: &str, value: &str) -> u64 {
        Digest::of_text(Hash::of(&[header.as_bytes(), b"\n", value.as_bytes()].concat()))
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Retired {
    /// An earlier version of this row, or of this table if it has no successor.
    Replaced(DocumentId),
    /// A project has moved it to the trash. Without a successor, it has left the file.
    Trashed { since: Time, successor: Option<DocumentId> },
    /// It is left out when its group is written again.
    Deleted,
}

/// Field names are not case-sensitive.
pub fn is_same_name(one: &str, other: &str) -> bool {
    let lowercase = |name| str::chars(name).flat_map(char::to_lowercase);
    one == other || lowercase(one).eq(lowercase(other))
}

/// The offsets of the rows that do not count. It reads only the start of encoded [`Columns`].
pub fn retired_offsets(columns: &[u8]) -> Result<Vec<u32>, Malformed> {
    Reader::new(columns)?.runs()
}

impl Columns {
    pub fn len(&self) -> usize {
        self.offsets.len()
    }

    pub fn is_empty(&self) -> bool {
        self.offsets.is_empty()
    }

    pub fn position_of(&self, offset: u32) -> Option<usize> {
        self.offsets.binary_search(&offset).ok()
    }

    pub fn retirement(&self, row: usize) -> Option<Retired> {
        self.retired.get(&(row as u32)).copied()
    }

    pub fn has_cells(&self, header: &str) -> bool {
        self.cells.iter().any(|(known, _)| is_same_name(known, header))
    }

    /// An empty value has cleared the field.
    pub fn typed_value(&self, row: usize, name: &str) -> Option<&str> {
        self.typed.iter().find(|(known, _)| is_same_name(known, name))?.1.get(row)
    }

    /// A cell as the file had it, even if a typed value overrides it.
    pub fn original(&self, row: usize, name: &str) -> Original {
        if self.typed_value(row, name).is_some() {
            return self.overridden.get(row, name);
        }
        let cells = self.cells.iter().filter(|(header, _)| is_same_name(header, name));
        Original::of(cells.filter_map(|(_, column)| column.get(row)).next())
    }

    /// Includes the empty values of cleared fields.
    pub fn typed_fields(&self, row: usize) -> Values {
        let mut fields = Values::new();
        for (name, column) in &self.typed {
            fields.extend(column.get(row).map(|value| (name.clone(), value.to_owned())));
        }
        fields
    }

    /// A row's cells, overridden by the fields of its `table`, and those by its typed ones.
    pub fn fields(&self, row: usize, table: &Values) -> Values {
        let mut fields = Values::new();
        for (header, column) in &self.cells {
            if let Some(value) = column.get(row) {
                fields.insert(header.clone(), value.to_owned());
            }
        }

        let of_table = table.iter().map(|(name, value)| (name, value.as_str()));
        let typed = self.typed.iter().filter_map(|(name, column)| Some((name, column.get(row)?)));
        for (name, value) in of_table.chain(typed) {
            fields.retain(|known, _| !is_same_name(known, name));
            if !value.is_empty() {
                fields.insert(name.clone(), value.to_owned());
            }
        }
        fields
    }

    /// The cell that it overrides is dropped, since a person may have cleared it for privacy.
    pub fn set_typed(&mut self, row: usize, name: &str, value: &str) {
        self.overridden.set(row, name, self.original(row, name));
        for (_, column) in self.cells.iter_mut().filter(|(header, _)| is_same_name(header, name)) {
            column.set(row, None);
        }

        let known = self.typed.iter().position(|(known, _)| is_same_name(known, name));
        let at = known.unwrap_or_else(|| {
            self.typed.push((name.to_owned(), Column::default()));
            self.typed.len() - 1
        });
        self.typed[at].1.set(row, Some(value));
    }

    /// Adds cells as if the file had had them. It must have none with this header.
    pub fn add_cells(&mut self, header: &str, column: Column) {
        for (row, digest) in self.digests.iter_mut().enumerate() {
            let own = column.get(row).map_or(0, |value| Digest::of_cell(header, value));
            digest.cells = digest.cells.wrapping_add(own);
        }
        self.cells.push((header.to_owned(), column));
    }

    /// Gives the cells other headers, and drops those that get none. The digests then have no trace of these either.
    pub fn rename_cells(&mut self, rename: impl Fn(&str) -> Option<String>) {
        let mut kept: Vec<(String, Column)> = Vec::new();
        let mut taken = BTreeSet::new();
        for (header, column) in std::mem::take(&mut self.cells) {
            let new = rename(&header).filter(|new| taken.insert(new.clone()));
            if new.as_ref() != Some(&header) {
                let change = |value: &str| {
                    let digest = new.as_ref().map_or(0, |new| Digest::of_cell(new, value));
                    digest.wrapping_sub(Digest::of_cell(&header, value))
                };
                let changes: Vec<u64> = [0].into_iter().chain(column.values.iter().map(change)).collect();
                for (digest, code) in self.digests.iter_mut().zip(&column.codes) {
                    digest.cells = digest.cells.wrapping_add(changes[*code as usize]);
                }
            }
            kept.extend(new.map(|new| (new, column)));
        }
        self.cells = kept;
    }

    /// These rows, and no trace of the others or of values that were overwritten.
    pub fn select(&self, rows: &[u32]) -> Columns {
        let numbers = |all: &[u32]| rows.iter().map(|row| all[*row as usize]).collect();
        let named = |columns: &[(String, Column)]| {
            let selected = columns.iter().map(|(name, column)| (name.clone(), column.select(rows)));
            selected.filter(|(_, column)| column.has_values()).collect()
        };

        let mut retired = BTreeMap::new();
        for (position, row) in (0..).zip(rows) {
            retired.extend(self.retired.get(row).map(|how| (position, *how)));
        }
        let mut overridden = Overridden::default();
        overridden.append(0, &self.overridden, rows.iter().map(|row| *row as usize));
        Columns {
            offsets: numbers(&self.offsets),
            lengths: numbers(&self.lengths),
            numbers: numbers(&self.numbers),
            digests: rows.iter().map(|row| self.digests[*row as usize]).collect(),
            names: self.names.select(rows),
            cells: named(&self.cells),
            typed: named(&self.typed),
            overridden,
            retired,
            withdrawn: self.withdrawn.clone(),
        }
    }

    /// Adds the rows of a later group, whose first serial is `distance` above this one's.
    pub fn append(&mut self, other: &Columns, distance: u32) {
        let rows = self.len();
        self.offsets.extend(other.offsets.iter().map(|offset| offset + distance));
        self.lengths.extend(&other.lengths);
        self.numbers.extend(&other.numbers);
        self.digests.extend(&other.digests);
        self.retired.extend(other.retired.iter().map(|(row, how)| (rows as u32 + row, *how)));
        self.names.append(rows, &other.names);
        self.overridden.append(rows, &other.overridden, 0..other.len());

        for (own, more) in [(&mut self.cells, &other.cells), (&mut self.typed, &other.typed)] {
            for (name, column) in more {
                let at = own.iter().position(|(known, _)| known == name).unwrap_or_else(|| {
                    own.push((name.clone(), Column::default()));
                    own.len() - 1
                });
                own[at].1.append(rows, column);
            }
        }
    }

    /// About the size of its encoding.
    pub fn bytes(&self) -> usize {
        let columns = self.cells.iter().chain(&self.typed).map(|(_, column)| column).chain([&self.names]);
        let values: usize = columns.map(|column| column.values.bytes() + 2 * column.codes.len()).sum();
        values + (size_of::<Digest>() + 2) * self.len()
    }

    pub fn encode(&self) -> Vec<u8> {
        let mut out = Writer::new();
        out.runs(&self.retired.keys().map(|row| self.offsets[*row as usize]).collect::<Vec<_>>());
        out.runs(&self.offsets);
        out.list(&self.lengths);
        out.runs(&self.numbers);

        write_digests(&mut out, &self.digests);
        self.names.write(&mut out);
        for columns in [&self.cells, &self.typed] {
            out.number(columns.len() as u64);
            for (name, column) in columns {
                out.bytes(name.as_bytes());
                column.write(&mut out);
            }
        }

        for how in self.retired.values() {
            how.write(&mut out);
        }

        // The blocks of release 0.5.0 end here.
        if self.overridden != Overridden::default() || !self.withdrawn.is_empty() {
            self.overridden.write(&mut out);
            write_digests(&mut out, &self.withdrawn);
        }
        out.0
    }

    pub fn decode(bytes: &[u8]) -> Result<Columns, Malformed> {
        let mut reader = Reader::new(bytes)?;
        let retired = reader.runs()?;
        let offsets = reader.runs()?;
        let lengths = reader.list()?;
        let numbers = reader.runs()?;
        let rows = offsets.len();

        let digests = read_digests(&mut reader)?;
        let is_rising = offsets.is_sorted_by(|one, next| one < next);
        if [lengths.len(), numbers.len(), digests.len()] != [rows; 3] || !is_rising {
            return Err(Malformed);
        }

        let names = Column::read(&mut reader, rows)?;
        let cells = read_named(&mut reader, rows)?;
        let typed = read_named(&mut reader, rows)?;
        let mut columns =
            Columns { offsets, lengths, numbers, digests, names, cells, typed, ..Columns::default() };
        for offset in retired {
            let row = columns.position_of(offset).ok_or(Malformed)?;
            columns.retired.insert(row as u32, Retired::read(&mut reader)?);
        }
        if !reader.0.is_empty() {
            columns.overridden = Overridden::read(&mut reader)?;
            columns.withdrawn = read_digests(&mut reader)?;
        }
        Ok(columns)
    }
}

fn write_digests(out: &mut Writer, digests: &[Digest]) {
    let digests = digests.iter().map(|digest| [digest.text, digest.cells].map(u64::to_le_bytes));
    out.bytes(digests.collect::<Vec<_>>().as_flattened().as_flattened());
}

fn read_digests(reader: &mut Reader<'_>) -> Result<Vec<Digest>, Malformed> {
    let digest = |[text, cells]: &[[u8; 8]; 2]| Digest {
        text: u64::from_le_bytes(*text),
        cells: u64::from_le_bytes(*cells),
    };
    Ok(reader.bytes()?.as_chunks::<8>().0.as_chunks::<2>().0.iter().map(digest).collect())
}

fn read_named(reader: &mut Reader<'_>, rows: usize) -> Result<Vec<(String, Column)>, Malformed> {
    let mut columns = Vec::new();
    for _ in 0..reader.length()? {
        columns.push((reader.text()?.to_owned(), Column::read(reader, rows)?));
    }
    Ok(columns)
}

fn read_id(reader: &mut Reader<'_>) -> Result<DocumentId, Malformed> {
    Ok(DocumentId::from_bytes(reader.bytes()?.try_into().map_err(|_| Malformed)?))
}

impl Retired {
    fn write(self, out: &mut Writer) {
        match self {
            Retired::Replaced(successor) => {
                out.number(0);
                out.bytes(successor.as_bytes());
            }
            Retired::Trashed { since, successor } => {
                out.number(1 + u64::from(successor.is_some()));
                out.number(since.as_micros());
                if let Some(successor) = successor {
                    out.bytes(successor.as_bytes());
                }
            }
            Retired::Deleted => out.number(3),
        }
    }

    fn read(reader: &mut Reader<'_>) -> Result<Retired, Malformed> {
        Ok(match reader.number()? {
            0 => Retired::Replaced(read_id(reader)?),
            1 => Retired::Trashed { since: Time::from_micros(reader.number()?), successor: None },
            2 => Retired::Trashed {
                since: Time::from_micros(reader.number()?),
                successor: Some(read_id(reader)?),
            },
            3 => Retired::Deleted,
            _ => return Err(Malformed),
        })
    }
}

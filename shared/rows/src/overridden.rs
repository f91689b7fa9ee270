//! What the file had in the cells that typed values override, so that a later version can tell whether it has changed those cells.
//!
//! Only digests are kept, since a person may have cleared a cell for privacy.

use crate::columns::is_same_name;
use crate::varint::{Reader, Writer};
use crate::{Digest, Malformed};

/// A cell as its file had it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Original {
    /// Release 0.5.0 has overridden the cell, and kept no digest.
    #[default]
    Unknown,
    Empty,
    Digest(u64),
    /// No file has the field. An import has made it for a typed value that may belong to an equal row.
    SetAside,
}

impl Original {
    pub(crate) fn of(cell: Option<&str>) -> Original {
        cell.map_or(Original::Empty, |value| Original::Digest(Digest::of_cell("", value)))
    }
}

/// The originals of a group, by the names of the typed fields and the positions of the rows.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Overridden(Vec<(String, Vec<Original>)>);

impl Overridden {
    pub(crate) fn get(&self, row: usize, name: &str) -> Original {
        let column = self.0.iter().find(|(known, _)| is_same_name(known, name));
        column.and_then(|(_, originals)| originals.get(row).copied()).unwrap_or_default()
    }

    pub(crate) fn set(&mut self, row: usize, name: &str, original: Original) {
        let at = self.0.iter().position(|(known, _)| is_same_name(known, name)).unwrap_or_else(|| {
            self.0.push((name.to_owned(), Vec::new()));
            self.0.len() - 1
        });

        let originals = &mut self.0[at].1;
        originals.resize(originals.len().max(row + 1), Original::Unknown);
        originals[row] = original;
    }

    pub(crate) fn forget(&mut self, name: &str) {
        self.0.retain(|(known, _)| !is_same_name(known, name));
    }

    /// Lets these `rows` of `other` follow this many own ones.
    pub(crate) fn append(
        &mut self,
        own_rows: usize,
        other: &Overridden,
        rows: impl Iterator<Item = usize> + Clone,
    ) {
        for (name, originals) in &other.0 {
            for (position, row) in (own_rows..).zip(rows.clone()) {
                if let Some(original) = originals.get(row).filter(|original| **original != Original::Unknown)
                {
                    self.set(position, name, *original);
                }
            }
        }
    }

    pub(crate) fn write(&self, out: &mut Writer) {
        out.number(self.0.len() as u64);
        for (name, originals) in &self.0 {
            out.bytes(name.as_bytes());
            out.number(originals.len() as u64);
            for original in originals {
                match original {
                    Original::Unknown => out.number(0),
                    Original::Empty => out.number(1),
                    Original::SetAside => out.number(3),
                    Original::Digest(digest) => {
                        [2, *digest].into_iter().for_each(|number| out.number(number))
                    }
                }
            }
        }
    }

    pub(crate) fn read(reader: &mut Reader<'_>) -> Result<Overridden, Malformed> {
        let mut overridden = Overridden::default();
        for _ in 0..reader.length()? {
            let name = reader.text()?.to_owned();
            let mut originals = Vec::new();
            for _ in 0..reader.length()? {
                originals.push(match reader.number()? {
                    0 => Original::Unknown,
                    1 => Original::Empty,
                    2 => Original::Digest(reader.number()?),
                    3 => Original::SetAside,
                    _ => return Err(Malformed),
                });
            }
            overridden.0.push((name, originals));
        }
        Ok(overridden)
    }
}

//! Many rows of one table, in about one bit for each row between the first and the last.

use crate::{is_in_table, row_id, serial_of};
use base::ids::DocumentId;
use serde::{Deserialize, Serialize};

/// A stretch of the bitmap has at most this many zero bytes in a row. Beginning another stretch takes about as many.
const GAP_BYTES_MAX: usize = 4;

/// The encoding is part of the formats of the log and of snapshots.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RowSet {
    pub table: DocumentId,
    /// The stretches of a bitmap of serials, each after the index of its first byte. The indexes rise.
    stretches: Vec<(u32, Vec<u8>)>,
}

impl RowSet {
    pub fn new(table: DocumentId, rows: &[DocumentId]) -> RowSet {
        let mut serials: Vec<u32> = rows.iter().map(|row| serial_of(table, *row)).collect();
        serials.sort_unstable();

        let mut stretches: Vec<(u32, Vec<u8>)> = Vec::new();
        for serial in serials {
            let index = serial / u8::BITS;
            let bit = 1 << (serial % u8::BITS);
            match stretches.last_mut() {
                Some((first, bytes)) if (index - *first) as usize <= bytes.len() + GAP_BYTES_MAX => {
                    let at = (index - *first) as usize;
                    bytes.resize(at + 1, 0);
                    bytes[at] |= bit;
                }
                _ => stretches.push((index, vec![bit])),
            }
        }
        RowSet { table, stretches }
    }

    pub fn contains(&self, row: DocumentId) -> bool {
        let serial = serial_of(self.table, row);
        let index = serial / u8::BITS;
        let earlier = &self.stretches[..self.stretches.partition_point(|(first, _)| *first <= index)];
        let byte = earlier.last().and_then(|(first, bytes)| bytes.get(index.checked_sub(*first)? as usize));
        is_in_table(self.table, row) && byte.is_some_and(|byte| byte >> (serial % u8::BITS) & 1 == 1)
    }

    /// The ids of its rows, in the order of their serials.
    pub fn rows(&self) -> impl Iterator<Item = DocumentId> {
        self.stretches.iter().flat_map(move |(first, bytes)| {
            let bits = (0..bytes.len() * 8).filter(|bit| bytes[bit / 8] >> (bit % 8) & 1 == 1);
            bits.map(move |bit| row_id(self.table, first.wrapping_mul(u8::BITS).wrapping_add(bit as u32)))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TABLE: DocumentId = DocumentId::from_bytes([7; 10]);

    fn set(serials: impl IntoIterator<Item = u32>) -> RowSet {
        RowSet::new(TABLE, &Vec::from_iter(serials.into_iter().map(|serial| row_id(TABLE, serial))))
    }

    #[test]
    fn a_set_has_exactly_its_rows() {
        let rows = set([u32::MAX, 8, 1, 7, 48, 1000]);
        let serials: Vec<u32> = rows.rows().map(|row| serial_of(TABLE, row)).collect();
        assert_eq!(serials, [1, 7, 8, 48, 1000, u32::MAX]);

        let found: Vec<u32> = (0..2000).filter(|serial| rows.contains(row_id(TABLE, *serial))).collect();
        assert_eq!(found, serials[..5]);
        assert!(!rows.contains(row_id(DocumentId::from_bytes([8; 10]), 7)));
    }

    #[test]
    fn any_choice_among_eight_million_rows_fits_into_a_command() {
        for step in [7, 40, 48, 1000] {
            let rows = set((1..8_000_000).step_by(step));
            assert!(base::codec::encoded_bytes(&rows) < base::limits::COMMAND_BYTES_MAX, "{step}");
        }
    }
}

//! Reads delimited text as a whole.

use super::dialect::ONE_COLUMN;
use super::guess::{Guess, declaration};

/// Ends each cell of a CSV stream with a record boundary, and replaces the delimiters with tabs.
/// Otherwise the two cells `1,1990` would be counted as one number.
pub struct CellSeparator {
    delimiter: u8,
    at: CsvState,
    /// How much of a `sep=` line is still to be dropped.
    skipped_bytes: usize,
}

#[derive(Clone, Copy)]
enum CsvState {
    Start,
    Middle,
    Quoted,
    /// After a closing quote. A second quote would make the pair an escape.
    Closed,
}

impl CellSeparator {
    /// `sample` is the start of the text.
    pub fn of(sample: &[u8], is_whole: bool) -> CellSeparator {
        let delimiter = Guess::of(sample, is_whole, None).dialect.delimiter;
        CellSeparator {
            delimiter,
            at: CsvState::Start,
            skipped_bytes: declaration(sample).map_or(0, |(bytes, _)| bytes),
        }
    }

    pub fn convert(&mut self, piece: &[u8]) -> Vec<u8> {
        let skipped = self.skipped_bytes.min(piece.len());
        self.skipped_bytes -= skipped;
        let mut converted = Vec::with_capacity(piece.len() * 2);
        let mut rest = &piece[skipped..];
        while let Some(mut byte) = rest.split_off_first().copied() {
            self.at = match (self.at, byte) {
                (CsvState::Quoted, b'"') => CsvState::Closed,
                (CsvState::Start | CsvState::Closed, b'"') => CsvState::Quoted,
                // Most TSV has no quoting, so a tab ends even a cell that starts with a quote.
                (CsvState::Quoted, _) if byte != b'\t' || self.delimiter != b'\t' => CsvState::Quoted,
                (CsvState::Start, b'\n' | b'\r') => CsvState::Start,
                _ if byte == self.delimiter || matches!(byte, b'\n' | b'\r') => {
                    converted.push(base::RECORD_BOUNDARY);
                    if byte == self.delimiter && byte != ONE_COLUMN {
                        byte = b'\t';
                    }
                    CsvState::Start
                }
                _ => CsvState::Middle,
            };
            converted.push(if byte == base::RECORD_BOUNDARY { b' ' } else { byte });
            if matches!(self.at, CsvState::Middle | CsvState::Quoted) {
                let is_special = |byte: &u8| (*byte <= b'\r') | (*byte == b'"') | (*byte == self.delimiter);
                let ordinary;
                (ordinary, rest) = rest.split_at(rest.iter().position(is_special).unwrap_or(rest.len()));
                converted.extend_from_slice(ordinary);
            }
        }
        converted
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn delimiters_become_tabs_except_within_quotes() {
        let table = "id,year,text\n1,1990,\"two, \"\"or\"\" 1,000\"\n2,1991,6\" wide,x\n";
        let mut separator = CellSeparator::of(table.as_bytes(), true);
        let converted: Vec<u8> =
            table.as_bytes().chunks(7).flat_map(|piece| separator.convert(piece)).collect();
        let expected = "id\tyear\ttext\n1\t1990\t\"two, \"\"or\"\" 1,000\"\n2\t1991\t6\" wide\tx\n";
        let converted = String::from_utf8(converted).unwrap();
        assert_eq!(converted, expected.replace('\t', "\x0B\t").replace('\n', "\x0B\n"));
        assert_eq!(crate::rows(&converted).unwrap(), crate::rows(table).unwrap());
    }
}

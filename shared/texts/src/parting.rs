//! Tables that are read as they stand. `1,1990` are two cells there, and in any other text one number.

use crate::columns;

/// Replaces the delimiters of a CSV stream with tabs. Otherwise the two cells `1,1990` would be counted as one number.
pub struct Parting {
    delimiter: u8,
    at: At,
}

#[derive(Clone, Copy)]
enum At {
    Start,
    Middle,
    Quoted,
    /// After a closing quote. A second quote would make the pair an escape.
    Closed,
}

impl Parting {
    /// Returns `None` unless the file is delimited by commas or semicolons. `head` is its first bytes.
    pub fn of(name: &str, head: &[u8]) -> Option<Parting> {
        let delimiter = columns::delimiter_of(&String::from_utf8_lossy(head));
        let joins_digits = matches!(delimiter, b',' | b';');
        (columns::is_separated(name) && joins_digits).then_some(Parting { delimiter, at: At::Start })
    }

    pub fn part(&mut self, piece: &[u8]) -> Vec<u8> {
        let mut parted = piece.to_vec();
        for byte in &mut parted {
            self.at = match (self.at, *byte) {
                (At::Quoted, b'"') => At::Closed,
                (At::Quoted, _) | (At::Start | At::Closed, b'"') => At::Quoted,
                (_, b'\n' | b'\r') => At::Start,
                (_, other) if other == self.delimiter => {
                    *byte = b'\t';
                    At::Start
                }
                _ => At::Middle,
            };
        }
        parted
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cells_are_parted_and_texts_in_them_stay() {
        let table = "id,year,text\n1,1990,\"two, \"\"or\"\" 1,000\"\n2,1991,6\" wide,x\n";
        let mut parting = Parting::of("a.CSV", table.as_bytes()).unwrap();
        let parted: Vec<u8> = table.as_bytes().chunks(7).flat_map(|piece| parting.part(piece)).collect();
        let expected = "id\tyear\ttext\n1\t1990\t\"two, \"\"or\"\" 1,000\"\n2\t1991\t6\" wide\tx\n";
        assert_eq!(String::from_utf8(parted).unwrap(), expected);
        assert!(Parting::of("a.txt", table.as_bytes()).is_none());
        assert!(Parting::of("a.csv", b"id\tyear\n").is_none() && Parting::of("a.jsonl", b"[1,2]").is_none());
    }
}

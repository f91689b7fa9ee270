//! Fuzzes word tables: reading whole and in blocks, merging, and reassembly from ranges.

use crate::{mode_of, texts};
use base::rng::Rng;
use words::{
    DecodeError, Entry, Mode, Summary, Table, TableReader, TableWriter, Totals, count_all, is_landmark,
};

/// The input is a block size byte and a table.
pub fn run(bytes: &[u8]) {
    let Some((&size, bytes)) = bytes.split_first() else { return };
    let mut resumed = TableReader::resume_at(size.into());
    resumed.push(bytes);
    while let Ok(Some(_)) = resumed.next_entry() {}

    let table = Table::decode(bytes);
    let totals = read_in_blocks(bytes, usize::from(size) + 1);
    assert_eq!(totals.ok(), table.as_ref().ok().map(Table::totals), "blocks say the same as the whole");
    let Ok(table) = table else { return };
    let _summary = Summary::of(&table, 3);
    assert_eq!(put_together(&table), bytes, "one encoding for every value");
    let twice = Table::merge(table.mode(), &[table.clone(), table]);
    assert_eq!(Table::decode(twice.as_bytes()).as_ref(), Ok(&twice), "what is written can be read");
}

fn read_in_blocks(bytes: &[u8], size: usize) -> Result<Totals, DecodeError> {
    let mut reader = TableReader::new();
    for block in bytes.chunks(size) {
        reader.push(block);
        while reader.next_entry()?.is_some() {}
    }
    reader.finish()
}

/// Reads each range from its landmark on, and writes it by itself.
fn put_together(table: &Table) -> Vec<u8> {
    let (mut landmarks, mut entries) = (Vec::new(), table.entries());
    while let Some(Entry { word, offset, .. }) = entries.next_entry() {
        landmarks.extend((is_landmark(word) && landmarks.len() < 8).then(|| (word.to_vec(), offset)));
    }
    let (mut whole, mut from) = (Vec::new(), None);
    for to in landmarks.into_iter().map(Some).chain([None]) {
        let (mut reader, mut writer) = match from {
            None => (TableReader::new(), TableWriter::like(table)),
            Some(offset) => (TableReader::resume_at(offset), TableWriter::in_the_middle(table.mode())),
        };
        reader.push(&table.as_bytes()[from.unwrap_or(0) as usize..]);
        while let Ok(Some(Entry { word, count, .. })) = reader.next_entry() {
            if to.as_ref().is_some_and(|(first, _)| first == word) {
                break;
            }
            writer.push(word, count);
        }
        whole.extend(writer.take_block(usize::MAX));
        from = to.map(|(_, offset)| offset);
    }
    whole.extend(table.totals().end_of_table());
    whole
}

pub fn seeds() -> Vec<Vec<u8>> {
    let table = |mode: Mode, text: Vec<u8>| count_all(mode, [text]).expect("no stretch is too long").encode();
    let texts = (0..30).map(|number| match number {
        0..3 => texts::numbered(400),
        _ => texts::text(&mut Rng::from_u64(number)),
    });
    (0..).zip(texts).map(|(size, text)| [vec![size], table(mode_of(size), text)].concat()).collect()
}

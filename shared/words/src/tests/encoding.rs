//! Checks that encodings round-trip, also in blocks, and that invalid input is rejected without a panic.

use super::super::{
    DecodeError, Edges, Entry, Mode, Partial, Summary, Table, TableReader, TableWriter, UNICODE_VERSION,
};
use super::texts::{mode, text};
use super::{Plain, plain, table_of};
use base::limits;
use proptest::prelude::*;

/// Reads a table in blocks that end at multiples of `size`.
fn read_in_blocks(bytes: &[u8], size: usize) -> Result<Plain, DecodeError> {
    let mut reader = TableReader::new();
    let mut words = Plain::new();
    for block in bytes.chunks(size) {
        reader.push(block);
        while let Some(Entry { word, count, .. }) = reader.next_entry()? {
            words.insert(word.to_vec(), count);
        }
    }
    reader.finish().map(|_| words)
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(500))]

    #[test]
    fn tables_and_partials_read_back(text in text(60), mode in mode(), size in 1usize..30) {
        let partial = Partial::of(mode, &text).unwrap();
        prop_assert_eq!(&Partial::decode(&partial.encode()).unwrap(), &partial);
        let table = partial.close();
        prop_assert_eq!(&Table::decode(table.as_bytes()).unwrap(), &table);
        prop_assert_eq!(read_in_blocks(table.as_bytes(), size).unwrap(), plain(&table));
    }

    #[test]
    fn a_truncated_encoding_is_rejected(text in text(30), mode in mode()) {
        let partial = Partial::of(mode, &text).unwrap();
        let encoded = partial.encode();
        let table = partial.close().encode();
        for bytes in 0..encoded.len() {
            prop_assert!(Partial::decode(&encoded[..bytes]).is_err());
        }
        for bytes in 0..table.len() {
            prop_assert!(matches!(Table::decode(&table[..bytes]), Err(DecodeError::Truncated(_))));
            prop_assert!(read_in_blocks(&table[..bytes], 5).is_err());
        }
        let longer = [table.as_slice(), b"\0"].concat();
        prop_assert_eq!(Table::decode(&longer), Err(DecodeError::TrailingBytes(1)));
        prop_assert_eq!(read_in_blocks(&longer, 5), Err(DecodeError::TrailingBytes(1)));
    }

    #[test]
    fn a_changed_byte_is_an_error_or_another_value(
        text in text(30), mode in mode(), at in any::<u16>(), to in any::<u8>(),
    ) {
        let mut encoded = Partial::of(mode, &text).unwrap().encode();
        let at = usize::from(at) % encoded.len();
        encoded[at] = to;
        if let Ok(partial) = Partial::decode(&encoded) {
            prop_assert_eq!(partial.encode(), encoded.as_slice(), "one encoding for every value");
        }
        let mut table = table_of(mode, &text).encode();
        let at = at % table.len();
        table[at] = to;
        let whole = Table::decode(&table);
        prop_assert_eq!(whole.as_ref().ok().map(plain), read_in_blocks(&table, 7).ok());
    }

    #[test]
    fn garbage_is_refused(garbage in prop::collection::vec(any::<u8>(), 0..80), mode in 0u8..3) {
        let mut body = TableWriter::new(Mode::ALL[usize::from(mode)]).take_block(usize::MAX);
        body.extend_from_slice(&garbage);
        for bytes in [garbage.as_slice(), body.as_slice()] {
            let whole = Table::decode(bytes);
            prop_assert_eq!(whole.is_ok(), read_in_blocks(bytes, 3).is_ok());
            if let Ok(table) = whole {
                let _ = Summary::of(&table, 3);
            }
            let mut partial = bytes.to_vec();
            if let Some(kind) = partial.get_mut(1) {
                *kind = b'p';
            }
            let _ = Partial::decode(&partial);
            let mut resumed = TableReader::resume_at(100);
            resumed.push(bytes);
            while let Ok(Some(_)) = resumed.next_entry() {}
        }
    }
}

/// Decodes a raw table body with a valid header.
fn forged(body: &[u8]) -> Result<Table, DecodeError> {
    let mut bytes = TableWriter::new(Mode::Ascii).take_block(usize::MAX);
    bytes.extend_from_slice(body);
    Table::decode(&bytes)
}

#[test]
fn each_way_to_be_wrong_has_its_name() {
    assert_eq!(plain(&forged(b"\x01\0a\x02\x02\x01bc\x01\0\x02\x03\x09\x00").unwrap()).len(), 2);
    assert_eq!(forged(b"\x01\0b\x01\x01\0a\x01\0\x02\x02\0\0"), Err(DecodeError::Order));
    assert_eq!(forged(b"\x01\0a\x01\x01\0a\x01\0\x02\x02\0\0"), Err(DecodeError::Order));
    assert_eq!(forged(b"\x01\0a\x01\x02\0ab\x01\0\x02\x02\0\0"), Err(DecodeError::NotCanonical));
    assert_eq!(forged(b"\x01\x01a\x01\0\x01\x01\0\0"), Err(DecodeError::NotCanonical));
    assert_eq!(forged(b"\x01\0a\x00\0\x01\0\0\0"), Err(DecodeError::NoCount));
    assert_eq!(forged(b"\x01\0a\x01\0\x02\x01\0\0"), Err(DecodeError::Totals));
    assert_eq!(forged(b"\x01\0a\x01\0\x01\x02\0\0"), Err(DecodeError::Totals));
    assert_eq!(forged(b"\x81\0"), Err(DecodeError::Number));
    let mut long = Vec::new();
    super::super::codec::put_varint(&mut long, limits::WORD_BYTES_MAX as u64 + 1);
    assert!(matches!(forged(&long), Err(DecodeError::TooLong { what: "word", .. })));
}

/// Only a forged table has such counts, but the merged result must still be readable.
#[test]
fn counts_stop_at_64_bits() {
    let mut writer = TableWriter::new(Mode::Ascii);
    writer.push(b"a", u64::MAX - 1);
    writer.push(b"b", 1);
    let table = Table::decode(&writer.finish(u64::MAX, u64::MAX).0).unwrap();
    let merged = Table::merge(Mode::Ascii, &[table.clone(), table]);
    assert_eq!(Table::decode(merged.as_bytes()).as_ref(), Ok(&merged));
    assert_eq!(plain(&merged), Plain::from([(b"a".to_vec(), u64::MAX), (b"b".to_vec(), 2)]));
    let bytes = [Partial::of(Mode::Ascii, b"x y").unwrap().encode_edges(), merged.encode()].concat();
    let partial = Partial::decode(&bytes).unwrap();
    assert_eq!((partial.bytes(), partial.lines()), (u64::MAX, u64::MAX));
}

#[test]
fn a_partial_has_no_cut_in_its_edges() {
    let encoded = Partial::of(Mode::Ascii, b"open").unwrap().encode();
    assert!(Partial::decode(&encoded).is_ok());
    let at = encoded.windows(4).position(|bytes| bytes == b"open").unwrap();
    let mut cut = encoded.clone();
    cut[at + 1] = b' ';
    assert_eq!(Partial::decode(&cut), Err(DecodeError::NotCanonical));

    let mut edge = encoded[..at - 1].to_vec();
    super::super::codec::put_varint(&mut edge, limits::OPEN_EDGE_BYTES_MAX as u64 + 1);
    assert!(matches!(Partial::decode(&edge), Err(DecodeError::TooLong { what: "open edge", .. })));
    assert_eq!(Edges::Open(b"open".to_vec()).bytes(), 4);
}

#[test]
fn the_encoding_is_pinned() {
    let version = UNICODE_VERSION.to_bytes();
    let table = table_of(Mode::Unicode, b"b an a\nAN and");
    let body = b"\x01\0a\x01\x01\x01n\x02\x01\x02d\x01\x01\0b\x01\0\x04\x05\x0d\x01";
    assert_eq!(table.as_bytes(), [b"\x02t\0", version.as_slice(), body].concat());

    let partial = Partial::of(Mode::Ascii, b"x y z").unwrap().encode();
    let table = [b"\x02t\x02", version.as_slice(), b"\x01\0y\x01\0\x01\x01\x02\0"].concat();
    assert_eq!(partial, [b"\x02p\x02", version.as_slice(), b"\x02x \x01z", &table].concat());
}

/// Rewrites the header at `at` to claim Unicode 16.
fn older(mut encoding: Vec<u8>, at: usize) -> Vec<u8> {
    let version = at + 3..at + 9;
    assert_eq!(encoding[version.clone()], UNICODE_VERSION.to_bytes());
    encoding[version].copy_from_slice(&[16, 0, 0, 16, 0, 0]);
    encoding
}

#[test]
fn a_table_by_another_unicode_is_shown_but_put_together_only_with_its_like() {
    let table = table_of(Mode::Unicode, b"one two Two");
    let old = Table::decode(&older(table.clone().encode(), 0)).unwrap();
    assert_eq!((old.unicode().to_string().as_str(), old.totals()), ("16.0.0", table.totals()));
    assert_eq!((plain(&old), read_in_blocks(old.as_bytes(), 4).unwrap()), (plain(&table), plain(&table)));
    assert_eq!(Summary::of(&old, 3), Summary::of(&table, 3));
    let twice = Table::merge(Mode::Unicode, &[old.clone(), old.clone()]);
    assert_eq!((twice.unicode(), twice.totals().total), (old.unicode(), 6));
    let mixed = std::panic::catch_unwind(|| Table::merge(Mode::Unicode, &[table, old])).unwrap_err();
    let expected = "a table counted by Unicode 16.0.0 is merged with one by Unicode 17.0.0";
    assert_eq!(mixed.downcast_ref::<String>().unwrap(), expected);
}

#[test]
fn a_partial_by_another_unicode_is_refused() {
    let partial = Partial::of(Mode::Unicode, b"one\ntwo\nthree").unwrap();
    for at in [0, partial.encode_edges().len()] {
        let error = Partial::decode(&older(partial.encode(), at)).unwrap_err();
        assert_eq!(error.to_string(), "counted by Unicode 16.0.0, but this build uses Unicode 17.0.0");
    }
}

#[test]
fn a_writer_gives_away_blocks_and_a_reader_may_begin_at_a_long_word() {
    let long = |letter: &str| letter.repeat(limits::SUMMARY_WORD_BYTES_MAX + 1);
    let mut words: Vec<String> = (0..40_000).map(|n| format!("word{n:06}")).collect();
    words.extend([long("wore"), long("worf") + "x", long("worf") + "y"]);
    let mut writer = TableWriter::new(Mode::Unicode);
    let (mut blocks, mut whole) = (Vec::new(), TableWriter::new(Mode::Unicode));
    for (word, count) in words.iter().zip(1..) {
        writer.push(word.as_bytes(), count);
        whole.push(word.as_bytes(), count);
        if writer.ready_bytes() >= 10_000 {
            blocks.push(writer.take_block(usize::MAX));
        }
    }
    blocks.push(writer.finish(7, 1).0);
    assert!(blocks.len() > 10 && blocks.iter().all(|block| block.len() < 12_000));
    let table = Table::decode(&blocks.concat()).unwrap();
    assert_eq!(table, Table::decode(&whole.finish(7, 1).0).unwrap());

    let max = Summary::of(&table, 2).max.unwrap();
    assert_eq!((max.length, max.count, max.is_whole()), (1029, 40_003, false));
    let mut reader = TableReader::resume_at(max.table_offset);
    for block in table.as_bytes()[max.table_offset as usize..].chunks(100) {
        reader.push(block);
        while let Some(entry) = reader.next_entry().unwrap() {
            assert_eq!((entry.word, entry.offset), (words.last().unwrap().as_bytes(), max.table_offset));
        }
    }
    assert_eq!(reader.finish().unwrap(), table.totals());
}

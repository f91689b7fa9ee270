//! Checks that writing a table in ranges gives the same bytes as writing it in one pass.

use super::super::{
    Entry, Merge, Mode, Summary, SummaryBuilder, Table, TableReader, TableWriter, Totals, WordRange,
    is_landmark,
};
use super::texts::{mode, text};
use super::{plain, table_of};
use base::limits;
use proptest::prelude::*;
use std::convert::Infallible;

/// Generates varied words, so that some are landmarks.
fn numbered(seed: u32, words: u32) -> Vec<u8> {
    let word = |n: u32| format!("{:x} ", (n ^ seed).wrapping_mul(0x9e37_79b9) >> 12);
    (0..words).map(word).collect::<String>().into_bytes()
}

/// Writes a range of many tables as a reducer does.
fn range_of(mode: Mode, tables: &[Table], range: &WordRange, top: usize) -> (Vec<u8>, Summary) {
    let mut streams = Vec::new();
    for table in tables {
        let mut entries = table.entries();
        let mut is_there = entries.advance();
        while is_there && entries.word() < range.from.as_slice() {
            is_there = entries.advance();
        }
        if is_there && !range.is_behind(entries.word()) {
            streams.push(entries);
        }
    }
    let mut merge = Merge::new(streams);
    let mut writer = if range.is_first() { TableWriter::new(mode) } else { TableWriter::in_the_middle(mode) };
    let mut summary = SummaryBuilder::new(top);
    let mut text = Totals::default();
    tables.iter().filter(|_| range.is_first()).for_each(|table| text += table.totals());
    loop {
        let next = merge.next(
            |entries| Ok::<_, Infallible>(entries.advance() && !range.is_behind(entries.word())),
            |_| {},
        );
        let Ok(Some((word, count))) = next else { break };
        let offset = writer.push(word, count);
        summary.add(Entry { word, count, offset });
    }
    let totals = writer.totals(text.bytes, text.lines);
    (writer.take_block(usize::MAX), summary.finish(totals))
}

fn landmarks(table: &Table) -> Vec<Vec<u8>> {
    plain(table).into_keys().filter(|word| is_landmark(word)).collect()
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(200))]

    #[test]
    fn ranges_one_after_the_other_are_the_table(
        texts in prop::collection::vec((text(20), any::<u32>(), 0u32..600), 1..5),
        mode in mode(), lots in prop::collection::vec(any::<bool>(), 0..40), top in 0usize..30,
    ) {
        let whole_text = |(text, seed, words): &(Vec<u8>, u32, u32)| [text, &b"\n"[..], &numbered(*seed, *words)].concat();
        let tables: Vec<Table> = texts.iter().map(|text| table_of(mode, &whole_text(text))).collect();
        let whole = Table::merge(mode, &tables);
        let cuts = landmarks(&whole).into_iter().zip(lots).filter_map(|(word, lot)| lot.then_some(word));
        let (mut joined, mut bytes) = (Summary::default(), Vec::new());
        for range in WordRange::cut_at(cuts) {
            let (part, summary) = range_of(mode, &tables, &range, top);
            joined.append(summary, bytes.len() as u64, top);
            bytes.extend(part);
        }
        bytes.extend(joined.totals.end_of_table());
        prop_assert_eq!(bytes.as_slice(), whole.as_bytes());
        prop_assert_eq!(joined, Summary::of(&whole, top));
    }

    #[test]
    fn a_table_is_read_from_any_landmark_on(seed in any::<u32>(), words in 0u32..2000, mode in mode()) {
        let table = table_of(mode, &numbered(seed, words));
        let mut all = Vec::new();
        let mut entries = table.entries();
        while let Some(Entry { word, count, offset }) = entries.next_entry() {
            all.push((word.to_vec(), count, offset));
        }
        for (at, (_, _, offset)) in all.iter().enumerate().filter(|(_, (word, _, _))| is_landmark(word)) {
            let mut reader = TableReader::resume_at(*offset);
            reader.push(&table.as_bytes()[*offset as usize..]);
            for (word, count, offset) in &all[at..] {
                let expected = Entry { word, count: *count, offset: *offset };
                prop_assert_eq!(reader.next_entry().unwrap(), Some(expected));
            }
            prop_assert_eq!(reader.next_entry(), Ok(None));
            prop_assert_eq!(reader.finish(), Ok(table.totals()));
        }
    }
}

#[test]
fn about_one_word_in_64_is_a_landmark_and_none_that_is_long() {
    let words = plain(&table_of(Mode::Ascii, &numbered(0, 100_000))).len();
    let found = landmarks(&table_of(Mode::Ascii, &numbered(0, 100_000))).len();
    assert!((words / 80..words / 50).contains(&found), "{found} of {words}");
    let long = |n: usize, bytes: usize| format!("{n:0>bytes$}").into_bytes();
    let found = |bytes| (0..10_000).filter(|n| is_landmark(&long(*n, bytes))).count();
    assert!(found(limits::LANDMARK_BYTES_MAX) > 100);
    assert_eq!(found(limits::LANDMARK_BYTES_MAX + 1), 0);
    // The choice of landmarks is part of the format: changing it requires a new version.
    let first = (0..1000).find(|n: &u32| is_landmark(n.to_string().as_bytes()));
    assert_eq!(first, Some(20));
}

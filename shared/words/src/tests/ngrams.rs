//! Checks n-gram counts against a naive reference, for any cuts, grouping and memory limit.

use super::super::codec::HEADER_BYTES;
use super::super::reference;
use super::super::{CountError, Mode, NgramCounter, NgramEdges, NgramLength, Table};
use super::cuts::pieces;
use super::texts::{mode, text};
use super::{Plain, count_plainly, plain};
use proptest::prelude::*;

/// A piece with what was counted in it.
#[derive(Clone, Debug, PartialEq)]
struct Part {
    table: Table,
    edges: NgramEdges,
}

impl Part {
    fn of(mode: Mode, length: NgramLength, piece: &[u8]) -> Part {
        let mut ngrams = NgramCounter::new(mode, length, usize::MAX);
        ngrams.count(piece).unwrap();
        let (table, edges) = ngrams.finish();
        Part { table, edges }
    }

    fn join(mode: Mode, length: NgramLength, parts: impl IntoIterator<Item = Part>) -> Part {
        let mut joint = NgramCounter::new(mode, length, usize::MAX);
        let mut tables = Vec::new();
        for Part { table, edges } in parts {
            joint.join(edges).unwrap();
            tables.push(table);
        }
        let (table, edges) = joint.finish();
        tables.push(table);
        Part { table: Table::merge(mode, &tables), edges }
    }

    fn close(self, mode: Mode, length: NgramLength) -> Table {
        let mut end = NgramCounter::new(mode, length, usize::MAX);
        end.join(self.edges).unwrap();
        Table::merge(mode, &[self.table, end.close().unwrap()])
    }
}

fn lengths() -> impl Iterator<Item = NgramLength> {
    (0..=NgramLength::MAX + 1).filter_map(NgramLength::new)
}

fn length() -> impl Strategy<Value = NgramLength> {
    prop::sample::select(lengths().collect::<Vec<_>>())
}

pub(super) fn expected(mode: Mode, length: NgramLength, text: &[u8]) -> Plain {
    let ngrams = |record: &[u8]| {
        let lines = record.split_inclusive(|&byte| byte == b'\n');
        let words: Vec<Vec<u8>> = lines.flat_map(|line| reference::words(mode, line)).collect();
        words.windows(length.get().into()).map(|words| words.join(&b' ')).collect::<Vec<_>>()
    };
    count_plainly(text.split(|byte| *byte == base::RECORD_BOUNDARY && mode.has_records()).flat_map(ngrams))
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(800))]

    #[test]
    fn texts_counted_together_keep_their_own_totals(texts in prop::collection::vec(text(30), 0..4), mode in mode(), length in length(), bytes_max in 0..20_000usize) {
        let mut together = NgramCounter::new(mode, length, bytes_max);
        let tables: Vec<Table> = texts.iter().map(|text| Part::of(mode, length, text).close(mode, length)).collect();
        for (text, table) in texts.iter().zip(&tables) {
            prop_assert_eq!(together.add_text(text).unwrap(), table.totals());
        }
        prop_assert_eq!(together.finish().0, Table::merge(mode, &tables));
    }

    #[test]
    fn parts_join_to_the_whole_in_any_grouping(
        text in text(50), mode in mode(), length in length(),
        cuts in prop::collection::vec(any::<u16>(), 0..12), grouping in prop::collection::vec(any::<u16>(), 16),
    ) {
        let whole = Part::of(mode, length, &text);
        let mut parts: Vec<Part> =
            pieces(&text, &cuts).into_iter().map(|piece| Part::of(mode, length, piece)).collect();
        prop_assert_eq!(&Part::join(mode, length, parts.clone()), &whole);
        for choice in grouping.iter().cycle() {
            if parts.len() == 1 {
                break;
            }
            let at = usize::from(*choice) % (parts.len() - 1);
            let joined = Part::join(mode, length, parts.drain(at..at + 2));
            parts.insert(at, joined);
        }
        prop_assert_eq!(&parts[0], &whole);
        let encoded = whole.edges.encode(mode);
        prop_assert_eq!(NgramEdges::decode(length, &encoded), Ok((mode, whole.edges.clone())));
        let table = whole.close(mode, length);
        prop_assert_eq!(plain(&table), expected(mode, length, &text));
        prop_assert_eq!(table.totals().bytes, text.len() as u64);
        prop_assert_eq!(table.totals().lines, text.iter().filter(|&&byte| byte == b'\n').count() as u64);
    }

    #[test]
    fn edges_of_others_are_read_or_refused(bytes in prop::collection::vec(0..4u8, 0..16), length in length()) {
        let mut encoded = Part::of(Mode::Ascii, length, b"a b c d e f g h ").edges.encode(Mode::Ascii);
        encoded.truncate(HEADER_BYTES);
        encoded.extend(bytes);
        if let Ok((mode, edges)) = NgramEdges::decode(length, &encoded) {
            prop_assert_eq!(edges.encode(mode), encoded);
            let mut ngrams = NgramCounter::new(mode, length, usize::MAX);
            ngrams.join(edges.clone()).unwrap();
            ngrams.join(edges).unwrap();
            let _table = ngrams.close();
        }
    }
}

#[test]
fn ngrams_do_not_depend_on_the_memory_limit() {
    let text: String = (0..60_000u32).map(|n| format!("{:x} and\n", n.wrapping_mul(n) % 30_011)).collect();
    for length in lengths() {
        let whole = Part::of(Mode::Words, length, text.as_bytes());
        assert_eq!(
            plain(&whole.clone().close(Mode::Words, length)),
            expected(Mode::Words, length, text.as_bytes())
        );
        for bytes_max in [0, 1_000_000] {
            let mut ngrams = NgramCounter::new(Mode::Words, length, bytes_max);
            text.as_bytes().chunks(30_001).for_each(|piece| ngrams.count(piece).unwrap());
            let (table, edges) = ngrams.finish();
            assert!(Part { table, edges } == whole, "{length:?} in {bytes_max} bytes");
        }
    }
}

#[test]
fn an_ngram_is_its_words_separated_by_spaces() {
    let three = NgramLength::new(3).unwrap();
    let table =
        Part::of(Mode::Words, three, "The Sea, the sea!\nThe «sea»\r\n".as_bytes()).close(Mode::Words, three);
    let expected = [("sea the sea", 2), ("the sea the", 2)];
    assert_eq!(plain(&table), expected.map(|(words, count)| (words.as_bytes().to_vec(), count)).into());
}

#[test]
fn words_with_control_characters_are_in_order_too() {
    let text = b"a b a\x01 b a b\x01 a a\x01 a a b ".repeat(3);
    for length in lengths() {
        let table = Part::of(Mode::Ascii, length, &text).close(Mode::Ascii, length);
        assert_eq!(plain(&table), expected(Mode::Ascii, length, &text));
        assert_eq!(Table::decode(table.as_bytes()).as_ref(), Ok(&table));
    }
}

#[test]
fn a_mark_may_stand_on_a_space_or_a_tab() {
    for text in ["\t\u{93e}", "a\nb \t\u{93e} \u{93e}\nc"] {
        for length in lengths() {
            let part = Part::of(Mode::Words, length, format!("\n{text}\n").as_bytes());
            let encoded = part.edges.encode(Mode::Words);
            assert_eq!(NgramEdges::decode(length, &encoded), Ok((Mode::Words, part.edges)), "{text:?}");
        }
    }
}

#[test]
fn words_that_are_too_long_for_a_table_end_the_count() {
    let word = [b"x".repeat(39 << 20), b"\n".to_vec()].concat();
    let mut ngrams = NgramCounter::new(Mode::Ascii, NgramLength::new(2).unwrap(), usize::MAX);
    ngrams.count(&word).unwrap();
    assert!(matches!(ngrams.close(), Err(CountError::LongWord { .. })));
}

#[test]
fn the_debug_output_that_job_ids_depend_on_is_pinned() {
    assert_eq!(format!("{:?}", NgramLength::new(3).unwrap()), "SequenceLength(3)");
}

#[test]
fn long_words_that_differ_only_at_the_end_are_written_and_merged_in_order() {
    let word = |at: usize| "w".repeat(11 + at % 19) + ["a ", "b ", "\u{1} ", " "][at / 19 % 4];
    let text: String = (0..300).map(|at| word(at * at % 83)).collect();
    for length in lengths() {
        let parts = text.as_bytes().chunks(700).map(|piece| Part::of(Mode::Ascii, length, piece));
        let table = Part::join(Mode::Ascii, length, parts).close(Mode::Ascii, length);
        assert_eq!(plain(&table), expected(Mode::Ascii, length, text.as_bytes()));
    }
}

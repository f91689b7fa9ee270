use super::answers::{mode, pieces, segments, text};
use crate::{Query, Reader, Span};
use proptest::prelude::*;
use words::{Mode, SINGLE_THREAD, count_all};

proptest! {
    #![proptest_config(ProptestConfig::with_cases(300))]

    #[test]
    fn a_text_is_read_in_order_and_counted_for_any_chunking(
        text in text(), mode in mode(),
        cuts in prop::collection::vec(any::<u16>(), 0..8), is_reversed: bool,
    ) {
        let read = |cuts: &[u16]| {
            let span = Span { left: 0, right: 0 };
            let mut parts = segments(&Query::any_word(mode), span, &pieces(&text, cuts));
            if is_reversed {
                parts.reverse();
            }
            let reader = Reader::new(mode, Vec::new()).counting();
            parts.iter().for_each(|part| _ = reader.add(part).unwrap());
            let (order, words) = reader.finish();
            (order, words.map(|words| words.into_table(SINGLE_THREAD)))
        };
        let (words, table) = read(&cuts);
        prop_assert_eq!(table, Some(count_all(mode, [&text]).unwrap()));
        prop_assert_eq!(words, read(&[]).0);
    }
}

#[test]
fn word_hashes_do_not_depend_on_position() {
    let reader = Reader::new(Mode::Words, Vec::new());
    let span = Span { left: 0, right: 0 };
    let text = "The sea, the SEA: don’t see-saw. Don't!\n";
    for part in segments(&Query::any_word(Mode::Words), span, &[text.as_bytes()]) {
        reader.add(&part).unwrap();
    }
    let (words, counted) = reader.finish();
    let first = |word: &u64| words.iter().position(|other| other == word).unwrap();
    assert_eq!(words.iter().map(first).collect::<Vec<_>>(), [0, 1, 0, 1, 4, 5, 6, 4]);
    assert!(counted.is_none(), "nobody wanted them to be counted");
}

//! Checks that a partitioned n-gram count matches the tables, however the pieces are assigned to threads.

use super::sequences::expected;
use super::{Plain, plain};
use crate::overview::Overview;
use crate::{
    Blocks, FoundSequences, Mode, SeenSequences, SequenceLane, SequenceLength, SequenceSeam, Sequences,
};
use crate::{Table, Totals};
use std::collections::BTreeMap;
use std::convert::Infallible;

type Counted = (Overview, Vec<Totals>, Vec<(Vec<u8>, u64)>);

/// Spreads the pieces of the texts over several counters. Texts marked false are read, then excluded.
fn count(mode: Mode, length: SequenceLength, texts: &[(&[u8], bool)], lanes: usize, parts: usize) -> Counted {
    let mut lanes: Vec<_> = (0..lanes).map(|_| SequenceLane::new(mode, length, parts)).collect();
    let mut blocks: BTreeMap<(usize, usize), Vec<Vec<u8>>> = BTreeMap::new();
    let mut turn = 0;
    for (number, (text, _)) in (0..).zip(texts) {
        let mut seam = SequenceSeam::default();
        lanes.iter_mut().for_each(|lane| lane.begin(number));
        let pieces: Vec<_> = (0..).zip(text.chunks(71)).collect();
        // Two at a time, the later one first.
        for (index, piece) in pieces.chunks(2).flat_map(|two| two.iter().rev()) {
            turn = (turn * 5 + 3) % 17;
            let at = turn % lanes.len();
            let edges = lanes[at].count(piece).unwrap();
            seam.add(*index, edges, &mut lanes[at]).unwrap();
            let take = |part, block: &[u8]| {
                blocks.entry((part, at)).or_default().push(block.to_vec());
                Ok::<(), Infallible>(())
            };
            lanes[at].take_blocks(100, take).unwrap();
        }
        seam.close(&mut lanes[0]).unwrap();
    }
    for (at, lane) in lanes.iter_mut().enumerate() {
        let take = |part, block: &[u8]| {
            blocks.entry((part, at)).or_default().push(block.to_vec());
            Ok::<(), Infallible>(())
        };
        lane.take_blocks(0, take).unwrap();
    }
    let wanted: Vec<u32> = (0..).zip(texts).filter(|(_, (_, is_text))| *is_text).map(|(at, _)| at).collect();
    let count = lanes.len();
    let found = FoundSequences::of(lanes, &wanted);
    let look = |all_from| {
        let mut seen = [0, 1].map(|_| SeenSequences::new(4, all_from));
        for part in 0..parts {
            let blocks = |at| -> Blocks<'_> {
                let mut blocks = blocks.get(&(part, at)).into_iter().flatten();
                Box::new(move |room| blocks.next().inspect(|block| room.extend(*block)).is_some())
            };
            let mut lanes = Some((0..count).map(blocks).collect());
            found.look_at(&mut || lanes.take(), &mut seen[part % 2]);
        }
        let [mut one, other] = seen;
        one.absorb(other);
        one
    };
    let (overview, documents) = found.overview(look(u64::MAX), 4);
    (overview, documents, found.by_count(look(2)).collect())
}

#[test]
fn whoever_counts_what_it_comes_to_the_tables_of_the_texts() {
    let long: String = (0..3000u32)
        .map(|n| match n % 7 {
            0 => format!("{:x}.\n", n.wrapping_mul(n) % 11),
            1 => "Élan \u{301}x a\u{1} ".to_owned(),
            _ => format!("a b{} ", n % 3),
        })
        .collect();
    let texts: [(&[u8], bool); 6] = [
        (b"a b a b1 a b", true),
        (long.as_bytes(), true),
        (b"never to be seen or heard", false),
        (b"", true),
        (b"one", true),
        (&long.as_bytes()[500..2200], true),
    ];
    for mode in Mode::ALL {
        for length in (2..=SequenceLength::MAX).filter_map(SequenceLength::new) {
            let wanted = texts.iter().filter(|(_, is_text)| *is_text);
            let tables: Vec<Table> = wanted
                .map(|(text, _)| {
                    let mut sequences = Sequences::new(mode, length, usize::MAX);
                    sequences.count(text).unwrap();
                    let table = sequences.close().unwrap();
                    assert_eq!(plain(&table), expected(mode, length, text));
                    table
                })
                .collect();
            let whole = Table::merge(mode, &tables);
            for (lanes, parts) in [(1, 1), (2, 8), (3, 64)] {
                let (overview, documents, frequent) = count(mode, length, &texts, lanes, parts);
                assert_eq!(overview, Overview::of(&whole, 4), "{mode} {length:?} {lanes}");
                assert_eq!(documents, tables.iter().map(Table::totals).collect::<Vec<_>>());
                assert!(frequent.is_sorted_by_key(|(text, count)| (std::cmp::Reverse(*count), text.clone())));
                let all = plain(&whole).into_iter().filter(|(_, count)| *count > 1);
                assert_eq!(frequent.into_iter().collect::<Plain>(), all.collect());
            }
        }
    }
}

//! Checks that a partitioned n-gram count matches the tables, however the pieces are assigned to threads.

use super::ngrams::expected;
use super::{Plain, plain};
use crate::overview::Overview;
use crate::{
    Blocks, Mode, NgramCounter, NgramEdgeMerger, NgramLength, NgramPartitions, NgramStats, NgramThreadCounter,
};
use crate::{Table, Totals};
use std::collections::BTreeMap;
use std::convert::Infallible;

type Counted = (Overview, Vec<Totals>, Vec<(Vec<u8>, u64)>);

/// Spreads the pieces of the texts over several counters. Texts marked false are read, then excluded.
fn count(mode: Mode, length: NgramLength, texts: &[(&[u8], bool)], counters: usize, parts: usize) -> Counted {
    let mut counters: Vec<_> = (0..counters).map(|_| NgramThreadCounter::new(mode, length, parts)).collect();
    let mut blocks: BTreeMap<(usize, usize), Vec<Vec<u8>>> = BTreeMap::new();
    let mut turn = 0;
    for (number, (text, _)) in (0..).zip(texts) {
        let mut merger = NgramEdgeMerger::default();
        counters.iter_mut().for_each(|counter| counter.begin(number));
        let pieces: Vec<_> = (0..).zip(text.chunks(71)).collect();
        // Two at a time, the later one first.
        for (index, piece) in pieces.chunks(2).flat_map(|two| two.iter().rev()) {
            turn = (turn * 5 + 3) % 17;
            let at = turn % counters.len();
            let edges = counters[at].count(piece).unwrap();
            merger.add(*index, edges, &mut counters[at]).unwrap();
            let take = |part, block: &[u8]| {
                blocks.entry((part, at)).or_default().push(block.to_vec());
                Ok::<(), Infallible>(())
            };
            counters[at].take_blocks(100, take).unwrap();
        }
        merger.close(&mut counters[0]).unwrap();
    }
    for (at, counter) in counters.iter_mut().enumerate() {
        let take = |part, block: &[u8]| {
            blocks.entry((part, at)).or_default().push(block.to_vec());
            Ok::<(), Infallible>(())
        };
        counter.take_blocks(0, take).unwrap();
    }
    let wanted: Vec<u32> = (0..).zip(texts).filter(|(_, (_, is_text))| *is_text).map(|(at, _)| at).collect();
    let count = counters.len();
    let found = NgramPartitions::of(counters, &wanted);
    let look = |all_from| {
        let mut stats = [0, 1].map(|_| NgramStats::new(4, all_from));
        for part in 0..parts {
            let blocks = |at| -> Blocks<'_> {
                let mut blocks = blocks.get(&(part, at)).into_iter().flatten();
                Box::new(move |room| blocks.next().inspect(|block| room.extend(*block)).is_some())
            };
            let mut counters = Some((0..count).map(blocks).collect());
            found.count_partitions(&mut || counters.take(), &mut stats[part % 2]);
        }
        let [mut one, other] = stats;
        one.absorb(other);
        one
    };
    let (overview, documents) = found.overview(look(u64::MAX), 4);
    (overview, documents, found.by_count(look(2)).collect())
}

#[test]
fn partitioned_counts_match_the_tables() {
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
        for length in (2..=NgramLength::MAX).filter_map(NgramLength::new) {
            let wanted = texts.iter().filter(|(_, is_text)| *is_text);
            let tables: Vec<Table> = wanted
                .map(|(text, _)| {
                    let mut ngrams = NgramCounter::new(mode, length, usize::MAX);
                    ngrams.count(text).unwrap();
                    let table = ngrams.close().unwrap();
                    assert_eq!(plain(&table), expected(mode, length, text));
                    table
                })
                .collect();
            let whole = Table::merge(mode, &tables);
            for (counters, parts) in [(1, 1), (2, 8), (3, 64)] {
                let (overview, documents, frequent) = count(mode, length, &texts, counters, parts);
                assert_eq!(overview, Overview::of(&whole, 4), "{mode} {length:?} {counters}");
                assert_eq!(documents, tables.iter().map(Table::totals).collect::<Vec<_>>());
                assert!(frequent.is_sorted_by_key(|(text, count)| (std::cmp::Reverse(*count), text.clone())));
                let all = plain(&whole).into_iter().filter(|(_, count)| *count > 1);
                assert_eq!(frequent.into_iter().collect::<Plain>(), all.collect());
            }
        }
    }
}

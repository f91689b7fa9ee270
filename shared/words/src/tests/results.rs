//! Summaries, lists and reports.

use super::super::{
    ByCount, CSV_HEADER, CountReport, CountedWord, EdgeMerger, Mode, Overview, ReportWord, SINGLE_THREAD,
    Summary, Table, Task, ThreadCounter, Top, WordCounts, count_all, put_csv_line,
};
use super::texts::{mode, text};
use super::{plain, table_of};
use base::limits;
use proptest::prelude::*;
use std::cmp::Reverse;

/// All words in the order of a result, by sorting them.
fn ranked(table: &Table) -> Vec<(Vec<u8>, u64)> {
    let mut words: Vec<_> = plain(table).into_iter().collect();
    words.sort_by_key(|(word, count)| (Reverse(*count), word.clone()));
    words
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(400))]

    #[test]
    fn a_summary_matches_sorting(text in text(80), mode in mode(), limit in 0usize..8) {
        let table = table_of(mode, &text);
        let (summary, ranked) = (Summary::of(&table, limit), ranked(&table));
        let pairs = |words: &[CountedWord]| words.iter().map(|w| (w.word.clone(), w.count)).collect::<Vec<_>>();
        prop_assert_eq!(pairs(&Top::of(&table, limit)), &ranked[..limit.min(ranked.len())]);
        let top: Vec<_> = summary.top.iter().map(|word| (word.prefix.clone(), word.count)).collect();
        prop_assert_eq!(top, &ranked[..limit.min(ranked.len())]);
        prop_assert_eq!(summary.max.map(|word| word.prefix), ranked.first().map(|(word, _)| word.clone()));
        let min = ranked.iter().min_by_key(|(word, count)| (*count, word.clone()));
        prop_assert_eq!(summary.min.map(|word| word.prefix), min.map(|(word, _)| word.clone()));
        prop_assert_eq!(summary.totals.total, ranked.iter().map(|(_, count)| count).sum::<u64>());
        prop_assert_eq!(summary.totals.unique, ranked.len() as u64);
        prop_assert_eq!(summary.letters.iter().map(|(_, n)| n.total).sum::<u64>(), summary.totals.total);
        prop_assert_eq!(summary.letters.iter().map(|(_, n)| n.unique).sum::<u64>(), summary.totals.unique);
        let by_count = ByCount::of(&mut table.entries());
        prop_assert_eq!(by_count.iter().map(|(word, n)| (word.to_vec(), n)).collect::<Vec<_>>(), ranked);
    }

    #[test]
    fn threads_that_share_words_count_each_once(text in text(40), threads in 1usize..7, mode in mode()) {
        let text = [&text[..], "\nÉté été middle_sized a_word_of_more_than_16_bytes\n".as_bytes()].concat().repeat(3);
        let (mut counters, mut merger) = (Vec::new(), EdgeMerger::new(mode));
        for (index, chunk) in (0..).zip(text.chunks(text.len().div_ceil(threads))) {
            let mut counter = ThreadCounter::new(mode);
            merger.add(index, counter.count(chunk).unwrap()).unwrap();
            counters.push(counter);
        }
        let (found, expected) = (merger.find(SINGLE_THREAD, counters), count_all(mode, [text]).unwrap());
        prop_assert_eq!(found.overview(3, SINGLE_THREAD), Overview::of(&expected, 3));
        prop_assert_eq!(found.into_table(SINGLE_THREAD), expected);
    }

    #[test]
    fn texts_are_put_together_as_their_tables_are(texts in prop::collection::vec(text(40), 0..6), mode in mode()) {
        let mut threads = [WordCounts::empty(mode), WordCounts::empty(mode)];
        for (number, text) in texts.iter().enumerate() {
            let (mut counter, mut merger) = (ThreadCounter::new(mode), EdgeMerger::new(mode));
            merger.add(0, counter.count(text).unwrap()).unwrap();
            let found = merger.find(SINGLE_THREAD, vec![counter, ThreadCounter::new(mode)]);
            prop_assert_eq!(found.totals(SINGLE_THREAD), count_all(mode, [text]).unwrap().totals());
            threads[number % 2].absorb(found);
        }
        let [mut all, others] = threads;
        all.append(others);
        let tables: Vec<Table> = texts.iter().map(|text| count_all(mode, [text]).unwrap()).collect();
        let merged = Table::merge(mode, &tables);
        prop_assert_eq!(all.overview(3, SINGLE_THREAD), Overview::of(&merged, 3));
        all.for_each(|word, count| assert_eq!(all.count(word), count));
        prop_assert_eq!(all.into_table(SINGLE_THREAD), merged);
    }
}

#[test]
fn a_summary_shows_long_words_cut_between_characters() {
    let max = limits::SUMMARY_WORD_BYTES_MAX;
    let whole = |word: &str| {
        let summary = Summary::of(&table_of(Mode::Whitespace, word.as_bytes()), 1);
        (summary.top[0].prefix.len(), summary.top[0].is_whole())
    };
    assert_eq!(whole(&"x".repeat(max)), (max, true));
    assert_eq!(whole(&"x".repeat(max + 1)), (max, false));
    assert_eq!(whole(&("x".to_owned() + &"é".repeat(max))), (max - 1, false));
    let many: String = (0..limits::SUMMARY_TOP_MAX + 1).map(|n| format!("{n} ")).collect();
    let summary = Summary::of(&table_of(Mode::Ascii, many.as_bytes()), usize::MAX);
    assert_eq!(summary.top.len(), limits::SUMMARY_TOP_MAX);
}

#[test]
fn a_report_is_one_json_object() {
    let table = table_of(Mode::Ascii, b"The the Zebra\n\xe9t\xe9 the\n");
    let report = CountReport::new(Mode::Ascii, vec!["story".to_owned()], &Summary::of(&table, 2), None);
    let json = serde_json::to_string(&report).unwrap();
    let recipe = Mode::Ascii.recipe();
    let start = format!(r#"{{"job":null,"mode":"ascii","recipe":"{recipe}","#);
    let start = start + r#""documents":["story"],"bytes":22,"lines":2,"total":5,"unique":3,"#;
    let words = r#""max":{"word":"the","count":3},"min":{"word":"zebra","count":1},"#;
    let top = r#""top":[{"word":"the","count":3},{"word":"zebra","count":1}],"letters":{"a":{"total":0,"unique":0},"#;
    assert!(json.starts_with(&format!("{start}{words}{top}")), "{json}");
    let end = r#""z":{"total":1,"unique":1},"other":{"total":1,"unique":1}},"seconds":0.0,"workers":[]}"#;
    assert!(json.ends_with(end), "{json}");
    assert_eq!(serde_json::from_str::<CountReport>(&json).unwrap(), report);

    let all = Top::of(&table, 10);
    let report = CountReport::new(Mode::Ascii, Vec::new(), &Summary::of(&table, 0), Some(&all));
    let json = serde_json::to_string(&report.top[2]).unwrap();
    assert_eq!(json, "{\"word\":\"\u{fffd}t\u{fffd}\",\"hex\":\"e974e9\",\"count\":1}");

    let empty = Summary::of(&Table::empty(Mode::Unicode), 10);
    assert_eq!(empty, Summary::default());
    let json = serde_json::to_string(&CountReport::new(Mode::Unicode, Vec::new(), &empty, None)).unwrap();
    assert!(json.contains(r#""max":null,"min":null,"top":[]"#), "{json}");

    let long = table_of(Mode::Ascii, &[b'q'; 300]);
    let word = ReportWord::from(&Summary::of(&long, 1).top[0]);
    assert_eq!((word.word.len(), word.length), (limits::SUMMARY_WORD_BYTES_MAX, Some(300)));
}

#[test]
fn summaries_travel_in_the_log() {
    let summary = Summary::of(&table_of(Mode::Unicode, "Ägypten und und\n".as_bytes()), 10);
    let bytes = postcard::to_vec(&summary).unwrap();
    assert_eq!(postcard::from_bytes::<Summary>(&bytes).unwrap(), summary);
    assert_eq!(summary.letters.get("a").map(|letter| letter.total), Some(1));
}

#[test]
fn csv_quotes_where_needed_and_keeps_bytes() {
    let mut csv = CSV_HEADER.to_vec();
    for word in [&b"plain"[..], b"3,4", b"say \"hi\"", b"\xe9", b"a\nb"] {
        put_csv_line(&mut csv, word, 2);
    }
    let expected: &[u8] = b"word,count\nplain,2\n\"3,4\",2\n\"say \"\"hi\"\"\",2\n\xe9,2\n\"a\nb\",2\n";
    assert_eq!(csv, expected);
}

#[test]
fn modes_round_trip_through_text() {
    let modes = (0..=u8::MAX).filter_map(Mode::from_byte);
    assert_eq!(
        modes.clone().count(),
        Mode::ALL.len() + 127 + 96 + 16,
        "with options, and with the former and legacy rules"
    );
    for mode in modes {
        assert_eq!(mode.to_string().parse(), Ok(mode.current()));
        assert_eq!(serde_json::to_string(&mode).unwrap(), format!("\"{mode}\""));
    }
    assert_eq!(Mode::default(), Mode::Words);
    let error = "Unicode".parse::<Mode>().unwrap_err();
    assert!(error.to_string().starts_with("\"Unicode\" is not a mode: expected words, unicode,"), "{error}");
}

#[test]
fn threads_give_the_same_table_and_overview_as_one() {
    // Some words occur in one thread only, others in all, and some are hyphenated at line ends.
    let word = |n: u64| match n % 5 {
        0 => format!("w{n:x}"),
        1 => format!("Ünlü{n}"),
        2 => format!("a-longer-word-{n}x{n}x{n}"),
        3 => format!("cut{}-\nword{}", n % 7, n % 3),
        _ => format!("слово{}", n % 1000),
    };
    let text: String =
        (0..60_000u64).map(|n| word(n * n % 49_999) + if n % 9 == 0 { "\n" } else { " " }).collect();
    for mode in Mode::ALL {
        let found = |threads: usize| {
            let mut counters: Vec<ThreadCounter> = (0..threads).map(|_| ThreadCounter::new(mode)).collect();
            let mut merger = EdgeMerger::new(mode);
            for (index, piece) in (0..).zip(text.as_bytes().chunks(10_000)) {
                merger.add(index as u64, counters[index % threads].count(piece).unwrap()).unwrap();
            }
            merger.find(&|tasks| tasks.into_iter().rev().for_each(|task| task()), counters)
        };
        let alone = |tasks: Vec<Task<'_>>| tasks.into_iter().for_each(|task| task());
        let expected = count_all(mode, [&text]).unwrap();
        for threads in [1, 2, 3] {
            let found = found(threads);
            assert_eq!(found.overview(20, &alone), Overview::of(&expected, 20), "{mode} by {threads}");
            assert!(found.into_table(&alone) == expected, "{mode} by {threads}");
        }
    }
}

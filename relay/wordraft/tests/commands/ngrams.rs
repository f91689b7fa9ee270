//! `wordraft ngrams`, on a cluster and without one.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use testkit::{TestRelay, wordraft};

/// In the mode `ascii`, where a word is what anybody would say.
fn expected_csv(text: &str, length: usize) -> String {
    let text = text.to_ascii_lowercase();
    let words: Vec<&str> = text.split_ascii_whitespace().collect();
    let mut counts: BTreeMap<String, u64> = BTreeMap::new();
    words.windows(length).for_each(|words| *counts.entry(words.join(" ")).or_default() += 1);
    let mut counts: Vec<(String, u64)> = counts.into_iter().collect();
    counts.sort_by_key(|(_, count)| Reverse(*count));
    let lines = counts.iter().map(|(phrase, count)| format!("{phrase},{count}\n"));
    format!("word,count\n{}", lines.collect::<String>())
}

#[tokio::test]
async fn phrases_are_the_same_on_a_cluster_and_without_one() {
    let relay = TestRelay::start(3).await;
    let link = relay.link();
    let text: String = (0..200_000u64).map(|n| format!("W{} ", n.wrapping_mul(n) % 1009 % 97)).collect();
    for length in ["2", "3", "5"] {
        let expected = expected_csv(&text, length.parse().unwrap());
        for place in [["--relay", link.as_str()].as_slice(), &["--local"]] {
            let options = ["ngrams", "--length", length, "--mode", "ascii", "--csv", "-"];
            let counted = wordraft(&[&options, place].concat(), text.as_bytes()).await;
            assert_eq!(counted.code, Some(0), "{}", counted.stderr);
            assert!(counted.stdout == expected.as_bytes(), "{length} words, {place:?}");
        }
    }
}

#[tokio::test]
async fn rare_phrases_are_left_out_and_totals_stay() {
    let relay = TestRelay::start(1).await;
    let link = relay.link();
    let text = b"the sea, the sea! The deep sea";
    for place in [["--relay", link.as_str()].as_slice(), &["--local"]] {
        let options = ["ngrams", "--length", "2", "--min", "2", "-"];
        let report = wordraft(&[&options, place, &["--json"]].concat(), text).await.json();
        assert_eq!((&report["total"], &report["unique"]), (&6.into(), &4.into()), "{report}");
        let top = serde_json::json!([{"word": "sea the", "count": 2}, {"word": "the sea", "count": 2}]);
        assert_eq!((&report["top"], &report["sequence"]), (&top, &2.into()), "{report}");
        let shown = wordraft(&[&options, place].concat(), text).await;
        let shown = String::from_utf8(shown.stdout).unwrap();
        assert!(shown.contains("phrases") && shown.contains("2-grams"), "{shown}");
        let csv = wordraft(&[&options, place, &["--csv"]].concat(), text).await;
        assert_eq!(String::from_utf8(csv.stdout).unwrap(), "word,count\nsea the,2\nthe sea,2\n");
    }
    let file = tempfile::tempdir().unwrap();
    let file = file.path().join("phrases.csv");
    let written =
        ["ngrams", "--length", "2", "--min", "2", "--local", "-", "--output", file.to_str().unwrap()];
    assert_eq!(wordraft(&written, text).await.code, Some(0));
    let rows = std::fs::read_to_string(file).unwrap();
    assert!(rows.starts_with("\u{feff}phrase,count,per million\r\nsea the,2,333333.3"), "{rows}");
    let refused = wordraft(&["ngrams", "--length", "6", "--local", "-"], text).await;
    assert_eq!(refused.code, Some(2), "{}", refused.stderr);
}

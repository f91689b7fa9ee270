//! The peers that we wrote do the work that is measured.

use std::collections::BTreeMap;
use wordraft_words::sample::{Sample, SampleOptions};
use wordraft_words::{Mode, count_all};
use words::peers;

/// Longer than a block of the peers, with bytes that are no text and no line feed at the end.
fn text() -> Vec<u8> {
    let mut text = Vec::new();
    Sample::new(SampleOptions { bytes: 3 << 20, seed: 1, words: 20_000 }).fill(&mut text, usize::MAX);
    text.extend(b"Some\xFFthing\xC3\tand\x0Bthe\x00REST\r\nIt CAN'T e.g. 3,4 \xCE\x91\xCE\xA3");
    text
}

fn ours(mode: Mode) -> BTreeMap<Vec<u8>, u64> {
    let table = count_all(mode, [text()]).unwrap();
    let mut entries = table.entries();
    let mut words = BTreeMap::new();
    while let Some(entry) = entries.next_entry() {
        words.insert(entry.word.to_vec(), entry.count);
    }
    words
}

#[test]
fn a_hash_map_of_words_between_white_space_is_the_table_of_the_mode_ascii() {
    let theirs = peers::ascii(text().as_slice()).unwrap();
    assert!(theirs.len() > 20_000);
    assert_eq!(theirs.into_iter().collect::<BTreeMap<_, _>>(), ours(Mode::Ascii));
}

#[test]
fn a_hash_map_of_unicode_segmentations_words_is_the_table_of_the_mode_unicode() {
    let theirs = peers::unicode(text().as_slice()).unwrap();
    assert!(theirs.len() > 10_000);
    let theirs: BTreeMap<_, _> = theirs.into_iter().map(|(word, count)| (word.into_bytes(), count)).collect();
    assert_eq!(theirs, ours(Mode::Unicode));
}

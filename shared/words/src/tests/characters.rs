//! Character counts, from the engine and from the chunker.

use super::texts;
use crate::{CharacterCounts, Chunker, EdgeMerger, Mode, SINGLE_THREAD, ThreadCounter, reference};
use proptest::prelude::*;

const SKIPPED: &str = "\n\u{b}\u{c}\r\u{85}\u{2028}\u{2029}\u{feff}";

pub fn count_naively(text: &[u8]) -> CharacterCounts {
    let mut characters = Vec::new();
    for chunk in text.utf8_chunks() {
        characters.extend(chunk.valid().chars().filter(|character| !SKIPPED.contains(*character)));
        characters.extend(chunk.invalid().iter().filter(|byte| **byte >= 0xc0).map(|_| '?'));
    }
    let without_spaces =
        characters.iter().filter(|character| !crate::unicode::is_white_space(**character)).count() as u64;
    CharacterCounts { with_spaces: characters.len() as u64, without_spaces }
}

fn check(pieces: &[&[u8]], expected: CharacterCounts) {
    let mut chunker = Chunker::new();
    pieces.iter().for_each(|piece| chunker.push(piece));
    assert_eq!(chunker.characters(), expected, "{pieces:?}");
    assert_eq!(chunker.words_by_space(), reference::words(Mode::Whitespace, &pieces.concat()).len() as u64);
    for mode in [Mode::Words, "words,turkish".parse().unwrap()] {
        let (mut counter, mut merger) = (ThreadCounter::new(mode), EdgeMerger::new(mode));
        for (index, piece) in (0..).zip(pieces) {
            merger.add(index, counter.count(piece).unwrap()).unwrap();
        }
        assert_eq!(
            merger.find(SINGLE_THREAD, vec![counter]).sums().characters,
            expected,
            "{mode}: {pieces:?}"
        );
    }
}

#[test]
fn characters_are_code_points_other_than_line_ends_and_byte_order_marks() {
    for (text, with_spaces, without_spaces) in [
        ("", 0, 0),
        ("to be,\nor\n", 8, 7),
        ("\u{feff}to be,\r\nor\r\n", 8, 7),
        ("é\t海\u{a0}🌊\u{3000}，", 7, 4),
        ("I\u{307}z hy-\nphen", 11, 10),
        (SKIPPED, 0, 0),
    ] {
        // Moves each character across a block boundary.
        for lines in 0..=64 {
            let text = "\n".repeat(lines) + text;
            check(&[text.as_bytes()], CharacterCounts { with_spaces, without_spaces });
        }
    }
}

proptest! {
    #[test]
    fn characters_do_not_depend_on_cuts(
        parts in prop::collection::vec((texts::text(4), "[aI \t\r\n\u{85}\u{a0}\u{307}\u{2029}\u{3000}\u{feff}]{0,20}"), 0..12),
        cuts in prop::collection::vec(any::<prop::sample::Index>(), 0..40),
    ) {
        let text: Vec<u8> = parts.into_iter().flat_map(|(one, other)| [one, other.into_bytes()]).flatten().collect();
        let mut cuts: Vec<usize> = cuts.iter().map(|cut| cut.index(text.len() + 1)).chain([0, text.len()]).collect();
        cuts.sort_unstable();
        let pieces: Vec<&[u8]> = cuts.windows(2).map(|cut| &text[cut[0]..cut[1]]).collect();
        check(&pieces, count_naively(&text));
    }
}

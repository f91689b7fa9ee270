//! Compares every instruction set with the reference implementations.

use super::keys::{INITIAL_FACTOR, Keys};
use super::simd::{InstructionSet, Portable};
use super::vocabulary::{Vocabulary, colliding_word};
use super::{Sums, Tally};
use crate::hyphens::settle;
use crate::tests::{characters, count_plainly, plain, texts};
use crate::{Mode, Totals, reference};
use proptest::prelude::*;

fn check(mode: Mode, text: &[u8]) {
    let expected = plain(&reference::table(mode, text));
    let lines = text.split_inclusive(|&byte| byte == b'\n');
    let total = lines.map(|line| reference::words(mode, line).len() as u64).sum();
    for instructions in InstructionSet::all() {
        let mut tally = Tally::with(instructions, mode);
        tally.count(text);
        if mode == Mode::Words {
            assert_eq!(tally.sums().characters, characters::count_naively(text), "in {text:?}");
            let by_space = reference::words(Mode::Whitespace, text).len() as u64;
            assert_eq!(tally.sums().by_space, by_space, "in {:?}", String::from_utf8_lossy(text));
        }
        let table = settle(tally.into_table());
        assert_eq!(
            plain(&table),
            expected,
            "{mode} by {instructions:?} in {:?}",
            String::from_utf8_lossy(text)
        );
        let mut sums = Tally::empty(instructions, mode);
        sums.count(text);
        let Totals { bytes, lines, .. } = table.totals();
        assert_eq!(sums.sums(), Sums { bytes, lines, total, ..Sums::default() });
        assert_eq!(lines, text.iter().filter(|&&byte| byte == b'\n').count() as u64);
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(300))]

    #[test]
    fn texts_of_some_blocks_count_as_the_references_say(
        parts in prop::collection::vec((texts::text(6), "[a-zA-Z ,.]{0,40}"), 0..24), mode in texts::mode(),
    ) {
        let text: Vec<u8> = parts.into_iter().flat_map(|(nasty, easy)| [nasty, easy.into_bytes()]).flatten().collect();
        check(mode, &text);
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]

    #[test]
    fn texts_of_some_batches_count_as_the_references_say(
        part in texts::text(40), gap in "[a-z .\\n]{1,9}", times in 1usize..2000, mode in texts::mode(),
    ) {
        check(mode, &[part.as_slice(), gap.as_bytes()].concat().repeat(times.min(70_000 / (part.len() + 9))));
    }
}

/// One or two characters of every class that the rules distinguish.
const KINDS: [&str; 34] = [
    "a", "é", "𐐀", "˂", "א", "5", "٣", "_", "\u{202f}", "カ", "゠", "字", "²", "ก", "\u{301}", "\u{93e}",
    "\u{ad}", "\u{200d}", ".", "'", "\"", ":", ",", "’", "·", "٬", "🙂", "Ⓜ", "🇩", " ", "\n", "\u{85}",
    "\u{3000}", "-",
];

#[test]
fn all_neighbourhoods_of_three_count_as_the_references_say() {
    for first in KINDS {
        let pairs = KINDS.iter().flat_map(|second| KINDS.map(|third| (second, third)));
        let text: String = pairs.flat_map(|(second, third)| ["a", first, second, third, "b\n"]).collect();
        check(Mode::Unicode, text.as_bytes());
        check(Mode::Whitespace, text.as_bytes());
    }
}

#[test]
fn characters_may_lie_across_two_blocks() {
    for kind in KINDS {
        let lines = (0..64).flat_map(|before| ["a", "5", "カ", "字", "."].map(|word| (before, word)));
        let text: String = lines
            .map(|(before, word)| format!("{}{word}{kind}{word} {kind}b\n", "x".repeat(before)))
            .collect();
        check(Mode::Unicode, text.as_bytes());
        check(Mode::Whitespace, text.as_bytes());
    }
}

/// The inverse of an odd number modulo 2^64, by Newton's method.
fn inverse(odd: u64) -> u64 {
    (0..6).fold(odd, |inverse, _| inverse.wrapping_mul(2u64.wrapping_sub(odd.wrapping_mul(inverse))))
}

#[test]
fn a_text_made_to_put_all_words_into_one_place_does_not() {
    let undo = inverse(INITIAL_FACTOR);
    let words: Vec<[u8; 8]> = (1..)
        .map(|low: u64| low.wrapping_mul(undo).to_le_bytes())
        .filter(|word| word.iter().all(|byte| *byte > b' ' && !byte.is_ascii_uppercase()))
        .take(5000)
        .collect();
    let mut keys = Keys::new();
    words.iter().for_each(|word| keys.add(u64::from_le_bytes(*word), 1));
    assert!(keys.is_reseeded(), "such words were not noticed");
    check(Mode::Ascii, &words.join(&b' '));
}

/// The keys differ only in the high bits of both halves, so they share a few hashes under any factor.
#[test]
fn words_that_meet_under_every_factor_are_counted() {
    let allowed = (0u8..=255).filter(|byte| *byte > b' ' && !byte.is_ascii_uppercase()).collect::<Vec<u8>>();
    let mut keys: Keys<[u64; 2]> = Keys::new();
    let mut text = Vec::new();
    for (&a, &b) in allowed.iter().flat_map(|a| allowed.iter().map(move |b| (a, b))) {
        for low in *b"a!" {
            let word =
                [b'x', b'x', b'x', b'x', b'x', b'x', low, a, b'y', b'y', b'y', b'y', b'y', b'y', b'z', b];
            let (key, _) = word.as_chunks();
            keys.add([u64::from_le_bytes(key[0]), u64::from_le_bytes(key[1])], 1);
            text.extend_from_slice(&word);
            text.push(b' ');
        }
    }
    assert_eq!(keys.into_counts().into_iter().map(|(_, count)| count).sum::<u64>(), text.len() as u64 / 17);
    let mut tally = Tally::new(Mode::Ascii);
    tally.count(&text.repeat(2));
    assert_eq!(plain(&tally.into_table()), count_plainly(reference::words(Mode::Ascii, &text.repeat(2))));
}

/// Long words whose second half cancels the hash state of the first.
#[test]
fn long_words_made_to_meet_are_counted() {
    let mut vocabulary = Vocabulary::new();
    let words: Vec<Vec<u8>> = (0..3000u64).map(colliding_word).collect();
    vocabulary.add_all(Portable, words.iter().map(Vec::as_slice));
    words.iter().for_each(|word| vocabulary.add(word, 1));
    let mut counts = 0;
    vocabulary.sorted().for_each(|_, count| counts += u64::from(count == 2));
    assert_eq!(counts, 3000);
}

#[test]
fn as_many_words_as_a_batch_can_have_are_counted() {
    for words in ["a²", "½1", "a ", "カa", "a²½"] {
        for bytes in [32_766, 32_767, 32_768, 32_769, 50_000] {
            let text = words.repeat(bytes / words.len() + 1);
            check(Mode::Unicode, text.as_bytes());
        }
    }
}

#[test]
fn texts_that_are_hard_everywhere_are_counted() {
    for hard in ["א'\n", "a.\u{301} ", "x\u{200d}Ⓜ\n", "\u{93e}b "] {
        check(Mode::Unicode, hard.repeat(20_000).as_bytes());
    }
}

/// Large tables are filled by another loop, and words far apart are loaded in another way.
#[test]
fn a_large_vocabulary_is_counted() {
    let word = |number: usize| format!("{number} {number}longword{}", " ".repeat(1 + number / 100 % 30));
    let text: String = (0..60_000).flat_map(|number| [word(number), word(number / 7)]).collect();
    check(Mode::Ascii, text.as_bytes());
}

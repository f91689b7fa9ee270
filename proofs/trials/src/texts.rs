//! Generates random texts that exercise all word rules.

use base::rng::Rng;
use icu_properties::CodePointMapData;
use icu_properties::props::Script;
use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::LazyLock;
use words::reference;

/// Further fragments would change the texts, and with them the pinned digests.
const FRAGMENTS: &[&[u8]] = reference::FRAGMENTS.split_at(57).0;

/// Where the characters of each script are.
static SCRIPTS: LazyLock<Vec<Vec<RangeInclusive<u32>>>> = LazyLock::new(|| {
    let mut scripts: BTreeMap<Script, Vec<RangeInclusive<u32>>> = BTreeMap::new();
    for part in CodePointMapData::<Script>::new().iter_ranges() {
        scripts.entry(part.value).or_default().push(part.range);
    }
    scripts.into_values().collect()
});

/// Words hyphenated at a line end, and their possible readings.
const CUT_WORDS: &[&str] = &[
    " ab-\ncd ",
    "ab-\r\ncd",
    " abcd ",
    "ab\u{ad}\ncd",
    "-\ncd",
    "ab-",
    "\ncd-\nab",
    " cdab ",
    "é\u{2010}\né éé ",
    "-\r",
    "\n",
];

/// Some batches of the counter.
const LONG_BYTES: usize = 50_000;

/// One text in 32 is long, and one has a very long word.
pub fn text(rng: &mut Rng) -> Vec<u8> {
    let mut text = Vec::new();
    for _ in 0..rng.below(60) {
        add_piece(rng, &mut text);
    }
    match rng.below(32) {
        0 => {
            text.push(b'\n');
            text = text.repeat(LONG_BYTES / text.len() + 1);
        }
        1 => {
            text.push(b'\n');
            text.extend(b"Word".repeat(LONG_BYTES / 4));
        }
        _ => {}
    }
    text
}

fn add_piece(rng: &mut Rng, text: &mut Vec<u8>) {
    match rng.below(40) {
        0..16 => text.extend(*any(rng, FRAGMENTS)),
        16..24 => {
            let script = any(rng, &SCRIPTS);
            for _ in 0..=rng.below(8) {
                let range = any(rng, script);
                let character = range.start() + rng.below(range.clone().count() as u64) as u32;
                text.extend(char::from_u32(character).unwrap_or('\u{fffd}').to_string().bytes());
            }
        }
        24..32 => text.extend((0..=rng.below(20)).map(|_| b'A' + rng.below(58) as u8)),
        32..35 => text.extend((0..rng.below(4)).map(|_| rng.next_u64() as u8)),
        35 => text.extend(any(rng, FRAGMENTS).repeat(rng.below(300) as usize)),
        36 => text.extend_from_within(text.len() / 2..),
        37 => text.extend(any(rng, CUT_WORDS).bytes()),
        _ => text.push(*any(rng, b" \n")),
    }
}

fn any<'a, T>(rng: &mut Rng, list: &'a [T]) -> &'a T {
    &list[rng.below(list.len() as u64) as usize]
}

/// So many different words; a table may be cut in front of some of them.
pub fn numbered(words: u32) -> Vec<u8> {
    let word = |number: u32| format!("{:x} ", number.wrapping_mul(0x9e37_79b9));
    (0..words).map(word).collect::<String>().into_bytes()
}

//! Differential test of counting: the table must not depend on the instruction set, the chunking or the merge order.

use crate::{mode_of, texts};
use base::ids::Hash;
use base::rng::Rng;
use words::{InstructionSet, Mode, Partial, Table, count_by, load_dictionaries, reference};

/// The digests of the released rules by number of texts, on every platform. They must never change: new rules need a new mode byte.
pub const DIGESTS: [(u64, &str); 2] = [
    (500, "b5505b06aa91a8db0940eed8e0b15313c3949b9a37b8dd1dd99ee0ec6a193c95"),
    (10_000, "18d5ea93b3da61de5451404bff03fb30ee54dad3d3f1456edadcf7c0d8616ef6"),
];

/// Counts random texts in every mode, and compares each table with the reference and their hash with [`DIGESTS`].
pub fn check_digest(texts: u64) {
    load_dictionaries();
    let digest = digest(texts).to_string();
    println!("{texts} texts: {digest}");
    let pinned = DIGESTS.into_iter().find(|(count, _)| *count == texts);
    assert!(pinned.is_none_or(|(_, pinned)| pinned == digest), "{texts} texts come to {digest}");
}

/// The hash of all tables with released rules.
fn digest(texts: u64) -> Hash {
    let mut tables = Vec::new();
    for seed in 0..texts {
        let mut rng = Rng::from_u64(seed);
        let text = texts::text(&mut rng);
        for mode in Mode::ALL.into_iter().filter_map(Mode::legacy) {
            tables.extend_from_slice(Hash::of(check(mode, &text, &mut rng).as_bytes()).as_bytes());
        }
        check(Mode::Words, &text, &mut rng);
    }
    Hash::of(&tables)
}

/// The input is a mode byte, a seed byte and a text.
pub fn run(bytes: &[u8]) {
    let Some(([mode, seed], text)) = bytes.split_first_chunk() else { return };
    check(mode_of(*mode), text, &mut Rng::from_u64((*seed).into()));
}

pub fn seeds() -> Vec<Vec<u8>> {
    let text = |seed: u8| texts::text(&mut Rng::from_u64(seed.into()));
    (0..90).map(|seed| [vec![seed, seed], text(seed)].concat()).collect()
}

/// Checks that every available instruction set produces the reference table.
fn check(mode: Mode, text: &[u8], rng: &mut Rng) -> Table {
    let expected = reference::table(mode, text);
    for instructions in InstructionSet::all() {
        let whole = count_by(instructions, mode, text);
        assert_eq!(whole, expected, "{mode} by {instructions:?}: {:?}", String::from_utf8_lossy(text));
        let joined = count_in_parts(instructions, mode, text, rng);
        assert_eq!(
            joined,
            expected,
            "{mode} by {instructions:?} in parts: {:?}",
            String::from_utf8_lossy(text)
        );
    }
    expected
}

/// Cuts the text anywhere, and joins neighbours in any order.
fn count_in_parts(instructions: InstructionSet, mode: Mode, text: &[u8], rng: &mut Rng) -> Table {
    let mut below = |bound: usize| rng.below(bound as u64) as usize;
    let mut cuts: Vec<usize> = (0..below(8)).map(|_| below(text.len() + 1)).chain([0, text.len()]).collect();
    cuts.sort_unstable();
    let count = |ends: &[usize]| Partial::by(instructions, mode, &text[ends[0]..ends[1]]);
    let mut parts: Vec<Partial> =
        cuts.windows(2).map(|ends| count(ends).expect("no stretch is too long")).collect();
    while parts.len() > 1 {
        let at = below(parts.len() - 1);
        let right = parts.remove(at + 1);
        let left = std::mem::replace(&mut parts[at], Partial::empty(mode));
        parts[at] = left.join(right).expect("neighbours of one mode");
    }
    parts.remove(0).close()
}

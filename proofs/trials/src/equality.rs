//! Differential test of counting: the table must not depend on the instruction set, the chunking or the merge order.

use crate::{mode_of, texts};
use base::ids::Hash;
use base::rng::Rng;
use words::{InstructionSet, Mode, Partial, Table, WordOptions, count_by, load_dictionaries, reference};

/// The digests of the released rules by number of texts, on every platform: those of the modes other than `words`, and those of `words` in 4b76708. They must
/// never change: new rules need a new mode byte.
pub const DIGESTS: [(u64, [&str; 2]); 2] = [
    (
        500,
        [
            "ea43bdbb4172bdbab78297dfdaf66f91c0b2854ab0323625e7de9710d1094f9b",
            "a32eede1760d1ba166708dcab2d274773776861be05713d059b84a9bf1f7122c",
        ],
    ),
    (
        10_000,
        [
            "4b107eaa0374c84c00053c0814122b3fc97330102eaccd1156935556837f5357",
            "74dbec48f0e9ead5e8f27b66fe0bf65a4c57538a3f99416fb512ceb6b9b04e76",
        ],
    ),
];

/// The same for the option `social`, with 100 texts.
const SOCIAL_DIGEST: &str = "d648deb48d31aaddb5923c752410bb8515a875ae9a5a5b2093425e3c8b16dd2b";

/// The same for the rules of 4eac04f5, which keep characters whole, with 100 texts.
const WHOLE_CHARACTERS_DIGEST: &str = "e66c05a24537effbf1b78d385bbe9b58ba4ea3f3bb7a238db50c0b129f110eda";

/// Counts random texts in every mode, and compares each table with the reference and their hash with [`DIGESTS`].
pub fn check_digest(texts: u64) {
    load_dictionaries();
    let digests = digests(texts).map(|digest| digest.to_string());
    println!("{texts} texts: {digests:?}");
    let pinned = DIGESTS.into_iter().find(|(count, _)| *count == texts);
    assert!(pinned.is_none_or(|(_, pinned)| digests == pinned), "{texts} texts give {digests:?}");

    let social = [Mode::WordsWith(WordOptions::SOCIAL).former()];
    assert_eq!(digest_of(&social, " #Ferry @mira https://a.org/B 👍🏽"), SOCIAL_DIGEST);
    let current: Vec<Mode> = WordOptions::each().map(Mode::WordsWith).chain([Mode::Words]).collect();
    assert_eq!(digest_of(&current, " #Ferry เฟซบุ๊กโพสต์ ហ្វេសប៊ុក ເຟສບຸກ ဖေ့စ်ဘွတ်"), WHOLE_CHARACTERS_DIGEST);
}

/// The hash of the tables of 100 texts with this `ending`, which take the `modes` in turn.
fn digest_of(modes: &[Mode], ending: &str) -> String {
    let mut hashes = Vec::new();
    for (seed, mode) in (0..100).zip(modes.iter().cycle()) {
        let mut rng = Rng::from_u64(seed);
        let text = [&texts::text(&mut rng), ending.as_bytes()].concat();
        hashes.extend(*Hash::of(check(*mode, &text, &mut rng).as_bytes()).as_bytes());
    }
    Hash::of(&hashes).to_string()
}

/// The hashes of all tables in the modes other than `words`, and of those with its former rules. Each text also takes one option in turn.
fn digests(texts: u64) -> [Hash; 2] {
    let released = WordOptions::each().filter(|option| *option != WordOptions::SOCIAL);
    let options: Vec<WordOptions> = released.chain([WordOptions::ALL]).collect();
    let mut plain = Vec::new();
    let mut former = Vec::new();
    for (seed, option) in (0..texts).zip(options.into_iter().cycle()) {
        let mut rng = Rng::from_u64(seed);
        let text = texts::text(&mut rng);
        let mut hash = |mode| *Hash::of(check(mode, &text, &mut rng).as_bytes()).as_bytes();
        plain.extend([Mode::Unicode, Mode::Whitespace, Mode::Ascii].into_iter().flat_map(&mut hash));
        former.extend([Mode::Words, Mode::WordsWith(option)].into_iter().map(Mode::former).flat_map(hash));
        check(Mode::Words, &text, &mut rng);
    }
    [Hash::of(&plain), Hash::of(&former)]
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

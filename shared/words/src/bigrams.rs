//! The character bigrams that occur in dictionary words. Any other two adjacent characters have a word boundary
//! between them, so the engine can split long runs without a dictionary lookup.

/// ICU's trie format (`ucharstrie.h`) consists of 16-bit units. The low bits of a node's first unit give its type: a
/// branch below this value, a linear match from it upwards.
const LINEAR_MATCH: u16 = 0x30;
/// A first unit of at least this value also carries the value of the word that ends there.
const WITH_VALUE: u16 = 0x40;
const IS_LAST: u16 = 0x8000;
/// Larger branches are split in half for binary search.
const LISTED_MAX: usize = 5;

/// A hashed bit set of bigrams. It has a few false positives, and no false negatives.
pub struct Bigrams {
    bits: Vec<u64>,
}

const BITS_LOG2: u32 = 21;

impl Bigrams {
    pub fn new(trie: &[u16]) -> Bigrams {
        let mut joints = Bigrams { bits: vec![0; 1 << (BITS_LOG2 - 6)] };
        joints.read_node(trie, 0, None);
        joints
    }

    /// Whether some word may contain this bigram.
    #[inline(always)]
    pub fn has(&self, before: u16, after: u16) -> bool {
        let (unit, bit) = place(before, after);
        self.bits[unit] >> bit & 1 != 0
    }

    fn read_node(&mut self, trie: &[u16], mut at: usize, before: Option<u16>) {
        let mut node = trie[at];
        at += 1;
        if node & IS_LAST != 0 {
            return;
        }
        if node >= WITH_VALUE {
            at += match node {
                ..0x4040 => 0,
                0x4040..0x7fc0 => 1,
                _ => 2,
            };
            node %= WITH_VALUE;
        }
        if node >= LINEAR_MATCH {
            let letters = &trie[at..=at + usize::from(node - LINEAR_MATCH)];
            let last = letters.iter().fold(before, |before, letter| self.add(before, *letter));
            return self.read_node(trie, at + letters.len(), last);
        }
        if node == 0 {
            node = trie[at];
            at += 1;
        }
        self.read_branch(trie, at, usize::from(node) + 1, before);
    }

    fn read_branch(&mut self, trie: &[u16], mut at: usize, mut letters: usize, before: Option<u16>) {
        while letters > LISTED_MAX {
            let (less, behind) = distance(trie, at + 1, [0xfc00, 0xffff]);
            self.read_branch(trie, behind + less, letters / 2, before);
            (at, letters) = (behind, letters - letters / 2);
        }
        for _ in 1..letters {
            let (letter, value) = (trie[at], trie[at + 1]);
            let last = self.add(before, letter);
            let (next, behind) = distance(trie, at + 1, [0x4000, 0x7fff]);
            if value & IS_LAST == 0 {
                self.read_node(trie, behind + next, last);
            }
            at = behind;
        }
        let last = self.add(before, trie[at]);
        self.read_node(trie, at + 1, last);
    }

    fn add(&mut self, before: Option<u16>, letter: u16) -> Option<u16> {
        if let Some(before) = before {
            let (unit, bit) = place(before, letter);
            self.bits[unit] |= 1 << bit;
        }
        Some(letter)
    }
}

fn place(before: u16, after: u16) -> (usize, u32) {
    let pair = u32::from(before) << 16 | u32::from(after);
    let hash = pair.wrapping_mul(0x9e37_79b9) >> (32 - BITS_LOG2);
    (hash as usize / 64, hash % 64)
}

/// Reads a number of one to three units, and returns it with its end. `longer` holds the first-unit thresholds for
/// two and three units.
fn distance(trie: &[u16], at: usize, longer: [u16; 2]) -> (usize, usize) {
    let first = match longer[0] < 0x8000 {
        true => trie[at] & !IS_LAST,
        false => trie[at],
    };
    let unit = |behind: usize| usize::from(trie[at + behind]);
    match first {
        _ if first < longer[0] => (first.into(), at + 1),
        _ if first < longer[1] => (usize::from(first - longer[0]) << 16 | unit(1), at + 2),
        _ => (unit(1) << 16 | unit(2), at + 3),
    }
}

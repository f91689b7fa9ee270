//! Lists the contents of ICU's dictionary. ICU4X can only look up single words in it.

/// ICU's trie format (`ucharstrie.h`) consists of 16-bit units. The low bits of a node's first unit give its type: a
/// branch below this value, a linear match from it upwards.
const LINEAR_MATCH: u16 = 0x30;
/// A first unit of at least this value also carries the value of the word that ends there.
const WITH_VALUE: u16 = 0x40;
const IS_LAST: u16 = 0x8000;
const LONGER_VALUES: [u16; 2] = [0x4000, 0x7fff];
/// Larger branches are split in half for binary search.
const LISTED_MAX: usize = 5;

/// An edge of the trie.
#[derive(Clone, Copy)]
pub struct Edge {
    /// The number of edges above it.
    pub depth: usize,
    pub unit: u16,
    /// The value of the word that ends with it, or 0.
    pub value: usize,
}

/// Calls `each` with every edge, depth first.
pub fn for_each_edge(trie: &[u16], mut each: impl FnMut(Edge)) {
    visit(trie, 0, 0, &mut each);
}

/// Visits the edge that leads to the node at `at`, and everything below it.
fn follow(trie: &[u16], at: usize, depth: usize, unit: u16, each: &mut impl FnMut(Edge)) {
    if trie[at] & IS_LAST != 0 {
        return each(Edge { depth, unit, value: number(trie, at, LONGER_VALUES).0 });
    }
    assert!(trie[at] < 0x4040, "a word's cost fits in the node's first unit");
    each(Edge { depth, unit, value: (trie[at] / WITH_VALUE).saturating_sub(1).into() });
    visit(trie, at, depth + 1, each);
}

fn visit(trie: &[u16], at: usize, depth: usize, each: &mut impl FnMut(Edge)) {
    match trie[at] % WITH_VALUE {
        0 => visit_branch(trie, at + 2, usize::from(trie[at + 1]) + 1, depth, each),
        kind @ ..LINEAR_MATCH => visit_branch(trie, at + 1, usize::from(kind) + 1, depth, each),
        kind => {
            let inner = usize::from(kind - LINEAR_MATCH);
            (0..inner)
                .for_each(|step| each(Edge { depth: depth + step, unit: trie[at + 1 + step], value: 0 }));
            follow(trie, at + inner + 2, depth + inner, trie[at + inner + 1], each);
        }
    }
}

fn visit_branch(trie: &[u16], mut at: usize, mut edges: usize, depth: usize, each: &mut impl FnMut(Edge)) {
    while edges > LISTED_MAX {
        let (less, end) = number(trie, at + 1, [0xfc00, 0xffff]);
        visit_branch(trie, end + less, edges / 2, depth, each);
        (at, edges) = (end, edges - edges / 2);
    }
    for _ in 1..edges {
        let (value, end) = number(trie, at + 1, LONGER_VALUES);
        match trie[at + 1] & IS_LAST {
            0 => follow(trie, end + value, depth, trie[at], each),
            _ => each(Edge { depth, unit: trie[at], value }),
        }
        at = end;
    }
    follow(trie, at + 1, depth, trie[at], each);
}

/// Reads a number of one to three units, and returns it with its end. `longer` holds the first-unit thresholds for
/// two and three units.
fn number(trie: &[u16], at: usize, longer: [u16; 2]) -> (usize, usize) {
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

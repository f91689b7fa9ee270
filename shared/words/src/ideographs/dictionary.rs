//! The dictionary as a trie, with one hash table for all prefixes that share a first letter. A step usually reads one slot,
//! whereas ICU's compact format needs a binary search.

use super::bigrams::Bigrams;
use super::icu_trie::{Edge, for_each_edge};

/// No word of the dictionary has more UTF-16 units.
const DEPTH_MAX: usize = 64;

pub struct Dictionary {
    /// The start and length of each first unit's table in `slots`.
    tables: Vec<(u32, u32)>,
    /// A table's first slot is for the first unit itself.
    slots: Vec<Slot>,
}

/// A node, and the edge that leads to it. The slot is empty if `unit` is 0.
#[derive(Clone, Copy, Default)]
struct Slot {
    parent: u16,
    unit: u16,
    /// The cost of the word that ends here, or 0.
    cost: u8,
    /// The [`child_bit`] of each child, which saves most unsuccessful probes.
    children: u8,
}

fn child_bit(unit: u16) -> u8 {
    1 << (unit % 8)
}

/// The beginning of at least one word.
#[derive(Clone, Copy)]
pub struct Prefix<'a> {
    table: &'a [Slot],
    at: u16,
}

impl Dictionary {
    pub fn load(trie: &[u16]) -> (Dictionary, Bigrams) {
        let mut dictionary =
            Dictionary { tables: vec![(0, 0); 1 << 16], slots: Vec::with_capacity(trie.len() / 4 * 3) };
        let (mut bigrams, mut edges) = (Bigrams::new(), Vec::new());
        for_each_edge(trie, |edge| {
            if edge.depth == 0 {
                dictionary.add_table(&edges, &mut bigrams);
                edges.clear();
            }
            edges.push(edge);
        });
        dictionary.add_table(&edges, &mut bigrams);
        (dictionary, bigrams)
    }

    /// Adds a first unit and the edges below it.
    fn add_table(&mut self, edges: &[Edge], bigrams: &mut Bigrams) {
        let [first, below @ ..] = edges else { return };
        let slot = |parent, edge: &Edge| Slot {
            parent,
            unit: edge.unit,
            cost: edge.value.try_into().expect("a cost is a byte"),
            children: 0,
        };
        let (start, length) = (self.slots.len(), edges.len() * 3 / 2);
        assert!(length <= u16::MAX.into());
        self.tables[usize::from(first.unit)] = (start as u32, length as u32);
        self.slots.resize(start + length, Slot::default());
        let (table, mut path) = (&mut self.slots[start..], [0; DEPTH_MAX]);
        table[0] = slot(u16::MAX, first);
        for edge in below {
            let parent = path[edge.depth - 1];
            let at = probe(table, parent, edge.unit);
            (table[at], path[edge.depth]) = (slot(parent, edge), at as u16);
            table[usize::from(parent)].children |= child_bit(edge.unit);
            bigrams.add(table[usize::from(parent)].unit, edge.unit);
        }
    }

    #[inline(always)]
    pub fn prefix(&self, letter: char) -> Option<Prefix<'_>> {
        let mut units = [0; 2];
        let units = letter.encode_utf16(&mut units);
        let (start, length) = self.tables[usize::from(units[0])];
        let first = (length > 0)
            .then(|| Prefix { table: &self.slots[start as usize..][..length as usize], at: 0 })?;
        units[1..].iter().try_fold(first, Prefix::step)
    }
}

impl Prefix<'_> {
    #[inline(always)]
    pub fn followed_by(self, letter: char) -> Option<Self> {
        letter.encode_utf16(&mut [0; 2]).iter().try_fold(self, Prefix::step)
    }

    /// Returns its cost if it is a word.
    #[inline(always)]
    pub fn cost(self) -> Option<u32> {
        Some(self.table[usize::from(self.at)].cost.into()).filter(|cost| *cost != 0)
    }

    #[inline(always)]
    fn step(self, &unit: &u16) -> Option<Self> {
        let Prefix { table, at } = self;
        let at = (table[usize::from(at)].children & child_bit(unit) != 0).then(|| probe(table, at, unit))?;
        (table[at].unit != 0).then_some(Prefix { table, at: at as u16 })
    }
}

/// Returns the slot of an edge, or the empty one where it belongs.
#[inline(always)]
fn probe(table: &[Slot], parent: u16, unit: u16) -> usize {
    let hash = (u32::from(parent) << 16 | u32::from(unit)).wrapping_mul(0x9e37_79b9) >> 16;
    let mut at = (hash as usize * table.len()) >> 16;
    loop {
        match table.get(at) {
            Some(slot) if (slot.parent == parent) & (slot.unit == unit) | (slot.unit == 0) => return at,
            Some(_) => at += 1,
            None => at = 0,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::unspaced::{IDEOGRAPHS, built_in};
    use icu_collections::char16trie::{Char16TrieIterator, TrieResult};
    use icu_segmenter::provider::SegmenterDictionaryAutoV1;

    #[test]
    fn every_prefix_has_the_cost_that_icu_finds() {
        let trie = built_in::<SegmenterDictionaryAutoV1>(IDEOGRAPHS);
        let (dictionary, _) = Dictionary::load(&trie.to_vec());
        let mut units = Vec::new();
        let mut words = 0;
        for_each_edge(&trie.to_vec(), |edge| {
            units.truncate(edge.depth);
            units.push(edge.unit);
            let Ok(text) = String::from_utf16(&units) else { return };
            let mut icu = Char16TrieIterator::new(trie);
            let expected = match text.chars().fold(TrieResult::NoMatch, |_, letter| icu.next(letter)) {
                TrieResult::FinalValue(cost) | TrieResult::Intermediate(cost) => Some(cost.unsigned_abs()),
                TrieResult::NoValue => None,
                TrieResult::NoMatch => panic!("no word starts with {text}"),
            };
            let mut letters = text.chars();
            let first = dictionary.prefix(letters.next().unwrap()).unwrap();
            let prefix = letters.try_fold(first, Prefix::followed_by).unwrap();
            assert_eq!(prefix.cost(), expected, "{text}");
            assert_eq!(prefix.followed_by('の').is_none(), icu.next('の') == TrieResult::NoMatch, "{text}");
            words += usize::from(expected.is_some());
        });
        assert!(words > 315_000, "{words}");
    }
}

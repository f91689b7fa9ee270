//! The hash table in which the n-grams of one partition are counted.

use super::NgramLength;
use crate::engine::{AHEAD, InstructionSet, Job, Simd, fold};
use crate::table::Totals;

/// The ranks of an n-gram's words, zero-padded. These arrays sort in the byte order of the n-grams.
pub type Ranks = [u32; NgramLength::MAX as usize];

/// An n-gram, which sorts like its ranks.
pub trait Key: Copy + Ord + Default {
    fn of<const WORDS: usize>(ranks: [u32; WORDS]) -> Self;
    fn ranks<const WORDS: usize>(self) -> Ranks;
    fn hash(self, seed: u64) -> u64;
}

/// Each rank has an equal share of the bits, and must fit in it.
impl Key for u64 {
    #[inline(always)]
    fn of<const WORDS: usize>(ranks: [u32; WORDS]) -> u64 {
        ranks.iter().fold(0, |key, rank| key << (64 / WORDS) | u64::from(*rank))
    }

    #[inline(always)]
    fn ranks<const WORDS: usize>(self) -> Ranks {
        let rank = |at: usize| self >> (64 / WORDS * (WORDS - 1 - at)) & ((1 << (64 / WORDS)) - 1);
        std::array::from_fn(|at| if at < WORDS { rank(at) as u32 } else { 0 })
    }

    #[inline(always)]
    fn hash(self, seed: u64) -> u64 {
        fold(seed, self)
    }
}

impl Key for Ranks {
    #[inline(always)]
    fn of<const WORDS: usize>(ranks: [u32; WORDS]) -> Ranks {
        std::array::from_fn(|at| ranks.get(at).copied().unwrap_or(0))
    }

    #[inline(always)]
    fn ranks<const WORDS: usize>(self) -> Ranks {
        self
    }

    #[inline(always)]
    fn hash(self, seed: u64) -> u64 {
        let [a, b, c, d, e] = self.map(u64::from);
        [a << 32 | b, c << 32 | d, e].into_iter().fold(seed, fold)
    }
}

#[derive(Clone, Copy, Default)]
pub struct Slot<K> {
    pub key: K,
    /// The last document in which the n-gram occurred.
    document: u32,
    pub count: u64,
}

const INITIAL_INDEX: usize = 1 << 12;

/// The slots are in the order of their insertion, which keeps frequent n-grams together in the cache.
pub struct Slots<K> {
    /// Open addressing, with the position of a slot or 0. At most a quarter is taken.
    index: Vec<u32>,
    /// The first is unused.
    slots: Vec<Slot<K>>,
    taken: usize,
    seed: u64,
}

impl<K: Key> Slots<K> {
    pub fn new(seed: u64) -> Slots<K> {
        let slots = vec![Slot::default(); INITIAL_INDEX / 4];
        Slots { index: vec![0; INITIAL_INDEX], slots, taken: 0, seed }
    }

    /// Counts and removes n-grams, each with its document. Those of a document must not be interrupted by others.
    pub fn add_all(&mut self, ngrams: &mut Vec<(K, u32)>, documents: &mut [Totals]) {
        InstructionSet::best().run(AddNgrams { slots: self, ngrams, documents });
        ngrams.clear();
    }

    #[cold]
    fn grow(&mut self) {
        assert!(self.taken < i32::MAX as usize / 2, "a partition has less than a billion different n-grams");
        self.slots.resize(2 * self.slots.len(), Slot::default());
        self.index = vec![0; 2 * self.index.len()];
        for (at, Slot { key, .. }) in self.slots[..=self.taken].iter().enumerate().skip(1) {
            find(&mut self.index, &self.slots, (*key, key.hash(self.seed)), at);
        }
    }

    /// Empties the table.
    pub fn drain(&mut self) -> &[Slot<K>] {
        self.index.fill(0);
        &self.slots[1..=std::mem::take(&mut self.taken)]
    }
}

/// Returns the position of the n-gram's slot. If it has none, that becomes `new`, which must hold its key already.
#[inline(always)]
fn find<K: Key>(index: &mut [u32], slots: &[Slot<K>], (key, hash): (K, u64), new: usize) -> usize {
    let (last, mut at) = (index.len() - 1, hash as usize);
    loop {
        let known = &mut index[at & last];
        // Whether an n-gram is new cannot be predicted, so no branch depends on it.
        *known = std::hint::select_unpredictable(*known == 0, new as u32, *known);
        if slots[*known as usize].key == key {
            return *known as usize;
        }
        at = at.wrapping_add(1);
    }
}

struct AddNgrams<'a, K> {
    slots: &'a mut Slots<K>,
    ngrams: &'a [(K, u32)],
    documents: &'a mut [Totals],
}

impl<K: Key> Job for AddNgrams<'_, K> {
    type Output = ();

    #[inline(always)]
    fn run<S: Simd>(self, simd: S) {
        let AddNgrams { slots: table, ngrams, documents } = self;
        let (mut hashes, mut found) = ([0; AHEAD], [0; AHEAD]);
        for ngrams in ngrams.chunks(AHEAD) {
            if table.taken + AHEAD >= table.slots.len() {
                table.grow();
            }
            let (index, slots, mut new) = (&mut table.index[..], &mut table.slots[..], table.taken + 1);
            for (hash, (key, _)) in hashes.iter_mut().zip(ngrams) {
                *hash = key.hash(table.seed);
                simd.prefetch(index, *hash as usize & (index.len() - 1));
            }
            for ((at, hash), &(key, _)) in found.iter_mut().zip(&hashes).zip(ngrams) {
                slots[new] = Slot { key, document: u32::MAX, count: 0 };
                *at = find(index, slots, (key, *hash), new);
                new += usize::from(*at == new);
            }
            for (at, &(_, document)) in found.iter().zip(ngrams) {
                let (slot, totals) = (&mut slots[*at], &mut documents[document as usize]);
                slot.count += 1;
                totals.total += 1;
                totals.unique += u64::from(std::mem::replace(&mut slot.document, document) != document);
            }
            table.taken = new - 1;
        }
    }
}

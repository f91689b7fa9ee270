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
    /// 0 marks an empty slot.
    pub count: u64,
}

const INITIAL_SLOTS: usize = 1 << 12;

/// Open addressing; at most half of the slots are taken.
pub struct Slots<K> {
    slots: Vec<Slot<K>>,
    taken: usize,
    seed: u64,
    drained: Vec<Slot<K>>,
}

impl<K: Key> Slots<K> {
    pub fn new(seed: u64) -> Slots<K> {
        Slots { slots: vec![Slot::default(); INITIAL_SLOTS], taken: 0, seed, drained: Vec::new() }
    }

    /// Counts and removes n-grams, each with its document. Those of a document must not be interrupted by others.
    pub fn add_all(&mut self, ngrams: &mut Vec<(K, u32)>, documents: &mut [Totals]) {
        InstructionSet::best().run(AddNgrams { slots: self, ngrams, documents });
        ngrams.clear();
    }

    #[cold]
    fn grow(&mut self) {
        let larger = vec![Slot::default(); 2 * self.slots.len()];
        for slot in std::mem::replace(&mut self.slots, larger).into_iter().filter(|slot| slot.count > 0) {
            *find(&mut self.slots, slot.key, slot.key.hash(self.seed)) = slot;
        }
    }

    /// Empties the table.
    pub fn drain(&mut self) -> &[Slot<K>] {
        self.drained.resize(self.drained.len().max(self.taken + 1), Slot::default());
        let (drained, mut kept) = (self.drained.as_mut_slice(), 0);
        // Whether a slot is taken cannot be predicted, so the loop has no branch.
        for slot in &mut self.slots {
            drained[kept] = *slot;
            kept += usize::from(std::mem::take(&mut slot.count) > 0);
        }
        &drained[..std::mem::take(&mut self.taken)]
    }
}

/// Returns the n-gram's slot, or the empty slot where it belongs.
#[inline(always)]
fn find<K: Key>(slots: &mut [Slot<K>], key: K, hash: u64) -> &mut Slot<K> {
    let last = slots.len() - 1;
    let mut at = hash as usize & last;
    // One branch instead of two, because which condition holds is unpredictable.
    while std::hint::select_unpredictable(slots[at].key == key, 0, slots[at].count) != 0 {
        at = (at + 1) & last;
    }
    &mut slots[at]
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
        let (AddNgrams { slots: table, ngrams, documents }, mut hashes) = (self, [0; AHEAD]);
        for ngrams in ngrams.chunks(AHEAD) {
            if 2 * (table.taken + AHEAD) > table.slots.len() {
                table.grow();
            }
            let (slots, mut taken) = (table.slots.as_mut_slice(), table.taken);
            for (hash, (key, _)) in hashes.iter_mut().zip(ngrams) {
                *hash = key.hash(table.seed);
                simd.prefetch(slots, *hash as usize & (slots.len() - 1));
            }
            for (hash, &(key, document)) in hashes.iter().zip(ngrams) {
                let (slot, totals) = (find(slots, key, *hash), &mut documents[document as usize]);
                taken += usize::from(slot.count == 0);
                totals.total += 1;
                totals.unique += u64::from((slot.count == 0) | (slot.document != document));
                *slot = Slot { key, document, count: slot.count + 1 };
            }
            table.taken = taken;
        }
    }
}

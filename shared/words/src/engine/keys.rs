//! A hash table for short words. Words are packed into integers and stored inline with their counts, so hashing and
//! comparing take a few instructions, and follow no pointer.

use super::batch::ones;
use super::counts::Part;
use super::simd::{InstructionSet, Job, Simd};
use std::collections::BTreeMap;

/// A zero-padded word packed into an integer. Words that contain NUL cannot be keys.
pub trait Key: Copy + Eq + Ord {
    const EMPTY: Self;

    /// Equality without a branch, which `==` on arrays does not guarantee.
    fn is(self, other: Self) -> bool;

    /// Sets the bits of `other` if `is_wanted`, without a branch.
    fn or(self, other: Self, is_wanted: bool) -> Self;

    /// A multiplicative hash. The high bits depend on the whole word and on the odd `factor`.
    fn hash(self, factor: u64) -> u64;

    /// Converts to big-endian, so that integer order is the byte order of the words.
    fn in_order(self) -> Self;

    /// Widens a big-endian key, so that keys of different sizes can be compared.
    fn as_number(self) -> u128;
}

/// 2^64 divided by the golden ratio (Knuth, The Art of Computer Programming, volume 3, section 6.4).
pub const INITIAL_FACTOR: u64 = 0x9e37_79b9_7f4a_7c15;

/// A probe sequence of this length suggests hash flooding.
const PROBES_MAX: usize = 512;

impl Key for u64 {
    const EMPTY: u64 = 0;

    #[inline(always)]
    fn is(self, other: u64) -> bool {
        self == other
    }

    #[inline(always)]
    fn or(self, other: u64, is_wanted: bool) -> u64 {
        std::hint::select_unpredictable(is_wanted, self | other, self)
    }

    #[inline(always)]
    fn hash(self, factor: u64) -> u64 {
        self.wrapping_mul(factor)
    }

    #[inline(always)]
    fn in_order(self) -> u64 {
        self.swap_bytes()
    }

    #[inline(always)]
    fn as_number(self) -> u128 {
        u128::from(self) << 64
    }
}

impl Key for [u64; 2] {
    const EMPTY: [u64; 2] = [0; 2];

    #[inline(always)]
    fn is(self, other: [u64; 2]) -> bool {
        (self[0] ^ other[0]) | (self[1] ^ other[1]) == 0
    }

    #[inline(always)]
    fn or(self, other: [u64; 2], is_wanted: bool) -> [u64; 2] {
        [self[0].or(other[0], is_wanted), self[1].or(other[1], is_wanted)]
    }

    #[inline(always)]
    fn hash(self, factor: u64) -> u64 {
        (self[0].wrapping_mul(factor) ^ self[1]).wrapping_mul(factor)
    }

    #[inline(always)]
    fn in_order(self) -> [u64; 2] {
        self.map(u64::swap_bytes)
    }

    #[inline(always)]
    fn as_number(self) -> u128 {
        u128::from(self[0]) << 64 | u128::from(self[1])
    }
}

/// Open addressing with linear probing; at most two thirds of the slots are taken.
#[derive(Debug)]
pub struct Keys<K> {
    slots: Vec<Slot<K>>,
    taken: usize,
    /// How often a word was found outside its home slot since the table last grew.
    probed: usize,
    /// The right shift that turns a hash into a slot index.
    shift: u32,
    factor: u64,
    /// Words that exceed the probe limit even with an unpredictable factor. 16-byte keys can be crafted to collide
    /// under every factor.
    overflow: BTreeMap<K, u64>,
}

/// A word and its count. It is a tuple because `vec!` then requests zeroed memory instead of writing zeros.
type Slot<K> = (K, u64);

const INITIAL_SLOTS: usize = 64;

fn is_too_full(taken: usize, slots: usize) -> bool {
    taken * 3 > slots * 2
}

fn take<K: Key>(slot: &mut Slot<K>) -> Slot<K> {
    std::mem::replace(slot, (K::EMPTY, 0))
}

/// A table up to this size stays in a processor's own cache.
const CACHE_BYTES: usize = 1 << 20;

/// In a table with fewer words, most are still new.
const YOUNG_WORDS: usize = 2 << 10;

/// How many slots are prefetched at a time.
pub const AHEAD: usize = 32;

impl<K: Key> Keys<K> {
    pub fn new() -> Keys<K> {
        Keys::with(INITIAL_SLOTS, INITIAL_FACTOR)
    }

    pub fn with_capacity(words: usize) -> Keys<K> {
        Keys::with((2 * words).max(INITIAL_SLOTS).next_power_of_two(), INITIAL_FACTOR)
    }

    fn with(slots: usize, factor: u64) -> Keys<K> {
        Keys {
            slots: vec![(K::EMPTY, 0); slots],
            taken: 0,
            probed: 0,
            shift: 64 - slots.trailing_zeros(),
            factor,
            overflow: BTreeMap::new(),
        }
    }

    /// Counts each of the words once.
    #[inline(always)]
    pub fn add_all<S: Simd>(&mut self, simd: S, words: &[K]) {
        if self.taken < YOUNG_WORDS {
            return self.add_all_to_young(words);
        }
        let is_large = self.taken * size_of::<Slot<K>>() > CACHE_BYTES / 2;
        let (chunks, rest) = words.as_chunks::<AHEAD>();
        if is_large {
            words.iter().take(AHEAD).for_each(|word| self.prefetch(simd, *word));
        }
        for (index, chunk) in chunks.iter().enumerate() {
            let missed = if is_large {
                self.add_at_home_prefetching(
                    simd,
                    chunk,
                    chunks.get(index + 1).or(words.last_chunk()).unwrap_or(chunk),
                )
            } else {
                self.add_at_home(chunk)
            };
            for at in ones(missed) {
                self.add_by_probing(chunk[at as usize % AHEAD]);
            }
        }
        rest.iter().for_each(|word| self.add(*word, 1));
        // A sparser table displaces fewer words. By now, probing has cost more than growing will.
        if self.probed > self.slots.len() && self.memory_bytes() <= CACHE_BYTES / 2 {
            self.grow();
        }
    }

    /// The same if most words are new.
    #[inline(never)]
    pub fn add_all_to_young(&mut self, words: &[K]) {
        // Growing step by step would take longer than counting a short text.
        if self.len() == 0 && words.len() > self.slots.len() {
            *self = Keys::with((words.len() + words.len() / 8).next_power_of_two(), self.factor);
        }
        for chunk in words.chunks(AHEAD) {
            if is_too_full(self.taken + chunk.len(), self.slots.len()) {
                self.grow();
            }
            ones(self.add_or_insert_at_home(chunk)).for_each(|at| self.add(chunk[at as usize], 1));
        }
    }

    /// Counts the words that are in their home slots, and returns a mask of the others.
    #[inline(always)]
    fn add_at_home(&mut self, words: &[K; AHEAD]) -> u64 {
        let (slots, shift, factor) = (self.slots.as_mut_slice(), self.shift, self.factor);
        let last = slots.len().checked_sub(1).expect("a table has slots");
        let mut missed = 0;
        // The compiler unrolls the inner loop.
        for (part, eight) in words.as_chunks::<8>().0.iter().enumerate() {
            for (at, key) in eight.iter().enumerate() {
                let (known, count) = &mut slots[(key.hash(factor) >> shift) as usize & last];
                if known.is(*key) {
                    *count += 1;
                } else {
                    missed |= 1 << (8 * part + at);
                }
            }
        }
        missed
    }

    /// The same for a table that has room for all words. Whether a word is new cannot be predicted, so no branch depends on it.
    #[inline(always)]
    fn add_or_insert_at_home(&mut self, words: &[K]) -> u64 {
        let (slots, shift, factor) = (self.slots.as_mut_slice(), self.shift, self.factor);
        let (mut missed, mut new) = (0, 0);
        for key in words.iter().rev() {
            let (known, count) = &mut slots[(key.hash(factor) >> shift) as usize];
            let is_empty = known.is(K::EMPTY);
            *known = known.or(*key, is_empty);
            *count += u64::from(known.is(*key));
            (missed, new) = (missed << 1 | u64::from(!known.is(*key)), new + usize::from(is_empty));
        }
        self.taken += new;
        missed
    }

    /// The same for a table that misses the cache. No branch depends on a slot, so the CPU overlaps the loads.
    #[inline(always)]
    fn add_at_home_prefetching<S: Simd>(&mut self, simd: S, words: &[K; AHEAD], next: &[K; AHEAD]) -> u64 {
        let (slots, shift, factor) = (self.slots.as_mut_slice(), self.shift, self.factor);
        let mut missed = 0;
        for (key, next) in words.iter().zip(next).rev() {
            simd.prefetch(slots, (next.hash(factor) >> shift) as usize);
            simd.prefetch(slots, (next.hash(factor) >> shift) as usize + 1);
            let (known, count) = &mut slots[(key.hash(factor) >> shift) as usize];
            *count += u64::from(known.is(*key));
            missed = missed << 1 | u64::from(!known.is(*key));
        }
        missed
    }

    #[inline(always)]
    fn add_by_probing(&mut self, key: K) {
        let (home, last) = (self.home(key), self.slots.len() - 1);
        let Some(at) = self.add_and_find(key, 1) else { return };
        self.probed = self.probed.saturating_add(1);
        // Move the more frequent word to its home slot, if the displaced one stays within the probe limit.
        let (other, count) = self.slots[home];
        if self.slots[at].1 > count && at.wrapping_sub(self.home(other)) & last < PROBES_MAX {
            self.slots.swap(at, home);
        }
    }

    #[inline(always)]
    fn home(&self, key: K) -> usize {
        (key.hash(self.factor) >> self.shift) as usize
    }

    #[inline(never)]
    pub fn add(&mut self, key: K, count: u64) {
        self.add_and_find(key, count);
    }

    /// Returns the word's slot if it had one already.
    #[inline(always)]
    fn add_and_find(&mut self, key: K, count: u64) -> Option<usize> {
        let last = self.slots.len() - 1;
        let home = self.home(key);
        for at in home..home + PROBES_MAX {
            let slot = &mut self.slots[at & last];
            if slot.0.is(key) {
                slot.1 += count;
                return Some(at & last);
            }
            if slot.0.is(K::EMPTY) {
                *slot = (key, count);
                self.taken += 1;
                if is_too_full(self.taken, self.slots.len()) {
                    self.grow();
                }
                return None;
            }
        }
        self.add_colliding(key, count);
        None
    }

    #[cold]
    fn add_colliding(&mut self, key: K, count: u64) {
        if self.is_reseeded() {
            *self.overflow.entry(key).or_default() += count;
            return;
        }
        // Rehash with a factor derived from all words so far.
        let mut hasher = blake3::Hasher::new();
        self.slots.iter().for_each(|(key, _)| _ = hasher.update(&key.as_number().to_le_bytes()));
        let factor =
            hasher.finalize().as_bytes().first_chunk().map_or(1, |bytes| u64::from_le_bytes(*bytes) | 1);
        self.move_to(Keys::with(self.slots.len(), factor));
        self.add(key, count);
    }

    /// Prefetches a word's slot.
    #[inline(always)]
    pub fn prefetch<S: Simd>(&self, simd: S, key: K) {
        let home = self.home(key);
        // A slot may straddle two cache lines, and a displaced word is usually in the next slot.
        simd.prefetch(&self.slots, home);
        simd.prefetch(&self.slots, home + 1);
    }

    /// Returns a word's value, inserting `new` if it is absent.
    #[inline(always)]
    pub fn get_or_add(&mut self, key: K, new: u64) -> u64 {
        match self.count(key) {
            0 => {
                self.add(key, new);
                new
            }
            count => count,
        }
    }

    pub fn count(&self, key: K) -> u64 {
        match self.place(key) {
            Some(at) => self.slots[at].1,
            None => self.overflow.get(&key).copied().unwrap_or_default(),
        }
    }

    pub fn count_mut(&mut self, key: K) -> Option<&mut u64> {
        match self.place(key) {
            Some(at) => Some(&mut self.slots[at].1),
            None => self.overflow.get_mut(&key),
        }
    }

    fn place(&self, key: K) -> Option<usize> {
        let (home, last) = (self.home(key), self.slots.len() - 1);
        let mut places = (home..home + PROBES_MAX).map(|at| at & last);
        let at = places.find(|at| matches!(self.slots[*at].0, known if known == key || known == K::EMPTY))?;
        (self.slots[at].0 == key).then_some(at)
    }

    pub fn len(&self) -> usize {
        self.taken + self.overflow.len()
    }

    pub fn memory_bytes(&self) -> usize {
        size_of_val(self.slots.as_slice())
    }

    pub fn is_reseeded(&self) -> bool {
        self.factor != INITIAL_FACTOR
    }

    /// Doubles the table in place. Moving words from last to first never disturbs unmoved ones: the new home is twice
    /// the old one, which is at most `PROBES_MAX` before the word's slot. This fails only for the first slots, so
    /// they are set aside.
    #[cold]
    fn grow(&mut self) {
        let slots = self.slots.len();
        self.slots.resize(2 * slots, (K::EMPTY, 0));
        self.shift -= 1;
        let (overflow, first) = (std::mem::take(&mut self.overflow), slots.min(2 * PROBES_MAX));
        let first: Vec<_> = self.slots[..first].iter_mut().map(take).collect();
        let factor = self.factor;
        (self.taken, self.probed) = (0, 0);
        for at in (first.len()..slots).rev() {
            let (key, count) = take(&mut self.slots[at]);
            self.put_back(key, count);
            if self.factor != factor {
                // A rehash has already moved every word.
                break;
            }
        }
        first.into_iter().chain(overflow).for_each(|(key, count)| self.put_back(key, count));
    }

    fn put_back(&mut self, key: K, count: u64) {
        if count > 0 {
            self.add(key, count);
        }
    }

    fn move_to(&mut self, other: Keys<K>) {
        let all = std::mem::replace(self, other);
        all.into_counts().into_iter().for_each(|(key, count)| self.add(key, count));
    }

    pub fn absorb(&mut self, other: Keys<K>) {
        if other.len() == 0 {
            return;
        }
        self.reserve(other.taken);
        InstructionSet::best().run(AddCounts { table: self, counts: &other.into_counts() });
    }

    /// Makes room for the words of another table. They arrive in slot order, and would cluster in a small one.
    pub fn reserve(&mut self, words: usize) {
        while is_too_full(self.taken + words, self.slots.len()) {
            self.grow();
        }
    }

    /// Takes over the counts of the words that both tables have.
    pub fn take_shared(&mut self, other: &mut Keys<K>) {
        for (key, count) in other.slots_mut().filter(|(_, count)| **count > 0) {
            if let Some(own) = self.count_mut(key) {
                *own += std::mem::take(count);
            }
        }
    }

    /// Reuses the table's memory.
    #[inline(never)]
    pub fn into_counts(self) -> Vec<(K, u64)> {
        let (mut counts, mut kept) = (self.slots, 0);
        // Whether a slot is taken cannot be predicted, so the loop has no branch.
        for at in 0..counts.len() {
            counts[kept] = counts[at];
            kept += usize::from(counts[at].1 > 0);
        }
        counts.truncate(kept);
        counts.extend(self.overflow.into_iter().filter(|(_, count)| *count > 0));
        counts
    }

    /// Includes empty slots, which have the count 0, for loops without a branch.
    pub fn slots(&self) -> impl Iterator<Item = (K, u64)> {
        self.slots.iter().copied().chain(self.overflow.iter().map(|(key, count)| (*key, *count)))
    }

    pub fn counts_in(&self, part: Part) -> impl Iterator<Item = (K, u64)> {
        let overflow =
            self.overflow.iter().filter(move |_| part.is_first()).map(|(key, count)| (*key, *count));
        let slots = self.slots[part.of(self.slots.len())].iter().copied();
        slots.chain(overflow).filter(|(_, count)| *count > 0)
    }

    /// Calls `change` for the selected words, which are expected to be few.
    pub fn change_if(&mut self, is_selected: impl Fn(K) -> bool, change: &mut dyn FnMut(K, &mut u64)) {
        for (key, count) in self.slots_mut() {
            if is_selected(key) && *count > 0 {
                change(key, count);
            }
        }
    }

    /// Like [`Keys::slots`]. Setting a count to 0 removes the word.
    fn slots_mut(&mut self) -> impl Iterator<Item = (K, &mut u64)> {
        let slots = self.slots.iter_mut().map(|(key, count)| (*key, count));
        let overflow = self.overflow.iter_mut().map(|(key, count)| (*key, count));
        slots.chain(overflow)
    }

    /// Returns the words as sorted [big-endian keys](Key::in_order), reusing the table's memory.
    pub fn sorted(self) -> Vec<(K, u64)> {
        let mut words = self.into_counts();
        words.iter_mut().for_each(|(key, _)| *key = key.in_order());
        words.sort_unstable_by_key(|(key, _)| *key);
        words
    }
}

struct AddCounts<'a, K> {
    table: &'a mut Keys<K>,
    counts: &'a [(K, u64)],
}

impl<K: Key> Job for AddCounts<'_, K> {
    type Output = ();

    #[inline(always)]
    fn run<S: Simd>(self, simd: S) {
        for counts in self.counts.chunks(AHEAD) {
            counts.iter().for_each(|(key, _)| self.table.prefetch(simd, *key));
            let mut missed = 0;
            for (key, count) in counts.iter().rev() {
                let home = self.table.home(*key);
                let (known, sum) = &mut self.table.slots[home];
                *sum += std::hint::select_unpredictable(known.is(*key), *count, 0);
                missed = missed << 1 | u64::from(!known.is(*key));
            }
            ones(missed).map(|at| counts[at as usize]).for_each(|(key, count)| self.table.add(key, count));
        }
    }
}

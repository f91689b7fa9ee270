//! The second phase of a local n-gram count. Each hash partition is counted separately, so only one partition's hash
//! table per thread has to fit in memory.

use super::NgramLength;
use super::interner::{Interner, Order};
use super::local::{NgramThreadCounter, TEXT};
use crate::engine::{AHEAD, InstructionSet, Job, Simd, fold};
use crate::letters::{Letters, key_of};
use crate::overview::Overview;
use crate::table::Totals;
use crate::top::CountedWord;
use std::cmp::Reverse;
use std::collections::BinaryHeap;

const WORDS_MAX: usize = NgramLength::MAX as usize;

/// The ranks of an n-gram's words, zero-padded. These arrays sort in the byte order of the n-grams.
type Ranks = [u32; WORDS_MAX];

/// The merged vocabularies of all threads, with which the partitions that they wrote are counted.
#[derive(Debug)]
pub struct NgramPartitions {
    length: usize,
    lists: Vec<Interner>,
    order: Order,
    /// The initial-letter key of each word, by rank.
    letters: Vec<u8>,
    /// The document index for each text id, or `None` if the input turned out not to be a text.
    texts: Vec<Option<u32>>,
    documents: Vec<Totals>,
    seed: u64,
}

/// Reads the next block that one thread wrote to one partition. Returns false at the end.
pub type Blocks<'a> = Box<dyn FnMut(&mut Vec<u8>) -> bool + 'a>;

impl NgramPartitions {
    /// Merges the counters, whose blocks must all have been taken. `texts` lists the ids of the texts to include, in order.
    pub fn of(counters: Vec<NgramThreadCounter>, texts: &[u32]) -> NgramPartitions {
        let mut numbers = vec![None; texts.iter().max().map_or(0, |last| *last as usize + 1)];
        (0..).zip(texts).for_each(|(document, text)| numbers[*text as usize] = Some(document));
        let mut documents = vec![Totals::default(); texts.len()];
        let (mut lists, mut length) = (Vec::with_capacity(counters.len()), 0);
        for mut counter in counters {
            counter.end();
            for (text, totals) in counter.texts {
                if let Some(document) = numbers.get(text as usize).copied().flatten() {
                    documents[document as usize] += totals;
                }
            }
            length = counter.scanner.length;
            lists.push(counter.scanner.words);
        }
        let order = Order::of(&lists);
        let letters = (0..order.len() as u32).map(|rank| key_of(order.word(&lists, rank, false)) as u8);
        let letters = letters.collect();
        // The seed depends on the whole vocabulary, to resist hash flooding.
        let mut hasher = blake3::Hasher::new();
        lists.iter().for_each(|list| _ = hasher.update(list.text()));
        let seed = hasher.finalize().as_bytes().first_chunk().map_or(1, |bytes| u64::from_le_bytes(*bytes));
        NgramPartitions { length, lists, order, letters, texts: numbers, documents, seed }
    }

    /// Counts partitions until `parts` returns `None`. Each has one block reader per counter, in the order passed to
    /// [`Self::of`].
    pub fn count_partitions<'a>(
        &self,
        parts: &mut dyn FnMut() -> Option<Vec<Blocks<'a>>>,
        stats: &mut NgramStats,
    ) {
        match self.length {
            2 => self.count::<2>(parts, stats),
            3 => self.count::<3>(parts, stats),
            4 => self.count::<4>(parts, stats),
            _ => self.count::<5>(parts, stats),
        }
    }

    #[doc(hidden)] // The released name.
    pub fn look_at<'a>(&self, parts: &mut dyn FnMut() -> Option<Vec<Blocks<'a>>>, stats: &mut NgramStats) {
        self.count_partitions(parts, stats)
    }

    fn count<'a, const WORDS: usize>(
        &self,
        parts: &mut dyn FnMut() -> Option<Vec<Blocks<'a>>>,
        stats: &mut NgramStats,
    ) {
        stats.documents.resize(self.documents.len(), Totals::default());
        let mut slots = Slots::<WORDS>::new(self.seed);
        while let Some(counters) = parts() {
            let streams = counters.into_iter().enumerate();
            let mut streams: Vec<_> = streams.map(|(counter, blocks)| Stream::new(counter, blocks)).collect();
            // Process one text at a time, so that the distinct n-grams of each can be counted.
            while let Some(text) = streams.iter().filter_map(Stream::text::<WORDS>).min() {
                let document = self.texts.get(text as usize).copied().flatten();
                for stream in streams.iter_mut().filter(|stream| stream.text::<WORDS>() == Some(text)) {
                    self.count_text(stream, document, &mut slots, stats);
                }
            }
            slots.drain(|words, count| stats.add(&self.letters, words, count));
        }
    }

    fn count_text<const WORDS: usize>(
        &self,
        stream: &mut Stream<'_>,
        document: Option<u32>,
        slots: &mut Slots<WORDS>,
        stats: &mut NgramStats,
    ) {
        let [inner, last] = self.order.ranks(stream.counter);
        let (mut total, mut unique, mut waiting) = (0, 0, Vec::new());
        stream.at += WORDS * size_of::<u32>();
        loop {
            let ngrams = stream.block[stream.at..].as_chunks::<4>().0.as_chunks::<WORDS>().0;
            let mut ngrams = ngrams.iter().map(|numbers| numbers.map(u32::from_le_bytes));
            let of_text = ngrams.by_ref().take_while(|numbers| numbers[0] != TEXT);
            // Word ids are stored last word first.
            waiting.extend(of_text.map(|numbers| {
                std::array::from_fn::<_, WORDS, _>(|at| {
                    let ranks = if at + 1 == WORDS { last } else { inner };
                    ranks[numbers[WORDS - 1 - at] as usize]
                })
            }));
            stream.at += waiting.len() * WORDS * size_of::<u32>();
            let is_over = stream.at < stream.block.len();
            if let Some(document) = document {
                total += waiting.len() as u64;
                unique += InstructionSet::best().run(AddNgrams { slots, ngrams: &waiting, document });
            }
            waiting.clear();
            if is_over || !stream.next_block() {
                break;
            }
        }
        if let Some(document) = document {
            stats.documents[document as usize] += Totals { total, unique, ..Totals::default() };
        }
    }

    /// Returns an overview with the `top` most frequent n-grams, and the totals of each text.
    pub fn overview(&self, stats: NgramStats, top: usize) -> (Overview, Vec<Totals>) {
        let NgramStats { letters, kept, least, all: _, mut documents, unique, .. } = stats;
        documents.resize(self.documents.len(), Totals::default());
        documents.iter_mut().zip(&self.documents).for_each(|(document, text)| *document += *text);
        let counted = |(count, ranks)| CountedWord { word: self.text(&ranks), count };
        let kept = kept.into_sorted_vec().into_iter().map(|Reverse((count, Reverse(words)))| (count, words));
        let mut words: Vec<CountedWord> = kept.map(counted).collect();
        let max = words.first().cloned();
        words.truncate(top);
        let mut totals = Totals::default();
        documents.iter().for_each(|document| totals += *document);
        totals.unique = unique;
        (Overview { totals, top: words, max, min: least.map(counted), letters }, documents)
    }

    /// Returns the n-grams that reached the minimum count, most frequent first.
    pub fn by_count(&self, stats: NgramStats) -> impl Iterator<Item = (Vec<u8>, u64)> {
        let mut all = stats.all;
        all.sort_unstable_by_key(|(count, ranks)| (Reverse(*count), *ranks));
        all.into_iter().map(|(count, ranks)| (self.text(&ranks), count))
    }

    fn text(&self, ranks: &Ranks) -> Vec<u8> {
        let words = (1..).zip(&ranks[..self.length]);
        let words = words.map(|(at, rank)| self.order.word(&self.lists, *rank, at == self.length));
        words.collect::<Vec<_>>().join(&b' ')
    }
}

/// Accumulates the results of the partitions counted so far.
#[derive(Debug)]
pub struct NgramStats {
    unique: u64,
    letters: Letters,
    kept_max: usize,
    /// The minimum count needed to enter `kept`.
    kept_from: u64,
    /// A min-heap of the most frequent n-grams.
    kept: BinaryHeap<Reverse<(u64, Reverse<Ranks>)>>,
    least: Option<(u64, Ranks)>,
    documents: Vec<Totals>,
    all_from: u64,
    all: Vec<(u64, Ranks)>,
}

impl NgramStats {
    /// Keeps the `top` most frequent n-grams, and all that occur at least `all_from` times.
    pub fn new(top: usize, all_from: u64) -> NgramStats {
        NgramStats {
            unique: 0,
            letters: Letters::default(),
            kept_max: top.max(1),
            kept_from: 0,
            kept: BinaryHeap::new(),
            least: None,
            documents: Vec::new(),
            all_from,
            all: Vec::new(),
        }
    }

    #[inline(always)]
    fn add<const WORDS: usize>(&mut self, letters: &[u8], words: [u32; WORDS], count: u64) {
        let mut ranks = [0; WORDS_MAX];
        ranks[..WORDS].copy_from_slice(&words);
        self.unique += 1;
        self.letters.add_under(letters[words[0] as usize].into(), count);
        if self.least.is_none_or(|least| (count, ranks) < least) {
            self.least = Some((count, ranks));
        }
        if count >= self.all_from {
            self.all.push((count, ranks));
        }
        self.keep(count, ranks);
    }

    #[inline(always)]
    fn keep(&mut self, count: u64, ranks: Ranks) {
        if count < self.kept_from {
            return;
        }
        self.kept.push(Reverse((count, Reverse(ranks))));
        if self.kept.len() > self.kept_max {
            self.kept.pop();
            self.kept_from = self.kept.peek().map_or(0, |Reverse((least, _))| *least);
        }
    }

    /// Merges the results of other partitions.
    pub fn absorb(&mut self, others: NgramStats) {
        self.unique += others.unique;
        self.letters += others.letters;
        self.least = self.least.into_iter().chain(others.least).min();
        others.kept.into_iter().for_each(|Reverse((count, Reverse(ranks)))| self.keep(count, ranks));
        self.documents.resize(self.documents.len().max(others.documents.len()), Totals::default());
        self.documents.iter_mut().zip(others.documents).for_each(|(sum, more)| *sum += more);
        self.all.extend(others.all);
    }
}

/// Reads one thread's blocks, holding one at a time.
struct Stream<'a> {
    counter: usize,
    blocks: Blocks<'a>,
    block: Vec<u8>,
    at: usize,
}

impl<'a> Stream<'a> {
    fn new(counter: usize, blocks: Blocks<'a>) -> Stream<'a> {
        let mut stream = Stream { counter, blocks, block: Vec::new(), at: 0 };
        stream.next_block();
        stream
    }

    /// Loads the next block. Returns false at the end.
    fn next_block(&mut self) -> bool {
        self.at = 0;
        self.block.clear();
        (self.blocks)(&mut self.block)
    }

    /// Returns the id of the next text. The stream must be at a text marker or at its end.
    fn text<const WORDS: usize>(&self) -> Option<u32> {
        let [_, text] = self.block.get(self.at..)?.as_chunks::<4>().0.first_chunk::<2>()?;
        Some(u32::from_le_bytes(*text))
    }
}

/// A hash table with open addressing; at most half of the slots are taken.
struct Slots<const WORDS: usize> {
    slots: Vec<Slot<WORDS>>,
    taken: usize,
    seed: u64,
}

#[derive(Clone, Copy)]
struct Slot<const WORDS: usize> {
    words: [u32; WORDS],
    /// The last document in which the n-gram occurred.
    document: u32,
    /// 0 marks an empty slot.
    count: u64,
}

const INITIAL_SLOTS: usize = 1 << 12;

impl<const WORDS: usize> Slots<WORDS> {
    const EMPTY: Slot<WORDS> = Slot { words: [0; WORDS], document: 0, count: 0 };

    fn new(seed: u64) -> Slots<WORDS> {
        Slots { slots: vec![Slots::EMPTY; INITIAL_SLOTS], taken: 0, seed }
    }

    /// Counts an n-gram, and returns whether it is new in the document.
    #[inline(always)]
    fn add(&mut self, words: [u32; WORDS], hash: u64, document: u32) -> bool {
        let slot = self.find(&words, hash);
        let is_new = slot.count == 0;
        let is_new_there = is_new | (slot.document != document);
        *slot = Slot { words, document, count: slot.count + 1 };
        self.taken += usize::from(is_new);
        if 2 * self.taken > self.slots.len() {
            self.grow();
        }
        is_new_there
    }

    #[inline(always)]
    fn hash(&self, words: &[u32; WORDS]) -> u64 {
        let (pairs, rest) = words.as_chunks();
        let pairs = pairs.iter().map(|[one, other]| u64::from(*one) << 32 | u64::from(*other));
        pairs.chain(rest.iter().map(|word| u64::from(*word))).fold(self.seed, fold)
    }

    /// Returns the n-gram's slot, or the empty slot where it belongs.
    #[inline(always)]
    fn find(&mut self, words: &[u32; WORDS], hash: u64) -> &mut Slot<WORDS> {
        let last = self.slots.len() - 1;
        let mut at = hash as usize & last;
        // One branch instead of two, because which condition holds is unpredictable.
        while !((self.slots[at].count == 0) | (self.slots[at].words == *words)) {
            at = (at + 1) & last;
        }
        &mut self.slots[at]
    }

    #[cold]
    fn grow(&mut self) {
        let larger = vec![Slots::EMPTY; 2 * self.slots.len()];
        for slot in std::mem::replace(&mut self.slots, larger).into_iter().filter(|slot| slot.count > 0) {
            let hash = self.hash(&slot.words);
            *self.find(&slot.words, hash) = slot;
        }
    }

    /// Empties the table into `take`.
    fn drain(&mut self, mut take: impl FnMut([u32; WORDS], u64)) {
        for slot in self.slots.iter_mut().filter(|slot| slot.count > 0) {
            take(slot.words, slot.count);
            *slot = Slots::EMPTY;
        }
        self.taken = 0;
    }
}

/// Counts n-grams of a document, and returns how many are new in it.
struct AddNgrams<'a, const WORDS: usize> {
    slots: &'a mut Slots<WORDS>,
    ngrams: &'a [[u32; WORDS]],
    document: u32,
}

impl<const WORDS: usize> Job for AddNgrams<'_, WORDS> {
    type Output = u64;

    #[inline(always)]
    fn run<S: Simd>(self, simd: S) -> u64 {
        let AddNgrams { slots, ngrams, document } = self;
        let (mut hashes, mut unique) = ([0; AHEAD], 0);
        for ngrams in ngrams.chunks(AHEAD) {
            let last = slots.slots.len() - 1;
            for (hash, words) in hashes.iter_mut().zip(ngrams) {
                *hash = slots.hash(words);
                simd.prefetch(&slots.slots, *hash as usize & last);
            }
            for (hash, words) in hashes.iter().zip(ngrams) {
                unique += u64::from(slots.add(*words, *hash, document));
            }
        }
        unique
    }
}

//! The second phase of a local n-gram count. Each hash partition is counted separately, so only one partition's hash
//! table per thread has to fit in memory.

use super::interner::{Interner, Order};
use super::local::{NgramThreadCounter, PACKED_TEXT, TEXT, unpack};
use super::slots::{Key, Ranks, Slot, Slots};
use crate::engine::{Pool, SINGLE_THREAD};
use crate::letters::{Letters, key_of};
use crate::mode::Mode;
use crate::overview::Overview;
use crate::table::{Table, TableWriter, Totals};
use crate::top::CountedWord;
use std::cmp::Reverse;
use std::collections::BinaryHeap;

/// The n-grams of short texts are counted together, so that their slots can be prefetched.
const WAITING_MIN: usize = 256;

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
        NgramPartitions::on_pool(counters, texts, SINGLE_THREAD)
    }

    /// Like [`Self::of`], but sorts the words on `pool`.
    pub fn on_pool(counters: Vec<NgramThreadCounter>, texts: &[u32], pool: Pool<'_>) -> NgramPartitions {
        let mut numbers = vec![None; texts.iter().max().map_or(0, |last| *last as usize + 1)];
        (0..).zip(texts).for_each(|(document, text)| numbers[*text as usize] = Some(document));
        let mut documents = vec![Totals::default(); texts.len()];
        // Without texts there are no counters, and any length will do.
        let (mut lists, mut length) = (Vec::with_capacity(counters.len()), 2);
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
        let order = Order::on_pool(&lists, pool);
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
        let fits = self.order.len() <= 1 << (u64::BITS / self.length as u32).min(31);
        match (self.length, fits) {
            (2, _) => self.count::<2, u64>(parts, stats),
            (3, true) => self.count::<3, u64>(parts, stats),
            (3, false) => self.count::<3, Ranks>(parts, stats),
            (4, _) => self.count::<4, Ranks>(parts, stats),
            _ => self.count::<5, Ranks>(parts, stats),
        }
    }

    fn count<'a, const WORDS: usize, K: Key>(
        &self,
        parts: &mut dyn FnMut() -> Option<Vec<Blocks<'a>>>,
        stats: &mut NgramStats,
    ) {
        stats.documents.resize(self.documents.len(), Totals::default());
        let (mut slots, mut waiting) = (Slots::<K>::new(self.seed), Vec::new());
        while let Some(counters) = parts() {
            let streams = counters.into_iter().enumerate();
            let mut streams: Vec<_> = streams.map(|(counter, blocks)| Stream::new(counter, blocks)).collect();
            // Process one text at a time, so that the distinct n-grams of each can be counted.
            while let Some(stream) =
                streams.iter_mut().min_by_key(|stream| stream.text).filter(|it| it.text != TEXT)
            {
                self.read::<WORDS, K>(stream, &mut waiting);
                if waiting.len() >= WAITING_MIN {
                    slots.add_all(&mut waiting, &mut stats.documents);
                }
            }
            slots.add_all(&mut waiting, &mut stats.documents);
            stats.add_all::<WORDS, K>(&self.letters, slots.drain());
        }
    }

    /// Takes the n-grams up to the end of the stream's text or block.
    #[inline(always)]
    fn read<const WORDS: usize, K: Key>(&self, stream: &mut Stream<'_>, waiting: &mut Vec<(K, u32)>) {
        let (ranks, before) = (self.order.ranks(stream.counter), waiting.len());
        let document = self.texts.get(stream.text as usize).copied().flatten();
        let (block, to) = (&stream.block[stream.at..], (&mut *waiting, document.unwrap_or(0)));
        let bytes = if WORDS == 3 && stream.is_packed {
            rank_all::<WORDS, 2, K>(block, unpack, ranks, to)
        } else {
            rank_all::<WORDS, WORDS, K>(block, |ids, at| u32::from_le_bytes(ids[at]), ranks, to)
        };
        if document.is_none() {
            waiting.truncate(before);
        }
        stream.advance(bytes);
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

    /// Returns the n-grams that reached the minimum count as a table.
    pub fn table(&self, stats: NgramStats, mode: Mode) -> Table {
        let (mut all, mut writer, mut totals) = (stats.all, TableWriter::new(mode), Totals::default());
        all.sort_unstable_by_key(|(_, ranks)| *ranks);
        all.iter().for_each(|(count, ranks)| _ = writer.push(&self.text(ranks), *count));
        self.documents.iter().for_each(|document| totals += *document);
        writer.into_table(totals.bytes, totals.lines)
    }

    fn text(&self, ranks: &Ranks) -> Vec<u8> {
        let words = (1..).zip(&ranks[..self.length]);
        let words = words.map(|(at, rank)| self.order.word(&self.lists, *rank, at == self.length));
        words.collect::<Vec<_>>().join(&b' ')
    }
}

/// Turns one thread's n-grams into keys, up to the next marker. Returns the bytes used.
#[inline(always)]
fn rank_all<const WORDS: usize, const NUMBERS: usize, K: Key>(
    block: &[u8],
    id: impl Fn(&[[u8; 4]; NUMBERS], usize) -> u32,
    [inner, last]: [&[u32]; 2],
    (keys, document): (&mut Vec<(K, u32)>, u32),
) -> usize {
    let ngrams = block.as_chunks::<4>().0.as_chunks::<NUMBERS>().0;
    let end = ngrams.iter().position(|numbers| u32::from_le_bytes(numbers[0]) >= PACKED_TEXT);
    let ngrams = &ngrams[..end.unwrap_or(ngrams.len())];
    keys.extend(ngrams.iter().map(move |numbers| {
        let rank = |at: usize| if at + 1 == WORDS { last } else { inner }[id(numbers, at) as usize];
        (K::of(std::array::from_fn::<_, WORDS, _>(rank)), document)
    }));
    size_of_val(ngrams)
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

    #[inline(never)]
    fn add_all<const WORDS: usize, K: Key>(&mut self, letters: &[u8], ngrams: &[Slot<K>]) {
        self.unique += ngrams.len() as u64;
        let mut least = (u64::MAX, K::default());
        for &Slot { key, count, .. } in ngrams {
            self.letters.add_under(letters[key.ranks::<WORDS>()[0] as usize].into(), count);
            // Most n-grams tie for the lowest count. `black_box` keeps this as one branch, which is rarely taken.
            if std::hint::black_box((count < least.0) | (count == least.0) & (key < least.1)) {
                least = (count, key);
            }
            if count >= self.all_from {
                self.all.push((count, key.ranks::<WORDS>()));
            }
            if count >= self.kept_from {
                self.keep(count, key.ranks::<WORDS>());
            }
        }
        let least = ngrams.first().map(|_| (least.0, least.1.ranks::<WORDS>()));
        self.least = self.least.into_iter().chain(least).min();
    }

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
    /// The text of the next n-gram, or [`TEXT`] at the end.
    text: u32,
    is_packed: bool,
}

impl<'a> Stream<'a> {
    fn new(counter: usize, blocks: Blocks<'a>) -> Stream<'a> {
        let mut stream = Stream { counter, blocks, block: Vec::new(), at: 0, text: TEXT, is_packed: false };
        stream.advance(0);
        stream
    }

    /// Moves on to the next block, and past the marker of a text, if one of them follows.
    #[inline(always)]
    fn advance(&mut self, bytes: usize) {
        self.at += bytes;
        if self.at == self.block.len() {
            self.at = 0;
            self.block.clear();
            if !(self.blocks)(&mut self.block) {
                self.text = TEXT;
                return;
            }
        }
        if let [first, text, ..] = self.block[self.at..].as_chunks().0
            && u32::from_le_bytes(*first) >= PACKED_TEXT
        {
            (self.text, self.at) = (u32::from_le_bytes(*text), self.at + size_of::<[u32; 2]>());
            self.is_packed = u32::from_le_bytes(*first) == PACKED_TEXT;
        }
    }
}

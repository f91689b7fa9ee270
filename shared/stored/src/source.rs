//! Stored texts as the [`Store`] of a corpus.

use crate::chosen::no_field;
use crate::cluster::joined;
use crate::counts::Progress;
use crate::seen::{is_pool, separator};
use crate::survey::{Asker, survey};
use crate::{Selected, ServiceResult, refused};
use base::ids::{Hash, JobId};
use base::limits;
use bytes::Bytes;
use corpus::fields::value_of;
use corpus::storage::{self, Chunk, Holders, Machine, Order, Reads, RecentLists, RowTables, Store, Take};
use corpus::{Budget, Content, Corpus, Count, Error, ErrorKind, Join, Text, Texts};
use node::state_machine::{BlockRef, Document, Job};
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, OnceLock};
use words::Mode;

/// The number of words in a text, by content and mode.
static SIZES: Mutex<BTreeMap<(Hash, Mode), u64>> = Mutex::new(BTreeMap::new());

/// Supplies a question with blocks, counts and threads. Its calls block.
pub trait Source: Sync {
    /// The word list of a finished job.
    type Result: Join + Send + 'static;

    /// The cache belongs to the process, so it would make one simulated run depend on others.
    const CACHES_SIZES: bool = true;

    fn budget(&self) -> &dyn Budget;

    /// The server on which the question runs, if it is one.
    fn answerer(&self) -> Option<questions::Answerer> {
        None
    }

    /// How many a pass over the texts uses, unless memory is short.
    fn threads(&self) -> usize {
        1
    }

    /// Runs `work` once on each of these.
    fn on_threads(
        &self,
        _threads: usize,
        work: &(dyn Fn() -> Result<(), Error> + Sync),
    ) -> Result<(), Error> {
        work()
    }

    /// Yields each of these blocks, in order.
    fn read(&self, blocks: Vec<BlockRef>) -> impl Iterator<Item = ServiceResult<Bytes>> + Send;

    /// Set if the holders of the texts can be asked.
    fn asker(&self) -> Option<&dyn Asker> {
        None
    }

    /// The word tables of rows that it has ready.
    fn row_tables(&self, _mode: Mode) -> Option<Arc<RowTables>> {
        None
    }

    /// Says that a question lacked the word tables of the groups with these blocks, so that the next one may have them.
    fn want_row_tables(&self, _mode: Mode, _groups: Vec<Vec<BlockRef>>) {}

    /// The jobs whose results a question may use.
    fn jobs(&self) -> ServiceResult<Vec<Job>>;

    fn result(&self, job: &Arc<Job>) -> ServiceResult<Self::Result>;
}

/// Work on a corpus, which keeps its result itself.
pub(crate) type Work<'a> = &'a mut dyn FnMut(&Corpus<'_>) -> Result<(), Error>;

fn content_of(blocks: &[BlockRef]) -> Option<Content> {
    let mut content = Content::default();
    let mut start = 0;
    for block in blocks {
        content.add(start, block.hash, block.bytes.into());
        start += u64::from(block.bytes);
    }
    (start > 0).then_some(content)
}

/// Stands for the content of a text, or for the texts of a group of rows.
pub fn digest_of(blocks: &[BlockRef]) -> Hash {
    Hash::of(&blocks.iter().flat_map(|block| *block.hash.as_bytes()).collect::<Vec<_>>())
}

pub(crate) struct StoredCorpus<'a, S> {
    source: &'a S,
    selected: &'a Selected,
    threads: usize,
    has_used_threads: AtomicBool,
    key: OnceLock<JobId>,
    row_tables: Option<Arc<RowTables>>,
}

impl<'a, S: Source> StoredCorpus<'a, S> {
    pub fn new(source: &'a S, selected: &'a Selected) -> Self {
        let threads = source.threads();
        StoredCorpus {
            source,
            selected,
            threads,
            has_used_threads: AtomicBool::new(false),
            key: OnceLock::new(),
            row_tables: source.row_tables(selected.mode),
        }
    }

    /// Lends the texts to `work` as the client sees them.
    pub fn lend(self, work: Work<'_>) -> ServiceResult<()> {
        if self.selected.hides_rows {
            return self.lend_rows(&mut |corpus| corpus.with_whole_tables(&mut *work));
        }
        self.lend_rows(work)
    }

    /// Each thread holds words or texts of its own. Work that runs out of memory therefore starts over with fewer, so that a machine
    /// with more cores refuses no more.
    pub fn lend_rows(mut self, work: Work<'_>) -> ServiceResult<()> {
        loop {
            let outcome = work(&Corpus::of_store(&self, self.texts(), self.selected.mode));
            let is_too_large = outcome.as_ref().is_err_and(|error| error.kind == ErrorKind::TooLarge);
            if !is_too_large || self.threads == 1 || !self.has_used_threads.load(Relaxed) {
                self.want_row_tables();
                return outcome.map_err(refused);
            }
            self.threads = self.threads.div_ceil(4);
        }
    }

    fn want_row_tables(&self) {
        let has_table =
            |blocks: &[BlockRef]| self.row_tables.as_ref().is_some_and(|it| it.has(digest_of(blocks)));
        let groups = self.selected.groups().map(|group| self.selected.tables.text_blocks(group));
        let lacking: Vec<_> = groups.filter(|blocks| !has_table(blocks)).map(<[_]>::to_vec).collect();
        if !lacking.is_empty() {
            self.source.want_row_tables(self.selected.mode, lacking);
        }
    }

    fn texts(&self) -> Texts {
        let Selected { documents, fields, tables, rows, .. } = self.selected;
        let text = |Document { id, name, bytes, blocks, .. }: &Document| Text {
            id: id.to_string(),
            name: name.clone(),
            fields: Arc::new(fields.get(id).cloned().unwrap_or_default()),
            bytes: *bytes,
            content: content_of(blocks),
            part: None,
        };
        Texts::new(documents.iter().map(text).collect(), &tables.rows, rows)
    }

    fn size_key(&self, text: usize) -> (Hash, Mode) {
        (digest_of(&self.selected.documents[text].blocks), self.selected.mode)
    }

    /// See [`Store::chunks`].
    fn pieces(&self, texts: &[usize], start: u64) -> Vec<Piece> {
        let mut pieces = Vec::new();
        for &text in texts {
            let blocks = &self.selected.documents[text].blocks;
            let last = blocks.len().saturating_sub(1);
            let mut offset = 0;
            for index in 0..=last {
                let block = blocks.get(index).copied();
                pieces.push(Piece { text, offset, block, is_last: index == last });
                offset += block.map_or(0, |block| u64::from(block.bytes));
            }
        }

        // It starts one block early, for the left context of a hit.
        let begun =
            pieces.partition_point(|piece| Some(&piece.text) == texts.first() && piece.offset <= start);
        pieces.split_off(begun.saturating_sub(2))
    }
}

struct Piece {
    text: usize,
    offset: u64,
    /// `None` if the text is empty.
    block: Option<BlockRef>,
    is_last: bool,
}

impl<S: Source> Machine for StoredCorpus<'_, S> {
    fn budget(&self) -> &dyn Budget {
        self.source.budget()
    }

    fn limits_memory(&self) -> bool {
        true
    }

    fn threads(&self) -> usize {
        self.threads
    }

    fn on_threads(&self, threads: usize, work: &(dyn Fn() -> Result<(), Error> + Sync)) -> Result<(), Error> {
        self.has_used_threads.fetch_or(threads > 1, Relaxed);
        self.source.on_threads(threads, work)
    }
}

impl<S: Source> storage::Source for StoredCorpus<'_, S> {
    fn machine(&self) -> &dyn Machine {
        self
    }

    fn values_everywhere(&self, field: &str) -> Vec<String> {
        self.selected.fields.values().filter_map(|fields| value_of(fields, field).cloned()).collect()
    }

    fn no_field(&self, message: String) -> Error {
        Error::of_storage(no_field(&self.selected.fields, &self.selected.tables, &message))
    }
}

impl<S: Source> Store for StoredCorpus<'_, S> {
    fn chunks(&self, texts: &[usize], start: u64) -> Reads<'_, Chunk> {
        let pieces = self.pieces(texts, start);
        let stored = pieces.iter().filter_map(|piece| piece.block).filter(|block| *block != separator());
        let mut blocks = self.source.read(stored.collect());
        Box::new(pieces.into_iter().map(move |Piece { text, offset, block, is_last }| {
            let bytes = match block {
                Some(block) if block == separator() => Bytes::from_static(rows::ROW_END),
                Some(_) => blocks.next().transpose().map_err(Error::of_storage)?.unwrap_or_default(),
                None => Bytes::new(),
            };
            Ok(Chunk { text, offset, bytes, is_last })
        }))
    }

    fn groups(&self, groups: &[usize]) -> Reads<'_, Bytes> {
        let wanted: Vec<&[BlockRef]> =
            groups.iter().map(|group| self.selected.tables.text_blocks(*group)).collect();
        let mut blocks = self.source.read(wanted.concat());
        Box::new(wanted.into_iter().map(move |own| {
            let pieces: ServiceResult<_> = blocks.by_ref().take(own.len()).collect();
            pieces.map(joined).map_err(Error::of_storage)
        }))
    }

    fn row_tables(&self) -> Option<&RowTables> {
        self.row_tables.as_deref()
    }

    fn group_key(&self, group: usize) -> Option<Hash> {
        Some(digest_of(self.selected.tables.text_blocks(group)))
    }

    fn holders(&self) -> Option<&dyn Holders> {
        self.source.asker().map(|_| self as _)
    }

    fn finished_count(&self, length: u8) -> Result<Option<Arc<dyn Count + Send>>, Error> {
        let selected = self.selected;
        let job = match &selected.count {
            _ if length != selected.length => None,
            Progress::Done(job) => Some(job.clone()),
            Progress::Open if selected.prefers_job() => {
                selected.newest_count(self.source.jobs().map_err(Error::of_storage)?)
            }
            Progress::Open | Progress::Wanted(_) | Progress::Here => None,
        };
        let result = job.map(|job| self.source.result(&job)).transpose().map_err(Error::of_storage)?;
        Ok(result.map(|result| Arc::new(result) as _))
    }

    fn key(&self) -> Option<JobId> {
        Some(*self.key.get_or_init(|| self.selected.key()))
    }

    fn recent_lists(&self) -> Option<&RecentLists> {
        Some(&self.selected.tables.recent_lists)
    }

    fn known_size(&self, text: usize) -> Option<u64> {
        let key = self.size_key(text);
        SIZES.lock().get(&key).copied()
    }

    fn note_size(&self, text: usize, words: u64) {
        if !S::CACHES_SIZES {
            return;
        }
        let key = self.size_key(text);
        let mut sizes = SIZES.lock();
        if sizes.len() >= limits::SIZES_KNOWN_MAX {
            sizes.clear();
        }
        sizes.insert(key, words);
    }
}

impl<S: Source> Holders for StoredCorpus<'_, S> {
    fn have(&self, text: usize) -> bool {
        !is_pool(&self.selected.documents[text])
    }

    fn are_faster(&self) -> bool {
        self.source.asker().is_some_and(Asker::has_other_machines)
    }

    fn survey(&self, order: &Order, take: Take<'_>) -> Result<bool, Error> {
        let Some(asker) = self.source.asker() else { return Ok(false) };
        survey(asker, self.selected, order, take).map_err(Error::of_storage)
    }
}

/// Groups blocks into requests of about `bytes`: one large block, or many small ones. Each counts as its size plus `cost`.
pub fn batches(blocks: &[BlockRef], bytes: u32, cost: u32) -> Vec<Vec<BlockRef>> {
    let mut filled = 0;
    let batches = blocks.chunk_by(|block, _| {
        filled += cost + block.bytes;
        filled = if filled < bytes { filled } else { 0 };
        filled > 0
    });
    batches.map(<[_]>::to_vec).collect()
}

/// The blocks that have some of these bytes of their text, each with its share.
pub fn parts_of(blocks: &[BlockRef], bytes: Range<u64>) -> impl Iterator<Item = (BlockRef, Range<usize>)> {
    let mut next = 0;
    blocks.iter().filter_map(move |&block| {
        let first = next;
        next += u64::from(block.bytes);
        let [from, to] = [bytes.start, bytes.end].map(|at| (at.clamp(first, next) - first) as usize);
        (from < to).then_some((block, from..to))
    })
}

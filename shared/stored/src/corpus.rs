//! Stored texts as a [`Corpus`].

use crate::chosen::no_field;
use crate::cluster::joined;
use crate::seen::{is_pool, separator};
use crate::tables::Tables;
use crate::{Selected, ServiceResult};
use base::ids::{Hash, JobId};
use base::limits;
use bytes::Bytes;
use node::api::{ErrorCode, RequestError};
use node::state_machine::{BlockRef, Document};
use parking_lot::Mutex;
use questions::fields::value_of;
use questions::row_groups::{GroupReader, Rows};
use questions::survey::{Order, Take};
use questions::{Budget, Content, Corpus, Count, ErrorKind, Scan, Text, vocabulary};
use search::{Segment, Segmenter};
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use words::{Mode, Table};

/// The number of words in a text, by content and mode.
static SIZES: Mutex<BTreeMap<(Hash, Mode), u64>> = Mutex::new(BTreeMap::new());

/// Why a question about stored texts failed.
#[derive(Debug)]
pub struct CorpusError(pub RequestError);

type Result<T> = std::result::Result<T, CorpusError>;

impl From<RequestError> for CorpusError {
    fn from(error: RequestError) -> CorpusError {
        CorpusError(error)
    }
}

impl From<questions::Error> for CorpusError {
    fn from(error: questions::Error) -> CorpusError {
        let code = match error.kind {
            ErrorKind::Invalid => ErrorCode::BadRequest,
            ErrorKind::NotFound => ErrorCode::NotFound,
            ErrorKind::TooLarge => ErrorCode::TooLarge,
        };
        RequestError { code, message: error.message, hint: error.hint.to_owned() }.into()
    }
}

/// Supplies a question with blocks, counts and threads. Its calls block.
pub trait Source: Sync {
    type Count: Count;

    /// The cache belongs to the process, so it would make one simulated run depend on others.
    const CACHES_SIZES: bool = true;

    fn budget(&self) -> &dyn Budget;

    /// How many a scan uses, unless memory is short.
    fn threads(&self) -> usize {
        1
    }

    /// Runs `work` once on each of these.
    fn on_threads<T: Send>(&self, _threads: usize, work: impl Fn() -> Result<T> + Sync) -> Result<Vec<T>> {
        Ok(vec![work()?])
    }

    /// Yields each of these blocks, in order.
    fn read(&self, blocks: Vec<BlockRef>) -> impl Iterator<Item = ServiceResult<Bytes>> + Send;

    /// See [`Corpus::survey`].
    fn survey(&self, _texts: &[Document], _order: &Order, _take: Take<'_>) -> Result<bool> {
        Ok(false)
    }

    /// See [`Corpus::surveys_rows`].
    fn surveys_rows(&self) -> bool {
        false
    }

    /// Has the holders of the groups that an order names answer it.
    fn survey_rows(&self, _tables: &Tables, _order: &Order, _take: Take<'_>) -> Result<bool> {
        Ok(false)
    }

    /// See [`Corpus::finished_count`].
    fn finished_count(&self, texts: &Selected) -> Result<Option<Self::Count>>;
}

/// A document without blocks is empty, or stands for rows.
fn content_of(blocks: &[BlockRef]) -> Option<Content> {
    let mut content = Content::default();
    let mut start = 0;
    for block in blocks {
        content.add(start, block.hash, block.bytes.into());
        start += u64::from(block.bytes);
    }
    (start > 0).then_some(content)
}

pub struct StoredCorpus<F> {
    source: F,
    selected: Selected,
    texts: Vec<Text>,
    rows: Option<Rows>,
    /// Of a scan.
    threads: usize,
    has_scanned: AtomicBool,
}

impl<F: Source> StoredCorpus<F>
where
    CorpusError: From<<F::Count as Count>::Error>,
{
    pub fn new(source: F, selected: Selected) -> Self {
        let texts = selected.documents.iter().map(|Document { id, name, blocks, .. }| {
            let fields = Arc::new(selected.fields.get(id).cloned().unwrap_or_default());
            Text { id: id.to_string(), name: name.clone(), fields, content: content_of(blocks) }
        });
        let threads = source.threads();
        let mut rows = selected.tables.in_order(&selected.rows, &selected.documents);
        if let Some(rows) = &mut rows {
            rows.listed_max = selected.listed_max;
        }
        StoredCorpus {
            source,
            rows,
            texts: texts.collect(),
            selected,
            threads,
            has_scanned: AtomicBool::new(false),
        }
    }

    /// Lets the word list of its rows have a cursor. See [`Selected::key`].
    pub fn with_key(mut self, key: Option<JobId>) -> Self {
        self.rows.iter_mut().for_each(|rows| rows.key = key);
        self
    }

    /// Each thread of a scan holds words or texts of its own. A question that runs out of memory therefore starts over with fewer, so
    /// that a machine with more cores refuses no more.
    pub fn answer<T>(mut self, ask: impl Fn(&Self) -> Result<T>) -> Result<T> {
        loop {
            let answer = ask(&self);
            let is_too_large =
                matches!(&answer, Err(CorpusError(error)) if error.code == ErrorCode::TooLarge);
            if !is_too_large || self.threads == 1 || !self.has_scanned.load(Relaxed) {
                return answer;
            }
            self.threads = self.threads.div_ceil(4);
        }
    }

    fn size_key(&self, text: usize) -> (Hash, Mode) {
        let blocks = self.selected.documents[text].blocks.iter();
        (Hash::of(&blocks.flat_map(|block| *block.hash.as_bytes()).collect::<Vec<_>>()), self.mode())
    }

    /// The blocks from a text and byte on. It starts one block early, for the left context of a hit.
    fn pieces(&self, (first, at): (usize, u64)) -> Vec<Piece> {
        let mut pieces = Vec::new();
        for (text, document) in self.selected.documents.iter().enumerate().skip(first) {
            let (mut offset, last) = (0, document.blocks.len().saturating_sub(1));
            for index in 0..=last {
                let block = document.blocks.get(index).copied();
                pieces.push(Piece { text, offset, block, is_last: index == last });
                offset += block.map_or(0, |block| u64::from(block.bytes));
            }
        }
        let begun = pieces.partition_point(|piece| piece.text == first && piece.offset <= at);
        pieces.split_off(begun.saturating_sub(2))
    }

    /// The word list of the texts. It starts no job.
    pub fn count(&self) -> Result<Table> {
        vocabulary(self)
    }
}

struct Piece {
    text: usize,
    offset: u64,
    /// `None` if the text is empty.
    block: Option<BlockRef>,
    is_last: bool,
}

impl<F: Source> Corpus for StoredCorpus<F>
where
    CorpusError: From<<F::Count as Count>::Error>,
{
    type Error = CorpusError;
    type Count = F::Count;
    const LIMITS_MEMORY: bool = true;

    fn mode(&self) -> Mode {
        self.selected.mode
    }

    fn budget(&self) -> &dyn Budget {
        self.source.budget()
    }

    fn texts(&self) -> Option<&[Text]> {
        Some(&self.texts)
    }

    /// Threads take segments in turn, across texts. The last thread to release a text's state ends that text.
    fn scan<S: Send + Sync, T: Send>(
        &self,
        scan: &Scan,
        begin: impl Fn(Option<usize>) -> S + Sync,
        add: impl Fn(&S, &Segment) -> std::result::Result<(), questions::Error> + Sync,
        end: impl Fn(S) -> std::result::Result<T, questions::Error> + Sync,
    ) -> Result<Vec<(Text, T)>> {
        let pieces = self.pieces(scan.start);
        let stored = pieces.iter().filter_map(|piece| piece.block).filter(|block| *block != separator());
        let blocks = self.source.read(stored.collect());
        let reading = Mutex::new((pieces.into_iter(), blocks, None));
        let next = || -> Result<_> {
            let (pieces, blocks, current) = &mut *reading.lock();
            while !scan.stop.load(Relaxed)
                && let Some(Piece { text, offset, block, is_last }) = pieces.next()
            {
                let block = if block == Some(separator()) {
                    Bytes::from_static(rows::ROW_END)
                } else {
                    block.and_then(|_| blocks.next()).transpose()?.unwrap_or_default()
                };
                let (state, segmenter) = current.get_or_insert_with(|| {
                    (Arc::new(begin(Some(text))), Segmenter::from_position(&scan.query, scan.span, offset))
                });
                if is_last {
                    let last = current
                        .take()
                        .map(|(state, rest)| rest.finish_with(&block).map(|segment| (text, state, segment)));
                    return Ok(last.transpose().map_err(questions::Error::from)?);
                }
                if let Some(segment) = segmenter.push(&block).map_err(questions::Error::from)? {
                    return Ok(Some((text, state.clone(), segment)));
                }
            }
            Ok(None)
        };

        let work = || -> Result<_> {
            let mut results = Vec::new();
            while let Some((text, state, segment)) = next()? {
                // Stop before releasing the state, or another thread could end an incomplete text.
                add(&state, &segment).inspect_err(|_| scan.stop.store(true, Relaxed))?;
                if let Some(state) = Arc::into_inner(state).filter(|_| !scan.stop.load(Relaxed)) {
                    results.push((text, end(state)?));
                }
            }
            Ok(results)
        };

        self.has_scanned.store(true, Relaxed);
        let results = self
            .source
            .on_threads(self.threads, || work().inspect_err(|_| scan.stop.store(true, Relaxed)))?;
        let mut results: Vec<_> = results.into_iter().flatten().collect();
        results.sort_unstable_by_key(|(text, _)| *text);
        Ok(results.into_iter().map(|(text, result)| (self.texts[text].clone(), result)).collect())
    }

    fn survey(&self, order: &Order, take: Take<'_>) -> Result<bool> {
        if order.reads_rows {
            return self.source.survey_rows(&self.selected.tables, order, take);
        }
        if self.selected.documents.iter().any(is_pool) {
            return Ok(false);
        }
        self.source.survey(&self.selected.documents, order, take)
    }

    fn field(&self, name: &str) -> Result<Vec<Option<String>>> {
        let values: Vec<_> = self.texts.iter().map(|text| value_of(&text.fields, name).cloned()).collect();
        let has_texts = !values.is_empty() || self.rows.is_some();
        if has_texts
            && values.iter().all(Option::is_none)
            && !self.rows.as_ref().is_some_and(|rows| rows.has_field(name))
        {
            let message = format!("none of these texts has the field \"{name}\"");
            return Err(no_field(&self.selected.fields, &self.selected.tables, &message).into());
        }
        Ok(values)
    }

    fn values_everywhere(&self, name: &str) -> Vec<String> {
        self.selected.fields.values().filter_map(|fields| value_of(fields, name).cloned()).collect()
    }

    fn bytes(&self) -> Option<u64> {
        Some(
            self.selected
                .documents
                .iter()
                .map(|text| text.bytes)
                .chain(self.rows.as_ref().map(Rows::bytes))
                .sum(),
        )
    }

    fn finished_count(&self) -> Result<Option<F::Count>> {
        if self.rows.is_some() { Ok(None) } else { self.source.finished_count(&self.selected) }
    }

    fn rows(&self) -> Option<&Rows> {
        self.rows.as_ref()
    }

    fn surveys_rows(&self) -> bool {
        self.source.surveys_rows()
    }

    fn read_groups(&self, groups: &[usize], read: GroupReader<'_>) -> Result<()> {
        let tables = &self.selected.tables;
        let blocks =
            self.source.read(groups.iter().flat_map(|group| tables.text_blocks(*group)).copied().collect());
        let reading = Mutex::new((groups.iter(), blocks));
        let has_failed = AtomicBool::new(false);
        let next = || -> ServiceResult<Option<(usize, Bytes)>> {
            let (groups, blocks) = &mut *reading.lock();
            let Some(group) = groups.next().filter(|_| !has_failed.load(Relaxed)) else { return Ok(None) };
            let pieces =
                blocks.by_ref().take(tables.text_blocks(*group).len()).collect::<ServiceResult<_>>()?;
            Ok(Some((*group, joined(pieces))))
        };

        let work = || -> Result<()> {
            let mut outcome = Ok(());
            read(&mut std::iter::from_fn(|| next().map_err(|error| outcome = Err(error)).ok()?))?;
            Ok(outcome?)
        };
        self.has_scanned.store(true, Relaxed);
        let threads = self.threads.min(groups.len());
        self.source.on_threads(threads, || work().inspect_err(|_| has_failed.store(true, Relaxed))).map(drop)
    }

    fn cached_size(&self, text: usize) -> Option<u64> {
        let key = self.size_key(text);
        SIZES.lock().get(&key).copied()
    }

    fn cache_size(&self, text: usize, words: u64) {
        if !F::CACHES_SIZES {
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

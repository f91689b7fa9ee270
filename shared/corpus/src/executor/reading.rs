//! Reads texts on the threads of this machine.

use super::counting::TextCounter;
use super::kept::{Entry, Kept};
use super::work::decode_group;
use crate::corpus::Origin;
use crate::storage::{Chunk, Reads, Store, Stream, Visit};
use crate::tasks::Pick;
use crate::{Classes, Content, Corpus, Error, NONE, Scan, Text};
use base::ids::Hash;
use parking_lot::Mutex;
use search::{Segment, Segmenter};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

/// Texts of a stream count as equal if they agree in their size, and in this much of each segment. Hashing all would slow a search down.
const HASHED_BYTES_MAX: usize = 8 << 10;

type Add<'a, S> = &'a (dyn Fn(&S, &Segment) -> Result<(), Error> + Sync);
type End<'a, S, T> = &'a (dyn Fn(S) -> Result<T, Error> + Sync);
type Begin<'a, 'v> = &'a (dyn Fn(Pick) -> Box<dyn Visit + 'v> + Sync);

/// One pass over the single texts.
pub struct Pass<'a> {
    pub scan: &'a Scan,
    /// The texts to read from a store. A stream reads all, and does not know their indexes meanwhile.
    pub picks: &'a [Pick],
    /// Ends a pass over a store early. The segments that were added then have no gaps, but the last texts may not have ended.
    pub has_enough: &'a (dyn Fn() -> bool + Sync),
}

impl Corpus<'_> {
    /// Reads the texts for what no task can tell, such as the order of their words. Returns the index and the result of each, in order.
    ///
    /// `begin` creates the state for a text. `add` is called with each segment, on any thread and in any order. `end` turns the state into
    /// the result. A file that proves unreadable halfway has its state dropped, so only `end` may add to an overall result.
    pub fn read<S: Send + Sync, T: Send>(
        &self,
        scan: &Scan,
        classes: Option<&Classes>,
        begin: &(dyn Fn() -> S + Sync),
        add: Add<'_, S>,
        end: End<'_, S, T>,
    ) -> Result<Vec<(usize, T)>, Error> {
        let picks: Vec<Pick> =
            self.known_texts().iter().flat_map(|it| it.picks_of_singles(classes)).collect();
        let mut results =
            self.read_singles(&Pass { scan, picks: &picks, has_enough: &|| false }, &|_| begin(), add, end)?;
        let Some(store) = self.store() else {
            results.retain(|(index, _)| classes.is_none_or(|classes| classes.of_texts[*index] != NONE));
            return Ok(results);
        };

        let texts = self.texts()?;
        let results = Mutex::new(results);
        read_groups(store, &texts.groups_with(classes), &|_| true, &|group, encoded| {
            self.budget().checkpoint()?;
            let picks: Vec<Pick> = texts.picks_of_group(group, classes).collect();
            let rows = decode_group(encoded, &picks)?;
            for pick in picks {
                let state = begin();
                add(&state, &Segment::whole(rows.row(pick.position as usize).to_vec()))?;
                let result = end(state)?;
                results.lock().push((pick.index as usize, result));
            }
            Ok(())
        })?;

        let mut results = results.into_inner();
        results.sort_by_key(|(index, _)| *index);
        Ok(results)
    }

    /// Like [`Corpus::read`], but passes each text to `take` in one piece. `hold` is told how much more memory that needs.
    pub fn read_whole<T: Send>(
        &self,
        classes: Option<&Classes>,
        hold: &(dyn Fn(usize) -> Result<(), Error> + Sync),
        take: End<'_, Vec<u8>, T>,
    ) -> Result<Vec<(usize, T)>, Error> {
        let add = |text: &Mutex<Vec<u8>>, segment: &Segment| {
            let start = segment.start() as usize;
            let own = segment.own();
            hold(own.len())?;

            let mut text = text.lock();
            let length = text.len().max(start + own.len());
            text.resize(length, 0);
            text[start..][..own.len()].copy_from_slice(own);
            Ok(())
        };
        self.read(&Scan::all_words(self.mode()), classes, &Mutex::default, &add, &|text| {
            take(text.into_inner())
        })
    }

    pub(super) fn read_singles<S: Send + Sync, T: Send>(
        &self,
        pass: &Pass<'_>,
        begin: &(dyn Fn(Pick) -> S + Sync),
        add: Add<'_, S>,
        end: End<'_, S, T>,
    ) -> Result<Vec<(usize, T)>, Error> {
        let results = Mutex::new(Vec::new());
        let ended = self.visit_singles(pass, &|pick| {
            Box::new(Typed { state: begin(pick), add, end, results: &results })
        })?;

        let mut results = results.into_inner();
        Ok(ended.into_iter().filter_map(|(index, at)| Some((index, results[at].take()?))).collect())
    }

    /// Returns the index of each text that has ended, with what its visit has ended with.
    fn visit_singles(&self, pass: &Pass<'_>, begin: Begin<'_, '_>) -> Result<Vec<(usize, usize)>, Error> {
        match self.origin {
            Origin::Store(store) => visit_store(store, pass, begin),
            Origin::Stream(stream) => self.visit_stream(stream, pass.scan, begin),
        }
    }

    /// The counts of each text of a stream. Unless an earlier pass has kept them, this takes one.
    pub(crate) fn kept_words(&self, stream: &dyn Stream) -> Result<&Kept, Error> {
        if self.words.kept.get().is_none() {
            self.will_count();
            self.visit_stream(stream, &Scan::all_words(self.mode()), &|_| Box::new(Idle))?;
        }
        Ok(self.words.kept.get().expect("the pass has kept them"))
    }

    fn visit_stream(
        &self,
        stream: &dyn Stream,
        scan: &Scan,
        begin: Begin<'_, '_>,
    ) -> Result<Vec<(usize, usize)>, Error> {
        if self.known_texts().is_some() {
            stream.check_rereadable()?;
        }
        let is_counting = self.words.are_wanted.load(Relaxed) && self.words.kept.get().is_none();
        let listing = Listing {
            corpus: self,
            kept: is_counting.then(|| Kept::new(self.machine())),
            arrivals: Mutex::default(),
        };
        let found = stream.read(scan, &|| {
            let counter = is_counting.then(|| TextCounter::new(self.mode(), self.length()));
            Box::new(Arriving {
                listing: &listing,
                visit: begin(Pick::default()),
                content: Mutex::default(),
                counter,
            })
        })?;

        let arrivals = listing.arrivals.into_inner();
        let arrivals: Vec<&Arrival> = found.iter().map(|(_, at)| &arrivals[*at]).collect();
        let measured = |((text, _), arrival): ((Text, usize), &&Arrival)| Text {
            bytes: arrival.content.bytes,
            content: Some(arrival.content).filter(|content| content.bytes > 0),
            ..text
        };
        self.note_texts(found.into_iter().zip(&arrivals).map(measured).collect())?;

        if let Some(mut kept) = listing.kept {
            kept.entries = arrivals.iter().filter_map(|arrival| arrival.entry).collect();
            self.words.kept.get_or_init(|| kept);
        }
        Ok(arrivals.iter().map(|arrival| arrival.result).enumerate().collect())
    }
}

/// A visit that files its result in a list.
struct Typed<'a, S, T> {
    state: S,
    add: Add<'a, S>,
    end: End<'a, S, T>,
    results: &'a Mutex<Vec<Option<T>>>,
}

impl<S: Send + Sync, T: Send> Visit for Typed<'_, S, T> {
    fn add(&self, segment: &Segment) -> Result<(), Error> {
        (self.add)(&self.state, segment)
    }

    fn end(self: Box<Self>) -> Result<usize, Error> {
        let result = (self.end)(self.state)?;
        let mut results = self.results.lock();
        results.push(Some(result));
        Ok(results.len() - 1)
    }
}

/// The visit of a pass that only lists and counts.
struct Idle;

impl Visit for Idle {
    fn add(&self, _: &Segment) -> Result<(), Error> {
        Ok(())
    }

    fn end(self: Box<Self>) -> Result<usize, Error> {
        Ok(0)
    }
}

/// What a pass over a stream learns about its texts, beside the work for which it reads them.
struct Listing<'a> {
    corpus: &'a Corpus<'a>,
    kept: Option<Kept>,
    /// In the order in which the texts end.
    arrivals: Mutex<Vec<Arrival>>,
}

struct Arrival {
    result: usize,
    content: Content,
    entry: Option<Entry>,
}

struct Arriving<'a> {
    listing: &'a Listing<'a>,
    visit: Box<dyn Visit + 'a>,
    content: Mutex<Content>,
    counter: Option<TextCounter>,
}

impl Visit for Arriving<'_> {
    fn add(&self, segment: &Segment) -> Result<(), Error> {
        let own = segment.own();
        if !own.is_empty() {
            let hash = Hash::of(&own[..own.len().min(HASHED_BYTES_MAX)]);
            self.content.lock().add(segment.start(), hash, own.len() as u64);
        }
        if let Some(counter) = &self.counter {
            self.listing.corpus.check_memory(counter.add(segment)?)?;
        }
        self.visit.add(segment)
    }

    fn end(self: Box<Self>) -> Result<usize, Error> {
        let Arriving { listing, visit, content, counter } = *self;
        let mut entry = None;
        if let Some((kept, counter)) = listing.kept.as_ref().zip(counter) {
            entry = Some(kept.put(listing.corpus, counter.finish()?)?);
        }
        let arrival = Arrival { result: visit.end()?, content: content.into_inner(), entry };

        let mut arrivals = listing.arrivals.lock();
        arrivals.push(arrival);
        Ok(arrivals.len() - 1)
    }
}

/// A text that threads are working on, with its index. The last thread to release it ends it.
type Shared<'v> = Arc<(usize, Box<dyn Visit + 'v>)>;

/// Cuts the chunks of a store into segments.
struct Cutter<'a, 'v> {
    pass: &'a Pass<'a>,
    begin: Begin<'a, 'v>,
    /// `None` once the wanted bytes have been read.
    chunks: Option<Reads<'a, Chunk>>,
    open: Option<(Shared<'v>, Segmenter)>,
}

impl<'v> Cutter<'_, 'v> {
    fn next(&mut self) -> Result<Option<(Shared<'v>, Segment)>, Error> {
        let Pass { scan, picks, .. } = self.pass;
        while let Some(Chunk { text, offset, bytes, is_last }) =
            self.chunks.as_mut().and_then(Iterator::next).transpose()?
        {
            let (visit, mut segmenter) = self.open.take().unwrap_or_else(|| {
                let pick = picks[picks.partition_point(|pick| (pick.position as usize) < text)];
                let visit = Arc::new((pick.index as usize, (self.begin)(pick)));
                (visit, Segmenter::from_position(&scan.query, scan.span, offset))
            });
            if is_last {
                return Ok(Some((visit, segmenter.finish_with(&bytes)?)));
            }

            let segment = segmenter.push(&bytes)?;
            if segment.as_ref().is_some_and(|it| it.start() + it.own().len() as u64 >= scan.bytes.end) {
                self.chunks = None;
            } else {
                self.open = Some((visit.clone(), segmenter));
            }
            if let Some(segment) = segment {
                return Ok(Some((visit, segment)));
            }
        }
        Ok(None)
    }
}

/// Threads take segments in turn, across texts.
fn visit_store(
    store: &dyn Store,
    pass: &Pass<'_>,
    begin: Begin<'_, '_>,
) -> Result<Vec<(usize, usize)>, Error> {
    if pass.picks.is_empty() {
        return Ok(Vec::new());
    }
    let texts: Vec<usize> = pass.picks.iter().map(|pick| pick.position as usize).collect();
    let chunks = Some(store.chunks(&texts, pass.scan.bytes.start));
    let cutter = Mutex::new(Cutter { pass, begin, chunks, open: None });

    let has_failed = AtomicBool::new(false);
    let next = || {
        let mut cutter = cutter.lock();
        if has_failed.load(Relaxed) || (pass.has_enough)() {
            return Ok(None);
        }
        cutter.next().inspect_err(|_| has_failed.store(true, Relaxed))
    };

    let ended = Mutex::new(Vec::new());
    let work = || {
        while let Some((text, segment)) = next()? {
            // A failure is noted before the text is released, or another thread could end an incomplete text.
            text.1.add(&segment).inspect_err(|_| has_failed.store(true, Relaxed))?;
            if let Some((index, visit)) = Arc::into_inner(text).filter(|_| !has_failed.load(Relaxed)) {
                let result = visit.end().inspect_err(|_| has_failed.store(true, Relaxed))?;
                ended.lock().push((index, result));
            }
        }
        Ok(())
    };
    store.machine().on_threads(store.machine().threads(), &work)?;
    Ok(ended.into_inner())
}

/// Takes the number of a group, and its encoded texts.
type VisitGroup<'a> = dyn Fn(usize, &[u8]) -> Result<(), Error> + Sync + 'a;

/// Threads take groups in turn, until one is not needed.
pub fn read_groups(
    store: &dyn Store,
    groups: &[usize],
    is_needed: &(dyn Fn(usize) -> bool + Sync),
    each: &VisitGroup<'_>,
) -> Result<(), Error> {
    if groups.is_empty() {
        return Ok(());
    }
    let rest =
        Mutex::new(groups.iter().copied().take_while(|group| is_needed(*group)).zip(store.groups(groups)));

    let has_failed = AtomicBool::new(false);
    let next = || if has_failed.load(Relaxed) { None } else { rest.lock().next() };
    let work = || {
        while let Some((group, encoded)) = next() {
            encoded
                .and_then(|encoded| each(group, &encoded))
                .inspect_err(|_| has_failed.store(true, Relaxed))?;
        }
        Ok(())
    };
    store.machine().on_threads(store.machine().threads().min(groups.len()), &work)
}

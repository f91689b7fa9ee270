//! Files as the [`Stream`] of a corpus.

use crate::pieces::{Claim, Pieces};
use crate::{Error, ErrorKind, Fields, Files, Input, on_threads};
use corpus::storage::{Machine, Source, Spool, Stream, Visit};
use corpus::{Scan, Text};
use parking_lot::{Condvar, Mutex};
use search::collation::name_key;
use search::{Segment, Segmenter};
use std::sync::Arc;

/// Keeps the traits of the storage out of the interface of [`Files`].
pub(crate) struct FileStream<'a>(pub &'a Files);

impl Machine for FileStream<'_> {
    fn threads(&self) -> usize {
        self.0.threads
    }

    fn on_threads(
        &self,
        threads: usize,
        work: &(dyn Fn() -> Result<(), corpus::Error> + Sync),
    ) -> Result<(), corpus::Error> {
        on_threads(0..threads, |_| work()).into_iter().collect()
    }

    fn spool(&self) -> Box<dyn Spool> {
        // A word list must also work without a folder for temporary files, as in a read-only container.
        let has_folder = cfg!(not(target_family = "wasm")) && tempfile::tempfile().is_ok();
        Box::new(tempfile::SpooledTempFile::new(if has_folder { 16 << 20 } else { usize::MAX }))
    }
}

impl Source for FileStream<'_> {
    fn machine(&self) -> &dyn Machine {
        self
    }

    fn values_everywhere(&self, field: &str) -> Vec<String> {
        let chosen = self.0.chosen.lock();
        let all = chosen.iter().flat_map(|chosen| &chosen.fields);
        all.filter_map(|fields| value_of(fields, field).cloned()).collect()
    }

    fn no_field(&self, message: String) -> corpus::Error {
        let hint = "take fields from the file names, with a pattern such as 'author year'";
        corpus::Error::of_storage(Error::new(ErrorKind::NoField, message, hint))
    }
}

impl Stream for FileStream<'_> {
    fn read<'v>(
        &self,
        scan: &Scan,
        begin: &(dyn Fn() -> Box<dyn Visit + 'v> + Sync),
    ) -> Result<Vec<(Text, usize)>, corpus::Error> {
        let files = self.0;
        let search = |input: &Input, pieces: &Pieces, threads| {
            let visit = begin();
            for_each_segment(files, input, pieces, scan, threads, &|segment| visit.add(segment))?;
            Ok(visit)
        };
        let found = files.for_each_position(search, |position, visit| (position, visit.end()));
        let mut found = found.map_err(corpus::Error::of_storage)?;
        found.sort_by_cached_key(|text| name_key(&text.name));
        *files.positions.lock() = found.iter().map(|text| text.value.0).collect();

        let mut texts = Vec::new();
        for crate::Text { path, name, fields, value: (_, ended) } in found {
            texts.push((Text { id: path, name, fields: Arc::new(fields), ..Text::default() }, ended?));
        }
        Ok(texts)
    }

    fn bytes(&self) -> Option<u64> {
        self.0.inputs.iter().map(Input::size).sum()
    }

    fn check_rereadable(&self) -> Result<(), corpus::Error> {
        self.0.check_second_pass("these options need").map_err(corpus::Error::of_storage)
    }
}

/// Looks up a field, ignoring case, Unicode normalisation and surrounding space in its name.
pub fn value_of<'a>(fields: &'a Fields, name: &str) -> Option<&'a String> {
    questions::fields::value_of(fields, name)
}

/// The threads read and search in parallel. Only cutting the pieces into segments needs their order.
fn for_each_segment(
    files: &Files,
    input: &Input,
    pieces: &Pieces,
    scan: &Scan,
    threads: usize,
    add: &(dyn Fn(&Segment) -> Result<(), questions::Error> + Sync),
) -> Result<(), Error> {
    let search = |segment: &Segment| add(segment).map_err(|error| unsearchable(input, &error));
    let segmenter = Segmenter::new(&scan.query, scan.span);
    if let Some(text) = pieces.take_if_short() {
        files.advance(&text)?;
        return search(&segmenter.finish_with(&text).map_err(|error| unsearchable(input, &error))?);
    }
    // The next index is `None` once a piece is missing.
    let (order, turn) = (Mutex::new((segmenter, Some(0))), Condvar::new());
    let cut = |index, bytes: &[u8]| {
        let mut order = order.lock();
        turn.wait_while(&mut order, |(_, next)| next.is_some_and(|next| next != index));
        let (segmenter, Some(next)) = &mut *order else { return Ok(None) };
        *next += 1;
        turn.notify_all();
        segmenter.push(bytes).map_err(|error| unsearchable(input, &error))
    };
    let work = |_| {
        let done = files.for_each_piece(input, pieces, Claim::SINGLE, |index, bytes| {
            cut(index, bytes)?.iter().try_for_each(search)
        });
        if done.is_err() {
            order.lock().1 = None;
            turn.notify_all();
        }
        done
    };
    on_threads(0..threads, work).into_iter().collect::<Result<(), _>>()?;
    search(&order.into_inner().0.finish())
}

fn unsearchable(input: &Input, error: &impl std::fmt::Display) -> Error {
    Error::failed(format!("{} cannot be searched: {error}", input.name()))
}

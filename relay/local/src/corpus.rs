//! Files as the corpus of a question.

use crate::pieces::{Claim, Pieces};
use crate::{Error, ErrorKind, Fields, Files, Input, on_threads};
use parking_lot::{Condvar, Mutex};
use questions::{Corpus, Scan, Spool, Text};
use search::collation::name_key;
use search::{Segment, Segmenter};
use std::sync::Arc;
use words::{Mode, Table};

impl Corpus for Files {
    type Error = Error;
    type Count = Table;

    fn mode(&self) -> Mode {
        self.settings.mode
    }

    fn scan<S: Send + Sync, T: Send>(
        &self,
        scan: &Scan,
        begin: impl Fn(Option<usize>) -> S + Sync,
        add: impl Fn(&S, &Segment) -> Result<(), questions::Error> + Sync,
        end: impl Fn(S) -> Result<T, questions::Error> + Sync,
    ) -> Result<Vec<(Text, T)>, Error> {
        let search = |input: &Input, pieces: &Pieces, threads| {
            let state = begin(None);
            for_each_segment(self, input, pieces, scan, threads, &|segment| add(&state, segment))?;
            Ok(state)
        };
        let mut found = self.for_each_text(search, end)?;
        found.sort_by_cached_key(|text| name_key(&text.name));
        let mut texts = Vec::new();
        for crate::Text { path, name, fields, value } in found {
            texts.push((Text { id: path, name, fields: Arc::new(fields), content: None }, value?));
        }
        *self.fields.lock() = texts.iter().map(|(text, _)| text.fields.clone()).collect();
        Ok(texts)
    }

    fn check_rereadable(&self) -> Result<(), Error> {
        self.check_second_pass("word forms need")
    }

    fn bytes(&self) -> Option<u64> {
        self.inputs.iter().map(Input::size).sum()
    }

    fn values_everywhere(&self, name: &str) -> Vec<String> {
        let chosen = self.chosen.lock();
        chosen
            .iter()
            .flat_map(|chosen| &chosen.fields)
            .filter_map(|fields| value_of(fields, name).cloned())
            .collect()
    }

    fn spool(&self) -> Box<dyn Spool> {
        // A word list must also work without a folder for temporary files, as in a read-only container.
        let has_folder = cfg!(not(target_family = "wasm")) && tempfile::tempfile().is_ok();
        Box::new(tempfile::SpooledTempFile::new(if has_folder { 16 << 20 } else { usize::MAX }))
    }

    fn field(&self, name: &str) -> Result<Vec<Option<String>>, Error> {
        let values: Vec<_> =
            self.fields.lock().iter().map(|fields| value_of(fields, name).cloned()).collect();
        if !values.is_empty() && values.iter().all(Option::is_none) {
            return Err(no_field(name));
        }
        Ok(values)
    }
}

pub(crate) fn no_field(name: &str) -> Error {
    let hint = "take fields from the file names, with a pattern such as 'author year'";
    Error::new(ErrorKind::NoField, format!("none of these texts has the field \"{name}\""), hint)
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

//! Files as the corpus of a question.

use crate::pieces::{Buffer, Pieces};
use crate::{Error, ErrorKind, Fields, Files, Input, on_threads};
use parking_lot::Mutex;
use questions::{Corpus, Scan, Spool, Text};
use search::collation::name_key;
use search::{Segment, Segmenter};
use std::sync::Arc;
use unicode_normalization::UnicodeNormalization as _;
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
            texts.push((Text { id: path, name, fields: Arc::new(fields) }, value?));
        }
        *self.fields.lock() = texts.iter().map(|(text, _)| text.fields.clone()).collect();
        Ok(texts)
    }

    fn spool(&self) -> Box<dyn Spool> {
        Box::new(crate::spool())
    }

    fn field(&self, name: &str) -> Result<Vec<Option<String>>, Error> {
        let values: Vec<_> =
            self.fields.lock().iter().map(|fields| value_of(fields, name).cloned()).collect();
        if !values.is_empty() && values.iter().all(Option::is_none) {
            let message = format!("none of these texts has the field \"{name}\"");
            let hint = "take fields from the file names, with a pattern such as 'author year'";
            return Err(Error::new(ErrorKind::NoField, message, hint));
        }
        Ok(values)
    }
}

/// Looks up a field, ignoring case, Unicode normalisation and surrounding space in its name.
pub fn value_of<'a>(fields: &'a Fields, name: &str) -> Option<&'a String> {
    let folded = |name: &str| name.trim().nfc().collect::<String>().to_lowercase();
    let name = folded(name);
    fields.iter().find(|(known, _)| folded(known) == name).map(|(_, value)| value)
}

/// The threads read the text in turn, and call `add` in parallel.
fn for_each_segment(
    files: &Files,
    input: &Input,
    pieces: &Pieces,
    scan: &Scan,
    threads: usize,
    add: &(dyn Fn(&Segment) -> Result<(), questions::Error> + Sync),
) -> Result<(), Error> {
    // The segmenter is `None` once the text has ended.
    let source = Mutex::new((Some(Segmenter::new(&scan.query, scan.span)), Buffer::default()));
    let next = || -> Result<Option<Segment>, Error> {
        let (unfinished, buffer) = &mut *source.lock();
        while let Some(segmenter) = unfinished {
            let piece = pieces.next(buffer).map_err(|error| Error::input(input.name(), &error))?;
            let Some((_, bytes)) = piece else { return Ok(unfinished.take().map(Segmenter::finish)) };
            files.advance(bytes)?;
            if let Some(segment) = segmenter.push(bytes).map_err(|error| unsearchable(input, &error))? {
                return Ok(Some(segment));
            }
        }
        Ok(None)
    };
    let work = |_| loop {
        let Some(segment) = next()? else { return Ok(()) };
        add(&segment).inspect_err(|_| pieces.end()).map_err(|error| unsearchable(input, &error))?;
    };
    on_threads(0..threads, work).into_iter().collect()
}

fn unsearchable(input: &Input, error: &impl std::fmt::Display) -> Error {
    Error::failed(format!("{} cannot be searched: {error}", input.name()))
}

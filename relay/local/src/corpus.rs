//! Files as the corpus of a question.

use crate::pieces::Pieces;
use crate::{Error, ErrorKind, Fields, Files, Input};
use base::read_buffer::ReadBuffer;
use parking_lot::Mutex;
use questions::{Corpus, Scan, Text};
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
            let (state, segmenter) = (begin(None), Some(Segmenter::new(&scan.query, scan.span)));
            let source = Source { input, pieces, segmenter, buffer: ReadBuffer::new(), files: self };
            source.for_each(threads, &|segment| add(&state, segment))?;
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

/// A text, which threads read in turn.
struct Source<'a> {
    input: &'a Input,
    pieces: &'a Pieces,
    /// `None` once the text has ended.
    segmenter: Option<Segmenter>,
    buffer: Box<ReadBuffer>,
    files: &'a Files,
}

impl Source<'_> {
    fn for_each(
        self,
        threads: usize,
        add: &(dyn Fn(&Segment) -> Result<(), questions::Error> + Sync),
    ) -> Result<(), Error> {
        let (input, pieces, source) = (self.input, self.pieces, Mutex::new(self));
        let work = || loop {
            let Some(segment) = source.lock().next()? else { return Ok(()) };
            add(&segment).inspect_err(|_| pieces.end()).map_err(|error| unsearchable(input, &error))?;
        };
        std::thread::scope(|scope| {
            let others: Vec<_> = (1..threads).map(|_| scope.spawn(work)).collect();
            work()?;
            others.into_iter().try_for_each(|other| other.join().expect("searching does not panic"))
        })
    }

    fn next(&mut self) -> Result<Option<Segment>, Error> {
        while let Some(segmenter) = &mut self.segmenter {
            let piece = self.pieces.next(&mut self.buffer);
            let piece = piece.map_err(|error| Error::input(self.input.name(), &error))?;
            let Some((_, bytes)) = piece else { return Ok(self.segmenter.take().map(Segmenter::finish)) };
            self.files.advance(bytes)?;
            if let Some(segment) = segmenter.push(bytes).map_err(|error| unsearchable(self.input, &error))? {
                return Ok(Some(segment));
            }
        }
        Ok(None)
    }
}

fn unsearchable(input: &Input, error: &impl std::fmt::Display) -> Error {
    Error::failed(format!("{} cannot be searched: {error}", input.name()))
}

//! Extracts the texts of the inputs, and hands each to the working threads in pieces.

use crate::pieces::Pieces;
use crate::{Error, ErrorKind, Fields, Files, HAS_THREADS, Input, Note, Refused, document_names};
use base::read_buffer::{READ_BYTES, ReadBuffer};
use bytes::{Buf as _, Bytes};
use parking_lot::Mutex;
use std::io::{self, Read};
use std::sync::atomic::Ordering;
use std::sync::{Arc, mpsc};
use texts::{Evidence, Extraction, Metadata, Preview, ReadEvent, Refusal};

/// Inputs up to this size get one thread each, in parallel.
const SMALL_BYTES: u64 = 4 << 20;

/// The number of events to read ahead.
const READ_AHEAD: usize = 4;

/// One text of an input, with what was made of it. An archive or a mailbox has several.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Text<T> {
    /// Its path, or `archive/entry`.
    pub path: String,
    /// The same without the folders that all inputs share.
    pub name: String,
    /// Those in the file, such as an e-mail's sender, and those in its name.
    pub fields: Fields,
    /// The result for this text.
    pub value: T,
}

/// The results for the texts of one input.
struct InputResults<T> {
    made: Vec<(String, Metadata, T)>,
    refused: Vec<Refused>,
}

impl<T> InputResults<T> {
    fn one(input: &Input, made: T, notes: Vec<texts::Note>) -> InputResults<T> {
        let about = Metadata { notes, ..Metadata::default() };
        InputResults { made: vec![(input.name().to_owned(), about, made)], refused: Vec::new() }
    }
}

impl Files {
    /// Extracts all texts into memory. Invalid UTF-8 becomes U+FFFD.
    pub fn read(&self) -> Result<Vec<Text<String>>, Error> {
        let collect = |input: &Input, pieces: &Pieces, _| {
            let (mut text, mut buffer) = (Vec::new(), ReadBuffer::new());
            while let Some((_, bytes)) =
                pieces.next(&mut buffer).map_err(|error| Error::input(input.name(), &error))?
            {
                self.advance(bytes)?;
                text.extend_from_slice(bytes);
            }
            Ok(text)
        };
        self.for_each_text(collect, |text| {
            String::from_utf8(text).unwrap_or_else(|error| String::from_utf8_lossy(error.as_bytes()).into())
        })
    }

    /// Describes each file that can be read, with the first `rows` records of its tables.
    pub fn preview(&self, rows: usize) -> Result<Vec<Preview>, Error> {
        let (extraction, mut previews) = (self.extraction().unwrap_or_default(), Vec::new());
        for input in &self.inputs {
            match extraction.preview(input.name(), input.open()?, rows) {
                Ok(preview) => previews.push(preview),
                Err(Refusal::Io(error)) => return Err(Error::input(input.name(), &error)),
                Err(why) => self.refused.lock().push(Refused::new(input.name(), &why)),
            }
        }
        self.texts_read.store(previews.len(), Ordering::Relaxed);
        Ok(previews)
    }

    fn extraction(&self) -> Option<Extraction> {
        Some(Extraction::new(self.settings.reading.clone()?, self.sheet.clone()))
    }

    /// Calls `make` with each text's pieces and the number of threads to use, then `end` on the result once the text has proved readable.
    pub(crate) fn for_each_text<M, T: Send>(
        &self,
        make: impl Fn(&Input, &Pieces, usize) -> Result<M, Error> + Sync,
        end: impl Fn(M) -> T + Sync,
    ) -> Result<Vec<Text<T>>, Error> {
        let per_input = for_each_input(&self.inputs, self.threads, |input, threads| {
            extract(
                input,
                self.extraction().filter(|_| !input.is_text()),
                threads,
                |pieces, threads| make(input, pieces, threads),
                &end,
            )
        })?;
        let (mut texts, mut refused) = (Vec::new(), Vec::new());
        for ((input, name), found) in self.inputs.iter().zip(document_names(&self.inputs)).zip(per_input) {
            let (is_one, shared) = (found.made.len() == 1, input.name().len() - name.len());
            for (path, about, value) in found.made {
                let name = path.get(shared..).filter(|_| !is_one).unwrap_or(&name).to_owned();
                texts.push(Text { fields: self.note_and_describe(&path, about), path, name, value });
            }
            refused.extend(found.refused);
        }
        *self.refused.lock() = refused;
        self.texts_read.store(texts.len(), Ordering::Relaxed);
        Ok(texts)
    }

    /// Records the warnings about a text, and returns its fields.
    fn note_and_describe(&self, path: &str, about: Metadata) -> Fields {
        let (mut notes, name) = (self.notes.lock(), || path.to_owned());
        let guess = about.encoding.filter(|found| found.by == Evidence::Guess);
        notes.extend(
            guess.map(|found| Note::GuessedEncoding { name: name(), encoding: found.encoding.name() }),
        );
        notes.extend(about.notes.into_iter().map(|note| Note::Reader { name: name(), note }));
        let named = self.settings.fields.as_ref().map(|pattern| pattern.fields(path));
        if named == Some(None) {
            notes.push(Note::NoFields(name()));
        }
        about.fields.into_iter().chain(named.flatten().into_iter().flatten()).collect()
    }
}

/// Works on the small inputs in parallel, then on each large one with all threads. Returns the results in input order.
fn for_each_input<T: Send>(
    inputs: &[Input],
    threads: usize,
    work: impl Fn(&Input, usize) -> Result<T, Error> + Sync,
) -> Result<Vec<T>, Error> {
    let is_small = |input: &Input| input.size().is_some_and(|bytes| bytes <= SMALL_BYTES);
    let (small, large): (Vec<_>, Vec<_>) = inputs.iter().enumerate().partition(|(_, input)| is_small(input));
    let small = Mutex::new(small.into_iter());
    let next_small = || small.lock().next();
    let take_small = || {
        let mut done = Vec::new();
        while let Some((at, input)) = next_small() {
            let result = work(input, 1);
            if result.is_err() {
                small.lock().by_ref().for_each(drop);
            }
            done.push((at, result?));
        }
        Ok::<_, Error>(done)
    };
    let mut done = std::thread::scope(|scope| {
        let others: Vec<_> = (1..threads).map(|_| scope.spawn(take_small)).collect();
        let mut done = take_small()?;
        for other in others {
            done.extend(other.join().expect("reading does not panic")?);
        }
        Ok::<_, Error>(done)
    })?;
    for (at, input) in large {
        done.push((at, work(input, threads)?));
    }
    done.sort_unstable_by_key(|(at, _)| *at);
    Ok(done.into_iter().map(|(_, done)| done).collect())
}

/// `options` is `None` to take the bytes as they are.
fn extract<M, T>(
    input: &Input,
    options: Option<Extraction>,
    threads: usize,
    make: impl Fn(&Pieces, usize) -> Result<M, Error>,
    end: impl Fn(M) -> T,
) -> Result<InputResults<T>, Error> {
    let Some(options) = options else {
        return Ok(InputResults::one(input, end(make(&Pieces::of(input)?, threads)?), Vec::new()));
    };
    // The fast path: all threads can read plain UTF-8 in parallel.
    if options.is_default()
        && let Some((pieces, notes)) = Pieces::of_utf_8(input)?
    {
        let made = make(&pieces, threads);
        if pieces.were_utf_8() {
            return Ok(InputResults::one(input, end(made?), notes));
        }
    }
    let events = events(input, options)?;
    let file = Arc::new(Mutex::new(Reader { events, piece: Bytes::new(), end: None }));
    let (mut texts, mut is_over) = (InputResults { made: Vec::new(), refused: Vec::new() }, false);
    while !is_over {
        let next = file.lock().events.recv().ok();
        let refused = match next {
            None => break,
            Some(ReadEvent::Begin { name, .. }) => {
                let made = share(Source(file.clone()), threads)
                    .map_err(|error| Error::input(input.name(), &error))
                    .and_then(|(pieces, threads)| make(&pieces, threads));
                match file.lock().end.take() {
                    Some(End::Whole(about)) => {
                        texts.made.push((name, about, end(made?)));
                        continue;
                    }
                    Some(End::Refused(name, why)) => (name, why),
                    Some(End::Failed(why)) => {
                        is_over = true;
                        (input.name().to_owned(), why)
                    }
                    // It was not read to its end.
                    None => return Err(made.err().unwrap_or_else(|| out_of_order(input))),
                }
            }
            Some(ReadEvent::Refused { name, why }) => (name, why),
            Some(ReadEvent::Failed(Refusal::Io(error))) => return Err(Error::input(input.name(), &error)),
            Some(ReadEvent::Failed(why)) => (input.name().to_owned(), why),
            Some(ReadEvent::Text(_) | ReadEvent::End(_)) => return Err(out_of_order(input)),
        };
        texts.refused.push(Refused::new(&refused.0, &refused.1));
    }
    if texts.made.is_empty() && texts.refused.is_empty() {
        let nothing = Refusal::damaged("archive", "there is no file in it");
        texts.refused.push(Refused::new(input.name(), &nothing));
    }
    Ok(texts)
}

/// Starts a reader on its own thread, which stops when the receiver is dropped. Without threads, the file is read at once.
fn events(input: &Input, options: Extraction) -> Result<mpsc::Receiver<ReadEvent>, Error> {
    let (name, file) = (input.name().to_owned(), input.open()?);
    if !HAS_THREADS {
        let (sender, events) = mpsc::channel();
        options.read_events(&name, file, &mut |event| sender.send(event).is_ok());
        return Ok(events);
    }
    let (sender, events) = mpsc::sync_channel(READ_AHEAD);
    std::thread::spawn(move || options.read_events(&name, file, &mut |event| sender.send(event).is_ok()));
    Ok(events)
}

/// Returns a text's pieces, and how many threads it is worth. Starting one takes longer than counting an e-mail.
fn share(mut text: impl Read + Send + 'static, threads: usize) -> io::Result<(Pieces, usize)> {
    let mut head = Vec::new();
    let is_short = text.by_ref().take(READ_BYTES as u64).read_to_end(&mut head)? < READ_BYTES;
    let whole = Read::chain(io::Cursor::new(head), text);
    Ok((Pieces::stream(Box::new(whole)), if is_short { 1 } else { threads }))
}

fn out_of_order(input: &Input) -> Error {
    let message = format!("{} was not read in order", input.name());
    Error::new(ErrorKind::Failed, message, "this is a bug in wordraft: please report it")
}

struct Reader {
    events: mpsc::Receiver<ReadEvent>,
    piece: Bytes,
    /// How the current text ended, if it has.
    end: Option<End>,
}

enum End {
    Whole(Metadata),
    Refused(String, Refusal),
    Failed(Refusal),
}

/// Reads the current text to its end.
struct Source(Arc<Mutex<Reader>>);

impl Read for Source {
    fn read(&mut self, room: &mut [u8]) -> io::Result<usize> {
        let mut file = self.0.lock();
        while file.piece.is_empty() {
            if file.end.is_some() {
                return Ok(0);
            }
            match file.events.recv().ok() {
                Some(ReadEvent::Text(piece)) => file.piece = piece,
                Some(ReadEvent::End(about)) => file.end = Some(End::Whole(about)),
                Some(ReadEvent::Refused { name, why }) => file.end = Some(End::Refused(name, why)),
                Some(ReadEvent::Failed(why)) => file.end = Some(End::Failed(why)),
                Some(ReadEvent::Begin { .. }) | None => return Err(io::ErrorKind::UnexpectedEof.into()),
            }
        }
        let bytes = file.piece.len().min(room.len());
        file.piece.copy_to_slice(&mut room[..bytes]);
        Ok(bytes)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_short_text_gets_one_thread() {
        for (bytes, expected) in [(0, 1), (READ_BYTES - 1, 1), (3 * READ_BYTES + 1, 8)] {
            let (pieces, threads) = share(io::repeat(b'a').take(bytes as u64), 8).unwrap();
            let (mut buffer, mut read) = (ReadBuffer::new(), 0);
            while let Some((_, piece)) = pieces.next(&mut buffer).unwrap() {
                read += piece.len();
            }
            assert_eq!((read, threads), (bytes, expected));
        }
    }
}

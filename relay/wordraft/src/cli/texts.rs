//! Extracts the texts of an input, and hands each to the counting threads in pieces.

use super::failure::Failure;
use super::input::Input;
use super::pieces::Pieces;
use super::reading::Reading;
use bytes::{Buf as _, Bytes};
use node::storage::READ_BYTES;
use parking_lot::Mutex;
use server::api::RefusedFile;
use server::intake::{self, Metadata, Note, ReadEvent, Refusal};
use std::io::{self, Read};
use std::sync::Arc;
use tokio::sync::mpsc;

/// The results for the texts of one input.
pub struct InputResults<T> {
    pub made: Vec<TextResult<T>>,
    pub refused: Vec<RefusedFile>,
}

pub struct TextResult<T> {
    pub name: String,
    pub about: Metadata,
    pub made: T,
}

impl<T> InputResults<T> {
    fn one(input: &Input, made: T, notes: Vec<Note>) -> InputResults<T> {
        let about = Metadata { notes, ..Metadata::default() };
        let text = TextResult { name: input.name().to_owned(), about, made };
        InputResults { made: vec![text], refused: Vec::new() }
    }
}

/// Calls `make` with each text's pieces and the number of threads to use, then `end` on the result once the text has proved readable.
pub fn for_each<M, T>(
    input: &Input,
    reading: &Reading,
    threads: usize,
    make: impl Fn(&Pieces, usize) -> Result<M, Failure>,
    end: impl Fn(M) -> T,
) -> Result<InputResults<T>, Failure> {
    let Some(options) = reading.options() else {
        return Ok(InputResults::one(input, end(make(&Pieces::of(input)?, threads)?), Vec::new()));
    };
    // The fast path: all threads can read plain UTF-8 in parallel.
    if options.encoding.is_none()
        && options.column.is_none()
        && let Some((pieces, notes)) = Pieces::of_utf_8(input)?
    {
        let made = make(&pieces, threads);
        if pieces.were_utf_8() {
            return Ok(InputResults::one(input, end(made?), notes));
        }
    }
    let events = intake::read(input.name().to_owned(), input.open()?, options);
    let file = Arc::new(Mutex::new(Reader { events, piece: Bytes::new(), end: None }));
    let (mut texts, mut is_over) = (InputResults { made: Vec::new(), refused: Vec::new() }, false);
    while !is_over {
        let next = file.lock().events.blocking_recv();
        let refused = match next {
            None => break,
            Some(ReadEvent::Begin { name, .. }) => {
                let made = share(Source(file.clone()), threads)
                    .map_err(|error| Failure::input(input.name(), &error))
                    .and_then(|(pieces, threads)| make(&pieces, threads));
                match file.lock().end.take() {
                    Some(End::Whole(about)) => {
                        texts.made.push(TextResult { name, about, made: end(made?) });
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
            Some(ReadEvent::Failed(Refusal::Io(error))) => return Err(Failure::input(input.name(), &error)),
            Some(ReadEvent::Failed(why)) => (input.name().to_owned(), why),
            Some(ReadEvent::Text(_) | ReadEvent::End(_)) => return Err(out_of_order(input)),
        };
        texts.refused.push(RefusedFile::new(&refused.0, &refused.1));
    }
    if texts.made.is_empty() && texts.refused.is_empty() {
        let nothing = Refusal::damaged("archive", "there is no file in it");
        texts.refused.push(RefusedFile::new(input.name(), &nothing));
    }
    Ok(texts)
}

/// Returns a text's pieces, and how many threads it is worth. Starting one takes longer than counting an e-mail.
fn share(mut text: impl Read + Send + 'static, threads: usize) -> io::Result<(Pieces, usize)> {
    let mut head = Vec::new();
    let is_short = text.by_ref().take(READ_BYTES as u64).read_to_end(&mut head)? < READ_BYTES;
    let whole = Read::chain(io::Cursor::new(head), text);
    Ok((Pieces::stream(Box::new(whole)), if is_short { 1 } else { threads }))
}

fn out_of_order(input: &Input) -> Failure {
    Failure::failed(format!("{} was not read in order", input.name()))
        .hint("this is a bug in wordraft: please report it")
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
            match file.events.blocking_recv() {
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
    use node::storage::ReadBuffer;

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

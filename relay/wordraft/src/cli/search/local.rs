//! Searches files in this process, on all cores.

use super::super::count::all_texts;
use super::super::failure::Failure;
use super::super::input::Input;
use super::super::local::{for_each, lock};
use super::super::pieces::Pieces;
use super::super::progress;
use super::super::texts::{self, Text};
use super::Texts;
use ::search::{Query, Segment, Segmenter, Span};
use indicatif::ProgressBar;
use node::storage::ReadBuffer;
use server::api::RefusedFile;
use server::service::by_name;
use std::num::NonZeroUsize;
use std::sync::Mutex;
use words::CountError;

/// What was made of each text, with the name that it would have as a document; and files that are none.
pub type Found<T> = (Vec<(String, Text<T>)>, Vec<RefusedFile>);

/// Makes something of each text: `search` gets all of its stretches, on several threads and in any order, with what `begin` has made
/// for the text, and `end` what has become of that.
pub fn search<S: Send + Sync, T: Send>(
    texts: &Texts,
    (query, reach): (&Query, Span),
    begin: impl Fn() -> S + Sync,
    search: impl Fn(&S, &Segment) -> Result<(), CountError> + Sync,
    end: impl Fn(S) -> T + Sync,
) -> Result<Found<T>, Failure> {
    let inputs = texts.inputs()?;
    let threads =
        texts.threads.or_else(|| std::thread::available_parallelism().ok()).unwrap_or(NonZeroUsize::MIN);
    let bar = progress::bytes("searching", inputs.iter().map(Input::bytes).sum());
    // Files may come from readers that wait in their own way, which they cannot while this thread serves others.
    let found = tokio::task::block_in_place(|| {
        for_each(&inputs, threads, |input, threads| {
            let search = |pieces: &Pieces| {
                let state = begin();
                let source = Mutex::new(Source {
                    input,
                    pieces,
                    stretches: Some(Segmenter::new(query, reach)),
                    buffer: ReadBuffer::new(),
                    progress: &bar,
                });
                let work = || {
                    loop {
                        let next = lock(&source).next();
                        let Ok(Some(stretch)) = next else { return next.map(drop) };
                        if let Err(error) = search(&state, &stretch) {
                            pieces.end();
                            return Err(uncut(input, &error));
                        }
                    }
                };
                std::thread::scope(|scope| {
                    let others: Vec<_> = (1..threads).map(|_| scope.spawn(work)).collect();
                    let mine = work();
                    others.into_iter().fold(mine, |all: Result<(), Failure>, other| {
                        all.and(other.join().expect("searching does not panic"))
                    })
                })?;
                Ok(state)
            };
            texts::for_each(input, &texts.reading, search, &end)
        })
    });
    bar.finish_and_clear();
    let (mut found, refused) = all_texts(&inputs, found?);
    // As the cluster has them.
    found.sort_by(|(one, _), (other, _)| by_name(one, other));
    Ok((found, refused))
}

/// A text, which threads read in turn.
struct Source<'a> {
    input: &'a Input,
    pieces: &'a Pieces,
    /// None: at its end.
    stretches: Option<Segmenter>,
    buffer: Box<ReadBuffer>,
    progress: &'a ProgressBar,
}

impl Source<'_> {
    fn next(&mut self) -> Result<Option<Segment>, Failure> {
        while let Some(stretches) = &mut self.stretches {
            let piece = self.pieces.next(&mut self.buffer);
            let piece = piece.map_err(|error| Failure::input(self.input.name(), &error))?;
            let Some((_, bytes)) = piece else { return Ok(self.stretches.take().map(Segmenter::finish)) };
            self.progress.inc(bytes.len() as u64);
            if let Some(stretch) = stretches.push(bytes).map_err(|error| uncut(self.input, &error))? {
                return Ok(Some(stretch));
            }
        }
        Ok(None)
    }
}

fn uncut(input: &Input, error: &CountError) -> Failure {
    Failure::failed(format!("{} cannot be searched: {error}", input.name()))
}

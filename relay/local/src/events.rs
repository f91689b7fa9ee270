//! Runs the reader of one input, and cuts its events into texts.
//!
//! The reader has its own thread, so that unpacking and counting overlap. Its parsing tasks come through the same queue as the text,
//! and are done by the threads that wait for that text.

use crate::pieces::PIECE_BYTES_MAX;
use crate::{Error, HAS_THREADS, Input};
use bytes::Bytes;
use std::collections::VecDeque;
use std::sync::mpsc;
use texts::{Extraction, Kind, Metadata, ReadEvent, Refusal, Remark, Task, Workers};

/// Starting a thread takes longer than reading an input of this size.
const AT_ONCE_BYTES_MAX: u64 = 256 << 10;
/// Events are sent together up to this much text, since waking a thread takes longer than counting a short one.
const BATCH_BYTES: usize = 64 << 10;
/// The size of an event in a batch, besides its text.
const EVENT_BYTES: usize = 64;

enum Message {
    Events(Vec<ReadEvent>),
    Task(Task),
}

/// The reader stops when this is dropped.
#[derive(Default)]
pub struct Events {
    messages: Option<mpsc::Receiver<Message>>,
    ready: VecDeque<ReadEvent>,
    /// Those of the current text.
    remarks: Vec<Remark>,
    kind: Option<Kind>,
}

/// What the reader says about a text.
#[derive(Default)]
pub struct About {
    /// Its notes include the remarks that were made while the text was read.
    pub metadata: Metadata,
    pub kind: Option<Kind>,
}

impl About {
    /// `None` for subtitles, which have no labels to count in any case.
    pub fn is_transcript(&self) -> Option<bool> {
        let has_labels = self.metadata.notes.iter().any(|remark| remark.labels().is_some());
        (has_labels || self.kind != Some(Kind::Subtitles)).then_some(has_labels)
    }
}

/// The next step within a text.
pub enum Next {
    Piece(Bytes),
    Task(Task),
    End(End),
}

pub enum End {
    Whole(About),
    Refused(String, Refusal),
    /// The input itself cannot be read on.
    Failed(Refusal),
}

impl Events {
    pub fn start(
        input: &Input,
        size: Option<u64>,
        extraction: Extraction,
        threads: usize,
    ) -> Result<Events, Error> {
        let (name, source, mut events) = (input.name().to_owned(), input.source(size)?, Events::default());
        if !HAS_THREADS || size.is_some_and(|bytes| bytes <= AT_ONCE_BYTES_MAX) {
            extraction.read_source(&name, source, Workers::NONE, &mut |event| {
                events.ready.push_back(event);
                true
            });
            return Ok(events);
        }
        let (sender, messages) = mpsc::sync_channel(4 * threads);
        std::thread::spawn(move || {
            let spawn = |task| drop(sender.send(Message::Task(task)));
            let (mut batch, mut bytes) = (Vec::new(), 0);
            let mut send = |event| {
                bytes += EVENT_BYTES + if let ReadEvent::Text(piece) = &event { piece.len() } else { 0 };
                batch.push(event);
                if bytes < BATCH_BYTES {
                    return true;
                }
                bytes = 0;
                sender.send(Message::Events(std::mem::take(&mut batch))).is_ok()
            };
            extraction.read_source(
                &name,
                source,
                Workers { threads, spawn: &spawn },
                &mut |event| match event {
                    // Long pieces are cut, so that the queue's length bounds its memory.
                    ReadEvent::Text(text) => {
                        text.chunks(PIECE_BYTES_MAX).all(|piece| send(ReadEvent::Text(text.slice_ref(piece))))
                    }
                    event => send(event),
                },
            );
            drop(sender.send(Message::Events(batch)));
        });
        Ok(Events { messages: Some(messages), ..events })
    }

    /// Whether the input has been read, and has a single text at most.
    pub fn is_simple(&self) -> bool {
        self.messages.is_none()
            && self.ready.iter().filter(|it| matches!(it, ReadEvent::Begin { .. })).count() < 2
    }

    fn receive(&mut self) -> Option<Result<ReadEvent, Task>> {
        loop {
            match self.ready.pop_front() {
                Some(ReadEvent::Remark(remark)) => self.remarks.push(remark),
                Some(event) => {
                    if let ReadEvent::Begin { kind, .. } = event {
                        self.kind = Some(kind);
                        self.remarks.clear();
                    }
                    return Some(Ok(event));
                }
                None => match self.messages.as_ref()?.recv().ok()? {
                    Message::Events(events) => self.ready = events.into(),
                    Message::Task(task) => return Some(Err(task)),
                },
            }
        }
    }

    /// The next event between two texts, or `None` after the last.
    pub fn between_texts(&mut self) -> Option<ReadEvent> {
        loop {
            match self.receive()? {
                Ok(event) => return Some(event),
                Err(task) => task(),
            }
        }
    }

    pub fn within_text(&mut self) -> Next {
        Next::End(match self.receive() {
            Some(Err(task)) => return Next::Task(task),
            Some(Ok(ReadEvent::Text(piece))) => return Next::Piece(piece),
            Some(Ok(ReadEvent::End(mut metadata))) => {
                metadata.notes.append(&mut self.remarks);
                End::Whole(About { metadata, kind: self.kind })
            }
            Some(Ok(ReadEvent::Refused { name, why })) => End::Refused(name, why),
            Some(Ok(ReadEvent::Failed(why))) => End::Failed(why),
            Some(Ok(ReadEvent::Begin { .. } | ReadEvent::Rows(_) | ReadEvent::Remark(_))) | None => {
                End::Failed(out_of_order())
            }
        })
    }
}

pub fn out_of_order() -> Refusal {
    Refusal::Io(std::io::Error::other(
        "it was not read in order. This is a bug in wordraft: please report it",
    ))
}

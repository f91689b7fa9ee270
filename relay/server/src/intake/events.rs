//! What a server needs of a file, in a form that can leave the process that has read it.

use super::{Extraction, Kind, Preview, Refusal, origin};
use bytes::Bytes;
use catalogue::{DownloadedHandIn, Pupil, RoundKey};
use node::state_machine::Origin;
use rows::DownloadedTable;
use serde::{Deserialize, Serialize};
use std::io::Read;
use texts::{HandIn, ReadEvent, Remark, RowGroup};

/// What to do with a file.
#[derive(Default)]
pub struct Task {
    pub extraction: Extraction,
    /// Describe it with this many rows, instead of extracting its texts.
    pub preview: Option<usize>,
}

impl Task {
    pub fn is_default(&self) -> bool {
        self.extraction.is_default() && self.preview.is_none()
    }
}

/// Like [`ReadEvent`]: each text has a `Begin`, any number of `Text`s and an `End`, unless it is `Refused`.
#[derive(Debug, Serialize, Deserialize)]
pub enum Event {
    Begin {
        name: String,
    },
    Text(Bytes),
    End(Extracted),
    /// One of several texts is unreadable.
    Refused {
        name: String,
        why: Unreadable,
    },
    /// The file itself is unreadable. This is the last event.
    Failed(Unreadable),
    /// The only event of a preview that succeeds.
    Preview(Preview),
    Rows(Rows),
}

/// An encoded [`rows::NewGroup`].
#[derive(Debug, Serialize, Deserialize)]
pub struct Rows {
    pub texts: Bytes,
    pub columns: Bytes,
    pub text_columns: Vec<String>,
    pub downloaded: Option<DownloadedTable>,
}

/// What is known about a text besides its content.
#[derive(Debug, Serialize, Deserialize)]
pub struct Extracted {
    pub origin: Origin,
    pub notes: Vec<String>,
    /// Such as the sender of an e-mail.
    pub fields: Vec<(String, String)>,
    /// Those of a transcript, encoded.
    pub labels: Option<Bytes>,
    pub downloaded: Option<Box<Downloaded>>,
}

/// What a room knew of a text in its download. See [`texts::DownloadedText`].
#[derive(Debug, Serialize, Deserialize)]
pub struct Downloaded {
    pub hand_in: Option<DownloadedHandIn>,
    pub table: Option<String>,
    pub word_list: Option<String>,
    pub may_be_copy: bool,
}

/// Why a file was not read.
#[derive(Debug, Serialize, Deserialize, thiserror::Error)]
#[error("{message}")]
pub struct Unreadable {
    pub cause: Cause,
    pub message: String,
    pub hint: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Cause {
    /// The file is damaged, or has no text that we can read.
    Content,
    Limit,
    /// Reading was interrupted.
    Io,
    /// The server could not run a reader. The file may be fine.
    Server,
}

impl From<Refusal> for Unreadable {
    fn from(refusal: Refusal) -> Unreadable {
        let cause = match if let Refusal::Halfway { cause, .. } = &refusal { cause } else { &refusal } {
            Refusal::TooLarge { .. } | Refusal::TooManyRows { .. } => Cause::Limit,
            Refusal::Io(_) => Cause::Io,
            _ => Cause::Content,
        };
        Unreadable { cause, message: refusal.to_string(), hint: refusal.hint().to_owned() }
    }
}

fn hand_in(HandIn { round, round_key, browser, pupil }: HandIn) -> DownloadedHandIn {
    DownloadedHandIn { round, key: round_key.map(RoundKey), pupil: Pupil { browser, name: pupil } }
}

/// Reads a file, and passes its events to `receive` until that returns `false`.
pub(super) fn read(name: &str, file: impl Read, task: Task, mut receive: impl FnMut(Event) -> bool) {
    if let Some(rows) = task.preview {
        receive(
            task.extraction
                .preview(name, file, rows)
                .map_or_else(|why| Event::Failed(why.into()), Event::Preview),
        );
        return;
    }

    let mut current = Kind::Plain;
    let mut remarks = Vec::new();
    task.extraction.read_events(name, file, &mut |event| match event {
        ReadEvent::Begin { name, kind } => {
            current = kind;
            remarks.clear();
            receive(Event::Begin { name })
        }
        ReadEvent::Text(piece) => receive(Event::Text(piece)),
        ReadEvent::Rows(group) => {
            let RowGroup { rows, text_columns, downloaded } = *group;
            let columns = rows.columns.encode().into();
            receive(Event::Rows(Rows { texts: rows.texts.into(), columns, text_columns, downloaded }))
        }
        ReadEvent::Remark(remark) => {
            remarks.push(remark);
            true
        }
        ReadEvent::End(about) => receive(Event::End(Extracted {
            origin: origin(current, &about),
            notes: about.notes.iter().chain(&remarks).map(Remark::to_string).collect(),
            labels: about.labels(&remarks).map(|labels| labels.encode().into()),
            downloaded: about.downloaded.map(|text| {
                Box::new(Downloaded {
                    hand_in: text.hand_in.map(hand_in),
                    table: text.table,
                    word_list: text.word_list,
                    may_be_copy: text.may_be_copy,
                })
            }),
            fields: about.fields,
        })),
        ReadEvent::Refused { name, why } => receive(Event::Refused { name, why: why.into() }),
        ReadEvent::Failed(why) => receive(Event::Failed(why.into())),
    });
}

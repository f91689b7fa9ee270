//! The messages between a server and its reader process. Both run the same program, so the format is free to change.

use super::{Encoding, Event, Extraction, Options, Task, TextColumn};
use base::codec;
use bytes::Bytes;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::io;

/// The only argument of a reader process.
pub const ARGUMENT: &str = "--internal-file-reader";

/// The exit codes of a reader that has exceeded a limit.
pub const OUT_OF_MEMORY: i32 = 71;
pub const OUT_OF_TIME: i32 = 72;
pub const NO_FREE_MEMORY: i32 = 73;

const VERSION: u8 = 1;

/// A reader that sends more at once is broken.
const MESSAGE_BYTES_MAX: usize = 2 * base::limits::FILE_BYTES_MAX as usize;

/// Each file is a `Begin`, any number of `Piece`s, and an `End`.
#[derive(Serialize, Deserialize)]
pub enum ToReader {
    Begin(File),
    Piece(Bytes),
    End,
}

#[derive(Serialize, Deserialize)]
pub enum FromReader {
    Event(Event),
    /// It needs much memory, and should get more of the file only when few others do.
    Large,
    /// The file has no further events. A reader that is not reusable exits.
    Done {
        is_reusable: bool,
    },
}

/// A file's name, with its [`Task`].
#[derive(Serialize, Deserialize)]
pub struct File {
    pub name: String,
    encoding: Option<String>,
    column: Option<(String, bool)>,
    sheet: Option<String>,
    genre: Option<texts::Genre>,
    preview: Option<usize>,
    in_groups: bool,
}

impl File {
    pub fn new(name: String, Task { extraction, preview }: Task) -> File {
        let Extraction { options: Options { encoding, column }, sheet, genre, in_groups, .. } = extraction;
        let encoding = encoding.map(|encoding| encoding.name().to_owned());
        File {
            name,
            encoding,
            column: column.map(|TextColumn { name, by_row }| (name, by_row)),
            sheet,
            genre,
            preview,
            in_groups,
        }
    }

    pub fn task(&self) -> Task {
        let options = Options {
            encoding: self.encoding.as_ref().and_then(|name| Encoding::for_label(name.as_bytes())),
            column: self.column.clone().map(|(name, by_row)| TextColumn { name, by_row }),
        };
        Task {
            extraction: Extraction::new(options, self.sheet.clone())
                .with_genre(self.genre)
                .with_groups(self.in_groups),
            preview: self.preview,
        }
    }
}

/// A message after its length.
pub fn encode(message: &impl Serialize) -> Vec<u8> {
    let length = 1 + codec::encoded_bytes(message);
    let mut framed = Vec::with_capacity(size_of::<u32>() + length);
    framed.extend_from_slice(&(length as u32).to_le_bytes());
    framed.push(VERSION);
    codec::append(&mut framed, message);
    framed
}

/// A buffer for the message whose length was read.
pub fn buffer(length: [u8; 4]) -> io::Result<Vec<u8>> {
    let length = u32::from_le_bytes(length) as usize;
    if length <= MESSAGE_BYTES_MAX { Ok(vec![0; length]) } else { Err(io::ErrorKind::InvalidData.into()) }
}

pub fn decode<T: DeserializeOwned>(body: &[u8]) -> io::Result<T> {
    codec::decode(VERSION, body, MESSAGE_BYTES_MAX).map_err(io::Error::other)
}

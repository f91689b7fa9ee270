//! Extracts a file's texts on a separate thread, because parsers block, and a panic in one must affect only that file.

use node::state_machine::Origin;
use std::io::Read;
use tokio::sync::mpsc;

pub use texts::{
    About, By, Encoding, Evidence, HEAD_BYTES, Kind, Metadata, Note, Options, ReadEvent, Refusal, TextColumn,
    WINDOW_BYTES, is_plain, notes_on, read_first, rows,
};

/// The hint for an unknown encoding name.
pub const ENCODINGS_HINT: &str = "try utf-8, utf-16le, windows-1251, iso-8859-2, shift_jis or gb18030";

/// The number of events to read ahead.
const READ_AHEAD: usize = 4;

/// Starts reading a file. The thread stops when the receiver is dropped.
pub fn read(name: String, file: impl Read + Send + 'static, options: Options) -> mpsc::Receiver<ReadEvent> {
    let (sender, events) = mpsc::channel(READ_AHEAD);
    let send = move |event| sender.blocking_send(event).is_ok();
    std::thread::spawn(move || texts::read_events(&name, file, options, &mut { send }));
    events
}

/// Builds the record of a text's source file. The upload adds the counts.
pub fn origin(kind: Kind, about: &Metadata) -> Origin {
    Origin {
        kind: kind.to_string(),
        encoding: about.encoding.map(|found| found.encoding.name().to_owned()),
        is_guess: about.encoding.is_some_and(|found| found.by == Evidence::Guess),
        reader: texts::VERSION,
        words_by_space: None,
        characters: None,
    }
}

#[doc(hidden)] // The released name.
pub type Told = ReadEvent;

//! Records the node's inputs for `wordraft replay`. The recording is thread-local rather than part of the driver, so
//! that the panic hook can still send it to the page.

use super::clock::scope;
use base::limits;
use base::time::Time;
use bridge::{Attachment, ToPage, post_with};
use js_sys::{Array, Uint8Array};
use node::recording::{End, Recorder, Start, StartError};
use node::{Input, Ready};
use std::cell::RefCell;
use web_sys::Blob;

/// Bytes buffered in Wasm memory before they move into a blob.
const PIECE_BYTES: usize = 1 << 20;

thread_local! {
    static RECORDING: RefCell<Option<Recording>> = const { RefCell::new(None) };
}

struct Recording {
    recorder: Recorder,
    fresh: Vec<u8>,
    /// Blobs: the browser may put them on a disk.
    pieces: Array,
}

pub fn begin(start: &Start) -> Result<(), StartError> {
    let (recorder, fresh) = Recorder::begin(start, limits::TAB_RECORDING_BYTES)?;
    RECORDING.set(Some(Recording { recorder, fresh, pieces: Array::new() }));
    Ok(())
}

/// Before the node handles `input`.
pub fn input(at: Time, input: &Input) {
    with(|recording| {
        let record = recording.recorder.input(at, input);
        recording.fresh.extend(record);
        if recording.fresh.len() >= PIECE_BYTES {
            recording.set_aside();
        }
    });
}

/// After the node has handled it.
pub fn output(ready: &Ready) {
    with(|recording| recording.recorder.output(ready));
}

pub fn end() {
    with(|recording| {
        let end = recording.recorder.end(End::NodeStopped);
        recording.fresh.extend(end);
    });
}

/// Sends the recording so far to the page.
pub fn hand_over() {
    with(|recording| {
        recording.set_aside();
        if let Ok(whole) = Blob::new_with_blob_sequence(&recording.pieces) {
            let _torn_down = post_with(&scope(), &ToPage::Recording, Attachment::Blob(whole));
        }
    });
}

/// Does nothing without a recording, or if a panic has left it borrowed.
fn with(act: impl FnOnce(&mut Recording)) {
    RECORDING.with(|recording| {
        if let Ok(Some(recording)) = recording.try_borrow_mut().as_deref_mut().map(Option::as_mut) {
            act(recording);
        }
    });
}

impl Recording {
    fn set_aside(&mut self) {
        let bytes = Array::of1(&Uint8Array::from(self.fresh.as_slice()));
        // If the browser is out of space, keep the bytes for the next attempt.
        if let Ok(piece) = Blob::new_with_u8_array_sequence(&bytes) {
            self.pieces.push(&piece);
            self.fresh.clear();
        }
    }
}

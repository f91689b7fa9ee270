//! Decodes a plain text file whose pieces several threads read at once, in any order.
//!
//! ASCII is the same in every encoding that can be guessed, so its pieces are passed on at once. The first thread that reads another
//! byte has the encoding guessed, from the same bytes as a stream would. UTF-8 then continues in parallel. Any other encoding is
//! transcoded in order, except for the pieces that were passed on already. No piece is counted twice.

use crate::input::OnDisk;
use base::read_buffer::READ_BYTES;
use parking_lot::Mutex;
use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use texts::{
    CONTEXT_BYTES, DetectedEncoding, Evidence, ReadAt as _, Transcoder, WINDOW_BYTES, continues_utf_8,
    end_of_ascii, guess_encoding, is_neutral,
};

pub struct Decoding {
    state: Mutex<State>,
    is_invalid_utf_8: AtomicBool,
}

struct State {
    /// For each piece, whether it needs no transcoding any more.
    is_passed_on: Vec<bool>,
    stage: Stage,
    is_stopped: bool,
}

enum Stage {
    Ascii,
    Utf8(DetectedEncoding),
    /// `next` is the index of the first piece that may still be missing.
    Transcoding {
        transcoder: Box<Transcoder>,
        next: usize,
    },
}

impl Decoding {
    pub fn new(file: &OnDisk) -> Decoding {
        let is_passed_on = vec![false; file.bytes.div_ceil(READ_BYTES as u64) as usize];
        let state = State { is_passed_on, stage: Stage::Ascii, is_stopped: false };
        Decoding { state: Mutex::new(state), is_invalid_utf_8: AtomicBool::new(false) }
    }

    /// Whether a piece can be passed on as it is. If not, [`Decoding::transcode_next`] will yield it in its turn.
    pub fn accepts(&self, file: &OnDisk, index: u64, piece: &[u8]) -> io::Result<bool> {
        let start = index * READ_BYTES as u64;
        let mut context = [0; CONTEXT_BYTES];
        let before = read_before(file, start, &mut context)?;
        // In Shift JIS and others, the second byte of a character can look like ASCII.
        let is_ascii = is_neutral(before) && is_neutral(piece);

        let mut state = self.state.lock();
        if matches!(state.stage, Stage::Ascii) && !is_ascii {
            state.stage = state.guess(file)?;
        }
        if matches!(state.stage, Stage::Transcoding { .. }) {
            return Ok(false);
        }
        state.is_passed_on[index as usize] = true;
        drop(state);

        if !is_ascii && !continues_utf_8(before, piece, start + piece.len() as u64 == file.bytes) {
            self.is_invalid_utf_8.store(true, Ordering::Relaxed);
        }
        Ok(true)
    }

    pub fn is_transcoding(&self) -> bool {
        matches!(self.state.lock().stage, Stage::Transcoding { .. })
    }

    /// Reads the first missing piece into `buffer`, and transcodes it into `text`. Returns its index.
    pub fn transcode_next(
        &self,
        file: &OnDisk,
        buffer: &mut [u8],
        text: &mut Vec<u8>,
    ) -> io::Result<Option<u64>> {
        let State { is_passed_on, stage, is_stopped } = &mut *self.state.lock();
        let Stage::Transcoding { transcoder, next } = stage else { return Ok(None) };
        let missing = (*next..is_passed_on.len()).find(|index| !is_passed_on[*index]);
        let Some(index) = missing.filter(|_| !*is_stopped) else { return Ok(None) };
        *next = index + 1;

        let piece = file.read_piece(index as u64, buffer)?;
        transcoder.decode(piece, *next == is_passed_on.len(), text);
        Ok(Some(index as u64))
    }

    /// Stops transcoding.
    pub fn stop(&self) {
        self.state.lock().is_stopped = true;
    }

    /// The encoding, unless all pieces so far were ASCII.
    pub fn found(&self) -> Option<DetectedEncoding> {
        match &self.state.lock().stage {
            Stage::Ascii => None,
            Stage::Utf8(found) => {
                Some(DetectedEncoding { has_errors: self.is_invalid_utf_8.load(Ordering::Relaxed), ..*found })
            }
            Stage::Transcoding { transcoder, .. } => Some(transcoder.found()),
        }
    }
}

impl State {
    fn guess(&self, file: &OnDisk) -> io::Result<Stage> {
        let start = self.ascii_bytes(file)?;
        let mut window = vec![0; (file.bytes - start).min(WINDOW_BYTES as u64) as usize];
        file.read_at(&mut window, start)?;

        let found = guess_encoding(read_before(file, start, &mut [0; CONTEXT_BYTES])?, &window);
        if found.by == Evidence::Form {
            return Ok(Stage::Utf8(found));
        }
        Ok(Stage::Transcoding { transcoder: Box::new(Transcoder::new(found)), next: 0 })
    }

    /// The length of the file's ASCII beginning. It may end in a piece that another thread has claimed, but not read yet.
    fn ascii_bytes(&self, file: &OnDisk) -> io::Result<u64> {
        let mut buffer = vec![0; READ_BYTES];
        for index in (0..self.is_passed_on.len()).filter(|index| !self.is_passed_on[*index]) {
            let piece = file.read_piece(index as u64, &mut buffer)?;
            let start = index as u64 * READ_BYTES as u64;
            if let Some(end) = end_of_ascii(read_before(file, start, &mut [0; CONTEXT_BYTES])?, piece) {
                return Ok(start + end as u64);
            }
        }
        Ok(file.bytes)
    }
}

fn read_before<'a>(
    file: &OnDisk,
    position: u64,
    context: &'a mut [u8; CONTEXT_BYTES],
) -> io::Result<&'a [u8]> {
    let before = &mut context[..position.min(CONTEXT_BYTES as u64) as usize];
    file.read_at(before, position - before.len() as u64)?;
    Ok(before)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::pieces::{Buffer, Claim, Pieces};
    use crate::{Files, Input, Settings};
    use std::collections::BTreeMap;
    use std::ops::ControlFlow;
    use std::sync::Arc;
    use std::sync::atomic::AtomicU64;
    use tempfile::NamedTempFile;
    use texts::Encoding;

    const JAPANESE: &str = "表のパン屋は朝六時に開きます。\n";

    fn encoding(label: &str) -> &'static Encoding {
        Encoding::for_label(label.as_bytes()).unwrap()
    }

    fn saved(bytes: &[u8]) -> NamedTempFile {
        let file = NamedTempFile::new().unwrap();
        std::fs::write(file.path(), bytes).unwrap();
        file
    }

    /// Reads a file as two threads would that take turns, each in its own run of pieces.
    fn read_in_turns(bytes: &[u8]) -> (Vec<u8>, DetectedEncoding) {
        let file = saved(bytes);
        let input = Input::file(file.path().to_owned());
        let (pieces, _) = Pieces::of_plain_text(&input, input.size()).unwrap().expect("it is plain");

        let mut claims = [Claim::new(2), Claim::new(2)];
        let mut buffer = Buffer::default();
        let mut texts = BTreeMap::new();
        for turn in 0..2 * bytes.len().div_ceil(READ_BYTES) {
            if let Some((index, piece)) = pieces.next_in(&mut claims[turn % 2], &mut buffer).unwrap() {
                assert!(texts.insert(index, piece.to_vec()).is_none(), "piece {index} came twice");
            }
        }
        (texts.into_values().flatten().collect(), pieces.encoding().expect("it is not ASCII"))
    }

    #[test]
    fn a_late_encoding_loses_no_letter_wherever_the_pieces_end() {
        // Of 16 pieces, the first thread claims four, and the second starts after them.
        for (label, piece) in [("shift_jis", 1), ("shift_jis", 4), ("utf-8", 4), ("shift_jis", 15)] {
            // In the last case, the piece begins with the second byte of 表, which looks like a backslash.
            for japanese_bytes_in_next in [40, 31, 2] {
                let japanese = format!("{JAPANESE}{JAPANESE}表");
                let length = encoding(label).encode(&japanese).0.len();
                let before = "x".repeat(piece * READ_BYTES + japanese_bytes_in_next - 1 - length);
                let text = format!("{before}{japanese}{}", "y".repeat((16 - piece) * READ_BYTES - 40));

                let (read, found) = read_in_turns(&encoding(label).encode(&text).0);
                assert_eq!((found.encoding, found.has_errors), (encoding(label), false));
                assert!(read == text.as_bytes(), "{label} in piece {piece}");
            }
        }
    }

    #[test]
    fn late_iso_2022_jp_loses_no_letter_wherever_the_pieces_end() {
        // The second thread begins with piece 4, and so may read the end of the Japanese line before its beginning is read.
        for bytes_in_earlier_piece in 0..45 {
            let before = "x".repeat(4 * READ_BYTES - bytes_in_earlier_piece);
            let text = format!("{before}{JAPANESE}{}", "y".repeat(12 * READ_BYTES - 50));

            let (read, found) = read_in_turns(&encoding("iso-2022-jp").encode(&text).0);
            assert_eq!((found.encoding, found.has_errors), (encoding("iso-2022-jp"), false));
            assert!(read == text.as_bytes(), "{bytes_in_earlier_piece}");
        }
    }

    #[test]
    fn the_first_bytes_decide_even_if_a_thread_reads_later_ones_before() {
        let ascii = vec![b'x'; 2 * READ_BYTES];
        let bytes = [&ascii[..], "é".as_bytes(), &ascii, b" caf\xE9 ", &ascii.repeat(6)].concat();

        let (read, found) = read_in_turns(&bytes);
        assert_eq!((found.encoding, found.has_errors), (encoding("utf-8"), true));
        assert!(read == bytes);
    }

    #[test]
    fn a_file_is_counted_in_one_pass_with_the_warnings_of_a_stream() {
        let lines = "le pain\n".repeat(READ_BYTES);
        for middle in
            [&b"caf\xE9 noir\n"[..], &["café\n".as_bytes(), lines.as_bytes(), b"caf\xE9\n"].concat()]
        {
            let bytes = [lines.as_bytes(), middle, lines.as_bytes()].concat();
            let file = saved(&bytes);
            let on_disk = Input::file(file.path().to_owned());
            let in_memory = Input::bytes(on_disk.name(), bytes);

            let [in_parallel, streamed] = [on_disk, in_memory].map(|input| {
                let progress = Arc::new(AtomicU64::new(0));
                let counter = progress.clone();
                let settings = Settings { threads: 3.try_into().ok(), ..Settings::default() };
                let files = Files::new(vec![input], settings).with_progress(move |bytes| {
                    counter.fetch_add(bytes, Ordering::Relaxed);
                    ControlFlow::Continue(())
                });
                (files.count().unwrap().table, files.take_notes(), progress.load(Ordering::Relaxed))
            });
            assert_eq!(in_parallel, streamed);
            assert_eq!(streamed.1.len(), 1);
        }
    }
}

//! Decodes concatenated Zstandard frames, which parallel compressors write.

use crate::input::unpack::window_too_large;
use ruzstd::decoding::errors::{FrameDecoderError, ReadFrameHeaderError};
use ruzstd::decoding::{BlockDecodingStrategy, FrameDecoder};
use std::io::{self, Read};

pub struct Frames<R> {
    source: R,
    decoder: FrameDecoder,
    window_max: u64,
}

impl<R: Read> Frames<R> {
    pub fn new(source: R, window_max: u64) -> Frames<R> {
        let mut decoder = FrameDecoder::new();
        decoder.set_max_window_size(window_max);
        Frames { source, decoder, window_max }
    }

    /// ruzstd leaves this to its caller. The calculated checksum is complete once the frame's last byte has been read.
    fn verify(&self) -> io::Result<()> {
        match self.decoder.get_checksum_from_data() {
            stored @ Some(_) if stored != self.decoder.get_calculated_checksum() => {
                Err(io::Error::new(io::ErrorKind::InvalidData, "its checksum is wrong"))
            }
            _ => Ok(()),
        }
    }

    /// Starts the next frame. Returns `false` at the end of the input.
    fn open_next(&mut self) -> io::Result<bool> {
        let mut first = Vec::new();
        if (&mut self.source).take(1).read_to_end(&mut first)? == 0 {
            return Ok(false);
        }
        match self.decoder.init(first.as_slice().chain(&mut self.source)) {
            Ok(()) => {}
            // Skippable frames hold application metadata.
            Err(FrameDecoderError::ReadFrameHeaderError(ReadFrameHeaderError::SkipFrame {
                length, ..
            })) => drop(io::copy(&mut (&mut self.source).take(length.into()), &mut io::sink())?),
            Err(FrameDecoderError::WindowSizeTooBig { .. }) => return Err(window_too_large(self.window_max)),
            Err(error) => return Err(damaged(error)),
        }
        Ok(true)
    }
}

impl<R: Read> Read for Frames<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while self.decoder.can_collect() == 0 {
            if !self.decoder.is_finished() {
                let some = BlockDecodingStrategy::UptoBlocks(1);
                self.decoder.decode_blocks(&mut self.source, some).map_err(damaged)?;
                continue;
            }
            self.verify()?;
            if !self.open_next()? {
                return Ok(0);
            }
        }
        self.decoder.read(buffer)
    }
}

fn damaged(error: FrameDecoderError) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, error)
}

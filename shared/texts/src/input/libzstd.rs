//! Decodes Zstandard with the reference library, which is three times as fast as `ruzstd`.

use crate::input::unpack::window_too_large;
use std::io::{self, BufRead as _, BufReader, Read};
use zstd::zstd_safe::zstd_sys::ZSTD_ErrorCode;
use zstd::zstd_safe::{DCtx, DParameter, InBuffer, OutBuffer, get_error_name};

/// The most that the library supports.
const WINDOW_BYTES_MAX: u64 = if usize::BITS < 64 { 1 << 30 } else { 1 << 31 };
/// The library returns its error codes negated.
const WINDOW_TOO_LARGE: usize =
    (ZSTD_ErrorCode::ZSTD_error_frameParameter_windowTooLarge as usize).wrapping_neg();

/// The crate's own reader does not tell damage from a failure of the source.
pub struct Frames<R> {
    source: BufReader<R>,
    decoder: DCtx<'static>,
    is_in_frame: bool,
    window_max: u64,
}

impl<R: Read> Frames<R> {
    pub fn new(source: R, window_max: u64) -> Frames<R> {
        let mut decoder = DCtx::create();
        let window = DParameter::WindowLogMax(window_max.clamp(1 << 10, WINDOW_BYTES_MAX).ilog2());
        decoder.set_parameter(window).expect("the limit is in the library's range");
        Frames {
            source: BufReader::with_capacity(DCtx::in_size(), source),
            decoder,
            is_in_frame: false,
            window_max,
        }
    }
}

impl<R: Read> Read for Frames<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let damaged = |why: &'static str| io::Error::new(io::ErrorKind::InvalidData, why);
        let mut output = OutBuffer::around(buffer);
        while output.pos() == 0 && output.capacity() > 0 {
            let mut input = InBuffer::around(self.source.fill_buf()?);
            let is_end = input.src.is_empty();
            if is_end && !self.is_in_frame {
                break;
            }
            let missing = self.decoder.decompress_stream(&mut output, &mut input);
            if missing == Err(WINDOW_TOO_LARGE) {
                return Err(window_too_large(self.window_max.min(WINDOW_BYTES_MAX)));
            }
            self.is_in_frame = missing.map_err(|code| damaged(get_error_name(code)))? > 0;
            let taken = input.pos();
            self.source.consume(taken);
            if is_end && self.is_in_frame && output.pos() == 0 {
                return Err(damaged("it is truncated"));
            }
        }
        Ok(output.pos())
    }
}

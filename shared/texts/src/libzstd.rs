//! Decodes Zstandard with the reference library, which is three times as fast as `ruzstd`.

use base::limits;
use std::io::{self, BufRead as _, BufReader, Read};
use zstd::zstd_safe::{DCtx, DParameter, InBuffer, OutBuffer, get_error_name};

/// The crate's own reader does not tell damage from a failure of the source.
pub struct Frames<R> {
    source: BufReader<R>,
    decoder: DCtx<'static>,
    is_in_frame: bool,
}

impl<R: Read> Frames<R> {
    pub fn new(source: R) -> Frames<R> {
        let mut decoder = DCtx::create();
        let window = DParameter::WindowLogMax(limits::UNPACKING_KIBIBYTES_MAX.ilog2() + 10);
        decoder.set_parameter(window).expect("the limit is in the library's range");
        Frames { source: BufReader::with_capacity(DCtx::in_size(), source), decoder, is_in_frame: false }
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

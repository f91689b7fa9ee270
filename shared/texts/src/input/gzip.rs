//! Decodes concatenated gzip members. Like `gzip`, it accepts the zeros with which tapes and some downloads pad a file.

use flate2::bufread::GzDecoder;
use std::io::{self, BufRead as _, BufReader, Read};

/// `None` after the last member.
pub struct Members<R>(Option<GzDecoder<BufReader<R>>>);

impl<R: Read> Members<R> {
    pub fn new(source: R) -> Members<R> {
        Members(Some(GzDecoder::new(BufReader::with_capacity(32 << 10, source))))
    }
}

impl<R: Read> Read for Members<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while let Some(member) = self.0.as_mut().filter(|_| !buffer.is_empty()) {
            // flate2 reports damage as invalid input, and the other decoders as invalid data.
            let bytes = member.read(buffer).map_err(|error| match error.kind() {
                io::ErrorKind::InvalidInput => io::Error::new(io::ErrorKind::InvalidData, error),
                _ => error,
            })?;
            if bytes > 0 {
                return Ok(bytes);
            }
            let has_more = skip_zeros(member.get_mut())?;
            self.0 = self.0.take().filter(|_| has_more).map(|member| GzDecoder::new(member.into_inner()));
        }
        Ok(0)
    }
}

/// Returns whether anything else follows.
fn skip_zeros(source: &mut BufReader<impl Read>) -> io::Result<bool> {
    loop {
        let buffered = source.fill_buf()?;
        match buffered.iter().take_while(|byte| **byte == 0).count() {
            0 => return Ok(!buffered.is_empty()),
            zeros => source.consume(zeros),
        }
    }
}

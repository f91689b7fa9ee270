//! Numbers in LEB128. The counting worker decodes groups too, and serde would add several kilobytes to its download.

use crate::{FORMAT, Malformed};

pub struct Writer(pub Vec<u8>);

impl Writer {
    pub fn new() -> Writer {
        Writer(vec![FORMAT])
    }

    pub fn number(&mut self, mut number: u64) {
        while number >= 0x80 {
            self.0.push(number as u8 | 0x80);
            number >>= 7;
        }
        self.0.push(number as u8);
    }

    pub fn list(&mut self, numbers: &[u32]) {
        self.number(numbers.len() as u64);
        for number in numbers {
            self.number((*number).into());
        }
    }

    /// For numbers that mostly rise by one. Each such run takes two numbers.
    pub fn runs(&mut self, numbers: &[u32]) {
        self.number(numbers.len() as u64);
        let mut next = 0u32;
        for run in numbers.chunk_by(|one, other| one.checked_add(1) == Some(*other)) {
            self.number(run[0].wrapping_sub(next).into());
            self.number(run.len() as u64);
            next = run[0].wrapping_add(run.len() as u32);
        }
    }

    pub fn bytes(&mut self, bytes: &[u8]) {
        self.number(bytes.len() as u64);
        self.0.extend_from_slice(bytes);
    }
}

/// A run can claim any length, which must not become an allocation.
const LIST_MAX: usize = 1 << 22;

pub struct Reader<'a>(pub &'a [u8]);

impl<'a> Reader<'a> {
    pub fn new(bytes: &'a [u8]) -> Result<Reader<'a>, Malformed> {
        bytes.strip_prefix(&[FORMAT]).map(Reader).ok_or(Malformed)
    }

    #[inline]
    pub fn number(&mut self) -> Result<u64, Malformed> {
        let mut number = 0;
        for (at, byte) in self.0.iter().take(10).enumerate() {
            number |= u64::from(byte & 0x7f) << (7 * at);
            if *byte < 0x80 {
                self.0 = &self.0[at + 1..];
                return Ok(number);
            }
        }
        Err(Malformed)
    }

    #[inline]
    pub fn small(&mut self) -> Result<u32, Malformed> {
        self.number()?.try_into().map_err(|_| Malformed)
    }

    pub fn length(&mut self) -> Result<usize, Malformed> {
        Some(self.small()? as usize).filter(|length| *length <= LIST_MAX).ok_or(Malformed)
    }

    pub fn list(&mut self) -> Result<Vec<u32>, Malformed> {
        let length = self.length()?;
        let mut numbers = Vec::with_capacity(length.min(self.0.len()));
        for _ in 0..length {
            numbers.push(self.small()?);
        }
        Ok(numbers)
    }

    pub fn runs(&mut self) -> Result<Vec<u32>, Malformed> {
        let length = self.length()?;
        let mut numbers = Vec::with_capacity(length);
        let mut next = 0u32;
        while numbers.len() < length {
            let first = next.wrapping_add(self.small()?);
            let run = self.small()?;
            if run as usize > length - numbers.len() {
                return Err(Malformed);
            }
            numbers.extend((0..run).map(|at| first.wrapping_add(at)));
            next = first.wrapping_add(run);
        }
        Ok(numbers)
    }

    pub fn bytes(&mut self) -> Result<&'a [u8], Malformed> {
        let length = self.small()? as usize;
        let (bytes, rest) = self.0.split_at_checked(length).ok_or(Malformed)?;
        self.0 = rest;
        Ok(bytes)
    }

    pub fn text(&mut self) -> Result<&'a str, Malformed> {
        str::from_utf8(self.bytes()?).map_err(|_| Malformed)
    }
}

//! Reads a room's archive from front to back, if it is too large for memory.
//!
//! The zip crate needs the directory at the end for entries that have their sizes after their data (APPNOTE, 4.3.9). Ours are all deflated,
//! so their data shows where they end, and the index comes first.

use super::{Entry, INDEXES, KIND, is_for_people, parse_index};
use crate::input::Refusal;
use crate::input::unpack::load;
use crate::records::Reader;
use flate2::Crc;
use flate2::bufread::DeflateDecoder;
use std::collections::BTreeMap;
use std::io::{self, BufRead, BufReader, ErrorKind, Read};

const ENTRY: &[u8] = b"PK\x03\x04";
const DESCRIPTOR: &[u8] = b"PK\x07\x08";
const DIRECTORY: &[u8] = b"PK\x01\x02";

/// An entry's header up to its name, and the offsets of its fields.
const HEADER_BYTES: usize = 30;
const FLAGS_AT: usize = 6;
const METHOD_AT: usize = 8;
const NAME_LENGTH_AT: usize = 26;
const EXTRA_LENGTH_AT: usize = 28;

const HAS_DESCRIPTOR: usize = 1 << 3;
const DEFLATED: usize = 8;
const ZIP64_EXTRA: &[u8] = &[1, 0];

/// Whether a zip file begins like a room's archive.
pub fn is_beginning(bytes: &[u8]) -> bool {
    bytes
        .get(HEADER_BYTES..)
        .is_some_and(|name| INDEXES.iter().any(|index| name.starts_with(index.as_bytes())))
}

impl Reader<'_> {
    pub(in crate::detection) fn large_room(&mut self, file: &mut dyn Read) -> Result<(), Refusal> {
        let mut file = BufReader::new(file);
        let mut index: BTreeMap<String, Entry> = BTreeMap::new();
        while let Some((name, content)) = next_entry(&mut file)? {
            let mut content = self.budget.count_output(content);
            match name.as_str() {
                name if INDEXES.contains(&name) => {
                    for entry in parse_index(name, &load(&mut content, &mut self.permit)?)? {
                        index.insert(entry.file.clone(), entry);
                    }
                }
                name if is_for_people(name) => _ = io::copy(&mut content, &mut io::sink())?,
                _ => self.entry_of_room(index.remove(&name).ok_or_else(changed)?, &mut content)?,
            }
        }

        // The sender expects its whole file to be read.
        io::copy(&mut file, &mut io::sink())?;
        index.values().try_for_each(|entry| self.missing_text(entry))
    }
}

fn changed() -> Refusal {
    Refusal::Unread {
        what: "a large download of a room that has been changed since",
        hint: "add the original download, or the unpacked files",
    }
}

/// `None` after the last one.
fn next_entry(file: &mut dyn BufRead) -> Result<Option<(String, Content<'_>)>, Refusal> {
    let header = take(file, HEADER_BYTES)?;
    let field = |at: usize| usize::from(u16::from_le_bytes([header[at], header[at + 1]]));
    if header.starts_with(DIRECTORY) {
        return Ok(None);
    }
    if !header.starts_with(ENTRY) || field(FLAGS_AT) & HAS_DESCRIPTOR == 0 || field(METHOD_AT) != DEFLATED {
        return Err(changed());
    }

    let name = String::from_utf8(take(file, field(NAME_LENGTH_AT))?).map_err(|_| changed())?;
    let descriptor_bytes = if take(file, field(EXTRA_LENGTH_AT))?.starts_with(ZIP64_EXTRA) { 24 } else { 16 };
    Ok(Some((
        name,
        Content { data: DeflateDecoder::new(file), checksum: Some(Crc::new()), descriptor_bytes },
    )))
}

fn take(file: &mut dyn Read, count: usize) -> io::Result<Vec<u8>> {
    let mut bytes = vec![0; count];
    file.read_exact(&mut bytes)?;
    Ok(bytes)
}

/// An entry's data. It ends only after its checksum has been verified.
struct Content<'a> {
    data: DeflateDecoder<&'a mut dyn BufRead>,
    /// `None` at the end.
    checksum: Option<Crc>,
    descriptor_bytes: usize,
}

impl Read for Content<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let Some(checksum) = self.checksum.as_mut().filter(|_| !buffer.is_empty()) else { return Ok(0) };
        let damaged =
            || io::Error::new(ErrorKind::InvalidData, Refusal::damaged(KIND, "a text in it is corrupt"));
        let read = self
            .data
            .read(buffer)
            .map_err(|error| if error.kind() == ErrorKind::InvalidInput { damaged() } else { error })?;
        checksum.update(&buffer[..read]);

        if read == 0 {
            let expected = [DESCRIPTOR, &checksum.sum().to_le_bytes()].concat();
            self.checksum = None;
            if !take(self.data.get_mut(), self.descriptor_bytes)?.starts_with(&expected) {
                return Err(damaged());
            }
        }
        Ok(read)
    }
}

//! Reader for Word 6 to 2003 (.doc), as specified in MS-DOC.
//!
//! The file is a Compound File Binary container. Its `WordDocument` stream holds the text in pieces, which a piece
//! table puts in order. Formatting is stored separately and is not parsed.

use crate::encoding::{self, Evidence};
use crate::kind::SAVE_AS_DOCX;
use crate::refusal::Refusal;
use crate::writer::TextWriter;
use cfb::CompoundFile;
use encoding_rs::{Encoding, MACINTOSH, UTF_16LE, WINDOWS_1252};
use std::io::{Cursor, Read};

const WHAT: &str = "Word document of before 2007";

type File = CompoundFile<Cursor<Vec<u8>>>;

pub fn read(file: Vec<u8>, out: &mut TextWriter<'_>) -> Result<(), Refusal> {
    let mut file = CompoundFile::open(Cursor::new(file)).map_err(|error| Refusal::damaged(WHAT, error))?;
    if file.is_stream("/EncryptedPackage") {
        return Err(Refusal::Locked);
    }
    if !file.is_stream("/WordDocument") {
        let (what, hint) = if file.is_stream("/Workbook") || file.is_stream("/Book") {
            ("an Excel 97-2003 spreadsheet", "save it as .xlsx")
        } else if file.is_stream("/PowerPoint Document") {
            ("a PowerPoint 97-2003 presentation", "save it as .pptx")
        } else {
            ("a file in an unknown format", "export it as text from the program that created it")
        };
        return Err(Refusal::Unread { what, hint });
    }
    let main = stream(&mut file, "/WordDocument")?;
    let header = Header::read(&main)?;
    let pieces = match header.table {
        None => pieces(&main, &header)?,
        Some(name) => pieces(&stream(&mut file, name)?, &header)?,
    };
    let narrow = if header.table.is_some() { WINDOWS_1252 } else { encoding(&main, &pieces) };
    let mut text = PieceDecoder { out, narrow, fields: Vec::new() };
    let mut at = 0;
    // Keep the body, footnotes, endnotes and text boxes. Skip headers and footers, macros and comments.
    for (part, is_shown) in header.parts.into_iter().zip([true, true, false, false, false, true, true]) {
        if is_shown {
            text.read(&main, &pieces, at..at.saturating_add(part))?;
            text.fields.clear();
            text.out.end_line()?;
        }
        at = at.saturating_add(part);
    }
    Ok(())
}

fn stream(file: &mut File, name: &str) -> Result<Vec<u8>, Refusal> {
    let mut bytes = Vec::new();
    file.open_stream(name)
        .and_then(|mut stream| stream.read_to_end(&mut bytes))
        .map_err(|error| Refusal::damaged(WHAT, error))?;
    Ok(bytes)
}

/// The relevant fields of the File Information Block (FIB).
struct Header {
    /// The stream with the piece table. `None` before Word 97, which kept it in the main stream.
    table: Option<&'static str>,
    /// Lengths in characters of the body, footnotes, headers and footers, macros, comments, endnotes and text boxes.
    parts: [u32; 7],
    /// The piece table's offset and length in bytes.
    pieces: (u32, u32),
    /// The offset of the text if there is no piece table.
    text: u32,
}

impl Header {
    fn read(main: &[u8]) -> Result<Header, Refusal> {
        let missing = || Refusal::damaged(WHAT, "its beginning is missing");
        let number = |at: usize| u32_at(main, at).ok_or_else(missing);
        let (magic, version, flags) =
            (number(0)? as u16, (number(0)? >> 16) as u16, (number(8)? >> 16) as u16);
        if !matches!(magic, 0xA5EC | 0xA5DC | 0xA697..=0xA699) || version < 101 {
            return Err(Refusal::Unread { what: "a document from Word 2 or older", hint: SAVE_AS_DOCX });
        }
        if flags & 0x0100 != 0 {
            return Err(Refusal::Locked);
        }
        let (table, counts, list) = match (version < 193, flags & 0x0200 != 0) {
            (true, _) => (None, 0x34, 0x0160),
            (false, false) => (Some("/0Table"), 0x4C, 0x01A2),
            (false, true) => (Some("/1Table"), 0x4C, 0x01A2),
        };
        let mut parts = [0; 7];
        for (at, part) in parts.iter_mut().enumerate() {
            *part = number(counts + 4 * at)?;
        }
        Ok(Header { table, parts, pieces: (number(list)?, number(list + 4)?), text: number(0x18)? })
    }
}

/// The characters `from..to`, stored contiguously at a byte offset: one byte each if narrow, otherwise as UTF-16.
#[derive(Clone, Copy)]
struct Piece {
    from: u32,
    to: u32,
    offset: usize,
    is_narrow: bool,
}

fn pieces(table: &[u8], header: &Header) -> Result<Vec<Piece>, Refusal> {
    let missing = || Refusal::damaged(WHAT, "the list of its pieces is missing");
    let (start, length) = (header.pieces.0 as usize, header.pieces.1 as usize);
    let is_old = header.table.is_none();
    if is_old && length == 0 {
        let to = header.parts.into_iter().fold(0, u32::saturating_add);
        return Ok(vec![Piece { from: 0, to, offset: header.text as usize, is_narrow: true }]);
    }
    let mut list = table.get(start..start.saturating_add(length)).ok_or_else(missing)?;
    // Skip the formatting records (Prc) that precede the piece table.
    while let [1, low, high, rest @ ..] = list {
        list = rest.get(usize::from(u16::from_le_bytes([*low, *high]))..).ok_or_else(missing)?;
    }
    let list = list.strip_prefix(&[2]).and_then(|list| list.get(4..)).ok_or_else(missing)?;
    let count = list.len().saturating_sub(4) / 12;
    (0..count)
        .map(|at| {
            let (from, to) = (u32_at(list, 4 * at)?, u32_at(list, 4 * at + 4)?);
            let offset = u32_at(list, 4 * (count + 1) + 8 * at + 2)?;
            let is_halved = offset & 0x4000_0000 != 0;
            let offset = (offset & 0x3FFF_FFFF) as usize;
            let is_narrow = is_old || is_halved;
            Some(Piece { from, to, offset: if is_halved { offset / 2 } else { offset }, is_narrow })
        })
        .collect::<Option<_>>()
        .ok_or_else(missing)
}

/// Guesses the encoding of Word 6 and 95 files, which use the system's code page and record it only per font.
fn encoding(main: &[u8], pieces: &[Piece]) -> &'static Encoding {
    if main.get(0x12) == Some(&1) {
        return MACINTOSH;
    }
    let text: Vec<u8> = pieces
        .iter()
        .filter_map(|piece| main.get(piece.offset..)?.get(..piece.to.saturating_sub(piece.from) as usize))
        .flatten()
        .copied()
        .filter(|byte| *byte >= b' ')
        .collect();
    match encoding::find(&text, true, None) {
        Ok(found) if found.by == Evidence::Guess => found.encoding,
        Err(Refusal::UnclearEncoding { likely }) => {
            Encoding::for_label(likely.as_bytes()).unwrap_or(WINDOWS_1252)
        }
        _ => WINDOWS_1252,
    }
}

fn u32_at(bytes: &[u8], at: usize) -> Option<u32> {
    bytes.get(at..)?.first_chunk().map(|bytes| u32::from_le_bytes(*bytes))
}

struct PieceDecoder<'a, 'b> {
    out: &'a mut TextWriter<'b>,
    /// The encoding of 8-bit pieces.
    narrow: &'static Encoding,
    /// The stack of open fields: `false` within a field's instructions, `true` within its visible result.
    fields: Vec<bool>,
}

impl PieceDecoder<'_, '_> {
    fn read(&mut self, main: &[u8], pieces: &[Piece], part: std::ops::Range<u32>) -> Result<(), Refusal> {
        for piece in pieces {
            let (from, to) = (piece.from.max(part.start), piece.to.min(part.end));
            if from >= to {
                continue;
            }
            let width = if piece.is_narrow { 1 } else { 2 };
            let start = piece.offset + (from - piece.from) as usize * width;
            let bytes = main.get(start..start + (to - from) as usize * width);
            let bytes = bytes.ok_or_else(|| Refusal::damaged(WHAT, "a piece of its text is missing"))?;
            let encoding = if piece.is_narrow { self.narrow } else { UTF_16LE };
            for letter in encoding.decode_without_bom_handling(bytes).0.chars() {
                self.letter(letter)?;
            }
        }
        Ok(())
    }

    fn letter(&mut self, letter: char) -> Result<(), Refusal> {
        match letter {
            '\u{13}' => self.fields.push(false),
            '\u{14}' => self.fields.iter_mut().rev().take(1).for_each(|is_shown| *is_shown = true),
            '\u{15}' => drop(self.fields.pop()),
            _ if self.fields.contains(&false) => {}
            '\r' | '\u{7}' | '\u{B}' | '\u{C}' | '\u{E}' => self.out.end_line()?,
            '\u{1E}' => self.out.push("\u{2011}")?,
            '\u{1F}' => self.out.push("\u{AD}")?,
            // Placeholders for pictures, footnote references and the like.
            '\0'..'\t' => {}
            letter => self.out.push(letter.encode_utf8(&mut [0; 4]))?,
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::text_of;
    use std::io::Write as _;

    fn text(streams: &[(&str, Vec<u8>)]) -> Result<String, Refusal> {
        let mut file = CompoundFile::create(Cursor::new(Vec::new())).unwrap();
        for (name, bytes) in streams {
            file.create_stream(name).unwrap().write_all(bytes).unwrap();
        }
        text_of(|out| read(file.into_inner().into_inner(), out))
    }

    /// Builds a main stream: a header with the given (offset, value) pairs, followed by `text`.
    fn document(numbers: &[(usize, u32)], text: &[u8]) -> Vec<u8> {
        let mut bytes = vec![0; 0x400];
        for (at, number) in numbers {
            bytes[*at..at + 4].copy_from_slice(&number.to_le_bytes());
        }
        [&bytes, text].concat()
    }

    #[test]
    fn footnotes_and_text_boxes_are_read_but_headers_are_not() {
        let main = document(
            &[(0, 0x00C1_A5EC), (0x4C, 5), (0x50, 5), (0x54, 5), (0x64, 4), (0x01A6, 21)],
            b"text\rnote\rhead\rbox\r",
        );
        let offset = 0x4000_0000u32 | 0x800;
        let pieces =
            [&[2, 16, 0, 0, 0][..], &[0; 4], &19u32.to_le_bytes(), &[0; 2], &offset.to_le_bytes(), &[0; 2]];
        let streams = [("WordDocument", main), ("0Table", pieces.concat())];
        assert_eq!(text(&streams).unwrap(), "text\nnote\nbox\n");
    }

    #[test]
    fn the_code_page_of_word_95_is_detected() {
        let russian = "В нашей деревне пекарня открывается в шесть утра, и хлеб ещё тёплый.\r";
        let bytes = encoding_rs::WINDOWS_1251.encode(russian).0.into_owned();
        let numbers = |magic| [(0, magic), (0x18, 0x400), (0x34, bytes.len() as u32)];
        let read = text(&[("WordDocument", document(&numbers(0x0068_A5DC), &bytes))]);
        assert_eq!(read.unwrap(), russian.replace('\r', "\n"));
        let older = text(&[("WordDocument", document(&numbers(0x002D_A5DB), &bytes))]);
        assert!(matches!(older, Err(Refusal::Unread { .. })));
    }
}

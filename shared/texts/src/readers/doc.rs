//! Reader for Word 6 to 2003 (.doc), as specified in MS-DOC.
//!
//! The file is a Compound File Binary container. Its `WordDocument` stream holds the text in pieces, which a piece
//! table puts in order. Formatting is stored separately, and determines which text is deleted or hidden.

mod properties;
#[cfg(test)]
mod tests;

use crate::input::Refusal;
use crate::input::encoding::{self, Evidence};
use crate::input::refusal::SAVE_AS_DOCX;
use crate::input::unpack::Budget;
use crate::readers::office::fields::Instructions;
use crate::readers::office::styles::Formatting;
use crate::records::writer::TextWriter;
use cfb::CompoundFile;
use encoding_rs::{Encoding, MACINTOSH, UTF_16LE, WINDOWS_1252};
use properties::{Properties, Runs};
use std::borrow::Cow;
use std::io::{Cursor, Read};
use std::ops::Range;

const WHAT: &str = "Word document of before 2007";
pub const COMPOUND_FILE: &str = "Office 97-2003 file";

/// What a run costs in the decompression budget in addition to its text. Any number of pieces can repeat the same runs.
const RUN_BYTES: usize = 16;

pub type File = CompoundFile<Cursor<Vec<u8>>>;

pub fn read(mut file: File, budget: &Budget, out: &mut TextWriter<'_>) -> Result<(), Refusal> {
    let main = &stream(&mut file, "/WordDocument")?;
    let header = Header::read(main)?;
    let table = header.table.map(|name| stream(&mut file, name)).transpose()?;
    drop(file);
    let (is_old, table) = (table.is_none(), table.as_ref().unwrap_or(main));
    let (mut pieces, paragraphs) = (pieces(table, &header)?, Runs::of_paragraphs(main, table, is_old));
    link_paragraphs(&mut pieces, &paragraphs);
    let document = Document {
        main,
        budget,
        code_page: is_old.then(|| encoding(main, &pieces)),
        characters: Runs::of_characters(main, table, is_old),
        paragraphs,
        styles: properties::styles(main, table, is_old).unwrap_or_default(),
    };
    let mut at = 0u32;
    // Keep the body, footnotes, endnotes and text boxes. Skip headers and footers, macros and comments.
    for (part, is_shown) in header.parts.into_iter().zip([true, true, false, false, false, true, true]) {
        if is_shown {
            let mut text =
                VisibleText { out, fields: 0, hiding_field: None, instructions: Instructions::default() };
            for piece in &pieces {
                document.read(piece, at..at.saturating_add(part), &mut text)?;
            }
            out.end_line()?;
        }
        at = at.saturating_add(part);
    }
    Ok(())
}

pub fn stream(file: &mut File, name: &str) -> Result<Vec<u8>, Refusal> {
    let mut bytes = Vec::new();
    file.open_stream(name)
        .and_then(|mut stream| stream.read_to_end(&mut bytes))
        .map_err(|error| Refusal::damaged(COMPOUND_FILE, error))?;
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
    /// Whether Word 6 or 95 stored two bytes per character, as its East Asian editions do.
    is_wide: bool,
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
        Ok(Header {
            table,
            parts,
            pieces: (number(list)?, number(list + 4)?),
            text: number(0x18)?,
            is_wide: flags & 0x1000 != 0,
        })
    }
}

/// The characters `from..to`, stored contiguously at a byte offset: one byte each if narrow, otherwise two.
#[derive(Clone, Copy, Default)]
struct Piece {
    from: u32,
    to: u32,
    offset: usize,
    is_narrow: bool,
    /// Changes that a fast save has applied to the whole piece.
    changes: Properties,
    /// The properties of the paragraph that continues after the piece.
    open_paragraph: Properties,
}

impl Piece {
    fn width(&self) -> usize {
        if self.is_narrow { 1 } else { 2 }
    }

    /// The byte offset of a character.
    fn offset_of(&self, position: u32) -> usize {
        let characters = position.saturating_sub(self.from) as usize;
        self.offset.saturating_add(characters.saturating_mul(self.width()))
    }
}

/// A paragraph's properties are stored with its last character, which may be in a later piece.
fn link_paragraphs(pieces: &mut [Piece], paragraphs: &Runs) {
    let mut next = Properties::default();
    for piece in pieces.iter_mut().rev() {
        piece.open_paragraph = next;
        let (first, end) = paragraphs.at(piece.offset);
        if end <= piece.offset_of(piece.to) {
            next = first;
        }
    }
}

fn pieces(table: &[u8], header: &Header) -> Result<Vec<Piece>, Refusal> {
    let missing = || Refusal::damaged(WHAT, "the list of its pieces is missing");
    let (start, length) = (header.pieces.0 as usize, header.pieces.1 as usize);
    let is_old = header.table.is_none();
    if is_old && length == 0 {
        let to = header.parts.into_iter().fold(0, u32::saturating_add);
        return Ok(vec![Piece {
            to,
            offset: header.text as usize,
            is_narrow: !header.is_wide,
            ..Piece::default()
        }]);
    }
    let mut list = table.get(start..start.saturating_add(length)).ok_or_else(missing)?;
    // Formatting records (Prc) precede the piece table.
    let mut records = Vec::new();
    while let [1, rest @ ..] = list {
        list = rest;
        records.push(Properties::parse(properties::next_block(&mut list).ok_or_else(missing)?, is_old));
    }
    let list = list.strip_prefix(&[2]).and_then(|list| list.get(4..)).ok_or_else(missing)?;
    let count = list.len().saturating_sub(4) / 12;
    (0..count)
        .map(|at| {
            let (from, to) = (u32_at(list, 4 * at)?, u32_at(list, 4 * at + 4)?);
            let offset = u32_at(list, 4 * (count + 1) + 8 * at + 2)?;
            let is_halved = offset & 0x4000_0000 != 0;
            let offset = (offset & 0x3FFF_FFFF) as usize;
            let is_narrow = is_old && !header.is_wide || is_halved;
            let offset = if is_halved { offset / 2 } else { offset };
            // Either one modifier with its old code, or the index of a formatting record.
            let mut changes = Properties::default();
            match u16_at(list, 4 * (count + 1) + 8 * at + 6)? {
                bits if bits & 1 == 0 => changes.apply(bits >> 1 & 0x7F, &[(bits >> 8) as u8]),
                bits => changes = records.get(usize::from(bits >> 1)).copied().unwrap_or_default(),
            }
            Some(Piece { from, to, offset, is_narrow, changes, ..Piece::default() })
        })
        .collect::<Option<_>>()
        .ok_or_else(missing)
}

/// Pieces can repeat the same bytes any number of times, so the sample for a guess needs its own limit.
const SAMPLE_CHARACTERS_MAX: usize = 1 << 20;

/// Guesses the encoding of Word 6 and 95 files, which use the system's code page and record it only per font.
fn encoding(main: &[u8], pieces: &[Piece]) -> &'static Encoding {
    if main.get(0x12) == Some(&1) {
        return MACINTOSH;
    }
    let text: Vec<u8> = pieces
        .iter()
        .flat_map(|piece| {
            main.get(piece.offset..piece.offset_of(piece.to)).unwrap_or_default().chunks(piece.width())
        })
        .take(SAMPLE_CHARACTERS_MAX)
        .filter(|unit| !is_western(unit))
        .flat_map(|unit| unit.iter().rev().copied())
        .filter(|byte| *byte >= b' ')
        .collect();
    let (before, rest) = text.split_at(Encoding::ascii_valid_up_to(&text));
    let found = encoding::guess_encoding(before, &rest[..rest.len().min(encoding::WINDOW_BYTES)]);
    if found.by == Evidence::Guess { found.encoding } else { WINDOWS_1252 }
}

/// Whether a two-byte character of Word 95 is in Windows-1252. Others are in the code page, with the lead byte last.
fn is_western(unit: &[u8]) -> bool {
    matches!(unit, [_, 1..0x80])
}

pub fn u16_at(bytes: &[u8], at: usize) -> Option<u16> {
    bytes.get(at..)?.first_chunk().map(|bytes| u16::from_le_bytes(*bytes))
}

pub fn u32_at(bytes: &[u8], at: usize) -> Option<u32> {
    bytes.get(at..)?.first_chunk().map(|bytes| u32::from_le_bytes(*bytes))
}

struct Document<'a> {
    main: &'a [u8],
    budget: &'a Budget,
    /// The encoding of Word 6 and 95.
    code_page: Option<&'static Encoding>,
    characters: Runs,
    paragraphs: Runs,
    styles: Vec<Formatting>,
}

impl Document<'_> {
    /// Reads the characters of `piece` that belong to `part`, in runs of equal formatting.
    fn read(&self, piece: &Piece, part: Range<u32>, text: &mut VisibleText<'_, '_>) -> Result<(), Refusal> {
        let (mut at, end) = (piece.offset_of(part.start), piece.offset_of(piece.to.min(part.end)));
        let style = |number: Option<u16>| {
            number.and_then(|number| self.styles.get(usize::from(number))).copied().unwrap_or_default()
        };
        while at < end {
            let ((run, run_end), (paragraph, paragraph_end)) =
                (self.characters.at(at), self.paragraphs.at(at));
            let paragraph =
                if paragraph_end <= piece.offset_of(piece.to) { paragraph } else { piece.open_paragraph };
            let length = (end.min(run_end).min(paragraph_end) - at).checked_next_multiple_of(piece.width());
            let bytes = length.and_then(|length| self.main.get(at..)?.get(..length));
            let bytes = bytes.ok_or_else(|| Refusal::damaged(WHAT, "a piece of its text is missing"))?;
            self.budget.charge(bytes.len() + RUN_BYTES)?;
            at += bytes.len();
            let inherited = style(piece.changes.style.or(run.style)).over(style(paragraph.style));
            let formatting = piece.changes.formatting.over(run.formatting).over(inherited);
            let properties =
                Properties { formatting, deleted: piece.changes.deleted.or(run.deleted), ..paragraph };
            for letter in formatting.apply(&self.decode(bytes, piece)).chars() {
                text.letter(letter, &properties)?;
            }
        }
        Ok(())
    }

    fn decode<'a>(&self, bytes: &'a [u8], piece: &Piece) -> Cow<'a, str> {
        let decode = |encoding: &'static Encoding, bytes| encoding.decode_without_bom_handling(bytes).0;
        match self.code_page {
            code_page if piece.is_narrow => decode(code_page.unwrap_or(WINDOWS_1252), bytes),
            None => decode(UTF_16LE, bytes),
            Some(code_page) => {
                let letters = bytes.chunks(2).map(|unit| match *unit {
                    [trail, lead @ 0x80..=0xFF] => {
                        code_page.decode_without_bom_handling(&[lead, trail]).0.into_owned().into()
                    }
                    _ => decode(if is_western(unit) { WINDOWS_1252 } else { code_page }, &unit[..1]),
                });
                Cow::Owned(letters.collect())
            }
        }
    }
}

/// Interprets Word's control characters, and drops field instructions and deleted or hidden text.
struct VisibleText<'a, 'b> {
    out: &'a mut TextWriter<'b>,
    /// The number of open fields.
    fields: u64,
    /// The depth of the outermost field whose instructions have not ended.
    hiding_field: Option<u64>,
    instructions: Instructions,
}

impl VisibleText<'_, '_> {
    fn letter(&mut self, letter: char, properties: &Properties) -> Result<(), Refusal> {
        let is_deleted = properties.deleted == Some(true);
        let is_shown = !is_deleted && !properties.formatting.is_hidden();
        match letter {
            '\u{13}' => {
                self.fields += 1;
                self.hiding_field.get_or_insert(self.fields);
            }
            // The end of a field's instructions, and the end of the field.
            '\u{14}' | '\u{15}' => {
                if self.hiding_field.take_if(|depth| *depth == self.fields).is_some() {
                    self.out.push(&self.instructions.take_visible())?;
                }
                self.fields = self.fields.saturating_sub(u64::from(letter == '\u{15}'));
            }
            _ if is_shown && self.hiding_field == Some(self.fields) => {
                self.instructions.push(letter.encode_utf8(&mut [0; 4]))
            }
            _ if self.hiding_field.is_some() => {}
            _ if letter == '\u{7}' || letter == '\r' && properties.ends_cell => {
                self.out.end_record();
                self.out.end_line()?;
            }
            '\r' if is_deleted || properties.is_drop_cap => {}
            '\r' | '\u{C}' => self.out.end_line()?,
            _ if !is_shown => {}
            '\u{B}' | '\u{E}' => self.out.end_line()?,
            '\u{1E}' => self.out.push("\u{2011}")?,
            '\u{1F}' => self.out.push("\u{AD}")?,
            // Placeholders for pictures, footnote references and the like.
            '\0'..'\t' => {}
            letter => self.out.push(letter.encode_utf8(&mut [0; 4]))?,
        }
        Ok(())
    }
}

//! Reader for PDF.
//!
//! A PDF stores positioned glyphs, not words. hayro interprets each page, [`device`] receives the glyphs, and [`lines`]
//! reconstructs spaces and lines from their geometry. Output waits until all pages are read, because running heads,
//! hyphenated words and the encoding of bitmap fonts can only be judged from the whole document.

mod accents;
mod bidi;
mod bitmaps;
mod bounds;
mod device;
mod fonts;
mod forms;
mod garbled;
mod glyph;
mod hyphens;
mod line;
mod line_numbers;
mod lines;
mod margins;
mod outline;
mod repair;
mod scripts;
mod stamps;
#[cfg(test)]
mod tests;
mod unknown;

use crate::input::unpack::Budget;
use crate::input::{Refusal, Remark};
use crate::records::Layout as _;
use crate::records::preview::excerpt;
use crate::records::writer::TextWriter;
use base::headings::Heading;
use base::limits;
use hayro_interpret::hayro_syntax::{DecryptionError, LoadPdfError, Pdf};
use line::Line;
use std::collections::BTreeMap;
use std::sync::Arc;

const WHAT: &str = "PDF document";

/// How much of a stamp a warning quotes.
const STAMP_CHARACTERS: usize = 50;

/// What a reader of the document would call its text.
pub struct Text {
    pages: Vec<Vec<Line>>,
    /// The values of each page's form fields, unless they are drawn.
    fields: Vec<Vec<String>>,
    /// By page and line.
    headings: BTreeMap<(usize, usize), Heading>,
    notes: Vec<Remark>,
    remarks: Vec<Remark>,
}

/// Reads all pages, skipping running heads, stamps, and the numbers of pages and lines.
pub fn read(file: Vec<u8>, budget: &Budget) -> Result<Text, Refusal> {
    bounds::check_file(&file, budget)?;
    let pdf = open(file)?;
    bounds::check_document(&pdf, budget)?;
    let fields = forms::undrawn_values(&pdf)?;
    let mut pages = device::read_pages(&pdf);

    // A scan may have no other text than its stamp.
    let stamp = stamps::remove(&mut pages);
    let empty =
        pages.iter().zip(&fields).filter(|(lines, values)| lines.is_empty() && values.is_empty()).count();
    if empty == pages.len() {
        return Err(Refusal::NoText { what: "a PDF document of pictures, such as a scan" });
    }
    let mut notes = Vec::new();
    if empty > 0 {
        notes.push(Remark::PagesWithoutText { empty, pages: pages.len() });
    }
    let lines = || pages.iter().flatten().map(|line| line.text.as_str());
    notes.extend(unknown::note(lines()));
    let mut remarks = Vec::from_iter(garbled::remark(lines()));

    if let Some(stamp) = stamp {
        remarks.push(Remark::Stamp { example: excerpt(&stamp, STAMP_CHARACTERS) });
    }
    let count = line_numbers::remove(&mut pages);
    if count > 0 {
        remarks.push(Remark::LineNumbers { count });
    }
    margins::remove(&mut pages);
    hyphens::join(&mut pages.iter_mut().flatten().collect::<Vec<_>>());

    let headings = outline::headings(&pdf, &pages);
    Ok(Text { pages, fields, headings, notes, remarks })
}

impl Text {
    pub fn write(&self, out: &mut TextWriter<'_>) -> Result<Vec<Remark>, Refusal> {
        for (page, (lines, values)) in self.pages.iter().zip(&self.fields).enumerate() {
            for (at, line) in lines.iter().enumerate() {
                if let Some(heading) = self.headings.get(&(page, at)) {
                    out.heading(*heading);
                }
                out.push(&line.text)?;
                out.end_line()?;
            }
            for value in values {
                out.end_record();
                out.push(value)?;
                out.end_record();
                out.end_line()?;
            }
        }

        for remark in &self.remarks {
            out.remark(remark.clone())?;
        }
        Ok(self.notes.clone())
    }
}

fn open(file: Vec<u8>) -> Result<Pdf, Refusal> {
    let file = Arc::new(file);
    let pdf = Pdf::new(file.clone()).map_err(|error| match error {
        LoadPdfError::Decryption(DecryptionError::PasswordProtected) => Refusal::Locked,
        LoadPdfError::Decryption(DecryptionError::UnsupportedAlgorithm) => Refusal::Unread {
            what: "encrypted with a certificate or an uncommon method",
            hint: "open it, save it without encryption, and use that file",
        },
        // Some encrypted files fail as invalid because their pages cannot be found.
        LoadPdfError::Invalid if file.windows(9).any(|window| window == b"/Encrypt ") => Refusal::Locked,
        error => Refusal::damaged(WHAT, format!("{error:?}")),
    })?;
    if pdf.pages().len() > limits::PDF_PAGES_MAX {
        return Err(Refusal::TooLarge { what: WHAT, max: format!("{} pages", limits::PDF_PAGES_MAX) });
    }
    Ok(pdf)
}

/// Decodes a PDF text string: UTF-16 or UTF-8 with a byte order mark, or else PDFDocEncoding, which is close to
/// Latin-1.
fn decode_string(bytes: &[u8]) -> String {
    /// PDFDocEncoding from 0x80 on.
    const UPPER: &str = "•†‡…—–ƒ⁄‹›−‰„“”‘’‚™ﬁﬂŁŒŠŸŽıłœšž\u{FFFD}€";
    let letter = |byte: &u8| {
        byte.checked_sub(0x80).and_then(|at| UPPER.chars().nth(at.into())).unwrap_or(char::from(*byte))
    };
    let text: String = match encoding_rs::Encoding::for_bom(bytes) {
        Some((encoding, mark)) => encoding.decode_without_bom_handling(&bytes[mark..]).0.into_owned(),
        None => bytes.iter().map(letter).collect(),
    };
    text.replace(char::is_control, " ")
}

//! Reader for PDF.
//!
//! A PDF stores positioned glyphs, not words. hayro interprets each page, and [`PageText`] acts as its output device,
//! reconstructing spaces and lines from the glyphs' geometry. Output waits until all pages are read, because running
//! headers and footers can only be found by comparing pages.

use crate::Note;
use crate::refusal::Refusal;
use crate::writer::TextWriter;
use base::limits;
use hayro_interpret::font::{FontData, Glyph, GlyphRun};
use hayro_interpret::hayro_cmap::{BfString, WritingMode};
use hayro_interpret::hayro_syntax::object::{self, Dict};
use hayro_interpret::hayro_syntax::page::Page;
use hayro_interpret::hayro_syntax::{DecryptionError, LoadPdfError, Pdf};
use hayro_interpret::kurbo::{Affine, BezPath, Point, Rect, Vec2};
use hayro_interpret::{
    BlendMode, ClipPath, Context, Device, DrawMode, DrawProps, Image, ImageDrawProps, InterpreterCache,
    InterpreterSettings, RectExt, SoftMask, interpret_page,
};
use std::collections::BTreeMap;
use std::sync::Arc;

const WHAT: &str = "PDF document";

/// The fraction of a page's height, at the top and at the bottom, that may hold a header or footer.
const MARGIN: f64 = 0.12;

/// Reads all pages, skipping running headers and footers.
pub fn read(file: Vec<u8>, out: &mut TextWriter<'_>) -> Result<Vec<Note>, Refusal> {
    let file = Arc::new(file);
    let pdf = Pdf::new(file.clone()).map_err(|error| match error {
        LoadPdfError::Decryption(DecryptionError::PasswordProtected) => Refusal::Locked,
        // Some encrypted files fail as invalid because their pages cannot be found.
        LoadPdfError::Invalid if file.windows(9).any(|window| window == b"/Encrypt ") => Refusal::Locked,
        error => Refusal::damaged(WHAT, format!("{error:?}")),
    })?;
    let pages = pdf.pages();
    if pages.len() > limits::PDF_PAGES_MAX {
        return Err(Refusal::TooLarge { what: WHAT, max: format!("{} pages", limits::PDF_PAGES_MAX) });
    }
    let cache = InterpreterCache::new();
    let font = fallback_font();
    let settings = InterpreterSettings {
        font_resolver: Arc::new(move |_| Some((font.clone(), 0))),
        ..InterpreterSettings::default()
    };
    let mut read: Vec<PageText> = pages
        .iter()
        .map(|page| {
            let bounds = Rect::new(0.0, 0.0, 1.0, 1.0);
            let mut context = Context::new(Affine::IDENTITY, bounds, &cache, pdf.xref(), settings.clone());
            let mut text = PageText::of(page);
            interpret_page(page, &mut context, &mut text);
            text.end_line();
            text
        })
        .collect();
    let empty = read.iter().filter(|page| page.lines.is_empty()).count();
    if empty == read.len() {
        return Err(Refusal::NoText { what: "a PDF document of pictures, such as a scan" });
    }
    let are_ascii = are_ascii(read.iter().flat_map(|page| &page.lines).map(|line| line.text.as_str()));
    for page in &mut read {
        for line in &mut page.lines {
            let (text, found) = resolve_placeholders(&line.text, are_ascii);
            line.text = text;
            page.unknown -= found;
        }
    }
    let repeated = repeated(&read);
    for page in &read {
        for line in page
            .lines
            .iter()
            .filter(|line| !line.is_marginal || !repeated.contains_key(&without_digits(&line.text)))
        {
            out.push(line.text.trim_end())?;
            out.end_line()?;
        }
    }
    let (letters, unknown) =
        read.iter().fold((0, 0), |(all, unknown), page| (all + page.letters, unknown + page.unknown));
    let mut notes = Vec::new();
    if empty > 0 {
        notes.push(Note::PagesWithoutText { empty, pages: read.len() });
    }
    if unknown * 50 > letters {
        notes.push(Note::UnknownLetters { percent: (unknown * 100 / letters).max(1) });
    }
    Ok(notes)
}

/// Finds running headers and footers: margin lines that recur, ignoring digits, on at least 3 and over 40% of the
/// pages.
fn repeated(pages: &[PageText]) -> BTreeMap<String, usize> {
    let mut times: BTreeMap<String, usize> = BTreeMap::new();
    for page in pages {
        let mut marginal: Vec<String> = page
            .lines
            .iter()
            .filter(|line| line.is_marginal)
            .map(|line| without_digits(&line.text))
            .collect();
        marginal.sort_unstable();
        marginal.dedup();
        marginal.into_iter().for_each(|line| *times.entry(line).or_default() += 1);
    }
    // The threshold is below half because headers often alternate between left and right pages.
    times.retain(|_, times| *times >= 3 && *times * 5 > pages.len() * 2);
    times
}

fn without_digits(line: &str) -> String {
    line.split(|letter: char| letter.is_ascii_digit())
        .filter(|part| !part.is_empty())
        .collect::<Vec<_>>()
        .join("#")
}

struct PageLine {
    text: String,
    is_marginal: bool,
}

/// Collects a page's text in drawing order, which keeps columns and table cells together.
#[derive(Default)]
struct PageText {
    page: Rect,
    lines: Vec<PageLine>,
    line: String,
    /// For each glyph in `line`: its byte offset, and the gap before it in ems.
    starts: Vec<(usize, f64)>,
    /// How many glyphs in `line` were drawn to the left of their predecessor.
    leftward: usize,
    last: Option<GlyphBox>,
    /// The origin of the previous glyph run.
    run_start: Option<Point>,
    /// The stack of open marked-content sequences.
    marked: Vec<MarkedContent>,
    letters: usize,
    unknown: usize,
}

#[derive(PartialEq)]
enum MarkedContent {
    Content,
    /// Marked as `Artifact`, such as a page header or table rules.
    Artifact,
    /// Replacement text (`ActualText`), which is emitted at the first glyph and is `None` afterwards.
    ActualText(Option<String>),
}

/// A glyph's position and size on the page.
#[derive(Clone, Copy)]
struct GlyphBox {
    from: Point,
    to: Point,
    /// The writing direction, as a unit vector.
    direction: Vec2,
    size: f64,
}

impl PageText {
    fn of(page: &Page<'_>) -> PageText {
        let (width, height) = page.base_dimensions();
        let crop_box = page.intersected_crop_box().to_kurbo();
        let usual = Rect::new(0.0, 0.0, width.into(), height.into());
        PageText { page: if crop_box.area() > 0.0 { crop_box } else { usual }, ..PageText::default() }
    }

    fn add(&mut self, letter: GlyphBox, text: &str) {
        let mut distance = 0.0;
        if let Some(last) = self.last {
            let gap = letter.from - last.to;
            let size = last.size.max(letter.size);
            let (mut along, across) = (gap.dot(last.direction), gap.cross(last.direction).abs());
            let along_left = (last.from - letter.to).dot(last.direction);
            if along < -0.5 * size
                && (-0.5 * size..2.0 * size).contains(&along_left)
                && (is_right_to_left(text) || self.leftward > 0)
            {
                self.leftward += 1;
                along = along_left;
            }
            // Some programs fake bold by drawing a glyph twice with a small offset.
            let apart = (letter.from - last.from).hypot();
            if apart < 0.1 * size && apart < 0.5 * (last.to - last.from).hypot() && self.line.ends_with(text)
            {
                return;
            }
            if across > 0.6 * size || along < -size || letter.direction.dot(last.direction) < 0.9 {
                self.end_line();
            } else {
                // A small raised digit is a footnote reference: separate it from its word.
                let is_note_ref = text.starts_with(|letter: char| letter.is_ascii_digit())
                    && letter.size < 0.8 * last.size
                    && across > 0.1 * size;
                distance = if is_note_ref { f64::INFINITY } else { along / size };
            }
        }
        self.starts.push((self.line.len(), distance));
        self.line.push_str(text);
        self.last = Some(letter);
    }

    fn end_line(&mut self) {
        let line = std::mem::take(&mut self.line);
        let (starts, leftward) = (std::mem::take(&mut self.starts), std::mem::take(&mut self.leftward));
        let Some(last) = self.last.take().filter(|_| !line.trim().is_empty()) else { return };
        let usual = letter_spacing(&line, &starts);
        let mut letters: Vec<&str> = Vec::with_capacity(starts.len());
        let ends = starts.iter().skip(1).map(|(start, _)| *start).chain([line.len()]);
        for ((start, distance), end) in starts.iter().zip(ends) {
            let letter = &line[*start..end];
            let is_space = letters.last().is_some_and(|last| {
                let is_cjk = last.ends_with(is_cjk) && letter.starts_with(is_cjk);
                !last.ends_with(' ') && *distance > if is_cjk { 1.0 } else { usual + WORD_GAP }
            });
            if is_space {
                letters.push(" ");
            }
            letters.push(letter);
        }
        let is_backwards =
            leftward * 2 < starts.len() && letters.iter().any(|letter| is_right_to_left(letter));
        let text = if is_backwards { to_logical_order(&letters) } else { letters.concat() };
        let place = (last.from.y - self.page.y0) / self.page.height();
        self.lines.push(PageLine { text, is_marginal: !(MARGIN..1.0 - MARGIN).contains(&place) });
    }

    /// Adds a glyph, or the `ActualText` that replaces it.
    fn draw(&mut self, letter: GlyphBox, text: &str) {
        let actual_text = self.marked.iter_mut().find_map(|marked| match marked {
            MarkedContent::ActualText(text) => Some(text.take()),
            _ => None,
        });
        match actual_text {
            None => self.add(letter, text),
            Some(Some(text)) => self.add(letter, &text),
            Some(None) => self.last = Some(letter),
        }
    }
}

impl Device<'_> for PageText {
    fn draw_glyph_run(&mut self, run: &GlyphRun<'_, '_>, props: DrawProps<'_>, mode: &DrawMode) {
        let start = run.glyphs().first().map(|glyph| props.transform * glyph.transform() * Point::ZERO);
        // Glyphs that are both filled and stroked arrive twice.
        let is_outline = matches!(mode, DrawMode::Stroke(_)) && start == self.run_start;
        self.run_start = start;
        if is_outline || self.marked.contains(&MarkedContent::Artifact) {
            return;
        }
        // Type 3 fonts have an arbitrary scale. Assume that the font size is at least the widest glyph's width.
        let widest = run.glyphs().iter().filter_map(|glyph| match &**glyph {
            Glyph::Type3(glyph) => glyph.advance_width(),
            Glyph::Outline(_) => None,
        });
        let size_min = f64::from(widest.fold(0.0, f32::max)) / 1000.0;
        for glyph in run.glyphs() {
            let place = props.transform * glyph.transform();
            let from = place * Point::ZERO;
            let size = (place * Point::new(0.0, 1000.0) - from).hypot();
            let (direction, width) = match run.writing_mode() {
                WritingMode::Horizontal => {
                    let width = match &**glyph {
                        Glyph::Outline(glyph) => glyph.advance_width(),
                        Glyph::Type3(glyph) => glyph.advance_width(),
                    };
                    (Point::new(1000.0, 0.0), f64::from(width.unwrap_or(500.0)))
                }
                WritingMode::Vertical => (Point::new(0.0, -1000.0), 1000.0),
            };
            let direction = place * direction - from;
            // Glyphs outside the crop box are drawn but invisible.
            let is_visible = self.page.inflate(size, size).contains(from);
            if !(is_visible && direction.hypot() > 0.0 && direction.hypot().is_finite()) {
                continue;
            }
            let letter = GlyphBox {
                from,
                to: from + direction * (width / 1000.0),
                direction: direction / direction.hypot(),
                size: size.max(size_min * direction.hypot()),
            };
            self.letters += 1;
            match glyph.as_unicode() {
                Some(BfString::Char(text)) => self.draw(letter, text.encode_utf8(&mut [0; 4])),
                Some(BfString::String(text)) => self.draw(letter, &text),
                None => {
                    self.unknown += 1;
                    let placeholder = match &**glyph {
                        Glyph::Type3(glyph) => placeholder(glyph.char_code()),
                        Glyph::Outline(_) => char::REPLACEMENT_CHARACTER,
                    };
                    self.draw(letter, placeholder.encode_utf8(&mut [0; 4]));
                }
            }
        }
    }

    fn begin_marked_content(&mut self, tag: &[u8], properties: Option<&Dict<'_>>) {
        let actual_text =
            properties.and_then(|properties| properties.get::<object::String<'_>>(b"ActualText"));
        self.marked.push(match actual_text {
            Some(text) => MarkedContent::ActualText(Some(text_of(text.as_bytes()))),
            None if tag == b"Artifact" => MarkedContent::Artifact,
            None => MarkedContent::Content,
        });
    }

    fn end_marked_content(&mut self) {
        self.marked.pop();
    }

    fn draw_path(&mut self, _: &BezPath, _: DrawProps<'_>, _: &DrawMode) {}
    fn push_clip_path(&mut self, _: &ClipPath) {}
    fn push_transparency_group(&mut self, _: f32, _: Option<SoftMask<'_>>, _: BlendMode) {}
    fn draw_image(&mut self, _: Image<'_, '_>, _: ImageDrawProps<'_>) {}
    fn pop_clip(&mut self) {}
    fn pop_transparency_group(&mut self) {}
}

/// Decodes a PDF text string: UTF-16 or UTF-8 with a byte order mark, or else PDFDocEncoding, which is close to
/// Latin-1.
fn text_of(bytes: &[u8]) -> String {
    match encoding_rs::Encoding::for_bom(bytes) {
        Some((encoding, mark)) => encoding.decode_without_bom_handling(&bytes[mark..]).0.into_owned(),
        None => encoding_rs::WINDOWS_1252.decode_without_bom_handling(bytes).0.into_owned(),
    }
}

/// A gap is a space if it exceeds the line's letter spacing by this many ems.
const WORD_GAP: f64 = 0.13;
/// The widest letter spacing, in ems, assumed for a line without explicit spaces.
const TRACKING_MAX: f64 = 0.15;

/// Whether this is a Chinese or Japanese character. These scripts use no spaces, even when set widely.
fn is_cjk(letter: char) -> bool {
    matches!(letter, '\u{2E80}'..='\u{9FFF}' | '\u{F900}'..='\u{FAFF}' | '\u{20000}'..='\u{3FFFF}')
}

/// Estimates a line's letter spacing as the median gap, in ems.
fn letter_spacing(line: &str, starts: &[(usize, f64)]) -> f64 {
    let is_letter = |start: usize| {
        line[start..].starts_with(|letter: char| !letter.is_ascii() || letter.is_ascii_alphabetic())
    };
    let mut distances: Vec<f64> =
        starts.iter().skip(1).filter(|(start, _)| is_letter(*start)).map(|(_, distance)| *distance).collect();
    distances.sort_unstable_by(f64::total_cmp);
    let most = if line.contains(' ') { 1.0 } else { TRACKING_MAX };
    distances.get(distances.len() / 2).map_or(0.0, |usual| usual.clamp(0.0, most))
}

fn is_right_to_left(text: &str) -> bool {
    text.starts_with(|letter| {
        matches!(letter, '\u{590}'..='\u{8FF}' | '\u{FB1D}'..='\u{FDFF}' | '\u{FE70}'..='\u{FEFC}' | '\u{10800}'..='\u{10FFF}' | '\u{1E800}'..='\u{1EFFF}')
            && !is_number(letter)
    })
}

/// Numbers run left to right, even in right-to-left text.
fn is_number(letter: char) -> bool {
    letter.is_numeric() || matches!(letter, '.' | ',' | ':' | '/')
}

/// Converts a line from visual to logical order. Most programs draw Hebrew and Arabic from left to right.
fn to_logical_order(letters: &[&str]) -> String {
    let (mut text, mut rest) = (String::new(), letters);
    while let Some(start) = rest.iter().position(|letter| is_right_to_left(letter)) {
        let (before, from) = rest.split_at(start);
        let is_left_to_right =
            |letter: &&str| letter.starts_with(char::is_alphabetic) && !is_right_to_left(letter);
        let end = from.iter().position(is_left_to_right).unwrap_or(from.len());
        let last = from[..end].iter().rposition(|letter| is_right_to_left(letter)).unwrap_or_default();
        let (run, after) = from.split_at(last + 1);
        text.extend(before.iter().copied());
        for part in
            run.chunk_by(|one, other| one.starts_with(is_number) == other.starts_with(is_number)).rev()
        {
            if part[0].starts_with(is_number) {
                text.extend(part.iter().copied());
            } else {
                text.extend(part.iter().rev().copied());
            }
        }
        rest = after;
    }
    text.extend(rest.iter().copied());
    text
}

/// Returns a placeholder for a Type 3 glyph without a Unicode mapping, as in the bitmap fonts of older TeX documents.
/// Their codes are usually ASCII, but that can only be judged once the whole document is read.
fn placeholder(code: u32) -> char {
    char::from_u32(PLACEHOLDER_BASE + code).filter(|_| code < 256).unwrap_or(char::REPLACEMENT_CHARACTER)
}

/// Placeholders are in Unicode's private use plane 16.
const PLACEHOLDER_BASE: u32 = 0x10_0000;

fn code(letter: char) -> Option<u8> {
    u32::from(letter).checked_sub(PLACEHOLDER_BASE).and_then(|code| code.try_into().ok())
}

/// Whether the placeholders' codes look like ASCII. Under any other numbering, few would be lowercase letters.
fn are_ascii<'a>(lines: impl Iterator<Item = &'a str>) -> bool {
    let (mut all, mut lowercase) = (0, 0);
    for code in lines.flat_map(str::chars).filter_map(code) {
        all += 1;
        lowercase += usize::from(code.is_ascii_lowercase());
    }
    lowercase * 2 > all
}

/// Replaces a line's placeholders. Also returns how many were identified; the rest become U+FFFD.
fn resolve_placeholders(line: &str, are_ascii: bool) -> (String, usize) {
    let (mut text, mut found) = (String::with_capacity(line.len()), 0);
    for letter in line.chars() {
        let Some(code) = code(letter) else {
            text.push(letter);
            continue;
        };
        let name = match code {
            b' '..=b'~' => Some(char::from(code)),
            // The ligatures ff, fi, fl, ffi and ffl in TeX's OT1 and T1 encodings.
            11..=15 => char::from_u32(0xFB00 + u32::from(code) - 11),
            27..=31 => char::from_u32(0xFB00 + u32::from(code) - 27),
            _ => None,
        };
        let name = name.filter(|_| are_ascii);
        found += usize::from(name.is_some());
        text.push(name.unwrap_or(char::REPLACEMENT_CHARACTER));
    }
    (text, found)
}

/// Builds an empty TrueType font to substitute for fonts that are not embedded, such as Helvetica. Characters and
/// widths come from the document or the standard metrics, and extraction needs no outlines.
fn fallback_font() -> FontData {
    // A width of zero counts as unspecified. Any other would make the interpreter stretch glyphs to their proper width.
    const WIDTHS: [(&[u8; 4], usize); 2] = [(b"hhea", 36), (b"hmtx", 4)];
    let mut font = vec![0, 1, 0, 0, 0, WIDTHS.len() as u8, 0, 0, 0, 0, 0, 0];
    let mut place = font.len() + 16 * WIDTHS.len();
    for (name, length) in WIDTHS {
        font.extend(name);
        font.extend([0; 4]);
        font.extend((place as u32).to_be_bytes());
        font.extend((length as u32).to_be_bytes());
        place += length;
    }
    font.resize(place, 0);
    // Set `numberOfHMetrics` to 1: all glyphs share one width.
    font[12 + 16 * WIDTHS.len() + 35] = 1;
    Arc::new(font)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::text_of;

    /// Extracts the text of a one-page PDF with this content stream and a font that is not embedded.
    fn text(drawn: &str) -> String {
        let file = format!(
            "%PDF-1.4\n1 0 obj\n<</Type/Catalog/Pages 2 0 R>>\nendobj\n2 0 obj\n<</Type/Pages/Kids[3 0 R]/Count 1>>\nendobj\n\
            3 0 obj\n<</Type/Page/Parent 2 0 R/MediaBox[0 0 600 800]/Contents 4 0 R/Resources<</Font<</F 5 0 R>>>>>>\nendobj\n\
            4 0 obj\n<</Length {}>>\nstream\n{drawn}\nendstream\nendobj\n\
            5 0 obj\n<</Type/Font/Subtype/Type1/BaseFont/Helvetica>>\nendobj\ntrailer\n<</Root 1 0 R>>\n",
            drawn.len()
        );
        text_of(|out| read(file.into_bytes(), out).map(drop)).unwrap()
    }

    #[test]
    fn a_document_that_cannot_be_read_for_its_password_says_so() {
        let file = b"%PDF-1.4\ntrailer\n<</Encrypt 9 0 R>>\n".to_vec();
        let refused = text_of(|out| read(file, out).map(drop));
        assert!(matches!(refused, Err(Refusal::Locked)), "{refused:?}");
    }

    #[test]
    fn letters_are_read_without_their_font() {
        assert_eq!(text("BT /F 12 Tf 50 400 Td (minimal words) Tj ET"), "minimal words\n");
    }

    #[test]
    fn gaps_are_spaces_unless_all_letters_have_them() {
        assert_eq!(text("BT /F 12 Tf 50 400 Td [(two)-160(words)] TJ ET"), "two words\n");
        assert_eq!(text("BT /F 12 Tf 3 Tc 50 400 Td (set apart) Tj ET"), "set apart\n");
    }

    #[test]
    fn text_outside_the_page_is_skipped() {
        assert_eq!(text("BT /F 12 Tf 50 400 Td (seen) Tj 700 0 Td (cut off) Tj ET"), "seen\n");
    }

    #[test]
    fn outlines_are_letters_too_and_are_read_once() {
        for mode in [0, 1, 2, 3] {
            assert_eq!(
                text(&format!("BT /F 12 Tf {mode} Tr 50 400 Td (once) Tj (more) Tj ET")),
                "oncemore\n"
            );
        }
    }

    #[test]
    fn words_are_read_from_the_right_and_numbers_from_the_left() {
        for (drawn, read) in [
            ("םולש", "שלום"),
            ("see םלוע 12.5 םולש there", "see שלום 12.5 עולם there"),
            ("plain 12", "plain 12"),
        ] {
            let letters: Vec<&str> = drawn.split("").collect();
            assert_eq!(to_logical_order(&letters), read);
        }
        assert_eq!(to_logical_order(&["م", "لا", "س"]), "سلام", "two letters in one sign");
    }

    fn resolve(codes: &[u8]) -> (String, usize) {
        let line: String = codes.iter().map(|code| placeholder((*code).into())).collect();
        resolve_placeholders(&line, are_ascii([&*line].into_iter()))
    }

    #[test]
    fn type_3_glyphs_are_resolved_if_their_codes_are_ascii() {
        assert_eq!(resolve(b"the \x0Cnal word"), ("the \u{FB01}nal word".to_owned(), 13));
        assert_eq!(resolve(b"!\"#$%&'(").1, 0);
    }
}

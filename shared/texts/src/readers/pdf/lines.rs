//! Reconstructs lines and spaces from the positions of glyphs.
//!
//! Glyphs stay in drawing order, which keeps columns and table cells together.

use super::bidi::{is_right_to_left, to_logical_order, with_ordinary_letters};
use super::glyph::PlacedGlyph;
use super::line::{Line, OuterNumber, Span};
use super::{accents, scripts};
use hayro_interpret::kurbo::Size;
use std::collections::BTreeMap;
use unicode_normalization::char::is_combining_mark;

/// Text along a curve turns by less from one glyph to the next.
const TURNED_COSINE: f64 = 0.9;
/// In ems, like all below. Sizes and positions that differ by less were rounded.
const TOLERANCE: f64 = 0.01;
/// Only smaller letters, marks and symbols leave the baseline by much.
const LETTER_RISE_MAX: f64 = 0.35;
const SYMBOL_RISE_MAX: f64 = 0.6;
/// A watermark is much larger than the letter before it, and overlaps it.
const WATERMARK_SIZE: f64 = 2.5;
const WATERMARK_OVERLAP: f64 = 0.2;
/// A glyph that is drawn again this near is the same one.
const OFFSET_MAX: f64 = 0.1;
/// A mark is drawn at the end of its letter, which may be wide.
const MARK_DISTANCE_MAX: f64 = 1.5;
/// Fewer have no meaningful median.
const SPACES_MIN: usize = 5;
/// A gap is a space if it exceeds the line's letter spacing by this many ems.
const WORD_GAP: f64 = 0.13;
/// The same in a line with narrow spaces, or that would have a word of over [`WORD_LETTERS_MAX`] letters.
const TIGHT_WORD_GAP: f64 = 0.08;
const WORD_LETTERS_MAX: usize = 22;
/// Spaces are narrow if their median is below this many ems.
const NARROW_SPACE: f64 = 0.2;
/// The widest letter spacing, in ems, assumed for a line without explicit spaces.
const TRACKING_MAX: f64 = 0.15;
/// A gap of this many ems is wider than any space.
const TAB_GAP: f64 = 1.5;
/// A longer line is split, which bounds the memory for its glyphs.
const LINE_GLYPHS_MAX: usize = 1 << 16;
/// A line's number is this many ems away from its text at least, and has up to this many digits.
const NUMBER_GAP: f64 = 0.45;
const NUMBER_DIGITS_MAX: usize = 5;

#[derive(Default)]
pub struct LineBuilder {
    page: Size,
    lines: Vec<Line>,
    /// The index of the latest line that starts in each cell of a grid of 0.1 em, by font size.
    origins: BTreeMap<[i32; 3], usize>,
    /// The current line.
    glyphs: Vec<PlacedGlyph>,
    /// The gap before each of `glyphs`, in ems.
    gaps: Vec<f64>,
    /// How many of `glyphs` were drawn to the left of their predecessor.
    leftward: usize,
}

impl LineBuilder {
    pub fn new(page: Size) -> LineBuilder {
        LineBuilder { page, ..LineBuilder::default() }
    }

    pub fn add(&mut self, mut glyph: PlacedGlyph) {
        if self.glyphs.last_mut().is_some_and(|last| absorb(last, &glyph)) {
            return;
        }
        while self.glyphs.pop_if(|last| accents::combine(&mut glyph, last)).is_some() {
            self.gaps.pop();
        }
        let mut gap = 0.0;
        if let Some(last) = self.glyphs.last() {
            gap = last.gap(&glyph);
            if gap < -0.5
                && (-0.5..2.0).contains(&glyph.gap(last))
                && (is_right_to_left(&glyph.text) || self.leftward > 0)
            {
                self.leftward += 1;
                gap = glyph.gap(last);
            }
            let is_turned = glyph.direction.dot(last.direction) < TURNED_COSINE;
            let is_alike = (glyph.size / last.size - 1.0).abs() < TOLERANCE
                && is_ascii_letter(last)
                && is_ascii_letter(&glyph);
            let rise_max = if is_alike { LETTER_RISE_MAX } else { SYMBOL_RISE_MAX };
            let is_watermark = glyph.size > WATERMARK_SIZE * last.size
                && gap < -WATERMARK_OVERLAP
                && is_ascii_letter(&glyph);
            if glyph.rise(last).abs() > rise_max
                || is_watermark
                || gap < -1.0
                || is_turned
                || self.glyphs.len() == LINE_GLYPHS_MAX
            {
                self.end_line();
                gap = 0.0;
            }
        }
        self.glyphs.push(glyph);
        self.gaps.push(gap);
    }

    /// Moves past a glyph whose text was added with an earlier one.
    pub fn skip(&mut self, glyph: PlacedGlyph) {
        let Some(last) = self.glyphs.last_mut() else { return };
        let is_on_line =
            glyph.rise(last).abs() < 1.0 && last.gap(&glyph) > -3.0 && !is_right_to_left(&last.text);
        if is_on_line && !last.text.is_ascii() {
            // An Indic syllable may end with a mark that has no width, or that stands below its first letter.
            last.to += last.direction * (last.along(glyph.to) - last.width()).max(0.0);
        } else {
            *last = PlacedGlyph { text: std::mem::take(&mut last.text), ..glyph };
        }
    }

    pub fn finish(mut self) -> Vec<Line> {
        self.end_line();
        self.lines
    }

    fn end_line(&mut self) {
        scripts::convert(&mut self.glyphs);
        scripts::detach_letters(&mut self.glyphs);
        let word_gap = self.word_gap();
        let mut letters: Vec<&str> = Vec::with_capacity(self.glyphs.len());
        for (glyph, gap) in self.glyphs.iter().zip(&self.gaps) {
            let is_space = letters.last().is_some_and(|last| {
                let is_cjk = last.ends_with(is_cjk) && glyph.text.starts_with(is_cjk);
                !last.ends_with(' ') && *gap > if is_cjk { 1.0 } else { word_gap }
            });
            if is_space {
                letters.push(" ");
            }
            letters.push(&glyph.text);
        }
        let is_backwards =
            self.leftward * 2 < self.glyphs.len() && letters.iter().any(|letter| is_right_to_left(letter));
        let text = if is_backwards { to_logical_order(&letters) } else { letters.concat() };
        let text = with_ordinary_letters(text);
        if !text.trim().is_empty() && self.register(text.trim()) {
            self.lines.push(self.line(text.trim()));
        }
        self.glyphs.clear();
        self.gaps.clear();
        self.leftward = 0;
    }

    fn line(&self, text: &str) -> Line {
        let visible: Vec<&PlacedGlyph> =
            self.glyphs.iter().filter(|glyph| !glyph.text.trim().is_empty()).collect();
        let is_digit = |glyph: &&&PlacedGlyph| matches!(glyph.text.as_bytes(), [b'0'..=b'9']);
        let is_apart = |pair: &[&PlacedGlyph]| pair[0].gap(pair[1]) > NUMBER_GAP;

        let first_word = visible.windows(2).position(is_apart).map_or(visible.len(), |at| at + 1);
        let left = self
            .number(&visible[..first_word])
            .filter(|it| text.as_bytes().iter().take(it.digits).all(u8::is_ascii_digit));
        let rest = &visible[left.map_or(0, |number| number.digits)..];
        let digits = rest.iter().rev().take_while(is_digit).count();
        let is_set_off = digits > 0 && digits < rest.len() && is_apart(&rest[rest.len() - digits - 1..]);
        let right = self
            .number(&rest[rest.len() - digits..])
            .filter(|_| is_set_off && text.bytes().rev().take(digits).all(|it| it.is_ascii_digit()));
        let inner = &rest[..rest.len() - right.map_or(0, |number| number.digits)];

        Line {
            text: text.to_owned(),
            height: median(self.glyphs.iter().map(|glyph| glyph.from.y)) / self.page.height,
            span: self.span(&visible).unwrap_or_default(),
            direction: self.glyphs[0].direction,
            size: median(self.glyphs.iter().map(|glyph| glyph.size)) / self.page.height,
            has_tab: self.gaps.iter().any(|gap| *gap > TAB_GAP) || text.contains("    "),
            numbers: [left, right],
            text_span: self.span(inner),
            has_tab_in_text: inner.windows(2).any(|pair| pair[0].gap(pair[1]) > TAB_GAP),
        }
    }

    fn span(&self, glyphs: &[&PlacedGlyph]) -> Option<Span> {
        let span = |glyph: &&PlacedGlyph| {
            let [from, to] = [glyph.from.x, glyph.to.x].map(|x| x / self.page.width);
            Span { left: from.min(to), right: from.max(to) }
        };
        glyphs.iter().map(span).reduce(Span::union)
    }

    /// `None` unless the glyphs are a few digits.
    fn number(&self, glyphs: &[&PlacedGlyph]) -> Option<OuterNumber> {
        let span = (glyphs.len() <= NUMBER_DIGITS_MAX).then(|| self.span(glyphs))??;
        let value = glyphs.iter().try_fold(0, |value, glyph| match glyph.text.as_bytes() {
            [digit @ b'0'..=b'9'] => Some(value * 10 + u32::from(digit - b'0')),
            _ => None,
        })?;
        Some(OuterNumber { value, digits: glyphs.len(), span })
    }

    /// Records where the current line starts. Returns false if it only overprints the same text, or is its shadow.
    fn register(&mut self, text: &str) -> bool {
        let PlacedGlyph { from, size, .. } = self.glyphs[0];
        let origin @ [size, x, y] =
            [100.0 * size, 10.0 * from.x / size, 10.0 * from.y / size].map(|value| value as i32);
        let is_new = (0..9)
            .filter_map(|cell| {
                self.origins.get(&[size, x.wrapping_add(cell % 3 - 1), y.wrapping_add(cell / 3 - 1)])
            })
            .all(|at| self.lines[*at].text != text);
        if is_new {
            self.origins.insert(origin, self.lines.len());
        }
        is_new
    }

    /// The gap above which there is a space, in ems. It is smaller in a line so tight that its words would merge.
    fn word_gap(&self) -> f64 {
        let spacing = self.letter_spacing();
        let mut length = 0;
        let is_tight = self.glyphs.iter().zip(&self.gaps).any(|(glyph, gap)| {
            let continues_word = *gap <= spacing + WORD_GAP && glyph.text.starts_with(char::is_lowercase);
            length = if continues_word { length + 1 } else { 0 };
            length > WORD_LETTERS_MAX
        });
        let spaces = self.gaps.iter().map(|gap| gap - spacing).filter(|gap| *gap > WORD_GAP);
        let is_narrow = spaces.clone().count() >= SPACES_MIN
            && median(spaces) < NARROW_SPACE
            && self.glyphs.iter().all(|glyph| glyph.text != " ");
        spacing + if is_tight || is_narrow { TIGHT_WORD_GAP } else { WORD_GAP }
    }

    /// Estimates the line's letter spacing as the median gap, in ems.
    fn letter_spacing(&self) -> f64 {
        let is_letter = |letter: char| !letter.is_ascii() || letter.is_ascii_alphabetic();
        let letters =
            self.glyphs.iter().zip(&self.gaps).skip(1).filter(|(glyph, _)| glyph.text.starts_with(is_letter));
        let most = if self.glyphs.iter().any(|glyph| glyph.text == " ") { 1.0 } else { TRACKING_MAX };
        median(letters.map(|(_, gap)| *gap)).clamp(0.0, most)
    }
}

/// Merges `glyph` into `last` if it is a mark on it, a copy of it or padding. Returns whether it did.
fn absorb(last: &mut PlacedGlyph, glyph: &PlacedGlyph) -> bool {
    let apart = (glyph.from - last.from).hypot();
    // Some programs fake bold by drawing a glyph twice with a small offset.
    if apart < OFFSET_MAX * last.size && apart < 0.5 * last.width() && last.text == glyph.text {
        return true;
    }
    // Windows prints a check box as a stack of square glyphs that have the codes of letters.
    if apart < TOLERANCE * last.size
        && (glyph.width() / glyph.size - 1.0).abs() < TOLERANCE
        && is_ascii_letter(glyph)
        && (is_ascii_letter(last) || last.text == "□")
    {
        "□".clone_into(&mut last.text);
        return true;
    }
    // InDesign pads a ligature with spaces that start inside it.
    let is_padding = glyph.text == " "
        && apart < last.width() - OFFSET_MAX * last.size
        && (last.text.chars().nth(1).is_some_and(|letter| letter.is_ascii_lowercase())
            || last.text.starts_with(|letter| ('ﬀ'..='ﬆ').contains(&letter)));
    if is_padding || accents::combine(last, glyph) {
        return true;
    }
    // A mark without width, as in Thai, does not show where the next letter starts.
    let is_mark = glyph.width() < TOLERANCE * glyph.size
        && apart < MARK_DISTANCE_MAX * last.size
        && glyph.text.starts_with(is_combining_mark)
        && !is_right_to_left(&glyph.text);
    if is_mark {
        last.text.push_str(&glyph.text);
    }
    is_mark
}

fn is_ascii_letter(glyph: &PlacedGlyph) -> bool {
    glyph.text.starts_with(|letter: char| letter.is_ascii_alphabetic())
}

/// The median, or 0 without values.
pub fn median(values: impl Iterator<Item = f64>) -> f64 {
    let mut values: Vec<f64> = values.collect();
    values.sort_unstable_by(f64::total_cmp);
    values.get(values.len() / 2).copied().unwrap_or_default()
}

/// Whether this is a Chinese or Japanese character. These scripts use no spaces, even when set widely.
fn is_cjk(letter: char) -> bool {
    matches!(letter, '\u{2E80}'..='\u{9FFF}' | '\u{F900}'..='\u{FAFF}' | '\u{20000}'..='\u{3FFFF}')
}

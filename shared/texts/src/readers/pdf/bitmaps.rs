//! TeX's bitmap fonts: Type 3 fonts that number their glyphs but do not name them.
//!
//! The numbers follow TeX's original encoding (OT1) or the Cork encoding (T1). The document does not say which, so the
//! encoding is detected from the frequency of each code.

use crate::input::Fraction;

/// Of the lower-case letters. In Latin script `q` has a `u` after it, but as a Greek letter it does not.
const LONE_QS: Fraction = Fraction(1, 200);
/// Of the same. Greek has codes beyond ASCII in many words.
const UPPER_HALF: Fraction = Fraction(1, 20);
/// OT1 from 0 on.
const ORIGINAL_LOW: &str = "ΓΔΘΛΞΠΣΥΦΨΩﬀﬁﬂﬃﬄıȷ`´ˇ˘¯˚¸ßæœøÆŒØ";
/// T1 from 0 on.
const CORK_LOW: &str = "`´ˆ˜¨˝˚ˇ˘¯˙¸˛‚‹›“”„«»–—\u{200C}0ıȷﬀﬁﬂﬃﬄ";
/// T1 from 0x80 on. In place of the rare `Ĺ` is the bullet, which has that code in the companion symbol fonts.
const CORK_HIGH: &str = "ĂĄĆČĎĚĘĞ•ĽŁŃŇŊŐŔŘŚŠŞŤŢŰŮŸŹŽŻĲİđ§ăąćčďěęğĺľłńňŋőŕřśšşťţűůÿźžżĳ¡¿£";

#[derive(Clone, Copy, PartialEq)]
enum Encoding {
    Original,
    Cork,
    /// Cyrillic or Greek. The upper half stays unknown, which leads to a warning.
    NonLatin,
}

#[derive(Default)]
pub struct BitmapFonts {
    encoding: Option<Encoding>,
    glyphs: usize,
    unnamed: usize,
    lowercase: usize,
    original_ligatures: usize,
    cork_ligatures: usize,
    /// Letters in the upper half, and how many of them follow another.
    upper: usize,
    upper_pairs: usize,
    /// How often `q` has no `u` after it. Greek fonts have `χ` in its place.
    lone_qs: usize,
    previous: u8,
}

impl BitmapFonts {
    /// Decodes a glyph, or only counts it while the encoding is unknown. `is_named` means that the document calls it
    /// the Latin-1 character with this code, as Ghostscript does for every glyph.
    pub fn decode(&mut self, code: u8, is_named: bool) -> Option<char> {
        let Some(encoding) = self.encoding else {
            self.count(code, is_named);
            return None;
        };
        match (encoding, code) {
            (_, 0x80..=0xFE) if is_named && self.cork_ligatures == 0 => None,
            (Encoding::Original, 0..0x20) => ORIGINAL_LOW.chars().nth(code.into()),
            (Encoding::Original, 0x7F) => Some('¨'),
            (_, 0..0x20) => CORK_LOW.chars().nth(code.into()),
            (_, 0x7F) => Some('-'),
            (Encoding::Cork, 0x80..0xC0) => CORK_HIGH.chars().nth(usize::from(code) - 0x80),
            (Encoding::Cork, 0xD7) => Some('Œ'),
            (Encoding::Cork, 0xF7) => Some('œ'),
            (Encoding::Cork, 0xFF) => Some('ß'),
            (Encoding::Cork, _) | (_, 0x20..0x7F) => Some(code.into()),
            _ => None,
        }
    }

    fn count(&mut self, code: u8, is_named: bool) {
        self.glyphs += 1;
        self.unnamed += usize::from(!is_named || code == 0xFF);
        match code {
            b'a'..=b'z' => self.lowercase += 1,
            // The ligatures fi and fl.
            12 | 13 => self.original_ligatures += 1,
            28 | 29 => self.cork_ligatures += 1,
            0xA0.. => {
                self.upper += 1;
                self.upper_pairs += usize::from(self.previous >= 0xA0);
            }
            _ => {}
        }
        self.lone_qs += usize::from(self.previous == b'q' && code != b'u');
        self.previous = code;
    }

    /// Chooses the encoding from the glyphs seen so far. Returns whether there is one.
    pub fn detect_encoding(&mut self) -> bool {
        let is_greek = LONE_QS.is_exceeded(self.lone_qs, self.lowercase)
            && UPPER_HALF.is_exceeded(self.upper, self.lowercase);
        // Under a numbering that does not extend ASCII, few codes would be lowercase letters.
        self.encoding = if self.unnamed == 0 || self.lowercase * 2 <= self.glyphs {
            None
        } else if is_greek || self.upper_pairs * 2 > self.upper {
            Some(Encoding::NonLatin)
        } else if self.upper + self.cork_ligatures > self.original_ligatures {
            Some(Encoding::Cork)
        } else {
            Some(Encoding::Original)
        };
        self.encoding.is_some()
    }
}

//! Character encoding detection.
//!
//! Evidence is used in order of reliability: a byte order mark, the byte patterns of UTF-16, ISO-2022-JP and UTF-8, the
//! file's declaration, and finally statistics. A weak guess is an error, since it could silently garble words.

use crate::input::{Fraction, Refusal};
use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::{
    Encoding, ISO_2022_JP, ISO_8859_2, ISO_8859_13, KOI8_U, UTF_8, UTF_16BE, UTF_16LE, WINDOWS_1250,
    WINDOWS_1251, WINDOWS_1252, WINDOWS_1254, WINDOWS_1257, X_MAC_CYRILLIC,
};
use std::fmt;

/// Of the bytes beyond ASCII. A foreign name or two gives a letter less.
const COMMON_LETTER: Fraction = Fraction(1, 50);
/// Of the bytes of a text in the Latin script. In other scripts, most are beyond ASCII.
const ACCENTED_MAX: Fraction = Fraction(1, 4);
/// A few words are too few for the next three fractions, which are of these bytes.
const CYRILLIC_BYTES_MIN: usize = 20;
/// Unlike umlauts, most Cyrillic letters follow another.
const IN_PAIRS: Fraction = Fraction(2, 3);
/// The capitals of windows-1251 are rare signs in Mac Cyrillic.
const CAPITALS_MAX: Fraction = Fraction(1, 10);
/// Many Russian words end with `я`, and none with `Я`.
const FINAL_YA: Fraction = Fraction(1, 300);
/// Of the bytes of UTF-16 in an alphabet, nearly half are below tab.
const HIGH_BYTES: Fraction = Fraction(1, 4);
/// Of its units. Even Chinese has so many line ends and stops.
const SEPARATORS: Fraction = Fraction(1, 200);
/// The right byte order finds this many times as many of them as the wrong one.
const BYTE_ORDER_LEAD: usize = 4;

/// A text's encoding, and how it was determined.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DetectedEncoding {
    /// The encoding used to decode the text.
    pub encoding: &'static Encoding,
    /// The evidence for it.
    pub by: Evidence,
}

/// The evidence for an encoding.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Evidence {
    /// The caller specified it, or the file has a byte order mark.
    Told,
    /// An XML declaration or HTML `meta` element names it.
    Declared,
    /// The byte patterns are specific to it.
    Form,
    /// It is a statistical guess.
    Guess,
}

impl fmt::Display for DetectedEncoding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let guessed = if self.by == Evidence::Guess { ", guessed" } else { "" };
        write!(f, "{}{guessed}", self.encoding.name())
    }
}

/// The number of non-ASCII bytes needed to trust a guess for a script other than Latin.
const NON_ASCII_BYTES_MIN: usize = 20;

/// Detects an encoding from a sample. `is_whole` means that no input follows it. ASCII is reported as UTF-8.
pub fn find(
    text: &[u8],
    is_whole: bool,
    declared: Option<&'static Encoding>,
) -> Result<DetectedEncoding, Refusal> {
    if let Some((encoding, _)) = Encoding::for_bom(text) {
        return Ok(DetectedEncoding { encoding, by: Evidence::Told });
    }
    let declared = declared.map(|encoding| DetectedEncoding { encoding, by: Evidence::Declared });
    if let Some(encoding) = detect_utf_16(text) {
        return Ok(DetectedEncoding { encoding, by: Evidence::Form });
    }
    if text.is_ascii() && has_iso_2022_escapes(text) {
        return Ok(DetectedEncoding { encoding: ISO_2022_JP, by: Evidence::Form });
    }
    let is_utf_8 = match std::str::from_utf8(text) {
        Ok(_) => true,
        // The sample may end within a character.
        Err(error) => !is_whole && error.error_len().is_none(),
    };
    if is_utf_8 {
        return Ok(DetectedEncoding { encoding: UTF_8, by: Evidence::Form });
    }
    match declared.filter(|declared| declared.encoding != UTF_8) {
        Some(declared) => Ok(declared),
        None => guess(text, is_whole),
    }
}

fn guess(text: &[u8], is_whole: bool) -> Result<DetectedEncoding, Refusal> {
    // A few invalid bytes in otherwise valid UTF-8 indicate corruption, not another encoding.
    if is_damaged_utf_8(text) {
        return Ok(DetectedEncoding { encoding: UTF_8, by: Evidence::Guess });
    }
    let mut detector = EncodingDetector::new(Iso2022JpDetection::Allow);
    detector.feed(text, is_whole);
    let encoding = corrected(detector.guess(None, Utf8Detection::Deny), text);
    let non_ascii = text.iter().filter(|byte| !byte.is_ascii()).count();
    let plain = text.iter().filter(|byte| byte.is_ascii_alphabetic()).count();
    let is_latin =
        [WINDOWS_1250, WINDOWS_1252, WINDOWS_1254, WINDOWS_1257, ISO_8859_2, ISO_8859_13].contains(&encoding);
    // In the Latin script, most letters are ASCII.
    let is_plausible =
        is_latin && non_ascii * 2 <= plain || encoding != WINDOWS_1252 && non_ascii >= NON_ASCII_BYTES_MIN;
    match is_plausible {
        true => Ok(DetectedEncoding { encoding, by: Evidence::Guess }),
        false => Err(Refusal::UnclearEncoding { likely: encoding.name() }),
    }
}

/// Corrects the detector, which does not know Mac Cyrillic and can mistake Hungarian for a Western language.
fn corrected(guess: &'static Encoding, text: &[u8]) -> &'static Encoding {
    let non_ascii = text.iter().filter(|byte| !byte.is_ascii()).count();
    let is_common = |letter: &u8| {
        COMMON_LETTER.is_exceeded(text.iter().filter(|byte| *byte == letter).count(), non_ascii)
    };
    // Mac Cyrillic has the lowercase letters of windows-1251, except that its `я` is the other's `Я`.
    let is_mac_cyrillic = || {
        IN_PAIRS.is_exceeded(text.windows(2).filter(|pair| pair[0] & pair[1] >= 0x80).count(), non_ascii)
            && non_ascii >= CYRILLIC_BYTES_MIN
            && !CAPITALS_MAX
                .is_reached(text.iter().filter(|byte| matches!(byte, 0xA0..0xDD)).count(), non_ascii)
            && FINAL_YA.is_exceeded(
                text.windows(3).filter(|bytes| matches!(bytes, [0xE0..=0xFF, 0xE0..=0xFF, 0xDF])).count(),
                non_ascii,
            )
    };
    // No Western language has all of `á`, `é`, `ö` and `õ`, which is `ő` in Hungarian.
    if guess == WINDOWS_1252
        && !ACCENTED_MAX.is_reached(non_ascii, text.len())
        && b"\xE1\xE9\xF6\xF5".iter().all(is_common)
    {
        WINDOWS_1250
    } else if [WINDOWS_1251, WINDOWS_1252, KOI8_U].contains(&guess) && is_mac_cyrillic() {
        X_MAC_CYRILLIC
    } else {
        guess
    }
}

/// Whether at least half of the non-ASCII sequences are valid UTF-8. In other encodings, hardly any are.
fn is_damaged_utf_8(text: &[u8]) -> bool {
    let (mut valid, mut invalid) = (0, 0);
    for chunk in text.utf8_chunks() {
        valid += chunk.valid().chars().filter(|letter| !letter.is_ascii()).count();
        invalid += usize::from(!chunk.invalid().is_empty());
    }
    valid >= invalid
}

/// Whether `text` has the escape sequences of ISO-2022-JP, the 7-bit encoding of older Japanese mail.
fn has_iso_2022_escapes(text: &[u8]) -> bool {
    text.windows(3).any(|window| matches!(window, b"\x1B$B" | b"\x1B$@"))
}

/// Detects UTF-16 without a byte order mark. Whitespace and punctuation reveal the byte order in any language.
pub fn detect_utf_16(text: &[u8]) -> Option<&'static Encoding> {
    const COMMON_UNITS: [u16; 8] = [0x0A, 0x0D, 0x20, 0x2C, 0x2E, 0x3001, 0x3002, 0xFF0C];
    // Other encodings have no bytes below tab, apart from a few strays left by old programs.
    let low = text.iter().filter(|byte| **byte < b'\t').count();
    if low == 0 || !HIGH_BYTES.is_reached(low, text.len()) && std::str::from_utf8(text).is_ok() {
        return None;
    }
    let units = text.len() / 2;
    let readings = [(UTF_16LE, u16::from_le_bytes as fn([u8; 2]) -> u16), (UTF_16BE, u16::from_be_bytes)];
    let [little, big] = readings.map(|(encoding, read)| {
        let units = || text.chunks_exact(2).map(|pair| read([pair[0], pair[1]]));
        let common = units().filter(|unit| COMMON_UNITS.contains(unit)).count();
        let is_text = !units().any(|unit| matches!(unit, 0..9 | 0x0E..0x1B | 0xFFFE | 0xFFFF));
        (encoding, if is_text { common } else { 0 })
    });
    let (best, other) = if little.1 >= big.1 { (little, big) } else { (big, little) };
    let (encoding, common) = best;
    (SEPARATORS.is_reached(common, units) && common > BYTE_ORDER_LEAD * other.1).then_some(encoding)
}

#[cfg(test)]
mod tests {
    use super::*;

    const RUSSIAN: &str =
        "В нашей деревне пекарня открывается в шесть утра, и хлеб ещё тёплый. Мы ходим туда по субботам.";
    const GERMAN: &str =
        "Die Bäckerei öffnet um sechs, das Brot ist noch warm. Samstags gehen wir früh dorthin.";
    const CHINESE: &str = "村里的面包店早上六点开门，面包还是热的。我们星期六去那里。";

    fn encoded(text: &str, encoding: &'static Encoding) -> Vec<u8> {
        if encoding == UTF_16LE {
            return text.encode_utf16().flat_map(u16::to_le_bytes).collect();
        }
        if encoding == UTF_16BE {
            return text.encode_utf16().flat_map(u16::to_be_bytes).collect();
        }
        encoding.encode(text).0.into_owned()
    }

    fn check(text: &str, label: &str) {
        let encoding = Encoding::for_label(label.as_bytes()).unwrap();
        let found =
            find(&encoded(text, encoding), true, None).unwrap_or_else(|error| panic!("{label}: {error}"));
        assert_eq!(found.encoding, encoding, "{text}");
    }

    #[test]
    fn encodings_are_detected_by_pattern_or_statistics() {
        for (text, labels) in [
            (RUSSIAN, &["utf-8", "utf-16le", "utf-16be", "windows-1251", "koi8-u", "x-mac-cyrillic"][..]),
            ("Hétfő előtt már kész a költségvetés.", &["windows-1250"]),
            ("Für die Prüfung üben wir äöüß.", &["windows-1252"]),
            ("Põhjas on öö külm ja päev lühike.", &["windows-1252"]),
            ("Milá Anno, děkuji za dopis. Už se těším.", &["windows-1250"]),
            ("Sevgili Ayşe, fırın sabah altıda açılıyor. Teşekkürler.", &["windows-1254"]),
            (GERMAN, &["utf-8", "utf-16le", "utf-16be", "windows-1252"]),
            (CHINESE, &["utf-8", "utf-16le", "utf-16be", "gbk", "big5"]),
        ] {
            labels.iter().for_each(|label| check(text, label));
        }
    }

    #[test]
    fn a_bom_or_declaration_overrides_a_guess() {
        let marked = [b"\xFE\xFF".to_vec(), encoded("ok", UTF_16BE)].concat();
        assert_eq!(find(&marked, true, None).unwrap().encoding, UTF_16BE);
        let polish = Encoding::for_label(b"iso-8859-2").unwrap();
        let text = encoded("Zażółć gęślą jaźń", polish);
        assert_eq!(
            find(&text, true, Some(polish)).unwrap(),
            DetectedEncoding { encoding: polish, by: Evidence::Declared }
        );
        assert_eq!(
            find("zażółć".as_bytes(), true, Some(polish)).unwrap().encoding,
            UTF_8,
            "it is plainly that"
        );
    }

    #[test]
    fn a_guess_needs_enough_non_ascii_bytes() {
        let text = encoded("Привет", Encoding::for_label(b"windows-1251").unwrap());
        assert!(matches!(find(&text, true, None), Err(Refusal::UnclearEncoding { .. })));
    }

    #[test]
    fn bytes_that_were_damaged_do_not_make_another_encoding() {
        let mut text = RUSSIAN.as_bytes().to_vec();
        text.insert(40, 0xFF);
        assert_eq!(find(&text, true, None).unwrap().encoding, UTF_8);
        let cut = &RUSSIAN.as_bytes()[..21];
        assert_eq!(find(cut, false, None).unwrap().by, Evidence::Form, "the last letter is incomplete");
    }

    #[test]
    fn numbers_do_not_hide_the_order_of_bytes() {
        for label in ["utf-16le", "utf-16be"] {
            check("1000,2000\r\n3000,4000\r\n", label);
        }
    }

    #[test]
    fn iso_2022_jp_is_detected_by_its_escapes() {
        check("村のパン屋は朝六時に開きます。", "iso-2022-jp");
        assert_eq!(find(b"\x1B[31mred\x1B[0m", true, None).unwrap().encoding, UTF_8);
    }

    #[test]
    fn a_text_with_zero_bytes_in_it_is_not_utf_16() {
        assert_eq!(find(b"one\0two three\0four\n", true, None).unwrap().encoding, UTF_8);
    }
}

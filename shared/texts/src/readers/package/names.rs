//! Decodes the names of archive entries, which older programs write in the system's code page without naming it.
//!
//! One name is little evidence, so the guess draws on all names that are not UTF-8.

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::WINDOWS_1252;

/// The upper half of DOS code page 850, which Windows uses for zip files in Western Europe. It includes the accented
/// letters of code page 437. `encoding_rs` has neither.
const DOS_LATIN: &str = "ÇüéâäàåçêëèïîìÄÅÉæÆôöòûùÿÖÜø£Ø×ƒáíóúñÑªº¿®¬½¼¡«»░▒▓│┤ÁÂÀ©╣║╗╝¢¥┐\
    └┴┬├─┼ãÃ╚╔╩╦╠═╬¤ðÐÊËÈıÍÎÏ┘┌█▄¦Ì▀ÓßÔÒõÕµþÞÚÛÙýÝ¯´\u{AD}±‗¾¶§÷¸°¨·¹³²■\u{A0}";

pub struct NameDecoder(EncodingDetector);

impl NameDecoder {
    pub fn new() -> NameDecoder {
        NameDecoder(EncodingDetector::new(Iso2022JpDetection::Deny))
    }

    /// Adds a name to the evidence.
    pub fn observe(&mut self, name: &[u8]) {
        if str::from_utf8(name).is_err() {
            self.0.feed(name, false);
            self.0.feed(b" ", false);
        }
    }

    pub fn decode(&self, name: &[u8]) -> String {
        if let Ok(name) = str::from_utf8(name) {
            return name.to_owned();
        }
        let guess = self.0.guess(None, Utf8Detection::Deny);
        // Replacement characters could make two names equal.
        let decoded = guess.decode_without_bom_handling_and_without_replacement(name);
        decoded.unwrap_or_else(|| WINDOWS_1252.decode_without_bom_handling(name).0).into_owned()
    }
}

/// Decodes a path whose names may be in a legacy encoding, as on old disks. Each name is guessed separately.
pub fn decode_path(path: &[u8]) -> String {
    let decode = |name: &[u8]| {
        String::from_utf8(name.to_vec()).unwrap_or_else(|error| decode_zip(&[error.into_bytes()]).concat())
    };
    path.split(|byte| *byte == b'/').map(decode).collect::<Vec<_>>().join("/")
}

/// Decodes all names of a zip file, with `/` as the separator.
pub fn decode_zip(names: &[Vec<u8>]) -> Vec<String> {
    let mut decoder = NameDecoder::new();
    names.iter().for_each(|name| decoder.observe(name));
    let is_legacy = |name: &&Vec<u8>| str::from_utf8(name).is_err();
    let is_dos = is_dos_latin(names.iter().filter(is_legacy));
    let dos: Vec<char> = ('\0'..='\x7F').chain(DOS_LATIN.chars()).collect();
    let decode = |name| match is_dos && is_legacy(&name) {
        true => name.iter().map(|byte| dos[usize::from(*byte)]).collect(),
        false => decoder.decode(name),
    };
    names.iter().map(|name| decode(name).replace('\\', "/")).collect()
}

/// Whether the non-ASCII bytes are scattered among Latin letters, and at least half are common letters in DOS.
fn is_dos_latin<'a>(names: impl Iterator<Item = &'a Vec<u8>>) -> bool {
    let words = names.flat_map(|name| name.split(|byte| byte.is_ascii() && !byte.is_ascii_alphabetic()));
    let (mut ascii, mut common, mut other) = (0, 0, 0);
    for word in words.filter(|word| !word.is_ascii()) {
        if word.split(u8::is_ascii).any(|run| run.len() > 3) {
            return false;
        }
        for byte in word {
            match byte {
                0..0x80 => ascii += 1,
                0x80..=0xA5 | 0xB5 | 0xC6 | 0xE1 => common += 1,
                _ => other += 1,
            }
        }
    }
    common >= other && ascii > common + other
}

#[cfg(test)]
mod tests {
    use super::*;
    use encoding_rs::{EUC_KR, GBK, IBM866, SHIFT_JIS, WINDOWS_1251};

    #[test]
    fn legacy_names_are_decoded_next_to_utf_8() {
        for (encoding, name) in [
            (IBM866, "письма/бабушке.txt"),
            (WINDOWS_1251, "письма/бабушке.txt"),
            (SHIFT_JIS, "発表の資料.txt"),
            (GBK, "会议记录/第一章.txt"),
            (EUC_KR, "회의록 정리.txt"),
            (WINDOWS_1252, "café.txt"),
        ] {
            assert_eq!(decode_zip(&[encoding.encode(name).0.into(), "é".into()]), [name, "é"]);
        }
        assert_eq!(decode_zip(&[b"Gr\x81\xE1e\\p\xC6o.txt".into()]), ["Grüße/pão.txt"]);
    }
}

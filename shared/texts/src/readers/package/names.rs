//! Decodes the names of archive entries, which older programs write in the system's code page without naming it.
//!
//! One name is little evidence, so the guess draws on all names that are not UTF-8.

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};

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
        guess.decode_without_bom_handling(name).0.into_owned()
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
    names.iter().map(|name| decoder.decode(name).replace('\\', "/")).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use encoding_rs::{EUC_KR, GBK, IBM866, SHIFT_JIS, WINDOWS_1251, WINDOWS_1252};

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
        assert_eq!(decode_zip(&[b"Gr\xFC\xDFe\\p\xE3o.txt".into()]), ["Grüße/pão.txt"]);
    }
}

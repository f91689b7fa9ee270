//! Letters that are small pictures, as TeX made them for long. Nothing tells what they are, but they mostly keep their places in
//! ASCII.

/// Returns a placeholder for a Type 3 glyph without a Unicode mapping, as in the bitmap fonts of older TeX documents.
/// Their codes are usually ASCII, but that can only be judged once the whole document is read.
pub fn unnamed(code: u32) -> char {
    char::from_u32(FIRST + code).filter(|_| code < 256).unwrap_or(char::REPLACEMENT_CHARACTER)
}

/// Placeholders are in Unicode's private use plane 16.
const FIRST: u32 = 0x10_0000;

fn code(letter: char) -> Option<u8> {
    u32::from(letter).checked_sub(FIRST).and_then(|code| code.try_into().ok())
}

/// Whether the placeholders' codes look like ASCII. Under any other numbering, few would be lowercase letters.
pub fn are_ascii<'a>(lines: impl Iterator<Item = &'a str>) -> bool {
    let (mut all, mut small) = (0, 0);
    for code in lines.flat_map(str::chars).filter_map(code) {
        all += 1;
        small += usize::from(code.is_ascii_lowercase());
    }
    small * 2 > all
}

/// Replaces a line's placeholders. Also returns how many were identified; the rest become U+FFFD.
pub fn named(line: &str, are_ascii: bool) -> (String, usize) {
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

#[cfg(test)]
mod tests {
    use super::*;

    fn read(codes: &[u8]) -> (String, usize) {
        let line: String = codes.iter().map(|code| unnamed((*code).into())).collect();
        named(&line, are_ascii([&*line].into_iter()))
    }

    #[test]
    fn letters_are_named_if_they_are_in_ascii() {
        assert_eq!(read(b"the \x0Cnal word"), ("the \u{FB01}nal word".to_owned(), 13));
        assert_eq!(read(b"!\"#$%&'(").1, 0);
    }
}

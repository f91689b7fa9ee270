//! What other programs leave in cells: errors, escapes and garbled letters. What is unmistakable is repaired, and all is reported.

use super::preview::excerpt;
use crate::input::characters::{as_windows_1252, western_byte};
use crate::input::{Leftover, Leftovers, Remark};
use std::borrow::Cow;

const EXAMPLE_CHARACTERS: usize = 30;
/// How often a text may have gone through the wrong encoding.
const GARBLINGS_MAX: usize = 3;

/// Whether a cell is the error of a spreadsheet's formula.
pub fn is_error(cell: &str) -> bool {
    let Some(name) = cell.strip_prefix('#') else { return false };
    matches!(
        name,
        "N/A" | "NAME?" | "VALUE!" | "REF!" | "DIV/0!" | "NUM!" | "NULL!" | "SPILL!" | "CALC!" | "ERROR!"
    )
}

/// The leftovers of a file so far.
#[derive(Default)]
pub struct Tally(Vec<Leftovers>);

impl Tally {
    /// Counts a cell that has a leftover at the position `at`. The word around that is the example.
    pub fn add(&mut self, kind: Leftover, cell: &str, at: usize) {
        if let Some(known) = self.0.iter_mut().find(|known| known.kind == kind) {
            known.cells += 1;
            return;
        }

        let before = cell[..at].rsplit([' ', '\n']).next().unwrap_or_default();
        let before =
            &before[before.ceil_char_boundary(before.len().saturating_sub(EXAMPLE_CHARACTERS / 2))..];
        let word = cell[at - before.len()..].split([' ', '\n']).next().unwrap_or_default();
        let example = excerpt(&word.replace(char::is_control, "\u{FFFD}"), EXAMPLE_CHARACTERS);
        self.0.push(Leftovers { kind, cells: 1, example });
    }

    /// Adds those of the cells that follow.
    pub fn append(&mut self, later: Tally) {
        for more in later.0 {
            match self.0.iter_mut().find(|known| known.kind == more.kind) {
                Some(known) => known.cells += more.cells,
                None => self.0.push(more),
            }
        }
    }

    pub fn into_note(mut self) -> Option<Remark> {
        self.0.sort_by_key(|found| found.kind);
        (!self.0.is_empty()).then_some(Remark::Leftovers(self.0))
    }

    /// Counts the leftovers of a cell, and repairs those that it can.
    pub fn repair<'a>(&mut self, cell: &'a str) -> Cow<'a, str> {
        let mut text = Cow::Borrowed(cell);
        if let Some((at, plain)) = python_bytes(cell).or_else(|| without_code_points(cell)) {
            self.add(Leftover::Escape, cell, at);
            text = plain.into();
        } else if let Some(at) = backslash_escape(cell) {
            self.add(Leftover::Backslash, cell, at);
        }

        if !may_have_damaged_letters(&text) {
            return text;
        }
        if let Some(at) = text.find('\u{FFFD}') {
            self.add(Leftover::Lost, &text, at);
        }
        if let Some((at, repaired)) = repair_letters(&text) {
            self.add(Leftover::Garbled, &text, at);
            text = repaired.into();
        }
        text
    }
}

/// Whether [`Tally::repair`] may find something in a cell that has no `<` and no backslash. Every cell is asked this.
pub fn may_have_others(cell: &str) -> bool {
    matches!(cell.as_bytes(), [b'b', b'\'' | b'"', ..]) || may_have_damaged_letters(cell)
}

/// Looks for a control character, a replacement character, or an accented letter before a sign.
fn may_have_damaged_letters(text: &str) -> bool {
    let bytes = text.as_bytes();
    let is_suspect = |at: usize| {
        matches!(
            bytes[at..],
            [0xC2, ..0xA0, ..] | [0xEF, 0xBF, 0xBD, ..] | [0xC3, _, 0xC2 | 0xC5 | 0xC6 | 0xCB | 0xE2, ..]
        )
    };
    !text.is_ascii() && memchr::memchr3_iter(0xC2, 0xC3, 0xEF, bytes).any(is_suspect)
}

/// The value of a field, with its garbled letters repaired.
pub fn with_whole_letters(cell: &str) -> Cow<'_, str> {
    let repaired = if may_have_damaged_letters(cell) { repair_letters(cell) } else { None };
    repaired.map_or(cell.into(), |(_, text)| text.into())
}

/// Returns the position of the first garbled letter, and the repaired text.
fn repair_letters(text: &str) -> Option<(usize, String)> {
    let is_control = |letter: char| as_windows_1252(letter) != letter;
    let Some((at, mut repaired)) = as_utf_8(text) else {
        return Some((text.find(is_control)?, text.chars().map(as_windows_1252).collect()));
    };

    for _ in 1..GARBLINGS_MAX {
        let Some((_, again)) = as_utf_8(&repaired) else { break };
        repaired = again;
    }
    Some((at, repaired.chars().map(as_windows_1252).collect()))
}

/// The character whose bytes in UTF-8 were read as the first characters of `text`, and the length of those.
fn garbled_letter(text: &str) -> Option<(char, usize)> {
    let length = match text.chars().next()? {
        '\u{C2}'..='\u{DF}' => 2,
        '\u{E0}'..='\u{EF}' => 3,
        '\u{F0}'..='\u{F4}' => 4,
        _ => return None,
    };

    let mut bytes = [0; 4];
    let mut end = 0;
    for (byte, letter) in bytes[..length].iter_mut().zip(text.chars()) {
        *byte = western_byte(letter)?;
        end += letter.len_utf8();
    }
    Some((str::from_utf8(&bytes[..length]).ok()?.chars().next()?, end))
}

/// How well a character that [`garbled_letter`] has found shows that its text is garbled.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Evidence {
    /// `IRMÃ…` and `Gruß«` happen to be valid UTF-8 too.
    None,
    /// It is enough unless the text also has accented letters that are whole.
    Likely,
    Certain,
}

impl Evidence {
    /// `letter` was written as `garbled`, after the character `before`.
    fn of(letter: char, garbled: &str, before: Option<char>, follows_garbled: bool) -> Evidence {
        let may_end_word =
            garbled.ends_with(['…', '’', '”', '“', '‘', '»', '«', '–', '—', '®', '™', '\u{A0}']);
        match letter {
            '\u{2000}'..='\u{203F}' | '\u{1F000}'..='\u{1FAFF}' | '\u{FEFF}' => Evidence::Certain,
            ..='ÿ' if before.is_some_and(|before| before.is_ascii_lowercase()) => Evidence::Certain,
            _ if follows_garbled => Evidence::Likely,
            _ if may_end_word && before.is_some_and(char::is_uppercase) => Evidence::None,
            ..='ț' | '\u{1E00}'..='\u{2BFF}' => Evidence::Likely,
            _ => Evidence::None,
        }
    }
}

/// Undoes the reading of UTF-8 as windows-1252. Returns the position of the first such letter too.
fn as_utf_8(text: &str) -> Option<(usize, String)> {
    let mut repaired = String::new();
    let mut first = None;
    let mut evidence = Evidence::None;
    let mut has_whole_letters = false;
    let mut follows_garbled = false;

    let mut rest = text;
    while let Some(own) = rest.chars().next() {
        let found = garbled_letter(rest);
        if let Some((letter, bytes)) = found {
            first.get_or_insert(text.len() - rest.len());
            evidence = evidence.max(Evidence::of(
                letter,
                &rest[..bytes],
                repaired.chars().next_back(),
                follows_garbled,
            ));
        }
        follows_garbled = found.is_some();
        has_whole_letters |= found.is_none() && !own.is_ascii() && own != '\u{FFFD}';

        let (letter, bytes) = found.unwrap_or((own, own.len_utf8()));
        repaired.push(letter);
        rest = &rest[bytes..];
    }

    let is_garbled = evidence == Evidence::Certain || evidence == Evidence::Likely && !has_whole_letters;
    is_garbled.then_some((first?, repaired))
}

/// Decodes a cell that is Python's notation for bytes. Returns the position of its first escape too.
fn python_bytes(cell: &str) -> Option<(usize, String)> {
    let [b'b', quote @ (b'\'' | b'"'), inside @ .., last] = cell.as_bytes() else { return None };

    // Python uses double quotes only around an apostrophe.
    let has_usual_quotes = last == quote && (*quote == b'\'' || inside.contains(&b'\''));
    if !has_usual_quotes || !inside.is_ascii() {
        return None;
    }

    let mut bytes = Vec::new();
    let mut rest = inside;
    while !rest.is_empty() {
        let (byte, length) = match *rest {
            [b'\\', b'x', _, _, ..] => (u8::from_str_radix(str::from_utf8(&rest[2..4]).ok()?, 16).ok()?, 4),
            [b'\\', b'n', ..] => (b'\n', 2),
            [b'\\', b'r' | b't', ..] => (b' ', 2),
            [b'\\', sign @ (b'\\' | b'\'' | b'"'), ..] => (sign, 2),
            [byte, ..] if byte != b'\\' && byte != *quote => (byte, 1),
            _ => return None,
        };
        bytes.push(byte);
        rest = &rest[length..];
    }
    Some((cell.find('\\').unwrap_or(0), String::from_utf8_lossy(&bytes).into_owned()))
}

/// Decodes the `<U+2019>` that R writes for a character which its encoding lacks. Returns the position of the first too.
fn without_code_points(cell: &str) -> Option<(usize, String)> {
    let mut text = String::new();
    let mut first = None;
    let mut copied = 0;
    for at in memchr::memchr_iter(b'<', cell.as_bytes()) {
        let Some(rest) = cell[at..].strip_prefix("<U+") else { continue };
        let digits = rest.bytes().take_while(u8::is_ascii_hexdigit).count();
        if !(4..=8).contains(&digits) || !rest[digits..].starts_with('>') {
            continue;
        }

        // Half of an emoji is no character.
        let letter = u32::from_str_radix(&rest[..digits], 16).ok().and_then(char::from_u32);
        text.push_str(&cell[copied..at]);
        text.push(letter.unwrap_or(' '));
        first.get_or_insert(at);
        copied = at + "<U+>".len() + digits;
    }
    Some((first?, text + &cell[copied..]))
}

/// The position of an escape such as `\n`, unless the cell's backslashes are those of a path or a formula.
fn backslash_escape(cell: &str) -> Option<usize> {
    let bytes = cell.as_bytes();
    let has_digits = |start: usize, count: usize| {
        bytes.get(start..start + count).is_some_and(|digits| digits.iter().all(u8::is_ascii_hexdigit))
    };
    let is_escape = |at: usize| match bytes.get(at + 1) {
        Some(b'n' | b'r' | b't' | b'\'' | b'"' | b'/') => true,
        Some(b'x') => has_digits(at + 2, 2),
        Some(b'u' | b'U') => has_digits(at + 2, 4),
        _ => false,
    };

    let first = memchr::memchr(b'\\', bytes)?;
    let is_drive =
        matches!(bytes[..first], [b'A'..=b'Z', b':'] | [.., b' ' | b'"' | b'(', b'A'..=b'Z', b':']);
    (!is_drive && memchr::memchr_iter(b'\\', bytes).all(is_escape)).then_some(first)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn repaired(cell: &str) -> (String, Vec<Leftover>) {
        let mut tally = Tally::default();
        let text = tally.repair(cell).into_owned();
        (text, tally.0.iter().map(|found| found.kind).collect())
    }

    #[test]
    fn unmistakable_leftovers_are_repaired() {
        for (cell, expected, kind) in [
            ("we<U+2019>ll go <U+0001F602>", "we’ll go 😂", Leftover::Escape),
            (r"b'na\xc3\xafve\nman\'s'", "naïve\nman's", Leftover::Escape),
            ("can\u{92}t\u{97}no", "can’t—no", Leftover::Garbled),
            ("wonâ€™t, said Zoë", "won’t, said Zoë", Leftover::Garbled),
            ("Ãœber", "Über", Leftover::Garbled),
            ("Ð´Ð°", "да", Leftover::Garbled),
            ("thÃƒÂ©", "thé", Leftover::Garbled),
            (r"one\ntwo \u00e9", r"one\ntwo \u00e9", Leftover::Backslash),
            ("th\u{FFFD}", "th\u{FFFD}", Leftover::Lost),
        ] {
            assert_eq!(repaired(cell), (expected.to_owned(), vec![kind]), "{cell}");
        }
    }

    #[test]
    fn what_only_resembles_a_leftover_stays() {
        for cell in [
            r"see D:\notes\today",
            r"\theta and \alpha",
            "b'day of the twins' aunts'",
            "U+2019 <U+x>",
            "IRMÃ…",
            "NESCAFÉ®",
            "Gruß«",
            "«\u{A0}passé\u{A0}»",
            "café…”",
        ] {
            assert_eq!(repaired(cell), (cell.to_owned(), Vec::new()));
        }
    }
}

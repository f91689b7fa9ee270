//! Keeps a spreadsheet from evaluating users' text in a CSV file as a formula.

use std::borrow::Cow;

/// The signs with which a formula can begin. Spreadsheets in East Asian locales also accept the full-width ones.
const SIGNS: [&str; 8] = ["=", "+", "-", "@", "＝", "＋", "－", "＠"];

/// Some spreadsheets skip these at the start of a cell.
const BLANKS: [&str; 2] = ["\t", "\r"];

const MARK: u8 = b'\'';

/// Prefixes `'` to text that a spreadsheet would evaluate as a formula.
///
/// A spreadsheet that expects another separator than the comma does not recognise our quotes. It starts a cell after a semicolon, a
/// tab or a line break within the text, and drops the quotes that follow, so a formula is marked there too.
pub fn escape(text: Cow<'_, [u8]>) -> Cow<'_, [u8]> {
    mark_where(text, |before, rest| match before.iter().rfind(|byte| **byte != b'"') {
        None | Some(b';') => is_markable(rest),
        // Blanks are left alone here, or each empty or indented line would get a mark.
        Some(b'\t' | b'\r' | b'\n') => starts_with_any(rest, &SIGNS),
        Some(_) => false,
    })
}

/// Like [`escape`], but [`unescape`] gives back exactly the same text. An apostrophe that looks like a mark is doubled.
pub fn escape_reversibly(text: &[u8]) -> Cow<'_, [u8]> {
    escape(mark_where(text.into(), |before, _| before.last() == Some(&MARK)))
}

/// Undoes [`escape_reversibly`]. Stored files rely on this, so it holds wherever [`escape`] may set its marks.
pub fn unescape(text: &[u8]) -> Cow<'_, [u8]> {
    let is_mark = |at: usize| text[at] == MARK && is_markable(&text[at + 1..]);
    if !(0..text.len()).any(is_mark) {
        return text.into();
    }
    (0..text.len()).filter(|at| !is_mark(*at)).map(|at| text[at]).collect()
}

fn is_markable(text: &[u8]) -> bool {
    starts_with_any(text, &SIGNS) || starts_with_any(text, &BLANKS)
}

fn starts_with_any(text: &[u8], starts: &[&str]) -> bool {
    starts.iter().any(|start| text.starts_with(start.as_bytes()))
}

/// Sets a mark before each sign or blank that `needs_mark`, given the text before it and the text from there on.
fn mark_where(text: Cow<'_, [u8]>, needs_mark: impl Fn(&[u8], &[u8]) -> bool) -> Cow<'_, [u8]> {
    let is_formula = |at: usize| {
        // Exports have millions of words, so their letters are ruled out first.
        let (before, rest) = text.split_at(at);
        !rest[0].is_ascii_alphanumeric() && is_markable(rest) && needs_mark(before, rest)
    };
    if !(0..text.len()).any(is_formula) {
        return text;
    }

    let mut marked = Vec::with_capacity(text.len() + 1);
    for (at, byte) in text.iter().enumerate() {
        if is_formula(at) {
            marked.push(MARK);
        }
        marked.push(*byte);
    }
    marked.into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_starts_of_cells_are_marked() {
        assert_eq!(&*escape_reversibly(b"=1;@a b-c it's"), b"'=1;'@a b-c it's");
        assert_eq!(&*escape_reversibly(b"'=1"), b"''=1");
    }

    #[test]
    fn a_formula_is_marked_wherever_a_spreadsheet_may_start_a_cell() {
        for (text, expected) in [
            ("x;\"=1+1; y", "x;\"'=1+1; y"),
            ("\"\"+1", "\"\"'+1"),
            ("＝1＋1;＠a;\"－1;＋1", "'＝1＋1;'＠a;\"'－1;'＋1"),
            ("a\n=1\r\n\"-2\t@b", "a\n'=1\r\n\"'-2\t'@b"),
            ("\t=1", "'\t'=1"),
            ("a \"-b\"\r\n\r\n\tc；！", "a \"-b\"\r\n\r\n\tc；！"),
        ] {
            assert_eq!(str::from_utf8(&escape(text.as_bytes().into())), Ok(expected));
        }
    }

    #[test]
    fn every_short_text_comes_back_unchanged() {
        const ALPHABET: [&str; 8] = ["=", "'", "a", ";", "\"", "＋", "\n", "\t"];
        for number in 0..ALPHABET.len().pow(6) {
            let letter = |place: u32| ALPHABET[number / ALPHABET.len().pow(place) % ALPHABET.len()];
            let text: String = (0..6).map(letter).collect();
            assert_eq!(unescape(&escape_reversibly(text.as_bytes())), text.as_bytes());
        }
    }
}

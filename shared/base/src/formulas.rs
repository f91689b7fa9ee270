//! Keeps a spreadsheet from evaluating users' text in a CSV file as a formula.

use std::borrow::Cow;

/// The characters with which a formula can begin.
const STARTS: &[u8] = b"=+-@\t\r";
const MARK: u8 = b'\'';

/// Prefixes `'` to text that a spreadsheet would evaluate as a formula. Does the same after each semicolon, where some
/// locales split cells.
pub fn escape(text: Cow<'_, [u8]>) -> Cow<'_, [u8]> {
    mark_after(text, |before| before.is_none_or(|byte| byte == b';'))
}

/// Like [`escape`], but [`unescape`] gives back exactly the same text. An apostrophe that looks like a mark is doubled.
pub fn escape_reversibly(text: &[u8]) -> Cow<'_, [u8]> {
    escape(mark_after(text.into(), |before| before == Some(MARK)))
}

/// Undoes [`escape_reversibly`]. Stored files rely on this, so it holds wherever [`escape`] may set its marks.
pub fn unescape(text: &[u8]) -> Cow<'_, [u8]> {
    let is_mark = |at: usize| text[at] == MARK && text.get(at + 1).is_some_and(|next| STARTS.contains(next));
    if !(0..text.len()).any(is_mark) {
        return text.into();
    }
    (0..text.len()).filter(|at| !is_mark(*at)).map(|at| text[at]).collect()
}

/// Sets a mark before each of the [`STARTS`] whose preceding byte `needs_mark`.
fn mark_after(text: Cow<'_, [u8]>, needs_mark: impl Fn(Option<u8>) -> bool) -> Cow<'_, [u8]> {
    let is_formula = |at: usize| STARTS.contains(&text[at]) && needs_mark(text[..at].last().copied());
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
    fn every_short_text_comes_back_unchanged() {
        const ALPHABET: &[u8] = b"='a;";
        for number in 0..ALPHABET.len().pow(6) {
            let letter = |place: u32| ALPHABET[number / ALPHABET.len().pow(place) % ALPHABET.len()];
            let text: Vec<u8> = (0..6).map(letter).collect();
            assert_eq!(unescape(&escape_reversibly(&text)), text);
        }
    }
}

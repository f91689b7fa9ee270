//! Right-to-left text, which a PDF usually stores in the order in which it appears on the page.

use unicode_normalization::UnicodeNormalization as _;

const TATWEEL: char = '\u{640}';

pub fn is_right_to_left(text: &str) -> bool {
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
pub fn to_logical_order(letters: &[&str]) -> String {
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

/// Replaces the shapes that letters take in a word by the letters that people type. It follows [`to_logical_order`], since a shape can
/// stand for two.
pub fn with_ordinary_letters(text: String) -> String {
    // The signs from U+FDFA on are whole phrases, and nobody would search for their words.
    let is_shape = |letter: char| matches!(letter, '\u{FB1D}'..='\u{FDF9}' | '\u{FE70}'..='\u{FEFC}');
    if !text.contains(is_shape) {
        return text;
    }

    let mut ordinary = String::with_capacity(text.len());
    for letter in text.chars() {
        if is_shape(letter) {
            // The shape of a vowel mark has a space or a stroke to carry it.
            ordinary.extend([letter].into_iter().nfkc().filter(|part| !matches!(*part, ' ' | TATWEEL)));
        } else {
            ordinary.push(letter);
        }
    }
    ordinary
}

#[cfg(test)]
mod tests {
    use super::*;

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

    #[test]
    fn shapes_become_the_letters_that_people_type() {
        let drawn = ["\u{FEE1}", "\u{FEFC}", "\u{FE77}", "\u{FEB3}"];
        assert_eq!(with_ordinary_letters(to_logical_order(&drawn)), "س\u{64E}لام");
    }
}

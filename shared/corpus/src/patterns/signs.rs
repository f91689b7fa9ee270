//! Warns of the signs that the word rules drop from a search, which then answers another question.

use unicode_normalization::char::is_combining_mark;
use words::{Mode, WordOptions, as_counted};

/// Whether it is visible, and neither a letter nor a digit.
pub fn is_sign(letter: char) -> bool {
    let is_invisible =
        letter.is_whitespace() || matches!(letter, '\u{ad}' | '\u{200b}'..='\u{200f}' | '\u{feff}');
    !is_invisible && !letter.is_alphanumeric() && !is_combining_mark(letter)
}

/// Whether the words of a text have this sign less often than the text.
pub fn is_dropped(mode: Mode, text: &str, sign: char) -> bool {
    let is_it = |other: char| other == sign || [other, sign].iter().all(|it| "'’‘".contains(*it));
    String::from_utf8_lossy(&as_counted(mode, text)).matches(is_it).count() < text.matches(is_it).count()
}

pub fn remedy(mode: Mode, sign: char) -> &'static str {
    match sign {
        '\'' | '’' if mode.has(WordOptions::ELISION) => "To find an elided word, turn off the rule elision",
        '#' | '@' => "To find hashtags and mentions, use the mode words,social",
        _ => "To find signs, use the mode whitespace",
    }
}

/// `phrase` is one alternative of a pattern.
pub fn doubt(mode: Mode, phrase: &str) -> Option<String> {
    const NEAR: &str = "For words near each other, write a NEAR/5 b or a NOT NEAR/5 b";
    let is_operator =
        |word: &&str| ["NEAR", "AND", "OR", "NOT"].contains(word) && phrase.contains(char::is_lowercase);
    if let Some(word) = phrase.split(' ').find(is_operator) {
        return Some(format!("{word} is searched as a word. For either word, write a|b. {NEAR}"));
    }

    for word in phrase.split_whitespace() {
        // A wildcard stands in for a letter or a digit. A compound is rightly searched as a phrase.
        let example = word.replace(['*', '?'], if word.contains(char::is_numeric) { "0" } else { "a" });
        let is_compound = example.split('-').all(|part| !part.is_empty());
        let mut signs = example.chars().filter(|sign| is_sign(*sign) && !(*sign == '-' && is_compound));
        let Some(sign) = signs.find(|sign| is_dropped(mode, &example, *sign)) else { continue };

        let remedy = match sign {
            _ if phrase.contains('~') || word.starts_with('-') => NEAR,
            ',' | ';' | '/' => "The words are searched as a phrase; for either word, write a|b",
            '(' | ')' => "Brackets group alternatives, as in it (is|was)",
            '"' | '“' | '”' => "A phrase needs no quotation marks",
            _ => remedy(mode, sign),
        };
        return Some(format!("the word rules drop the sign {sign} from “{}”. {remedy}", phrase.trim()));
    }
    None
}

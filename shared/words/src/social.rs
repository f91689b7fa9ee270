//! The option `social`: emoji, hashtags, mentions and links are words.
//!
//! None of them contains white space or depends on text beyond it, so safe cuts stay safe.

use super::mode::Mode;
use super::options::WordOptions;
use super::segment::PICTOGRAPHS;
use super::unicode::{is_alphabetic, is_alphanumeric, push_lowercase};
use std::ops::Range;
use unicode_normalization::UnicodeNormalization;
use unicode_normalization::char::is_combining_mark;

const AS_EMOJI: char = '\u{fe0f}';
const AS_TEXT: char = '\u{fe0e}';
const JOINER: char = '\u{200d}';
const KEYCAP: char = '\u{20e3}';

/// Scripts from here on have no spaces, so a hashtag or link can follow a letter, and a link ends before one.
const UNSPACED: char = '\u{2e80}';

/// Calls `each` with the range and the text of every unit, if the mode has this option.
pub(super) fn for_each_unit(mode: Mode, text: &[u8], each: &mut dyn FnMut(Range<usize>, &str)) {
    let mut start = 0;
    for chunk in text.utf8_chunks().take_while(|_| mode.has(WordOptions::SOCIAL)) {
        let (mut rest, mut is_in_word) = (chunk.valid(), false);
        while let Some(letter) = rest.chars().next() {
            let unit = match letter {
                'h' | 'H' | 'w' | 'W' if !is_in_word => link(rest),
                '#' | '＃' | '@' if !is_in_word => tag(rest).or_else(|| emoji(rest)),
                '#' | '*' | '0'..='9' | '\u{80}'.. => emoji(rest),
                _ => None,
            };
            let bytes = unit.unwrap_or(letter.len_utf8());
            if unit.is_some() {
                each(start..start + bytes, &rest[..bytes]);
            }
            is_in_word = unit.is_none() && (is_name(letter) && letter < UNSPACED || letter == '&');
            (rest, start) = (&rest[bytes..], start + bytes);
        }
        start += chunk.invalid().len();
    }
}

/// Words next to a unit are not rejoined at a line end.
pub(super) fn has_unit(mode: Mode, text: &[u8]) -> bool {
    let mut has_one = false;
    for_each_unit(mode, text, &mut |_, _| has_one = true);
    has_one
}

/// A unit as it is counted. Addresses are case-sensitive, and an emoji is the same with and without its variation selector.
pub(super) fn normalised(mode: Mode, unit: &str) -> Vec<u8> {
    if tag(unit).is_none() {
        return unit
            .chars()
            .filter(|letter| !matches!(*letter, AS_EMOJI | AS_TEXT))
            .collect::<String>()
            .into();
    }
    let (sign, name) = unit.split_at(unit.ceil_char_boundary(1));
    let mut word = vec![if sign == "@" { b'@' } else { b'#' }];
    let name = mode.options().map_or(name.as_bytes().into(), |options| options.text(name.as_bytes()));
    match mode.has(WordOptions::CASE) {
        true => word.extend_from_slice(&name),
        false => push_lowercase(&String::from_utf8_lossy(&name), &mut word),
    }
    let word: String = String::from_utf8_lossy(&word).nfc().collect();
    mode.options().and_then(|options| options.word(word.as_bytes())).map_or(word.as_bytes().into(), Vec::from)
}

fn is_name(letter: char) -> bool {
    is_alphanumeric(letter)
        || letter == '_'
        || is_combining_mark(letter) && !matches!(letter, AS_EMOJI | AS_TEXT | KEYCAP)
}

/// `#ferry`, `@mira.holt` or `@mira@example.org`, but not `#1`.
fn tag(text: &str) -> Option<usize> {
    let name = text
        .strip_prefix(['#', '＃', '@'])
        .filter(|name| name.starts_with(|first| is_alphanumeric(first) || first == '_'))?;
    let (is_mention, mut end) = (text.starts_with('@'), 0);
    for (at, letter) in name.char_indices() {
        // Persian has a non-joiner within words.
        let joins = letter == '\u{200c}' || is_mention && matches!(letter, '.' | '-' | '@');
        match is_name(letter) {
            true => end = at + letter.len_utf8(),
            false if joins && at == end => {}
            false => break,
        }
    }
    name[..end].contains(is_alphabetic).then_some(text.len() - name.len() + end)
}

fn link(text: &str) -> Option<usize> {
    let begins = |start: &&str| text.get(..start.len()).is_some_and(|own| own.eq_ignore_ascii_case(start));
    let start = ["https://", "http://", "www."].into_iter().find(begins)?.len();
    let is_part = |letter: char| match letter.is_ascii() {
        true => letter.is_ascii_graphic() && !matches!(letter, '<' | '>' | '"'),
        false => is_name(letter) && letter < UNSPACED,
    };
    let address =
        text[start..].split(|letter| !is_part(letter)).next().filter(|it| it.starts_with(is_alphanumeric))?;
    // Punctuation at its end belongs to the sentence, unless it closes a bracket of the address.
    let trimmed = address.trim_end_matches(|letter| !is_name(letter) && !matches!(letter, '/' | '='));
    let closes = address[trimmed.len()..].starts_with(')')
        && trimmed.matches('(').count() > trimmed.matches(')').count();
    Some(start + trimmed.len() + usize::from(closes))
}

/// A sequence that is shown as one picture, as in UTS #51: with its skin tone, joined parts, or as a flag or a keycap.
fn emoji(text: &str) -> Option<usize> {
    let is_flag_half = |letter: char| ('\u{1f1e6}'..='\u{1f1ff}').contains(&letter);
    let is_modifier =
        |letter| matches!(letter, AS_EMOJI | AS_TEXT | '\u{1f3fb}'..='\u{1f3ff}' | '\u{e0020}'..='\u{e007f}');
    let first = text.chars().next()?;
    let mut rest = &text[first.len_utf8()..];
    if first.is_ascii() {
        rest = rest.strip_prefix(AS_EMOJI).unwrap_or(rest).strip_prefix(KEYCAP)?;
    } else if is_flag_half(first) {
        rest = rest.strip_prefix(is_flag_half)?;
    } else if (first >= '\u{2300}' || rest.starts_with(AS_EMOJI)) && PICTOGRAPHS.contains(first) {
        // Signs such as © and ™ come before U+2300, and are emoji only if they ask for it.
        rest = rest.trim_start_matches(is_modifier);
        while let Some(after) =
            rest.strip_prefix(JOINER).and_then(|it| it.strip_prefix(|next| PICTOGRAPHS.contains(next)))
        {
            rest = after.trim_start_matches(is_modifier);
        }
    } else {
        return None;
    }
    Some(text.len() - rest.len())
}

#[cfg(test)]
mod tests {
    use crate::as_counted;

    #[track_caller]
    fn check(mode: &str, text: &str, expected: &str) {
        assert_eq!(String::from_utf8(as_counted(mode.parse().unwrap(), text)).unwrap(), expected);
    }

    #[test]
    fn hashtags_and_mentions_are_words() {
        check(
            "words,social",
            "#Ferry#late, @Mira.Holt. @a@b.org: ＃東京",
            "#ferry #late @mira.holt @a@b.org #東京",
        );
        check("words,social", "C# a@b.org #1 &#x27; # @", "c a b.org 1 x27");
        check("words,no-accents,social", "#Cafe\u{301} #café", "#cafe #cafe");
        check("words,case,social", "#Ferry Late", "#Ferry Late");
    }

    #[test]
    fn a_link_ends_before_the_punctuation_of_its_sentence() {
        check("words,social", "(see https://t.co/AbC?x=1).", "see https://t.co/AbC?x=1");
        check(
            "words,social",
            "www.a.org/Kiel_(Fähre), awww.no http://",
            "www.a.org/Kiel_(Fähre) awww.no http",
        );
        check("words,social", "見てhttps://a.jp/x見て", "見 て https://a.jp/x 見 て");
    }

    #[test]
    fn an_emoji_is_what_is_shown_as_one_picture() {
        let family = "👩\u{200d}👩\u{200d}👧";
        check(
            "words,no-numbers,social",
            &format!("so😂😂 👍🏽{family}🇩🇪🇫🇷 12"),
            &format!("so 😂 😂 👍🏽 {family} 🇩🇪 🇫🇷"),
        );
        check("words,social", "❤\u{fe0f}❤ 1\u{fe0f}\u{20e3} © ™", "❤ ❤ 1\u{20e3}");
    }
}

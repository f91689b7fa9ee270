//! The built-in lists of stop words. The build script selects them.

use questions::{EXTENDED_STOP_WORDS, Error, ErrorKind};
use std::sync::{LazyLock, OnceLock};

/// Each language with the number of its stop words, and these, one per line.
const STOP_WORDS: &[(&str, usize, &str)] = &include!(concat!(env!("OUT_DIR"), "/stop_words.rs"));

/// The languages that have a list, with the number of its words.
pub fn stop_lists() -> impl Iterator<Item = (&'static str, usize)> {
    STOP_WORDS.iter().map(|(language, number, _)| (*language, *number))
}

/// The stop words of a language such as `english` or `english-extended`, one per line.
pub fn stop_list(language: &str) -> Option<&'static str> {
    static EXTENDED: [OnceLock<String>; EXTENDED_STOP_WORDS.len()] = [const { OnceLock::new() }; _];
    let mut extended = EXTENDED_STOP_WORDS.iter().zip(&EXTENDED);
    if let Some(((name, more), list)) =
        extended.find(|((name, _), _)| name.eq_ignore_ascii_case(language.trim()))
    {
        let usual = stop_list(name.split('-').next()?)?;
        return Some(
            list.get_or_init(|| usual.lines().chain(more.split(' ')).collect::<Vec<_>>().join("\n")),
        );
    }
    STOP_WORDS.iter().find(|(name, ..)| name.eq_ignore_ascii_case(language.trim())).map(|(.., words)| *words)
}

/// Like [`stop_list`], for [`Ask::new`](questions::Ask::new).
pub fn stop_words(language: &str) -> Result<&'static str, Error> {
    static HINT: LazyLock<String> = LazyLock::new(|| {
        let languages: Vec<&str> = stop_lists().map(|(name, _)| name).collect();
        format!("hide single words with the option without, or choose from: {}", languages.join(", "))
    });
    stop_list(language).ok_or_else(|| {
        ErrorKind::Invalid
            .error(format!("there are no stop words for the language \"{language:.40}\""), &HINT)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_list_has_common_words_of_its_language() {
        let lists: Vec<_> = stop_lists().collect();
        assert!(lists.is_sorted() && lists.iter().all(|(_, words)| *words > 30), "{lists:?}");
        assert_eq!(stop_list("klingon"), None);
        for (language, word) in [
            (" German", "und"),
            ("french", "qu"),
            ("polish", "że"),
            ("japanese", "です"),
            ("chinese", "的"),
            ("korean", "그리고"),
            ("arabic", "في"),
            ("greek", "είναι"),
        ] {
            let mut hidden = questions::Hidden::default();
            hidden.add(words::Mode::Words, stop_list(language).unwrap().as_bytes());
            assert!(hidden.hides(word.as_bytes()), "{language}");
        }
    }
}

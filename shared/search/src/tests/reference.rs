//! A naive search, written for clarity.

use std::ops::Range;
use words::{Mode, reference};

/// A word and its byte range.
pub type Word = (Vec<u8>, Range<usize>);

pub fn words(mode: Mode, text: &[u8]) -> Vec<Word> {
    let mut places = Vec::new();
    words::for_each_token(mode, text, |_, at| places.push(at));
    let lines = text.split_inclusive(|&byte| byte == b'\n');
    let words: Vec<Vec<u8>> = lines.flat_map(|line| reference::words(mode, line)).collect();
    assert_eq!(words.len(), places.len());
    words.into_iter().zip(places).collect()
}

/// Matches a glob with full backtracking.
pub fn matches(pattern: &[char], word: &[char]) -> bool {
    match (pattern, word) {
        (['*', rest @ ..], _) => (0..=word.len()).any(|taken| matches(rest, &word[taken..])),
        (['?', rest @ ..], [_, others @ ..]) => matches(rest, others),
        ([letter, rest @ ..], [other, others @ ..]) => letter == other && matches(rest, others),
        ([], []) => true,
        _ => false,
    }
}

/// Returns the index of each hit's first word.
pub fn hits(words: &[Word], phrase: &[&str]) -> Vec<usize> {
    let chars = |text: &str| text.chars().collect::<Vec<char>>();
    let patterns: Vec<Vec<char>> = phrase.iter().map(|word| chars(word)).collect();
    let is_hit = |at: &usize| {
        patterns.iter().enumerate().all(|(number, pattern)| {
            words
                .get(at + number)
                .is_some_and(|(word, _)| matches(pattern, &chars(&String::from_utf8_lossy(word))))
        })
    };
    (0..words.len()).filter(is_hit).collect()
}

//! Parses queries: words, phrases, wildcards and alternatives.
//!
//! A query is tokenized like a text, so it finds exactly the words that are counted. Placeholder letters carry the
//! wildcards through the tokenizer.

use crate::needle::Needle;
use crate::pattern::{Part, Pattern, WordTest};
use base::limits;
use std::ops::Range;
use words::{Mode, PLACEHOLDERS, for_each_token};

/// A parsed query. It follows the rules of its mode: `Sea` finds `sea`, and `well-known` is a phrase of two words.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Query {
    mode: Mode,
    /// The alternatives, longest first.
    pub(crate) phrases: Vec<Phrase>,
    /// The index of the word that the needles come from, and one needle per phrase. `None` if there is no prefilter.
    pub(crate) needles: Option<(usize, Vec<Needle>)>,
    pub(crate) neighbour: Option<Neighbour>,
}

/// What must, or must not, be near a hit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Neighbour {
    pub phrases: Vec<Phrase>,
    /// 1 is the next word on either side.
    pub distance: usize,
    pub is_wanted: bool,
}

type Phrase = Vec<Pattern>;

/// The reason why a query is invalid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum QueryError {
    /// The query, or one of its alternatives, contains no word.
    #[error("the search contains no word")]
    NoWord,
    /// The query is too long.
    #[error("the search is longer than {max} bytes")]
    TooLong {
        /// The limit in bytes.
        max: usize,
    },
}

/// Surrounds a placeholder inside a number, because `3.14` is one word but `3.a` is two.
const DIGIT: &str = "0";

impl Query {
    /// Parses a query. `*` matches zero or more characters, or any word if it is alone. `?` matches one character,
    /// `|` separates alternatives, and `\` escapes any of these.
    pub fn new(mode: Mode, wanted: &str) -> Result<Query, QueryError> {
        let max = limits::PHRASE_BYTES_MAX;
        if wanted.len() > max {
            return Err(QueryError::TooLong { max });
        }
        Ok(Query::of(mode, parts(wanted).map(|part| phrase(mode, part)).collect::<Result<_, _>>()?))
    }

    /// Finds any of these phrases, each with a test for every word. It has no prefilter.
    pub fn of_tests(mode: Mode, phrases: Vec<Vec<WordTest>>) -> Result<Query, QueryError> {
        if phrases.is_empty() || phrases.iter().any(Vec::is_empty) {
            return Err(QueryError::NoWord);
        }
        let pattern = |test| Pattern(vec![Part::AnyLetters], Some(test));
        Ok(Query::of(
            mode,
            phrases.into_iter().map(|words| words.into_iter().map(pattern).collect()).collect(),
        ))
    }

    /// Lets each word without wildcards stand for the words that `forms` returns for it.
    pub fn with_forms(mut self, forms: impl Fn(&[u8]) -> Option<Vec<String>>) -> Query {
        for word in self.phrases.iter_mut().flatten().filter(|word| !word.has_wildcards()) {
            let found = word.literals().next().and_then(|(literal, _)| forms(&literal));
            if let Some(found) = found {
                *word = Pattern::one_of(found);
            }
        }
        Query { neighbour: self.neighbour, ..Query::of(self.mode, self.phrases) }
    }

    /// Also finds the alternatives of another query.
    pub fn or(self, other: Query) -> Query {
        Query { neighbour: self.neighbour, ..Query::of(self.mode, [self.phrases, other.phrases].concat()) }
    }

    /// Keeps only the hits that have one of `other` within so many words, or only those that have none.
    pub fn near(self, other: Query, distance: usize, is_wanted: bool) -> Query {
        Query { neighbour: Some(Neighbour { phrases: other.phrases, distance, is_wanted }), ..self }
    }

    /// The number of words on each side that decide whether something is a hit.
    pub fn reach(&self) -> usize {
        self.neighbour.as_ref().map_or(0, |neighbour| neighbour.distance + neighbour.phrases[0].len() - 1)
    }

    /// Whether a word list tells its hits.
    pub fn is_one_word(&self) -> bool {
        self.words() == 1 && self.neighbour.is_none()
    }

    /// A query for each word of each alternative.
    pub fn each_word(&self) -> Vec<Query> {
        self.phrases.iter().flatten().map(|word| Query::of(self.mode, vec![vec![word.clone()]])).collect()
    }

    /// Lets [each word](Query::each_word) match a sorted list of further words.
    pub fn with_variants(mut self, variants: &[Vec<Vec<u8>>]) -> Query {
        for (word, more) in
            self.phrases.iter_mut().flatten().zip(variants).filter(|(_, more)| !more.is_empty())
        {
            let own = word.clone();
            let more = more.clone();
            let test =
                move |word: &[u8]| own.matches(word) || more.binary_search_by(|it| it[..].cmp(word)).is_ok();
            *word = Pattern(vec![Part::AnyLetters], Some(WordTest::new(test)));
        }
        Query { neighbour: self.neighbour, ..Query::of(self.mode, self.phrases) }
    }

    /// Whether an alternative matches these words, which have single spaces between them.
    pub fn matches_phrase(&self, entry: &[u8]) -> bool {
        let words = || entry.split(|byte| *byte == b' ');
        let mut alternatives = self.phrases.iter().filter(|phrase| phrase.len() == words().count());
        alternatives.any(|phrase| phrase.iter().zip(words()).all(|(pattern, word)| pattern.matches(word)))
    }

    fn of(mode: Mode, mut phrases: Vec<Phrase>) -> Query {
        phrases.sort_by_key(|phrase| std::cmp::Reverse(phrase.len()));
        let needles = match phrases.as_slice() {
            [words] => {
                let needles =
                    words.iter().enumerate().filter_map(|(at, word)| Some((at, Needle::of(mode, word)?)));
                let rarest = needles.max_by_key(|(_, needle)| needle.rarity());
                rarest.map(|(at, needle)| (at, vec![needle]))
            }
            // Use each phrase's first word, so that hits are found in order of their start.
            several => {
                let needles = several.iter().map(|words| Needle::of(mode, words.first()?));
                needles.collect::<Option<_>>().map(|needles| (0, needles))
            }
        };
        Query { mode, phrases, needles, neighbour: None }
    }

    /// Finds every word, as `*` alone does.
    pub fn any_word(mode: Mode) -> Query {
        Query {
            mode,
            phrases: vec![vec![Pattern(vec![Part::AnyLetters], None)]],
            needles: None,
            neighbour: None,
        }
    }

    /// Whether a table's entry, with single spaces between its words, begins or ends with a hit.
    pub fn is_at_an_end_of(&self, entry: &[u8]) -> bool {
        let words: Vec<&[u8]> = entry.split(|byte| *byte == b' ').collect();
        self.phrases.iter().filter(|phrase| phrase.len() <= words.len()).any(|phrase| {
            let is_hit =
                |words: &[&[u8]]| phrase.iter().zip(words).all(|(pattern, word)| pattern.matches(word));
            is_hit(&words) || is_hit(&words[words.len() - phrase.len()..])
        })
    }

    /// Returns the words of each alternative, with `None` for a pattern that can match several.
    pub fn plain_words(&self) -> Vec<Vec<Option<Vec<u8>>>> {
        self.phrases.iter().map(|phrase| phrase.iter().map(Pattern::plain_word).collect()).collect()
    }

    /// Whether this normalised word is a hit by itself.
    pub fn matches_word(&self, word: &[u8]) -> bool {
        self.phrases.iter().any(|phrase| matches!(phrase.as_slice(), [only] if only.matches(word)))
    }

    /// Returns the tokenization mode.
    pub fn mode(&self) -> Mode {
        self.mode
    }

    /// Returns the number of words in the longest alternative.
    pub fn words(&self) -> usize {
        self.phrases.first().map_or(0, Vec::len)
    }

    #[cfg(test)]
    pub(crate) fn without_needles(self) -> Query {
        Query { needles: None, ..self }
    }

    /// Whether the query parsed to exactly these patterns.
    #[cfg(test)]
    pub(crate) fn is_written(&self, words: &[String]) -> bool {
        let part = |byte: u8| match byte {
            b'*' => Part::AnyLetters,
            b'?' => Part::OneLetter,
            byte => Part::Byte(byte),
        };
        let pattern = |word: &String| Pattern(word.bytes().map(part).collect(), None);
        self.phrases == [words.iter().map(pattern).collect::<Vec<_>>()]
    }

    /// Whether the query is exactly this literal word.
    #[cfg(test)]
    pub(crate) fn has_word(&self, word: &[u8]) -> bool {
        self.phrases == [[Pattern(word.iter().copied().map(Part::Byte).collect(), None)]]
    }
}

/// Splits a query at each unescaped `|`.
fn parts(wanted: &str) -> impl Iterator<Item = &str> {
    let mut is_escaped = false;
    wanted.split(move |letter| {
        let is_end = letter == '|' && !is_escaped;
        is_escaped = letter == '\\' && !is_escaped;
        is_end
    })
}

fn phrase(mode: Mode, phrase: &str) -> Result<Phrase, QueryError> {
    // There are more placeholders than fit in a query, so two are always unused.
    let mut free = PLACEHOLDERS.filter(|letter| !phrase.contains(*letter));
    let [any, one] = [(); 2].map(|()| free.next().expect("a phrase has fewer letters"));
    let mut text = String::with_capacity(phrase.len() * 5);
    let mut letters = phrase.char_indices().peekable();
    while let Some((at, letter)) = letters.next() {
        let placeholder = match letter {
            '*' => any,
            '?' => one,
            '\\' => {
                let escaped = letters.next_if(|(_, next)| matches!(next, '*' | '?' | '|' | '\\'));
                text.push(escaped.map_or(letter, |(_, next)| next));
                continue;
            }
            letter => {
                text.push(letter);
                continue;
            }
        };
        let around = if is_in_number(phrase, at) { DIGIT } else { "" };
        text.extend([around, placeholder.encode_utf8(&mut [0; 4]), around]);
    }
    let mut words = Phrase::new();
    let mut last = 0;
    for_each_token(mode, text.as_bytes(), |word, Range { start, end }| {
        let word = pattern(word, [any, one]);
        match words.last_mut() {
            // In an unspaced script, the tokenizer splits the placeholder off. Reattach it.
            Some(before) if last == start && (before.has_wildcards() || word.has_wildcards()) => {
                before.append(word);
            }
            _ => words.push(word),
        }
        last = end;
    });
    if words.is_empty() { Err(QueryError::NoWord) } else { Ok(words) }
}

/// Whether the nearest alphanumeric character before a wildcard, or failing that after it, is a digit.
fn is_in_number(phrase: &str, wildcard: usize) -> bool {
    let is_near = |letter: &char| !letter.is_whitespace();
    let before = phrase[..wildcard].chars().rev().take_while(is_near).find(|letter| letter.is_alphanumeric());
    let mut behind = phrase[wildcard..].chars().take_while(is_near);
    before.or_else(|| behind.find(|letter| letter.is_alphanumeric())).is_some_and(char::is_numeric)
}

/// Turns the placeholders in a word, with any digits added around them, back into wildcards.
fn pattern(mut word: &[u8], [any, one]: [char; 2]) -> Pattern {
    let wildcards = [(any, Part::AnyLetters), (one, Part::OneLetter)].map(|(letter, part)| {
        let letter = String::from(letter);
        [([DIGIT, &letter, DIGIT].concat(), part), (letter, part)]
    });
    let mut parts = Vec::with_capacity(word.len());
    while let Some(&first) = word.first() {
        let wildcard = wildcards.iter().flatten().find(|(letters, _)| word.starts_with(letters.as_bytes()));
        let (part, bytes) = wildcard.map_or((Part::Byte(first), 1), |(letters, part)| (*part, letters.len()));
        parts.push(part);
        word = &word[bytes..];
    }
    Pattern(parts, None)
}

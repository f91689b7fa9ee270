//! Matches single words against patterns with `*` and `?`, byte by byte and without recursion.

use std::panic::RefUnwindSafe;
use std::sync::Arc;

/// Decides whether a normalised word matches, where wildcards cannot express it.
#[derive(Clone)]
pub struct WordTest(Arc<Predicate>);

type Predicate = dyn Fn(&[u8]) -> bool + Send + Sync + RefUnwindSafe;

impl WordTest {
    /// Wraps a function.
    pub fn new(test: impl Fn(&[u8]) -> bool + Send + Sync + RefUnwindSafe + 'static) -> WordTest {
        WordTest(Arc::new(test))
    }
}

impl PartialEq for WordTest {
    fn eq(&self, other: &WordTest) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

impl Eq for WordTest {}

impl std::fmt::Debug for WordTest {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("WordTest")
    }
}

/// A glob pattern for one normalised word, and a test that the word must pass too.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pattern(pub Vec<Part>, pub Option<WordTest>);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Part {
    Byte(u8),
    /// `?`
    OneLetter,
    /// `*`
    AnyLetters,
}

impl Pattern {
    /// Matches any of these words. Their common prefix serves the prefilter.
    pub fn one_of(words: Vec<String>) -> Pattern {
        let first = words.first().map_or("", String::as_str);
        let mut prefixes = (0..=first.len()).filter_map(|end| first.get(..end));
        let prefix = prefixes.rfind(|prefix| words.iter().all(|word| word.starts_with(prefix)));
        let parts = prefix.unwrap_or_default().bytes().map(Part::Byte).chain([Part::AnyLetters]).collect();
        Pattern(parts, Some(WordTest::new(move |word| words.iter().any(|form| form.as_bytes() == word))))
    }

    pub fn has_wildcards(&self) -> bool {
        self.0.iter().any(|part| !matches!(part, Part::Byte(_)))
    }

    /// Returns the word that it matches, if there is only one.
    pub fn plain_word(&self) -> Option<Vec<u8>> {
        self.literals().next().filter(|_| !self.has_wildcards()).map(|(word, _)| word)
    }

    /// Returns the literals between wildcards, and whether each is anchored at the start and at the end of the word.
    pub fn literals(&self) -> impl Iterator<Item = (Vec<u8>, [bool; 2])> {
        let mut at = 0;
        self.0.split(|part| !matches!(part, Part::Byte(_))).map(move |parts| {
            let (start, end) = (at, at + parts.len());
            at = end + 1;
            let byte = |part: &Part| if let Part::Byte(byte) = part { Some(*byte) } else { None };
            (parts.iter().filter_map(byte).collect(), [start == 0, end == self.0.len()])
        })
    }

    pub fn append(&mut self, other: Pattern) {
        self.0.extend(other.0);
    }

    /// Backtracks only to the last `*`, which can absorb anything that an earlier one could.
    pub fn matches(&self, word: &[u8]) -> bool {
        let (mut part, mut at) = (0, 0);
        let mut last_any = None;
        loop {
            match self.0.get(part) {
                Some(Part::AnyLetters) => {
                    last_any = Some((part + 1, at));
                    part += 1;
                    continue;
                }
                Some(Part::Byte(byte)) if word.get(at) == Some(byte) => {
                    (part, at) = (part + 1, at + 1);
                    continue;
                }
                Some(Part::OneLetter) if at < word.len() => {
                    let rest = &word[at + 1..];
                    at += 1 + rest.iter().take_while(|byte| **byte & 0xC0 == 0x80).count();
                    part += 1;
                    continue;
                }
                None if at == word.len() => return self.1.as_ref().is_none_or(|test| test.0(word)),
                _ => {}
            }
            match last_any {
                Some((behind, from)) if from < word.len() => {
                    last_any = Some((behind, from + 1));
                    (part, at) = (behind, from + 1);
                }
                _ => return false,
            }
        }
    }
}

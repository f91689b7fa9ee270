//! Turns what users type into searches: wildcards by default, regular expressions on request.
//!
//! As in CQP and AntConc, an expression matches one whole word, so hits agree with word lists. The `regex` crate has no
//! backtracking that an expression could make exponential.

mod expression;
mod operators;
mod signs;

use crate::{Error, ErrorKind};
use base::limits;
use operators::{Near, split_near};
use regex::bytes::{Regex, RegexBuilder};
use search::{Query, QueryError, WordTest};
use serde::{Deserialize, Serialize};
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, PoisonError};
use words::{Mode, WordOptions, as_counted};

/// How search patterns are read.
#[derive(Clone, Debug)]
pub struct Parser {
    /// The word rules.
    pub mode: Mode,
    /// Whether each word is a regular expression.
    pub regex: bool,
    /// The large expressions so far. Clones share them.
    large: Arc<Mutex<BTreeSet<String>>>,
}

/// The words that a search for a word finds, if they are others than itself.
pub type Forms<'a> = &'a dyn Fn(&[u8]) -> Option<Vec<String>>;

/// A search pattern with the forms of its words, which another machine can parse without the vocabulary of the corpus.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Pattern {
    written: String,
    regex: bool,
    forms: BTreeMap<Vec<u8>, Vec<String>>,
    /// See [`Query::with_variants`].
    pub variants: Vec<Vec<Vec<u8>>>,
    /// Whether a word list tells its hits.
    pub(crate) is_one_word: bool,
}

impl Pattern {
    /// The search that it stands for.
    pub fn query(&self, mode: Mode) -> Result<Query, Error> {
        let query =
            Parser::new(mode, self.regex).parse(&self.written, &|word| self.forms.get(word).cloned())?;
        Ok(query.with_variants(&self.variants))
    }
}

impl Parser {
    /// Reads wildcards, or regular expressions if `regex` is set.
    pub fn new(mode: Mode, regex: bool) -> Parser {
        Parser { mode, regex, large: Arc::default() }
    }

    /// Checks a search pattern, and prepares it for a task.
    pub fn pattern(&self, written: &str, forms: Forms<'_>) -> Result<Pattern, Error> {
        let used = RefCell::new(BTreeMap::new());
        let query = self.parse(written, &|word| {
            let forms = forms(word)?;
            used.borrow_mut().insert(word.to_vec(), forms.clone());
            Some(forms)
        })?;
        Ok(Pattern {
            written: written.to_owned(),
            regex: self.regex,
            forms: used.into_inner(),
            variants: Vec::new(),
            is_one_word: query.is_one_word(),
        })
    }

    /// Parses a search pattern.
    pub fn parse(&self, pattern: &str, forms: Forms<'_>) -> Result<Query, Error> {
        if pattern.len() > limits::PHRASE_BYTES_MAX {
            return Err(QueryError::TooLong { max: limits::PHRASE_BYTES_MAX }.into());
        }
        let (own, near) = split_near(pattern)?;
        let query = self.alternatives(own, forms)?;
        let Some(Near { pattern, distance, is_wanted }) = near else { return Ok(query) };
        Ok(query.near(self.alternatives(pattern, forms)?, distance, is_wanted))
    }

    /// Plain words keep their prefilter, their word rules and their forms.
    fn is_expression(&self, pattern: &str) -> bool {
        self.regex && pattern.contains(|sign| r"\.+*?()[]{}^$".contains(sign))
    }

    fn alternatives(&self, pattern: &str, forms: Forms<'_>) -> Result<Query, Error> {
        if self.is_expression(pattern) {
            return self.expression(pattern, forms);
        }
        let each = self
            .expand(pattern)?
            .iter()
            .map(|one| Query::new(self.mode, one))
            .collect::<Result<Vec<_>, _>>()?;
        Ok(each.into_iter().reduce(Query::or).ok_or(QueryError::NoWord)?.with_forms(forms))
    }

    fn expand(&self, pattern: &str) -> Result<Vec<String>, Error> {
        let drops_brackets = signs::is_dropped(self.mode, ":(", '(');
        if drops_brackets { operators::expand(pattern) } else { operators::expand_with_signs(pattern) }
    }

    /// Says which signs of a valid pattern are dropped, or cannot match.
    pub fn doubts(&self, pattern: &str, has_forms: bool) -> Vec<String> {
        let Ok((own, near)) = split_near(pattern) else { return Vec::new() };
        let mut doubts = Vec::new();
        for side in [own].into_iter().chain(near.map(|near| near.pattern)) {
            if self.is_expression(side) {
                let words = split_outside(side, '|').flat_map(|phrase| self.words_of(phrase));
                doubts.extend(words.filter_map(|word| expression::doubt(self.mode, word, has_forms)));
            } else {
                doubts
                    .extend(self.expand(side).iter().flatten().find_map(|one| signs::doubt(self.mode, one)));
            }
        }
        doubts
    }

    /// The pattern after `NEAR`, if there is one.
    pub fn neighbour(pattern: &str) -> Option<&str> {
        Some(split_near(pattern).ok()?.1?.pattern)
    }

    /// Adds words or phrases to a pattern, unless it would become too long.
    pub fn widened(pattern: &str, more: &[&str]) -> Option<String> {
        let (own, _) = split_near(pattern).ok()?;
        let wider = format!("{own}|{}{}", more.join("|"), &pattern[own.len()..]);
        (wider.len() <= limits::PHRASE_BYTES_MAX).then_some(wider)
    }

    fn expression(&self, pattern: &str, forms: Forms<'_>) -> Result<Query, Error> {
        let keeps_case = self.mode.has(WordOptions::CASE);
        // Errors are about what was typed, and the size limit applies to all words together.
        let bytes_max = self.size_limit(pattern, keeps_case)?;
        let test = |word: &str| {
            if word.contains(' ') || word.contains(r"\s") {
                let hint =
                    "an expression matches one word. Put spaces outside of brackets, as in (old|new) ships?";
                return Err(ErrorKind::Invalid.error("a word has no spaces", hint));
            }
            let word = match expression::plain_words(word) {
                Some(plain) => {
                    let counted = plain.iter().map(|word| as_counted(self.mode, word));
                    let all = counted.flat_map(|word| {
                        forms(&word).unwrap_or_else(|| vec![String::from_utf8_lossy(&word).into()])
                    });
                    all.map(|form| regex::escape(&form)).collect::<Vec<_>>().join("|")
                }
                None => expression::respelled(self.mode, word),
            };
            let regex = compile_within(&format!("^(?:{word})$"), keeps_case, bytes_max)?;
            Ok(WordTest::new(move |word| regex.is_match(word)))
        };
        let words = |phrase| self.words_of(phrase).map(test).collect();
        Ok(Query::of_tests(self.mode, split_outside(pattern, '|').map(words).collect::<Result<_, Error>>()?)?)
    }

    /// Checks an expression. A table has up to a hundred, so only a few may be large.
    fn size_limit(&self, pattern: &str, keeps_case: bool) -> Result<usize, Error> {
        let Err(error) = compile_within(pattern, keeps_case, limits::REGEX_BYTES_MAX) else {
            return Ok(limits::REGEX_BYTES_MAX);
        };
        compile(pattern, keeps_case)?;

        let mut large = self.large.lock().unwrap_or_else(PoisonError::into_inner);
        large.insert(pattern.to_owned());
        if large.len() > limits::LARGE_REGEXES_MAX { Err(error) } else { Ok(limits::LARGE_REGEX_BYTES_MAX) }
    }

    /// As in other searches, `well-known` is two words, unless the word rules keep hyphens.
    fn words_of<'a>(&self, phrase: &'a str) -> impl Iterator<Item = &'a str> + use<'a> {
        let splits_compounds = as_counted(self.mode, "a-b").contains(&b' ') && !phrase.contains("-?");
        let hyphen = if splits_compounds { '-' } else { ' ' };
        split_outside(phrase, ' ')
            .flat_map(move |word| split_outside(word, hyphen))
            .filter(|word| !word.is_empty())
    }
}

pub(crate) fn compile(pattern: &str, keeps_case: bool) -> Result<Regex, Error> {
    compile_within(pattern, keeps_case, limits::LARGE_REGEX_BYTES_MAX)
}

fn compile_within(pattern: &str, keeps_case: bool, bytes_max: usize) -> Result<Regex, Error> {
    if pattern.len() > limits::PHRASE_BYTES_MAX {
        return Err(QueryError::TooLong { max: limits::PHRASE_BYTES_MAX }.into());
    }
    let built = RegexBuilder::new(pattern).case_insensitive(!keeps_case).size_limit(bytes_max).build();
    built.map_err(|error| {
        if let regex::Error::CompiledTooBig(_) = error {
            let message =
                format!("the compiled regular expression exceeds the size limit of {} MB", bytes_max >> 20);
            return ErrorKind::Invalid
                .error(message, r"repeat fewer times, or write \w+ or [a-z] instead of \w{100}");
        }
        let error = error.to_string();
        let cause = error.rsplit("error: ").next().unwrap_or_default();
        let hint = r"write .* for any letters, and put \ before a character that stands for itself";
        ErrorKind::Invalid.error(format!("the regular expression is invalid: {cause}"), hint)
    })
}

/// Splits at a separator that is neither escaped nor in brackets.
fn split_outside(pattern: &str, separator: char) -> impl Iterator<Item = &str> {
    let mut groups = 0;
    let mut classes = 0;
    let mut is_escaped = false;
    pattern.split(move |letter| {
        match letter {
            _ if std::mem::take(&mut is_escaped) => {}
            '\\' => is_escaped = true,
            '[' => classes += 1,
            ']' if classes > 0 => classes -= 1,
            _ if classes > 0 => {}
            '(' => groups += 1,
            ')' => groups -= 1,
            _ => return groups == 0 && letter == separator,
        }
        false
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn brackets_are_found_where_the_word_rules_keep_them() {
        let finds = |mode: Mode, pattern: &str| Parser::new(mode, false).expand(pattern).unwrap().join(" ");
        assert_eq!(finds(Mode::Whitespace, ":(|:)"), ":(|:)");
        assert_eq!(finds(Mode::Whitespace, "no(!|.)"), "no! no. no(!|.)");
        assert_eq!(finds(Mode::Whitespace, r":\(|:\)"), r":\( :\) :( :)");
        assert_eq!(finds(Mode::Whitespace, "it (is|was)"), "it is it was");
        assert_eq!(finds(Mode::Words, "(a|b)'s"), "a's b's");
    }
}

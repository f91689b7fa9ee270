//! Turns what users type into searches: wildcards by default, regular expressions on request.
//!
//! As in CQP and AntConc, an expression matches one whole word, so hits agree with word lists. The `regex` crate has no
//! backtracking that an expression could make exponential.

mod expression;
mod operators;
mod signs;

use crate::forms::Groups;
use crate::{Error, ErrorKind, list};
use base::limits;
use operators::{Near, split_near};
use regex::bytes::{Regex, RegexBuilder};
use search::{Query, QueryError, Sampling, WordTest};
use serde::{Deserialize, Serialize};
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, PoisonError};
use words::{Mode, WordOptions, as_counted};

/// How search patterns are read, and which words count as one.
#[derive(Clone)]
pub struct Syntax {
    pub(crate) mode: Mode,
    pub(crate) regex: bool,
    pub(crate) names: bool,
    pub(crate) groups: Option<Arc<Groups>>,
    pub(crate) sampling: Option<Sampling>,
    /// The large expressions so far. Clones share them.
    pub(crate) large: Arc<Mutex<BTreeSet<String>>>,
}

/// The words that a search for a word finds, if they are others than itself.
type Forms<'a> = &'a dyn Fn(&[u8]) -> Option<Vec<String>>;

/// A search pattern with the forms of its words, which can be parsed without the vocabulary of the corpus.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct PortableQuery {
    pattern: String,
    regex: bool,
    forms: BTreeMap<Vec<u8>, Vec<String>>,
    /// See [`Query::with_variants`].
    pub variants: Vec<Vec<Vec<u8>>>,
}

impl PortableQuery {
    pub fn parse(&self, mode: Mode) -> Result<Query, Error> {
        let syntax = Syntax { regex: self.regex, ..Syntax::plain(mode) };
        Ok(syntax.parse(&self.pattern, &|word| self.forms.get(word).cloned())?.with_variants(&self.variants))
    }
}

impl Syntax {
    /// Wildcards, and each form by itself.
    pub fn plain(mode: Mode) -> Syntax {
        Syntax { mode, regex: false, names: false, groups: None, sampling: None, large: Arc::default() }
    }

    /// Parses a search pattern.
    pub fn query(&self, pattern: &str) -> Result<Query, Error> {
        self.parse(pattern, &|word| self.groups.as_ref()?.search(word))
    }

    /// Prepares a search pattern for another machine.
    pub(crate) fn portable(&self, pattern: &str) -> Result<PortableQuery, Error> {
        let used = RefCell::new(BTreeMap::new());
        self.parse(pattern, &|word| {
            let forms = self.groups.as_ref()?.search(word)?;
            used.borrow_mut().insert(word.to_vec(), forms.clone());
            Some(forms)
        })?;
        Ok(PortableQuery {
            pattern: pattern.to_owned(),
            regex: self.regex,
            forms: used.into_inner(),
            variants: Vec::new(),
        })
    }

    fn parse(&self, pattern: &str, forms: Forms<'_>) -> Result<Query, Error> {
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
    pub(crate) fn doubts(&self, pattern: &str) -> Vec<String> {
        let Ok((own, near)) = split_near(pattern) else { return Vec::new() };
        let mut doubts = Vec::new();
        for side in [own].into_iter().chain(near.map(|near| near.pattern)) {
            if self.is_expression(side) {
                let words = split_outside(side, '|').flat_map(|phrase| self.words_of(phrase));
                doubts.extend(
                    words.filter_map(|word| expression::doubt(self.mode, word, self.groups.is_some())),
                );
            } else {
                doubts
                    .extend(self.expand(side).iter().flatten().find_map(|one| signs::doubt(self.mode, one)));
            }
        }
        doubts
    }

    /// The pattern after `NEAR`, if there is one.
    pub(crate) fn neighbour(pattern: &str) -> Option<&str> {
        Some(split_near(pattern).ok()?.1?.pattern)
    }

    /// Adds words or phrases to a pattern, unless it would become too long.
    pub(crate) fn widened(&self, pattern: &str, more: &[&str]) -> Option<String> {
        let (own, _) = split_near(pattern).ok()?;
        let wider = format!("{own}|{}{}", more.join("|"), &pattern[own.len()..]);
        (wider.len() <= limits::PHRASE_BYTES_MAX).then_some(wider)
    }

    /// The name and the pattern of a table's row.
    pub(crate) fn row<'a>(&self, row: &'a str) -> (&'a str, &'a str) {
        list::named(row).filter(|_| self.names).unwrap_or((row, row))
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
    use crate::frequencies::Frequencies;
    use crate::testing::ask;
    use crate::{Analysis, Error};

    fn hits(words: &str, text: &str) -> Result<Vec<u64>, Error> {
        let question = Frequencies { words: vec![words.into()], list: None, by: None, counts: true };
        let table = ask(question, Analysis { regex: true, ..Analysis::default() }, &[text])?.answer;
        Ok(table.rows.iter().map(|row| row.hits[0]).collect())
    }

    #[test]
    fn an_expression_matches_whole_words() {
        let text = "Love, loving gloves. The old ships, a new ship in 1815: Ärger, don’t!";
        let rows = r"Lov(e|ing), (old|new) ships?|glov.+, \d{3,4}, ä\w+, [(|]?a, do.’t, old-ships?";
        assert_eq!(hits(rows, text).unwrap(), [2, 3, 1, 1, 1, 1, 1]);
        assert_eq!(hits("(a+)+b", &"a".repeat(200)).unwrap(), [0]);
    }

    #[test]
    fn only_a_few_expressions_of_a_table_may_be_large() {
        let rows =
            |count| (0..count).map(|more| format!(r"\w{{10,{}}}", 50 + more)).collect::<Vec<_>>().join("; ");
        assert_eq!(hits(&rows(1), "an extraordinary sea").unwrap(), [1]);
        assert!(
            hits(&rows(base::limits::LARGE_REGEXES_MAX + 1), "").unwrap_err().message.contains("size limit")
        );
    }

    #[test]
    fn mistakes_are_named() {
        let cases = [
            ("(sea", "unclosed group"),
            ("(old ship)", "no spaces"),
            (r"(.)\1", "backreferences"),
            (r"\w{999}", "size limit"),
        ];
        for (pattern, cause) in cases {
            assert!(hits(pattern, "").unwrap_err().message.contains(cause), "{pattern}");
        }
    }

    #[test]
    fn brackets_are_found_where_the_word_rules_keep_them() {
        let finds =
            |mode: words::Mode, pattern: &str| crate::Syntax::plain(mode).expand(pattern).unwrap().join(" ");
        assert_eq!(finds(words::Mode::Whitespace, ":(|:)"), ":(|:)");
        assert_eq!(finds(words::Mode::Whitespace, "no(!|.)"), "no! no. no(!|.)");
        assert_eq!(finds(words::Mode::Whitespace, r":\(|:\)"), r":\( :\) :( :)");
        assert_eq!(finds(words::Mode::Whitespace, "it (is|was)"), "it is it was");
        assert_eq!(finds(words::Mode::Words, "(a|b)'s"), "a's b's");
    }
}

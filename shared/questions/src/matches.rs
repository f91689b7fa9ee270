//! What a search matched, and what it nearly did: `argent` does not find `l'argent`, nor `leon` `Léon`.
//!
//! Single words are looked up in the word list of the texts. Phrases take a second search, in which each word also stands for its variants.

#[cfg(test)]
mod tests;
mod variants;

use crate::forms::Form;
use crate::report::thousands;
use crate::{Corpus, Error, Options, Syntax};
use corpus::Pace;
use corpus::WORD_BYTES;
use corpus::in_memory;
use corpus::patterns::Parser;
use corpus::tasks::Phrases;
use serde::{Deserialize, Serialize};
use variants::{Counted, Vocabulary};
use words::{Mode, Table, WordOptions, as_counted};

/// Up to these limits, listing the matches takes a fraction of a second.
const AUTOMATIC_BYTES_MAX: u64 = 32_000_000;
const AUTOMATIC_PATTERNS_MAX: usize = 20;

const LISTED_MAX: usize = 20;
/// In a sentence.
const NAMED_MAX: usize = 8;
const NAME_CHARS_MAX: usize = 30;

/// When an answer lists the matches of its searches.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(clap::ValueEnum, utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum Listed {
    /// For up to 32 MB of text and 20 patterns
    #[default]
    Auto,
    /// However long it takes
    Always,
    /// For the fastest answer
    Never,
}

impl Listed {
    fn applies(self, patterns: usize, bytes: Option<u64>) -> bool {
        let is_quick =
            patterns <= AUTOMATIC_PATTERNS_MAX && bytes.is_some_and(|bytes| bytes <= AUTOMATIC_BYTES_MAX);
        self == Listed::Always || self == Listed::Auto && is_quick
    }
}

/// What one search pattern finds in the texts.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(utoipa::ToSchema))]
pub struct Matches {
    /// As it was given.
    pub pattern: String,
    /// The 20 most frequent words or phrases that it matches.
    pub matched: Vec<Form>,
    /// The number of different ones.
    pub different: u64,
    /// The 20 most frequent of those that it misses by an apostrophe, an accent or an attached word.
    pub near_misses: Vec<Form>,
    /// The frequency of all near misses.
    pub missed: u64,
    /// A pattern that also finds the listed near misses.
    pub wider_pattern: Option<String>,
    /// Word rules under which the pattern finds all near misses.
    pub wider_mode: Option<String>,
}

impl Matches {
    fn new(syntax: &Syntax, pattern: &str, matched: Vec<Counted>, near: Vec<Counted>) -> Matches {
        let missed = near.iter().map(|(_, count)| count).sum();
        let wider_mode = wider_mode(syntax, pattern, &near).map(|mode| mode.to_string());
        let near_misses = most_frequent(near);
        let words: Vec<&str> = near_misses.iter().map(|form| &*form.word).collect();
        Matches {
            pattern: pattern.to_owned(),
            different: matched.len() as u64,
            matched: most_frequent(matched),
            wider_pattern: Parser::widened(pattern, &words).filter(|_| missed > 0),
            near_misses,
            missed,
            wider_mode,
        }
    }

    /// The pattern, shortened if near misses have made it long.
    pub fn name(&self) -> String {
        match self.pattern.char_indices().nth(NAME_CHARS_MAX) {
            Some((end, _)) => format!("{}…", &self.pattern[..end]),
            None => self.pattern.clone(),
        }
    }

    /// Such as `“sea*” matches sea 12, seas 3`. `None` if the pattern matches nothing but itself.
    pub fn summary(&self) -> Option<String> {
        if self.matched.iter().all(|form| form.word == self.pattern.trim().to_lowercase()) {
            return None;
        }
        let named = self
            .matched
            .iter()
            .take(NAMED_MAX)
            .map(|form| format!("{} {}", form.word, thousands(form.count)));
        let mut summary = format!("“{}” matches {}", self.name(), named.collect::<Vec<_>>().join(", "));
        if let more @ 1.. = self.different.saturating_sub(NAMED_MAX as u64) {
            summary += &format!(" and {} more", thousands(more));
        }
        Some(summary)
    }

    /// Such as `“argent”: 46 more in l'argent, d'argent`.
    pub fn misses(&self) -> Option<String> {
        let named: Vec<&str> = self.near_misses.iter().take(NAMED_MAX).map(|form| &*form.word).collect();
        let others = if self.near_misses.len() > NAMED_MAX { " and others" } else { "" };
        (self.missed > 0).then(|| {
            format!("“{}”: {} more in {}{others}", self.name(), thousands(self.missed), named.join(", "))
        })
    }

    /// The same, with the way to include them.
    pub fn warning(&self) -> Option<String> {
        let way = match (&self.wider_mode, &self.wider_pattern) {
            (Some(mode), _) => format!("use the mode {mode}"),
            (None, Some(pattern)) => format!("search for “{pattern}”"),
            (None, None) => "add them with |".to_owned(),
        };
        Some(format!("{}. To include them, {way}", self.misses()?))
    }
}

fn most_frequent(mut words: Vec<Counted>) -> Vec<Form> {
    words.sort_by_key(|(_, count)| std::cmp::Reverse(*count));
    let first = words.iter().take(LISTED_MAX);
    first
        .map(|(word, count)| Form { word: String::from_utf8_lossy(word).into_owned(), count: *count })
        .collect()
}

/// The mode with the fewest further options that finds all near misses.
fn wider_mode(syntax: &Syntax, pattern: &str, near: &[Counted]) -> Option<Mode> {
    if near.is_empty() || !syntax.mode().is_words() {
        return None;
    }
    let with = |mode: Mode, option| if mode.has(option) { mode } else { mode.toggled(option) };
    let eliding = with(syntax.mode(), WordOptions::ELISION);
    [eliding, with(syntax.mode(), WordOptions::NO_ACCENTS), with(eliding, WordOptions::NO_ACCENTS)]
        .into_iter()
        .find(|mode| {
            let Ok(query) =
                (Syntax { parser: Parser::new(*mode, syntax.is_regex()), groups: None, ..syntax.clone() })
                    .query(pattern)
            else {
                return false;
            };
            near.iter()
                .all(|(word, _)| query.matches_phrase(&as_counted(*mode, &String::from_utf8_lossy(word))))
        })
}

/// Warns of what the patterns miss, and returns what they match.
pub(crate) fn explain(
    corpus: &Corpus<'_>,
    patterns: &[&str],
    options: &Options,
    listed: Listed,
) -> Result<Vec<Matches>, Error> {
    let syntax = options.syntax(corpus);
    let of_forms = syntax.groups.iter().flat_map(|groups| groups.doubts());
    for doubt in patterns.iter().flat_map(|pattern| syntax.doubts(pattern)).chain(of_forms) {
        corpus.warn(doubt);
    }
    if options.view_only && listed == Listed::Always {
        corpus.warn("a view-only link cannot list the words that a search matched".to_owned());
    }
    if patterns.is_empty()
        || options.view_only
        || options.cursor.is_some()
        || !listed.applies(patterns.len(), corpus.bytes())
    {
        return Ok(Vec::new());
    }

    // The answer is already computed, and must not fail for its explanation.
    let Ok(vocabulary) = corpus.word_list().and_then(|list| in_memory(&*list, corpus.budget())) else {
        corpus.warn(
            "the matched words are not listed, because no word list could be made of these texts".to_owned(),
        );
        return Ok(Vec::new());
    };
    let searches = find(corpus, &syntax, patterns, &vocabulary)?;
    for warning in searches.iter().filter_map(Matches::warning) {
        corpus.warn(warning);
    }

    let neighbours: Vec<&str> = patterns.iter().copied().filter_map(Parser::neighbour).collect();
    if !neighbours.is_empty() {
        for warning in find(corpus, &syntax, &neighbours, &vocabulary)?.iter().filter_map(Matches::warning) {
            corpus.warn(format!("after NEAR, {warning}"));
        }
    }
    Ok(searches)
}

/// A pattern that matches too many different phrases is left out.
fn find(
    corpus: &Corpus<'_>,
    syntax: &Syntax,
    patterns: &[&str],
    words: &Table,
) -> Result<Vec<Matches>, Error> {
    let pace = Pace::new(corpus.budget());
    corpus.budget().reserve((words.totals().unique as usize).saturating_mul(WORD_BYTES))?;
    let vocabulary = Vocabulary::new(words, &pace)?;

    let mut searches = Vec::new();
    for pattern in patterns {
        let query = syntax.query(pattern)?;
        if query.is_one_word() {
            let (matched, near) = vocabulary.look_up(&query, &pace)?;
            searches.push(Matches::new(syntax, pattern, matched, near));
            continue;
        }

        let mut wider = syntax.pattern(pattern)?;
        for word in query.each_word() {
            let (_, near) = vocabulary.look_up(&word, &pace)?;
            wider.variants.push(near.into_iter().map(|(variant, _)| variant).collect());
        }
        if let Some(phrases) = corpus.run(&Phrases::new(wider))? {
            let (matched, near) = phrases.into_iter().partition(|(phrase, _)| query.matches_phrase(phrase));
            searches.push(Matches::new(syntax, pattern, matched, near));
        }
    }
    Ok(searches)
}

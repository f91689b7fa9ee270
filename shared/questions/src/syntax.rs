//! How a request reads its search patterns, and which words count as one.

use crate::forms::Groups;
use crate::{Error, list};
use corpus::patterns::{Parser, Pattern};
use search::{Query, Sampling};
use std::sync::Arc;
use words::{Mode, Table};

/// How search patterns are read, and which words count as one.
#[derive(Clone)]
pub struct Syntax {
    pub(crate) parser: Parser,
    /// Whether a pattern may have a name, as in `war = battle|army`.
    pub(crate) names: bool,
    /// Whether a search is a list of patterns, separated by commas.
    pub(crate) is_list: bool,
    pub(crate) groups: Option<Arc<Groups>>,
    pub(crate) sampling: Option<Sampling>,
}

impl std::fmt::Debug for Syntax {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Syntax").field("parser", &self.parser).finish_non_exhaustive()
    }
}

impl Syntax {
    /// Wildcards, and each form by itself.
    pub fn plain(mode: Mode) -> Syntax {
        Syntax {
            parser: Parser::new(mode, false),
            names: false,
            is_list: false,
            groups: None,
            sampling: None,
        }
    }

    /// Parses a search pattern.
    pub fn query(&self, pattern: &str) -> Result<Query, Error> {
        self.parser.parse(pattern, &|word| self.groups.as_ref()?.search(word))
    }

    /// Prepares a search pattern for a task.
    pub fn pattern(&self, pattern: &str) -> Result<Pattern, Error> {
        self.parser.pattern(pattern, &|word| self.groups.as_ref()?.search(word))
    }

    pub(crate) fn mode(&self) -> Mode {
        self.parser.mode
    }

    pub(crate) fn is_regex(&self) -> bool {
        self.parser.regex
    }

    /// Says which signs of a valid pattern are dropped, or cannot match.
    pub(crate) fn doubts(&self, pattern: &str) -> Vec<String> {
        self.parser.doubts(pattern, self.groups.is_some())
    }

    /// The name and the pattern of a table's row.
    pub(crate) fn row<'a>(&self, row: &'a str) -> (&'a str, &'a str) {
        list::named(row).filter(|_| self.names).unwrap_or((row, row))
    }

    /// The entries of the word list that a search for this one finds.
    pub(crate) fn forms_of(&self, word: &[u8]) -> Vec<Vec<u8>> {
        let forms = self.groups.as_ref().and_then(|groups| groups.search(word));
        forms.map_or_else(|| vec![word.to_vec()], |forms| forms.into_iter().map(String::into_bytes).collect())
    }

    /// Gives each group of forms one entry in these lists.
    pub(crate) fn regrouped(&self, mut lists: Vec<Table>) -> Vec<Table> {
        if let Some(forms) = &self.groups {
            lists.iter_mut().for_each(|list| *list = forms.regroup(list));
        }
        lists
    }

    /// The patterns of a search: those of a list without their names, or else the search itself.
    pub(crate) fn patterns_of<'a>(&self, search: &'a str) -> Vec<&'a str> {
        if !self.is_list {
            return vec![search];
        }
        let rows = list::patterns([search].into_iter(), self.is_regex());
        let patterns: Vec<&str> =
            rows.into_iter().map(|row| list::named(row).map_or(row, |it| it.1)).collect();

        // An empty list is refused like any other search without a word.
        if patterns.is_empty() { vec![""] } else { patterns }
    }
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
}

//! The keywords of each text, part or group, compared with all the others.

mod elsewhere;
mod ranking;

use crate::report::{Block, counted, row};
use crate::{Answer, Corpus, Error, ErrorKind, Hidden, Options, Question, check_range};
use corpus::tasks::{ClassKeyword, Lists, Range, Ranges, Terms};
use corpus::{Classes, Group, NONE, ROW_BYTES};
use measures::{Keyness, Keyword, Part};
use ranking::Ranking;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use tables::Sheet;
use words::{Mode, Table};

const TOP_MAX: usize = 1000;

/// A warning names at most this many keywords.
const NAMED_MAX: usize = 5;

/// A keyword with the number of its group.
type Found = (usize, Keyword<String>);

/// Find the words that set each text, chapter or group apart from the others
#[derive(Clone, Debug, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(clap::Args, utoipa::IntoParams))]
#[cfg_attr(feature = "describe", into_params(parameter_in = Query))]
pub struct Distinctive {
    /// Compare the values of this field of the texts
    #[cfg_attr(feature = "describe", arg(long, value_name = "FIELD"), param(example = "author"))]
    pub by: Option<String>,
    /// Number of keywords per text or group
    #[cfg_attr(feature = "describe", arg(long, visible_alias = "limit", value_name = "N", default_value_t = top()))]
    #[cfg_attr(feature = "describe", param(minimum = 1, maximum = 1000, default = top))]
    #[serde(default = "top")]
    pub top: usize,
    /// Minimum frequency in that text or group
    #[cfg_attr(feature = "describe", arg(long, value_name = "N", default_value_t = min()), param(default = min))]
    #[serde(default = "min")]
    pub min: u64,
    /// List the words that no other text or group has, even if that may be chance. For short texts
    #[cfg_attr(feature = "describe", arg(long))]
    #[serde(default)]
    pub exclusive: bool,
}

impl Default for Distinctive {
    fn default() -> Distinctive {
        Distinctive { by: None, top: top(), min: min(), exclusive: false }
    }
}

fn top() -> usize {
    5
}

fn min() -> u64 {
    3
}

/// The keywords of each text, part or group.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(utoipa::ToSchema))]
pub struct KeywordList {
    /// The word rules.
    pub mode: Mode,
    /// The field that the texts are grouped by.
    pub by: Option<String>,
    /// Text by text, the strongest evidence first.
    pub keywords: Vec<KeywordView>,
}

/// A word that is more frequent in one text, part or group than in the others (G2 above 3.84), or that only it has.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(utoipa::ToSchema))]
pub struct KeywordView {
    /// The name of the text or part, or the value. `null` for the texts without the field.
    pub name: Option<String>,
    /// The id of that text or part, or of the group's first.
    pub document: String,
    /// The word, as it is counted.
    pub word: String,
    /// Its frequency there.
    pub count: u64,
    /// Its frequency in the others.
    pub elsewhere: u64,
    /// The evidence: log-likelihood.
    pub g2: f64,
    /// The effect size: 1 is twice as frequent.
    pub log_ratio: f64,
    /// The number of the group's texts that have it.
    pub texts: u64,
    /// The name of a text without which it would hardly set its group apart.
    pub due_to: Option<String>,
}

impl Question for Distinctive {
    type Answer = KeywordList;
    const NAME: &str = "keywords";
    const OPERATION: &str = "list_keywords";
    const ANALYSIS: &[&str] = &["forms", "lemmas", "parts", "headings", "length", "by_text"];
    const QUOTES_TEXTS: bool = false;
    const HIDES_WORDS: bool = true;

    fn check(&self, _: Mode) -> Result<(), Error> {
        check_range("top", self.top, 1..=TOP_MAX)
    }

    fn answer(&self, corpus: &Corpus<'_>, options: &Options) -> Result<KeywordList, Error> {
        let groups = self.groups(corpus, options)?;
        let texts = corpus.texts()?;
        let classes = texts.classes(groups.iter().map(|(_, indexes)| indexes));
        let lists =
            options.syntax(corpus).regrouped(corpus.run_by(&Lists::new(corpus, classes.len), &classes)?);
        let found = self.keywords(corpus, &groups, lists, &options.hidden)?;
        let ranges = ranges_of(corpus, options, &groups, classes, &found)?;

        let view = |((group, Keyword { word, comparison }), range): (Found, Range)| {
            let (name, indexes) = &groups[group];
            KeywordView {
                name: name.clone(),
                document: options.ids(texts, &indexes[..1]).remove(0),
                word,
                count: comparison.here,
                elsewhere: comparison.there,
                g2: comparison.measure(Keyness::G2).unwrap_or_default(),
                log_ratio: comparison.measure(Keyness::LogRatio).unwrap_or_default(),
                texts: if indexes.len() == 1 { 1 } else { range.texts },
                due_to: range.due_to.filter(|_| !self.exclusive).map(|index| texts.name(index as usize)),
            }
        };
        let keywords: Vec<KeywordView> = found.into_iter().zip(ranges).map(view).collect();

        if let Some(warning) = warning_of_single_texts(&keywords) {
            corpus.warn(warning);
        }
        Ok(KeywordList { mode: corpus.mode(), by: self.by.clone(), keywords })
    }

    fn report<'a>(&self, list: &'a KeywordList) -> Result<Vec<Block<'a>>, Error> {
        let sheet = list.sheet();
        let note = "G2: evidence, if words did not come in bursts   log ratio: 1 is twice as often as elsewhere, 2 four times";
        let decimals = &[0, 0, 0, 0, 2, 2, 0][..sheet.head.len()];
        Ok(vec![Block::table(sheet, decimals, "no significant words"), Block::Gap, Block::Note(note.into())])
    }
}

impl Distinctive {
    /// The name and the indexes of each text or group. There are two at least.
    fn groups(&self, corpus: &Corpus<'_>, options: &Options) -> Result<Vec<Group>, Error> {
        let mut groups = options.groups(corpus, self.by.as_deref())?;
        groups.retain(|(_, indexes)| !indexes.is_empty());
        let hint = match &groups[..] {
            [_, _, ..] => return Ok(groups),
            [(_, rows)] if self.by.is_none() && rows.len() > 1 => {
                "a table counts as one text. Group its rows with the option by, or compare each row with by_text"
            }
            _ => "select several texts or groups, or divide a text with the option parts",
        };
        Err(ErrorKind::Invalid.error("there is nothing to compare with", hint))
    }

    /// The keywords of all groups, in order, given the word list of each.
    fn keywords(
        &self,
        corpus: &Corpus<'_>,
        groups: &[Group],
        lists: Vec<Table>,
        hidden: &Hidden,
    ) -> Result<Vec<Found>, Error> {
        // Like is compared with like: the texts without the field, which come last, are no reference for two values or more.
        let apart = groups.iter().position(|(value, _)| value.is_none()).filter(|_| groups.len() > 2);
        let references = apart.unwrap_or(lists.len());
        let mut rankings: Vec<_> =
            elsewhere::sizes(&lists, references).map(|sizes| Ranking::new(self, sizes)).collect();

        let mut held: usize = lists.iter().map(|list| list.as_bytes().len()).sum();
        elsewhere::for_each(&lists, references, corpus.budget(), &mut |group, word, counts| {
            let ranking = &mut rankings[group];
            let is_candidate = counts[0] >= self.min && ranking.admits(counts) && !hidden.hides(word);
            if is_candidate && ranking.offer(word, counts) {
                held += ROW_BYTES;
                corpus.check_memory(held)?;
            }
            Ok(())
        })?;

        let mut found = Vec::new();
        for (group, ranking) in rankings.into_iter().enumerate() {
            found.extend(ranking.finish().into_iter().map(|keyword| (group, keyword)));
        }
        Ok(found)
    }
}

/// Looks each keyword up in the texts of its group, unless that has only one.
fn ranges_of(
    corpus: &Corpus<'_>,
    options: &Options,
    groups: &[Group],
    mut classes: Classes,
    found: &[Found],
) -> Result<Vec<Range>, Error> {
    let mut is_needed = vec![false; groups.len()];
    let forms = options.syntax(corpus).groups;
    let mut numbers = BTreeMap::new();
    let mut terms = Terms::default();
    let mut keywords = Vec::new();
    for (group, Keyword { word, comparison }) in found {
        is_needed[*group] = groups[*group].1.len() > 1;
        let next = numbers.len() as u32;
        let term = *numbers.entry(word).or_insert_with(|| {
            match &forms {
                Some(forms) => forms.members(word.as_bytes()).for_each(|(form, _)| terms.push(form, next)),
                None => terms.push(word.as_bytes(), next),
            }
            next
        });
        let here = Part { words: comparison.words_here, hits: comparison.here };
        let there = Part { words: comparison.words_there, hits: comparison.there };
        keywords.push(ClassKeyword { class: *group as u32, term, here, there });
    }
    if !is_needed.contains(&true) {
        return Ok(vec![Range::default(); found.len()]);
    }

    for class in classes.of_texts.iter_mut().filter(|class| **class != NONE && !is_needed[**class as usize]) {
        *class = NONE;
    }
    corpus.run_by(&Ranges::new(terms, keywords), &classes)
}

fn warning_of_single_texts(keywords: &[KeywordView]) -> Option<String> {
    let lone: Vec<String> =
        keywords.iter().filter_map(|it| Some(format!("“{}” ({})", it.word, it.due_to.as_ref()?))).collect();
    let named = lone[..lone.len().min(NAMED_MAX)].join(", ");
    let others = if lone.len() > NAMED_MAX { " and others" } else { "" };
    (!lone.is_empty()).then(|| {
        format!("single texts account for {}: {named}{others}", counted(lone.len() as u64, "keyword"))
    })
}

impl Answer for KeywordList {
    fn sheet(&self) -> Sheet<'_> {
        let mut head = vec!["keyword of", "word", "count", "elsewhere", "G2", "log ratio"];
        if self.by.is_some() {
            head.push("texts");
        }
        let rows = self.keywords.iter().map(|it| {
            let name = it.name.as_deref().unwrap_or("(without)");
            let mut row = row![name, &*it.word, it.count, it.elsewhere, it.g2, it.log_ratio, it.texts];
            row.truncate(head.len());
            row
        });
        Sheet { name: "keywords", rows: rows.collect(), head }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{answer, ask};
    use crate::{Analysis, Common};

    #[test]
    fn texts_without_the_field_are_a_reference_only_for_a_single_value() {
        let low = format!("low\t{}", "app crash ".repeat(20));
        let high = format!("high\t{}", "app fine ".repeat(20));
        let novel = "emma ".repeat(400);
        let keywords = |texts: &[&str], value: Option<&str>| {
            let question = Distinctive { by: Some("key".into()), ..Distinctive::default() };
            let all = ask(question, Analysis::default(), texts).unwrap().answer.keywords;
            all.into_iter().filter(|it| it.name.as_deref() == value).map(|it| it.word).collect::<Vec<_>>()
        };

        assert_eq!(keywords(&[&low, &novel, &high], Some("low")), ["crash"]);
        assert_eq!(keywords(&[&low, &novel, &high], None), ["emma"]);
        assert_eq!(keywords(&[&low, &novel], Some("low")), ["app", "crash"]);
    }

    #[test]
    fn the_number_of_groups_does_not_change_what_is_elsewhere() {
        for groups in [3, 100] {
            let mut texts: Vec<_> =
                (0..groups).map(|it| format!("g{it}\t{}", "sea road hill ".repeat(10))).collect();
            texts.extend([format!("a\t{}", "sea ".repeat(50)), "sea emma ".repeat(40)]);
            let texts: Vec<&str> = texts.iter().map(String::as_str).collect();
            let question = Distinctive { by: Some("key".into()), ..Distinctive::default() };
            let found = ask(question, Analysis::default(), &texts).unwrap().answer.keywords;

            let sea = |name| found.iter().find(|it| it.name.as_deref() == name && it.word == "sea").unwrap();
            assert_eq!((sea(Some("a")).count, sea(Some("a")).elsewhere), (50, 10 * groups));
            if groups == 100 {
                assert_eq!((sea(None).count, sea(None).elsewhere), (40, 10 * groups + 50));
            }
        }
    }

    #[test]
    fn a_keyword_from_one_text_is_reported() {
        let texts = [("a", "sea ahab "), ("a", "sea the "), ("b", "the road "), ("b", "the road ")];
        let texts = texts.map(|(key, words)| format!("{key}\t{}", words.repeat(20)));
        let question = Distinctive { by: Some("key".into()), ..Distinctive::default() };
        let found =
            answer(question, Analysis::default(), Common::default(), &texts.each_ref().map(String::as_str))
                .unwrap();

        let ranges: Vec<_> = found.answer.keywords.iter().map(|it| (&*it.word, it.texts)).collect();
        assert_eq!(ranges[..2], [("sea", 2), ("ahab", 1)]);
        assert_eq!(found.warnings, ["single texts account for 1 keyword: “ahab” (0)"]);
    }
}

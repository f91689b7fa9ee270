//! The keywords of each text, part or group, compared with all the others.

mod ranges;

pub(crate) use ranges::is_due_to;

use crate::budget::{Budget, Pace};
use crate::corpus::{ROW_BYTES, check_field, check_memory, count_each};
use crate::fields::Field;
use crate::report::{Block, row};
use crate::row_groups::{Items, count_by_class};
use crate::survey::Lookup;
use crate::{Answer, Corpus, Error, ErrorKind, Hidden, Options, Question, Text, check_range};
use measures::{Comparison, Keyness, Keyword, Keywords};
use ranges::Ranged;
use serde::{Deserialize, Serialize};
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use tables::Sheet;
use words::{Entry, Mode, SINGLE_THREAD, Table, WordMap};

const TOP_MAX: usize = 1000;

/// A name, and the indexes of its texts. The texts without the field have no name.
type Group = (Option<String>, Vec<usize>);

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

/// The word list of each text, with word forms grouped.
pub(crate) fn table_of_each<C: Corpus>(corpus: &C) -> Result<Vec<(Text, Table)>, C::Error> {
    let forms = corpus.syntax().groups;
    let held = AtomicUsize::new(0);
    let keep = |table: Table| {
        let bytes = table.as_bytes().len();
        check_memory(corpus, held.fetch_add(bytes, Relaxed) + bytes)?;
        Ok::<_, Error>(forms.as_ref().map(|forms| forms.regroup(&table)).unwrap_or(table))
    };

    let texts = corpus.texts().unwrap_or_default().iter();
    let mut texts: Vec<_> = texts.map(|text| (text.clone(), Table::empty(corpus.mode()))).collect();
    let is_complete = Lookup::all().for_each(corpus, corpus.mode(), &mut |looked| {
        texts[looked.text].1 = keep(looked.words.table)?;
        Ok(())
    })?;
    if is_complete {
        return Ok(texts);
    }

    drop(texts);
    held.store(0, Relaxed);
    count_each(corpus, corpus.mode(), |counts, _| keep(counts.into_table(SINGLE_THREAD)))
}

/// The word list of the rows in each class, with word forms grouped. It is empty if there are no rows.
fn tables_of_rows<C: Corpus>(corpus: &C, classes: &[u32], number: usize) -> Result<Vec<Table>, C::Error> {
    if corpus.rows().is_none() {
        return Ok(Vec::new());
    }

    let mut tables = count_by_class(corpus, Some(classes), number)?;
    if let Some(forms) = corpus.syntax().groups {
        tables.iter_mut().for_each(|table| *table = forms.regroup(table));
    }
    Ok(tables)
}

impl Question for Distinctive {
    type Answer = KeywordList;
    const NAME: &str = "keywords";
    const OPERATION: &str = "list_keywords";
    const ANALYSIS: &[&str] = &["forms", "lemmas", "parts", "headings"];
    const QUOTES_TEXTS: bool = false;
    const HIDES_WORDS: bool = true;

    fn check(&self, _: Mode) -> Result<(), Error> {
        check_range("top", self.top, 1..=TOP_MAX)
    }

    fn takes_rows(&self) -> bool {
        self.by.is_some()
    }

    fn ask<C: Corpus>(&self, corpus: &C, options: &Options) -> Result<KeywordList, C::Error> {
        self.keywords(corpus, options)
    }

    fn report<'a>(&self, list: &'a KeywordList) -> Result<Vec<Block<'a>>, Error> {
        let sheet = list.sheet();
        let note = "G2: evidence, if words did not come in bursts   log ratio: 1 is twice as often as elsewhere, 2 four times";
        let decimals = &[0, 0, 0, 0, 2, 2, 0][..sheet.head.len()];
        Ok(vec![Block::table(sheet, decimals, "no significant words"), Block::Gap, Block::Note(note.into())])
    }
}

impl Distinctive {
    fn keywords<C: Corpus>(&self, corpus: &C, options: &Options) -> Result<KeywordList, C::Error> {
        check_field(corpus, self.by.as_deref())?;
        let mode = corpus.mode();
        let (texts, tables): (Vec<Text>, Vec<Table>) = table_of_each(corpus)?.into_iter().unzip();
        let items = Items { texts, rows: corpus.rows() };
        let groups = self.groups(corpus, &items)?;

        let classes = items.classes(groups.iter().map(|(_, indexes)| indexes));
        let of_rows = tables_of_rows(corpus, &classes, groups.len())?;

        // Like is compared with like: the texts without the field are no reference for two values or more.
        let apart = groups.iter().position(|(value, _)| value.is_none()).filter(|_| groups.len() > 2);
        let alike = (0..groups.len()).filter(|group| Some(*group) != apart);
        let tables_of = |group: usize| {
            let texts = ranges::texts_among(&items, &groups[group].1, &tables);
            texts.into_iter().map(|(_, table)| table).chain(of_rows.get(group))
        };

        let mut all = WordMap::default();
        let mut total = 0;
        let mut held = tables.iter().chain(&of_rows).map(|table| table.as_bytes().len()).sum();
        for table in alike.clone().flat_map(tables_of) {
            corpus.budget().checkpoint()?;
            all.add_table(table);
            total += table.totals().total;
        }

        let mut found = Vec::new();
        for group in alike.chain(apart) {
            let indexes = &groups[group].1;
            let texts = ranges::texts_among(&items, indexes, &tables);
            let own = Table::merge(mode, &tables_of(group).cloned().collect::<Vec<_>>());
            if Some(group) == apart {
                all.add_table(&own);
                total += own.totals().total;
            }

            let class = group as u32;
            let best = self.keywords_of(&own, &all, total, &options.hidden, corpus.budget())?;
            held += best.len() * ROW_BYTES;
            check_memory(corpus, held)?;

            let ranges = ranges::of(&best, &texts, indexes.len(), corpus.budget())?;
            found.extend(best.into_iter().zip(ranges).map(|(keyword, range)| Ranged {
                class,
                keyword,
                range,
            }));
        }
        found.sort_by_key(|ranged| ranged.class);
        ranges::add_rows(corpus, &classes, &mut found)?;

        let view = |Ranged { class, keyword: Keyword { word, comparison }, range }| {
            let (name, indexes) = &groups[class as usize];
            KeywordView {
                name: name.clone(),
                document: items.id(indexes[0]),
                word,
                count: comparison.here,
                elsewhere: comparison.there,
                g2: comparison.measure(Keyness::G2).unwrap_or_default(),
                log_ratio: comparison.measure(Keyness::LogRatio).unwrap_or_default(),
                texts: range.texts,
                due_to: range
                    .due_to
                    .filter(|_| !self.exclusive && indexes.len() > 1)
                    .map(|index| items.name(index)),
            }
        };
        let keywords: Vec<KeywordView> = found.into_iter().map(view).collect();

        if let Some(warning) = ranges::warning(&keywords) {
            corpus.warn(warning);
        }
        Ok(KeywordList { mode, by: self.by.clone(), keywords })
    }

    /// The name and the indexes of each text or group. There are two at least.
    fn groups<C: Corpus>(&self, corpus: &C, items: &Items<'_>) -> Result<Vec<Group>, C::Error> {
        let mut groups = match &self.by {
            Some(field) => Field::read(corpus, field)?.indexes(),
            None => (0..items.len()).map(|index| (Some(items.name(index)), vec![index])).collect(),
        };
        groups.retain(|(_, indexes)| !indexes.is_empty());
        if groups.len() < 2 {
            let hint = "select several texts or groups, or divide a text with the option parts";
            return Err(ErrorKind::Invalid.error("there is nothing to compare with", hint).into());
        }
        Ok(groups)
    }

    /// The keywords of one group. `all` and `total` are of all groups, this one included.
    fn keywords_of(
        &self,
        group: &Table,
        all: &WordMap,
        total: u64,
        hidden: &Hidden,
        budget: &dyn Budget,
    ) -> Result<Vec<Keyword<String>>, Error> {
        let words_here = group.totals().total;
        let words_there = total - words_here;
        let mut significant = Keywords::new([words_here, words_there], 0, self.top);
        let mut exclusive = Vec::new();

        // A group may be too short to reach a checkpoint of its own.
        budget.checkpoint()?;
        let pace = Pace::new(budget);
        let mut entries = group.entries();
        while let Some(Entry { word, count: here, .. }) = entries.next_entry() {
            pace.step()?;
            if here < self.min || hidden.hides(word) {
                continue;
            }
            let there = all.count(word) - here;
            let word = || String::from_utf8_lossy(word).into_owned();
            if !self.exclusive {
                significant.offer([here, there], word);
            } else if there == 0 {
                exclusive.push(Keyword {
                    word: word(),
                    comparison: Comparison { here, there, words_here, words_there },
                });
            }
        }

        if !self.exclusive {
            let [more_frequent, _less_frequent] = significant.finish();
            return Ok(more_frequent);
        }
        // Among equals, a longer word says more.
        exclusive.sort_by_key(|keyword| std::cmp::Reverse((keyword.comparison.here, keyword.word.len())));
        exclusive.truncate(self.top);
        Ok(exclusive)
    }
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
    use crate::Analysis;
    use crate::testing::ask;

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
}

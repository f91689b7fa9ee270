//! In how many texts of its group a keyword occurs. G2 is as high for the hero of one novel as for a word that all of them use.

use super::KeywordView;
use crate::report::counted;
use crate::row_groups::{self, ClassKeyword, Item, Items, Task};
use crate::{Budget, Corpus, Error};
use measures::{Comparison, Keyword, Part};
use words::{Table, WordMap};

/// One text makes a keyword if the rest of its group has less than this share of the group's excess over the other groups.
const EXCESS_SHARE_MIN: f64 = 0.25;

const NAMED_MAX: usize = 5;

#[derive(Clone, Default)]
pub struct TextRange {
    pub texts: u64,
    /// The index of a text.
    pub due_to: Option<usize>,
}

pub struct Ranged {
    /// The number of its group.
    pub class: u32,
    pub keyword: Keyword<String>,
    pub range: TextRange,
}

/// The texts with these indexes that are not rows, each with its index and its table.
pub fn texts_among<'a>(items: &Items<'_>, indexes: &[usize], tables: &'a [Table]) -> Vec<(usize, &'a Table)> {
    let with_table = |index: &usize| match items.item(*index) {
        Item::Text(text) => Some((*index, &tables[text])),
        Item::Row(_) => None,
    };
    indexes.iter().filter_map(with_table).collect()
}

/// Whether a keyword would hardly set its group apart without this text.
pub fn is_due_to(all: &Comparison, text: Part) -> bool {
    let rate = |count: u64, words: u64| count as f64 / words.max(1) as f64;
    let elsewhere = rate(all.there, all.words_there);
    let in_the_rest = rate(all.here.saturating_sub(text.hits), all.words_here.saturating_sub(text.words));
    in_the_rest - elsewhere < EXCESS_SHARE_MIN * (rate(all.here, all.words_here) - elsewhere)
}

/// The range of each keyword among some `texts` of its group, which has `size` in all.
pub fn of(
    keywords: &[Keyword<String>],
    texts: &[(usize, &Table)],
    size: usize,
    budget: &dyn Budget,
) -> Result<Vec<TextRange>, Error> {
    if size == 1 {
        return Ok(vec![TextRange { texts: texts.len() as u64, due_to: None }; keywords.len()]);
    }
    let mut numbers = WordMap::default();
    for (keyword, number) in keywords.iter().zip(1..) {
        numbers.add(keyword.word.as_bytes(), number);
    }

    let mut ranges = vec![TextRange::default(); keywords.len()];
    for (index, table) in texts {
        budget.checkpoint()?;
        let mut entries = table.entries();
        while let Some(entry) = entries.next_entry() {
            let Some(at) = (numbers.count(entry.word) as usize).checked_sub(1) else { continue };
            ranges[at].texts += 1;
            if is_due_to(&keywords[at].comparison, Part { words: table.totals().total, hits: entry.count }) {
                ranges[at].due_to = Some(*index);
            }
        }
    }
    Ok(ranges)
}

/// Adds the rows of tables to the ranges.
pub fn add_rows<C: Corpus>(corpus: &C, classes: &[u32], found: &mut [Ranged]) -> Result<(), C::Error> {
    if corpus.rows().is_none() || found.is_empty() {
        return Ok(());
    }

    let forms = corpus.syntax().groups;
    let mut words = Vec::new();
    let mut keywords = Vec::new();
    for (Ranged { class, keyword, .. }, number) in found.iter().zip(0..) {
        let word = keyword.word.as_bytes();
        match &forms {
            Some(forms) => words.extend(forms.members(word).map(|(form, _)| (form.clone(), number))),
            None => words.push((word.to_vec(), number)),
        }
        let Comparison { here, there, words_here, words_there } = keyword.comparison;
        let [here, there] =
            [(here, words_here), (there, words_there)].map(|(hits, words)| Part { words, hits });
        keywords.push(ClassKeyword { class: *class, here, there });
    }

    let findings = row_groups::run(corpus, &Task::Ranges { words, keywords }, Some(classes))?;
    for (Ranged { range, .. }, of_rows) in found.iter_mut().zip(findings.ranges) {
        range.texts += of_rows.rows;
        range.due_to = range.due_to.max(of_rows.due_to.map(|index| index as usize));
    }
    Ok(())
}

pub fn warning(keywords: &[KeywordView]) -> Option<String> {
    let lone: Vec<String> =
        keywords.iter().filter_map(|it| Some(format!("“{}” ({})", it.word, it.due_to.as_ref()?))).collect();
    let named = lone[..lone.len().min(NAMED_MAX)].join(", ");
    let others = if lone.len() > NAMED_MAX { " and others" } else { "" };
    (!lone.is_empty()).then(|| {
        format!("single texts account for {}: {named}{others}", counted(lone.len() as u64, "keyword"))
    })
}

#[cfg(test)]
mod tests {
    use crate::distinctive::Distinctive;
    use crate::testing::answer;
    use crate::{Analysis, Common};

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

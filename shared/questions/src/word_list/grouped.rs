//! A word list for each text or group. Together they are a document-term matrix, which can be far larger than memory.
//!
//! A page counts only as many groups as it is likely to need. A cursor is the number of a group, and of the words that it has shown.

use super::{FrequencyList, FrequencyView, Selection, WITHOUT, parse_cursor};
use crate::{Corpus, Error, Options, Take, invalid_cursor};
use corpus::tasks::Lists;
use corpus::{Classes, Group, NONE, Paced, ROW_BYTES, Texts};
use measures::per_million;
use std::ops::Range;
use words::{ReportWord, Table};

/// The rows of a page that goes into a file.
const PAGE_WORDS: usize = if cfg!(test) { 5 } else { 100_000 };

/// A short text has about one different word in this many bytes, and a long one far fewer.
const BYTES_PER_ENTRY: u64 = 12;

/// Each pass has to go over the indexes of all texts, so it takes this much text at least.
const COUNTED_BYTES_MIN: u64 = if cfg!(test) { 40 } else { 4 << 20 };

pub(super) struct Grouped<'a> {
    corpus: &'a Corpus<'a>,
    options: &'a Options,
    texts: &'a Texts,
    /// `None` if each text is a group. Naming a million rows for one page would take longer than counting its words.
    groups: Option<Vec<Group>>,
    selection: Selection,
    /// The words of each group that are shown.
    top: usize,
}

/// Where a page begins.
#[derive(Clone, Copy, Default)]
struct Position {
    group: usize,
    /// The words of that group that earlier pages have.
    shown: usize,
}

impl<'a> Grouped<'a> {
    pub fn new(
        corpus: &'a Corpus<'a>,
        options: &'a Options,
        by: Option<&str>,
        selection: Selection,
        top: Option<u64>,
    ) -> Result<Grouped<'a>, Error> {
        let groups = by.map(|field| options.groups(corpus, Some(field))).transpose()?;
        let top = top.and_then(|top| top.try_into().ok()).unwrap_or(usize::MAX);
        Ok(Grouped { corpus, options, texts: corpus.texts()?, groups, selection, top })
    }

    /// The page that the options ask for.
    pub fn page(&self) -> Result<FrequencyList, Error> {
        let mut start = Position::default();
        if let Some(cursor) = &self.options.cursor {
            let (group, shown) = parse_cursor(cursor)?.1.split_once('-').ok_or_else(invalid_cursor)?;
            let number = |written: &str| written.parse().map_err(|_| invalid_cursor());
            start = Position { group: number(group)?, shown: number(shown)? };
        }

        let (mut page, next) = self.page_from(start, self.options.limit, false)?;
        page.cursor =
            next.zip(self.corpus.key()).map(|(next, key)| format!("{key}-{}-{}", next.group, next.shown));
        Ok(page)
    }

    pub fn all_pages(&self, take: Take<'_, FrequencyList>) -> Result<(), Error> {
        let (first, mut next) = self.page_from(Position::default(), PAGE_WORDS, true)?;
        let mut more = std::iter::from_fn(|| {
            let page = self.page_from(next.take()?, PAGE_WORDS, true);
            Some(page.map(|(page, after)| {
                next = after;
                page
            }))
        });
        take(first, &mut more);
        Ok(())
    }

    fn len(&self) -> usize {
        self.groups.as_ref().map_or(self.texts.len(), Vec::len)
    }

    fn with_texts<T>(&self, group: usize, read: impl FnOnce(&[usize]) -> T) -> T {
        match &self.groups {
            Some(groups) => read(&groups[group].1),
            None => read(&[group]),
        }
    }

    /// Returns `limit` words, and where the next page begins. If it `may_exceed` that, it takes all groups that it has counted.
    fn page_from(
        &self,
        start: Position,
        limit: usize,
        may_exceed: bool,
    ) -> Result<(FrequencyList, Option<Position>), Error> {
        let mut page = FrequencyList {
            grouped: true,
            formulas: Vec::new(),
            ..FrequencyList::new(self.corpus.mode(), 0, 0)
        };
        let mut next = start;
        let mut names = Names::default();
        while next.group < self.len() && page.words.len() < limit {
            let batch = self.batch_from(next.group, limit - page.words.len());
            for list in self.lists_of(batch)? {
                let room = if may_exceed { usize::MAX } else { limit - page.words.len() };
                let wanted = self.top.min(next.shown.saturating_add(room)).min(list.totals().unique as usize);
                self.corpus.budget().reserve((page.words.len() + wanted).saturating_mul(ROW_BYTES))?;
                let (words, last) =
                    self.selection.page(&Paced::new(&list, self.corpus.budget()), wanted.max(1))?;

                let name = self.name_of(next.group, &mut names);
                let total = list.totals().total;
                let shown = words.iter().take(wanted).skip(next.shown);
                page.words.extend(shown.map(|(word, rank)| view(&name, word, rank.count, total)));
                if last.is_some() && wanted < self.top {
                    return Ok((page, Some(Position { shown: wanted, ..next })));
                }

                page.total += total;
                page.texts += self.with_texts(next.group, <[_]>::len) as u64;
                next = Position { group: next.group + 1, shown: 0 };
                if !may_exceed && page.words.len() >= limit {
                    break;
                }
            }
        }
        Ok((page, Some(next).filter(|next| next.group < self.len())))
    }

    /// The groups from this one on that are likely to have so many words to show.
    fn batch_from(&self, first: usize, words: usize) -> Range<usize> {
        let mut bytes = 0;
        let mut entries = 0;
        let mut end = first;
        while end < self.len() && (entries < words as u64 || bytes < COUNTED_BYTES_MIN) {
            let own: u64 =
                self.with_texts(end, |texts| texts.iter().map(|text| self.texts.bytes_of(*text)).sum());
            bytes += own + 1;
            entries += (own / BYTES_PER_ENTRY + 1).min(self.top as u64);
            end += 1;
        }
        first..end
    }

    fn lists_of(&self, groups: Range<usize>) -> Result<Vec<Table>, Error> {
        let mut classes = Classes { of_texts: vec![NONE; self.texts.len()], len: groups.len() };
        for (group, class) in groups.zip(0..) {
            self.with_texts(group, |texts| texts.iter().for_each(|text| classes.of_texts[*text] = class));
        }

        let lists = self.corpus.run_by(&Lists::new(self.corpus, classes.len), &classes)?;
        Ok(self.options.syntax(self.corpus).regrouped(lists))
    }

    /// Texts of the same name are numbered, since a matrix would add them up. They are neighbours, because texts are sorted by name.
    fn name_of(&self, group: usize, last: &mut Names) -> String {
        if let Some(groups) = &self.groups {
            return groups[group].0.clone().unwrap_or_else(|| WITHOUT.to_owned());
        }

        let name = self.texts.name(group);
        last.namesakes = match &last.name {
            Some(earlier) if *earlier == name => last.namesakes + 1,
            Some(_) => 0,
            None => (0..group).rev().take_while(|earlier| self.texts.name(*earlier) == name).count(),
        };
        last.name = Some(name.clone());
        if last.namesakes == 0 {
            return name;
        }

        let mut numbered = format!("{name} ({})", last.namesakes + 1);
        while self.texts.has_name(&numbered) {
            numbered.push('_');
        }
        numbered
    }
}

/// The name of the text before, and the number of texts before that one which have it too.
#[derive(Default)]
struct Names {
    name: Option<String>,
    namesakes: usize,
}

fn view(group: &str, word: &[u8], count: u64, total: u64) -> FrequencyView {
    let ReportWord { word, hex, .. } = ReportWord::new(word, count);
    let per_million = per_million(count, total);
    FrequencyView { group: Some(group.to_owned()), word, hex, count, per_million, texts: None, dp: None }
}

#[cfg(test)]
mod tests {
    use crate::testing::Memory;
    use crate::word_list::WordList;
    use crate::{Options, Question as _};
    use corpus::Text;

    #[test]
    fn no_two_texts_have_the_same_name_in_a_matrix() {
        let text = |name: &str| (Text { name: name.to_owned(), ..Text::default() }, "sea".to_owned());
        let store = Memory { singles: ["a", "a", "a", "a (2)"].map(text).into(), ..Memory::default() };
        let list = WordList::default()
            .ask(&store, &Options { limit: 10, by_text: true, ..Options::default() })
            .unwrap();
        let names: Vec<String> = list.words.into_iter().filter_map(|word| word.group).collect();
        assert_eq!(names, ["a", "a (2)_", "a (3)", "a (2)"]);
    }
}

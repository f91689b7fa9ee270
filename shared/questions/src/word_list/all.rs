//! The whole word list of tables in memory. It is kept in a compact form, and expanded one page at a time.

use super::{FrequencyList, Order, Selection};
use measures::{DispersionAccumulator, Part};
use std::convert::Infallible;
use words::{ByCount, Cursor, Entry, Merge, Mode, Stream, Table};

/// Small, so that the allocator reuses a page's memory instead of returning it to the system each time.
const PAGE_WORDS: usize = if cfg!(test) { 2 } else { 200 };

pub(super) struct AllWords {
    /// An answer without words.
    outline: FrequencyList,
    order: Order,
    /// The number of different words, including those left out.
    unique: u64,
    /// Each word, followed by those of its figures that are not implied: its count, its range and its DP.
    rows: ByCount,
}

impl AllWords {
    /// Merges the tables of the texts. `selection` must be of a first page.
    pub fn of(mode: Mode, tables: &[Table], selection: &Selection) -> AllWords {
        let text = |table| Text { entries: Table::entries(table), words: table.totals().total };
        let mut texts: Vec<Text<'_>> = tables.iter().map(text).collect();
        texts.retain_mut(|text| text.entries.advance());
        let outline = FrequencyList::new(mode, texts.iter().map(|text| text.words).sum(), texts.len() as u64);
        let (mut merge, mut rows, mut parts, mut row) =
            (Merge::new(texts), ByCount::new(), Vec::new(), Vec::new());
        let mut unique = 0;
        let advance = |text: &mut Text<'_>| Ok::<_, Infallible>(text.entries.advance());
        while let Ok(Some((word, count))) =
            merge.next(advance, |text| parts.push(Part { words: text.words, hits: text.count() }))
        {
            unique += 1;
            let mut dispersion = DispersionAccumulator::of(Part { words: outline.total, hits: count });
            parts.drain(..).for_each(|part| dispersion.add(part));
            if !word.starts_with(&selection.prefix) || !selection.shows(&Entry { word, count, offset: 0 }) {
                continue;
            }
            row.clear();
            row.extend(word);
            if selection.order != Order::Count {
                row.extend(count.to_le_bytes());
            }
            if outline.texts > 1 {
                row.extend(
                    [dispersion.parts(), dispersion.dp().to_bits()].iter().flat_map(|it| it.to_le_bytes()),
                );
            }
            // Equal counts keep their order.
            rows.add(Entry {
                word: &row,
                count: if selection.order == Order::Count { count } else { 1 },
                offset: 0,
            });
        }
        AllWords { outline, order: selection.order, unique, rows }
    }

    /// Calls `take` with the first page, which may be empty, and the others.
    pub fn pages<T>(
        &self,
        take: impl FnOnce(FrequencyList, &mut dyn Iterator<Item = FrequencyList>) -> T,
    ) -> T {
        let mut rows = self.rows.iter();
        let mut sorted: Vec<_> =
            if self.order.is_collated(self.unique) { rows.by_ref().collect() } else { Vec::new() };
        let figures = size_of::<u64>()
            * (2 * usize::from(self.outline.texts > 1) + usize::from(self.order != Order::Count));
        sorted.sort_by(|(one, count), (other, other_count)| {
            self.order.compare(
                (&one[..one.len() - figures], *count),
                (&other[..other.len() - figures], *other_count),
            )
        });
        let mut words = sorted.into_iter().chain(rows).map(|(mut row, count)| {
            let mut pop = || {
                let number;
                (row, number) = row.split_last_chunk().expect("it was added");
                u64::from_le_bytes(*number)
            };
            let (dp, texts) = if self.outline.texts > 1 { (f64::from_bits(pop()), pop()) } else { (0.0, 1) };
            let count = if self.order == Order::Count { count } else { pop() };
            self.outline.view(row, count, texts, dp)
        });
        let mut page =
            || FrequencyList { words: words.by_ref().take(PAGE_WORDS).collect(), ..self.outline.clone() };
        take(page(), &mut std::iter::repeat_with(page).take_while(|page| !page.words.is_empty()))
    }
}

struct Text<'a> {
    entries: Cursor<'a>,
    words: u64,
}

impl Stream for Text<'_> {
    fn word(&self) -> &[u8] {
        Stream::word(&self.entries)
    }

    fn count(&self) -> u64 {
        Stream::count(&self.entries)
    }
}

#[cfg(test)]
mod tests {
    use super::super::WordList;
    use super::*;
    use crate::testing::Strings;
    use crate::{Answer as _, Options, Question as _};

    #[test]
    fn the_pages_add_up_to_the_answer() {
        let texts = ["the sea, the deep sea and the sky", "", "sea salt in the sand", "so it is élan à ça"];
        for texts in [&texts[..0], &texts[..1], &texts[..2], &texts] {
            for (prefix, min, order) in [
                ("", 1, Order::Count),
                ("", 2, Order::Word),
                ("S", 1, Order::Word),
                ("x", 1, Order::Count),
                ("", 1, Order::Bytes),
            ] {
                let (question, corpus) =
                    (WordList { prefix: prefix.into(), min, order }, Strings(Mode::Words, texts));
                let mut options = Options { limit: usize::MAX, ..Options::default() };
                options.hidden.add(Mode::Words, b"and");
                let joined = question.ask_for_all(&corpus, &options, |mut all, more| {
                    more.for_each(|page| all.append(page));
                    all
                });
                assert_eq!(joined, question.ask(&corpus, &options), "{question:?} of {texts:?}");
            }
        }
    }
}

//! The whole word list. It is kept in a compact form, and expanded one page at a time.

use super::{FrequencyList, Order, Selection};
use corpus::tasks::Spreads;
use words::{ByCount, Entry, Table};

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

pub fn for_each_shown(table: &Table, selection: &Selection, each: &mut dyn FnMut(&[u8], u64)) {
    let mut entries = table.entries();
    while let Some(entry) = entries.next_entry() {
        if entry.word.starts_with(&selection.prefix) && selection.shows(&entry) {
            each(entry.word, entry.count);
        }
    }
}

impl AllWords {
    /// `selection` must be of a first page. If there are several texts, `spread` has each word that it shows.
    pub fn of(table: &Table, mut spread: Spreads, selection: &Selection) -> AllWords {
        let totals = table.totals();
        if spread.texts <= 1 {
            spread.words.clear();
        }

        let mut rows = ByCount::new();
        let mut row = Vec::new();
        let mut dispersions = spread.words.iter();
        for_each_shown(table, selection, &mut |word, count| {
            row.clear();
            row.extend(word);
            if selection.order != Order::Count {
                row.extend(count.to_le_bytes());
            }
            if let Some(it) = dispersions.next() {
                row.extend([it.parts(), it.dp().to_bits()].iter().flat_map(|it| it.to_le_bytes()));
            }
            // Equal counts keep their order.
            rows.add(Entry {
                word: &row,
                count: if selection.order == Order::Count { count } else { 1 },
                offset: 0,
            });
        });
        let outline = FrequencyList::new(table.mode(), totals.total, spread.texts);
        AllWords { outline, order: selection.order, unique: totals.unique, rows }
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

#[cfg(test)]
mod tests {
    use super::super::WordList;
    use super::*;
    use crate::testing::Strings;
    use crate::{Answer as _, Options, Question as _};
    use words::Mode;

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
                let question = WordList { prefix: prefix.into(), min, order, ..WordList::default() };
                let corpus = Strings(Mode::Words, texts);
                let mut options = Options { limit: usize::MAX, ..Options::default() };
                options.hidden.add(Mode::Words, b"and");
                let mut joined = None;
                let take: crate::Take<'_, FrequencyList> = &mut |mut all, more| {
                    more.for_each(|page| all.append(page.unwrap()));
                    joined = Some(all);
                };
                corpus::Open::open(&corpus, |corpus| question.answer_in_pages(corpus, &options, take))
                    .unwrap();
                assert_eq!(joined, question.ask(&corpus, &options).ok(), "{question:?} of {texts:?}");
            }
        }
    }
}

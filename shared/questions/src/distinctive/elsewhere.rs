//! Gives each word of each group its frequency in the other groups.

use crate::Error;
use corpus::{Budget, Pace};
use words::{Entry, Table, WordMap};

/// Up to this many lists are read side by side. More would miss the cache at every word, so their words are hashed.
const MERGED_LISTS_MAX: usize = 64;

/// Takes the number of a group, a word, and its frequencies in that group and elsewhere.
type Visit<'a> = dyn FnMut(usize, &[u8], [u64; 2]) -> Result<(), Error> + 'a;

/// Visits the words of each list in byte order. Only the first `references` lists count as elsewhere.
pub fn for_each(
    lists: &[Table],
    references: usize,
    budget: &dyn Budget,
    visit: &mut Visit<'_>,
) -> Result<(), Error> {
    let pace = Pace::new(budget);
    let mut visit = |group: usize, word: &[u8], here: u64, in_references: u64| {
        pace.step()?;
        visit(group, word, [here, without(group, references, here, in_references)])
    };

    if lists.len() <= MERGED_LISTS_MAX {
        return Table::for_each_across(lists, |word, counts| {
            let sum = counts.iter().filter(|(group, _)| *group < references).map(|(_, count)| count).sum();
            counts.iter().try_for_each(|&(group, here)| visit(group, word, here, sum))
        });
    }

    let mut sums = WordMap::default();
    for list in &lists[..references] {
        budget.checkpoint()?;
        sums.add_table(list);
    }
    for (group, list) in lists.iter().enumerate() {
        let mut entries = list.entries();
        while let Some(Entry { word, count, .. }) = entries.next_entry() {
            visit(group, word, count, sums.count(word))?;
        }
    }
    Ok(())
}

/// The number of all words in each group, and elsewhere.
pub fn sizes(lists: &[Table], references: usize) -> impl Iterator<Item = [u64; 2]> {
    let sizes = || lists.iter().map(|list| list.totals().total);
    let sum = sizes().take(references).sum();
    sizes().enumerate().map(move |(group, here)| [here, without(group, references, here, sum)])
}

/// The sum of the references, without a group's own share of it.
fn without(group: usize, references: usize, here: u64, sum: u64) -> u64 {
    if group < references { sum - here } else { sum }
}

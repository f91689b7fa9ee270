//! The frequencies of words in all groups together.

use crate::{Corpus, Error};
use words::{Table, WordMap};

/// Up to this many lists are merged, and each is then read alongside the sum. For more, that would take longer than hashing their words.
const MERGED_LISTS_MAX: usize = 32;

pub struct Sums {
    pub total: u64,
    words: Words,
}

enum Words {
    Sorted(Table),
    Hashed(Box<WordMap>),
}

/// Gives the sum of a word.
pub type Lookup<'a> = Box<dyn FnMut(&[u8]) -> u64 + 'a>;

impl Sums {
    pub fn of(lists: &[Table], corpus: &Corpus<'_>) -> Result<Sums, Error> {
        let total = lists.iter().map(|list| list.totals().total).sum();
        if lists.len() <= MERGED_LISTS_MAX {
            return Ok(Sums { total, words: Words::Sorted(Table::merge(corpus.mode(), lists)) });
        }

        let mut all = Box::<WordMap>::default();
        for list in lists {
            corpus.budget().checkpoint()?;
            all.add_table(list);
        }
        Ok(Sums { total, words: Words::Hashed(all) })
    }

    /// Looks up the words of one of the lists, which must be asked for in byte order.
    pub fn in_order(&self) -> Lookup<'_> {
        let mut entries = match &self.words {
            Words::Sorted(all) => all.entries(),
            Words::Hashed(all) => return Box::new(|word| all.count(word)),
        };
        Box::new(move |word| {
            while let Some(entry) = entries.next_entry() {
                if entry.word == word {
                    return entry.count;
                }
            }
            0
        })
    }
}

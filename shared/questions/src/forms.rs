//! Groups the forms of a word, by a stemmer or a list of lemmas.
//!
//! Only the different words of a word list are stemmed, so a finished count serves every grouping. Stems such as `libertie`
//! are never shown: a group has the name of its most frequent form.

mod answer;
mod irregular;
mod rules;
#[cfg(test)]
mod tests;

pub use answer::{Form, Forms, WithForms};
pub(crate) use rules::Rules;
pub use rules::languages;

use crate::budget::{Budget, Pace, build_once, cache_key};
use crate::corpus::WORD_BYTES;
use crate::{Error, Hidden};
use parking_lot::Mutex;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::{Arc, OnceLock};
use tables::Sheet;
use words::{Mode, Table, WordMap};

type Member = (Vec<u8>, u64);

/// The words of some texts in groups, as one question uses them.
pub(crate) struct Groups {
    mode: Mode,
    rules: Arc<Rules>,
    grouping: Arc<Grouping>,
    /// The words of searches, whose forms the answer lists.
    searched: Mutex<BTreeSet<Vec<u8>>>,
}

/// What all questions with the same texts and rules share.
#[derive(Default)]
struct Grouping {
    /// In the order of their keys.
    groups: Vec<Group>,
    /// Group by group, each by descending frequency.
    members: Vec<Member>,
    /// The index of each word's group, from 1.
    indexes: WordMap,
    table: OnceLock<Table>,
}

struct Group {
    key: Vec<u8>,
    members: Range<usize>,
}

impl Grouping {
    fn new(rules: &Rules, vocabulary: &Table, budget: &dyn Budget) -> Result<Grouping, Error> {
        let mut words: Vec<Member> = vocabulary.iter().collect();
        let uses = |word: &str| {
            words.binary_search_by(|(other, _)| other[..].cmp(word.as_bytes())).map_or(0, |at| words[at].1)
        };

        let pace = Pace::new(budget);
        let mut ranked = Vec::with_capacity(words.len());
        for (at, (word, count)) in words.iter().enumerate() {
            pace.step()?;
            let base = rules.base(word, uses);
            let key = rules.key(base.as_ref().map_or(word, String::as_bytes));
            ranked.push((key, std::cmp::Reverse(*count), at));
        }
        ranked.sort();

        let mut grouping = Grouping { members: Vec::with_capacity(words.len()), ..Grouping::default() };
        for (key, _, at) in ranked {
            pace.step()?;
            grouping.push(key, std::mem::take(&mut words[at]));
        }
        Ok(grouping)
    }

    fn push(&mut self, key: Vec<u8>, (word, count): Member) {
        let position = self.members.len();
        match self.groups.last_mut() {
            Some(group) if group.key == key => group.members.end += 1,
            _ => self.groups.push(Group { key, members: position..position + 1 }),
        }
        self.indexes.add(&word, self.groups.len() as u64);
        self.members.push((word, count));
    }

    /// The members of each group.
    fn iter(&self) -> impl Iterator<Item = &[Member]> {
        self.groups.iter().map(|group| &self.members[group.members.clone()])
    }
}

impl Groups {
    pub fn new(rules: Arc<Rules>, vocabulary: &Table, budget: &dyn Budget) -> Result<Groups, Error> {
        let key = cache_key(&[rules.id.as_bytes(), vocabulary.as_bytes()]);
        let bytes = (vocabulary.totals().unique as usize).saturating_mul(WORD_BYTES);
        let bytes = bytes.saturating_add(3 * vocabulary.as_bytes().len());
        let grouping = build_once(budget, key, bytes, || Grouping::new(&rules, vocabulary, budget))?;
        Ok(Groups { mode: vocabulary.mode(), rules, grouping, searched: Mutex::default() })
    }

    /// The forms of a word that the texts have. The word itself need not be among them.
    pub fn members(&self, word: &[u8]) -> &[Member] {
        let Grouping { groups, members, indexes, .. } = &*self.grouping;
        let index = (indexes.count(word) as usize).checked_sub(1).or_else(|| {
            let key = self.rules.key(word);
            groups.binary_search_by(|group| group.key.cmp(&key)).ok()
        });
        index.map_or(&[], |index| &members[groups[index].members.clone()])
    }

    pub fn name<'a>(&'a self, word: &'a [u8]) -> &'a [u8] {
        self.members(word).first().map_or(word, |(name, _)| name)
    }

    pub fn count(&self, word: &[u8]) -> u64 {
        self.members(word).iter().map(|(_, count)| count).sum()
    }

    /// The words that a search for this one finds.
    pub fn search(&self, word: &[u8]) -> Option<Vec<String>> {
        self.searched.lock().insert(word.to_vec());
        let forms = self.members(word).iter().map(|(form, _)| String::from_utf8(form.clone()).ok());
        forms.collect::<Option<Vec<_>>>().filter(|forms| !forms.is_empty())
    }

    /// Hides each group of which a form is hidden.
    pub fn hide(&self, hidden: &mut Hidden, budget: &dyn Budget) -> Result<(), Error> {
        let pace = Pace::new(budget);
        let mut names = Vec::new();
        for members in self.grouping.iter() {
            let [(name, _), others @ ..] = members else { continue };
            for (form, _) in others {
                pace.step()?;
                if hidden.hides(form) && !name.contains(&b' ') {
                    names.push(name.as_slice());
                    break;
                }
            }
        }
        hidden.add(self.mode, &names.join(&b'\n'));
        Ok(())
    }

    /// The word list, with one entry for each group.
    pub fn table(&self) -> &Table {
        self.grouping.table.get_or_init(|| {
            let names = self.grouping.iter().map(|members| &members[0].0);
            Table::of_counts(self.mode, names.map(|name| (name, self.count(name))).collect())
        })
    }

    /// The same for some of the texts.
    pub fn regroup(&self, table: &Table) -> Table {
        Table::of_counts(
            self.mode,
            table.iter().map(|(word, count)| (self.name(&word).to_vec(), count)).collect(),
        )
    }

    /// Adds up pairs of frequencies by group.
    pub fn add_up(&self, words: Vec<(Vec<u8>, [u64; 2])>) -> Vec<(Vec<u8>, [u64; 2])> {
        let mut sums = BTreeMap::<_, [u64; 2]>::new();
        for (word, [one, other]) in words {
            let sum = sums.entry(self.name(&word).to_vec()).or_default();
            *sum = [sum[0] + one, sum[1] + other];
        }
        Vec::from_iter(sums)
    }

    /// The forms of the words that were searched for, and of those in a table, unless a word is its only form.
    pub fn shown_in(&self, sheet: Option<Sheet<'_>>) -> Forms {
        let searched = self.searched.lock();
        let listed = sheet
            .iter()
            .flat_map(answer::words_in)
            .map(str::as_bytes)
            .filter(|word| self.grouping.indexes.count(word) > 0);
        let words = searched.iter().map(Vec::as_slice).chain(listed);
        let words = words.filter(|word| self.members(word).iter().any(|(form, _)| form != word));

        let text = |word: &[u8]| String::from_utf8_lossy(word).into_owned();
        let form = |(word, count): &Member| Form { word: text(word), count: *count };
        words.map(|word| (text(word), self.members(word).iter().map(form).collect())).collect()
    }
}

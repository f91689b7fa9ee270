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

use crate::Options;
use parking_lot::Mutex;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use tables::Sheet;
use words::{Mode, Table, WordMap};

type Member = (Vec<u8>, u64);

/// The words of some texts, in groups.
pub(crate) struct Groups {
    mode: Mode,
    rules: Rules,
    /// Each group's key, in order, and its members by descending frequency.
    groups: Vec<(Vec<u8>, Vec<Member>)>,
    /// The index of each word's group, from 1.
    indexes: WordMap,
    /// The words of searches, whose forms the answer lists.
    searched: Mutex<BTreeSet<Vec<u8>>>,
}

impl Groups {
    pub fn new(rules: Rules, vocabulary: &Table) -> Groups {
        let (mut groups, mut indexes) = (BTreeMap::<_, Vec<Member>>::new(), WordMap::default());
        let words: Vec<Member> = vocabulary.iter().collect();
        let uses = |word: &str| {
            words.binary_search_by(|(other, _)| other[..].cmp(word.as_bytes())).map_or(0, |at| words[at].1)
        };
        for (word, count) in &words {
            let base = rules.base(word, uses);
            groups
                .entry(rules.key(base.as_ref().map_or(word, String::as_bytes)))
                .or_default()
                .push((word.clone(), *count));
        }
        for (members, index) in groups.values_mut().zip(1..) {
            members.sort_by_key(|(_, count)| Reverse(*count));
            members.iter().for_each(|(word, _)| indexes.add(word, index));
        }
        Groups {
            mode: vocabulary.mode(),
            rules,
            groups: Vec::from_iter(groups),
            indexes,
            searched: Mutex::default(),
        }
    }

    /// The forms of a word that the texts have. The word itself need not be among them.
    pub fn members(&self, word: &[u8]) -> &[Member] {
        let index = (self.indexes.count(word) as usize).checked_sub(1).or_else(|| {
            let key = self.rules.key(word);
            self.groups.binary_search_by(|(other, _)| other.cmp(&key)).ok()
        });
        index.map_or(&[], |index| &self.groups[index].1)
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
    pub fn hide(&self, options: &mut Options) {
        let hidden = self
            .groups
            .iter()
            .filter(|(_, members)| members[1..].iter().any(|(form, _)| options.hidden.hides(form)));
        let names: Vec<_> =
            hidden.map(|(_, members)| &members[0].0[..]).filter(|name| !name.contains(&b' ')).collect();
        options.hidden.add(self.mode, &names.join(&b'\n'));
    }

    /// The word list, with one entry for each group.
    pub fn table(&self) -> Table {
        let names = self.groups.iter().map(|(_, members)| &members[0].0);
        Table::of_counts(self.mode, names.map(|name| (name, self.count(name))).collect())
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
        let (searched, text) =
            (self.searched.lock(), |word: &[u8]| String::from_utf8_lossy(word).into_owned());
        let listed = sheet
            .iter()
            .flat_map(answer::words_in)
            .map(str::as_bytes)
            .filter(|word| self.indexes.count(word) > 0);
        let words = searched.iter().map(Vec::as_slice).chain(listed);
        let words = words.filter(|word| self.members(word).iter().any(|(form, _)| form != word));
        let form = |(word, count): &Member| Form { word: text(word), count: *count };
        words.map(|word| (text(word), self.members(word).iter().map(form).collect())).collect()
    }
}

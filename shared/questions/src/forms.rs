//! Groups the forms of a word, by a stemmer or a list of lemmas.
//!
//! Only the different words of a word list are stemmed, so a finished count serves every grouping. Stems such as `libertie`
//! are never shown: a group has the name of its most frequent form.

mod answer;
mod irregular;
pub(crate) mod lemma_list;
mod rules;
#[cfg(test)]
mod tests;

pub use answer::{Form, Forms};
pub(crate) use rules::Rules;
pub use rules::{STEMMER, languages};

use crate::{Error, Hidden};
use corpus::WORD_BYTES;
use corpus::{Budget, Pace, build_once, cache_key};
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
    /// In tables, these belong to no group. `tant` would otherwise hide `tante`, or swell its count.
    stop_words: Hidden,
    /// The word list, if there are stop words.
    own_table: OnceLock<Table>,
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
        Ok(Groups {
            mode: vocabulary.mode(),
            rules,
            grouping,
            stop_words: Hidden::default(),
            own_table: OnceLock::new(),
            searched: Mutex::default(),
        })
    }

    /// The forms of a word that the texts have. The word itself need not be among them.
    fn forms(&self, word: &[u8]) -> &[Member] {
        let Grouping { groups, members, indexes, .. } = &*self.grouping;
        let index = (indexes.count(word) as usize).checked_sub(1).or_else(|| {
            let key = self.rules.key(word);
            groups.binary_search_by(|group| group.key.cmp(&key)).ok()
        });
        index.map_or(&[], |index| &members[groups[index].members.clone()])
    }

    /// The forms that share a row of a table with this word.
    pub fn members<'a>(&'a self, word: &'a [u8]) -> impl Iterator<Item = &'a Member> {
        let is_alone = self.stop_words.hides(word);
        self.forms(word)
            .iter()
            .filter(move |(form, _)| if is_alone { form == word } else { !self.stop_words.hides(form) })
    }

    pub fn name<'a>(&'a self, word: &'a [u8]) -> &'a [u8] {
        self.members(word).next().map_or(word, |(name, _)| name)
    }

    pub fn count(&self, word: &[u8]) -> u64 {
        self.members(word).map(|(_, count)| count).sum()
    }

    /// Says so if the user's list does not fit the texts.
    pub fn misfit(&self) -> Option<String> {
        let is_used = self.grouping.members.iter().any(|(word, _)| self.rules.lists(word));
        (!self.rules.own_lemmas.is_empty() && !is_used)
            .then(|| "none of the forms in the list of lemmas occurs in these texts".to_owned())
    }

    /// Says which search words miss the forms that the user's list gives them.
    pub fn doubts(&self) -> Vec<String> {
        let doubt = |word: &Vec<u8>| {
            let [word, other] = [word, self.rules.rival_of(word)?].map(|it| String::from_utf8_lossy(it));
            Some(format!(
                "“{word}” counts as a form of “{other}” in the list of lemmas, so its own forms are not found"
            ))
        };
        self.searched.lock().iter().filter_map(doubt).collect()
    }

    /// The words that a search for this one finds.
    pub fn search(&self, word: &[u8]) -> Option<Vec<String>> {
        self.searched.lock().insert(word.to_vec());
        let forms = self.forms(word).iter().map(|(form, _)| String::from_utf8(form.clone()).ok());
        forms.collect::<Option<Vec<_>>>().filter(|forms| !forms.is_empty())
    }

    /// Hides each group of which the user's own list hides a form, and sets the stop words apart.
    pub fn hide(&mut self, hidden: &mut Hidden, budget: &dyn Budget) -> Result<(), Error> {
        self.stop_words = hidden.stop_words();
        let pace = Pace::new(budget);
        let mut names = Vec::new();
        for (form, _) in self.grouping.iter().filter(|members| members.len() > 1).flatten() {
            pace.step()?;
            if !form.contains(&b' ') && hidden.hides(form) && !hidden.is_negation(form) {
                names.push(self.name(form));
            }
        }
        hidden.add(self.mode, &names.join(&b'\n'));
        Ok(())
    }

    /// The word list, with one entry for each group.
    pub fn table(&self) -> &Table {
        let table = if self.stop_words.is_empty() { &self.grouping.table } else { &self.own_table };
        table.get_or_init(|| {
            let names =
                self.grouping.members.iter().map(|(word, _)| word).filter(|word| self.name(word) == *word);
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
        let listed = listed.map(|word| (word, self.members(word).collect::<Vec<_>>()));
        let words =
            searched.iter().map(|word| (word.as_slice(), self.forms(word).iter().collect())).chain(listed);
        let words = words.filter(|(word, forms)| forms.iter().any(|(form, _)| form != word));

        let text = |word: &[u8]| String::from_utf8_lossy(word).into_owned();
        let form = |(word, count): &Member| Form { word: text(word), count: *count };
        words.map(|(word, forms)| (text(word), forms.into_iter().map(form).collect())).collect()
    }
}

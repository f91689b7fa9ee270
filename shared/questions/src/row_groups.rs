//! Questions about the rows of tables. Each row is a text, but nothing is allocated for it until it is shown.
//!
//! A [`RowList`] has the rows of all tables, and [`Rows`] those that were selected. A question states a [`Task`], which reads each group
//! once, on this machine or at its holder. Rows and other texts share one sequence of indexes, in the order of their names: [`Items`].

mod copies;
mod counting;
mod finding;
mod list;
mod order;
mod running;
mod task;
#[cfg(test)]
mod tests;

pub use list::{RowList, Shown, Slot, SourceTable, Standing};
pub use running::GroupReader;
pub(crate) use running::{RowProbe, count, count_by_class, read_each, read_some, run};
pub(crate) use task::{ClassKeyword, Task};

use crate::{Content, Text};
use base::ids::{DocumentId, Hash, JobId};
use base::limits;
use search::collation::name_key;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The index of a row that is not selected, and the class of one that a task leaves out.
pub(crate) const NONE: u32 = u32::MAX;

/// The selected rows, and their places among the other texts of a corpus.
#[derive(Debug)]
pub struct Rows {
    /// The rows that they were selected from.
    pub list: Arc<RowList>,
    /// What a cursor names in place of a job, since the word list of rows needs none.
    pub key: Option<JobId>,
    /// In an answer about more texts than this, tables stand for their rows. With 0, no figure depends on where a row ends.
    pub listed_max: usize,
    /// By index: a slot, or the number of another text plus that of all slots.
    items: Vec<u32>,
    /// The inverse of that.
    indexes: Vec<u32>,
}

/// A selected row of a group.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct Pick {
    pub position: u32,
    pub index: u32,
    /// The set of rows that it is counted with.
    pub class: u32,
}

/// What an index stands for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Item {
    /// The number of a text among those that are not rows.
    Text(usize),
    /// A row.
    Row(Slot),
}

impl Rows {
    /// `selected` has an entry for each slot. `texts` are the names and ids of the other texts, in their order.
    pub fn new(list: Arc<RowList>, selected: &[bool], texts: &[(&str, Option<DocumentId>)]) -> Rows {
        let slots: Vec<Slot> = list.order().iter().copied().filter(|slot| selected[*slot as usize]).collect();
        let first_text = list.len() as u32;
        let key = |item: u32| match item.checked_sub(first_text) {
            Some(text) => (name_key(texts[text as usize].0), texts[text as usize].1),
            None => list.sort_key(item),
        };
        let items = order::merge(slots, (first_text..).take(texts.len()).collect(), &key);

        let mut indexes = vec![NONE; list.len() + texts.len()];
        for (item, index) in items.iter().zip(0..) {
            indexes[*item as usize] = index;
        }
        Rows { list, key: None, listed_max: limits::DOCUMENTS_MAX, items, indexes }
    }

    /// The number of selected rows.
    pub fn len(&self) -> usize {
        self.items.len() - self.other_texts()
    }

    /// Whether no row is selected.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Whether every question takes a table as one text. Even the dispersion of a rare word would give away the length of its row.
    pub(crate) fn are_hidden(&self) -> bool {
        self.listed_max == 0
    }

    pub(crate) fn other_texts(&self) -> usize {
        self.indexes.len() - self.list.len()
    }

    /// The rows and the other texts, in order.
    pub fn items(&self) -> impl ExactSizeIterator<Item = Item> {
        (0..self.items.len()).map(|index| self.item(index))
    }

    #[inline]
    pub(crate) fn item(&self, index: usize) -> Item {
        let item = self.items[index];
        (item as usize).checked_sub(self.list.len()).map_or(Item::Row(item), Item::Text)
    }

    /// The selected rows, in order.
    pub fn slots(&self) -> impl Iterator<Item = Slot> {
        self.items.iter().copied().filter(|item| (*item as usize) < self.list.len())
    }

    /// Whether a row is selected.
    pub fn has(&self, slot: Slot) -> bool {
        self.indexes[slot as usize] != NONE
    }

    pub(crate) fn index_of_text(&self, text: usize) -> usize {
        self.indexes[self.list.len() + text] as usize
    }

    /// Whether any of them has this field.
    pub fn has_field(&self, name: &str) -> bool {
        self.list.column(name).is_some_and(|column| self.slots().any(|slot| column.code(slot as usize) > 0))
    }

    /// The size of their texts.
    pub fn bytes(&self) -> u64 {
        let mut bytes = 0;
        for group in 0..self.list.groups() {
            let lengths = self.list.columns(group).lengths.iter().zip(self.indexes_of(group));
            bytes += lengths
                .filter(|(_, index)| **index != NONE)
                .map(|(length, _)| u64::from(*length))
                .sum::<u64>();
        }
        bytes
    }

    /// Changes with the selected rows, but not with their fields or places.
    pub fn digest(&self) -> Hash {
        self.list.digest(&|slot| self.indexes[slot] != NONE)
    }

    /// The index of each row of a group.
    fn indexes_of(&self, group: usize) -> &[u32] {
        &self.indexes[self.list.slots_of(group)]
    }

    /// The selected rows of a group. `classes` has an entry for each index, if the task has several.
    fn picks(&self, group: usize, classes: Option<&[u32]>) -> impl Iterator<Item = Pick> {
        let selected = (0..).zip(self.indexes_of(group)).filter(|(_, index)| **index != NONE);
        let pick = move |(position, &index): (u32, &u32)| Pick {
            position,
            index,
            class: classes.map_or(0, |classes| classes[index as usize]),
        };
        selected.map(pick).filter(|pick| pick.class != NONE)
    }
}

/// The texts of an answer, by their indexes.
pub(crate) struct Items<'a> {
    /// Those that are not rows.
    pub texts: Vec<Text>,
    pub rows: Option<&'a Rows>,
}

impl Items<'_> {
    pub fn len(&self) -> usize {
        self.rows.map_or(self.texts.len(), |rows| rows.items.len())
    }

    /// Whether an answer can name each of them.
    pub fn are_listed(&self) -> bool {
        self.rows.is_none_or(are_listed)
    }

    #[inline]
    pub fn item(&self, index: usize) -> Item {
        self.rows.map_or(Item::Text(index), |rows| rows.item(index))
    }

    pub fn index_of_text(&self, text: usize) -> usize {
        self.rows.map_or(text, |rows| rows.index_of_text(text))
    }

    /// The index of the text with this id.
    pub fn find(&self, id: &str) -> Option<usize> {
        if let Some(text) = self.texts.iter().position(|text| text.id == id) {
            return Some(self.index_of_text(text));
        }
        let rows = self.rows?;
        let slot = rows.list.find(id.parse().ok()?).filter(|slot| rows.has(*slot))?;
        Some(rows.indexes[slot as usize] as usize)
    }

    fn read<T>(&self, index: usize, of_text: impl Fn(&Text) -> T, of_row: impl Fn(&RowList, Slot) -> T) -> T {
        match (self.item(index), self.rows) {
            (Item::Row(slot), Some(rows)) => of_row(&rows.list, slot),
            (Item::Text(text), _) => of_text(&self.texts[text]),
            (Item::Row(_), None) => unreachable!("only a list of rows has slots"),
        }
    }

    pub fn text(&self, index: usize) -> Text {
        self.read(index, Text::clone, RowList::text)
    }

    pub fn name(&self, index: usize) -> String {
        self.read(index, |text| text.name.clone(), RowList::name)
    }

    pub fn id(&self, index: usize) -> String {
        self.read(index, |text| text.id.clone(), RowList::shown_id)
    }

    /// Visits the index and the content of each text whose content is known, in any order.
    pub fn for_each_content(&self, mut visit: impl FnMut(usize, Content)) {
        for (number, text) in self.texts.iter().enumerate() {
            if let Some(content) = text.content {
                visit(self.index_of_text(number), content);
            }
        }

        let Some(rows) = self.rows else { return };
        for group in 0..rows.list.groups() {
            let columns = rows.list.columns(group);
            let contents = columns.digests.iter().zip(&columns.lengths);
            for (index, (digest, bytes)) in rows.indexes_of(group).iter().zip(contents) {
                if *index != NONE {
                    visit(*index as usize, Content { digest: digest.text, bytes: (*bytes).into() });
                }
            }
        }
    }

    /// The ids of these texts. If there are too many rows, their tables stand for them.
    pub fn ids(&self, indexes: &[usize]) -> Vec<String> {
        let Some(rows) = self.rows.filter(|_| !self.are_listed()) else {
            return indexes.iter().map(|index| self.id(*index)).collect();
        };

        let mut ids = Vec::new();
        let mut named: Vec<std::ops::Range<usize>> = Vec::new();
        for index in indexes {
            if self.texts.is_empty() && named.len() == rows.list.tables().len() {
                break;
            }
            match rows.item(*index) {
                Item::Text(text) => ids.push(self.texts[text].id.clone()),
                Item::Row(slot) if named.iter().any(|slots| slots.contains(&(slot as usize))) => {}
                Item::Row(slot) => {
                    let table = rows.list.table_of(slot);
                    named.push(rows.list.slots_of_table(table));
                    ids.push(rows.list.table_text(table).id);
                }
            }
        }
        ids
    }

    /// For each index, the number of the group that has it, or [`NONE`].
    pub fn classes<'g>(&self, groups: impl Iterator<Item = &'g Vec<usize>>) -> Vec<u32> {
        let mut classes = vec![NONE; self.len()];
        for (indexes, class) in groups.zip(0..) {
            for index in indexes {
                classes[*index] = class;
            }
        }
        classes
    }
}

pub(crate) fn are_listed(rows: &Rows) -> bool {
    rows.items.len() <= rows.listed_max
}

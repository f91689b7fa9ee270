//! One sequence of indexes for rows and single texts, in the order of their names. Nothing is allocated for a row until it is shown.

use super::{RowList, Slot, order};
use crate::NONE;
use base::ids::DocumentId;
use search::collation::name_key;
use std::sync::Arc;

/// What an index stands for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Item {
    /// The position of a single text, which is one that is not a row.
    Text(usize),
    /// A row.
    Row(Slot),
}

/// The selected rows, and their places among the single texts.
#[derive(Debug, Default)]
pub struct Numbering {
    /// The rows that were selected from. It is empty if none was selected.
    pub(crate) list: Arc<RowList>,
    /// By index: a slot, or the position of a single text plus the number of all slots.
    items: Vec<u32>,
    /// The inverse of `items`, with [`NONE`] for the rows that are not selected.
    indexes: Vec<u32>,
}

impl Numbering {
    /// `selected` has an entry for each slot. `singles` are the names and ids of the single texts, in their order.
    pub fn new(list: &Arc<RowList>, selected: &[bool], singles: &[(&str, Option<DocumentId>)]) -> Numbering {
        if !selected.contains(&true) {
            return Numbering::of_singles(singles.len());
        }

        let slots: Vec<Slot> = list.order().iter().copied().filter(|slot| selected[*slot as usize]).collect();
        let first_single = list.len() as u32;
        let key = |item: u32| match item.checked_sub(first_single) {
            Some(text) => (name_key(singles[text as usize].0), singles[text as usize].1),
            None => list.sort_key(item),
        };
        let items = order::merge(slots, (first_single..).take(singles.len()).collect(), &key);

        let mut indexes = vec![NONE; list.len() + singles.len()];
        for (item, index) in items.iter().zip(0..) {
            indexes[*item as usize] = index;
        }
        Numbering { list: list.clone(), items, indexes }
    }

    pub(crate) fn of_singles(singles: usize) -> Numbering {
        let items: Vec<u32> = (0..singles as u32).collect();
        Numbering { list: Arc::default(), indexes: items.clone(), items }
    }

    /// The rows and the single texts, in order.
    pub fn items(&self) -> impl ExactSizeIterator<Item = Item> {
        (0..self.items.len()).map(|index| self.item(index))
    }

    #[inline]
    pub(crate) fn item(&self, index: usize) -> Item {
        let item = self.items[index];
        (item as usize).checked_sub(self.list.len()).map_or(Item::Row(item), Item::Text)
    }

    /// The index of a single text, or of a row if that is selected.
    pub fn index_of(&self, item: Item) -> Option<usize> {
        let at = match item {
            Item::Text(text) => self.list.len() + text,
            Item::Row(slot) if (slot as usize) < self.list.len() => slot as usize,
            Item::Row(_) => return None,
        };
        self.indexes.get(at).filter(|index| **index != NONE).map(|index| *index as usize)
    }

    /// The index of each single text.
    pub(crate) fn indexes_of_singles(&self) -> &[u32] {
        &self.indexes[self.list.len()..]
    }

    /// The index of each row of a group, or [`NONE`].
    pub(crate) fn indexes_of_group(&self, group: usize) -> &[u32] {
        &self.indexes[self.list.slots_of(group)]
    }
}

//! The texts of a corpus by their indexes. Rows and single texts share one sequence, and a question cannot tell them apart.

use crate::Fields;
use crate::fields::value_of;
use crate::parts::Part;
use crate::storage::{Item, Numbering, RowList};
use crate::tasks::Pick;
use base::ids::Hash;
use search::collation::name_key;
use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The class of a text that a task leaves out.
pub const NONE: u32 = u32::MAX;

/// A name, and the indexes of the texts that have it. The texts without the field by which they are grouped have no name.
pub type Group = (Option<String>, Vec<usize>);

/// One text of a corpus.
#[derive(Clone, Debug, Default)]
pub struct Text {
    /// The id of a stored text, or the path of a file.
    pub id: String,
    /// The name to show.
    pub name: String,
    /// Metadata, such as author and year.
    pub fields: Arc<Fields>,
    /// Its size.
    pub bytes: u64,
    /// What tells its copies from other texts. It is `None` for an empty text.
    pub content: Option<Content>,
    /// Set if it is a chapter or another part of a text.
    pub part: Option<Part>,
}

/// Equal texts of one corpus have equal contents.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Content {
    /// A hash of the text.
    pub digest: u64,
    /// The size of the text.
    pub bytes: u64,
}

impl Content {
    /// Adds the piece of the text that begins at `start`, and has this hash and size. The pieces may come in any order.
    pub fn add(&mut self, start: u64, hash: Hash, bytes: u64) {
        // A text in one piece gets the digest that it has as a row.
        let digest = rows::Digest::of_text(hash).wrapping_mul(2 * start + 1);
        self.digest = self.digest.wrapping_add(digest);
        self.bytes += bytes;
    }
}

/// The sets into which a task divides the texts. It leaves out those that are in none.
#[derive(Clone, Debug)]
pub struct Classes {
    /// By index: the number of the text's class, or [`NONE`].
    pub of_texts: Vec<u32>,
    /// The number of classes.
    pub len: usize,
}

impl Classes {
    /// Adds up figures of texts by the texts' classes. Those are scattered, so the order of the texts is the fastest.
    pub fn sums(&self, figures: impl Iterator<Item = (usize, u64)>) -> Vec<u64> {
        let mut sums = vec![0; self.len];
        for (text, figure) in figures {
            if let Some(sum) = sums.get_mut(self.of_texts[text] as usize) {
                *sum += figure;
            }
        }
        sums
    }
}

/// The selected texts, in the order of their names.
#[derive(Debug, Default)]
pub struct Texts {
    pub(crate) singles: Vec<Text>,
    pub(crate) numbering: Numbering,
}

impl Texts {
    /// Takes single texts in the order of their names, and says for each slot of `list` whether that row is selected.
    pub fn new(singles: Vec<Text>, list: &Arc<RowList>, selected: &[bool]) -> Texts {
        let names: Vec<_> = singles.iter().map(|text| (text.name.as_str(), text.id.parse().ok())).collect();
        let numbering = Numbering::new(list, selected, &names);
        Texts { singles, numbering }
    }

    /// Takes texts that are no rows, in order.
    pub fn of_singles(singles: Vec<Text>) -> Texts {
        Texts { numbering: Numbering::of_singles(singles.len()), singles }
    }

    /// What each index stands for in the storage.
    pub fn numbering(&self) -> &Numbering {
        &self.numbering
    }

    /// The number of texts, with each row of a table as one.
    pub fn len(&self) -> usize {
        self.numbering.items().len()
    }

    /// Whether there are no texts.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    pub(crate) fn has_rows(&self) -> bool {
        self.len() > self.singles.len()
    }

    pub(crate) fn list(&self) -> &RowList {
        &self.numbering.list
    }

    /// A text with its fields.
    pub fn text(&self, index: usize) -> Text {
        match self.numbering.item(index) {
            Item::Text(text) => self.singles[text].clone(),
            Item::Row(slot) => self.list().text(slot),
        }
    }

    /// The name of a text.
    pub fn name(&self, index: usize) -> String {
        match self.numbering.item(index) {
            Item::Text(text) => self.singles[text].name.clone(),
            Item::Row(slot) => self.list().name(slot),
        }
    }

    /// The id of a text.
    pub fn id(&self, index: usize) -> String {
        match self.numbering.item(index) {
            Item::Text(text) => self.singles[text].id.clone(),
            Item::Row(slot) => self.list().shown_id(slot),
        }
    }

    /// The size of a text in bytes.
    pub fn bytes_of(&self, index: usize) -> u64 {
        match self.numbering.item(index) {
            Item::Text(text) => self.singles[text].bytes,
            Item::Row(slot) => self.list().length(slot).into(),
        }
    }

    /// The size of all texts in bytes.
    pub fn bytes(&self) -> u64 {
        let mut bytes = self.singles.iter().map(|text| text.bytes).sum();
        for group in 0..self.list().groups() {
            let lengths =
                self.list().columns(group).lengths.iter().zip(self.numbering.indexes_of_group(group));
            bytes += lengths
                .filter(|(_, index)| **index != NONE)
                .map(|(length, _)| u64::from(*length))
                .sum::<u64>();
        }
        bytes
    }

    /// Where a text is in its whole, if it is a part of one.
    #[inline]
    pub fn part(&self, index: usize) -> Option<&Part> {
        match self.numbering.item(index) {
            Item::Text(text) => self.singles[text].part.as_ref(),
            Item::Row(_) => None,
        }
    }

    /// Whether the texts are parts of others. Either all of them are, or none is.
    pub fn are_parts(&self) -> bool {
        self.singles.first().is_some_and(|text| text.part.is_some())
    }

    /// The index of the text with this id.
    pub fn find(&self, id: &str) -> Option<usize> {
        let single = self.singles.iter().position(|text| text.id == id).map(Item::Text);
        let item = single.or_else(|| self.list().find(id.parse().ok()?).map(Item::Row))?;
        self.numbering.index_of(item)
    }

    /// Whether any text has this name, or one that sorts the same.
    pub fn has_name(&self, name: &str) -> bool {
        let wanted = name_key(name);
        let mut range = 0..self.len();
        while !range.is_empty() {
            let middle = range.start.midpoint(range.end);
            match name_key(&self.name(middle)).cmp(&wanted) {
                Ordering::Less => range.start = middle + 1,
                Ordering::Equal => return true,
                Ordering::Greater => range.end = middle,
            }
        }
        false
    }

    /// Whether any text has this field.
    pub fn has_field(&self, name: &str) -> bool {
        if self.singles.iter().any(|text| value_of(&text.fields, name).is_some()) {
            return true;
        }
        let Some(column) = self.list().column(name) else { return false };
        self.numbering.items().any(|item| matches!(item, Item::Row(slot) if column.code(slot as usize) > 0))
    }

    /// The names of the fields that any text has. Those of tables come first, in the order of their columns.
    pub fn field_names(&self) -> Vec<String> {
        let of_singles = self.singles.iter().flat_map(|text| text.fields.keys());
        let mut positions = BTreeMap::new();
        for (position, name) in self.list().field_names().chain(of_singles).enumerate() {
            positions.entry(name.to_lowercase()).or_insert((position, name));
        }

        let mut names: Vec<_> = positions.into_values().filter(|(_, name)| self.has_field(name)).collect();
        names.sort_unstable();
        names.into_iter().map(|(_, name)| name.clone()).collect()
    }

    /// Visits the index and the content of each text that may be equal to another, in any order.
    pub fn for_each_repeated(&self, mut visit: impl FnMut(usize, Content)) {
        let mut of_singles = Vec::new();
        for (text, index) in self.singles.iter().zip(self.numbering.indexes_of_singles()) {
            if let Some(content) = text.content {
                visit(*index as usize, content);
                of_singles.push(content.digest);
            }
        }
        of_singles.sort_unstable();

        let list = self.list();
        for group in 0..list.groups() {
            let columns = list.columns(group);
            let indexes = self.numbering.indexes_of_group(group);
            for (row, is_repeated) in list.repeated()[list.slots_of(group)].iter().enumerate() {
                let digest = || columns.digests[row].text;
                let has_equal =
                    *is_repeated || !of_singles.is_empty() && of_singles.binary_search(&digest()).is_ok();
                if has_equal && indexes[row] != NONE {
                    visit(
                        indexes[row] as usize,
                        Content { digest: digest(), bytes: columns.lengths[row].into() },
                    );
                }
            }
        }
    }

    /// The ids of these texts. A table stands for its rows, however few they are.
    pub fn ids(&self, indexes: &[usize]) -> Vec<String> {
        let list = self.list();
        let mut ids = Vec::new();
        let mut named: Vec<std::ops::Range<usize>> = Vec::new();
        for index in indexes {
            if self.singles.is_empty() && named.len() == list.tables().len() {
                break;
            }
            match self.numbering.item(*index) {
                Item::Text(text) => ids.push(self.singles[text].id.clone()),
                Item::Row(slot) if named.iter().any(|slots| slots.contains(&(slot as usize))) => {}
                Item::Row(slot) => {
                    let table = list.table_of(slot);
                    named.push(list.slots_of_table(table));
                    ids.push(list.table_text(table).id);
                }
            }
        }
        ids
    }

    /// A group for each text, with each row as one.
    pub fn each(&self) -> Vec<Group> {
        (0..self.len()).map(|index| (Some(self.name(index)), vec![index])).collect()
    }

    /// A group for each single text, and one for the rows of each table.
    pub fn wholes(&self) -> Vec<Group> {
        let list = self.list();
        let mut groups: Vec<Group> = Vec::new();
        let mut group_of_table = vec![None; list.tables().len()];
        // Most rows are in the same table as the one before.
        let mut slots = 0..0;
        let mut group = 0;
        for (index, item) in self.numbering.items().enumerate() {
            let Item::Row(slot) = item else {
                groups.push((Some(self.name(index)), vec![index]));
                continue;
            };
            if !slots.contains(&(slot as usize)) {
                let table = list.table_of(slot);
                slots = list.slots_of_table(table);
                group = *group_of_table[table].get_or_insert_with(|| {
                    groups.push((Some(list.tables()[table].table.name.clone()), Vec::new()));
                    groups.len() - 1
                });
            }
            groups[group].1.push(index);
        }
        groups
    }

    /// Makes a class of each of these lists of indexes.
    pub fn classes<'g>(&self, groups: impl IntoIterator<Item = &'g Vec<usize>>) -> Classes {
        let mut classes = Classes { of_texts: vec![NONE; self.len()], len: 0 };
        for indexes in groups {
            for index in indexes {
                classes.of_texts[*index] = classes.len as u32;
            }
            classes.len += 1;
        }
        classes
    }

    /// The single texts that are in a class. Without classes, all are in the first.
    pub(crate) fn picks_of_singles(&self, classes: Option<&Classes>) -> impl Iterator<Item = Pick> {
        picks((0..).zip(self.numbering.indexes_of_singles()), classes)
    }

    /// The selected rows of a group that are in a class.
    pub(crate) fn picks_of_group(
        &self,
        group: usize,
        classes: Option<&Classes>,
    ) -> impl Iterator<Item = Pick> {
        picks((0..).zip(self.numbering.indexes_of_group(group)), classes)
    }

    /// The selected rows at these positions of a group that are in a class.
    pub(crate) fn picks_at(
        &self,
        group: usize,
        positions: Vec<u32>,
        classes: Option<&Classes>,
    ) -> impl Iterator<Item = Pick> {
        let indexes = self.numbering.indexes_of_group(group);
        picks(positions.into_iter().map(|position| (position, &indexes[position as usize])), classes)
    }

    /// The groups that have such rows.
    pub(crate) fn groups_with(&self, classes: Option<&Classes>) -> Vec<usize> {
        (0..self.list().groups())
            .filter(|group| self.picks_of_group(*group, classes).next().is_some())
            .collect()
    }
}

/// Takes positions, each with its index.
fn picks<'a>(
    indexes: impl Iterator<Item = (u32, &'a u32)>,
    classes: Option<&Classes>,
) -> impl Iterator<Item = Pick> {
    let selected = indexes.filter(|(_, index)| **index != NONE);
    let pick = move |(position, &index): (u32, &u32)| Pick {
        position,
        index,
        class: classes.map_or(0, |classes| classes.of_texts[index as usize]),
    };
    selected.map(pick).filter(|pick| pick.class != NONE)
}

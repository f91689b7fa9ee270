//! A text that was replaced stays stored, and names its successor. If that is deleted, it counts again.

use super::{REPLACED_BY, Sources, is_own_field};
use crate::authorship::{author_in, has_added};
use crate::state_machine::{Document, FIELDS_MAX, TextFields};
use base::ids::DocumentId;
use std::collections::{BTreeMap, BTreeSet};

/// What it takes to make some texts the current versions of their sources.
#[derive(Debug, Default)]
pub struct Replacement {
    /// The fields to set.
    pub changes: BTreeMap<DocumentId, TextFields>,
    /// The texts that then no longer count.
    pub replaced: Vec<DocumentId>,
    /// Texts that still count, although they may be earlier versions: that is uncertain, or they cannot be changed.
    pub kept: Vec<DocumentId>,
}

impl<'a> Sources<'a> {
    fn successor(&self, text: &Document) -> Option<&'a Document> {
        self.text(self.fields_of(text).get(REPLACED_BY)?.parse().ok()?)
    }

    /// Each text that was replaced, with the current version. If texts replace each other in a circle, one of them counts.
    pub fn replaced(&self) -> BTreeMap<DocumentId, DocumentId> {
        let mut current = BTreeMap::new();
        for mut text in self.texts.iter().copied() {
            let mut chain = BTreeSet::new();
            while let Some(next) = self.successor(text)
                && !current.contains_key(&text.id)
                && chain.insert(text.id)
            {
                text = next;
            }
            let last = current.get(&text.id).copied().unwrap_or(text.id);
            current.extend(chain.into_iter().map(|earlier| (earlier, last)));
        }
        current.retain(|text, last| text != last);
        current
    }

    /// Plans to let these texts take the place and the fields of their other versions. An earlier version is thereby restored.
    pub fn make_current(
        &self,
        chosen: &BTreeSet<DocumentId>,
        may_change: &dyn Fn(&Document) -> bool,
    ) -> Replacement {
        let replaced = self.replaced();
        let mut by_name = Groups::new();
        let mut old_tables = Groups::new();
        for text in self.texts.iter().filter(|text| text.expires_at.is_none()) {
            if !replaced.contains_key(&text.id) && !chosen.contains(&text.id) {
                by_name.entry(&text.name).or_default().push(text);
                if let Some(table) = self.table_of(text) {
                    old_tables.entry(table).or_default().push(text);
                }
            }
        }
        let namesakes = |text: &Document| by_name.get(&*text.name).map_or(&[][..], Vec::as_slice);

        let mut planner = Planner { sources: self, may_change, plan: Replacement::default() };
        let mut new_tables = Groups::new();
        for text in chosen.iter().filter_map(|id| self.text(*id)).filter(|text| text.expires_at.is_none()) {
            if let Some(current) = replaced.get(&text.id).and_then(|id| self.text(*id)) {
                planner.restore(text, current, namesakes(current));
            } else if let Some(table) = self.table_of(text) {
                new_tables.entry(table).or_default().push(text);
            } else if !self.is_row(text) {
                planner.replace_text(text, namesakes(text));
            }
        }
        for new in new_tables.into_values() {
            let old = old_tables.values().filter(|rows| self.are_of_one_table(rows[0], new[0]));
            planner.replace_table(old.flatten().copied().collect(), new);
        }
        planner.plan
    }

    /// For two texts of one name. An essay that its author has added is replaced only in that name, or by the same member.
    fn may_have_one_author(&self, new: &Document, old: &Document) -> bool {
        let member = |text: &Document| text.by.as_ref().map(|by| by.id);
        match [new, old].map(|text| author_in(self.fields_of(text))) {
            [Some(one), Some(other)] => one == other,
            [Some(author), None] => !has_added(new, author) || member(new) == member(old),
            [None, Some(author)] => !has_added(old, author) || member(new) == member(old),
            [None, None] => true,
        }
    }

    /// A file that a later reader has read again is a copy too, but has its headings.
    fn are_identical(&self, one: &Document, other: &Document) -> bool {
        one.blocks == other.blocks && self.are_copies(one, other)
    }
}

/// Texts by their name or their table.
type Groups<'a> = BTreeMap<&'a str, Vec<&'a Document>>;

struct Planner<'a> {
    sources: &'a Sources<'a>,
    may_change: &'a dyn Fn(&Document) -> bool,
    plan: Replacement,
}

impl<'a> Planner<'a> {
    fn set(&mut self, text: &Document, name: &str, value: String) {
        self.plan.changes.entry(text.id).or_default().insert(name.to_owned(), value);
    }

    /// Returns whether that is possible.
    fn retire(&mut self, old: &Document, successor: &Document) -> bool {
        let is_possible = (self.may_change)(old) && self.sources.fields_of(old).len() < FIELDS_MAX;
        if is_possible {
            self.set(old, REPLACED_BY, successor.id.to_string());
            self.plan.replaced.push(old.id);
        } else {
            self.plan.kept.push(old.id);
        }
        is_possible
    }

    /// Copies the fields that a text lacks, except the `columns` of its table: an empty cell must stay empty.
    fn inherit(&mut self, heir: &Document, old: &Document, columns: &BTreeSet<&String>) {
        let own = self.sources.fields_of(heir);
        let is_missing = |name: &String| {
            is_own_field(name)
                && !columns.contains(name)
                && !own.keys().any(|it| it.eq_ignore_ascii_case(name))
        };
        let inherited = self.sources.fields_of(old).iter().filter(|(name, _)| is_missing(name));
        for (name, value) in inherited.take(FIELDS_MAX.saturating_sub(own.len() + 1)) {
            self.set(heir, name, value.clone());
        }
    }

    fn restore(&mut self, text: &'a Document, current: &Document, namesakes: &[&Document]) {
        self.set(text, REPLACED_BY, String::new());

        // A row that was removed from its table names some other row as its successor.
        if self.sources.table_of(text).is_some() && text.name != current.name && text.blocks != current.blocks
        {
            return;
        }
        for rival in namesakes.iter().filter(|other| self.sources.are_copies(current, other)) {
            self.retire(rival, text);
        }
    }

    fn replace_text(&mut self, new: &Document, namesakes: &[&'a Document]) {
        let sources = self.sources;
        let is_version = |old: &&'a Document| {
            sources.table_of(old).is_none() && !sources.is_row(old) && sources.may_have_one_author(new, old)
        };
        let mut rivals: Vec<&Document> = namesakes.iter().copied().filter(is_version).collect();
        rivals.sort_by_key(|rival| rival.added_at);

        // A new copy of what was stored already may be deleted again.
        let copies: Vec<_> = rivals.extract_if(.., |rival| sources.are_identical(new, rival)).collect();
        let successor = copies.first().copied().unwrap_or(new);

        // Nothing says whose essay this one replaces.
        let authors: BTreeSet<_> =
            rivals.iter().chain(&copies).filter_map(|text| author_in(sources.fields_of(text))).collect();
        if authors.len() > 1 {
            return self.plan.kept.extend(rivals.iter().map(|rival| rival.id));
        }

        rivals.retain(|rival| self.retire(rival, successor));
        if let Some(newest) = rivals.last().or(copies.last()) {
            self.inherit(new, newest, &BTreeSet::new());
        }
    }

    fn replace_table(&mut self, mut old: Vec<&'a Document>, mut new: Vec<&'a Document>) {
        let sources = self.sources;
        let columns = new.iter().flat_map(|row| sources.fields_of(row).keys()).collect();
        old.sort_by_key(|row| row.added_at);
        new.sort_by_key(|row| row.added_at);

        // The copies of an old row share its fate.
        let redundant = sources.redundant(&old, &BTreeSet::new());
        old.retain(|row| !redundant.contains(&row.id));
        let mut copies = BTreeMap::<_, Vec<&Document>>::new();
        if !redundant.is_empty() {
            for (copy, original) in sources.copies_of(&old.iter().map(|row| row.id).collect()) {
                copies
                    .entry(original)
                    .or_default()
                    .extend(sources.text(copy).filter(|_| redundant.contains(&copy)));
            }
        }
        let with_copies = |row: &'a Document| copies.get(&row.id).into_iter().flatten().copied().chain([row]);

        let pairing = sources.pair_rows(old, new);
        let mut survivor = None;
        for &[old, new] in &pairing.pairs {
            self.inherit(new, old, &columns);
            if sources.are_identical(old, new) {
                survivor = Some(old);
                continue;
            }
            survivor = Some(new);
            for row in with_copies(old) {
                self.retire(row, new);
            }
        }

        for row in pairing.removed.iter().copied().flat_map(with_copies) {
            match survivor.filter(|_| pairing.is_convincing()) {
                Some(survivor) => _ = self.retire(row, survivor),
                None => self.plan.kept.push(row.id),
            }
        }
    }
}

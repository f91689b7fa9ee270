//! Converts the texts of level 7, whose readers worked out versions and copies for each question, from reserved fields and from names.
//!
//! This file has those readers' rules, and applies them once. They must never change, since every member has to find the same.

use crate::sorting;
use crate::state_machine::texts::Trashed;
use crate::state_machine::{BlockRef, Change, Document, State, StateMachine, TextFields};
use base::ids::DocumentId;
use base::paths::{are_alike, last_part};
use base::time::Time;
use catalogue::migrate::{
    Findings, HAND_IN, IMPORTING, REPLACED_BY, TABLE, is_named_after_field, is_own_field,
};
use catalogue::{AUTHOR, TableOrigin};
use rows::labels::Label;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// The version of the readers in the first release that recorded the table of each row.
pub const FIRST_LABELLING_READER: u16 = 5;

static NO_FIELDS: TextFields = TextFields::new();

impl StateMachine {
    /// It takes one step, so that no command meets a state that has both kinds of text.
    pub(super) fn convert_to_identities(&mut self, at: Time, changes: &mut Vec<Change>) {
        let findings = Reader(&self.state).findings();
        self.convert_word_lists(changes);

        let has_reserved = |fields: &TextFields| !fields.keys().all(|name| is_own_field(name));
        let trashed = self.state.trash.iter().filter(|(_, text)| has_reserved(&text.fields));
        let trashed: Vec<Trashed> = trashed.map(|(_, text)| text.clone()).collect();
        for Trashed { document, fields } in trashed {
            self.set_trashed(document.id, Some(Trashed { document, fields: own_fields(fields) }));
        }

        let marked = self.state.fields.all().iter().filter(|(_, fields)| has_reserved(fields));
        let marked: Vec<_> = marked.map(|(id, fields)| (*id, own_fields(fields.clone()))).collect();
        self.change_catalogue(at, changes, |catalogue, texts| {
            catalogue.convert_to_identities(findings, texts);
            for (id, fields) in marked {
                catalogue::TextsMut::set_values(texts, id, fields);
            }
        });
    }

    fn convert_word_lists(&mut self, changes: &mut Vec<Change>) {
        let lists: Vec<Document> = self.all_texts().filter_map(as_word_list).collect();
        for list in lists {
            let id = list.id;
            if let Some(trashed) = self.set_trashed(id, None) {
                self.set_trashed(id, Some(Trashed { document: list, ..trashed }));
            } else {
                self.insert_document(list);
                changes.push(Change::DocumentRenamed(id));
            }
        }
    }
}

/// Level 7 knew a word list by its name alone.
fn as_word_list(text: &Document) -> Option<Document> {
    let title = text.name.strip_prefix(base::WORD_LIST_PREFIX).filter(|_| !text.is_table())?;
    Some(text.clone().into_word_list(title.to_owned()))
}

fn own_fields(mut fields: TextFields) -> TextFields {
    fields.retain(|name, _| is_own_field(name));
    fields
}

/// Reads a state as level 7 did.
struct Reader<'a>(&'a State);

impl<'a> Reader<'a> {
    fn findings(&self) -> Findings {
        let replaced = self.replaced();
        let mut versions = BTreeMap::<DocumentId, Vec<DocumentId>>::new();
        for (earlier, current) in &replaced {
            versions.entry(*current).or_default().push(*earlier);
        }
        for earlier in versions.values_mut() {
            sorting::sort_by_key(earlier, |id| self.0.documents[id].added_at);
        }

        let current = self.texts().filter(|text| !replaced.contains_key(&text.id)).collect();
        Findings {
            versions: versions.into_iter().collect(),
            sets_of_copies: self.sets_of_copies(current),
            tables: self.tables(),
        }
    }

    /// Without the tables.
    fn texts(&self) -> impl Iterator<Item = &'a Document> {
        self.0.documents.values().filter(|text| !text.is_table())
    }

    fn fields_of(&self, text: &Document) -> &'a TextFields {
        self.0.fields.all().get(&text.id).unwrap_or(&NO_FIELDS)
    }

    /// Each text that was replaced, with the current version. If texts replace each other in a circle, one of them counts.
    fn replaced(&self) -> BTreeMap<DocumentId, DocumentId> {
        let successor = |text: &Document| {
            let next = self.0.documents.get(&self.fields_of(text).get(REPLACED_BY)?.parse().ok()?);
            next.filter(|next| !next.is_table())
        };

        let mut current = BTreeMap::new();
        for mut text in self.texts() {
            let mut chain = BTreeSet::new();
            while let Some(next) = successor(text)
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

    /// The first text of each set is the one that counts.
    fn sets_of_copies(&self, mut texts: Vec<&'a Document>) -> Vec<Vec<DocumentId>> {
        sorting::sort_by_key(&mut texts, |text| {
            (text.expires_at.is_some(), self.fields_of(text).is_empty(), Reverse(text.added_at), text.id)
        });

        let mut sets: Vec<Set<'a>> = Vec::new();
        let mut by_content = BTreeMap::<(&str, &[BlockRef]), Vec<usize>>::new();
        let mut by_length = BTreeMap::new();
        for text in texts {
            let end = last_part(&text.name);
            let equal = by_content.entry((end, &text.blocks)).or_default();
            let mut similar = equal.iter().chain(by_length.get(&(end, length(text)))).copied();
            let agrees = |at: &usize| sets[*at].kinds.iter().all(|member| self.are_copies(text, member));
            let Some(set) = similar.find(agrees).map(|at| &mut sets[at]) else {
                equal.push(sets.len());
                by_length.insert((end, length(text)), sets.len());
                sets.push(Set { members: vec![text.id], kinds: vec![text] });
                continue;
            };

            set.members.push(text.id);
            let is_alike = |member: &&Document| {
                member.name == text.name && self.fields_of(member) == self.fields_of(text)
            };
            if !set.kinds.iter().any(is_alike) {
                set.kinds.push(text);
            }
        }
        sets.into_iter().map(|set| set.members).filter(|members| members.len() > 1).collect()
    }

    /// Whether two texts are equal, and nothing says that they come from different sources.
    fn are_copies(&self, one: &Document, other: &Document) -> bool {
        let own = self.fields_of(one);
        let theirs = self.fields_of(other);
        let is_row = one.name.contains(", row ") || is_named_after_field(&one.name, own);
        let tells_apart =
            |(name, value): (&String, &String)| match theirs.get(name).filter(|their| *their != value) {
                None => false,
                Some(their) if name == TABLE => !may_be_one_table(their, value),
                // The fields of a file may have been corrected. Those of a row are part of it.
                Some(_) => {
                    name.eq_ignore_ascii_case(AUTHOR)
                        || name == HAND_IN
                        || is_own_field(name) && name != "group" && is_row
                }
            };
        are_equal(one, other) && are_alike(&one.name, &other.name) && !own.iter().any(tells_apart)
    }

    /// The texts that were read from tables, also in the trash.
    fn tables(&self) -> Vec<(DocumentId, TableOrigin)> {
        // The first row of an unfinished import has the expected number of rows, and the label.
        let mark = |text: &'a Document| Some((text, self.fields_of(text).get(IMPORTING)?.split_once(' ')?.1));
        let unfinished: Vec<(&Document, &str)> = self.texts().filter_map(mark).collect();

        let trashed = self.0.trash.values().map(|text| (&text.document, &text.fields));
        let mut origins = Vec::new();
        for (text, fields) in self.texts().map(|text| (text, self.fields_of(text))).chain(trashed) {
            let is_its_import = |(first, label): &&(&Document, &str)| match fields.get(TABLE) {
                Some(own) => may_be_one_table(own, label),
                // The latest rows have no fields yet.
                None => text.id == first.id || fields.is_empty() && is_later_row(text, first),
            };
            let import = unfinished.iter().find(is_its_import).map(|(_, label)| *label);

            let of_file = |file: &str| Label { file: file.to_owned(), ..Label::default() };
            let sentence = fields.get(TABLE).map(String::as_str).or(import);
            let label = sentence.map(Label::from_sentence).or_else(|| file_of_early_row(text).map(of_file));
            if let Some(label) = label.filter(|_| !text.is_table()) {
                let origin = TableOrigin { label, is_incomplete: import.is_some(), row: None };
                origins.push((text.id, origin));
            }
        }
        origins
    }
}

/// Copies of each other.
struct Set<'a> {
    members: Vec<DocumentId>,
    /// The members that differ in their names or fields. `a` may be a copy of `x/a` or of `y/a`, but not of both.
    kinds: Vec<&'a Document>,
}

fn may_be_one_table(sentence: &str, other: &str) -> bool {
    Label::from_sentence(sentence).may_be_one_table(&Label::from_sentence(other))
}

fn file_of_row(text: &Document) -> Option<&str> {
    let (file, number) = text.name.rsplit_once(", row ")?;
    number.parse::<u32>().is_ok().then_some(file)
}

fn is_later_row(text: &Document, first: &Document) -> bool {
    text.added_at >= first.added_at
        && text.by == first.by
        && file_of_row(text).is_some_and(|file| Some(file) == file_of_row(first))
}

/// Release 0.3.0 recorded the table of a row only in its name.
fn file_of_early_row(text: &Document) -> Option<&str> {
    file_of_row(text)
        .filter(|_| text.origin.as_ref().is_some_and(|origin| origin.reader < FIRST_LABELLING_READER))
}

/// The numbers of words and characters.
fn length(text: &Document) -> Option<[u64; 2]> {
    let origin = text.origin.as_ref()?;
    Some([origin.words_by_space?, origin.characters?.with_spaces])
}

/// A file that a later reader has read again can differ in its marks for headings, which are bytes but not characters.
fn are_equal(one: &Document, other: &Document) -> bool {
    let reader = |text: &Document| text.origin.as_ref().map(|origin| origin.reader);
    let is_reread = reader(one) != reader(other)
        && one.bytes != other.bytes
        && length(one).is_some()
        && length(one) == length(other);
    one.blocks == other.blocks || is_reread
}

//! A room in memory, in which each request is planned and applied at once.

mod conversion;
mod copies;
mod doubts;
mod open_doubts;
mod projects;
mod rounds;
mod versions;

use crate::identity::{Evidence, InDoubt, Intent};
use crate::migrate::is_own_field;
use crate::*;
use base::ids::{DocumentId, Hash, NodeId};
use base::time::Time;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Debug)]
struct Stored {
    name: String,
    words: String,
    added_at: Time,
    by: Option<(NodeId, String)>,
    values: Values,
    is_hidden: bool,
}

impl Stored {
    fn as_text(&self, id: DocumentId) -> Text<'_> {
        Text {
            id,
            name: &self.name,
            content: Hash::of(self.words.as_bytes()),
            bytes: self.words.len() as u64,
            words: Some(self.words.split_whitespace().count() as u64),
            added_at: self.added_at,
            is_temporary: false,
            by: self.by.as_ref().map(|(id, name)| Person { id: *id, name }),
            values: &self.values,
        }
    }
}

#[derive(Default)]
struct Shelf {
    texts: BTreeMap<DocumentId, Stored>,
    in_use: BTreeSet<DocumentId>,
}

impl Shelf {
    fn shown(&self) -> impl Iterator<Item = Text<'_>> {
        self.texts.iter().filter(|(_, text)| !text.is_hidden).map(|(id, text)| text.as_text(*id))
    }

    fn get_mut(&mut self, id: DocumentId) -> &mut Stored {
        self.texts.get_mut(&id).unwrap()
    }
}

impl Texts for Shelf {
    fn text(&self, id: DocumentId) -> Option<Text<'_>> {
        Some(self.texts.get(&id)?.as_text(id))
    }

    fn indexed(&self, key: IndexKey, limit: usize) -> Vec<DocumentId> {
        let has_key = |text: &Text<'_>| IndexKey::all(text.name, text.content).contains(&key);
        self.shown().filter(has_key).map(|text| text.id).take(limit).collect()
    }

    fn ids_after(&self, after: Option<DocumentId>, limit: usize) -> Vec<DocumentId> {
        self.shown().map(|text| text.id).filter(|id| Some(*id) > after).take(limit).collect()
    }

    fn spelling(&self, field: &str) -> Option<&str> {
        let mut names = self.shown().flat_map(|text| text.values.keys());
        names.find(|name| name.eq_ignore_ascii_case(field)).map(String::as_str)
    }

    fn is_in_use(&self, id: DocumentId) -> bool {
        self.in_use.contains(&id)
    }
}

impl TextsMut for Shelf {
    fn set_values(&mut self, id: DocumentId, values: Values) {
        self.get_mut(id).values = values;
    }

    fn rename(&mut self, id: DocumentId, name: &str) {
        self.get_mut(id).name = name.to_owned();
    }

    fn touch(&mut self, _: DocumentId) {}

    fn hide(&mut self, id: DocumentId) {
        self.get_mut(id).is_hidden = true;
    }

    fn show(&mut self, id: DocumentId) {
        self.get_mut(id).is_hidden = false;
    }

    fn erase(&mut self, id: DocumentId) {
        self.texts.remove(&id);
    }
}

/// An upload that has been planned, and not applied yet.
struct Planned {
    id: DocumentId,
    text: Stored,
    plan: Plan,
}

struct Room {
    catalogue: Catalogue,
    shelf: Shelf,
    /// Also the time in milliseconds.
    uploads: u16,
    /// Who makes the requests.
    member: (NodeId, String),
    rights: Rights,
}

fn member(number: u8) -> NodeId {
    NodeId::from_bytes([number; 10])
}

fn values(pairs: &[(&str, &str)]) -> Values {
    pairs.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect()
}

fn typed(pairs: &[(&str, &str)]) -> Fields {
    Origin::Typed.of(values(pairs))
}

impl Room {
    fn new() -> Room {
        let mut room = Room::of_level_7();
        room.catalogue.convert_to_identities(migrate::Findings::default(), &mut room.shelf);
        room
    }

    fn of_level_7() -> Room {
        let mut room = Room::of_earlier_level();
        room.convert();
        room
    }

    fn of_earlier_level() -> Room {
        Room {
            catalogue: Catalogue::default(),
            shelf: Shelf::default(),
            uploads: 0,
            member: (member(1), "Teacher".to_owned()),
            rights: Rights::All,
        }
    }

    fn convert(&mut self) {
        while self.catalogue.conversion() != migrate::Conversion::Complete {
            self.catalogue.convert_more(&mut self.shelf);
        }
    }

    fn now(&self) -> Time {
        Time::from_millis(self.uploads.into())
    }

    fn new_text(&mut self, name: &str, words: &str) -> (DocumentId, Stored) {
        self.uploads += 1;
        let mut id = [0; 10];
        id[..2].copy_from_slice(&self.uploads.to_be_bytes());
        let text = Stored {
            name: name.to_owned(),
            words: words.to_owned(),
            added_at: self.now(),
            by: Some(self.member.clone()),
            values: Values::new(),
            is_hidden: false,
        };
        (DocumentId::from_bytes(id), text)
    }

    fn plan(&mut self, name: &str, words: &str, upload: &Upload) -> Result<Planned, Refusal> {
        let (id, text) = self.new_text(name, words);
        let plan =
            Planner::new(&self.catalogue, &self.shelf, self.rights).upload(text.as_text(id), upload)?;
        Ok(Planned { id, text, plan })
    }

    /// `None` after a conflict.
    fn commit(&mut self, Planned { id, text, plan }: Planned) -> Option<Report> {
        let is_new = plan.report.upload == Some((id, Fate::Added));
        if !self.catalogue.admits(&plan.commit, is_new.then_some(id), &self.shelf) {
            return None;
        }
        if is_new {
            self.shelf.texts.insert(id, text);
        }
        let report = self.apply(plan);
        if is_new {
            self.catalogue.join_copies(id, &mut self.shelf);
        }
        Some(report)
    }

    fn apply(&mut self, plan: Plan) -> Report {
        let now = self.now();
        self.catalogue.apply(plan.commit, now, &mut self.shelf);
        plan.report
    }

    fn upload(&mut self, name: &str, words: &str, placement: Placement, fields: Fields) -> Report {
        let planned = self.plan(name, words, &Upload::new(placement, fields)).unwrap();
        self.commit(planned).unwrap()
    }

    /// The words of each stored text that an upload is asked about, with the evidence.
    fn asked(&mut self, name: &str, words: &str, placement: Placement) -> Vec<(String, Evidence)> {
        match self.plan(name, words, &Upload::new(placement, Fields::new())) {
            Err(Refusal::InDoubt(doubt)) => doubt
                .candidates
                .iter()
                .map(|old| (self.shelf.texts[&old.id].words.clone(), old.evidence))
                .collect(),
            planned => planned.map(|_| Vec::new()).unwrap(),
        }
    }

    /// Uploads a text of a room's download, with the fields that it had there.
    fn restore(&mut self, name: &str, words: &str, fields: &[(&str, &str)]) -> Report {
        let placement = Placement::File { file: Some(file_in_download(name, 0)), intent: Intent::Replace };
        let container = Container::Download;
        let upload = Upload { container, ..Upload::new(placement, Origin::Unknown.of(values(fields))) };
        let planned = self.plan(name, words, &upload).unwrap();
        self.commit(planned).unwrap()
    }

    /// Uploads a text that replaces its namesakes.
    fn add(&mut self, name: &str, words: &str) -> DocumentId {
        self.upload(name, words, Placement::File { file: None, intent: Intent::Replace }, Fields::new())
            .upload
            .unwrap()
            .0
    }

    fn edit(&mut self, edit: Edit) -> Result<Report, Refusal> {
        self.uploads += 1;
        let plan = Planner::new(&self.catalogue, &self.shelf, self.rights).edit(&edit)?;
        assert!(self.catalogue.admits(&plan.commit, None, &self.shelf));
        Ok(self.apply(plan))
    }

    /// Sets fields as the command `SetFields` does.
    fn set(&mut self, id: DocumentId, pairs: &[(&str, &str)]) {
        let known = &mut self.shelf.get_mut(id).values;
        let former = BTreeMap::from([(id, known.clone())]);
        known.extend(values(pairs));
        known.retain(|_, value| !value.is_empty());
        self.catalogue.fields_were_set(&BTreeMap::from([(id, values(pairs))]), &former, &mut self.shelf);
        self.catalogue.check_author(id, &mut self.shelf);
    }

    fn delete(&mut self, id: DocumentId) {
        let text = self.shelf.texts.remove(&id).unwrap();
        self.catalogue.withdraw(&text.as_text(id));
        self.catalogue.forget(id, &mut self.shelf);
    }

    /// The current texts, as `name: words field=value`.
    fn counted(&self) -> Vec<String> {
        let mut lines = Vec::new();
        for text in self.shelf.shown() {
            let is_current = if self.catalogue.has_identities() {
                self.catalogue.identity(text.id).is_none_or(|identity| identity.replaced_by.is_none())
            } else {
                !text.values.contains_key(migrate::REPLACED_BY)
            };
            assert_eq!(is_current, self.catalogue.is_current(text.id), "{}", text.name);
            if is_current {
                let mut line = format!("{}: {}", text.name, self.shelf.texts[&text.id].words);
                for (name, value) in text.values.iter().filter(|(name, _)| is_own_field(name)) {
                    line = format!("{line} {name}={value}");
                }
                lines.push(line);
            }
        }
        lines.sort();
        lines
    }

    fn words_of(&self, ids: &[DocumentId]) -> Vec<&str> {
        ids.iter().map(|id| self.shelf.texts[id].words.as_str()).collect()
    }

    fn trash(&self) -> Vec<TrashedText> {
        match self.catalogue.answer(&Query::Trash { after: None }, &self.shelf) {
            Answer::Trash(page) => page.texts,
            other => panic!("{other:?}"),
        }
    }
}

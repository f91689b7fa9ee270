//! Turns a request into one commit and a report.
//!
//! The planner reads the state only through the methods of this file, which record what they have found. A commit therefore expects all
//! that its plan depends on.

mod doubts;
mod projects;
mod rounds;
mod tables;
mod trash;
mod versions;

use crate::commit::Lookup;
use crate::records::{File, Place, Round};
use crate::{
    Catalogue, Commit, Container, Edit, Fate, Fields, IndexKey, Placement, Refusal, Report, Rights, Step,
    Text, Texts, Upload,
};
use base::ids::DocumentId;
use rows::labels::Label;
use std::collections::BTreeMap;
use words::Mode;

#[derive(Clone, Debug, PartialEq)]
pub struct Plan {
    pub commit: Commit,
    pub report: Report,
}

pub struct Planner<'a> {
    catalogue: &'a Catalogue,
    texts: &'a dyn Texts,
    rights: Rights,
    expected: BTreeMap<Lookup, u64>,
    steps: Vec<Step>,
    report: Report,
}

/// A text that may take the place of others: an upload, or one that is stored already.
struct Candidate<'a> {
    text: Text<'a>,
    fields: Fields,
    is_stored: bool,
    /// The label of the table from which it was read.
    table: Option<&'a Label>,
}

impl<'a> Planner<'a> {
    pub fn new(catalogue: &'a Catalogue, texts: &'a dyn Texts, rights: Rights) -> Planner<'a> {
        Planner {
            catalogue,
            texts,
            rights,
            expected: BTreeMap::new(),
            steps: Vec::new(),
            report: Report::default(),
        }
    }

    /// Plans the commit that goes with a new `text`. Its report says whether the text is to be added.
    pub fn upload(mut self, text: Text<'a>, upload: &'a Upload) -> Result<Plan, Refusal> {
        let fields = self.spelt(&upload.fields);
        let new = Candidate {
            text,
            fields,
            is_stored: self.texts.text(text.id).is_some(),
            table: upload.table.as_deref(),
        };
        if let Some(rules) = upload.word_rules.filter(|_| !text.is_temporary) {
            self.adopt_word_rules(rules);
        }

        let container = upload.container;
        let stands = match &upload.placement {
            Placement::Table(version) => return self.table(new, version, upload),
            Placement::Nowhere => return Ok(self.finish()),
            Placement::SavedAnswer { .. } => return self.check_manages().map(|()| self.finish()),
            _ if text.is_temporary => self.replace(&new, Vec::new()),
            Placement::File { file, intent } => self.place_file(&new, *file, *intent, container)?,
            Placement::Project { reading, part } => {
                match self.replace_part(&new, reading, part, container)? {
                    Some(stands) => stands,
                    None => return Ok(self.finish()),
                }
            }
            Placement::HandIn { round, pupil } => self.hand_in(&new, *round, pupil)?,
            Placement::DownloadedHandIn(origin) => self.restore_hand_in(&new, origin)?,
        };

        // A corrected name changes the labels, but not the text. A download may be older than that correction.
        if let Some(labels) = &upload.labels
            && self.catalogue.labels_of(stands) != Some(labels)
            && (stands == text.id
                || container != Container::Download
                    && self.text(stands).is_some_and(|stored| self.rights.cover(&stored)))
        {
            self.steps.push(Step::Label { text: stands, labels: labels.clone() });
        }

        // The file of a project may have been renamed.
        if let Some(label) = new.table.filter(|label| self.catalogue.label_of(stands) != Some(label))
            && (stands == text.id || matches!(upload.placement, Placement::Project { .. }))
        {
            // An old download has each row as a text, also those of the room's own tables.
            let is_uncompared = container == Container::Download && self.catalogue.tables().next().is_some();
            self.steps.push(Step::FromTable { text: stands, label: label.clone(), is_uncompared });
        }

        let fate = if stands == text.id { Fate::Added } else { Fate::Unchanged };
        self.report.upload = Some((stands, fate));
        Ok(self.finish())
    }

    pub fn edit(mut self, edit: &Edit) -> Result<Plan, Refusal> {
        if !matches!(edit, Edit::MakeCurrent(_) | Edit::Separate(_)) {
            self.check_manages()?;
        }

        match edit {
            Edit::MakeCurrent(ids) => self.make_current(ids)?,
            Edit::Separate(ids) => self.separate(ids)?,
            Edit::Recover(ids) => self.recover(ids)?,
            Edit::Erase(ids) => self.erase(ids)?,
            Edit::KeepTrashFor { days } => self.keep_trash_for(*days)?,
            Edit::OpenRound { name, key } => self.open_round(name, *key)?,
            Edit::SetRound { number, state } => self.set_round(*number, *state)?,
            Edit::Follow(folder) => self.follow(folder.clone())?,
            Edit::MoveFiles(moves) => self.move_files(moves)?,
            Edit::MissFiles(paths) => {
                for path in paths {
                    self.push_removal(Step::FileMissing(path.clone()))?;
                }
            }
            Edit::ReturnFiles(paths) => self.steps.extend(paths.iter().cloned().map(Step::FileReturned)),
            Edit::Adopt { reading, texts } => self.adopt(reading, texts),
            Edit::RecordMembers(texts) => self.record_members(texts),
            Edit::FinishFile(reading) => self.push_removal(Step::FileRead(reading.clone()))?,
            Edit::Answer { doubt, decision } => self.answer(*doubt, *decision)?,
            Edit::DismissMissing => self.dismiss_missing(),
            Edit::SetWordRules(rules) => self.set_word_rules(*rules),
            Edit::RecordComparisons(found) => self.steps.push(Step::Compared(found.clone())),
        }
        Ok(self.finish())
    }

    /// A room never gets an outdated revision of the rules, and one with the standard rules stores nothing.
    fn set_word_rules(&mut self, rules: Mode) {
        let rules = rules.current();
        self.steps.push(Step::WordRules((rules != Mode::default()).then_some(rules)));
    }

    /// A download brings its rules only into an empty room that has none, where they change no figure.
    fn adopt_word_rules(&mut self, rules: Mode) {
        let is_new_room = self.catalogue.own_word_rules.is_none() && self.texts.ids_after(None, 1).is_empty();
        if is_new_room && self.rights == Rights::All {
            self.set_word_rules(rules);
        }
    }

    fn finish(self) -> Plan {
        let commit = Commit { expected: self.expected.into_iter().collect(), steps: self.steps };
        Plan { commit, report: self.report }
    }

    fn check_manages(&self) -> Result<(), Refusal> {
        if self.rights == Rights::All { Ok(()) } else { Err(Refusal::NotPermitted) }
    }

    /// Adds a step that may move texts to the trash.
    fn push_removal(&mut self, step: Step) -> Result<(), Refusal> {
        let trashed = self.catalogue.trashed_by(&step);
        if let Some(text) = trashed.iter().find(|text| self.texts.is_in_use(**text)) {
            return Err(Refusal::InUse(*text));
        }
        self.report.trashed += trashed.len();
        self.steps.push(step);
        Ok(())
    }

    /// `Year` becomes `year` if other texts have that.
    fn spelt(&self, fields: &Fields) -> Fields {
        let mut spelt = Fields::new();
        for (name, field) in fields {
            spelt.insert(self.texts.spelling(name).unwrap_or(name).to_owned(), field.clone());
        }
        spelt
    }

    fn expect(&mut self, lookup: Lookup) {
        let found = self.catalogue.look_up(&lookup, self.texts);
        self.expected.insert(lookup, found);
    }

    /// After this, the text's entry and source may be read too. It may be in the trash.
    fn text(&mut self, id: DocumentId) -> Option<Text<'a>> {
        self.expect(Lookup::Text(id));
        self.texts.text(id)
    }

    /// The permanent texts with this key, apart from the candidate itself.
    fn indexed(&mut self, key: IndexKey, new: &Candidate<'_>) -> Vec<Text<'a>> {
        self.expect(Lookup::Indexed(key));
        let ids = self.texts.indexed(key, usize::MAX).into_iter().filter(|id| *id != new.text.id);
        ids.filter_map(|id| self.text(id)).filter(|text| !text.is_temporary).collect()
    }

    /// The latest version of each source at a place, apart from the candidate itself. It is in the trash only if all versions are.
    fn at_place(&mut self, place: Place, new: &Candidate<'_>) -> Vec<Text<'a>> {
        let mut latest = Vec::new();
        for source in self.catalogue.sources_at(&place) {
            let source = &self.catalogue.sources[&source];
            let id = self.catalogue.live_versions(source).pop().or(source.versions.last().copied());
            latest.extend(id.filter(|id| *id != new.text.id).and_then(|id| self.text(id)));
        }
        self.expect(Lookup::Place(place));
        latest
    }

    fn file(&mut self, path: &str) -> Option<File> {
        self.expect(Lookup::File(path.to_owned()));
        self.catalogue.files.get(path).copied()
    }

    fn round(&mut self, number: u32) -> Option<&'a Round> {
        self.expect(Lookup::Round(number));
        self.catalogue.rounds.get(&number)
    }
}

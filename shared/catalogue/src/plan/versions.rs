//! Plans the versions of texts: the steps by which one replaces others, and which of their fields it keeps.

use super::{Candidate, Planner};
use crate::fields::{Inheritance, Inherited, named};
use crate::identity::{DISTINCTIVE_WORDS_MIN, InDoubt, Intent, Rival, Subject, Verdict, decide};
use crate::records::Place;
use crate::relations::have_same_table;
use crate::{AUTHOR, Container, Fields, IndexKey, Origin, Refusal, Step, Text};
use base::ids::{DocumentId, Hash};
use base::paths::are_alike;

fn subject<'a>(text: &Text<'a>, file: Option<Hash>, fields: Fields) -> Subject<'a> {
    let is_short = text.words.is_none_or(|words| words < DISTINCTIVE_WORDS_MIN);
    Subject { name: text.name, file, content: Some(text.content), is_short, fields }
}

/// The methods that place a candidate return the text that stands for it.
impl<'a> Planner<'a> {
    pub(super) fn place_file(
        &mut self,
        new: &Candidate<'a>,
        file: Option<Hash>,
        intent: Intent,
        container: Container,
    ) -> Result<DocumentId, Refusal> {
        // A plan that reads nothing cannot conflict.
        let mut related = Vec::new();
        if intent != Intent::Add(InDoubt::KeepBoth) {
            if let Some(copy) = self.earlier_copy(new, container) {
                return Ok(copy);
            }
            related = self.with_name_or_file(new, file);
            related.extend(self.copies(new));
        }
        related.retain(|old| self.can_have_version(old, new));

        let rivals: Vec<Rival<'a>> = related.iter().map(|old| self.rival(old)).collect();
        match decide(&subject(&new.text, file, new.fields.clone()), intent, &rivals) {
            Verdict::Add { namesakes } => {
                self.report.kept = namesakes;
                related.clear();
            }
            Verdict::Succeed(earlier) => related.retain(|old| earlier.contains(&old.id)),
            Verdict::Ask(doubt) => return Err(Refusal::InDoubt(doubt)),
        }

        related.sort_by_key(|old| old.id);
        related.dedup_by_key(|old| old.id);
        let stands = self.replace(new, related);

        // A text that a download only repeats has come from somewhere else.
        if stands == new.text.id || container != Container::Download {
            self.record_file(stands, file);
        }
        Ok(stands)
    }

    fn rival(&self, text: &Text<'a>) -> Rival<'a> {
        Rival {
            id: text.id,
            subject: subject(text, self.catalogue.place_of(text.id).file(), self.catalogue.fields_of(text)),
            added_at: text.added_at,
            may_replace: self.rights.cover(text),
            shares_rows: false,
        }
    }

    /// A source takes over the place of its latest upload, as when its folder has moved. Only its project moves a project's text.
    pub(super) fn record_file(&mut self, text: DocumentId, file: Option<Hash>) {
        let is_of_project = |id: &DocumentId| self.catalogue.place_of(*id).path().is_some();
        if let Some(file) = file
            && self.catalogue.place_of(text).file() != Some(file)
            && !self.report.replaced.iter().chain([&text]).any(is_of_project)
        {
            self.steps.push(Step::Place { text, place: Place::File(file) });
        }
    }

    /// The texts and tables with the candidate's name, and the latest ones from its file.
    pub(super) fn with_name_or_file(&mut self, new: &Candidate<'a>, file: Option<Hash>) -> Vec<Text<'a>> {
        let mut found = self.indexed(IndexKey::of_name(new.text.name), new);
        found.retain(|old| old.name == new.text.name);
        if let Some(file) = file {
            let of_file = self.at_place(Place::File(file), new);
            found.extend(of_file.into_iter().filter(|old| old.name != new.text.name));
        }
        found
    }

    /// Whether the candidate could be the next version of an `old` text. Only its pupil replaces a hand-in.
    fn can_have_version(&self, old: &Text<'_>, new: &Candidate<'_>) -> bool {
        self.catalogue.is_current(old.id)
            && self.is_of_same_kind(old, new)
            && !matches!(self.catalogue.place_of(old.id), Place::HandIn { .. })
            && self.may_have_one_author(new, old)
    }

    /// The current texts of a stored candidate's name that it could be a version of.
    fn namesakes(&mut self, new: &Candidate<'a>) -> Vec<Text<'a>> {
        let mut namesakes = self.with_name_or_file(new, None);
        namesakes.retain(|old| self.can_have_version(old, new));
        namesakes
    }

    /// A table is replaced by a table, and a column by the same column.
    fn is_of_same_kind(&self, old: &Text<'_>, new: &Candidate<'_>) -> bool {
        self.catalogue.table(old.id).is_none() && have_same_table(self.catalogue.label_of(old.id), new.table)
    }

    fn stored(&self, text: Text<'a>) -> Candidate<'a> {
        let table = self.catalogue.label_of(text.id);
        Candidate { text, fields: self.catalogue.fields_of(&text), is_stored: true, table }
    }

    /// An essay that its author has added is replaced only in that name, or by the same member.
    pub(super) fn may_have_one_author(&self, new: &Candidate<'_>, old: &Text<'_>) -> bool {
        // Members with the same name get a suffix.
        let has_added = |text: &Text<'_>, author: &str| text.by.is_some_and(|by| by.name.starts_with(author));
        let is_same_member = new.text.by.map(|by| by.id) == old.by.map(|by| by.id);

        let new_author = named(&new.fields, AUTHOR).filter(|author| !author.value.is_empty());
        match (new_author, named(&self.catalogue.fields_of(old), AUTHOR)) {
            (Some(author), Some(known)) => known.is_or_was(&author.value),
            (Some(author), None) => is_same_member || !has_added(&new.text, &author.value),
            (None, Some(known)) => is_same_member || !has_added(old, &known.value),
            (None, None) => true,
        }
    }

    /// The texts with the candidate's content and name, unless they are someone else's.
    fn copies(&mut self, new: &Candidate<'a>) -> Vec<Text<'a>> {
        let mut copies = self.indexed(IndexKey::of_copy(new.text.name, new.text.content), new);
        copies.retain(|old| {
            old.content == new.text.content
                && are_alike(old.name, new.text.name)
                && self.is_of_same_kind(old, new)
                && self.may_have_one_author(new, old)
        });
        copies
    }

    /// A stored text that a download only repeats, and that has been corrected since or was handed in.
    fn earlier_copy(&mut self, new: &Candidate<'a>, container: Container) -> Option<DocumentId> {
        if container != Container::Download || new.is_stored {
            return None;
        }

        let copies = self.copies(new);
        let is_settled = |old: &Text<'_>| {
            !self.catalogue.is_current(old.id)
                || matches!(self.catalogue.place_of(old.id), Place::HandIn { .. })
        };

        // Its typed fields may have had any value at the time of the download.
        let has_had_fields = |old: &Text<'_>| {
            let known = self.catalogue.fields_of(old);
            typed(&new.fields).iter().all(|(name, field)| {
                named(&known, name)
                    .is_none_or(|known| known.origin == Origin::Typed || known.is_or_was(&field.value))
            })
        };
        let is_repeated = |old: &&Text<'_>| is_settled(old) && has_had_fields(old) && self.rights.cover(old);
        copies.iter().find(is_repeated).map(|old| old.id)
    }

    fn replace_if_certain(&mut self, new: &Candidate<'a>, mut rivals: Vec<Text<'a>>) -> DocumentId {
        // Nothing says whose essay this one replaces.
        let mut authors = rivals.iter().filter_map(|old| named(old.values, AUTHOR));
        let has_several_authors = authors.next().is_some_and(|first| authors.any(|other| other != first));

        for old in rivals.extract_if(.., |old| has_several_authors || !self.rights.cover(old)) {
            if old.content != new.text.content {
                self.report.kept.push(old.id);
            }
        }
        self.replace(new, rivals)
    }

    /// Outside projects, a field that was read from a name holds for as long as the name does, or until it is read again.
    pub(super) fn replace(&mut self, new: &Candidate<'a>, rivals: Vec<Text<'a>>) -> DocumentId {
        let is_read_again = new.fields.values().any(|field| field.origin == Origin::Read);
        let has_kept_name =
            |old: &Text<'_>| are_alike(old.name, new.text.name) || old.content == new.text.content;
        let has_same_name = rivals.iter().all(has_kept_name);
        let inheritance =
            Inheritance { keeps_read: has_same_name && !is_read_again, unknown_is_correction: false };
        self.replace_with(new, rivals, inheritance)
    }

    /// Makes the candidate the current version of all its `rivals`, unless one of them is equal to it.
    pub(super) fn replace_with(
        &mut self,
        new: &Candidate<'a>,
        mut rivals: Vec<Text<'a>>,
        inheritance: Inheritance,
    ) -> DocumentId {
        rivals.sort_by_key(|old| (old.added_at, old.id));
        let copy = rivals.iter().find(|old| old.content == new.text.content).copied();
        let current = copy.unwrap_or(new.text);
        rivals.retain(|old| old.content != new.text.content);

        // A client that has stored a copy knows its id, and may delete it again. It stays a text of its own.
        let stands = if new.is_stored { new.text } else { current };
        let ancestor = if stands.id == new.text.id { rivals.last().or(copy.as_ref()) } else { copy.as_ref() };
        let earlier = ancestor.map(|old| self.catalogue.fields_to_inherit(old)).unwrap_or_default();
        let heir = if stands.id == new.text.id && self.are_of_several_files(&rivals) {
            Inherited::nothing(&new.fields, &earlier)
        } else {
            inheritance.apply(&new.fields, &earlier)
        };
        if heir.fields != self.catalogue.fields_to_inherit(&stands) {
            self.steps.push(Step::Describe { text: stands.id, fields: heir.fields });
        }
        if stands.id == new.text.id {
            self.report.guessed_fields.extend(heir.guessed);
            self.report.fields_left_behind.extend(heir.left_behind);
        }

        // Each comes before the versions that its successor has so far, so the newest is first.
        for old in rivals.iter().rev() {
            self.steps.push(Step::Supersede { old: old.id, new: current.id });
        }
        self.report.replaced.extend(rivals.iter().map(|old| old.id));
        stands.id
    }

    /// Nothing then says whose fields belong to a text that replaces them all.
    fn are_of_several_files(&self, texts: &[Text<'_>]) -> bool {
        let places = texts.iter().map(|text| self.catalogue.place_of(text.id));
        let mut files = places.filter(|place| matches!(place, Place::File(_)));
        files.next().is_some_and(|first| files.any(|other| other != first))
    }

    /// A text that the client has named.
    fn own_text(&mut self, id: DocumentId) -> Result<Text<'a>, Refusal> {
        let text =
            self.text(id).filter(|_| self.catalogue.why_trashed(id).is_none()).ok_or(Refusal::NoText(id))?;
        if self.rights.cover(&text) { Ok(text) } else { Err(Refusal::NotPermitted) }
    }

    pub(super) fn make_current(&mut self, ids: &[DocumentId]) -> Result<(), Refusal> {
        for id in ids {
            let text = self.own_text(*id)?;
            let is_handed_in = matches!(self.catalogue.place_of(*id), Place::HandIn { .. });
            if !self.catalogue.is_current(*id) {
                self.restore(text);
            } else if !text.is_temporary && self.catalogue.table(*id).is_none() && !is_handed_in {
                let new = self.stored(text);
                let mut rivals = self.namesakes(&new);
                rivals.retain(|old| !ids.contains(&old.id) && !self.report.replaced.contains(&old.id));
                self.replace_if_certain(&new, rivals);
            }
        }
        Ok(())
    }

    fn restore(&mut self, text: Text<'a>) {
        let Some(current) = self.catalogue.versions_of(text.id).pop().and_then(|id| self.text(id)) else {
            return;
        };
        if !self.rights.cover(&current) {
            self.report.kept.push(current.id);
            return self.steps.push(Step::Separate(text.id));
        }
        if self.catalogue.has_left_table(&text, &current) {
            return self.steps.push(Step::Separate(text.id));
        }

        // A copy of the current version would go on counting.
        let counted = self.stored(current);
        let mut retired = self.namesakes(&counted);
        retired.retain(|copy| copy.content == current.content && self.rights.cover(copy));
        retired.push(current);
        for old in retired {
            self.steps.push(Step::Supersede { old: old.id, new: text.id });
            self.report.replaced.push(old.id);
        }
    }

    pub(super) fn separate(&mut self, ids: &[DocumentId]) -> Result<(), Refusal> {
        for id in ids {
            self.own_text(*id)?;
            self.steps.push(Step::Separate(*id));
        }
        Ok(())
    }
}

/// Those that do not merely repeat a name or an option.
fn typed(fields: &Fields) -> Fields {
    let mut typed = fields.clone();
    typed.retain(|_, field| field.origin != Origin::Read);
    typed
}

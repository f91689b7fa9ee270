//! Plans the changes of a project. None of them erases a text.

use super::{Candidate, Planner};
use crate::commit::Lookup;
use crate::fields::Inheritance;
use crate::records::{Folder, Member, Place, Reading, Why};
use crate::texts::digest;
use crate::withdrawal::digest_of_text;
use crate::{Container, EARLIER_VERSIONS_MAX, Move, Origin, Refusal, Step, Text, migrate};
use base::ids::{DocumentId, Hash};

impl<'a> Planner<'a> {
    pub(super) fn follow(&mut self, folder: Folder) -> Result<(), Refusal> {
        // A laptop's name can change, so only the path must agree.
        self.expect(Lookup::Folder);
        if self.catalogue.settings.folder.as_ref().is_some_and(|known| known.path != folder.path) {
            return Err(Refusal::OtherFolder);
        }
        self.steps.push(Step::Follow(folder));
        Ok(())
    }

    /// Returns the text that stands for the candidate, or `None` if that was withdrawn.
    pub(super) fn replace_part(
        &mut self,
        new: &Candidate<'a>,
        reading: &Reading,
        name: &str,
        container: Container,
    ) -> Result<Option<DocumentId>, Refusal> {
        self.check_manages()?;
        let (part, mut rivals) = self.find_part(new, reading, name, container);

        let has_equal = rivals.iter().any(|old| old.content == new.text.content);
        if !has_equal && self.stays_out(digest_of_text(&new.text, &reading.place_of(&part))) {
            return Ok(None);
        }

        // The file was read by rows before. That table goes to the trash once the file has been read.
        rivals.retain(|old| self.catalogue.table(old.id).is_none());

        // Someone has deleted all later versions, and these may have outdated fields.
        rivals.retain(|old| self.catalogue.why_trashed(old.id) != Some(Why::OldVersion));

        // Another file may have taken the name of a deleted one, so only its content brings a text back from the trash.
        let displaced: Vec<Text<'a>> = rivals.extract_if(.., |old| self.is_displaced(old, new)).collect();
        if rivals.is_empty() || !displaced.is_empty() {
            self.doubt_missing_texts(&displaced);
        }

        // A text that returns to its file brings its fields and versions.
        let mut versions = Vec::new();
        for old in &rivals {
            if self.catalogue.why_trashed(old.id).is_some() {
                self.recover_with_versions(old.id);
            }
            versions.extend(self.catalogue.versions_of(old.id));
        }

        // The same name and options give the same values as before, so any other value is a correction.
        let has_same_options = self
            .file(&reading.path)
            .and_then(|file| file.options)
            .is_none_or(|known| known == reading.options);
        let has_same_name = rivals.iter().all(|old| old.name == new.text.name);
        let inheritance =
            Inheritance { keeps_read: false, unknown_is_correction: has_same_options && has_same_name };
        let stands = self.replace_with(new, rivals.clone(), inheritance);
        self.steps.push(Step::PartRead { text: stands, part, reading: reading.clone() });
        if rivals.iter().any(|old| old.id == stands && old.name != new.text.name) {
            self.steps.push(Step::Rename { text: stands, name: new.text.name.to_owned() });
        }

        versions.retain(|version| *version != stands);
        self.trim(&versions);
        Ok(Some(stands))
    }

    /// Whether an `old` text is in the trash, and none of its versions has the candidate's content.
    fn is_displaced(&self, old: &Text<'_>, new: &Candidate<'_>) -> bool {
        let versions = self.catalogue.source_of(old.id).into_iter().flat_map(|source| &source.versions);
        let mut versions = versions.filter_map(|version| self.texts.text(*version));
        self.catalogue.why_trashed(old.id).is_some()
            && versions.all(|version| version.content != new.text.content)
    }

    /// Whether a person has deleted what has this digest.
    pub(super) fn is_withdrawn(&mut self, digest: Hash) -> bool {
        self.expect(Lookup::Withdrawn(digest));
        self.catalogue.withdrawn.contains_key(&digest)
    }

    /// Like [`Planner::is_withdrawn`], for the candidate itself. The report then says so.
    pub(super) fn stays_out(&mut self, digest: Hash) -> bool {
        self.report.is_withdrawn = self.is_withdrawn(digest);
        self.report.is_withdrawn
    }

    /// The candidate's place in its file, and the texts that are there. Where a name is not unique, only an equal text is the same one.
    fn find_part(
        &mut self,
        new: &Candidate<'a>,
        reading: &Reading,
        name: &str,
        container: Container,
    ) -> (String, Vec<Text<'a>>) {
        let mut namesakes = self.at_place(reading.place_of(name), new);

        // The conversion has taken each text of an archive for a file.
        let converted = format!("{}{name}", reading.path);
        if namesakes.is_empty()
            && !name.is_empty()
            && self.file(&converted).is_some_and(|file| file.content.is_none())
        {
            namesakes = self.at_place(Place::Project { path: converted, part: String::new() }, new);
        }

        // No name has a line break.
        let prefix = format!("{name}\n");
        let is_taken = |old: &Text<'_>| {
            old.content != new.text.content
                && self.catalogue.source_of(old.id).is_some_and(|old| old.seen_in == Some(reading.mark()))
        };
        let is_unique = match container {
            Container::None => true,
            Container::Archive => {
                namesakes.len() <= 1
                    && !namesakes.iter().any(is_taken)
                    && !self.catalogue.has_part_with(&reading.path, &prefix)
            }
            Container::Download => false,
        };
        if is_unique {
            return (name.to_owned(), namesakes);
        }

        let mut stated = new.fields.clone();
        stated.retain(|_, field| field.origin == Origin::Unknown);
        let part = format!("{prefix}{:x}", digest(&(new.text.content, stated)));
        let mut rivals = self.at_place(reading.place_of(&part), new);
        if rivals.is_empty() {
            let is_equal =
                |old: &Text<'_>| old.content == new.text.content && self.may_have_one_author(new, old);
            rivals.extend(namesakes.into_iter().find(is_equal));
        }
        (part, rivals)
    }

    /// Moves the oldest of some `earlier` versions to the trash. One that is being counted goes with the next version.
    pub(super) fn trim(&mut self, earlier: &[DocumentId]) {
        for &text in &earlier[..earlier.len().saturating_sub(EARLIER_VERSIONS_MAX)] {
            let _is_in_use = self.push_removal(Step::Trash { text, why: Why::OldVersion });
        }
    }

    pub(super) fn move_files(&mut self, moves: &[Move]) -> Result<(), Refusal> {
        let mut paths = Vec::new();
        for Move { from, to, content } in moves {
            // If the request is a repetition, the file has left its path, and may have been followed by another.
            let Some(file) = self.file(from) else { continue };
            if content.is_none() || file.content == *content {
                paths.push((from.clone(), to.clone()));
            } else if self.file(to).is_none_or(|arrived| arrived.content != *content) {
                return Err(Refusal::FilesChanged);
            }
        }
        self.push_removal(Step::FilesMoved(paths))
    }

    /// Texts that no longer exist are skipped.
    pub(super) fn adopt(&mut self, reading: &Reading, texts: &[DocumentId]) {
        for id in texts {
            let Some(text) = self.text(*id).filter(|_| self.catalogue.why_trashed(*id).is_none()) else {
                continue;
            };

            // It may have been renamed.
            let part = match self.catalogue.place_of(*id) {
                Place::Project { path, part } if *path == reading.path => part.clone(),
                _ => migrate::part_of(&text, reading, texts.len()).to_owned(),
            };
            self.steps.push(Step::PartRead { text: *id, part, reading: reading.clone() });

            let mut earlier = self.catalogue.versions_of(*id);
            earlier.pop();
            self.trim(&earlier);
        }
    }

    /// Texts that no longer exist are skipped.
    pub(super) fn record_members(&mut self, texts: &[(DocumentId, Vec<Member>)]) {
        for (text, members) in texts {
            if self.catalogue.members_of(*text) != members && self.text(*text).is_some() {
                self.steps.push(Step::InMembers { text: *text, members: members.clone() });
            }
        }
    }
}

impl Reading {
    pub(super) fn place_of(&self, part: &str) -> Place {
        Place::Project { path: self.path.clone(), part: part.to_owned() }
    }

    /// The path of a text inside this file, given the one by which the reader calls it. It stays the same when the file is renamed.
    pub fn part_of<'a>(&self, name: &'a str) -> &'a str {
        name.strip_prefix(&self.path).unwrap_or(name)
    }
}

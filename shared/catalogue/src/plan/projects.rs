//! Plans the changes of a project. None of them erases a text.

use super::{Candidate, Planner};
use crate::commit::Lookup;
use crate::fields::Inheritance;
use crate::records::{Folder, Place, Reading, Why};
use crate::released::has_successor;
use crate::{EARLIER_VERSIONS_MAX, Refusal, Step};
use base::ids::DocumentId;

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

    pub(super) fn replace_part(
        &mut self,
        new: &Candidate<'a>,
        reading: &Reading,
        part: &str,
    ) -> Result<DocumentId, Refusal> {
        self.check_manages()?;
        let mut rivals =
            self.at_place(Place::Project { path: reading.path.clone(), part: part.to_owned() }, new);

        // The conversion has taken each text of an archive for a file.
        let converted = format!("{}{part}", reading.path);
        if rivals.is_empty()
            && !part.is_empty()
            && self.file(&converted).is_some_and(|file| file.content.is_none())
        {
            rivals = self.at_place(Place::Project { path: converted, part: String::new() }, new);
        }

        // Someone has deleted all later versions, and these may have outdated fields.
        rivals.retain(|old| self.catalogue.why_trashed(old.id) != Some(Why::OldVersion));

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
        self.steps.push(Step::PartRead { text: stands, part: part.to_owned(), reading: reading.clone() });
        if rivals.iter().any(|old| old.id == stands && old.name != new.text.name) {
            self.steps.push(Step::Rename { text: stands, name: new.text.name.to_owned() });
        }

        versions.retain(|version| *version != stands);
        self.trim(&versions);
        Ok(stands)
    }

    /// Moves the oldest of some `earlier` versions to the trash. One that is being counted goes with the next version.
    fn trim(&mut self, earlier: &[DocumentId]) {
        for &text in &earlier[..earlier.len().saturating_sub(EARLIER_VERSIONS_MAX)] {
            let _is_in_use = self.push_removal(Step::Trash { text, why: Why::OldVersion });
        }
    }

    pub(super) fn move_files(&mut self, moves: &[(String, String)]) -> Result<(), Refusal> {
        // A request that is repeated must not let the file overwrite itself.
        let mut moves = moves.to_vec();
        moves.retain(|(from, _)| self.file(from).is_some());
        self.push_removal(Step::FilesMoved(moves))
    }

    /// Texts that no longer exist are skipped. The earlier versions of rows belong to no source, and go to the trash.
    pub(super) fn adopt(&mut self, reading: &Reading, texts: &[DocumentId]) {
        for id in texts {
            let Some(text) = self.text(*id).filter(|_| self.catalogue.why_trashed(*id).is_none()) else {
                continue;
            };
            if has_successor(text.values) && self.catalogue.is_current(*id) {
                let _is_in_use = self.push_removal(Step::Trash { text: *id, why: Why::OldVersion });
                continue;
            }

            // It may have been renamed.
            let part = match self.catalogue.place_of(*id) {
                Place::Project { path, part } if *path == reading.path => part.clone(),
                _ if texts.len() == 1 && !text.name.starts_with(&reading.path) => String::new(),
                _ => reading.part_of(text.name).to_owned(),
            };
            self.steps.push(Step::PartRead { text: *id, part, reading: reading.clone() });

            let mut earlier = self.catalogue.versions_of(*id);
            earlier.pop();
            self.trim(&earlier);
        }
    }
}

impl Reading {
    /// What tells a text from the others of this file, and stays the same when the file is renamed.
    pub fn part_of<'a>(&self, name: &'a str) -> &'a str {
        name.strip_prefix(&self.path).unwrap_or(name)
    }
}

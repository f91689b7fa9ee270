//! A project's folder, which its owner changes between two passes of the project.

use super::model::{Model, Source, Version};
use super::steps::Step;
use base::ids::{DocumentId, Hash};
use base::rng::Rng;
use catalogue::doubts::{Decision, OpenDoubt};
use catalogue::project::{Listing, Seen};
use node::identities::Identities;
use node::state_machine::Document;
use std::collections::BTreeMap;

const PATHS: [&str; 3] = ["letters/a", "letters/b", "letters/c"];

#[derive(Default)]
pub struct Folder {
    pub files: BTreeMap<&'static str, Version>,
    /// Those that are away for now, by the paths to which they will return.
    away: BTreeMap<&'static str, Version>,
    created: u32,
    /// A disk has been full, so the trash promises nothing.
    pub forgets_missing: bool,
    /// The source of each text that the project has sent. With these, its owner answers the room's doubts.
    pub sent: BTreeMap<DocumentId, Source>,
}

impl Folder {
    /// Makes one change, and returns the project's steps.
    pub fn change(&mut self, model: &mut Model, rng: &mut Rng) -> Vec<Step> {
        let [path, other] = [(); 2].map(|()| PATHS[rng.below(PATHS.len() as u64) as usize]);
        let Some(version) = self.files.get(path).copied() else { return self.fill(path, model, rng) };
        match rng.below(7) {
            0 | 1 => _ = self.files.insert(path, model.write(version.source)),
            2 | 3 if !self.away.contains_key(other) => {
                self.files.remove(path);
                if let Some(swapped) = self.files.insert(other, version) {
                    self.files.insert(path, swapped);
                }
            }
            // An empty folder would pass for a drive that is not mounted.
            4 if self.files.len() > 1 => {
                self.files.remove(path);
                self.away.insert(path, version);
                self.leave(version.source, model);
            }
            5 if !self.files.contains_key(other) && !self.away.contains_key(other) => {
                self.files.remove(path);
                self.leave(version.source, model);
                model.set_in_doubt(version.source, true);
                self.files.insert(other, model.write(version.source));
            }
            _ => return vec![Step::FindFile(version)],
        }
        vec![Step::Compare]
    }

    /// The text of a file is about to go to the trash.
    fn leave(&self, source: Source, model: &mut Model) {
        model.set_present(source, false);
        if self.forgets_missing {
            model.may_be_erased(source);
        }
    }

    /// A file returns, perhaps edited, or a person erases its text, or a new file is created, perhaps in place of a missing one.
    fn fill(&mut self, path: &'static str, model: &mut Model, rng: &mut Rng) -> Vec<Step> {
        let version = match (self.away.remove(path), rng.below(5)) {
            (Some(version), 0) => {
                model.may_be_erased(version.source);
                return vec![Step::FindInTrash(path)];
            }
            (Some(version), 1) => {
                model.set_in_doubt(version.source, true);
                model.write(version.source)
            }
            (Some(version), 2 | 3) => version,
            _ => {
                self.created += 1;
                model.write(Source::File(self.created))
            }
        };
        self.files.insert(path, version);
        vec![Step::Compare]
    }

    /// The owner knows which file is which.
    pub fn decide(&self, doubt: &OpenDoubt) -> Decision {
        let source = self.sent.get(&doubt.id);
        let successor =
            doubt.candidates.iter().find(|(id, _)| source.is_some() && self.sent.get(id) == source);
        successor.map_or(Decision::No, |(id, _)| Decision::Yes(Some(*id)))
    }

    pub fn listing(&self) -> Listing {
        let files =
            self.files.iter().map(|(path, version)| ((*path).to_owned(), Seen::Content(version.block())));
        Listing { files: files.collect(), closed_folders: Vec::new() }
    }

    pub fn options() -> Hash {
        Hash::of(&[])
    }

    /// Whether exactly the files count, each under its name.
    pub fn check_mirrored(
        &self,
        model: &Model,
        texts: &[Document],
        identities: &Identities,
    ) -> Result<(), String> {
        let current = texts
            .iter()
            .filter(|text| PATHS.contains(&text.name.as_str()) && !identities.is_earlier(text.id));
        let mut room: Vec<(&str, Option<Version>)> =
            current.map(|text| (text.name.as_str(), model.version_of(text))).collect();
        room.sort_unstable();

        let is_equal = room.into_iter().eq(self.files.iter().map(|(path, version)| (*path, Some(*version))));
        if is_equal { Ok(()) } else { Err("the project's room differs from its folder".to_owned()) }
    }
}

//! What the room should hold. It knows nothing of the catalogue: each text's content says which version of which source it is.

use base::ids::{DocumentId, Hash};
use bytes::Bytes;
use node::identities::Identities;
use node::state_machine::{Document, StateMachine, TextFields};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// The typed field. Its value names the source on which it was typed.
pub const MARK: &str = "mark";

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Source {
    Essay(u32),
    Pupil(u32),
    File(u32),
}

impl fmt::Display for Source {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Source::Essay(number) => write!(f, "essay {number}"),
            Source::Pupil(number) => write!(f, "hand-in {number}"),
            Source::File(number) => write!(f, "file {number}"),
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Version {
    pub source: Source,
    /// From 1.
    pub number: u32,
}

impl Version {
    pub fn content(self) -> Bytes {
        format!("draft {} of {}", self.number, self.source).into()
    }

    pub fn block(self) -> Hash {
        Hash::of(&self.content())
    }
}

/// What clients have been told about one source.
#[derive(Clone, Debug, Default)]
pub struct Known {
    /// The number of the latest version that was written.
    written: u32,
    /// The versions that were acknowledged, and that nobody has erased.
    stored: BTreeSet<u32>,
    /// Whether its mark was acknowledged.
    is_marked: bool,
    /// Whether one of its versions certainly counts.
    is_present: bool,
    /// Whether its file has another content or path, and nobody has yet told the room that it is the same source.
    is_in_doubt: bool,
    /// A restore has undone some of its history, so the room can only guess which file is which.
    is_uncertain: bool,
    /// Grows whenever the model demands less of it.
    revision: u32,
}

/// The model at the start of a read.
pub type Promises = BTreeMap<Source, Known>;

#[derive(Default)]
pub struct Model {
    sources: Promises,
    versions: BTreeMap<Hash, Version>,
}

impl Model {
    fn known(&mut self, source: Source) -> &mut Known {
        self.sources.entry(source).or_default()
    }

    pub fn write(&mut self, source: Source) -> Version {
        self.known(source).written += 1;
        let version = Version { source, number: self.known(source).written };
        self.versions.insert(version.block(), version);
        version
    }

    pub fn stored(&mut self, version: Version) {
        self.known(version.source).stored.insert(version.number);
        self.known(version.source).is_present = true;
    }

    pub fn marked(&mut self, source: Source) {
        self.known(source).is_marked = true;
    }

    pub fn is_marked(&self, source: Source) -> bool {
        self.sources.get(&source).is_some_and(|known| known.is_marked)
    }

    /// Until the project's doubts have been answered, the source may count without its mark.
    pub fn set_in_doubt(&mut self, source: Source, is_in_doubt: bool) {
        self.known(source).is_in_doubt = is_in_doubt;
        self.known(source).revision += u32::from(is_in_doubt);
    }

    pub fn set_present(&mut self, source: Source, is_present: bool) {
        self.known(source).is_present = is_present;
        self.known(source).revision += u32::from(!is_present);
    }

    /// A person erases the source, or a full disk may have made the leader erase it.
    pub fn may_be_erased(&mut self, source: Source) {
        let known = self.known(source);
        known.stored.clear();
        known.is_marked = false;
        known.revision += 1;
    }

    /// A full disk may make the leader erase the files whose texts are in the trash.
    pub fn trash_may_be_erased(&mut self) {
        let is_trashed = |(source, known): &(&Source, &Known)| {
            matches!(source, Source::File(_)) && (!known.is_present || known.is_in_doubt)
        };
        let trashed: Vec<Source> =
            self.sources.iter().filter(is_trashed).map(|(source, _)| *source).collect();
        for source in trashed {
            self.may_be_erased(source);
        }
    }

    pub fn version_of(&self, text: &Document) -> Option<Version> {
        self.versions.get(&text.blocks.first()?.hash).copied()
    }

    pub fn promises(&self) -> Promises {
        self.sources.clone()
    }

    /// Whether a list of texts can be that of one moment since the model had these `promises`.
    pub fn check_read(
        &self,
        promises: &Promises,
        texts: &[Document],
        fields: &BTreeMap<DocumentId, TextFields>,
        identities: &Identities,
    ) -> Result<(), String> {
        let mut counted = BTreeMap::<Source, Vec<(u32, bool)>>::new();
        for text in texts {
            let Some(Version { source, number }) = self.version_of(text) else { continue };
            let mark = fields.get(&text.id).and_then(|fields| fields.get(MARK));

            // A restore can bring back a file as it was before it left. A later file at its path then looks like an edit.
            let is_uncertain = |(known, state): (&Source, &Known)| {
                state.is_uncertain && (*known == source || Some(&known.to_string()) == mark)
            };
            if let Some(mark) =
                mark.filter(|mark| **mark != source.to_string() && !self.sources.iter().any(is_uncertain))
            {
                return Err(format!("a field that was typed for {mark} is on {source}"));
            }
            if !identities.is_earlier(text.id) {
                counted.entry(source).or_default().push((number, mark.is_some()));
            }
        }

        for (source, now) in self.sources.iter().filter(|(_, known)| !known.is_uncertain) {
            let promised = promises.get(source).filter(|then| then.revision == now.revision);
            let latest = promised.and_then(|then| then.stored.last()).copied().unwrap_or(0);
            match counted.get(source).map_or(&[][..], Vec::as_slice) {
                [_, _, ..] => return Err(format!("a read has counted two versions of {source}")),
                [] if promised.is_some_and(|then| then.is_present) => {
                    return Err(format!("a read has counted no version of {source}"));
                }
                [(number, _)] if *number < latest => {
                    return Err(format!("a read has counted draft {number} of {source} instead of {latest}"));
                }
                [(_, false)] if promised.is_some_and(|then| then.is_marked && !then.is_in_doubt) => {
                    return Err(format!("{source} has lost its typed field"));
                }
                _ => {}
            }
        }
        Ok(())
    }

    /// With `may_evict`, a project's earlier versions can be gone.
    fn kept(&self, may_evict: bool) -> impl Iterator<Item = Version> {
        self.sources.iter().flat_map(move |(&source, known)| {
            let is_expendable = may_evict && matches!(source, Source::File(_));
            let is_kept = move |number: &&u32| {
                !is_expendable || known.is_present && known.stored.last() == Some(*number)
            };
            known.stored.iter().filter(is_kept).map(move |&number| Version { source, number })
        })
    }

    pub fn blocks(&self, may_evict: bool) -> impl Iterator<Item = Hash> {
        self.kept(may_evict).map(Version::block)
    }

    /// Whether all that was acknowledged is still in the room or in its trash.
    pub fn check_nothing_erased(&self, machine: &StateMachine, may_evict: bool) -> Result<(), String> {
        let stored: BTreeSet<Version> =
            machine.all_texts().filter_map(|text| self.version_of(text)).collect();
        match self.kept(may_evict).find(|version| !stored.contains(version)) {
            Some(Version { source, number }) => {
                Err(format!("draft {number} of {source} was erased, although nobody deleted it"))
            }
            None => Ok(()),
        }
    }

    /// Gives up what the first state of a restored or recovered cluster lacks. All that it has must stay.
    pub fn continue_from(&mut self, machine: &StateMachine) {
        let stored: BTreeSet<Version> =
            machine.all_texts().filter_map(|text| self.version_of(text)).collect();
        for (&source, known) in &mut self.sources {
            known.stored.retain(|&number| stored.contains(&Version { source, number }));
            known.is_present &= !known.stored.is_empty();
            known.is_marked &= known.is_present;
            known.is_uncertain |= matches!(source, Source::File(_));
            known.revision += 1;
        }
    }
}

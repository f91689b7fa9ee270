//! What clients can read of the catalogue, beyond the lists of texts and fields.

use crate::doubts::OpenDoubts;
use crate::fields::named;
use crate::records::{File, Folder, Member, Place, Pupil, Round, SourceId, Why};
use crate::{AUTHOR, BATCH_MAX, Catalogue, Texts, migrate};
use base::collections::set_of;
use base::ids::{DocumentId, Hash};
use base::time::Time;
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::ops::Bound;
use words::Mode;

/// Files are small, and a project lists all of them for each comparison.
const FILES_PER_PAGE: usize = 16 * BATCH_MAX;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Query {
    /// A page of the trash, newest first. It continues after a [`TrashedText`]'s `since` and `id`.
    Trash {
        after: Option<(Time, DocumentId)>,
    },
    Rounds,
    /// The current texts of a round.
    HandIns {
        round: u32,
    },
    /// A page of the project's files, by their paths.
    Files {
        after: Option<String>,
    },
    /// The current texts of one of these files.
    TextsOfFile(String),
    /// The current texts that were read from some members of such a file.
    TextsOfMembers {
        path: String,
        members: Vec<Member>,
    },
    /// The current texts and tables that were read from a file outside a project, by the digest of its path.
    TextsOfSource(Hash),
    /// What was left out of a transcript.
    Labels(DocumentId),
    /// The earlier versions of a current text that are not in the trash.
    EarlierVersions(DocumentId),
    /// What the project has to ask.
    Doubts,
    /// The word rules of each count and question that names none.
    WordRules,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Answer {
    Trash(TrashPage),
    /// By their numbers.
    Rounds(Vec<Round>),
    HandIns(Vec<HandIn>),
    Files {
        folder: Option<Folder>,
        files: Vec<(String, File)>,
        has_more: bool,
    },
    Texts(Vec<DocumentId>),
    Labels(Option<Bytes>),
    Doubts(OpenDoubts),
    WordRules(Mode),
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct TrashPage {
    /// How long texts stay.
    pub days: u16,
    /// The number of texts on all pages.
    pub total: usize,
    pub texts: Vec<TrashedText>,
    pub has_more: bool,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct TrashedText {
    pub id: DocumentId,
    /// That of its latest version, so that one name stands for all.
    pub name: String,
    pub bytes: u64,
    pub added_at: Time,
    pub since: Time,
    pub why: Why,
    /// Whether its source has a later version.
    pub is_earlier_version: bool,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct HandIn {
    pub id: DocumentId,
    pub name: String,
    pub added_at: Time,
    pub pupil: Pupil,
    /// The name that the pupil typed, unless a teacher has corrected it.
    pub author: String,
}

impl HandIn {
    /// Finds the text that a hand-in of this pupil would replace. The name may be the one that was typed, or a teacher's correction.
    pub fn position_of(pupil: &Pupil, texts: &[HandIn]) -> Option<usize> {
        let as_typed = texts.iter().position(|text| text.pupil == *pupil);
        as_typed
            .or_else(|| texts.iter().position(|text| Pupil::new(text.pupil.browser, &text.author) == *pupil))
    }
}

impl Catalogue {
    pub fn answer(&self, query: &Query, texts: &dyn Texts) -> Answer {
        match query {
            Query::Trash { after } => Answer::Trash(self.trash_page(*after, texts)),
            Query::Rounds => Answer::Rounds(self.rounds.values().cloned().collect()),
            Query::HandIns { round } => Answer::HandIns(self.hand_ins(*round, texts)),
            Query::Files { after } => {
                let start = after.as_ref().map_or(Bound::Unbounded, Bound::Excluded);
                let mut later = self.files.range::<String, _>((start, Bound::Unbounded));
                let files =
                    later.by_ref().take(FILES_PER_PAGE).map(|(path, file)| (path.clone(), *file)).collect();
                Answer::Files {
                    folder: self.settings.folder.clone(),
                    files,
                    has_more: later.next().is_some(),
                }
            }
            Query::Doubts => Answer::Doubts(self.open_doubts(texts)),
            Query::WordRules => Answer::WordRules(self.word_rules()),
            Query::Labels(text) => Answer::Labels(self.labels_of(*text).cloned()),
            Query::EarlierVersions(text) => {
                let mut versions = self.versions_of(*text);
                Answer::Texts(if versions.pop() == Some(*text) { versions } else { Vec::new() })
            }
            Query::TextsOfFile(path) => Answer::Texts(self.current_texts(self.sources_in_file(path))),
            Query::TextsOfMembers { path, members } => {
                let members = set_of(members.iter().copied());
                let is_inside = |text: &DocumentId| match self.members_of(*text) {
                    [] => migrate::members_at(self.place_of(*text)).iter().any(|it| members.contains(it)),
                    recorded => recorded.iter().any(|it| members.contains(it)),
                };
                Answer::Texts(
                    self.current_texts(self.sources_in_file(path)).into_iter().filter(is_inside).collect(),
                )
            }
            Query::TextsOfSource(file) => {
                Answer::Texts(self.current_texts(self.sources_at(&Place::File(*file))))
            }
        }
    }

    fn current_texts(&self, sources: Vec<SourceId>) -> Vec<DocumentId> {
        sources.iter().filter_map(|source| self.live_versions(&self.sources[source]).pop()).collect()
    }

    fn trash_page(&self, after: Option<(Time, DocumentId)>, texts: &dyn Texts) -> TrashPage {
        let mut older =
            self.trash.range((Bound::Unbounded, after.map_or(Bound::Unbounded, Bound::Excluded))).rev();
        let describe = |&(since, id): &(Time, DocumentId)| {
            let text = texts.text(id)?;
            let latest = texts.text(*self.source_of(id)?.versions.last()?)?;
            Some(TrashedText {
                id,
                name: latest.name.to_owned(),
                bytes: text.bytes,
                added_at: text.added_at,
                since,
                why: self.why_trashed(id)?,
                is_earlier_version: latest.id != id,
            })
        };

        let page = older.by_ref().take(BATCH_MAX).filter_map(describe).collect();
        TrashPage {
            days: self.settings.trash_days,
            total: self.trash.len(),
            texts: page,
            has_more: older.next().is_some(),
        }
    }

    fn hand_ins(&self, round: u32, texts: &dyn Texts) -> Vec<HandIn> {
        let mut hand_ins = Vec::new();
        for source in self.sources_in_round(round) {
            let source = &self.sources[&source];
            let current = self.live_versions(source).pop().and_then(|id| texts.text(id));
            if let (Some(text), Place::HandIn { pupil, .. }) = (current, &source.place) {
                hand_ins.push(HandIn {
                    id: text.id,
                    name: text.name.to_owned(),
                    added_at: text.added_at,
                    pupil: pupil.clone(),
                    author: named(text.values, AUTHOR).cloned().unwrap_or_default(),
                });
            }
        }
        hand_ins
    }
}

//! Decides which stored text or table a file is a version of. See `docs/fields.md#sources-and-versions`.
//!
//! What is known decides: the place of a file, equal content, and the fields that a person has given. Anything else is only evidence,
//! which leads to a [`Doubt`] for the user to resolve. [`decide`] serves texts and tables alike.

use crate::fields::{contradict, named};
use crate::{Fields, Origin, Place};
use base::ids::{DocumentId, Hash};
use base::paths::{are_alike, last_part};
use base::time::Time;
use serde::{Deserialize, Serialize};
use std::cmp::Reverse;
use std::fmt;

/// Two people can write the same text independently if it has fewer words.
pub const DISTINCTIVE_WORDS_MIN: u64 = 20;

/// What a client wants its file to do to the stored texts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Intent {
    /// The file replaces nothing, and gets its own id even if it is a copy.
    Add(InDoubt),
    /// The file replaces the text of its own source.
    Follow(InDoubt),
    /// The file replaces the text of its own source, or else the one candidate, or else the one namesake.
    Replace,
    /// The file replaces this text of its name.
    ReplaceThis(DocumentId),
}

/// What happens to a file that may be a version of a stored text.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum InDoubt {
    Ask,
    KeepBoth,
}

/// What is known of a new or a stored text.
#[derive(Clone, Debug)]
pub struct Subject<'a> {
    pub name: &'a str,
    /// The digest of its file's path, if that is known.
    pub file: Option<Hash>,
    /// `None` while its file is still being read.
    pub content: Option<Hash>,
    /// Whether it has fewer than [`DISTINCTIVE_WORDS_MIN`] words.
    pub is_short: bool,
    pub fields: Fields,
}

/// A text or table that counts, and of which the new one may be a version.
#[derive(Clone, Debug)]
pub struct Rival<'a> {
    pub id: DocumentId,
    pub subject: Subject<'a>,
    pub added_at: Time,
    /// Whether the client may replace it.
    pub may_replace: bool,
    /// Whether both are tables, with most of the smaller one's distinctive rows in common.
    pub shares_rows: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// The file is a source of its own. These namesakes go on counting, although nobody has asked for that.
    Add {
        namesakes: Vec<DocumentId>,
    },
    /// The file is the next version of the first of these texts, or equal to it. The others are copies of the first.
    Succeed(Vec<DocumentId>),
    Ask(Doubt),
}

/// A file that was not stored, because it may be a version of a stored text.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Doubt {
    /// The name of the new text.
    pub name: String,
    /// The list has one of each set of copies. It is empty only if a project's file has changed since its table was deleted.
    pub candidates: Vec<Candidate>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Candidate {
    pub id: DocumentId,
    pub name: String,
    pub evidence: Evidence,
    pub may_replace: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Evidence {
    SameFile,
    SameName,
    SharedRows,
}

impl Doubt {
    /// Whether [`Intent::Replace`] would resolve it.
    pub fn can_replace(&self) -> bool {
        matches!(&self.candidates[..], [only] if only.may_replace)
    }
}

impl fmt::Display for Doubt {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} may be a new version of ", self.name)?;
        let Candidate { name, evidence, may_replace, .. } = match &self.candidates[..] {
            [] => return write!(f, "a table that was deleted"),
            [only] => only,
            several => return write!(f, "any of {} stored texts", several.len()),
        };

        write!(f, "the stored {name}")?;
        match evidence {
            Evidence::SameFile => write!(f, ", which is from the same file")?,
            Evidence::SameName => {}
            Evidence::SharedRows => write!(f, ", which has many of the same rows")?,
        }
        if !may_replace {
            write!(f, ". This upload may not replace that")?;
        }
        Ok(())
    }
}

impl Place {
    /// The digest of its absolute path. A project knows only relative ones.
    pub fn file(&self) -> Option<Hash> {
        match self {
            Place::File(file) => Some(*file),
            Place::Loose | Place::Project { .. } | Place::HandIn { .. } => None,
        }
    }
}

impl Subject<'_> {
    fn has_same_file(&self, other: &Subject<'_>) -> bool {
        self.file.is_some() && self.file == other.file
    }

    fn has_other_file(&self, other: &Subject<'_>) -> bool {
        self.file.zip(other.file).is_some_and(|(own, theirs)| own != theirs)
    }

    fn has_same_content(&self, other: &Subject<'_>) -> bool {
        self.content.is_some() && self.content == other.content
    }

    /// The fields that do not merely repeat a name or an option. Those in a room's download, whose origin is unknown, say something about
    /// the source only if it has a place.
    fn given_fields(&self) -> Fields {
        let mut given = self.fields.clone();
        given.retain(|_, field| match field.origin {
            Origin::Typed | Origin::Corrected(_) => true,
            Origin::Unknown => self.file.is_some(),
            Origin::Read => false,
        });
        given
    }

    fn is_copy_of(&self, other: &Subject<'_>) -> bool {
        let may_be_chance = self.is_short && self.has_other_file(other);
        self.has_same_content(other)
            && (self.has_same_file(other) || are_alike(self.name, other.name) && !may_be_chance)
            && !contradict(&self.given_fields(), &other.fields)
    }

    fn evidence(&self, rival: &Rival<'_>) -> Option<Evidence> {
        let old = &rival.subject;
        // Many folders have a `notes.txt`. A name with its folder suggests that the folder has moved.
        let is_name_telling = !self.has_other_file(old) || self.name.contains('/');
        if rival.may_replace && self.has_same_file(old) {
            Some(Evidence::SameFile)
        } else if rival.shares_rows {
            Some(Evidence::SharedRows)
        } else if rival.may_replace && self.is_other_namesake(old) && is_name_telling {
            Some(Evidence::SameName)
        } else {
            None
        }
    }

    fn is_other_namesake(&self, other: &Subject<'_>) -> bool {
        self.name == other.name && !self.has_same_content(other)
    }
}

/// Decides what the `new` text does to the `rivals`, which must include all with its name or its file.
pub fn decide(new: &Subject<'_>, intent: Intent, rivals: &[Rival<'_>]) -> Verdict {
    let add = Verdict::Add { namesakes: Vec::new() };
    if intent == Intent::Add(InDoubt::KeepBoth) {
        return add;
    }

    let mut rivals: Vec<&Rival<'_>> = rivals.iter().collect();
    rivals.sort_by_key(|rival| Reverse((rival.added_at, rival.id)));
    let given = new.given_fields();
    let mut compatible = rivals.clone();
    compatible.retain(|rival| !contradict(&given, &rival.subject.fields));

    let chosen = rivals.iter().find(|rival| intent == Intent::ReplaceThis(rival.id) && rival.may_replace);
    let copy = compatible.iter().find(|rival| rival.may_replace && new.is_copy_of(&rival.subject));
    if let Some(known) = chosen.copied().or_else(|| own_source(new, &compatible)).or(copy.copied()) {
        return match intent {
            Intent::Add(_) if new.has_same_content(&known.subject) => add,
            Intent::Add(_) => ask(new, &[(known, Evidence::SameFile)]),
            Intent::Follow(_) | Intent::Replace | Intent::ReplaceThis(_) => succeed(known, &rivals),
        };
    }
    if intent == Intent::Follow(InDoubt::KeepBoth) {
        return add;
    }

    // Someone else's table matters only if the client has none that may be meant.
    if compatible.iter().any(|rival| rival.may_replace && new.evidence(rival).is_some()) {
        compatible.retain(|rival| rival.may_replace);
    }
    let mut candidates = distinct(&compatible, &|rival| new.evidence(rival));
    if intent == Intent::Replace {
        // The user insists, so given fields are corrections, and any namesake will do.
        for evidence in [Evidence::SameFile, Evidence::SameName] {
            let applies = |rival: &Rival<'_>| match evidence {
                Evidence::SameFile => new.has_same_file(&rival.subject),
                Evidence::SameName | Evidence::SharedRows => new.name == rival.subject.name,
            };
            if candidates.is_empty() {
                candidates =
                    distinct(&rivals, &|rival| (rival.may_replace && applies(rival)).then_some(evidence));
            }
        }
    }

    match candidates[..] {
        [] => {
            let namesakes = rivals.iter().filter(|rival| new.is_other_namesake(&rival.subject));
            Verdict::Add { namesakes: namesakes.map(|rival| rival.id).collect() }
        }
        [(only, _)] if intent == Intent::Replace && only.may_replace => succeed(only, &rivals),
        _ => ask(new, &candidates),
    }
}

/// The text that is known to have come from the new one's file. The `rivals` are sorted, the newest first.
fn own_source<'a>(new: &Subject<'_>, rivals: &[&'a Rival<'a>]) -> Option<&'a Rival<'a>> {
    let mut own = rivals.to_vec();
    own.retain(|rival| rival.may_replace && new.has_same_file(&rival.subject));
    if let Some(equal) = own.iter().find(|rival| new.has_same_content(&rival.subject)) {
        return Some(equal);
    }

    // Whoever has renamed a text may want to keep it.
    own.retain(|rival| last_part(rival.subject.name) == last_part(new.name));

    // Reports of several days share their file. Only one with exactly the given fields is certain to be meant.
    let fields: Vec<Fields> = own.iter().map(|rival| rival.subject.given_fields()).collect();
    if fields.iter().any(|one| fields.iter().any(|other| contradict(one, other))) {
        let given = new.given_fields();
        own.retain(|rival| have_same_names(&rival.subject.given_fields(), &given));
    }

    // After "Keep both", the file is that of the later upload.
    own.first().copied()
}

fn have_same_names(one: &Fields, other: &Fields) -> bool {
    one.len() == other.len() && one.keys().all(|name| named(other, name).is_some())
}

/// The rivals against which there is `evidence`, without their copies.
fn distinct<'a>(
    rivals: &[&'a Rival<'a>],
    evidence: &dyn Fn(&Rival<'_>) -> Option<Evidence>,
) -> Vec<(&'a Rival<'a>, Evidence)> {
    let mut found: Vec<(&Rival<'_>, Evidence)> = Vec::new();
    for rival in rivals {
        if let Some(evidence) = evidence(rival)
            && !found.iter().any(|(known, _)| known.subject.is_copy_of(&rival.subject))
        {
            found.push((rival, evidence));
        }
    }
    found
}

/// A copy of the replaced text would go on counting, so it is replaced too.
fn succeed(known: &Rival<'_>, rivals: &[&Rival<'_>]) -> Verdict {
    let is_copy = |rival: &&&Rival<'_>| {
        rival.id != known.id && rival.may_replace && known.subject.is_copy_of(&rival.subject)
    };
    let copies = rivals.iter().filter(is_copy).map(|rival| rival.id);
    Verdict::Succeed([known.id].into_iter().chain(copies).collect())
}

fn ask(new: &Subject<'_>, candidates: &[(&Rival<'_>, Evidence)]) -> Verdict {
    let candidate = |(rival, evidence): &(&Rival<'_>, Evidence)| Candidate {
        id: rival.id,
        name: rival.subject.name.to_owned(),
        evidence: *evidence,
        may_replace: rival.may_replace,
    };
    Verdict::Ask(Doubt { name: new.name.to_owned(), candidates: candidates.iter().map(candidate).collect() })
}

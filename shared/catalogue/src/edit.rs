//! What clients ask for, and what they are told.

use crate::doubts::Decision;
use crate::identity::{Doubt, InDoubt, Intent};
use crate::migrate::Comparison;
use crate::records::{Folder, Member, Pupil, Reading, Round, RoundKey, RoundState};
use crate::{Fields, ROUNDS_MAX, TableVersion, Text};
use base::ids::{DocumentId, Hash, NodeId};
use bytes::Bytes;
use rows::CopiedRows;
use rows::labels::Label;
use serde::{Deserialize, Serialize};
use words::Mode;

/// Which texts a client may change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Rights {
    /// It manages the room.
    All,
    /// Those that it has added. `None`: it has not proven who it is.
    Own(Option<NodeId>),
}

impl Rights {
    pub(crate) fn cover(self, text: &Text<'_>) -> bool {
        self.cover_member(text.by.map(|by| by.id))
    }

    /// Whether they allow changes to what this member has added.
    pub fn cover_member(self, member: Option<NodeId>) -> bool {
        match self {
            Rights::All => true,
            Rights::Own(me) => me.is_some() && me == member,
        }
    }
}

/// What a client knows of a text that it uploads.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Upload {
    pub placement: Placement,
    /// An empty value keeps a field from being passed on.
    pub fields: Fields,
    pub container: Container,
    /// About how large it will be, if that is known before it is stored.
    pub bytes: Option<u64>,
    /// See [`Entry::labels`](crate::Entry::labels).
    pub labels: Option<Bytes>,
    /// The label of the table from which it was read.
    pub table: Option<Box<Label>>,
    /// Its title, if it is a list of lemmas or frequencies. The list is then named after that.
    pub word_list: Option<String>,
    /// If it is a table: all its rows that are copies.
    pub copied_rows: Vec<CopiedRows>,
    /// If it is a table: the texts that go to the trash, because they were its rows.
    pub former_rows: Vec<DocumentId>,
    /// It writes a table's groups again without what was deleted from them, so it finds space in a full store.
    pub is_erasure: bool,
    /// The word rules of the room from whose download it comes, unless they were the standard ones.
    pub word_rules: Option<Mode>,
}

impl Upload {
    pub fn new(placement: Placement, fields: Fields) -> Upload {
        Upload {
            placement,
            fields,
            container: Container::None,
            bytes: None,
            labels: None,
            table: None,
            word_list: None,
            copied_rows: Vec::new(),
            former_rows: Vec::new(),
            is_erasure: false,
            word_rules: None,
        }
    }
}

/// What a text has arrived in.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Container {
    /// It is a file of its own.
    None,
    /// It can have several texts of one name.
    Archive,
    /// An archive with a room's texts. It is often an old copy, so it never undoes a correction.
    Download,
}

/// The file of a text in a room's download that comes after this many `namesakes`. Every download gives it the same one.
pub fn file_in_download(name: &str, namesakes: usize) -> Hash {
    Hash::of(format!("download {namesakes} {name}").as_bytes())
}

/// Which text an upload replaces.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Placement {
    /// That which [`identity::decide`](crate::identity::decide) finds. `file` is the digest of its absolute path.
    File { file: Option<Hash>, intent: Intent },
    /// That at the same place in the project.
    Project { reading: Reading, part: String },
    /// The pupil's earlier one.
    HandIn { round: u32, pupil: Pupil },
    /// It comes from a room's download, where it was a hand-in.
    DownloadedHandIn(DownloadedHandIn),
    /// Its blocks are those of a table.
    Table(Box<TableVersion>),
    /// It is given up, and its blocks are erased at once.
    Nowhere,
    /// It is no text, but a saved answer about these texts and tables.
    SavedAnswer { texts: Vec<DocumentId> },
}

/// Where a text of a room's download was handed in.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct DownloadedHandIn {
    /// The name of the round.
    pub round: String,
    pub key: Option<RoundKey>,
    pub pupil: Pupil,
}

impl Placement {
    /// The upload is a source of its own, whatever the room has.
    pub const ALONE: Placement = Placement::File { file: None, intent: Intent::Add(InDoubt::KeepBoth) };
}

/// A change that adds no text. A list has at most [`BATCH_MAX`](crate::BATCH_MAX) items, except that of moves.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Edit {
    /// Lets texts replace their namesakes, or restores earlier versions.
    MakeCurrent(Vec<DocumentId>),
    /// Lets earlier versions count as texts of their own.
    Separate(Vec<DocumentId>),
    /// Takes texts out of the trash, with the versions that went there with them.
    Recover(Vec<DocumentId>),
    /// Erases texts that are in the trash.
    Erase(Vec<DocumentId>),
    KeepTrashFor {
        days: u16,
    },
    OpenRound {
        name: String,
        key: RoundKey,
    },
    SetRound {
        number: u32,
        state: RoundState,
    },
    /// Makes the room the project of a folder.
    Follow(Folder),
    MoveFiles(Vec<Move>),
    MissFiles(Vec<String>),
    ReturnFiles(Vec<String>),
    /// Stored texts belong to a file of the project.
    Adopt {
        reading: Reading,
        texts: Vec<DocumentId>,
    },
    /// Says which members of their files contain these texts of the project.
    RecordMembers(Vec<(DocumentId, Vec<Member>)>),
    /// All texts of the file have been uploaded or adopted.
    FinishFile(Reading),
    RecordComparisons(Vec<(DocumentId, Comparison)>),
    /// Settles a doubt of the project.
    Answer {
        doubt: DocumentId,
        decision: Decision,
    },
    /// Answers no to some of the doubts about missing files. It is repeated until its report has none.
    DismissMissing,
    /// Sets the word rules of each count and question that names none.
    SetWordRules(Mode),
}

/// A file of the project has a new path.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Move {
    pub from: String,
    pub to: String,
    /// The digest that the room has for the file, if the client knows it. Without it, a swap that arrives twice would undo itself.
    pub content: Option<Hash>,
}

/// What a commit does.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Report {
    /// The text that stands for an upload, and what became of that.
    pub upload: Option<(DocumentId, Fate)>,
    /// Texts that have become earlier versions.
    pub replaced: Vec<DocumentId>,
    /// Texts that may be earlier versions, and still count: that is uncertain, or the client may not change them.
    pub kept: Vec<DocumentId>,
    /// The names of fields that were passed on although nobody is known to have typed them.
    pub guessed_fields: Vec<String>,
    /// The names of fields that stay with the earlier version: the new one has too many, or they may be another file's.
    pub fields_left_behind: Vec<String>,
    /// The number of texts that went to the trash.
    pub trashed: usize,
    pub recovered: Vec<DocumentId>,
    pub erased: Vec<DocumentId>,
    /// The round that was opened or changed.
    pub round: Option<Round>,
    /// Whether the upload stays out of its project, because a person has deleted that text.
    pub is_withdrawn: bool,
    /// Why a table of a project was not stored. The room keeps this [doubt](crate::doubts).
    pub doubt: Option<Doubt>,
    /// The number of doubts that were dismissed.
    pub dismissed: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Fate {
    Added,
    /// The room had this text already, which keeps its id.
    Unchanged,
}

/// Why nothing was changed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    #[error("there is no text with the id {0}")]
    NoText(DocumentId),
    #[error("the trash has no text with the id {0}")]
    NotInTrash(DocumentId),
    #[error("this link does not allow that")]
    NotPermitted,
    #[error("a running count reads the text {0}")]
    InUse(DocumentId),
    #[error("there is no such round")]
    NoRound,
    #[error("this round is closed")]
    RoundClosed,
    #[error("there is a round called \"{0}\"")]
    RoundExists(String),
    #[error("a room has at most {ROUNDS_MAX} rounds")]
    TooManyRounds,
    #[error("this room follows another folder")]
    OtherFolder,
    #[error("the project's files have changed since they were listed")]
    FilesChanged,
    #[error("the trash can be kept for at most {} days", crate::TRASH_DAYS_MAX)]
    PeriodTooLong,
    #[error("the table has changed since it was read")]
    TableChanged,
    #[error("the project has no open question with the id {0}")]
    NoDoubt(DocumentId),
    #[error("the new version must be a text of the project, and a table only if the missing one is")]
    NoSuccessor,
    #[error("{0}")]
    InDoubt(Doubt),
}

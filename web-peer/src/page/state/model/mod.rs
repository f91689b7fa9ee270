//! The page's state. Everything shown is derived from it, and only [`Action`]s change it.

mod actions;
mod corpus;
mod counts;
mod events;
mod hidden;

pub use actions::Action;
pub use corpus::{Corpus, ListedTable};
pub use counts::begins_with_split_links;
use node::identities::Identities;

use super::fields::AllFields;
use super::lists::Changed;
use super::loading::Panel;
use super::member_names::Unnamed;
use super::question::Question;
use crate::page::browser::address;
use crate::page::browser::reading::{InputFile, Misread};
use api::{OtherVersions, TableSummary};
use base::ids::{DocumentId, JobId, NodeId};
use bridge::{Connection, Relays, SelfView, StorageView, UploadProgress};
use node::api::{ClusterView, Happening, MemberView, RoleView};
use node::state_machine::{Document, Job};
use node::wire::invitation::Permission;
use node::wire::peer::JobProgress;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::rc::Rc;
use words::Mode;
use yew::{Callback, Properties, UseReducerHandle};

/// More text than this is counted again only on request.
const CLASS_BYTES_MAX: u64 = 2_000_000;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Model {
    pub me: Option<SelfView>,
    /// The room's name, if it is one that the relays keep besides their main room.
    pub kept_as: Option<String>,
    /// How many links this tab has revoked.
    pub revocations: u32,
    /// The last one that was opened. A new key opens it again.
    pub dialog: Option<(u32, Panel)>,
    pub connection: Option<Connection>,
    pub relays: Option<Relays>,
    pub storage: Option<StorageView>,
    pub cluster: Option<Rc<ClusterView>>,
    pub unnamed: Unnamed,
    /// Members that were removed recently. The diagram of an election needs the rows of those that took part.
    pub former_members: Rc<Vec<MemberView>>,
    /// This and the fields are shared, because the model is copied for each change, and a room can have 100,000 texts. A table whose rows
    /// are stored in groups is one of them.
    pub documents: Rc<BTreeMap<DocumentId, Rc<Document>>>,
    /// Stored lists of lemmas or frequencies.
    pub word_lists: BTreeMap<DocumentId, Rc<Document>>,
    /// The texts and jobs that this page's link does not see.
    pub hidden: Rc<hidden::Hidden>,
    /// The names of texts deleted while this page was open.
    pub deleted: BTreeMap<DocumentId, String>,
    /// The texts that this tab is deleting.
    pub deletions: BTreeMap<DocumentId, Deletion>,
    /// Tracks changes while the lists are loading.
    pub changed: Option<Changed>,
    /// Whether the full lists of texts and jobs have been loaded.
    pub is_loaded: bool,
    /// The names of deleted texts that this tab had added.
    pub own_deleted: BTreeMap<DocumentId, String>,
    pub fields: Rc<AllFields>,
    pub identities: Rc<Identities>,
    /// Of the rows of those tables. It arrives some time after they have changed.
    pub summary: Option<Rc<TableSummary>>,
    /// Increases whenever a text or a field changes.
    pub stored_changed: u32,
    /// Increases with that, and with the summary.
    pub texts_changed: u32,
    /// Set from the addition or deletion of a text until the room has been quiet for a moment.
    pub is_changing: bool,
    /// Increases whenever a known table changes, which may have erased some of its rows.
    pub tables_changed: u32,
    pub jobs: BTreeMap<JobId, Rc<Job>>,
    /// Jobs started implicitly by questions: see [`Job::is_common`].
    pub common: BTreeSet<JobId>,
    /// The progress of running jobs.
    pub progress: BTreeMap<JobId, Rc<JobProgress>>,
    /// The last to arrive comes first.
    pub happenings: VecDeque<Happening>,
    /// The number of events so far, including those that were dropped.
    pub happened: usize,
    pub uploads: Vec<Upload>,
    /// How many imports and exports wait until `cargo xtask run` has built the worker for files.
    pub waiting_for_build: usize,
    /// The files that are being added. Both numbers return to 0 when all are done.
    pub files_added: usize,
    pub files_done: usize,
    /// The table that this tab is importing. If it stores the rows one by one, the two numbers above count those.
    pub importing: Option<TableProgress>,
    /// The question whose answer is on show. Without one, the page shows a count.
    pub asked: Option<Question>,
    /// Increases when a question is repeated, which fetches it again: the texts may have changed.
    pub repeats: u32,
    pub corpus: Corpus,
    /// Errors, shown until dismissed.
    pub problems: Vec<Problem>,
    /// Open prompts for the user.
    pub questions: Vec<EncodingQuestion>,
    /// Files that may be versions of stored texts. The first question is shown.
    pub doubts: Vec<VersionQuestion>,
    /// Tables that wait for the user's choice, in order.
    pub tables: Vec<PendingTable>,
    /// Warnings about the texts that this tab has read.
    pub notes: BTreeMap<DocumentId, Vec<String>>,
    /// The job that the user selected, or whose texts the user added.
    pub selected: Option<JobId>,
    /// Whether the form for pasting is open.
    pub is_pasting: bool,
    /// The texts that the user added last, until their confirmation is dismissed.
    pub arrived: Vec<DocumentId>,
    /// What became of their other versions.
    pub versions: OtherVersions,
    pub end: Option<End>,
}

/// The properties of a component that needs only the model.
#[derive(PartialEq, Properties)]
pub struct ModelProps {
    pub model: UseReducerHandle<Model>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Deletion {
    /// The deletion can still be undone.
    Waiting,
    Requested,
}

/// An upload in progress.
#[derive(Clone, Debug, PartialEq)]
pub struct Upload {
    pub key: u32,
    pub name: String,
    /// While a file is being read, only a long table has any.
    pub progress: Option<UploadProgress>,
    /// Set while the file is being read. It skips that file.
    pub cancel_reading: Option<Callback<()>>,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct TableProgress {
    /// Of the file that is being read.
    pub name: String,
    /// Those that are stored so far.
    pub rows: usize,
    /// Zero if it is unknown.
    pub expected: usize,
    pub seconds_left: Option<u32>,
    pub may_cancel: bool,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Problem {
    pub key: u32,
    pub message: String,
    /// One entry per file.
    pub details: Vec<String>,
}

/// A prompt for the encoding of some files.
#[derive(Clone, Debug, PartialEq)]
pub struct EncodingQuestion {
    pub key: u32,
    /// The doubtful files, each with its doubtful texts.
    pub files: Vec<(InputFile, Misread)>,
    /// The encoding used, or `None` if the files could not be read.
    pub encoding: Option<String>,
    /// Sample words that depend on the encoding, or the file names.
    pub shown: Vec<String>,
    pub arrival: Arrival,
    pub mode: Mode,
}

/// All texts that were added together, and their count.
#[derive(Clone, Debug, PartialEq)]
pub struct Arrival {
    /// It stays the same when some of them are read again.
    pub key: u32,
    pub documents: Vec<DocumentId>,
    pub job: Option<JobId>,
}

/// A prompt that asks whether files replace stored texts.
#[derive(Clone, Debug, PartialEq)]
pub struct VersionQuestion {
    pub key: u32,
    /// One sentence for each text in doubt.
    pub reasons: Vec<String>,
    pub can_replace: bool,
    /// The number of files that are not read yet, and get the same answer.
    pub later_files: usize,
    /// It gets `None` if the user cancels.
    pub on_answer: Callback<Option<catalogue::identity::Intent>>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct PendingTable {
    pub key: u32,
    pub file: InputFile,
    /// As JSON.
    pub preview: Rc<str>,
}

/// Why this tab's node stopped.
#[derive(Clone, Debug, PartialEq)]
pub enum End {
    Stopped,
    /// It stopped, and its data was deleted.
    Erased,
    Failed(String),
}

impl Model {
    pub fn room_name(&self) -> String {
        if crate::site::is_site() {
            return "My texts".to_owned();
        }
        let id = || address::RoomAddress::here().ok().map(|place| place.room.to_string());
        self.kept_as.clone().or_else(id).unwrap_or_default()
    }

    /// Whether the visitor needs a code or another link.
    pub fn is_outside(&self) -> bool {
        address::is_entrance()
            || self.end.is_none() && matches!(self.connection, Some(Connection::Refused { .. }))
    }

    pub fn is_connected(&self) -> bool {
        self.connection == Some(Connection::Connected)
    }

    pub fn member(&self, node: NodeId) -> Option<&MemberView> {
        self.cluster.as_ref()?.members.iter().find(|member| member.node == node)
    }

    pub fn leader(&self) -> Option<&MemberView> {
        self.member(self.cluster.as_ref()?.leader?)
    }

    /// This tab, as the cluster sees it.
    pub fn own_member(&self) -> Option<&MemberView> {
        self.member(self.me.as_ref()?.node)
    }

    /// Returns a member's name, or a prefix of its id if the name is unknown.
    pub fn name_of(&self, node: NodeId) -> String {
        self.member(node).map_or_else(|| format!("{node:?}"), |member| member.name.clone())
    }

    pub fn is_me(&self, node: NodeId) -> bool {
        self.me.as_ref().is_some_and(|me| me.node == node)
    }

    /// Whether several people bring short texts, so that the word list follows them as they arrive.
    pub fn is_class(&self) -> bool {
        let texts = self.texts();
        let by = |text: &Document| text.by.as_ref().map(|by| by.id);
        let is_small = texts.iter().map(|text| text.bytes).sum::<u64>() <= CLASS_BYTES_MAX;
        // A view-only link sees the texts of a class as one.
        if address::hides_texts() && self.kept_as.is_some() {
            return is_small && !texts.is_empty();
        }

        let [first, _, ..] = &texts[..] else { return false };
        first.expires_at.is_none()
            && is_small
            && (!self.labels().is_empty() || texts.iter().any(|text| by(text) != by(first)))
    }

    /// Whether `wordraft open --project` keeps texts of this room equal to a folder.
    pub fn is_project(&self) -> bool {
        self.kept_as.is_some() && self.has_project_texts()
    }

    /// A program can also keep a project in a room that is not kept, over HTTP.
    pub fn has_project_texts(&self) -> bool {
        self.identities.0.values().any(|identity| identity.is_in_project)
    }

    /// Whether a text, a table or a row follows a file of the project, and therefore has that file's name.
    pub fn is_in_project(&self, id: DocumentId) -> bool {
        let text = self.table_of(id).map_or(id, |table| table.id);
        self.identities.0.get(&text).is_some_and(|identity| identity.is_in_project)
    }

    /// Whether answers follow the texts as they change.
    pub fn follows_texts(&self) -> bool {
        self.is_project() || self.is_class()
    }
}

pub fn votes(member: &MemberView) -> bool {
    matches!(member.role, RoleView::Leader | RoleView::Follower | RoleView::Candidate)
}

/// Contributors can change only the texts that they added.
pub fn may_change(model: &Model, text: &Document, permission: Permission) -> bool {
    permission == Permission::Manage || text.by.as_ref().is_some_and(|by| model.is_me(by.id))
}

//! The page's state. Everything shown is derived from it, and only [`Action`]s change it.

use super::fields::{AllFields, Fields, fields_of};
use super::folder::Folder;
use super::lists::{Changed, merge};
use super::loading::Panel;
use super::member_names::Unnamed;
use super::question::Question;
use crate::client::Notice;
use crate::page::browser::address;
use crate::page::browser::collation::sort_by_name;
use crate::page::browser::format::count;
use crate::page::browser::reading::InputFile;
use api::{OtherVersions, TableShare, TableSummary};
use base::ids::{DocumentId, JobId, NodeId};
use base::internal::{map_of, set_of};
use bridge::files::TextsOfJob;
use bridge::{Connection, Relays, SelfView, StorageView, UploadProgress};
use node::api::{ClusterView, Event, Happening, MemberView, RoleView, What};
use node::authorship::FOLDER;
use node::internal::rows::{is_in_table, rows_of};
use node::internal::{has_read, is_table};
use node::program::Level;
use node::sources::{Import, Sources};
use node::state_machine::{Document, Job, JobKind, JobState, mode_at};
use node::wire::invitation::Permission;
use node::wire::peer::JobProgress;
use std::any::Any;
use std::cell::OnceCell;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::rc::Rc;
use words::Mode;
use yew::{Callback, Properties, Reducible, UseReducerHandle};

/// The number of timeline entries kept.
const HAPPENINGS_MAX: usize = 200;

/// More text than this is counted again only on request.
const CLASS_BYTES_MAX: u64 = 2_000_000;

const FORMER_MEMBERS_MAX: usize = 64;

/// The key of the notice about deleted texts. The controller numbers other problems from zero.
const DELETED_KEY: u32 = u32::MAX;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Model {
    pub me: Option<SelfView>,
    /// The room's name, if it is one that the relays keep besides their main room.
    pub kept_as: Option<String>,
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
    /// The names of texts deleted while this page was open.
    pub deleted: BTreeMap<DocumentId, String>,
    /// The texts that this tab is deleting.
    pub deletions: BTreeMap<DocumentId, Deletion>,
    /// Tracks changes while the lists are loading.
    pub changed: Option<Changed>,
    /// Whether the full lists of texts and jobs have been loaded.
    pub is_loaded: bool,
    /// The protocol level at that time. The cluster view is rate-limited, so it may still show a joining node's level.
    pub loaded_level: Level,
    /// The names of deleted texts that this tab had added.
    pub own_deleted: BTreeMap<DocumentId, String>,
    pub fields: Rc<AllFields>,
    /// Of the rows of those tables. It arrives some time after they have changed.
    pub summary: Option<Rc<TableSummary>>,
    /// Increases whenever a text or a field changes.
    pub stored_changed: u32,
    /// Increases with that, and with the summary.
    pub texts_changed: u32,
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

/// Caches what is derived from all texts, until a text or field changes.
#[derive(Clone, Debug, Default)]
pub struct Corpus {
    texts: OnceCell<Rc<Vec<Rc<Document>>>>,
    labels: OnceCell<Rc<BTreeMap<DocumentId, String>>>,
    has_tables: OnceCell<bool>,
    /// Only the view of texts knows these types, which keeps their code out of the first download.
    fields: OnceCell<Rc<dyn Any>>,
    listing: OnceCell<Rc<dyn Any>>,
}

/// An entry of the list of texts that stands for many.
#[derive(Clone, PartialEq)]
pub struct ListedTable {
    /// Its file, sheet and column.
    pub source: String,
    /// If its rows are stored in groups, this has only the table's own id.
    pub rows: Vec<DocumentId>,
    /// Set while some rows are missing.
    pub import: Option<Import>,
}

/// The rows of the list of texts, and the tables among them.
struct Listing {
    rows: Vec<Rc<Document>>,
    tables: Vec<Rc<ListedTable>>,
}

fn cached<T: 'static>(cell: &OnceCell<Rc<dyn Any>>, make: impl FnOnce() -> T) -> Rc<T> {
    cell.get_or_init(|| Rc::new(make())).clone().downcast().expect("a cell has one type")
}

/// It is derived from other fields, which are compared.
impl PartialEq for Corpus {
    fn eq(&self, _: &Corpus) -> bool {
        true
    }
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
    /// All files that were added together, not only the doubtful ones.
    pub files: Vec<InputFile>,
    pub unsure: Vec<usize>,
    /// The encoding used, or `None` if the files could not be read.
    pub encoding: Option<String>,
    /// Sample words that depend on the encoding, or the file names.
    pub shown: Vec<String>,
    pub documents: Vec<DocumentId>,
    pub job: Option<JobId>,
    pub mode: Mode,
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

pub enum Action {
    Notice(Notice),
    KeptAs(String),
    Show(u32, Panel),
    /// Several actions, with one copy of the model and one render.
    Batch(Vec<Action>),
    /// This browser's data was deleted, so the page is cleared too.
    Erased,
    /// The lists below are requested.
    Loading,
    Loaded {
        documents: Vec<Document>,
        jobs: Vec<Job>,
        fields: AllFields,
        level: Level,
    },
    UploadStarted(Upload),
    /// With the upload's key.
    UploadProgress(u32, UploadProgress),
    UploadEnded(u32),
    WaitingForBuild(bool),
    Problem(Problem),
    /// The problem with this key was dismissed.
    ProblemRead(u32),
    Asked(EncodingQuestion),
    TableFound(PendingTable),
    /// The prompt or table with this key was answered or dismissed.
    Answered(u32),
    /// The files are read again, which replaces other prompts about them.
    ReadAgain(Vec<InputFile>),
    Noted(DocumentId, Vec<String>),
    /// The user added this many files.
    FilesAdded(usize),
    /// This many of them have been stored, or given up.
    FilesDone(usize),
    Importing(Option<TableProgress>),
    Summarised(Rc<TableSummary>),
    Open(Option<Question>),
    Select(Option<JobId>),
    Pasting(bool),
    Arrived(Vec<DocumentId>),
    Replaced(OtherVersions),
    Deleting(DocumentId, Deletion),
    /// The deletion was undone or rejected.
    Kept(DocumentId),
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
        let [first, _, ..] = &texts[..] else { return false };
        first.expires_at.is_none()
            && texts.iter().map(|text| text.bytes).sum::<u64>() <= CLASS_BYTES_MAX
            && (!self.labels().is_empty() || texts.iter().any(|text| by(text) != by(first)))
    }

    /// Whether `wordraft open --project` keeps texts of this room equal to a folder.
    pub fn is_project(&self) -> bool {
        self.kept_as.is_some() && self.documents.values().any(|text| is_of_folder(text))
    }

    /// Whether answers follow the texts as they change.
    pub fn follows_texts(&self) -> bool {
        self.is_project() || self.is_class()
    }

    /// Whether all texts take the place of the count that came with someone's text.
    fn prefers_all(&self) -> bool {
        let is_kept = |id| self.documents.get(id).is_some_and(|text| text.expires_at.is_none());
        self.follows_texts()
            && self.latest_job().is_none_or(|job| {
                self.selected != Some(job.id)
                    && job.kind == JobKind::Words
                    && job.documents.iter().all(is_kept)
            })
    }

    /// Whether this page's questions can start the counts that they need.
    pub fn may_count(&self) -> bool {
        self.me.is_some() || self.kept_as.is_some()
    }

    /// The question on show: the user's, or else the words of the whole class or project.
    pub fn shown_question(&self) -> Option<Question> {
        let all = || Question::WordList { texts: String::new() };
        self.asked.clone().or_else(|| (self.may_count() && self.prefers_all()).then(all))
    }

    /// The count that is shown in the absence of a question.
    pub fn shown_job(&self) -> Option<&Rc<Job>> {
        if !self.prefers_all() {
            return self.latest_job();
        }
        // A view-only page cannot start a count, so it shows the most complete one.
        let is_done = |job: &&Rc<Job>| job.kind == JobKind::Words && matches!(job.state, JobState::Done(_));
        let counts = self.jobs.values().filter(is_done);
        counts.max_by_key(|job| (job.documents.len(), job.submitted_at)).filter(|_| !self.may_count())
    }

    pub fn labels(&self) -> &BTreeMap<DocumentId, String> {
        self.corpus.labels.get_or_init(|| {
            Rc::new(node::authorship::labels(self.single_texts().map(Rc::as_ref), &self.fields))
        })
    }

    /// Returns the selected job, or else the newest explicit one, preferring this tab's own. Other users' questions do not affect it.
    fn latest_job(&self) -> Option<&Rc<Job>> {
        let is_shown = |job: &&Rc<Job>| !self.went_with_its_text(job);
        (self.selected.and_then(|id| self.jobs.get(&id)).filter(is_shown)).or_else(|| {
            let is_explicit = |job: &&Rc<Job>| !self.common.contains(&job.id) && !job.is_slow();
            let ordered = self.jobs.values().filter(is_shown).filter(is_explicit);
            let is_own = |job: &Job| job.by.as_ref().is_some_and(|by| self.is_me(by.id));
            ordered.max_by_key(|job| (is_own(job), job.submitted_at, job.id))
        })
    }

    /// Nothing is left of such a count but the name of the deleted text.
    pub fn went_with_its_text(&self, job: &Job) -> bool {
        matches!(job.state, JobState::Deleted(_))
            && job.documents.iter().any(|id| !self.documents.contains_key(id))
    }

    /// Returns the corpus for questions, sorted by name and without duplicates: the permanent texts, if there are any.
    /// Their names are their labels. A table stands for its rows.
    pub fn texts(&self) -> Vec<Rc<Document>> {
        self.corpus.texts.get_or_init(|| Rc::new(self.distinct_texts())).to_vec()
    }

    /// The fields of [`Model::texts`], the most useful first.
    pub fn fields_of_texts(&self) -> Fields {
        cached(&self.corpus.fields, || fields_of(&self.texts(), &self.fields, self.summary.as_deref()))
    }

    /// Whether any rows are stored in groups.
    pub fn has_tables(&self) -> bool {
        *self.corpus.has_tables.get_or_init(|| self.documents.values().any(|text| is_table(text)))
    }

    /// The table that has this id, or a row with it.
    pub fn table_of(&self, id: DocumentId) -> Option<&Rc<Document>> {
        self.documents.range(rows_of(id)).map(|(_, text)| text).find(|text| is_table(text))
    }

    /// The rows of a table that count.
    pub fn rows_of(&self, table: DocumentId) -> Option<&TableShare> {
        self.summary.as_ref()?.tables.iter().find(|share| share.id == table)
    }

    /// The rows that count in all tables.
    pub fn rows(&self) -> usize {
        self.summary.iter().flat_map(|summary| &summary.tables).map(|share| share.rows).sum()
    }

    /// The number of [`Model::texts`], with each row of a table as one.
    pub fn number_of_texts(&self) -> usize {
        let texts = self.corpus.texts.get_or_init(|| Rc::new(self.distinct_texts()));
        texts.iter().filter(|text| !is_table(text)).count() + self.rows()
    }

    /// Those that are stored one by one.
    pub fn single_texts(&self) -> impl Iterator<Item = &Rc<Document>> {
        self.documents.values().filter(|text| !is_table(text))
    }

    pub fn sources(&self) -> Sources<'_> {
        Sources::new(self.single_texts().map(Rc::as_ref), &self.fields)
    }

    /// All texts but the earlier versions.
    fn current_texts(&self) -> Vec<Rc<Document>> {
        let replaced = self.sources().replaced();
        self.documents.values().filter(|text| !replaced.contains_key(&text.id)).cloned().collect()
    }

    fn distinct_texts(&self) -> Vec<Rc<Document>> {
        let mut texts = self.current_texts();
        if texts.iter().any(|text| text.expires_at.is_none()) {
            texts.retain(|text| text.expires_at.is_none());
        }
        let singles: Vec<&Document> = texts.iter().map(Rc::as_ref).filter(|text| !is_table(text)).collect();
        let redundant = self.sources().redundant(&singles, &BTreeSet::new());
        texts.retain(|text| !redundant.contains(&text.id));
        for text in &mut texts {
            self.labels().get(&text.id).inspect(|label| Rc::make_mut(text).name.clone_from(label));
        }
        texts.sort_by(|one, other| (&one.name, one.id).cmp(&(&other.name, other.id)));
        sort_by_name(&mut texts, |text| &text.name);
        texts
    }

    /// The rows of the list of texts. A text that someone has added again has one row, for the copy that questions use.
    pub fn listed(&self) -> Vec<Rc<Document>> {
        self.listing().rows.clone()
    }

    /// The tables among those rows, and those that are stored in groups.
    pub fn tables(&self) -> Vec<Rc<ListedTable>> {
        self.listing().tables.clone()
    }

    fn listing(&self) -> Rc<Listing> {
        cached(&self.corpus.listing, || {
            let rows = self.distinct_rows();
            let grouped = self.documents.values().filter(|text| is_table(text)).map(|table| ListedTable {
                source: self.rows_of(table.id).map_or(&table.name, |share| &share.label).clone(),
                rows: vec![table.id],
                import: None,
            });
            let of_singles = self.sources().tables(rows.iter().map(Rc::as_ref)).into_iter();
            let of_singles = of_singles.map(|table| ListedTable {
                source: table.source,
                rows: table.rows,
                import: table.import,
            });
            let mut tables: Vec<ListedTable> = of_singles.chain(grouped).collect();
            sort_by_name(&mut tables, |table| &table.source);
            Listing { rows, tables: tables.into_iter().map(Rc::new).collect() }
        })
    }

    fn distinct_rows(&self) -> Vec<Rc<Document>> {
        let sources = self.sources();
        let mut texts = self.current_texts();
        texts.retain(|text| !is_table(text));
        texts.sort_by_cached_key(|text| {
            let by = text.by.as_ref().map(|by| by.id);
            let is_bare = !self.fields.contains_key(&text.id);
            let preference = (text.expires_at.is_some(), is_bare, Reverse(text.added_at), text.id);
            (text.name.clone(), text.blocks.clone(), by, preference)
        });
        texts.dedup_by(|one, other| is_repeated(&sources, one, other));
        texts.sort_by_key(|text| self.labels().get(&text.id));
        sort_by_name(&mut texts, |text| &text.name);
        texts
    }

    /// All that these rows of the list stand for: their earlier versions, and then their texts.
    pub fn texts_of_rows(&self, rows: &BTreeSet<DocumentId>) -> Vec<DocumentId> {
        let sources = self.sources();
        let mut shared = sources.copies_of(rows);
        shared.retain(|copy, row| {
            rows.contains(copy) || is_repeated(&sources, &self.documents[copy], &self.documents[row])
        });

        let versions = sources
            .replaced()
            .into_iter()
            .filter(|(text, current)| shared.contains_key(current) && !shared.contains_key(text));
        let others = shared.keys().filter(|id| !rows.contains(id));
        versions.map(|(text, _)| text).chain(others.chain(rows).copied()).collect()
    }

    /// Includes the texts themselves.
    pub fn copies_of(&self, texts: &[Rc<Document>]) -> Vec<DocumentId> {
        let mut ids: BTreeSet<DocumentId> = texts.iter().map(|text| text.id).collect();
        ids.extend(self.sources().copies_of(&ids).into_keys());
        ids.into_iter().collect()
    }

    /// Returns the word count of each text that has been counted in the default mode.
    pub fn words(&self) -> BTreeMap<DocumentId, u64> {
        let is_usual = |job: &&Rc<Job>| {
            job.kind == JobKind::Words && super::word_rules::has_usual_totals(job.options.mode)
        };
        let jobs = self.jobs.values().filter(is_usual);
        jobs.flat_map(|job| job.totals()).map(|(text, totals)| (text, totals.total)).collect()
    }

    /// Returns the mode in which the cluster counts when asked for this one.
    pub fn mode_in_use(&self, wanted: Mode) -> Mode {
        mode_at(self.level(), wanted)
    }

    pub fn level(&self) -> Level {
        self.cluster.as_ref().map_or(Level::FIRST, |view| view.level).max(self.loaded_level)
    }

    /// A link that cannot count again keeps the counts from before an upgrade.
    pub fn has_rules(&self, job: &Job, (mode, kind): (Mode, JobKind)) -> bool {
        let is_former = job.options.mode == mode.former() && address::only_watches();
        job.kind == kind && (job.options.mode == self.mode_in_use(mode) || is_former)
    }

    /// Returns the newest count of exactly these texts with these rules, preferring a finished one.
    pub fn count_of(&self, documents: &BTreeSet<DocumentId>, rules: (Mode, JobKind)) -> Option<&Rc<Job>> {
        // A table keeps its id when its rows change.
        let is_current =
            |job: &Job, id| self.documents.get(&id).is_none_or(|text| !is_table(text) || has_read(job, text));
        let is_same = |job: &&Rc<Job>| {
            self.has_rules(job, rules)
                && job.documents.len() == documents.len()
                && job.documents.iter().all(|id| documents.contains(id) && is_current(job, *id))
        };
        let jobs = self.jobs.values().filter(is_same);
        jobs.max_by_key(|job| (matches!(job.state, JobState::Done(_)), job.submitted_at, job.id))
    }

    pub fn texts_of(&self, job: &Job) -> TextsOfJob {
        let origin = |id| self.documents.get(id)?.origin.as_ref().filter(|_| job.reports_lengths());
        TextsOfJob {
            names: job.documents.iter().map(|id| self.document_name(*id)).collect(),
            words_by_space: job.documents.iter().map(|id| origin(id)?.words_by_space).sum(),
            characters: job.documents.iter().map(|id| origin(id)?.characters).collect(),
        }
    }

    /// Reports that someone else has deleted one of this tab's texts. Further deletions join the same notice.
    fn note_deletion(&mut self, what: &What) {
        let What::DocumentRemoved { document, by: Some(by) } = what else { return };
        let Some(name) = self.own_deleted.remove(document) else { return };
        if self.me.as_ref().is_some_and(|me| me.name == *by) {
            return;
        }
        let earlier = self.problems.extract_if(.., |problem| problem.key == DELETED_KEY).next();
        let mut details = earlier.map(|notice| notice.details).unwrap_or_default();
        details.push(format!("{by} deleted {name}"));
        let message = "Someone deleted what you added:".to_owned();
        self.problems.push(Problem { key: DELETED_KEY, message, details });
    }

    pub fn document_name(&self, id: DocumentId) -> String {
        if let Some(table) = self.table_of(id).filter(|table| table.id != id) {
            return format!("a row of {}", table.name);
        }
        match (self.documents.get(&id), self.deleted.get(&id)) {
            (Some(document), _) => self.labels().get(&id).unwrap_or(&document.name).clone(),
            (None, Some(name)) => format!("{name} (deleted)"),
            (None, None) if self.is_loaded => "a deleted text".to_owned(),
            (None, None) => "a text".to_owned(),
        }
    }

    pub fn title_of(&self, job: &Job) -> String {
        let counted = job.documents.iter().filter_map(|id| self.documents.get(id));
        let folder = Folder::of(counted.clone()).with_titles(counted, &self.fields);
        let mut name = job.documents.first().map(|id| self.document_name(*id)).unwrap_or_default();
        if folder.has_title(&name) {
            name = folder.shorten(&name);
        }

        let texts = match (job.documents.len(), folder.name()) {
            (0 | 1, _) => name,
            (texts, Some(folder)) => format!("{folder}, {} texts", count(texts as u64)),
            (3.., None) if self.is_of_all_texts(job) => {
                format!("All {} texts", count(self.number_of_texts() as u64))
            }
            (texts, None) => format!("{name} and {} more", count(texts as u64 - 1)),
        };
        job.kind.sequence().map_or_else(|| texts.clone(), |words| format!("{texts}, {words}-word phrases"))
    }

    pub fn is_of_all_texts(&self, job: &Job) -> bool {
        let texts = self.texts();
        let counted = job.documents.iter().copied().collect::<BTreeSet<_>>();
        texts.len() == job.documents.len() && texts.iter().all(|text| counted.contains(&text.id))
    }

    fn notice(&mut self, notice: Notice) {
        match notice {
            Notice::Identity(me) => self.me = Some(me),
            Notice::Connection(connection) => self.connection = Some(connection),
            Notice::Relays(relays) => self.relays = Some(relays),
            Notice::Storage(storage) => self.storage = Some(storage),
            Notice::Event(event) => self.event(event),
            Notice::Unnamed(node) => self.unnamed.add(node),
            Notice::Failed(message) => self.end(End::Failed(message)),
            Notice::Stopped => self.end(End::Stopped),
        }
    }

    fn load(&mut self, documents: Vec<Document>, mut jobs: Vec<Job>, fields: AllFields, level: Level) {
        jobs.iter_mut().for_each(|job| self.unnamed.rename_workers(job));
        let changed = self.changed.take().unwrap_or_default();
        let documents = documents.into_iter().map(|document| (document.id, Rc::new(document)));
        let (lists, documents): (Vec<_>, _) = documents.partition(|(_, text)| text.word_list().is_some());
        merge(&mut self.word_lists, lists, &changed.documents);
        merge(Rc::make_mut(&mut self.documents), documents, &changed.documents);
        merge(Rc::make_mut(&mut self.fields), fields, &changed.fields);
        merge(&mut self.jobs, jobs.into_iter().map(|job| (job.id, Rc::new(job))), &changed.jobs);

        self.common = set_of(self.jobs.values().filter(|job| job.is_common()).map(|job| job.id));
        self.is_loaded = true;
        self.loaded_level = level;
        self.note_change();
    }

    fn set_summary(&mut self, summary: Rc<TableSummary>) {
        // No event names a deleted row, so its deletion ends here.
        let is_row = |id: DocumentId| summary.tables.iter().any(|table| is_in_table(table.id, id));
        let pending = self.deletions.len();
        self.deletions.retain(|id, state| *state == Deletion::Waiting || !is_row(*id));
        self.repeats += u32::from(self.deletions.len() < pending && self.asked.is_some());

        self.summary = Some(summary);
        self.forget_corpus();
    }

    fn note_change(&mut self) {
        self.stored_changed = self.stored_changed.wrapping_add(1);
        self.forget_corpus();
    }

    fn forget_corpus(&mut self) {
        self.corpus = Corpus::default();
        self.texts_changed = self.texts_changed.wrapping_add(1);
    }

    fn end(&mut self, end: End) {
        self.end = Some(end);
        self.deletions.clear();
    }

    fn event(&mut self, event: Event) {
        if let Some(changed) = &mut self.changed {
            changed.note(&event);
        }
        if matches!(event, Event::DocumentAdded(_) | Event::DocumentRemoved(_) | Event::Fields(_)) {
            self.note_change();
        }
        match event {
            Event::Cluster(view) => self.set_cluster(*view),
            Event::Progress(progress) => {
                self.progress = map_of(progress.into_iter().map(|job| (job.job, Rc::new(job))));
            }
            Event::Job(job) => self.job(*job),
            Event::DocumentAdded(document) => {
                self.tables_changed +=
                    u32::from(is_table(&document) && self.documents.contains_key(&document.id));
                let is_list = document.word_list().is_some();
                let all = if is_list { &mut self.word_lists } else { Rc::make_mut(&mut self.documents) };
                all.insert(document.id, Rc::new(*document));
            }
            Event::DocumentRemoved(id) => {
                let document = Rc::make_mut(&mut self.documents).remove(&id);
                if document.as_deref().is_some_and(is_table) {
                    self.summary = None;
                }
                let is_own = |text: &Document| text.by.as_ref().is_some_and(|by| self.is_me(by.id));
                if let Some(text) = document.as_deref().filter(|text| is_own(text)) {
                    self.own_deleted.insert(id, text.name.clone());
                }
                // Earlier events are history, which a newcomer replays.
                if self.is_loaded {
                    // The answer on show may include the text. Temporary texts come and go too often for that.
                    let is_permanent = document.as_ref().is_some_and(|text| text.expires_at.is_none());
                    self.repeats += u32::from(is_permanent && self.asked.is_some());
                    self.deleted.extend(document.map(|document| (id, document.name.clone())));
                }
                self.deletions.remove(&id);
                self.word_lists.remove(&id);
                self.notes.remove(&id);
                Rc::make_mut(&mut self.fields).remove(&id);
            }
            Event::Happened(Happening { what: What::LevelRaised { .. }, .. }) if self.is_new_cluster() => {}
            Event::Happened(happening) => self.add_to_timeline(happening),
            Event::Fields(texts) => Rc::make_mut(&mut self.fields).extend(texts),
            Event::JobForgotten(id) => {
                self.jobs.remove(&id);
                self.common.remove(&id);
            }
            Event::Fatal(message) => self.end(End::Failed(message)),
        }
    }

    fn add_to_timeline(&mut self, mut happening: Happening) {
        self.unnamed.rename_in_event(&mut happening.what);

        // A term is won only once. If its leader is reported again, this node had merely lost contact with it.
        if let What::LeaderElected { node: leader, term: current, .. } = happening.what {
            let is_loss = |earlier: &Happening| matches!(earlier.what, What::LeaderLost { .. });
            if let Some(index) = self.happenings.iter().position(is_loss)
                && matches!(self.happenings[index].what, What::LeaderLost { node, term, .. } if node == leader && term == current)
            {
                self.happenings.remove(index);
                self.happened -= 1;
                return;
            }
        }

        self.note_deletion(&happening.what);
        self.happened += 1;
        self.happenings.push_front(happening);
        self.happenings.truncate(HAPPENINGS_MAX);
    }

    /// A new cluster steps through all protocol levels before it stores anything, which is not an upgrade.
    fn is_new_cluster(&self) -> bool {
        let is_history = |happening: &Happening| {
            matches!(
                happening.what,
                What::DocumentAdded { .. } | What::KeysChanged { .. } | What::LeaderLost { .. }
            )
        };
        self.documents.is_empty() && self.jobs.is_empty() && !self.happenings.iter().any(is_history)
    }

    fn set_cluster(&mut self, mut view: ClusterView) {
        self.unnamed.rename_members(&mut view);
        let known = self.cluster.iter().flat_map(|view| &view.members).chain(self.former_members.iter());
        let removed = known.filter(|known| view.members.iter().all(|member| member.node != known.node));
        let former =
            |member: &MemberView| MemberView { online: false, role: RoleView::Learner, ..member.clone() };
        self.former_members = Rc::new(removed.take(FORMER_MEMBERS_MAX).map(former).collect());
        self.cluster = Some(Rc::new(view));
    }

    fn job(&mut self, mut job: Job) {
        self.unnamed.rename_workers(&mut job);
        if job.is_common() {
            self.common.insert(job.id);
        }
        if job.state != JobState::Running {
            self.progress.remove(&job.id);
        }
        self.jobs.insert(job.id, Rc::new(job));
    }
}

/// Whether one person has added the same text twice.
fn is_repeated(sources: &Sources<'_>, one: &Document, other: &Document) -> bool {
    let author = |text: &Document| text.by.as_ref().map(|by| by.id);
    one.name == other.name && sources.are_copies(one, other) && author(one) == author(other)
}

impl Reducible for Model {
    type Action = Action;

    fn reduce(self: Rc<Self>, action: Action) -> Rc<Self> {
        let mut model = Rc::unwrap_or_clone(self);
        match action {
            Action::Notice(notice) => model.notice(notice),
            Action::Show(key, panel) => model.dialog = Some((key, panel)),
            Action::KeptAs(name) => model.kept_as = Some(name),
            Action::Batch(actions) => return actions.into_iter().fold(Rc::new(model), Model::reduce),
            Action::Erased => model = Model { end: Some(End::Erased), ..Model::default() },
            Action::Loading => model.changed = Some(Changed::default()),
            Action::Loaded { documents, jobs, fields, level } => model.load(documents, jobs, fields, level),
            Action::UploadStarted(upload) => model.uploads.push(upload),
            Action::UploadProgress(key, progress) => {
                if let Some(upload) = model.uploads.iter_mut().find(|upload| upload.key == key) {
                    upload.progress = Some(progress);
                }
            }
            Action::UploadEnded(key) => model.uploads.retain(|upload| upload.key != key),
            Action::Problem(problem) => model.problems.push(problem),
            Action::ProblemRead(key) => model.problems.retain(|problem| problem.key != key),
            Action::Asked(question) => model.questions.push(question),
            Action::TableFound(table) => model.tables.push(table),
            Action::Answered(key) => {
                model.questions.retain(|question| question.key != key);
                model.tables.retain(|table| table.key != key);
            }
            Action::ReadAgain(files) => model.questions.retain(|question| question.files != files),
            Action::Noted(document, notes) => {
                model.notes.insert(document, notes);
            }
            Action::WaitingForBuild(true) => model.waiting_for_build += 1,
            Action::WaitingForBuild(false) => {
                model.waiting_for_build = model.waiting_for_build.saturating_sub(1)
            }
            Action::FilesAdded(files) => model.files_added += files,
            Action::FilesDone(files) => {
                model.files_done += files;
                if model.files_done >= model.files_added {
                    (model.files_done, model.files_added) = (0, 0);
                }
            }
            Action::Importing(table) => model.importing = table,
            Action::Summarised(summary) => model.set_summary(summary),
            Action::Open(question) => {
                model.repeats += u32::from(question == model.asked || question.is_none());
                model.asked = question;
            }
            Action::Select(job) => model.selected = job,
            Action::Pasting(is_open) => model.is_pasting = is_open,
            Action::Arrived(texts) => model.arrived = texts,
            Action::Replaced(versions) => model.versions = versions,
            Action::Deleting(document, deletion) => {
                model.deletions.insert(document, deletion);
            }
            Action::Kept(document) => {
                model.deletions.remove(&document);
            }
        }
        Rc::new(model)
    }
}

pub fn votes(member: &MemberView) -> bool {
    matches!(member.role, RoleView::Leader | RoleView::Follower | RoleView::Candidate)
}

/// Such a text is added, renamed and deleted in its folder.
pub fn is_of_folder(text: &Document) -> bool {
    text.by.as_ref().is_some_and(|by| by.name == FOLDER)
}

/// Contributors can change only the texts that they added.
pub fn may_change(model: &Model, text: &Document, permission: Permission) -> bool {
    permission == Permission::Manage || text.by.as_ref().is_some_and(|by| model.is_me(by.id))
}

//! Applies commands in log order.

use super::command::{Action, Command, Outcome, Rejection, Stamped};
use super::fields::check_name;
use super::jobs::JobKind;
use super::key::{KeyEvent, KeyHappened};
use super::policies::{MemberPolicy, PolicyRecord};
use super::records::Indexes;
use super::sessions::Call;
use super::snapshot::{Encoder, Slot};
use super::state::{Author, Body, Deletion, Document, Job, JobState, LeftOut, MemberRecord, Origin, State};
use super::sums::{Fingerprint, Sums};
use crate::naming::{distinct, friendly_name};
use crate::program::Level;
use base::codec::DecodeError;
use base::ids::{DocumentId, JobId, NodeId};
use base::limits;
use base::time::Time;

/// The replicated state, with its running digest and size.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct StateMachine {
    pub(super) state: State,
    pub(super) sums: Sums,
    pub(super) indexes: Indexes,
    pub(super) encoder: Slot<Encoder>,
    /// See [`Mutation::OldCountsStay`](crate::Mutation::OldCountsStay).
    pub(crate) keeps_old_counts: bool,
}

/// What becomes of the results that were counted from a deleted text.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Results {
    Kept,
    Deleted,
}

/// An effect of applying a command, reported to watchers.
#[derive(Clone, Debug, PartialEq)]
pub enum Change {
    DocumentAdded(DocumentId),
    /// It was deleted, or moved to the trash.
    DocumentRemoved(DocumentId),
    /// The fields of these documents changed.
    DocumentsDescribed(Vec<DocumentId>),
    JobSubmitted(JobId),
    JobEnded(JobId),
    /// A finished job was removed from the state.
    JobForgotten(JobId),
    MemberChanged(NodeId),
    Quarantined(NodeId),
    Pardoned(NodeId),
    Key(KeyEvent),
    LevelRaised(Level),
    /// The job's result was deleted. The job itself remains.
    ResultDeleted(JobId),
    PolicyChanged(NodeId),
    Reported(Action),
    /// It has another name. If it is a table, any of its rows may have changed instead.
    DocumentRenamed(DocumentId),
    /// A text was erased from the trash, or a table has left some of its blocks.
    TextErased(DocumentId),
    /// An upload has ended without a new text, because `text` has the same blocks. If both are equal, `text` need not have them.
    UploadRepeated {
        upload: DocumentId,
        text: DocumentId,
    },
    /// The value of a field, or the path of a project's file, was changed or cleared.
    ValueDropped,
    /// The [`Change::Key`] that follows has replaced a value.
    KeyOverwritten,
}

impl Change {
    /// Whether a key's former value is now left only in the log, and in the history of watches.
    pub(crate) fn drops_key_value(&self) -> bool {
        match self {
            Change::Key(event) => matches!(event.happened, KeyHappened::Deleted | KeyHappened::Expired),
            other => *other == Change::KeyOverwritten,
        }
    }
}

impl StateMachine {
    pub fn state(&self) -> &State {
        &self.state
    }

    /// Returns the hash of the whole state. Members at the same applied index must agree on it.
    pub fn digest(&self) -> u64 {
        let counters = (self.state.keys.version(), self.state.sessions.opened());
        let mut digest = self.sums.digest ^ Fingerprint::of("counters", &(), &counters).hash;
        if let Some(rules) = self.state.catalogue.own_word_rules() {
            digest ^= Fingerprint::of("word rules", &(), &rules).hash;
        }
        if self.rules().has_catalogue {
            digest ^ Fingerprint::of("catalogue", &(), self.state.catalogue.settings()).hash
        } else {
            digest
        }
    }

    /// About the size of a snapshot.
    pub(crate) fn bytes(&self) -> u64 {
        self.sums.bytes
    }

    /// Encodes the state, which must [be converted](StateMachine::is_converted).
    pub fn snapshot(&self) -> Vec<u8> {
        self.state.encode()
    }

    pub fn restore(snapshot: &[u8]) -> Result<StateMachine, DecodeError> {
        let mut state = State::decode(snapshot)?;
        let mut sums = Sums::default();
        let documents = state.documents.values().map(Document::fingerprint);
        let removed = state.removed.iter().map(|(id, at)| Fingerprint::of("removed", id, at));
        let jobs = state.jobs.values().map(Job::fingerprint);
        let members = state.members.iter().map(|(id, record)| Fingerprint::of("member", id, record));
        documents.chain(removed).chain(jobs).chain(members).for_each(|fingerprint| sums.add(fingerprint));
        state.quarantined.restore(&mut sums);
        state.keys.restore(&mut sums);
        state.sessions.restore(&mut sums);
        state.programs.restore(&mut sums);
        state.fields.restore(&mut sums);
        state.policies.restore(&mut sums);
        state.catalogue.rebuild_indexes();

        let indexes = Indexes::of(&state);
        let mut machine = StateMachine { state, sums, indexes, ..StateMachine::default() };
        machine.sum_catalogue();
        Ok(machine)
    }

    /// Prepares the state for a new cluster: removes all members, and skips key versions that the old cluster may have used.
    pub fn begin_anew(&mut self) {
        let State { members, quarantined, now, .. } = &self.state;
        let (known, at) = (members.keys().copied().chain(quarantined.iter().map(|(node, _)| node)), *now);
        for node in known.collect::<Vec<_>>() {
            let _done = self
                .apply(Stamped { at, by: node, command: Command::ForgetMember { node } }, &mut Vec::new());
        }
        // Blocked members stay blocked.
        let blocked = |record: &PolicyRecord| record.policy == MemberPolicy::Blocked;
        let decided = self.state.policies.iter().filter(|(_, record)| !blocked(record));
        let decided: Vec<NodeId> = decided.map(|(node, _)| node).collect();
        for node in decided {
            let _done = self.state.policies.set(node, None, &mut self.sums, &mut Vec::new());
        }
        self.state.keys.leap();
    }

    /// Applies one command and notes in `changes` what it changed. A rejected command changes nothing but the clock,
    /// unless the state was full: finished jobs make room before any command.
    pub fn apply(&mut self, stamped: Stamped, changes: &mut Vec<Change>) -> Outcome {
        let at = self.state.now.max(stamped.at);
        self.state.now = at;
        let Stamped { by, command, .. } = stamped;
        let (client, command) = match command {
            Command::For { client, command } => (Some(client), *command),
            command => (None, command),
        };
        self.make_room_by_forgetting_jobs(changes);

        let first = changes.len();
        let decides_copies = self.rules().decides_copies;
        let outcome = self.execute(at, by, client, command, changes).unwrap_or_else(Outcome::Rejected);
        if decides_copies {
            self.decide_copies(at, changes, first);
        }
        outcome
    }

    #[expect(clippy::too_many_lines, reason = "one arm per command")]
    fn execute(
        &mut self,
        at: Time,
        by: NodeId,
        client: Option<Author>,
        command: Command,
        changes: &mut Vec<Change>,
    ) -> Result<Outcome, Rejection> {
        if client.as_ref().is_some_and(|client| client.name.len() > limits::MEMBER_NAME_BYTES_MAX) {
            return Err(Rejection::Invalid("the client's name is too long: shorten it".to_owned()));
        }
        let author = self.rules().records_authors.then(|| client.unwrap_or_else(|| self.author(by)));
        let done = match command {
            // No leader proposes these below their level, because older snapshot formats cannot store their effects.
            command @ (Command::SubmitJobOf { .. }
            | Command::SubmitJobOnRows { .. }
            | Command::AddText { origin: Origin { characters: Some(_), .. }, .. }
            | Command::SetFields { .. }
            | Command::DeleteResults { .. }
            | Command::ForgetJob { .. }
            | Command::SetPolicy { .. }
            | Command::Commit { .. }
            | Command::DeleteTexts { .. }
            | Command::Report { .. })
                if self.state.programs.level() < command.level() =>
            {
                Err(Rejection::Invalid(format!("the cluster has not reached level {}", command.level())))
            }
            Command::AddDocument { id, name, blocks, retention } => {
                self.add_document(Document::new(at, id, name, blocks, retention, None, author), changes)
            }
            Command::AddText { id, name, blocks, retention, origin } => {
                let document = Document::new(at, id, name, blocks, retention, Some(origin), author);
                self.add_document(document, changes)
            }
            Command::DeleteDocument { id } => self.delete_document(at, id, Results::Deleted, changes),
            Command::DeleteDocumentOnly { id } => self.delete_document(at, id, Results::Kept, changes),
            Command::DeleteTexts { ids, rows, keeps_results } => {
                let results = if keeps_results { Results::Kept } else { Results::Deleted };
                self.delete_texts(at, &ids, &rows, results, changes);
                Ok(())
            }
            Command::SubmitJob { id, documents, options } => {
                self.submit_job(Job::new((at, author), id, documents, options, JobKind::Words), changes)
            }
            Command::For { .. } => Err(Rejection::Invalid("a client has no clients".to_owned())),
            Command::SetFields { call, texts } => {
                return self.once(at, by, call, |machine| {
                    machine.set_fields(at, texts, changes).map(|()| Outcome::Done)
                });
            }
            Command::RenameDocument { call, id, name } => {
                return self.once(at, by, call, |machine| machine.rename_document(id, name, changes));
            }
            Command::Commit { call, uploaded, commit } => {
                let uploaded = uploaded.map(|uploaded| *uploaded);
                return self
                    .once(at, by, call, |machine| machine.commit((at, author), uploaded, *commit, changes));
            }
            Command::Convert { .. } => {
                self.convert(at, changes);
                Ok(())
            }
            Command::Evict { texts } => {
                self.evict(at, texts, changes);
                Ok(())
            }
            Command::SubmitJobOf { id, documents, options, kind } => {
                self.submit_job(Job::new((at, author), id, documents, options, kind), changes)
            }
            Command::SubmitJobOnRows { id, documents, options, kind, left_out } => {
                let job = Job::new((at, author), id, documents, options, kind);
                self.submit_job(Job { left_out: LeftOut::of(left_out), ..job }, changes)
            }
            Command::CancelJob { id } => self.end_job(id, JobState::Cancelled { at }, changes),
            Command::FinishJob { id, result } => self.end_job(id, JobState::Done(result), changes),
            Command::FailJob { id, reason } => self.end_job(id, JobState::Failed { at, reason }, changes),
            Command::SetMember { node, record } => self.set_member(node, Some(record), changes),
            Command::ForgetMember { node } => {
                self.state.quarantined.release(node, &mut self.sums, changes);
                self.state.programs.set(node, None, &mut self.sums);
                self.set_member(node, None, changes)
            }
            Command::Quarantine { node, job } => {
                self.state.quarantined.put(at, node, job, &mut self.sums, changes);
                Ok(())
            }
            Command::Pardon { node } => self.state.quarantined.pardon(by, node, &mut self.sums, changes),
            Command::SetPolicy { node, policy } => self.set_policy(at, by, author, node, policy, changes),
            Command::Report { action } => {
                changes.push(Change::Reported(action));
                Ok(())
            }
            Command::Expire => {
                self.expire(at, changes);
                Ok(())
            }
            Command::OpenSession => {
                return Ok(Outcome::Opened(self.state.sessions.open(at, by, &mut self.sums)));
            }
            Command::ChangeKey { call, change } => {
                return self.once(at, by, call, |machine| {
                    machine.state.keys.change(at, author, change, &mut machine.sums, changes)
                });
            }
            Command::ExpireKeys => {
                self.state.keys.expire(at, &mut self.sums, changes);
                self.state.sessions.expire(at, &mut self.sums);
                Ok(())
            }
            Command::DeleteResults { jobs } => {
                jobs.into_iter().for_each(|id| self.delete_result(at, id, Deletion::ForSpace, changes));
                Ok(())
            }
            Command::ForgetJob { id } => self.forget_job(id, changes),
            Command::RaiseLevel { level } => {
                self.state.programs.raise(level, &mut self.sums, changes);
                self.convert_to_level(at, changes);
                Ok(())
            }
            Command::SetProgram { node, program } => {
                self.state.programs.set(node, Some(program), &mut self.sums);
                Ok(())
            }
        };
        done.map(|()| Outcome::Done)
    }

    pub fn author_of(&self, stamped: &Stamped) -> Author {
        match &stamped.command {
            Command::For { client, .. } => client.clone(),
            _ => self.author(stamped.by),
        }
    }

    /// Returns a member as an author, with a unique name.
    pub(crate) fn author(&self, id: NodeId) -> Author {
        let chosen = |id| {
            self.state.members.get(id).map(|record| record.name.as_str()).filter(|name| !name.is_empty())
        };
        let name = chosen(&id).map_or_else(|| friendly_name(id), str::to_owned);
        let is_shared = self.state.members.keys().any(|other| *other != id && chosen(other) == Some(&name));
        Author { id, name: distinct(id, name, is_shared) }
    }

    /// Applies a call at most once. A duplicate gets the cached outcome.
    fn once(
        &mut self,
        at: Time,
        by: NodeId,
        call: Call,
        change: impl FnOnce(&mut StateMachine) -> Result<Outcome, Rejection>,
    ) -> Result<Outcome, Rejection> {
        if let Some(outcome) = self.state.sessions.admit(at, by, &call, &mut self.sums)? {
            return Ok(outcome);
        }
        let outcome = change(self).unwrap_or_else(Outcome::Rejected);
        self.state.sessions.remember(&call, &outcome, &mut self.sums);
        Ok(outcome)
    }

    /// Whether a text with this id is stored, and is the same.
    pub(crate) fn repeats(&self, document: &Document) -> bool {
        self.state.documents.get(&document.id).is_some_and(|known| {
            let is_kept = known.expires_at.is_none() == document.expires_at.is_none();
            known.name == document.name && known.blocks == document.blocks && is_kept
        })
    }

    pub(super) fn check_document_limit(&self) -> Result<(), Rejection> {
        if self.state.documents.len() >= limits::DOCUMENTS_MAX {
            return Err(Rejection::TooManyDocuments { documents_max: limits::DOCUMENTS_MAX as u32 });
        }
        Ok(())
    }

    pub(super) fn add_document(
        &mut self,
        mut document: Document,
        changes: &mut Vec<Change>,
    ) -> Result<(), Rejection> {
        let id = document.id;
        if self.state.documents.contains_key(&id) {
            return if self.repeats(&document) { Ok(()) } else { Err(Rejection::OtherRequest) };
        }
        // A delayed duplicate must not restore a deleted document.
        if self.state.removed.contains_key(&id) || self.state.trash.contains_key(&id) {
            return Err(Rejection::NoDocument(id));
        }
        self.check_document_limit()?;
        if document.blocks.len() > limits::DOCUMENT_CHUNKS_MAX {
            return Err(Rejection::Invalid(format!(
                "a document has at most {} chunks: split the text",
                limits::DOCUMENT_CHUNKS_MAX
            )));
        }
        if document.name.len() > limits::DOCUMENT_NAME_BYTES_MAX {
            return Err(Rejection::Invalid(format!(
                "a document's name has at most {} bytes: shorten it",
                limits::DOCUMENT_NAME_BYTES_MAX
            )));
        }
        if document.origin.as_ref().is_some_and(Origin::is_too_long) {
            return Err(Rejection::Invalid("the name of the file type is too long".to_owned()));
        }
        self.sums.check_room()?;

        if self.rules().aligns_expiry {
            document.expires_at = document.expires_at.map(next_common_expiry);
        }
        self.insert_document(document);
        changes.push(Change::DocumentAdded(id));
        Ok(())
    }

    fn rename_document(
        &mut self,
        id: DocumentId,
        name: String,
        changes: &mut Vec<Change>,
    ) -> Result<Outcome, Rejection> {
        check_name(&name).map_err(Rejection::Invalid)?;
        self.text_or_table(id).ok_or(Rejection::NoDocument(id))?;
        self.sums.check_room()?;
        let Some(known) = self.state.documents.get(&id) else {
            return self
                .edit_row(id, &|edit| edit.name = Some(name.clone()), changes)
                .map(|()| Outcome::Done);
        };

        let renamed = match known.body {
            Body::WordList { .. } => known.clone().into_word_list(name),
            Body::Text | Body::Table | Body::SavedAnswer { .. } => Document { name, ..known.clone() },
        };
        // The name of a word list is longer than its title.
        check_name(&renamed.name).map_err(Rejection::Invalid)?;
        self.insert_document(renamed);
        changes.push(Change::DocumentRenamed(id));
        Ok(Outcome::Done)
    }

    pub(super) fn delete_document(
        &mut self,
        at: Time,
        id: DocumentId,
        results: Results,
        changes: &mut Vec<Change>,
    ) -> Result<(), Rejection> {
        let ids = self.ids_of(id);
        if let Some(job) = self.running_job_of(id) {
            return Err(Rejection::DocumentInUse { document: id, job });
        }
        let Some((document, _)) = self.take_document(id) else {
            return self.delete_row(at, id, results, changes);
        };

        self.insert_tombstone(at, id);
        changes.push(Change::DocumentRemoved(id));
        self.change_catalogue(at, changes, |catalogue, texts| {
            catalogue.withdraw(&document.as_text(None));
            catalogue.forget(id, texts);
        });
        if results == Results::Deleted {
            self.delete_results_of(at, ids, changes);
        }
        Ok(())
    }

    fn expire(&mut self, at: Time, changes: &mut Vec<Change>) {
        for id in self.indexes.expired(at).collect::<Vec<_>>() {
            // A document that a running job uses is left for the next expiry.
            let _in_use = self.delete_document(at, id, Results::Kept, changes);
        }
        for id in self.indexes.old_tombstones(at).collect::<Vec<_>>() {
            self.remove_tombstone(id);
        }
        self.evict(at, self.state.catalogue.expired(at), changes);
    }

    fn set_policy(
        &mut self,
        at: Time,
        by: NodeId,
        author: Option<Author>,
        node: NodeId,
        policy: Option<MemberPolicy>,
        changes: &mut Vec<Change>,
    ) -> Result<(), Rejection> {
        if node == by && policy == Some(MemberPolicy::Blocked) {
            return Err(Rejection::OwnBlock);
        }
        let name = self.author(node).name;
        let by = author.unwrap_or_else(|| self.author(by));
        let record = policy.map(|policy| PolicyRecord { policy, name, by, since: at });
        self.state.policies.set(node, record, &mut self.sums, changes)
    }

    fn set_member(
        &mut self,
        node: NodeId,
        record: Option<MemberRecord>,
        changes: &mut Vec<Change>,
    ) -> Result<(), Rejection> {
        if record.as_ref().is_some_and(|record| record.name.len() > limits::MEMBER_NAME_BYTES_MAX) {
            return Err(Rejection::Invalid(format!(
                "a member's name has at most {} bytes: shorten it",
                limits::MEMBER_NAME_BYTES_MAX
            )));
        }
        let http = record.as_ref().and_then(|record| record.http.as_ref());
        if http.is_some_and(|http| http.len() > limits::ADDRESS_BYTES_MAX) {
            return Err(Rejection::Invalid(format!(
                "a member's address has at most {} bytes",
                limits::ADDRESS_BYTES_MAX
            )));
        }
        if self.state.members.get(&node) == record.as_ref() {
            return Ok(());
        }
        self.sums.set("member", &mut self.state.members, node, record);
        changes.push(Change::MemberChanged(node));
        Ok(())
    }
}

/// Temporary texts expire together, at a full ten minutes, because each erasure writes the whole state again.
fn next_common_expiry(at: Time) -> Time {
    const INTERVAL_MICROS: u64 = 10 * 60 * 1_000_000;
    Time::from_micros(at.as_micros().div_ceil(INTERVAL_MICROS).saturating_mul(INTERVAL_MICROS))
}

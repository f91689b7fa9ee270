//! Applies what the node reports to the page's state.

use super::{Corpus, Deletion, End, Model, Problem};
use crate::client::Notice;
use crate::page::state::fields::AllFields;
use crate::page::state::lists::merge;
use api::TableSummary;
use base::collections::{map_of, set_of};
use base::ids::DocumentId;
use node::api::{ClusterView, Event, Happening, MemberView, RoleView, What};
use node::identities::Identities;
use node::state_machine::{Document, Job, JobState};
use rows::is_in_table;
use std::rc::Rc;

/// The number of timeline entries kept.
const HAPPENINGS_MAX: usize = 200;

const FORMER_MEMBERS_MAX: usize = 64;

/// The key of the notice about deleted texts. The controller numbers other problems from zero.
const DELETED_KEY: u32 = u32::MAX;

impl Model {
    pub(super) fn notice(&mut self, notice: Notice) {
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

    pub(super) fn load(
        &mut self,
        documents: Vec<Document>,
        mut jobs: Vec<Job>,
        fields: AllFields,
        identities: Identities,
    ) {
        jobs.iter_mut().for_each(|job| self.unnamed.rename_workers(job));
        let changed = self.changed.take().unwrap_or_default();
        let ids: Vec<DocumentId> = documents.iter().map(|text| text.id).collect();
        Rc::make_mut(&mut self.hidden).keep_only(&changed);
        let documents = documents.into_iter().map(|document| (document.id, Rc::new(document)));
        let (lists, documents): (Vec<_>, _) = documents.partition(|(_, text)| text.word_list().is_some());
        merge(&mut self.word_lists, lists, &changed.documents);
        merge(Rc::make_mut(&mut self.documents), documents, &changed.documents);
        merge(Rc::make_mut(&mut self.fields), fields, &changed.fields);
        merge(&mut Rc::make_mut(&mut self.identities).0, identities.0, &changed.fields);
        merge(&mut self.jobs, jobs.into_iter().map(|job| (job.id, Rc::new(job))), &changed.jobs);

        self.common = set_of(self.jobs.values().filter(|job| job.is_common()).map(|job| job.id));
        self.sort_out(&ids);
        self.sort_out_jobs();
        self.is_loaded = true;
        self.note_change();
    }

    pub(super) fn set_summary(&mut self, summary: Rc<TableSummary>) {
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
        if matches!(
            event,
            Event::DocumentAdded(_) | Event::DocumentRemoved(_) | Event::Fields(_) | Event::Identities(_)
        ) {
            self.note_change();
        }

        self.is_changing |=
            self.is_loaded && matches!(event, Event::DocumentAdded(_) | Event::DocumentRemoved(_));

        let texts = self.forget_hidden(&event);
        self.apply(event);
        if let Some(texts) = texts {
            self.sort_out(&texts);
        }
    }

    fn apply(&mut self, event: Event) {
        match event {
            Event::Cluster(view) => self.set_cluster(*view),
            Event::Progress(progress) => {
                self.progress = map_of(progress.into_iter().map(|job| (job.job, Rc::new(job))));
            }
            Event::Job(job) => self.job(*job),
            Event::DocumentAdded(document) => {
                self.tables_changed +=
                    u32::from(document.is_table() && self.documents.contains_key(&document.id));
                let documents = Rc::make_mut(&mut self.documents);
                // An upgrade of the cluster reports a word list that the page may have listed as a text.
                documents.remove(&document.id);
                let all = if document.word_list().is_some() { &mut self.word_lists } else { documents };
                all.insert(document.id, Rc::new(*document));
            }
            Event::DocumentRemoved(id) => {
                let document = Rc::make_mut(&mut self.documents).remove(&id);
                if document.as_deref().is_some_and(Document::is_table) {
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
                Rc::make_mut(&mut self.identities).0.remove(&id);
            }
            Event::Happened(Happening { what: What::LevelRaised { .. }, .. }) if self.is_new_cluster() => {}
            Event::Happened(happening) if self.hidden.covers(&happening.what) => {}
            Event::Happened(happening) => self.add_to_timeline(happening),
            Event::Fields(texts) => Rc::make_mut(&mut self.fields).extend(texts),
            Event::Identities(texts) => Rc::make_mut(&mut self.identities).0.extend(texts.0),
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

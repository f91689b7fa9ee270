//! A contributor's node has the state of the whole room. The page sets aside what its link does not see, until that changes.

use super::Model;
use crate::page::browser::address;
use crate::page::state::lists::Changed;
use base::ids::{DocumentId, JobId};
use node::api::{Event, What};
use node::sight::Sight;
use node::state_machine::{Document, Job};
use node::wire::invitation::Permission;
use std::collections::BTreeMap;
use std::rc::Rc;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Hidden {
    texts: BTreeMap<DocumentId, Rc<Document>>,
    jobs: BTreeMap<JobId, Rc<Job>>,
}

impl Hidden {
    /// New lists replace all but what has changed since they were requested.
    pub(super) fn keep_only(&mut self, changed: &Changed) {
        self.texts.retain(|id, _| changed.documents.contains(id));
        self.jobs.retain(|id, _| changed.jobs.contains(id));
    }

    /// Whether an entry of the timeline is about a text or a job that is set aside.
    pub(super) fn covers(&self, what: &What) -> bool {
        let is_of_text =
            matches!(what, What::DocumentAdded { document, .. } if self.texts.contains_key(document));
        is_of_text || what.job().is_some_and(|job| self.jobs.contains_key(&job))
    }
}

impl Model {
    /// `None` unless this page has to hide something itself. A page without a node is sent only what it sees.
    fn sight(&self) -> Option<Sight> {
        let me = self.me.as_ref().map(|me| me.node);
        (address::permission() == Permission::Contribute).then(|| Sight::of(Permission::Contribute, me))
    }

    /// Drops what an event replaces. Returns the texts to sort out afterwards, unless it is about neither texts nor jobs.
    pub(super) fn forget_hidden(&mut self, event: &Event) -> Option<Vec<DocumentId>> {
        let (text, job) = match event {
            Event::DocumentAdded(text) => (Some(text.id), None),
            Event::DocumentRemoved(id) => (Some(*id), None),
            Event::Job(job) => (None, Some(job.id)),
            Event::JobForgotten(id) => (None, Some(*id)),
            Event::Identities(texts) => return Some(texts.0.keys().copied().collect()),
            Event::Fields(_)
            | Event::Cluster(_)
            | Event::Progress(_)
            | Event::Happened(_)
            | Event::Fatal(_) => {
                return None;
            }
        };

        let hidden = Rc::make_mut(&mut self.hidden);
        text.and_then(|id| hidden.texts.remove(&id));
        job.and_then(|id| hidden.jobs.remove(&id));
        Some(Vec::from_iter(text))
    }

    /// Sets these texts aside or brings them back. The jobs follow if that has changed anything, or if there are no such texts.
    pub(super) fn sort_out(&mut self, texts: &[DocumentId]) {
        let Some(sight) = self.sight() else { return };
        let mut affects_jobs = texts.is_empty();
        for id in texts {
            affects_jobs |= self.sort_out_text(*id, sight);
        }
        if affects_jobs {
            self.sort_out_jobs();
        }
    }

    pub(super) fn sort_out_jobs(&mut self) {
        let Some(sight) = self.sight() else { return };
        let mut all = std::mem::take(&mut self.jobs);
        all.extend(std::mem::take(&mut Rc::make_mut(&mut self.hidden).jobs));
        for (id, job) in all {
            let is_seen = |id| self.documents.contains_key(&id) || self.table_of(id).is_some();
            let is_shown = sight.has_job(&job, &is_seen);
            let jobs = if is_shown { &mut self.jobs } else { &mut Rc::make_mut(&mut self.hidden).jobs };
            jobs.insert(id, job);
        }
    }

    /// Returns whether the text has moved, or was deleted.
    fn sort_out_text(&mut self, id: DocumentId, sight: Sight) -> bool {
        let known = self.documents.get(&id).or(self.word_lists.get(&id)).or(self.hidden.texts.get(&id));
        let Some(text) = known.cloned() else { return true };
        let is_seen = sight.has(&text, self.identities.0.get(&id));
        if is_seen != self.hidden.texts.contains_key(&id) {
            return false;
        }

        let shown =
            if text.word_list().is_some() { &mut self.word_lists } else { Rc::make_mut(&mut self.documents) };
        let hidden = &mut Rc::make_mut(&mut self.hidden).texts;
        let (from, to) = if is_seen { (hidden, shown) } else { (shown, hidden) };
        from.remove(&id);
        to.insert(id, text);
        true
    }
}

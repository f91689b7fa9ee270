//! The lists of texts and counts that the page loads, merged with the events that arrive before the answer.

use base::ids::{DocumentId, JobId};
use node::api::Event;
use std::collections::{BTreeMap, BTreeSet};

/// Items changed by events since the lists were requested. The lists may be stale for these.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Changed {
    pub documents: BTreeSet<DocumentId>,
    pub jobs: BTreeSet<JobId>,
    pub fields: BTreeSet<DocumentId>,
}

impl Changed {
    pub fn note(&mut self, event: &Event) {
        match event {
            Event::DocumentAdded(document) => {
                self.documents.insert(document.id);
            }
            Event::DocumentRemoved(id) => {
                self.documents.insert(*id);
                self.fields.insert(*id);
            }
            Event::Job(job) => {
                self.jobs.insert(job.id);
            }
            Event::JobForgotten(id) => {
                self.jobs.insert(*id);
            }
            Event::Fields(texts) => self.fields.extend(texts.keys()),
            Event::Identities(texts) => self.fields.extend(texts.0.keys()),
            Event::Cluster(_) | Event::Progress(_) | Event::Happened(_) | Event::Fatal(_) => {}
        }
    }
}

/// Replaces `known` with `list`, except for the `changed` items.
pub fn merge<K: Ord, V>(
    known: &mut BTreeMap<K, V>,
    list: impl IntoIterator<Item = (K, V)>,
    changed: &BTreeSet<K>,
) {
    known.retain(|id, _| changed.contains(id));
    known.extend(list.into_iter().filter(|(id, _)| !changed.contains(id)));
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::client::Notice;
    use crate::page::state::model::{Action, Model};
    use base::time::Time;
    use node::state_machine::Document;
    use std::rc::Rc;
    use wasm_bindgen_test::wasm_bindgen_test;
    use yew::Reducible as _;

    fn text(number: u8, name: &str) -> Document {
        Document {
            id: DocumentId::from_bytes([number; 10]),
            name: name.to_owned(),
            bytes: 1,
            blocks: Vec::new(),
            added_at: Time::ZERO,
            expires_at: None,
            origin: None,
            by: None,
            body: node::state_machine::Body::Text,
        }
    }

    fn after(actions: impl IntoIterator<Item = Action>) -> Rc<Model> {
        actions.into_iter().fold(Rc::new(Model::default()), Model::reduce)
    }

    fn names(model: &Model) -> Vec<&str> {
        model.documents.values().map(|text| &*text.name).collect()
    }

    fn loaded(documents: Vec<Document>) -> Action {
        Action::Loaded {
            documents,
            jobs: Vec::new(),
            fields: BTreeMap::new(),
            identities: Default::default(),
        }
    }

    #[wasm_bindgen_test]
    fn events_that_arrive_before_a_list_are_newer_than_it() {
        let event = |event| Action::from(Notice::Event(event));
        let [old, essay, gone] = [text(1, "old"), text(2, "essay"), text(3, "gone")];
        let model = after([
            Action::Loading,
            event(Event::DocumentAdded(Box::new(essay.clone()))),
            event(Event::DocumentRemoved(gone.id)),
            loaded(vec![old.clone(), gone.clone()]),
        ]);
        assert_eq!(names(&model), ["old", "essay"]);

        // The next list is complete again: nothing has changed since it was requested.
        let model = [Action::Loading, loaded(vec![essay])].into_iter().fold(model, Model::reduce);
        assert_eq!(names(&model), ["essay"]);
    }

    #[wasm_bindgen_test]
    fn only_a_deleted_text_is_called_deleted() {
        let event = |event| Action::from(Notice::Event(event));
        let [essay, old] = [text(1, "essay"), text(2, "old")];
        let model = after([event(Event::DocumentAdded(Box::new(essay.clone())))]);
        assert_eq!(model.document_name(essay.id), "essay");
        assert_eq!(model.document_name(old.id), "a text", "its list is on its way");
        let actions = [
            event(Event::DocumentAdded(Box::new(old.clone()))),
            event(Event::DocumentRemoved(old.id)),
            Action::Loading,
            loaded(vec![essay.clone()]),
            event(Event::DocumentRemoved(essay.id)),
        ];
        let model = actions.into_iter().fold(model, Model::reduce);
        assert_eq!(model.document_name(essay.id), "essay (deleted)");
        assert_eq!(model.document_name(old.id), "a deleted text", "it was deleted before this page came");
    }
}

//! Saved answers. Every member has the log, so their figures are in blocks, which [`secrecy`](crate::data::secrecy) guards.

use super::apply::{Change, StateMachine};
use super::command::Rejection;
use super::state::{Body, Document};
use super::texts::Trashed;
use base::ids::DocumentId;
use base::limits::{SAVED_ANSWER_TEXTS_MAX, SAVED_ANSWERS_MAX};
use base::time::Time;

impl StateMachine {
    /// The saved answers, in the order of their ids.
    pub(crate) fn saved_answers(&self) -> impl Iterator<Item = &Document> {
        self.indexes.saved_answers.iter().filter_map(|id| self.stored_text(*id))
    }

    pub(super) fn save_answer(
        &mut self,
        figures: Document,
        texts: Vec<DocumentId>,
        changes: &mut Vec<Change>,
    ) -> Result<(), Rejection> {
        let id = figures.id;
        if self.is_taken(id) {
            return Err(Rejection::OtherRequest);
        }
        if self.indexes.saved_answers.len() >= SAVED_ANSWERS_MAX {
            let limit = format!("a room keeps {SAVED_ANSWERS_MAX} saved answers: delete some first");
            return Err(Rejection::Invalid(limit));
        }
        if texts.len() > SAVED_ANSWER_TEXTS_MAX {
            return Err(Rejection::Invalid(format!(
                "a saved answer names at most {SAVED_ANSWER_TEXTS_MAX} texts"
            )));
        }
        self.sums.check_room()?;

        let document = Document { body: Body::SavedAnswer { texts }, expires_at: None, ..figures };
        self.set_trashed(id, Some(Trashed { document, fields: Default::default() }));
        changes.push(Change::DocumentAdded(id));
        Ok(())
    }

    /// Does nothing unless this is the id of a saved answer.
    pub(super) fn delete_answer(&mut self, at: Time, id: DocumentId, changes: &mut Vec<Change>) {
        if self.indexes.saved_answers.contains(&id) {
            self.set_trashed(id, None);
            self.insert_tombstone(at, id);
            changes.push(Change::TextErased(id));
        }
    }
}

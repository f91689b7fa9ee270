//! A node's events are about the whole room. A link gets the difference between two of its own catalogues instead.

use crate::Catalogue;
use base::ids::DocumentId;
use node::api::Event;
use node::identities::Identities;
use node::state_machine::{Document, TextFields};
use std::collections::BTreeMap;

impl Catalogue {
    /// A text or a table, but no row.
    pub fn text_or_table(&self, id: DocumentId) -> Option<&Document> {
        self.text(id).or_else(|| self.tables.texts().find(|table| table.id == id))
    }

    /// The events that lead from `before` to this catalogue. A table stands for its rows.
    pub fn events_since(&self, before: &Catalogue) -> Vec<Event> {
        let former = before.texts.iter().chain(before.tables.texts()).map(|text| text.id);
        let mut events: Vec<Event> =
            former.filter(|id| self.text_or_table(*id).is_none()).map(Event::DocumentRemoved).collect();

        let mut identities = Identities::default();
        let mut fields = BTreeMap::new();
        for text in self.texts.iter().chain(self.tables.texts()) {
            let id = text.id;
            if before.text_or_table(id) != Some(text) || self.tables.differs(&before.tables, id) {
                events.push(Event::DocumentAdded(Box::new(text.clone())));
            }

            let identity = self.identities.0.get(&id);
            if identity != before.identities.0.get(&id) {
                identities.0.insert(id, identity.cloned().unwrap_or_default());
            }
            let own = self.fields_of(id);
            if own != before.fields_of(id) {
                fields.insert(id, own.cloned().unwrap_or_default());
            }
        }

        if !identities.0.is_empty() {
            events.push(Event::Identities(identities));
        }
        if !fields.is_empty() {
            events.push(Event::Fields(fields));
        }
        events
    }

    fn fields_of(&self, id: DocumentId) -> Option<&TextFields> {
        let of_table = || Some(&self.tables.rows.tables()[self.tables.position(id)?].table.fields);
        self.fields.get(&id).or_else(of_table).filter(|fields| !fields.is_empty())
    }
}

//! What has happened to the rows of tables, as it would be reported of single texts.

use super::Tables;
use node::api::Event;
use node::state_machine::TextFields;
use questions::row_groups::{Slot, Standing};
use std::collections::BTreeMap;

impl Tables {
    /// The events that lead from the rows of `before` to these.
    pub fn events_since(&self, before: &Tables) -> Vec<Event> {
        let mut events = Vec::new();
        let mut described = BTreeMap::new();
        for slot in self.listed_slots() {
            let id = self.rows.id(slot);
            let known = before.rows.find(id);
            if known.is_none_or(|known| before.rows.name(known) != self.rows.name(slot)) {
                events.push(Event::DocumentAdded(Box::new(self.document(slot))));
            }

            let fields = self.shown_fields(slot);
            if known.is_none_or(|known| before.shown_fields(known) != fields) {
                described.insert(id, fields);
            }
        }
        if !described.is_empty() {
            events.push(Event::Fields(described));
        }

        let former = before.listed_slots().map(|slot| before.rows.id(slot));
        events.extend(former.filter(|id| self.rows.find(*id).is_none()).map(Event::DocumentRemoved));
        events
    }

    fn listed_slots(&self) -> impl Iterator<Item = Slot> {
        let slots = (0..).zip(self.rows.standings());
        slots.filter(|(_, standing)| **standing != Standing::Gone).map(|(slot, _)| slot)
    }

    fn shown_fields(&self, slot: Slot) -> TextFields {
        let (table, row) = self.rows.row(slot);
        table.fields_of(row)
    }
}

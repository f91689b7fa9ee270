//! A node's events name tables, but programs that follow them know each row as a text.

use crate::driver::NodeHandle;
use crate::long_work;
use base::limits;
use node::api::Event;
use std::sync::Arc;
use std::time::Duration;
use stored::tables::Tables;
use tokio::time::timeout;

/// Reading the tables needs a leader, and a stream must go on without one.
const READ_TIMEOUT: Duration = Duration::from_secs(3);

pub struct RowEvents {
    node: NodeHandle,
    /// As the client knows them. `None` while tables stand for their rows, because those are too many, hidden or unreadable.
    known: Option<Arc<Tables>>,
}

impl RowEvents {
    pub async fn new(node: NodeHandle) -> RowEvents {
        let mut events = RowEvents { node, known: None };
        events.known = events.read().await;
        events
    }

    /// Replaces what an event says of a table by the changes of its rows.
    pub async fn translate(&mut self, event: Event) -> Vec<Event> {
        let is_known = |id| self.known.as_ref().is_some_and(|known| known.position(id).is_some());
        let rest = match &event {
            Event::DocumentAdded(text) if text.is_table() => None,
            Event::DocumentRemoved(id) if is_known(*id) => None,
            Event::Fields(texts) if texts.keys().any(|id| is_known(*id)) => {
                let mut others = texts.clone();
                others.retain(|id, _| !is_known(*id));
                Some(others).filter(|others| !others.is_empty()).map(Event::Fields)
            }
            _ => return vec![event],
        };

        let before = self.known.take();
        self.known = self.read().await;
        let (Some(before), Some(after)) = (before, &self.known) else { return vec![event] };
        long_work::run(|| after.events_since(&before)).into_iter().chain(rest).collect()
    }

    async fn read(&self) -> Option<Arc<Tables>> {
        let texts = self.node.inspect(|node| {
            let machine = node.machine();
            machine.catalogue().tables().next().map(|_| machine.count_stored())
        });
        match texts.await? {
            None => Some(Arc::default()),
            Some(texts) if texts > limits::DOCUMENTS_MAX as u64 => None,
            Some(_) => {
                let catalogue = timeout(READ_TIMEOUT, self.node.catalogue()).await.ok()?.ok()?;
                let has_rows = !catalogue.hides_rows() && catalogue.tables.unreadable.is_empty();
                has_rows.then(|| catalogue.tables.clone())
            }
        }
    }
}

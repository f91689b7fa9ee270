//! The last word lists of a room. The pages of a list, its word forms and the matches of searches all need the same one.

use crate::Error;
use base::ids::JobId;
use parking_lot::Mutex;
use std::sync::Arc;
use words::Table;

const KEPT_LISTS: usize = 2;

/// The [key](super::Store::key) of the texts, and the length of the phrases.
type Key = (JobId, u8);

/// Word lists that are kept for the next question, the latest first.
#[derive(Debug, Default)]
pub struct RecentLists(Mutex<Vec<(Key, Arc<Table>)>>);

impl RecentLists {
    pub(crate) fn get(&self, key: Key) -> Option<Arc<Table>> {
        self.0.lock().iter().find(|(known, _)| *known == key).map(|(_, table)| table.clone())
    }

    /// Returns the list with this key, and counts it unless it was kept.
    pub(crate) fn get_or_count(
        &self,
        key: Key,
        count: impl FnOnce() -> Result<Table, Error>,
    ) -> Result<Arc<Table>, Error> {
        if let Some(table) = self.get(key) {
            return Ok(table);
        }
        let table = Arc::new(count()?);

        let mut kept = self.0.lock();
        kept.insert(0, (key, table.clone()));
        kept.truncate(KEPT_LISTS);
        Ok(table)
    }
}

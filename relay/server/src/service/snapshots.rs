//! The texts of an answer, as they were when it began. A server keeps them from one page to the next if the client asks for that.

use super::{Blocking, ServiceResult, if_found};
use crate::driver::NodeHandle;
use base::ids::JobId;
use base::limits;
use node::sight::Sight;
use parking_lot::Mutex;
use std::collections::VecDeque;
use std::sync::Arc;
use stored::{Catalogue, FindJob, Selected, Wanted};

/// Of each room.
const KEPT_MAX: usize = 16;
const SELECTIONS_MAX: usize = 64;

/// The texts of a request in one state of the room.
pub struct Snapshot<T = Selected> {
    pub catalogue: Arc<Catalogue>,
    /// One selection, or the sides of a comparison.
    pub texts: Vec<T>,
    /// It [holds](NodeHandle::keeping) their blocks.
    pub node: NodeHandle,
}

impl Blocking {
    /// Selects texts from the room as it is now.
    pub(crate) fn snapshot<T: AsMut<Selected>>(
        &self,
        select: impl FnOnce(&Catalogue, FindJob<'_>) -> ServiceResult<Vec<T>>,
    ) -> ServiceResult<Snapshot<T>> {
        let events = self.node.events();
        let catalogue = self.wait(self.node.catalogue())??;
        let mut texts = select(&catalogue, &|id| if_found(self.wait(self.node.job(id))?))?;

        let blocks = texts.iter_mut().flat_map(|texts| texts.as_mut().blocks()).collect();
        Ok(Snapshot { node: self.node.keeping(events, blocks), catalogue, texts })
    }
}

/// Says whose snapshot it is, and of what.
#[derive(Clone, Debug, PartialEq)]
pub struct SnapshotName {
    pub given: String,
    pub sight: Sight,
    pub wanted: Wanted,
}

/// What a server remembers for the next pages of answers, the latest last.
#[derive(Default)]
pub struct Continuations {
    /// Each has a token, by which its timer knows it.
    snapshots: Mutex<VecDeque<(SnapshotName, Arc<()>, Snapshot)>>,
    /// By their [keys](Selected::key), since a cursor leads to the next page whatever else the request says.
    selections: Mutex<VecDeque<((JobId, Sight), Wanted)>>,
}

impl std::fmt::Debug for Continuations {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Continuations").finish_non_exhaustive()
    }
}

impl Continuations {
    pub fn keep(self: &Arc<Self>, name: SnapshotName, snapshot: Snapshot) {
        let token = Arc::new(());
        push(&mut self.snapshots.lock(), (name, token.clone(), snapshot), KEPT_MAX);

        let continuations = self.clone();
        tokio::spawn(async move {
            tokio::time::sleep(limits::SNAPSHOT_KEPT_FOR).await;
            continuations.snapshots.lock().retain(|(_, own, _)| !Arc::ptr_eq(own, &token));
        });
    }

    pub fn take(&self, name: &SnapshotName) -> Option<Snapshot> {
        let mut snapshots = self.snapshots.lock();
        let at = snapshots.iter().position(|(own, ..)| own == name)?;
        let (.., snapshot) = snapshots.remove(at)?;
        snapshot.node.hold.as_ref().is_none_or(|hold| !hold.is_over()).then_some(snapshot)
    }

    pub fn note_selection(&self, key: JobId, sight: Sight, wanted: Wanted) {
        let key = (key, sight);
        let mut selections = self.selections.lock();
        selections.retain(|(known, _)| *known != key);
        push(&mut selections, (key, wanted), SELECTIONS_MAX);
    }

    pub fn selection(&self, key: JobId, sight: Sight) -> Option<Wanted> {
        self.selections
            .lock()
            .iter()
            .find(|(known, _)| *known == (key, sight))
            .map(|(_, wanted)| wanted.clone())
    }
}

fn push<T>(latest: &mut VecDeque<T>, item: T, length_max: usize) {
    if latest.len() == length_max {
        latest.pop_front();
    }
    latest.push_back(item);
}

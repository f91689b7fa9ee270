//! Keeps the blocks of tables free of deleted rows.

use super::ServiceResult;
use crate::driver::NodeHandle;
use crate::long_work;
use node::api::{ErrorCode, Event};
use std::time::Duration;
use stored::tables::{self, Listing};
use tokio::sync::broadcast::Receiver;
use tokio::time::sleep;

const LOG: &str = "relay::tables";

/// Edits often come in series, which one version should cover. The other members give the leader time to write it.
const LEADER_DELAY: Duration = Duration::from_secs(3);
const FOLLOWER_DELAY: Duration = Duration::from_secs(15);

/// No event says that a row's time in the trash is over, or that this time was shortened.
const TRASH_INTERVAL: Duration = Duration::from_secs(30);

/// What the last look at the tables has found.
#[derive(Clone, Copy, PartialEq)]
enum Outlook {
    Tidy,
    HasTrash,
    /// It has failed, or is still to come.
    Unknown,
}

/// Runs as long as the node does.
pub async fn keep_tables_tidy(node: NodeHandle) {
    let work = async {
        let mut events = node.events();
        let mut outlook = Outlook::Unknown;
        loop {
            match outlook {
                Outlook::Unknown => {}
                Outlook::Tidy => next_change(&mut events).await,
                Outlook::HasTrash => _ = tokio::time::timeout(TRASH_INTERVAL, next_change(&mut events)).await,
            }

            let leads = node.inspect(|node| node.measures().is_leader).await == Some(true);
            sleep(if leads { LEADER_DELAY } else { FOLLOWER_DELAY }).await;
            events = events.resubscribe();
            outlook = node.tidy_tables().await.unwrap_or_else(|error| {
                if error.code == ErrorCode::StorageFull {
                    tracing::warn!(target: LOG, "deleted rows cannot be erased until the voters can write");
                } else {
                    tracing::debug!(target: LOG, error = error.message, "the tables could not be tidied");
                }
                Outlook::Unknown
            });
        }
    };
    tokio::select! {
        _ = node.ended() => {}
        () = work => {}
    }
}

/// Waits for an event that may concern a table.
async fn next_change(events: &mut Receiver<Event>) {
    while events
        .recv()
        .await
        .is_ok_and(|event| !matches!(event, Event::DocumentAdded(text) if text.is_table()))
    {}
}

impl NodeHandle {
    /// Takes deleted rows out of the blocks now. Otherwise that happens within seconds.
    pub(crate) async fn erase_deleted_rows(&self) -> ServiceResult<()> {
        self.tidy_tables().await.map(drop)
    }

    async fn tidy_tables(&self) -> ServiceResult<Outlook> {
        // Listing the texts of a large room is expensive.
        if self.inspect(|node| node.machine().catalogue().tables().next().is_some()).await == Some(false) {
            return Ok(Outlook::Tidy);
        }

        let listing = Listing::read(self).await?.tables;
        if tables::needs_tidying(&listing) {
            long_work::run_async(tables::tidy(self, &self.columns())).await?;
        }
        let has_trash = listing.tables.iter().any(|table| table.stored.record.trashed_since.is_some());
        Ok(if has_trash { Outlook::HasTrash } else { Outlook::Tidy })
    }
}

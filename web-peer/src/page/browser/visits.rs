//! The rooms that this browser has been in.

use super::address::local;
use super::storage;

/// Local storage: a line for each room, with the fields of [`Visit`] between tabs.
const ROOMS_KEY: &str = "wordraft rooms";

pub struct Visit {
    /// The room's id.
    pub room: String,
    pub invitation: String,
    /// The room's name.
    pub title: String,
    /// The name that the person gave there.
    pub person: String,
}

impl Visit {
    fn parse(line: &str) -> Option<Visit> {
        let mut cells = line.split('\t').map(String::from);
        Some(Visit {
            room: cells.next()?,
            invitation: cells.next()?,
            title: cells.next()?,
            person: cells.next()?,
        })
    }

    fn into_line(self) -> String {
        [self.room, self.invitation, self.title, self.person].join("\t") + "\n"
    }
}

/// The most recent comes first.
pub async fn visited() -> Vec<Visit> {
    let Some(local) = local() else { return Vec::new() };
    let lines = storage::load(&local, ROOMS_KEY).await.unwrap_or_default();
    lines.lines().filter_map(Visit::parse).collect()
}

/// Replaces or removes a room's line.
pub async fn set_visited(room: &str, visit: Option<Visit>) -> Option<()> {
    let others = visited().await.into_iter().filter(|other| other.room != room);
    let lines: String = visit.into_iter().chain(others).map(Visit::into_line).collect();
    storage::store(&local()?, ROOMS_KEY, "my rooms", &lines).await.ok()
}

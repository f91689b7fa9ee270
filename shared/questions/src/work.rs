//! Who has counted for an answer, and who has given it.

use crate::report::counted;
use base::ids::NodeId;
use serde::{Deserialize, Serialize};
use words::ReportWorker;

/// Who has done the work for an answer.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(utoipa::ToSchema))]
pub struct Work {
    /// Absent if a browser has answered its own question.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub answered_by: Option<Answerer>,
    /// The share of each member in the counts that the answer rests on. It is empty if the answer took no job.
    pub counted_by: Vec<ReportWorker>,
}

/// The server that has computed an answer.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(utoipa::ToSchema))]
pub struct Answerer {
    /// Its id.
    pub node: NodeId,
    /// Its name.
    pub name: String,
    /// It is a relay that is no member of the room.
    pub is_relay: bool,
}

impl Work {
    /// Adds a member's share in another count.
    pub fn add(&mut self, share: ReportWorker) {
        let Some(known) = self.counted_by.iter_mut().find(|known| known.node == share.node) else {
            return self.counted_by.push(share);
        };
        known.bytes += share.bytes;
        known.tasks += share.tasks;
    }

    /// Such as "Counted by 3 servers and 1 tab". `None` if the answer took no job.
    pub fn counters(&self) -> Option<String> {
        let of_kind = |kind: &str| {
            let members = self.counted_by.iter().filter(|member| member.kind == kind).count();
            (members > 0).then(|| counted(members as u64, kind))
        };
        let kinds: Vec<String> = ["server", "tab"].into_iter().filter_map(of_kind).collect();
        (!kinds.is_empty()).then(|| format!("Counted by {}", kinds.join(" and ")))
    }

    /// One line about all of it.
    pub fn summary(&self) -> String {
        let answerer = match &self.answered_by {
            Some(Answerer { is_relay: true, .. }) => "the relay",
            Some(Answerer { name, .. }) => name,
            None => "this tab",
        };
        match self.counters() {
            Some(counters) => format!("{counters}, answered by {answerer}"),
            None => format!("Answered by {answerer}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_line_names_only_those_who_have_worked() {
        let node = |number| NodeId::from_bytes([number; 10]);
        let answerer = |is_relay| Some(Answerer { node: node(1), name: "Ada".into(), is_relay });
        let mut work = Work { answered_by: answerer(true), counted_by: Vec::new() };
        assert_eq!(work.summary(), "Answered by the relay");

        for (number, kind) in [(2, "tab"), (3, "tab"), (2, "tab")] {
            work.add(ReportWorker {
                node: node(number),
                name: String::new(),
                kind: kind.into(),
                bytes: 5,
                tasks: 1,
            });
        }
        assert_eq!(work.summary(), "Counted by 2 tabs, answered by the relay");
        assert_eq!(work.counted_by[0].bytes, 10);

        work.add(ReportWorker {
            node: node(1),
            name: "Ada".into(),
            kind: "server".into(),
            bytes: 5,
            tasks: 1,
        });
        work.answered_by = answerer(false);
        assert_eq!(work.summary(), "Counted by 1 server and 2 tabs, answered by Ada");
    }
}

//! Clients that run the production code of `stored`: those of [tables], whose reads and counts the [`Model`] judges, or those that
//! ask [questions].
//!
//! Each client is a future. All are polled in a fixed order after every reply and tick, so they need no wakers.

mod cases;
mod files;
mod model;
mod questions;
mod replay;
mod room;
mod tables;
#[cfg(test)]
mod tests;

use crate::workload::Call;
use base::ids::NodeId;
use base::time::Time;
use model::Model;
use node::api::{Reply, RequestError};
use node::compute::server::{Holding, listing};
use node::{BlockName, ComputeError, RequestId};
use room::Room;
use simulation::checker::Violation;
use simulation::disk;
use simulation::member::Member;
use std::cell::RefCell;
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll, Waker};

/// It fails with the promise that was broken.
type Task = Pin<Box<dyn Future<Output = Result<(), String>>>>;

pub struct StoredClients {
    room: Room,
    subject: Subject,
    tasks: Vec<Task>,
    /// Whether the last client, which runs after all others, has yet to start.
    needs_last_read: bool,
}

enum Subject {
    /// `verify` members do each task of a count.
    Tables {
        model: Rc<RefCell<Model>>,
        verify: u8,
    },
    Questions(questions::Client),
}

/// A simulated task has its member to itself.
struct Unlimited;

impl ::corpus::Budget for Unlimited {}

/// Answers the surveys of real questions, and those of the other clients.
pub fn findings(holding: &mut Holding<'_>) -> Result<Vec<u8>, ComputeError> {
    if listing::has_made(holding.survey) {
        return listing::findings(holding);
    }
    stored::survey::findings(holding, &Unlimited)
}

impl StoredClients {
    /// `None` only in Wasm.
    pub fn of_tables(seed: u64, verify: u8) -> Option<StoredClients> {
        Some(StoredClients::new(Room::new(seed), Subject::Tables { model: Rc::default(), verify }))
    }

    /// `None` only in Wasm.
    pub fn of_questions(seed: u64) -> Option<StoredClients> {
        let room = Room::new(seed);
        let client = questions::Client { room: room.clone(), notes: Rc::default() };
        Some(StoredClients::new(room, Subject::Questions(client)))
    }

    fn new(room: Room, subject: Subject) -> StoredClients {
        let mut clients = StoredClients { room, subject, tasks: Vec::new(), needs_last_read: true };
        clients.restart();
        clients
    }

    /// A cluster that was restored or recovered may have any earlier state. The clients find out which.
    pub fn restart(&mut self) {
        self.tasks = match &self.subject {
            Subject::Tables { model, verify } => {
                model.borrow_mut().rewind();
                let client = || tables::Client::new(self.room.clone(), model.clone());
                tables::all(client, *verify).into_iter().chain(cases::all(client)).collect()
            }
            Subject::Questions(client) => client.clone().tasks(),
        };
        self.needs_last_read = true;
    }

    fn last_task(&self) -> Task {
        match &self.subject {
            Subject::Tables { model, .. } => {
                Box::pin(tables::Client::new(self.room.clone(), model.clone()).read_last())
            }
            Subject::Questions(client) => Box::pin(client.clone().ask_last()),
        }
    }

    pub fn has_sent(&self, id: RequestId) -> bool {
        room::REQUESTS.contains(&id.0)
    }

    /// Advances the clients' clock. Once the faults have ended, they only finish what they have begun.
    pub fn act(
        &mut self,
        now: Time,
        members: Vec<NodeId>,
        is_troubled: bool,
    ) -> Result<Vec<Call>, Violation> {
        self.room.tick(now, members, is_troubled);
        if self.tasks.is_empty() && std::mem::take(&mut self.needs_last_read) {
            self.tasks.push(self.last_task());
        }
        self.poll()
    }

    pub fn answer(
        &mut self,
        id: RequestId,
        result: Result<Reply, RequestError>,
    ) -> Result<Vec<Call>, Violation> {
        self.room.answer(id, result).map_err(Violation::Workload)?;
        self.poll()
    }

    fn poll(&mut self) -> Result<Vec<Call>, Violation> {
        for (link, upload) in self.room.take_abandoned() {
            self.tasks.push(Box::pin(async move {
                uploads::discard(link, upload).await;
                Ok(())
            }));
        }

        for mut task in std::mem::take(&mut self.tasks) {
            match task.as_mut().poll(&mut Context::from_waker(Waker::noop())) {
                Poll::Ready(outcome) => outcome.map_err(Violation::Workload)?,
                Poll::Pending => self.tasks.push(task),
            }
        }
        Ok(self.room.take_calls())
    }

    /// The outcomes of the requests to a member that has crashed are unknown.
    pub fn lost(&mut self, node: NodeId) {
        self.room.lost(node);
    }

    pub fn is_idle(&self) -> bool {
        self.room.is_idle()
    }

    pub fn has_been_answered(&self) -> bool {
        self.room.has_been_answered()
    }

    /// The changes that were acknowledged, and the reads and counts that the model has confirmed.
    pub fn table_checks(&self) -> u64 {
        let Subject::Tables { model, .. } = &self.subject else { return 0 };
        model.borrow().checked
    }

    /// The imports that have raised the question that the model demands.
    pub fn doubts(&self) -> u64 {
        let Subject::Tables { model, .. } = &self.subject else { return 0 };
        model.borrow().doubts
    }

    pub fn answers_checked(&self) -> u64 {
        let Subject::Questions(client) = &self.subject else { return 0 };
        client.notes.borrow().checked
    }

    /// Says whether a client has not finished, or which block still has a deleted row.
    pub fn missing<'a>(&self, members: impl Iterator<Item = &'a Member>) -> Option<String> {
        if self.needs_last_read || !self.tasks.is_empty() {
            let error = self.room.last_error();
            return Some(format!(
                "the last question or request about a table (the latest error is \"{error}\")"
            ));
        }

        let Subject::Tables { model, .. } = &self.subject else { return None };
        let markers = &model.borrow().erased;
        for member in members {
            // Members keep the blocks of a failed upload for some hours.
            let is_orphan =
                |name: &BlockName| matches!(name, BlockName::Content(hash) if self.room.is_orphan(*hash));
            for name in member.disk.names().filter(|name| !is_orphan(name)) {
                let block = member.disk.whole(name).map(|bytes| String::from_utf8_lossy(bytes));
                let block = block.unwrap_or_default();
                if let Some(marker) = markers.iter().find(|marker| block.contains(*marker)) {
                    let block = disk::describe(name);
                    return Some(format!("the erasure of the row {marker} from {block} on {}", member.id));
                }
            }
        }
        None
    }
}

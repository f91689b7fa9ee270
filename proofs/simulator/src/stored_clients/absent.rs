//! Stands in for these clients in Wasm, where their code would add to the lab's download.

use crate::workload::Call;
use base::ids::NodeId;
use base::time::Time;
use node::RequestId;
use node::api::{Reply, RequestError};
use simulation::checker::Violation;
use simulation::member::Member;

pub use node::compute::server::listing::findings;

pub enum StoredClients {}

impl StoredClients {
    pub fn of_tables(_: u64, _: u8) -> Option<StoredClients> {
        None
    }

    pub fn of_questions(_: u64) -> Option<StoredClients> {
        None
    }

    pub fn has_sent(&self, _: RequestId) -> bool {
        match *self {}
    }

    pub fn act(&mut self, _: Time, _: Vec<NodeId>, _: bool) -> Result<Vec<Call>, Violation> {
        match *self {}
    }

    pub fn answer(&mut self, _: RequestId, _: Result<Reply, RequestError>) -> Result<Vec<Call>, Violation> {
        match *self {}
    }

    pub fn lost(&mut self, _: NodeId) {}

    pub fn restart(&mut self) {}

    pub fn is_idle(&self) -> bool {
        match *self {}
    }

    pub fn has_been_answered(&self) -> bool {
        match *self {}
    }

    pub fn table_checks(&self) -> u64 {
        match *self {}
    }

    pub fn doubts(&self) -> u64 {
        match *self {}
    }

    pub fn answers_checked(&self) -> u64 {
        match *self {}
    }

    pub fn missing<'a>(&self, _: impl Iterator<Item = &'a Member>) -> Option<String> {
        match *self {}
    }
}

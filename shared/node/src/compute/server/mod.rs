//! Tasks that only servers run. Unlike a [`ComputeTask`], they read blocks that are not named in advance, and carry data.
//!
//! They save time and traffic, and change no result, so a driver may leave them out. To run them, it sends
//! [`Request::AcceptServerTasks`] once, calls [`Node::take_server_tasks`](crate::Node::take_server_tasks) after each input, and
//! sends the request that [`ServerTask::run`] returns.

pub(crate) mod counting;
pub(crate) mod excerpts;
#[cfg(any(test, feature = "mutations"))]
pub mod listing;
mod survey;
pub(crate) mod word_tables;

pub use survey::{HeldRun, Holding, Survey, TextRun};

use super::{Blocks, ComputeError, TaskOutput};
use crate::api::Request;
use crate::block::BlockName;
use crate::contract::{ComputeTask, Ticket};
use crate::wire::PEER_VERSION;
use base::codec;
use base::ids::Hash;
use base::time::Time;
use bytes::Bytes;
use excerpts::{ExcerptOrder, Fetched};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use word_tables::{Pruning, TableUse};

/// Whether this build can be a server. The page leaves out all that depends on this, but the lab simulates servers.
pub(crate) const IS_BUILT_IN: bool = !cfg!(target_family = "wasm") || cfg!(feature = "mutations");

/// Computes the findings of a [`Survey`] for the runs that this member was given.
pub type Surveyor<'a> = &'a dyn Fn(&mut Holding<'_>) -> Result<Vec<u8>, ComputeError>;

#[derive(Clone, Debug)]
pub struct ServerTask {
    /// [`Ready::call_off`](crate::Ready::call_off) may name it.
    pub ticket: Ticket,
    pub(crate) work: Work,
}

#[derive(Clone, Debug)]
pub(crate) enum Work {
    /// A count of words that uses and keeps word tables.
    Count(ComputeTask),
    /// A merge that has excerpts in place of some partials.
    Merge(ComputeTask, Vec<Fetched>),
    Excerpt(ExcerptOrder),
    /// Which of these words does each partial have?
    Attest(Vec<BlockName>, Vec<Vec<u8>>),
    Survey(Survey, Vec<HeldRun>),
    Prune(Pruning),
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Outcome {
    pub result: Result<Output, ComputeError>,
    pub tables: Vec<(BlockName, TableUse)>,
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Output {
    Task(TaskOutput),
    /// For the member that called.
    Answer(Bytes),
    /// A merge has to know where these words occur, to rejoin hyphenated ones.
    Doubtful(Vec<Vec<u8>>),
    /// See [`Pruning::run`].
    Pruned(BTreeMap<BlockName, Hash>),
}

impl ServerTask {
    /// Runs the task, and returns the request that reports it. This blocks, like [`run`](super::run).
    pub fn run(&self, blocks: &mut dyn Blocks, clock: &dyn Fn() -> Time, surveyor: Surveyor<'_>) -> Request {
        let mut tables = Vec::new();
        let result = match &self.work {
            Work::Count(task) => counting::count(task, blocks, clock, &mut tables).map(Output::Task),
            Work::Merge(task, fetched) => excerpts::merge(task, fetched, blocks),
            Work::Excerpt(order) => order.fill(blocks).and_then(answer),
            Work::Attest(partials, words) => excerpts::attest(partials, words, blocks).and_then(answer),
            Work::Survey(survey, runs) => {
                survey::run(survey, runs, blocks, surveyor, &mut tables).and_then(answer)
            }
            Work::Prune(pruning) => pruning.run(blocks, &mut tables).map(Output::Pruned),
        };
        Request::ServerTaskDone { ticket: self.ticket, outcome: encode(&Outcome { result, tables }) }
    }

    /// The request that reports that the driver could not run it.
    pub fn failed(&self, error: ComputeError) -> Request {
        Request::ServerTaskDone {
            ticket: self.ticket,
            outcome: encode(&Outcome { result: Err(error), tables: Vec::new() }),
        }
    }
}

fn answer(bytes: Bytes) -> Result<Output, ComputeError> {
    check_size(bytes.len()).map(|()| Output::Answer(bytes))
}

fn check_size(answer_bytes: usize) -> Result<(), ComputeError> {
    if answer_bytes > base::limits::CALL_BYTES_MAX {
        return Err(ComputeError::Impossible("the answer does not fit into a message".to_owned()));
    }
    Ok(())
}

/// Requests and messages carry these types as bytes, so that the page needs no code for them.
pub(crate) fn encode(value: &impl Serialize) -> Bytes {
    codec::encode(PEER_VERSION, value).into()
}

pub(crate) fn decode<T: DeserializeOwned>(bytes: &Bytes) -> Option<T> {
    codec::decode_in_place(PEER_VERSION, bytes.clone(), bytes.len()).ok()
}

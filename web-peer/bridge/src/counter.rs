//! The protocol between the node's worker and a counting worker.

use node::compute::{Function, TaskOutput};
use node::wire::peer::Ticket;
use node::{BlockName, ComputeError};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum ToCounter {
    /// A block comes with this message, for the task that follows.
    Input {
        name: BlockName,
    },
    Run {
        ticket: Ticket,
        function: Function,
        inputs: Vec<BlockName>,
    },
    /// See [`ToWorker::Practise`](crate::ToWorker::Practise). There is no answer.
    Practise {
        words: String,
    },
    /// Discards the inputs received so far.
    Forget,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum FromCounter {
    /// A block to be stored comes with this message.
    Output {
        ticket: Ticket,
        name: BlockName,
    },
    Done {
        ticket: Ticket,
        result: Result<TaskOutput, ComputeError>,
    },
    Crashed {
        message: String,
    },
}

//! A counting worker. It has no storage: the node sends it a task's input blocks, and it returns the output blocks.

use crate::bridge::{Attachment, READY, from_value, post, post_with};
use base::time::Time;
use bytes::Bytes;
use js_sys::Uint8Array;
use node::compute::{self, Blocks, Function, TaskOutput};
use node::wire::peer::Ticket;
use node::{BlockName, ComputeError};
use serde::{Deserialize, Serialize};
use std::cell::RefCell;
use std::collections::BTreeMap;
use wasm_bindgen::prelude::*;
use web_sys::{DedicatedWorkerGlobalScope, MessageEvent};
use words::lacks_dictionaries;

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
    /// Segmenting the text needs dictionaries, which this worker lacks.
    NeedsDictionaries,
    Crashed {
        message: String,
    },
}

/// Installs the message handler for the lifetime of the worker.
pub fn run() {
    let scope: DedicatedWorkerGlobalScope = js_sys::global().unchecked_into();
    let target = scope.clone();
    crate::failure::report_panics(move |message| {
        let _torn_down = post(&target, &FromCounter::Crashed { message });
    });
    let runner = RefCell::new(TaskRunner { scope: scope.clone(), inputs: BTreeMap::new() });
    let on_message =
        Closure::<dyn Fn(MessageEvent)>::new(move |event: MessageEvent| match from_value(&event.data()) {
            Ok((message, attachment)) => runner.borrow_mut().take(message, attachment),
            Err(error) => {
                let message = format!("a counting worker does not understand its node: {error}");
                let _torn_down = post(&runner.borrow().scope, &FromCounter::Crashed { message });
            }
        });
    scope.set_onmessage(Some(on_message.as_ref().unchecked_ref()));
    on_message.forget();
    let _torn_down = scope.post_message(&READY.into());
}

struct TaskRunner {
    scope: DedicatedWorkerGlobalScope,
    /// Outside of this worker's Wasm memory, which never shrinks, until they are read.
    inputs: BTreeMap<BlockName, Uint8Array>,
}

impl TaskRunner {
    fn take(&mut self, message: ToCounter, attachment: Attachment) {
        match (message, attachment) {
            (ToCounter::Input { name }, Attachment::Bytes(bytes)) => {
                self.inputs.insert(name, bytes);
            }
            (ToCounter::Run { ticket, function, inputs }, _) => {
                // Reducers need them too, for the words at the edges of partials.
                let asks_dictionaries = function.mode().is_words();
                let mut blocks =
                    TaskBlocks { ticket, runner: self, asks_dictionaries, lacks_dictionaries: false };
                let result = compute::run(&function, &inputs, &mut blocks, &monotonic);
                let answer = match blocks.lacks_dictionaries {
                    true => FromCounter::NeedsDictionaries,
                    false => FromCounter::Done { ticket, result },
                };
                self.inputs.clear();
                let _torn_down = post(&self.scope, &answer);
            }
            // The task reports a missing input when it tries to read it.
            (ToCounter::Forget | ToCounter::Input { .. }, _) => self.inputs.clear(),
        }
    }
}

struct TaskBlocks<'a> {
    ticket: Ticket,
    runner: &'a TaskRunner,
    asks_dictionaries: bool,
    lacks_dictionaries: bool,
}

impl TaskBlocks<'_> {
    fn check(&mut self, bytes: Vec<u8>) -> Result<Bytes, ComputeError> {
        if self.asks_dictionaries && lacks_dictionaries(&bytes) {
            self.lacks_dictionaries = true;
            return Err(ComputeError::Unable("this counter has no dictionaries".to_owned()));
        }
        Ok(bytes.into())
    }
}

impl Blocks for TaskBlocks<'_> {
    fn read(&mut self, name: BlockName) -> Result<Bytes, ComputeError> {
        let bytes = self.runner.inputs.get(&name).ok_or(ComputeError::InputMissing(name))?;
        self.check(bytes.to_vec())
    }

    fn read_part(&mut self, name: BlockName, offset: u64, bytes_max: usize) -> Result<Bytes, ComputeError> {
        let bytes = self.runner.inputs.get(&name).ok_or(ComputeError::InputMissing(name))?;
        let start = u32::try_from(offset).unwrap_or(u32::MAX).min(bytes.length());
        let end = start.saturating_add(u32::try_from(bytes_max).unwrap_or(u32::MAX)).min(bytes.length());
        self.check(bytes.subarray(start, end).to_vec())
    }

    fn write(&mut self, name: BlockName, bytes: Bytes) -> Result<(), ComputeError> {
        let output = FromCounter::Output { ticket: self.ticket, name };
        let attached = Attachment::Bytes(Uint8Array::from(bytes.as_ref()));
        post_with(&self.runner.scope, &output, attached)
            .map_err(|_| ComputeError::Unable("the worker is being torn down".to_owned()))
    }
}

/// A monotonic clock. Tasks use it only to measure durations.
fn monotonic() -> Time {
    let scope: DedicatedWorkerGlobalScope = js_sys::global().unchecked_into();
    scope
        .performance()
        .map_or(Time::ZERO, |performance| Time::from_micros((performance.now() * 1000.0) as u64))
}

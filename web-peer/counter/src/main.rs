//! A counting worker. It has no storage: the node sends it a task's input blocks, and it returns the output blocks.

use base::ids::Hash;
use base::time::Time;
use bridge::counter::{FromCounter, ToCounter};
use bridge::{Attachment, READY, from_value, post, post_with};
use bytes::Bytes;
use js_sys::Uint8Array;
use node::compute::{self, Blocks, Function, TaskOutput};
use node::state_machine::JobKind;
use node::wire::peer::Ticket;
use node::{BlockName, ComputeError};
use std::collections::BTreeMap;
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::spawn_local;
use web_sys::{DedicatedWorkerGlobalScope, MessageEvent};
use words::{Mode, lacks_dictionaries};

/// Browsers optimise a function once it has run for a while. This many words are enough for those that count and sort.
const PRACTICE_WORDS: usize = 150_000;

/// A task's blocks. They stay outside this worker's Wasm memory, which never shrinks, until they are read.
type Inputs = BTreeMap<BlockName, Uint8Array>;

/// Installs the message handler for the lifetime of the worker.
fn main() {
    bridge::failure::report_panics(|message| tell_node(&FromCounter::Crashed { message }));

    let mut received = Inputs::new();
    let on_message =
        Closure::<dyn FnMut(MessageEvent)>::new(move |event: MessageEvent| match from_value(&event.data()) {
            Ok((ToCounter::Input { name }, Attachment::Bytes(bytes))) => _ = received.insert(name, bytes),
            Ok((ToCounter::Run { ticket, function, inputs }, _)) => {
                let blocks = std::mem::take(&mut received);
                spawn_local(async move {
                    let result = run(Some(ticket), &function, &inputs, blocks).await;
                    tell_node(&FromCounter::Done { ticket, result });
                });
            }
            Ok((ToCounter::Practise { words }, _)) => spawn_local(practise(words)),
            // The task reports a missing input when it tries to read it.
            Ok((ToCounter::Forget | ToCounter::Input { .. }, _)) => received.clear(),
            Err(error) => {
                let message = format!("a counting worker does not understand its node: {error}");
                tell_node(&FromCounter::Crashed { message });
            }
        });

    let scope: DedicatedWorkerGlobalScope = js_sys::global().unchecked_into();
    scope.set_onmessage(Some(on_message.into_js_value().unchecked_ref()));
    let _torn_down = scope.post_message(&READY.into());
}

fn tell_node(message: &FromCounter) {
    let _torn_down = post(&js_sys::global(), message);
}

async fn practise(words: String) {
    let text = practice_text(&words);
    let hash = Hash::of(text.as_bytes());
    let name = BlockName::Content(hash);

    let key = compute::task_key(JobKind::Words, Mode::Words, [&hash]);
    let inputs = Inputs::from([(name, Uint8Array::from(text.as_bytes()))]);
    let _only_practice = run(None, &Function::count(JobKind::Words, Mode::Words, key), &[name], inputs).await;
}

/// Some of the words are joined, since real texts have many different ones, and long ones.
fn practice_text(words: &str) -> String {
    const GAPS: [&str; 7] = [" ", "", " ", ", ", "", " ", ".\nA"];
    let words: Vec<&str> = words.split(' ').collect();
    let word = |at: usize| words[at.wrapping_mul(1 + at / words.len()) % words.len()];
    (0..PRACTICE_WORDS).flat_map(|at| [word(at), GAPS[at % GAPS.len()]]).collect()
}

async fn run(
    ticket: Option<Ticket>,
    function: &Function,
    names: &[BlockName],
    inputs: Inputs,
) -> Result<TaskOutput, ComputeError> {
    // Reducers need the dictionaries too, for the words at the edges of partials.
    let asks_dictionaries = function.mode().is_words();
    let mut blocks = TaskBlocks { ticket, inputs, asks_dictionaries, lacks_dictionaries: false };
    let result = compute::run(function, names, &mut blocks, &monotonic);
    if !blocks.lacks_dictionaries {
        return result;
    }

    // A task cannot wait for a download, so it starts over.
    bridge::dictionaries::load().await.map_err(ComputeError::Unable)?;
    compute::run(function, names, &mut blocks, &monotonic)
}

struct TaskBlocks {
    /// `None` for practice, whose outputs are dropped.
    ticket: Option<Ticket>,
    inputs: Inputs,
    asks_dictionaries: bool,
    lacks_dictionaries: bool,
}

impl TaskBlocks {
    fn check(&mut self, bytes: Vec<u8>) -> Result<Bytes, ComputeError> {
        if self.asks_dictionaries && lacks_dictionaries(&bytes) {
            self.lacks_dictionaries = true;
            return Err(ComputeError::Unable("this counter has no dictionaries".to_owned()));
        }
        Ok(bytes.into())
    }
}

impl Blocks for TaskBlocks {
    fn read(&mut self, name: BlockName) -> Result<Bytes, ComputeError> {
        let bytes = self.inputs.get(&name).ok_or(ComputeError::InputMissing(name))?;
        self.check(bytes.to_vec())
    }

    fn read_part(&mut self, name: BlockName, offset: u64, bytes_max: usize) -> Result<Bytes, ComputeError> {
        let bytes = self.inputs.get(&name).ok_or(ComputeError::InputMissing(name))?;
        let start = u32::try_from(offset).unwrap_or(u32::MAX).min(bytes.length());
        let end = start.saturating_add(u32::try_from(bytes_max).unwrap_or(u32::MAX)).min(bytes.length());
        self.check(bytes.subarray(start, end).to_vec())
    }

    fn write(&mut self, name: BlockName, bytes: Bytes) -> Result<(), ComputeError> {
        let Some(ticket) = self.ticket else { return Ok(()) };
        let output = FromCounter::Output { ticket, name };
        let attached = Attachment::Bytes(Uint8Array::from(bytes.as_ref()));
        post_with(&js_sys::global(), &output, attached)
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

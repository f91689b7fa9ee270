//! The pool of counting workers. A tab that is alone in an empty room does not load them. Crashed workers are replaced.

use super::blocks::{Blocks, Work};
use super::clock::scope;
use super::signal::{Signal, Signals};
use bridge::counter::{FromCounter, ToCounter};
use bridge::failure::text_of;
use bridge::{Attachment, READY, from_value, post, post_with};
use bytes::Bytes;
use js_sys::Uint8Array;
use node::wire::peer::Ticket;
use node::{BlockError, BlockName, ComputeError, ComputeTask};
use std::collections::VecDeque;
use wasm_bindgen::prelude::*;
use web_sys::{Event, MessageEvent, Worker};

/// The script that loads a counting worker.
const COUNTER_SCRIPT: &str = "counter_loader.js";

const COUNTERS_MAX: u16 = 16;

/// Such a task ends sooner than a new worker has loaded its code and its dictionaries, and has become fast.
const SMALL_TASK_BYTES_MAX: usize = 2 << 20;

/// After this many failed starts, queued tasks fail. The next task tries again: the relay that serves the script may be
/// back.
const STARTS_MAX: u32 = 3;

/// An event from a counting worker. Late events from terminated workers are ignored.
pub struct CounterSignal {
    counter: CounterId,
    what: CounterEvent,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct CounterId(u64);

enum CounterEvent {
    Message(JsValue),
    Broken(String),
}

pub struct Pool {
    size: u16,
    signals: Signals,
    counters: Vec<Counter>,
    waiting: VecDeque<ComputeTask>,
    starts: u64,
    /// Consecutive failures.
    failed_starts: u32,
    /// The words that the next idle counter practises on.
    practice: Option<String>,
}

struct Counter {
    id: CounterId,
    worker: Worker,
    state: State,
    _listeners: [Closure<dyn FnMut(JsValue)>; 2],
}

enum State {
    Starting,
    Idle,
    /// The task starts when `inputs_missing` reaches zero.
    Busy {
        task: ComputeTask,
        inputs_missing: usize,
        input_bytes: usize,
    },
}

/// Leaves one core for the page and the node, but is at least 1.
pub fn pool_size() -> u16 {
    let cores = scope().navigator().hardware_concurrency() as u16;
    cores.saturating_sub(1).clamp(1, COUNTERS_MAX)
}

impl Pool {
    pub fn new(size: u16, signals: Signals) -> Pool {
        Pool {
            size,
            signals,
            counters: Vec::new(),
            waiting: VecDeque::new(),
            starts: 0,
            failed_starts: 0,
            practice: None,
        }
    }

    /// Starts a worker ahead of its task, unless there is one.
    pub fn warm_up(&mut self) {
        if self.counters.is_empty() {
            self.start();
        }
    }

    /// Starts the first worker, since a tab has only a moment for its part of a job. If that fails, only a task tries again.
    pub fn expect_tasks(&mut self) {
        if self.starts == 0 {
            self.start();
        }
    }

    /// Has the first counter practise on these words, as soon as it has nothing else to do.
    pub fn practise(&mut self, words: String) {
        self.practice = Some(words);
        self.expect_tasks();
        self.start_practice();
    }

    fn start_practice(&mut self) {
        if let Some(counter @ Counter { state: State::Idle, .. }) = self.counters.first()
            && let Some(words) = self.practice.take()
        {
            counter.tell(&ToCounter::Practise { words });
        }
    }

    pub fn add(&mut self, task: ComputeTask, blocks: &mut Blocks) {
        self.waiting.push_back(task);
        self.failed_starts = 0;
        self.assign(blocks);
    }

    /// Cancels a task. A busy worker cannot receive messages, so it is terminated and replaced. A small task is left to end.
    pub fn cancel(&mut self, ticket: Ticket, blocks: &mut Blocks) {
        if self.counters.iter().any(|counter| counter.ticket() == Some(ticket) && counter.ends_soon()) {
            return;
        }

        self.waiting.retain(|task| task.ticket != ticket);
        self.counters.retain(|counter| counter.ticket() != Some(ticket));
        self.warm_up();
        let result = Err(ComputeError::Unable("the task was called off".to_owned()));
        blocks.add(Work::Computed { ticket, result });
        self.assign(blocks);
    }

    /// Passes an input block to the task's worker.
    pub fn bring(
        &mut self,
        ticket: Ticket,
        name: BlockName,
        read: Result<Bytes, BlockError>,
        blocks: &mut Blocks,
    ) {
        // The task may have failed already.
        let Some(counter) = self.counters.iter_mut().find(|counter| counter.ticket() == Some(ticket)) else {
            return;
        };
        match read {
            Ok(bytes) => counter.bring(name, &bytes),
            Err(error) => {
                let error = match error {
                    BlockError::Missing | BlockError::Damaged => ComputeError::InputMissing(name),
                    error => error.into(),
                };
                counter.tell(&ToCounter::Forget);
                counter.state = State::Idle;
                blocks.add(Work::Computed { ticket, result: Err(error) });
                self.assign(blocks);
            }
        }
    }

    pub fn take(&mut self, signal: CounterSignal, blocks: &mut Blocks) {
        let CounterSignal { counter: id, what } = signal;
        let Some(counter) = self.counters.iter_mut().find(|counter| counter.id == id) else { return };
        match what {
            CounterEvent::Message(data) if data.as_string().as_deref() == Some(READY) => {
                counter.state = State::Idle;
                self.failed_starts = 0;
            }
            CounterEvent::Message(data) => match from_value(&data) {
                Ok((FromCounter::Output { ticket, name }, Attachment::Bytes(bytes))) => {
                    blocks.add(Work::Store { ticket, name, bytes: bytes.to_vec().into() });
                }
                Ok((FromCounter::Done { ticket, result }, _)) => {
                    counter.state = State::Idle;
                    blocks.add(Work::Computed { ticket, result });
                }
                Ok((FromCounter::Crashed { message }, _)) => self.lose(id, &message, blocks),
                Ok((FromCounter::Output { .. }, _)) => {
                    self.lose(id, "an output came without its bytes", blocks)
                }
                Err(error) => self.lose(id, &error.to_string(), blocks),
            },
            CounterEvent::Broken(message) => self.lose(id, &message, blocks),
        }
        self.assign(blocks);
        self.start_practice();
    }

    /// Gives waiting tasks to idle counters, and starts counters as long as tasks wait for one.
    fn assign(&mut self, blocks: &mut Blocks) {
        let idle = self.counters.iter_mut().filter(|counter| matches!(counter.state, State::Idle));
        for counter in idle {
            let Some(task) = self.waiting.pop_front() else { return };
            for &name in &task.inputs {
                blocks.add(Work::Load { ticket: task.ticket, name });
            }
            counter.begin(task);
        }
        let starting =
            self.counters.iter().filter(|counter| matches!(counter.state, State::Starting)).count();
        for _ in starting..self.waiting.len() {
            if self.counters.len() < usize::from(self.size) && self.failed_starts < STARTS_MAX {
                self.start();
            }
        }
        if self.counters.is_empty() {
            for task in self.waiting.drain(..) {
                let error =
                    ComputeError::Unable("this browser cannot load or start counting workers".to_owned());
                blocks.add(Work::Computed { ticket: task.ticket, result: Err(error) });
            }
        }
    }

    /// Removes a crashed worker and fails its task.
    fn lose(&mut self, id: CounterId, message: &str, blocks: &mut Blocks) {
        let Some(place) = self.counters.iter().position(|counter| counter.id == id) else { return };
        let counter = self.counters.remove(place);
        match &counter.state {
            State::Starting => self.failed_starts += 1,
            State::Idle => {}
            State::Busy { task, .. } => {
                let result = Err(ComputeError::Unable(format!("the counting worker crashed: {message}")));
                blocks.add(Work::Computed { ticket: task.ticket, result });
            }
        }
    }

    fn start(&mut self) {
        self.starts += 1;
        match Counter::start(CounterId(self.starts), &self.signals) {
            Ok(counter) => self.counters.push(counter),
            Err(_) => self.failed_starts += 1,
        }
    }
}

impl Counter {
    fn start(id: CounterId, signals: &Signals) -> Result<Counter, JsValue> {
        let worker = Worker::new(COUNTER_SCRIPT)?;
        let tell = {
            let signals = signals.clone();
            move |what| signals.send(Signal::Counter(CounterSignal { counter: id, what }))
        };
        let on_error = {
            let tell = tell.clone();
            Closure::new(move |event: JsValue| {
                // Otherwise the error propagates to the page, as if the node had failed.
                if let Some(event) = event.dyn_ref::<Event>() {
                    event.prevent_default();
                }
                tell(CounterEvent::Broken(text_of(&event)));
            })
        };
        let on_message = Closure::new(move |event: JsValue| {
            tell(CounterEvent::Message(event.unchecked_into::<MessageEvent>().data()));
        });
        worker.set_onmessage(Some(on_message.as_ref().unchecked_ref()));
        worker.set_onerror(Some(on_error.as_ref().unchecked_ref()));
        Ok(Counter { id, worker, state: State::Starting, _listeners: [on_message, on_error] })
    }

    fn ticket(&self) -> Option<Ticket> {
        match &self.state {
            State::Busy { task, .. } => Some(task.ticket),
            State::Starting | State::Idle => None,
        }
    }

    fn ends_soon(&self) -> bool {
        matches!(self.state, State::Busy { inputs_missing: 0 | 1, input_bytes: ..=SMALL_TASK_BYTES_MAX, .. })
    }

    fn begin(&mut self, task: ComputeTask) {
        self.state = State::Busy { inputs_missing: task.inputs.len(), input_bytes: 0, task };
        self.run_if_complete();
    }

    fn bring(&mut self, name: BlockName, bytes: &Bytes) {
        let attached = Attachment::Bytes(Uint8Array::from(bytes.as_ref()));
        let _torn_down = post_with(&self.worker, &ToCounter::Input { name }, attached);
        if let State::Busy { inputs_missing, input_bytes, .. } = &mut self.state {
            *inputs_missing = inputs_missing.saturating_sub(1);
            *input_bytes += bytes.len();
        }
        self.run_if_complete();
    }

    fn run_if_complete(&self) {
        if let State::Busy { task, inputs_missing: 0, .. } = &self.state {
            let ComputeTask { ticket, function, inputs } = task.clone();
            self.tell(&ToCounter::Run { ticket, function, inputs });
        }
    }

    fn tell(&self, message: &ToCounter) {
        let _torn_down = post(&self.worker, message);
    }
}

impl Drop for Counter {
    fn drop(&mut self) {
        self.worker.set_onmessage(None);
        self.worker.set_onerror(None);
        self.worker.terminate();
    }
}

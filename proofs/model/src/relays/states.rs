//! The table of all states of single relays, and of the steps between them.
//!
//! A relay has far fewer states than the world, so each of its steps is computed once. A broker owns its connections and cannot be
//! cloned: a state is recorded as the inputs that lead to it, and these are replayed for each new step.

use super::process::{Boot, Input, MessageId, Output, Process, Restart, View};
use broker::Message;
use node::wire::session::RelayFrame;
use std::collections::HashMap;
use std::fmt::Debug;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;

/// How many processes are kept to save their replay. Each takes some tens of kilobytes.
const RUNNING_MAX: usize = 4096;

/// One state of a relay.
#[derive(Clone, Debug)]
pub struct Relay {
    state: usize,
    pub view: Arc<View>,
}

impl PartialEq for Relay {
    fn eq(&self, other: &Relay) -> bool {
        self.state == other.state
    }
}

impl Hash for Relay {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.state.hash(hasher);
    }
}

/// The effects of an input.
pub struct Step {
    pub relay: Relay,
    pub to_peers: Vec<(usize, MessageId)>,
    pub to_nodes: Vec<(u8, RelayFrame)>,
}

enum Origin {
    Started(Box<Boot>),
    After(usize, Input),
}

#[derive(Default)]
pub struct States {
    origins: Vec<Origin>,
    by_fingerprint: HashMap<u64, Relay>,
    steps: HashMap<(usize, Input), Arc<Step>>,
    restarts: HashMap<(usize, Restart), Relay>,
    running: HashMap<usize, Process>,
    messages: Vec<Message>,
    message_ids: HashMap<u64, MessageId>,
}

impl States {
    pub fn start(&mut self, boot: Boot) -> Relay {
        self.add(Process::start(boot.clone()), Origin::Started(Box::new(boot)))
    }

    pub fn restart(&mut self, relay: &Relay, restart: Restart) -> Relay {
        if let Some(known) = self.restarts.get(&(relay.state, restart)) {
            return known.clone();
        }
        let boot = self.process(relay.state).stop(restart);
        let restarted = self.start(boot);
        self.restarts.insert((relay.state, restart), restarted.clone());
        restarted
    }

    pub fn step(&mut self, relay: &Relay, input: Input) -> Arc<Step> {
        if let Some(known) = self.steps.get(&(relay.state, input)) {
            return known.clone();
        }
        let mut process = self.process(relay.state);
        let (mut to_peers, mut to_nodes) = (Vec::new(), Vec::new());
        for output in process.handle(input, &self.messages) {
            match output {
                Output::ToPeer(peer, message) => to_peers.push((peer, self.message_id(message))),
                Output::ToNode(_, RelayFrame::Presence(_) | RelayFrame::Relays(_)) => {}
                Output::ToNode(node, frame) => to_nodes.push((node, frame)),
            }
        }
        let step = Arc::new(Step {
            relay: self.add(process, Origin::After(relay.state, input)),
            to_peers,
            to_nodes,
        });
        self.steps.insert((relay.state, input), step.clone());
        step
    }

    fn process(&mut self, state: usize) -> Process {
        self.running.remove(&state).unwrap_or_else(|| self.replay(state))
    }

    fn replay(&self, state: usize) -> Process {
        match &self.origins[state] {
            Origin::Started(boot) => Process::start(Boot::clone(boot)),
            &Origin::After(before, input) => {
                let mut process = self.replay(before);
                process.handle(input, &self.messages);
                process
            }
        }
    }

    fn add(&mut self, process: Process, origin: Origin) -> Relay {
        let relay = self.by_fingerprint.entry(fingerprint(&process)).or_insert_with(|| {
            self.origins.push(origin);
            Relay { state: self.origins.len() - 1, view: Arc::new(process.view()) }
        });
        if self.running.len() >= RUNNING_MAX {
            self.running.clear();
        }
        self.running.insert(relay.state, process);
        relay.clone()
    }

    fn message_id(&mut self, message: Message) -> MessageId {
        *self.message_ids.entry(fingerprint(&message)).or_insert_with(|| {
            self.messages.push(message);
            self.messages.len() - 1
        })
    }
}

/// Hashes the derived `Debug` output, which has every field. It leaves out the serial numbers of connections: they only tell in which
/// order these were made.
fn fingerprint(value: &impl Debug) -> u64 {
    let text = format!("{value:?}");
    let mut hasher = DefaultHasher::new();
    for part in text.split("ConnectionId(").flat_map(|part| part.split("next_connection: ")) {
        part.trim_start_matches(|it: char| it.is_ascii_digit()).hash(&mut hasher);
    }
    hasher.finish()
}

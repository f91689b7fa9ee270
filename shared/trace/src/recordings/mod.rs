//! Replays the recordings of real nodes, and merges them into one trace.

mod timeline;

use crate::{Content, Micros, Observation, Observer, Process, Trace, Tracer};
use base::ids::{Hash, NodeId};
use base::time::Time;
use node::recording::{Divergence, End, ReadError, Reader, Record, Replay};
use node::wire::session::{Frame, Peer, Presence};
use node::{Input, NodeError, Outgoing, PersistSequence};
use std::collections::{BTreeMap, VecDeque};

/// Of a longer recording only the end is kept, which limits the memory needed.
pub const INPUTS_MAX: usize = 50_000;

#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error(transparent)]
    Read(#[from] ReadError),
    #[error("the recorded node cannot start: {0}")]
    Start(#[from] NodeError),
    #[error(
        "this build behaves differently from the one that made the recording, from input {} on: open it with that build", .0.inputs
    )]
    Diverged(#[from] Divergence),
}

/// Replays a recording while its bytes arrive.
#[derive(Debug, Default)]
pub struct Loader {
    reader: Reader,
    replay: Option<(Replay, Observer, Recording)>,
    /// An input is replayed once the next one shows that the node survived it. A panic would end the lab's page.
    last: Option<(Time, Input)>,
    /// Messages that leave when their write is durable.
    held: BTreeMap<PersistSequence, Vec<Outgoing>>,
}

/// The observations of one process.
#[derive(Debug)]
pub struct Recording {
    node: NodeId,
    cluster: Option<base::ids::ClusterId>,
    names: BTreeMap<NodeId, String>,
    moments: VecDeque<Moment>,
    is_truncated: bool,
    end: Option<End>,
}

#[derive(Debug)]
struct Moment {
    /// By the process's clock, in microseconds.
    at: i64,
    observation: Observation,
    received: Vec<Envelope>,
    sent: Vec<Envelope>,
}

#[derive(Debug)]
struct Envelope {
    peer: NodeId,
    hash: Hash,
    content: Content,
}

impl Envelope {
    fn of(peer: NodeId, frame: &Frame) -> Option<Envelope> {
        Some(Envelope { peer, content: Content::of(frame)?, hash: Hash::of(&frame.head) })
    }
}

impl Loader {
    pub fn push(&mut self, bytes: &[u8]) -> Result<(), Error> {
        self.reader.push(bytes);
        if self.replay.is_none() {
            let Some(start) = self.reader.start()? else { return Ok(()) };
            let (node, observer, cluster) =
                (start.me, Observer::new(&start.stored.raft), start.stored.cluster);
            let names = BTreeMap::from([(node, start.profile.name.clone())]);
            let recording =
                Recording { node, cluster, names, moments: VecDeque::new(), is_truncated: false, end: None };
            self.replay = Some((Replay::new(start)?, observer, recording));
        }
        while let Some(record) = self.reader.record()? {
            match (record, &mut self.replay) {
                (Record::End { why, .. }, Some((.., recording))) => recording.end = Some(why),
                (Record::End { .. }, None) => {}
                (Record::Input { before, at, input }, _) => {
                    if let Some((at, input)) = self.last.replace((at, input)) {
                        self.replay_input(at, input);
                    }
                    self.replay.iter().try_for_each(|(replay, ..)| replay.compare(before))?;
                }
            }
        }
        Ok(())
    }

    pub fn finish(self) -> Result<Recording, Error> {
        let recording = self.replay.map(|(.., recording)| recording).filter(|it| !it.moments.is_empty());
        Ok(recording.ok_or(ReadError::NoStart)?)
    }

    fn replay_input(&mut self, at: Time, input: Input) {
        let Some((replay, observer, recording)) = &mut self.replay else { return };
        let (mut received, mut sent) = (Vec::new(), Vec::new());
        let mut meet = |peer: &Peer| _ = recording.names.insert(peer.node, peer.profile.name.clone());
        match &input {
            Input::Frames(frames) => {
                received.extend(frames.iter().filter_map(|(from, it)| Envelope::of(*from, it)))
            }
            Input::Persisted(sequence) => {
                sent.extend(self.held.extract_if(..=sequence, |_, _| true).flat_map(|(_, held)| held));
            }
            Input::Connected(welcome) => {
                welcome.present.iter().for_each(meet);
                recording.cluster = Some(welcome.cluster);
            }
            Input::Presence(Presence::Joined(peer) | Presence::Changed(peer)) => meet(peer),
            _ => {}
        }
        observer.input(&input);
        let _shown_below = replay.step(at, input);
        let (node, ready) = replay.state();
        sent.extend(ready.send_now.iter().cloned());
        let waiting = ready.persist.as_ref().map(|persist| self.held.entry(persist.sequence).or_default());
        waiting.unwrap_or(&mut sent).extend(ready.send_after_persist.iter().cloned());
        let sent = sent.iter().filter_map(|outgoing| Envelope::of(outgoing.to, &outgoing.frame)).collect();
        let observation = observer.output(node, ready, at);
        // A damaged clock must not overflow the arithmetic on offsets.
        let at = at.as_micros().min(1 << 52) as i64;
        let at = at.max(recording.moments.back().map_or(0, |moment| moment.at));
        recording.moments.push_back(Moment { at, observation, received, sent });
        if recording.moments.len() > INPUTS_MAX {
            recording.is_truncated = recording.moments.pop_front().is_some();
        }
    }
}

/// Whether the recordings are of one cluster, as far as they tell.
pub fn are_of_one_cluster(recordings: &[Recording]) -> bool {
    let mut clusters = recordings.iter().filter_map(|recording| recording.cluster);
    clusters.next().is_none_or(|first| clusters.all(|cluster| cluster == first))
}

/// The sender, the receiver and the hash of a message.
type Identity = (NodeId, NodeId, Hash);

/// Builds the trace. Members without a recording appear as the others heard them.
pub fn merge(recordings: &[Recording]) -> Trace {
    let order = timeline::order(recordings);
    let start = order.first().map_or(0, |(at, _)| *at);
    let names: BTreeMap<&NodeId, &String> =
        recordings.iter().flat_map(|recording| &recording.names).collect();
    let mut merger = Merger::default();
    let mut named: Vec<_> = names.into_iter().filter(|(_, name)| !name.is_empty()).collect();
    named.sort_by_key(|(_, name)| *name);
    named.into_iter().for_each(|(node, name)| _ = merger.tracer.add(*node, || name.clone()));
    for (at, (number, position)) in order {
        merger.add((at - start) as Micros, &recordings[number], position);
    }
    merger.tracer.into_trace()
}

#[derive(Default)]
struct Merger {
    tracer: Tracer,
    /// The latest copy of each message that has not been received.
    in_flight: BTreeMap<Identity, usize>,
}

impl Merger {
    fn add(&mut self, at: Micros, recording: &Recording, position: usize) {
        let (moment, me) = (&recording.moments[position], self.tracer.id(recording.node));
        let name = self.tracer.trace().names(&[me]);
        if position == 0 {
            let text = match recording.is_truncated {
                true => {
                    format!("The last {INPUTS_MAX} inputs of {name} begin here. Earlier ones are not shown.")
                }
                false => format!("{name} starts."),
            };
            self.tracer.note(at, &[me], &format!("{name} starts"), text);
            self.tracer.introduce(at, me, &moment.observation);
        }
        let mut received = Vec::new();
        for Envelope { peer, hash, content } in &moment.received {
            let from = self.tracer.id(*peer);
            let message = self.in_flight.remove(&(*peer, recording.node, *hash));
            let message = message.unwrap_or_else(|| self.tracer.send([from, me], content, [at, at]));
            self.tracer.arrive(message, at);
            received.push(message);
        }
        self.tracer.observe(at, me, &moment.observation, &received);
        for Envelope { peer, hash, content } in &moment.sent {
            let to = self.tracer.id(*peer);
            let message = self.tracer.send([me, to], content, [at, at]);
            if self.tracer.trace().members[to].state().process != Process::Unknown {
                // Until the receiver's recording shows otherwise.
                self.tracer.lose(message, at);
            }
            self.in_flight.insert((recording.node, *peer, *hash), message);
        }
        if position + 1 == recording.moments.len() {
            let (why, process) = match recording.end {
                None => ("it breaks off, as after a crash".to_owned(), Process::Crashed),
                Some(end @ End::NodeStopped) => (end.to_string(), Process::Crashed),
                Some(end) => (end.to_string(), Process::Unknown),
            };
            self.tracer.note(
                at,
                &[me],
                &format!("{name} ends"),
                format!("The recording of {name} ends: {why}."),
            );
            self.tracer.amend(me, |state| state.process = process);
        }
    }
}

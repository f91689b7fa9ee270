//! Builds the trace of a run, which the lab shows. Tracing draws no random numbers, so it does not change the run.

use super::{Options, World};
use base::ids::NodeId;
use base::time::Duration;
use node::wire::session::{Frame, Profile};
use node::{Input, Ready};
use simulation::START;
use simulation::checker::Violation;
use std::collections::BTreeMap;
use std::ops::ControlFlow;
use trace::{Content, Micros, Observer, Process, State, Tracer};

/// A run that proceeds in parts, so that a page stays responsive.
pub struct TracedRun(World);

pub struct Traced {
    pub tracer: Tracer,
    pub violation: Option<Violation>,
    pub end: Micros,
    /// A hash of everything that the nodes have output.
    pub fingerprint: String,
}

pub(super) struct Tracing {
    tracer: Tracer,
    observers: BTreeMap<NodeId, Observer>,
    outputs: blake3::Hasher,
}

impl TracedRun {
    pub fn new(options: Options) -> TracedRun {
        let tracing = Tracing {
            tracer: Tracer::of_busy_cluster(),
            observers: BTreeMap::new(),
            outputs: blake3::Hasher::new(),
        };
        let mut world = World { tracing: Some(tracing), ..World::new(options) };
        world.announce("start", || {
            format!("The simulator draws a cluster, its clients and its faults from seed {}", options.seed)
        });
        world.begin();
        TracedRun(world)
    }

    /// Processes up to this many events, and returns the result if the run has ended. It must not be continued after that.
    pub fn advance(&mut self, events: usize) -> Option<Traced> {
        let world = &mut self.0;
        let outcome =
            (0..events).map(|_| world.step()).find(|outcome| *outcome != Ok(ControlFlow::Continue(())))?;
        let Tracing { tracer, outputs, .. } = world.tracing.take()?;
        let fingerprint = outputs.finalize().to_hex()[..16].to_owned();
        Some(Traced { tracer, violation: outcome.err(), end: world.micros(), fingerprint })
    }
}

impl World {
    fn micros(&self) -> Micros {
        self.engine.now.since(START).as_micros() as Micros
    }

    /// Gives a future member its name.
    pub(super) fn meet(&mut self, node: NodeId, profile: &Profile) {
        self.transcript.meet(node, profile);
        if let Some(Tracing { tracer, .. }) = &mut self.tracing {
            tracer.add_absent(node, profile.name.clone());
        }
    }

    /// Reports what happens to a member, in the transcript and in the trace. Its name precedes `predicate`.
    pub(super) fn note(&mut self, node: NodeId, caption: &str, predicate: impl FnOnce() -> String) {
        self.report(Some(node), caption, || format!("{node} {}", predicate()));
    }

    /// Reports what happens to the network or the relays.
    pub(super) fn announce(&mut self, caption: &str, sentence: impl FnOnce() -> String) {
        self.report(None, caption, sentence);
    }

    fn report(&mut self, node: Option<NodeId>, caption: &str, sentence: impl FnOnce() -> String) {
        if self.tracing.is_none() && !self.transcript.is_wanted() {
            return;
        }
        let (at, sentence) = (self.micros(), self.transcript.with_names(&sentence()));
        self.transcript.line(self.engine.now, || format!("-- {sentence}"));
        if let Some(Tracing { tracer, .. }) = &mut self.tracing {
            let member = node.and_then(|node| tracer.member(node));
            tracer.note(at, member.as_slice(), caption, sentence + ".");
        }
    }

    /// Changes a member's state as part of the last step.
    pub(super) fn amend(&mut self, node: NodeId, change: impl FnOnce(&mut State)) {
        if let Some(Tracing { tracer, .. }) = &mut self.tracing
            && let Some(member) = tracer.member(node)
        {
            tracer.amend(member, change);
        }
    }

    /// A process has started or ended, so its state is what its disk holds.
    pub(super) fn trace_process(&mut self, node: NodeId, process: Process) {
        let Some(Tracing { tracer, observers, .. }) = &mut self.tracing else { return };
        let (Some(member), empty) = (tracer.member(node), raft::Stored::default()) else { return };
        let disk = self.engine.members.get(&node).filter(|_| process != Process::Absent);
        let log = disk.map_or(&empty, |it| it.disk.log());
        tracer.reset(member, process, log);
        tracer.amend(member, |state| state.lacks_disk = disk.is_some_and(|it| !it.profile.durable));
        observers.insert(node, Observer::new(log));
    }

    pub(super) fn trace_cuts(&mut self) {
        let Some(Tracing { tracer, .. }) = &mut self.tracing else { return };
        let members: Vec<_> = tracer.nodes().collect();
        for &(node, member) in &members {
            let cut = members.iter().filter(|(other, _)| *other != node && self.network.is_cut(node, *other));
            let mut cut_from: Vec<_> = cut.map(|(_, other)| *other).collect();
            cut_from.sort_unstable();
            tracer.amend(member, |state| state.cut_from = cut_from);
        }
    }

    pub(super) fn trace_input(&mut self, node: NodeId, input: &Input) {
        if let Some(observer) = self.tracing.as_mut().and_then(|tracing| tracing.observers.get_mut(&node)) {
            observer.input(input);
        }
    }

    pub(super) fn trace_output(&mut self, node: NodeId, ready: &Ready, message: Option<usize>) {
        let (at, now) = (self.micros(), self.engine.now);
        let Some(Tracing { tracer, observers, outputs }) = &mut self.tracing else { return };
        base::codec::hash(outputs, &(now, node, ready));
        if let (Some(process), Some(observer), Some(member)) =
            (self.engine.process(node), observers.get_mut(&node), tracer.member(node))
        {
            let observation = observer.output(&process.node, ready, process.clock.read(now));
            tracer.observe(at, member, &observation, message.as_slice());
        }
    }

    /// Returns the message's index, if the trace shows it.
    pub(super) fn trace_message(
        &mut self,
        [from, to]: [NodeId; 2],
        frame: &Frame,
        delay: Duration,
    ) -> Option<usize> {
        let at = self.micros();
        let tracer = &mut self.tracing.as_mut()?.tracer;
        let link = [tracer.member(from)?, tracer.member(to)?];
        Some(tracer.send(link, &Content::of(frame)?, [at, at + delay.as_micros() as Micros]))
    }

    pub(super) fn trace_loss(&mut self, message: Option<usize>) {
        let at = self.micros();
        if let (Some(tracing), Some(message)) = (&mut self.tracing, message) {
            tracing.tracer.lose(message, at);
        }
    }
}

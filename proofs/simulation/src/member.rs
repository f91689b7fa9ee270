//! A simulated member: a persistent disk, and a process that can crash and restart.

use crate::disk::Disk;
use crate::local_clock::{ProcessClock, WallClock};
use base::ids::{ClusterId, Hash, NodeId};
use base::rng::Rng;
use base::time::{Duration, Time};
use node::recording::{Recorder, Start, StartError};
use node::wire::session::{Claim, Eligibility, Profile};
use node::{BlockName, Input, Node, NodeConfig, NodeError, Outgoing, PersistSequence, Ready};
use std::collections::BTreeMap;

pub struct Member {
    pub id: NodeId,
    pub profile: Profile,
    /// The relay that it runs in, and dies with.
    pub host: Option<usize>,
    pub clock: WallClock,
    pub disk: Disk,
    pub full_until: Time,
    pub process: Option<Process>,
    /// One per process, if recording is enabled.
    pub recordings: Vec<Recording>,
    /// The incarnation number. Events for an earlier incarnation are dropped.
    pub boot: u64,
}

pub struct Process {
    pub clock: ProcessClock,
    pub node: Node,
    /// Messages that wait for their persist.
    pub(crate) held: BTreeMap<PersistSequence, Vec<Outgoing>>,
    pub(crate) syncs: Syncs,
    pub(crate) deadline: u64,
    proposed: Option<ClusterId>,
}

/// Group commit, as in the real drivers: writes that arrive during a sync share the next one.
#[derive(Clone, Copy)]
pub struct Syncs {
    running_until: Time,
    next_until: Time,
}

impl Syncs {
    /// The time at which a write issued now becomes durable.
    pub fn write(&mut self, now: Time, latency: Duration) -> Time {
        if now >= self.next_until {
            self.running_until = now + latency;
            self.next_until = self.running_until;
        } else if now >= self.running_until {
            self.running_until = self.next_until;
            self.next_until = self.running_until + latency;
        } else if self.next_until == self.running_until {
            self.next_until = self.running_until + latency;
        }
        self.next_until
    }
}

#[derive(Debug, thiserror::Error)]
pub enum StartFailure {
    #[error(transparent)]
    Node(#[from] NodeError),
    #[error(transparent)]
    Recording(#[from] StartError),
}

/// A process's inputs, as `wordraft node --record` would write them.
pub struct Recording {
    recorder: Recorder,
    pub bytes: Vec<u8>,
}

impl Process {
    pub(crate) fn handle(
        &mut self,
        now: Time,
        input: Input,
        ready: &mut Ready,
        recording: Option<&mut Recording>,
    ) {
        let now = self.clock.read(now);
        let Some(Recording { recorder, bytes }) = recording else {
            return self.node.handle(now, input, ready);
        };
        bytes.extend(recorder.input(now, &input));
        self.node.handle(now, input, ready);
        recorder.output(ready);
    }
}

impl Member {
    pub fn new(id: NodeId, profile: Profile, clock: WallClock, disk: Disk) -> Member {
        let full_until = Time::ZERO;
        Member {
            id,
            profile,
            host: None,
            clock,
            disk,
            full_until,
            process: None,
            recordings: Vec::new(),
            boot: 0,
        }
    }

    /// Starts a process on what the disk holds.
    pub(crate) fn start(
        &mut self,
        config: &NodeConfig,
        rng: &mut Rng,
        now: Time,
        record: bool,
    ) -> Result<(), StartFailure> {
        self.boot += 1;
        let clock = self.clock.process(now);
        let start = Start {
            me: self.id,
            profile: self.profile.clone(),
            config: config.clone(),
            stored: self.disk.stored(),
            seed: rng.bytes(),
            at: clock.read(now),
        };
        if record {
            let (recorder, bytes) = Recorder::begin(&start, u64::MAX)?;
            self.recordings.push(Recording { recorder, bytes });
        }
        let node = start.node()?;
        self.process = Some(Process {
            clock,
            node,
            held: BTreeMap::new(),
            syncs: Syncs { running_until: now, next_until: now },
            deadline: 0,
            proposed: None,
        });
        Ok(())
    }

    /// A process proposes the same cluster each time.
    pub fn claim(&mut self, rng: &mut Rng) -> Option<Claim> {
        let process = self.process.as_mut()?;
        Some(match self.disk.cluster() {
            Some(cluster) => Claim::Member(cluster),
            None => {
                let drawn = ClusterId::random(rng);
                Claim::Fresh { proposed: *process.proposed.get_or_insert(drawn) }
            }
        })
    }

    /// It joined by invitation, and may leave for good with all that it has.
    pub fn is_guest(&self) -> bool {
        self.profile.eligibility == Eligibility::Never
    }

    /// Whether the member holds a durable copy of this block.
    pub fn keeps(&self, hash: &Hash) -> bool {
        self.profile.durable && !self.is_guest() && self.disk.holds(BlockName::Content(*hash))
    }

    pub fn is_up(&self) -> bool {
        self.process.is_some()
    }
}

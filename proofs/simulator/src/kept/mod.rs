//! Kept rooms, in runs with an operator. Each relay runs the production [`Rooms`], and a production node in each room that is awake.
//!
//! These nodes have an engine of their own, and share the relays, their links and their faults with the main room. [`hosting`] is the
//! driver, [`visits`] are the clients, [`promises`] has the checks, and [`folders`] what the operator does to the disks.

mod folders;
mod hosting;
mod promises;
mod visits;

pub use folders::RoomsBackup;
pub use promises::ERASURE;

use crate::relays::{Outputs, Relays};
use crate::transcript::Transcript;
use base::ids::{ClusterId, NodeId, RoomName};
use base::rng::Rng;
use base::time::Duration;
use broker::ConnectionId;
use node::wire::session::{Attempt, Claim};
use node::{NodeConfig, RequestId};
use promises::Promise;
use rooms::{Index, Mutation, Report, Rooms};
use simulation::Engine;
use std::collections::{BTreeMap, BTreeSet};
use visits::Visit;

pub struct KeptRooms {
    pub engine: Engine<Event>,
    /// By machine.
    hosts: BTreeMap<usize, Host>,
    keepers: BTreeMap<NodeId, Keeper>,
    /// The frames that the brokers have queued for these nodes.
    outputs: Outputs,
    visits: BTreeMap<RequestId, Visit>,
    visits_begun: u64,
    promises: BTreeMap<RoomName, Promise>,
    /// The room whose folder the operator is dealing with. No client deletes it meanwhile.
    patient: Option<RoomName>,
    /// The cluster that the operator has recovered by mistake.
    mistaken: Option<ClusterId>,
    pub acknowledged: u64,
    /// Essays that a room of two voters has acknowledged.
    pub acknowledged_by_two: u64,
    working_max: usize,
    mutation: Option<Mutation>,
}

/// The rooms of one relay.
#[derive(Default)]
struct Host {
    /// `None` while the relay is down.
    rooms: Option<Rooms>,
    saved: Index,
    has_unsaved: bool,
    folders: BTreeMap<RoomName, NodeId>,
    /// The folders that are newer than the saved index.
    modified: BTreeSet<RoomName>,
    /// The last report to each other machine.
    sent: BTreeMap<usize, Report>,
}

/// A relay's node in one room.
struct Keeper {
    machine: usize,
    room: RoomName,
    attempt: Attempt,
    connection: Option<ConnectionId>,
    /// What `wordraft recover` has left in its folder.
    succession: Option<Claim>,
    has_damaged_log: bool,
}

pub enum Event {
    Connect {
        node: NodeId,
        boot: u64,
    },
    Observe {
        node: NodeId,
        boot: u64,
    },
    /// For one incarnation of a relay.
    Input {
        machine: usize,
        boot: u64,
        input: rooms::Input,
    },
}

/// The kept rooms, with what they borrow from the world.
pub struct Keeping<'a> {
    pub kept: &'a mut KeptRooms,
    pub relays: &'a mut Relays,
    pub transcript: &'a mut Transcript,
    /// The machine with a second cluster.
    pub rival: Option<usize>,
}

impl KeptRooms {
    pub fn new(seed: u64, mut config: NodeConfig, mutation: Option<Mutation>) -> KeptRooms {
        let mut rng = Rng::from_u64(seed.rotate_left(24));
        // With the main room's short periods, some room would always be awake.
        config.scrub_period =
            if rng.below(3) == 0 { Duration::from_secs(40) } else { NodeConfig::default().scrub_period };
        KeptRooms {
            // A few rooms then queue as hundreds do.
            working_max: 1 + rng.below(2) as usize,
            engine: Engine::new(rng, config),
            hosts: BTreeMap::new(),
            keepers: BTreeMap::new(),
            outputs: Outputs::default(),
            visits: BTreeMap::new(),
            visits_begun: 0,
            promises: BTreeMap::new(),
            patient: None,
            mistaken: None,
            acknowledged: 0,
            acknowledged_by_two: 0,
            mutation,
        }
    }

    pub fn rooms_at(&self, machine: usize) -> Option<&Rooms> {
        self.hosts.get(&machine)?.rooms.as_ref()
    }

    fn host(&mut self, machine: usize) -> &mut Host {
        self.hosts.entry(machine).or_default()
    }

    fn keeper(&mut self, node: NodeId) -> &mut Keeper {
        self.keepers.get_mut(&node).expect("every node has its folder")
    }

    fn node_in(&self, machine: usize, room: &RoomName) -> Option<NodeId> {
        self.hosts.get(&machine)?.folders.get(room).copied()
    }

    fn pick<T>(&mut self, mut all: Vec<T>) -> Option<T> {
        let at = self.engine.rng.below(all.len().max(1) as u64) as usize;
        (!all.is_empty()).then(|| all.swap_remove(at))
    }
}

impl Keeping<'_> {
    /// The running relays of the room's cluster.
    fn running(&self) -> impl Iterator<Item = (usize, &Rooms)> {
        let hosts = self.kept.hosts.iter().filter(|(machine, _)| Some(**machine) != self.rival);
        hosts.filter_map(|(machine, host)| Some((*machine, host.rooms.as_ref()?)))
    }

    fn note(&mut self, line: impl FnOnce() -> String) {
        self.transcript.line(self.kept.engine.now, || format!("-- rooms: {}", line()));
    }
}

//! One simulation run: derives a cluster and its configuration from a seed, and runs the event loop.

use crate::faulty::FaultyMembers;
use crate::kept::KeptRooms;
use crate::keys::{Clients, Judgement, Turn};
use crate::library::{Library, SECOND_DAY};
use crate::memory::MemoryTabs;
use crate::network::{FrameId, Network};
use crate::old_disks::OldCluster;
use crate::operator::Operator;
use crate::procedures::{Procedure, Setup};
use crate::relays::Relays;
use crate::sabotage::Sabotage;
use crate::stored_clients::StoredClients;
use crate::stores::Disks;
use crate::targeted_crash::{RaftState, TargetedCrash};
use crate::transcript::Transcript;
use crate::workload::Workload;
use base::ids::{ClusterId, NodeId};
use base::rng::Rng;
use base::time::{Duration, Time};
use node::api::{Reply, RequestError};
use node::compute::server::ServerTask;
use node::wire::session::{Frame, Kind};
use node::{ComputeTask, Input, NodeConfig, RequestId};
use simulation::checker::Violation;
use simulation::local_clock::ClockBounds;
use simulation::{Engine, START, Scenario};
use std::collections::BTreeMap;
use std::fmt;
use std::ops::ControlFlow;

mod dispatch;
mod driver;
mod failover;
mod foreign_version;
mod freezing;
mod inheriting;
mod inject;
mod keeping;
mod lifecycle;
pub(crate) mod lost_frame;
pub(crate) mod mesh;
mod old_log;
mod operating;
mod recovery;
mod relaying;
mod restoring;
pub(crate) mod steady_use;
pub(crate) mod tracing;

/// How long faults last.
const TROUBLE: Duration = Duration::from_secs(20);
/// The same with an operator, whose procedures take seconds each.
const OPERATED_TROUBLE: Duration = Duration::from_secs(60);
/// How long the cluster has to recover afterwards.
const RECOVERY: Duration = Duration::from_secs(120);
/// Tasks of a few chunks, so that a document is a handful of tasks.
const TASK_BYTES: u64 = 900;
/// Partials of two tasks or so, in every other run.
const RANGE_BYTES: u64 = 1500;
/// A run that plans more than this is stuck in a loop.
const STEPS_MAX: u64 = 3_000_000;
/// The lab leaves them out, to stay small.
const HAS_SLOW_RUNS: bool = !cfg!(target_family = "wasm");

#[derive(Clone, Copy, Debug, Default)]
pub struct Options {
    pub seed: u64,
    pub sabotage: Option<Sabotage>,
    /// Whether the cluster has several relays, which fail too.
    pub several_relays: bool,
    /// Whether an operator maintains the cluster meanwhile, and chooses its relays.
    pub operator: bool,
    /// Whether clients of tables take the place of the catalogue's. Not in Wasm.
    pub tables: bool,
    /// Whether links can be slow and disks can stall, clients ask real questions, and the run ends with [steady use](steady_use). Not in Wasm.
    pub slow: bool,
    pub transcript: bool,
    /// Whether to record each process's inputs.
    pub record: bool,
}

/// One process's life, as `wordraft node --record` would have written it.
#[derive(Clone, Debug, PartialEq)]
pub struct Recording {
    /// The member's name in the transcript, and which of its processes it is.
    pub name: String,
    pub bytes: Vec<u8>,
}

/// The outcome and statistics of one or more runs.
#[derive(Clone, Debug, Default)]
pub struct Verdict {
    pub violation: Option<Violation>,
    pub steps: u64,
    pub faults: u64,
    pub committed: u64,
    pub acknowledged: u64,
    pub failed: u64,
    pub jobs_done: u64,
    /// Members that counted wrong and were found out.
    pub liars_named: u64,
    /// Jobs whose table was reduced in several ranges.
    pub in_ranges: u64,
    /// Key operations that were answered, and those with an unknown outcome.
    pub key_answers: u64,
    pub key_unknowns: u64,
    /// Histories on which the linearizability checker gave up.
    pub undecided: u64,
    /// Frames that members could not read, and took no harm from.
    pub frames_ignored: u64,
    /// Runs in which no watcher observed some change.
    pub gaps: u64,
    /// Runs that ended by killing the leader's relay, and the longest time without a leader after that.
    pub failovers: u64,
    pub failover_max: Duration,
    /// How often the operator has completed each procedure.
    pub procedures: BTreeMap<Procedure, u64>,
    /// Requests of the catalogue's clients that were acknowledged.
    pub catalogue_answers: u64,
    /// Uploads of texts and tables that have raised the question that the model demands.
    pub doubts: u64,
    /// Changes, reads and counts of tables that the model has followed.
    pub table_checks: u64,
    /// Answers to real questions that were compared with a scan.
    pub answers_checked: u64,
    /// Requests about kept rooms that were acknowledged.
    pub room_answers: u64,
    /// Essays among them that two founders have acknowledged while the third relay was away.
    pub essays_of_two: u64,
    pub transcript: String,
    /// Each process's, for `wordraft replay`.
    pub recordings: Vec<Recording>,
}

impl Verdict {
    pub fn add(&mut self, other: &Verdict) {
        self.steps += other.steps;
        self.faults += other.faults;
        self.committed += other.committed;
        self.acknowledged += other.acknowledged;
        self.failed += other.failed;
        self.jobs_done += other.jobs_done;
        self.liars_named += other.liars_named;
        self.in_ranges += other.in_ranges;
        self.key_answers += other.key_answers;
        self.key_unknowns += other.key_unknowns;
        self.undecided += other.undecided;
        self.frames_ignored += other.frames_ignored;
        self.catalogue_answers += other.catalogue_answers;
        self.doubts += other.doubts;
        self.table_checks += other.table_checks;
        self.answers_checked += other.answers_checked;
        self.room_answers += other.room_answers;
        self.essays_of_two += other.essays_of_two;
        self.gaps += other.gaps;
        self.failovers += other.failovers;
        self.failover_max = self.failover_max.max(other.failover_max);
        for (procedure, times) in &other.procedures {
            *self.procedures.entry(*procedure).or_default() += times;
        }
    }
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(violation) = &self.violation {
            write!(f, "VIOLATION {violation}; ")?;
        }
        write!(
            f,
            "{} inputs, {} faults, {} entries committed, {} requests acknowledged and {} refused, {} jobs counted right, {} of \
             them in ranges, \
             {} answers about keys and {} unknown outcomes",
            self.steps,
            self.faults,
            self.committed,
            self.acknowledged,
            self.failed,
            self.jobs_done,
            self.in_ranges,
            self.key_answers,
            self.key_unknowns
        )?;
        write!(
            f,
            ", {} answers about the catalogue, {} liars named, {} frames ignored, {} histories UNDECIDED, {} with changes that no client watched",
            self.catalogue_answers, self.liars_named, self.frames_ignored, self.undecided, self.gaps
        )?;
        if self.doubts > 0 {
            write!(f, ", {} uploads in doubt", self.doubts)?;
        }
        if self.table_checks > 0 {
            write!(f, ", {} changes, reads and counts of tables", self.table_checks)?;
        }
        if self.answers_checked > 0 {
            write!(f, ", {} right answers to questions", self.answers_checked)?;
        }
        if self.failovers > 0 {
            write!(
                f,
                ", {} leaders killed with their relay and replaced within {:?}",
                self.failovers, self.failover_max
            )?;
        }
        if !self.procedures.is_empty() {
            write!(
                f,
                ", {} answers about kept rooms ({} essays on two voters), procedures of the operator {:?}",
                self.room_answers, self.essays_of_two, self.procedures
            )?;
        }
        Ok(())
    }
}

/// Runs one seed to its end, or to its first violation.
pub fn run(options: Options) -> Verdict {
    let mut world = World::new(options);
    let violation = world.live().err();
    if let Some(violation) = &violation {
        world.dump_state();
        world.transcript.line(world.engine.now, || format!("== {violation}"));
    }
    let recordings = world.recordings();
    let stored_clients = world.workload.stored_clients.as_ref();
    Verdict {
        violation,
        steps: world.steps,
        faults: world.faults,
        committed: world.engine.checkers.committed() as u64,
        acknowledged: world.workload.acknowledged,
        failed: world.workload.failed,
        jobs_done: world.workload.jobs_done(),
        liars_named: world.named,
        in_ranges: world.workload.in_ranges,
        key_answers: world.keys.answered,
        key_unknowns: world.keys.unknown,
        undecided: u64::from(world.undecided),
        frames_ignored: world.frames_ignored(),
        gaps: u64::from(!world.told_in_full),
        failovers: world.failover.iter().count() as u64,
        failover_max: world.failover.unwrap_or_default(),
        doubts: world.workload.library.as_ref().map_or(0, Library::doubts)
            + stored_clients.map_or(0, StoredClients::doubts),
        catalogue_answers: world.workload.library.map_or(0, |library| library.acknowledged),
        table_checks: stored_clients.map_or(0, StoredClients::table_checks),
        answers_checked: stored_clients.map_or(0, StoredClients::answers_checked),
        essays_of_two: world.kept.as_ref().map_or(0, |kept| kept.acknowledged_by_two),
        room_answers: world.kept.map_or(0, |kept| kept.acknowledged),
        procedures: world.operator.completed,
        transcript: world.transcript.take(),
        recordings,
    }
}

/// Runs these clients on a cluster without faults.
#[cfg(test)]
pub(crate) fn run_calmly(seed: u64, clients: StoredClients) -> Result<(), Violation> {
    let mut world = World::new(Options { seed, tables: true, ..Options::default() });
    world.workload.stored_clients = Some(clients);
    world.troubled = false;
    world.live()
}

pub(crate) struct World {
    engine: Engine<Due>,
    network: Network,
    relays: Relays,
    operator: Operator,
    kept: Option<KeptRooms>,
    /// The cluster that has acknowledged stored data, or that the operator has put in its place.
    acknowledging: Option<ClusterId>,
    failover: Option<Duration>,
    workload: Workload,
    /// How long the cluster and its clients have once the faults have ended.
    recovery: Duration,
    keys: Clients,
    clock_bounds: ClockBounds,
    faulty: FaultyMembers,
    /// The cluster whose disks the first members get, until they have them.
    old_cluster: Option<OldCluster>,
    memory: MemoryTabs,
    named: u64,
    /// A member of another version.
    foreign: Option<NodeId>,
    undecided: bool,
    told_in_full: bool,
    transcript: Transcript,
    tracing: Option<tracing::Tracing>,
    /// Members that are frozen.
    sleepers: BTreeMap<NodeId, Sleep>,
    targeted_crash: Option<TargetedCrash>,
    /// Each process's state after its last input.
    raft_states: BTreeMap<NodeId, RaftState>,
    stops: u64,
    stopping: BTreeMap<RequestId, lifecycle::Stop>,
    steps: u64,
    faults: u64,
    troubled: bool,
    /// When recovery was last checked.
    looked_at: Time,
    /// The member whose disk was lost. A run has one at most.
    lost: Option<NodeId>,
    disk_latency_max: Duration,
    /// Whether this run injects bit rot.
    rots: bool,
    disks: Disks,
    /// See [`Options::slow`].
    is_slow: bool,
    stalls: BTreeMap<NodeId, Stall>,
    /// Set during [`steady_use`], which takes the place of all clients.
    steady_replies: Option<BTreeMap<RequestId, Result<Reply, RequestError>>>,
}

/// A disk that does not answer.
struct Stall {
    until: Time,
    includes_log: bool,
}

/// A scheduled event. `boot` identifies the member's incarnation.
pub(crate) enum Due {
    Frame {
        to: NodeId,
        connection: u64,
        from: NodeId,
        /// `None` if the sender disconnected while the frame was between two relays.
        frame_id: Option<FrameId>,
        frame: Frame,
        /// Its index in the trace.
        message: Option<usize>,
    },
    /// A notification from the relay.
    Notification {
        to: NodeId,
        connection: u64,
        news: Input,
    },
    TaskDone {
        node: NodeId,
        boot: u64,
        task: ComputeTask,
    },
    ServerTaskDone {
        node: NodeId,
        boot: u64,
        task: Box<ServerTask>,
    },
    Start {
        node: NodeId,
    },
    Connect {
        node: NodeId,
        boot: u64,
    },
    Thaw {
        node: NodeId,
    },
    Relay(mesh::RelayEvent),
    Fault,
    Client,
    Library,
    StoredClients,
    Turn(Turn),
    Foreign,
    Operator,
    GuestsLeave,
    /// The timeout of a graceful shutdown.
    Stop(RequestId),
    TroubleOver,
}

/// They need a relay on each machine. A broken rule of the main room is found sooner without them.
fn kept_rooms(options: Options, operator: &Operator, config: &NodeConfig) -> Option<KeptRooms> {
    let has_rooms =
        operator.setup == Some(Setup::Recommended) && options.sabotage.is_none_or(Sabotage::needs_rooms);
    has_rooms
        .then(|| KeptRooms::new(options.seed, config.clone(), options.sabotage.and_then(Sabotage::of_rooms)))
}

fn has_several_relays(options: Options) -> bool {
    options.several_relays || options.sabotage.is_some_and(Sabotage::needs_several_relays)
}

/// A broken rule that is not the catalogue's is found sooner without its clients.
fn library(options: Options) -> Option<Library> {
    let is_wanted = options.sabotage.is_none_or(Sabotage::needs_library) && !options.tables;
    is_wanted.then(|| Library::new(options.seed, has_script(options)))
}

/// The other seeds begin with empty disks, of which some are real stores. Most broken rules are found sooner there.
fn old_cluster(options: Options, variety: u64) -> Option<OldCluster> {
    let is_wanted = variety % 4 >= 2 && options.sabotage.is_none_or(Sabotage::needs_old_disks);
    is_wanted.then(|| OldCluster::of_seed(options.seed))
}

fn stored_clients(options: Options, verify: u8) -> Option<StoredClients> {
    if options.tables || options.sabotage.is_some_and(Sabotage::needs_tables) {
        StoredClients::of_tables(options.seed, verify)
    } else if options.slow {
        StoredClients::of_questions(options.seed)
    } else {
        None
    }
}

/// A script makes a run ten minutes longer, so few have one. Its counts are not verified, so they have no faulty members.
fn has_script(options: Options) -> bool {
    let is_chosen = options.sabotage.map_or(options.seed.is_multiple_of(100), Sabotage::needs_script);
    is_chosen && !options.operator && FaultyMembers::of_seed(options.seed).verify == 1
}

fn draw_config(seed: u64, rng: &mut Rng) -> NodeConfig {
    let mut config = NodeConfig { task_bytes: TASK_BYTES, ..NodeConfig::default() };
    if seed.is_multiple_of(2) {
        config.range_bytes = RANGE_BYTES;
    }

    // Early retries cause duplicate requests.
    config.ask_again_after = rng.between(Duration::from_millis(100), config.ask_again_after);
    config.raft.compact_after_entries = 8 + rng.below(60);
    config.raft.kept_tail_entries = rng.below(10);
    if rng.below(2) == 0 {
        // One entry in each message, so that parts of what an append would carry arrive without the rest.
        config.raft.max_append_bytes = 1;
    }
    config
}

/// A frozen process.
struct Sleep {
    /// Its clock stands still, too.
    stops_clock: bool,
    since: Time,
    until: Time,
}

impl World {
    fn new(options: Options) -> World {
        let mut rng = Rng::from_u64(options.seed);
        let mut config = draw_config(options.seed, &mut rng);
        // A slow disk makes writes lag far behind the messages that wait for them, and those that do not.
        let disk_latency_max = Duration::from_millis([2, 2, 2, 30][rng.below(4) as usize]);
        if let Some(sabotage) = options.sabotage {
            sabotage.apply(&mut config);
        }
        let rots = rng.below(3) == 0;
        if rots {
            config.scrub_period = rng.between(Duration::from_secs(2), Duration::from_secs(20));
        }
        let has_operator = options.operator || options.sabotage.is_some_and(Sabotage::needs_operator);
        let is_slow =
            HAS_SLOW_RUNS && (options.slow || options.sabotage.is_some_and(Sabotage::needs_slow_run));
        // An operator's servers, and those of a slow run, are all alike, as in seed 0: they count right, start empty, and have modelled stores.
        let variety = if has_operator || is_slow { 0 } else { options.seed };
        let faulty = FaultyMembers::of_seed(variety);
        let keys = Clients::new(&mut rng);
        let clock_bounds = ClockBounds::draw(&mut rng);
        config.raft.lease_reads = rng.below(4) == 0;
        let mut engine = Engine::new(rng, config);
        engine.record = options.record;
        engine.verifies_reads = options.sabotage.is_none_or(Sabotage::verifies_reads);
        let mutation = options.sabotage.and_then(Sabotage::of_broker);
        let operator = Operator::of_seed(options.seed, has_operator);
        World {
            kept: kept_rooms(options, &operator, &engine.config),
            engine,
            network: Network::new(),
            relays: match has_operator {
                true => Relays::none(options.seed, mutation),
                false => Relays::of_seed(options.seed, has_several_relays(options), mutation),
            },
            operator,
            acknowledging: None,
            failover: None,
            workload: Workload::new(
                faulty.verify,
                is_slow,
                library(options),
                stored_clients(options, faulty.verify),
            ),
            recovery: if has_script(options) { 2 * RECOVERY + SECOND_DAY } else { RECOVERY },
            keys,
            clock_bounds,
            faulty,
            old_cluster: old_cluster(options, variety),
            memory: MemoryTabs::of_seed(options.seed),
            named: 0,
            foreign: None,
            undecided: false,
            told_in_full: false,
            transcript: Transcript::new(options.transcript),
            tracing: None,
            sleepers: BTreeMap::new(),
            targeted_crash: None,
            raft_states: BTreeMap::new(),
            stops: 0,
            stopping: BTreeMap::new(),
            steps: 0,
            faults: 0,
            troubled: true,
            looked_at: START,
            lost: None,
            disk_latency_max,
            rots,
            disks: Disks::of_seed(variety, rots, options.sabotage.and_then(Sabotage::storage_rule)),
            is_slow,
            stalls: BTreeMap::new(),
            steady_replies: None,
        }
    }

    fn live(&mut self) -> Result<(), Violation> {
        self.begin();
        while self.step()?.is_continue() {}
        Ok(())
    }

    fn trouble(&self) -> Duration {
        if self.operator.is_present() { OPERATED_TROUBLE } else { TROUBLE }
    }

    fn draw_members(&mut self) {
        let servers = if self.is_slow { 3 } else { 1 } + self.engine.rng.below(4);
        let tabs = if servers < 2 { 2 + self.engine.rng.below(2) } else { self.engine.rng.below(3) };
        self.inherit_room();
        self.start_relays();
        for _ in 0..servers {
            self.newcomer(Kind::Server);
        }
        self.host_servers();
        for _ in 0..tabs {
            self.newcomer(Kind::Tab);
        }
        while self.engine.members.len() < self.faulty.members_min() {
            self.newcomer(Kind::Tab);
        }
        self.inherit_disks();
        self.faulty.begin(self.engine.members.keys().copied());
    }

    fn begin(&mut self) {
        match self.operator.setup {
            Some(setup) => self.set_up_machines(setup),
            None => self.draw_members(),
        }
        // Faults begin during founding in some runs, and later in others.
        let first =
            self.engine.now + self.engine.rng.between(Duration::from_millis(100), Duration::from_secs(4));
        self.engine.plan(first, Due::Fault);
        self.engine.plan(self.engine.now + Duration::from_millis(500), Due::Client);
        if self.workload.library.is_some() {
            self.engine.plan(self.engine.now + Duration::from_millis(500), Due::Library);
        }
        if self.workload.stored_clients.is_some() {
            self.engine.plan(self.engine.now + Duration::from_millis(500), Due::StoredClients);
        }
        self.engine.plan(self.engine.now + self.trouble(), Due::TroubleOver);
        let turns = self.keys.begin(self.engine.now, &mut self.engine.rng);
        self.take_turns(turns);
    }

    /// Processes one event. Breaks when the cluster has recovered and passed the final checks.
    fn step(&mut self) -> Result<ControlFlow<()>, Violation> {
        self.run_kept_rooms()?;
        let due =
            self.engine.advance().ok_or_else(|| Violation::NoRecovery("any further event".to_owned()))?;
        self.happen(due)?;
        self.steps += 1;
        if self.steps > STEPS_MAX {
            return Err(Violation::Livelock { steps: STEPS_MAX });
        }
        if self.troubled || self.engine.now.since(self.looked_at) <= Duration::from_millis(500) {
            return Ok(ControlFlow::Continue(()));
        }
        self.looked_at = self.engine.now;
        match self.what_is_missing()? {
            None => {
                if HAS_SLOW_RUNS && self.is_slow {
                    self.use_steadily()?;
                }
                self.lose_a_frame()?;
                self.failover = self.fail_over()?;
                self.check_disks().and_then(|()| self.judge()).map(ControlFlow::Break)
            }
            Some(missing) if self.engine.now > START + self.trouble() + self.recovery => {
                Err(Violation::NoRecovery(missing))
            }
            Some(_) => Ok(ControlFlow::Continue(())),
        }
    }

    /// Checks that the key-value history is linearizable.
    fn judge(&mut self) -> Result<(), Violation> {
        match self.keys.judge(self.clock_bounds.apart(self.engine.now.since(START))) {
            Judgement::Linearizable => Ok(()),
            Judgement::Violation(violation) => Err(Violation::NotLinearizable(violation)),
            Judgement::Undecided => {
                self.undecided = true;
                Ok(())
            }
        }
    }

    fn recordings(&mut self) -> Vec<Recording> {
        let mut all = Vec::new();
        for member in self.engine.members.values_mut() {
            let name = self.transcript.name(member.id);
            let numbered = std::mem::take(&mut member.recordings).into_iter().zip(1..);
            all.extend(
                numbered.map(|(recording, run)| Recording {
                    name: format!("{name}-{run}"),
                    bytes: recording.bytes,
                }),
            );
        }
        all
    }

    fn frames_ignored(&self) -> u64 {
        let processes = self.engine.members.values().filter_map(|member| member.process.as_ref());
        processes.map(|process| process.node.frames_ignored()).sum()
    }
}

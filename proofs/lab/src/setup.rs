//! Builds the cluster with which every scene begins: A leads, the keys are 0, and every member has written once.

use crate::clients::{Clients, KEYS, Operation};
use crate::relay::Relay;
use crate::scene::{FIRST_TERM, Settings};
use crate::words::name;
use crate::world::World;
use base::ids::{Kind, NodeId};
use base::rng::Rng;
use base::time::{Duration, Time};
use node::wire::session::{Eligibility, Profile};
use node::{Input, NodeConfig, Ready, RequestId};
use raft::{Entry, HardState, Payload, Term};
use simulation::checker::Violation;
use simulation::disk::Disk;
use simulation::local_clock::WallClock;
use simulation::member::Member;
use simulation::{Engine, START, Scenario};
use trace::{Observer, Process, Tracer};

/// Milliseconds from the members' start until they write, and until the scene begins.
const WRITES_AT: u64 = 1_200;
const SCENE_AT: u64 = 2_000;

const NEVER: Duration = Duration::from_secs(30 * 24 * 60 * 60);

fn config(settings: &Settings) -> NodeConfig {
    let mut config =
        NodeConfig { request_timeout: Duration::from_millis(settings.client_wait), ..NodeConfig::default() };
    config.raft.timeout_doublings_max = 0;
    config.raft.check_quorum = settings.check_quorum;
    if !settings.batching {
        config.raft.max_append_bytes = 1;
    }
    // Without a snapshot, a leader that has just restarted would write the members' records again.
    config.raft.compact_after_entries = 8;
    config.autopilot.raise_after = Duration::ZERO;
    if !settings.autopilot {
        config.autopilot.voters_floor = settings.servers;
        (config.autopilot.dead_voter_after, config.autopilot.dead_learner_after) = (NEVER, NEVER);
    }
    settings.rule.into_iter().for_each(|rule| rule.sabotage().apply(&mut config));
    config
}

impl World {
    pub fn new(settings: &Settings) -> World {
        let mut engine = Engine::new(Rng::from_u64(settings.seed), config(settings));
        let mut nodes: Vec<NodeId> = (0..settings.servers).map(|_| NodeId::random(&mut engine.rng)).collect();
        // Nodes address their peers in the order of the ids, and people read A to E.
        nodes.sort_unstable();
        let (relay, mut tracer) = (Relay::new(&mut engine.rng, START), Tracer::default());
        for (member, node) in nodes.iter().enumerate() {
            tracer.add(*node, || name(member));
            let (domain, eligibility) = (member as u64 + 1, Eligibility::AtOnce);
            let profile = Profile {
                domain,
                durable: true,
                eligibility,
                reserves: true,
                ..Profile::new(name(member), Kind::Server)
            };
            let ahead = settings
                .clocks
                .iter()
                .rfind(|(other, _)| *other == member)
                .map_or(0, |(_, seconds)| *seconds);
            let mut disk = Disk::default();
            disk.edit(|log| {
                (log.cluster, log.raft) = (Some(relay.cluster), raft::Stored::bootstrap(nodes.clone()))
            });
            engine.members.insert(
                *node,
                Member::new(*node, profile, WallClock::ahead_by(Duration::from_secs(ahead)), disk),
            );
        }
        let mut clients = Clients::default();
        clients.skew = settings.clocks.iter().map(|(_, seconds)| seconds * 1_000_000).max().unwrap_or(0);
        World {
            engine,
            frozen_at: vec![Time::ZERO; nodes.len()],
            nodes,
            relay,
            notifies: settings.notifications,
            clients,
            tracer,
            observers: Vec::new(),
            zero: START + Duration::from_millis(SCENE_AT),
            slow: Default::default(),
            slow_disks: Default::default(),
            outputs: Default::default(),
            in_flight: Default::default(),
            sent: 0,
        }
    }

    pub fn set_up(&mut self, settings: &Settings) -> Result<(), Violation> {
        (0..self.nodes.len()).try_for_each(|member| self.start(member))?;
        self.run_relays()?;
        self.run_until(10)?;
        self.expire_timer(0)?;
        // A member's first write opens its session, which would add an entry in the middle of the scene.
        let sessions = self.nodes.clone().into_iter().map(|node| (WRITES_AT, node, KEYS[0]));
        for (millis, node, key) in sessions.chain([(WRITES_AT + 400, self.nodes[0], KEYS[1])]) {
            let request = Operation::Write { key: key.to_owned(), value: 0, ttl: None }.request();
            let input = Input::request(RequestId(self.clients.unused_id()), request);
            self.engine.plan_input(START + Duration::from_millis(millis), node, input);
        }
        self.run_until(SCENE_AT)?;
        self.begin_trace(settings)
    }

    fn run_until(&mut self, millis: u64) -> Result<(), Violation> {
        let end = START + Duration::from_millis(millis);
        while let Some(due) =
            self.engine.next_at().filter(|at| *at <= end).and_then(|_| self.engine.advance())
        {
            self.happen(due)?;
        }
        self.engine.now = end;
        Ok(())
    }

    fn begin_trace(&mut self, settings: &Settings) -> Result<(), Violation> {
        let text = match settings.logs.is_empty() {
            true => format!(
                "A leads {} servers in term {FIRST_TERM}. They store two values, x and n, and both are 0.",
                self.nodes.len()
            ),
            false => "The servers start with different logs, and without a leader.".to_owned(),
        };
        self.note(&[], "start", text);
        for (member, node) in self.nodes.clone().into_iter().enumerate() {
            self.observers.push(Observer::new(self.engine.members[&node].disk.log()));
            let observation = self.observe(member, &Ready::default()).expect("nothing has crashed yet");
            self.tracer.introduce(0, member, &observation);
        }
        if settings.logs.is_empty() { Ok(()) } else { self.restart_with_logs(settings) }
    }

    fn restart_with_logs(&mut self, settings: &Settings) -> Result<(), Violation> {
        let last = settings.logs.iter().flat_map(|(_, terms)| terms).max().copied().unwrap_or(FIRST_TERM);
        for member in 0..self.nodes.len() {
            self.crash(member);
            let terms =
                settings.logs.iter().filter(|(other, _)| *other == member).flat_map(|(_, terms)| terms);
            let disk = &mut self.engine.members.get_mut(&self.nodes[member]).expect("it is a member").disk;
            disk.edit(|log| {
                if last > FIRST_TERM {
                    log.raft.hard_state = HardState { term: Term::new(last), vote: None };
                }
                for term in terms {
                    let index = log.raft.entries.last().expect("the setup has written entries").index.next();
                    log.raft.entries.push(Entry { term: Term::new(*term), index, payload: Payload::Noop });
                }
            });
            self.tracer.reset(member, Process::Crashed, disk.log());
        }
        (0..self.nodes.len()).try_for_each(|member| self.start(member))?;
        self.run_relays()
    }
}

//! The kinds of faults, and their random selection.

use crate::network::Weather;
use crate::targeted_crash::TargetedCrash;
use base::ids::NodeId;
use base::rng::Rng;
use base::time::Duration;

#[derive(Clone, Debug)]
pub enum Fault {
    /// kill -9, and back after a while.
    Crash {
        node: NodeId,
        down: Duration,
    },
    /// A power failure of all members.
    CrashAll {
        down: Duration,
    },
    /// A frozen tab, or SIGSTOP; or a machine that sleeps, and its clock with it.
    Freeze {
        node: NodeId,
        time: Duration,
        stops_clock: bool,
    },
    /// A member's wall clock jumps.
    SetClock {
        node: NodeId,
    },
    /// The connection to the relay drops and comes back.
    Disconnect {
        node: NodeId,
        time: Duration,
    },
    /// Nothing passes between two groups, or only in one direction.
    Partition {
        group: Vec<NodeId>,
        one_way: bool,
    },
    /// Nothing passes between two members.
    Cut {
        from: NodeId,
        to: NodeId,
    },
    Heal,
    Weather(Weather),
    /// A member's disk is temporarily full.
    Full {
        node: NodeId,
        time: Duration,
    },
    /// A bit flips in a stored block.
    Rot {
        node: NodeId,
    },
    /// A member comes back with an older copy of its log.
    OldLog {
        node: NodeId,
        down: Duration,
    },
    /// A member and its disk are lost, and a new member joins.
    Replace {
        node: NodeId,
    },
    /// A peer with an unknown protocol version connects.
    Foreign,
    Join,
    /// Several members join by invitation, and later leave together permanently.
    Guests {
        guests: u64,
        stay: Duration,
    },
    /// Several members shut down gracefully at once, and restart later.
    Stop {
        nodes: Vec<NodeId>,
        returns: bool,
        down: Duration,
    },
    CrashLeader {
        down: Duration,
    },
    TargetedCrash(TargetedCrash),
    /// A member's link becomes slow, and stays so.
    SlowLink {
        node: NodeId,
        bytes_per_second: u64,
    },
    /// A member's disk answers nothing about blocks for a while, and perhaps nothing about its log either.
    Stall {
        node: NodeId,
        time: Duration,
        includes_log: bool,
    },
}

impl Fault {
    pub fn draw(nodes: &[NodeId], rng: &mut Rng) -> Fault {
        let node = pick(nodes, rng);
        match rng.below(162) {
            0..22 => Fault::Crash { node, down: millis(rng, 5, 3000) },
            22..38 => Fault::CrashLeader { down: millis(rng, 5, 3000) },
            38..42 => Fault::CrashAll { down: millis(rng, 5, 800) },
            42..52 => Fault::Freeze { node, time: millis(rng, 10, 4000), stops_clock: rng.below(3) == 0 },
            52..60 => Fault::Disconnect { node, time: millis(rng, 5, 2000) },
            60..70 => Fault::Partition {
                group: nodes.iter().copied().filter(|_| rng.below(2) == 0).collect(),
                one_way: rng.below(3) == 0,
            },
            70..75 => Fault::Cut { from: node, to: pick(nodes, rng) },
            75..86 => Fault::Heal,
            86..94 => Fault::Weather(Weather {
                loss: rng.below(300),
                duplication: rng.below(500),
                latency: Duration::from_micros(100 + rng.below(20_000)),
                straggle: millis(rng, 0, 200),
            }),
            94..97 => Fault::Join,
            97..113 => Fault::TargetedCrash(TargetedCrash::draw(rng)),
            124..128 => Fault::Foreign,
            113..121 => Fault::SetClock { node },
            128..136 => Fault::Rot { node },
            136..140 => Fault::Full { node, time: millis(rng, 100, 8000) },
            140..146 => Fault::OldLog { node, down: millis(rng, 5, 3000) },
            146..152 => Fault::Guests { guests: 1 + rng.below(4), stay: millis(rng, 500, 12_000) },
            152..162 => Fault::Stop {
                nodes: nodes.iter().copied().filter(|_| rng.below(3) > 0).collect(),
                returns: rng.below(4) == 0,
                down: millis(rng, 5, 6000),
            },
            _ => Fault::Replace { node },
        }
    }

    pub fn draw_slow(nodes: &[NodeId], rng: &mut Rng) -> Fault {
        let node = pick(nodes, rng);
        match rng.below(8) {
            0 => Fault::SlowLink { node, bytes_per_second: 50_000 + rng.below(200_000) },
            1 | 2 => Fault::Stall { node, time: millis(rng, 500, 20_000), includes_log: rng.below(3) == 0 },
            _ => Fault::draw(nodes, rng),
        }
    }

    /// With an operator, nobody else adds or removes members, and no disk loses data unnoticed: no judgement could allow for that.
    pub fn for_operator(self) -> Fault {
        match self {
            Fault::Join | Fault::Guests { .. } | Fault::Foreign | Fault::Replace { .. } => Fault::Heal,
            Fault::Rot { .. } | Fault::OldLog { .. } => Fault::Heal,
            Fault::Stop { nodes, down, .. } => Fault::Stop { nodes, returns: true, down },
            fault => fault,
        }
    }
}

fn pick(nodes: &[NodeId], rng: &mut Rng) -> NodeId {
    nodes[rng.below(nodes.len() as u64) as usize]
}

fn millis(rng: &mut Rng, low: u64, high: u64) -> Duration {
    rng.between(Duration::from_millis(low), Duration::from_millis(high))
}

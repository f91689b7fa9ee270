//! What an operator does to a cluster: the procedures of `docs/relays.md` and `docs/recovery.md` as steps, and their random selection.
//!
//! A machine is named by the index of its relay.

use base::rng::Rng;
use base::time::Duration;
use node::safety::Outage;

/// How the cluster was set up.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Setup {
    /// Every machine runs a relay, with all of them in `--join`.
    Recommended,
    /// A mistake: every `--join` names only the first relay.
    FirstLink,
    /// The first machine runs the only relay, and two others run a node each.
    OneRelay,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Procedure {
    Restart,
    /// The relays accept each other's previous secret meanwhile, so their brokers see only a rolling restart.
    ChangeSecret,
    Replace,
    /// An accident, at a moment when the cluster claims that it can lose the machine.
    LoseDisk,
    Add,
    Retire,
    /// Replaces a machine with one at another address.
    Move,
    BackUp,
    Restore,
    Recover,
    /// A mistake, which makes a second cluster.
    RecoverCutOff,
    /// The log of a kept room is damaged on one machine, while another is due for replacement.
    RepairRoom,
    /// All folders of a kept room but one are lost.
    RecoverRoom,
    /// A mistake: the room's other voters are well.
    RecoverHealthyRoom,
}

#[derive(Clone, Copy, Debug)]
pub enum Step {
    /// `wordraft safe-to … --wait`.
    AwaitPermission(Outage, usize),
    /// Waits until the main room can lose this machine, and the status says "can lose 1" of the kept rooms.
    AwaitTolerance(usize),
    /// SIGTERM.
    HandOver(usize),
    /// Waits for the end of a handover.
    Stop(usize),
    /// Gives a stopped machine an empty folder.
    Wipe(usize),
    /// Takes a stopped machine away.
    Retire(usize),
    /// Sets up a machine at the next address.
    Add,
    Start(usize),
    /// Starts the only relay with an empty folder, while one server is reconnecting and another may be late.
    StartOnlyRelay,
    /// The machine does not reach the others for this long.
    CutOff(usize, Duration),
    Pause(Duration),
    /// Waits for `/readyz`, and then runs `wordraft members remove` for the machine's former servers.
    RemoveServers(usize),
    /// `wordraft relays remove`, until no relay lists the machine.
    RemoveRelay(usize),
    BackUp,
    /// Empties all machines, and restores the latest backup on this one.
    Restore(usize),
    /// `wordraft recover` on a stopped machine, because the disks of all others are lost.
    Recover(usize),
    /// The same, although the others are running.
    RecoverCutOff(usize),
    /// Waits until the status reports `two_clusters`.
    AwaitRival,
    Room(RoomStep),
}

/// A step that concerns a kept room.
#[derive(Clone, Copy, Debug)]
pub enum RoomStep {
    /// No relay fails for the rest of the procedure. One that did could rightly be taken for lost, or forget the damage.
    AwaitCalm,
    DamageLog(usize),
    /// Asks `wordraft safe-to wipe` a few times.
    ReplaceIfPermitted {
        machine: usize,
        attempts: u32,
    },
    Recover {
        machine: usize,
        is_mistake: bool,
    },
    /// Moves a failed node's folder away, and waits until the room is well.
    Repair(usize),
    DeleteAtRival,
}

impl Setup {
    pub fn draw(rng: &mut Rng) -> Setup {
        match rng.below(6) {
            0 => Setup::FirstLink,
            1 => Setup::OneRelay,
            _ => Setup::Recommended,
        }
    }
}

impl Procedure {
    /// The procedure may not fit the number of machines. It then has no steps.
    pub fn draw(setup: Setup, rng: &mut Rng) -> Procedure {
        // The others need all relays in `--join`.
        match rng.below(if setup == Setup::Recommended { 20 } else { 8 }) {
            0 => Procedure::Restart,
            1 => Procedure::ChangeSecret,
            2..7 => Procedure::Replace,
            7 => Procedure::LoseDisk,
            8 => Procedure::Add,
            9..11 => Procedure::Retire,
            11 => Procedure::Move,
            12..15 => Procedure::BackUp,
            15..17 => Procedure::Restore,
            17 => Procedure::Recover,
            _ => Procedure::RecoverCutOff,
        }
    }

    /// `unused` is the address that a new machine gets.
    pub fn steps(self, machines: &[usize], unused: usize, rng: &mut Rng) -> Vec<Step> {
        let mut machines = machines.to_vec();
        machines.sort_by_cached_key(|_| rng.next_u64());
        let (one, is_alone) = (machines[0], machines.len() == 1);
        match self {
            Procedure::Restart => restart(one, rng),
            Procedure::ChangeSecret => machines.iter().flat_map(|machine| restart(*machine, rng)).collect(),
            Procedure::Replace => {
                machines.truncate(1 + rng.below(machines.len() as u64) as usize);
                let replace = |machine: &usize| {
                    [stop(Outage::Wipe, *machine, rng), start_empty(*machine, is_alone, rng)].concat()
                };
                machines.iter().flat_map(replace).collect()
            }
            Procedure::LoseDisk => {
                let lost = vec![Step::AwaitTolerance(one), Step::Stop(one)];
                [lost, start_empty(one, is_alone, rng)].concat()
            }
            Procedure::Add if machines.len() < 5 => vec![Step::Add, Step::Start(unused)],
            Procedure::Retire if machines.len() > 3 => {
                [stop(Outage::Wipe, one, rng), vec![Step::Retire(one), Step::RemoveRelay(one)]].concat()
            }
            Procedure::Add | Procedure::Retire => Vec::new(),
            Procedure::Move => {
                let moved =
                    [Step::Retire(one), Step::Add, pause(rng), Step::Start(unused), Step::RemoveRelay(one)];
                [stop(Outage::Wipe, one, rng), moved.into()].concat()
            }
            Procedure::BackUp => vec![Step::BackUp],
            Procedure::Restore => {
                let mut steps = [vec![Step::Restore(one)], start_all(machines, rng)].concat();
                // Random faults rarely hit the moment at which the relays link.
                if rng.below(2) == 0 {
                    steps.extend([Step::Pause(millis(rng, 150)), Step::CutOff(one, millis(rng, 8000))]);
                }
                steps
            }
            Procedure::Recover => {
                let recovered = vec![Step::Stop(one), Step::Recover(one), Step::Start(one)];
                [recovered, start_all(machines.split_off(1), rng)].concat()
            }
            // The machine's vote is lost to the cluster, and the mistake must be its only failure.
            Procedure::RecoverCutOff => {
                let mistake = vec![
                    Step::AwaitPermission(Outage::Wipe, one),
                    Step::CutOff(one, millis(rng, 8000)),
                    Step::Stop(one),
                    Step::RecoverCutOff(one),
                    Step::Start(one),
                    Step::Room(RoomStep::DeleteAtRival),
                    Step::AwaitRival,
                    pause(rng),
                    Step::AwaitRival,
                    Step::Stop(one),
                ];
                [mistake, start_empty(one, is_alone, rng)].concat()
            }
            Procedure::RepairRoom | Procedure::RecoverRoom | Procedure::RecoverHealthyRoom => {
                self.steps_for_room(&machines, rng)
            }
        }
    }

    pub fn draw_for_room(rng: &mut Rng) -> Procedure {
        [Procedure::RepairRoom, Procedure::RecoverRoom, Procedure::RecoverHealthyRoom, Procedure::LoseDisk]
            [rng.below(4) as usize]
    }

    fn steps_for_room(self, machines: &[usize], rng: &mut Rng) -> Vec<Step> {
        let machine = machines[0];
        let mut steps = vec![Step::Room(RoomStep::AwaitCalm), Step::AwaitPermission(Outage::Wipe, machine)];
        if self == Procedure::RepairRoom {
            let replace = RoomStep::ReplaceIfPermitted { machine: machines[1], attempts: 30 };
            steps.extend([
                Step::Room(RoomStep::DamageLog(machine)),
                Step::Pause(Duration::from_secs(1)),
                Step::Room(replace),
            ]);
        } else {
            let recover = RoomStep::Recover { machine, is_mistake: self == Procedure::RecoverHealthyRoom };
            steps.extend([
                Step::Stop(machine),
                pause(rng),
                Step::Room(recover),
                Step::CutOff(machine, millis(rng, 6000)),
                Step::Start(machine),
            ]);
        }
        steps.push(Step::Room(RoomStep::Repair(machine)));
        steps
    }
}

/// Stops a machine once that is safe, gracefully or not.
fn stop(outage: Outage, machine: usize, rng: &mut Rng) -> Vec<Step> {
    let hand_over = (rng.below(2) == 0).then_some(Step::HandOver(machine));
    [Step::AwaitPermission(outage, machine)]
        .into_iter()
        .chain(hand_over)
        .chain([Step::Stop(machine)])
        .collect()
}

fn restart(machine: usize, rng: &mut Rng) -> Vec<Step> {
    [stop(Outage::Stop, machine, rng), vec![pause(rng), Step::Start(machine)]].concat()
}

fn start_empty(machine: usize, is_alone: bool, rng: &mut Rng) -> Vec<Step> {
    let mut steps = vec![Step::Wipe(machine), pause(rng)];
    steps.extend((rng.below(4) == 0).then(|| Step::CutOff(machine, millis(rng, 6000))));
    steps.push(if is_alone { Step::StartOnlyRelay } else { Step::Start(machine) });
    steps.extend((rng.below(3) == 0).then_some(Step::RemoveServers(machine)));
    steps
}

fn start_all(mut machines: Vec<usize>, rng: &mut Rng) -> Vec<Step> {
    machines.sort_by_cached_key(|_| rng.next_u64());
    machines.into_iter().flat_map(|machine| [Step::Pause(millis(rng, 1000)), Step::Start(machine)]).collect()
}

/// Mostly as short as a script's, and sometimes long enough for the cluster to give a voter up.
fn pause(rng: &mut Rng) -> Step {
    let longest = if rng.below(3) == 0 { 6000 } else { 300 };
    Step::Pause(millis(rng, longest))
}

fn millis(rng: &mut Rng, high: u64) -> Duration {
    rng.between(Duration::from_millis(10), Duration::from_millis(high))
}

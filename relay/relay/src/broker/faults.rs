//! Fault injection (`wordraft relay --chaos`): cuts links, or makes them lossy or slow, separately for each direction.
//!
//! Only frames between members are affected. A member behind a cut link still appears connected, so the others have to
//! detect the failure themselves, as in a real network.

use super::capture::Capture;
use base::ids::{NodeId, RoomName};
use base::rng::{Rng, Seed};
use parking_lot::{Mutex, MutexGuard};
use serde::{Deserialize, Serialize};
use session::frames::{Frame, Refusal};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use trace::room::{Effect, Packet};
use utoipa::ToSchema;

/// The most faults that can be active in one room.
pub const FAULTS_MAX: usize = 256;

pub const DELAY_MILLIS_MAX: u32 = 60_000;

/// A fault injected into a room's links. Without `from` or `to`, it applies to all senders or all receivers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(tag = "fault", rename_all = "snake_case", deny_unknown_fields)]
pub enum Fault {
    /// Drops all frames between different groups. A member that is in no group can reach all of them.
    Partition {
        /// The ids of the members in each group.
        #[schema(value_type = Vec<Vec<NodeId>>)]
        groups: Vec<BTreeSet<NodeId>>,
    },
    /// Drops all frames in one direction.
    Cut {
        /// The sender; `null` for all members.
        from: Option<NodeId>,
        /// The receiver; `null` for all members.
        to: Option<NodeId>,
    },
    /// Drops this percentage of the frames.
    Lose {
        /// The percentage of frames to drop.
        percent: u8,
        /// The sender; `null` for all members.
        from: Option<NodeId>,
        /// The receiver; `null` for all members.
        to: Option<NodeId>,
    },
    /// Delays every frame.
    Slow {
        /// The delay in milliseconds.
        millis: u32,
        /// The sender; `null` for all members.
        from: Option<NodeId>,
        /// The receiver; `null` for all members.
        to: Option<NodeId>,
    },
}

/// The effect of the active faults on one frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fate {
    Delivered,
    Late(Duration),
    Lost,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum FaultError {
    #[error("a loss rate of {percent} percent is over 100")]
    Percent { percent: u8 },
    #[error("a delay of {millis} ms is longer than {DELAY_MILLIS_MAX}")]
    Delay { millis: u32 },
    #[error("more than {FAULTS_MAX} faults at a time: heal some first")]
    TooMany,
    #[error("{0} is in more than one group")]
    InTwoGroups(NodeId),
}

/// The active faults, by room.
#[derive(Debug)]
pub struct Chaos {
    faults: Mutex<Faults>,
    /// The room that the lab shows.
    captured: Option<RoomName>,
    capture: Mutex<Capture>,
}

#[derive(Debug)]
struct Faults {
    rooms: BTreeMap<RoomName, Vec<Fault>>,
    rng: Rng,
}

impl Chaos {
    pub fn new(seed: Seed) -> Chaos {
        let faults = Mutex::new(Faults { rooms: BTreeMap::new(), rng: Rng::new(seed) });
        Chaos { faults, captured: None, capture: Mutex::default() }
    }

    /// Keeps this room's last minute for the lab.
    pub fn capturing(self, room: RoomName) -> Chaos {
        Chaos { captured: Some(room), ..self }
    }

    pub fn capture(&self) -> MutexGuard<'_, Capture> {
        self.capture.lock()
    }

    /// Refuses a member that the lab keeps away. Members reconnect after this refusal.
    pub(super) fn admit(&self, room: &RoomName, node: NodeId) -> Result<(), Refusal> {
        let is_away = self.captured.as_ref() == Some(room) && self.capture().keeps_away(node);
        if is_away { Err(Refusal::ShuttingDown) } else { Ok(()) }
    }

    /// See [`Capture::set_absence`].
    pub(super) fn set_absence(&self, room: &RoomName, node: NodeId, effect: Option<Effect>) {
        if self.captured.as_ref() == Some(room) {
            self.capture().set_absence(node, effect);
        }
    }

    /// The fate of a frame under all faults, including the lab's.
    pub(super) fn pass(&self, room: &RoomName, from: NodeId, to: NodeId, frame: &Frame) -> Fate {
        let fate = self.fate(room, from, to);
        if self.captured.as_ref() != Some(room) {
            return fate;
        }
        // Decodes the frame before it takes the lock.
        let packet = Packet::of([from, to], frame);
        self.capture().pass([from, to], packet, fate)
    }

    /// Replaces the room's faults. An empty list heals all links.
    pub fn set(&self, room: &RoomName, faults: Vec<Fault>) {
        if faults.is_empty() && self.captured.as_ref() == Some(room) {
            self.capture().heal();
        }
        let rooms = &mut self.faults.lock().rooms;
        if faults.is_empty() {
            rooms.remove(room);
        } else {
            rooms.insert(room.clone(), faults);
        }
    }

    pub fn check(faults: &[Fault]) -> Result<(), FaultError> {
        if faults.len() > FAULTS_MAX {
            return Err(FaultError::TooMany);
        }
        faults.iter().try_for_each(Fault::check)
    }

    pub fn of(&self, room: &RoomName) -> Vec<Fault> {
        self.faults.lock().rooms.get(room).cloned().unwrap_or_default()
    }

    pub fn fate(&self, room: &RoomName, sender: NodeId, receiver: NodeId) -> Fate {
        let Faults { rooms, rng } = &mut *self.faults.lock();
        let applies = |from: &Option<NodeId>, to: &Option<NodeId>| {
            from.is_none_or(|from| from == sender) && to.is_none_or(|to| to == receiver)
        };
        let mut delay = Duration::ZERO;
        for fault in rooms.get(room).into_iter().flatten() {
            match fault {
                Fault::Partition { groups } if divides(groups, sender, receiver) => return Fate::Lost,
                Fault::Cut { from, to } if applies(from, to) => return Fate::Lost,
                Fault::Lose { percent, from, to }
                    if applies(from, to) && rng.below(100) < u64::from(*percent) =>
                {
                    return Fate::Lost;
                }
                Fault::Slow { millis, from, to } if applies(from, to) => {
                    delay += Duration::from_millis(u64::from(*millis))
                }
                _ => {}
            }
        }
        if delay.is_zero() { Fate::Delivered } else { Fate::Late(delay) }
    }
}

impl Fault {
    fn check(&self) -> Result<(), FaultError> {
        match self {
            Fault::Lose { percent, .. } if *percent > 100 => Err(FaultError::Percent { percent: *percent }),
            Fault::Slow { millis, .. } if *millis > DELAY_MILLIS_MAX => {
                Err(FaultError::Delay { millis: *millis })
            }
            Fault::Partition { groups } => {
                let mut seen = BTreeSet::new();
                match groups.iter().flatten().find(|node| !seen.insert(**node)) {
                    Some(twice) => Err(FaultError::InTwoGroups(*twice)),
                    None => Ok(()),
                }
            }
            _ => Ok(()),
        }
    }
}

fn divides(groups: &[BTreeSet<NodeId>], from: NodeId, to: NodeId) -> bool {
    let group_of = |node: NodeId| groups.iter().position(|group| group.contains(&node));
    matches!((group_of(from), group_of(to)), (Some(one), Some(other)) if one != other)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn n(number: u8) -> NodeId {
        NodeId::from_bytes([number; 10])
    }

    fn with(faults: Vec<Fault>) -> Chaos {
        let chaos = Chaos::new([7; 32]);
        Chaos::check(&faults).unwrap();
        chaos.set(&RoomName::default(), faults);
        chaos
    }

    fn fate(chaos: &Chaos, from: u8, to: u8) -> Fate {
        chaos.fate(&RoomName::default(), n(from), n(to))
    }

    #[test]
    fn a_partition_divides_groups_and_unlisted_members_reach_all() {
        let chaos = with(vec![Fault::Partition { groups: vec![[n(1), n(2)].into(), [n(3)].into()] }]);
        for (from, to, expected) in [
            (1, 2, Fate::Delivered),
            (1, 3, Fate::Lost),
            (3, 2, Fate::Lost),
            (1, 4, Fate::Delivered),
            (4, 3, Fate::Delivered),
        ] {
            assert_eq!(fate(&chaos, from, to), expected, "{from} to {to}");
        }
        assert_eq!(chaos.fate(&"attic".parse().unwrap(), n(1), n(3)), Fate::Delivered);
        chaos.set(&RoomName::default(), Vec::new());
        assert_eq!(fate(&chaos, 1, 3), Fate::Delivered);
    }

    #[test]
    fn a_cut_has_a_direction() {
        let chaos = with(vec![Fault::Cut { from: Some(n(1)), to: None }]);
        assert_eq!((fate(&chaos, 1, 2), fate(&chaos, 2, 1)), (Fate::Lost, Fate::Delivered));
    }

    #[test]
    fn so_many_of_a_hundred_are_lost() {
        let chaos = with(vec![Fault::Lose { percent: 30, from: None, to: Some(n(2)) }]);
        let lost = (0..10_000).filter(|_| fate(&chaos, 1, 2) == Fate::Lost).count();
        assert!((2_700..3_300).contains(&lost), "{lost}");
        assert!((0..100).all(|_| fate(&chaos, 2, 1) == Fate::Delivered));
    }

    #[test]
    fn delays_add_up() {
        let slow = |millis| Fault::Slow { millis, from: None, to: None };
        let chaos = with(vec![slow(20), slow(5)]);
        assert_eq!(fate(&chaos, 1, 2), Fate::Late(Duration::from_millis(25)));
    }

    #[test]
    fn impossible_faults_change_nothing() {
        let cut = Fault::Cut { from: None, to: None };
        let chaos = with(vec![cut.clone()]);
        let refuse = |faults: Vec<Fault>| Chaos::check(&faults).expect_err("impossible");
        let lose = |percent| Fault::Lose { percent, from: None, to: None };
        let slow = |millis| Fault::Slow { millis, from: None, to: None };
        assert_eq!(refuse(vec![lose(101)]), FaultError::Percent { percent: 101 });
        assert_eq!(
            refuse(vec![slow(DELAY_MILLIS_MAX + 1)]),
            FaultError::Delay { millis: DELAY_MILLIS_MAX + 1 }
        );
        assert_eq!(refuse(vec![cut.clone(); FAULTS_MAX + 1]), FaultError::TooMany);
        let twice = Fault::Partition { groups: vec![[n(1)].into(), [n(1)].into()] };
        assert_eq!(refuse(vec![twice]), FaultError::InTwoGroups(n(1)));
        assert_eq!(chaos.of(&RoomName::default()), [cut]);
        assert_eq!(Chaos::check(&[lose(100), slow(DELAY_MILLIS_MAX)]), Ok(()));
    }
}

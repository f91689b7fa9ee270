//! Detects clock skew. Keys expire by the leader's clock, so a wrong clock does harm as soon as its member leads.

use crate::context::Env;
use base::ids::NodeId;
use base::time::Time;
use std::collections::{BTreeMap, VecDeque};

/// A delay makes a clock look slow, so the highest of this many readings is used.
const READINGS_MAX: usize = 32;

/// A clock that looks slow is judged only by this many readings.
const READINGS_MIN: usize = 5;

/// No message is this late: its connection would have timed out.
const DELAY_MILLIS_MAX: i64 = 60_000;

const SECOND_MILLIS: i64 = 1000;

/// As the leader: how each member's clock compares with this node's.
#[derive(Debug, Default)]
pub(crate) struct Clocks(BTreeMap<NodeId, Readings>);

#[derive(Debug, Default)]
struct Readings {
    /// When the member connected. It may have been restarted with another clock.
    since: Option<Time>,
    /// How many milliseconds its clock was ahead, the latest first.
    ahead: VecDeque<i64>,
}

impl Readings {
    /// `None` while delays could explain them.
    fn best(&self) -> Option<i64> {
        let best = *self.ahead.iter().max()?;
        let may_be_delay = (-DELAY_MILLIS_MAX..=-SECOND_MILLIS).contains(&best);
        (!may_be_delay || self.ahead.len() >= READINGS_MIN).then_some(best)
    }
}

impl Clocks {
    /// Records the time that a member has just reported.
    pub fn read(&mut self, env: &Env, node: NodeId, time: Time) {
        let millis = |time: Time| i64::try_from(time.as_millis()).unwrap_or(i64::MAX);
        let (ahead, since) = (millis(time) - millis(env.now), env.present_since.get(&node).copied());
        let readings = self.0.entry(node).or_default();
        let is_same_connection = std::mem::replace(&mut readings.since, since) == since;
        readings
            .ahead
            .retain(|earlier| is_same_connection && earlier.saturating_sub(ahead) <= DELAY_MILLIS_MAX);
        readings.ahead.truncate(READINGS_MAX - 1);
        readings.ahead.push_front(ahead);
    }

    pub fn forget(&mut self, node: NodeId) {
        self.0.remove(&node);
    }

    /// The skew in seconds of each clock that can be judged: 0 unless it differs from the majority by a second or more.
    pub fn skews(&mut self, env: &Env) -> Vec<(NodeId, i64)> {
        self.0.retain(|node, _| env.peers.contains_key(node));
        let others = self.0.iter().filter_map(|(node, readings)| Some((*node, readings.best()?)));
        let clocks: Vec<(NodeId, i64)> = others.chain([(env.me, 0)]).collect();
        skews(&clocks)
    }
}

/// The reference is the time that most clocks agree on. Ties go to the last clock, the leader's.
fn skews(clocks: &[(NodeId, i64)]) -> Vec<(NodeId, i64)> {
    let agreeing =
        |right: i64| clocks.iter().filter(|(_, ahead)| (ahead - right).abs() < SECOND_MILLIS).count();
    let Some(right) = clocks.iter().map(|(_, ahead)| *ahead).max_by_key(|ahead| agreeing(*ahead)) else {
        return Vec::new();
    };
    let nearest_second = |millis: i64| match millis.abs() < SECOND_MILLIS {
        true => 0,
        false => (millis + millis.signum() * SECOND_MILLIS / 2) / SECOND_MILLIS,
    };
    clocks.iter().map(|(node, ahead)| (*node, nearest_second(ahead - right))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn most_clocks_are_right_and_otherwise_the_leaders_is() {
        let check = |clocks: &[i64], expected: &[(u8, i64)]| {
            let node = |number: u8| NodeId::from_bytes([number; 10]);
            let clocks: Vec<_> = (0..).zip(clocks).map(|(number, ahead)| (node(number), *ahead)).collect();
            let expected = expected.iter().map(|(number, seconds)| (node(*number), *seconds));
            let differing = skews(&clocks).into_iter().filter(|(_, seconds)| *seconds != 0);
            assert_eq!(Vec::from_iter(differing), Vec::from_iter(expected), "{clocks:?}");
        };
        check(&[0], &[]);
        check(&[999, -999, 0], &[]);
        check(&[90_000_000, -30, 0], &[(0, 90_000)]);
        check(&[5_100, 5_000, 0], &[(2, -5)]);
        check(&[-1_400, 0], &[(0, -1)]);
        check(&[89_999_999, 0], &[(0, 90_000)]);
    }
}

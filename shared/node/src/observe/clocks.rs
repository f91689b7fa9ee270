//! Detects clock skew. Keys expire by the leader's clock, so a wrong clock does harm as soon as its member leads.

use crate::context::Env;
use base::ids::NodeId;
use base::time::Time;
use std::collections::{BTreeMap, VecDeque};

/// Samples kept per clock. Network delay makes a clock look slow, so the maximum is used.
const READINGS: usize = 5;

const SECOND_MILLIS: i64 = 1000;

/// As the leader: how many milliseconds each member's clock was ahead of this node's.
#[derive(Debug, Default)]
pub(crate) struct Clocks(BTreeMap<NodeId, VecDeque<i64>>);

impl Clocks {
    /// Records the time that a member has just reported.
    pub fn read(&mut self, env: &Env, node: NodeId, time: Time) {
        let millis = |time: Time| i64::try_from(time.as_millis()).unwrap_or(i64::MAX);
        let readings = self.0.entry(node).or_default();
        readings.truncate(READINGS - 1);
        readings.push_front(millis(time) - millis(env.now));
    }

    /// The skew in seconds of each clock that differs from the majority by a second or more.
    pub fn differing(&mut self, env: &Env) -> BTreeMap<NodeId, i64> {
        self.0.retain(|node, _| env.peers.contains_key(node));
        let others = self.0.iter().filter_map(|(node, readings)| Some((*node, *readings.iter().max()?)));
        differing(&others.chain([(env.me, 0)]).collect::<Vec<_>>())
    }
}

/// The reference is the time that most clocks agree on. Ties go to the last clock, the leader's.
fn differing(clocks: &[(NodeId, i64)]) -> BTreeMap<NodeId, i64> {
    let agreeing =
        |right: i64| clocks.iter().filter(|(_, ahead)| (ahead - right).abs() < SECOND_MILLIS).count();
    let Some(right) = clocks.iter().map(|(_, ahead)| *ahead).max_by_key(|ahead| agreeing(*ahead)) else {
        return BTreeMap::new();
    };
    let differences = clocks.iter().map(|(node, ahead)| (*node, ahead - right));
    let differing = differences.filter(|(_, millis)| millis.abs() >= SECOND_MILLIS);
    // To the nearest second.
    differing
        .map(|(node, millis)| (node, (millis + millis.signum() * SECOND_MILLIS / 2) / SECOND_MILLIS))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn most_clocks_are_right_and_otherwise_the_leaders_is() {
        let check = |clocks: &[i64], expected: &[(u8, i64)]| {
            let node = |number: u8| NodeId::from_bytes([number; 10]);
            let clocks: Vec<_> = (0..).zip(clocks).map(|(number, ahead)| (node(number), *ahead)).collect();
            let expected = expected.iter().map(|(number, seconds)| (node(*number), *seconds)).collect();
            assert_eq!(differing(&clocks), expected, "{clocks:?}");
        };
        check(&[0], &[]);
        check(&[999, -999, 0], &[]);
        check(&[90_000_000, -30, 0], &[(0, 90_000)]);
        check(&[5_100, 5_000, 0], &[(2, -5)]);
        check(&[-1_400, 0], &[(0, -1)]);
        check(&[89_999_999, 0], &[(0, 90_000)]);
    }
}

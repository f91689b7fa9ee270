//! Machines as failure domains: spreads votes across them, and computes how many can fail.

use crate::sorting;
use base::ids::{Kind, NodeId};
use base::limits;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// With this many machines, votes can be spread so that none has a majority.
pub(crate) const SHARING_MACHINES: usize = 3;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Machine {
    /// Servers with the same failure domain.
    OfServers(u64),
    /// A tab, or a server that does not say where it runs.
    Of(NodeId),
}

impl Machine {
    pub fn of(node: NodeId, kind: Kind, domain: u64) -> Machine {
        match kind {
            Kind::Server if domain != 0 => Machine::OfServers(domain),
            Kind::Server | Kind::Tab => Machine::Of(node),
        }
    }
}

pub(crate) fn count(machines: impl IntoIterator<Item = Machine>) -> BTreeMap<Machine, usize> {
    let mut counts = BTreeMap::new();
    for machine in machines {
        *counts.entry(machine).or_default() += 1;
    }
    counts
}

/// The voters allowed per machine so that none has a majority of the servers' votes. No cap below three machines, unless the votes
/// are spread already and only some of these machines are offline (`is_spread`).
pub(crate) fn votes_max(servers: &BTreeMap<Machine, usize>, is_spread: bool) -> usize {
    if servers.len() < SHARING_MACHINES && !is_spread {
        return limits::VOTERS_MAX;
    }
    let is_shared = |share: &usize| {
        let votes: usize = servers.values().map(|count| count.min(share)).sum();
        *share <= votes.min(limits::VOTERS_MAX).saturating_sub(1) / 2
    };
    (1..=limits::VOTERS_MAX).rev().find(is_shared).unwrap_or(1)
}

/// Whether no machine has more than half of the votes, while the servers run on at least three.
pub(crate) fn is_spread(voters: &BTreeMap<Machine, usize>, servers: &BTreeMap<Machine, usize>) -> bool {
    let votes: usize = voters.values().sum();
    servers.len() >= SHARING_MACHINES && voters.values().all(|own| *own <= votes / 2)
}

/// The number of machines that can fail in the worst case while `needed` voters stay online.
pub(crate) fn spare(online: &BTreeMap<Machine, usize>, needed: usize) -> usize {
    let mut left: usize = online.values().sum();
    let mut counts: Vec<usize> = online.values().copied().collect();
    sorting::sort_by_key(&mut counts, |count| std::cmp::Reverse(*count));
    let survives = |count: &&usize| {
        left = left.saturating_sub(**count);
        left >= needed
    };
    if needed == 0 { 0 } else { counts.iter().take_while(survives).count() }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn machines(counts: &[usize]) -> BTreeMap<Machine, usize> {
        (1..).zip(counts).map(|(domain, count)| (Machine::OfServers(domain), *count)).collect()
    }

    #[test]
    fn no_machine_has_a_majority_once_three_can_share() {
        for (servers, expected) in [
            (&[3][..], 7),
            (&[3, 2], 7),
            (&[1, 1, 1], 1),
            (&[3, 1, 1], 1),
            (&[3, 1, 1, 1], 2),
            (&[2, 2, 2], 2),
            (&[7, 7, 7], 3),
            (&[9, 1, 1, 1, 1], 3),
        ] {
            assert_eq!(votes_max(&machines(servers), false), expected, "{servers:?}");
        }
    }

    #[test]
    fn the_machines_with_most_votes_are_lost_first() {
        for (online, needed, expected) in [
            (&[1, 1, 1][..], 2, 1),
            (&[3], 2, 0),
            (&[2, 1], 2, 0),
            (&[2, 1, 1, 1], 3, 1),
            (&[1, 1, 1, 1, 1], 3, 2),
            (&[1, 1], 2, 0),
            (&[], 0, 0),
        ] {
            assert_eq!(spare(&machines(online), needed), expected, "{online:?}, {needed} are needed");
        }
    }
}

//! Replica placement by rendezvous hashing: all nodes that know the members compute the same placement, and a membership
//! change moves few blocks.

use crate::config::Mutation;
use crate::context::Context;
use crate::data::secrecy;
use crate::wire::session::{Eligibility, Profile};
use base::collections::set_of;
use base::ids::{Hash, Kind, NodeId};
use raft::Membership;

/// A connected member that can hold replicas.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Place {
    pub node: NodeId,
    pub rank: Rank,
    /// Its failure domain.
    pub domain: u64,
    /// It has a disk and did not join by invitation, so its data is expected to stay available.
    pub durable: bool,
    /// Whether it votes in the incoming and in the outgoing configuration.
    pub votes: [bool; 2],
    pub is_full: bool,
}

/// Placement preference, best first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Rank {
    Server,
    Tab,
    /// May be frozen at any moment.
    HiddenTab,
}

impl Place {
    pub fn of(node: NodeId, profile: &Profile, membership: &Membership) -> Place {
        let rank = match profile {
            Profile { kind: Kind::Server, .. } => Rank::Server,
            Profile { hidden: false, .. } => Rank::Tab,
            Profile { hidden: true, .. } => Rank::HiddenTab,
        };
        let votes = [&membership.voters, &membership.outgoing].map(|half| half.contains(&node));
        let durable = profile.durable && profile.eligibility > Eligibility::Never;
        Place { node, rank, domain: profile.domain, durable, votes, is_full: false }
    }
}

/// How many copies a block needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Copies {
    /// The minimum that survives the loss of a minority. It keeps a partitioned node from relying on its own copy.
    pub min: usize,
    /// The target, if there are enough members.
    pub wanted: usize,
    /// Copies needed on the voters of each half of the configuration, so that every majority has one. Learners do not
    /// count: the cluster continues even if all of them fail.
    pub on_voters: [usize; 2],
}

impl Copies {
    /// The number of further copies needed on the voters of each half.
    pub fn voters_missing<'a>(&self, holding: impl Iterator<Item = &'a Place>) -> [usize; 2] {
        let mut missing = self.on_voters;
        holding.for_each(|place| place.count_in(&mut missing));
        missing
    }
}

impl Place {
    pub fn is_voter(&self) -> bool {
        self.votes.contains(&true)
    }

    fn is_in(&self, missing: [usize; 2]) -> bool {
        missing.iter().zip(self.votes).any(|(missing, votes)| *missing > 0 && votes)
    }

    fn count_in(&self, missing: &mut [usize; 2]) {
        for (missing, votes) in missing.iter_mut().zip(self.votes) {
            *missing = missing.saturating_sub(votes.into());
        }
    }
}

/// The members whose copies count, and the number needed. A copy in memory counts only on a voter (in which case no
/// voter has a disk), or if no member has a disk. Any block may be private, so contributors keep none.
pub(crate) fn keepers(context: &Context<'_>) -> (Vec<Place>, Copies) {
    let mut places = places(context);
    places.retain(|place| secrecy::is_entrusted(context, place.node));
    if places.iter().any(|place| place.durable) && !context.config.broken(Mutation::MemoryKeeps) {
        places.retain(|place| place.durable || place.is_voter());
    }
    let copies = copies(context, places.iter().any(|place| place.node == context.me));
    (places, copies)
}

/// The copies needed on so many voters: one more than the largest minority. Both of two need one, since the cluster is
/// recovered from either. That costs no availability, because it commits nothing without both.
pub(crate) fn copies_on(voters: usize) -> usize {
    if voters == 2 { 2 } else { voters.div_ceil(2) }
}

/// `keeps`: whether a copy on this node counts.
fn copies(context: &Context<'_>, keeps: bool) -> Copies {
    let Membership { voters, outgoing, .. } = context.membership;
    let wanted = context.config.copies.max(1);
    let majority = voters.len() / 2 + 1;
    let on_voters = [voters, outgoing].map(|half| copies_on(half.len()));
    // The loss of a learner costs no majority, so it must not cost the only copy either.
    let min = if keeps && !context.membership.is_voter(context.me) { majority.max(2) } else { majority };
    Copies { min: wanted.min(min), wanted: on_voters.into_iter().fold(wanted, usize::max), on_voters }
}

/// The members that can store and serve blocks now, sorted by id.
pub(crate) fn places(context: &Context<'_>) -> Vec<Place> {
    let mut places = online(context);
    places.retain(|place| !context.stalled.contains(&place.node));
    places
}

/// All online members except observers, sorted by id.
pub(crate) fn online(context: &Context<'_>) -> Vec<Place> {
    let me = (context.me, context.profile);
    let mut places: Vec<Place> = (context.peers.iter())
        .map(|(node, profile)| (*node, profile))
        .chain([me])
        .filter(|(node, profile)| context.membership.contains(*node) && !profile.observer)
        .map(|(node, profile)| Place {
            is_full: context.full.contains(&node),
            ..Place::of(node, profile, context.membership)
        })
        .collect();
    places.sort_unstable_by_key(|place| place.node);
    places
}

/// Whether a block on `holding` has enough copies, or as many as are currently possible.
pub(crate) fn is_enough(places: &[Place], holding: &[NodeId], copies: Copies) -> bool {
    let holds = |place: &&Place| holding.contains(&place.node);
    let missing = copies.voters_missing(places.iter().filter(holds));
    let can_have_more = |place: &Place| place.is_in(missing) && !holds(&place) && !place.is_full;
    let machines = set_of(places.iter().filter(holds).map(|place| place.domain));
    // All copies are on one machine, although another is available.
    let is_elsewhere = |place: &Place| place.rank == Rank::Server && !machines.contains(&place.domain);
    if machines.len() == 1 && places.iter().any(|place| is_elsewhere(place) && !place.is_full) {
        return false;
    }
    let at_most = places.iter().filter(|place| !place.is_full || holds(place)).count();
    holding.len() >= copies.wanted.min(at_most) && !places.iter().any(can_have_more)
}

/// Chooses members in addition to `holding` to reach `copies`: first the required voters, then any member with space.
/// Prefers new failure domains, and servers over tabs.
pub(crate) fn choose(hash: Hash, places: &[Place], holding: &[NodeId], copies: Copies) -> Vec<NodeId> {
    let held = places.iter().filter(|place| holding.contains(&place.node));
    let mut missing = copies.voters_missing(held.clone());
    let mut domains = set_of(held.map(|place| place.domain));
    let mut left: Vec<Place> = ranked(hash, places);
    left.retain(|place| !place.is_full && !holding.contains(&place.node));
    let mut chosen = Vec::new();
    loop {
        let lacks_voters = left.iter().any(|place| place.is_in(missing));
        let has_enough = holding.len() + chosen.len() >= copies.wanted;
        // Add an extra copy if all others are on one machine.
        let is_elsewhere = |place: &Place| place.rank == Rank::Server && !domains.contains(&place.domain);
        let lacks_machine = domains.len() == 1 && left.iter().any(is_elsewhere);
        if !lacks_voters && has_enough && !lacks_machine {
            return chosen;
        }
        let fits = |place: &Place| !lacks_voters || place.is_in(missing);
        // A tab in a new domain beats a server in a used one, unless the tab may be frozen.
        let apart = |place: &Place| place.rank < Rank::HiddenTab && !domains.contains(&place.domain);
        let best = left.iter().position(|place| fits(place) && apart(place));
        let Some(at) = best.or_else(|| left.iter().position(fits)) else { return chosen };
        let place = left.remove(at);
        place.count_in(&mut missing);
        domains.insert(place.domain);
        chosen.push(place.node);
    }
}

/// A text's chunks are placed in runs, each by the hash of its first chunk. Returns the index of that.
pub(crate) fn first_of_run(chunk: u32) -> u32 {
    chunk - chunk % base::limits::PLACED_CHUNKS as u32
}

/// Sorts the members by preference for this block.
pub(crate) fn ranked(hash: Hash, places: &[Place]) -> Vec<Place> {
    let mut ranked = places.to_vec();
    ranked.sort_by_cached_key(|place| (place.rank, weight(hash, place.node), place.node));
    ranked
}

/// The rendezvous weight of a node for a hash: pseudo-random, and the same on all members.
pub(crate) fn weight(hash: Hash, node: NodeId) -> u64 {
    let mut hasher = blake3::Hasher::new();
    hasher.update(hash.as_bytes());
    hasher.update(node.as_bytes());
    let mut first = [0; 8];
    first.copy_from_slice(&hasher.finalize().as_bytes()[..8]);
    u64::from_le_bytes(first)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeMap;

    fn node(n: u8) -> NodeId {
        NodeId::from_bytes([n; 10])
    }

    fn block(n: u32) -> Hash {
        Hash::of(&n.to_le_bytes())
    }

    const THREE: Copies = Copies { min: 2, wanted: 3, on_voters: [2, 0] };

    fn place(n: u8, rank: Rank, domain: u64) -> Place {
        Place { node: node(n), rank, domain, durable: true, votes: [true, false], is_full: false }
    }

    fn learner(n: u8, rank: Rank, domain: u64) -> Place {
        Place { votes: [false, false], ..place(n, rank, domain) }
    }

    fn ranks(chosen: &[NodeId], places: &[Place]) -> Vec<Rank> {
        chosen.iter().map(|id| places.iter().find(|place| place.node == *id).unwrap().rank).collect()
    }

    #[test]
    fn placement_prefers_servers_and_other_failure_domains() {
        use Rank::*;
        let apart = [
            place(1, Tab, 1),
            place(2, Server, 2),
            place(3, HiddenTab, 3),
            place(4, Server, 4),
            place(5, Server, 5),
        ];
        let one_machine = [
            place(1, Server, 9),
            place(2, Server, 9),
            place(3, Server, 9),
            place(4, Tab, 1),
            place(5, Tab, 1),
        ];
        let hidden = [place(1, Server, 9), place(2, Server, 9), place(3, HiddenTab, 1)];
        let tabs = [place(1, HiddenTab, 1), place(2, Tab, 1), place(3, Tab, 1)];
        for n in 0..50 {
            let check = |places: &[Place], expected: &[Rank]| {
                assert_eq!(ranks(&choose(block(n), places, &[], THREE), places), expected);
            };
            check(&apart, &[Server, Server, Server]);
            check(&one_machine, &[Server, Tab, Server]);
            check(&hidden, &[Server, Server, HiddenTab]);
            check(&tabs, &[Tab, Tab, HiddenTab]);
            check(&tabs[..1], &[HiddenTab]);
            check(&[], &[]);
        }
    }

    #[test]
    fn existing_copies_count_towards_placement() {
        use Rank::*;
        let places = [place(1, Server, 1), place(2, Server, 1), place(3, Tab, 2), place(4, Tab, 3)];
        for n in 0..50 {
            let more = choose(block(n), &places, &[node(1), node(3)], THREE);
            assert_eq!(more, [node(4)], "the only other domain");
            assert_eq!(choose(block(n), &places, &[node(1), node(3), node(4)], THREE), []);
        }
    }

    #[test]
    fn no_machine_has_all_copies_where_there_is_another() {
        use Rank::*;
        let relay = [1, 2, 3].map(|n| place(n, Server, 9));
        let holding = [1, 2, 3].map(node);
        let with = |other: Place| [relay.as_slice(), &[other]].concat();
        let full = Place { is_full: true, ..learner(4, Server, 4) };
        for (places, more) in [
            (with(learner(4, Server, 4)), vec![node(4)]),
            (with(learner(4, Tab, 4)), vec![]),
            (with(full), vec![]),
            (relay.to_vec(), vec![]),
        ] {
            assert_eq!(choose(block(1), &places, &holding, THREE), more, "{places:?}");
            assert_eq!(is_enough(&places, &holding, THREE), more.is_empty(), "{places:?}");
        }
    }

    #[test]
    fn learners_do_not_take_the_place_of_voters() {
        use Rank::*;
        let places = [
            learner(1, Server, 1),
            learner(2, Server, 2),
            learner(3, Server, 3),
            place(4, Tab, 4),
            place(5, HiddenTab, 5),
            place(6, Tab, 4),
        ];
        let learners = [node(1), node(2), node(3)];
        for n in 0..50 {
            let chosen = choose(block(n), &places, &[], THREE);
            assert_eq!(ranks(&chosen, &places), [Tab, Tab, Server], "two voters of three, then the best");
            let more = choose(block(n), &places, &learners, THREE);
            assert_eq!(ranks(&more, &places), [Tab, Tab], "though there are three copies already");
        }
        let holding = |nodes: &[u8]| nodes.iter().copied().map(node).collect::<Vec<_>>();
        for (nodes, expected) in [
            (&[1, 2, 3][..], false),
            (&[1, 2, 3, 4], false),
            (&[3, 4, 5], true),
            (&[4, 5], false),
            (&[4, 5, 6], true),
        ] {
            assert_eq!(is_enough(&places, &holding(nodes), THREE), expected, "{nodes:?}");
        }
        assert!(is_enough(&places[..4], &holding(&[1, 2, 4]), THREE), "no other voter is there");
    }

    #[test]
    fn full_members_are_neither_asked_nor_awaited() {
        use Rank::*;
        let mut places: Vec<Place> = (1..6).map(|n| place(n, Server, n.into())).collect();
        places[1].is_full = true;
        places[2].is_full = true;
        for n in 0..50 {
            let chosen = choose(block(n), &places, &[], THREE);
            assert!(
                chosen.len() == 3 && !chosen.contains(&node(2)) && !chosen.contains(&node(3)),
                "{chosen:?}"
            );
        }
        let four = &places[..4];
        assert!(!is_enough(four, &[node(1), node(2)], THREE), "4 has room");
        assert!(is_enough(four, &[node(1), node(2), node(4)], THREE), "what a full one holds counts");
        assert!(is_enough(four, &[node(1), node(4)], THREE), "there can be no more now");
    }

    #[test]
    fn while_voters_change_both_halves_get_their_copies() {
        let halves = |n: u8, votes| Place { votes, ..place(n, Rank::Server, n.into()) };
        let both = [true, true];
        let old = [false, true];
        let new = [true, false];
        let places = [halves(1, both), halves(2, old), halves(3, old), halves(4, new), halves(5, new)];
        let copies = Copies { min: 2, wanted: 3, on_voters: [2, 2] };
        for n in 0..50 {
            let chosen = choose(block(n), &places, &[], copies);
            let held = places.iter().filter(|place| chosen.contains(&place.node));
            assert_eq!(copies.voters_missing(held), [0, 0], "{chosen:?}");
        }
    }

    #[test]
    fn blocks_spread_evenly_and_few_move_when_a_member_goes() {
        let places: Vec<Place> = (0..10).map(|n| place(n, Rank::Server, n.into())).collect();
        let fewer: Vec<Place> = places[1..].to_vec();
        let mut load = BTreeMap::new();
        let mut moved = 0;
        for n in 0..1000 {
            let before = choose(block(n), &places, &[], THREE);
            let after = choose(block(n), &fewer, &[], THREE);
            moved += after.iter().filter(|id| !before.contains(id)).count();
            for id in before {
                *load.entry(id).or_insert(0) += 1;
            }
        }
        assert!(load.values().all(|blocks| (230..370).contains(blocks)), "{load:?}");
        assert_eq!(moved, load[&node(0)], "only what the lost one held");
    }
}

//! Replicates one uploaded chunk: selects holders, retries, and replaces those that fail.

use crate::contract::{RequestId, Ticket};
use crate::data::blocks::placement::{self, Copies, Place};
use crate::state_machine::BlockRef;
use crate::wire::peer::BlockRefusal;
use base::ids::{Hash, NodeId};
use base::time::{Duration, Time};
use bytes::Bytes;
use std::collections::BTreeMap;

/// After this long without a response, a holder is replaced, or retried if there is no other.
pub(super) const PUT_TIMEOUT: Duration = Duration::from_secs(5);

/// How long a holder that timed out is used only as a last resort.
pub(super) const LATE_HOLDER_TIME: Duration = Duration::from_secs(60);

/// The delay before retrying a busy holder.
const BUSY_DELAY: Duration = Duration::from_millis(250);

/// The retry interval for full holders while results are deleted to free space. The next constant limits the wait.
const SPACE_DELAY: Duration = Duration::from_millis(500);
const SPACE_TIMEOUT: Duration = Duration::from_secs(25);

#[derive(Debug)]
pub(super) struct Chunk {
    pub block: BlockRef,
    /// What it is [placed](placement::first_of_run) by.
    pub key: Hash,
    pub bytes: Bytes,
    pub waiting: Vec<RequestId>,
    pub since: Time,
    /// A holder may have restarted since it confirmed its copy.
    pub needs_renewal: bool,
    holders: BTreeMap<NodeId, Holder>,
    /// The number of attempts per holder.
    asked: BTreeMap<NodeId, u32>,
    /// When to look for space again.
    space_at: Option<Time>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Holder {
    /// `ticket` is `None` for the local store.
    Asked {
        ticket: Option<Ticket>,
        until: Time,
    },
    Durable,
    Busy {
        until: Time,
    },
    /// It timed out, so other holders are preferred.
    Late,
    /// It is full, or cannot be trusted with it.
    Unfit {
        full: bool,
    },
}

/// The next step for the caller.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Next {
    /// Send the chunk to these members, and call [`Chunk::asked`].
    Put(Vec<NodeId>),
    Wait,
    /// The chunk is durable on as many holders as possible, including enough voters.
    Stored(Vec<NodeId>),
    /// Too few members have disk space, or can write it.
    Full,
}

impl Chunk {
    pub fn new(block: BlockRef, bytes: Bytes, request: RequestId, now: Time) -> Chunk {
        Chunk {
            block,
            key: block.hash,
            bytes,
            waiting: vec![request],
            since: now,
            needs_renewal: false,
            holders: BTreeMap::new(),
            asked: BTreeMap::new(),
            space_at: None,
        }
    }

    /// Whether it is still worth waiting for holders to free space.
    pub fn may_wait_for_space(&self, now: Time) -> bool {
        now.since(self.since) < SPACE_TIMEOUT
    }

    pub fn wait_for_space(&mut self, now: Time) {
        self.holders.retain(|_, holder| *holder != Holder::Unfit { full: true });
        self.space_at = Some(now + SPACE_DELAY);
    }

    /// Avoids holders that timed out on other chunks.
    pub fn pass_over(&mut self, late: impl IntoIterator<Item = NodeId>) {
        self.holders.extend(late.into_iter().map(|node| (node, Holder::Late)));
    }

    pub fn next(&self, places: &[Place], copies: Copies, now: Time) -> Next {
        let state = |place: &Place| self.holders.get(&place.node).copied();
        let able: Vec<Place> = (places.iter())
            .filter(|place| match state(place) {
                Some(Holder::Unfit { .. }) => false,
                Some(Holder::Durable | Holder::Asked { .. }) => true,
                _ => !place.is_full,
            })
            .copied()
            .collect();
        let durable: Vec<Place> =
            able.iter().filter(|place| state(place) == Some(Holder::Durable)).copied().collect();
        if able.len() < places.len() && !are_enough(&able, places, copies) {
            return Next::Full;
        }
        let copies = Copies { wanted: copies.wanted.min(able.len()).max(copies.min).max(1), ..copies };
        // Do not wait for late holders. They get their copies from background repair at the latest.
        let prompt = able.iter().filter(|place| state(place) != Some(Holder::Late)).count();
        if durable.len() >= copies.wanted.min(prompt).max(copies.min).max(1)
            && copies.voters_missing(durable.iter()) == [0, 0]
        {
            return Next::Stored(durable.into_iter().map(|place| place.node).collect());
        }
        let under_way: Vec<NodeId> = (able.iter())
            .filter(|place| matches!(state(place), Some(Holder::Durable | Holder::Asked { .. })))
            .map(|place| place.node)
            .collect();
        let free: Vec<Place> = (able.into_iter())
            .filter(|place| !matches!(state(place), Some(Holder::Busy { until }) if until > now))
            .collect();
        let prompt: Vec<Place> =
            free.iter().filter(|place| state(place) != Some(Holder::Late)).copied().collect();
        let more = match placement::choose(self.key, &prompt, &under_way, copies) {
            none if none.is_empty() => placement::choose(self.key, &free, &under_way, copies),
            more => more,
        };
        if more.is_empty() { Next::Wait } else { Next::Put(more) }
    }

    /// The members that were passed over because they report no space. A store that has failed reports none either.
    pub fn unasked_without_space(&self, places: &[Place]) -> Vec<NodeId> {
        let is_unasked = |place: &&Place| place.is_full && !self.holders.contains_key(&place.node);
        places.iter().filter(is_unasked).map(|place| place.node).collect()
    }

    /// Whether freeing space can help. It cannot where a write has failed for another reason.
    pub fn lacks_only_space(&self, places: &[Place], copies: Copies) -> bool {
        let is_sound = |place: &Place| match self.holders.get(&place.node) {
            Some(Holder::Unfit { full }) => *full,
            Some(Holder::Durable | Holder::Asked { .. }) => true,
            Some(Holder::Busy { .. } | Holder::Late) | None => !place.is_full,
        };
        let sound: Vec<Place> = places.iter().copied().filter(is_sound).collect();
        are_enough(&sound, places, copies)
    }

    /// Records a put. A node that has answered late before (`is_slow`) gets a longer timeout on each attempt, so that retries
    /// do not congest its connection. For other nodes, a timeout means that the put was lost.
    pub fn asked(&mut self, node: NodeId, ticket: Option<Ticket>, is_slow: bool, now: Time) {
        let times = self.asked.entry(node).or_default();
        let until = now + PUT_TIMEOUT * (1 << if is_slow { (*times).min(3) } else { 0 });
        *times += 1;
        self.holders.insert(node, Holder::Asked { ticket, until });
    }

    /// Records a response, and returns whether it was expected.
    pub fn answered(
        &mut self,
        node: NodeId,
        ticket: Option<Ticket>,
        result: &Result<(), BlockRefusal>,
        now: Time,
    ) -> bool {
        let is_open = match self.holders.get(&node) {
            Some(Holder::Asked { ticket: open, .. }) => *open == ticket || result.is_ok(),
            // A late success still counts.
            Some(Holder::Late) => result.is_ok(),
            _ => false,
        };
        if !is_open {
            return false;
        }
        let holder = match result {
            Ok(()) => Holder::Durable,
            Err(BlockRefusal::Busy) => Holder::Busy { until: now + BUSY_DELAY },
            Err(refusal) => Holder::Unfit { full: *refusal == BlockRefusal::Full },
        };
        self.holders.insert(node, holder);
        true
    }

    /// Drops disconnected holders, and returns those that have timed out.
    pub fn expire(&mut self, is_online: impl Fn(NodeId) -> bool, now: Time) -> Vec<NodeId> {
        let is_over = |holder: &Holder| matches!(holder, Holder::Busy { until } if *until <= now);
        self.holders.retain(|node, holder| is_online(*node) && !is_over(holder));
        self.space_at.take_if(|at| *at <= now);
        let mut late = Vec::new();
        for (node, holder) in &mut self.holders {
            if matches!(holder, Holder::Asked { until, ticket: Some(_) } if *until <= now) {
                *holder = Holder::Late;
                late.push(*node);
            }
        }
        late
    }

    /// Extends the timeouts after this node was suspended.
    pub fn woke(&mut self, now: Time) {
        self.since = now;
        for holder in self.holders.values_mut() {
            if let Holder::Asked { until, .. } = holder {
                *until = (*until).max(now + PUT_TIMEOUT);
            }
        }
    }

    pub fn deadline(&self) -> Option<Time> {
        let until = |holder: &Holder| match holder {
            Holder::Asked { until, ticket: Some(_) } | Holder::Busy { until } => Some(*until),
            _ => None,
        };
        self.holders.values().filter_map(until).chain(self.space_at).min()
    }

    /// Whether a holder reported a hash mismatch.
    pub fn is_doubted(&self) -> bool {
        self.holders.values().any(|holder| *holder == Holder::Unfit { full: false })
    }
}

/// Whether `some` of the `places` can hold the minimum of copies, and as many on voters as all of them could.
fn are_enough(some: &[Place], places: &[Place], copies: Copies) -> bool {
    some.len() >= copies.min && copies.voters_missing(some.iter()) == copies.voters_missing(places.iter())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::data::blocks::placement::Rank;

    const THREE: Copies = Copies { min: 2, wanted: 3, on_voters: [2, 0] };

    const NOW: Time = Time::from_millis(1000);

    fn node(n: u8) -> NodeId {
        NodeId::from_bytes([n; 10])
    }

    fn servers(n: u8) -> Vec<Place> {
        let votes = [true, false];
        let place = |n: u8| Place {
            node: node(n),
            rank: Rank::Server,
            domain: n.into(),
            durable: true,
            votes,
            is_full: false,
        };
        (0..n).map(place).collect()
    }

    fn chunk() -> Chunk {
        let bytes = Bytes::from_static(b"text");
        let block = BlockRef { hash: Hash::of(&bytes), bytes: 4 };
        Chunk::new(block, bytes, RequestId(1), NOW)
    }

    fn ask(chunk: &mut Chunk, places: &[Place]) -> Vec<NodeId> {
        let Next::Put(nodes) = chunk.next(places, THREE, NOW) else {
            panic!("{:?}", chunk.next(places, THREE, NOW))
        };
        for node in &nodes {
            chunk.asked(*node, Some(Ticket(7)), false, NOW);
        }
        nodes
    }

    #[test]
    fn it_is_stored_when_all_copies_are_durable() {
        let (mut chunk, places) = (chunk(), servers(5));
        let asked = ask(&mut chunk, &places);
        assert_eq!(asked.len(), 3);
        for (n, node) in asked.iter().enumerate() {
            assert_eq!(chunk.next(&places, THREE, NOW), Next::Wait, "{n} of 3");
            assert!(chunk.answered(*node, Some(Ticket(7)), &Ok(()), NOW));
        }
        let Next::Stored(mut holders) = chunk.next(&places, THREE, NOW) else { panic!("not stored") };
        holders.sort_unstable();
        let mut asked = asked;
        asked.sort_unstable();
        assert_eq!(holders, asked);
    }

    #[test]
    fn a_holder_that_leaves_or_is_late_is_replaced() {
        let (mut chunk, mut places) = (chunk(), servers(5));
        let asked = ask(&mut chunk, &places);
        chunk.answered(asked[0], Some(Ticket(7)), &Ok(()), NOW);
        places.retain(|place| place.node != asked[0]);
        chunk.expire(|node| node != asked[0], NOW);
        let replacement = ask(&mut chunk, &places);
        assert_eq!(replacement.len(), 1);
        assert!(!asked.contains(&replacement[0]));

        let later = NOW + PUT_TIMEOUT;
        chunk.answered(asked[1], Some(Ticket(7)), &Ok(()), later);
        chunk.answered(replacement[0], Some(Ticket(7)), &Ok(()), later);
        chunk.expire(|_| true, later);
        let Next::Put(last) = chunk.next(&places, THREE, later) else {
            panic!("the late one is not replaced")
        };
        assert!(last.len() == 1 && !asked.contains(&last[0]) && last != replacement);
        assert!(!chunk.answered(asked[2], Some(Ticket(7)), &Err(BlockRefusal::Busy), later), "too late");
        assert!(chunk.answered(asked[2], Some(Ticket(7)), &Ok(()), later), "better late than never");
    }

    #[test]
    fn those_without_room_are_left_out_until_too_few_are_left() {
        let (mut chunk, places) = (chunk(), servers(3));
        let asked = ask(&mut chunk, &places);
        chunk.answered(asked[0], Some(Ticket(7)), &Err(BlockRefusal::Full), NOW);
        assert_eq!(chunk.next(&places, THREE, NOW), Next::Wait);
        chunk.answered(asked[1], Some(Ticket(7)), &Ok(()), NOW);
        assert_eq!(chunk.next(&places, THREE, NOW), Next::Wait);
        chunk.answered(asked[2], Some(Ticket(7)), &Ok(()), NOW);
        assert!(matches!(chunk.next(&places, THREE, NOW), Next::Stored(holders) if holders.len() == 2));
        let mut chunk = super::tests::chunk();
        for node in &ask(&mut chunk, &places)[..2] {
            chunk.answered(*node, Some(Ticket(7)), &Err(BlockRefusal::Full), NOW);
        }
        assert_eq!(chunk.next(&places, THREE, NOW), Next::Full, "one alone is not enough");
    }

    #[test]
    fn freeing_space_does_not_help_where_disks_fail() {
        let failed = || BlockRefusal::Failed("the disk did not answer".to_owned());
        for (refusals, helps) in [([failed(), BlockRefusal::Full], true), ([failed(), failed()], false)] {
            let (mut chunk, places) = (chunk(), servers(3));
            for (node, refusal) in ask(&mut chunk, &places).into_iter().zip(refusals) {
                chunk.answered(node, Some(Ticket(7)), &Err(refusal), NOW);
            }

            assert_eq!(chunk.next(&places, THREE, NOW), Next::Full);
            assert_eq!(chunk.lacks_only_space(&places, THREE), helps);
        }
    }

    #[test]
    fn those_that_said_to_be_full_are_not_even_asked() {
        let mut places = servers(5);
        places[0].is_full = true;
        places[1].is_full = true;
        let mut asked = ask(&mut chunk(), &places);
        asked.sort_unstable();
        assert_eq!(asked, [node(2), node(3), node(4)]);
        places.iter_mut().for_each(|place| place.is_full = true);
        assert_eq!(chunk().next(&places, THREE, NOW), Next::Full);
    }

    #[test]
    fn a_busy_one_is_asked_again_a_little_later() {
        let (mut chunk, places) = (chunk(), servers(2));
        let asked = ask(&mut chunk, &places);
        chunk.answered(asked[0], Some(Ticket(7)), &Err(BlockRefusal::Busy), NOW);
        assert_eq!(chunk.next(&places, THREE, NOW), Next::Wait);
        assert_eq!(chunk.deadline(), Some(NOW + BUSY_DELAY));
        assert_eq!(chunk.next(&places, THREE, NOW + BUSY_DELAY), Next::Put(vec![asked[0]]));
    }

    #[test]
    fn a_late_holder_is_asked_again_if_there_is_no_other() {
        let (mut chunk, places) = (chunk(), servers(3));
        let asked = ask(&mut chunk, &places);
        chunk.expire(|_| true, NOW + PUT_TIMEOUT);
        let Next::Put(mut again) = chunk.next(&places, THREE, NOW + PUT_TIMEOUT) else { panic!("given up") };
        again.sort_unstable();
        let mut asked = asked;
        asked.sort_unstable();
        assert_eq!(again, asked);
    }

    #[test]
    fn a_lost_copy_is_sent_again_soon_and_a_slow_connection_is_not_filled_with_copies() {
        let waits = |is_slow| {
            let (mut chunk, mut now, mut waits) = (chunk(), NOW, Vec::new());
            for _ in 0..6 {
                chunk.asked(node(1), Some(Ticket(7)), is_slow, now);
                let until = chunk.deadline().unwrap();
                waits.push(until.since(now).as_secs());
                now = until;
                assert_eq!(chunk.expire(|_| true, now), [node(1)]);
            }
            waits
        };
        assert_eq!(waits(false), [5; 6]);
        assert_eq!(waits(true), [5, 10, 20, 40, 40, 40]);
    }

    #[test]
    fn one_that_is_cut_off_from_the_others_waits_for_them() {
        assert_eq!(chunk().next(&[], THREE, NOW), Next::Wait);
        let (mut chunk, places) = (chunk(), servers(3));
        let alone = ask(&mut chunk, &places[..1]);
        chunk.answered(alone[0], Some(Ticket(7)), &Ok(()), NOW);
        assert_eq!(chunk.next(&places[..1], THREE, NOW), Next::Wait);
        assert!(matches!(chunk.next(&places, THREE, NOW), Next::Put(more) if more.len() == 2));
    }

    #[test]
    fn copies_on_learners_alone_are_not_enough() {
        let mut places = servers(6);
        for place in &mut places[..3] {
            (place.rank, place.votes) = (Rank::Tab, [true, false]);
        }
        for place in &mut places[3..] {
            place.votes = [false, false];
        }
        let is_voter = |node: &NodeId| places[..3].iter().any(|place| place.node == *node);
        let mut chunk = chunk();
        let asked = ask(&mut chunk, &places);
        let (voters, learners): (Vec<NodeId>, Vec<NodeId>) = asked.into_iter().partition(is_voter);
        assert_eq!(
            (voters.len(), learners.len()),
            (2, 1),
            "better members that do not vote come after those who do"
        );
        chunk.answered(learners[0], Some(Ticket(7)), &Ok(()), NOW);
        chunk.answered(voters[0], Some(Ticket(7)), &Ok(()), NOW);

        // The other voters go away. Learners make up the number, but not the promise.
        let online: Vec<Place> = places
            .iter()
            .filter(|place| !is_voter(&place.node) || place.node == voters[0])
            .copied()
            .collect();
        chunk.expire(|node| online.iter().any(|place| place.node == node), NOW);
        for learner in ask(&mut chunk, &online) {
            chunk.answered(learner, Some(Ticket(7)), &Ok(()), NOW);
        }
        assert_eq!(chunk.next(&online, THREE, NOW), Next::Wait, "three copies, one of them on a voter");
        let last = ask(&mut chunk, &places);
        assert!(last.len() == 1 && is_voter(&last[0]), "the voter that comes back gets it");
        chunk.answered(last[0], Some(Ticket(7)), &Ok(()), NOW);
        assert!(matches!(chunk.next(&places, THREE, NOW), Next::Stored(holders) if holders.len() == 4));
    }
}

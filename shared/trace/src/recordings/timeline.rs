//! Orders the inputs of several recordings, each of which has its own clock.
//!
//! A message is identified by its sender, its receiver and its bytes. The fastest message in each direction gives the offset
//! between two clocks, to within half a round trip. Clocks also drift, so a clock is moved forward whenever a message would
//! otherwise arrive before it was sent.

use super::{Identity, Recording};
use std::collections::{BTreeMap, VecDeque};

/// How often one input waits for another. Messages that are wrongly matched could otherwise wait for each other forever.
const WAITS_MAX: u32 = 32;

/// The same for an election. That is never wrongly matched, so the messages in its cycle have to give way first.
const ELECTION_WAITS_MAX: u32 = WAITS_MAX * WAITS_MAX;

/// The number of a recording, and of an input in it.
type Position = (usize, usize);

/// An input that precedes another.
struct Cause {
    position: Position,
    waits_max: u32,
}

/// Every input with its time on the common clock, in order.
pub(super) fn order(recordings: &[Recording]) -> Vec<(i64, Position)> {
    let local = |(number, input): Position| recordings[number].moments[input].at;
    let messages = messages(recordings);
    let mut offsets =
        offsets(recordings, messages.iter().map(|&(from, to)| (from.0, to.0, local(to) - local(from))));
    let mut causes: BTreeMap<Position, Vec<Cause>> = BTreeMap::new();
    for (pairs, waits_max) in [(messages, WAITS_MAX), (elections(recordings), ELECTION_WAITS_MAX)] {
        for (position, effect) in pairs {
            causes.entry(effect).or_default().push(Cause { position, waits_max });
        }
    }
    // A member's process starts after its previous one has ended.
    let mut processes: Vec<usize> = (0..recordings.len()).collect();
    processes.sort_by_key(|&number| (recordings[number].node, local((number, 0)) + offsets[number]));
    for pair in processes.windows(2).filter(|pair| recordings[pair[0]].node == recordings[pair[1]].node) {
        let position = (pair[0], recordings[pair[0]].moments.len() - 1);
        causes.entry((pair[1], 0)).or_default().push(Cause { position, waits_max: WAITS_MAX });
    }

    let (mut order, mut next, mut waits) = (Vec::new(), vec![0; recordings.len()], vec![0; recordings.len()]);
    loop {
        let time = |position: Position| local(position) + offsets[position.0];
        let pending = next
            .iter()
            .copied()
            .enumerate()
            .filter(|&(number, input)| input < recordings[number].moments.len());
        let Some((at, position @ (number, _))) = pending.map(|position| (time(position), position)).min()
        else {
            return order;
        };
        let is_awaited = |&&Cause { position: (other, input), waits_max }: &&Cause| {
            input >= next[other] && waits[number] < waits_max
        };
        let awaited = causes.get(&position).into_iter().flatten().filter(is_awaited);
        match awaited.map(|cause| time(cause.position)).max() {
            Some(cause_at) => {
                offsets[number] += cause_at + 1 - at;
                waits[number] += 1;
            }
            None => {
                order.push((at, position));
                (next[number], waits[number]) = (next[number] + 1, 0);
            }
        }
    }
}

/// Where each message was first sent and first received. One that several processes have sent is left out.
fn messages(recordings: &[Recording]) -> Vec<(Position, Position)> {
    let (mut sent, mut received) = (BTreeMap::<Identity, Vec<Position>>::new(), BTreeMap::new());
    for (number, Recording { node, moments, .. }) in recordings.iter().enumerate() {
        for (input, moment) in moments.iter().enumerate() {
            for it in &moment.sent {
                sent.entry((*node, it.peer, it.hash)).or_default().push((number, input));
            }
            for it in &moment.received {
                received.entry((it.peer, *node, it.hash)).or_insert((number, input));
            }
        }
    }
    let unique = sent.into_iter().filter(|(_, positions)| positions.iter().all(|it| it.0 == positions[0].0));
    unique.filter_map(|(identity, positions)| Some((positions[0], *received.get(&identity)?))).collect()
}

/// Where each term was won, and where a process began to follow the winner. The message between them may have no match.
fn elections(recordings: &[Recording]) -> Vec<(Position, Position)> {
    let mut won = Vec::new();
    let mut followed = Vec::new();
    for (number, recording) in recordings.iter().enumerate() {
        let mut known = None;
        for (input, moment) in recording.moments.iter().enumerate() {
            let Some(leader) = moment.observation.leader else { continue };
            let election = (leader, moment.observation.disk.term);
            if known.replace(election) != Some(election) {
                let list = if leader == recording.node { &mut won } else { &mut followed };
                list.push((election, (number, input)));
            }
        }
    }

    let mut pairs = Vec::new();
    for (election, position) in followed {
        let victory = won.iter().find(|(other, _)| *other == election);
        pairs.extend(victory.map(|(_, cause)| (*cause, position)));
    }
    pairs
}

/// What to add to each clock, given each message's sender, receiver and apparent delay.
fn offsets(recordings: &[Recording], delays: impl Iterator<Item = (usize, usize, i64)>) -> Vec<i64> {
    let mut fastest: BTreeMap<(usize, usize), i64> = BTreeMap::new();
    for (from, to, delay) in delays {
        fastest.entry((from, to)).and_modify(|least| *least = delay.min(*least)).or_insert(delay);
    }
    let mut offsets: Vec<Option<i64>> = vec![None; recordings.len()];
    let length = |number: &usize| recordings[*number].moments.len();
    while let Some(first) =
        (0..recordings.len()).filter(|number| offsets[*number].is_none()).max_by_key(length)
    {
        // Without a message to go by, another process of the same member had the same clock. Otherwise it is trusted.
        let mut same =
            recordings.iter().zip(&offsets).filter(|(other, _)| other.node == recordings[first].node);
        let offset = same.find_map(|(_, offset)| *offset).unwrap_or(0);
        let mut reached = VecDeque::from([(first, *offsets[first].insert(offset))]);
        while let Some((from, offset)) = reached.pop_front() {
            for (to, slot) in offsets.iter_mut().enumerate().filter(|(_, slot)| slot.is_none()) {
                let ahead = match (fastest.get(&(from, to)), fastest.get(&(to, from))) {
                    (Some(there), Some(back)) => (there - back) / 2,
                    (Some(there), None) => *there,
                    (None, Some(back)) => -back,
                    (None, None) => continue,
                };
                reached.push_back((to, *slot.insert(offset - ahead)));
            }
        }
    }
    offsets.into_iter().flatten().collect()
}

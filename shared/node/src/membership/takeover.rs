//! Recovery of a cluster that is only in memory, after most of its voters were closed for good: one of the remaining members founds a
//! new cluster with its own copy of the state.
//!
//! Each remaining member asks the relay, which knows whether a member with a disk exists and whether the voters may only be suspended.
//! The relay gives the room to the candidate with the most recent log. The others join its cluster, and keep the texts that they hold.

use crate::consensus::Consensus;
use crate::consensus::apply::{self, ReplicaError};
use crate::context::{Acting, Env};
use crate::contract::{PersistOp, Ready, RelayNotice};
use crate::founding::founder;
use crate::membership::autopilot::majority;
use crate::state_machine::StateMachine;
use crate::state_machine::migrate::EMPTY_SNAPSHOT;
use base::ids::{ClusterId, NodeId};
use base::time::{Duration, Time};
use raft::{HardState, Index, Membership, Position, Raft, Snapshot, SnapshotMeta, StorageOp, Term};
use std::collections::BTreeSet;

/// Voters that only lost their connection have reconnected long before.
const LOST_AFTER: Duration = Duration::from_secs(30);

/// The relay does not answer while voters may be suspended, so the request is repeated.
const RETRY_AFTER: Duration = Duration::from_secs(5);

/// The new cluster's first term is higher by this, so that a delayed message from the former cluster never matches the new log.
const TERM_INCREMENT: u64 = 1 << 10;

#[derive(Debug, Default)]
pub(crate) struct Takeover {
    /// Since when most voters are offline, and when to ask the relay next.
    lost: Option<(Time, Time)>,
    former_state: Option<FormerState>,
}

/// The state of this node before it joined the new cluster, kept until it has received that cluster's state: the founder may be lost
/// before.
#[derive(Debug)]
struct FormerState {
    founder: NodeId,
    known: KnownState,
}

#[derive(Clone, Debug)]
struct KnownState {
    machine: StateMachine,
    last: Position,
    /// The highest term seen; this node may have voted in it.
    term: Term,
    /// How many clusters were founded from this state without progress.
    generation: u64,
}

impl Takeover {
    /// Asks the relay for the room if most voters have been offline for long enough.
    pub fn check(&mut self, env: &mut Acting<'_>, former: ClusterId, last: Position, ready: &mut Ready) {
        // The new cluster's leader replicates to this node now.
        self.former_state.take_if(|_| env.membership.contains(env.me));
        let Some(voters) = self.lost_voters(env) else {
            self.lost = None;
            return;
        };
        let (_, next) = self.lost.get_or_insert((env.now, env.now + LOST_AFTER));
        if env.now < *next {
            return;
        }
        *next = env.now + RETRY_AFTER;
        let last = self.former_state.as_ref().map_or(last, |former| former.known.last);
        let cluster = ClusterId::random(env.rng());
        ready.to_relay.push(RelayNotice::Succeed { former, cluster, voters, last });
    }

    pub fn deadline(&self) -> Option<Time> {
        self.lost.map(|(_, next)| next)
    }

    /// Starts the wait again: after a lost connection or a suspension, this node does not know who is online.
    pub fn reset(&mut self) {
        self.lost = None;
    }

    /// The new cluster's state has arrived.
    pub fn installed(&mut self) {
        self.former_state = None;
    }

    /// The voters, if most of them are offline, none has a disk, and this node can take over.
    fn lost_voters(&self, env: &Env) -> Option<BTreeSet<NodeId>> {
        if env.leaving || env.profile.observer {
            return None;
        }
        if let Some(FormerState { founder, .. }) = self.former_state {
            return (!env.is_online(founder)).then(|| BTreeSet::from([founder]));
        }
        // A learner stays with its leader while that is online.
        let is_led = env.leader.is_some_and(|leader| env.is_online(leader));
        if is_led || !env.membership.contains(env.me) {
            return None;
        }
        let Membership { voters, outgoing, .. } = &*env.membership;
        let has_disk = |voter: &NodeId| env.profile_of(*voter).is_some_and(|seen| seen.durable);
        if voters.iter().chain(outgoing).any(has_disk) {
            return None;
        }
        let is_lost = |half: &&BTreeSet<NodeId>| {
            half.iter().filter(|voter| env.is_online(**voter)).count() < majority(half.len())
        };
        [voters, outgoing].into_iter().filter(|half| !half.is_empty()).find(is_lost).cloned()
    }

    /// The relay has given the room to `cluster`, which `by` founds. This node founds it, or joins it.
    pub fn decided(
        &mut self,
        cluster: ClusterId,
        by: NodeId,
        env: &mut Acting<'_>,
        consensus: &mut Consensus,
        ready: &mut Ready,
    ) -> Result<(), TakeoverError> {
        self.lost = None;
        let known = match self.former_state.take() {
            Some(FormerState { known, .. }) => KnownState { generation: known.generation + 1, ..known },
            None => all_known(env, consensus)?,
        };
        if by == env.me {
            found(cluster, known, env, consensus, ready)?;
        } else {
            join(cluster, by, env, consensus, ready)?;
            self.former_state = Some(FormerState { founder: by, known });
        }
        Ok(())
    }
}

/// This node's state with every entry of its log. Only the lost leader knew which of the last entries were committed, so all are
/// applied.
fn all_known(env: &Env, consensus: &Consensus) -> Result<KnownState, ReplicaError> {
    let mut machine = env.machine.clone();
    for entry in consensus.raft.entries_after(env.applied) {
        apply::apply(&mut machine, &env.profile.program, &entry)?;
    }
    let raft::Status { last, term, .. } = consensus.raft.status();
    Ok(KnownState { machine, last, term: last.term.max(term), generation: 1 })
}

/// This node is the first member of the new cluster.
fn found(
    cluster: ClusterId,
    KnownState { machine, last, term, generation }: KnownState,
    env: &mut Acting<'_>,
    consensus: &mut Consensus,
    ready: &mut Ready,
) -> Result<(), raft::NewError> {
    let term = Term::new(term.get() + generation * TERM_INCREMENT);
    let beginning = founder(env.me, cluster, machine, Position { term, ..last });
    let mut stored = raft::Stored::default();
    for write in &beginning {
        if let PersistOp::Raft(write) = write {
            stored.apply(write.clone());
        }
    }
    consensus.begin(new_log(env, stored)?, beginning, ready);
    Ok(())
}

/// Joins the new cluster like a new member, with an empty log: entries of the former one do not match it.
fn join(
    cluster: ClusterId,
    leader: NodeId,
    env: &mut Acting<'_>,
    consensus: &mut Consensus,
    ready: &mut Ready,
) -> Result<(), raft::NewError> {
    let term = Term::new(1);
    let last = Position { term, index: Index::new(1) };
    let meta = SnapshotMeta { last, membership: Membership::of_voters([leader]) };
    let nothing = Snapshot { meta, data: EMPTY_SNAPSHOT.into() };
    // This node may have been in that cluster before, and must not vote twice in one term.
    let hard_state = HardState { term: term.max(consensus.raft.status().term), vote: Some(env.me) };
    let mut stored = raft::Stored::default();
    let writes = [StorageOp::HardState(hard_state), StorageOp::Snapshot(nothing)];
    if env.machine.state().is_unused() {
        // The cluster may be older than this node, and its leader may send the log from the first entry: the log on disk has to match.
        writes.iter().for_each(|write| stored.apply(write.clone()));
    }
    let writes = [PersistOp::Cluster(cluster)].into_iter().chain(writes.map(PersistOp::Raft));
    consensus.begin(new_log(env, stored)?, writes, ready);
    Ok(())
}

fn new_log(env: &mut Acting<'_>, stored: raft::Stored) -> Result<Raft, raft::NewError> {
    Raft::new(env.me, env.config.raft.clone(), stored, env.rng().fork(), env.now)
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum TakeoverError {
    #[error(transparent)]
    Replica(#[from] ReplicaError),
    #[error(transparent)]
    Raft(#[from] raft::NewError),
}

//! Cluster bootstrap: on first admission the relay gives a node its cluster id, and tells it whether it is the founder.

use crate::consensus::Consensus;
use crate::context::Acting;
use crate::contract::{PersistSequence, Ready, RelayNotice};
use crate::wire::session::Welcome;
use base::ids::{ClusterId, NodeId};

#[derive(Debug)]
pub(crate) struct Bootstrap {
    cluster: Option<ClusterId>,
    /// Whether the relay has confirmed since startup that the room belongs to this cluster. No write is acknowledged
    /// before that: a disconnected founder may lose the room to another.
    confirmed: bool,
    /// This process has founded the cluster, and the relay has never confirmed that. So it has acknowledged nothing.
    is_tentative: bool,
    /// Tell the relay that the room is founded, once this is durable.
    announce_after: Option<PersistSequence>,
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum BootstrapError {
    /// The relay admitted this node to a cluster that is not its own.
    #[error("this node's data belongs to cluster {ours}, the room to cluster {theirs}")]
    OtherCluster { ours: ClusterId, theirs: ClusterId },
    #[error(transparent)]
    Raft(#[from] raft::NewError),
}

impl Bootstrap {
    pub fn new(cluster: Option<ClusterId>) -> Bootstrap {
        Bootstrap { cluster, confirmed: false, is_tentative: false, announce_after: None }
    }

    pub fn cluster(&self) -> Option<ClusterId> {
        self.cluster
    }

    pub fn is_confirmed(&self) -> bool {
        self.confirmed
    }

    /// The member through which this node has to join the room's cluster, if it has another.
    ///
    /// A founder that reconnects before its first write is durable still claims to be new, so the relay names no such member.
    pub fn member_to_follow(&self, welcome: &Welcome) -> Option<NodeId> {
        if welcome.follows.is_some() || !self.is_tentative || self.cluster == Some(welcome.cluster) {
            return welcome.follows;
        }
        let members = welcome.present.iter().filter(|peer| !peer.profile.observer);
        members.max_by_key(|peer| peer.profile.votes).map(|peer| peer.node)
    }

    pub fn welcome(
        &mut self,
        welcome: &Welcome,
        env: &mut Acting<'_>,
        consensus: &mut Consensus,
        ready: &mut Ready,
    ) -> Result<(), BootstrapError> {
        match self.cluster {
            Some(ours) if ours != welcome.cluster && welcome.follows.is_none() => {
                return Err(BootstrapError::OtherCluster { ours, theirs: welcome.cluster });
            }
            Some(_) => {}
            None => {
                consensus.adopt_cluster(welcome.cluster, ready);
                if welcome.founder {
                    let rng = env.rng().fork();
                    consensus.found(env.me, &env.config.raft, rng, env.now, ready)?;
                }
                self.cluster = Some(welcome.cluster);
                self.is_tentative = welcome.founder;
            }
        }
        if welcome.founder {
            self.announce_after = Some(consensus.last_persist());
        } else {
            self.recorded();
        }
        Ok(())
    }

    /// The relay has acknowledged [`Bootstrap::announce`].
    pub fn recorded(&mut self) {
        self.confirmed = true;
        self.is_tentative = false;
    }

    /// The room and this node now belong to a new cluster, which continues with the state of a former member.
    pub fn taken_over(&mut self, cluster: ClusterId) {
        self.cluster = Some(cluster);
    }

    /// Announces the founding only once it is durable, or a crash could strand the nodes that joined.
    pub fn announce(&mut self, consensus: &Consensus, ready: &mut Ready) {
        if self.announce_after.is_some_and(|sequence| consensus.is_durable(sequence)) {
            self.announce_after = None;
            ready.to_relay.push(RelayNotice::Founded);
        }
    }

    /// A room that is not reserved for a cluster on disk may go to another now, and this one must not answer in its place.
    pub fn disconnected(&mut self, keeps_room: bool) {
        self.confirmed &= keeps_room;
        self.announce_after = None;
    }
}

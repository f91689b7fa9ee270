//! A node as its relay sees it: a claim, a profile, and how it reacts to the relay's frames.

use base::ids::{ClusterId, NodeId};
use broker::Admitted;
use node::wire::session::{Attempt, Claim, Kind, Profile, RelayFrame};
use std::collections::BTreeSet;

/// The cluster that `wordraft recover` makes.
pub const RECOVERED: ClusterId = cluster(99);

/// A node founds the cluster that has its own number.
pub const fn cluster(number: u8) -> ClusterId {
    ClusterId::from_bytes([number; 10])
}

pub fn node_id(number: u8) -> NodeId {
    NodeId::from_bytes([number; 10])
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Place {
    /// A server in the relay's process and folder.
    Hosted,
    /// A server on another machine.
    Remote,
    /// A tab without a disk.
    Tab,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Session {
    Offline,
    /// Its relay holds the handshake until the decision that is under way has ended.
    Waiting,
    /// It has data, and has asked for the room of a cluster that has none. The relay counts each request, so repeating it would make the
    /// state space infinite.
    Asked,
    /// It waits for the confirmation of its founding.
    Founding,
    Member {
        is_reserved: bool,
    },
    /// It was refused for good.
    Stopped,
}

/// A set of node numbers, one bit each.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Voters(u32);

impl Voters {
    fn of(numbers: &[u8]) -> Voters {
        Voters(numbers.iter().map(|number| 1 << number).sum())
    }

    pub fn contains(self, number: u8) -> bool {
        self.0 & (1 << number) != 0
    }

    pub fn majority(self) -> usize {
        self.0.count_ones() as usize / 2 + 1
    }

    fn ids(self) -> BTreeSet<NodeId> {
        (0..u32::BITS as u8).filter(|number| self.contains(*number)).map(node_id).collect()
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Node {
    pub number: u8,
    pub place: Place,
    /// The only relay that it connects to.
    pub relay: usize,
    pub cluster: Option<ClusterId>,
    /// Empty for a node that has joined a cluster here: it never gets a log.
    pub voters: Voters,
    pub has_data: bool,
    /// The cluster that `wordraft recover` has given up, with its voters.
    pub former: Option<(ClusterId, Voters)>,
    pub session: Session,
}

impl Node {
    pub fn empty(number: u8, place: Place, relay: usize) -> Node {
        let (voters, session) = (Voters::default(), Session::Offline);
        Node { number, place, relay, cluster: None, voters, has_data: false, former: None, session }
    }

    /// With the data of the cluster that the first of these voters has founded.
    pub fn of(self, voters: &[u8]) -> Node {
        Node { cluster: Some(cluster(voters[0])), voters: Voters::of(voters), has_data: true, ..self }
    }

    /// After `wordraft recover` on its folder.
    pub fn recovered(self) -> Node {
        let former = self.cluster.map(|former| (former, self.voters));
        Node { cluster: Some(RECOVERED), voters: Voters::of(&[self.number]), former, ..self }
    }

    pub fn is_connected(&self) -> bool {
        matches!(self.session, Session::Founding | Session::Member { .. })
    }

    /// Whether it may answer a linearizable read, as far as its relay is concerned.
    pub fn is_served(&self) -> bool {
        matches!(self.session, Session::Member { .. }) && self.voters.contains(self.number)
    }

    pub fn is_served_unreserved(&self) -> bool {
        self.is_served() && self.session == Session::Member { is_reserved: false }
    }

    pub fn hello(&self) -> Admitted {
        let claim = match (self.cluster, self.former) {
            (None, _) => Claim::Fresh { proposed: cluster(self.number) },
            (Some(cluster), None) => Claim::Member(cluster),
            (Some(cluster), Some((former, voters))) => {
                Claim::Successor { cluster, former, voters: voters.ids() }
            }
        };
        let (node, attempt) = (node_id(self.number), Attempt::default());
        Admitted { node, claim, profile: self.profile(), attempt, evidence: None, invitation: None }
    }

    pub fn profile(&self) -> Profile {
        let is_tab = self.place == Place::Tab;
        Profile {
            durable: !is_tab,
            votes: self.voters.contains(self.number),
            voters: self.voters.ids(),
            reserves: true,
            address: (self.place == Place::Remote).then(String::new),
            ..Profile::new("", if is_tab { Kind::Tab } else { Kind::Server })
        }
    }

    pub fn hear(&mut self, frame: &RelayFrame) {
        match frame {
            RelayFrame::Welcome(welcome) => {
                if self.cluster.replace(welcome.cluster) != Some(welcome.cluster) {
                    self.voters =
                        if welcome.founder { Voters::of(&[self.number]) } else { Voters::default() };
                }
                self.session = match welcome.founder {
                    true => Session::Founding,
                    false => Session::Member { is_reserved: welcome.reserved },
                };
            }
            RelayFrame::Founded => self.session = Session::Member { is_reserved: false },
            RelayFrame::Reserved => self.session = Session::Member { is_reserved: true },
            RelayFrame::Refused(refusal) if refusal.is_temporary() => self.session = Session::Offline,
            RelayFrame::Refused(_) => self.session = Session::Stopped,
            _ => {}
        }
        self.has_data |= self.is_served() && !self.is_served_unreserved();
    }
}

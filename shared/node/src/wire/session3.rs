//! Session version 3, as used by wordraft 0.2.0 (603609b). These types are frozen, and converted to and from those in `session`.

use super::identity::{Nonce, Proof, PublicKey};
use super::invitation::Credential;
use super::session::{self, Claim, Class, Frame, Kind, Refusal};
use crate::program::{Level, Program};
use base::ids::{ClusterId, NodeId};
use raft::Position;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

pub const VERSION: u8 = 3;

#[derive(Serialize, Deserialize)]
pub enum ClientFrame {
    Hello(Hello),
    Send { to: NodeId, class: Class, frame: Frame },
    Founded,
    Profile(Profile),
    Succeed { former: ClusterId, cluster: ClusterId, voters: BTreeSet<NodeId>, last: Position },
}

#[derive(Serialize, Deserialize)]
pub struct Hello {
    public_key: PublicKey,
    proof: Proof,
    token: Option<Credential>,
    claim: Claim,
    profile: Profile,
}

#[derive(Serialize, Deserialize)]
pub struct Profile {
    name: String,
    kind: Kind,
    http: Option<String>,
    threads: u16,
    hidden: bool,
    domain: u64,
    durable: bool,
    returned: bool,
    observer: bool,
    votes: bool,
    program: Program,
    level: Level,
}

#[derive(Serialize, Deserialize)]
pub enum RelayFrame {
    Challenge { nonce: Nonce },
    Welcome(Welcome),
    Founded,
    Refused(Refusal),
    Deliver { from: NodeId, frame: Frame },
    Presence(Presence),
    Succeeded { cluster: ClusterId, by: NodeId },
}

#[derive(Serialize, Deserialize)]
pub struct Welcome {
    node: NodeId,
    cluster: ClusterId,
    founder: bool,
    present: Vec<Peer>,
}

#[derive(Serialize, Deserialize)]
pub struct Peer {
    node: NodeId,
    profile: Profile,
}

#[derive(Serialize, Deserialize)]
pub enum Presence {
    Joined(Peer),
    Changed(Peer),
    Left(NodeId),
}

impl From<session::Profile> for Profile {
    fn from(profile: session::Profile) -> Profile {
        Profile {
            name: profile.name,
            kind: profile.kind,
            http: profile.http,
            threads: profile.threads,
            hidden: profile.hidden,
            domain: profile.domain,
            durable: profile.durable,
            returned: profile.returned,
            observer: profile.observer,
            votes: profile.votes,
            program: profile.program,
            level: profile.level,
        }
    }
}

impl From<Profile> for session::Profile {
    fn from(profile: Profile) -> session::Profile {
        session::Profile {
            http: profile.http,
            threads: profile.threads,
            hidden: profile.hidden,
            domain: profile.domain,
            durable: profile.durable,
            returned: profile.returned,
            observer: profile.observer,
            votes: profile.votes,
            program: profile.program,
            level: profile.level,
            ..session::Profile::new(profile.name, profile.kind)
        }
    }
}

impl From<session::Peer> for Peer {
    fn from(session::Peer { node, profile }: session::Peer) -> Peer {
        Peer { node, profile: profile.into() }
    }
}

impl From<Peer> for session::Peer {
    fn from(Peer { node, profile }: Peer) -> session::Peer {
        session::Peer { node, profile: profile.into() }
    }
}

impl From<session::ClientFrame> for ClientFrame {
    fn from(frame: session::ClientFrame) -> ClientFrame {
        match frame {
            session::ClientFrame::Hello(session::Hello {
                public_key, proof, token, claim, profile, ..
            }) => ClientFrame::Hello(Hello { public_key, proof, token, claim, profile: profile.into() }),
            session::ClientFrame::Send { to, class, frame } => ClientFrame::Send { to, class, frame },
            session::ClientFrame::Founded => ClientFrame::Founded,
            session::ClientFrame::Profile(profile) => ClientFrame::Profile(profile.into()),
            session::ClientFrame::Succeed { former, cluster, voters, last } => {
                ClientFrame::Succeed { former, cluster, voters, last }
            }
            // From a node that is not a founder, an old relay treats `Founded` as a keep-alive.
            session::ClientFrame::Reserve | session::ClientFrame::Block(_) => ClientFrame::Founded,
        }
    }
}

impl From<ClientFrame> for session::ClientFrame {
    fn from(frame: ClientFrame) -> session::ClientFrame {
        match frame {
            ClientFrame::Hello(Hello { public_key, proof, token, claim, profile }) => {
                let profile = profile.into();
                let attempt = session::Attempt::default();
                session::ClientFrame::Hello(session::Hello {
                    public_key,
                    proof,
                    token,
                    claim,
                    profile,
                    attempt,
                })
            }
            ClientFrame::Send { to, class, frame } => session::ClientFrame::Send { to, class, frame },
            ClientFrame::Founded => session::ClientFrame::Founded,
            ClientFrame::Profile(profile) => session::ClientFrame::Profile(profile.into()),
            ClientFrame::Succeed { former, cluster, voters, last } => {
                session::ClientFrame::Succeed { former, cluster, voters, last }
            }
        }
    }
}

impl From<session::RelayFrame> for RelayFrame {
    fn from(frame: session::RelayFrame) -> RelayFrame {
        match frame {
            session::RelayFrame::Challenge { nonce } => RelayFrame::Challenge { nonce },
            session::RelayFrame::Welcome(session::Welcome {
                node,
                cluster,
                founder,
                reserved: _,
                follows: _,
                present,
            }) => {
                let present = present.into_iter().map(Peer::from).collect();
                RelayFrame::Welcome(Welcome { node, cluster, founder, present })
            }
            session::RelayFrame::Founded => RelayFrame::Founded,
            session::RelayFrame::Refused(Refusal::InUse { .. }) => {
                RelayFrame::Refused(Refusal::AlreadyConnected)
            }
            session::RelayFrame::Refused(Refusal::Outnumbered { .. }) => {
                RelayFrame::Refused(Refusal::Founding)
            }
            session::RelayFrame::Refused(refusal @ Refusal::Blocked) => {
                RelayFrame::Refused(Refusal::Protocol { reason: refusal.to_string() })
            }
            session::RelayFrame::Refused(refusal) => RelayFrame::Refused(refusal),
            session::RelayFrame::Deliver { from, frame } => RelayFrame::Deliver { from, frame },
            session::RelayFrame::Presence(presence) => RelayFrame::Presence(match presence {
                session::Presence::Joined(peer) => Presence::Joined(peer.into()),
                session::Presence::Changed(peer) => Presence::Changed(peer.into()),
                session::Presence::Left(node) => Presence::Left(node),
            }),
            session::RelayFrame::Succeeded { cluster, by } => RelayFrame::Succeeded { cluster, by },
            // Old members never request a reservation, and know by then that the room is founded. The broker sends them no `Relays`.
            session::RelayFrame::Reserved | session::RelayFrame::Relays(_) => RelayFrame::Founded,
        }
    }
}

impl From<RelayFrame> for session::RelayFrame {
    fn from(frame: RelayFrame) -> session::RelayFrame {
        match frame {
            RelayFrame::Challenge { nonce } => session::RelayFrame::Challenge { nonce },
            RelayFrame::Welcome(Welcome { node, cluster, founder, present }) => {
                let present = present.into_iter().map(session::Peer::from).collect();
                // Old relays never reassign a room.
                let reserved = true;
                session::RelayFrame::Welcome(session::Welcome {
                    node,
                    cluster,
                    founder,
                    reserved,
                    follows: None,
                    present,
                })
            }
            RelayFrame::Founded => session::RelayFrame::Founded,
            RelayFrame::Refused(refusal) => session::RelayFrame::Refused(refusal),
            RelayFrame::Deliver { from, frame } => session::RelayFrame::Deliver { from, frame },
            RelayFrame::Presence(presence) => session::RelayFrame::Presence(match presence {
                Presence::Joined(peer) => session::Presence::Joined(peer.into()),
                Presence::Changed(peer) => session::Presence::Changed(peer.into()),
                Presence::Left(node) => session::Presence::Left(node),
            }),
            RelayFrame::Succeeded { cluster, by } => session::RelayFrame::Succeeded { cluster, by },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn earlier_programs_hear_all_but_what_they_do_not_know() {
        let told = session::Profile {
            http: Some("http://10.0.0.5:3001".to_owned()),
            threads: 8,
            hidden: true,
            domain: 7,
            durable: false,
            returned: true,
            observer: true,
            votes: true,
            level: Level::NEWEST,
            host: "cellar".to_owned(),
            address: Some("10.0.0.5".to_owned()),
            ..session::Profile::new("Ada", Kind::Server)
        };
        let frame = session::ClientFrame::Profile(told.clone()).encode_as(VERSION);
        assert_eq!(frame[0], VERSION);
        let heard = session::Profile { host: String::new(), address: None, ..told };
        assert_eq!(session::ClientFrame::decode(&frame), Ok(session::ClientFrame::Profile(heard)));
    }
}

//! Session version 2, as used by wordraft 0.1.0. These types are frozen, and converted to and from those in `session`.

use super::identity::{Nonce, Proof, PublicKey, RoomToken};
use super::invitation::Credential;
use super::session::{self, Claim, Class, Frame, Kind, Refusal};
use crate::program::{Level, Program};
use base::ids::{ClusterId, NodeId};
use serde::{Deserialize, Serialize};

pub const VERSION: u8 = 2;

#[derive(Serialize, Deserialize)]
pub enum ClientFrame {
    Hello(Hello),
    Send { to: NodeId, class: Class, frame: Frame },
    Founded,
    Profile(Profile),
}

#[derive(Serialize, Deserialize)]
pub struct Hello {
    public_key: PublicKey,
    proof: Proof,
    token: Option<RoomToken>,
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
}

#[derive(Serialize, Deserialize)]
pub enum RelayFrame {
    Challenge { nonce: Nonce },
    Welcome(Welcome),
    Founded,
    Refused(Refusal),
    Deliver { from: NodeId, frame: Frame },
    Presence(Presence),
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
        let session::Profile { name, kind, http, threads, hidden, domain, .. } = profile;
        Profile { name, kind, http, threads, hidden, domain }
    }
}

impl From<Profile> for session::Profile {
    fn from(profile: Profile) -> session::Profile {
        let Profile { name, kind, http, threads, hidden, domain } = profile;
        // Version 2 had no such flags, and treated all members alike.
        let (durable, observer, votes) = (true, false, true);
        let (program, level) = (Program::first(), Level::FIRST);
        let profile = session::Profile::new(name, kind);
        session::Profile {
            http,
            threads,
            hidden,
            domain,
            durable,
            observer,
            votes,
            program,
            level,
            ..profile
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
            }) => {
                let claim = match claim {
                    Claim::Successor { cluster, .. } => Claim::Member(cluster),
                    claim => claim,
                };
                // A version 2 relay has no invitations, and will answer that it needs the secret.
                let token = match token {
                    Some(Credential::Member(token)) => Some(token),
                    Some(Credential::Invitation(_)) | None => None,
                };
                ClientFrame::Hello(Hello { public_key, proof, token, claim, profile: profile.into() })
            }
            session::ClientFrame::Send { to, class, frame } => ClientFrame::Send { to, class, frame },
            session::ClientFrame::Founded => ClientFrame::Founded,
            session::ClientFrame::Profile(profile) => ClientFrame::Profile(profile.into()),
            // From a node that is not a founder, an old relay treats `Founded` as a keep-alive.
            session::ClientFrame::Succeed { .. }
            | session::ClientFrame::Reserve
            | session::ClientFrame::Block(_) => ClientFrame::Founded,
        }
    }
}

impl From<ClientFrame> for session::ClientFrame {
    fn from(frame: ClientFrame) -> session::ClientFrame {
        match frame {
            ClientFrame::Hello(Hello { public_key, proof, token, claim, profile }) => {
                let (token, profile) = (token.map(Credential::Member), profile.into());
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
            // This refusal also tells the user to update one side.
            session::RelayFrame::Refused(Refusal::Level { .. }) => {
                RelayFrame::Refused(Refusal::Version { relay: super::SESSION_VERSION, node: VERSION })
            }
            session::RelayFrame::Refused(Refusal::OnlyWatches | Refusal::Expired { .. }) => {
                RelayFrame::Refused(Refusal::WrongSecret)
            }
            session::RelayFrame::Refused(Refusal::InUse { .. }) => {
                RelayFrame::Refused(Refusal::AlreadyConnected)
            }
            session::RelayFrame::Refused(Refusal::Deserted | Refusal::Outnumbered { .. }) => {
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
            session::RelayFrame::Succeeded { cluster, .. } => {
                RelayFrame::Refused(Refusal::OtherCluster { node: cluster, room: cluster })
            }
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
        }
    }
}

//! Session version 2, as used by wordraft 0.1.0. These types are frozen, and converted to and from those in `session`.

use super::frames::{self, Claim, Class, Frame, Kind, Refusal};
use super::identity::{Nonce, Proof, PublicKey, RoomToken};
use super::invitation::Credential;
use super::version3;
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
    Welcome(Welcome<Profile>),
    Founded,
    Refused(Refusal),
    Deliver { from: NodeId, frame: Frame },
    Presence(Presence<Profile>),
}

/// Version 3 has this and the next two types, too, with its own profile `P`.
#[derive(Serialize, Deserialize)]
pub struct Welcome<P> {
    node: NodeId,
    cluster: ClusterId,
    founder: bool,
    present: Vec<Peer<P>>,
}

#[derive(Serialize, Deserialize)]
pub struct Peer<P> {
    node: NodeId,
    profile: P,
}

#[derive(Serialize, Deserialize)]
pub enum Presence<P> {
    Joined(Peer<P>),
    Changed(Peer<P>),
    Left(NodeId),
}

impl From<frames::Profile> for Profile {
    fn from(profile: frames::Profile) -> Profile {
        let frames::Profile { name, kind, http, threads, hidden, domain, .. } = profile;
        Profile { name, kind, http, threads, hidden, domain }
    }
}

impl From<Profile> for frames::Profile {
    fn from(profile: Profile) -> frames::Profile {
        let Profile { name, kind, http, threads, hidden, domain } = profile;
        // Version 2 had no such flags, and treated all members alike.
        let (durable, observer, votes) = (true, false, true);
        let (program, level) = (Program::first(), Level::FIRST);
        let profile = frames::Profile::new(name, kind);
        frames::Profile { http, threads, hidden, domain, durable, observer, votes, program, level, ..profile }
    }
}

impl<P: From<frames::Profile>> From<frames::Peer> for Peer<P> {
    fn from(frames::Peer { node, profile }: frames::Peer) -> Peer<P> {
        Peer { node, profile: profile.into() }
    }
}

impl<P: Into<frames::Profile>> From<Peer<P>> for frames::Peer {
    fn from(Peer { node, profile }: Peer<P>) -> frames::Peer {
        frames::Peer { node, profile: profile.into() }
    }
}

impl<P: From<frames::Profile>> From<frames::Welcome> for Welcome<P> {
    fn from(welcome: frames::Welcome) -> Welcome<P> {
        let frames::Welcome { node, cluster, founder, reserved: _, follows: _, present } = welcome;
        Welcome { node, cluster, founder, present: present.into_iter().map(Peer::from).collect() }
    }
}

impl<P: Into<frames::Profile>> From<Welcome<P>> for frames::Welcome {
    fn from(Welcome { node, cluster, founder, present }: Welcome<P>) -> frames::Welcome {
        let present = present.into_iter().map(frames::Peer::from).collect();
        // Old relays never reassign a room.
        frames::Welcome { node, cluster, founder, reserved: true, follows: None, present }
    }
}

impl<P: From<frames::Profile>> From<frames::Presence> for Presence<P> {
    fn from(presence: frames::Presence) -> Presence<P> {
        match presence {
            frames::Presence::Joined(peer) => Presence::Joined(peer.into()),
            frames::Presence::Changed(peer) => Presence::Changed(peer.into()),
            frames::Presence::Left(node) => Presence::Left(node),
        }
    }
}

impl<P: Into<frames::Profile>> From<Presence<P>> for frames::Presence {
    fn from(presence: Presence<P>) -> frames::Presence {
        match presence {
            Presence::Joined(peer) => frames::Presence::Joined(peer.into()),
            Presence::Changed(peer) => frames::Presence::Changed(peer.into()),
            Presence::Left(node) => frames::Presence::Left(node),
        }
    }
}

impl From<frames::ClientFrame> for ClientFrame {
    fn from(frame: frames::ClientFrame) -> ClientFrame {
        match frame {
            frames::ClientFrame::Hello(hello) => {
                let frames::Hello { public_key, proof, token, claim, profile, .. } = hello;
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
            frames::ClientFrame::Send { to, class, frame } => ClientFrame::Send { to, class, frame },
            frames::ClientFrame::Founded => ClientFrame::Founded,
            frames::ClientFrame::Profile(profile) => ClientFrame::Profile(profile.into()),
            // From a node that is not a founder, an old relay treats `Founded` as a keep-alive.
            frames::ClientFrame::Succeed { .. }
            | frames::ClientFrame::Reserve
            | frames::ClientFrame::Block(_) => ClientFrame::Founded,
        }
    }
}

impl From<ClientFrame> for frames::ClientFrame {
    fn from(frame: ClientFrame) -> frames::ClientFrame {
        match frame {
            ClientFrame::Hello(Hello { public_key, proof, token, claim, profile }) => {
                let (token, profile) = (token.map(Credential::Member), profile.into());
                let attempt = frames::Attempt::default();
                let hello = frames::Hello { public_key, proof, token, claim, profile, attempt };
                frames::ClientFrame::Hello(hello)
            }
            ClientFrame::Send { to, class, frame } => frames::ClientFrame::Send { to, class, frame },
            ClientFrame::Founded => frames::ClientFrame::Founded,
            ClientFrame::Profile(profile) => frames::ClientFrame::Profile(profile.into()),
        }
    }
}

impl From<frames::RelayFrame> for RelayFrame {
    fn from(frame: frames::RelayFrame) -> RelayFrame {
        match frame {
            frames::RelayFrame::Challenge { nonce } => RelayFrame::Challenge { nonce },
            frames::RelayFrame::Welcome(welcome) => RelayFrame::Welcome(welcome.into()),
            frames::RelayFrame::Founded => RelayFrame::Founded,
            frames::RelayFrame::Refused(refusal) => RelayFrame::Refused(known_refusal(refusal)),
            frames::RelayFrame::Deliver { from, frame } => RelayFrame::Deliver { from, frame },
            frames::RelayFrame::Presence(presence) => RelayFrame::Presence(presence.into()),
            frames::RelayFrame::Succeeded { cluster, .. } => {
                RelayFrame::Refused(Refusal::OtherCluster { node: cluster, room: cluster })
            }
            // Old members never request a reservation, and know by then that the room is founded. The broker sends them no `Relays`.
            frames::RelayFrame::Reserved | frames::RelayFrame::Relays(_) => RelayFrame::Founded,
        }
    }
}

impl From<RelayFrame> for frames::RelayFrame {
    fn from(frame: RelayFrame) -> frames::RelayFrame {
        match frame {
            RelayFrame::Challenge { nonce } => frames::RelayFrame::Challenge { nonce },
            RelayFrame::Welcome(welcome) => frames::RelayFrame::Welcome(welcome.into()),
            RelayFrame::Founded => frames::RelayFrame::Founded,
            RelayFrame::Refused(refusal) => frames::RelayFrame::Refused(refusal),
            RelayFrame::Deliver { from, frame } => frames::RelayFrame::Deliver { from, frame },
            RelayFrame::Presence(presence) => frames::RelayFrame::Presence(presence.into()),
        }
    }
}

/// Replaces a refusal that this version lacks.
fn known_refusal(refusal: Refusal) -> Refusal {
    match refusal {
        // This refusal also tells the user to update one side.
        Refusal::Level { .. } => Refusal::Version { relay: super::SESSION_VERSION, node: VERSION },
        Refusal::OnlyWatches | Refusal::Expired { .. } => Refusal::WrongSecret,
        Refusal::Deserted => Refusal::Founding,
        refusal => version3::known_refusal(refusal),
    }
}

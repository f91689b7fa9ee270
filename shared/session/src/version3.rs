//! Session version 3, as used by wordraft 0.2.0 (603609b). These types are frozen, and converted to and from those in `session`.

use super::frames::{self, Claim, Class, Frame, Kind, Refusal};
use super::identity::{Nonce, Proof, PublicKey};
use super::invitation::Credential;
use super::version2::{Presence, Welcome};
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
    Welcome(Welcome<Profile>),
    Founded,
    Refused(Refusal),
    Deliver { from: NodeId, frame: Frame },
    Presence(Presence<Profile>),
    Succeeded { cluster: ClusterId, by: NodeId },
}

impl From<frames::Profile> for Profile {
    fn from(profile: frames::Profile) -> Profile {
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

impl From<Profile> for frames::Profile {
    fn from(profile: Profile) -> frames::Profile {
        frames::Profile {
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
            ..frames::Profile::new(profile.name, profile.kind)
        }
    }
}

impl From<frames::ClientFrame> for ClientFrame {
    fn from(frame: frames::ClientFrame) -> ClientFrame {
        match frame {
            frames::ClientFrame::Hello(hello) => {
                let frames::Hello { public_key, proof, token, claim, profile, .. } = hello;
                ClientFrame::Hello(Hello { public_key, proof, token, claim, profile: profile.into() })
            }
            frames::ClientFrame::Send { to, class, frame } => ClientFrame::Send { to, class, frame },
            frames::ClientFrame::Founded => ClientFrame::Founded,
            frames::ClientFrame::Profile(profile) => ClientFrame::Profile(profile.into()),
            frames::ClientFrame::Succeed { former, cluster, voters, last } => {
                ClientFrame::Succeed { former, cluster, voters, last }
            }
            // From a node that is not a founder, an old relay treats `Founded` as a keep-alive.
            frames::ClientFrame::Reserve | frames::ClientFrame::Block(_) => ClientFrame::Founded,
        }
    }
}

impl From<ClientFrame> for frames::ClientFrame {
    fn from(frame: ClientFrame) -> frames::ClientFrame {
        match frame {
            ClientFrame::Hello(Hello { public_key, proof, token, claim, profile }) => {
                let profile = profile.into();
                let attempt = frames::Attempt::default();
                let hello = frames::Hello { public_key, proof, token, claim, profile, attempt };
                frames::ClientFrame::Hello(hello)
            }
            ClientFrame::Send { to, class, frame } => frames::ClientFrame::Send { to, class, frame },
            ClientFrame::Founded => frames::ClientFrame::Founded,
            ClientFrame::Profile(profile) => frames::ClientFrame::Profile(profile.into()),
            ClientFrame::Succeed { former, cluster, voters, last } => {
                frames::ClientFrame::Succeed { former, cluster, voters, last }
            }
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
            frames::RelayFrame::Succeeded { cluster, by } => RelayFrame::Succeeded { cluster, by },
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
            RelayFrame::Succeeded { cluster, by } => frames::RelayFrame::Succeeded { cluster, by },
        }
    }
}

/// Replaces a refusal that this version lacks.
pub fn known_refusal(refusal: Refusal) -> Refusal {
    match refusal {
        Refusal::InUse { .. } => Refusal::AlreadyConnected,
        Refusal::Outnumbered { .. } => Refusal::Founding,
        Refusal::Blocked => Refusal::Protocol { reason: refusal.to_string() },
        refusal => refusal,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn earlier_programs_get_all_frames_that_they_can_decode() {
        let told = frames::Profile {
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
            ..frames::Profile::new("Ada", Kind::Server)
        };
        let frame = frames::ClientFrame::Profile(told.clone()).encode_as(VERSION);
        assert_eq!(frame[0], VERSION);
        let heard = frames::Profile { host: String::new(), address: None, ..told };
        assert_eq!(frames::ClientFrame::decode(&frame), Ok(frames::ClientFrame::Profile(heard)));
    }
}
